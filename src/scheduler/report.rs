//! Reports why pods are not placed: refusals by plugin, and events.

use std::time::Duration;

use serde::Serialize;

use super::Scheduler;
use super::binder::Load;
use super::pending::Phase;
use crate::api;
use crate::framework::{CycleError, Diagnosis};
use crate::metrics;
use crate::model::{Instant, Str, later};
use crate::queue::{Origin, QueuedPod};
use crate::snapshot::PodInfo;

/// The size limit of a condition's message, because every watcher of the pod reads it. A typical
/// message has a few hundred bytes.
const MESSAGE_BYTES_MAX: usize = 32 << 10;

/// Members that have waited this long for a safer node count for the alert QuorateMembersWaiting.
const LONG_FROM: Duration = Duration::from_secs(5 * 60);
/// The reason of the event that reports that a pod is bound.
pub(crate) const SCHEDULED: &str = "Scheduled";

/// A plugin's reason for rejecting a pod, and the number of nodes to which it applies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Refusal {
    pub plugin: Str,
    pub nodes: usize,
    pub reason: Str,
}

impl Refusal {
    pub(crate) fn rows(diagnosis: &Diagnosis) -> Vec<Self> {
        let rows = diagnosis.by_plugin().into_iter();
        rows.map(|(plugin, reason, nodes)| Self { plugin, nodes, reason: cut(&reason).into() })
            .collect()
    }
}

impl Scheduler {
    /// Warns if a bound pod is so large that the cache ignores a part of it.
    pub(super) fn report_excess(&mut self, pod: &api::Pod, now: Instant) {
        let Some(excess) = &pod.excess else { return };
        let Some(info) = self.cache.pod(&pod.metadata.uid) else { return };
        tracing::warn!(pod = %info.key, %excess, "A pod is too large. Part of it is ignored.");
        self.binder.calls.warn(info, "TooLarge", excess, now);
    }

    /// Reports that a plugin failed on a pod, which is tried again.
    pub(super) fn fail(&mut self, pod: &PodInfo, error: &CycleError, now: Instant) {
        tracing::warn!(pod = %pod.key, %error, "An attempt to schedule a pod failed.");
        self.change_phase(&pod.uid, Phase::into_base, now);
        if !self.pending.is_refused(&pod.uid) {
            self.enter(&pod.uid, Phase::Unschedulable { ask: None }, now);
        }
        self.note_refusal(pod, &error.plugin, &error.reason);
        self.binder.calls.report_failure(pod, "SchedulerError", &error.to_string(), now);
    }

    /// Records one reason that keeps a pod from all nodes.
    pub(super) fn note_refusal(&mut self, pod: &PodInfo, plugin: &Str, reason: &str) {
        let nodes = self.cache.snapshot.nodes().present().len();
        let reason = cut(reason).into();
        self.note_refusals(pod, vec![Refusal { plugin: plugin.clone(), nodes, reason }]);
    }

    pub(super) fn note_refusals(&mut self, pod: &PodInfo, refusals: Vec<Refusal>) {
        if let Some(record) = self.pending.records.get_mut(&pod.uid) {
            record.refusals = refusals;
        }
    }

    /// Defers a pod because its namespace or controller has reached its limit on open calls.
    pub(super) fn defer(&mut self, queued: &QueuedPod, full: Origin, load: &Load, now: Instant) {
        let pod = &queued.pod;
        if load.is_stuck(&full) && !queued.is_deferral_reported {
            let text = format!("waiting until the API server answers earlier bindings of {full}");
            self.binder.calls.warn(pod, "FailedScheduling", &text, now);
            self.queue.note_deferral_reported(&pod.uid);
        }
        self.queue.defer(&pod.uid, full);
    }

    pub(super) fn update_gauges(&mut self, load: &Load, now: Instant) {
        let lengths = self.queue_lengths();
        metrics::pending_pods("active", lengths.active);
        metrics::pending_pods("backoff", lengths.backoff);
        metrics::pending_pods("unschedulable", lengths.unschedulable);
        metrics::pending_pods("gated", lengths.gated);
        metrics::pending_pods("held", lengths.deferred);
        metrics::bindings_in_doubt(load.in_doubt);
        if now < self.pending.next_count {
            return;
        }
        // Throttle the gauges below, which read all pending pods: once a second for 10,000 pods.
        self.pending.next_count = now.plus(Duration::from_micros(100 * self.queue.len() as u64));
        metrics::phases(self.pending.phases().map(|(_, phase)| phase.name()));
        metrics::preemptions_stopped(self.waste.stopped());
        let waits = self.pending.phases().filter_map(|(_, phase)| phase.wait());
        let time = self.cache.snapshot.time;
        let long = waits.filter(|wait| later(wait.record.since, LONG_FROM) <= time);
        metrics::members_waiting_long(long.count());
    }
}

/// Truncates a message to `MESSAGE_BYTES_MAX`.
pub(super) fn cut(message: &str) -> &str {
    &message[..message.floor_char_boundary(MESSAGE_BYTES_MAX)]
}
