//! What a user has to know before a member gets a new volume.

use std::sync::Arc;

use crate::analysis::replay::Replay;
use crate::model::any_of;
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The most nodes that the advice to create a PersistentVolume names.
const NODES_NAMED_MAX: usize = 3;

/// Returns the advice to create a PersistentVolume if the pod has claims whose StorageClass does
/// not provision volumes, and none of these nodes reaches a free volume for each of them.
pub(crate) fn missing_volume(view: &View<'_>, pod: &PodInfo, nodes: &NodeSet) -> Option<String> {
    let volumes = view.volumes();
    let claims = || volumes.shown().claims_of(pod).flatten();
    let is_by_hand = |claim: &&ClaimInfo| {
        volumes.shown().class(&claim.class).is_some_and(|class| !class.creates_volumes())
    };
    let mut nodes = nodes.clone();
    for claim in claims().filter(is_by_hand) {
        // A claim that is at least as large needs one of the same volumes.
        let needed = claims().filter(|it| it.class == claim.class && it.size >= claim.size).count();
        let free: Vec<_> = volumes.available(claim).map(|it| view.nodes_reaching(it)).collect();
        let has_enough =
            |node: &NodeIndex| free.iter().filter(|it| it.contains(*node)).count() >= needed;
        let served: NodeSet = nodes.iter().filter(has_enough).collect();
        if served.is_empty() {
            let names = any_of(nodes.iter().map(|node| view.nodes().name(node)), NODES_NAMED_MAX);
            let what = format!("of class {} for {} on {names}", claim.class, pod.key.name);
            return Some(match needed {
                1 => format!("create a PersistentVolume {what}, because none is free there"),
                _ => format!(
                    "create PersistentVolumes {what}, until one node has {needed} that are free"
                ),
            });
        }
        nodes = served;
    }
    None
}

/// Like `missing_volume`, but only for those of the `wanted` nodes that would then take the pod.
pub(crate) fn helpful_volume(
    replay: &Replay<'_>,
    view: &View<'_>,
    pod: &PodInfo,
    wanted: &NodeSet,
) -> Option<String> {
    let without_claims = PodInfo { volumes: Arc::default(), ..pod.clone() };
    let feasible = replay.feasible(&without_claims, view).into_iter();
    let open: NodeSet = feasible.filter(|node| wanted.contains(*node)).collect();
    if open.is_empty() { None } else { missing_volume(view, pod, &open) }
}
