//! The kinds of custom resources that Quorate lists.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::api::CustomResource;
use crate::model::Str;

/// A kind of custom resource, with the plural name that API paths and RBAC rules use.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct ResourceKind {
    /// The API group. It is empty for core kinds such as ConfigMap, and for a fork of an operator.
    /// If it is empty, objects of any API group match.
    pub group: Str,
    pub kind: Str,
    pub plural: Str,
}

impl ResourceKind {
    /// Returns the kinds of objects that show which nodes an autoscaler adds, removes and replaces.
    pub(crate) fn of_autoscalers() -> [Self; 4] {
        let [deployments, pools] = crate::api::node_pool::KINDS;
        let claims = crate::api::autoscaler::NODE_CLAIM;
        [deployments, pools, claims, ["", "ConfigMap", "configmaps"]].map(
            |[group, kind, plural]| Self {
                group: group.into(),
                kind: kind.into(),
                plural: plural.into(),
            },
        )
    }

    /// Whether this kind is ConfigMap. The only ConfigMap that Quorate reads is the status of
    /// Cluster Autoscaler.
    pub(crate) fn is_status_of_autoscaler(&self) -> bool {
        self.group.is_empty() && self.kind == "ConfigMap"
    }

    /// Whether an object is of this kind.
    pub fn is_of(&self, object: &CustomResource) -> bool {
        (self.group.is_empty() || self.group == object.group) && self.kind == object.kind
    }
}

impl fmt::Display for ResourceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let dot = if self.group.is_empty() { "" } else { "." };
        write!(f, "{}{dot}{}", self.plural, self.group)
    }
}
