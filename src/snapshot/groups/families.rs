//! Finds StatefulSets that form one database together, such as one StatefulSet for each server.
//!
//! Such StatefulSets are a *family*. What they have in common, such as a Service or a list of
//! peers, is a *tie*.

use std::collections::BTreeMap;

use crate::groups::{Family, Tie};
use crate::model::{PodKey, Str};
use crate::snapshot::orphans::uid_for_orphans;

#[derive(Debug, Default)]
pub(super) struct Families {
    /// For each namespace and tie (such as a shared Service), the names and uids of the
    /// StatefulSets that have the tie.
    tied: BTreeMap<(Str, Tie), BTreeMap<Str, Str>>,
    /// For each StatefulSet of which only orphaned pods exist, the properties (such as a Service)
    /// that it may share with other StatefulSets of the same database.
    of_orphans: BTreeMap<PodKey, Vec<Tie>>,
    /// The uids of the StatefulSets that have joined or left a family of sibling StatefulSets.
    changed: Vec<Str>,
}

impl Families {
    /// Returns the family of a StatefulSet, which identifies the database that it forms with other
    /// StatefulSets. `ties` are properties that they can have in common, such as a Service. The
    /// first one that several StatefulSets in the namespace share decides. Returns None if none is
    /// shared.
    pub(crate) fn of<'a>(&self, namespace: &Str, ties: &'a [Tie]) -> Option<&'a Family> {
        let is_shared = |tie: &&Tie| {
            self.tied.get(&(namespace.clone(), (*tie).clone())).is_some_and(|sets| sets.len() > 1)
        };
        ties.iter().find(is_shared).map(|tie| &tie.family)
    }

    pub(crate) fn of_orphans(&self, set: &PodKey) -> Option<&[Tie]> {
        self.of_orphans.get(set).map(Vec::as_slice)
    }

    pub(crate) fn set_of_orphans(&mut self, set: &PodKey, ties: Vec<Tie>) {
        if self.of_orphans(set).unwrap_or_default() == ties {
            return;
        }
        let uid = uid_for_orphans(set);
        let old = self.of_orphans.remove(set).unwrap_or_default();
        self.remove(set, &uid, &old);
        self.add(set, &uid, &ties);
        if !ties.is_empty() {
            self.of_orphans.insert(set.clone(), ties);
        }
    }

    pub(crate) fn add(&mut self, set: &PodKey, uid: &Str, ties: &[Tie]) {
        for tie in ties {
            let sets = self.tied.entry((set.namespace.clone(), tie.clone())).or_default();
            if sets.len() == 1 {
                self.changed.extend(sets.values().cloned());
            }
            if !sets.is_empty() {
                self.changed.push(uid.clone());
            }
            sets.insert(set.name.clone(), uid.clone());
        }
    }

    pub(crate) fn remove(&mut self, set: &PodKey, uid: &Str, ties: &[Tie]) {
        for tie in ties {
            let key = (set.namespace.clone(), tie.clone());
            let Some(sets) = self.tied.get_mut(&key) else { continue };
            sets.remove(&set.name);
            if sets.len() == 1 {
                self.changed.extend(sets.values().cloned());
            }
            match sets.is_empty() {
                true => _ = self.tied.remove(&key),
                false => self.changed.push(uid.clone()),
            }
        }
    }

    /// Returns and clears the uids of the StatefulSets whose pods may now belong to different
    /// groups.
    pub(crate) fn take_changed(&mut self) -> Vec<Str> {
        std::mem::take(&mut self.changed)
    }
}
