//! Runs one move inside the scheduler: sends the move's API calls, writes its events, and checks
//! its holds and repair's own conditions for continuing.

use std::sync::Arc;

use super::Context;
use super::limits::is_wide_outage;
use super::places::places;
use super::record::{Record, Retention};
use super::room::RoomSearch;
use crate::api::{Move, MovePhase};
use crate::metrics;
use crate::model::Instant;
use crate::moves::{Call, CallResult, Caller, Next, Observed, Output};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::holds::HoldState;
use crate::scheduler::{Op, Outcome, Reply};
use crate::snapshot::{NodeIndex, Overlay, PodInfo};

/// The most pending pods to test for a fit in the room that a moving member would free.
const RIVALS_MAX: usize = 256;

/// One move, with the cluster state that it reads and the API calls that it can send.
pub(super) struct Running<'a> {
    pub record: &'a mut Record,
    pub context: &'a Context<'a>,
    pub calls: &'a mut OpenCalls,
}

/// The conditions that repair sets for a move, in addition to the safety checks of the executor.
struct Conditions<'a> {
    context: &'a Context<'a>,
    is_deleted: bool,
    /// Whether the watch has delivered the Move object. Until then, the create call is repeated.
    is_shown: bool,
    /// Whether `quorate plan --apply` is running another move in this move's database.
    has_rival: bool,
}

impl Running<'_> {
    /// Takes over a move that an earlier leader or `quorate plan --apply` started.
    pub(super) fn adopt(&mut self) {
        self.record.is_own = true;
        self.record.executor.adopt(self.context.now);
        self.flush();
    }

    /// Takes the move's next step. Returns when to call again if no event arrives first.
    pub(super) fn advance(&mut self, has_rival: bool) -> Option<Instant> {
        let context = self.context;
        let uid = &self.record.wanted().spec.pod_uid;
        let mut away = context.away.clone();
        away.remove(uid);
        let seen = Observed {
            view: &context.view(),
            domains: &context.domains,
            member: context.cache.pod(uid),
            away: &away,
            readiness: context.readiness,
            is_stored: self.record.is_stored(),
            now: context.now,
        };

        let is_deleted = self.record.retention != Retention::Keep;
        let is_shown = self.record.stored.is_some();
        let conditions = Conditions { context, is_deleted, is_shown, has_rival };
        let due = self.record.executor.advance(&seen, &conditions);
        self.flush();
        due
    }

    /// Passes an API reply to this move's executor. Ignores replies to other calls.
    pub(super) fn on_reply(&mut self, reply: &Reply) {
        let own = self.record.calls.extract_if(.., |(id, _)| *id == reply.id).next();
        let Some((_, call)) = own else { return };

        let answer = match (&reply.outcome, &call) {
            (Outcome::Applied(_), Call::Fence) => {
                let pod = reply.pod.as_ref().map(|pod| &pod.metadata);
                let staying = pod.filter(|pod| pod.deletion_timestamp.is_none());
                CallResult::Done(staying.map(|pod| pod.resource_version.clone()))
            }
            (Outcome::Applied(version), _) => CallResult::Done(version.clone()),
            (Outcome::Refused { code, .. }, _) => {
                CallResult::Refused { code: *code, cause: reply.cause() }
            }
            (Outcome::NotSent, _) => CallResult::NotSent(reply.cause()),
            (Outcome::Unknown, _) => CallResult::Unknown,
        };
        if let (Call::Displace(clearance), CallResult::Done(_)) = (&call, &answer) {
            self.report_displaced(clearance.uid());
        }
        self.record.executor.on_answer(&call, answer, self.context.now);
        self.flush();
    }

    pub(super) fn cancel(&mut self, reason: &str) {
        self.record.executor.cancel(reason, self.context.now);
        self.flush();
    }

    /// Writes the move's status message to the log, and to an event about the member's pod.
    pub(super) fn report(&mut self, type_: &str, reason: &str) {
        let object = self.record.wanted();
        let text = format!("move {}: {}", object.metadata.name, object.status.message);
        tracing::info!(pod = %object.pod(), reason, %text, "A move has changed.");

        let cache = self.context.cache;
        if let Some(pod) = cache.uid_of(&object.pod()).and_then(|uid| cache.pod(uid)) {
            self.calls.record(pod, type_, reason, "Repair", &text, self.context.now);
        }
    }

    fn flush(&mut self) {
        let now = self.context.now;
        for output in self.record.executor.take_outputs() {
            match output {
                Output::Call(call) => {
                    let op = Op::of_move(&call, self.record.wanted(), now);
                    self.record.calls.retain(|(_, earlier)| *earlier != call);
                    self.record.calls.push((self.calls.send_unshared(op, now), call));
                }
                // Repair moves members only by eviction, so it has no commands to run.
                Output::RunCommands => {}
                Output::Entered { phase, has_evicted } => self.on_phase(phase, has_evicted),
            }
        }
    }

    fn on_phase(&mut self, phase: MovePhase, has_evicted: bool) {
        if has_evicted {
            metrics::repair_eviction("member");
        }
        self.record.calls.clear();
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

    fn report_displaced(&mut self, uid: &str) {
        metrics::repair_eviction("stateless");
        // The event is for another tenant, so it does not name the database.
        let text = format!("Evicted from node {} for a database", self.record.wanted().spec.to);
        if let Some(pod) = self.context.cache.pod(uid) {
            self.calls.record(pod, "Normal", "Displaced", "Repair", &text, self.context.now);
        }
    }
}

impl Caller for Conditions<'_> {
    fn check(&self, object: &Move, next: &Next) -> Result<(), String> {
        let context = self.context;
        let require = |holds: bool, reason: &str| holds.then_some(()).ok_or(reason.to_owned());
        let member = context.cache.pod(&object.spec.pod_uid).ok_or("the member was deleted")?;

        require(!self.is_deleted, "the move was deleted")?;
        require(!self.has_rival || object.spec.from.is_empty(), "a command is moving a member")?;
        require(!is_wide_outage(&context.view()), "many nodes are down")?;
        require(context.is_enabled_for(member), "a policy has turned repair off")?;
        // Cancel if a pod to evict is terminating or gone before the Move is stored. The plan is
        // then out of date: nothing would check that the pod's replacement fits on another node.
        let mut displaced = object.spec.displaced.iter().map(|pod| context.cache.pod(&pod.uid));
        let is_leaving = displaced.any(|pod| pod.is_none_or(|pod| pod.terminating));
        require(self.is_shown || !is_leaving, "a pod on the target is leaving by itself")?;
        match next {
            Next::Displace(pods) => require(
                self.target(object)
                    .zip(RoomSearch::new(context, member))
                    .is_some_and(|(target, search)| search.fit_elsewhere(pods, target)),
                "a pod on the target may not be evicted any more",
            ),
            Next::Evict => require(
                !self.would_lose_place(object, member),
                "a pending pod would take the place of the member, and Quorate cannot hold it",
            ),
            Next::Wait => Ok(()),
        }?;
        let fits = self.target_will_fit(object, member, next);
        require(fits, "the target cannot take the member any more")
    }

    /// Since when all the move's holds are in place, ignoring failed ones. None if any is pending,
    /// or has not begun.
    fn held_since(&self, object: &Move) -> Option<Instant> {
        places(object).try_fold(Instant::default(), |latest, node| {
            match self.context.holds.state(&object.pod(), node)? {
                HoldState::Pending => None,
                HoldState::Set { since } => Some(latest.max(since)),
                HoldState::Failed(_) => Some(latest),
            }
        })
    }

    fn has_room(&self, object: &Move) -> bool {
        let Some(target) = self.target(object) else { return false };
        let Some(member) = self.arriving(object) else { return false };
        RoomSearch::new(self.context, &member).is_some_and(|search| search.fits_now(target))
    }
}

impl Conditions<'_> {
    fn target(&self, object: &Move) -> Option<NodeIndex> {
        self.context.cache.snapshot.nodes().find(&object.spec.to)
    }

    fn arriving(&self, object: &Move) -> Option<Arc<PodInfo>> {
        let member = self.context.cache.pod(&object.spec.pod_uid)?;
        match object.spec.from.is_empty() {
            true => Some(member.clone()),
            false => self.context.specs.successor(member).map(Arc::new),
        }
    }

    fn target_will_fit(&self, object: &Move, member: &Arc<PodInfo>, next: &Next) -> bool {
        let context = self.context;
        let spec = &object.spec;
        let Some(target) = self.target(object) else { return false };
        let Some(pending) = self.arriving(object) else { return false };
        let Some(search) = RoomSearch::new(context, &pending) else { return false };
        let displaced = spec.displaced.iter().filter_map(|pod| context.cache.pod(&pod.uid));
        let displaced: Vec<_> = displaced.cloned().collect();

        (spec.from.is_empty() || context.is_better(member, target))
            && search.fits_without(&displaced, target)
            && (!matches!(next, Next::Evict) || search.would_take(target, &displaced))
    }

    /// Whether the hold on the member's current node has failed, and a pending pod of another
    /// scheduler would fit there only once the member has left.
    fn would_lose_place(&self, object: &Move, member: &Arc<PodInfo>) -> bool {
        let context = self.context;
        let from = &object.spec.from;
        let is_unheld =
            matches!(context.holds.state(&member.key, from), Some(HoldState::Failed(_)));
        if !is_unheld || object.status.phase != MovePhase::Evicting {
            return false;
        }

        let view = context.view();
        let Some(node) = view.nodes().find(from) else { return false };
        let Some(framework) = context.framework_of(member) else { return false };
        let after = view.with(Overlay::without([member]));
        let rivals = view.waiting(member).filter(|pod| context.framework_of(pod).is_none());
        let rivals = rivals.filter(|pod| pod.spec.scheduling_gates.is_empty());
        rivals
            .take(RIVALS_MAX)
            .any(|pod| framework.fits(pod, &after, node) && !framework.fits(pod, &view, node))
    }
}
