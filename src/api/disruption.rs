//! PodDisruptionBudgets: how many pods can be evicted at the same time.

use std::collections::BTreeMap;
use std::fmt;

use serde::de::{self, IntoDeserializer, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::meta::{ObjectMeta, text_map};
use super::pod::PodCondition;
use crate::model::{LabelSelector, Str, null_as_default};

/// A policy/v1 PodDisruptionBudget.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodDisruptionBudget {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PodDisruptionBudgetSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: PodDisruptionBudgetStatus,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodDisruptionBudgetSpec {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_available: Option<CountOrPercent>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_unavailable: Option<CountOrPercent>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<LabelSelector>,
    /// `IfHealthyBudget`, which is the default, or `AlwaysAllow`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unhealthy_pod_eviction_policy: Option<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodDisruptionBudgetStatus {
    /// The desired number of pods of its controllers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_pods: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_healthy: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub desired_healthy: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub observed_generation: Option<i64>,
    /// How many pods may be evicted now.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disruptions_allowed: Option<u32>,
    /// The pods whose eviction has been accepted, with the time. They do not count any more.
    #[serde(deserialize_with = "text_map", skip_serializing_if = "BTreeMap::is_empty")]
    pub disrupted_pods: BTreeMap<Str, Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<PodCondition>,
}

/// The condition that is False where the controller cannot work a budget out.
const DISRUPTION_ALLOWED: &str = "DisruptionAllowed";
const SYNC_FAILED: &str = "SyncFailed";

/// A number of pods, or a percentage such as `50%`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum CountOrPercent {
    Count(i32),
    Percent(Str),
}

/// The derived decoder would name neither the field nor the types in its error.
struct CountVisitor;

impl<'de> Deserialize<'de> for CountOrPercent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(CountVisitor)
    }
}

impl Visitor<'_> for CountVisitor {
    type Value = CountOrPercent;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an integer or a percentage")
    }

    fn visit_i64<E: de::Error>(self, count: i64) -> Result<Self::Value, E> {
        i32::deserialize(count.into_deserializer()).map(CountOrPercent::Count)
    }

    fn visit_u64<E: de::Error>(self, count: u64) -> Result<Self::Value, E> {
        i32::deserialize(count.into_deserializer()).map(CountOrPercent::Count)
    }

    fn visit_str<E>(self, text: &str) -> Result<Self::Value, E> {
        Ok(CountOrPercent::Percent(text.into()))
    }
}

impl CountOrPercent {
    /// The value for this many pods. A percentage is rounded up. None if the value is invalid.
    pub fn of(&self, pods: u32) -> Option<u32> {
        match self {
            Self::Count(count) => Some(u32::try_from(*count).unwrap_or(0)),
            Self::Percent(text) => {
                let percent: u64 = text.strip_suffix('%')?.parse().ok()?;
                u32::try_from(u64::from(pods).checked_mul(percent)?.div_ceil(100)).ok()
            }
        }
    }
}

impl PodDisruptionBudget {
    /// Whether the controller has written the status. Generated manifests have one with zeros.
    pub(crate) fn has_status(&self) -> bool {
        self.status.observed_generation > Some(0) || self.status.expected_pods > Some(0)
    }

    /// Whether the controller has not processed the latest spec. The API server then evicts no
    /// healthy pod.
    pub(crate) fn is_stale(&self) -> bool {
        // A new budget has a status with zeros, and without a generation.
        let initial = (self.status.expected_pods == Some(0)).then_some(0);
        let observed = self.status.observed_generation.or(initial);
        observed.is_some_and(|observed| observed < self.metadata.generation)
    }
}

impl PodDisruptionBudgetStatus {
    /// Why the controller cannot tell how many pods there should be. It then allows no eviction.
    pub fn failure(&self) -> Option<&Str> {
        let failed =
            |one: &&PodCondition| &*one.type_ == DISRUPTION_ALLOWED && &*one.reason == SYNC_FAILED;
        self.conditions.iter().find(failed).map(|condition| &condition.message)
    }
}

impl PodDisruptionBudgetSpec {
    /// How many of these healthy pods can be evicted at once. None if the budget has no valid
    /// value.
    pub fn allowed(&self, pods: u32) -> Option<u32> {
        self.desired_healthy(pods).map(|desired| pods.saturating_sub(desired))
    }

    /// How many of these pods must stay healthy. None if the budget has no valid value.
    pub(crate) fn desired_healthy(&self, pods: u32) -> Option<u32> {
        match (&self.max_unavailable, &self.min_available) {
            (Some(most), _) => most.of(pods).map(|most| pods.saturating_sub(most)),
            (None, Some(least)) => least.of(pods),
            (None, None) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_budget_allows_the_right_number_of_evictions() {
        let check = |spec: &str, pods, allowed| {
            let spec: PodDisruptionBudgetSpec = serde_json::from_str(spec).unwrap();
            assert_eq!(spec.allowed(pods), allowed, "{spec:?}");
        };
        check(r#"{"maxUnavailable": 1}"#, 3, Some(1));
        check(r#"{"maxUnavailable": "50%"}"#, 3, Some(2));
        check(r#"{"maxUnavailable": 9}"#, 3, Some(3));
        check(r#"{"minAvailable": 2}"#, 3, Some(1));
        check(r#"{"minAvailable": "51%"}"#, 3, Some(1));
        check(r#"{"minAvailable": "100%"}"#, 3, Some(0));
        check(r#"{"minAvailable": 5}"#, 3, Some(0));
        check("{}", 3, None);
        check(r#"{"minAvailable": "many"}"#, 3, None);
    }
}
