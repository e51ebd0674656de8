//! What a user has to know before a member gets a new volume.

use super::pinned;
use crate::model::any_of;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{Member, NodeSet, PodInfo, View};

/// The most nodes that the advice to create a PersistentVolume names.
const NODES_NAMED_MAX: usize = 3;

/// Returns the advice to create a PersistentVolume if the pod has a claim whose StorageClass does
/// not provision volumes, and no free volume is reachable from these nodes.
pub fn missing_volume(view: &View<'_>, pod: &PodInfo, nodes: &NodeSet) -> Option<String> {
    let volumes = view.volumes();
    let missing = volumes.shown().claims_of(pod).flatten().find(|claim| {
        let class = volumes.shown().class(&claim.class);
        let is_by_hand = class.is_some_and(|class| !class.creates_volumes());
        let mut free = volumes.available(claim);
        is_by_hand && !free.any(|one| pinned::is_reached_from_any(view, one, nodes))
    });
    let names = nodes.iter().map(|node| view.nodes().name(node));
    Some(format!(
        "create a PersistentVolume of class {} for {} on {}, because none is free there",
        missing?.class,
        pod.key.name,
        any_of(names, NODES_NAMED_MAX)
    ))
}

/// Returns a warning that deleting the pod's claims destroys its data. Returns None if all claims
/// are unbound or their volumes are retained. `other` is the database's only other member, if there
/// is just one.
pub fn data_loss(view: &View<'_>, pod: &PodInfo, other: Option<&Member>) -> Option<String> {
    let volumes = view.volumes().shown();
    // If the claim or its volume is missing from the input, assume that deleting it destroys data.
    let has_data = |claim: Option<&ClaimInfo>| {
        let volume = claim.map(|claim| volumes.volume(&claim.volume));
        let is_unbound = claim.is_some_and(|claim| claim.volume.is_empty());
        !is_unbound && volume.flatten().is_none_or(|volume| !volume.is_retained)
    };
    let others = match other {
        Some(other) => format!("{} has", other.pod.key.name),
        None => "the other members have".to_owned(),
    };
    volumes.claims_of(pod).any(has_data).then(|| {
        format!(
            "This deletes the data of {} for good. Do it only if {others} a complete copy",
            pod.key.name
        )
    })
}
