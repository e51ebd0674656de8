//! Whether storage is on its way to nodes that lack only that.

use crate::model::{PodKey, Quantity};
use crate::plugins::usable::new_claims;
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{NodeSet, PodInfo, View};

/// Whether a new claim of the pod fits on one of the nodes once the volumes are gone that are being
/// deleted there. That is also so if a driver has published enough, and only Quorate's own count of
/// recent volumes stands against it: in a thin pool, those volumes take nothing.
pub(super) fn is_on_its_way(nodes: &NodeSet, pod: &PodInfo, view: &View<'_>) -> bool {
    if nodes.is_empty() {
        return false;
    }
    let volumes = view.volumes();
    new_claims(pod, view).any(|claim| {
        let size = claim.size.as_ref().map_or(0, Quantity::value);
        let of_class = volumes.shown().iter().filter(|volume| volume.class == claim.class);
        let leaving: Vec<_> = of_class.filter(|volume| is_being_deleted(volume, view)).collect();

        nodes.iter().any(|node| {
            let labels = &view.nodes().info(node).labels;
            let there = leaving.iter().filter(|volume| volume.is_reached_from(labels));
            let freed = there.map(|volume| volume.size.value()).fold(0, i64::saturating_add);
            let mut capacities = volumes.capacities(&claim.class).filter(|it| it.serves(labels));
            // A class of static volumes has no capacities.
            (freed > 0 && size <= freed)
                || capacities.any(|capacity| {
                    (freed > 0 || volumes.shown().is_promised(&capacity.key))
                        && capacity.limit().is_some_and(|free| size <= free.saturating_add(freed))
                })
        })
    })
}

/// Whether a member that restarts with a new volume may get the storage of its old one on one of
/// the nodes. A wait goes on when that volume is gone: its driver publishes the storage later.
pub(super) fn may_get_back(nodes: &NodeSet, pod: &PodInfo, view: &View<'_>) -> bool {
    let volumes = &view.snapshot().volumes;
    nodes.iter().any(|node| {
        let mut old = new_claims(pod, view).flat_map(|claim| volumes.left_before(claim));
        pod.has_waited()
            || old.any(|volume| volume.is_reached_from(&view.nodes().info(node).labels))
    })
}

/// Whether the claim of a volume is deleted or gone, and the volume goes with it.
fn is_being_deleted(volume: &VolumeInfo, view: &View<'_>) -> bool {
    let bound_to = volume.claim.as_ref().filter(|claim| !claim.uid.is_empty());
    !volume.is_retained
        && bound_to.is_some_and(|reference| {
            let key = PodKey::new(reference.namespace.clone(), reference.name.clone());
            let claim = view.snapshot().volumes.claim(&key);
            claim.is_none_or(|claim| claim.terminating || !volume.is_for(claim))
        })
}
