//! The state of the cluster after some steps of advice have been replayed.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::model::{PodKey, Str};
use crate::safety::admission::QuotaChanges;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// What the steps so far have changed.
#[derive(Clone, Debug, Default)]
pub(crate) struct Progress {
    /// The pods that have moved, on their new nodes.
    pub(super) overlay: Overlay,
    pub(super) quotas: QuotaChanges,
    /// The uids of the pods that have moved, and that may not be ready because no step has waited
    /// for them.
    pub(super) away: BTreeSet<Str>,
    /// The uids of the pods that have new volumes.
    pub(super) replaced: BTreeSet<Str>,
    /// The nodes that take no new pods.
    pub(super) closed: NodeSet,
}

impl Progress {
    pub(crate) fn view<'a>(&self, start: &View<'a>) -> View<'a> {
        start.with(self.overlay.clone())
    }

    /// Returns the cluster after the steps so far, with this pod removed from its node.
    pub(super) fn view_without<'a>(&self, start: &View<'a>, pod: &PodInfo) -> View<'a> {
        let mut overlay = self.overlay.clone();
        overlay.lift(pod);
        start.with(overlay)
    }

    /// Returns the node on which the steps so far have placed this pod, or None if no step has.
    pub(super) fn node_of(&self, pod: &PodInfo) -> Option<NodeIndex> {
        self.overlay.added.iter().find(|(moved, _)| moved.uid == pod.uid).map(|(_, node)| *node)
    }

    pub(super) fn has_placed(&self, pod: &PodKey) -> bool {
        self.overlay.added.iter().any(|(moved, _)| moved.key == *pod)
    }

    pub(super) fn place(&mut self, pod: &Arc<PodInfo>, node: NodeIndex) {
        self.overlay.relocate(pod, node);
    }
}
