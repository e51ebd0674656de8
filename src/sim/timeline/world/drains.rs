//! Drains, as `kubectl drain` does them, and the reboots that follow.

use std::time::Duration;

use serde::Serialize;

use super::kubelet::{is_terminating, timestamp};
use super::nodes::taint;
use super::{Timer, World};
use crate::api;
use crate::model::{CORDONED, Instant, NO_SCHEDULE, Str};

/// `kubectl drain` repeats a refused eviction after this time.
const RETRY: Duration = Duration::from_secs(5);
/// How long a maintenance waits if its next node is being drained already.
const BUSY: Duration = Duration::from_secs(60);
/// `--node-delete-delay-after-taint` of Cluster Autoscaler.
const AFTER_TAINT: Duration = Duration::from_secs(5);
/// `--max-pod-eviction-time` of Cluster Autoscaler.
const EVICTION_MAX: Duration = Duration::from_mins(2);

pub(super) const TO_BE_DELETED: &str = "ToBeDeletedByClusterAutoscaler";
const DISRUPTED: &str = "karpenter.sh/disrupted";

pub(super) struct Drain {
    since: Instant,
    purpose: Purpose,
}

/// A drain that has reached its timeout, and the pods that were left on its node.
#[derive(Debug, Serialize)]
pub(crate) struct GivenUp {
    pub node: Str,
    pub pods: Vec<String>,
}

pub(super) enum Purpose {
    /// The node reboots, and then these nodes have their turn.
    Reboot { next: Vec<Str> },
    /// Cluster Autoscaler removes the node.
    ScaleDown,
    /// Karpenter removes the node.
    Consolidation,
}

impl Drain {
    pub(crate) fn is_removal(&self) -> bool {
        !matches!(self.purpose, Purpose::Reboot { .. })
    }

    /// Keeps new pods off the node.
    pub(crate) fn close(&self, node: &mut api::Node) {
        let keys: &[&str] = match self.purpose {
            Purpose::Reboot { .. } => &[CORDONED],
            Purpose::ScaleDown => &[TO_BE_DELETED, CORDONED],
            Purpose::Consolidation => &[DISRUPTED],
        };
        // The node controller sets `timeAdded`, but the autoscalers do not.
        if keys.contains(&CORDONED) {
            node.spec.unschedulable = true;
            node.spec.taint_times.entry(CORDONED.into()).or_insert(timestamp(self.since));
        }
        node.spec.taints.extend(keys.iter().map(|key| taint(key, NO_SCHEDULE)));
    }
}

impl World<'_> {
    /// Drains and reboots nodes, one after the other.
    pub(super) fn maintain(&mut self, nodes: Vec<Str>) {
        let Some((node, next)) = nodes.split_first() else { return };
        let node = &self.node_for(node);
        if !self.hosts.contains_key(node) {
            return self.after(Duration::ZERO, Timer::Maintenance(next.to_vec()));
        }
        if self.drains.contains_key(node) {
            return self.after(BUSY, Timer::Maintenance(nodes));
        }
        self.counts.drains += 1;
        self.start_drain(node, Purpose::Reboot { next: next.to_vec() });
    }

    pub(super) fn start_drain(&mut self, node: &Str, purpose: Purpose) {
        let delay =
            if matches!(purpose, Purpose::ScaleDown) { AFTER_TAINT } else { Duration::ZERO };
        self.drains.insert(node.clone(), Drain { since: self.now, purpose });
        self.publish_node(node);

        // Operators move their primaries off a cordoned node.
        for pod in self.pods_on(node) {
            if let Some(&replica) = self.owners.get(&pod.uid) {
                self.review(replica);
            }
        }
        self.after(delay, Timer::ContinueDrain(node.clone()));
    }

    pub(super) fn continue_drain(&mut self, node: &Str) {
        let Some(drain) = self.drains.get(node) else { return };
        let is_removal = drain.is_removal();
        let mut pods = self.pods_on(node);
        pods.retain(|pod| !self.is_daemon(pod));
        let is_evicted = pods.iter().all(|pod| self.pod(pod).is_some_and(is_terminating));
        // No kubelet stops the pods of a machine that is off, so they go with their node.
        let is_off = self.hosts.get(node).is_some_and(|host| !host.is_up());
        let is_late = matches!(drain.purpose, Purpose::ScaleDown)
            && self.now >= drain.since.plus(AFTER_TAINT + EVICTION_MAX);

        if is_removal && (pods.is_empty() || (is_off && is_evicted)) {
            self.drains.remove(node);
            self.remove_node(node);
        } else if pods.is_empty() {
            self.power_off(std::slice::from_ref(node));
            self.after(self.times.reboot, Timer::Rebooted(node.clone()));
        } else if is_late && !is_evicted {
            self.on_scale_down_failed();
            self.end_drain(node);
        } else if self.now >= drain.since.plus(self.times.drain_timeout) {
            if !is_removal {
                self.counts.drains_given_up += 1;
                let pods = pods.iter().map(|pod| pod.key.to_string()).collect();
                self.first_drain_given_up.get_or_insert(GivenUp { node: node.clone(), pods });
            }
            self.end_drain(node);
        } else {
            pods.retain(|pod| !self.pod(pod).is_some_and(is_terminating));
            for pod in pods {
                let is_workload = self.replica_of(&pod).is_some();
                self.counts.drain_evictions += u64::from(self.evict(&pod) && is_workload);
            }
            self.after(RETRY, Timer::ContinueDrain(node.clone()));
        }
    }

    pub(super) fn on_rebooted(&mut self, node: &Str) {
        self.power_on(std::slice::from_ref(node));
        self.end_drain(node);
    }

    fn end_drain(&mut self, node: &Str) {
        let drain = self.drains.remove(node);
        self.publish_node(node);
        if let Some(Drain { purpose: Purpose::Reboot { next }, .. }) = drain {
            // The pods that wait for this node return before the next one is drained.
            self.after(RETRY, Timer::Maintenance(next));
        }
    }
}
