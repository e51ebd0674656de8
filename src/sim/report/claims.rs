//! Reports on the claims that had no volume when they were created.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::api;
use crate::model::Str;
use crate::sim::volumes::{ClaimFate, Storage};

/// The number of these claims that have a volume now.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClaimsReport {
    pub bound: usize,
    /// How many of these volumes a provisioner created.
    pub provisioned: usize,
    pub pending: usize,
    /// The number of failed attempts to create a volume.
    pub failures: usize,
}

/// One of these claims.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ClaimReport {
    pub namespace: Str,
    pub name: Str,
    pub class: Str,
    /// Empty if the claim is pending.
    pub volume: Str,
    /// Whether a provisioner created the volume for this claim.
    pub provisioned: bool,
    /// The node labels, with their accepted values, that reach the volume.
    pub reached_from: BTreeMap<Str, Vec<Str>>,
    /// Why the claim is pending, or empty.
    pub reason: String,
}

impl ClaimsReport {
    pub(super) fn new(rows: &[ClaimReport], storage: &Storage) -> Self {
        let count = |counts: fn(&ClaimReport) -> bool| rows.iter().filter(|r| counts(r)).count();
        Self {
            bound: count(|row| row.reason.is_empty()),
            provisioned: count(|row| row.reason.is_empty() && row.provisioned),
            pending: count(|row| !row.reason.is_empty()),
            failures: storage.failures(),
        }
    }

    /// Whether there are no such claims.
    pub(crate) fn is_empty(&self) -> bool {
        self.bound + self.pending == 0
    }
}

impl ClaimReport {
    pub(super) fn rows(storage: &Storage) -> Vec<Self> {
        let rows =
            storage.fates().map(|ClaimFate { claim, class, volume, provisioned, reason }| Self {
                reached_from: storage.volume(&volume).map(reached_from).unwrap_or_default(),
                namespace: claim.namespace,
                name: claim.name,
                class,
                volume,
                provisioned,
                reason,
            });
        rows.collect()
    }
}

/// The labels in the only term of a volume's node affinity. With several terms, there is no single
/// answer.
fn reached_from(volume: &api::PersistentVolume) -> BTreeMap<Str, Vec<Str>> {
    let affinity = volume.spec.node_affinity.as_ref().and_then(|one| one.required.as_ref());
    let terms = affinity.map(|affinity| affinity.node_selector_terms.as_slice());
    let [term] = terms.unwrap_or_default() else {
        return BTreeMap::new();
    };
    let expressions = term.match_expressions.iter().filter(|one| &*one.operator == "In");
    expressions.map(|one| (one.key.clone(), one.values.clone())).collect()
}
