//! Nodes.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::amounts::ResourceList;
use super::amounts::amounts;
use super::meta::{ObjectMeta, is_false, optional_time, str_is_empty};
use crate::model::{Str, Taint, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Node {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: NodeSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: NodeStatus,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredSpec", into = "StoredSpec")]
pub struct NodeSpec {
    pub unschedulable: bool,
    pub taints: Vec<Taint>,
    /// The `timeAdded` of taints, by key. It is no part of a `Taint`, so that equal taints of
    /// different nodes stay equal.
    pub taint_times: BTreeMap<Str, Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeStatus {
    #[serde(deserialize_with = "amounts", skip_serializing_if = "ResourceList::is_empty")]
    pub capacity: ResourceList,
    #[serde(deserialize_with = "amounts", skip_serializing_if = "ResourceList::is_empty")]
    pub allocatable: ResourceList,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<ContainerImage>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub declared_features: Vec<Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<NodeCondition>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_info: Option<NodeSystemInfo>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct NodeSystemInfo {
    #[serde(deserialize_with = "null_as_default")]
    kubelet_version: Str,
}

impl Node {
    /// Such as `v1.37.2`. Empty if it is not known.
    pub(crate) fn kubelet_version(&self) -> &str {
        self.status.node_info.as_ref().map_or("", |info| &info.kubelet_version)
    }
}

/// A condition without the time of its heartbeat, so that a heartbeat is no change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeCondition {
    #[serde(rename = "type", deserialize_with = "null_as_default")]
    pub type_: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub status: Str,
    #[serde(rename = "lastTransitionTime")]
    #[serde(deserialize_with = "optional_time", skip_serializing_if = "Option::is_none")]
    pub last_transition_time: Option<Timestamp>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ContainerImage {
    #[serde(deserialize_with = "null_as_default")]
    pub names: Vec<Str>,
    #[serde(deserialize_with = "null_as_default")]
    pub size_bytes: i64,
}

/// A [`NodeSpec`] as the API has it.
#[derive(Default, Serialize, Deserialize)]
#[serde(default, expecting = "struct NodeSpec")]
struct StoredSpec {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_false")]
    unschedulable: bool,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    taints: Vec<StoredTaint>,
}

#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default, expecting = "struct Taint")]
struct StoredTaint {
    #[serde(deserialize_with = "null_as_default")]
    key: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "str_is_empty")]
    value: Str,
    #[serde(deserialize_with = "null_as_default")]
    effect: Str,
    #[serde(deserialize_with = "optional_time", skip_serializing_if = "Option::is_none")]
    time_added: Option<Timestamp>,
}

impl From<StoredSpec> for NodeSpec {
    fn from(stored: StoredSpec) -> Self {
        let mut spec = Self { unschedulable: stored.unschedulable, ..Self::default() };
        for StoredTaint { key, value, effect, time_added } in stored.taints {
            if let Some(time) = time_added {
                let first = spec.taint_times.entry(key.clone()).or_insert(time);
                *first = time.min(*first);
            }
            spec.taints.push(Taint { key, value, effect });
        }
        spec
    }
}

impl From<NodeSpec> for StoredSpec {
    fn from(NodeSpec { unschedulable, taints, taint_times }: NodeSpec) -> Self {
        let taints = taints.into_iter().map(|Taint { key, value, effect }| {
            let time_added = taint_times.get(&key).copied();
            StoredTaint { key, value, effect, time_added }
        });
        Self { unschedulable, taints: taints.collect() }
    }
}
