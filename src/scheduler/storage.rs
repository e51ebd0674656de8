//! What events about claims, volumes and drivers do to the snapshot and to waiting pods.

use std::time::Duration;

use super::Scheduler;
use super::binder::OpenBinding;
use super::event::ObjectChange;
use crate::framework::{ClusterEvent, StorageEvent};
use crate::model::Instant;

/// A volume that was made counts beside what its driver has said of its room until the driver says
/// something else. One that would say the same again says nothing, so this has an end: drivers look
/// every minute.
const TOLD_WITHIN: Duration = Duration::from_secs(120);

impl Scheduler {
    /// Tells the bindings that may wait for a claim or a volume that it is about to change.
    pub(super) fn note_storage_change(&mut self, change: &ObjectChange) {
        match change {
            ObjectChange::PersistentVolumeClaim(claim) => {
                self.binder.note_claim_changed(&claim.key());
            }
            ObjectChange::PersistentVolume(volume) => {
                let name = volume.key().name;
                for claim in self.cache.snapshot.volumes.claims_wanting(&name) {
                    self.binder.note_claim_changed(claim);
                }
            }
            _ => {}
        }
    }

    /// Lets room be used again of which drivers had nothing new to say.
    pub(super) fn expire_storage_estimates(&mut self, now: Instant) {
        let volumes = &mut self.cache.snapshot.volumes;
        let (freed, next) = volumes.expire_promises(now, TOLD_WITHIN);
        self.estimates_end = next;
        if freed {
            self.wake(&ClusterEvent::Storage(StorageEvent::Freed), now);
        }
    }

    /// A binding has failed: others may have what was decided for its claims.
    pub(super) fn free_claims(&mut self, binding: Option<&OpenBinding>, now: Instant) {
        if binding.is_some_and(|binding| !binding.claims.is_empty()) {
            self.wake(&ClusterEvent::Storage(StorageEvent::Freed), now);
        }
    }
}
