//! Follows the changes of claims and volumes, Quorate's own too, and retries the pods they help.

use std::time::Duration;

use super::Scheduler;
use super::binder::OpenBinding;
use crate::api::storage::ClaimRef;
use crate::api::{Kind, ObjectChange};
use crate::framework::{ClusterEvent, StorageEvent, Write};
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{Applied, Replaced};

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

    /// Applies a confirmed write, with the object's new `version`, if the watch has not shown it.
    /// Otherwise the claim would look free once its binding is given up, although it is not.
    pub(super) fn apply_write(&mut self, write: &Write, version: &Str, now: Instant) {
        let volumes = &mut self.cache.snapshot.volumes;
        let applied = match write {
            Write::SelectNode { claim, resource_version, node, .. } => {
                let old =
                    volumes.claim(claim).filter(|it| it.resource_version == *resource_version);
                let Some(mut new) = old.map(|old| ClaimInfo::clone(old)) else { return };
                new.selected_node = Some(node.clone());
                new.resource_version = version.clone();
                self.audits.touch(Kind::PersistentVolumeClaim, claim);
                Applied::Claim(Replaced { old: volumes.set_claim(new.clone()), new })
            }
            Write::BindVolume {
                volume, resource_version, claim, claim_uid, by_controller, ..
            } => {
                let old =
                    volumes.volume(volume).filter(|it| it.resource_version == *resource_version);
                let Some(mut new) = old.map(|old| VolumeInfo::clone(old)) else { return };
                let PodKey { namespace, name } = claim.clone();
                new.claim = Some(ClaimRef { namespace, name, uid: claim_uid.clone() });
                new.bound_by_controller |= by_controller;
                new.resource_version = version.clone();
                self.audits.touch(Kind::PersistentVolume, &PodKey::new("", volume.clone()));
                Applied::Volume(Replaced { old: volumes.set_volume(new.clone()), new })
            }
        };
        self.wake_after(&applied, now);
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
