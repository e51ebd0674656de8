//! An index of volumes by class and by required node label, which avoids scanning all volumes.

use std::collections::{BTreeMap, BTreeSet};

use super::VolumeInfo;
use crate::model::Str;

#[derive(Debug, Default)]
pub(super) struct Places {
    /// The names of the volumes of each class. Those with a node affinity come last.
    by_class: BTreeMap<Str, BTreeSet<(bool, Str)>>,
    /// For each label key and list of allowed values, how many volumes require it of their nodes.
    demanded: BTreeMap<(Str, Vec<Str>), usize>,
}

impl Places {
    pub(super) fn insert(&mut self, volume: &VolumeInfo) {
        self.by_class.entry(volume.class.clone()).or_default().insert(rank(volume));
        if let Some(label) = demanded_label(volume) {
            *self.demanded.entry(label).or_default() += 1;
        }
    }

    pub(super) fn remove(&mut self, volume: &VolumeInfo) {
        if let Some(of_class) = self.by_class.get_mut(&volume.class) {
            of_class.remove(&rank(volume));
            if of_class.is_empty() {
                self.by_class.remove(&volume.class);
            }
        }

        let Some(label) = demanded_label(volume) else { return };
        match self.demanded.get_mut(&label) {
            Some(volumes) if *volumes > 1 => *volumes -= 1,
            _ => _ = self.demanded.remove(&label),
        }
    }

    pub(super) fn example(&self, class: &str) -> Option<&Str> {
        self.by_class.get(class)?.last().map(|(_, name)| name)
    }

    pub(super) fn demanded_labels(&self) -> impl Iterator<Item = (&Str, &[Str])> {
        self.demanded.keys().map(|(key, values)| (key, values.as_slice()))
    }
}

fn rank(volume: &VolumeInfo) -> (bool, Str) {
    (volume.affinity.is_some(), volume.name.clone())
}

fn demanded_label(volume: &VolumeInfo) -> Option<(Str, Vec<Str>)> {
    let (key, values) = volume.affinity.as_ref()?.demanded_label()?;
    Some((key.clone(), values.to_vec()))
}
