//! The policies of the cluster: what they do to replica groups, and which cannot be used.

use std::collections::BTreeMap;

use crate::api::{Change, ClusterPlacementPolicy, Object, PlacementPolicy, PlacementPolicySpec};
use crate::groups::{Catalogue, PolicyError};
use crate::model::PodKey;

/// All policies, and what groups are without them.
#[derive(Debug, Default)]
pub struct Policies {
    /// None where no profile knows groups.
    presets: Option<Catalogue>,
    own: BTreeMap<PodKey, PlacementPolicy>,
    cluster: BTreeMap<PodKey, ClusterPlacementPolicy>,
    refused: BTreeMap<PodKey, PolicyError>,
    /// They have changed since groups were last found by them.
    changed: bool,
}

impl Policies {
    /// What groups are without policies; none where nobody asks for groups.
    pub(super) fn set_presets(&mut self, presets: Option<Catalogue>) {
        self.presets = presets;
        self.changed = true;
    }

    /// Returns whether the change may change groups.
    pub(super) fn set_own(&mut self, change: Change<PlacementPolicy>) -> bool {
        let has_changed = apply(&mut self.own, change, |policy| &policy.spec);
        self.changed |= has_changed;
        has_changed
    }

    /// Returns whether the change may change groups.
    pub(super) fn set_cluster(&mut self, change: Change<ClusterPlacementPolicy>) -> bool {
        let has_changed = apply(&mut self.cluster, change, |policy| &policy.spec);
        self.changed |= has_changed;
        has_changed
    }

    /// Whether groups are found at all.
    pub fn are_used(&self) -> bool {
        self.presets.is_some()
    }

    pub fn own(&self) -> impl Iterator<Item = &PlacementPolicy> {
        self.own.values()
    }

    pub fn cluster(&self) -> impl Iterator<Item = &ClusterPlacementPolicy> {
        self.cluster.values()
    }

    /// The policy whose defaults apply to all databases.
    pub(crate) fn defaults(&self) -> Option<&ClusterPlacementPolicy> {
        self.cluster()
            .filter(|policy| !policy.spec.has_selector() && self.refusal(&policy.key()).is_none())
            .min_by_key(|policy| policy.metadata.creation_timestamp)
    }

    /// The policies of a namespace, or those of the cluster, by name.
    pub fn known(&self, of_cluster: bool) -> Vec<PodKey> {
        match of_cluster {
            true => self.cluster.keys().cloned().collect(),
            false => self.own.keys().cloned().collect(),
        }
    }

    /// The spec of a policy; the namespace of a ClusterPlacementPolicy is empty.
    pub fn spec(&self, key: &PodKey) -> Option<&PlacementPolicySpec> {
        match key.namespace.is_empty() {
            true => self.cluster.get(key).map(|policy| &policy.spec),
            false => self.own.get(key).map(|policy| &policy.spec),
        }
    }

    /// Why a policy is not in force; the namespace of a ClusterPlacementPolicy is empty.
    pub fn refusal(&self, key: &PodKey) -> Option<&PolicyError> {
        self.refused.get(key)
    }

    /// The policies that are not in force.
    pub fn refusals(&self) -> impl Iterator<Item = (&PodKey, &PolicyError)> {
        self.refused.iter()
    }

    /// The presets with the policies over them, if anything of it has changed.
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

/// Takes in a change. Returns whether it may change groups: most changes are of the status.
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
