//! The objects of manifests, each once. Overlays and clusters define the same object again, and
//! nothing shows which copy runs.

use std::collections::BTreeMap;
use std::path::PathBuf;

use serde_json::Value;

use crate::api::decode::{InputGaps, TextLocation, object_name};
use crate::api::operators::{OperatorBudgets, differ, members};
use crate::model::Place;

/// The group, kind, namespace and name of an object.
pub(super) type Identity = [String; 4];

/// One definition of an object.
pub(super) struct Definition {
    pub identity: Identity,
    pub file: PathBuf,
    pub location: TextLocation,
    /// The place of this definition, and then those of its copies.
    pub places: Vec<Place>,
    pub value: Value,
    /// Whether it can have the members of a database.
    pub has_members: bool,
    pub is_policy: bool,
}

#[derive(Default)]
pub(super) struct Definitions {
    pub all: Vec<Definition>,
    /// The index of each in `all`.
    known: BTreeMap<Identity, usize>,
}

impl Definitions {
    /// Of two copies, the longer one counts, because it is the more complete. Returns a warning if
    /// they differ in a field that may matter.
    pub(super) fn add(&mut self, mut new: Definition, gaps: &mut InputGaps) -> Option<String> {
        let index = *self.known.entry(new.identity.clone()).or_insert(self.all.len());
        let Some(old) = self.all.get_mut(index).filter(|_| !new.identity[3].is_empty()) else {
            self.all.push(new);
            return None;
        };
        let matters = new.is_policy || old.has_members || new.has_members;
        let specs = [&old.value["spec"], &new.value["spec"]];
        let is_other = specs[0] != specs[1];
        let warning = (matters && is_other && (new.is_policy || differ(specs[0], specs[1])))
            .then(|| note_difference(old, &new, gaps));
        if is_other && new.value.to_string().len() > old.value.to_string().len() {
            std::mem::swap(old, &mut new);
        }
        old.places.append(&mut new.places);
        warning
    }

    /// The places of each object, by [`object_name`].
    pub(super) fn places(&self) -> BTreeMap<String, Vec<Place>> {
        // Cluster API has a kind Cluster too. A database comes last, and so takes the name.
        let mut all = Vec::from_iter(&self.all);
        all.sort_by_key(|it| it.has_members);
        let places = all.into_iter().map(|Definition { identity, places, .. }| {
            let [_, kind, namespace, name] = identity;
            let namespace = if kind == "ClusterPlacementPolicy" { "" } else { namespace };
            (object_name(kind, namespace, name), places.clone())
        });
        places.collect()
    }
}

fn note_difference(old: &Definition, new: &Definition, gaps: &mut InputGaps) -> String {
    let [group, kind, namespace, name] = &new.identity;
    let text =
        format!("{kind} {name} differs between {} and {}", old.file.display(), new.file.display());
    let places = [&old.places[..], &new.places].concat();
    if new.is_policy {
        gaps.policies.push((text.clone(), places.clone()));
    }
    let blocks = |copy: &&Definition| {
        let sets = members(group, &copy.value, &[]);
        sets.iter().any(|set| set.budgets == OperatorBudgets::KeepsPrimary)
    };
    gaps.overlay(object_name(kind, namespace, name), places, [old, new].iter().all(blocks));
    text
}
