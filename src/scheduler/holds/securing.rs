//! Protects a pod's room on its node from other schedulers, before its binding writes anything.
//!
//! kube-scheduler does not see Quorate's decisions. So Quorate creates a *hold*: a gated pod with a
//! nominated node, for which kube-scheduler leaves room. A *rival* is a pending pod of another
//! scheduler that could take this room.
//!
//! A new volume ties its member to a node or a zone for good. If kube-scheduler fills the node
//! while the volume is created, the member is stranded. A hold alone does not prevent that:
//! kube-scheduler may have chosen the node for other pods just before it saw the hold.
//!
//! ```text
//!  decided ─▶ in line ─▶ hold ordered ─▶ the watch shows it ─▶ bindings arrive ─▶ room checked
//! ```
//!
//! kube-scheduler and Quorate see pod changes in the same order. So when Quorate's watch reports
//! the hold, Quorate knows every pod that kube-scheduler could have placed before seeing the hold.
//! If the node has room for all of those pods, there is nothing to wait for.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use super::hold::Hold;
use super::line::Place;
use super::{AT_LIMIT, HoldState};
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::is_default_scheduler;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::scheduler::Scheduler;
use crate::scheduler::cycle::Decision;
use crate::scheduler::pending::Phase;
use crate::scheduler::rivals::Rival;
use crate::snapshot::PodInfo;

/// How long Quorate delays a binding, so that kube-scheduler's bindings in flight reach the watch.
/// kube-scheduler delays pods with new volumes as much: it checks their claims once a second.
const ARRIVES_WITHIN: Duration = Duration::from_secs(1);
/// The longest wait for kube-scheduler's bindings. In a burst, it decides faster than its limit of
/// 50 calls a second lets it bind. 30 seconds cover a backlog of 1,500 pods.
const BACKLOG_MAX: Duration = Duration::from_secs(30);
/// How long a pod without a new volume waits for its hold: 2 calls, each with 10 s for a webhook.
const OVERDUE_AFTER: Duration = Duration::from_secs(20);
/// How often to recheck pods queued for a hold when no event occurs: the limit on holds being
/// created also eases as time passes. A second adds no more delay than `ARRIVES_WITHIN` does.
const LINE_PAUSE: Duration = Duration::from_secs(1);

/// The progress of a pod that waits for its room to be protected before its binding begins.
#[derive(Debug)]
pub(in crate::scheduler) enum Stage {
    /// The pod has no hold yet.
    InLine(Place),
    /// The pod's hold is requested. The value is None until the hold has taken effect or failed.
    Held(Option<Arrivals>),
}

/// The wait for bindings that other schedulers had decided before a hold took effect.
#[derive(Clone, Copy, Debug)]
pub(in crate::scheduler) struct Arrivals {
    since: Instant,
    until: Instant,
}

impl Scheduler {
    /// Whether a pod needs a hold before its binding begins. If holds are enabled, it does when it
    /// or a pod beside it gets a new volume, or when a rival could take its room.
    pub(in crate::scheduler) fn must_secure(&self, pod: &PodInfo, decision: &Decision) -> bool {
        if self.holds.settings.is_none() || planted(Bug::ClaimBeforeHold) {
            return false;
        }
        let secures_node =
            |hold: &Hold| hold.properties().secures_whole_node && hold.room.node == decision.node;
        !decision.claims.is_empty()
            || self.holds.table.values().any(secures_node)
            || !self.rivals_of(pod, &decision.node).is_empty()
    }

    /// Reuses the pod's hold on its chosen node, or puts the pod in line for a new hold.
    pub(in crate::scheduler) fn begin_securing(&mut self, pod: &PodInfo, now: Instant) {
        // A member that restarts or has preempted has its hold already, and does not queue.
        match self.hold_of_binding(&pod.uid) {
            Some(_) => self.hold_for_binding(&pod.uid, now),
            None => {
                let place = self.holds.line.join(pod);
                self.enter(&pod.uid, Phase::Securing(Stage::InLine(place)), now);
            }
        }
    }

    /// Notes that another scheduler has bound a pod that was pending since `first_seen`. More such
    /// bindings can follow, so each wait for them that began at or after that time is extended.
    pub(in crate::scheduler) fn note_arrival(&mut self, first_seen: Instant, now: Instant) {
        let until = now.plus(self.arrives_within(now));
        for (uid, wait) in self.pending.held().collect::<Vec<_>>() {
            if let Some(wait) = wait.filter(|wait| first_seen <= wait.since) {
                let stage = Stage::Held(Some(Arrivals { until, ..wait }));
                self.enter(&uid, Phase::Securing(stage), now);
            }
        }
    }

    /// How long a binding of another scheduler can be in flight. If Quorate's own calls are slow,
    /// so are that scheduler's. The factor allows for calls that take longer than others.
    fn arrives_within(&self, now: Instant) -> Duration {
        ARRIVES_WITHIN.max(2 * self.keeper.latency(now))
    }

    /// Checks the unstarted bindings to a node again after another scheduler has bound a pod there.
    /// Pods without a hold give up first, then those of low priority, and then those with the
    /// youngest hold. Otherwise, they could keep out a member for which the room was held.
    pub(in crate::scheduler) fn recheck_unsecured(&mut self, node: &Str, now: Instant) {
        let unstarted = self.binder.unstarted_on(node).map(|binding| {
            let pod = &binding.pod;
            let hold = self.holds.get(&pod.key, node);
            let age = hold.and_then(|hold| hold.kept_since).map(|since| now.since(since));
            (hold.is_some(), pod.template.priority, age, pod.uid.clone())
        });
        for (has_hold, _, _, uid) in unstarted.collect::<BTreeSet<_>>() {
            if has_hold {
                // Free the room of members that wait for a safer node, and of pods that have just
                // given up, so that they cannot displace this pod.
                for hold in self.holds.table.values_mut() {
                    if hold.properties().yields_to_bindings && hold.room.node == *node {
                        hold.uncount(&mut self.cache.snapshot);
                    }
                }
            }
            let update = self.binder.recheck(&uid, &self.cache, now);
            self.apply(update, now);
        }
    }

    /// Gives holds to the pods in line, as far as the limits allow.
    pub(in crate::scheduler) fn hold_for_bindings(&mut self, now: Instant) {
        let mut last = None;
        let mut turns = None;
        while let Some(place) = self.holds.line.next_after(last) {
            let turns =
                turns.get_or_insert_with(|| self.holds.turns(&self.cache, &self.pending, now));
            if self.holds.has_slot(&place.namespace) && turns.take(&place.namespace) {
                self.hold_for_binding(&place.uid, now);
            }
            last = Some(place);
        }
    }

    /// Begins binding pods whose hold is overdue, unless they need a new volume. At worst, a
    /// kubelet rejects such a pod, and its controller tries again. Returns whether any pod, overdue
    /// or not, was in the phase `Securing`.
    pub(in crate::scheduler) fn skip_late_holds(&mut self, now: Instant) -> bool {
        let pods = self.pending.phases().filter(|(_, phase)| matches!(phase, Phase::Securing(_)));
        let uids: Vec<Str> = pods.map(|(uid, _)| uid.clone()).collect();
        for uid in &uids {
            let is_slow =
                |hold: &Hold| hold.state == HoldState::Pending && !self.is_unwatched(hold);
            let record = self.pending.records.get(uid);
            if record.is_some_and(|record| now.since(record.since) >= OVERDUE_AFTER)
                && !self.binder.orders_volume(uid)
                && self.hold_of_binding(uid).is_none_or(is_slow)
            {
                self.begin_binding(uid, now);
            }
        }
        !uids.is_empty()
    }

    /// Why a pod is still in the phase `Securing`, as text for its event.
    pub(in crate::scheduler) fn why_unsecured(&self, pod: &PodInfo) -> &'static str {
        match self.hold_of_binding(&pod.uid) {
            Some(hold) if self.is_settled(hold) => "bindings of other schedulers may still arrive",
            Some(_) => "the API server has not confirmed the hold",
            None if self.holds.has_slot(&pod.key.namespace) => "other pods get theirs first",
            None => AT_LIMIT,
        }
    }

    /// Starts each binding whose room is now safe from other schedulers. Each rechecks its node.
    pub(in crate::scheduler) fn release_bindings(&mut self, now: Instant) {
        for (uid, earlier) in self.pending.held().collect::<Vec<_>>() {
            match self.next_stage(&uid, earlier, now) {
                Some(stage) => self.enter(&uid, Phase::Securing(stage), now),
                None => self.begin_binding(&uid, now),
            }
        }
    }

    /// The next stage of a pod whose hold is requested. None if its binding can begin.
    fn next_stage(&mut self, uid: &str, earlier: Option<Arrivals>, now: Instant) -> Option<Stage> {
        let binding = self.binder.securing(uid)?;
        let hold = match self.hold_of_binding(uid) {
            Some(hold) if self.is_settled(hold) => hold,
            Some(_) => return Some(Stage::Held(None)),
            None => return Some(Stage::InLine(self.holds.line.join(&binding.pod))),
        };

        // An old hold does not shorten the wait before a new volume, or for a rival that ignores
        // it: the node may have just opened, and the kubelet would reject one of the two pods.
        let rivals = || self.rivals_of(&binding.pod, &binding.node);
        let is_outranked = || rivals().iter().any(|it| it.outranks(&binding.pod));
        let starts_now = earlier.is_none() && (!binding.claims.is_empty() || is_outranked());
        let since = hold.kept_since.max(earlier.map(|wait| wait.since));
        let since = if starts_now { now } else { since.unwrap_or(now) };
        let first = Arrivals { since, until: since.plus(self.arrives_within(now)) };
        let mut wait = earlier.filter(|wait| wait.since == since).unwrap_or(first);
        if earlier.is_none() || wait.end() <= now {
            let rivals = rivals();
            if wait.end() <= now && rivals.iter().any(|it| wait.expects(it, &binding.pod, now)) {
                wait.until = now.plus(ARRIVES_WITHIN);
            }
            if rivals.is_empty() || (wait.end() <= now && self.has_seen(uid, wait)) {
                return None;
            }
        }
        Some(Stage::Held(Some(wait)))
    }

    /// Lets a binding begin, unless extenders must first confirm its node.
    pub(in crate::scheduler) fn begin_binding(&mut self, uid: &Str, now: Instant) {
        if !self.asks_again(uid, now) {
            self.enter(uid, Phase::Binding, now);
            self.binder.begin(uid, now);
        }
    }

    /// When the next binding can begin, if nothing happens before.
    pub(in crate::scheduler) fn next_release(&self, now: Instant) -> Option<Instant> {
        let due = self.pending.held().filter_map(|(uid, wait)| match wait {
            Some(wait) => Some(wait.end()).filter(|end| now < *end),
            None => self.hold_of_binding(&uid).filter(|hold| self.is_settled(hold)).map(|_| now),
        });
        due.chain(self.holds.line.next_after(None).map(|_| now.plus(LINE_PAUSE))).min()
    }

    /// Whether the pod watch has caught up with the end of `wait`. A silent watch might be lagging,
    /// so the proof is an event for a later write to the hold pod. True if no hold pod is in place.
    fn has_seen(&mut self, uid: &str, wait: Arrivals) -> bool {
        let hold = self.hold_of_binding(uid);
        let hold = hold.filter(|hold| matches!(hold.state, HoldState::Set { .. }));
        let Some(pod) = hold.and_then(|hold| self.holds.pod_of(hold)) else { return true };
        self.keeper.is_watched_past(&pod, wait.end())
    }

    /// Whether the outcome of a hold is known: it has taken effect, or it has failed for good.
    fn is_settled(&self, hold: &Hold) -> bool {
        match hold.state {
            HoldState::Pending => false,
            HoldState::Set { .. } => {
                let is_early =
                    hold.properties().secures_whole_node && self.binds_unseen(&hold.room.node);
                hold.kept_since.is_some() && !is_early
            }
            // A refused hold with the raised priority is tried again with the member's priority.
            HoldState::Failed(_) => !hold.is_raised() && !self.is_unwatched(hold),
        }
    }

    /// Whether the watch has yet to report a confirmed write to the hold's pod. A watch that lags
    /// like this would also miss pods that take the room.
    fn is_unwatched(&self, hold: &Hold) -> bool {
        self.holds.pod_of(hold).is_some_and(|pod| self.keeper.is_ahead_of_watch(&pod))
    }

    fn hold_for_binding(&mut self, uid: &Str, now: Instant) {
        let Some(binding) = self.binder.securing(uid) else { return };
        if self.cache.snapshot.node(&binding.node).is_none() {
            // The node is deleted. Begin the binding, so that its own node check cancels it.
            return self.begin_binding(uid, now);
        }

        let pod = Arc::clone(&binding.pod);
        let purpose = if binding.claims.is_empty() { Purpose::Binding } else { Purpose::Volume };
        // An existing hold keeps its purpose, unless it can become one for a volume: only that kind
        // can get a higher priority.
        let room = match self.hold_of_binding(uid) {
            Some(old) if purpose == Purpose::Binding || !old.properties().is_for_pending => {
                old.room.clone()
            }
            _ => HeldRoom::for_pending(&pod.key, &binding.node, purpose),
        };
        self.keep_room(room, &pod, now);
        self.enter(uid, Phase::Securing(Stage::Held(None)), now);
    }

    /// The hold for a pod on its chosen node, while its binding waits to begin. If the controller
    /// gives replacement pods new names, the hold can be stored under the previous pod's name.
    fn hold_of_binding(&self, uid: &str) -> Option<&Hold> {
        let binding = self.binder.securing(uid)?;
        let key = &binding.pod.key;
        self.holds.get(key, &binding.node).or_else(|| {
            let mut holds = self.holds.of_namespace(&key.namespace);
            holds.find(|hold| hold.room.node == binding.node && hold.heir_name == *key)
        })
    }

    fn rivals_of(&self, pod: &PodInfo, node: &str) -> Vec<&Rival> {
        let view = self.cache.snapshot.view();
        let node = view.nodes().find_present(node);
        node.map(|node| self.rivals.contesting(pod, node, &view)).unwrap_or_default()
    }
}

impl Arrivals {
    /// Whether kube-scheduler may still bind `rival` despite the hold for `pod`: it outranks that
    /// pod or came before this wait, is younger than `BACKLOG_MAX`, and is not unschedulable.
    fn expects(&self, rival: &Rival, pod: &PodInfo, now: Instant) -> bool {
        is_default_scheduler(&rival.pod.template.scheduler_name)
            && rival.pod.unscheduled.is_none()
            && (rival.outranks(pod) || rival.first_seen <= self.since)
            && now < rival.first_seen.plus(BACKLOG_MAX)
    }

    fn end(&self) -> Instant {
        self.until.min(self.since.plus(BACKLOG_MAX))
    }
}
