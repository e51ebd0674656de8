//! Stops preemption that evicts pods in vain, because others take the room each time.
//!
//! A *round* is one set of evictions for a pod. It is wasted if a victim has left and the pod needs
//! new victims. Wasted rounds count against the pod. Those without a hold also count against its
//! namespace, whose other pods would fare no better. While a namespace is stopped, one of its pods
//! asks for a hold from time to time (a *probe*). If the hold is set, preemption resumes.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::cache::Cache;
use crate::model::{Instant, Str};
use crate::snapshot::PodInfo;

/// Preemption stops for a pod or namespace once others have taken the freed room this many times.
const WASTED_ROUNDS_MAX: usize = 3;
/// How long a preemption whose freed room was taken by others counts towards `WASTED_ROUNDS_MAX`.
const COUNTS_FOR: Duration = Duration::from_secs(30 * 60);
/// How often a namespace barred from preempting tests if holds work, and how long a test may take.
const PROBE_EVERY: Duration = Duration::from_secs(60);
const PROBE_TIME: Duration = Duration::from_secs(10);
/// The text that precedes the reason in a pod's condition when preemption has stopped.
const STOPPED: &str = "preemption: stopped, because ";

#[derive(Debug, Default)]
pub(super) struct Waste {
    /// The pending pods that have preempted, by uid.
    pub pods: BTreeMap<Str, Attempts>,
    /// The preemptions that had no hold and lost the freed room to other pods, by namespace.
    unheld: BTreeMap<Str, Unheld>,
}

#[derive(Debug, Default)]
pub(super) struct Attempts {
    victims: Vec<Str>,
    /// Why the pod's last preemption had no hold. None if it had one.
    unheld_because: Option<Str>,
    wasted: Vec<Instant>,
    /// When the pod, while barred from preempting, last requested a hold to test if holds work.
    probed: Option<Instant>,
    /// When a successful test hold last allowed the pod to preempt once more.
    resumed: Option<Instant>,
    /// The API server has refused to bind the pod because the pod object is too large.
    is_too_large: bool,
    /// The pod's namespace while the pod is barred from preempting. Otherwise None.
    stopped_in: Option<Str>,
}

/// The preemptions in one namespace that had no hold and lost the freed room to other pods.
#[derive(Debug, Default)]
struct Unheld {
    wasted: Vec<Instant>,
    /// Why the latest wasted preemption had no hold.
    because: Str,
    next_probe: Instant,
}

/// Why a pod is barred from preempting.
pub(super) struct Stop {
    pub message: String,
    /// Preemption has only just stopped for the pod, so no event has reported it yet.
    pub is_new: bool,
    /// The pod should ask for a hold, to find out whether holds work again.
    pub probes: bool,
    /// When the pod's namespace next tests whether holds work. None if a hold would not help.
    pub next_probe: Option<Instant>,
}

/// Why preemption has stopped, according to the condition of a pod.
pub(crate) fn reported_stop(message: &str) -> Option<&str> {
    message.split_once(STOPPED).map(|(_, reason)| reason.trim_end_matches('.'))
}

impl Waste {
    /// Records the victims of a new preemption. `unheld_because` says why the pod has no hold.
    pub(super) fn note_round(&mut self, uid: &Str, victims: Vec<Str>, unheld_because: Option<Str>) {
        let attempts = self.pods.entry(uid.clone()).or_default();
        attempts.victims = victims;
        attempts.unheld_because = unheld_because;
    }

    /// Keeps a pod that is too large to be bound from preempting, because no room would help.
    pub(super) fn note_too_large(&mut self, uid: &Str) {
        self.pods.entry(uid.clone()).or_default().is_too_large = true;
    }

    pub(super) fn is_too_large(&self, uid: &str) -> bool {
        self.pods.get(uid).is_some_and(|attempts| attempts.is_too_large)
    }

    /// For a pod that needs new victims, records its last preemption as wasted if a victim has
    /// left. Returns a `Stop` if the pod or its namespace has wasted too many preemptions.
    pub(super) fn check(&mut self, pod: &PodInfo, cache: &Cache, now: Instant) -> Option<Stop> {
        let counts = |at: &Instant| now.since(*at) < COUNTS_FOR;
        self.unheld.retain(|_, unheld| {
            unheld.wasted.retain(counts);
            !unheld.wasted.is_empty()
        });

        let attempts = self.pods.entry(pod.uid.clone()).or_default();
        attempts.wasted.retain(counts);
        let has_left = |uid: &Str| cache.pod(uid).is_none_or(|victim| victim.terminating);
        if std::mem::take(&mut attempts.victims).iter().any(has_left) {
            attempts.wasted.push(now);
            if let Some(reason) = attempts.unheld_because.take() {
                let unheld = self.unheld.entry(pod.key.namespace.clone()).or_default();
                unheld.wasted.push(now);
                unheld.because = reason;
            }
        }

        let unheld = self.unheld.get_mut(&pod.key.namespace);
        let mut probes = false;
        let mut next_probe = None;
        let why = match unheld.filter(|unheld| unheld.wasted.len() >= WASTED_ROUNDS_MAX) {
            Some(unheld) => {
                probes = unheld.next_probe <= now;
                if probes {
                    unheld.next_probe = now.plus(PROBE_EVERY);
                    attempts.probed = Some(now);
                }
                next_probe = Some(unheld.next_probe);
                format!("for this namespace, and Quorate cannot hold it: {}", unheld.because)
            }
            None if attempts.wasted.len() >= WASTED_ROUNDS_MAX => "for this pod".to_owned(),
            None => {
                attempts.stopped_in = None;
                return None;
            }
        };
        let minutes = COUNTS_FOR.as_secs() / 60;
        let message = format!(
            "{STOPPED}{WASTED_ROUNDS_MAX} times in {minutes} minutes, others took the room that \
             was made {why}."
        );
        let is_new = attempts.stopped_in.replace(pod.key.namespace.clone()).is_none();
        Some(Stop { message, is_new, probes, next_probe })
    }

    /// Clears the mark "preemption has stopped" of a pod that would find nobody to evict anyway.
    pub(super) fn note_no_victims(&mut self, uid: &str) {
        self.pods.get_mut(uid).into_iter().for_each(|attempts| attempts.stopped_in = None);
    }

    /// Until when a pod may keep the hold that it requested to test whether holds work again.
    pub(super) fn end_of_probe(&self, uid: &str) -> Option<Instant> {
        self.pods.get(uid)?.probed.map(|at| at.plus(PROBE_TIME))
    }

    /// Resumes preemption in a namespace once `pod` proves that holds work. Returns uids to retry.
    pub(super) fn resume(&mut self, pod: &PodInfo) -> Vec<Str> {
        let Some(attempts) = self.pods.get_mut(&pod.uid) else { return Vec::new() };
        let has_probed = attempts.probed.is_some() && attempts.stopped_in.is_some();
        if !has_probed || self.unheld.remove(&pod.key.namespace).is_none() {
            return Vec::new();
        }
        // Allow the pod only one extra preemption per `COUNTS_FOR`, because holds may fail again.
        let is_recent = |(at, now): (Instant, Instant)| now.since(at) < COUNTS_FOR;
        if !attempts.resumed.zip(attempts.probed).is_some_and(is_recent) {
            attempts.resumed = attempts.probed;
            attempts.wasted.truncate(WASTED_ROUNDS_MAX - 1);
        }
        let namespace = Some(&pod.key.namespace);
        let beside = self.pods.iter().filter(|(_, other)| other.stopped_in.as_ref() == namespace);
        beside.map(|(uid, _)| uid.clone()).collect()
    }

    /// The number of pods for which preemption has stopped.
    pub(super) fn stopped(&self) -> usize {
        self.pods.values().filter(|attempts| attempts.stopped_in.is_some()).count()
    }
}
