//! Decides which events may help a pod that was refused because of its claims.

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
        // A sibling for which a node was reserved has been placed or deleted, so that node may be
        // available now.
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

/// Whether an unbound claim of the pod has selected this node.
fn is_tied(pod: &PodInfo, node: &str, view: &View<'_>) -> bool {
    let volumes = view.volumes();
    let names = claims::names(pod);
    let mut open = names.iter().filter_map(|key| volumes.claim(key)).filter(|one| !one.is_bound());
    open.any(|claim| volumes.selected_node(claim).is_some_and(|selected| **selected == *node))
}

/// Whether `change` may free a node that was reserved for another pod of the same controller: the
/// claim had a selected node or a volume, and that has changed. It is not known here which pods use
/// a claim, so any claim in the pod's namespace counts.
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
            // The driver has stopped publishing its capacity, so every node is now assumed to have
            // room.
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
