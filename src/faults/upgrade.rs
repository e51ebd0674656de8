//! An ordinary day: an upgrade drains the nodes in turn. It cordons a node, evicts its pods, waits
//! while the node restarts, and uncordons it.

use std::sync::Arc;
use std::time::Duration;

use super::act::{Act, ControllerAct};
use super::events::WorldEvent;
use super::history::{StoredObject, Writer};
use super::plan::FAULTS_LAST;
use super::world::World;
use crate::api::{self, Object as _};
use crate::model::{CORDONED, Instant, NO_SCHEDULE, Str, Taint};

/// `kubectl drain` repeats a refused eviction after this time, in milliseconds.
const RETRY_MS: u64 = 5_000;
/// A budget can refuse an eviction for ever, so the upgrade goes on after this time.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a drained node stays cordoned, in milliseconds.
const REBOOT_MS: (u64, u64) = (10_000, 40_000);
/// The pause between two nodes, in milliseconds. Members need up to 40 s to become ready, so some
/// drains begin before the last one has been made good.
const PAUSE_MS: (u64, u64) = (1_000, 30_000);

impl World<'_> {
    /// Cordons the node at this position of the plan, and begins to drain it. A node that is
    /// already down or changed is skipped. The upgrade ends with the faults.
    pub(super) fn cordon(&mut self, position: usize) {
        let Some(key) = self.plan.nodes.get(position).map(api::Node::key) else { return };
        if self.healed {
            return;
        }
        let open = if self.away.contains(&key.name) { None } else { self.history.nodes.get(&key) };
        let Some(open) = open.map(|node| Box::new(api::Node::clone(node))) else {
            return self.cordon(position + 1);
        };

        self.away.insert(key.name);
        let mut node = api::Node::clone(&open);
        node.spec.unschedulable = true;
        let effect = NO_SCHEDULE.into();
        node.spec.taints.push(Taint { key: CORDONED.into(), value: Str::default(), effect });
        node.spec.taint_times.extend(self.timestamp().map(|now| (CORDONED.into(), now)));
        self.write(Writer::Other, StoredObject::Node(Arc::new(node)), None);
        self.drain(position, open, self.now.plus(DRAIN_TIMEOUT));
    }

    /// Evicts the pods of a cordoned node, as far as their budgets allow. Once they are gone, plans
    /// the uncordon and the next drain. `open` is the node as it was before the cordon.
    pub(super) fn drain(&mut self, position: usize, open: Box<api::Node>, until: Instant) {
        let pods = self.pods_on(&open.metadata.name);
        if !pods.is_empty() && self.now < until && !self.healed {
            for pod in pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none()) {
                if self.take_from_budget(&pod.key()) {
                    self.mark_deleted(&pod.key());
                }
            }
            let again = ControllerAct::Drain(position, open, until);
            return self.control_later(RETRY_MS, RETRY_MS, again);
        }

        let back = self.now.plus(self.dice.workloads.millis(REBOOT_MS.0, REBOOT_MS.1));
        let next = back.plus(self.dice.workloads.millis(PAUSE_MS.0, PAUSE_MS.1));
        self.push(back.min(Instant(0).plus(FAULTS_LAST)), WorldEvent::Act(Act::Restore(open)));
        self.push(next, WorldEvent::Act(Act::Controller(ControllerAct::Cordon(position + 1))));
    }
}
