//! Validating webhooks and admission policies that judge new pods.
//!
//! Only a dry run shows their answer, and the right to send one would let the scheduler start any
//! pod anywhere. So it reads only whom they judge and since when: a newer pod has passed them.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::from_value;
use super::managed_fields::ManagedMeta;
use crate::model::{LabelSelector, Labels, Str};

pub(crate) const GROUP: &str = "admissionregistration.k8s.io";
/// The kinds, each with its plural.
#[cfg(feature = "kubernetes")]
pub(crate) const KINDS: [[&str; 2]; 3] = [
    ["ValidatingAdmissionPolicy", "validatingadmissionpolicies"],
    ["ValidatingAdmissionPolicyBinding", "validatingadmissionpolicybindings"],
    ["ValidatingWebhookConfiguration", "validatingwebhookconfigurations"],
];
/// The kind of a custom resource that carries a [`Validator`].
pub(crate) const CARRIER: &str = "Validator";

#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Validator {
    pub role: ValidatorRole,
    since: Option<Timestamp>,
    /// It judges the new pods that one of these selects.
    scopes: Vec<Selectors>,
}

/// A policy works only together with a binding. Both have the name of the policy here.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub(crate) enum ValidatorRole {
    Webhooks,
    Policy(Str),
    Binding(Str),
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Selectors {
    namespace_selector: Option<LabelSelector>,
    object_selector: Option<LabelSelector>,
}

/// Metadata with the time of each writer's last change.
pub(super) type DatedMeta = ManagedMeta<Writer>;

#[derive(Deserialize)]
pub(super) struct Writer {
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
    /// The items of a list name no kind, so their fields have to show it.
    pub(super) fn read(
        group: &str,
        meta: &DatedMeta,
        spec: &Value,
        webhooks: &Value,
    ) -> Option<Self> {
        let constraints = &spec["matchConstraints"];
        let (role, since, scopes) = if !matches!(group, "" | GROUP) {
            return None;
        } else if let Some(policy) = spec["policyName"].as_str() {
            let denies = items(&spec["validationActions"]).any(|action| action == "Deny");
            let scope = denies.then(|| &spec["matchResources"]);
            (ValidatorRole::Binding(policy.into()), meta.last_change(), Vec::from_iter(scope))
        } else if constraints.is_object() {
            let scope = covers_new_pods(&constraints["resourceRules"]).then_some(constraints);
            let role = ValidatorRole::Policy(meta.metadata.name.clone());
            (role, meta.last_change(), Vec::from_iter(scope))
        } else if webhooks.is_array() || group == GROUP {
            // This object changes with each certificate, and not with what a webhook demands.
            let scopes = items(webhooks).filter(|webhook| covers_new_pods(&webhook["rules"]));
            (ValidatorRole::Webhooks, meta.metadata.creation_timestamp, scopes.collect())
        } else {
            return None;
        };
        let scopes = scopes.into_iter().map(|scope| from_value(scope).unwrap_or_default());
        Some(Self { role, since, scopes: scopes.collect() })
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
