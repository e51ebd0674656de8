//! The delivered objects of a kind, to compute the changes that lead to a new list.

use rustc_hash::FxHashMap;

use super::Batch;
use crate::api::{Kind, ObjectChange, ObjectMeta};
use crate::model::{PodKey, Str, is_older};
use crate::planted::{Bug, planted};

/// The last delivered state of each object, by name.
#[derive(Debug)]
pub(super) struct Ledger {
    /// None for a custom resource.
    kind: Option<Kind>,
    known: FxHashMap<PodKey, KnownObject>,
    /// The number of the current list, to find objects that it does not have.
    listing: u32,
}

#[derive(Debug)]
struct KnownObject {
    uid: Str,
    resource_version: Str,
    /// The last list that contained the object.
    listing: u32,
}

impl Ledger {
    pub(super) fn new(kind: Option<Kind>) -> Self {
        Self { kind, known: FxHashMap::default(), listing: 0 }
    }

    pub(super) fn begin_listing(&mut self) {
        self.listing = self.listing.wrapping_add(1);
    }

    /// Delivers an object, unless exactly this state has been delivered. If another object with the
    /// same name exists, it is replaced: a delete, then an upsert. The same happens if the state is
    /// older. Objects without a name are ignored: an API server has none.
    pub(super) fn upsert(&mut self, object: ObjectChange, out: &mut Batch) {
        let Some(meta) = object.meta() else { return };
        let key = meta.key();
        if key.name.is_empty() {
            let kind = self.kind.map_or("CustomResource", Kind::name);
            tracing::error!(kind, "Ignoring an object without a name.");
            return;
        }
        let new = KnownObject {
            uid: meta.uid.clone(),
            resource_version: meta.resource_version.clone(),
            listing: self.listing,
        };
        if let Some(old) = self.known.get_mut(&key) {
            let same_object = old.uid == new.uid;
            if same_object && old.resource_version == new.resource_version {
                old.listing = self.listing;
                return;
            }
            // An older state means that the API server was restored from a backup. Changes since
            // then are undone, and nobody may keep them.
            let is_undone = is_older(&new.resource_version, &old.resource_version);
            if !same_object || is_undone {
                out.push(ObjectChange::deletion(self.kind, key, old.uid.clone()));
            }
            *old = new;
        } else {
            self.known.insert(key, new);
        }
        out.push(object);
    }

    /// Delivers a delete. An object with the same name and another uid is deleted too, because an
    /// API server has at most one object with a name.
    pub(super) fn delete(&mut self, object: &ObjectMeta, out: &mut Batch) {
        let key = object.key();
        if let Some(known) = self.known.remove(&key)
            && known.uid != object.uid
        {
            out.push(ObjectChange::deletion(self.kind, key.clone(), known.uid));
        }
        out.push(ObjectChange::deletion(self.kind, key, object.uid.clone()));
    }

    /// The list contains the object, but it cannot be decoded.
    pub(super) fn keep(&mut self, key: &PodKey) {
        if let Some(known) = self.known.get_mut(key) {
            known.listing = self.listing;
        }
    }

    /// Delivers a delete for each object that the list does not contain, sorted by name.
    pub(super) fn end_listing(&mut self, out: &mut Batch) {
        if planted(Bug::ListKeepsTheDead) {
            return;
        }
        let listing = self.listing;
        let mut gone: Vec<PodKey> = self
            .known
            .iter()
            .filter(|(_, known)| known.listing != listing)
            .map(|(key, _)| key.clone())
            .collect();
        gone.sort();
        for key in gone {
            if let Some(known) = self.known.remove(&key) {
                out.push(ObjectChange::deletion(self.kind, key, known.uid));
            }
        }
    }
}
