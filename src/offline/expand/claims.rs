//! Finds the claims that StatefulSets would still create, and binds those that name a volume.

use std::collections::{BTreeMap, BTreeSet};

use super::ordinals;
use crate::api::creation::claims_of_set;
use crate::api::decode::Objects;
use crate::api::{self, Object};
use crate::model::PodKey;
use crate::snapshot::volumes::BIND_COMPLETED;

/// The missing claims of the pending pods of StatefulSets.
pub(super) fn missing(objects: &Objects) -> Vec<api::PersistentVolumeClaim> {
    let known: BTreeSet<PodKey> =
        objects.persistent_volume_claims.iter().map(Object::key).collect();
    let on_nodes = objects.pods.iter().filter(|pod| !pod.spec.node_name.is_empty());
    let placed: BTreeSet<PodKey> =
        on_nodes.filter(|pod| !pod.is_terminal()).map(Object::key).collect();
    let mut claims = Vec::new();
    for set in &objects.stateful_sets {
        let meta = &set.metadata;
        let pods = ordinals(set).map(|ordinal| format!("{}-{ordinal}", meta.name));
        let pods = pods.map(|name| PodKey::new(meta.namespace.clone(), name));
        for pod in pods.filter(|pod| !placed.contains(pod)) {
            claims.extend(claims_of_set(set, &pod));
        }
    }
    claims.retain(|claim| !known.contains(&claim.key()));
    claims
}

/// Binds each of these new claims to the volume that it names, as Kubernetes would, unless that is
/// set aside for another claim. The namespaces of a folder can be in different clusters, so each
/// may take the same volume once.
pub(crate) fn bind_named(
    claims: &mut [api::PersistentVolumeClaim],
    volumes: &[api::PersistentVolume],
) {
    let volumes = BTreeMap::from_iter(volumes.iter().map(|it| (&it.metadata.name, &it.spec)));
    let mut taken = BTreeSet::new();
    for claim in claims {
        let Some(volume) = volumes.get(&claim.spec.volume_name) else { continue };
        let meta = &mut claim.metadata;
        let owner = volume.claim_ref.as_ref();
        if owner.is_none_or(|it| it.namespace == meta.namespace && it.name == meta.name)
            && taken.insert((meta.namespace.clone(), claim.spec.volume_name.clone()))
        {
            meta.annotations.insert(BIND_COMPLETED.into(), "yes".into());
            claim.status.phase = "Bound".into();
        }
    }
}
