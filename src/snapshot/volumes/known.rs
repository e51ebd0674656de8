//! What the snapshot knows about storage. Audits compare it with the API server, and commands check
//! what a dump lacks.

use std::sync::Arc;

use super::{AttachmentInfo, CapacityInfo, ClaimInfo, PodVolume, Volumes};
use crate::model::{PodKey, Str};
use crate::snapshot::PodInfo;

impl Volumes {
    /// Returns the pod with only those claims that are bound, and that the snapshot has together
    /// with their volume. A dump can be incomplete, and a missing object must not keep a running
    /// pod off any node.
    pub fn with_known_claims(&self, pod: PodInfo) -> PodInfo {
        let is_known = |volume: &&PodVolume| {
            volume.claim().is_none_or(|(name, _)| {
                let claim = self.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()));
                claim.is_some_and(|one| one.is_bound() && self.volume(&one.volume).is_some())
            })
        };
        let volumes = pod.volumes.iter().filter(is_known).cloned().collect();
        PodInfo { volumes, ..pod }
    }

    /// Returns the claims of a pod, with None for each claim that is not known.
    pub fn claims_of(&self, pod: &PodInfo) -> impl Iterator<Item = Option<&ClaimInfo>> {
        let names = pod.volumes.iter().filter_map(PodVolume::claim);
        names.map(|(name, _)| {
            let key = PodKey::new(pod.key.namespace.clone(), name.clone());
            self.claim(&key).map(|claim| &**claim)
        })
    }

    /// The number of pods on nodes that name the claim.
    pub(crate) fn users(&self, claim: &PodKey) -> u32 {
        self.attached.users(claim)
    }

    pub fn capacity(&self, key: &PodKey) -> Option<&Arc<CapacityInfo>> {
        self.capacities.get(key)
    }

    pub fn attachment(&self, name: &str) -> Option<&AttachmentInfo> {
        self.attached.attachment(name)
    }

    pub fn claims(&self) -> impl Iterator<Item = &Arc<ClaimInfo>> {
        self.claims.values()
    }

    pub fn claim_keys(&self) -> impl Iterator<Item = &PodKey> {
        self.claims.keys()
    }

    pub fn volume_names(&self) -> impl Iterator<Item = &Str> {
        self.volumes.keys()
    }

    pub fn class_names(&self) -> impl Iterator<Item = &Str> {
        self.classes.keys()
    }

    pub fn driver_names(&self) -> impl Iterator<Item = &Str> {
        self.drivers.keys()
    }

    pub fn node_names(&self) -> impl Iterator<Item = &Str> {
        self.nodes.keys()
    }

    pub fn capacity_keys(&self) -> impl Iterator<Item = &PodKey> {
        self.capacities.keys()
    }

    pub fn attachment_names(&self) -> impl Iterator<Item = &Str> {
        self.attached.attachments()
    }
}
