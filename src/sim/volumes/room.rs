//! The free storage of drivers, which can differ from what they have published.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::Storage;
use crate::api;
use crate::api::{Object, ObjectChange};
use crate::model::{Labels, PodKey, Quantity, Str};
use crate::scheduler::Event;
use crate::snapshot::volumes::CapacityInfo;

type Label = (Str, Str);

/// A pool for each CSIStorageCapacity object. Its first value is the real size.
#[derive(Debug, Default)]
pub(super) struct DriverPools {
    pools: BTreeMap<PodKey, StoragePool>,
    /// The pools of each class, each under one label that its nodes have, if it asks for any.
    by_label: FxHashMap<Str, FxHashMap<Option<Label>, Vec<PodKey>>>,
    /// The pools that may differ from what they have published.
    changed: BTreeSet<PodKey>,
    /// The pool and the size of each volume.
    taken: FxHashMap<Str, (PodKey, i64)>,
}

#[derive(Debug)]
struct StoragePool {
    published: api::CsiStorageCapacity,
    info: CapacityInfo,
    /// The free storage in bytes. Unlimited if the object has no capacity.
    left: Option<i64>,
}

/// No pool of the node has enough free storage.
pub(super) struct NoRoom;

impl DriverPools {
    pub(super) fn add(&mut self, published: api::CsiStorageCapacity) {
        let info = CapacityInfo::new(&published);
        let left = published.capacity.as_ref().map(Quantity::value);
        let filed = self.by_label.entry(info.class.clone()).or_default();
        let labels = published.node_topology.iter().flat_map(|topology| &topology.match_labels);
        let labels = labels.map(|(key, value)| Some((key.clone(), value.clone())));
        let rarest = labels.min_by_key(|label| filed.get(label).map_or(0, Vec::len));
        filed.entry(rarest.flatten()).or_default().push(published.key());
        self.pools.insert(published.key(), StoragePool { published, info, left });
    }

    pub(super) fn published(&self) -> impl Iterator<Item = &api::CsiStorageCapacity> {
        self.pools.values().map(|pool| &pool.published)
    }

    /// Reserves storage for a volume of a class on a node with these labels. Classes without pools
    /// have unlimited storage.
    pub(super) fn take(
        &mut self,
        volume: &Str,
        class: &str,
        labels: &Labels,
        size: i64,
    ) -> Result<(), NoRoom> {
        let Some(filed) = self.by_label.get(class) else { return Ok(()) };
        let own = labels.iter().map(|(key, value)| Some((key.clone(), value.clone())));
        let keys = own.chain([None]).filter_map(|label| filed.get(&label)).flatten();
        let suits = |pool: &StoragePool| pool.has(size) && pool.info.serves(labels);
        let key = keys.filter(|key| suits(&self.pools[*key])).min().ok_or(NoRoom)?.clone();
        self.taken.insert(volume.clone(), (key.clone(), size));
        self.add_bytes(key, -size);
        Ok(())
    }

    /// Frees the storage of a deleted volume.
    pub(super) fn give_back(&mut self, volume: &str) {
        let Some((key, size)) = self.taken.remove(volume) else { return };
        self.add_bytes(key, size);
    }

    fn add_bytes(&mut self, key: PodKey, bytes: i64) {
        if let Some(pool) = self.pools.get_mut(&key) {
            pool.left = pool.left.map(|left| left + bytes);
            self.changed.insert(key);
        }
    }
}

impl StoragePool {
    fn has(&self, size: i64) -> bool {
        let small_enough = |most: &Quantity| most.value() >= size;
        self.left.is_none_or(|left| left >= size)
            && self.info.volume_max.as_ref().is_none_or(small_enough)
    }

    fn is_outdated(&self) -> bool {
        self.left != self.published.capacity.as_ref().map(Quantity::value)
    }
}

impl Storage {
    /// Whether the published values are outdated.
    pub(crate) fn room_is_outdated(&self) -> bool {
        self.room.changed.iter().any(|key| self.room.pools[key].is_outdated())
    }

    /// Publishes the free storage, with an error of this many bytes.
    pub(crate) fn publish_room(&mut self, error: i64) -> Vec<Event> {
        let mut pools = std::mem::take(&mut self.room.pools);
        let events = std::mem::take(&mut self.room.changed).into_iter().filter_map(|key| {
            let pool = pools.get_mut(&key).filter(|pool| pool.is_outdated())?;
            let said = pool.left.map(|left| left.saturating_add(error).max(0));
            pool.published.capacity = said.map(Quantity::from_units);
            self.stamp(&mut pool.published);
            pool.info = CapacityInfo::new(&pool.published);
            self.room.changed.extend(pool.is_outdated().then_some(key));
            Some(Event::Object(ObjectChange::CsiStorageCapacity(super::upsert(&pool.published))))
        });
        let events = events.collect();
        self.room.pools = pools;
        events
    }
}
