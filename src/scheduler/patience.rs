//! Carries out what [`crate::waiting`] decides for a member that fits only on unsafe nodes: the
//! timers, the reports and the request for a node.

use std::sync::Arc;

use jiff::Timestamp;

use super::Scheduler;
use super::cycle::Decision;
use super::pending::Phase;
use crate::api::hold::Purpose;
use crate::framework::Framework;
use crate::groups::Membership;
use crate::model::{Instant, Str, later};
use crate::placement::unknown_required_level;
use crate::planted::{Bug, planted};
use crate::plugins::FatalPlaces;
use crate::queue::QueuedPod;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};
use crate::steps::Command;
use crate::waiting::{Delay, Obstacle, Question, Wait};

impl Scheduler {
    /// Returns true if it requeues a member to wait or preempt for a node safer than `decision`.
    pub(super) fn waits_for_better(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        decision: &Decision,
        now: Instant,
    ) -> bool {
        let view = self.cache.snapshot.view();
        let node = view.nodes().find(&decision.node);
        let Some(answer) = node.and_then(|node| self.ask(pod, framework, &view, node)) else {
            self.report_if_unsafe(pod, &decision.node, false, now);
            return false;
        };

        if !self.preempts_for_safety(pod, framework, &answer, now) {
            let Some(wait) = answer.wait else {
                self.report_if_unsafe(pod, &decision.node, answer.is_unsafe, now);
                return false;
            };
            self.wait(pod, framework, answer.plugin, wait, now);
        }
        self.note_decision(pod, &"".into());
        true
    }

    /// If a member would wait for a safer node even with room on `node`, returns the deciding
    /// plugin and the wait. Preempting on `node` would only free room for other pods, repeatedly.
    pub(super) fn wait_despite(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        node: NodeIndex,
    ) -> Option<(Str, Wait)> {
        let answer = self.ask(pod, framework, &self.cache.snapshot.view(), node)?;
        Some((answer.plugin, answer.wait?))
    }

    /// Reports that a member waits for a safer node, requeues it, and asks an autoscaler for one.
    pub(super) fn wait(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        plugin: Str,
        mut wait: Wait,
        now: Instant,
    ) {
        let view = self.cache.snapshot.view();
        let message = format!(
            "waiting until {} for {}, which is safer for its database. To end the wait, {}.",
            wait.record.until,
            wait.room.describe(pod, &view),
            wait.how_to_end(pod, &view),
        );
        let safer = wait.room.all_nodes();
        let mut nodes = framework.safest(pod, &view, &safer);
        let would_wait_at = |nodes: &NodeSet| {
            nodes.iter().next().and_then(|node| self.wait_despite(pod, framework, node)).is_some()
        };
        // Drop the full nodes if the member would refuse them anyway, so no room is made there.
        if would_wait_at(&framework.safest(pod, &view, &wait.room.with(Obstacle::Full))) {
            wait.room.nodes.remove(&Obstacle::Full);
            nodes = framework.safest(pod, &view, &wait.room.all_nodes());
        }

        self.note_refusal(pod, &plugin, &message);
        let ask = self.ask_for_safer_node(pod, &nodes, &wait.room.zones_to_ask, now);
        self.enter(&pod.uid, Phase::Waiting { wait: Box::new(wait.clone()), ask }, now);
        self.give_up_nomination(pod, now);
        self.report_pending(pod, &message, Some(&wait.record), now);
        self.queue.wait_until(&pod.uid, plugin, self.instant_of(wait.next_look), now);
        self.hold_for_start(pod, framework, Some(&safer), now);
        self.hold_for_wait(pod, framework, &wait, now);
        self.hold_for_backlog(pod, framework, now);
    }

    /// Retries the waiting members of a newly bound pod's database: their safe nodes changed.
    pub(super) fn review_waits_beside(&mut self, pod: &PodInfo) {
        let groups = self.cache.snapshot.groups();
        let own = groups.of_known(&pod.uid).iter().filter_map(|member| groups.get(&member.key));
        for uid in own.flat_map(|group| group.waiting.keys()) {
            if self.pending.wait_of(uid).is_some() || self.pending.ask_of(uid).is_some() {
                self.queue.retry(uid);
            }
        }
    }

    /// Asks [`crate::waiting`] whether a pod whose best node is `node` should wait for a safer one.
    pub(super) fn ask(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Option<Delay> {
        let (is_promised, refusal) = self.answer_for(pod);
        let was_promised = self.pending.wait_of(&pod.uid).is_some_and(|wait| wait.record.promised);
        let question = Question {
            framework,
            view,
            domains: &self.domains.domains(view),
            pod,
            old_node: self.holds.node_of(&pod.key, Purpose::Restart),
            is_promised: is_promised || was_promised,
            refusal,
            first_seen: self.time_of(self.queue.get(&pod.uid)?.first_seen),
        };
        let delay = question.decide(node)?;
        if planted(Bug::NeverWait) { None } else { Some(delay) }
    }

    /// Warns at a member's first attempt if its policy requires spreading over a kind of failure
    /// domain (such as racks) that the cluster does not have.
    pub(super) fn report_unknown_level(&mut self, queued: &QueuedPod, now: Instant) {
        let view = &self.cache.snapshot.view();
        let has_policy = |group: &Membership| {
            !group.definition.levels.is_empty() || group.definition.defaults.is_some()
        };
        if queued.attempts <= 1
            && view.snapshot().groups().of_known(&queued.pod.uid).iter().any(has_policy)
            && let Some(text) =
                unknown_required_level(&queued.pod, view, &self.domains.domains(view))
        {
            self.binder.calls.warn(&queued.pod, "UnknownLevel", &text, now);
        }
    }

    /// Warns if, with the pod on `node`, the failure of one domain stops its database. `is_known`
    /// skips the check: the caller knows that `node` is unsafe, because it found a safer place.
    pub(super) fn report_if_unsafe(
        &mut self,
        pod: &PodInfo,
        node: &Str,
        is_known: bool,
        now: Instant,
    ) {
        if !is_known && self.cache.snapshot.groups().of_known(&pod.uid).is_empty() {
            return;
        }
        let view = &self.cache.snapshot.view();
        let domains = self.domains.domains(view);
        let places = FatalPlaces::of(pod, view, &domains);
        if !is_known && !view.nodes().find(node).is_some_and(|node| places.contains(node, view)) {
            return;
        }
        let plan = Command::quorate("plan").namespace(&pod.key.namespace);
        let (_, refusal) = self.answer_for(pod);
        let fatal = places.nodes(view);
        let refusal = refusal.map(|refusal| format!(" {}.", refusal.describe()));
        let refusal: String = refusal.into_iter().chain(self.safer_refusal(pod, &fatal)).collect();
        let text = format!(
            "no safer node takes the pod.{refusal} With the pod on node {node}, the failure of one \
             domain stops its database. If no safer node returns or gets room, add a node. Then \
             see how to move the pod: {plan}"
        );
        self.binder.calls.warn(pod, "PlacedUnsafely", &text, now);
    }

    pub(crate) fn time_of(&self, instant: Instant) -> Timestamp {
        later(self.start_time, instant.since(Instant::default()))
    }

    pub(super) fn instant_of(&self, time: Timestamp) -> Instant {
        Instant::default().plus(time.duration_since(self.start_time).try_into().unwrap_or_default())
    }
}
