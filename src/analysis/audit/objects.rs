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

/// What a user edits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Target {
    Object {
        namespace: Str,
        /// Empty where nobody knows it.
        group: Str,
        kind: Str,
        name: Str,
        identity: Identity,
    },
    /// The values of a Helm chart.
    Release(Str),
}

impl Target {
    /// The object that the user of an operator edits, for the pool of one member.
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
        // The owners of a member know the object best: labels and API groups change over time.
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

    /// The commands that fail unless this is still the object that the advice is written for.
    pub(super) fn guards(&self) -> Vec<Command> {
        let Self::Object { namespace, group, identity, .. } = self else { return Vec::new() };
        let guards = self.kubectl("wait").map(|wait| identity.guards(&wait, group, namespace));
        guards.unwrap_or_default()
    }

    pub(super) fn is_stateful_set(&self) -> bool {
        matches!(self, Self::Object { kind, .. } if &**kind == STATEFUL_SET)
    }

    pub(super) fn is_object(&self) -> bool {
        matches!(self, Self::Object { .. })
    }

    pub(super) fn name(&self) -> &Str {
        match self {
            Self::Object { name, .. } | Self::Release(name) => name,
        }
    }

    /// The command that puts a value into a field, without any list on the way.
    pub(super) fn patch(&self, field: &str, value: &Value) -> Option<Command> {
        let patch = nested(field, value);
        Some(self.kubectl("patch")?.flag("--type", "merge").flag("--patch", patch))
    }

    /// Whether the custom resource has something in this field. Only those fields are known that
    /// contain numbers, as constraints and weighted terms do.
    pub(super) fn has_field(&self, snapshot: &Snapshot, field: &str) -> bool {
        let Self::Object { namespace, group, kind, name, .. } = self else { return false };
        let key = PodKey::new(namespace.clone(), name.clone());
        snapshot.groups().has_field(&key, group, kind, field)
    }

    /// New values for fields of the object.
    pub(super) fn change(&self, values: Vec<(Str, Value)>) -> Option<FieldChange> {
        let Self::Object { namespace, group, kind, name, .. } = self else { return None };
        let [namespace, group, kind, name] = [namespace, group, kind, name].map(Str::clone);
        (!values.is_empty()).then_some(FieldChange { namespace, group, kind, name, values })
    }

    /// The command that opens the object in an editor.
    pub(super) fn edit(&self) -> Option<Command> {
        self.kubectl("edit")
    }

    /// The command that waits until a controller has restarted all pods after a change.
    pub(super) fn await_restarts(&self) -> Option<Command> {
        Some(self.kubectl("rollout status")?.flag("--timeout", WAIT_MAX))
    }

    /// A command about the object; none for what kubectl does not change.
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

/// The command that sets a field, or opens the object where no patch can do it.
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

/// A change of one field; without a value, users have to find it themselves.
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
