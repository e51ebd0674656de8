//! The policies of the cluster: what they do to replica groups, and which cannot be used.

use std::collections::BTreeMap;

use crate::api::{Change, ClusterPlacementPolicy, Object, PlacementPolicy, PlacementPolicySpec};
use crate::groups::{Catalogue, PolicyError};
use crate::model::PodKey;

/// All placement policies, and the presets that they are applied on top of.
#[derive(Debug, Default)]
pub struct Policies {
    /// The presets, without any policy. None if no scheduler profile uses replica groups.
    presets: Option<Catalogue>,
    own: BTreeMap<PodKey, PlacementPolicy>,
    cluster: BTreeMap<PodKey, ClusterPlacementPolicy>,
    refused: BTreeMap<PodKey, PolicyError>,
    /// Whether policies or presets have changed since the groups were last computed.
    changed: bool,
}

impl Policies {
    /// Sets the presets on top of which the policies apply. With None, no catalogue is built.
    pub(super) fn set_presets(&mut self, presets: Option<Catalogue>) {
        self.presets = presets;
        self.changed = true;
    }

    /// Applies the change of a PlacementPolicy. Returns whether groups may be affected.
    pub(super) fn set_own(&mut self, change: Change<PlacementPolicy>) -> bool {
        let has_changed = apply(&mut self.own, change, |policy| &policy.spec);
        self.changed |= has_changed;
        has_changed
    }

    /// Applies the change of a ClusterPlacementPolicy. Returns whether groups may be affected.
    pub(super) fn set_cluster(&mut self, change: Change<ClusterPlacementPolicy>) -> bool {
        let has_changed = apply(&mut self.cluster, change, |policy| &policy.spec);
        self.changed |= has_changed;
        has_changed
    }

    /// Whether pods are assigned to replica groups at all. Otherwise policies have no effect.
    pub fn are_used(&self) -> bool {
        self.presets.is_some()
    }

    pub fn own(&self) -> impl Iterator<Item = &PlacementPolicy> {
        self.own.values()
    }

    pub fn cluster(&self) -> impl Iterator<Item = &ClusterPlacementPolicy> {
        self.cluster.values()
    }

    /// Returns the policy whose defaults apply to all databases: the oldest valid
    /// ClusterPlacementPolicy without a selector.
    pub(crate) fn defaults(&self) -> Option<&ClusterPlacementPolicy> {
        self.cluster()
            .filter(|policy| !policy.spec.has_selector() && self.refusal(&policy.key()).is_none())
            .min_by_key(|policy| policy.metadata.creation_timestamp)
    }

    /// Returns the keys of all ClusterPlacementPolicies if `of_cluster` is true, and else of all
    /// PlacementPolicies.
    pub fn known(&self, of_cluster: bool) -> Vec<PodKey> {
        match of_cluster {
            true => self.cluster.keys().cloned().collect(),
            false => self.own.keys().cloned().collect(),
        }
    }

    /// Returns the spec of a policy. For a ClusterPlacementPolicy, `key` has an empty namespace.
    pub fn spec(&self, key: &PodKey) -> Option<&PlacementPolicySpec> {
        match key.namespace.is_empty() {
            true => self.cluster.get(key).map(|policy| &policy.spec),
            false => self.own.get(key).map(|policy| &policy.spec),
        }
    }

    /// Returns why a policy is ignored, or None if no error is known. For a ClusterPlacementPolicy,
    /// `key` has an empty namespace.
    pub fn refusal(&self, key: &PodKey) -> Option<&PolicyError> {
        self.refused.get(key)
    }

    /// Builds a new catalogue from the presets and the policies. Returns None if neither has
    /// changed since the last call, or if there are no presets.
    pub(super) fn take_catalogue(&mut self) -> Option<Catalogue> {
        if !std::mem::take(&mut self.changed) {
            return None;
        }
        let presets = self.presets.as_ref()?;
        let (catalogue, refused) = presets.with_policies(self.own.values(), self.cluster.values());
        let refused = refused.into_iter().map(|(source, namespace, error)| {
            let name = source.name().cloned().unwrap_or_default();
            (PodKey { namespace, name }, error)
        });
        let before = std::mem::replace(&mut self.refused, refused.collect());
        for (policy, error) in &self.refused {
            if before.get(policy) != Some(error) {
                tracing::warn!(%policy, %error, "Ignoring an invalid policy.");
            }
        }
        Some(catalogue)
    }
}

/// Applies the change of a policy to the map. Returns whether groups may be affected, which is not
/// so if only the status has changed.
fn apply<T: Object>(
    policies: &mut BTreeMap<PodKey, T>,
    change: Change<T>,
    spec: impl Fn(&T) -> &PlacementPolicySpec,
) -> bool {
    match change {
        Change::Upsert(policy) => {
            let age = policy.meta().creation_timestamp;
            let same = policies.get(&policy.key()).is_some_and(|old| {
                spec(old) == spec(&policy) && old.meta().creation_timestamp == age
            });
            policies.insert(policy.key(), *policy);
            !same
        }
        Change::Delete { key, .. } => policies.remove(&key).is_some(),
    }
}
