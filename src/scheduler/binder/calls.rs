//! Tracks API calls that are unsent or unanswered, and the pause that a 429 has asked for.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::binding::{ANSWER_MAX, pause_after};
use super::leadership::Leadership;
use crate::api::phase::DELAYED;
use crate::framework::Write;
use crate::lease::Term;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::queue::Origin;
use crate::scheduler::effect::{CALL_DEADLINE, Effect, EffectId, Op, Outcome};
use crate::scheduler::event::Reply;
use crate::snapshot::{Extenders, PodInfo};

/// Everything that the scheduler writes to the API server goes through here.
#[derive(Debug, Default)]
pub(crate) struct OpenCalls {
    /// The schedulerNames of our profiles.
    pub(super) profiles: BTreeSet<Str>,
    /// The extenders in use. A pod that needs one gets an annotation when PodScheduled is patched.
    pub(in crate::scheduler) extenders: Extenders,
    outbox: Vec<Effect>,
    last_id: u64,
    last_delay_id: u64,
    open: BTreeMap<EffectId, OpenCall>,
    leadership: Leadership,
    /// No pod is scheduled or bound before this time, because the API server answered 429.
    pub(super) paused_until: Instant,
}

/// A call that has no answer yet.
#[derive(Debug)]
pub(crate) struct OpenCall {
    /// The uid of the pod that the call is about.
    pub pod: Str,
    /// The change that the call makes to a claim or a volume.
    pub(in crate::scheduler) write: Option<Write>,
    /// The namespace and the controller against whose limits the call counts.
    pub(super) origins: Vec<Origin>,
    pub(super) sent: Instant,
}

impl OpenCalls {
    pub(super) fn new(profiles: BTreeSet<Str>) -> Self {
        Self { profiles, last_delay_id: u64::MAX / 2, ..Self::default() }
    }

    /// Sets the term for which this replica has the leader lease. None if it is not the leader.
    pub(crate) fn set_term(&mut self, term: Option<Term>) {
        self.leadership = Leadership::Elected(term);
    }

    /// Whether this replica is the leader, or leader election is off. Only then does it schedule.
    pub(crate) fn may_write(&self, now: Instant) -> bool {
        self.leadership.may_write(now)
    }

    /// Queues a call about a pod, and tracks it as open until its reply arrives.
    pub(crate) fn send(
        &mut self,
        pod: &PodInfo,
        op: Op,
        answer_within: Duration,
        now: Instant,
    ) -> EffectId {
        // Condition patches use separate connections, so the limits on open calls ignore them.
        let counts = !matches!(op, Op::PatchCondition { .. });
        let write = match &op {
            Op::Write { write } => Some(write.clone()),
            _ => None,
        };
        let origins = if counts { Origin::of(pod).collect() } else { Vec::new() };
        let id = self.emit(op, answer_within, now);
        self.open.insert(id, OpenCall { pod: pod.uid.clone(), write, origins, sent: now });
        id
    }

    /// Sends a call that the limits on open calls ignore. If it gets a 429, for example from a
    /// PodDisruptionBudget, other calls do not pause.
    pub(crate) fn send_unshared(&mut self, op: Op, now: Instant) -> EffectId {
        self.emit(op, CALL_DEADLINE, now)
    }

    /// Like [`Self::send_unshared`], with the longest timeout: admission webhooks often delay the
    /// creation of a pod, and the API server aborts a call when the client times out.
    pub(in crate::scheduler) fn send_for_own_pod(&mut self, op: Op, now: Instant) -> EffectId {
        self.emit(op, ANSWER_MAX, now)
    }

    /// Queues an API call for sending, without tracking its reply.
    pub(in crate::scheduler) fn emit(
        &mut self,
        op: Op,
        answer_within: Duration,
        now: Instant,
    ) -> EffectId {
        self.last_id += 1;
        let id = EffectId(self.last_id);
        let (epoch, not_after) = self.leadership.limits(now, CALL_DEADLINE);
        self.outbox.push(Effect { id, epoch, not_after, answer_within, op });
        id
    }

    /// Writes a SchedulingDelayed event. Its call id comes from a separate range, so that other
    /// calls keep their ids when replaying a run that was recorded without such events.
    pub(crate) fn report_delay(&mut self, pod: &PodInfo, type_: &str, text: &str, now: Instant) {
        std::mem::swap(&mut self.last_id, &mut self.last_delay_id);
        self.record(pod, type_, DELAYED, "Scheduling", text, now);
        std::mem::swap(&mut self.last_id, &mut self.last_delay_id);
    }

    /// Moves all queued API calls to `out`, for the caller to send.
    pub(crate) fn hand_out(&mut self, out: &mut Vec<Effect>) {
        out.append(&mut self.outbox);
    }

    /// Removes and returns the call that `reply` answers. None for calls not from [`Self::send`].
    pub(crate) fn end(&mut self, reply: &Reply, now: Instant) -> Option<OpenCall> {
        let call = self.open.remove(&reply.id)?;
        if let Outcome::Refused { code: 429, retry_after } = reply.outcome
            && !planted(Bug::IgnoreRetryAfter)
        {
            // Pause all bindings, even if the pod whose call got the 429 has been deleted.
            self.paused_until = self.paused_until.max(now.plus(pause_after(retry_after)));
        }
        Some(call)
    }

    /// The calls that have no answer yet.
    pub(super) fn open(&self) -> impl Iterator<Item = &OpenCall> {
        self.open.values()
    }
}
