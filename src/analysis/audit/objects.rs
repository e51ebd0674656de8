//! The object in which a user changes a database, and the commands that change it.

use std::fmt;

use serde_json::{Value, json};

use super::field_change::FieldChange;
use super::report::Remedy;
use crate::api::ObjectMeta;
use crate::api::meta::can_own_pods;
use crate::groups::{Preset, PresetRemedy};
use crate::model::{PodKey, Str};
use crate::placement::GroupStanding;
use crate::snapshot::{Identity, Member, Snapshot};
use crate::steps::{Command, Step, WAIT_MAX, by_hand};

/// The API group of Deployments and StatefulSets.
const APPS: &str = "apps";
const POLICY: &str = "policy";
const STATEFUL_SET: &str = "StatefulSet";

/// The object or Helm release that a user edits to change a database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Object {
        namespace: Str,
        /// The API group. It is empty if it is not known.
        group: Str,
        kind: Str,
        name: Str,
        identity: Identity,
    },
    /// The values of a Helm chart.
    Release(Str),
}

impl Target {
    /// Finds the object that a user edits to change this group. If the database has several
    /// objects, such as one for each node pool, `member` selects the one that it belongs to.
    pub(super) fn of(
        snapshot: &Snapshot,
        group: &GroupStanding<'_>,
        preset: Option<&Preset>,
        fields: &PresetRemedy,
        member: Option<&Member>,
    ) -> Self {
        let cluster = &group.key.cluster;
        let namespace = group.key.namespace.clone();
        let custom = preset.and_then(|preset| preset.custom_resource.as_ref());
        let kind = fields.object.as_ref().map(|object| &object.kind);
        let kind = kind.or(custom.map(|custom| &custom.kind)).unwrap_or(&group.key.controller);
        let object = |group: &str, kind: &Str, name: &Str| {
            let key = PodKey::new(namespace.clone(), name.clone());
            let identity = snapshot.identity(group, kind, &key);
            let PodKey { namespace, name } = key;
            Self::Object { namespace, group: group.into(), kind: kind.clone(), name, identity }
        };
        // A Deployment would undo a change to its ReplicaSet.
        let deployment = member.and_then(|member| member.pod.deployment());
        if &**kind == "ReplicaSet"
            && let Some(name) = deployment
        {
            return object(APPS, &"Deployment".into(), &name.into());
        }
        // Prefer the member's owner references to the preset, because labels and API groups change
        // between releases of an operator.
        let owners = member.map(|member| snapshot.groups().owners(&member.pod)).unwrap_or_default();
        if let Some(owner) = owners.into_iter().rev().find(|owner| owner.kind == *kind) {
            return object(owner.group(), kind, &owner.name);
        }
        let Some(preset) = preset else {
            return object(if &**kind == STATEFUL_SET { APPS } else { "" }, kind, cluster);
        };
        if let Some(named) = &fields.object {
            let name = named.name.as_ref().and_then(|key| member?.pod.labels.get(key));
            return object(&named.group, &named.kind, name.unwrap_or(cluster));
        }
        match &preset.custom_resource {
            Some(custom) => object(&custom.group, &custom.kind, cluster),
            None => Self::Release(cluster.clone()),
        }
    }

    pub(super) fn budget(meta: &ObjectMeta) -> Self {
        Self::Object {
            namespace: meta.namespace.clone(),
            group: POLICY.into(),
            kind: "PodDisruptionBudget".into(),
            name: meta.name.clone(),
            identity: Identity::of(meta),
        }
    }

    /// Returns commands that fail if the object in the cluster is no longer the one that the advice
    /// was written for. Returns no commands for a Helm release.
    pub(super) fn guards(&self) -> Vec<Command> {
        let Self::Object { namespace, group, identity, .. } = self else { return Vec::new() };
        let guards = self.kubectl("wait").map(|wait| identity.guards(&wait, group, namespace));
        guards.unwrap_or_default()
    }

    pub(super) fn is_stateful_set(&self) -> bool {
        matches!(self, Self::Object { kind, .. } if &**kind == STATEFUL_SET)
    }

    pub(super) fn name(&self) -> &Str {
        match self {
            Self::Object { name, .. } | Self::Release(name) => name,
        }
    }

    /// Returns the `kubectl patch` command that sets a field, or None if kubectl cannot change this
    /// target, as with a Helm release. The path `field` must not lead through a list.
    pub(super) fn patch(&self, field: &str, value: &Value) -> Option<Command> {
        let patch = nested(field, value);
        Some(self.kubectl("patch")?.flag("--type", "merge").flag("--patch", patch))
    }

    /// Whether this field is set in the target custom resource. Quorate stores only fields that
    /// contain a number or a boolean, so this returns false for all others. It does work for spread
    /// constraints and weighted affinity terms, which contain numbers.
    pub(super) fn has_field(&self, snapshot: &Snapshot, field: &str) -> bool {
        let Self::Object { namespace, group, kind, name, .. } = self else { return false };
        let key = PodKey::new(namespace.clone(), name.clone());
        snapshot.groups().has_field(&key, group, kind, field)
    }

    /// Describes a change that gives fields of this object new values. Returns None for a Helm
    /// release, or if `values` is empty.
    pub(super) fn change(&self, values: Vec<(Str, Value)>) -> Option<FieldChange> {
        let Self::Object { namespace, group, kind, name, .. } = self else { return None };
        let [namespace, group, kind, name] = [namespace, group, kind, name].map(Str::clone);
        (!values.is_empty()).then_some(FieldChange { namespace, group, kind, name, values })
    }

    /// Returns the `kubectl edit` command, or None if kubectl cannot change this target.
    pub(super) fn edit(&self) -> Option<Command> {
        self.kubectl("edit")
    }

    /// Returns the `kubectl rollout status` command that waits until all pods have restarted after
    /// a change, or None if kubectl cannot change this target.
    pub(super) fn await_restarts(&self) -> Option<Command> {
        Some(self.kubectl("rollout status")?.flag("--timeout", WAIT_MAX))
    }

    /// Starts a kubectl command for this object. Returns None for a Helm release, and for a kind
    /// that is neither a PodDisruptionBudget nor able to own pods.
    fn kubectl(&self, subcommand: &'static str) -> Option<Command> {
        let Self::Object { namespace, group, kind, name, .. } = self else { return None };
        let command = Command::kubectl(subcommand).namespace(namespace).resource(group, kind, name);
        (group == POLICY && kind == "PodDisruptionBudget" || can_own_pods(group, kind))
            .then_some(command)
    }
}

/// The merge patch that puts a value at a path such as `spec.replicas`.
pub(super) fn nested(field: &str, value: &Value) -> Value {
    field.rsplit('.').fold(value.clone(), |inner, step| json!({step: inner}))
}

/// Returns the `kubectl patch` command that sets a field. Returns `kubectl edit` instead if
/// `by_hand` is set, or if no merge patch can set the field. Returns None if kubectl cannot change
/// the target, as with a Helm release.
pub(super) fn command(
    target: &Target,
    fields: &PresetRemedy,
    field: &str,
    value: &Value,
    by_hand: bool,
) -> Option<Command> {
    match by_hand || !fields.is_patchable(field) {
        true => target.edit(),
        false => target.patch(field, value),
    }
}

/// Builds the remedy that changes one field of `target`. The step is manual if there is no
/// `command`, or if a GitOps tool would revert the change. `value` is None if users have to work
/// out the new value themselves.
pub(super) fn changed(
    target: &Target,
    field: &Str,
    text: String,
    command: Option<Command>,
    value: Option<Value>,
) -> Remedy {
    let value = value.map(|value| (field.clone(), value));
    let step = match command {
        Some(command) => {
            let mut patch = Step::patch(&text, command);
            patch.commands.splice(..0, target.guards());
            match target {
                Target::Object { identity: Identity { gitops: Some(tool), .. }, .. } => {
                    by_hand(format!("{text}. Do this in Git, or {tool} reverts it"), &[patch])
                }
                _ => patch,
            }
        }
        None => Step::manual(text),
    };
    Remedy {
        change: target.change(value.into_iter().collect()),
        resource: Some(target.to_string()),
        field: Some(field.clone()),
        ..step.into()
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Object { kind, name, .. } => write!(f, "{kind} {name}"),
            Self::Release(name) => write!(f, "values of the Helm release {name}"),
        }
    }
}
