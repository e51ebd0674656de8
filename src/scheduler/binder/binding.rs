//! A binding: the state machine that brings one pod to the node that was chosen for it.
//!
//! ```text
//!  decided ─▶ Securing ─ room held ─▶ Preparing ─ claims ready ─▶ Posting
//!               │ the room is taken     │ claims cannot be made ready
//!               ▼                       │
//!          rolled back ◀────────────────┘      (a pod that needs neither is posted at once)
//!
//!             Posting ────── done ──────▶ Confirming ──── the watch shows it ──▶ bound
//!             │ ▲   │ refused, 409          │ not shown for long
//!     nobody  │ │   └───────────▶ Checking ◀┘
//!     knows   │ └ unbound, changed ┘ │ deleted, or bound elsewhere
//!             ▼                      ▼
//!          Fencing ─────────────▶ rolled back ◀── refused otherwise, never sent
//!            │ ▲   fenced            (409: Checking first)
//!            └─┘ no answer
//! ```
//!
//! A binding ends when the watch reports the pod as bound, when the pod is deleted, or when the
//! binding is rolled back. Until then, the pod's room on the chosen node stays reserved.
//!
//! If a POST gets no answer, the pod may or may not be bound, and waiting cannot settle that. So a
//! *fence* patches the pod at the resourceVersion that the POST carried. If the fence succeeds, the
//! POST has not been carried out and never will be, and the pod is retried after a back-off. If the
//! fence gets a 409, the pod is looked up. If it has a node, it counts as bound.
//!
//! A 429 does not prove that the POST failed either: a proxy might have sent the POST twice, and
//! the 429 answers only one copy. So after a 429, a fence is sent before the pod can get another
//! node, unless the pod's resourceVersion has already changed.
//!
//! A binding is posted again only after a 429, a resourceVersion conflict, or a 413 (then without
//! the annotation that explains the choice of node). Pod, node and claims are rechecked first.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use crate::api::hold::LIFETIME_MAX;
use crate::cache::Cache;
use crate::framework::{CycleError, Framework};
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::scheduler::cycle::Decision;
use crate::scheduler::effect::{CALL_DEADLINE, EffectId, Outcome};
use crate::scheduler::reasons::Reasons;
use crate::snapshot::{ClaimDecision, PodInfo};

/// The longest timeout for a call, because an admission webhook may take 30 s. Each unanswered
/// binding of a pod quadruples the timeout of its next binding, up to this value.
pub(crate) const ANSWER_MAX: Duration = Duration::from_secs(32);
/// How long to wait for the watch to confirm a successful binding before fetching the pod.
pub(crate) const CONFIRM_DEADLINE: Duration = Duration::from_secs(30);
/// How many resourceVersion conflicts in a row a binding may have before the pod goes back to the
/// queue. Some controllers write to a pod many times a second.
pub(crate) const CONFLICTS_MAX: u32 = 50;
/// The pause after a 429 without `Retry-After`. Also the pause after a failed call to find out
/// whether a pod is bound; that pause doubles with each further failure in a row.
pub(crate) const RETRY_AFTER_DEFAULT: Duration = Duration::from_secs(1);
/// A longer `Retry-After` is shortened to this value.
pub(crate) const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);
/// The longest pause between failed calls to find out whether a pod is bound, except after a 429.
/// Short, so that bindings continue soon after the API server is back.
pub(crate) const SETTLE_PAUSE_MAX: Duration = Duration::from_secs(4);

/// How long an extender's answer stays valid for choosing a node or writing a claim. Deckhouse's
/// extender keeps a reservation for 60 seconds, and a call can take 30.
pub(crate) const ANSWER_AGE_MAX: Duration = Duration::from_secs(30);
const TOO_LARGE: u16 = 413;

/// The state of a binding, from the choice of a node until the watch reports the pod as bound.
pub(crate) struct OpenBinding {
    /// The pod as it was when its node was chosen.
    pub pod: Arc<PodInfo>,
    pub node: Str,
    /// The plugins of the pod's scheduling profile.
    pub framework: Arc<Framework>,
    /// The pod's resourceVersion that the last POST had as its precondition.
    pub posted_version: Str,
    /// The pod's resourceVersion in a POST that got a 429. A proxy's duplicate could still succeed.
    throttled_version: Option<Str>,
    pub state: BindingState,
    /// The timeout for the binding POST, and for writes to claims and volumes.
    pub answer_within: Duration,
    /// How many POSTs in a row have failed because the pod's resourceVersion had changed.
    pub conflicts: u32,
    /// For each unbound claim of the pod: the volume to bind, or the node to provision for.
    pub claims: Vec<ClaimDecision>,
    /// Whether one of the pod's claims or volumes has changed since the binding last checked them.
    pub(super) claims_changed: bool,
    /// The binding has sent a write of `node` to the pod's `status.nominatedNodeName`.
    pub is_nominated: bool,
    /// Why this node was chosen. None if the binding carries no explanation.
    pub reasons: Option<Box<Reasons>>,
    /// The unanswered writes to the pod's claims and volumes.
    pub writes: BTreeSet<EffectId>,
    /// How many calls in a row have failed while finding out whether the pod is bound.
    pub failures: u32,
    /// Why the last POST failed: the reply's message, or Quorate's own text. Empty if none failed.
    pub failure: Str,
    pub decided_at: Instant,
    /// When extenders last accepted the node. None if the pod needs no extender.
    pub accepted_at: Option<Instant>,
    /// When the timeout for the claims starts: at the choice of node, or after waiting for a hold.
    pub(super) began_at: Instant,
    /// Whether the event that reports the pod as bound has been sent.
    pub is_reported: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BindingState {
    /// Nothing is sent until a hold protects the pod's room from other schedulers.
    Securing,
    /// Nothing has been sent yet. The binding may be waiting for a free call slot.
    Reserved,
    /// The pod's claims are being made ready. They are checked again at `until` at the latest.
    Preparing { until: Instant },
    /// A POST has no answer yet.
    Posting(EffectId),
    /// The API server has bound the pod, but no watch event has confirmed that yet.
    Confirming { since: Instant },
    /// A POST's outcome is unknown. A pod patch to stop it from succeeding later awaits a reply.
    Fencing(EffectId),
    /// The pod is being looked up.
    Checking(EffectId),
    /// The binding pauses. `then` is what to try again.
    Waiting { until: Instant, then: Again },
}

/// The next action of a binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum BindingStep {
    /// Check the pod's claims, and send the writes that bind or provision their volumes.
    Prepare,
    /// Post as soon as a call slot is free, if the pod is unchanged and still fits on the node.
    Post,
    Fence,
    Check,
    /// Wait for the watch to report the pod as bound.
    Confirm,
    /// Wait for the duration, and then repeat the given step.
    Pause(Duration, Again),
    RollBack(Requeue),
}

/// What to try again after a pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Again {
    Prepare,
    Post,
    Fence,
    Check,
}

/// When to retry a pod after its binding was rolled back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Requeue {
    /// At once: nothing was wrong with the pod.
    AtOnce,
    /// After a back-off.
    AfterBackoff,
    /// After a back-off, and on other nodes first: its claims cannot be bound on the chosen node.
    OnOtherNodes,
    /// After a back-off, because a plugin failed.
    AfterError(CycleError),
    /// Once the pod has changed: the API server refused the binding because the pod is too large.
    OnceChanged,
    /// Never: the watch is about to show that the pod is deleted or has a node.
    No,
}

impl BindingState {
    /// Whether the binding is still finding out if an earlier POST has bound the pod.
    pub(crate) fn is_in_doubt(&self) -> bool {
        match self {
            Self::Fencing(_) | Self::Checking(_) => true,
            Self::Waiting { then, .. } => matches!(then, Again::Fence | Again::Check),
            Self::Securing
            | Self::Reserved
            | Self::Preparing { .. }
            | Self::Posting(_)
            | Self::Confirming { .. } => false,
        }
    }

    /// Whether a POST has been sent, or is about to be, and may still bind the pod. Even after a
    /// 429, a proxy's copy of the POST may be carried out.
    pub(crate) fn may_land(&self) -> bool {
        let waits_after_post = matches!(self, Self::Waiting { then: Again::Post, .. });
        matches!(self, Self::Posting(_)) || waits_after_post || self.is_in_doubt()
    }
}

impl Again {
    pub(crate) fn step(self) -> BindingStep {
        match self {
            Self::Prepare => BindingStep::Prepare,
            Self::Post => BindingStep::Post,
            Self::Fence => BindingStep::Fence,
            Self::Check => BindingStep::Check,
        }
    }
}

impl OpenBinding {
    /// Creates a binding without sending anything. `no_answer` is how many of the pod's previous
    /// bindings in a row got no answer.
    pub(crate) fn new(
        pod: Arc<PodInfo>,
        framework: Arc<Framework>,
        decision: Decision,
        no_answer: u32,
        decided_at: Instant,
    ) -> Self {
        let Decision { node, claims, reasons } = decision;
        Self {
            pod,
            node,
            framework,
            posted_version: Str::default(),
            throttled_version: None,
            state: BindingState::Reserved,
            // Quadruple the timeout per unanswered binding. One increase suits most slow webhooks.
            answer_within: longer(CALL_DEADLINE, 2 * no_answer),
            conflicts: 0,
            claims,
            claims_changed: false,
            is_nominated: false,
            reasons,
            writes: BTreeSet::new(),
            failures: 0,
            failure: Str::default(),
            decided_at,
            accepted_at: None,
            began_at: decided_at,
            is_reported: false,
        }
    }

    /// Whether the present state waits for the answer to this call.
    pub(crate) fn awaits(&self, id: EffectId) -> bool {
        match self.state {
            BindingState::Fencing(fence) => fence == id && !planted(Bug::LoseFenceReply),
            BindingState::Posting(call) | BindingState::Checking(call) => call == id,
            BindingState::Securing
            | BindingState::Reserved
            | BindingState::Preparing { .. }
            | BindingState::Confirming { .. }
            | BindingState::Waiting { .. } => false,
        }
    }

    /// Whether a duplicate of a POST that got a 429 could still succeed, as the pod is unchanged.
    pub(super) fn copy_may_land(&self, cache: &Cache) -> bool {
        self.throttled_version.as_ref() == Some(&self.pod_now(cache).resource_version)
    }

    /// The earliest time to send the POST. None if the binding is not waiting to be posted.
    pub(super) fn post_due(&self) -> Option<Instant> {
        match self.state {
            BindingState::Reserved => Some(self.decided_at),
            BindingState::Waiting { until, then: Again::Post } => Some(until),
            _ => None,
        }
    }

    /// Until when the binding can be skipped, unless its claims change. None means do not skip it.
    pub(super) fn sleeps_until(&self, now: Instant) -> Option<Instant> {
        match self.state {
            BindingState::Securing => Some(now.plus(LIFETIME_MAX)),
            BindingState::Preparing { until } => {
                (now < until && !self.claims_changed && self.writes.is_empty()).then_some(until)
            }
            _ => None,
        }
    }

    /// The step that is due now. Never a POST, because that also needs a free call slot.
    pub(crate) fn due(&self, now: Instant) -> Option<BindingStep> {
        match self.state {
            BindingState::Preparing { until } => {
                let is_due = until <= now || self.claims_changed;
                (is_due && self.writes.is_empty()).then_some(BindingStep::Prepare)
            }
            BindingState::Confirming { since } => {
                (since.plus(CONFIRM_DEADLINE) <= now).then_some(BindingStep::Check)
            }
            BindingState::Waiting { then: Again::Post, .. } => None,
            BindingState::Waiting { until, then } => (until <= now).then(|| then.step()),
            BindingState::Securing
            | BindingState::Reserved
            | BindingState::Posting(_)
            | BindingState::Fencing(_)
            | BindingState::Checking(_) => None,
        }
    }

    /// Returns the next step after the response to the binding's open call. `pod` is the pod in the
    /// response, if it has the same uid and no node.
    pub(crate) fn on_reply(
        &mut self,
        outcome: &Outcome,
        message: &str,
        pod: Option<&PodInfo>,
    ) -> BindingStep {
        if matches!(self.state, BindingState::Posting(_)) {
            self.failure = explain(outcome, message, self.answer_within).into();
        }
        let (step, failed) = match self.state {
            BindingState::Posting(_) => (self.after_post(outcome), false),
            BindingState::Fencing(_) => self.after_fence(outcome),
            BindingState::Checking(_) => self.after_check(outcome, pod),
            BindingState::Securing
            | BindingState::Reserved
            | BindingState::Preparing { .. }
            | BindingState::Confirming { .. }
            | BindingState::Waiting { .. } => (BindingStep::Confirm, false),
        };
        self.failures = if failed { self.failures.saturating_add(1) } else { 0 };
        step
    }

    fn after_post(&mut self, outcome: &Outcome) -> BindingStep {
        match outcome {
            Outcome::Applied(_) => BindingStep::Confirm,
            Outcome::NotSent => BindingStep::RollBack(Requeue::AtOnce),
            Outcome::Unknown if planted(Bug::ForgetOnTimeout) => {
                BindingStep::RollBack(Requeue::AfterBackoff)
            }
            Outcome::Unknown if planted(Bug::SkipFence) => BindingStep::Check,
            Outcome::Unknown => BindingStep::Fence,
            Outcome::Refused { code, retry_after } => match *code {
                404 => BindingStep::RollBack(Requeue::No),
                409 => BindingStep::Check,
                429 => {
                    self.throttled_version = Some(self.posted_version.clone());
                    BindingStep::Pause(pause_after(*retry_after), Again::Post)
                }
                // Retry without the explanatory annotation, in case that made the pod too large.
                TOO_LARGE if self.reasons.is_some() => {
                    self.reasons = None;
                    BindingStep::Post
                }
                TOO_LARGE => BindingStep::RollBack(Requeue::OnceChanged),
                _ => BindingStep::RollBack(Requeue::AfterBackoff),
            },
        }
    }

    /// Handles the reply to the pod patch that invalidates earlier POSTs. Success proves that the
    /// pod is unbound and stays so. Returns the next step, and whether to repeat the patch.
    fn after_fence(&mut self, outcome: &Outcome) -> (BindingStep, bool) {
        match outcome {
            Outcome::Applied(_) => {
                self.throttled_version = None;
                (BindingStep::RollBack(Requeue::AfterBackoff), false)
            }
            Outcome::Refused { code: 404, .. } => (BindingStep::RollBack(Requeue::No), false),
            Outcome::Refused { code: 409, .. } if planted(Bug::RefusedFenceIsFailure) => {
                (BindingStep::RollBack(Requeue::AfterBackoff), false)
            }
            Outcome::Refused { code: 409, .. } => (BindingStep::Check, false),
            other => (self.pause(other, Again::Fence), true),
        }
    }

    fn after_check(&mut self, outcome: &Outcome, pod: Option<&PodInfo>) -> (BindingStep, bool) {
        match (outcome, pod) {
            (Outcome::Applied(_), Some(pod)) => (self.compare(pod), false),
            (Outcome::Refused { code: 404, .. }, _) => (BindingStep::RollBack(Requeue::No), false),
            _ if planted(Bug::GiveUpLookup) => (BindingStep::RollBack(Requeue::AfterBackoff), true),
            (other, _) => (self.pause(other, Again::Check), true),
        }
    }

    /// Chooses the next step after a look-up has shown that the pod is still unbound.
    fn compare(&mut self, now: &PodInfo) -> BindingStep {
        if now.terminating {
            return BindingStep::RollBack(Requeue::No);
        }
        if planted(Bug::SkipFence) {
            return BindingStep::RollBack(Requeue::AfterBackoff);
        }
        if now.resource_version == self.posted_version {
            // The version is unchanged, so a lost POST could still succeed. Patch to prevent that.
            return BindingStep::Fence;
        }
        // Posting again is safe: a POST that is still on its way has an older version and fails.
        self.conflicts += 1;
        match self.conflicts {
            0..=CONFLICTS_MAX => BindingStep::Post,
            _ => BindingStep::RollBack(Requeue::AfterBackoff),
        }
    }

    fn pause(&self, outcome: &Outcome, then: Again) -> BindingStep {
        if let Outcome::Refused { code: 429, retry_after } = outcome {
            return BindingStep::Pause(pause_after(*retry_after), then);
        }
        BindingStep::Pause(longer(RETRY_AFTER_DEFAULT, self.failures).min(SETTLE_PAUSE_MAX), then)
    }
}

/// How long to pause after a 429.
pub(in crate::scheduler) fn pause_after(retry_after: Option<Duration>) -> Duration {
    retry_after.unwrap_or(RETRY_AFTER_DEFAULT).min(RETRY_AFTER_MAX)
}

/// Why a call failed, in the words of the API server if it gave a reason.
pub(super) fn explain(outcome: &Outcome, message: &str, answer_within: Duration) -> String {
    match outcome {
        Outcome::Applied(_) | Outcome::NotSent => String::new(),
        _ if !message.is_empty() => message.to_owned(),
        Outcome::Refused { code, .. } => format!("the API server answered with code {code}"),
        Outcome::Unknown => format!("the API server did not answer within {answer_within:?}"),
    }
}

/// Doubles `least` for each failure in a row, up to `ANSWER_MAX`.
pub(in crate::scheduler) fn longer(least: Duration, failures: u32) -> Duration {
    (least * 2_u32.pow(failures.min(8))).min(ANSWER_MAX)
}
