//! ClaimsFit: places a pod on a node that has enough storage for all its new volumes together, if
//! there is such a node.

#[cfg(test)]
mod tests;

use super::domain_limits::refused_by_required_levels;
use super::storage::new_volumes;
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{
    ClusterEvent, Filter, Hint, Influence, Instance, Prepared, ReadyFilter, Refusals, Registration,
    SetPlugin, Status,
};
use crate::placement::TopologyMemo;
use crate::snapshot::{NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "ClaimsFit";

const REASON: &str = "node(s) with too little storage for all new volumes of the pod together";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "avoids nodes on which the new volumes of a pod do not fit together",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(ClaimsFit { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub(crate) struct ClaimsFit {
    memo: TopologyMemo,
}

struct EnoughStorage {
    /// The nodes with too little storage for the sum of the claims.
    short: NodeSet,
    /// The nodes that a later filter will refuse because they would break the limit of a `Required`
    /// level. This filter ignores them when it checks whether any node has enough storage.
    refused_later: NodeSet,
}

impl SetPlugin for ClaimsFit {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let mut short = NodeSet::default();
        // VolumeBinding has already checked each single claim, so only sums need checking.
        for volumes in new_volumes(pod, view).iter().filter(|volumes| volumes.count > 1) {
            let storage = view.free_storage(volumes.class);
            for node in view.nodes().present().iter() {
                let most = storage.on(node).filter_map(|pool| pool.bytes).max();
                if most.is_some_and(|bytes| bytes < volumes.bytes) {
                    short.insert(node);
                }
            }
        }
        if short.is_empty() {
            return Prepared::Skip;
        }
        let refused_later = refused_by_required_levels(pod, view, &self.memo);
        Prepared::filter(EnoughStorage { short, refused_later })
    }

    /// Never requeues a pod. This filter always leaves at least one node, so no pod is pending
    /// because of it.
    fn hint(&self, _: &PodInfo, _: &ClusterEvent<'_>) -> Hint {
        Hint::Skip
    }
}

impl Filter for EnoughStorage {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut open = nodes.clone();
        open.difference_with(&self.refused_later);
        // Refuse the nodes with too little storage only if another node remains. Some CSI drivers
        // publish only the size of their largest disk, so the volumes may still fit on a node that
        // seems too small.
        if !open.is_subset(&self.short) {
            let refused: NodeSet = self.short.intersection(nodes).collect();
            refusals.refuse_set(&refused, Status::unschedulable(REASON));
        }
    }

    fn compares_nodes(&self) -> bool {
        true
    }

    /// It never refuses a single node.
    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}
