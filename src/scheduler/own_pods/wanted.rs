//! One pod that should exist, and the calls that bring it about.

use std::time::Duration;

use super::ShownPod;
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey, Str, is_older};
use crate::scheduler::{Condition, Op, Outcome, RepairOp, Reply};

/// A call whose result the watch does not show by then is sent again.
pub(super) const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a call that got lost.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The pause after a conflict. Each creation writes to the quota of the namespace, if it has one.
const CONFLICT_PAUSE: Duration = Duration::from_millis(50);
/// After so many calls or so much time, the pod has failed. It needs two calls.
const QUICK_CALLS_MAX: u32 = 20;
const PENDING_MAX: Duration = Duration::from_secs(20);
/// The pause between the calls for a pod that has failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(30);
/// After a restart, kube-scheduler 1.31 and 1.34 ignore a nominated hold until it changes.
const RENEWED_EVERY: Duration = Duration::from_secs(5);

/// A pod that should exist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::scheduler) struct Order {
    pub kind: OwnPodKind,
    pub key: PodKey,
    /// The pod that gets the event about a failure.
    pub member: Option<PodKey>,
    /// The node on which a hold keeps room now. Empty for none.
    pub nominated_node: Str,
}

/// Whether the watch shows a pod as it was ordered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::scheduler) enum OrderState {
    Pending,
    Set {
        since: Instant,
    },
    /// It does not, for this reason, and nothing waits for that to change.
    Failed(Str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Create,
    Nominate,
    /// Autoscalers add nodes only for pods with the condition that a scheduler writes.
    MarkUnschedulable,
    Renew,
    Remove,
}

#[derive(Debug)]
pub(super) struct WantedPod {
    pub order: Order,
    pub state: OrderState,
    pub is_failure_reported: bool,
    creation: RepairOp,
    /// The last call, and when it may be sent again.
    last: Option<(Step, Instant)>,
    calls: u32,
    /// When the first of the calls was sent that have not set the pod yet.
    unset_since: Option<Instant>,
    renewal_due: Instant,
    /// When the last renewal was sent, and the version that it has written, once that is known.
    renewal: Option<(Instant, Option<Str>)>,
    /// The version that the last answer has shown. Empty if it has only said that the pod exists.
    answered: Option<Str>,
    watched: Option<Str>,
    has_second_try: bool,
}

impl WantedPod {
    pub(super) fn new(order: Order, creation: RepairOp) -> Self {
        Self {
            order,
            state: OrderState::Pending,
            is_failure_reported: false,
            creation,
            last: None,
            calls: 0,
            unset_since: None,
            renewal_due: Instant::default(),
            renewal: None,
            answered: None,
            watched: None,
            has_second_try: false,
        }
    }

    pub(super) fn change(&mut self, order: Order) {
        if self.order != order {
            self.order = order;
            self.calls = 0;
            self.last.take_if(|(step, _)| *step == Step::Nominate);
        }
    }

    /// Brings the state up to date with the watch.
    pub(super) fn refresh(&mut self, shown: Option<&ShownPod>, now: Instant) {
        let is_slow = self.calls >= QUICK_CALLS_MAX;
        let is_late = self.unset_since.is_some_and(|since| now.since(since) >= PENDING_MAX);

        match (&self.state, self.missing_step(shown)) {
            (OrderState::Set { .. }, None) | (OrderState::Failed(_), Some(_)) => {}
            (_, None) => {
                self.state = OrderState::Set { since: now };
                self.last.take_if(|_| !is_slow);
                self.unset_since = None;
                self.renewal_due = now.plus(RENEWED_EVERY);
            }
            _ if is_slow || is_late => {
                let cause = format!("the {} could not be set in time", self.order.kind.name());
                self.state = OrderState::Failed(cause.into());
            }
            // Somebody may have deleted the pod, or kube-scheduler has preempted on its node.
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
        Some((step, last.map(|(_, due)| due).unwrap_or_default()))
    }

    /// Notes that a step is taken, and returns its call.
    pub(super) fn take(&mut self, step: Step, shown: Option<&ShownPod>, now: Instant) -> Op {
        if step == Step::Renew {
            self.renewal_due = now.plus(RENEWED_EVERY);
            self.renewal = Some((now, None));
        } else {
            let is_pending = self.state == OrderState::Pending;
            let pause = if is_pending { SHOWN_WITHIN } else { FAILURE_PAUSE };
            self.last = Some((step, now.plus(pause)));
            self.calls = self.calls.saturating_add(1);
            self.unset_since.get_or_insert(now);
        }

        let pod = self.order.key.clone();
        let uid = shown.map(|pod| pod.uid.clone()).unwrap_or_default();
        match step {
            Step::Create => Op::Repair(self.creation.clone()),
            Step::Nominate => {
                let node = self.order.nominated_node.clone();
                match self.new_member(shown) {
                    Some(member) => Op::Repair(RepairOp::PassHold { pod, uid, member, node }),
                    None => Op::Nominate { pod, uid, node },
                }
            }
            Step::MarkUnschedulable => Op::PatchCondition { pod, uid, condition: unschedulable() },
            Step::Renew => Op::Repair(RepairOp::RenewHold { pod, uid }),
            Step::Remove => Op::DeletePod { pod, uid },
        }
    }

    /// Whether the watch has shown a renewal that was sent at `time` or later. Asks for one if not.
    pub(super) fn is_watched_past(&mut self, time: Instant, shown: &ShownPod) -> bool {
        let Some((_, version)) = self.renewal.as_ref().filter(|(sent, _)| time <= *sent) else {
            self.renewal_due = self.renewal_due.min(time);
            return false;
        };
        version
            .as_ref()
            .is_some_and(|version| version.is_empty() || !is_older(&shown.watched_version, version))
    }

    /// Whether the API server has confirmed a write that the watch has not shown yet.
    pub(super) fn is_ahead_of_watch(&self) -> bool {
        let is_behind = |answered| self.watched.as_ref().is_none_or(|own| is_older(own, answered));
        self.answered.as_deref().is_some_and(is_behind)
    }

    /// A pod that has failed because the watch was behind gets a second try.
    pub(super) fn note_watched(&mut self, version: &Str) {
        let was_delayed = matches!(self.state, OrderState::Failed(_)) && self.is_ahead_of_watch();
        self.watched = Some(version.clone());
        if was_delayed && !self.is_ahead_of_watch() && !self.has_second_try {
            self.has_second_try = true;
            self.state = OrderState::Pending;
            (self.last, self.calls, self.unset_since) = (None, 0, None);
        }
    }

    pub(super) fn on_reply(&mut self, step: Step, reply: &Reply, now: Instant) {
        match (step, &reply.outcome) {
            (Step::Create | Step::Nominate, Outcome::Applied(version)) => {
                self.answered = Some(version.clone().unwrap_or_default());
            }
            (Step::Create, Outcome::Refused { code: 409, .. }) => {
                self.answered.get_or_insert_default();
            }
            _ => {}
        }
        if let Some((_, version)) = self.renewal.as_mut().filter(|_| step == Step::Renew) {
            match &reply.outcome {
                Outcome::Applied(written) => *version = Some(written.clone().unwrap_or_default()),
                // No watch will show it, so there is nothing to wait for.
                _ if is_refusal(step, reply) => *version = Some(Str::default()),
                _ => {}
            }
        }
        let is_last = self.last.is_some_and(|(last, _)| last == step);
        if let Some(pause) = pause_after(step, reply)
            && is_last
            && self.state == OrderState::Pending
        {
            self.last = Some((step, now.plus(pause)));
            if is_refusal(step, reply) {
                self.state = OrderState::Failed(reply.cause().into());
            }
        }
    }

    /// The member that a hold is to be nominated for, if its annotations still name other room.
    fn new_member(&self, shown: Option<&ShownPod>) -> Option<PodKey> {
        let room = shown?.room.as_ref()?;
        let node = &self.order.nominated_node;
        let is_new = |member: &PodKey| room.member != *member || room.node != *node;
        self.order.member.clone().filter(|member| !node.is_empty() && is_new(member))
    }

    fn missing_step(&self, shown: Option<&ShownPod>) -> Option<Step> {
        let Some(pod) = shown else { return Some(Step::Create) };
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

/// When to repeat a call. None if the watch will show its result.
pub(super) fn pause_after(step: Step, reply: &Reply) -> Option<Duration> {
    match reply.outcome {
        _ if is_refusal(step, reply) => Some(FAILURE_PAUSE),
        Outcome::Refused { code: 409, .. } if step == Step::Create => {
            (!reply.message.contains("already exists")).then_some(CONFLICT_PAUSE)
        }
        Outcome::Refused { code: 429, .. } => Some(SHOWN_WITHIN),
        Outcome::NotSent | Outcome::Unknown => Some(RETRY_PAUSE),
        Outcome::Applied(_) | Outcome::Refused { .. } => None,
    }
}

/// Whether the same call would fail again.
pub(super) fn is_refusal(step: Step, reply: &Reply) -> bool {
    match reply.outcome {
        Outcome::Refused { code: 404, .. } => step == Step::Create,
        Outcome::Refused { code, .. } => ![409, 429].contains(&code),
        Outcome::Applied(_) | Outcome::NotSent | Outcome::Unknown => false,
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
