//! Decides how long the nominated node of a pending pod keeps room for that pod.
//!
//! The nomination of a Quorate pod ends in the cache as soon as the pod gives up the node, even if
//! the write that clears it in the API server is lost.
//!
//! Another scheduler nominates a node for a pod when it evicts others there, and binds the pod once
//! they have ended. Until then, Quorate leaves the room free. A forgotten nomination must not block
//! the room for ever, so it applies only while pods on the node are terminating, and briefly before
//! and after. `rivals/bookings.rs` handles the nominations of pods that wait for volumes.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Scheduler;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::{PodInfo, Snapshot};

/// How long a nomination reserves room while no pod is leaving its node. It covers the gaps between
/// nominating and deleting the victims, and between the last victim's end and the binding.
pub(crate) const COUNTS_FOR: Duration = Duration::from_millis(500);

/// The nominations that can expire, by uid: those of other schedulers' pods, and of gated pods.
#[derive(Debug, Default)]
pub(super) struct Nominations {
    pub due: BTreeMap<Str, NominationCheck>,
    /// Whether the nominations of Quorate's gated pods never expire.
    trusts_gated: bool,
}

/// When to look at a nomination again.
#[derive(Clone, Copy, Debug)]
pub(super) struct NominationCheck {
    at: Instant,
    /// Whether pods on the nominated node were terminating at the previous check.
    had_victims: bool,
}

impl Nominations {
    /// When the next nomination is checked.
    pub(super) fn next_due(&self) -> Option<Instant> {
        self.due.values().map(|check| check.at).min()
    }
}

impl Scheduler {
    /// Makes the nominations of Quorate's gated pods never expire, as in kube-scheduler.
    #[must_use]
    pub(crate) fn trusting_gated_pods(mut self) -> Self {
        self.nominations.trusts_gated = true;
        self
    }

    /// Starts or stops the timer for a pending pod's nomination. Quorate's pods need a timer only
    /// while they are gated, because otherwise their next attempt settles the nomination.
    pub(super) fn note_nomination(&mut self, pod: &PodInfo, now: Instant) {
        let is_ours = self.frameworks.contains_key(&pod.template.scheduler_name);
        let trusts_gated = self.nominations.trusts_gated;
        let waits = self.queue.get(&pod.uid).is_some_and(|one| trusts_gated || !one.is_gated());
        if pod.nominated_node.is_empty() || (is_ours && waits) || planted(Bug::TrustNominations) {
            self.nominations.due.remove(&pod.uid);
        } else if self.cache.snapshot.is_nominated(&pod.uid, &pod.nominated_node) {
            let check = NominationCheck { at: now.plus(COUNTS_FOR), had_victims: false };
            self.nominations.due.entry(pod.uid.clone()).or_insert(check);
        }
    }

    /// Clears the nomination of a Quorate pod. The cache frees the room at once, because the write
    /// may be lost. Returns whether the nomination was still reserving room on `node`.
    pub(super) fn take_back_nomination(&mut self, pod: &PodInfo, node: &Str, now: Instant) -> bool {
        self.binder.calls.nominate(pod, &Str::default(), now);
        let was_kept = self.cache.end_nomination(&pod.uid, node);
        // If this pod has a hold there, reserve its room again before another pod can take it.
        self.count_holds();
        was_kept
    }

    /// Retries the pods that were nominated for a deleted node, and cancels their evictions.
    pub(super) fn retry_nominated(&mut self, node: &str) {
        for pod in self.cache.snapshot.nominated_for(node) {
            self.evictions.cancel(&pod.uid);
            self.queue.retry(&pod.uid);
        }
    }

    /// Expires the nominations whose node had no terminating pod at this or the previous check.
    pub(super) fn end_nominations(&mut self, now: Instant) {
        let due: Vec<_> = self.nominations.due.extract_if(.., |_, check| check.at <= now).collect();
        for (uid, check) in due {
            let Some(pod) = self.cache.pod(&uid).cloned() else { continue };
            let has_victims = is_being_left(&self.cache.snapshot, &pod.nominated_node);
            if has_victims || check.had_victims {
                let next = NominationCheck { at: now.plus(COUNTS_FOR), had_victims: has_victims };
                self.nominations.due.insert(uid, next);
            } else if self.cache.end_nomination(&uid, &pod.nominated_node) {
                self.wake_after_removal(&pod, now);
            }
        }
    }
}

fn is_being_left(snapshot: &Snapshot, node: &str) -> bool {
    let view = snapshot.view();
    let node = view.nodes().find(node);
    node.is_some_and(|node| view.pods_on(node).any(|pod| pod.terminating))
}
