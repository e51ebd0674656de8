//! MachineDeployments of Cluster API and NodePools of Karpenter. Only their zones are read.

use serde_json::{Value, json};

use super::CustomResource;
use crate::model::Str;

pub(super) const CLUSTER_API: &str = "cluster.x-k8s.io";

/// Group, kind and plural of each.
pub(crate) const KINDS: [[&str; 3]; 2] = [
    [CLUSTER_API, "MachineDeployment", "machinedeployments"],
    ["karpenter.sh", "NodePool", "nodepools"],
];

const FAILURE_DOMAIN: &str = "/template/spec/failureDomain";
const REQUIREMENTS: &str = "/template/spec/requirements";

/// More zones of one pool are ignored.
const ZONES_MAX: usize = 32;

/// Nodes that can be added.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct NodePool {
    /// The cluster that gets the nodes, if it can be another one.
    pub cluster: Option<Str>,
    pub zones: Vec<Str>,
}

impl NodePool {
    pub(crate) fn of(resource: &CustomResource) -> Option<Self> {
        KINDS.iter().find(|[group, kind, _]| resource.group == *group && resource.kind == *kind)?;

        let spec = &resource.spec;
        let listed = zone_requirements(spec).filter_map(|rule| rule["values"].as_array()).flatten();
        let zones = spec.pointer(FAILURE_DOMAIN).into_iter().chain(listed);
        Some(Self {
            cluster: spec["clusterName"].as_str().map(Str::from),
            zones: zones.filter_map(Value::as_str).take(ZONES_MAX).map(Str::from).collect(),
        })
    }
}

/// Whether a label of nodes names their zone. Storage drivers have such labels of their own.
pub(crate) fn is_zone_label(key: &str) -> bool {
    key.ends_with("/zone")
}

/// The part of a spec that [`NodePool::of`] reads; none if it names no zone.
pub(super) fn zone_fields(spec: &Value) -> Option<Value> {
    if let Some(zone) = spec.pointer(FAILURE_DOMAIN).and_then(Value::as_str) {
        let cluster = spec["clusterName"].as_str();
        return Some(
            json!({"clusterName": cluster, "template": {"spec": {"failureDomain": zone}}}),
        );
    }

    let requirements: Vec<&Value> = zone_requirements(spec).collect();
    (!requirements.is_empty())
        .then(|| json!({"template": {"spec": {"requirements": requirements}}}))
}

fn zone_requirements(spec: &Value) -> impl Iterator<Item = &Value> {
    let all = spec.pointer(REQUIREMENTS).and_then(Value::as_array).into_iter().flatten();
    all.filter(|rule| rule["key"].as_str().is_some_and(is_zone_label) && rule["operator"] == "In")
}
