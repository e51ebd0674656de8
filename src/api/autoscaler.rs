//! What Cluster Autoscaler and Karpenter say about their own work: a status, and marks on nodes.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{ObjectMeta, Pod};
use crate::model::Str;

/// The ConfigMap in which Cluster Autoscaler writes its status. No other namespace is read,
/// because a tenant could write one there and prolong the waits of others.
pub(crate) const STATUS_NAMESPACE: &str = "kube-system";
pub(crate) const STATUS_NAME: &str = "cluster-autoscaler-status";
/// Quorate keeps no ConfigMaps, so dumps and recordings have the status as a custom resource of
/// this group and kind.
pub(crate) const STATUS_KIND: [&str; 2] = ["cluster-autoscaler.kubernetes.io", "AutoscalerStatus"];
/// Group, kind and plural of the objects in which Karpenter reports drift.
pub(crate) const NODE_CLAIM: [&str; 3] = ["karpenter.sh", "NodeClaim", "nodeclaims"];
/// The field of a kept NodeClaim with the name of its node, if that has drifted.
pub(crate) const DRIFTED_NODE: &str = "quorate.dev/drifted";
/// The field of a kept NodeClaim with the name of its node. Dumps of earlier releases lack it.
pub(crate) const CLAIMED_NODE: &str = "quorate.dev/node";
/// The field beside it that says whether the claim has a `terminationGracePeriod`.
pub(crate) const HAS_GRACE_PERIOD: &str = "quorate.dev/has-grace-period";

/// The taint of a node that Cluster Autoscaler will remove, by default in ten minutes.
pub(crate) const DELETION_CANDIDATE: &str = "DeletionCandidateOfClusterAutoscaler";
/// With the value `true`, these annotations keep an autoscaler from removing a node.
pub(crate) const SCALE_DOWN_DISABLED: &str = "cluster-autoscaler.kubernetes.io/scale-down-disabled";
pub(crate) const DO_NOT_DISRUPT: &str = "karpenter.sh/do-not-disrupt";

/// What an autoscaler may do with a pool of nodes. For several pools, one of them is enough.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Scaling {
    pub may_grow: bool,
    /// It may remove a node that has pods.
    pub may_shrink: bool,
    /// It has ordered a node that is not ready yet.
    pub is_growing: bool,
    /// No node shows the zone of the pool.
    pub is_empty: bool,
}

/// The numbers of nodes of a group of Cluster Autoscaler.
#[derive(Clone, Copy, Debug)]
pub(super) struct GroupSize {
    pub min: i64,
    pub max: i64,
    pub target: i64,
    pub ready: i64,
}

impl Scaling {
    pub(super) fn of(groups: &[GroupSize]) -> Self {
        let any = |holds: fn(&GroupSize) -> bool| groups.iter().any(holds);
        Self {
            may_grow: any(|group| group.target < group.max),
            may_shrink: any(|group| group.target > group.min),
            is_growing: any(|group| group.target > group.ready),
            is_empty: any(|group| group.ready == 0 && group.max > 0),
        }
    }

    /// Reads the `data` of a ConfigMap. None unless it is the status of Cluster Autoscaler.
    pub(super) fn of_status(metadata: &ObjectMeta, data: &Value) -> Option<Self> {
        if metadata.name != STATUS_NAME || metadata.namespace != STATUS_NAMESPACE {
            return None;
        }
        let text = data["status"].as_str()?;
        let status: Value = serde_saphyr::from_str(text).unwrap_or_default();
        // There are no groups while the autoscaler starts, and there is no YAML before its 1.30.
        let Some(groups) = status["nodeGroups"].as_array() else {
            return Some(Self { may_grow: true, may_shrink: true, ..Self::default() });
        };

        let size = |group: &Value| {
            let number = |path| group["health"].pointer(path).and_then(Value::as_i64).unwrap_or(0);
            GroupSize {
                min: number("/minSize"),
                max: number("/maxSize"),
                target: number("/cloudProviderTarget"),
                ready: number("/nodeCounts/registered/ready"),
            }
        };
        Some(Self::of(&groups.iter().map(size).collect::<Vec<_>>()))
    }
}

/// The spec that is kept of a NodeClaim. Decoding it again gives the same.
pub(super) fn kept_node_claim(spec: &Value, status: &Value) -> Value {
    let mut conditions = status["conditions"].as_array().into_iter().flatten();
    let has_drifted =
        conditions.any(|state| state["type"] == "Drifted" && state["status"] == "True");
    let node = if has_drifted { &status["nodeName"] } else { &spec[DRIFTED_NODE] };
    let mut kept = json!({DRIFTED_NODE: node.as_str()});
    if let Some(node) = status["nodeName"].as_str().or(spec[CLAIMED_NODE].as_str()) {
        let has_period = spec["terminationGracePeriod"].is_string();
        kept[CLAIMED_NODE] = json!(node);
        kept[HAS_GRACE_PERIOD] = json!(has_period || spec[HAS_GRACE_PERIOD] == true);
    }
    kept
}

/// Whether an annotation is switched on.
pub(crate) fn is_marked(metadata: &ObjectMeta, key: &str) -> bool {
    metadata.annotations.get(key).map(Str::as_str) == Some("true")
}

/// Whether a pod runs Cluster Autoscaler.
pub(crate) fn runs_program(pod: &Pod) -> bool {
    !pod.is_terminal()
        && pod.metadata.deletion_timestamp.is_none()
        && pod.spec.containers.iter().any(|container| is_program(&container.name, &container.image))
}

/// Charts differ in their labels and names, but mirrors keep the name of the image. In OpenShift,
/// all images of the platform have one name, so only that of the container tells.
pub(crate) fn is_program(container: &str, image: &str) -> bool {
    let name = image.rsplit('/').next().unwrap_or_default();
    (container == "cluster-autoscaler" || name.contains("cluster-autoscaler"))
        && !name.contains("operator")
}
