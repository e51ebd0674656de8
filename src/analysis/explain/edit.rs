//! Builds the steps that change a pending pod's scheduling rules in the object that owns the pod.

use std::collections::BTreeSet;
use std::iter::once;

use serde_json::{Value, json};

use super::ExplainQuestion;
use super::owner::{guarded, owner_of};
use crate::analysis::controllers::for_filters;
use crate::analysis::forecast::first_by_name;
use crate::api::workload::{Update, WorkloadSpec};
use crate::api::{Object, OwnerReference, Pod, from_value, to_value};
use crate::framework::merged;
use crate::model::{Str, Toleration};
use crate::snapshot::{Overlay, PodInfo};
use crate::steps::{Action, Command, Step, WAIT_MAX};
use crate::waiting::Question;

/// The most pending pods that one suggestion evicts. Each costs a run of all filters.
const EVICTIONS_MAX: usize = 16;

/// A change of the object from which a pod is created.
struct OwnerEdit<'a> {
    question: &'a ExplainQuestion<'a>,
    pod: &'a PodInfo,
    owner: &'a OwnerReference,
    /// The uids of the other pods that restart because of the change.
    running: Vec<Str>,
}

/// Returns the text and the steps that apply `patch`, a JSON Merge Patch of the pod's spec. If
/// Quorate cannot patch the owner's template, the steps add tolerations to the pod itself, open the
/// owner in an editor, or only tell a person what to do.
pub(super) fn edited(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    text: String,
    patch: Option<&Value>,
) -> (String, Vec<Step>) {
    let tolerate = patch.and_then(|patch| tolerate(question.pod, patch));
    let tolerate = tolerate.map(|command| Step::patch(&text, command));
    let Some(owner) = &owner_of(question, pod) else {
        let step = tolerate.unwrap_or_else(|| Step::manual(&text));
        return (text, vec![step]);
    };

    let edit = OwnerEdit { question, pod, owner, running: running(question, pod) };
    let OwnerReference { kind, name, .. } = owner;
    let steps = match (&**kind, patch, tolerate) {
        ("StatefulSet", Some(patch), _) => edit.stateful_set(&text, patch),
        ("Deployment" | "DaemonSet", Some(patch), _) => {
            vec![edit.restarting(&text, Some(patch), edit.patch_template(patch, None))]
        }
        (_, _, Some(step)) => {
            let later = format!("when all pods are ready, make the same change in {kind} {name}");
            return (format!("{text}; {later}"), vec![step, Step::manual(later)]);
        }
        // The pod template of a Job cannot be changed.
        ("Job", ..) => {
            let step = Step::manual(format!("{text}, in a new Job that replaces {name}"));
            return (text, vec![step]);
        }
        _ => vec![edit.restarting(&text, patch, edit.kubectl("edit"))],
    };
    (text, guarded(question, pod, owner, steps))
}

/// The spec of the StatefulSet that controls a pod.
pub(super) fn stateful_set<'a>(question: &ExplainQuestion<'a>) -> Option<&'a WorkloadSpec> {
    let pod = &question.pod.metadata;
    let owner = pod.controller().filter(|owner| &*owner.kind == "StatefulSet")?;
    let mut sets = question.objects.stateful_sets.iter();
    sets.find(|set| set.metadata.name == owner.name && set.metadata.namespace == pod.namespace)
        .map(|set| &set.spec)
}

/// Returns the other pods with the same controller as the explained pod. Pods without a phase, such
/// as those derived from manifests, are left out.
pub(super) fn siblings<'a>(
    question: &ExplainQuestion<'a>,
) -> impl Iterator<Item = &'a Pod> + Clone {
    let own = &question.pod.metadata;
    let name = |owner: &'a OwnerReference| (&owner.kind, &owner.name);
    question.objects.pods.iter().filter(move |other| {
        other.metadata.namespace == own.namespace
            && other.metadata.name != own.name
            && other.metadata.controller().map(name) == own.controller().map(name)
            && !other.status.phase.is_empty()
    })
}

impl OwnerEdit<'_> {
    /// Returns the steps that patch a StatefulSet's template. A rolling update would restart a
    /// healthy member while this one is pending. So if other pods have nodes, the steps pause the
    /// update until all pods are ready.
    fn stateful_set(&self, text: &str, patch: &Value) -> Vec<Step> {
        let spec = stateful_set(self.question);
        let strategy = spec.and_then(|spec| spec.update_strategy.clone());
        let strategy = strategy.unwrap_or_else(|| json!({"type": "RollingUpdate"}));
        let is_held = !self.running.is_empty() && strategy["type"] != "OnDelete";

        let on_delete = is_held.then(|| json!({"type": "OnDelete", "rollingUpdate": null}));
        let hold = if is_held { ", and pause the rolling update of the pods" } else { "" };
        let action = Action::Patch { restarts: Vec::new(), spec: Some(patch.clone()) };
        let command = self.patch_template(patch, on_delete);
        let mut steps = vec![Step::new(action, format!("{text}{hold}")).with([command])];

        // The controller does not replace pods that are pending.
        let pending = self.pending();
        steps.extend(self.evictions(&pending, patch));

        if is_held {
            let known = self.running.len() + pending.len();
            let replicas = spec.and_then(|spec| usize::try_from(spec.replicas?).ok());
            steps.push(self.wait_for_all(replicas.unwrap_or(known), &pending));
            steps.push(self.resume(&strategy, patch));
        }
        steps
    }

    /// Returns the steps that evict the pending pods. Each names the node that the patched pod is
    /// expected to get once the pods before it are placed.
    fn evictions(&self, pending: &[&Pod], patch: &Value) -> Vec<Step> {
        let domains = self.question.domains();
        let mut overlay = Overlay::default();
        let mut place = |pod: &Pod| {
            let view = self.question.view.with(overlay.clone());
            let next = view.snapshot().next_pod(pod);
            let spec = from_value(&merged(&to_value(&next.spec).ok()?, patch)).ok()?;
            let pod = for_filters(&view, &Pod { spec, ..next });
            let landing = Question::new(self.question.framework, &view, &domains, &pod)
                .landing(view.nodes().present(), &mut |nodes| first_by_name(&view, nodes));
            let node = landing.ok().filter(|landing| landing.victims.is_empty())?.node;
            overlay.added.push((pod.into(), node));
            Some(view.nodes().name(node).clone())
        };

        let existing = pending.iter().filter(|pod| exists(&PodInfo::of_object(pod)));
        existing.map(|pod| evict(pod, place(pod))).collect()
    }

    fn wait_for_all(&self, replicas: usize, pending: &[&Pod]) -> Step {
        let ready = pending.iter().map(|pod| PodInfo::of_object(pod).uid).collect();
        let command = self
            .kubectl("wait")
            .flag("--for", format!("jsonpath={{.status.readyReplicas}}={replicas}"))
            .flag("--timeout", WAIT_MAX);
        Step::new(Action::Wait { ready }, format!("wait until all {replicas} pods are ready"))
            .with([command])
    }

    fn resume(&self, strategy: &Value, patch: &Value) -> Step {
        let command = self.patch("merge", &json!({"spec": {"updateStrategy": strategy}}));
        let Some(hazard) = Update::of(strategy).hazard() else {
            let text = "resume the update, which restarts the other pods one at a time";
            return self.restarting(text, Some(patch), command);
        };

        let text = format!(
            "evict the other pods one at a time, and only then restore the StatefulSet: {hazard}"
        );
        Step::new(Action::Manual { hints: vec![command] }, text)
    }

    /// Returns the explained pod, followed by the other pods of its controller that have no node.
    /// The list has at most `EVICTIONS_MAX` pods.
    fn pending(&self) -> Vec<&Pod> {
        let others = self.question.objects.pods.iter().filter(|pod| {
            pod.spec.node_name.is_empty()
                && pod.metadata.namespace == self.pod.key.namespace
                && pod.metadata.name != self.pod.key.name
                && pod.metadata.controller() == self.question.pod.metadata.controller()
        });

        once(self.question.pod).chain(others).take(EVICTIONS_MAX).collect()
    }

    fn restarting(&self, text: &str, patch: Option<&Value>, command: Command) -> Step {
        let action = Action::Patch { restarts: self.running.clone(), spec: patch.cloned() };
        Step::new(action, text).with([command])
    }

    fn patch_template(&self, patch: &Value, strategy: Option<Value>) -> Command {
        // Use a strategic merge patch for containers, because a plain merge patch replaces the
        // whole list.
        let kind = if patch.get("containers").is_some() { "strategic" } else { "merge" };
        let mut patch = json!({"spec": {"template": {"spec": patch}}});
        if let Some(strategy) = strategy {
            patch["spec"]["updateStrategy"] = strategy;
        }
        self.patch(kind, &patch)
    }

    fn patch(&self, kind: &str, patch: &Value) -> Command {
        self.kubectl("patch").flag("--type", kind).flag("--patch", patch)
    }

    fn kubectl(&self, verb: &'static str) -> Command {
        let owner = self.owner;
        Command::kubectl(verb).namespace(&self.pod.key.namespace).resource(
            owner.group(),
            &owner.kind,
            &owner.name,
        )
    }
}

/// The uids of the other pods on nodes that have the same topmost owner.
fn running(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Vec<Str> {
    let snapshot = question.view.snapshot();
    let top = |pod: &PodInfo| {
        snapshot.groups().owners(pod).last().map(|top| (top.kind.clone(), top.name.clone()))
    };
    let own = top(pod);
    let is_sibling = |other: &PodInfo| top(other) == own;

    let uids: BTreeSet<Str> = snapshot
        .pods()
        .map(|(other, _)| other)
        .filter(|other| other.key.namespace == pod.key.namespace && other.uid != pod.uid)
        .filter(|other| !other.terminal && is_sibling(other))
        .map(|other| other.uid.clone())
        .collect();
    uids.into_iter().collect()
}

/// Returns the command that adds the patch's tolerations to the existing pod, if it has any. Unlike
/// other scheduling rules, tolerations can be added without replacing the pod.
fn tolerate(pod: &Pod, patch: &Value) -> Option<Command> {
    let all: Vec<Toleration> = from_value(patch.get("tolerations")?).ok()?;
    let old = &pod.spec.tolerations;
    let operations: Value = if old.is_empty() {
        json!([{"op": "add", "path": "/spec/tolerations", "value": all}])
    } else {
        all.iter()
            .filter(|toleration| !old.contains(toleration))
            .map(|new| json!({"op": "add", "path": "/spec/tolerations/-", "value": new}))
            .collect()
    };

    let key = pod.key();
    let command = Command::kubectl("patch").namespace(&key.namespace).object("pod", &key.name);
    Some(command.flag("--type", "json").flag("--patch", operations))
}

pub(super) fn exists(pod: &PodInfo) -> bool {
    pod.stored_uid().is_some()
}

/// Returns the step that evicts a pod which is pending, or does not run on its node. `to` is the
/// node that its replacement is expected to get, if that is known.
pub(super) fn evict(pod: &Pod, to: Option<Str>) -> Step {
    Step::evict(&pod.key(), PodInfo::of_object(pod).stored_uid(), None, to)
}
