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
//! A binding ends when the watch shows the pod on a node, when the pod is deleted, or when it is
//! rolled back. Until then the pod counts on its node.
//!
//! If a POST gets no answer, the pod may or may not be bound, and waiting cannot settle that. So a
//! *fence* patches the pod at the resourceVersion that the POST carried. If the fence succeeds, the
//! POST has not been carried out and never will be, and the pod is retried after a back-off. If the
//! fence gets a 409, the pod is looked up. If it has a node, it counts as bound.
//!
//! A 429 does not prove that the POST is not carried out either: a proxy may have sent it a second
//! time, and the 429 answers only one copy. While the pod has the same version, a binding
//! that got a 429 is therefore fenced before its pod can get another node.
//!
//! A binding is posted again only after a 429, a resourceVersion conflict, or a 413 (then without
//! its explanation). Pod, node and claims are first checked again on the latest state.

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
pub const ANSWER_MAX: Duration = Duration::from_secs(32);
/// How long the watch may lag behind a binding before the pod is looked up.
pub const CONFIRM_DEADLINE: Duration = Duration::from_secs(30);
/// How many resourceVersion conflicts in a row a binding may have before the pod goes back to the
/// queue. Some controllers write to a pod many times a second.
pub const CONFLICTS_MAX: u32 = 50;
/// The pause after a 429 without `Retry-After`. Also the first pause after a failed fence or
/// look-up of the pod, which doubles with each failure in a row.
pub const RETRY_AFTER_DEFAULT: Duration = Duration::from_secs(1);
/// A longer `Retry-After` is shortened to this value.
pub const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);
/// The longest time between two fences or look-ups of one pod, so that bindings go on soon after
/// the API server is back.
pub const SETTLE_PAUSE_MAX: Duration = Duration::from_secs(4);

/// How long an extender's answer may be used to choose a node or write a claim. Deckhouse's
/// extender keeps a reservation for 60 seconds, and a call may take 30.
pub const ANSWER_AGE_MAX: Duration = Duration::from_secs(30);
const TOO_LARGE: u16 = 413;

/// The state of a pod's binding, from the choice of its node until the watch shows it as bound.
pub struct OpenBinding {
    /// The pod as it was when its node was chosen.
    pub pod: Arc<PodInfo>,
    pub node: Str,
    /// The profile of the pod.
    pub framework: Arc<Framework>,
    /// The pod's resourceVersion that the last POST had as its precondition.
    pub posted_version: Str,
    /// The version of a POST that got a 429. A copy of the POST may still be carried out.
    throttled_version: Option<Str>,
    pub state: BindingState,
    /// How long the answer to a POST, or to a write about a claim, may take.
    pub answer_within: Duration,
    /// How many POSTs in a row have failed because the pod's resourceVersion had changed.
    pub conflicts: u32,
    /// What was decided for the pod's claims.
    pub claims: Vec<ClaimDecision>,
    /// One of the pod's claims, or its volume, has changed since they were last looked at.
    pub(super) claims_changed: bool,
    /// The binding has sent a write of `node` to the pod's `status.nominatedNodeName`.
    pub is_nominated: bool,
    /// Why this node was chosen. None if the binding carries no explanation.
    pub reasons: Option<Box<Reasons>>,
    /// Writes about the claims that have no answer yet.
    pub writes: BTreeSet<EffectId>,
    /// Fences and look-ups in a row that failed.
    pub failures: u32,
    /// Why the last POST failed, in the words of the API server.
    pub failure: Str,
    pub decided_at: Instant,
    /// When extenders last accepted the node. None if the pod needs no extender.
    pub accepted_at: Option<Instant>,
    /// When the pod's room was secured. The timeout for its claims counts from then.
    pub(super) began_at: Instant,
    /// Whether the event that reports the pod as bound has been sent.
    pub is_reported: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BindingState {
    /// Nothing is sent until a hold keeps the room: see `holds/securing.rs`.
    Securing,
    /// Nothing has been sent yet. The binding may be waiting for a free call slot.
    Reserved,
    /// The pod's claims are being made ready. They are checked again at `until` at the latest.
    Preparing { until: Instant },
    /// A POST has no answer yet.
    Posting(EffectId),
    /// The API server has bound the pod; the watch has yet to show it.
    Confirming { since: Instant },
    /// Nobody knows whether a POST was carried out; a fence has no answer yet.
    Fencing(EffectId),
    /// The pod is being looked up.
    Checking(EffectId),
    /// The binding pauses. `then` is what to try again.
    Waiting { until: Instant, then: Again },
}

/// The next action of a binding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BindingStep {
    /// See what the pod's claims need.
    Prepare,
    /// Post as soon as a call slot is free, if the pod is unchanged and still fits on the node.
    Post,
    Fence,
    Check,
    /// Wait for the watch.
    Confirm,
    /// Wait for the duration, and then repeat the given step.
    Pause(Duration, Again),
    RollBack(Requeue),
}

/// What to try again after a pause.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Again {
    Prepare,
    Post,
    Fence,
    Check,
}

/// When to retry a pod after its binding was rolled back.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Requeue {
    /// At once: nothing was wrong with the pod.
    AtOnce,
    /// After a back-off.
    AfterBackoff,
    /// After a back-off, and on other nodes first: its claims cannot be bound on the chosen node.
    OnOtherNodes,
    /// After a back-off, because a plugin failed.
    AfterError(CycleError),
    /// Once the pod has changed: the API server has refused to bind it as too large an object.
    OnceChanged,
    /// Never: the watch is about to show that the pod is deleted or has a node.
    No,
}

impl BindingState {
    /// Whether nobody knows if the pod is bound.
    pub fn is_in_doubt(&self) -> bool {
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
    pub fn may_land(&self) -> bool {
        let waits_after_post = matches!(self, Self::Waiting { then: Again::Post, .. });
        matches!(self, Self::Posting(_)) || waits_after_post || self.is_in_doubt()
    }
}

impl Again {
    pub fn step(self) -> BindingStep {
        match self {
            Self::Prepare => BindingStep::Prepare,
            Self::Post => BindingStep::Post,
            Self::Fence => BindingStep::Fence,
            Self::Check => BindingStep::Check,
        }
    }
}

impl OpenBinding {
    /// A binding of which nothing has been sent. `no_answer` is how many bindings of the pod in a
    /// row got no answer.
    pub fn new(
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
            // Quadruple the timeout per unanswered binding. Once is enough for most webhooks.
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
    pub fn awaits(&self, id: EffectId) -> bool {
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

    /// Whether a POST that got a 429 may still be carried out at the present version of the pod.
    pub(super) fn copy_may_land(&self, cache: &Cache) -> bool {
        self.throttled_version.as_ref() == Some(&self.pod_now(cache).resource_version)
    }

    /// When the POST may be sent. None if the binding is not waiting to be posted.
    pub(super) fn post_due(&self) -> Option<Instant> {
        match self.state {
            BindingState::Reserved => Some(self.decided_at),
            BindingState::Waiting { until, then: Again::Post } => Some(until),
            _ => None,
        }
    }

    /// Until when the binding needs no attention, unless its claims change. None if it is active.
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
    pub fn due(&self, now: Instant) -> Option<BindingStep> {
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
    pub fn on_reply(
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
                // Retry without the annotation with the reasons, which may make the pod too large.
                TOO_LARGE if self.reasons.is_some() => {
                    self.reasons = None;
                    BindingStep::Post
                }
                TOO_LARGE => BindingStep::RollBack(Requeue::OnceChanged),
                _ => BindingStep::RollBack(Requeue::AfterBackoff),
            },
        }
    }

    /// Returns the next step after a fence, and whether the call must be repeated. A successful
    /// fence proves that the pod is unbound and that no earlier POST can succeed.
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
            // The version is unchanged, so a lost POST could still succeed. Make it fail.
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
