//! The kubelets and the kube-scheduler of a [`Site`]. They count only CPU, and share no code with
//! the scheduler.

use std::collections::BTreeMap;
use std::time::Duration;

use super::site::Site;
use crate::api::{self, Change, Object, ObjectChange};
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::Event;

#[derive(Default)]
pub(crate) struct Neighbours {
    /// The pods that are being stopped, each with its uid and the time of its end.
    stopping: BTreeMap<PodKey, (Str, Instant)>,
    stopped: u64,
    nodes: BTreeMap<Str, api::Node>,
}

impl Neighbours {
    pub(crate) fn observe(&mut self, event: &Event) {
        match event {
            Event::Object(ObjectChange::Node(Change::Upsert(node))) => {
                self.nodes.insert(node.metadata.name.clone(), api::Node::clone(node));
            }
            Event::Object(ObjectChange::Node(gone)) => _ = self.nodes.remove(&gone.key().name),
            _ => {}
        }
    }

    /// Pods end after one to four seconds, so the victims of one round do not end together.
    pub(crate) fn stop(&mut self, pod: &api::Pod, now: Instant) {
        let end = now.plus(Duration::from_secs(1 + self.stopped % 4));
        self.stopped += 1;
        self.stopping.insert(pod.key(), (pod.metadata.uid.clone(), end));
    }

    pub(crate) fn next_due(&self) -> Option<Instant> {
        self.stopping.values().map(|(_, end)| *end).min()
    }
}

impl Site {
    /// Deletes a pod of the default namespace, as a user does.
    pub(crate) fn delete(&mut self, name: &str) {
        let mut pod = self.api.pod(&PodKey::new("default", name)).unwrap().clone();
        pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
        self.neighbours.stop(&pod, self.now);
        let event = self.api.update(pod);
        self.see(event);
    }

    /// They act before Quorate does.
    pub(super) fn let_neighbours_act(&mut self) {
        let now = self.now;
        let ended = self.neighbours.stopping.extract_if(.., |_, (_, end)| *end <= now);
        for (key, (uid, _)) in ended.collect::<Vec<_>>() {
            if self.api.pod(&key).is_some_and(|pod| pod.metadata.uid == uid) {
                let event = self.api.delete(&key).unwrap();
                self.see(event);
            }
        }

        let pending = self.api.pods().filter(|pod| is_pending_by_default(pod));
        let pending = pending.filter(|pod| pod.metadata.controller().is_some());
        for mut pod in pending.cloned().collect::<Vec<_>>() {
            if let Some(node) = self.neighbours.nodes.values().find(|node| self.takes(node, &pod)) {
                pod.spec.node_name = node.metadata.name.clone();
                pod.status.conditions.retain(|condition| condition.type_ != "PodScheduled");
            } else if pod.condition("PodScheduled").is_none() {
                pod.status.conditions.push(unschedulable());
            } else {
                continue;
            }
            let event = self.api.update(pod);
            self.see(event);
        }
    }

    /// kube-scheduler respects only the nominations of its own pods.
    fn takes(&self, node: &api::Node, pod: &api::Pod) -> bool {
        let name = &node.metadata.name;
        let counted = self.api.pods().filter(|other| {
            other.spec.node_name == *name
                || (is_pending_by_default(other)
                    && other.status.nominated_node_name == *name
                    && other.priority() >= pod.priority())
        });
        let cpu = |pod: &api::Pod| api::requests::requests(pod).milli_cpu;
        let labels = &node.metadata.labels;

        !node.spec.unschedulable
            && node.spec.taints.is_empty()
            && pod.spec.node_selector.iter().all(|(key, value)| labels.get(key) == Some(value))
            && counted.chain([pod]).map(cpu).sum::<i64>()
                <= node.status.allocatable["cpu"].milli_value()
    }
}

/// What kube-scheduler writes to a pod for which it finds no node.
pub(crate) fn unschedulable() -> api::PodCondition {
    api::PodCondition {
        type_: "PodScheduled".into(),
        status: "False".into(),
        reason: "Unschedulable".into(),
        ..Default::default()
    }
}

fn is_pending_by_default(pod: &api::Pod) -> bool {
    pod.spec.node_name.is_empty() && api::DEFAULT_SCHEDULERS.contains(&&*pod.spec.scheduler_name)
}
