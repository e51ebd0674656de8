//! The extension points that a plugin can implement.
//!
//! They follow kube-scheduler's, with two differences. First, a plugin is not called for each node.
//! It prepares a filter or a score for one pod, which then handles a whole set of nodes. So it can
//! reject a zone with one set operation, and keeps its state in its own type.
//!
//! Second, a plugin does no I/O, because the simulators run it too. To change an object, it returns
//! a [`Write`], which the scheduler sends.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::advice::{Advice, BlockedPod};
use super::cluster_event::{ClusterEvent, Hint};
use super::refusals::Refusals;
use super::status::Status;
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::{ClaimDecision, NodeIndex, NodeSet, PodInfo, Snapshot, View};

/// The result of preparing a plugin for a pod.
pub enum Prepared<T> {
    /// The plugin does not matter for this pod: it rejects no node and adds no score.
    Skip,
    /// The pod fits on no node. With `Code::Error`, the attempt fails.
    Reject(Status),
    Ready(T),
}

/// A prepared filter, and the only nodes that can fit, if it knows them.
pub struct ReadyFilter<'a> {
    pub filter: Box<dyn Filter + 'a>,
    pub narrowed: Option<BTreeSet<Str>>,
}

impl<'a> Prepared<ReadyFilter<'a>> {
    /// Wraps a filter that does not limit the pod to a list of node names in advance.
    pub fn filter(filter: impl Filter + 'a) -> Self {
        Self::Ready(ReadyFilter { filter: Box::new(filter), narrowed: None })
    }
}

impl<'a> Prepared<Box<dyn Score + 'a>> {
    pub fn score(score: impl Score + 'a) -> Self {
        Self::Ready(Box::new(score))
    }
}

/// A plugin that filters or scores nodes, or both.
pub trait SetPlugin: Send + Sync {
    /// Prepares the filter for this pod, like PreFilter in kube-scheduler.
    fn prepare_filter<'a>(
        &'a self,
        _pod: &'a PodInfo,
        _view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        Prepared::Skip
    }

    /// Prepares the score for these nodes, which have passed all filters, like PreScore in
    /// kube-scheduler.
    fn prepare_score<'a>(
        &'a self,
        _pod: &'a PodInfo,
        _view: &'a View<'a>,
        _nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        Prepared::Skip
    }

    /// The place of the score in the order of preference, unless the configuration gives a `step`.
    fn score_role(&self, _pod: &PodInfo) -> ScoreRole {
        ScoreRole::Deciding
    }

    /// For the two built-in scores whose role depends on the cluster.
    #[doc(hidden)]
    fn score_role_in(&self, pod: &PodInfo, _view: &View<'_>) -> ScoreRole {
        self.score_role(pod)
    }

    /// Why nodes get this score and not the highest, for `why`. The text completes "The pod avoids
    /// these nodes …".
    fn reason_to_avoid(&self, _score: i64) -> Option<&'static str> {
        None
    }

    /// A warning for the events of a pod that goes to this node although it breaks a rule there.
    fn broken_rule(&self, _pod: &PodInfo, _view: &View<'_>, _node: NodeIndex) -> Option<String> {
        None
    }

    /// The places for which the pod should wait instead of going to `node`. `away` has the nodes
    /// that are unavailable for now, for example because they are cordoned.
    #[doc(hidden)]
    fn safer_places(
        &self,
        _pod: &PodInfo,
        _view: &View<'_>,
        _node: NodeIndex,
        _away: &NodeSet,
    ) -> Option<SaferPlaces> {
        None
    }

    /// Whether an event may help any of the pods that the plugin has rejected. This is asked once
    /// per event, while `hint` is asked for each pending pod.
    fn may_help(&self, _event: &ClusterEvent<'_>) -> bool {
        true
    }

    /// Whether an event may help this pod, which the plugin has rejected.
    fn hint(&self, _pod: &PodInfo, _event: &ClusterEvent<'_>) -> Hint {
        Hint::Queue
    }

    /// What the filter checks, such as taints or volumes. Reports use this to explain a rejection.
    #[doc(hidden)]
    fn subject(&self) -> Subject {
        Subject::Other
    }

    /// What a user can change so that the plugin accepts a pod. Without advice, `why` shows the
    /// reasons.
    fn advice(&self, _blocked: &BlockedPod<'_>) -> Vec<Advice> {
        Vec::new()
    }
}

/// When a score counts. In a single weighted sum, several small preferences could outvote safety.
/// So scores are added in steps, and the nodes with the highest sum so far are said to *lead*.
///
/// A member of a database is scored in steps, and each step scores only the nodes that lead:
/// `Deciding`, `BeforeMargin`, `Margin`, `ScarceRoom`, `Background` with `AmongLeading`, and
/// `AmongSimilar`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ScoreRole {
    /// Something that the user has asked for.
    Deciding,
    /// A default of kube-scheduler that nobody has asked for, such as an even load. For a pod of no
    /// database, it counts on all nodes.
    Background,
    /// A preference of the scheduler. Only the leading nodes are scored, and the others get 0. So
    /// it never wins against a deciding score, whatever their weights.
    AmongLeading,
    /// A score that saves room which members of later databases will need.
    ScarceRoom,
    /// A score that keeps the members of a database further apart than safety needs.
    Margin,
    /// Chooses between the nodes that are at most ten points behind, so their load is similar.
    AmongSimilar,
    /// A score for a faster start, such as a cached image. It is ignored for a member of a
    /// database, whose volume outlasts that gain. For other pods, it counts like `Background`.
    Convenience,
    /// Counts like `Deciding`, but before the scores of extenders, which have no upper limit.
    Safety,
    /// Yields to the deciding scores, and overrules the margin.
    BeforeMargin,
}

/// What a filter checks. Reports use it to find the object that keeps a pod pending.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Whether the node is cordoned.
    Cordon,
    Taints,
    NodeLabels,
    OtherPods,
    /// How many pods each domain has.
    Spread,
    Volumes,
    Other,
}

/// The places that would be safer for a pod than the best node that takes it now.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SaferPlaces {
    /// The safer nodes. They may be full or unavailable, and the pod may preempt others there.
    pub nodes: NodeSet,
    /// Zones that have no node yet, but are expected to get one.
    pub zones: Vec<Str>,
    /// The names of deleted nodes whose replacements would be safer for the pod.
    pub(crate) lost_hosts: Vec<Str>,
    /// A node of its own would be safer, and an autoscaler may add one.
    pub(crate) new_host: bool,
    /// A new node would be safer if it were in a zone that the cluster's objects do not name yet.
    pub(crate) other_zone: bool,
    /// Whether a new volume would tie the pod to its place.
    pub is_pinned: bool,
    /// Those of `nodes` to which the pod could not move later.
    pub out_of_reach: NodeSet,
    /// True if these places only spread the members more evenly, or help after a scale-down, but do
    /// not make the database safer now. The pod then may preempt there, but does not wait, unless
    /// an autoscaler can add a node in a zone where the pod would make the database safer after
    /// its number of members is reduced.
    pub is_precaution: bool,
    /// Those of `nodes` with which fewer failures stop the database. Nodes that only help after a
    /// scale-down are included if an autoscaler can add a node to their domain. So are cordoned
    /// and starting hosts, if the pod would otherwise share a host with another member.
    pub(crate) protecting: NodeSet,
    /// Those closed hosts of `protecting` that the pod can do without: sharing a host is known to
    /// be safe, and no volume would keep the pod on the shared one.
    pub(crate) spare_hosts: NodeSet,
    /// How long the pod waits at most.
    pub patience: Duration,
    /// Whether a policy or a plugin has chosen `patience`.
    pub(crate) is_patience_stated: bool,
    /// With the pod on the node that takes it now, one failure stops its database.
    pub(crate) is_unsafe: bool,
}

impl SaferPlaces {
    pub(crate) fn stated_patience(&self) -> Option<Duration> {
        self.is_patience_stated.then_some(self.patience)
    }

    /// The nodes with which fewer failures stop the database. If a new volume would keep the pod
    /// from some of them for good, only those count.
    pub(crate) fn worth_waiting_for(&self) -> &NodeSet {
        if self.is_pinned && !self.is_precaution { &self.out_of_reach } else { &self.protecting }
    }
}

/// A filter for one pod.
pub trait Filter {
    /// Rejects the nodes on which the pod does not fit.
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals);

    /// Whether the filter refuses nodes because others are better. Such filters run last.
    fn compares_nodes(&self) -> bool {
        false
    }

    /// What it would change if this pod were added to a node.
    #[doc(hidden)]
    fn influence(&self, _added: &PodInfo) -> Influence {
        Influence::Cluster
    }
}

/// Where one more pod can change what a filter says about a single node. A node with nominated pods
/// has to pass with them too. Preparing all filters again for each such node would make a decision
/// pay for all holds, and an outage brings hundreds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Influence {
    None,
    /// Only on the node of that pod.
    OwnNode,
    Cluster,
}

/// A score for one pod and the nodes for which it was prepared.
pub trait Score {
    /// Writes a raw score for each node. `scores` contains zeros at first.
    fn score(&self, scores: &mut [i64]);

    /// Scales raw scores to the range from 0 to [`SCORE_MAX`].
    fn normalize(&self, _scores: &mut [i64]) {}

    /// The final score of all nodes, if it is the same for all and known in advance.
    fn same_for_all(&self) -> Option<i64> {
        None
    }
}

/// The highest score of a plugin, before its weight.
pub const SCORE_MAX: i64 = 100;

/// Keeps pods out of the queue until they change.
pub trait PreEnqueuePlugin: Send + Sync {
    fn pre_enqueue(&self, pod: &PodInfo) -> Status;

    /// What a user can change so that the plugin accepts the pod.
    fn advice(&self, _blocked: &BlockedPod<'_>) -> Vec<Advice> {
        Vec::new()
    }
}

/// Sorts the pending pods.
pub trait QueueSortPlugin: Send + Sync {
    /// The sort key of a pod that was added to the queue at `since`. The smallest key is next.
    fn key(&self, pod: &PodInfo, since: Instant) -> (i64, u64);
}

/// Decides what happens with a pod's claims on a node.
pub trait ReservePlugin: Send + Sync {
    /// What to do for the claims of a pod that goes to this node. Nothing is written yet: the
    /// decisions are stored with the pod, and [`PreBindPlugin`] carries them out.
    fn reserve(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Result<Vec<ClaimDecision>, Status>;
}

/// Carries out decisions about claims before a pod is bound. It is asked repeatedly, and answers
/// from the current objects, so that it does not matter who wrote what and when.
pub trait PreBindPlugin: Send + Sync {
    /// The next step for a pod that goes to `node` and has waited this long.
    fn pre_bind(
        &self,
        pod: &PodInfo,
        node: &Str,
        decisions: &[ClaimDecision],
        snapshot: &Snapshot,
        waited: Duration,
    ) -> Progress;
}

/// The progress of preparing a binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// The pod can be bound.
    Done,
    /// Write this, then ask again. A write that the watch does not show yet is repeated. Its
    /// precondition ensures that it takes effect only once.
    Do(Vec<Write>),
    /// Somebody else must act. Ask again when a claim of the pod or its volume changes, or after
    /// this time.
    Wait(Duration),
    /// This failed: schedule the pod again.
    Fail(Status),
}

/// A write to a volume or a claim. It succeeds only if the object still has this
/// `resource_version`, so it is safe to repeat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Write {
    /// Sets `spec.claimRef` of a volume.
    BindVolume {
        volume: Str,
        uid: Str,
        resource_version: Str,
        claim: PodKey,
        claim_uid: Str,
        /// Also sets the annotation `pv.kubernetes.io/bound-by-controller: "yes"`, unless a user
        /// has reserved the volume for the claim.
        by_controller: bool,
    },
    /// Sets the annotation `volume.kubernetes.io/selected-node` of a claim.
    SelectNode { claim: PodKey, uid: Str, resource_version: Str, node: Str },
}

/// Decides the content of a binding.
pub trait BindPlugin: Send + Sync {
    fn binding(&self, pod: &PodInfo, node: &Str) -> Binding;
}

/// The content of a binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Binding {
    pub uid: Str,
    pub resource_version: Str,
    pub node: Str,
}
