//! Determines which autoscaler, if any, is able to remove each node.

use std::collections::BTreeMap;

use crate::api;
use crate::api::autoscaler::{
    DELETION_CANDIDATE, DO_NOT_DISRUPT, SCALE_DOWN_DISABLED, Scaling, is_marked,
};
use crate::api::node_pool::{NodePool, POOL_LABEL};
use crate::model::{Str, Taint};
use crate::placement::ZONE;
use crate::snapshot::{NodeIndex, NodeInfo, View};

/// Which autoscaler is able to remove a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Remover {
    Nobody,
    ClusterAutoscaler,
    Karpenter,
    /// No node pool, autoscaler status or taint tells whether an autoscaler manages the node.
    Unknown,
}

/// Facts about each node that affect scale-down and are missing from the snapshot, by node name.
#[derive(Debug, Default)]
pub(super) struct NodeMarks(BTreeMap<Str, Marks>);

#[derive(Debug, PartialEq)]
struct Marks {
    uid: Str,
    /// Whether the node has an annotation that forbids the autoscaler to remove the node.
    is_kept: bool,
    /// Whether the node ever had Cluster Autoscaler's deletion-candidate taint. This is remembered
    /// because the autoscaler removes the taint once Quorate protects the node from scale-down.
    was_candidate: bool,
}

impl NodeMarks {
    /// Records a node's uid, scale-down annotation and taint. Returns whether the record changed.
    pub(super) fn set(&mut self, node: &api::Node) -> bool {
        let meta = &node.metadata;
        let old = self.0.get(&meta.name).filter(|old| old.uid == meta.uid);
        let key =
            if meta.labels.contains_key(POOL_LABEL) { DO_NOT_DISRUPT } else { SCALE_DOWN_DISABLED };
        let was_candidate =
            old.is_some_and(|old| old.was_candidate) || is_candidate(&node.spec.taints);
        let new = Marks { uid: meta.uid.clone(), is_kept: is_marked(meta, key), was_candidate };
        let has_changed = old != Some(&new);
        self.0.insert(meta.name.clone(), new);
        has_changed
    }

    pub(super) fn remove(&mut self, node: &str) {
        self.0.remove(node);
    }

    pub(super) fn uid_of(&self, node: &str) -> Str {
        self.0.get(node).map(|marks| marks.uid.clone()).unwrap_or_default()
    }

    /// Whether the Node with `uid` has been replaced by another Node of the same name.
    pub(super) fn is_replaced(&self, node: &str, uid: &Str) -> bool {
        self.0.get(node).is_some_and(|marks| !marks.uid.is_empty() && marks.uid != *uid)
    }

    pub(super) fn removers(&self, view: &View<'_>) -> BTreeMap<NodeIndex, Remover> {
        let all = &view.snapshot().node_pools;
        let pools = all.of_cluster(&view.topology(&ZONE.into()));
        let status = all.status_beside(&[]);
        let remover = |node: &NodeInfo| match (
            self.0.get(&node.name),
            remover_by_pools(node, &pools, status),
        ) {
            (Some(Marks { is_kept: true, .. }), _) => Remover::Nobody,
            (Some(Marks { was_candidate: true, .. }), Remover::Unknown) => {
                Remover::ClusterAutoscaler
            }
            (_, Remover::Nobody) if is_candidate(&node.taints) => Remover::ClusterAutoscaler,
            (_, remover) => remover,
        };
        view.nodes().present().iter().map(|node| (node, remover(view.nodes().info(node)))).collect()
    }
}

/// Whether Cluster Autoscaler means to remove a node with these taints.
pub(super) fn is_candidate(taints: &[Taint]) -> bool {
    taints.iter().any(|taint| taint.key == DELETION_CANDIDATE)
}

fn remover_by_pools(
    node: &NodeInfo,
    pools: &[(&Str, &NodePool)],
    status: Option<Scaling>,
) -> Remover {
    let own = pools.iter().filter(|(_, pool)| may_be_of(node, pool));
    let may_shrink = own.filter_map(|(_, pool)| Some(pool.scaling?.may_shrink)).max();
    if node.is_of_karpenter() {
        return if may_shrink == Some(false) { Remover::Nobody } else { Remover::Karpenter };
    }
    match may_shrink.or(status.map(|status| status.may_shrink)) {
        Some(true) => Remover::ClusterAutoscaler,
        Some(false) => Remover::Nobody,
        None => Remover::Unknown,
    }
}

/// Whether `pool` could own `node`, judged by Karpenter's pool label, or else by zone and labels.
fn may_be_of(node: &NodeInfo, pool: &NodePool) -> bool {
    let allows = |key: &str, values: &[Str]| {
        values.is_empty() || node.labels.get(key).is_none_or(|value| values.contains(value))
    };
    let mut labels =
        pool.requirements.iter().filter(|rule| !pool.is_of_karpenter || rule.key == POOL_LABEL);
    pool.is_of_karpenter == node.is_of_karpenter()
        && (pool.is_of_karpenter || allows(ZONE, &pool.zones))
        && labels.all(|rule| allows(&rule.key, &rule.values))
}
