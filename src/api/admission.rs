//! The objects by which the API server refuses new pods: ResourceQuotas, LimitRanges, and the
//! labels of Pod Security.
//!
//! [`Kind`](super::Kind) is public and cannot get another variant, so the daemon receives quotas
//! and LimitRanges in the form of custom resources.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};

use super::managed_fields::ManagedMeta;
use super::{CustomResource, ObjectMeta, ResourceList, amounts, from_value};
use crate::model::{Str, null_as_default};

/// The kinds of rules, each with its plural.
pub(crate) const KINDS: [[&str; 2]; 2] =
    [["ResourceQuota", "resourcequotas"], ["LimitRange", "limitranges"]];
/// The kind of a custom resource that carries a rule.
pub(super) const CARRIER: &str = "AdmissionRule";
/// The kind of a custom resource that exists while the daemon cannot list some rules.
pub(crate) const UNREAD: &str = "UnreadRules";

/// The label of a namespace with the level that Pod Security enforces.
pub(crate) const ENFORCE: &str = "pod-security.kubernetes.io/enforce";
/// In this annotation, the decoder keeps a time after which that label has not changed.
pub(crate) const ENFORCED_SINCE: &str = "quorate.dev/enforced-since";
/// A pod has this annotation if a LimitRange has given it a request or a limit.
pub(crate) const DEFAULTED: &str = "kubernetes.io/limit-ranger";

/// A ResourceQuota or a LimitRange. They share a type, because the items of a list name no kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AdmissionRule {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub spec: RuleSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub status: QuotaStatus,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct RuleSpec {
    #[serde(deserialize_with = "amounts", skip_serializing_if = "ResourceList::is_empty")]
    pub hard: ResourceList,
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub scopes: Vec<Str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scope_selector: Option<ScopeSelector>,
    /// Only a LimitRange has these.
    #[serde(deserialize_with = "null_as_default", skip_serializing_if = "Vec::is_empty")]
    pub limits: Vec<Limit>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct QuotaStatus {
    #[serde(deserialize_with = "amounts", skip_serializing_if = "ResourceList::is_empty")]
    pub used: ResourceList,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct ScopeSelector {
    #[serde(deserialize_with = "null_as_default")]
    pub match_expressions: Vec<Scope>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Scope {
    pub scope_name: Str,
    pub operator: Str,
    #[serde(deserialize_with = "null_as_default")]
    pub values: Vec<Str>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub(crate) struct Limit {
    /// `Container`, `Pod` or `PersistentVolumeClaim`.
    #[serde(rename = "type")]
    pub subject: Str,
    #[serde(deserialize_with = "amounts")]
    pub min: ResourceList,
    #[serde(deserialize_with = "amounts")]
    pub max: ResourceList,
    #[serde(deserialize_with = "amounts")]
    pub default: ResourceList,
    #[serde(deserialize_with = "amounts")]
    pub default_request: ResourceList,
    #[serde(deserialize_with = "amounts")]
    pub max_limit_request_ratio: ResourceList,
}

impl AdmissionRule {
    pub(crate) fn is_kind(kind: &str) -> bool {
        KINDS.iter().any(|[name, _]| *name == kind)
    }

    pub(crate) fn is_plural(plural: &str) -> bool {
        KINDS.iter().any(|[_, name]| *name == plural)
    }

    pub(crate) fn kind(&self) -> &'static str {
        KINDS[usize::from(!self.spec.limits.is_empty())][0]
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.spec.hard.is_empty() && self.spec.limits.is_empty()
    }

    /// The spec of the custom resource for an object of the core group. None if it is no rule.
    pub(super) fn carried(kind: &str, spec: &Value, status: &Value) -> Option<Value> {
        let is_item = kind.is_empty() && (spec["hard"].is_object() || spec["limits"].is_array());
        match kind {
            CARRIER => Some(spec.clone()),
            _ => (is_item || Self::is_kind(kind)).then(|| json!({"spec": spec, "status": status})),
        }
    }

    pub(crate) fn of(carrier: &CustomResource) -> Option<Self> {
        let is_carrier = carrier.group.is_empty() && carrier.kind == CARRIER;
        let rule = is_carrier.then(|| from_value(&carrier.spec).ok())??;
        Some(Self { metadata: carrier.metadata.clone(), ..rule })
    }
}

/// Decodes the metadata of a namespace, and notes [`ENFORCED_SINCE`] before `managedFields` are
/// dropped.
pub(super) fn namespace_metadata<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<ObjectMeta, D::Error> {
    let ManagedMeta::<Value> { writers, mut metadata } = null_as_default(deserializer)?;
    let field = format!("f:{ENFORCE}");
    let writers = writers.iter().filter(|entry| {
        let labels = entry["fieldsV1"]["f:metadata"]["f:labels"].as_object();
        labels.is_some_and(|labels| labels.keys().any(|key| key.starts_with(&field)))
    });
    if let Some(time) = writers.filter_map(|entry| entry["time"].as_str()).max() {
        metadata.annotations.insert(ENFORCED_SINCE.into(), time.into());
    }
    Ok(metadata)
}
