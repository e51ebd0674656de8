//! What is in the way of a pending pod, by name: other pods, the host of its volume, a node that no
//! longer exists, a scheduler that does not run. Where one command removes it, that comes with it.

use std::sync::Arc;

use serde_json::json;

use super::edit::edit;
use super::located::{Located, NODE, located};
use super::verdicts::{StageVerdict, sole};
use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::audit::{PendingMember, Remedy, data_loss, with_warning};
use crate::analysis::unserved::is_unserved;
use crate::api::DEFAULT_SCHEDULER;
use crate::framework::{Effort, Subject};
use crate::groups::{Preset, RemedyObject};
use crate::model::{OrderBy, PodKey, Str, all_of};
use crate::placement::HOST;
use crate::snapshot::{NodeSet, PodInfo, View};

/// So many pods are named.
const PODS_NAMED_MAX: usize = 3;

/// What anti-affinity means.
const APART: &str = "it must not share a node with";

/// The field of the pod, where no plugin refuses it.
const SCHEDULER_NAME: &str = "schedulerName";

/// Everything that is in the way. Each thing alone keeps the pod off some nodes.
pub(super) fn obstacles(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
) -> Vec<(Effort, SuggestedChange)> {
    // Another node does not help a pod whose volume is elsewhere.
    let can_move = !verdicts.iter().any(|verdict| verdict.subject == Subject::Volumes);
    let found = verdicts.iter().enumerate().filter_map(|(place, verdict)| {
        let nodes = sole(verdicts, place, question.view);
        if nodes.is_empty() {
            return None;
        }
        let (effort, change) = match verdict.subject {
            Subject::Volumes => volume_elsewhere(question, pod, &nodes),
            Subject::OtherPods => pods_that_keep_away(question, pod, &nodes, can_move),
            Subject::NodeLabels => lost_node(question, pod, &nodes),
            _ => None,
        }?;
        Some((effort, SuggestedChange { plugin: verdict.plugin.clone(), ..change }))
    });
    found.collect()
}

/// The scheduler that the pod names, if none seems to run under that name.
pub(super) fn absent_scheduler(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: usize,
) -> Option<SuggestedChange> {
    let name = &pod.template.scheduler_name;
    let exists = !question.pod.metadata.uid.is_empty() && question.node.is_none();
    if !exists || !is_unserved(question.view, pod) {
        return None;
    }
    let patch = json!({"schedulerName": DEFAULT_SCHEDULER});
    Some(SuggestedChange {
        plugin: SCHEDULER_NAME.into(),
        cause: format!("no scheduler seems to run under the name {name}, its schedulerName"),
        change: format!("set schedulerName to {DEFAULT_SCHEDULER}, or start {name}"),
        command: edit(question, pod, Effort::PodField, Some(&patch)),
        nodes,
    })
}

/// The volume of the pod is where the pod cannot go.
fn volume_elsewhere(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: &NodeSet,
) -> Option<(Effort, SuggestedChange)> {
    let view = question.view;
    let mut volumes = located(view, pod);
    let volume = volumes.find(|volume| nodes.intersection(&volume.nodes).next().is_none())?;
    let there = &volume.nodes;
    let others = conflicting(view, pod, there);
    let is_lost = there.is_empty() && volume.level() == NODE;
    let only = there.iter().next().filter(|_| there.len() == 1);
    let down = only.filter(|node| view.nodes().info(*node).is_not_ready());
    let why = match (down, others.as_slice()) {
        _ if is_lost => ", which no longer exists".to_owned(),
        _ if there.is_empty() => ", where no node is".to_owned(),
        (Some(_), _) => ", which is not ready".to_owned(),
        (None, []) => String::new(),
        (None, others) => format!(". {}", already_there(others, &volume)),
    };
    let is_full = !there.is_empty() && down.is_none() && others.is_empty();
    let effort = if is_full { Effort::Volume } else { Effort::Command };
    let cause = format!("the volume of claim {} is {}{why}", volume.claim, volume.place(view));
    let change = |text, commands| (effort, change_of(cause, text, commands, nodes.len()));
    let Some(member) = PendingMember::of(view, question.presets, pod) else {
        let text = "bring the node back, or restore the data from a backup";
        return is_lost.then(|| change(text.to_owned(), Vec::new()));
    };
    let Remedy { text, commands, .. } = member.replace();
    if let Some(node) = down {
        let name = view.nodes().name(node);
        let text = format!("bring node {name} back; if it is lost for good, {text}");
        return Some(change(text, vec![format!("kubectl describe node {name}")]));
    }
    if is_lost && commands.is_empty() && pod.is_of("StatefulSet") {
        let PodKey { namespace, name } = &pod.key;
        let claim = volume.claim;
        let text = format!("delete claim {claim}, so that {name} gets a new, empty volume");
        let text = with_warning(text, data_loss(view, pod, None).as_deref());
        let command = format!("kubectl delete --namespace {namespace} pod/{name} pvc/{claim}");
        return Some(change(text, vec![command]));
    }
    Some(change(text, commands))
}

/// Whether another node would not help where the volume of the pod is, because pods are there that
/// have to be kept apart from it.
pub(super) fn is_place_taken(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    verdicts: &[StageVerdict],
) -> bool {
    let Some(volume) = located(question.view, pod).next() else { return false };
    let is_refused = |node| {
        let is_about_pods =
            |one: &&StageVerdict| matches!(one.subject, Subject::OtherPods | Subject::Spread);
        verdicts.iter().filter(is_about_pods).any(|one| one.nodes.contains(node))
    };
    let mut terms = pod.template.terms.required_anti_affinity.iter();
    let constraints = &question.pod.spec.topology_spread_constraints;
    let is_about_hosts = terms.any(|term| *term.topology_key == *HOST)
        || constraints.iter().any(|one| *one.topology_key == *HOST && one.is_hard());
    !volume.nodes.is_empty()
        && volume.nodes.iter().all(is_refused)
        && (volume.level() == NODE || !is_about_hosts)
}

/// `Pod a is on the only node there, and the two must not share a node`
fn already_there(others: &[Placed<'_>], volume: &Located<'_>) -> String {
    let names = all_of(others.iter().map(|(pod, _)| &pod.key.name), PODS_NAMED_MAX);
    let only = if volume.level() == NODE { "that node" } else { "the only node there" };
    match (others.len(), volume.nodes.len()) {
        (1, 1) => format!("Pod {names} is on {only}, and the two must not share a node"),
        (_, 1) => format!("Pods {names} are on {only}, and it must not share a node with them"),
        (1, _) => format!("Pod {names} is there already, and the two must be kept apart"),
        _ => format!("Pods {names} are there already, and it must be kept apart from them"),
    }
}

/// Pods on these nodes and this one must not share a node.
fn pods_that_keep_away(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: &NodeSet,
    can_move: bool,
) -> Option<(Effort, SuggestedChange)> {
    let view = question.view;
    let is_member = |other: &PodInfo| view.memberships(other).iter().any(|one| one.voter);
    let by_node = nodes.iter().map(|node| conflicting(view, pod, &[node].into_iter().collect()));
    let by_node: Vec<Vec<Placed<'_>>> = by_node.filter(|others| !others.is_empty()).collect();
    // No member of a database has to make room.
    let can_leave = |others: &&Vec<Placed<'_>>| !others.iter().any(|(other, _)| is_member(other));
    let free: Vec<Placed<'_>> = by_node.iter().filter(can_leave).flatten().cloned().collect();
    if let Some((first, _)) = free.first() {
        let opened = by_node.iter().filter(can_leave).count();
        let (text, command) = removal(question.presets, first, opened);
        let cause = format!("{APART} {}", named(&free));
        let change = change_of(cause, text, vec![command], opened);
        return Some((Effort::OtherPods, change));
    }
    let all: Vec<Placed<'_>> = by_node.into_iter().flatten().collect();
    if all.is_empty() || !can_move {
        return None;
    }
    let fewer = PendingMember::of(view, question.presets, pod)
        .map(|member| member.run_only_placed())
        .unwrap_or_default();
    let or = if fewer.text.is_empty() { "" } else { ", or " };
    let cause = format!("{APART} {}", named(&all));
    let text = format!("add a node{or}{}", fewer.text);
    Some((Effort::Node, change_of(cause, text, fewer.commands, 1)))
}

/// The pod selects a host that does not exist any more.
fn lost_node(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: &NodeSet,
) -> Option<(Effort, SuggestedChange)> {
    let host = pod.spec.node_selector.iter().find(|(key, _)| &***key == HOST)?.1;
    if question.view.topology(&HOST.into()).find(host).is_some() {
        return None;
    }
    let member = PendingMember::of(question.view, question.presets, pod);
    let Remedy { text, commands, .. } = member?.replace();
    let cause = format!("node {host}, which the pod selects, does not exist");
    Some((Effort::Command, change_of(cause, text, commands, nodes.len())))
}

type Placed<'a> = (Arc<PodInfo>, &'a Str);

/// The pods on these nodes that cannot share a domain with this one, and those of the same owner.
fn conflicting<'a>(view: &'a View<'_>, pod: &PodInfo, nodes: &NodeSet) -> Vec<Placed<'a>> {
    let refuses = |one: &PodInfo, other: &PodInfo| {
        let namespace = &other.key.namespace;
        let labels = view.namespace_labels(namespace);
        let mut terms = one.template.terms.required_anti_affinity.iter();
        terms.any(|term| term.matches(namespace, &labels, &other.labels))
    };
    let is_sibling = |other: &PodInfo| {
        let owner = |pod: &PodInfo| pod.template.owner.as_ref().map(|owner| owner.uid.clone());
        owner(pod).is_some_and(|uid| !uid.is_empty() && Some(uid) == owner(other))
    };
    let placed = nodes.iter().flat_map(|node| {
        let name = view.nodes().name(node);
        view.pods_on(node).map(move |other| (other.clone(), name))
    });
    let mut found: Vec<Placed<'a>> = placed
        .filter(|(other, _)| refuses(pod, other) || refuses(other, pod) || is_sibling(other))
        .collect();
    found.order_by(|(one, _), (other, _)| one.key.cmp(&other.key));
    found
}

/// `pod a on node x and pod b on node y`; of many pods the first ones.
fn named(pods: &[Placed<'_>]) -> String {
    let named = pods.iter().map(|(pod, node)| format!("pod {} on node {node}", pod.key.name));
    all_of(named, PODS_NAMED_MAX)
}

/// How a pod that is no member of a database leaves so many nodes.
fn removal(presets: &[Preset], pod: &PodInfo, nodes: usize) -> (String, String) {
    let PodKey { namespace, name } = &pod.key;
    if let Some(fewer) = fewer_helpers(presets, pod, nodes) {
        return fewer;
    }
    let owner = pod.template.owner.as_ref().map(|owner| (&*owner.kind, &*owner.name));
    match owner {
        Some(("Job", job)) => (
            format!("wait until Job {job} is complete, or delete it"),
            format!("kubectl delete --namespace {namespace} job/{job}"),
        ),
        Some(("ReplicaSet", set)) => {
            let deployment = set.rsplit_once('-').map_or(set, |(deployment, _)| deployment);
            let replicas = nodes.saturating_sub(1);
            (
                format!(
                    "run fewer pods of Deployment {deployment} (if another resource manages it, \
                     change their number there)"
                ),
                format!(
                    "kubectl scale --namespace {namespace} deployment/{deployment} --replicas \
                     {replicas}"
                ),
            )
        }
        _ => (
            "move it to another node".to_owned(),
            format!("kubectl delete --namespace {namespace} pod/{name}"),
        ),
    }
}

/// How the operator of a database runs fewer of the pods that it creates beside it.
fn fewer_helpers(presets: &[Preset], pod: &PodInfo, nodes: usize) -> Option<(String, String)> {
    let helpers = presets.iter().flat_map(|preset| &preset.helpers);
    let mut found = helpers.filter_map(|helper| {
        let object = helper.object.as_ref()?;
        let name = pod.labels.get(object.name.as_ref()?)?;
        Some((object, name, helper.replicas.as_ref()?))
    });
    let (RemedyObject { group, kind, .. }, name, field) = found.next()?;
    let replicas = json!(nodes.saturating_sub(1));
    let patch = field.split('.').rev().fold(replicas, |inner, step| json!({step: inner}));
    let command = format!(
        "kubectl patch --namespace {} {}.{group} {name} --type merge --patch '{patch}'",
        pod.key.namespace,
        kind.to_lowercase()
    );
    Some((format!("run fewer pods of {kind} {name} ({field})"), command))
}

/// A change whose plugin is added later.
fn change_of(
    cause: String,
    change: String,
    commands: Vec<String>,
    nodes: usize,
) -> SuggestedChange {
    let command = Some(commands.join(" && ")).filter(|command| !command.is_empty());
    SuggestedChange { plugin: Str::default(), cause, change, command, nodes }
}
