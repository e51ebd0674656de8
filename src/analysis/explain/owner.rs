//! The object that a user changes to change a pod, and what such a change has to respect.

use super::ExplainQuestion;
use crate::analysis::audit::is_of_helm;
use crate::api::meta::can_own_pods;
use crate::api::{ObjectMeta, Objects, OwnerReference};
use crate::model::{PodKey, Str};
use crate::snapshot::{Identity, PodInfo};
use crate::steps::{Command, Step, guard};

/// Returns the object that a user edits to change a pod, which is normally its topmost owner. Some
/// operators write no owner references, so a custom resource that the database's preset names can
/// take its place. Returns None if the pod has no owner through which it can be changed.
pub(super) fn owner_of(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<OwnerReference> {
    let groups = question.view.snapshot().groups();
    let top = *groups.owners(pod).last()?;
    let top_as_owner = || can_own_pods(top.group(), &top.kind).then(|| top.clone());
    if top.is_custom() {
        return top_as_owner();
    }
    let memberships = question.view.memberships(pod);
    let is_own = |name: &Str| {
        *name == top.name || memberships.iter().any(|group| group.key.cluster == *name)
    };
    let keys = groups.iter().map(|(key, _)| key);
    let mut keys = keys.filter(|key| key.namespace == pod.key.namespace && is_own(&key.cluster));
    let declaring = keys.find_map(|key| {
        let preset = question.presets.iter().find(|preset| preset.name == key.preset)?;
        let kind = preset.custom_resource.as_ref()?;
        let name = PodKey::new(key.namespace.clone(), key.cluster.clone());
        let mut namesakes = groups.custom_resources(&name).iter();
        namesakes.any(|other| other.group == kind.group && other.kind == kind.kind).then(|| {
            OwnerReference {
                api_version: format!("{}/", kind.group).into(),
                kind: kind.kind.clone(),
                name: name.name,
                ..OwnerReference::default()
            }
        })
    });
    declaring.or_else(top_as_owner)
}

/// Adds guards to steps that change the pod's owner, so that the steps fail if the owner has been
/// replaced by then. If Argo CD or Flux manages the owner, notes that this tool must be suspended
/// first: reverting part of the change could restart healthy members.
pub(super) fn guarded(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    owner: &OwnerReference,
    mut steps: Vec<Step>,
) -> Vec<Step> {
    let OwnerReference { kind, name, .. } = owner;
    let namespace = &pod.key.namespace;
    let key = PodKey::new(namespace.clone(), name.clone());
    let identity = match workload(question, pod, owner) {
        Some(object) => Identity::of(object),
        None => question.view.snapshot().identity(owner.group(), kind, &key),
    };
    if let Some((tool, step)) = identity.gitops.zip(steps.first_mut()) {
        let suspend = tool.how_to_suspend(&format!("{kind} {name}"));
        step.revert = Some(format!("{tool} would revert this, so first {suspend}"));
    }

    let wait = Command::kubectl("wait").namespace(namespace).resource(owner.group(), kind, name);
    guard(&mut steps, identity.guards(&wait, owner.group(), namespace));
    steps
}

/// Returns a warning if Helm or an operator may later undo a manual change of the pod's workload.
pub(super) fn undone_later(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<String> {
    let owner = owner_of(question, pod)?;
    if pod.deployment().is_some() && owner.is_custom() {
        return Some(format!("the operator of {} {} may undo this", owner.kind, owner.name));
    }
    let workload = workload(question, pod, &owner);
    let is_helm = is_of_helm(&pod.labels) || workload.is_some_and(|set| is_of_helm(&set.labels));
    let text = "also change the values of its Helm chart, or the next upgrade undoes this. Helm 4 \
                then needs --force-conflicts";
    (is_helm && !owner.is_custom()).then(|| text.to_owned())
}

/// Returns the metadata of `owner`, if it is a StatefulSet or a Deployment.
fn workload<'a>(
    question: &ExplainQuestion<'a>,
    pod: &PodInfo,
    owner: &OwnerReference,
) -> Option<&'a ObjectMeta> {
    let Objects { stateful_sets, deployments, .. } = question.objects;
    let is_owner =
        |object: &&ObjectMeta| object.name == owner.name && object.namespace == pod.key.namespace;
    match &*owner.kind {
        _ if owner.is_custom() => None,
        "StatefulSet" => stateful_sets.iter().map(|set| &set.metadata).find(is_owner),
        "Deployment" => deployments.iter().map(|deployment| &deployment.metadata).find(is_owner),
        _ => None,
    }
}
