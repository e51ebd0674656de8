//! Which nodes have pods of which priority, so that preemption skips the nodes without victims.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::{NodeIndex, NodeSet, View};

/// The number of pods by priority and node.
#[derive(Debug, Default)]
pub(super) struct Priorities(BTreeMap<i32, FxHashMap<NodeIndex, u32>>);

impl Priorities {
    pub(super) fn count(&mut self, priority: i32, node: NodeIndex, comes: bool) {
        let nodes = self.0.entry(priority).or_default();
        let pods = nodes.entry(node).or_default();
        *pods = if comes { *pods + 1 } else { pods.saturating_sub(1) };

        if *pods == 0 {
            nodes.remove(&node);
        }
        if nodes.is_empty() {
            self.0.remove(&priority);
        }
    }
}

impl View<'_> {
    /// Returns the nodes that have a pod with a priority below `priority`. This includes pods that
    /// the overlay removes.
    pub(crate) fn nodes_with_pods_below(&self, priority: i32) -> NodeSet {
        let placed = self.snapshot().priorities.0.range(..priority);
        let changed = self.changes().filter(|(pod, ..)| pod.template.priority < priority);
        let placed = placed.flat_map(|(_, nodes)| nodes.keys().copied());
        placed.chain(changed.map(|(_, node, _)| node)).collect()
    }
}
