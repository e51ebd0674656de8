//! The holds that a move needs: one on the target node, and one on the node that the member leaves.

use std::sync::Arc;

use super::record::Record;
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::{Move, MovePhase};
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::Scheduler;
use crate::snapshot::PodInfo;

impl Scheduler {
    /// Creates the holds that moves in progress need and do not have yet.
    pub(in crate::scheduler) fn hold_for_moves(&mut self, now: Instant) {
        let mut missing = Vec::new();
        for object in self.active_moves() {
            let member = object.pod();
            let mut nodes = places(object).filter(|node| !self.holds.has(&member, node)).peekable();
            let model = nodes.peek().and_then(|_| self.arriving(object));
            let Some(model) = model.filter(|pod| !self.is_lost_to_quorate(pod)) else { continue };

            let spec = &object.spec;
            let predecessor = if spec.from.is_empty() { "".into() } else { spec.pod_uid.clone() };
            for node in nodes.filter(|node| self.cache.snapshot.node(node).is_some()) {
                let mut room = HeldRoom::for_pending(&member, node, Purpose::Move);
                room.predecessor = predecessor.clone();
                missing.push((room, model.clone()));
            }
        }

        for (room, model) in missing {
            self.keep_room(room, &model, now);
        }
    }

    /// Whether a move in progress needs this node for this member.
    pub(in crate::scheduler) fn is_place_of_move(&self, member: &PodKey, node: &Str) -> bool {
        let mut own = self.active_moves().filter(|object| object.pod() == *member);
        own.any(|object| places(object).any(|place| place == node))
    }

    /// The target node of the move that holds room for this pending pod, if there is such a move.
    pub(in crate::scheduler) fn move_target(&self, pod: &PodInfo) -> Option<&Str> {
        let object = self.active_moves().find(|object| {
            self.heir_of(&object.pod(), &object.spec.to).is_some_and(|heir| heir.uid == pod.uid)
        })?;
        Some(&object.spec.to)
    }

    /// Whether a move is evicting other pods to make room for this pending pod.
    pub(in crate::scheduler) fn is_getting_room(&self, pod: &PodInfo) -> bool {
        self.active_moves().any(|object| {
            object.spec.pod_uid == pod.uid && object.status.phase == MovePhase::MakingRoom
        })
    }

    fn active_moves(&self) -> impl Iterator<Item = &Move> {
        let records = self.repair.iter().flat_map(|repair| repair.moves.active());
        records.map(Record::wanted).filter(|object| !object.is_of_command())
    }

    /// The pending pod for the move's target. While the old pod exists, its predicted replacement.
    fn arriving(&self, object: &Move) -> Option<Arc<PodInfo>> {
        let pod = self.cache.pod(self.cache.uid_of(&object.pod())?)?;
        let is_member = pod.uid == object.spec.pod_uid;
        let is_ours = self.frameworks.contains_key(&pod.template.scheduler_name);

        if is_member && !object.spec.from.is_empty() {
            if object.status.phase == MovePhase::Returning {
                return None;
            }
            return self.specs.successor(pod).map(Arc::new);
        }
        (is_ours && pod.node_name.is_empty()).then(|| pod.clone())
    }
}

/// The nodes to hold for a move: the target and, once room is made there, the member's old node.
/// kube-scheduler reserves room for both the hold and the running member, so holding the old node
/// earlier would take room from the pods evicted from the target.
pub(super) fn places(object: &Move) -> impl Iterator<Item = &Str> {
    let is_leaving = !object.spec.from.is_empty() && object.status.phase != MovePhase::MakingRoom;
    [&object.spec.to].into_iter().chain(is_leaving.then_some(&object.spec.from))
}
