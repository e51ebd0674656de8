//! When a hold begins and when it ends, for each purpose.

use std::sync::Arc;
use std::time::Duration;

use super::hold::Hold;
use crate::api::hold::{HeldRoom, LIFETIME_MAX, Purpose};
use crate::cache::PodState;
use crate::model::{Instant, PodKey, Str};
use crate::plugins::demands::demands;
use crate::plugins::usable::new_claims;
use crate::plugins::{has_volume, reaching_claims_of};
use crate::safety::is_recreated;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::waiting::LONG_WAIT;

/// How long the place of a member is held after its old pod is gone. It waits as long for its node.
const RESTART_MAX: Duration = LONG_WAIT;
/// The same if Quorate cannot see whether the controller still wants the pod.
const UNCONFIRMED_RESTART_MAX: Duration = Duration::from_secs(60);
/// A node is nearly full if less than one part in so many is left.
const NEARLY_FULL_PARTS: i64 = 4;

impl Scheduler {
    /// Holds the room that preemption makes for a pending pod.
    pub(in crate::scheduler) fn hold_for_preemption(
        &mut self,
        pod: &Arc<PodInfo>,
        node: &Str,
        now: Instant,
    ) {
        self.keep_room(pending(pod, node, Purpose::Preemption), pod, now);
    }

    /// If a node is nearly full, holds the room of the pods that wait for their volumes there.
    pub(in crate::scheduler) fn hold_for_volumes(&mut self, name: &Str, now: Instant) {
        if self.holds.pods.is_none() {
            return;
        }
        let view = self.cache.snapshot.view();
        let Some(node) = view.nodes().find(name) else { return };

        let waiting = view.pods_on(node).filter(|pod| {
            pod.node_name.is_empty()
                && new_claims(pod, &view).next().is_some()
                && is_nearly_full(node, pod, &view)
                && !self.holds.has(&pod.key, name)
        });
        for pod in waiting.cloned().collect::<Vec<_>>() {
            self.keep_room(pending(&pod, name, Purpose::Volume), &pod, now);
        }
    }

    /// A pod on a node is being deleted, or is gone.
    pub(in crate::scheduler) fn note_departure(&mut self, pod: &Arc<PodInfo>) {
        let may_return = self.holds.pods.is_some()
            && !pod.node_name.is_empty()
            && pod.has_claims()
            && is_recreated(pod)
            && self.frameworks.contains_key(&pod.template.scheduler_name);
        if may_return {
            self.holds.departures.insert(pod.key.clone(), pod.clone());
        }
    }

    /// Holds the places of the pods that have left, and may need them again.
    pub(super) fn hold_for_restarts(&mut self, now: Instant) {
        for pod in std::mem::take(&mut self.holds.departures).into_values() {
            if self.needs_its_place(&pod) && self.restart_limit(&pod).is_some() {
                let room = HeldRoom {
                    predecessor: pod.uid.clone(),
                    ..pending(&pod, &pod.node_name, Purpose::Restart)
                };
                self.keep_room(room, &pod, now);
            }
        }
    }

    /// When a hold ends at the latest. None if it has lost its purpose.
    pub(super) fn end_of(&self, hold: &Hold) -> Option<Instant> {
        let HeldRoom { member, node, purpose, .. } = &hold.room;
        let snapshot = &self.cache.snapshot;
        let index = snapshot.node(node).and_then(|_| snapshot.nodes().find(node))?;
        let heir = hold.heir(&self.cache);
        // kube-scheduler would keep the room from a successor of its own.
        let is_over = heir.is_some_and(|pod| {
            self.cache.state(&pod.uid) == Some(&PodState::Bound)
                || !self.frameworks.contains_key(&pod.template.scheduler_name)
        });
        if is_over {
            return None;
        }

        let latest = hold.since.plus(LIFETIME_MAX);
        match purpose {
            Purpose::Preemption | Purpose::Volume => {
                let uid = &heir?.uid;
                let is_expected =
                    snapshot.is_nominated(uid, node) || snapshot.node_of(uid) == Some(index);
                is_expected.then_some(latest).or_else(|| self.waste.end_of_probe(uid))
            }
            Purpose::Restart => {
                let limit = self.restart_limit(&hold.model)?;
                Some(hold.vacant_since.map_or(latest, |since| since.plus(limit).min(latest)))
            }
            Purpose::Move => self.is_place_of_move(member, node).then_some(latest),
        }
    }

    /// Whether a volume ties the pod to its node, or to its zone while its node takes pods. A
    /// member that would wait for a safe node gets its place too, while holds are plentiful.
    fn needs_its_place(&self, pod: &PodInfo) -> bool {
        let view = self.cache.snapshot.view();
        let Some(node) = view.snapshot().node(&pod.node_name) else { return false };
        // On a node that is down, a pod can stay terminating for hours. Its hold begins afterwards.
        if node.is_not_ready() && view.snapshot().pod(&pod.uid).is_some() {
            return false;
        }

        let has_slots = self.holds.is_half_free(&pod.key.namespace);
        let is_voter = || view.memberships(pod).iter().any(|membership| membership.voter);
        if has_slots && !node.is_not_ready() && is_voter() {
            return true;
        }

        let takes_pods = !node.is_not_ready() && !node.is_cordoned();
        let nodes = || reaching_claims_of(pod, view.nodes().present().clone(), &view);
        has_volume(pod, &view) && (takes_pods || nodes().len() == 1)
    }

    /// How long the place of a pod is held after the pod is gone. None if it will not return to
    /// its volumes.
    fn restart_limit(&self, pod: &PodInfo) -> Option<Duration> {
        let snapshot = &self.cache.snapshot;
        let is_kept = |name: &Str| {
            let key = PodKey::new(pod.key.namespace.clone(), name.clone());
            let claim = snapshot.volumes.claim(&key);
            claim.is_some_and(|claim| !claim.terminating && !claim.volume.is_empty())
        };
        if !pod.named_claims().all(is_kept) {
            return None;
        }

        // The model of an adopted hold has no owner.
        let may_be_of_set = pod.is_of("StatefulSet") || pod.template.owner.is_none();
        match snapshot.groups().is_wanted_by_set(&pod.key).filter(|_| may_be_of_set) {
            Some(is_wanted) => is_wanted.then_some(RESTART_MAX),
            None => (!pod.is_of("StatefulSet")).then_some(UNCONFIRMED_RESTART_MAX),
        }
    }
}

fn pending(pod: &PodInfo, node: &Str, purpose: Purpose) -> HeldRoom {
    HeldRoom { member: pod.key.clone(), node: node.clone(), purpose, predecessor: Str::default() }
}

/// Whether little is left of something that the pod needs. The pod counts on the node already.
fn is_nearly_full(node: NodeIndex, pod: &PodInfo, view: &View<'_>) -> bool {
    demands(pod.template.requests.iter(), view).iter().any(|demand| {
        demand.left(node) < demand.request.max(demand.offer(node) / NEARLY_FULL_PARTS)
    })
}
