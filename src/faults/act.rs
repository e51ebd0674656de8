//! The scheduled actions of a run: what users, controllers and kubelets do, and timed faults.

use super::fault::Fault;
use super::rival_memory::RivalBinding;
use crate::api;
use crate::model::{Instant, PodKey, Str};
use crate::sim::volumes::Order;

/// An action of somebody other than Quorate, or a fault that occurs at a planned time.
#[derive(Clone, Debug)]
pub(crate) enum Act {
    Create(Box<api::Pod>),
    /// Deletes a pod gracefully: a pod on a node takes some time to terminate.
    Delete(PodKey),
    /// Removes a pod at once, if the pod with this name still has this uid.
    Remove(PodKey, String),
    Relabel(PodKey),
    Ungate(PodKey),
    /// Deletes a pod, and creates a new pod with the same name.
    Recreate(PodKey),
    /// Like `Recreate`, but the new pod has a scheduling gate for a while.
    RecreateGated(PodKey),
    /// The node's kubelet admits the pod with this uid, or rejects it for lack of room.
    Admit(PodKey, String),
    /// A running pod completes, and enters the phase `Succeeded`.
    Finish(PodKey),
    /// The other scheduler looks for a node for one of its pods.
    RivalBinds(PodKey),
    /// A pod of the other scheduler is created that fits on this node, but not together with this
    /// pending member.
    RivalCovets(PodKey, Str),
    RivalLands(Box<RivalBinding>),
    /// Somebody edits an annotation of a pod again and again, until this time. The annotation does
    /// not matter for scheduling.
    Edit(PodKey, Instant),
    /// The node's kubelet rejects a pod, regardless of the pod's requests.
    Reject(PodKey),
    /// The node with this key is deleted, or gets a random change such as a taint or less CPU.
    Flap(PodKey),
    Restore(Box<api::Node>),
    /// The pods of this deleted node are removed, unless the node exists again.
    Collect(PodKey),
    Strike(Fault),
    /// The API servers drop their history of writes, so no watch can resume from an older version.
    Forget,
    /// The creator of this pod creates the pod's claims.
    Claim(PodKey),
    /// The volume controller reconciles this claim.
    LookAt(PodKey),
    /// The storage driver finishes a request for a volume: it creates the volume, or fails.
    Fill(Box<Order>),
    /// The storage driver publishes its free capacity.
    PublishRoom,
    /// Somebody deletes the claims of a pod.
    DropClaims(PodKey),
    /// A claim that is being deleted is removed, unless a pod on a node uses it.
    ReleaseClaim(PodKey),
    /// Somebody deletes a disk, unless it is bound.
    DropDisk(PodKey),
    /// The namespace controller finishes the deletion of this namespace.
    EmptyNamespace(Str),
    Controller(ControllerAct),
}

/// An action that occurs only in a run whose cluster has databases and other workloads.
#[derive(Clone, Debug)]
pub(crate) enum ControllerAct {
    /// A user creates the database at this position of the plan.
    CreateDatabase(usize),
    /// The workload with this name and its PodDisruptionBudget are reconciled.
    Reconcile(Str),
    /// kube-scheduler tries its pending pods.
    SchedulePending,
    /// The readiness probe of the pod with this uid succeeds.
    BecomeReady(PodKey, Str),
    /// The container of a member restarts.
    Crash(PodKey),
    /// These nodes are not ready for a while.
    Outage(Vec<PodKey>),
    /// The autoscaler adds a node for this placeholder pod.
    AddNode(PodKey),
    /// An upgrade cordons the node at this position of the plan.
    Cordon(usize),
    /// It evicts the pods of that node, until this time at most.
    Drain(usize, Box<api::Node>, Instant),
}
