//! Reports scheduling results to users, through events and the PodScheduled condition.

use super::binding::{Again, BindingStep, OpenBinding};
use super::calls::OpenCalls;
use crate::api::wait::WaitRecord;
use crate::metrics;
use crate::model::{Instant, Str};
use crate::scheduler::effect::{CALL_DEADLINE, Condition, EffectId, Note, Op, Outcome};
use crate::scheduler::reasons::OTHER_ANNOTATIONS_MAX;
use crate::scheduler::report::{SCHEDULED, cut};
use crate::snapshot::PodInfo;

impl OpenCalls {
    /// Writes an event about a pod.
    pub(crate) fn record(
        &mut self,
        pod: &PodInfo,
        type_: &str,
        reason: &str,
        action: &str,
        text: &str,
        now: Instant,
    ) {
        // For a pod of another scheduler, the event names Quorate's first profile as its reporter.
        let profile = self.profiles.get(&pod.template.scheduler_name);
        let note = Note {
            pod: pod.key.clone(),
            uid: pod.uid.clone(),
            resource_version: pod.resource_version.clone(),
            type_: type_.into(),
            reason: reason.into(),
            action: action.into(),
            text: text.into(),
            reporting_controller: profile.or(self.profiles.first()).cloned().unwrap_or_default(),
        };
        self.emit(Op::Record { note }, CALL_DEADLINE, now);
    }

    pub(crate) fn warn(&mut self, pod: &PodInfo, reason: &str, text: &str, now: Instant) {
        self.record(pod, "Warning", reason, "Scheduling", text, now);
    }

    /// Reports a scheduling failure in an event, and updates PodScheduled if its text differs.
    pub(crate) fn report_failure(
        &mut self,
        pod: &PodInfo,
        reason: &str,
        message: &str,
        now: Instant,
    ) {
        self.report_unscheduled(pod, reason, message, None, now);
    }

    /// Like [`Self::report_failure`], and records the member's wait for a node in an annotation.
    pub(crate) fn report_unscheduled(
        &mut self,
        pod: &PodInfo,
        reason: &str,
        message: &str,
        wait: Option<&WaitRecord>,
        now: Instant,
    ) {
        // Omit `wait` if the annotations are near the size limit: it could get the patch refused.
        let wait = if pod.annotation_bytes <= OTHER_ANNOTATIONS_MAX { wait } else { None };
        let is_new_wait = wait.is_some() && wait != pod.template.wait.as_deref();
        let message = cut(message);
        self.warn(pod, "FailedScheduling", message, now);
        let condition = Condition {
            reason: reason.into(),
            message: message.into(),
            observed_generation: pod.generation,
            transition: pod.unscheduled.is_none(),
            wait: wait.map(WaitRecord::text),
            needs_extender: pod.annotation_bytes <= OTHER_ANNOTATIONS_MAX
                && !self.extenders.needed_by(pod).is_empty(),
        };
        let written = pod.unscheduled.as_deref();
        if is_new_wait || written != Some(&(condition.reason.clone(), condition.message.clone())) {
            let op = Op::PatchCondition { pod: pod.key.clone(), uid: pod.uid.clone(), condition };
            self.send(pod, op, CALL_DEADLINE, now);
        }
    }

    /// Sets the nominated node of a pod. An empty name clears the nomination.
    pub(crate) fn nominate(&mut self, pod: &PodInfo, node: &Str, now: Instant) -> EffectId {
        let op = Op::Nominate { pod: pod.key.clone(), uid: pod.uid.clone(), node: node.clone() };
        self.send(pod, op, CALL_DEADLINE, now)
    }
}

impl OpenBinding {
    /// Reports the result of a call: the pod is bound, or the binding is not confirmed yet.
    pub(super) fn report_step(
        &mut self,
        step: &BindingStep,
        outcome: &Outcome,
        calls: &mut OpenCalls,
        now: Instant,
    ) {
        if *step == BindingStep::Confirm {
            return self.report_scheduled(calls, now);
        }
        let Self { pod, node, failure, .. } = &*self;
        tracing::info!(pod = %pod.key, %node, ?step, ?outcome, "A binding is not confirmed yet.");
        // Warn once, when the first call to find out whether the pod is bound has failed.
        if matches!(step, BindingStep::Pause(_, Again::Fence | Again::Check)) && self.failures == 1
        {
            let text = format!(
                "the outcome of the binding to {node} is unknown and is being checked: {failure}"
            );
            calls.record(pod, "Warning", "FailedScheduling", "Binding", &text, now);
        }
    }

    /// Reports that the pod is bound to the chosen node. Only the first call reports, because the
    /// POST's reply, a GET of the pod and the watch can each confirm the same binding.
    pub(super) fn report_scheduled(&mut self, calls: &mut OpenCalls, now: Instant) {
        if self.is_reported {
            return;
        }
        self.is_reported = true;
        let pod = &self.pod;
        let text = format!("Successfully assigned {} to {}", pod.key, self.node);
        metrics::scheduled(&pod.template.scheduler_name, now.since(self.decided_at));
        calls.record(pod, "Normal", SCHEDULED, "Binding", &text, now);
    }

    /// Reports that the pod's claims cannot be made ready on the node.
    pub(super) fn report_claims(&self, reason: &str, calls: &mut OpenCalls, now: Instant) {
        let Self { pod, node, .. } = self;
        let message = format!("running PreBind: {reason}");
        tracing::warn!(pod = %pod.key, %node, %message, "The claims of a pod were not bound.");
        calls.report_failure(pod, "SchedulerError", &message, now);
    }

    /// Reports why the last POST failed. Does nothing if no failure is recorded.
    pub(super) fn report_failure(&self, calls: &mut OpenCalls, now: Instant) {
        if self.failure.is_empty() {
            return;
        }
        let Self { pod, node, failure, framework, .. } = self;
        metrics::bind_failed();
        tracing::warn!(pod = %pod.key, %node, %failure, "A binding failed.");
        let message = format!("running Bind plugin \"{}\": {failure}", framework.bind_plugin());
        calls.report_failure(pod, "SchedulerError", &message, now);
    }
}
