//! The rules of each namespace by which the API server admits new pods.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::api::admission::{AdmissionRule, ENFORCED_SINCE, UNREAD};
use crate::api::validators::{self, Validator, ValidatorRole};
use crate::api::{CustomResource, ObjectMeta, from_value};
use crate::model::{Labels, PodKey, Str};

#[derive(Debug, Default)]
pub(crate) struct AdmissionRules {
    by_namespace: BTreeMap<Str, Vec<AdmissionRule>>,
    /// The validating webhooks, admission policies and policy bindings, by uid. Only the daemon
    /// reads these objects.
    validators: BTreeMap<Str, Validator>,
    /// The kinds of admission objects that the daemon cannot list.
    unread: BTreeSet<Str>,
    enforced_since: BTreeMap<Str, Timestamp>,
    /// Whether the command checks with a dry run on the API server, before each eviction, that the
    /// pod's replacement would be admitted. If so, Quorate does not have to guess whether Pod
    /// Security, admission policies or webhooks would refuse that pod.
    pub has_dry_run: bool,
}

impl AdmissionRules {
    pub(crate) fn of(&self, namespace: &str) -> &[AdmissionRule] {
        self.by_namespace.get(namespace).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn are_unread(&self) -> bool {
        !self.unread.is_empty()
    }

    /// Whether a change to the object with this uid can affect the admission of pods in every
    /// namespace, and not only in one.
    pub(crate) fn is_for_all(&self, uid: &str) -> bool {
        uid == UNREAD || self.validators.contains_key(uid)
    }

    /// Returns a time since which the Pod Security level of the namespace has not changed, if
    /// known.
    pub(crate) fn enforced_since(&self, namespace: &str) -> Option<Timestamp> {
        self.enforced_since.get(namespace).copied()
    }

    /// Whether a validating webhook or admission policy selects a pod with these labels, and may be
    /// newer than `passed`, the time at which the pod passed admission. If `passed` is None, each
    /// of them may be newer. A policy is ignored unless it has a binding.
    pub(crate) fn has_new_validator(
        &self,
        namespace: &Labels,
        pod: &Labels,
        passed: Option<Timestamp>,
    ) -> bool {
        let judges = self.validators.values().filter(|judge| judge.selects(namespace, pod));
        let exists = |role| judges.clone().any(|judge| judge.role == role);
        judges.clone().filter(|judge| !judge.is_older_than(passed)).any(|judge| match &judge.role {
            ValidatorRole::Webhooks => true,
            ValidatorRole::Policy(name) => exists(ValidatorRole::Binding(name.clone())),
            ValidatorRole::Binding(name) => exists(ValidatorRole::Policy(name.clone())),
        })
    }

    /// Adds a ResourceQuota or LimitRange, and replaces the old one of the same name and kind. A
    /// rule without any limits does not show its kind, so it replaces only the rule with the same
    /// uid.
    pub(super) fn add(&mut self, new: AdmissionRule) {
        let ObjectMeta { namespace, name, uid, .. } = &new.metadata;
        let rules = self.by_namespace.entry(namespace.clone()).or_default();
        rules.retain(|old| match new.is_empty() {
            true => uid.is_empty() || old.metadata.uid != *uid,
            false => old.metadata.name != *name || old.kind() != new.kind(),
        });
        rules.push(new);
    }

    /// Stores an object that affects admission. Returns false, and stores nothing, for any other
    /// custom resource.
    pub(super) fn set(&mut self, resource: &CustomResource) -> bool {
        if resource.group.is_empty() && resource.kind == UNREAD {
            self.unread.insert(resource.metadata.name.clone());
            return true;
        }
        if resource.group.is_empty() && resource.kind == validators::CARRIER {
            let validator = from_value::<Validator>(&resource.spec);
            self.validators.extend(validator.map(|new| (resource.metadata.uid.clone(), new)));
            return true;
        }
        AdmissionRule::of(resource).map(|rule| self.add(rule)).is_some()
    }

    pub(super) fn remove(&mut self, key: &PodKey, uid: &Str) {
        self.validators.remove(uid);
        if *uid == UNREAD {
            self.unread.remove(&key.name);
        }
        let Some(rules) = self.by_namespace.get_mut(&key.namespace) else { return };
        rules.retain(|rule| (&rule.metadata.name, &rule.metadata.uid) != (&key.name, uid));
        if rules.is_empty() {
            self.by_namespace.remove(&key.namespace);
        }
    }

    pub(super) fn set_namespace(&mut self, name: &str, metadata: Option<&ObjectMeta>) {
        match metadata.and_then(|meta| meta.annotations.get(ENFORCED_SINCE)?.parse().ok()) {
            Some(time) => self.enforced_since.insert(name.into(), time),
            None => self.enforced_since.remove(name),
        };
    }
}
