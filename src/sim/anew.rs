//! Takes pods off their nodes, with empty volumes, as on their first day.

use std::collections::{BTreeMap, BTreeSet};

use super::input::{add_classes, wanted_classes};
use crate::api::{self, Object, Objects};
use crate::model::{PodKey, Quantity, Str};
use crate::snapshot::volumes::{BIND_COMPLETED, ClaimInfo, ClassInfo, SELECTED_NODE};

/// Returns a phrase for each StorageClass that it has to make up.
pub(super) fn start_over(cluster: &mut Objects, pods: &BTreeSet<PodKey>) -> Vec<String> {
    let known: BTreeSet<PodKey> =
        cluster.persistent_volume_claims.iter().map(Object::key).collect();
    // The old node of each claim.
    let mut claims: BTreeMap<PodKey, Str> = BTreeMap::new();
    for pod in cluster.pods.iter_mut().filter(|pod| pods.contains(&pod.key())) {
        let node = pod.spec.node_name.clone();
        *pod = successor(pod);
        // A dump may have no claims at all.
        pod.spec.volumes.retain(|volume| {
            let Some(claim) = &volume.persistent_volume_claim else { return true };
            let key = PodKey::new(pod.metadata.namespace.clone(), claim.claim_name.clone());
            claims.insert(key.clone(), node.clone());
            known.contains(&key)
        });
    }

    let mut released = Objects::default();
    let mut volumes: BTreeMap<Str, Str> = BTreeMap::new();
    for claim in &mut cluster.persistent_volume_claims {
        let Some(node) = claims.get(&claim.key()) else { continue };
        // No scheduler has a say in the volume of a claim without a class.
        if ClaimInfo::new(claim).class.is_empty() {
            continue;
        }
        volumes.insert(std::mem::take(&mut claim.spec.volume_name), node.clone());
        claim.metadata.annotations.retain(|key, _| key != BIND_COMPLETED && key != SELECTED_NODE);
        claim.metadata.creation_timestamp = None;
        claim.status = Default::default();
        released.persistent_volume_claims.push(claim.clone());
    }
    let defaults = add_classes(cluster, &wanted_classes(&released));
    release(cluster, &volumes);
    defaults
}

/// The pending pod that a controller creates in place of this one. Its ephemeral volumes would be
/// new ones, which pin nothing.
pub(super) fn successor(pod: &api::Pod) -> api::Pod {
    let mut pod = pod.created_again();
    pod.metadata.deletion_timestamp = None;
    pod.spec.volumes.retain(|volume| volume.ephemeral.is_none());
    pod
}

/// Deletes the volumes that a driver can create again, and frees the others. `volumes` has the
/// node on which each was used.
fn release(cluster: &mut Objects, volumes: &BTreeMap<Str, Str>) {
    let classes = cluster.storage_classes.iter().map(ClassInfo::new);
    let dynamic: BTreeSet<Str> =
        classes.filter(ClassInfo::creates_volumes).map(|it| it.name).collect();
    let nodes: BTreeMap<_, _> =
        cluster.nodes.iter().map(|node| (&node.metadata.name, &node.metadata.labels)).collect();
    cluster.volume_attachments.clear();

    cluster.persistent_volumes.retain_mut(|volume| {
        let Some(node) = volumes.get(&volume.metadata.name) else { return true };
        volume.spec.claim_ref = None;
        volume.status.phase = "Available".into();
        let class = &volume.spec.storage_class_name;
        let pool = cluster.csi_storage_capacities.iter_mut().find(|pool| {
            let selector = || pool.node_topology.as_ref()?.compile().ok();
            pool.storage_class_name == *class
                && selector().zip(nodes.get(node)).is_some_and(|(it, labels)| it.matches(labels))
        });
        let size = volume.spec.capacity.get("storage").map_or(0, Quantity::value);
        if let Some(pool) = pool {
            for free in [&mut pool.capacity, &mut pool.maximum_volume_size].into_iter().flatten() {
                *free = Quantity::from_units(free.value().saturating_add(size));
            }
        }
        !dynamic.contains(class)
    });
}
