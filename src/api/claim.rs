//! Claims for volumes.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::amounts::ResourceRequirements;
use super::meta::{ObjectMeta, str_is_empty};
use crate::model::{LabelSelector, Str, null_as_default};

/// In old objects, this annotation names the class instead of the field.
pub(crate) const BETA_CLASS: &str = "volume.beta.kubernetes.io/storage-class";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PersistentVolumeClaim {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PersistentVolumeClaimSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: PersistentVolumeClaimStatus,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PersistentVolumeClaimSpec {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub access_modes: Vec<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<LabelSelector>,
    #[serde(deserialize_with = "null_as_default")]
    pub resources: ResourceRequirements,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub volume_name: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume_mode: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub volume_attributes_class_name: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_source: Option<DataSource>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_source_ref: Option<DataSource>,
}

/// The object whose data a new volume starts with, such as another claim or a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DataSource {
    #[serde(deserialize_with = "null_as_default")]
    pub(crate) kind: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub(crate) name: Str,
}

/// The template of a claim, for the pods of a StatefulSet or for an ephemeral volume.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClaimTemplate {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PersistentVolumeClaimSpec,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PersistentVolumeClaimStatus {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    pub phase: Str,
}

impl PersistentVolumeClaimSpec {
    /// Charts render `dataSource: {}` for a claim without a source.
    pub(crate) fn source(&self) -> Option<&DataSource> {
        self.data_source_ref.iter().chain(&self.data_source).find(|source| !source.name.is_empty())
    }
}

impl fmt::Display for DataSource {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.kind, self.name)
    }
}
