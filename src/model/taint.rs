//! Taints of nodes, and tolerations of pods.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use super::Str;
use super::decode::null_as_default;

pub(crate) const NO_SCHEDULE: &str = "NoSchedule";
pub(crate) const NO_EXECUTE: &str = "NoExecute";
pub(crate) const PREFER_NO_SCHEDULE: &str = "PreferNoSchedule";

/// The key of the taint that a cordoned node has.
pub(crate) const CORDONED: &str = "node.kubernetes.io/unschedulable";
/// The start of the key of each taint with which a move keeps new pods off nodes, where a cordon
/// would do more.
pub(crate) const CLOSED_KEY: &str = "quorate.dev/closed";

/// A taint of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Taint {
    #[serde(deserialize_with = "null_as_default")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_empty")]
    pub value: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub effect: Str,
}

/// A toleration of a pod. An empty key or effect matches all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Toleration {
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_empty")]
    pub key: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_empty")]
    pub operator: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_empty")]
    pub value: Str,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "is_empty")]
    pub effect: Str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub toleration_seconds: Option<i64>,
}

impl Toleration {
    /// Whether the toleration matches the taint. The operators Gt and Lt are behind a feature gate
    /// of kube-scheduler that is off, so they match nothing, as do unknown operators.
    pub fn tolerates(&self, taint: &Taint) -> bool {
        (self.effect.is_empty() || self.effect == taint.effect)
            && (self.key.is_empty() || self.key == taint.key)
            && match &*self.operator {
                "" | "Equal" => self.value == taint.value,
                "Exists" => true,
                _ => false,
            }
    }
}

impl Taint {
    /// `dedicated=db:NoSchedule`
    pub(crate) fn names(taints: &[&Self]) -> String {
        let mut names = taints.iter().map(|taint| match &*taint.value {
            "" => format!("{}:{}", taint.key, taint.effect),
            value => format!("{}={value}:{}", taint.key, taint.effect),
        });
        names.join(" and ")
    }

    /// Whether pods without a matching toleration cannot run on the node. `PreferNoSchedule` is
    /// only a preference.
    pub(crate) fn repels(&self) -> bool {
        matches!(&*self.effect, NO_SCHEDULE | NO_EXECUTE)
    }

    /// Whether the taint keeps the node for the control plane, which databases could slow down.
    pub(crate) fn is_of_control_plane(&self) -> bool {
        matches!(
            &*self.key,
            "node-role.kubernetes.io/control-plane" | "node-role.kubernetes.io/master"
        )
    }

    /// Whether the taint is known to come and go, for example with a node's condition. It does not
    /// tell which pods the node is for. Any other taint may pass too, if it is new.
    pub(crate) fn is_passing(&self) -> bool {
        self.key.starts_with("node.kubernetes.io/")
            || self.key.starts_with("node.cloudprovider.kubernetes.io/")
            || self.is_closing()
            || self.is_starting()
            || self.is_leaving()
    }

    /// Whether a move has set the taint.
    pub(crate) fn is_closing(&self) -> bool {
        self.key.starts_with(CLOSED_KEY)
    }

    /// Whether a controller removes the taint when a new node is ready for pods.
    pub(crate) fn is_starting(&self) -> bool {
        matches!(
            self.key.split_once('/'),
            Some(
                (_, "agent-not-ready" | "uninitialized")
                    | ("karpenter.sh", "unregistered")
                    | ("readiness.k8s.io", _)
                    | ("startup-taint.cluster-autoscaler.kubernetes.io", _)
                    | ("ignore-taint.cluster-autoscaler.kubernetes.io", _)
            )
        )
    }

    /// Whether an autoscaler is about to remove the node. A pod that tolerates such a taint may
    /// not be drained, and then stops with the machine.
    pub(crate) fn is_leaving(&self) -> bool {
        matches!(
            &*self.key,
            "karpenter.sh/disrupted" | "karpenter.sh/disruption" | "ToBeDeletedByClusterAutoscaler"
        )
    }
}

/// The first taint that prevents a pod with these tolerations from running on the node.
pub(crate) fn first_untolerated<'a>(
    taints: &'a [Taint],
    tolerations: &[Toleration],
) -> Option<&'a Taint> {
    taints.iter().find(|taint| {
        taint.repels() && !tolerations.iter().any(|toleration| toleration.tolerates(taint))
    })
}

fn is_empty(text: &Str) -> bool {
    text.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taint(text: &str) -> Taint {
        let (key, rest) = text.split_once('=').unwrap();
        let (value, effect) = rest.split_once(':').unwrap();
        Taint { key: key.into(), value: value.into(), effect: effect.into() }
    }

    fn toleration(key: &str, operator: &str, value: &str, effect: &str) -> Toleration {
        Toleration {
            key: key.into(),
            operator: operator.into(),
            value: value.into(),
            effect: effect.into(),
            toleration_seconds: None,
        }
    }

    #[test]
    fn an_empty_key_or_effect_matches_all_taints() {
        let taint = taint("disk=5:NoSchedule");
        let check = |key, operator, value, effect, expected| {
            let toleration = toleration(key, operator, value, effect);
            assert_eq!(toleration.tolerates(&taint), expected, "{toleration:?}");
        };
        check("disk", "Equal", "5", "NoSchedule", true);
        check("disk", "", "5", "", true);
        check("", "Exists", "", "", true);
        check("", "", "5", "", true);
        check("disk", "Exists", "other", "", true);
        check("disk", "Equal", "6", "", false);
        check("disk", "Exists", "", "NoExecute", false);
        check("gpu", "Exists", "", "", false);
        check("disk", "Gt", "4", "", false);
        check("disk", "Lt", "6", "", false);
        check("disk", "exists", "", "", false);
    }

    #[test]
    fn the_first_untolerated_taint_is_returned() {
        let taints = [taint("a=:PreferNoSchedule"), taint("b=:NoSchedule"), taint("c=:NoExecute")];
        let tolerations = [toleration("b", "Exists", "", "")];
        assert_eq!(first_untolerated(&taints, &[]), Some(&taints[1]));
        assert_eq!(first_untolerated(&taints, &tolerations), Some(&taints[2]));
        assert_eq!(first_untolerated(&taints[..2], &tolerations), None);
    }
}
