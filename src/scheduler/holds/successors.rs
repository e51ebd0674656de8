//! Predicts which scheduler a member's next pod will use, and limits how long room is held until
//! that pod is created. Held room is not charged to any ResourceQuota.

use std::time::Duration;

use rustc_hash::FxHashMap;

use crate::api::creation::REVISION;
use crate::cache::{Cache, PodChange};
use crate::groups::admission::NAMESPACE_LABEL;
use crate::groups::predecessors;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::Scheduler;
use crate::snapshot::PodInfo;

/// A StatefulSet replaces a pod within this time, even if its controller gets a new leader.
const OF_STATEFUL_SET_WITHIN: Duration = Duration::from_secs(30);
/// How long any other controller gets to replace a pod. Operators can be slower than StatefulSets.
const OF_OPERATOR_WITHIN: Duration = Duration::from_secs(60);

/// Which scheduler will place a member's next pod. kube-scheduler would treat the room held for
/// that pod as taken, and could preempt other pods although everything fits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum NextScheduler {
    Quorate,
    Unknown,
    Other,
}

impl Scheduler {
    /// Records when a pod becomes ready, if its StatefulSet has `minReadySeconds`.
    pub(in crate::scheduler) fn note_readiness(&mut self, change: &PodChange, now: Instant) {
        let pod = match change {
            PodChange::Landed { pod, .. } => pod,
            PodChange::Updated { old, new } if !old.ready => new,
            _ => return,
        };
        if pod.ready && !min_ready(pod, &self.cache).is_zero() {
            self.holds.readiness.0.insert(pod.uid.clone(), now);
        }
    }

    /// Predicts the scheduler of a member's next pod from its StatefulSet's template, if any. If
    /// the template names another scheduler but is unchanged since `pod` was created, admission set
    /// `pod` to use Quorate. Admission will do so again if it is still enabled for the namespace.
    pub(super) fn next_scheduler(&self, pod: &PodInfo) -> NextScheduler {
        let snapshot = &self.cache.snapshot;
        let named = snapshot.groups().scheduler_in_template(&pod.key);
        let Some(named) = named else { return NextScheduler::Unknown };
        if !may_be_of_set(pod) {
            return NextScheduler::Unknown;
        }
        let rollout = snapshot.rollout_of(pod);
        let revisions = pod.labels.get(REVISION).zip(rollout);
        let is_current = revisions.map(|(own, set)| own == set.revision_of(&pod.key.name));
        // Pods below the rollout's partition use an older template, which Quorate does not read.
        if is_current == Some(false) && rollout.is_some_and(|set| set.holds_back(&pod.key.name)) {
            return NextScheduler::Unknown;
        }
        if self.frameworks.contains_key(named) {
            return NextScheduler::Quorate;
        }

        let (label, enabled) = NAMESPACE_LABEL;
        let labels = snapshot.namespace_labels(&pod.key.namespace);
        let has_admission = labels.get(label).is_some_and(|value| *value == enabled);
        match (is_current, has_admission) {
            (Some(true), true) => NextScheduler::Quorate,
            (Some(false), false) => NextScheduler::Other,
            _ => NextScheduler::Unknown,
        }
    }
}

/// Whether a pod is a StatefulSet's, or has no known owner, as when it is rebuilt from a hold pod.
pub(super) fn may_be_of_set(pod: &PodInfo) -> bool {
    pod.is_of("StatefulSet") || pod.template.owner.is_none()
}

/// How long a hold waits for the controller of `pod` to create a replacement pod.
pub(super) fn replaced_within(pod: &PodInfo) -> Duration {
    if pod.is_of("StatefulSet") { OF_STATEFUL_SET_WITHIN } else { OF_OPERATOR_WITHIN }
}

/// When pods became ready, by uid, if their StatefulSet has `minReadySeconds`. A pod that was ready
/// before this process started counts as ready from that start.
#[derive(Debug, Default)]
pub(in crate::scheduler) struct Readiness(FxHashMap<Str, Instant>);

impl Readiness {
    pub(in crate::scheduler) fn forget(&mut self, uid: &str) {
        self.0.remove(uid);
    }

    /// Whether an ordered StatefulSet delays `member` until lower ordinals are available. False if
    /// any of those pods has no node, because that pod may need the held room itself.
    pub(super) fn delays(&self, member: &PodKey, cache: &Cache, now: Instant) -> bool {
        let lower = predecessors(member, |set| cache.snapshot.groups().starts_in_order(set));
        let lower = lower.filter_map(|name| cache.pod_named(&name));
        let is_available = |pod: &PodInfo| {
            let ready_since = self.0.get(&pod.uid).copied().unwrap_or_default();
            pod.ready && !pod.terminating && ready_since.plus(min_ready(pod, cache)) <= now
        };
        let mut awaited = lower.filter(|pod| !is_available(pod)).peekable();
        awaited.peek().is_some() && awaited.all(|pod| !pod.node_name.is_empty())
    }
}

fn min_ready(pod: &PodInfo, cache: &Cache) -> Duration {
    cache.snapshot.rollout_of(pod).map(|rollout| rollout.min_ready).unwrap_or_default()
}
