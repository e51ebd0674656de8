//! MachineDeployments of Cluster API and NodePools of Karpenter: which nodes they can add.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::autoscaler::{GroupSize, Scaling};
use super::decode::{from_value, to_value};
use super::{CustomResource, ObjectMeta};
use crate::model::{NodeSelectorRequirement, Quantity, Str, Taint, null_as_default};

pub(super) const CLUSTER_API: &str = "cluster.x-k8s.io";
const KARPENTER: &str = "karpenter.sh";

/// Group, kind and plural of each.
pub(crate) const KINDS: [[&str; 3]; 2] = [
    [CLUSTER_API, "MachineDeployment", "machinedeployments"],
    [KARPENTER, "NodePool", "nodepools"],
];

/// The label with which Karpenter names the pool of a node.
pub(crate) const POOL_LABEL: &str = "karpenter.sh/nodepool";
/// The limit for the number of nodes.
pub(crate) const NODES: &str = "nodes";

/// The annotations that describe a MachineDeployment to Cluster Autoscaler.
const MIN_SIZE: &str = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-min-size";
pub(crate) const MAX_SIZE: &str = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size";
const LABELS: &str = "capacity.cluster-autoscaler.kubernetes.io/labels";
const TAINTS: &str = "capacity.cluster-autoscaler.kubernetes.io/taints";

/// More zones of one pool are ignored.
const ZONES_MAX: usize = 32;

/// Nodes that can be added.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct NodePool {
    /// The cluster that gets the nodes, if it can be another one.
    pub cluster: Option<Str>,
    /// The zones that the pool names.
    pub zones: Vec<Str>,
    /// What the labels of its nodes can be.
    pub requirements: Vec<NodeSelectorRequirement>,
    /// Whether Karpenter adds the nodes. It chooses their zones and types, and sets no custom label
    /// that the pool does not name.
    pub is_of_karpenter: bool,
    /// Whether Karpenter replaces a node even if pods or budgets forbid their eviction.
    pub has_grace_period: bool,
    pub taints: Vec<Taint>,
    /// How much of each limited resource the pool may still add.
    pub headroom: BTreeMap<Str, Quantity>,
    /// How many nodes count against the limits, also those that have not registered yet.
    pub launched: usize,
    /// None if no autoscaler changes the size of the pool.
    pub scaling: Option<Scaling>,
}

/// The part of a spec that is kept. Decoding it again gives the same pool.
#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
struct Spec {
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster_name: Option<Str>,
    #[serde(skip_serializing)]
    replicas: Option<i64>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "BTreeMap::is_empty")]
    limits: BTreeMap<Str, Quantity>,
    /// This field and the next do not exist in the API.
    #[serde(rename = "quorate.dev/launched", skip_serializing_if = "Option::is_none")]
    launched: Option<usize>,
    #[serde(rename = "quorate.dev/scaling", skip_serializing_if = "Option::is_none")]
    scaling: Option<Scaling>,
    template: NodeClaimTemplate,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct NodeClaimTemplate {
    #[serde(deserialize_with = "null_as_default")]
    metadata: TemplateMeta,
    spec: NodeSpec,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default)]
struct TemplateMeta {
    #[serde(deserialize_with = "null_as_default")]
    labels: BTreeMap<Str, Str>,
}

#[derive(Default, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", default)]
struct NodeSpec {
    /// It marks a MachineDeployment that has no failure domain.
    #[serde(skip_serializing_if = "Option::is_none")]
    cluster_name: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failure_domain: Option<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    requirements: Option<Vec<NodeSelectorRequirement>>,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    taints: Vec<Taint>,
    #[serde(skip_serializing_if = "Option::is_none")]
    termination_grace_period: Option<Value>,
}

impl NodePool {
    pub(crate) fn of(resource: &CustomResource) -> Option<Self> {
        KINDS.iter().find(|[group, kind, _]| resource.group == *group && resource.kind == *kind)?;
        let Some(spec) = Spec::read(&resource.spec) else { return Some(Self::default()) };

        let NodeClaimTemplate { metadata: TemplateMeta { mut labels }, spec: node } = spec.template;
        let is_of_karpenter = resource.group == KARPENTER;
        if is_of_karpenter {
            labels.insert(POOL_LABEL.into(), resource.metadata.name.clone());
        }
        let mut requirements = node.requirements.unwrap_or_default();
        let listed =
            requirements.iter().filter(|rule| is_zone_label(&rule.key) && rule.operator == "In");
        let listed = listed.flat_map(|rule| rule.values.iter().cloned());
        let zones = node.failure_domain.into_iter().chain(listed).take(ZONES_MAX).collect();
        requirements.extend(labels.into_iter().map(|(key, value)| has_label(key, value)));

        Some(Self {
            cluster: spec.cluster_name,
            zones,
            requirements,
            is_of_karpenter,
            has_grace_period: node.termination_grace_period.is_some(),
            taints: node.taints,
            headroom: spec.limits,
            launched: spec.launched.unwrap_or(0),
            scaling: spec.scaling,
        })
    }
}

/// Whether a label of nodes names their zone. Storage drivers have such labels of their own.
pub(crate) fn is_zone_label(key: &str) -> bool {
    key.ends_with("/zone")
}

/// The requirement that a label has this value.
pub(crate) fn has_label(key: Str, value: Str) -> NodeSelectorRequirement {
    NodeSelectorRequirement { key, operator: "In".into(), values: vec![value] }
}

/// The spec that [`NodePool::of`] reads; none for other objects. A custom resource keeps no
/// annotations and no status, so the spec takes in what they say.
pub(super) fn kept_spec(metadata: &ObjectMeta, spec: &Value, status: &Value) -> Option<Value> {
    let scaling = scaling(metadata, spec, status);
    let mut spec = Spec::read(spec)?;
    spec.scaling = spec.scaling.or(scaling);
    let annotation = |key: &str| metadata.annotations.get(key).map_or("", |text| text.as_str());
    let pair = |text: &str| {
        let (key, value) = text.split_once('=').unwrap_or((text, ""));
        (Str::from(key.trim()), Str::from(value.trim()))
    };

    let labels = annotation(LABELS).split(',').filter(|text| text.contains('='));
    spec.template.metadata.labels.extend(labels.map(pair));
    let taints = annotation(TAINTS).split(',').filter_map(|text| text.rsplit_once(':'));
    spec.template.spec.taints.extend(taints.map(|(text, effect)| {
        let (key, value) = pair(text);
        Taint { key, value, effect: effect.trim().into() }
    }));

    let used: BTreeMap<Str, Quantity> = from_value(&status["resources"]).unwrap_or_default();
    for (name, limit) in &mut spec.limits {
        *limit = used.get(name).map_or(limit.clone(), |used| limit.sub(used));
    }
    if !spec.limits.is_empty()
        && let Some(nodes) = used.get(NODES)
    {
        spec.launched = usize::try_from(nodes.value()).ok();
    }
    if spec.replicas == Some(0) && spec.scaling.is_none_or(|scaling| !scaling.may_grow) {
        spec.limits.insert(NODES.into(), Quantity::from_units(0));
    }
    to_value(&spec).ok()
}

fn scaling(metadata: &ObjectMeta, spec: &Value, status: &Value) -> Option<Scaling> {
    let replicas = spec["replicas"].as_i64();
    if spec["template"]["spec"]["requirements"].is_array() {
        let disruption = &spec["disruption"];
        let may_shrink = disruption["consolidationPolicy"] != "WhenEmpty"
            && disruption["consolidateAfter"] != "Never";
        // A NodePool with replicas is static.
        let may_grow = replicas.is_none();
        return Some(Scaling {
            may_grow,
            may_shrink: may_grow && may_shrink,
            ..Scaling::default()
        });
    }

    let size = |key: &str| metadata.annotations.get(key)?.trim().parse::<i64>().ok();
    let max = size(MAX_SIZE).filter(|max| *max > 0)?;
    let min = size(MIN_SIZE).unwrap_or(0);
    let target = replicas.unwrap_or(min);
    // A status leaves out a number that is zero.
    let ready =
        status["readyReplicas"].as_i64().unwrap_or(if status.is_null() { target } else { 0 });
    Some(Scaling::of(&[GroupSize { min, max, target, ready }]))
}

impl Spec {
    fn read(spec: &Value) -> Option<Self> {
        let node = &spec["template"]["spec"];
        let is_pool = node["failureDomain"].is_string()
            || node["requirements"].is_array()
            || node["clusterName"].is_string();
        is_pool.then(|| from_value(spec).ok())?
    }
}
