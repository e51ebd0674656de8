//! Finds a pod that can move to another node, to make room for a pending pod.

use std::sync::Arc;

use super::ExplainQuestion;
use crate::analysis::controllers::for_filters;
use crate::analysis::replay::Replay;
use crate::framework::move_off;
use crate::model::PodKey;
use crate::safety::is_recreated;
use crate::snapshot::{NodeIndex, Overlay, PodInfo, View};

/// The most pods of a node that are tried for a move. Each costs two runs of all filters.
const PODS_TRIED_MAX: usize = 8;

/// Returns a pod that can move off this node and frees enough room for the pending `pod`. It tries
/// up to `PODS_TRIED_MAX` pods, those with small requests first, and never a member of a database.
pub(super) fn movable_from(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: NodeIndex,
    replay: &Replay<'_>,
) -> Option<PodKey> {
    let view = question.view;
    let is_enough = |other: &PodInfo| {
        let node = view.node(node);
        pod.template.requests.iter().all(|(name, wanted)| {
            let kept = node.requested().get(name) - other.template.requests.get(name);
            wanted == 0 || wanted <= node.allocatable().get(name).saturating_sub(kept)
        })
    };
    let there = view.pods_on(node).filter(|other| is_free(view, other) && is_enough(other));
    let mut there: Vec<&Arc<PodInfo>> = there.collect();
    there.sort_by_cached_key(|other| {
        (
            other.template.requests.iter().map(|(_, amount)| amount).collect::<Vec<_>>(),
            other.key.clone(),
        )
    });
    let found = there.into_iter().take(PODS_TRIED_MAX).find(|other| {
        fits_without(question, pod, node, other)
            && starts_elsewhere(question, pod, node, other, replay)
            && replay.check(&move_off(view, other, node)).is_ok()
    });
    found.map(|other| other.key.clone())
}

/// Whether the pending `pod` fits on `node` once `other` has left it.
fn fits_without(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: NodeIndex,
    other: &PodInfo,
) -> bool {
    let removed = [other.uid.clone()].into();
    let view = question.view.with(Overlay { removed, ..Overlay::default() });
    let filtered = question.framework.filter(pod, &view);
    filtered.is_ok_and(|filtered| filtered.feasible.contains(&node))
}

/// Whether the pending pod would fit on the node if all movable pods left, and at least one of them
/// can start elsewhere. Members of databases are not movable.
pub(super) fn can_be_freed(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: NodeIndex,
    replay: &Replay<'_>,
) -> bool {
    let view = question.view;
    let free = || view.pods_on(node).filter(|other| is_free(view, other));
    let starts = |other: &Arc<PodInfo>| starts_elsewhere(question, pod, node, other, replay);
    question.framework.fits(pod, &view.with(Overlay::without(free())), node)
        && free().take(PODS_TRIED_MAX).any(starts)
}

/// Whether advice may move this pod: a controller would recreate it elsewhere, it is not being
/// deleted, and it is not a member of a database.
fn is_free(view: &View<'_>, pod: &PodInfo) -> bool {
    is_recreated(pod) && !pod.terminating && view.memberships(pod).is_empty()
}

/// Whether the replacement of `other` fits on a different node, once the pending `pod` has taken
/// its place on `node`.
fn starts_elsewhere(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: NodeIndex,
    other: &PodInfo,
    replay: &Replay<'_>,
) -> bool {
    let Some(next) = replay.controllers.next_pod(&other.key) else { return false };
    let view = question.view.with(Overlay {
        removed: [other.uid.clone()].into(),
        added: vec![(Arc::new(pod.clone()), node)],
        ..Overlay::default()
    });
    replay.feasible(&for_filters(&view, &next), &view).iter().any(|target| *target != node)
}
