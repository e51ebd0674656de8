//! Claims and volumes: their state in the API server, the scheduler's decisions that it does not
//! show yet, and the indexes and counters that avoid scanning all of them.

mod assumed;
mod attached;
mod capacities;
mod claim;
mod decision;
mod disks;
mod headroom;
mod known;
mod pending;
mod places;
mod storage;
#[cfg(test)]
mod tests;
mod view;
mod volume;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use rustc_hash::{FxHashMap, FxHashSet};

use self::assumed::Assumed;
use self::attached::Attached;
pub(crate) use self::attached::{NodeAttached, VolumeId};
use self::capacities::Capacities;
pub(super) use self::capacities::Reach;
pub(crate) use self::capacities::{FreeCapacity, FreeStorage};
pub use self::claim::ClaimInfo;
pub(crate) use self::claim::{BIND_COMPLETED, SELECTED_NODE};
pub(crate) use self::decision::ClaimDecision;
use self::disks::Disks;
use self::places::Places;
pub(crate) use self::storage::{AttachmentInfo, CapacityInfo, ClassInfo, DriverInfo, NodeDrivers};
pub(crate) use self::view::VolumesView;
pub(crate) use self::volume::{BOUND_BY_CONTROLLER, VolumeInfo, VolumeSource};
pub(crate) use super::pod_volumes::{Exclusive, PodVolume};
use super::{NodeIndex, PodInfo};
use crate::model::{Instant, PodKey, Quantity, Str};
use crate::planted::{Bug, planted};

/// The annotations that this module reads, and that recordings therefore keep.
pub(crate) const ANNOTATIONS: &[&str] = &[
    BIND_COMPLETED,
    BOUND_BY_CONTROLLER,
    SELECTED_NODE,
    crate::api::claim::BETA_CLASS,
    storage::MIGRATED_PLUGINS,
];

/// Storage, as far as placement depends on it.
#[derive(Debug, Default)]
pub struct Volumes {
    claims: FxHashMap<PodKey, Arc<ClaimInfo>>,
    volumes: FxHashMap<Str, Arc<VolumeInfo>>,
    classes: BTreeMap<Str, Arc<ClassInfo>>,
    drivers: BTreeMap<Str, Arc<DriverInfo>>,
    nodes: FxHashMap<Str, Arc<NodeDrivers>>,
    capacities: Capacities,
    /// The available, unclaimed volumes of each class, sorted by size.
    available: FxHashMap<Str, BTreeMap<(Quantity, Str), Arc<VolumeInfo>>>,
    /// For each claim name, the volumes whose `claimRef` names it.
    claimed: FxHashMap<PodKey, BTreeSet<Str>>,
    /// For each volume, the claims whose `volumeName` names it.
    naming: FxHashMap<Str, BTreeSet<PodKey>>,
    /// By class, the number of claims of each size.
    claim_sizes: FxHashMap<Str, BTreeMap<i64, i64>>,
    attached: Attached,
    places: Places,
    disks: Disks,
    assumed: Assumed,
    pending: pending::PendingClaims,
}

impl Volumes {
    pub fn claim(&self, key: &PodKey) -> Option<&Arc<ClaimInfo>> {
        self.claims.get(key)
    }

    pub fn volume(&self, name: &str) -> Option<&Arc<VolumeInfo>> {
        self.volumes.get(name)
    }

    /// All volumes, in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &VolumeInfo> {
        self.volumes.values().map(|volume| &**volume)
    }

    /// Returns the claims that name this volume, or that the scheduler has decided to bind to it.
    pub(crate) fn claims_wanting<'a>(
        &'a self,
        volume: &'a str,
    ) -> impl Iterator<Item = &'a PodKey> {
        let decided = self.assumed.of_volume(volume).map(|(_, claim)| claim);
        self.naming.get(volume).into_iter().flatten().chain(decided)
    }

    /// Returns the volumes that still refer to a deleted claim with the same name as `claim`.
    pub(crate) fn left_before<'a>(
        &'a self,
        claim: &'a ClaimInfo,
    ) -> impl Iterator<Item = &'a Arc<VolumeInfo>> {
        let names = self.claimed.get(&claim.key).into_iter().flatten();
        names.filter_map(|name| self.volume(name)).filter(|volume| !volume.is_for(claim))
    }

    /// Whether the claim names a volume, or a volume's `claimRef` has the name of the claim. So
    /// this is also true if a deleted claim of the same name has left a volume behind.
    pub(crate) fn has_or_had_volume(&self, claim: &PodKey) -> bool {
        self.claim(claim).is_some_and(|claim| !claim.volume.is_empty())
            || self.claimed.get(claim).is_some_and(|volumes| !volumes.is_empty())
    }

    /// Whether a retained volume shows that an earlier claim had this name.
    pub(crate) fn had_earlier_volume(&self, key: &PodKey) -> bool {
        let own = self.claim(key).map(|claim| &claim.volume);
        self.claimed.get(key).into_iter().flatten().any(|volume| Some(volume) != own)
    }

    /// Returns any one volume of a class. A volume with a node affinity is preferred.
    pub(crate) fn example_of(&self, class: &str) -> Option<&Arc<VolumeInfo>> {
        self.volume(self.places.example(class)?)
    }

    /// Returns node labels that the node affinities of volumes require, with their allowed values.
    /// Each volume adds at most one label, that of `NodeTerms::demanded_label`. There are no
    /// duplicates.
    pub(crate) fn demanded_labels(&self) -> impl Iterator<Item = (&Str, &[Str])> {
        self.places.demanded_labels()
    }

    /// Returns the nodes on which some CSI driver has fewer than `volumes` free attachment slots.
    pub(crate) fn nodes_short_of(&self, volumes: i64) -> impl Iterator<Item = &Str> {
        self.attached.headroom.below(volumes)
    }

    /// Returns how many more volumes a node can attach, or None if it has no limit.
    pub(super) fn headroom(&self, node: &str) -> Option<i64> {
        self.attached.headroom.of(node)
    }

    /// Returns the nodes whose number of free attachment slots may have changed since the last
    /// call. None means that all nodes must be read again.
    pub(super) fn take_changed_headroom(&self) -> Option<FxHashSet<Str>> {
        self.attached.headroom.take_changed()
    }

    /// Returns the average and the largest size of the claims of a class, in bytes. Both are 0 if
    /// the class has no claims.
    pub(crate) fn mean_and_largest_claim(&self, class: &str) -> (f32, f32) {
        let Some(sizes) = self.claim_sizes.get(class) else { return (0.0, 0.0) };
        let bytes: f32 = sizes.iter().map(|(size, count)| *size as f32 * *count as f32).sum();
        let largest = sizes.keys().next_back().map_or(0.0, |size| *size as f32);
        (bytes / sizes.values().sum::<i64>() as f32, largest)
    }

    pub fn class(&self, name: &str) -> Option<&Arc<ClassInfo>> {
        self.classes.get(name)
    }

    pub fn driver(&self, name: &str) -> Option<&Arc<DriverInfo>> {
        self.drivers.get(name)
    }

    /// Returns the CSI drivers of a node and their limits, from its CSINode.
    pub fn node(&self, name: &str) -> Option<&Arc<NodeDrivers>> {
        self.nodes.get(name)
    }

    /// Adds or updates a claim. Returns its previous version, if any.
    pub fn set_claim(&mut self, claim: ClaimInfo) -> Option<Arc<ClaimInfo>> {
        let key = claim.key.clone();
        if !claim.volume.is_empty() {
            self.naming.entry(claim.volume.clone()).or_default().insert(key.clone());
        }
        let volume = claim.volume.clone();
        self.count_claim_size(&claim, 1);
        let old = self.claims.insert(key.clone(), Arc::new(claim));
        if let Some(old) = &old {
            self.count_claim_size(old, -1);
        }
        if let Some(old) = old.as_ref().filter(|old| old.volume != volume) {
            take_out(&mut self.naming, &old.volume, &key);
        }
        self.resolve_claim(&key);
        self.update_pending(&key);
        old
    }

    pub fn remove_claim(&mut self, key: &PodKey) -> Option<Arc<ClaimInfo>> {
        let old = self.claims.remove(key)?;
        take_out(&mut self.naming, &old.volume, key);
        self.count_claim_size(&old, -1);
        self.resolve_claim(key);
        self.update_pending(key);
        Some(old)
    }

    /// Adds a claim to the sizes of its class, or removes it if `change` is -1.
    fn count_claim_size(&mut self, claim: &ClaimInfo, change: i64) {
        let sizes = self.claim_sizes.entry(claim.class.clone()).or_default();
        let size = claim.size.as_ref().map_or(0, Quantity::value);
        let count = sizes.entry(size).or_default();
        *count += change;
        if *count == 0 {
            sizes.remove(&size);
        }
        if sizes.is_empty() {
            self.claim_sizes.remove(&claim.class);
        }
    }

    /// Adds or updates a volume. Returns its previous version, if any.
    pub fn set_volume(&mut self, volume: VolumeInfo) -> Option<Arc<VolumeInfo>> {
        let volume = Arc::new(volume);
        let old = self.take_down_volume(&volume.name);
        match &volume.claim {
            Some(claim) => {
                let key = PodKey::new(claim.namespace.clone(), claim.name.clone());
                self.claimed.entry(key).or_default().insert(volume.name.clone());
            }
            None if volume.available && !volume.terminating => {
                let of_class = self.available.entry(volume.class.clone()).or_default();
                of_class.insert((volume.size.clone(), volume.name.clone()), volume.clone());
            }
            None => {}
        }
        self.places.insert(&volume);
        self.volumes.insert(volume.name.clone(), volume.clone());
        self.resolve_volume(&volume.name);
        old
    }

    pub fn remove_volume(&mut self, name: &str) -> Option<Arc<VolumeInfo>> {
        let old = self.take_down_volume(name)?;
        self.resolve_volume(name);
        Some(old)
    }

    pub fn set_class(&mut self, class: ClassInfo) -> Option<Arc<ClassInfo>> {
        let name = class.name.clone();
        let old = self.classes.insert(name.clone(), Arc::new(class));
        self.resolve_class(&name);
        old
    }

    pub fn remove_class(&mut self, name: &str) -> Option<Arc<ClassInfo>> {
        let old = self.classes.remove(name)?;
        self.resolve_class(name);
        Some(old)
    }

    pub fn set_driver(&mut self, driver: DriverInfo) -> Option<Arc<DriverInfo>> {
        self.drivers.insert(driver.name.clone(), Arc::new(driver))
    }

    pub fn remove_driver(&mut self, name: &str) -> Option<Arc<DriverInfo>> {
        self.drivers.remove(name)
    }

    pub fn set_node(&mut self, node: NodeDrivers) -> Option<Arc<NodeDrivers>> {
        let node = Arc::new(node);
        self.attached.set_drivers(&node.name, Some(node.clone()));
        self.nodes.insert(node.name.clone(), node)
    }

    pub fn remove_node(&mut self, name: &str) -> Option<Arc<NodeDrivers>> {
        self.attached.set_drivers(name, None);
        self.nodes.remove(name)
    }

    pub fn set_capacity(&mut self, capacity: CapacityInfo) -> Option<Arc<CapacityInfo>> {
        self.forget_published_estimates(&capacity.key);
        self.capacities.set(capacity)
    }

    pub fn remove_capacity(&mut self, key: &PodKey) -> Option<Arc<CapacityInfo>> {
        self.forget_published_estimates(key);
        self.capacities.remove(key)
    }

    /// Returns the uids of the pods that are not bound yet, but whose decisions about claims are
    /// assumed.
    pub(crate) fn assuming_pods(&self) -> impl Iterator<Item = &Str> {
        self.assumed.decisions.keys()
    }

    fn forget_published_estimates(&mut self, key: &PodKey) {
        let claims = &self.claims;
        let claimed = &self.claimed;
        // A new volume exists before its claim names it, and the driver's report already includes
        // it.
        let is_made = |claim: &PodKey| has_volume(claims, claim) || claimed.contains_key(claim);
        self.assumed.on_capacity(key, is_made);
    }

    pub fn set_attachment(&mut self, name: &Str, attachment: Option<AttachmentInfo>) {
        let volumes = &self.volumes;
        self.attached.set_attachment(name, attachment, |volume| volumes.get(volume).cloned());
    }

    pub fn remove_attachment(&mut self, name: &Str) -> Option<AttachmentInfo> {
        self.attached.remove_attachment(name)
    }

    /// Whether storage is reserved against this CSIStorageCapacity for volumes that it does not
    /// include yet.
    pub fn is_promised(&self, capacity: &PodKey) -> bool {
        self.assumed.is_estimated(capacity)
    }

    /// Stops subtracting volumes from their driver's reported capacity once they have existed for
    /// `time`, or sooner if that capacity is known not to change. Returns whether this has freed
    /// storage, and when to call again.
    pub fn expire_promises(&mut self, now: Instant, time: Duration) -> (bool, Option<Instant>) {
        let claims = &self.claims;
        self.assumed.expire(now, time, |claim| has_volume(claims, claim))
    }

    /// Assumes the decisions about a pod's claims. Other pods then see the volumes as taken, the
    /// claims as tied to the node, and the storage as used.
    pub(super) fn assume(&mut self, pod: &Str, decisions: &[ClaimDecision]) {
        let version = |key: &PodKey| Some(self.capacities.get(key)?.resource_version.clone());
        self.assumed.insert(pod, decisions, version);
    }

    /// Undoes `assume` for a pod whose decisions will not be carried out.
    pub(super) fn forget(&mut self, pod: &str) {
        if !planted(Bug::KeepClaimDecisions) {
            self.assumed.remove(pod);
        }
    }

    /// Drops the decisions for a pod once the API server shows that they have been carried out.
    pub(super) fn drop_decisions(&mut self, pod: &str) {
        self.assumed.drop_decisions(pod);
    }

    /// Adds a pod's volumes to the counts of a node, or subtracts them if `comes` is false.
    pub(super) fn count(&mut self, pod: &PodInfo, node: (NodeIndex, &Str), comes: bool) {
        if pod.volumes.is_empty() {
            return;
        }
        let (index, node) = node;
        self.disks.count(pod, index, comes);
        let resolver =
            Resolver { claims: &self.claims, volumes: &self.volumes, classes: &self.classes };
        self.attached.count(pod, node, comes, |claim| resolver.volume_id(claim));
    }

    fn take_down_volume(&mut self, name: &str) -> Option<Arc<VolumeInfo>> {
        let old = self.volumes.remove(name)?;
        self.places.remove(&old);
        if let Some(claim) = &old.claim {
            let key = PodKey::new(claim.namespace.clone(), claim.name.clone());
            take_out(&mut self.claimed, &key, &old.name);
        }
        if let Some(of_class) = self.available.get_mut(&old.class) {
            of_class.remove(&(old.size.clone(), old.name.clone()));
            if of_class.is_empty() {
                self.available.remove(&old.class);
            }
        }
        Some(old)
    }

    /// Updates the counts of attached volumes after a claim has changed, because it may now have a
    /// different volume.
    fn resolve_claim(&mut self, key: &PodKey) {
        let resolver =
            Resolver { claims: &self.claims, volumes: &self.volumes, classes: &self.classes };
        self.attached.resolve(key, |claim| resolver.volume_id(claim));
    }

    fn resolve_volume(&mut self, name: &str) {
        for claim in self.naming.get(name).cloned().unwrap_or_default() {
            self.resolve_claim(&claim);
        }
        let volumes = &self.volumes;
        self.attached.resolve_attachments(name, |volume| volumes.get(volume).cloned());
    }

    /// Updates the counts of attached volumes after a storage class has changed. This is rare, so
    /// it scans all claims in use.
    fn resolve_class(&mut self, name: &str) {
        let claims = &self.claims;
        let of_class = |claim: &PodKey| claims.get(claim).is_some_and(|info| *info.class == *name);
        let affected: Vec<PodKey> =
            self.attached.claims().filter(|key| of_class(key)).cloned().collect();
        for claim in affected {
            self.resolve_claim(&claim);
        }
    }
}

/// Looks up the CSI driver and the volume handle behind a claim.
struct Resolver<'a> {
    claims: &'a FxHashMap<PodKey, Arc<ClaimInfo>>,
    volumes: &'a FxHashMap<Str, Arc<VolumeInfo>>,
    classes: &'a BTreeMap<Str, Arc<ClassInfo>>,
}

impl Resolver<'_> {
    /// Returns the CSI volume behind a claim. A volume that does not exist yet gets a made-up id,
    /// with the driver that will create it. Returns None if no CSI driver is known for the claim.
    fn volume_id(&self, key: &PodKey) -> Option<VolumeId> {
        let claim = self.claims.get(key)?;
        if let Some(volume) = self.volumes.get(&claim.volume) {
            return VolumeId::of_volume(volume);
        }
        let class = self.classes.get(&claim.class)?;
        VolumeId::of_unbound(claim, &class.provisioner)
    }
}

fn has_volume(claims: &FxHashMap<PodKey, Arc<ClaimInfo>>, claim: &PodKey) -> bool {
    claims.get(claim).is_none_or(|claim| !claim.volume.is_empty())
}

fn take_out<K, V>(sets: &mut FxHashMap<K, BTreeSet<V>>, key: &K, value: &V)
where
    K: Eq + std::hash::Hash,
    V: Ord,
{
    if let Some(values) = sets.get_mut(key) {
        values.remove(value);
        if values.is_empty() {
            sets.remove(key);
        }
    }
}
