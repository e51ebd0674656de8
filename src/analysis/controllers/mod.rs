//! What controllers and operators do next: whether a pod that leaves is replaced, and by which pod.
//! `why`, the audit, `what-if` and the replay of advice all ask here.

mod operators;
mod revisions;

use std::cell::OnceCell;
use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

pub(crate) use self::operators::{DrainProgress, NoSwitchover, Release};
#[cfg(feature = "kubernetes")]
pub(crate) use self::revisions::next_scheduler;
pub(crate) use self::revisions::{revision, with_spec};
use super::unserved::unserved;
use crate::api::{self, Object};
use crate::groups::predecessors;
use crate::model::{PodKey, Str};
use crate::snapshot::{Disrupted, PodInfo, View};

/// The controllers of the pods of one cluster.
pub(crate) struct Controllers<'a> {
    view: &'a View<'a>,
    pods: &'a [api::Pod],
    /// The index of each of the `pods`.
    declared: OnceCell<FxHashMap<PodKey, usize>>,
    ended: OnceCell<Vec<PodInfo>>,
    unserved: OnceCell<BTreeMap<Str, Vec<PodKey>>>,
}

/// Why no pod looks for another node in place of one that leaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NoSuccessor {
    #[error("no controller")]
    NoController,
    #[error("one pod per node")]
    TiedToNode,
    /// A ReplicaSet creates the successor as soon as a pod ends or its deletion starts.
    #[error("already being deleted")]
    Replaced,
}

impl<'a> Controllers<'a> {
    pub(crate) fn new(view: &'a View<'a>, pods: &'a [api::Pod]) -> Self {
        Self {
            view,
            pods,
            declared: OnceCell::new(),
            ended: OnceCell::new(),
            unserved: OnceCell::new(),
        }
    }

    /// The pod with this name, as its object declares it.
    pub(crate) fn declared(&self, key: &PodKey) -> Option<&'a api::Pod> {
        let index = || self.pods.iter().map(Object::key).zip(0..).collect();
        self.pods.get(*self.declared.get_or_init(index).get(key)?)
    }

    /// The pod that takes the place of the one with this name.
    pub(crate) fn next_pod(&self, key: &PodKey) -> Option<api::Pod> {
        Some(self.view.snapshot().next_pod(self.declared(key)?))
    }

    /// The pod that a StatefulSet with `OrderedReady` waits for before it creates this one again:
    /// one with a lower ordinal that is not ready, or is among the `absent` ones.
    pub(crate) fn awaited_by(&self, pod: &PodInfo, absent: &Disrupted) -> Option<PodKey> {
        let groups = self.view.snapshot().groups();
        let mut lower = predecessors(&pod.key, |set| {
            pod.is_of("StatefulSet")
                && groups.replicas(set).is_some()
                && groups.starts_in_order(set)
        });
        let is_unready = |other: &api::Pod| {
            other.spec.node_name.is_empty()
                || other.condition("Ready").is_some() && !other.is_ready()
        };
        lower.find(|other| {
            absent.contains_key(other) || self.declared(other).is_some_and(is_unready)
        })
    }

    /// Whether the scheduler that a pod names seems to run.
    pub(crate) fn has_scheduler(&self, pod: &PodInfo) -> bool {
        let unserved = self.unserved.get_or_init(|| unserved(self.view, self.pods));
        !unserved.contains_key(&pod.template.scheduler_name)
    }

    /// The pods that have ended, and still keep their successors from being created.
    pub(crate) fn ended(&self) -> &[PodInfo] {
        self.ended.get_or_init(|| {
            let ended = self.pods.iter().filter(|pod| pod.is_terminal());
            ended.map(PodInfo::of_object).filter(awaits_removal).collect()
        })
    }
}

/// Fails unless a controller will create a pod for any node in place of this one.
pub(crate) fn has_successor(pod: &PodInfo) -> Result<(), NoSuccessor> {
    if pod.template.owner.is_none() {
        Err(NoSuccessor::NoController)
    } else if pod.is_of("DaemonSet") || pod.is_of("Node") {
        Err(NoSuccessor::TiedToNode)
    } else if pod.is_of("ReplicaSet") && (pod.terminating || pod.terminal) {
        Err(NoSuccessor::Replaced)
    } else {
        Ok(())
    }
}

/// Whether a pod has ended that was meant to run, and has no successor yet.
pub(crate) fn awaits_removal(pod: &PodInfo) -> bool {
    pod.terminal && !pod.template.runs_once && has_successor(pod).is_ok()
}

/// A new pod as the filters need it. The claim of an ephemeral volume has gone with the old pod,
/// and a volume that is not known keeps the pod off no node.
pub(crate) fn for_filters(view: &View<'_>, pod: &api::Pod) -> PodInfo {
    let mut pod = view.volumes().shown().with_known_claims(PodInfo::of_object(pod));
    pod.drop_ephemeral_volumes();
    pod
}
