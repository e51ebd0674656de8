//! Carries out what [`crate::waiting`] decides for a member that fits only on unsafe nodes: the
//! preemption, the timers, the reports and the request for a node.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::Scheduler;
use super::cycle::Decision;
use super::placeholders::NodeRequest;
use crate::api::wait::WaitRecord;
use crate::framework::Framework;
use crate::metrics;
use crate::model::{Instant, Str, later};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};
use crate::steps::Command;
use crate::waiting::{Delay, LONG_WAIT, Obstacle, Question, Wait, how_to_end, required_room};

/// A member asks for a node after this time, because preemption and repair search for room first.
const ASKS_AFTER: Duration = Duration::from_secs(10);
/// From this age on, a wait counts in the metric behind the alert QuorateMembersWaiting.
const REPORTED_AFTER: Duration = Duration::from_secs(5 * 60);

/// The latest answers for pending members, by uid. Each attempt replaces them.
#[derive(Debug, Default)]
pub(super) struct Patience {
    waits: BTreeMap<Str, Wait>,
    /// Each request comes with the time from which it gets a placeholder.
    requests: BTreeMap<Str, (Instant, NodeRequest)>,
}

impl Patience {
    pub(super) fn wait_of(&self, uid: &str) -> Option<&Wait> {
        self.waits.get(uid)
    }

    pub(super) fn asks_for_node(&self, uid: &str) -> bool {
        self.requests.contains_key(uid)
    }

    /// Whether the promise of a node could still prolong the wait of a member.
    pub(super) fn lacks_promise(&self, uid: &str) -> bool {
        let record = self.waits.get(uid).map(|wait| &wait.record);
        record.is_some_and(|wait| !wait.promised && wait.until < later(wait.since, LONG_WAIT))
    }

    /// The next attempt stores the promise in the pod.
    pub(super) fn note_promise(&mut self, uid: &Str) {
        self.waits.entry(uid.clone()).and_modify(|wait| wait.record.promised = true);
    }

    /// A pod has a node, fits nowhere, or is gone.
    pub(super) fn forget(&mut self, uid: &str) {
        self.waits.remove(uid);
        self.requests.remove(uid);
    }

    /// When another member starts to ask for a node.
    pub(super) fn next_request(&self, now: Instant) -> Option<Instant> {
        self.requests.values().map(|(from, _)| *from).filter(|from| now < *from).min()
    }

    pub(super) fn report(&self, time: Timestamp) {
        let is_long = |wait: &&Wait| later(wait.record.since, REPORTED_AFTER) <= time;
        metrics::members_waiting_long(self.waits.values().filter(is_long).count());
    }
}

impl Scheduler {
    /// Whether the pod is held back from its node. It then has been put back into the queue.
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
            return false;
        };

        if self.preempts_for_safety(pod, framework, &answer, now) {
            self.patience.requests.remove(&pod.uid);
            self.review_placeholders(now);
        } else if let Some(wait) = answer.wait {
            self.wait(pod, framework, (answer.plugin, wait), now);
        } else {
            if answer.is_unsafe {
                self.report_unsafe(pod, &decision.node, now);
            }
            return false;
        }
        self.note_decision(pod, &"".into());
        true
    }

    /// The wait that a member would go on with even if this node had room, and its plugin. To evict
    /// pods there would only let others take their place, again and again.
    pub(super) fn wait_despite(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        node: NodeIndex,
    ) -> Option<(Str, Wait)> {
        let answer = self.ask(pod, framework, &self.cache.snapshot.view(), node)?;
        Some((answer.plugin, answer.wait?))
    }

    /// Reports a wait, puts the member back into the queue, and asks for a node.
    pub(super) fn wait(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        (plugin, mut wait): (Str, Wait),
        now: Instant,
    ) {
        let view = self.cache.snapshot.view();
        let message = format!(
            "waiting until {} for {}, which is safer for its database. To end the wait, {}.",
            wait.record.until,
            wait.room.describe(&view),
            how_to_end(pod, &view),
        );
        let safer = wait.room.all_nodes();
        let mut nodes = framework.safest(pod, &view, &safer);
        let would_wait_at = |nodes: &NodeSet| {
            nodes.iter().next().and_then(|node| self.wait_despite(pod, framework, node)).is_some()
        };
        // Neither repair nor an autoscaler is to make room that the member would not take.
        if would_wait_at(&framework.safest(pod, &view, &wait.room.with(Obstacle::Full))) {
            wait.room.nodes.remove(&Obstacle::Full);
            nodes = framework.safest(pod, &view, &wait.room.all_nodes());
        }

        self.note_refusal(pod, &plugin, &message);
        self.give_up_nomination(pod, now);
        self.binder.calls.report_wait(pod, &message, Some(&wait.record), now);
        self.queue.wait_until(&pod.uid, plugin, self.instant_of(wait.next_look), now);
        self.ask_for_node(pod, (&nodes, &wait.room.zones), now);
        self.hold_for_start(pod, framework, Some(&safer), now);
        self.hold_for_wait(pod, framework, &wait, now);
        self.patience.waits.insert(pod.uid.clone(), wait);
    }

    /// Asks for a node if a `Required` level keeps a member pending.
    pub(super) fn ask_for_required_node(&mut self, pod: &Arc<PodInfo>, now: Instant) {
        let room = required_room(pod, &self.cache.snapshot.view(), &self.domains);
        if let Some((nodes, zones)) = room {
            self.ask_for_node(pod, (&nodes, &zones), now);
        }
    }

    /// The nodes that pending members ask for now.
    pub(super) fn requests_of_waits(&self, now: Instant) -> impl Iterator<Item = NodeRequest> {
        let due = self.patience.requests.values().filter(move |(from, _)| *from <= now);
        due.map(|(_, request)| request.clone()).filter(|request| {
            self.cache.pod(&request.member.uid).is_some_and(|pod| {
                self.cache.nominated_node(pod).is_empty() && !self.is_getting_room(pod)
            })
        })
    }

    /// A member has a node, which changes the safe places of the others.
    pub(super) fn review_waits_beside(&mut self, pod: &PodInfo) {
        let groups = self.cache.snapshot.groups();
        let own = groups.of_known(&pod.uid).iter().filter_map(|member| groups.get(&member.key));
        for uid in own.flat_map(|group| group.waiting.keys()) {
            if self.patience.waits.contains_key(uid) || self.patience.asks_for_node(uid) {
                self.queue.retry(uid);
            }
        }
    }

    /// The rule's answer for a pod whose best node is `node`.
    pub(super) fn ask(
        &self,
        pod: &PodInfo,
        framework: &Framework,
        view: &View<'_>,
        node: NodeIndex,
    ) -> Option<Delay> {
        let question = Question {
            framework,
            view,
            domains: &self.domains.domains(view),
            pod,
            old_node: self.holds.old_node_of(&pod.key),
            is_promised: self.patience.wait_of(&pod.uid).is_some_and(|wait| wait.record.promised),
            first_seen: self.time_of(self.queue.get(&pod.uid)?.first_seen),
        };
        question.decide(node)
    }

    pub(super) fn report_unsafe(&mut self, pod: &PodInfo, node: &Str, now: Instant) {
        let plan = Command::quorate("plan").namespace(&pod.key.namespace);
        let text = format!(
            "no safer node takes the pod. With the pod on node {node}, the failure of one domain \
             stops its database. When there is room, see how to move it: {plan}"
        );
        self.binder.calls.record(pod, "Warning", "PlacedUnsafely", "Scheduling", &text, now);
    }

    pub(crate) fn time_of(&self, instant: Instant) -> Timestamp {
        later(self.start_time, instant.since(Instant::default()))
    }

    fn instant_of(&self, time: Timestamp) -> Instant {
        Instant::default().plus(time.duration_since(self.start_time).try_into().unwrap_or_default())
    }

    /// Whether pods are leaving a safer node for the member.
    fn preempts_for_safety(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        answer: &Delay,
        now: Instant,
    ) -> bool {
        let Delay { plugin, preempts_on, preempts_until: until, .. } = answer;
        let message = format!(
            "waiting until {until} for preempted pods to leave a node that is safer for its \
             database."
        );
        let record =
            answer.wait.as_ref().map(|wait| WaitRecord { until: *until, ..wait.record.clone() });
        let report = (plugin, &*message, record.as_ref());
        if !self.preempt_among(pod, framework, preempts_on, report, now) {
            return false;
        }

        self.note_refusal(pod, plugin, &message);
        let next_look = answer.wait.as_ref().map_or(*until, |wait| wait.next_look);
        self.queue.retry_at(&pod.uid, self.instant_of(next_look));
        match &answer.wait {
            Some(wait) => _ = self.patience.waits.insert(pod.uid.clone(), wait.clone()),
            None => _ = self.patience.waits.remove(&pod.uid),
        }
        true
    }

    fn ask_for_node(&mut self, pod: &Arc<PodInfo>, places: (&NodeSet, &[Str]), now: Instant) {
        let view = self.cache.snapshot.view();
        let request = NodeRequest::new(pod, places, &view, &self.domains.domains(&view));
        let request = request.filter(|_| self.asks_nodes_for(pod));
        let from = self.queue.get(&pod.uid).map(|queued| queued.first_seen.plus(ASKS_AFTER));
        match from.zip(request) {
            Some(request) => _ = self.patience.requests.insert(pod.uid.clone(), request),
            None => _ = self.patience.requests.remove(&pod.uid),
        }
        self.review_placeholders(now);
    }
}
