//! Events, in which controllers report why they cannot create a pod.

use serde::{Deserialize, Serialize};

use super::meta::{ObjectMeta, str_is_empty};
use super::phase::DELAYED;
use crate::model::{Str, null_as_default};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Event {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub involved_object: InvolvedObject,
    #[serde(deserialize_with = "null_as_default")]
    pub reason: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub message: Str,
    /// Dumps of 1fad79d4 lack it.
    #[serde(
        rename = "type",
        deserialize_with = "null_as_default",
        skip_serializing_if = "str_is_empty"
    )]
    pub type_: Str,
}

/// The reasons with which a kubelet rejects a pod, apart from those that start with `OutOf`.
const REJECTIONS: [&str; 8] = [
    "SysctlForbidden",
    "AppArmor",
    "NodeAffinity",
    "NodePorts",
    "PodOSNotSupported",
    "SMTAlignmentError",
    "TopologyAffinityError",
    "UnexpectedAdmissionError",
];

impl Event {
    /// Whether a command keeps it from a cluster, and in a dump. The texts of other events can have
    /// passwords, such as the output of a probe.
    pub(crate) fn is_kept(&self) -> bool {
        let has_reason = matches!(&*self.reason, "FailedCreate" | DELAYED) || self.is_rejection();
        has_reason && self.type_ != "Normal"
    }

    /// Whether Cluster Autoscaler or Karpenter adds a node for a pending pod.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn promises_node(&self) -> bool {
        matches!(&*self.reason, "TriggeredScaleUp" | "Nominated")
    }

    /// Whether one of them cannot add a node for a placeholder. No scheduler looks at such a pod,
    /// so `FailedScheduling` is from Karpenter.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn refuses_node(&self) -> bool {
        matches!(&*self.reason, "NotTriggerScaleUp" | "FailedScaleUp" | "FailedScheduling")
    }

    /// Whether a kubelet has refused to run a pod.
    pub(crate) fn is_rejection(&self) -> bool {
        &*self.involved_object.kind == "Pod"
            && (self.reason.starts_with("OutOf") || REJECTIONS.contains(&&*self.reason))
    }
}

/// The object that an event is about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct InvolvedObject {
    #[serde(deserialize_with = "null_as_default")]
    pub kind: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub namespace: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub name: Str,
}
