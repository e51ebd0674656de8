//! The free storage of drivers, which can differ from what they have published.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::Storage;
use crate::api;
use crate::api::Object;
use crate::model::{Labels, PodKey, Quantity, Str};
use crate::scheduler::{Event, ObjectChange};
use crate::snapshot::volumes::CapacityInfo;

/// A pool for each CSIStorageCapacity object. Its first value is the real size.
#[derive(Debug, Default)]
pub(super) struct DriverPools {
    pools: BTreeMap<PodKey, StoragePool>,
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
        let mut of_class = self.pools.iter_mut().filter(|(_, pool)| *pool.info.class == *class);
        let mut is_limited = false;
        let found = of_class.find(|(_, pool)| {
            is_limited = true;
            pool.has(size) && pool.info.serves(labels)
        });
        match found {
            Some((key, pool)) => {
                pool.left = pool.left.map(|left| left - size);
                self.taken.insert(volume.clone(), (key.clone(), size));
            }
            None if is_limited => return Err(NoRoom),
            None => {}
        }
        Ok(())
    }

    /// Frees the storage of a deleted volume.
    pub(super) fn give_back(&mut self, volume: &str) {
        let Some((key, size)) = self.taken.remove(volume) else { return };
        if let Some(pool) = self.pools.get_mut(&key) {
            pool.left = pool.left.map(|left| left + size);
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
    pub fn room_is_outdated(&self) -> bool {
        self.room.pools.values().any(StoragePool::is_outdated)
    }

    /// Publishes the free storage, with an error of this many bytes.
    pub fn publish_room(&mut self, error: i64) -> Vec<Event> {
        let mut pools = std::mem::take(&mut self.room.pools);
        let outdated = pools.values_mut().filter(|pool| pool.is_outdated());
        let events = outdated.map(|pool| {
            let said = pool.left.map(|left| left.saturating_add(error).max(0));
            pool.published.capacity = said.map(Quantity::from_units);
            self.stamp(&mut pool.published);
            pool.info = CapacityInfo::new(&pool.published);
            Event::Object(ObjectChange::CsiStorageCapacity(super::upsert(&pool.published)))
        });
        let events = events.collect();
        self.room.pools = pools;
        events
    }
}
