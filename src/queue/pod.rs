//! A pending pod, and where it is in the queue.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Origin, Place, SortKey};
use crate::model::{Instant, Str};
use crate::snapshot::PodInfo;

/// The plugins that rejected a pod, and its schedulerName.
pub(super) type Refusers = (Str, BTreeSet<Str>);

/// A pending pod.
#[derive(Clone, Debug)]
pub(crate) struct QueuedPod {
    pub pod: Arc<PodInfo>,
    /// When the pod was first seen.
    pub first_seen: Instant,
    /// The number of attempts.
    pub attempts: u32,
    /// How many of the last attempts in a row rejected the pod, and how many failed.
    pub(super) refused: u32,
    pub(super) failed: u32,
    /// How many of the last bindings in a row got no answer.
    pub no_answer: u32,
    /// Whether an event has reported that the pod is deferred.
    pub is_deferral_reported: bool,
    /// The end of the last attempt, or the time when the pod was added.
    pub(super) since: Instant,
    /// The order of the pods whose last attempts ended at the same time.
    pub(super) turn: u64,
    /// The plugins that rejected the pod in the last attempt.
    pub rejectors: BTreeSet<Str>,
    /// The nodes on which its claims could not be bound.
    pub failed_on: BTreeSet<Str>,
    /// Pods are being evicted for it, so events do not wake it. Whether one would have.
    pub(super) missed: Option<bool>,
    pub(super) section: Section,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Section {
    Active(SortKey),
    Backoff(Place),
    Failing(Place),
    Unschedulable(Place),
    Gated,
    Deferred(Origin, SortKey),
    InCycle,
}

impl QueuedPod {
    /// Whether a plugin keeps the pod out of the queue.
    pub(crate) fn is_gated(&self) -> bool {
        self.section == Section::Gated
    }

    /// The pod as a scheduling cycle should see it, to try this node first.
    pub(crate) fn steered_to(&self, node: &Str) -> Self {
        let pod = PodInfo { nominated_node: node.clone(), ..PodInfo::clone(&self.pod) };
        Self { pod: Arc::new(pod), ..self.clone() }
    }

    pub(super) fn refusers(&self) -> Refusers {
        (self.pod.template.scheduler_name.clone(), self.rejectors.clone())
    }
}
