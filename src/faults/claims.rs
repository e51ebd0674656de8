//! The checker's own rules for claims and volumes, computed from plain API objects. They share no
//! code with the scheduler, and cover only the features that the simulation generates.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::disks::{LOCAL, NETWORK, POOLED, ZONAL};
use super::history::{History, StoredObject, StoredWrite};
use super::pods::ZONE;
use super::scene::milli;
use crate::api;
use crate::model::{PodKey, Str};

const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";
pub(crate) const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const STORAGE: &str = "storage";

/// A view of claims, volumes and storage capacities: either the real state, or what a
/// process knows.
#[derive(Clone, Copy)]
pub(crate) struct Stores<'a> {
    pub claims: &'a BTreeMap<PodKey, Arc<api::PersistentVolumeClaim>>,
    pub volumes: &'a BTreeMap<PodKey, Arc<api::PersistentVolume>>,
    pub capacities: &'a BTreeMap<PodKey, Arc<api::CsiStorageCapacity>>,
}

impl History {
    /// The real, current state of storage.
    pub(crate) fn stores(&self) -> Stores<'_> {
        let Self { claims, volumes, capacities, .. } = self;
        Stores { claims, volumes, capacities }
    }
}

impl Stores<'_> {
    /// Why the pod must not be bound to the node: a claim is missing, terminating or not bound, or
    /// the node does not reach its volume. Returns None if all claims are ready.
    pub(crate) fn unready(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        names(pod).find_map(|key| match self.usable(&key) {
            Ok(claim) => self.unbound(claim, node),
            Err(reason) => Some(reason),
        })
    }

    /// Like `unready`, but for the moment when the pod's binding arrives. `known` has the uids of
    /// the claims that the process knew when it decided. Only those that still exist are checked,
    /// and they may be terminating, because the process could not know of a later deletion.
    pub(crate) fn unready_still(
        &self,
        pod: &api::Pod,
        node: &api::Node,
        known: &BTreeSet<Str>,
    ) -> Option<String> {
        let claims = names(pod).filter_map(|key| self.claims.get(&key));
        let mut same = claims.filter(|claim| known.contains(&claim.metadata.uid));
        same.find_map(|claim| self.unbound(claim, node))
    }

    /// The uids of a pod's claims.
    pub(crate) fn uids(&self, pod: &api::Pod) -> BTreeSet<Str> {
        let claims = names(pod).filter_map(|key| self.claims.get(&key));
        claims.map(|claim| claim.metadata.uid.clone()).collect()
    }

    fn usable(&self, key: &PodKey) -> Result<&api::PersistentVolumeClaim, String> {
        match self.claims.get(key) {
            None => Err(format!("there is no claim {}", key.name)),
            Some(claim) if claim.metadata.deletion_timestamp.is_some() => {
                Err(format!("claim {} is going", key.name))
            }
            Some(claim) => Ok(claim),
        }
    }

    fn unbound(&self, claim: &api::PersistentVolumeClaim, node: &api::Node) -> Option<String> {
        let bound = claim.metadata.annotations.contains_key(BIND_COMPLETED);
        if !bound || claim.spec.volume_name.is_empty() {
            return Some(format!("claim {} is not bound", claim.metadata.name));
        }
        self.unreached(&claim.spec.volume_name, node)
    }

    /// Why the pod's claims cannot be used on the node, even after the controllers and drivers have
    /// finished their work. Returns None if they can.
    pub(crate) fn hopeless(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        names(pod).find_map(|key| {
            let claim = match self.usable(&key) {
                Ok(claim) => claim,
                Err(reason) => return Some(reason),
            };
            if !claim.spec.volume_name.is_empty() {
                return self.unreached(&claim.spec.volume_name, node);
            }
            match claim.spec.storage_class_name.as_deref() {
                Some(ZONAL) if node.metadata.labels.contains_key(ZONE) => None,
                Some(NETWORK) => None,
                Some(POOLED) if self.has_room(claim, node) => None,
                Some(LOCAL | POOLED) if self.has_disk(claim, node) => None,
                _ => Some(format!("there is no volume for {}", key.name)),
            }
        })
    }

    /// Why a volume that is ordered, but not bound yet, keeps the pod from the node: its claim
    /// selects another node, or a disk elsewhere is reserved for the claim.
    pub(crate) fn ordered_elsewhere(&self, pod: &api::Pod, node: &api::Node) -> Option<String> {
        let claims = names(pod).filter_map(|key| self.claims.get(&key));
        claims.filter(|claim| claim.spec.volume_name.is_empty()).find_map(|claim| {
            let is_reserved = |disk: &&Arc<api::PersistentVolume>| {
                disk.spec.claim_ref.as_ref().is_some_and(|it| it.uid == claim.metadata.uid)
            };
            let mut reserved = self.volumes.values().filter(is_reserved).peekable();
            let is_elsewhere = match claim.metadata.annotations.get(SELECTED_NODE) {
                Some(selected) => *selected != node.metadata.name,
                None => reserved.peek().is_some() && !reserved.any(|disk| reaches(disk, node)),
            };
            is_elsewhere.then(|| format!("the volume of {} is elsewhere", claim.metadata.name))
        })
    }

    /// Whether the driver reports enough capacity for the claim's volume on the node. Always true
    /// for classes other than `POOLED`, because their capacity is not reported.
    pub(crate) fn has_room(&self, claim: &api::PersistentVolumeClaim, node: &api::Node) -> bool {
        if claim.spec.storage_class_name.as_deref() != Some(POOLED) {
            return true;
        }
        let asked = milli(claim.spec.resources.requests.get(STORAGE));
        self.capacities.values().any(|pool| {
            let here = pool.node_topology.iter().flat_map(|topology| &topology.match_labels);
            let mut here = here.map(|(key, value)| node.metadata.labels.get(key) == Some(value));
            here.all(|same| same) && milli(pool.capacity.as_ref()) >= asked
        })
    }

    /// Checks a write against S10: a volume belongs to one claim for ever, and has at least the
    /// requested size. Returns a description of the violation and the name of the object, or None
    /// if the write keeps the promise.
    pub(crate) fn broken_by(&self, write: &StoredWrite) -> Option<(String, Str)> {
        match (&write.old, &write.new) {
            (_, Some(StoredObject::Claim(claim))) if !claim.spec.volume_name.is_empty() => {
                let name = &claim.metadata.name;
                let volume = &claim.spec.volume_name;
                let text = match self.rival(claim) {
                    Some(other) => format!("{volume} belongs to {name} and to {other}"),
                    None if self.is_too_small(claim) => format!("{volume} is too small for {name}"),
                    None => return None,
                };
                Some((text, name.clone()))
            }
            (Some(StoredObject::Volume(old)), Some(StoredObject::Volume(new))) => {
                let uid = |volume: &api::PersistentVolume| {
                    let reference = volume.spec.claim_ref.as_ref();
                    reference.map(|claim| claim.uid.clone()).filter(|uid| !uid.is_empty())
                };
                let taken = uid(old).is_some() && uid(old) != uid(new);
                let name = &write.key.name;
                taken.then(|| (format!("{name} is taken from its claim"), name.clone()))
            }
            _ => None,
        }
    }

    /// Returns the name of another claim that is bound to the same volume.
    fn rival(&self, claim: &api::PersistentVolumeClaim) -> Option<&Str> {
        let mut others = self.claims.values().filter(|other| {
            other.metadata.uid != claim.metadata.uid
                && !other.spec.volume_name.is_empty()
                && other.spec.volume_name == claim.spec.volume_name
        });
        others.next().map(|other| &other.metadata.name)
    }

    /// Whether the volume of a claim is smaller than the claim requests.
    fn is_too_small(&self, claim: &api::PersistentVolumeClaim) -> bool {
        let volume = self.volumes.get(&PodKey::new("", claim.spec.volume_name.clone()));
        let held = volume.map(|volume| milli(volume.spec.capacity.get(STORAGE)));
        held.is_some_and(|held| held < milli(claim.spec.resources.requests.get(STORAGE)))
    }

    fn unreached(&self, volume: &Str, node: &api::Node) -> Option<String> {
        match self.volumes.get(&PodKey::new("", volume.clone())) {
            None => Some(format!("there is no volume {volume}")),
            Some(found) if reaches(found, node) => None,
            Some(_) => Some(format!("volume {volume} is not reached from {}", node.metadata.name)),
        }
    }

    /// Whether the node reaches a volume with the class and at least the size of the claim, which
    /// is either available or reserved for this claim.
    fn has_disk(&self, claim: &api::PersistentVolumeClaim, node: &api::Node) -> bool {
        self.volumes.values().any(|disk| {
            let free = match &disk.spec.claim_ref {
                None => &*disk.status.phase == "Available",
                Some(reference) => reference.uid == claim.metadata.uid,
            };
            free && Some(&disk.spec.storage_class_name) == claim.spec.storage_class_name.as_ref()
                && milli(disk.spec.capacity.get(STORAGE))
                    >= milli(claim.spec.resources.requests.get(STORAGE))
                && reaches(disk, node)
        })
    }
}

/// The claims that a pod names.
pub(crate) fn names(pod: &api::Pod) -> impl Iterator<Item = PodKey> {
    let namespace = &pod.metadata.namespace;
    let claims = pod.spec.volumes.iter().filter_map(|v| v.persistent_volume_claim.as_ref());
    claims.map(|claim| PodKey::new(namespace.clone(), claim.claim_name.clone()))
}

/// Whether a node matches the node affinity of the volume. Simulated volumes require
/// a single label.
fn reaches(volume: &api::PersistentVolume, node: &api::Node) -> bool {
    let affinity = volume.spec.node_affinity.as_ref().and_then(|a| a.required.as_ref());
    let Some(affinity) = affinity else { return true };
    affinity.node_selector_terms.iter().any(|term| {
        term.match_expressions.iter().all(|one| {
            let value = node.metadata.labels.get(&one.key);
            value.is_some_and(|value| one.values.contains(value))
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::storage::{ClaimBuilder, VolumeBuilder, claim, volume};
    use crate::testing::{node, pod};

    /// Returns two flags for a pod with the claim `data` and the node `a`: whether the pod must not
    /// be bound there now (`unready`), and whether waiting would not help (`hopeless`).
    fn judged(claim: ClaimBuilder, disk: VolumeBuilder) -> (bool, bool) {
        let claim = claim.build();
        let disk = disk.build();
        let claims = [(PodKey::new("default", "data"), Arc::new(claim))].into();
        let volumes = [(PodKey::new("", "disk"), Arc::new(disk))].into();
        let stores = Stores { claims: &claims, volumes: &volumes, capacities: &BTreeMap::new() };
        let pod = pod("p").claim("data").build();
        let node = node("a").build();
        (stores.unready(&pod, &node).is_some(), stores.hopeless(&pod, &node).is_some())
    }

    #[test]
    fn a_pod_waits_for_its_claims_and_goes_where_their_volumes_are() {
        let host = "kubernetes.io/hostname";
        let here = || volume("disk").class(LOCAL).reached_from(host, &["a"]);
        let there = || volume("disk").class(LOCAL).reached_from(host, &["b"]);
        let data = || claim("data").class(LOCAL);
        assert_eq!(judged(data(), here()), (true, false));
        assert_eq!(judged(data(), there()), (true, true));
        assert_eq!(judged(data().size("2Gi"), here()), (true, true));
        assert_eq!(judged(data().bound_to("disk"), here()), (false, false));
        assert_eq!(judged(data().bound_to("disk"), there()), (true, true));
        assert_eq!(judged(data(), here().of("other", "other")), (true, true));
        assert_eq!(judged(data(), here().of("data", "data")), (true, false));
        let made = || claim("data").class(POOLED);
        assert_eq!(judged(made(), here().class(POOLED)), (true, false));
        assert_eq!(judged(made(), there().class(POOLED)), (true, true));
        let zonal = claim("data").class(ZONAL);
        assert_eq!(judged(zonal, here()), (true, true), "the node is in no zone");
    }
}
