//! PodGroups: pods that are placed together. Kubernetes 1.37 has them behind a feature gate.

use serde::{Deserialize, Serialize};

use super::meta::ObjectMeta;
use crate::model::{Str, null_as_default};

/// A scheduling.k8s.io/v1beta1 PodGroup.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodGroup {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PodGroupSpec,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodGroupSpec {
    #[serde(deserialize_with = "null_as_default")]
    pub scheduling_policy: SchedulingPolicy,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scheduling_constraints: Option<SchedulingConstraints>,
    /// The group that this group is a part of.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parent_composite_pod_group_name: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub priority: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disruption_mode: Option<DisruptionMode>,
}

/// The other mode is `single`, in which each pod can be evicted by itself.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "serde_json::Value")]
pub struct DisruptionMode {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) all: Option<super::Present>,
}

/// Kubernetes 1.36 has a string here, and later releases have an object.
impl From<serde_json::Value> for DisruptionMode {
    fn from(mode: serde_json::Value) -> Self {
        let is_all = mode == "PodGroup" || mode["all"].is_object();
        Self { all: is_all.then_some(super::Present) }
    }
}

/// The API requires exactly one policy. The other one is `basic`, which has no fields: its pods are
/// placed like any others.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SchedulingPolicy {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gang: Option<GangPolicy>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct GangPolicy {
    /// No pod gets a node before this many pods have one.
    #[serde(deserialize_with = "null_as_default")]
    pub min_count: i32,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct SchedulingConstraints {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub topology: Vec<TopologyConstraint>,
}

/// All pods of the group go to nodes with the same value of this label.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct TopologyConstraint {
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
}
