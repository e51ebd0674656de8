//! What may help a pod whose claims have refused nodes.

use super::claims;
use crate::framework::{ChangedObject, ClusterEvent, StorageEvent};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{PodInfo, View};

pub(super) fn may_help(pod: &PodInfo, event: &ClusterEvent<'_>) -> bool {
    match event {
        ClusterEvent::NodeAdded(_) => true,
        ClusterEvent::NodeUpdated { old, new } => old.labels != new.labels,
        ClusterEvent::NodeMoved { old, new: None, view } => {
            let mut siblings = view.waiting_siblings(pod).into_iter();
            is_tied(pod, &old.name, view) || siblings.any(|one| is_tied(one, &old.name, view))
        }
        // A sibling to which a node was left is on its way, or gone.
        ClusterEvent::PodPlaced(other)
        | ClusterEvent::PodRemoved(other)
        | ClusterEvent::WaitingPodRemoved(other) => {
            pod.template.owner.is_some()
                && other.template.owner.as_ref().map(|o| &o.uid)
                    == pod.template.owner.as_ref().map(|o| &o.uid)
        }
        ClusterEvent::Storage(event) => storage_may_help(pod, event),
        _ => false,
    }
}

/// Whether a volume of the pod is to be made for this node.
fn is_tied(pod: &PodInfo, node: &str, view: &View<'_>) -> bool {
    let volumes = view.volumes();
    let names = claims::names(pod);
    let mut open = names.iter().filter_map(|key| volumes.claim(key)).filter(|one| !one.is_bound());
    open.any(|claim| volumes.selected_node(claim).is_some_and(|selected| **selected == *node))
}

/// Whether a claim tied whoever uses it to another node than it does now. If that is a sibling, a
/// node that was left to it may be free. Which pods use a claim is not known here; that it is of
/// the pod's namespace has to do.
fn may_untie_sibling(pod: &PodInfo, change: &ChangedObject<'_, ClaimInfo>) -> bool {
    let ties = |claim: &ClaimInfo| (claim.selected_node.clone(), claim.volume.clone(), claim.lost);
    let is_tied = |claim: &ClaimInfo| claim.selected_node.is_some() || !claim.volume.is_empty();
    pod.template.owner.is_some()
        && change.new.key.namespace == pod.key.namespace
        && change.old.is_some_and(|old| is_tied(old) && ties(old) != ties(change.new))
}

fn storage_may_help(pod: &PodInfo, event: &StorageEvent<'_>) -> bool {
    match event {
        StorageEvent::Claim(change) => {
            claims::names(pod).contains(&change.new.key) || may_untie_sibling(pod, change)
        }
        StorageEvent::Volume(_) => true,
        StorageEvent::Class(change) => {
            change.old.is_none_or(|old| old.topologies != change.new.topologies)
        }
        StorageEvent::Driver(change) => {
            // The driver stops to say how much room it has, so that there may be some.
            change.old.is_some_and(|old| old.storage_capacity) && !change.new.storage_capacity
        }
        StorageEvent::NodeDrivers(change) => {
            change.old.is_none_or(|old| old.migrated != change.new.migrated)
        }
        StorageEvent::Capacity(change) => {
            change.old.is_none_or(|old| change.new.limit() > old.limit())
        }
        StorageEvent::Freed => true,
        StorageEvent::Detached(_) => false,
    }
}
