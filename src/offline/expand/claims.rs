//! Finds the claims that StatefulSets would still create.

use std::collections::BTreeSet;

use super::ordinals;
use crate::api::creation::claims_of_set;
use crate::api::decode::Objects;
use crate::api::{self, Object};
use crate::model::PodKey;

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
