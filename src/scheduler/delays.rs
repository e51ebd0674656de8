//! Tells users about pods that are delayed for a reason that no pod condition reports.
//!
//! The report is an event. A condition would change the pod while it is being bound, and would
//! replace the reason on which autoscalers act.

use std::time::Duration;

use super::Scheduler;
use super::binder::binding::BindingState;
use super::pending::Phase;
use crate::model::{Instant, Str};
use crate::plugins::usable::selected_node;
use crate::snapshot::PodInfo;

/// How often the event about a delay is repeated. The API server deletes events after an hour.
const REPEATED_EVERY: Duration = Duration::from_secs(30 * 60);
/// The most delay events per second. Thousands of them in a burst would slow down bindings.
const EVENTS_MAX: usize = 20;
const SEARCH_PAUSE: Duration = Duration::from_secs(1);

impl Scheduler {
    /// Reports delayed pods, and stops waiting for overdue holds. Returns when to call again.
    pub(super) fn attend_to_delays(&mut self, now: Instant) -> Option<Instant> {
        let due = self.pending.next_search?;
        if !self.synced || self.queue.is_empty() {
            return None;
        }
        if now < due {
            return Some(due);
        }
        let is_securing = self.skip_late_holds(now);
        let records = self.pending.records.iter();
        let times = records.filter_map(|(uid, record)| Some((record.report_at?, uid.clone())));
        let mut delayed: Vec<(Instant, Str)> = times.filter(|(at, _)| *at <= now).collect();
        delayed.sort();
        let reported = delayed.iter().filter_map(|(_, uid)| self.report_delay(uid, now));
        reported.take(EVENTS_MAX).for_each(drop);

        let times = self.pending.records.values().filter_map(|record| record.report_at);
        let next = times.chain(is_securing.then_some(now)).min();
        self.pending.next_search = next.map(|next| next.max(now.plus(SEARCH_PAUSE)));
        self.pending.next_search
    }

    /// Writes the event about a delayed pod. Returns None if the pod needs no event.
    fn report_delay(&mut self, uid: &str, now: Instant) -> Option<()> {
        let pod = self.cache.pod(uid)?;
        let text = self.describe_delay(pod);
        self.pending.records.get_mut(uid)?.report_at =
            text.as_ref().map(|_| now.plus(REPEATED_EVERY));
        // A wait for a new volume is not a warning, because many provisioners are slow.
        let is_usual =
            self.binder.has(uid) && selected_node(pod, &self.cache.snapshot.view()).is_some();
        let type_ = if is_usual { "Normal" } else { "Warning" };
        self.binder.calls.report_delay(pod, type_, &text?, now);
        Some(())
    }

    /// Names the phase of a pod and what it waits for. None if the pod's condition says so already.
    fn describe_delay(&self, pod: &PodInfo) -> Option<String> {
        let phase = self.pending.phase(&pod.uid)?;
        let binding = self.binder.get(&pod.uid);
        let awaited = match phase {
            Phase::Unschedulable { .. } | Phase::Waiting { .. } | Phase::Preempting { .. } => {
                return None;
            }
            Phase::Gated if !pod.spec.scheduling_gates.is_empty() => return None,
            Phase::Gated => format!("a gate to open: {}", self.refusals(&pod.uid).first()?.reason),
            Phase::Queued => "its turn, behind other pods or slow calls to the API server".into(),
            Phase::Asking { .. } => "an extender to answer, or for its timeout".into(),
            Phase::Securing(_) => {
                format!("a hold on node {}: {}", binding?.node, self.why_unsecured(pod))
            }
            Phase::Binding if matches!(binding?.state, BindingState::Preparing { .. }) => {
                format!("its volumes on node {}", binding?.node)
            }
            Phase::Binding => format!("the API server to bind it to node {}", binding?.node),
        };
        Some(format!("in phase {:?}, the pod waits for {awaited}", phase.name()))
    }
}
