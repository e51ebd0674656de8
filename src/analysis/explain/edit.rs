//! The command that changes the rules of a pod where a user sets them.

use serde_json::{Value, json};

use super::ExplainQuestion;
use crate::api::{OwnerReference, from_value};
use crate::framework::Effort;
use crate::model::{PodKey, Toleration};
use crate::snapshot::PodInfo;

/// The controllers that create pods from a template in `spec.template`.
pub(super) const WITH_TEMPLATE: &[&str] = &["DaemonSet", "Deployment", "StatefulSet"];
pub(super) const TOLERATIONS: &str = "tolerations";

/// The command for a change of the pod's spec, given as a JSON Merge Patch. Where no patch can make
/// the change, the command opens the object in which a user makes it.
pub(super) fn edit(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    effort: Effort,
    patch: Option<&Value>,
) -> Option<String> {
    let is_of_pod = matches!(effort, Effort::PodField | Effort::Rule | Effort::OtherNodes);
    if patch.is_none() && !is_of_pod {
        return None;
    }
    let owner = question.view.snapshot().groups().owners(pod).last().copied();
    let PodKey { namespace, name } = &pod.key;
    let has_template = |owner: &&OwnerReference| WITH_TEMPLATE.contains(&&*owner.kind);
    if let (Some(patch), Some(owner)) = (patch, owner.filter(has_template)) {
        // Other patches replace the whole list of containers.
        let kind = if patch.get("containers").is_some() { "strategic" } else { "merge" };
        let patch = json!({"spec": {"template": {"spec": patch}}});
        let mut command = format!(
            "kubectl patch --namespace {namespace} {} --type {kind} --patch '{patch}'",
            reference(owner)
        );
        // The controller does not replace a pod that is pending.
        if &*owner.kind == "StatefulSet" {
            command += &format!(" && kubectl delete --namespace {namespace} pod/{name}");
        }
        return Some(command);
    }
    let tolerated = patch.and_then(|patch| patch.get(TOLERATIONS));
    if let Some(command) = tolerated.and_then(|all| tolerate(question, pod, all)) {
        return Some(command);
    }
    Some(format!("kubectl edit --namespace {namespace} {}", reference(owner?)))
}

/// `cluster.postgresql.cnpg.io orders`
fn reference(owner: &OwnerReference) -> String {
    let kind = owner.kind.to_lowercase();
    let dot = if owner.group().is_empty() { "" } else { "." };
    format!("{kind}{dot}{} {}", owner.group(), owner.name)
}

/// Tolerations are the only rules that can be added to an existing pod.
fn tolerate(question: &ExplainQuestion<'_>, pod: &PodInfo, all: &Value) -> Option<String> {
    let all: Vec<Toleration> = from_value(all).ok()?;
    let old = &question.pod.spec.tolerations;
    let operations: Vec<Value> = match old.is_empty() {
        true => vec![json!({"op": "add", "path": "/spec/tolerations", "value": all})],
        false => {
            let new = all.iter().filter(|one| !old.contains(one));
            new.map(|one| json!({"op": "add", "path": "/spec/tolerations/-", "value": one}))
                .collect()
        }
    };
    let PodKey { namespace, name } = &pod.key;
    let patch = Value::Array(operations);
    Some(format!("kubectl patch --namespace {namespace} pod/{name} --type json --patch '{patch}'"))
}
