//! The scheduling queue: which pod is next, which ones wait, and which events wake them.
//!
//! With a single list, pods that fit nowhere would be tried again and again, ahead of pods that
//! fit. So, as in kube-scheduler, a rejected pod is set aside until an event may help it, and its
//! back-off grows with each rejection.
//!
//! ```text
//!            pop                     refused
//!  Active ─────────▶ in a cycle ────────────────▶ Unschedulable
//!    ▲  ▲                 │ failed                     │ an event that may help, or five minutes
//!    │  │                 ▼                            ▼
//!    │  └──────────── Backoff ◀─────────────────── (still backing off?) ──▶ Active
//!    │ may enter
//!  Gated
//! ```
//!
//! A pod is *deferred* while its namespace or its controller has too many open bindings, so that
//! one tenant cannot use up all API calls. It keeps its place in the order. No event can arrive
//! during an attempt, so the queue does not have to remember events for the pod being tried.

mod backoff;
mod deferred;
mod gang;
mod origin;
mod pod;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rustc_hash::FxHashMap;

pub(crate) use self::backoff::BackoffLimits;
pub(crate) use self::origin::Origin;
pub(crate) use self::pod::QueuedPod;
use self::pod::{Refusers, Section};
use crate::framework::{ClusterEvent, Hint, QueueSortPlugin};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::PodInfo;

/// How long an unschedulable pod waits for an event before it is tried again.
///
/// This rescues a pod whose plugin has overlooked a helpful event. Five minutes is kube-scheduler's
/// default.
pub(crate) const UNSCHEDULABLE_MAX: Duration = Duration::from_secs(5 * 60);

/// The longest back-off after an attempt or a binding that failed. The pod itself is valid, and
/// should be bound soon after the problem is solved.
///
/// The value is a judgement. With the default back-off it gives pauses of 1, 2 and 4 seconds, and a
/// lower one would send more retries to an API server that is already failing.
pub(crate) const FAILED_BACKOFF_MAX: Duration = Duration::from_secs(4);

/// The pending pods.
pub(crate) struct Queue {
    sort: Arc<dyn QueueSortPlugin>,
    limits: BackoffLimits,
    pods: FxHashMap<Str, QueuedPod>,
    active: BTreeSet<(SortKey, Str)>,
    /// Rejected pods, sorted by the end of their back-off.
    backoff: BTreeSet<(Place, Str)>,
    /// Pods whose attempt or binding failed, sorted by the end of their back-off.
    failing: BTreeSet<(Place, Str)>,
    gated: BTreeSet<Str>,
    /// Pods that would be next, but whose namespace or controller has too many open bindings.
    deferred: BTreeMap<Origin, BTreeSet<(SortKey, Str)>>,
    /// Pods for which no node fits, grouped by the plugins that rejected them, because most events
    /// help none of a group. Sorted by the end of their last attempt.
    unschedulable: BTreeMap<Refusers, BTreeSet<(Place, Str)>>,
    /// When pods that wait for a better node are tried again.
    patient: BTreeSet<(Instant, Str)>,
    /// A sequence number that grows with each new pod and each unsuccessful attempt. It orders pods
    /// that have the same timestamp.
    turns: u64,
}

/// The position of an active pod, smallest first: the key of the queueSort plugin, then the pod's
/// sequence number.
type SortKey = ((i64, u64), u64);

/// The position of a pod in a list that is sorted by time. Its sequence number breaks ties.
type Place = (Instant, u64);

/// The number of pods in each queue.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Lengths {
    pub active: usize,
    pub backoff: usize,
    pub unschedulable: usize,
    pub gated: usize,
    pub deferred: usize,
}

impl Queue {
    pub(crate) fn new(sort: Arc<dyn QueueSortPlugin>, limits: BackoffLimits) -> Self {
        Self {
            sort,
            limits,
            pods: FxHashMap::default(),
            active: BTreeSet::new(),
            backoff: BTreeSet::new(),
            failing: BTreeSet::new(),
            gated: BTreeSet::new(),
            deferred: BTreeMap::new(),
            unschedulable: BTreeMap::new(),
            patient: BTreeSet::new(),
            turns: 0,
        }
    }

    /// Adds a new pod. A gated pod waits until it changes.
    pub(crate) fn add(&mut self, pod: Arc<PodInfo>, gate: Option<Str>, now: Instant) {
        self.remove(&pod.uid);
        self.turns += 1;
        let uid = pod.uid.clone();
        let queued = QueuedPod {
            pod,
            first_seen: now,
            attempts: 0,
            refused: 0,
            failed: 0,
            no_answer: 0,
            is_deferral_reported: false,
            since: now,
            turn: self.turns,
            rejectors: gate.iter().cloned().collect(),
            failed_on: BTreeSet::new(),
            missed: None,
            section: Section::InCycle,
        };
        self.pods.insert(uid.clone(), queued);
        if gate.is_none() {
            self.activate(&uid);
            metrics::queue_incoming("active", "UnscheduledPodAdd");
        } else {
            self.move_to(&uid, Section::Gated);
            // kube-scheduler's metric counts a new gated pod as unschedulable, so this one does
            // too.
            metrics::queue_incoming("unschedulable", "UnscheduledPodAdd");
        }
    }

    /// Updates a pending pod. `gate` is the plugin that gates it now, `event` is the name of the
    /// change, and `hint` tells whether the change may help.
    pub(crate) fn update(
        &mut self,
        pod: &Arc<PodInfo>,
        gate: Option<Str>,
        (event, hint): (&'static str, Hint),
        now: Instant,
    ) {
        let Some(queued) = self.pods.get_mut(&pod.uid) else {
            return;
        };
        queued.pod = pod.clone();
        match (&queued.section, gate) {
            (Section::InCycle, _) => {}
            (Section::Gated, None) => {
                self.activate(&pod.uid);
                metrics::queue_incoming("active", event);
            }
            (Section::Gated, Some(_)) => {}
            (_, Some(gate)) => {
                self.move_to(&pod.uid, Section::Gated);
                self.set_rejectors(&pod.uid, [gate].into_iter().collect());
            }
            (Section::Unschedulable(_), None) if hint == Hint::Queue => {
                match queued.missed.as_mut() {
                    Some(missed) => *missed = true,
                    None => self.wake(&pod.uid, event, now),
                }
            }
            // Insert the pod again, because the update may have changed its sort key.
            (Section::Active(_), None) => self.activate(&pod.uid),
            (Section::Deferred(origin, _), None) => {
                let origin = origin.clone();
                self.move_to_deferred(&pod.uid, origin);
            }
            _ => {}
        }
    }

    pub(crate) fn remove(&mut self, uid: &str) -> Option<QueuedPod> {
        self.leave_place(uid);
        let queued = self.pods.remove(uid)?;
        self.patient.retain(|(_, waiting)| **waiting != *uid);
        Some(queued)
    }

    pub(crate) fn get(&self, uid: &str) -> Option<&QueuedPod> {
        self.pods.get(uid)
    }

    /// The next pod to schedule. It stays in the queue's list until it is removed or put back.
    ///
    /// If no pod is active, a rejected pod does not have to wait for the end of its back-off.
    pub(crate) fn pop(&mut self, now: Instant) -> Option<QueuedPod> {
        self.flush(now);
        let next = self.active.first().map(|(_, uid)| uid);
        if next.is_none() && !self.backoff.is_empty() {
            metrics::queue_incoming("active", "PopFromBackoffQ");
        }
        let uid = next.or_else(|| self.backoff.first().map(|(_, uid)| uid))?.clone();
        self.move_to(&uid, Section::InCycle);
        let queued = self.pods.get_mut(&uid)?;
        queued.attempts = queued.attempts.saturating_add(1);
        Some(queued.clone())
    }

    /// Puts back a pod for which no node fits. It waits for an event that may help.
    pub(crate) fn refuse(&mut self, uid: &str, rejectors: BTreeSet<Str>, now: Instant) {
        self.set_rejectors(uid, rejectors);
        self.turns += 1;
        let Some(queued) = self.pods.get_mut(uid) else {
            return;
        };
        queued.refused = queued.refused.saturating_add(1);
        queued.failed = 0;
        queued.missed = None;
        (queued.since, queued.turn) = (now, self.turns);
        self.move_to(uid, Section::Unschedulable((now, self.turns)));
        metrics::queue_incoming("unschedulable", "ScheduleAttemptFailure");
    }

    /// Puts back a pod that is preempting others. No event wakes it until `note_evicted` is called.
    /// It keeps its count of failures, so its back-off grows if evictions are refused repeatedly.
    pub(crate) fn refuse_until_evicted(
        &mut self,
        uid: &str,
        rejectors: BTreeSet<Str>,
        now: Instant,
    ) {
        let failed = self.pods.get(uid).map_or(0, |queued| queued.failed);
        self.refuse(uid, rejectors, now);
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.missed = Some(false);
            queued.failed = failed;
        }
    }

    /// Notes that all victims of this pod's preemption are terminating. The pod is retried at once
    /// if a helpful event arrived during the evictions.
    pub(crate) fn note_evicted(&mut self, uid: &str) {
        let missed = self.pods.get_mut(uid).and_then(|queued| queued.missed.take());
        if missed == Some(true) {
            self.retry(uid);
        }
    }

    /// Puts back a pod that waits for a better node. It is tried again at `until`, or earlier if an
    /// event wakes it.
    pub(crate) fn wait_until(&mut self, uid: &Str, plugin: Str, until: Instant, now: Instant) {
        self.refuse(uid, [plugin].into(), now);
        self.retry_at(uid, until);
    }

    /// Tries an unschedulable pod again at this time, if no event wakes it before.
    pub(crate) fn retry_at(&mut self, uid: &Str, until: Instant) {
        self.patient.insert((until, uid.clone()));
    }

    /// Whether a pod waits for a better node.
    pub(crate) fn is_patient(&self) -> bool {
        !self.patient.is_empty()
    }

    /// Puts back a pod whose attempt or binding failed. It is tried again after a back-off.
    pub(crate) fn fail(&mut self, uid: &str, now: Instant) {
        self.set_rejectors(uid, BTreeSet::new());
        self.turns += 1;
        let Some(queued) = self.pods.get_mut(uid) else {
            return;
        };
        queued.failed = queued.failed.saturating_add(1);
        (queued.since, queued.turn) = (now, self.turns);
        let until = now.plus(self.limits.backoff(queued.failed).min(FAILED_BACKOFF_MAX));
        if planted(Bug::LoseFailedPod) {
            return;
        }
        self.move_to(uid, Section::Failing((until, self.turns)));
        metrics::queue_incoming("backoff", "ScheduleAttemptFailure");
    }

    /// Notes that the outcome of a binding is unknown.
    pub(crate) fn note_no_answer(&mut self, uid: &str) {
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.no_answer = queued.no_answer.saturating_add(1);
        }
    }

    /// Notes that the pod failed on a node, so that other nodes are tried first.
    pub(crate) fn note_failure_on(&mut self, uid: &str, node: &Str) {
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.failed_on.insert(node.clone());
        }
    }

    /// Returns a pod that was popped but not tried to its old position in the active queue.
    pub(crate) fn put_back(&mut self, uid: &str) {
        self.activate(uid);
    }

    /// Moves a pod ahead of all others of its priority. This does nothing if the pod is gated,
    /// deferred, being scheduled, or backing off after an error.
    pub(crate) fn put_first(&mut self, uid: &str) {
        let Some(queued) = self.pods.get(uid) else { return };
        if matches!(
            queued.section,
            Section::Active(_) | Section::Backoff(_) | Section::Unschedulable(_)
        ) {
            self.move_to(uid, Section::Active((self.sort.key(&queued.pod, Instant::default()), 0)));
        }
    }

    /// Makes an unschedulable pod active at once, without an event or a back-off.
    pub(crate) fn retry(&mut self, uid: &str) {
        if let Some(Section::Unschedulable(_)) = self.pods.get(uid).map(|queued| &queued.section) {
            self.activate(uid);
        }
    }

    /// Wakes the unschedulable pods that the event may help. `may_help` is asked once for all pods
    /// that the same plugins of a profile have rejected. If it agrees, `hint` is asked for each
    /// pod.
    pub(crate) fn on_event(
        &mut self,
        event: &ClusterEvent<'_>,
        may_help: impl Fn(&Str, &BTreeSet<Str>) -> bool,
        hint: impl Fn(&QueuedPod) -> Hint,
        now: Instant,
    ) {
        if planted(Bug::SleepThroughEvents) {
            return;
        }
        let refused = self.unschedulable.iter();
        let waiting = refused.filter(|((name, plugins), _)| may_help(name, plugins));
        let helped = |uid: &Str| self.pods.get(uid).is_some_and(|pod| hint(pod) == Hint::Queue);
        let woken = waiting.flat_map(|(_, pods)| pods).filter(|(_, uid)| helped(uid)).cloned();
        // Sort the pods by the time of their last attempt, whichever plugins rejected them.
        let woken: BTreeSet<(Place, Str)> = woken.collect();
        // A pod that is preempting remembers helpful events for later. It need not remember
        // removals, because the removal of its last victim will wake it anyway.
        let counts = !matches!(event, ClusterEvent::PodRemoved(_));
        for (_, uid) in woken {
            match self.pods.get_mut(&uid).and_then(|queued| queued.missed.as_mut()) {
                Some(missed) => *missed |= counts,
                None => self.wake(&uid, event.label(), now),
            }
        }
    }

    /// When the next pod can be popped, if nothing else happens.
    pub(crate) fn next_wake(&self, now: Instant) -> Option<Instant> {
        if !self.active.is_empty() || !self.backoff.is_empty() {
            return Some(now);
        }
        let backoff = self.failing.first().map(|((until, _), _)| *until);
        let oldest = self.unschedulable.values().filter_map(BTreeSet::first).min();
        let flush = oldest.map(|((since, _), _)| since.plus(UNSCHEDULABLE_MAX));
        let patient = self.patient.first().map(|(until, _)| *until);
        [backoff, flush, patient].into_iter().flatten().min()
    }

    pub(crate) fn lengths(&self) -> Lengths {
        Lengths {
            active: self.active.len(),
            backoff: self.backoff.len() + self.failing.len(),
            unschedulable: self.unschedulable.values().map(BTreeSet::len).sum(),
            gated: self.gated.len(),
            deferred: self.deferred.values().map(BTreeSet::len).sum(),
        }
    }

    /// The uids of all pods and of all timers.
    pub(crate) fn uids(&self) -> impl Iterator<Item = &Str> {
        self.pods.keys().chain(self.patient.iter().map(|(_, uid)| uid))
    }

    pub(crate) fn len(&self) -> usize {
        self.pods.len()
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.pods.is_empty()
    }

    /// Queues the pods for another attempt whose back-off or waiting time has ended.
    fn flush(&mut self, now: Instant) {
        let over = |waiting: &BTreeSet<(Place, Str)>, after: Duration| -> Vec<Str> {
            let over = waiting.iter().take_while(|((since, _), _)| since.plus(after) <= now);
            over.map(|(_, uid)| uid.clone()).collect()
        };
        let mut rested = over(&self.backoff, Duration::ZERO);
        rested.extend(over(&self.failing, Duration::ZERO));
        for uid in rested {
            self.activate(&uid);
            metrics::queue_incoming("active", "BackoffComplete");
        }
        let refused = self.unschedulable.values();
        let mut waited: Vec<Str> = refused.flat_map(|pods| over(pods, UNSCHEDULABLE_MAX)).collect();
        let waits = |uid: &&Str| {
            let section = self.pods.get(*uid).map(|queued| &queued.section);
            matches!(section, Some(Section::Unschedulable(_))) && !waited.contains(uid)
        };
        let patient = self.patient.iter().take_while(|(until, _)| *until <= now);
        let patient: Vec<Str> = patient.map(|(_, uid)| uid).filter(waits).cloned().collect();
        waited.extend(patient);
        self.patient.retain(|(until, _)| *until > now);
        for uid in waited {
            self.wake(&uid, "UnschedulableTimeout", now);
        }
    }

    /// Activates an unschedulable pod, after the rest of its back-off.
    fn wake(&mut self, uid: &str, event: &'static str, now: Instant) {
        let Some(queued) = self.pods.get(uid) else {
            return;
        };
        let until = queued.since.plus(self.limits.backoff(queued.refused));
        if until > now {
            let place = (until, queued.turn);
            self.move_to(uid, Section::Backoff(place));
            metrics::queue_incoming("backoff", event);
        } else {
            self.activate(uid);
            metrics::queue_incoming("active", event);
        }
    }

    /// Moves a pod to the active queue. It is sorted by the end of its last attempt and not by the
    /// present time, so that pods which have arrived since do not overtake it.
    fn activate(&mut self, uid: &str) {
        if let Some(queued) = self.pods.get(uid) {
            self.move_to(uid, Section::Active(self.sort_key(queued)));
        }
    }

    fn move_to_deferred(&mut self, uid: &str, origin: Origin) {
        if let Some(queued) = self.pods.get(uid) {
            self.move_to(uid, Section::Deferred(origin, self.sort_key(queued)));
        }
    }

    fn sort_key(&self, queued: &QueuedPod) -> SortKey {
        (self.sort.key(&queued.pod, queued.since), queued.turn)
    }

    /// Unschedulable pods are grouped by the plugins that rejected them, so the pod is removed from
    /// its group first.
    fn set_rejectors(&mut self, uid: &str, rejectors: BTreeSet<Str>) {
        if let Some(Section::Unschedulable(_)) = self.pods.get(uid).map(|queued| &queued.section) {
            self.leave_place(uid);
        }
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.rejectors = rejectors;
        }
    }

    fn move_to(&mut self, uid: &str, section: Section) {
        self.leave_place(uid);
        let Some(queued) = self.pods.get_mut(uid) else {
            return;
        };
        let uid = queued.pod.uid.clone();
        match &section {
            Section::Active(key) => _ = self.active.insert((*key, uid)),
            Section::Backoff(until) => _ = self.backoff.insert((*until, uid)),
            Section::Failing(until) => _ = self.failing.insert((*until, uid)),
            Section::Gated => _ = self.gated.insert(uid),
            Section::Deferred(origin, key) => {
                self.deferred.entry(origin.clone()).or_default().insert((*key, uid));
            }
            Section::Unschedulable(since) => {
                let alike = self.unschedulable.entry(queued.refusers()).or_default();
                alike.insert((*since, uid));
            }
            Section::InCycle => {}
        }
        queued.section = section;
    }

    fn leave_place(&mut self, uid: &str) {
        let Some(queued) = self.pods.get_mut(uid) else {
            return;
        };
        let uid = queued.pod.uid.clone();
        match std::mem::replace(&mut queued.section, Section::InCycle) {
            Section::Active(key) => _ = self.active.remove(&(key, uid)),
            Section::Backoff(until) => _ = self.backoff.remove(&(until, uid)),
            Section::Failing(until) => _ = self.failing.remove(&(until, uid)),
            Section::Gated => _ = self.gated.remove(&uid),
            Section::Deferred(origin, key) => {
                if let Some(pods) = self.deferred.get_mut(&origin) {
                    pods.remove(&(key, uid));
                    if pods.is_empty() {
                        self.deferred.remove(&origin);
                    }
                }
            }
            Section::Unschedulable(since) => {
                let refusers = queued.refusers();
                if let Some(alike) = self.unschedulable.get_mut(&refusers) {
                    alike.remove(&(since, uid));
                    if alike.is_empty() {
                        self.unschedulable.remove(&refusers);
                    }
                }
            }
            Section::InCycle => {}
        }
    }
}
