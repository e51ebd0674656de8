//! Tracks how many more volumes each node can attach, so that only nearly full nodes need a closer
//! look.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{NodeAttached, NodeDrivers};
use crate::model::Str;

/// How many more volumes each node can attach, for nodes whose drivers have limits. With several
/// drivers, the lowest number is used.
#[derive(Debug, Default)]
pub(super) struct Headroom {
    of_node: FxHashMap<Str, (Arc<NodeDrivers>, i64)>,
    ascending: BTreeSet<(i64, Str)>,
    /// The nodes that have changed since the last call of `take_changed`. None means that all nodes
    /// must be read again.
    changed: Mutex<Option<FxHashSet<Str>>>,
}

impl Headroom {
    /// Sets the CSI drivers of a node, and recomputes its headroom. None means that its CSINode was
    /// deleted.
    pub(super) fn set(
        &mut self,
        node: &str,
        drivers: Option<Arc<NodeDrivers>>,
        attached: Option<&NodeAttached>,
    ) {
        if let Some((name, (_, old))) = self.of_node.remove_entry(node) {
            self.ascending.remove(&(old, name));
        }

        let changed = self.changed.get_mut().unwrap_or_else(PoisonError::into_inner);
        let Some(drivers) = drivers else {
            *changed = None;
            return;
        };
        if let Some(changed) = changed {
            changed.insert(drivers.name.clone());
        }
        let left = drivers.drivers.iter().filter_map(|(driver, limit)| {
            let used = attached.map_or(0, |attached| attached.len(driver));
            Some(i64::from((*limit)?).saturating_sub_unsigned(used as u64))
        });
        if let Some(left) = left.min() {
            self.ascending.insert((left, drivers.name.clone()));
            self.of_node.insert(drivers.name.clone(), (drivers, left));
        }
    }

    /// Recomputes the headroom of a node after its volumes have changed.
    pub(super) fn update(&mut self, node: &str, attached: Option<&NodeAttached>) {
        if let Some((drivers, _)) = self.of_node.get(node) {
            self.set(node, Some(drivers.clone()), attached);
        }
    }

    /// Returns how many more volumes the node can attach, or None if it has no limit.
    pub(super) fn of(&self, node: &str) -> Option<i64> {
        self.of_node.get(node).map(|(_, left)| *left)
    }

    pub(super) fn take_changed(&self) -> Option<FxHashSet<Str>> {
        self.changed.lock().unwrap_or_else(PoisonError::into_inner).replace(FxHashSet::default())
    }

    pub(super) fn below(&self, volumes: i64) -> impl Iterator<Item = &Str> {
        self.ascending.iter().take_while(move |(left, _)| *left < volumes).map(|(_, node)| node)
    }
}
