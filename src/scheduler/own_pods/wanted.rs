//! Tracks one pod that Quorate wants to exist, and chooses the API calls that set the pod up.
//!
//! Only a denial by the API server fails a pod at once; other failed or slow calls are retried. The
//! reason: once a hold fails, volume creation and evictions go ahead, and cannot be undone.

use std::time::Duration;

use super::ShownPod;
use super::losses::Losses;
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey, Str, is_older};
use crate::scheduler::binder::longer;
use crate::scheduler::{Condition, Op, Outcome, Reply};
use crate::waiting::SHORT_WAIT;

/// A call is sent again if the watch does not show its result within this time.
pub(super) const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a call that has failed. It doubles with each failure in a row.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The first retry pause after a conflict. Creations can conflict on the namespace's ResourceQuota.
const CONFLICT_PAUSE: Duration = Duration::from_millis(50);
/// A failure is reported after this many failed calls in a row. A webhook's restart causes fewer.
const FAILURES_REPORTED: u32 = 3;
/// After this many calls for a pod (two are normal), assume that they are being undone and failing.
const QUICK_CALLS_MAX: u32 = 20;
/// A pod is marked failed once its calls have failed this long. Otherwise, a broken webhook for the
/// namespace of holds would stop all new databases. Equals a member's short wait for a node.
pub(super) const FAILING_MAX: Duration = SHORT_WAIT;
/// While calls fail, one is sent or ends at least every 32 s. After a longer gap, the process was
/// frozen or its clock has jumped, and that time says nothing about the API server.
const GAP_MAX: Duration = Duration::from_secs(40);
/// The retry pause after the API server denies a call, or after too many calls for one pod.
const FAILURE_PAUSE: Duration = Duration::from_secs(30);
/// How often a nominated hold pod is updated. After kube-scheduler 1.31 or 1.34 restarts, it
/// ignores the nomination until the pod changes.
const RENEWED_EVERY: Duration = Duration::from_secs(5);

/// A pod that should exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::scheduler) struct Order {
    pub kind: OwnPodKind,
    pub key: PodKey,
    /// The member that this pod is for. It gets a warning event if the pod cannot be set up.
    pub member: Option<PodKey>,
    /// The node to which a hold pod should be nominated. An empty string means no nomination.
    pub nominated_node: Str,
}

/// Whether a wanted pod has been observed in its desired state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::scheduler) enum OrderState {
    Pending,
    Set {
        since: Instant,
    },
    /// Setting up the pod failed for this reason. Scheduling and repair stop waiting for the pod.
    Failed(Str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Create,
    Nominate,
    /// Sets the `Unschedulable` condition, without which autoscalers add no node for a pod.
    MarkUnschedulable,
    Renew,
    Remove,
}

#[derive(Debug)]
pub(super) struct WantedPod {
    pub order: Order,
    pub state: OrderState,
    /// The cause of a failure that has yet to be reported.
    pub unreported: Option<Str>,
    /// Why the existing pod is unusable, if it is.
    pub flaw: Option<&'static str>,
    /// Since when the calls for the pod have made no progress.
    pub failing_since: Option<Instant>,
    /// Whether a binding waits for this hold's next renewal. Such a renewal is not rate-limited.
    pub is_renewal_awaited: bool,
    /// Whether a nomination without an answer might still land. The pod may not be shown yet.
    pub is_in_doubt: bool,
    creation: Op,
    /// The uid in the reply to the creation, until the watch shows the pod. It lets a hold get its
    /// node while the watch lags.
    unseen_uid: Option<Str>,
    refreshed: Instant,
    /// The last API call, and the earliest time to repeat it.
    last: Option<(Step, Instant)>,
    calls: u32,
    /// The number of consecutive failed calls, and the error message of the last one.
    failures: (u32, Str),
    renewal_due: Instant,
    /// When the last renewal was sent, and the resulting resource version once the reply is in.
    renewal: Option<(Instant, Option<Str>)>,
    /// The resource version returned by the last successful creation or nomination. None before any
    /// is confirmed. "" if the version is unknown, as when a creation finds that the pod exists.
    answered: Option<Str>,
    watched: Option<Str>,
    has_second_try: bool,
    losses: Losses,
}

/// Classifies an API reply, to decide when to repeat the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    /// The call succeeded, or the pod has changed or is gone. The watch will report the result.
    Settled,
    /// The call failed, but a retry after this pause might succeed.
    Failed(Duration),
    /// The same call would be refused again.
    Denied,
}

impl WantedPod {
    pub(super) fn new(order: Order, creation: Op) -> Self {
        Self {
            order,
            state: OrderState::Pending,
            unreported: None,
            flaw: None,
            failing_since: None,
            is_renewal_awaited: false,
            is_in_doubt: false,
            creation,
            unseen_uid: None,
            refreshed: Instant::default(),
            last: None,
            calls: 0,
            failures: Default::default(),
            renewal_due: Instant::default(),
            renewal: None,
            answered: None,
            watched: None,
            has_second_try: false,
            losses: Losses::default(),
        }
    }

    pub(super) fn change(&mut self, order: Order) {
        if self.order != order {
            self.order = order;
            self.calls = 0;
            self.last.take_if(|(step, _)| *step == Step::Nominate);
        }
    }

    /// Updates `state` from the observed pod `shown`, which is None if no pod has been observed.
    pub(super) fn refresh(&mut self, shown: Option<&ShownPod>, now: Instant) {
        self.unseen_uid.take_if(|_| shown.is_some());
        if let Some(flaw) = self.flaw {
            return self.fail(flaw.into());
        }
        if self.order.kind == OwnPodKind::Anchor
            && let Some(cause) = self.losses.observe(shown, now)
        {
            self.unreported = Some(cause);
        }
        if now.since(std::mem::replace(&mut self.refreshed, now)) > GAP_MAX {
            self.failing_since = None;
        }
        let is_late = self.failing_since.is_some_and(|since| now.since(since) >= FAILING_MAX);

        match (&self.state, self.missing_step(shown)) {
            (OrderState::Set { .. }, None) | (OrderState::Failed(_), Some(_)) => {}
            (_, None) => {
                self.state = OrderState::Set { since: now };
                self.last.take_if(|_| self.calls < QUICK_CALLS_MAX);
                self.failing_since = None;
                self.renewal_due = now.plus(RENEWED_EVERY);
            }
            _ if is_late => self.fail(self.cause_of_delay()),
            // Not set yet, or undone by a deletion or by kube-scheduler preempting on the node.
            _ => self.state = OrderState::Pending,
        }
    }

    /// The next call, and when it is due.
    pub(super) fn next_step(&self, shown: Option<&ShownPod>) -> Option<(Step, Instant)> {
        let Some(step) = self.missing_step(shown) else {
            let is_nominated = !self.order.nominated_node.is_empty();
            return is_nominated.then_some((Step::Renew, self.renewal_due));
        };
        let last = self.last.filter(|(last, _)| *last == step || self.calls >= QUICK_CALLS_MAX);
        let due = last.map(|(_, due)| due).unwrap_or_default();
        Some((step, due.max(self.losses.paused_until)))
    }

    /// Records `step` as sent, and returns the API call that performs it.
    pub(super) fn take(&mut self, step: Step, shown: Option<&ShownPod>, now: Instant) -> Op {
        if step == Step::Renew {
            self.renewal_due = now.plus(RENEWED_EVERY);
            self.renewal = Some((now, None));
        } else {
            self.calls = self.calls.saturating_add(1);
            self.pause(step, SHOWN_WITHIN, now);
            if self.calls >= QUICK_CALLS_MAX {
                self.failing_since.get_or_insert(now);
            }
        }

        let pod = self.order.key.clone();
        let uid = shown.map(|pod| &pod.uid).or(self.unseen_uid.as_ref());
        let uid = uid.cloned().unwrap_or_default();
        match step {
            Step::Create => self.creation.clone(),
            Step::Nominate => {
                let node = self.order.nominated_node.clone();
                match self.new_member(shown) {
                    Some(member) => Op::PassHold { pod, uid, member, node },
                    None => Op::Nominate { pod, uid, node },
                }
            }
            Step::MarkUnschedulable => Op::PatchCondition { pod, uid, condition: unschedulable() },
            Step::Renew => Op::RenewHold { pod, uid },
            Step::Remove => Op::DeletePod { pod, uid },
        }
    }

    /// Whether the watch has delivered a renewal sent at or after `time`. Requests one if needed.
    pub(super) fn is_watched_past(&mut self, time: Instant, shown: &ShownPod) -> bool {
        let Some((_, version)) = self.renewal.as_ref().filter(|(sent, _)| time <= *sent) else {
            self.renewal_due = self.renewal_due.min(time);
            self.is_renewal_awaited = true;
            return false;
        };
        self.is_renewal_awaited = version.is_none();
        let Some(version) = version else { return false };
        version.is_empty() || !is_older(&shown.watched_version, version)
    }

    /// Whether the API server has confirmed a write that the watch has not shown yet.
    pub(super) fn is_ahead_of_watch(&self) -> bool {
        let is_behind = |answered| self.watched.as_ref().is_none_or(|own| is_older(own, answered));
        self.answered.as_deref().is_some_and(is_behind)
    }

    /// Records the version from the watch. If setup failed while the watch lagged, retries it once.
    pub(super) fn note_watched(&mut self, version: &Str) {
        let was_delayed = matches!(self.state, OrderState::Failed(_)) && self.is_ahead_of_watch();
        self.watched = Some(version.clone());
        if was_delayed && !self.is_ahead_of_watch() && !self.has_second_try && self.flaw.is_none() {
            self.has_second_try = true;
            self.state = OrderState::Pending;
            (self.last, self.calls, self.failing_since) = (None, 0, None);
        }
    }

    pub(super) fn on_reply(&mut self, step: Step, reply: &Reply, now: Instant) {
        let answer = Answer::of(step, reply);
        let version = match &reply.outcome {
            Outcome::Applied(version) => Some(version.clone().unwrap_or_default()),
            _ => None,
        };
        match (step, answer) {
            (Step::Renew, _) => {
                // A denied renewal causes no watch event, so there is nothing to wait for.
                let version = version.or_else(|| (answer == Answer::Denied).then(Str::default));
                self.is_renewal_awaited &= version.is_none();
                self.renewal.iter_mut().for_each(|(_, written)| written.clone_from(&version));
                return;
            }
            (Step::Create | Step::Nominate, _) if version.is_some() => self.answered = version,
            (Step::Create, Answer::Settled) => _ = self.answered.get_or_insert_default(),
            _ => {}
        }
        match (step, &reply.outcome) {
            (Step::Create, _) => {
                self.unseen_uid = reply.pod.as_ref().map(|pod| pod.metadata.uid.clone());
            }
            (_, Outcome::Refused { code: 404 | 409 | 422, .. }) => self.unseen_uid = None,
            (Step::Nominate, Outcome::Unknown) => self.is_in_doubt = true,
            _ => {}
        }
        if self.last.is_none_or(|(last, _)| last != step) {
            return;
        }

        self.pause(step, answer.pause(self.failures.0), now);
        match answer {
            Answer::Settled => {
                self.failures = Default::default();
                self.failing_since.take_if(|_| self.calls < QUICK_CALLS_MAX);
            }
            Answer::Failed(_) => {
                self.failures = (self.failures.0.saturating_add(1), reply.message.clone());
                self.failing_since.get_or_insert(now);
                if self.failures.0 == FAILURES_REPORTED && self.state == OrderState::Pending {
                    self.unreported = Some(self.cause_of_delay());
                }
            }
            Answer::Denied if self.state == OrderState::Pending => self.fail(reply.cause().into()),
            Answer::Denied => {}
        }
    }

    fn fail(&mut self, cause: Str) {
        if !matches!(self.state, OrderState::Failed(_)) {
            self.unreported = Some(cause.clone());
            self.state = OrderState::Failed(cause);
        }
    }

    fn cause_of_delay(&self) -> Str {
        let kind = self.order.kind.name();
        match &*self.failures.1 {
            "" => format!("the {kind} could not be set in time").into(),
            message => format!("the calls for the {kind} fail: {message}").into(),
        }
    }

    fn pause(&mut self, step: Step, pause: Duration, now: Instant) {
        let least = if self.calls < QUICK_CALLS_MAX { Duration::ZERO } else { FAILURE_PAUSE };
        self.last = Some((step, now.plus(pause.max(least))));
    }

    /// The member to record on a reused hold pod, if its annotations name another member or node.
    fn new_member(&self, shown: Option<&ShownPod>) -> Option<PodKey> {
        let room = shown?.room.as_ref()?;
        let node = &self.order.nominated_node;
        let is_new = |member: &PodKey| room.member != *member || room.node != *node;
        self.order.member.clone().filter(|member| !node.is_empty() && is_new(member))
    }

    fn missing_step(&self, shown: Option<&ShownPod>) -> Option<Step> {
        let Some(pod) = shown else {
            let can_nominate = self.unseen_uid.is_some() && !self.order.nominated_node.is_empty();
            return Some(if can_nominate { Step::Nominate } else { Step::Create });
        };
        match self.order.kind {
            _ if pod.is_spent || pod.is_deleted => Some(Step::Remove),
            OwnPodKind::Hold => {
                (pod.nominated_node != self.order.nominated_node).then_some(Step::Nominate)
            }
            OwnPodKind::Placeholder => (!pod.is_unschedulable).then_some(Step::MarkUnschedulable),
            OwnPodKind::Anchor => None,
        }
    }
}

impl Answer {
    pub(super) fn of(step: Step, reply: &Reply) -> Self {
        let Outcome::Refused { code, .. } = reply.outcome else {
            let is_applied = matches!(reply.outcome, Outcome::Applied(_));
            return if is_applied { Self::Settled } else { Self::Failed(RETRY_PAUSE) };
        };
        match (code, step) {
            (400 | 403 | 413 | 422, _) | (404, Step::Create) => Self::Denied,
            (409, Step::Create) if !reply.message.contains("already exists") => {
                Self::Failed(CONFLICT_PAUSE)
            }
            (404 | 409, _) => Self::Settled,
            (429, _) => Self::Failed(SHOWN_WITHIN),
            _ => Self::Failed(RETRY_PAUSE),
        }
    }

    /// The pause before the call is repeated, after `failures` earlier failures in a row.
    pub(super) fn pause(self, failures: u32) -> Duration {
        match self {
            Self::Settled => SHOWN_WITHIN,
            Self::Failed(pause) => longer(pause, failures),
            Self::Denied => FAILURE_PAUSE,
        }
    }
}

fn unschedulable() -> Condition {
    Condition {
        reason: "Unschedulable".into(),
        message: "This placeholder of Quorate asks an autoscaler for a node. It never runs.".into(),
        observed_generation: 0,
        transition: true,
        wait: None,
        needs_extender: false,
    }
}
