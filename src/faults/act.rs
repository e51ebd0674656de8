//! What others do in a run, and what strikes.

use super::fault::Fault;
use super::rival_memory::RivalBinding;
use crate::api;
use crate::model::{Instant, PodKey, Str};
use crate::sim::volumes::Order;

/// Something that somebody other than the scheduler does, or that strikes.
#[derive(Clone, Debug)]
pub enum Act {
    Create(Box<api::Pod>),
    /// Gracefully: a pod on a node takes some time to end.
    Delete(PodKey),
    /// At once, if the name still belongs to this uid.
    Remove(PodKey, String),
    Relabel(PodKey),
    Ungate(PodKey),
    /// Deleted and made anew under the same name.
    Recreate(PodKey),
    /// The same, and the new pod has a scheduling gate for a while.
    RecreateGated(PodKey),
    /// The node's kubelet takes the pod in, or refuses it.
    Admit(PodKey, String),
    /// The pod has done its work.
    Finish(PodKey),
    /// The other scheduler looks for a node for one of its pods.
    RivalBinds(PodKey),
    /// It gets a pod that needs the room of this member on this node.
    RivalCovets(PodKey, Str),
    RivalLands(Box<RivalBinding>),
    /// Somebody changes a pod in nothing that matters, and again until then.
    Edit(PodKey, Instant),
    /// The node's kubelet rejects a pod, whatever it asks for.
    Reject(PodKey),
    /// Something happens to a node.
    Flap(PodKey),
    Restore(Box<api::Node>),
    /// Pods of a node that is gone are removed.
    Collect(PodKey),
    Strike(Fault),
    /// The API servers forget what was written.
    Forget,
    /// Whoever made the pod makes its claims.
    Claim(PodKey),
    /// The controller of volumes looks at a claim.
    LookAt(PodKey),
    /// The driver is through with an order.
    Fill(Box<Order>),
    /// A driver says how much room it has.
    PublishRoom,
    /// Somebody deletes the claims of a pod.
    DropClaims(PodKey),
    /// A claim that is being deleted goes, if nobody uses it.
    ReleaseClaim(PodKey),
    /// Somebody deletes a disk, unless it is bound.
    DropDisk(PodKey),
    /// The controller of namespaces finishes a deletion.
    EmptyNamespace(Str),
    Controller(ControllerAct),
}

/// Something that happens only in a run with repair.
#[derive(Clone, Debug)]
pub enum ControllerAct {
    /// A user creates the database at this position of the plan.
    CreateDatabase(usize),
    /// The controllers of the workload with this name and of its budget look at it.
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
}
