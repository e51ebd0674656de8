//! Merges the copies of objects, which overlapping outputs, must-gather and Velero have.

use std::collections::BTreeMap;

use crate::api::Object;
use crate::model::PodKey;

/// Keeps the newest copy of each object, at the place of the first one. Without versions, the last
/// copy counts, as with `kubectl apply`. Returns the objects whose copies differ, and whether
/// versions showed which is the newest.
pub(super) fn merge<T: Object + PartialEq>(list: &mut Vec<T>) -> BTreeMap<PodKey, bool> {
    let mut positions = BTreeMap::new();
    let mut differing = BTreeMap::new();
    for mut copy in std::mem::take(list) {
        let position = *positions.entry(copy.key()).or_insert(list.len());
        let Some(kept) = list.get_mut(position) else {
            list.push(copy);
            continue;
        };

        let versions = version(kept).zip(version(&copy));
        if versions.is_none_or(|(kept, copy)| copy >= kept) {
            std::mem::swap(kept, &mut copy);
        }
        copy.meta_mut().resource_version = kept.meta().resource_version.clone();
        if copy != *kept {
            *differing.entry(copy.key()).or_insert(true) &= versions.is_some();
        }
    }
    differing
}

pub(super) fn version(object: &impl Object) -> Option<u128> {
    object.meta().resource_version.parse().ok()
}
