//! Nodes.

use std::collections::BTreeMap;

use jiff::Timestamp;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};

use super::amounts::ResourceList;
use super::amounts::amounts;
use super::managed_fields::ManagedMeta;
use super::meta::{ObjectMeta, is_false, optional_time, str_is_empty};
use crate::model::{Str, Taint, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredNode")]
pub struct Node {
    pub metadata: ObjectMeta,
    pub spec: NodeSpec,
    pub status: NodeStatus,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredSpec", into = "StoredSpec")]
pub struct NodeSpec {
    pub unschedulable: bool,
    pub taints: Vec<Taint>,
    /// When taints were added, by key. It is no part of a `Taint`, so that equal taints of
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

/// A [`Node`] as the API has it.
#[derive(Default, Deserialize)]
#[serde(default, expecting = "struct Node")]
struct StoredNode {
    #[serde(deserialize_with = "null_as_default")]
    metadata: ManagedMeta<Writer>,
    #[serde(deserialize_with = "null_as_default")]
    spec: NodeSpec,
    #[serde(deserialize_with = "null_as_default")]
    status: NodeStatus,
}

/// An entry of `managedFields`, as far as it tells whether its writer has set the taints.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase", default)]
struct Writer {
    #[serde(deserialize_with = "optional_time")]
    time: Option<Timestamp>,
    #[serde(deserialize_with = "null_as_default")]
    fields_v1: WrittenFields,
}

#[derive(Default, Deserialize)]
struct WrittenFields {
    #[serde(rename = "f:spec")]
    spec: Option<WrittenSpec>,
}

#[derive(Deserialize)]
struct WrittenSpec {
    #[serde(rename = "f:taints")]
    taints: Option<IgnoredAny>,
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

impl From<StoredNode> for Node {
    /// `kubectl taint` sets no `timeAdded`. But the taints are one field, which belongs to its last
    /// writer, so no taint is newer than that writer's last change. The taints of a node's
    /// conditions have their own times.
    fn from(StoredNode { metadata, mut spec, status }: StoredNode) -> Self {
        let has_set_taints = |writer: &&Writer| {
            writer.fields_v1.spec.as_ref().is_some_and(|spec| spec.taints.is_some())
        };
        let written = metadata.writers.iter().filter(has_set_taints).filter_map(|it| it.time).min();
        let is_manual = |taint: &&Taint| !taint.is_passing() || taint.is_closing();
        if let Some(time) = written {
            for taint in spec.taints.iter().filter(is_manual) {
                spec.taint_times.entry(taint.key.clone()).or_insert(time);
            }
        }
        Self { metadata: metadata.metadata, spec, status }
    }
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
