//! Keeps the room at a new volume until its member is bound.
//!
//! The volume ties its member to a place for good. Whatever keeps the member from that node for a
//! moment, kube-scheduler fills the node within milliseconds after the obstacle is gone. So this
//! hold does not depend on why the member is pending: each turn reads it from the member's claims.

use std::collections::BTreeMap;

use super::hold::Hold;
use crate::api::hold::{HeldRoom, LIFETIME_MAX, Purpose::Move, Purpose::Volume};
use crate::model::{Instant, Str};
use crate::plugins::reaching_claims_of;
use crate::plugins::usable::selected_node;
use crate::scheduler::Scheduler;
use crate::scheduler::rivals::may_use;
use crate::snapshot::{PodInfo, View};
use crate::waiting::{LONG_WAIT, new_until};

impl Scheduler {
    /// Holds the node of each new volume whose pod was tried and has no hold there. Anybody can
    /// write a node into a claim, so the pod must be allowed on that node.
    pub(super) fn hold_for_volumes(&mut self, now: Instant) {
        let view = self.cache.snapshot.view();
        let missing = self.pending.records.keys().filter_map(|uid| {
            let pod = &self.queue.get(uid).filter(|it| it.attempts > 0 && !it.is_gated())?.pod;
            let node = view.snapshot().node(node_of_new_volume(pod, &view)?)?;
            let is_held = self.binder.has(uid) || self.holds.has(&pod.key, &node.name);
            (!is_held && may_use(pod, node) && !self.is_lost_to_quorate(pod))
                .then(|| (pod.key.clone(), (pod.clone(), node.name.clone())))
        });
        for (member, (pod, node)) in missing.collect::<BTreeMap<_, _>>() {
            if self.holds.has_slot(&member.namespace) {
                self.keep_room(HeldRoom::for_pending(&member, &node, Volume), &pod, now);
            }
        }
    }

    /// Until when a new volume needs the room of a hold. An order has no limit, because filling a
    /// volume can take hours. After it, the hold lasts as long as a member waits for a node.
    pub(super) fn follow_volume(&self, hold: &mut Hold, now: Instant) -> Option<Instant> {
        let view = &self.cache.snapshot.view();
        let HeldRoom { member, node, purpose, .. } = &hold.room;
        let pod = hold.heir(&self.cache).filter(|pod| self.queue.get(&pod.uid).is_some())?;
        let binding = self.binder.get(&pod.uid).filter(|binding| !binding.claims.is_empty());
        let ordered_for = binding.map(|binding| &binding.node).or_else(|| selected_node(pod, view));
        if ordered_for == Some(node) && view.snapshot().node(node).is_some() {
            hold.ordered_until = Some(now);
            return Some(now.plus(LIFETIME_MAX));
        }

        let was_kept = hold.ordered_until.or(hold.volume_until).is_some() || *purpose == Volume;
        let stated = new_until(pod, view).map(|time| self.instant_of(time));
        // No claim names the node of a local volume, so only the hold knows a deleted one.
        let is_deleted = view.snapshot().node(node).is_none() && stated > Some(now);
        // A finished move has left its pod nominated at the volume, whose claim can look old.
        let is_over = *purpose == Move && !self.is_place_of_move(member, node);
        let was_kept = was_kept || (is_over && pod.nominated_node == *node);
        let is_new = was_kept || is_deleted || node_of_new_volume(pod, view) == Some(node);
        let may_get = || ordered_for == Some(node) || self.binder.may_have_ordered(pod, view);
        let is_tied = is_new && (has_volume_on(pod, node, view) || may_get());
        // The objects may state no time, or that of a volume which was filled under another claim.
        let seen = hold.ordered_until.map(|time| time.plus(LONG_WAIT));
        let end = seen.max(stated).unwrap_or(hold.since.plus(LONG_WAIT));
        (is_tied && now < end).then_some(end)
    }

    /// Whether a member has lost its room while its volume is created. Its binding notices that
    /// only once the volume exists. Before the order, the binding checks the room itself.
    pub(super) fn is_crowded_out(&self, hold: &Hold) -> bool {
        let waits = |uid: &str| self.binder.has(uid) && self.binder.securing(uid).is_none();
        hold.volume_until.is_some()
            && hold.heir(&self.cache).is_some_and(|pod| waits(&pod.uid))
            && !hold.fits_beside(&[], &self.cache)
    }
}

/// Whether a pod has or is getting a volume at `node`. A deleted node counts, and so does the one
/// that a claim has selected: a kubelet registers again without the labels of its CSI driver.
pub(super) fn has_volume_on(pod: &PodInfo, node: &Str, view: &View<'_>) -> bool {
    let claims = || view.snapshot().volumes.claims_of(pod).flatten();
    let is_selected = claims().any(|claim| claim.selected_node.as_ref() == Some(node));
    let has_volume = claims()
        .any(|claim| !claim.volume.is_empty() || !view.volumes().set_aside_for(claim).is_empty());
    let reaching = || reaching_claims_of(pod, view.nodes().present().clone(), view);
    selected_node(pod, view).map_or(has_volume, |selected| selected == node)
        && view.nodes().find_present(node).is_none_or(|it| is_selected || reaching().contains(it))
}

/// The node for which a pod's volume is ordered. If the volume exists and the pod has never run,
/// the node that its claim had selected, or the only one that reaches the volume.
fn node_of_new_volume<'a>(pod: &'a PodInfo, view: &'a View<'a>) -> Option<&'a Str> {
    selected_node(pod, view).or_else(|| {
        new_until(pod, view).filter(|end| view.snapshot().time < *end)?;
        let mut claims = view.snapshot().volumes.claims_of(pod).flatten();
        let selected = claims.find_map(|claim| claim.selected_node.as_ref());
        let nodes = reaching_claims_of(pod, view.nodes().present().clone(), view);
        let mut names = nodes.iter().map(|node| view.nodes().name(node));
        let deleted = selected.filter(|name| view.snapshot().node(name).is_none());
        names.find(|name| nodes.len() == 1 || Some(*name) == selected).or(deleted)
    })
}
