//! An index that finds the selectors which may match a pod, by the pod's namespace and labels.

use std::sync::OnceLock;

use rustc_hash::FxHashMap;

use crate::model::{Labels, PodKey, Str};

/// An index of numbered entries, such as selectors. Each entry is filed under what a pod needs to
/// match it: a namespace, one label, both, or neither.
///
/// An entry that requires several labels is filed under the label with the fewest entries so far.
/// For example, `app=postgres` may be in a thousand selectors, and `cluster=orders` in only one.
#[derive(Clone, Debug, Default)]
pub(crate) struct PodIndex {
    namespaces: FxHashMap<Option<Str>, IndexEntries>,
}

/// An index of objects that select pods of their own namespace, and rarely change their selectors.
/// It is built on first use. To outdate it, replace it with the default.
#[derive(Clone, Debug, Default)]
pub(crate) struct SelectorIndex(OnceLock<(Vec<PodKey>, PodIndex)>);

/// The namespace and the label under which an entry is indexed. They are needed to remove it.
#[derive(Clone, Debug)]
pub(crate) struct Filing {
    namespace: Option<Str>,
    label: Option<(Str, Str)>,
}

#[derive(Clone, Debug, Default)]
struct IndexEntries {
    by_label: FxHashMap<(Str, Str), Vec<usize>>,
    unlabelled: Vec<usize>,
}

impl PodIndex {
    /// Adds an entry that matches only pods with all these labels in `namespace`. None means any
    /// namespace.
    pub(crate) fn insert<'a>(
        &mut self,
        namespace: Option<&Str>,
        labels: impl Iterator<Item = (&'a Str, &'a Str)>,
        entry: usize,
    ) -> Filing {
        let namespace = namespace.cloned();
        let entries = self.namespaces.entry(namespace.clone()).or_default();
        let filed_under = |label: &(Str, Str)| entries.by_label.get(label).map_or(0, Vec::len);
        let label = labels.map(|(key, value)| (key.clone(), value.clone())).min_by_key(filed_under);
        match &label {
            Some(label) => entries.by_label.entry(label.clone()).or_default(),
            None => &mut entries.unlabelled,
        }
        .push(entry);
        Filing { namespace, label }
    }

    pub(crate) fn remove(&mut self, filing: &Filing, entry: usize) {
        let Some(entries) = self.namespaces.get_mut(&filing.namespace) else {
            return;
        };
        match &filing.label {
            Some(label) => {
                if let Some(filed) = entries.by_label.get_mut(label) {
                    take_out(filed, entry);
                    if filed.is_empty() {
                        entries.by_label.remove(label);
                    }
                }
            }
            None => take_out(&mut entries.unlabelled, entry),
        }
        if entries.by_label.is_empty() && entries.unlabelled.is_empty() {
            self.namespaces.remove(&filing.namespace);
        }
    }

    /// Returns each entry that may match a pod with this namespace and these labels, once.
    pub(crate) fn candidates<'a>(
        &'a self,
        namespace: &Str,
        labels: &'a Labels,
    ) -> impl Iterator<Item = usize> + 'a {
        let near = self.namespaces.get(&Some(namespace.clone()));
        let all = [near, self.namespaces.get(&None)];
        all.into_iter().flatten().flat_map(|entries| entries.candidates(labels))
    }
}

impl SelectorIndex {
    /// The objects that may select a pod. `all` has each object with the labels that it demands.
    pub(crate) fn candidates<'a, L: Iterator<Item = (&'a Str, &'a Str)>>(
        &'a self,
        all: impl Iterator<Item = (&'a PodKey, L)>,
        namespace: &Str,
        labels: &'a Labels,
    ) -> impl Iterator<Item = &'a PodKey> {
        let (keys, index) = self.0.get_or_init(|| {
            let mut keys = Vec::new();
            let mut index = PodIndex::default();
            for (key, labels) in all {
                index.insert(Some(&key.namespace), labels, keys.len());
                keys.push(key.clone());
            }
            (keys, index)
        });
        index.candidates(namespace, labels).filter_map(|position| keys.get(position))
    }
}

impl IndexEntries {
    fn candidates<'a>(&'a self, labels: &'a Labels) -> impl Iterator<Item = usize> + 'a {
        // Skip the lookups if no entry is indexed by a label.
        let labels = (!self.by_label.is_empty()).then(|| labels.iter());
        let filed = labels
            .into_iter()
            .flatten()
            .filter_map(|(key, value)| self.by_label.get(&(key.clone(), value.clone())));
        filed.flatten().chain(&self.unlabelled).copied()
    }
}

fn take_out(entries: &mut Vec<usize>, entry: usize) {
    if let Some(position) = entries.iter().position(|filed| *filed == entry) {
        entries.swap_remove(position);
    }
}
