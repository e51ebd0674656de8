//! Deletes claims and volumes, and keeps or deletes the volume of a deleted claim.

use jiff::Timestamp;

use super::Storage;
use crate::api;
use crate::api::{Change, ObjectChange};
use crate::model::{PodKey, Str};
use crate::scheduler::Event;
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};

/// The reclaim policy that deletes a volume with its claim. It is the default of StorageClasses.
const DELETE: &str = "Delete";

impl Storage {
    /// Deletes a claim. It stays while a pod on a node uses it.
    pub(crate) fn doom_claim(&mut self, key: &PodKey) -> Option<Event> {
        let mut claim = self.claims.get(key)?.clone();
        if claim.metadata.deletion_timestamp.is_some() {
            return None;
        }
        claim.metadata.deletion_timestamp = Some(Timestamp::UNIX_EPOCH);
        Some(self.put_claim(claim))
    }

    /// Deletes a volume. A bound volume is protected.
    pub(crate) fn delete_volume(&mut self, name: &str) -> Option<Event> {
        let volume = self.volumes.get(name).filter(|volume| &*volume.status.phase != "Bound")?;
        Some(self.remove_volume(&volume.clone()))
    }

    /// Deletes a claim that no pod uses. Its volume is deleted, or kept without being available to
    /// others.
    pub(crate) fn delete_claim(&mut self, key: &PodKey) -> Vec<Event> {
        let Some(claim) = self.claims.remove(key) else {
            return Vec::new();
        };
        self.newcomers.remove(key);
        self.provisioned.remove(key);
        self.troubles.remove(key);
        self.deleted.insert(key.clone());
        self.revision += 1;
        let info = ClaimInfo::new(&claim);
        let names = self.of_claim.get(key).into_iter().flatten();
        let volumes = names.filter_map(|name| self.volumes.get(name));
        let own = volumes.filter(|volume| VolumeInfo::new(volume).is_for(&info));
        let own: Vec<api::PersistentVolume> = own.cloned().collect();
        let gone = Change::Delete { key: key.clone(), uid: claim.metadata.uid };
        let mut events = vec![Event::Object(ObjectChange::PersistentVolumeClaim(gone))];
        events.extend(own.into_iter().map(|volume| self.reclaim(volume)));
        events
    }

    /// The reclaim policy of the class.
    pub(super) fn reclaim_policy(&self, class: &str) -> Str {
        let class = self.classes.iter().find(|found| *found.metadata.name == *class);
        class.and_then(|class| class.reclaim_policy.clone()).unwrap_or_else(|| DELETE.into())
    }

    fn reclaim(&mut self, mut volume: api::PersistentVolume) -> Event {
        if volume.spec.persistent_volume_reclaim_policy.as_deref() != Some(DELETE) {
            volume.status.phase = "Released".into();
            return self.put_volume(volume);
        }
        self.remove_volume(&volume)
    }

    fn remove_volume(&mut self, volume: &api::PersistentVolume) -> Event {
        let name = volume.metadata.name.clone();
        let uid = volume.metadata.uid.clone();
        self.take_down(&VolumeInfo::new(volume));
        self.volumes.remove(&name);
        self.room.give_back(&name);
        self.revision += 1;
        Event::Object(ObjectChange::PersistentVolume(Change::Delete {
            key: PodKey::new("", name),
            uid,
        }))
    }
}
