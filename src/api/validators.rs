//! Validating webhooks and admission policies that judge new pods.
//!
//! Only a dry run shows their answer, and the right to send one would let the scheduler start any
//! pod anywhere. So it reads only whom they judge and since when: a newer pod has passed them.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::custom::identity;
use super::decode::from_json;
use super::managed_fields::ManagedMeta;
use super::{ObjectMeta, from_value};
use crate::model::{LabelSelector, Labels, Str, null_as_default};

/// What Quorate keeps of a webhook configuration, an admission policy or its binding.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Validator {
    pub metadata: ObjectMeta,
    pub(crate) role: ValidatorRole,
    since: Option<Timestamp>,
    /// It judges the new pods that one of these selects.
    scopes: Vec<Selectors>,
}

/// A policy works only together with a binding. Both have the name of the policy here.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum ValidatorRole {
    Webhooks,
    Policy(Str),
    Binding(Str),
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Selectors {
    namespace_selector: Option<LabelSelector>,
    object_selector: Option<LabelSelector>,
}

/// The object as the API server has it. The address of a webhook can contain a token.
#[derive(Default, Deserialize)]
#[serde(default)]
struct WholeValidator {
    #[serde(deserialize_with = "null_as_default")]
    metadata: DatedMeta,
    spec: Value,
    webhooks: Value,
}

/// Metadata with the time of each writer's last change.
type DatedMeta = ManagedMeta<Writer>;

#[derive(Deserialize)]
struct Writer {
    time: Option<Str>,
    subresource: Option<Str>,
}

impl DatedMeta {
    fn last_change(&self) -> Option<Timestamp> {
        let of_spec = self.writers.iter().filter(|writer| writer.subresource.is_none());
        of_spec.filter_map(|writer| writer.time.as_ref()?.parse().ok()).max()
    }
}

impl Validator {
    /// Decodes an object of a watch. Its fields show which of the three kinds it is.
    pub(super) fn read(text: &str) -> serde_json::Result<Self> {
        let WholeValidator { metadata: meta, spec, webhooks } = from_json(text)?;
        let constraints = &spec["matchConstraints"];
        let (role, since, scopes) = if let Some(policy) = spec["policyName"].as_str() {
            let denies = items(&spec["validationActions"]).any(|action| action == "Deny");
            let scope = denies.then(|| &spec["matchResources"]);
            (ValidatorRole::Binding(policy.into()), meta.last_change(), Vec::from_iter(scope))
        } else if constraints.is_object() {
            let scope = covers_new_pods(&constraints["resourceRules"]).then_some(constraints);
            let role = ValidatorRole::Policy(meta.metadata.name.clone());
            (role, meta.last_change(), Vec::from_iter(scope))
        } else {
            // This object changes with each certificate, and not with what a webhook demands.
            let scopes = items(&webhooks).filter(|webhook| covers_new_pods(&webhook["rules"]));
            (ValidatorRole::Webhooks, meta.metadata.creation_timestamp, scopes.collect())
        };
        let scopes = scopes.into_iter().map(|scope| from_value(scope).unwrap_or_default());
        Ok(Self { metadata: identity(meta.metadata), role, since, scopes: scopes.collect() })
    }

    /// Whether both judge the same pods since the same time.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        self.role == other.role && self.since == other.since && self.scopes == other.scopes
    }

    /// Whether it may judge a pod. Conditions in CEL are taken to match.
    pub(crate) fn selects(&self, namespace: &Labels, pod: &Labels) -> bool {
        let matches = |selector: &Option<LabelSelector>, labels: &Labels| {
            let compiled = selector.as_ref().and_then(|selector| selector.compile().ok());
            compiled.is_none_or(|selector| selector.matches(labels))
        };
        self.scopes.iter().any(|scope| {
            matches(&scope.namespace_selector, namespace) && matches(&scope.object_selector, pod)
        })
    }

    pub(crate) fn is_older_than(&self, time: Option<Timestamp>) -> bool {
        self.since.zip(time).is_some_and(|(since, time)| since < time)
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn covers_new_pods(rules: &Value) -> bool {
    items(rules).any(|rule| {
        [("apiGroups", ""), ("operations", "CREATE"), ("resources", "pods")].iter().all(
            |(field, wanted)| {
                let names = items(&rule[field]).filter_map(Value::as_str);
                names
                    .map(|name| name.trim_end_matches("/*"))
                    .any(|name| [*wanted, "*"].contains(&name))
            },
        )
    })
}
