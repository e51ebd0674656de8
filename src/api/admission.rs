//! The objects by which the API server refuses new pods: ResourceQuotas, LimitRanges, and the
//! labels of Pod Security.

use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::custom::identity;
use super::decode::from_json;
use super::managed_fields::ManagedMeta;
use super::{Kind, ObjectMeta, ResourceList, amounts};
use crate::model::{Str, null_as_default};

/// The kinds of an [`AdmissionRule`]. Commands read them too.
pub(crate) const KINDS: [Kind; 2] = [Kind::ResourceQuota, Kind::LimitRange];

/// The label of a namespace with the level that Pod Security enforces.
pub(crate) const ENFORCE: &str = "pod-security.kubernetes.io/enforce";
/// In this annotation, the decoder keeps a time after which that label has not changed.
pub(crate) const ENFORCED_SINCE: &str = "quorate.dev/enforced-since";
/// A pod has this annotation if a LimitRange has given it a request or a limit.
pub(crate) const DEFAULTED: &str = "kubernetes.io/limit-ranger";

/// A ResourceQuota or a LimitRange. They share a type, because the items of a list name no kind.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct AdmissionRule {
    #[serde(deserialize_with = "null_as_default")]
    pub metadata: ObjectMeta,
    #[serde(deserialize_with = "null_as_default")]
    pub(crate) spec: RuleSpec,
    #[serde(deserialize_with = "null_as_default")]
    pub(crate) status: QuotaStatus,
    /// Set if a watch has shown the kind. The fields of an empty rule do not.
    #[serde(skip)]
    pub(crate) watched_as: Option<Kind>,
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
    /// Decodes an object of a watch, without the labels and annotations that nobody reads.
    pub(super) fn read(text: &str) -> serde_json::Result<Self> {
        let rule: Self = from_json(text)?;
        Ok(Self { metadata: identity(rule.metadata), ..rule })
    }

    pub(crate) fn is_kind(kind: &str) -> bool {
        KINDS.iter().any(|own| own.name() == kind)
    }

    pub(crate) fn is_plural(plural: &str) -> bool {
        KINDS.iter().any(|own| own.plural() == plural)
    }

    pub(crate) fn kind(&self) -> Kind {
        let shown =
            if self.spec.limits.is_empty() { Kind::ResourceQuota } else { Kind::LimitRange };
        self.watched_as.unwrap_or(shown)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.spec.hard.is_empty() && self.spec.limits.is_empty()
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
