//! The fields of ReplicaSets from which the groups of their missing pods are derived.

use std::sync::Arc;

use super::Groups;
use crate::api::{self, Change, Object};
use crate::groups::Software;
use crate::model::{Labels, Str};

/// A ReplicaSet that asks for pods.
#[derive(Debug)]
pub(super) struct ReplicaSet {
    pub uid: Str,
    pub replicas: u32,
    pub labels: Labels,
    pub program: Str,
    pub software: Option<Arc<Software>>,
    pub claims: Box<[Str]>,
}

impl Groups {
    /// Remembers or forgets a ReplicaSet. Old revisions have no replicas, and take no memory.
    pub(in crate::snapshot) fn change_replica_set(&mut self, change: &Change<api::ReplicaSet>) {
        let new = match change {
            Change::Upsert(set) => ReplicaSet::new(set),
            Change::Delete { .. } => None,
        };
        match new {
            Some(new) => self.replica_sets.insert(change.key(), new),
            None => self.replica_sets.remove(&change.key()),
        };
    }
}

impl ReplicaSet {
    fn new(set: &api::ReplicaSet) -> Option<Self> {
        let replicas = u32::try_from(set.spec.replicas.unwrap_or(1)).ok().filter(|it| *it > 0)?;
        if set.meta().deletion_timestamp.is_some() {
            return None;
        }
        let api::PodTemplate { metadata, spec } = set.spec.template.as_ref()?;
        let claims = spec.volumes.iter().filter_map(|it| it.persistent_volume_claim.as_ref());
        Some(Self {
            uid: set.metadata.uid.clone(),
            replicas,
            labels: metadata.labels.clone(),
            program: spec.program(|name| spec.is_claim(name)),
            software: Software::of(spec, |name| spec.is_claim(name)),
            claims: claims.map(|claim| claim.claim_name.clone()).collect(),
        })
    }
}
