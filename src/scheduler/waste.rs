//! Stops preemption that evicts pods in vain, because others take the room each time.
//!
//! A round is wasted if its victims have left and the pod needs more victims. The wasted rounds of
//! a pod count against the pod. Those without a hold also count against its namespace, whose other
//! pods would fare no better.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::cache::Cache;
use crate::model::{Instant, Str};
use crate::snapshot::PodInfo;

/// Preemption stops after so many wasted rounds.
const WASTED_ROUNDS_MAX: usize = 3;
/// How long a wasted round counts.
const COUNTS_FOR: Duration = Duration::from_secs(30 * 60);
/// How the reason starts in the condition of a pod.
const STOPPED: &str = "preemption: stopped, because ";

#[derive(Debug, Default)]
pub(super) struct Waste {
    /// The pending pods that have preempted, by uid.
    pods: BTreeMap<Str, Attempts>,
    /// When rounds without a hold were wasted and why the last one had none, by namespace.
    unheld: BTreeMap<Str, (Vec<Instant>, Str)>,
    /// The uids of the pods for which preemption has stopped.
    stopped: BTreeSet<Str>,
}

#[derive(Debug, Default)]
struct Attempts {
    /// The uids of the victims of the last round.
    victims: Vec<Str>,
    /// Why the last round had no hold.
    unheld_because: Option<Str>,
    wasted: Vec<Instant>,
}

/// Why a pod may not preempt.
pub(super) struct Stop {
    pub message: String,
    /// The pod has not been told yet.
    pub is_new: bool,
}

/// Why preemption has stopped, according to the condition of a pod.
pub(crate) fn reported_stop(message: &str) -> Option<&str> {
    message.split_once(STOPPED).map(|(_, reason)| reason.trim_end_matches('.'))
}

impl Waste {
    /// The evictions for a pod begin. `unheld_because` is the reason if it has no hold.
    pub(super) fn note_round(&mut self, uid: &Str, victims: Vec<Str>, unheld_because: Option<Str>) {
        let attempts = self.pods.entry(uid.clone()).or_default();
        attempts.victims = victims;
        attempts.unheld_because = unheld_because;
    }

    /// A pod needs new victims. Returns why it may not have them.
    pub(super) fn check(&mut self, pod: &PodInfo, cache: &Cache, now: Instant) -> Option<Stop> {
        let counts = |at: &Instant| now.since(*at) < COUNTS_FOR;
        self.unheld.retain(|_, (times, _)| {
            times.retain(counts);
            !times.is_empty()
        });

        let attempts = self.pods.entry(pod.uid.clone()).or_default();
        attempts.wasted.retain(counts);
        let has_left = |uid: &Str| cache.pod(uid).is_none_or(|victim| victim.terminating);
        if std::mem::take(&mut attempts.victims).iter().any(has_left) {
            attempts.wasted.push(now);
            if let Some(reason) = attempts.unheld_because.take() {
                let (times, last) = self.unheld.entry(pod.key.namespace.clone()).or_default();
                times.push(now);
                *last = reason;
            }
        }

        let unheld = self.unheld.get(&pod.key.namespace);
        let why = match unheld.filter(|(times, _)| times.len() >= WASTED_ROUNDS_MAX) {
            Some((_, reason)) => {
                format!("for this namespace, and Quorate cannot hold it: {reason}")
            }
            None if attempts.wasted.len() >= WASTED_ROUNDS_MAX => "for this pod".to_owned(),
            None => {
                self.stopped.remove(&pod.uid);
                return None;
            }
        };
        let minutes = COUNTS_FOR.as_secs() / 60;
        let message = format!(
            "{STOPPED}{WASTED_ROUNDS_MAX} times in {minutes} minutes, others took the room that \
             was made {why}."
        );
        Some(Stop { message, is_new: self.stopped.insert(pod.uid.clone()) })
    }

    /// A pod has a node, or is gone.
    pub(super) fn forget(&mut self, uid: &str) {
        self.pods.remove(uid);
        self.stopped.remove(uid);
    }

    /// The number of pods for which preemption has stopped.
    pub(super) fn stopped(&self) -> usize {
        self.stopped.len()
    }
}
