//! Rechecks bindings when claims or volumes change, and retries pods when reserved storage is free.

use std::time::Duration;

use super::Scheduler;
use super::binder::OpenBinding;
use super::event::ObjectChange;
use crate::framework::{ClusterEvent, StorageEvent};
use crate::model::Instant;

/// How long a new volume is subtracted from its driver's reported capacity if no new report comes.
/// Drivers check each minute but do not report an unchanged capacity, so a report may never come.
const TOLD_WITHIN: Duration = Duration::from_secs(120);

impl Scheduler {
    /// Makes the bindings that use a changed claim or volume check their claims again.
    pub(super) fn note_storage_change(&mut self, change: &ObjectChange) {
        match change {
            ObjectChange::PersistentVolumeClaim(claim) => {
                self.binder.note_claim_changed(&claim.key());
            }
            ObjectChange::PersistentVolume(volume) => {
                for claim in self.cache.snapshot.volumes.claims_wanting(&volume.key().name) {
                    self.binder.note_claim_changed(claim);
                }
            }
            _ => {}
        }
    }

    /// Stops subtracting volumes older than `TOLD_WITHIN` from free capacity. Retries pending pods.
    pub(super) fn expire_storage_estimates(&mut self, now: Instant) {
        let volumes = &mut self.cache.snapshot.volumes;
        let (freed, next) = volumes.expire_promises(now, TOLD_WITHIN);
        self.estimates_end = next;
        if freed {
            self.wake(&ClusterEvent::Storage(StorageEvent::Freed), now);
        }
    }

    /// Retries the pending pods that could use the storage that a failed binding had reserved.
    pub(super) fn free_claims(&mut self, binding: Option<&OpenBinding>, now: Instant) {
        if binding.is_some_and(|binding| !binding.claims.is_empty()) {
            self.wake(&ClusterEvent::Storage(StorageEvent::Freed), now);
        }
    }
}
