//! Nodes that lose power and return, and the node controller that reacts to it.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::kubelet::{is_terminating, timestamp};
use super::{PodId, Timer, World};
use crate::api::{self, NodeCondition, Objects};
use crate::model::{Instant, NO_EXECUTE, NO_SCHEDULE, Str, Taint};
use crate::placement::HOST;
use crate::scheduler::Event;
use crate::sim::controllers::set_ready;
use crate::sim::timeline::script::Scripted;
use crate::snapshot::NodeInfo;

/// `--node-monitor-grace-period` of kube-controller-manager.
const GRACE_PERIOD: Duration = Duration::from_secs(50);
/// How long pods tolerate an unreachable node by default.
const TOLERATION: Duration = Duration::from_secs(300);
const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// A machine.
pub(super) struct Host {
    /// Its node while nothing happens to it.
    pub node: api::Node,
    /// How many outages and reboots keep it off.
    outages: u32,
    /// It is not ready at the start, and stays so.
    is_broken: bool,
    /// When the node controller noticed that it is off.
    pub missed_at: Option<Instant>,
    pub boots: u32,
}

impl Host {
    pub(crate) fn all(cluster: &Objects) -> BTreeMap<Str, Self> {
        let hosts = cluster.nodes.iter().map(|node| Self::new(node.clone()));
        hosts.map(|host| (host.node.metadata.name.clone(), host)).collect()
    }

    pub(crate) fn new(node: api::Node) -> Self {
        let is_broken = NodeInfo::new(&node).is_not_ready();
        Self { node, outages: 0, is_broken, missed_at: None, boots: 0 }
    }

    pub(crate) fn is_up(&self) -> bool {
        self.outages == 0 && !self.is_broken
    }
}

impl World<'_> {
    pub(super) fn start_outage(&mut self, level: &str, domain: &Str, duration: Duration) {
        let successor = self.node_for(domain);
        let domain = if level == HOST { &successor } else { domain };
        let hosts = self.hosts.iter();
        let hit = hosts.filter(|(_, host)| host.node.metadata.labels.get(level) == Some(domain));
        let nodes: Vec<Str> = hit.map(|(name, _)| name.clone()).collect();
        self.power_off(&nodes);
        self.after(duration, Timer::OutageEnded(nodes));
    }

    /// Whether no outage covers the place of a new node.
    pub(super) fn has_power(&self, node: &api::Node) -> bool {
        !self.script.events.iter().any(|(at, event)| {
            let Scripted::Outage { level, domain, duration } = event else { return false };
            (*at..at.plus(*duration)).contains(&self.now)
                && node.metadata.labels.get(level) == Some(domain)
        })
    }

    pub(super) fn power_off(&mut self, nodes: &[Str]) {
        for node in nodes {
            let Some(host) = self.hosts.get_mut(node) else { continue };
            host.outages += 1;
            let timer = Timer::NodeMissed { node: node.clone(), boots: host.boots };
            self.after(GRACE_PERIOD, timer);
        }
        self.review_members(nodes);
    }

    pub(super) fn power_on(&mut self, nodes: &[Str]) {
        for node in nodes {
            let Some(host) = self.hosts.get_mut(node) else { continue };
            host.outages = host.outages.saturating_sub(1);
            if !host.is_up() {
                continue;
            }

            host.boots += 1;
            host.missed_at = None;
            self.publish_node(node);
            for pod in self.pods_on(node) {
                if self.pod(&pod).is_some_and(is_terminating) {
                    self.remove_pod(&pod);
                } else {
                    self.start_pod(&pod);
                }
            }
        }
        self.review_members(nodes);
    }

    pub(super) fn on_node_missed(&mut self, node: &Str, boots: u32) {
        let host =
            self.hosts.get_mut(node).filter(|host| host.boots == boots && host.missed_at.is_none());
        let Some(host) = host else { return };
        host.missed_at = Some(self.now);
        self.publish_node(node);

        for pod in self.pods_on(node) {
            self.update_pod(&pod, |pod| set_ready(pod, false));
            self.start_toleration(&pod);
        }
    }

    /// Starts the time after which a pod on an unreachable node is deleted.
    pub(super) fn start_toleration(&mut self, id: &PodId) {
        let Some(pod) = self.pod(id) else { return };
        if self.is_daemon(id) {
            return;
        }
        let Some(host) = self.hosts.get(&pod.spec.node_name) else { return };

        let taint = taint(UNREACHABLE, NO_EXECUTE);
        let own = pod.spec.tolerations.iter().find(|toleration| toleration.tolerates(&taint));
        let delay = match own.map(|toleration| toleration.toleration_seconds) {
            None => TOLERATION,
            Some(Some(seconds)) => Duration::from_secs(seconds.max(0).unsigned_abs()),
            Some(None) => return,
        };
        self.after(delay, Timer::TolerationEnded { pod: id.clone(), boots: host.boots });
    }

    pub(super) fn on_toleration_ended(&mut self, id: &PodId, boots: u32) {
        let host = self.pod(id).and_then(|pod| self.hosts.get(&pod.spec.node_name));
        if host.is_some_and(|host| host.boots == boots) {
            self.delete_pod(id);
        }
    }

    /// Writes the conditions and taints of a node.
    pub(super) fn publish_node(&mut self, name: &Str) {
        let Some(host) = self.hosts.get(name) else { return };
        let mut node = host.node.clone();
        node.spec.taints.extend(self.autoscaler.soft_taint(name));
        if let Some(drain) = self.drains.get(name) {
            drain.close(&mut node);
        }
        if let Some(time) = host.missed_at.map(timestamp) {
            let unknown = NodeCondition {
                type_: "Ready".into(),
                status: "Unknown".into(),
                last_transition_time: Some(time),
            };
            node.status.conditions = vec![unknown];
            node.spec.taints.extend([NO_SCHEDULE, NO_EXECUTE].map(|how| taint(UNREACHABLE, how)));
            node.spec.taint_times.insert(UNREACHABLE.into(), time);
        }
        self.publish(Event::upsert(node));
        self.publish_pools();
    }

    /// Reviews the members on these nodes, and those without a node, whose volumes may be there.
    fn review_members(&mut self, nodes: &[Str]) {
        let pods = nodes.iter().flat_map(|node| self.pods_on(node));
        let there = BTreeSet::from_iter(pods.filter_map(|it| self.owners.get(&it.uid).copied()));
        for replica in self.script.groups.values().flatten() {
            let slot = &self.slots[*replica];
            let is_homeless = slot.pod.is_none() || slot.pending_since.is_some();
            if slot.is_wanted && (is_homeless || there.contains(replica)) {
                self.review(*replica);
            }
        }
    }
}

pub(super) fn taint(key: &str, effect: &str) -> Taint {
    Taint { key: key.into(), value: Str::default(), effect: effect.into() }
}
