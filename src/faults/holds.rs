//! Injects faults into the calls about holds, and checks that all holds end after the faults.

use std::time::Duration;

use super::admission::DENIED;
use super::claims::{self, SELECTED_NODE};
use super::dice::Dice;
use super::pods::{ZONE, is_hold};
use super::world::{ProcessEnd, World};
use crate::api::hold::{HeldRoom, Purpose};
use crate::framework::ProfileError;
use crate::model::{PodKey, Str};
use crate::scheduler::Op;
use crate::sim::rules::new_pod;

/// Of a thousand clusters, how many refuse all holds until the faults end.
const REFUSING_PERMILLE: u64 = 200;
/// The chance, in thousandths, that a process ends right after it nominates either a pod with
/// claims or a hold for a new volume. Applies only to runs with crashes.
const LAST_NOMINATION_PERMILLE: u64 = 30;
/// How long a hold may remain after the last change of a Move or of a workload's pod. Quorate keeps
/// a member's room for 15 minutes.
const ENDED_WITHIN: Duration = Duration::from_secs(16 * 60);
const NEXT_LOOK: Duration = Duration::from_secs(20);
/// The text in a pod's condition that shows that Quorate has stopped preempting for the pod.
pub(super) const STOPPED: &str = "preemption: stopped";
/// How long a pod may stay pending after Quorate has stopped preempting for it. This covers
/// Quorate's pause in preemption, and the pod's next attempt after that pause.
pub(super) const PREEMPTS_AGAIN_WITHIN: Duration = Duration::from_secs(37 * 60);

impl World<'_> {
    /// Whether the API server refuses to create holds now. Some clusters do so until the faults
    /// end.
    pub(super) fn refuses_holds(&self) -> bool {
        !self.healed && Dice::new(self.plan.seed, "holds").permille(REFUSING_PERMILLE)
    }

    /// Records the member whose hold the API server refuses, and returns the HTTP status
    /// of the refusal.
    pub(super) fn refuse_hold(&mut self, op: &Op) -> u16 {
        if let Some(Ok(hold)) = new_pod(op) {
            self.checker.note_denied_hold(&hold);
        }
        DENIED
    }

    /// Sometimes decides to end the process after the call `op`, before it can write to a claim.
    /// Returns how the process ends, or None if it continues. Applies only if `op` nominates a pod
    /// with claims or a hold for a new volume.
    pub(super) fn end_before_claim(&mut self, op: &Op) -> Option<ProcessEnd> {
        let Op::Nominate { pod, node, .. } = op else { return None };
        if node.is_empty() {
            return None;
        }
        let pod = self.pod(pod)?;
        let is_for_volume = HeldRoom::of(pod).is_some_and(|room| room.purpose == Purpose::Volume);
        if !is_for_volume && claims::names(pod).next().is_none() {
            return None;
        }
        self.maybe_end(LAST_NOMINATION_PERMILLE)
    }

    /// Runs until no hold is left and no pod has a reason to wait. Reports L9 if a hold stays.
    pub(super) fn let_holds_end(&mut self) -> Result<(), ProfileError> {
        let mut changes = self.checker.repair.changes;
        let mut deadline = self.now.plus(ENDED_WITHIN);

        while self.checker.broken.is_none() {
            self.excuse_waits();
            self.delete_pods_with_endless_orders();
            let hold = self.history.pods.keys().find(|key| is_hold(key)).cloned();
            if hold.is_none() && self.now >= self.may_wait_until {
                self.checker.checks.count_if("L9", self.checker.repair.counts.holds > 0);
                break;
            }
            if changes != self.checker.repair.changes {
                changes = self.checker.repair.changes;
                deadline = self.now.plus(ENDED_WITHIN);
            }
            if let Some(hold) = hold
                && self.now > deadline.max(self.may_wait_until)
            {
                self.checker.report("L9", format!("the hold {hold} stays"), &[&hold.name]);
            }
            self.run_until(self.now.plus(NEXT_LOOK))?;
        }
        Ok(())
    }

    /// A driver retries for ever if the selected node has lost its zone, and the hold rightly stays
    /// for as long. So somebody deletes the pod.
    fn delete_pods_with_endless_orders(&mut self) {
        let has_no_zone = |name: &Str| {
            let node = self.history.nodes.get(&PodKey::new("", name.clone()));
            node.is_some_and(|node| !node.metadata.labels.contains_key(ZONE))
        };
        let is_endless = |key: PodKey| {
            self.history.claims.get(&key).is_some_and(|claim| {
                claim.spec.volume_name.is_empty()
                    && claim.metadata.annotations.get(SELECTED_NODE).is_some_and(has_no_zone)
            })
        };
        let stuck = self.history.pods.iter().filter(|(_, pod)| claims::names(pod).any(is_endless));
        for key in Vec::from_iter(stuck.map(|(key, _)| key.clone())) {
            self.mark_deleted(&key);
        }
    }
}
