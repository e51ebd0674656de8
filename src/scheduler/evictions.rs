//! Evicts pods that have to leave a node for pods of higher priority.
//!
//! ```text
//!  decided ─▶ nominated and held ─▶ each victim gets the condition DisruptionTarget ─▶ deleted
//! ```
//!
//! The nomination and the hold are written first. The hold keeps kube-scheduler out of the room,
//! and the nomination tells the next leader for which node the pod waits. All writes can be
//! repeated without harm, so a write without an answer is sent again. An eviction ends when the
//! watch reports the pod's deletion. Just before each call, the scheduler checks that the room is
//! still needed, and that evicting the victims is still allowed.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::binder::{OpenCalls, longer, pause_after};
use super::effect::{CALL_DEADLINE, EffectId, Op, Outcome};
use super::event::Reply;
use crate::framework::{self, Protection};
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::snapshot::PodInfo;

/// How long a pod is not chosen as a victim after the API server has refused its eviction.
pub(crate) const REFUSED_FOR: Duration = Duration::from_secs(5 * 60);
/// Text in an API error that distinguishes a missing permission from a webhook's refusal.
const NO_PERMISSION: &str = "cannot delete resource";
/// Replaces the API server's message, which would name a pod of another tenant.
const FOREIGN_REFUSED: &str = "failed to evict a pod of another namespace; Quorate's log shows why";
const CANNOT_LEAVE: &str = "node(s) with pods that cannot be evicted";
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// How long the API server might still carry out an unanswered deletion. This is twice the time
/// after which the API server gives up a request.
const DELETION_IN_DOUBT_FOR: Duration = Duration::from_secs(2 * 60);

/// All pods that are being evicted.
#[derive(Debug, Default)]
pub(super) struct Evictions {
    /// The evictions for each preemptor, by its uid, until all its victims are leaving.
    rounds: BTreeMap<Str, Round>,
    /// The victims, by uid, until they are deleted.
    victims: BTreeMap<Str, EvictedPod>,
    /// The pods whose deletion had no answer, by uid, each with the time until which the deletion
    /// may still happen, even if nobody needs their room any more.
    unanswered: BTreeMap<Str, Instant>,
    /// The pods whose eviction was refused, by uid, each with the time until which it is spared.
    refused: BTreeMap<Str, (Instant, Protection)>,
    /// Until when Quorate assumes that it lacks the permission to evict any pod.
    forbidden: Option<Instant>,
}

/// The evictions that make room for one pod.
#[derive(Debug)]
pub(super) struct Round {
    pub pod: Arc<PodInfo>,
    pub node: Str,
    /// Why the pod fits on no node.
    pub message: String,
    /// The call that writes the nomination, until it has an answer.
    pub nomination: Option<EffectId>,
    /// Whether the evictions may begin: the node is nominated, and the hold is set or has failed.
    pub is_released: bool,
}

#[derive(Debug)]
struct EvictedPod {
    pod: Arc<PodInfo>,
    /// The uids of the preemptors that need this victim's room.
    wanted_by: BTreeSet<Str>,
    /// The text for the condition DisruptionTarget, and for the event.
    condition: Str,
    event: String,
    state: RoundState,
    is_deletion_sent: bool,
    /// The timeout of the next call. It grows like that of a binding, because an admission webhook
    /// can be slow, and the API server aborts a call when the client times out.
    answer_within: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RoundState {
    /// The nomination or the hold is not written yet.
    Planned,
    /// The next call is sent at this time, if the room is still needed.
    Due(Instant, EvictionStep),
    Calling(EffectId, EvictionStep),
    /// The pod is terminating or deleted, even if the watch has not reported that yet.
    Leaving,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EvictionStep {
    /// Write the condition DisruptionTarget.
    Mark,
    Delete,
}

/// The finished or failed evictions for one preemptor.
#[derive(Debug)]
pub(super) struct EndedRound {
    pub round: Round,
    pub how: RoundResult,
}

#[derive(Debug)]
pub(super) enum RoundResult {
    /// All victims are leaving.
    Evicted,
    /// Writing the nomination failed, so no pod was evicted. Has the API server's reason, if any.
    NotNominated(Option<Str>),
    /// The API server refuses an eviction, for this reason.
    Refused(Str),
}

impl Evictions {
    /// Plans the evictions for a preemptor whose nomination has been sent. `release` starts them.
    pub(super) fn begin(&mut self, round: Round, victims: &[Arc<PodInfo>]) {
        for pod in victims {
            let victim = self.victims.entry(pod.uid.clone());
            let victim = victim.or_insert_with(|| EvictedPod::new(pod, &round));
            victim.wanted_by.insert(round.pod.uid.clone());
        }
        self.rounds.insert(round.pod.uid.clone(), round);
    }

    /// The evictions in progress and the refused ones, which the snapshot does not show.
    pub(super) fn known(&self, now: Instant) -> framework::KnownEvictions {
        let refused = self.refused.iter().filter(|(_, (until, _))| *until > now);
        framework::KnownEvictions {
            leaving: self.victims.keys().cloned().collect(),
            refused: refused.map(|(uid, (_, reason))| (uid.clone(), reason.clone())).collect(),
        }
    }

    /// The uids of the pods that an unanswered DELETE call might still delete.
    pub(super) fn unanswered(&self, now: Instant) -> impl Iterator<Item = &Str> {
        self.unanswered.iter().filter(move |(_, until)| **until > now).map(|(uid, _)| uid)
    }

    /// The victims that have yet to be evicted for a pod.
    pub(super) fn victims_of(&self, uid: &str) -> Vec<Arc<PodInfo>> {
        let own = self.victims.values().filter(|victim| victim.wanted_by.contains(uid));
        let staying = own.filter(|victim| victim.state != RoundState::Leaving);
        staying.map(|victim| victim.pod.clone()).collect()
    }

    /// Whether some victims of a pod have yet to be evicted.
    pub(super) fn is_running(&self, uid: &str) -> bool {
        self.rounds.contains_key(uid)
    }

    /// Whether all evictions are paused because Quorate lacks the permission to delete pods.
    pub(super) fn is_forbidden(&self, now: Instant) -> bool {
        self.forbidden.is_some_and(|until| until > now)
    }

    /// When the last pause after a refused eviction ends. None if no such pause is running.
    pub(super) fn refused_until(&self, now: Instant) -> Option<Instant> {
        self.refused.values().map(|(until, _)| *until).max().filter(|until| *until > now)
    }

    /// How many victims wait for a retry of their DELETE call. The earlier call might still arrive.
    pub(super) fn in_doubt(&self) -> usize {
        let due =
            self.victims.values().filter(|victim| matches!(victim.state, RoundState::Due(..)));
        due.filter(|victim| victim.is_deletion_sent).count()
    }

    /// Cancels the evictions for a preemptor. Deletions that were already sent are not undone.
    pub(super) fn cancel(&mut self, uid: &str) {
        if !planted(Bug::EvictForNobody) {
            self.end(uid);
        }
    }

    /// Records that a victim is terminating. Returns the preemptions that this completes.
    pub(super) fn note_leaving(
        &mut self,
        uid: &str,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Vec<EndedRound> {
        let Some(victim) = self.victims.get_mut(uid) else { return Vec::new() };
        if planted(Bug::EvictTwice) {
            return Vec::new();
        }
        if victim.is_deletion_sent && victim.state != RoundState::Leaving {
            victim.report(calls, now);
        }
        victim.state = RoundState::Leaving;
        self.evicted()
    }

    /// Spares a victim whose binding to the node fell through. Returns the completed preemptions.
    pub(super) fn note_moved(&mut self, uid: &str) -> Vec<EndedRound> {
        let Some(victim) = self.victims.get_mut(uid) else { return Vec::new() };
        victim.wanted_by.clear();
        if !victim.may_be_deleted() {
            self.victims.remove(uid);
        }
        self.evicted()
    }

    /// Forgets a deleted pod, as preemptor and victim. Returns the preemptions that this completes.
    pub(super) fn forget(&mut self, uid: &str) -> Vec<EndedRound> {
        self.end(uid);
        self.refused.remove(uid);
        self.unanswered.remove(uid);
        if self.victims.remove(uid).is_some() { self.evicted() } else { Vec::new() }
    }

    /// Handles the reply to a nomination or eviction call. Returns the preemptions that end now.
    pub(super) fn on_reply(
        &mut self,
        reply: &Reply,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Vec<EndedRound> {
        let nominated = self.rounds.iter().find(|(_, round)| round.nomination == Some(reply.id));
        let called = self.victims.iter().find(|(_, victim)| victim.awaits(reply.id));
        let mut ended = match (nominated, called) {
            (Some((uid, _)), _) => self.on_nominated(&uid.clone(), reply).into_iter().collect(),
            (_, Some((uid, _))) => self.on_called(&uid.clone(), reply, calls, now),
            (None, None) => return Vec::new(),
        };
        ended.extend(self.evicted());
        ended
    }

    /// The uid and the nominated node of each preemptor whose evictions are in progress.
    pub(super) fn rounds(&self) -> impl Iterator<Item = (&Str, &Str)> {
        self.rounds.iter().map(|(uid, round)| (uid, &round.node))
    }

    /// The preemptions that have written their nomination, and wait only for their hold.
    pub(super) fn unreleased(&self) -> impl Iterator<Item = &Round> {
        self.rounds.values().filter(|round| round.nomination.is_none() && !round.is_released)
    }

    /// Lets the evictions for a pod begin.
    pub(super) fn release(&mut self, uid: &Str, now: Instant) {
        self.rounds.entry(uid.clone()).and_modify(|round| round.is_released = true);
        let victims = self.victims.values_mut();
        let planned =
            victims.filter(|one| one.state == RoundState::Planned && one.wanted_by.contains(uid));
        planned.for_each(|victim| victim.state = RoundState::Due(now, EvictionStep::Mark));
    }

    /// Sends the calls that are due.
    pub(super) fn go_on(&mut self, calls: &mut OpenCalls, now: Instant) {
        for victim in self.victims.values_mut() {
            if let RoundState::Due(at, step) = victim.state
                && at <= now
            {
                victim.call(step, calls, now);
            }
        }
    }

    /// When the next call is due.
    pub(super) fn next_due(&self) -> Option<Instant> {
        let due = self.victims.values().filter_map(|victim| match victim.state {
            RoundState::Due(at, _) => Some(at),
            _ => None,
        });
        due.min()
    }

    fn on_nominated(&mut self, uid: &Str, reply: &Reply) -> Option<EndedRound> {
        let how = match &reply.outcome {
            Outcome::Applied(_) => {
                self.rounds.get_mut(uid)?.nomination = None;
                return None;
            }
            // The pod is deleted or has a node, or nothing can be written now.
            Outcome::Refused { code: 404 | 409 | 422 | 429, .. }
            | Outcome::NotSent
            | Outcome::Unknown => RoundResult::NotNominated(None),
            Outcome::Refused { .. } => {
                let reason = format!("failed to nominate a node: {}", reply.message);
                RoundResult::NotNominated(Some(reason.into()))
            }
        };
        Some(EndedRound { round: self.end(uid)?, how })
    }

    fn on_called(
        &mut self,
        uid: &Str,
        reply: &Reply,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Vec<EndedRound> {
        let Some(victim) = self.victims.get_mut(uid) else { return Vec::new() };
        let RoundState::Calling(_, step) = victim.state else { return Vec::new() };
        let is_lost = step == EvictionStep::Delete && reply.outcome == Outcome::Unknown;
        if is_lost && !planted(Bug::ForgetLostDeletion) {
            self.unanswered.insert(uid.clone(), now.plus(DELETION_IN_DOUBT_FOR));
        }
        if reply.outcome == Outcome::Unknown {
            victim.answer_within = longer(victim.answer_within, 2);
        }

        victim.state = match &reply.outcome {
            Outcome::Applied(_) if step == EvictionStep::Mark => {
                RoundState::Due(now, EvictionStep::Delete)
            }
            // The victim is too large for the condition, but a deletion adds fewer bytes. Nobody
            // has forbidden this eviction, and the condition would fail again in each later round.
            Outcome::Refused { code: 413, .. } if step == EvictionStep::Mark => {
                RoundState::Due(now, EvictionStep::Delete)
            }
            Outcome::Applied(_) => {
                victim.report(calls, now);
                RoundState::Leaving
            }
            // The victim is already deleted, and a new pod may have taken its name.
            Outcome::Refused { code: 404 | 409 | 422, .. } => RoundState::Leaving,
            Outcome::Refused { code: 429, retry_after } => {
                RoundState::Due(now.plus(pause_after(*retry_after)), step)
            }
            Outcome::NotSent | Outcome::Unknown => RoundState::Due(now.plus(RETRY_AFTER), step),
            Outcome::Refused { .. } => {
                victim.state = RoundState::Planned;
                let key = &victim.pod.key;
                let reason: Str = format!("failed to evict {key}: {}", reply.message).into();
                let namespace = key.namespace.clone();
                tracing::warn!(%reason, "An eviction was refused.");
                let preemptors = victim.wanted_by.clone();
                self.refuse(uid, &reason, now);
                self.spare(uid);
                let ended = preemptors.iter().filter_map(|uid| self.end(uid));
                let how = |round: &Round| match round.pod.key.namespace == namespace {
                    true => RoundResult::Refused(reason.clone()),
                    false => RoundResult::Refused(FOREIGN_REFUSED.into()),
                };
                return ended.map(|round| EndedRound { how: how(&round), round }).collect();
            }
        };
        self.spare(uid);
        Vec::new()
    }

    /// Forgets a victim whose room no preemptor needs any more, unless it is already terminating.
    fn spare(&mut self, uid: &str) {
        let victim = self.victims.get(uid);
        if victim.is_some_and(|one| one.wanted_by.is_empty() && one.state != RoundState::Leaving) {
            self.victims.remove(uid);
        }
    }

    /// Spares a pod for a while after a refused eviction, or all pods if a permission is missing.
    fn refuse(&mut self, uid: &Str, reason: &Str, now: Instant) {
        let until = now.plus(REFUSED_FOR);
        self.refused.retain(|_, (until, _)| *until > now);
        let protection = Protection { reason: CANNOT_LEAVE.into(), consequence: reason.clone() };
        self.refused.insert(uid.clone(), (until, protection));
        if reason.contains(NO_PERMISSION) {
            self.forbidden = Some(until);
        }
    }

    /// Ends the evictions for the preemptor `uid`. Forgets the victims that no other preemptor
    /// needs, unless they may have been deleted already.
    fn end(&mut self, uid: &str) -> Option<Round> {
        let round = self.rounds.remove(uid)?;
        self.victims.retain(|_, victim| {
            victim.wanted_by.remove(uid);
            victim.may_be_deleted() || !victim.wanted_by.is_empty()
        });
        Some(round)
    }

    /// Ends and returns the preemptions whose victims are all terminating or deleted.
    fn evicted(&mut self) -> Vec<EndedRound> {
        let stay = self.victims.values().filter(|victim| victim.state != RoundState::Leaving);
        let waiting: BTreeSet<Str> = stay.flat_map(|victim| victim.wanted_by.clone()).collect();
        let rounds = self.rounds.iter();
        let over =
            rounds.filter(|(uid, round)| round.nomination.is_none() && !waiting.contains(*uid));
        let over: Vec<Str> = over.map(|(uid, _)| uid.clone()).collect();
        let ended = over.iter().filter_map(|uid| self.end(uid));
        ended.map(|round| EndedRound { round, how: RoundResult::Evicted }).collect()
    }
}

impl EvictedPod {
    fn new(pod: &Arc<PodInfo>, round: &Round) -> Self {
        let profile = &round.pod.template.scheduler_name;
        Self {
            pod: pod.clone(),
            wanted_by: BTreeSet::new(),
            condition: format!("{profile}: preempting to accommodate a higher priority pod").into(),
            event: format!("Preempted by pod {} on node {}", round.pod.uid, round.node),
            state: RoundState::Planned,
            is_deletion_sent: false,
            answer_within: CALL_DEADLINE,
        }
    }

    fn awaits(&self, id: EffectId) -> bool {
        matches!(self.state, RoundState::Calling(call, _) if call == id)
    }

    fn may_be_deleted(&self) -> bool {
        matches!(self.state, RoundState::Leaving | RoundState::Calling(_, EvictionStep::Delete))
    }

    fn call(&mut self, step: EvictionStep, calls: &mut OpenCalls, now: Instant) {
        let pod = self.pod.key.clone();
        let uid = self.pod.uid.clone();
        let op = match step {
            EvictionStep::Mark => Op::MarkVictim {
                pod,
                uid,
                message: self.condition.clone(),
                observed_generation: self.pod.generation,
            },
            EvictionStep::Delete => {
                self.is_deletion_sent = true;
                Op::DeletePod { pod, uid }
            }
        };
        self.state = RoundState::Calling(calls.send(&self.pod, op, self.answer_within, now), step);
    }

    fn report(&self, calls: &mut OpenCalls, now: Instant) {
        let text = &self.event;
        tracing::info!(pod = %self.pod.key, %text, "A pod was evicted.");
        calls.record(&self.pod, "Normal", "Preempted", "Preempting", text, now);
    }
}
