//! Keeps the room at a new volume until its member is bound.
//!
//! The volume ties its member to a place for good. Whatever keeps the member from that node for a
//! moment, kube-scheduler fills the node within milliseconds after the obstacle is gone. So this
//! hold does not depend on why the member is pending: each turn reads it from the member's claims.

use std::collections::BTreeMap;

use super::hold::Hold;
use crate::api::hold::{HeldRoom, LIFETIME_MAX, Purpose};
use crate::model::{Instant, Str};
use crate::plugins::reaching_claims_of;
use crate::plugins::usable::selected_node;
use crate::scheduler::Scheduler;
use crate::scheduler::rivals::may_use;
use crate::snapshot::{PodInfo, View};
use crate::waiting::{LONG_WAIT, new_until};

/// Whether a new volume needs the room of a hold.
enum NewVolume {
    /// The member has no new volume on the held node, or its time there is over.
    Absent,
    /// The volume is ordered for the held node. That has no limit: filling a volume can take hours.
    Ordered,
    /// The volume exists, its order has no answer, or its Node is deleted. The hold then lasts as
    /// long as a member waits for a node.
    AwaitsMember { until: Instant },
}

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
                self.keep_room(HeldRoom::for_pending(&member, &node, Purpose::Volume), &pod, now);
            }
        }
    }

    /// Records for each hold until when a new volume needs its room, and whether others have taken
    /// that room.
    pub(super) fn follow_volumes(&mut self, now: Instant) {
        let volumes: Vec<NewVolume> =
            self.holds.table.values().map(|hold| self.new_volume_of(hold, now)).collect();
        for (hold, volume) in self.holds.table.values_mut().zip(volumes) {
            match volume {
                NewVolume::Absent => hold.volume_until = None,
                NewVolume::Ordered => {
                    hold.volume_ordered_at = Some(now);
                    // Each check moves this end, so the hold does not reach it.
                    hold.volume_until = Some(now.plus(LIFETIME_MAX));
                }
                NewVolume::AwaitsMember { until } => hold.volume_until = Some(until),
            }
        }

        // This comes second, because a new volume changes which pods can take a member's room.
        let crowded_out: Vec<bool> =
            self.holds.table.values().map(|hold| self.is_crowded_out(hold)).collect();
        for (hold, is_crowded_out) in self.holds.table.values_mut().zip(crowded_out) {
            hold.is_crowded_out = is_crowded_out;
        }
    }

    fn new_volume_of(&self, hold: &Hold, now: Instant) -> NewVolume {
        let view = &self.cache.snapshot.view();
        let node = &hold.room.node;
        let Some(pod) = hold.heir(&self.cache) else { return NewVolume::Absent };
        if self.queue.get(&pod.uid).is_none() {
            return NewVolume::Absent;
        }

        // A binding knows its node before it has written that node into the claims.
        let is_ordered_here = match self.binder.get(&pod.uid) {
            Some(binding) if !binding.claims.is_empty() => binding.node == *node,
            _ => selected_node(pod, view) == Some(node),
        };
        if is_ordered_here && view.snapshot().node(node).is_some() {
            return NewVolume::Ordered;
        }

        let stated_end = new_until(pod, view).map(|time| self.instant_of(time));
        if !self.counts_volume_as_new(hold, pod, stated_end, now) {
            return NewVolume::Absent;
        }
        // Nothing ties the member to the node once the provisioner has handed its claim back.
        let is_tied = is_ordered_here
            || has_volume_on(pod, node, view)
            || self.binder.may_have_ordered(pod, view);
        if !is_tied {
            return NewVolume::Absent;
        }

        // The objects may state no time, or that of a volume which was filled under another claim.
        // So the later of the two ends counts.
        let observed_end = hold.volume_ordered_at.map(|time| time.plus(LONG_WAIT));
        let until = observed_end.max(stated_end).unwrap_or(hold.since.plus(LONG_WAIT));
        if now < until { NewVolume::AwaitsMember { until } } else { NewVolume::Absent }
    }

    /// Whether `pod` has a new volume on the held node: one that was created for the member, which
    /// has not run with it yet. The volume of a member that only restarts is not new. `stated_end`
    /// is when the volumes stop counting as new, judged by the timestamps of the pod's claims and
    /// volumes. It is None if the pod has no volumes, or may have run before.
    fn counts_volume_as_new(
        &self,
        hold: &Hold,
        pod: &PodInfo,
        stated_end: Option<Instant>,
        now: Instant,
    ) -> bool {
        let view = &self.cache.snapshot.view();
        let HeldRoom { member, node, purpose, .. } = &hold.room;
        // The hold began for the volume, or an earlier check has seen the volume as new.
        if *purpose == Purpose::Volume
            || hold.volume_ordered_at.is_some()
            || hold.volume_until.is_some()
        {
            return true;
        }
        // A finished move has left its pod nominated at the volume, whose claim can look old.
        if *purpose == Purpose::Move
            && pod.nominated_node == *node
            && !self.is_place_of_move(member, node)
        {
            return true;
        }
        // The claim of a local volume names no node, and once the Node is deleted, no node reaches
        // the volume. `node_of_new_volume` then finds nothing, and only the hold knows the place.
        if view.snapshot().node(node).is_none() && stated_end.is_some_and(|end| now < end) {
            return true;
        }
        node_of_new_volume(pod, view) == Some(node)
    }

    /// Whether a member has lost its room while its volume is created. Its binding notices that
    /// only once the volume exists.
    fn is_crowded_out(&self, hold: &Hold) -> bool {
        if hold.volume_until.is_none() {
            return false;
        }
        let Some(pod) = hold.heir(&self.cache) else { return false };
        // While the room is being secured, nothing is ordered, and the binding checks the room.
        let has_begun = self.binder.has(&pod.uid) && self.binder.securing(&pod.uid).is_none();
        has_begun && !hold.fits_beside(&[], &self.cache)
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
