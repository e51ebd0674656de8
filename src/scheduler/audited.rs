//! Compares an object that the API server has listed with its copy in the cache, for each kind.

use crate::api::{self, Change, Kind, Object, ObjectChange};
use crate::cache::Cache;
use crate::model::{PodKey, Str, is_older};
use crate::snapshot::volumes::{
    AttachmentInfo, CapacityInfo, ClaimInfo, ClassInfo, DriverInfo, NodeDrivers, VolumeInfo,
};
use crate::snapshot::{Budget, NodeInfo, PodInfo, groups};

/// Reported in place of a field if the object is missing from the list or from the cache.
pub(super) const PRESENCE: &str = "presence";
/// Reported if two copies of an object differ, but in none of the fields that are checked by name.
const VERSION: &str = "metadata.resourceVersion";

/// The first field in which a listed object differs from its cached copy. None if they agree.
type Differs = Option<&'static str>;

/// The names of all cached objects of a kind.
pub(super) fn known(cache: &Cache, kind: Kind) -> Vec<PodKey> {
    let snapshot = &cache.snapshot;
    let owners = &snapshot.owners;
    let volumes = &snapshot.volumes;
    match kind {
        Kind::Pod => cache.keys().cloned().collect(),
        Kind::Node => {
            let nodes = snapshot.nodes();
            named(nodes.present().iter().map(|node| nodes.name(node)))
        }
        Kind::Namespace => named(snapshot.namespaces().keys()),
        Kind::Service => owners.services.keys().cloned().collect(),
        Kind::ReplicationController => owners.replication_controllers.keys().cloned().collect(),
        Kind::ReplicaSet => owners.replica_sets.keys().cloned().collect(),
        Kind::StatefulSet => owners.stateful_sets.keys().cloned().collect(),
        Kind::PersistentVolumeClaim => volumes.claim_keys().cloned().collect(),
        Kind::PersistentVolume => named(volumes.volume_names()),
        Kind::StorageClass => named(volumes.class_names()),
        Kind::CsiDriver => named(volumes.driver_names()),
        Kind::CsiNode => named(volumes.node_names()),
        Kind::CsiStorageCapacity => volumes.capacity_keys().cloned().collect(),
        Kind::VolumeAttachment => named(volumes.attachment_names()),
        Kind::PodDisruptionBudget => snapshot.budgets().keys().cloned().collect(),
        Kind::PodGroup => snapshot.pod_groups().keys().cloned().collect(),
        Kind::PlacementPolicy => cache.snapshot.policies().known(false),
        Kind::ClusterPlacementPolicy => cache.snapshot.policies().known(true),
        _ => snapshot.admission.keys(kind),
    }
}

/// Compares a listed object with its cached copy.
pub(super) fn differs(cache: &Cache, listed: &ObjectChange) -> Differs {
    let snapshot = &cache.snapshot;
    let owners = &snapshot.owners;
    match listed {
        ObjectChange::Pod(Change::Upsert(pod)) => pod_differs(cache, pod),
        ObjectChange::Node(Change::Upsert(node)) => node_differs(cache, node),
        ObjectChange::Namespace(Change::Upsert(namespace)) => {
            let known = snapshot.namespaces().get(&namespace.metadata.name);
            compare(known, &namespace.metadata.labels, "metadata.labels")
        }
        ObjectChange::Service(Change::Upsert(service)) => {
            compare(owners.services.get(&service.key()), &service.spec.selector, "spec.selector")
        }
        ObjectChange::ReplicationController(Change::Upsert(controller)) => {
            let known = owners.replication_controllers.get(&controller.key());
            compare(known, &controller.spec.selector, "spec.selector")
        }
        ObjectChange::ReplicaSet(Change::Upsert(set)) => {
            compare(owners.replica_sets.get(&set.key()), &set.spec.selector, "spec.selector")
        }
        ObjectChange::StatefulSet(Change::Upsert(set)) => {
            let replicas = set.spec.template.as_ref().map(|_| groups::replicas(set));
            let known = snapshot.groups().replicas(&set.key());
            compare(owners.stateful_sets.get(&set.key()), &set.spec.selector, "spec.selector")
                .or_else(|| (known != replicas).then_some("spec.replicas"))
        }
        ObjectChange::PlacementPolicy(Change::Upsert(policy)) => {
            compare(cache.snapshot.policies().spec(&policy.key()), &policy.spec, "spec")
        }
        ObjectChange::ClusterPlacementPolicy(Change::Upsert(policy)) => {
            compare(cache.snapshot.policies().spec(&policy.key()), &policy.spec, "spec")
        }
        ObjectChange::PodDisruptionBudget(Change::Upsert(budget)) => {
            compare(snapshot.budgets().get(&budget.key()), &Budget::new(budget), "status")
        }
        ObjectChange::PodGroup(Change::Upsert(group)) => {
            compare(snapshot.pod_groups().get(&group.key()), &group.spec, "spec")
        }
        ObjectChange::ResourceQuota(Change::Upsert(rule))
        | ObjectChange::LimitRange(Change::Upsert(rule)) => {
            let known = snapshot.admission.rule(listed.kind()?, &rule.key());
            compare(known.map(|known| &known.spec), &rule.spec, "spec")
                .or_else(|| compare(known.map(|known| &known.status), &rule.status, "status"))
        }
        ObjectChange::ValidatingAdmissionPolicy(Change::Upsert(validator))
        | ObjectChange::ValidatingAdmissionPolicyBinding(Change::Upsert(validator))
        | ObjectChange::ValidatingWebhookConfiguration(Change::Upsert(validator)) => {
            let known = snapshot.admission.validator(listed.kind()?, &validator.metadata.name);
            let Some(known) = known else { return Some(PRESENCE) };
            (!known.is_like(validator)).then_some("spec")
        }
        other => storage_differs(cache, other),
    }
}

/// Reports no difference if the cached pod is newer than the listed one: an API response can be
/// ahead of the list, and the cache never goes back to an older version.
fn pod_differs(cache: &Cache, pod: &api::Pod) -> Differs {
    let listed = PodInfo::new(pod);
    let Some(known) = cache.pod(&listed.uid) else {
        let ended = listed.terminal || cache.is_told_gone(&listed.key, &listed.uid);
        return (!ended).then_some(PRESENCE);
    };
    if is_older(&listed.resource_version, &known.resource_version) || **known == listed {
        return None;
    }
    first(&[
        ("spec.nodeName", known.node_name != listed.node_name),
        ("status.phase", listed.terminal),
        ("status.nominatedNodeName", known.nominated_node != listed.nominated_node),
        ("metadata.labels", known.labels != listed.labels),
        ("metadata.deletionTimestamp", known.terminating != listed.terminating),
        (VERSION, true),
    ])
}

fn node_differs(cache: &Cache, node: &api::Node) -> Differs {
    let listed = NodeInfo::new(node);
    let Some(known) = cache.snapshot.node(&listed.name) else { return Some(PRESENCE) };
    first(&[
        ("metadata.labels", known.labels != listed.labels),
        ("spec.taints", known.taints != listed.taints),
        ("spec.unschedulable", known.unschedulable != listed.unschedulable),
        ("status.allocatable", known.allocatable != listed.allocatable),
        ("status.allocatable.pods", known.pods_allocatable != listed.pods_allocatable),
        ("status.images", known.images != listed.images),
        ("status.declaredFeatures", known.declared_features != listed.declared_features),
    ])
}

/// Like a pod, a claim or a volume can be ahead of the list, after a write of Quorate.
fn storage_differs(cache: &Cache, listed: &ObjectChange) -> Differs {
    let volumes = &cache.snapshot.volumes;
    match listed {
        ObjectChange::PersistentVolumeClaim(Change::Upsert(claim)) => {
            claim_differs(volumes.claim(&claim.key()).map(AsRef::as_ref), claim)
        }
        ObjectChange::PersistentVolume(Change::Upsert(volume)) => {
            let known = volumes.volume(&volume.metadata.name);
            volume_differs(known.map(AsRef::as_ref), volume)
        }
        ObjectChange::StorageClass(Change::Upsert(class)) => {
            let known = volumes.class(&class.metadata.name).map(AsRef::as_ref);
            compare(known, &ClassInfo::new(class), "content")
        }
        ObjectChange::CsiDriver(Change::Upsert(driver)) => {
            let known = volumes.driver(&driver.metadata.name).map(AsRef::as_ref);
            compare(known, &DriverInfo::new(driver), "spec")
        }
        ObjectChange::CsiNode(Change::Upsert(node)) => {
            let known = volumes.node(&node.metadata.name).map(AsRef::as_ref);
            compare(known, &NodeDrivers::new(node), "spec.drivers")
        }
        ObjectChange::CsiStorageCapacity(Change::Upsert(capacity)) => {
            let known = volumes.capacity(&capacity.key()).map(AsRef::as_ref);
            compare(known, &CapacityInfo::new(capacity), "capacity")
        }
        ObjectChange::VolumeAttachment(Change::Upsert(attachment)) => {
            let known = volumes.attachment(&attachment.metadata.name);
            // The cache does not keep an attachment that lacks the fields needed to count it.
            match AttachmentInfo::new(attachment) {
                Some(listed) => compare(known, &listed, "spec"),
                None => known.map(|_| "spec"),
            }
        }
        _ => None,
    }
}

fn claim_differs(known: Option<&ClaimInfo>, claim: &api::PersistentVolumeClaim) -> Differs {
    let listed = ClaimInfo::new(claim);
    let Some(known) = known else { return Some(PRESENCE) };
    if is_older(&listed.resource_version, &known.resource_version) {
        return None;
    }
    first(&[
        ("metadata.uid", known.uid != listed.uid),
        ("spec.volumeName", known.volume != listed.volume),
        ("metadata.annotations", known.bind_completed != listed.bind_completed),
        ("metadata.annotations", known.selected_node != listed.selected_node),
        ("status.phase", known.lost != listed.lost),
        ("metadata.deletionTimestamp", known.terminating != listed.terminating),
        (VERSION, *known != listed),
    ])
}

fn volume_differs(known: Option<&VolumeInfo>, volume: &api::PersistentVolume) -> Differs {
    let listed = VolumeInfo::new(volume);
    let Some(known) = known else { return Some(PRESENCE) };
    if is_older(&listed.resource_version, &known.resource_version) {
        return None;
    }
    first(&[
        ("metadata.uid", known.uid != listed.uid),
        ("spec.claimRef", known.claim != listed.claim),
        ("spec.nodeAffinity", known.affinity != listed.affinity),
        ("status.phase", known.available != listed.available),
        ("metadata.deletionTimestamp", known.terminating != listed.terminating),
        (VERSION, *known != listed),
    ])
}

fn compare<T: PartialEq>(known: Option<&T>, listed: &T, field: &'static str) -> Differs {
    let Some(known) = known else { return Some(PRESENCE) };
    (known != listed).then_some(field)
}

fn first(fields: &[(&'static str, bool)]) -> Differs {
    fields.iter().find(|(_, differs)| *differs).map(|(field, _)| *field)
}

fn named<'a>(names: impl Iterator<Item = &'a Str>) -> Vec<PodKey> {
    names.map(|name| PodKey::new("", name.clone())).collect()
}
