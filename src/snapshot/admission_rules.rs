//! The rules of each namespace by which the API server admits new pods.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;

use crate::api::admission::{AdmissionRule, ENFORCED_SINCE};
use crate::api::validators::{Validator, ValidatorRole};
use crate::api::{Change, Kind, Object, ObjectMeta};
use crate::model::{Labels, PodKey, Str};

#[derive(Debug, Default)]
pub(crate) struct AdmissionRules {
    by_namespace: BTreeMap<Str, Vec<AdmissionRule>>,
    /// The validating webhooks, admission policies and policy bindings, by kind and name. Only the
    /// daemon reads these objects.
    validators: BTreeMap<(Kind, Str), Validator>,
    /// The kinds of admission objects whose current state the daemon does not know.
    unread: BTreeSet<Kind>,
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

    pub(crate) fn set_unread(&mut self, kind: Kind, is_unread: bool) {
        match is_unread {
            true => self.unread.insert(kind),
            false => self.unread.remove(&kind),
        };
    }

    pub(crate) fn rule(&self, kind: Kind, key: &PodKey) -> Option<&AdmissionRule> {
        let mut rules = self.of(&key.namespace).iter();
        rules.find(|rule| rule.kind() == kind && rule.metadata.name == key.name)
    }

    pub(crate) fn validator(&self, kind: Kind, name: &Str) -> Option<&Validator> {
        self.validators.get(&(kind, name.clone()))
    }

    /// The names of all objects of a kind.
    pub(crate) fn keys(&self, kind: Kind) -> Vec<PodKey> {
        let rules = self.by_namespace.values().flatten().filter(|rule| rule.kind() == kind);
        let validators = self.validators.iter().filter(|((own, _), _)| *own == kind);
        rules.map(Object::key).chain(validators.map(|(_, it)| it.key())).collect()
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

    /// Adds a ResourceQuota or LimitRange of a file, and replaces the old one of the same name and
    /// kind. A rule without any limits does not show its kind, so it replaces only the rule with
    /// the same uid.
    pub(super) fn add(&mut self, new: AdmissionRule) {
        let ObjectMeta { namespace, name, uid, .. } = &new.metadata;
        let rules = self.by_namespace.entry(namespace.clone()).or_default();
        rules.retain(|old| match new.is_empty() {
            true => uid.is_empty() || old.metadata.uid != *uid,
            false => old.metadata.name != *name || old.kind() != new.kind(),
        });
        rules.push(new);
    }

    /// Applies the change of a ResourceQuota or a LimitRange.
    pub(super) fn change_rule(&mut self, kind: Kind, change: Change<AdmissionRule>) {
        let key = change.key();
        let rules = self.by_namespace.entry(key.namespace.clone()).or_default();
        rules.retain(|old| old.kind() != kind || old.metadata.name != key.name);
        if let Change::Upsert(new) = change {
            rules.push(AdmissionRule { watched_as: Some(kind), ..*new });
        } else if rules.is_empty() {
            self.by_namespace.remove(&key.namespace);
        }
    }

    pub(super) fn change_validator(&mut self, kind: Kind, change: Change<Validator>) {
        match change {
            Change::Upsert(new) => self.validators.insert((kind, new.metadata.name.clone()), *new),
            Change::Delete { key, .. } => self.validators.remove(&(kind, key.name)),
        };
    }

    pub(super) fn set_namespace(&mut self, name: &str, metadata: Option<&ObjectMeta>) {
        match metadata.and_then(|meta| meta.annotations.get(ENFORCED_SINCE)?.parse().ok()) {
            Some(time) => self.enforced_since.insert(name.into(), time),
            None => self.enforced_since.remove(name),
        };
    }
}
