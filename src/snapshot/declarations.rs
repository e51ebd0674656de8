//! What custom resources say of the sizes of groups.

use std::collections::{BTreeMap, BTreeSet};

use crate::api::{CustomResource, LabelValues, Object, ObjectMeta};
use crate::groups::{MEMBERS_MAX, ResourceKind, SizeField, Synchronous};
use crate::model::{PodKey, Str};

/// The custom resources of a cluster by their names, which objects of several kinds may share.
#[derive(Debug, Default)]
pub(super) struct Declarations(BTreeMap<PodKey, Vec<CustomResource>>);

impl Declarations {
    /// Takes in an object. Returns whether it says anything new: most changes are of a status.
    pub(super) fn set(&mut self, resource: &CustomResource) -> bool {
        let metadata = ObjectMeta { uid: resource.metadata.uid.clone(), ..ObjectMeta::default() };
        let CustomResource { group, kind, spec, .. } = resource.clone();
        let new = CustomResource { group, kind, metadata, spec };
        let namesakes = self.0.entry(resource.key()).or_default();
        let is_of_kind = |old: &CustomResource| old.group == new.group && old.kind == new.kind;
        if namesakes.contains(&new) {
            return false;
        }
        namesakes.retain(|old| !is_of_kind(old));
        namesakes.push(new);
        true
    }

    /// Forgets an object, which its uid tells from namesakes of other kinds. Returns whether it was
    /// known.
    pub(super) fn remove(&mut self, key: &PodKey, uid: &str) -> bool {
        let Some(namesakes) = self.0.get_mut(key) else {
            return false;
        };
        let before = namesakes.len();
        namesakes.retain(|one| *one.metadata.uid != *uid);
        let is_gone = namesakes.len() < before;
        if namesakes.is_empty() {
            self.0.remove(key);
        }
        is_gone
    }

    pub(super) fn named(&self, key: &PodKey) -> &[CustomResource] {
        self.0.get(key).map_or(&[], Vec::as_slice)
    }

    /// Whether an object has something in the field at this path.
    pub(super) fn has_field(&self, key: &PodKey, group: &str, kind: &str, path: &str) -> bool {
        let namesakes = self.0.get(key).into_iter().flatten();
        let mut found = namesakes.filter(|one| *one.group == *group && *one.kind == *kind);
        found.any(|one| one.has_field(path))
    }

    /// Whether a switch is on in any of the objects of these names.
    pub(super) fn is_on(
        &self,
        namespace: &Str,
        names: &BTreeSet<&Str>,
        resource: &ResourceKind,
        path: &str,
    ) -> bool {
        let keys = names.iter().map(|name| PodKey::new(namespace.clone(), (*name).clone()));
        let namesakes = keys.filter_map(|key| self.0.get(&key)).flatten();
        namesakes.filter(|one| resource.is_of(one)).any(|one| one.is_on(path))
    }

    /// How many replicas have to confirm each write, by the objects of these names.
    pub(super) fn confirming_replicas(
        &self,
        namespace: &Str,
        names: &BTreeSet<&Str>,
        resource: &ResourceKind,
        fields: &Synchronous,
    ) -> u32 {
        let keys = names.iter().map(|name| PodKey::new(namespace.clone(), (*name).clone()));
        let namesakes = keys.filter_map(|key| self.0.get(&key)).flatten();
        let goes_on = |one: &CustomResource| {
            fields.unless.as_ref().is_some_and(|setting| one.has_setting(setting))
        };
        let demanding = namesakes.filter(|one| resource.is_of(one) && !goes_on(one));
        let none = |_: &str| BTreeSet::new();
        let number = |one: &CustomResource| {
            fields.replicas.iter().filter_map(|path| one.number(path, &none)).max()
        };
        demanding.filter_map(number).max().unwrap_or(0)
    }

    /// How many voters the objects of these names ask for together, in a group whose members have
    /// these values for labels; none unless all of them say it, or where they want none.
    pub(super) fn size(
        &self,
        namespace: &Str,
        names: BTreeSet<&Str>,
        field: &SizeField,
        values: &LabelValues<'_, '_>,
    ) -> Option<u32> {
        let number = |name: &Str| {
            let namesakes = self.0.get(&PodKey::new(namespace.clone(), name.clone()))?;
            let object = namesakes.iter().find(|one| field.resource.is_of(one))?;
            let more = field.more.iter().filter_map(|path| object.number(path, values));
            let number = object.number(&field.field, values)?;
            Some(more.fold(number, u32::saturating_add))
        };
        let mut names = names.into_iter();
        let sum = names.try_fold(0_u32, |sum, name| Some(sum.saturating_add(number(name)?)))?;
        (sum > 0).then(|| sum.saturating_add(field.plus).min(MEMBERS_MAX))
    }
}
