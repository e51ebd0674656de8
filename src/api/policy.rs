//! `PlacementPolicy` and `ClusterPlacementPolicy` of the group quorate.dev.

use serde::{Deserialize, Serialize};

use super::meta::{ObjectMeta, optional_time};
use crate::model::{LabelSelector, Str, null_as_default};

/// Placement rules for databases in one namespace.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PlacementPolicy {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PlacementPolicySpec,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_default")]
    pub status: PlacementPolicyStatus,
}

/// Placement rules for databases in all or in selected namespaces.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct ClusterPlacementPolicy {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: PlacementPolicySpec,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_default")]
    pub status: PlacementPolicyStatus,
}

/// The rules. Missing fields have the values of the preset. Numbers are signed, so that a negative
/// one makes this policy invalid, and not the file that has it.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PlacementPolicySpec {
    /// The pods of the databases. A ClusterPlacementPolicy without it has the defaults for all.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_default")]
    pub selector: LabelSelector,
    /// Their namespaces, for a ClusterPlacementPolicy. By default all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace_selector: Option<LabelSelector>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_default")]
    pub keys: PolicyKeys,
    /// How to find the primary while the database is running.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<RoleLabel>,
    /// `none`, `ordinal0` or `label`: which member becomes the first primary.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initial_primary: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub initial_primary_label: Option<LabelValue>,
    /// The members that count for the quorum.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub voters: Option<LabelSelector>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needed: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub desired_size: Option<i64>,
    /// The levels over which to spread the members, widest first. If this is impossible, preferred
    /// levels are given up in this order.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub levels: Vec<LevelRule>,
    /// The maximum number of members in a domain. It can only lower the limit of the rule.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max_members: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub primaries: Option<Primaries>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scatter_width: Option<i64>,
    /// How long a pod waits for a better node, such as `5m`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub patience: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub preemption: Option<Preemption>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub repair: Option<RepairPolicy>,
    /// What the database needs, if one rule cannot say it. All of them must hold.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub requirements: Vec<PolicyRequirement>,
    /// The databases without which it does not serve.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub depends_on: Vec<PolicyDependency>,
    /// The node label by which the database itself keeps copies of the same data apart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copies_apart_by: Option<Str>,
}

/// Some pods of a database, and how many of them it needs.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PolicyRequirement {
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub selector: Option<LabelSelector>,
    /// The names of the pods, where no label tells them from the others.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub pods: Vec<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replication_factor: Option<i64>,
    /// Without a rule, the number of pods that the database needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub needed: Option<i64>,
    /// `stops`, `readOnly` or `unreachable`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outage: Option<Str>,
}

/// Another database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PolicyDependency {
    /// Its name without the namespace, or that of one part: `events` or `events/zookeeper`.
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
    /// Only a ClusterPlacementPolicy can set it. By default that of the pods.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub namespace: Option<Str>,
}

/// The labels that describe the role of a pod in its database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PolicyKeys {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster: Option<Str>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub part: Vec<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rack: Option<Str>,
}

/// The label with the role of a pod, and its values for a primary.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct RoleLabel {
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub primary: Vec<Str>,
}

/// A label with one value.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LabelValue {
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub value: Str,
}

/// A level over which to spread the members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct LevelRule {
    /// The node label of the level.
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub mode: Mode,
}

/// What happens if the members cannot be spread over a level.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum Mode {
    /// The pod stays pending.
    Required,
    /// The pod is scheduled anyway, and the group is reported as degraded.
    #[default]
    Preferred,
}

/// How to place predicted primaries.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum Primaries {
    /// They are spread over hosts and domains.
    #[default]
    Balance,
    /// They are placed like other members.
    Ignore,
}

/// What happens to a database if a pod with a higher priority needs the room of its members.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum Preemption {
    /// It loses only as many members as it can lose without stopping.
    #[default]
    Protect,
    /// It may stop.
    Allow,
}

/// Whether `quorate run --repair` acts for a database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub enum RepairPolicy {
    #[default]
    Enabled,
    /// No pod is evicted or created for the database.
    Disabled,
}

/// The status of a policy.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PlacementPolicyStatus {
    /// The generation of the spec that this status describes.
    #[serde(deserialize_with = "null_as_default")]
    pub observed_generation: i64,
    /// The number of replica groups.
    #[serde(deserialize_with = "null_as_default")]
    pub groups: u32,
    /// The number of their members that are on nodes.
    #[serde(deserialize_with = "null_as_default")]
    pub members: u32,
    /// The number of groups that survive the failure of any single domain.
    #[serde(deserialize_with = "null_as_default")]
    pub tolerant: u32,
    /// The number of groups that would stop if one domain failed.
    #[serde(deserialize_with = "null_as_default")]
    pub at_risk: u32,
    /// The levels that were given up because no placement is possible.
    #[serde(deserialize_with = "null_as_default")]
    pub degraded: Vec<DegradedLevel>,
    /// The groups with the highest risk, worst first.
    #[serde(deserialize_with = "null_as_default")]
    pub worst: Vec<WorstGroup>,
    #[serde(deserialize_with = "null_as_default")]
    pub conditions: Vec<PolicyCondition>,
}

/// A level over which a group is not spread as required.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct DegradedLevel {
    #[serde(deserialize_with = "null_as_default")]
    pub group: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub level: Str,
}

/// A group that would stop if one domain failed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct WorstGroup {
    #[serde(deserialize_with = "null_as_default")]
    pub group: Str,
    /// The desired number of voters, or of racks for databases with racks.
    #[serde(deserialize_with = "null_as_default")]
    pub size: u32,
    /// How many of them the group can lose.
    #[serde(deserialize_with = "null_as_default")]
    pub tolerance: u32,
    /// The level of the domains, such as `topology.kubernetes.io/zone`.
    #[serde(deserialize_with = "null_as_default")]
    pub level: Str,
    /// The domains whose failure would stop the group, with their wider domains.
    #[serde(deserialize_with = "null_as_default")]
    pub lost_by: Vec<Str>,
}

/// A condition as all Kubernetes objects have it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
pub struct PolicyCondition {
    #[serde(rename = "type", deserialize_with = "null_as_default")]
    pub type_: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub status: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub reason: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub message: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub observed_generation: i64,
    #[serde(deserialize_with = "optional_time", skip_serializing_if = "Option::is_none")]
    pub last_transition_time: Option<jiff::Timestamp>,
}

impl PlacementPolicySpec {
    pub(crate) fn has_selector(&self) -> bool {
        !is_default(&self.selector)
    }
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}
