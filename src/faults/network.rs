//! Carries calls to the API server and their answers back, and injects faults on the way.

use std::time::Duration;

use super::admission::{DENIED, TOO_LARGE};
use super::checker::Wanted;
use super::events::Admission;
use super::events::{CallFate, CallInFlight, Who, WorldEvent};
use super::fault::Fault;
use super::history::{StoredObject, Writer};
use super::holds::{PREEMPTS_AGAIN_WITHIN, STOPPED};
use super::pods::OURS;
use super::quiet::EVICTED_AGAIN_WITHIN;
use super::world::{ProcessEnd, World};
use crate::model::PodKey;
use crate::process::{failure_of, may_leave};
use crate::scheduler::{CALL_DEADLINE, Effect, Op, Outcome, Reply};
use crate::sim::rules::{Ruling, key_of};

/// A call can still be carried out for this long after the process that sent it has ended. The
/// connection closes with the process, and the API server finishes a received call within the
/// call's deadline. Evictions are exempt from this limit.
const ORPHAN_MAX: Duration = CALL_DEADLINE;
/// The shortest delay of a call that a fault makes late, in milliseconds.
const LATE_MS_MIN: u64 = 1_000;
/// The longest delay of a late eviction, in milliseconds. It outlasts a process and its lease, to
/// test that the next leader makes such an eviction fail (fences it).
const EVICTION_LATE_MS_MAX: u64 = 60_000;
/// An upper limit for the delay of a duplicate call, or of a call that is carried out after its
/// answer, in milliseconds. `copy_ms_max` is lower in runs with a leader election.
const AGAIN_MS_MAX: u64 = 10_000;
/// Of a thousand processes that are asked to stop during a call, how many lose that
/// call's connection.
const CONNECTION_LOST_PERMILLE: u64 = 500;
/// The possible values of `Retry-After` in a 429 response. None means a missing or invalid header.
const PATIENCE_SECONDS: [Option<u64>; 6] = [None, Some(0), Some(1), Some(3), None, Some(3600)];

impl World<'_> {
    /// Sends a call of a process, unless the deadline for sending it has passed.
    pub(super) fn send(&mut self, who: Who, effect: Effect) {
        let now = self.now;
        let Some(host) = self.host(who) else { return };
        let own = host.clock.read(now);
        if !may_leave(effect.not_after, own) {
            host.answer(own, Reply::new(effect.id, Outcome::NotSent));
            self.checker.stays(who.seat, effect.id);
            return self.turn_by(who.seat, now);
        }
        host.sent(effect.id);
        let give_up = host.clock.when(own.plus(effect.answer_within));
        let post = self.checker.leaves(Wanted { process: who.seat, effect: &effect, now: own });
        self.observer.note_call(who, &effect, &self.history, own);
        self.push(give_up, WorldEvent::GiveUp(who, effect.id));
        self.tell(|| format!("process {} sends {:?}", who.seat, effect.op));
        let Effect { id, op, .. } = effect;
        if let Op::Consult { uid, nodes, .. } = &op {
            return self.consult(who, id, uid, nodes);
        }
        if let Op::PatchCondition { condition, .. } = &op
            && condition.message.contains(STOPPED)
        {
            self.checker.repair.counts.preemptions_stopped += 1;
            self.let_pods_wait(PREEMPTS_AGAIN_WITHIN);
        }
        let admission = Admission::NotAsked;
        let end = self.end_due(who.seat).or_else(|| self.end_during_move(&op));
        let end = end.or_else(|| self.end_before_claim(&op));
        let fate = match end {
            Some(ProcessEnd::AskedToStop) if self.loses_connection() => CallFate::AnsweredEarly,
            _ => CallFate::Answered,
        };
        self.travel(CallInFlight { who, id, op, post, admission, fate });
        match end {
            Some(ProcessEnd::AskedToStop) => self.stop(who.seat),
            Some(ProcessEnd::Killed) => {
                self.inject(Fault::Crash, || format!("process {}", who.seat));
                self.die(who.seat);
            }
            None => {}
        }
    }

    /// Schedules the arrival of a call at the API server. A fault may lose, delay, duplicate or
    /// fail the call.
    fn travel(&mut self, mut call: CallInFlight) {
        let mut at = self.arrival();
        if self.strikes_call(Fault::LostRequest, &call.op) {
            self.inject(Fault::LostRequest, || format!("{:?}", call.op));
            self.checker.arrived(call.post, false);
            return;
        }
        if self.strikes_call(Fault::LateLanding, &call.op) {
            let most =
                if is_eviction(&call.op) { EVICTION_LATE_MS_MAX } else { self.plan.late_ms_max() };
            let late = self.fault_dice(Fault::LateLanding).millis(LATE_MS_MIN, most);
            self.inject(Fault::LateLanding, || format!("{late:?}: {:?}", call.op));
            at = at.plus(late);
        }
        if self.strikes(Fault::Duplicate) {
            let most = self.copy_ms_max();
            let again = self.fault_dice(Fault::Duplicate).millis(0, most);
            self.inject(Fault::Duplicate, || format!("{again:?} later: {:?}", call.op));
            self.checker.copied(call.post);
            let copy = CallInFlight { fate: CallFate::Lost, ..call.clone() };
            self.push(at.plus(again), WorldEvent::Arrive(Box::new(copy)));
        }
        if call.fate == CallFate::Answered {
            call.fate = self.fate(&call.op);
        }
        self.push(at, WorldEvent::Arrive(Box::new(call)));
    }

    /// The longest delay of a duplicate after the original call, or of a call that is carried out
    /// after its answer, in milliseconds.
    fn copy_ms_max(&self) -> u64 {
        (self.plan.late_ms_max() / 2).min(AGAIN_MS_MAX)
    }

    fn fate(&mut self, op: &Op) -> CallFate {
        if self.strikes_call(Fault::LostReply, op) {
            self.inject(Fault::LostReply, || format!("{op:?}"));
            return CallFate::Lost;
        }
        if self.strikes(Fault::Throttled) {
            let dice = self.fault_dice(Fault::Throttled);
            let patience = dice.pick(&PATIENCE_SECONDS).copied().flatten();
            self.inject(Fault::Throttled, || format!("{patience:?}: {op:?}"));
            return CallFate::Refused(429, patience.map(Duration::from_secs));
        }
        for (fault, codes) in
            [(Fault::ServerError, &[500][..]), (Fault::Unavailable, &[503, 504][..])]
        {
            if !self.strikes(fault) {
                continue;
            }
            let dice = self.fault_dice(fault);
            let code = dice.pick(codes).copied().unwrap_or(500);
            let fate = match code {
                // The API server keeps working on a request after it has answered with a timeout.
                504 if dice.permille(500) => CallFate::AnsweredEarly,
                500 | 504 if dice.permille(500) => CallFate::Hidden,
                _ => CallFate::Refused(code, None),
            };
            self.inject(fault, || format!("{code}, {fate:?}: {op:?}"));
            return fate;
        }
        if self.strikes(Fault::CorruptAnswer) {
            self.inject(Fault::CorruptAnswer, || format!("{op:?}"));
            return CallFate::Corrupt;
        }
        CallFate::Answered
    }

    /// Handles a call that arrives at the API server.
    pub(super) fn arrive(&mut self, call: CallInFlight) {
        let end = self.seats[call.who.seat].ends.get(&call.who.incarnation);
        if end.is_some_and(|end| self.now.since(*end) > ORPHAN_MAX) && !is_eviction(&call.op) {
            self.checker.arrived(call.post, false);
            return;
        }
        if let CallFate::Refused(code, retry_after) = call.fate {
            self.checker.arrived(call.post, false);
            self.reply(&call, failure_of(code, retry_after), None);
            return;
        }
        if call.fate == CallFate::AnsweredEarly {
            self.hide(&call);
            let most = self.copy_ms_max();
            let later = self.fault_dice(Fault::Unavailable).millis(0, most);
            let call = CallInFlight { fate: CallFate::Lost, ..call };
            return self.push(self.now.plus(later), WorldEvent::Arrive(Box::new(call)));
        }
        if let Op::Write { write } = &call.op {
            return self.arrive_at_storage(&call, write);
        }
        match key_of(&call.op).cloned() {
            Some(key) => self.arrive_at_pod(&call, key),
            None => self.arrive_without_pod(&call),
        }
    }

    /// Carries out a call about a pod, and answers it.
    fn arrive_at_pod(&mut self, call: &CallInFlight, key: PodKey) {
        if self.is_kept_by_webhook(call, &key) {
            return;
        }
        match call.op {
            Op::Bind { .. } | Op::Fence { .. } => self.interfere(&key),
            Op::MarkVictim { .. } => self.bind_preemptor(&key),
            _ => {}
        }
        let ruling = self.judge(&call.op, &key);
        let landed = matches!(ruling, Ruling::Changed(_));
        let outcome = match ruling {
            Ruling::Refused(code) => {
                if code == TOO_LARGE || self.binds_in_deleted_namespace(&call.op) {
                    // The API server will refuse every duplicate of this call too.
                    self.checker.denied(call.post);
                }
                Outcome::Refused { code, retry_after: None }
            }
            Ruling::Unchanged => Outcome::Applied(None),
            Ruling::Changed(pod) => {
                let object = StoredObject::Pod(std::sync::Arc::new(*pod));
                self.write(Writer::Quorate(call.who.seat), object, call.post);
                Outcome::Applied(None)
            }
            Ruling::Deleted if is_eviction(&call.op) && !self.take_from_budget(&key) => {
                Outcome::Refused { code: 429, retry_after: None }
            }
            Ruling::Deleted => {
                self.checker.removes(&call.op, &key, &self.history);
                if is_eviction(&call.op) {
                    self.check_nodes_alive(&key);
                }
                if !is_eviction(&call.op) {
                    let host = self.seats[call.who.seat].host.as_ref();
                    let own = host.map_or(self.now, |host| host.clock.read(self.now));
                    self.checker.preempted(call.who.seat, &key, &self.history, own);
                }
                self.mark_deleted(&key);
                Outcome::Applied(None)
            }
        };
        self.checker.arrived(call.post, landed && matches!(call.op, Op::Bind { .. }));
        // The API server answers a binding or an eviction with a Status, not with the pod.
        let has_pod = !matches!(call.op, Op::Bind { .. }) && !is_eviction(&call.op);
        let told = outcome == Outcome::Applied(None) && has_pod;
        let pod = if told { self.pod(&key).cloned() } else { None };
        match call.fate {
            CallFate::Lost => {}
            CallFate::Hidden => self.hide(call),
            CallFate::Corrupt => self.reply(call, outcome, None),
            _ => {
                let version = pod.as_ref().map(|pod| pod.metadata.resource_version.clone());
                let outcome = match outcome {
                    Outcome::Applied(_) => Outcome::Applied(version),
                    other => other,
                };
                self.reply(call, outcome, pod.map(Box::new));
            }
        }
    }

    /// Answers a call with the status 500, which hides whether the call was carried out.
    pub(super) fn hide(&mut self, call: &CallInFlight) {
        self.reply(call, failure_of(500, None), None);
    }

    pub(super) fn reply(
        &mut self,
        call: &CallInFlight,
        outcome: Outcome,
        pod: Option<Box<crate::api::Pod>>,
    ) {
        let at = self.arrival();
        self.tell(|| format!("answers {:?} to {:?}", outcome, call.op));
        let evicts = matches!(call.op, Op::MarkVictim { .. } | Op::DeletePod { .. });
        if evicts && matches!(outcome, Outcome::Refused { code: DENIED, .. }) {
            self.let_pods_wait(EVICTED_AGAIN_WITHIN);
        }
        let reply = Box::new(Reply { pod, ..Reply::new(call.id, outcome) });
        let bind = matches!(call.op, Op::Bind { .. });
        self.push(at, WorldEvent::Answer(call.who, reply, bind));
    }

    /// Delivers an answer or a timeout to the process that sent the call, if that process still
    /// waits for it. `bind` says whether this is the API server's answer to a binding.
    pub(super) fn answer(&mut self, who: Who, reply: Reply, bind: bool) {
        let now = self.now;
        let Some(host) = self.host(who) else { return };
        let own = host.clock.read(now);
        if !host.answer(own, reply.clone()) {
            return;
        }
        self.observer.note_reply(who, &reply, own);
        if let Some(extender) = &mut self.extender {
            extender.note_reply(who, &reply);
        }
        if let Some(mirror) = self.checker.mirrors.get_mut(&who.seat) {
            reply.pod.iter().for_each(|pod| mirror.answered(pod));
            mirror.confirms(&reply, &self.history);
        }
        if bind {
            self.checker.answered(who.seat, own, &reply);
        }
        self.turn_by(who.seat, now);
    }

    /// Sometimes changes, deletes or binds a pending pod just before a call about that pod arrives.
    fn interfere(&mut self, key: &PodKey) {
        if self.pod(key).is_none_or(|pod| !pod.spec.node_name.is_empty()) {
            return;
        }
        if self.strikes(Fault::Gone) {
            self.inject(Fault::Gone, || key.to_string());
            self.remove(crate::api::Kind::Pod, key);
            return;
        }
        if self.strikes(Fault::Conflict) {
            let way = self.fault_dice(Fault::Conflict).range(0, 4);
            self.inject(Fault::Conflict, || format!("{key}, way {way}"));
            match way {
                0 => self.relabel(key),
                1 => self.recreate(key, false),
                2 => self.recreate(key, true),
                3 => self.mark_deleted(key),
                _ => self.bind_elsewhere(key),
            }
        }
    }

    /// Sometimes lets somebody else bind the preempting pod, just before the first call about its
    /// victim arrives.
    fn bind_preemptor(&mut self, victim: &PodKey) {
        let node = self.pod(victim).map(|pod| pod.spec.node_name.clone());
        let Some(node) = node.filter(|node| !node.is_empty()) else { return };
        let mut waiting = self.history.pods.iter().filter(|(_, pod)| {
            let is_ours = &*pod.spec.scheduler_name == OURS;
            is_ours && pod.status.nominated_node_name == node && pod.spec.node_name.is_empty()
        });
        let may = !self.healed && self.plan.faults.contains(Fault::Conflict);
        if may
            && let Some(key) = waiting.next().map(|(key, _)| key.clone())
            && self.dice.evictions.permille(self.plan.permille)
        {
            self.inject(Fault::Conflict, || format!("{key} is bound while {victim} is evicted"));
            self.bind_elsewhere(&key);
        }
    }

    /// Counts one more sent call of a process that is planned to end after a number of calls.
    /// Returns how the process ends if this was its last call, and None otherwise.
    fn end_due(&mut self, seat: usize) -> Option<ProcessEnd> {
        let ends_after = &mut self.seats.get_mut(seat)?.ends_after;
        let (left, end) = ends_after.as_mut()?;
        *left = left.saturating_sub(1);
        let end = *end;
        ends_after.take_if(|(left, _)| *left == 0).map(|_| end)
    }

    /// Decides at random whether a process that is asked to stop also loses the connection of its
    /// current call. That happens if a node shuts down with the proxy or the API server on it. The
    /// call is still carried out.
    fn loses_connection(&mut self) -> bool {
        self.fault_dice(Fault::Crash).permille(CONNECTION_LOST_PERMILLE)
    }
}

fn is_eviction(op: &Op) -> bool {
    matches!(op, Op::Evict { .. })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::api;
    use crate::config::resolve;
    use crate::faults::fault::FaultSet;
    use crate::faults::plan::{RunPlan, Scope};
    use crate::faults::world::Setup;
    use crate::model::Instant;
    use crate::plugins::registry;
    use crate::testing::{node, pod};

    #[test]
    fn no_copy_of_a_binding_takes_room_once_a_deleted_namespace_has_refused_it() {
        let registry = registry();
        let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
        let setup = Setup { configuration: &configuration, registry: &registry };
        let mut plan = RunPlan::new(0, &Scope { faults: FaultSet::NONE, ..Scope::default() });
        plan.faults = "duplicate".parse().unwrap();
        plan.permille = 1_000;
        plan.seats = 1;
        let mut world = World::new(setup, plan, false).unwrap();

        let mut namespace = api::Namespace::default();
        namespace.metadata.name = "deleted".into();
        namespace.metadata.deletion_timestamp = world.timestamp();
        world.write(Writer::Other, StoredObject::Namespace(Arc::new(namespace)), None);
        let pool = &[("pool", "own")];
        let only = node("only").labels(pool).allocatable(&[("pods", "1")]).build();
        world.write(Writer::Other, StoredObject::Node(Arc::new(only)), None);
        for (name, namespace, priority) in [("first", "deleted", 1), ("second", "default", 0)] {
            let pod = pod(name).uid(name).scheduler_name(OURS).node_selector(pool);
            let mut pod = pod.priority(priority).build();
            pod.metadata.namespace = namespace.into();
            world.write(Writer::Other, StoredObject::Pod(Arc::new(pod)), None);
        }

        world.run_until(Instant(0).plus(Duration::from_secs(20))).unwrap();
        assert_eq!(world.checker.broken, None);
        let node_of = |key| &*world.pod(&key).unwrap().spec.node_name;
        assert_eq!(node_of(PodKey::new("deleted", "first")), "");
        assert_eq!(node_of(PodKey::new("default", "second")), "only");
    }
}
