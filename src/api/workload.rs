//! Namespaces, Services and the controllers that own pods.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::claim::ClaimTemplate;
use super::meta::{ObjectMeta, is_zero, str_is_empty, text_map};
use super::pod::PodSpec;
use crate::model::{LabelSelector, Str, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Namespace {
    #[serde(deserialize_with = "super::admission::namespace_metadata")]
    pub metadata: ObjectMeta,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Service {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: MapSelectorSpec,
}

/// A v1 ReplicationController.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ReplicationController {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: MapSelectorSpec,
}

/// A selector that is a map of labels.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct MapSelectorSpec {
    #[serde(deserialize_with = "text_map", skip_serializing_if = "BTreeMap::is_empty")]
    pub selector: BTreeMap<Str, Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ReplicaSet {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: WorkloadSpec,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct StatefulSet {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: WorkloadSpec,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub status: Option<StatefulSetStatus>,
}

/// The revisions of the pod template. Each pod has one in its label `controller-revision-hash`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
#[non_exhaustive]
pub struct StatefulSetStatus {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_zero")]
    pub observed_generation: i64,
    /// That of the pods below the partition of a rolling update.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub current_revision: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub update_revision: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Deployment {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: WorkloadSpec,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DaemonSet {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: WorkloadSpec,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Job {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: JobSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: JobStatus,
}

/// What a new template does to the running pods of a StatefulSet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Update {
    OneAtATime,
    OnDelete,
    /// `Recreate`, or a rolling update with a larger `maxUnavailable`.
    SeveralAtOnce,
    Unknown,
}

impl Update {
    /// Reads `spec.updateStrategy`.
    pub(crate) fn of(strategy: &serde_json::Value) -> Self {
        let at_once = &strategy["rollingUpdate"]["maxUnavailable"];
        match strategy["type"].as_str().unwrap_or_default() {
            "" | "RollingUpdate" if at_once.is_null() || *at_once == 1 => Self::OneAtATime,
            "" | "RollingUpdate" | "Recreate" => Self::SeveralAtOnce,
            "OnDelete" => Self::OnDelete,
            _ => Self::Unknown,
        }
    }

    /// Why a new template can stop a database, as a clause.
    pub(crate) fn hazard(self) -> Option<&'static str> {
        match self {
            Self::OneAtATime | Self::OnDelete => None,
            Self::SeveralAtOnce => Some("its update strategy restarts several pods at once"),
            Self::Unknown => Some("it is not known how its update strategy restarts the pods"),
        }
    }
}

/// The common fields of pod controllers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WorkloadSpec {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<LabelSelector>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordinals: Option<Ordinals>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub volume_claim_templates: Vec<ClaimTemplate>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub persistent_volume_claim_retention_policy: Option<ClaimRetention>,
    /// How a StatefulSet or a DaemonSet replaces its pods. It is kept whole, so that advice can
    /// restore it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub update_strategy: Option<serde_json::Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_ready_seconds: Option<i32>,
    /// The headless Service of a StatefulSet.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub service_name: Str,
    /// `OrderedReady`, which is the default, or `Parallel`.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub pod_management_policy: Str,
}

/// Whether to keep the claims of removed pods: `Retain` or `Delete`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClaimRetention {
    #[serde(deserialize_with = "null_as_default")]
    pub when_scaled: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct JobSpec {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parallelism: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub completions: Option<i32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suspend: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub template: Option<PodTemplate>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct JobStatus {
    /// The number of succeeded pods, including deleted ones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub succeeded: Option<i32>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<JobCondition>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct JobCondition {
    #[serde(rename = "type", deserialize_with = "null_as_default")]
    pub type_: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub status: Str,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Ordinals {
    #[serde(deserialize_with = "null_as_default")]
    pub start: i32,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PodTemplate {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "super::unknown_fields::checked_spec")]
    pub spec: PodSpec,
}
