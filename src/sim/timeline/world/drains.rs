//! Drains, as `kubectl drain` does them, and the reboots that follow.

use std::time::Duration;

use super::kubelet::{is_terminating, timestamp};
use super::nodes::taint;
use super::{Timer, World};
use crate::api;
use crate::model::{CORDONED, Instant, NO_SCHEDULE, Str};

/// `kubectl drain` repeats a refused eviction after this time.
const RETRY: Duration = Duration::from_secs(5);
/// How long a maintenance waits if its next node is being drained already.
const BUSY: Duration = Duration::from_secs(60);

pub(super) struct Drain {
    since: Instant,
    purpose: Purpose,
}

pub(super) enum Purpose {
    /// The node reboots, and then these nodes have their turn.
    Reboot { next: Vec<Str> },
    /// The autoscaler removes the node.
    Removal,
}

impl Drain {
    /// Keeps new pods off the node.
    pub fn close(&self, node: &mut api::Node) {
        let key = match self.purpose {
            Purpose::Reboot { .. } => CORDONED,
            Purpose::Removal => "ToBeDeletedByClusterAutoscaler",
        };
        // The node controller sets `timeAdded`, but Cluster Autoscaler does not.
        if key == CORDONED {
            node.spec.unschedulable = true;
            node.spec.taint_times.entry(key.into()).or_insert(timestamp(self.since));
        }
        node.spec.taints.push(taint(key, NO_SCHEDULE));
    }
}

impl World<'_> {
    /// Drains and reboots nodes, one after the other.
    pub(super) fn maintain(&mut self, nodes: Vec<Str>) {
        let Some((node, next)) = nodes.split_first() else { return };
        if self.drains.contains_key(node) {
            return self.after(BUSY, Timer::Maintenance(nodes));
        }
        self.counts.drains += 1;
        self.start_drain(node, Purpose::Reboot { next: next.to_vec() });
    }

    pub(super) fn start_drain(&mut self, node: &Str, purpose: Purpose) {
        self.drains.insert(node.clone(), Drain { since: self.now, purpose });
        self.publish_node(node);

        // Operators move their primaries off a cordoned node.
        for pod in self.pods_on(node) {
            if let Some(&replica) = self.owners.get(&pod.uid) {
                self.review(replica);
            }
        }
        self.after(Duration::ZERO, Timer::ContinueDrain(node.clone()));
    }

    pub(super) fn continue_drain(&mut self, node: &Str) {
        let Some(drain) = self.drains.get(node) else { return };
        let is_removal = matches!(drain.purpose, Purpose::Removal);
        let mut pods = self.pods_on(node);
        pods.retain(|pod| !self.is_daemon(pod));

        if pods.is_empty() && is_removal {
            self.drains.remove(node);
            self.remove_node(node);
        } else if pods.is_empty() {
            self.power_off(std::slice::from_ref(node));
            self.after(self.times.reboot, Timer::Rebooted(node.clone()));
        } else if self.now >= drain.since.plus(self.times.drain_timeout) {
            self.counts.drains_given_up += u64::from(!is_removal);
            self.end_drain(node);
        } else {
            pods.retain(|pod| !self.pod(pod).is_some_and(is_terminating));
            for pod in pods {
                self.counts.drain_evictions += u64::from(self.evict(&pod));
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
