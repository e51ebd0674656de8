//! Takes one move through its phases. Each phase is stored before its step is taken, and all
//! conditions are checked again just before an eviction.
//!
//! ```text
//!  MakingRoom ─▶ Evicting ─▶ Returning ─▶ Succeeded
//!      │            │            └──────▶ Failed
//!      └────────────┴─▶ Cancelled
//! ```

use std::sync::Arc;
use std::time::Duration;

use super::Context;
use super::limits::is_wide_outage;
use super::places::places;
use super::record::{Eviction, Record, Retention};
use super::room::{RoomSearch, without};
use crate::api::{MovePhase, MoveStatus};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::moves::{Next, groups_of, next_step};
use crate::planted::{Bug, planted};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::holds::HoldState;
use crate::scheduler::{EffectId, Op, Outcome, RepairOp, Reply};
use crate::snapshot::PodInfo;

/// How long a phase may wait to be stored.
const STORING_MAX: Duration = Duration::from_secs(30);
/// How long displaced pods may take to leave.
const MAKING_ROOM_MAX: Duration = Duration::from_secs(10 * 60);
/// How long a member may take to be ready again.
const RETURNING_MAX: Duration = Duration::from_secs(60 * 60);
/// When a fence without an answer is sent again.
const FENCE_PAUSE: Duration = Duration::from_secs(5);
/// How long a member stays after its places are held. A binding that kube-scheduler has decided
/// just before a hold shows in this time.
const SETTLING_TIME: Duration = Duration::from_secs(1);
/// The most pending pods that are asked whether they would take the place of a member.
const RIVALS_MAX: usize = 256;

/// A move, and what it acts on.
pub(super) struct Running<'a> {
    pub record: &'a mut Record,
    pub context: &'a Context<'a>,
    pub calls: &'a mut OpenCalls,
}

impl Running<'_> {
    /// Takes over from an earlier leader. Only a member that may have left needs any more steps.
    pub(super) fn adopt(&mut self) {
        let now = self.context.now;
        self.record.is_own = true;
        match self.record.phase() {
            MovePhase::MakingRoom => self.cancel("another replica of Quorate has taken over"),
            MovePhase::Evicting if planted(Bug::LeadWithoutFence) => self.cancel("planted"),
            MovePhase::Evicting => self.record.eviction = Eviction::InDoubt(None, now),
            MovePhase::Returning => self.record.since = now,
            _ => {}
        }
    }

    /// Takes the next step. Returns when to look again if nothing happens.
    pub(super) fn advance(&mut self) -> Option<Instant> {
        let Context { domains, away, now, .. } = self.context;
        let mut away = away.clone();
        away.remove(&self.record.wanted.spec.pod_uid);
        let next = next_step(&self.record.wanted, &self.context.view(), domains, &away);

        if self.record.phase() == MovePhase::Evicting && self.member_on_node().is_none() {
            self.enter(MovePhase::Returning, "the member has left its node");
        }
        let limit = match self.record.phase() {
            MovePhase::Returning => RETURNING_MAX,
            _ if self.record.eviction == Eviction::NotSent => STORING_MAX,
            _ => MAKING_ROOM_MAX,
        };
        let deadline = self.record.since.plus(limit);

        match (self.record.phase(), self.record.eviction.clone()) {
            (MovePhase::Returning, _) if planted(Bug::NeverEndMove) => return None,
            (MovePhase::Returning, _) => self.await_return(&next, deadline <= *now),
            (_, Eviction::InDoubt(_, due)) => return Some(self.fence(due)),
            (_, Eviction::Sent(_)) => return None,
            _ => self.prepare(next, deadline <= *now),
        }
        let settled = self.held_since().map(|since| since.plus(SETTLING_TIME));
        let due = settled.filter(|at| at > now).map_or(deadline, |at| at.min(deadline));
        self.record.phase().is_active().then_some(due)
    }

    /// Takes in an answer, if it is for one of the evictions of this move.
    pub(super) fn on_reply(&mut self, reply: &Reply) {
        let is_done = matches!(reply.outcome, Outcome::Applied(_));
        match &mut self.record.eviction {
            Eviction::Displacing(calls) => {
                let Some((_, uid)) = calls.extract_if(.., |(id, _)| *id == reply.id).next() else {
                    return;
                };
                self.on_displaced(&uid, reply);
            }
            Eviction::Sent(id) if *id == reply.id => match reply.outcome {
                Outcome::Applied(_) => self.enter(MovePhase::Returning, "the member is evicted"),
                Outcome::Unknown if !planted(Bug::SkipEvictionFence) => {
                    self.record.eviction = Eviction::InDoubt(None, self.context.now)
                }
                // A proxy may have sent the call twice, and the copy can still succeed.
                Outcome::Refused { code, .. } if code != 404 && code != 409 => {
                    self.record.refusal = Some(reply.cause());
                    self.record.eviction = Eviction::InDoubt(None, self.context.now);
                }
                _ => self.cancel(&format!("the member was not evicted: {}", reply.cause())),
            },
            Eviction::InDoubt(Some(id), _) if *id == reply.id && is_done => match &reply.pod {
                Some(pod) if pod.metadata.deletion_timestamp.is_none() => {
                    match self.record.refusal.take() {
                        Some(cause) => self.cancel(&format!("the member was not evicted: {cause}")),
                        None => self.cancel("the eviction had no answer, and was withdrawn"),
                    }
                }
                _ => {}
            },
            _ => {}
        }
    }

    /// The steps while the member is still where it was.
    fn prepare(&mut self, next: Next, is_late: bool) {
        let spec = &self.record.wanted.spec;
        if next == Next::Finished && spec.from.is_empty() {
            let node = self.member_on_node().map(|pod| self.context.node_of(&pod));
            return match node.filter(|node| *node != spec.to) {
                Some(other) => self.cancel(&format!("the member has gone to node {other}")),
                None => self.enter(MovePhase::Succeeded, "the member has its node"),
            };
        }
        if let Err(reason) = self.check(&next, is_late) {
            return self.cancel(&reason);
        }
        let Some(held_since) = self.held_since() else { return };
        if !self.record.is_stored() && !planted(Bug::EvictBeforeStored) {
            return;
        }

        let is_settled = self.context.now >= held_since.plus(SETTLING_TIME);
        match (next, self.record.phase()) {
            (Next::Evict(pod), _) if !self.is_target_free(&pod) => {}
            (Next::Displace(pods), _) if self.record.eviction == Eviction::NotSent => {
                let calls =
                    pods.iter().map(|pod| (self.evict(pod, Str::default()), pod.uid.clone()));
                self.record.eviction = Eviction::Displacing(calls.collect());
            }
            (Next::Evict(_), MovePhase::MakingRoom) => {
                self.enter(MovePhase::Evicting, "the target has room");
            }
            (Next::Evict(pod), _) if is_settled => {
                let version = match () {
                    () if planted(Bug::EvictAnyVersion) => Str::default(),
                    () if planted(Bug::EvictOldVersion) => "1".into(),
                    () => pod.resource_version.clone(),
                };
                let call = self.evict(&pod, version);
                self.record.eviction = Eviction::Sent(call);
            }
            _ => {}
        }
    }

    /// Whether the move is still allowed and useful.
    fn check(&self, next: &Next, is_late: bool) -> Result<(), String> {
        let context = self.context;
        let spec = &self.record.wanted.spec;
        let require = |holds: bool, reason: &str| holds.then_some(()).ok_or(reason.to_owned());
        let member = context.cache.pod(&spec.pod_uid).filter(|pod| !pod.terminating);
        let member = member.ok_or("the member was deleted")?;

        require(self.record.retention == Retention::Keep, "the move was deleted")?;
        require(!is_late || self.record.is_stored(), "the move could not be stored")?;
        require(!is_late, "the room was not free in time")?;
        require(!is_wide_outage(&context.view()), "many nodes are down")?;
        require(context.is_enabled_for(member), "a policy has turned repair off")?;

        let priority = member.template.priority;
        match next {
            Next::Blocked(blocker) => Err(blocker.to_string()),
            Next::Displace(pods) => require(
                pods.iter().all(|pod| context.is_displaceable(pod, priority))
                    && (self.record.eviction != Eviction::NotSent
                        || self.fit_elsewhere(member, pods)),
                "a pod on the target may not be evicted any more",
            ),
            Next::Evict(_) => match context.restriction(member) {
                Some(why) => Err(why.to_string()),
                None => require(
                    !self.would_lose_place(member),
                    "a pending pod would take the place of the member, and Quorate cannot hold it",
                ),
            },
            Next::Wait | Next::Finished => Ok(()),
        }?;
        require(self.target_will_fit(member, next), "the target cannot take the member any more")
    }

    fn fit_elsewhere(&self, member: &Arc<PodInfo>, pods: &[Arc<PodInfo>]) -> bool {
        let context = self.context;
        let target = context.view().nodes().find(&self.record.wanted.spec.to);
        target.zip(context.framework_of(member)).is_some_and(|(target, framework)| {
            RoomSearch { context, framework, member }.fit_elsewhere(pods, target)
        })
    }

    fn target_will_fit(&self, member: &Arc<PodInfo>, next: &Next) -> bool {
        let context = self.context;
        let spec = &self.record.wanted.spec;
        let view = context.view();
        let (Some(target), Some(framework), Some(pending)) =
            (view.nodes().find(&spec.to), context.framework_of(member), &self.arriving(member))
        else {
            return false;
        };

        let is_displaced = |pod: &PodInfo| spec.displaced.iter().any(|other| other.uid == pod.uid);
        let leaving =
            view.pods_on(target).filter(|pod| context.is_leaving(pod) || is_displaced(pod));
        let after = view.with(without(leaving.chain([member])));

        // Filters that compare nodes could send the member elsewhere. They look at all nodes, so
        // they run only before the eviction.
        let is_chosen = || {
            let steered = PodInfo { nominated_node: spec.to.clone(), ..PodInfo::clone(pending) };
            framework.filter(&steered, &after).is_ok_and(|found| found.feasible.contains(&target))
        };
        (spec.from.is_empty() || context.is_better(member, target))
            && framework.fits(pending, &after, target)
            && (!matches!(next, Next::Evict(_)) || is_chosen())
    }

    /// The member as the pending pod that arrives on the target.
    fn arriving(&self, member: &Arc<PodInfo>) -> Option<Arc<PodInfo>> {
        match self.record.wanted.spec.from.is_empty() {
            true => Some(member.clone()),
            false => self.context.specs.successor(member).map(Arc::new),
        }
    }

    /// Whether the member fits on the target without waiting for a pod to end.
    fn is_target_free(&self, member: &Arc<PodInfo>) -> bool {
        let context = self.context;
        let target = context.view().nodes().find(&self.record.wanted.spec.to);
        let (Some(target), Some(framework), Some(member)) =
            (target, context.framework_of(member), &self.arriving(member))
        else {
            return false;
        };
        RoomSearch { context, framework, member }.fits_now(target)
    }

    /// When the last hold of the move was set. None while one is on its way. Nothing waits for a
    /// hold that has failed.
    fn held_since(&self) -> Option<Instant> {
        let object = &self.record.wanted;
        places(object).try_fold(Instant::default(), |latest, node| {
            match self.context.holds.state(&object.pod(), node) {
                HoldState::Pending => None,
                HoldState::Set { since } => Some(latest.max(since)),
                HoldState::Failed(_) => Some(latest),
            }
        })
    }

    /// Whether the member's place cannot be held, and a pending pod of another scheduler waits for
    /// this room.
    fn would_lose_place(&self, member: &Arc<PodInfo>) -> bool {
        let context = self.context;
        let from = &self.record.wanted.spec.from;
        let is_unheld = matches!(context.holds.state(&member.key, from), HoldState::Failed(_));
        if !is_unheld || self.record.phase() != MovePhase::Evicting {
            return false;
        }

        let view = context.view();
        let (Some(node), Some(framework)) = (view.nodes().find(from), context.framework_of(member))
        else {
            return false;
        };
        let after = view.with(without([member]));
        let rivals = view.waiting(member).filter(|pod| context.framework_of(pod).is_none());
        let rivals = rivals.filter(|pod| pod.spec.scheduling_gates.is_empty());
        rivals
            .take(RIVALS_MAX)
            .any(|pod| framework.fits(pod, &after, node) && !framework.fits(pod, &view, node))
    }

    fn on_displaced(&mut self, uid: &str, reply: &Reply) {
        let pod = self.context.cache.pod(uid);
        match reply.outcome {
            Outcome::Applied(_) => {
                metrics::repair_eviction("stateless");
                // The event is for another tenant, so it does not name the database.
                let text =
                    format!("Evicted from node {} for a database", self.record.wanted.spec.to);
                if let Some(pod) = pod {
                    self.calls.record(
                        pod,
                        "Normal",
                        "Displaced",
                        "Repair",
                        &text,
                        self.context.now,
                    );
                }
            }
            // The watch shows whether the pod leaves.
            Outcome::Unknown | Outcome::Refused { code: 404 | 409, .. } => {}
            _ => self.cancel(&format!("a pod on the target was not evicted: {}", reply.cause())),
        }
    }

    fn await_return(&mut self, next: &Next, is_late: bool) {
        let object = &self.record.wanted;
        let view = self.context.view();
        let nodes = view.nodes();

        if *next == Next::Finished {
            let domains = &self.context.domains;
            let database =
                groups_of(&view, domains, &object.metadata.namespace, &object.spec.database);
            let mut members = database.iter().flat_map(|group| group.pods.voters());
            if members.any(|member| *nodes.name(member.node) == object.spec.to)
                || database.iter().all(|group| !self.context.is_exposed(group))
            {
                self.enter(MovePhase::Succeeded, "all members are ready");
            } else {
                let reason = "the target could not take the member, which is ready on another node";
                self.enter(MovePhase::Failed, reason);
            }
        } else if is_late {
            self.enter(MovePhase::Failed, "not all members were ready again within an hour");
        }
    }

    /// Changes the pod's version, so that an eviction in doubt fails if it arrives later.
    fn fence(&mut self, due: Instant) -> Instant {
        let now = self.context.now;
        if now < due {
            return due;
        }

        let object = &self.record.wanted;
        let op = RepairOp::FenceEviction {
            pod: object.pod(),
            uid: object.spec.pod_uid.clone(),
            token: format!("move {} ({})", object.metadata.name, now.0).into(),
        };
        let call = self.calls.send_unshared(Op::Repair(op), now);
        self.record.eviction = Eviction::InDoubt(Some(call), now.plus(FENCE_PAUSE));
        now.plus(FENCE_PAUSE)
    }

    fn evict(&mut self, pod: &PodInfo, resource_version: Str) -> EffectId {
        let op = RepairOp::Evict { pod: pod.key.clone(), uid: pod.uid.clone(), resource_version };
        self.calls.send_unshared(Op::Repair(op), self.context.now)
    }

    fn member_on_node(&self) -> Option<Arc<PodInfo>> {
        let pod = self.context.cache.snapshot.pod(&self.record.wanted.spec.pod_uid);
        pod.filter(|pod| !pod.terminating).cloned()
    }

    pub(super) fn cancel(&mut self, reason: &str) {
        self.enter(MovePhase::Cancelled, reason);
    }

    fn enter(&mut self, phase: MovePhase, message: &str) {
        if phase == MovePhase::Returning && self.record.may_have_evicted() {
            metrics::repair_eviction("member");
        }
        self.record.wanted.status = MoveStatus { phase, message: message.into() };
        self.record.since = self.context.now;
        self.record.eviction = Eviction::NotSent;
        if self.record.stored.is_some() {
            self.record.write = None;
        }

        let (result, type_, reason) = match phase {
            MovePhase::Succeeded => ("succeeded", "Normal", "MoveSucceeded"),
            MovePhase::Cancelled => ("cancelled", "Normal", "MoveCancelled"),
            MovePhase::Failed => ("failed", "Warning", "MoveFailed"),
            _ => return,
        };
        metrics::move_ended(result);
        self.report(type_, reason);
    }

    /// Writes the status to the log, and to an event about the member's pod.
    pub(super) fn report(&mut self, type_: &str, reason: &str) {
        let object = &self.record.wanted;
        let text = format!("move {}: {}", object.metadata.name, object.status.message);
        tracing::info!(pod = %object.pod(), reason, %text, "A move has changed.");

        let cache = self.context.cache;
        if let Some(pod) = cache.uid_of(&object.pod()).and_then(|uid| cache.pod(uid)) {
            self.calls.record(pod, type_, reason, "Repair", &text, self.context.now);
        }
    }
}
