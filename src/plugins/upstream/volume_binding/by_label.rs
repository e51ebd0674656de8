//! An index that finds, from a node's labels, the entries (such as volumes) that may suit it.

use rustc_hash::FxHashMap;

use crate::model::{Labels, Str};

/// Indexes entries, such as volumes, by a label that a node must have to use them. An entry is
/// identified by a number, its *rank*. With a thousand local volumes, one for each node, a node
/// needs one lookup instead of a thousand comparisons.
#[derive(Debug, Default)]
pub(super) struct ByLabel {
    keys: Vec<(Str, FxHashMap<Str, Vec<usize>>)>,
    anywhere: Vec<usize>,
}

impl ByLabel {
    /// Adds an entry, whose `rank` must be higher than all earlier ones. `demanded` is a label key
    /// and its allowed values: a node needs one of them to use the entry. With None, the entry may
    /// suit any node.
    pub(super) fn insert(&mut self, demanded: Option<(&Str, &[Str])>, rank: usize) {
        let Some((key, values)) = demanded else {
            self.anywhere.push(rank);
            return;
        };
        let position = self.keys.iter().position(|(own, _)| own == key).unwrap_or_else(|| {
            self.keys.push((key.clone(), FxHashMap::default()));
            self.keys.len() - 1
        });
        for value in values {
            let filed = self.keys[position].1.entry(value.clone()).or_default();
            // `values` may contain duplicates, so do not add the same rank twice.
            if filed.last() != Some(&rank) {
                filed.push(rank);
            }
        }
    }

    /// Returns the lowest rank that may suit a node with these labels and for which `accept` is
    /// true.
    pub(super) fn first(
        &self,
        labels: &Labels,
        mut accept: impl FnMut(usize) -> bool,
    ) -> Option<usize> {
        let filed = self.keys.iter().filter_map(|(key, values)| values.get(labels.get(key)?));
        let lists = filed.chain([&self.anywhere]);
        lists.filter_map(|ranks| ranks.iter().copied().find(|rank| accept(*rank))).min()
    }
}
