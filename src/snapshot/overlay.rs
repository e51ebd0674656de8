//! What-if changes on top of a snapshot.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::node_set::NodeIndex;
use super::pod_info::PodInfo;
use super::volumes::ClaimDecision;
use crate::model::Str;

/// Hypothetical changes to a snapshot: pods that are added to nodes, and pods that are removed.
#[derive(Clone, Debug, Default)]
pub struct Overlay {
    pub added: Vec<(Arc<PodInfo>, NodeIndex)>,
    pub removed: BTreeSet<Str>,
    /// The decisions about the claims of the added pods, by the uid of the pod.
    pub claims: BTreeMap<Str, Vec<ClaimDecision>>,
}

impl Overlay {
    pub(crate) fn without<'a>(pods: impl IntoIterator<Item = &'a Arc<PodInfo>>) -> Self {
        Self { removed: pods.into_iter().map(|pod| pod.uid.clone()).collect(), ..Self::default() }
    }

    /// Moves a pod from its current node to `node`.
    pub(crate) fn relocate(&mut self, pod: &Arc<PodInfo>, node: NodeIndex) {
        self.lift(pod);
        self.added.push((pod.clone(), node));
    }

    /// Removes a pod from its node, even if it was this overlay that added the pod.
    pub(crate) fn lift(&mut self, pod: &PodInfo) {
        self.added.retain(|(moved, _)| moved.uid != pod.uid);
        self.removed.insert(pod.uid.clone());
    }
}
