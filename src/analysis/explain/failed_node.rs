//! Pods that wait for a failed node, because they or their volumes are still on it.
//!
//! The remedies are to bring the node back, or to taint it as out-of-service. Both affect all pods
//! of the node, so the advice for one pod has to consider the databases of its neighbours.

use std::collections::BTreeSet;

use super::located::located;
use super::primary_first::{LOSS, STALE};
use super::suggestion::HEALTH;
use super::{ExplainQuestion, PrimaryFirst, StaleReplica, SuggestedChange, host_path};
use crate::framework::describe_node;
use crate::model::{PodKey, Str, all_of};
use crate::plugins::absence::{OUT_OF_SERVICE, down_zone};
use crate::snapshot::{PodInfo, View};
use crate::steps::{Action, Command, Label, Step};

const ATTACHMENT: &str = "VolumeAttachment";

/// Explains a pod that cannot start because its volume is still attached to a failed or deleted
/// node.
pub(super) fn lost_attachment(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
) -> Option<SuggestedChange> {
    let snapshot = question.view.snapshot();
    let is_unmounted = pod.starting && pod.start_failure.is_none();
    if !is_unmounted {
        return None;
    }
    let claims = snapshot.volumes.claims_of(pod).flatten();
    let mut claims = claims.filter(|it| !it.access_modes.iter().any(|mode| mode.ends_with("Many")));
    let (claim, attachment) = claims.find_map(|claim| {
        let attachment = question.objects.volume_attachments.iter().find(|it| {
            it.spec.source.persistent_volume_name.as_ref() == Some(&claim.volume)
                && snapshot.node(&it.spec.node_name).is_none_or(|node| node.is_not_ready())
        });
        Some((&claim.key.name, attachment?))
    })?;

    let node = &attachment.spec.node_name;
    let cause = format!("the volume of claim {claim} is still attached to node {node}, which");
    if snapshot.node(node).is_some() {
        let steps = vec![give_up(node, "its volumes are detached at once")];
        let steps = keeping_roles(question, pod, node, steps);
        let change = SuggestedChange::new(ATTACHMENT, cause + " is not ready", steps, 0);
        return Some(naming_stale_replicas(question, pod, node, change));
    }
    let wait = "wait: Kubernetes forces the detach 6 minutes after the old pod is gone";
    let show = Command::kubectl("describe").object("volumeattachment", &attachment.metadata.name);
    let steps = vec![Step::wait(wait).with([show])];
    Some(SuggestedChange::new(ATTACHMENT, cause + " was deleted", steps, 0))
}

/// Whether only nodes that are down reach a volume of the pod.
fn is_tied(view: &View<'_>, pod: &PodInfo) -> bool {
    let is_down = |node| view.nodes().info(node).is_not_ready();
    located(view, pod).any(|volume| volume.nodes.iter().all(is_down))
}

/// Completes a change that brings `node` back, or taints it as out-of-service. That also starts the
/// other pods of the node, among which can be replicas whose primary is down.
fn naming_stale_replicas(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
    change: SuggestedChange,
) -> SuggestedChange {
    let view = &question.view.snapshot().view();
    let replay = question.replay();
    let there = view.nodes().find(node).into_iter().flat_map(|node| view.pods_on(node));
    let mut databases = BTreeSet::new();
    let mut replicas = BTreeSet::new();
    let mut without_label = None;
    for other in there.filter(|other| other.uid != pod.uid) {
        let Some(down) = PrimaryFirst::of_pod(&replay, other) else {
            if let Some(stale) = StaleReplica::of(view, other) {
                without_label = Some(format!("this can start {}. Pod {}", other.key, stale.risk));
            }
            continue;
        };
        if down.has_replica(other) {
            replicas.insert(format!("{} before {}", other.key, down.primary()));
            if !down.has_member(pod) {
                databases.insert(down.database);
            }
        }
    }

    let with_label = (!replicas.is_empty())
        .then(|| format!("this can start {}. {STALE}, {LOSS}", all_of(replicas, usize::MAX)));
    let Some(risk) = with_label.or(without_label) else { return change };
    let SuggestedChange { plugin, cause, steps, .. } = change;
    let steps = Vec::from_iter(steps.into_iter().map(|step| step.adding(Label::Risk, [&risk])));
    if databases.is_empty() {
        return SuggestedChange::new(&plugin, cause, steps, 0);
    }
    let databases = all_of(databases, usize::MAX);
    let cause = format!("{cause}. That node also has a stale replica of {databases}");
    let first = format!("if you can, first bring back the primary of {databases}");
    SuggestedChange::new(&plugin, cause, steps, 0).second_to(first)
}

pub(super) fn on_dead_node(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
) -> SuggestedChange {
    let view = question.view;
    let key = question.topology.zone_key();
    let zone = view.nodes().find(node).and_then(|node| down_zone(view, key, node));
    let zone = zone.map_or_else(String::new, |zone| format!(" (zone {zone} is down)"));
    let is_tied = is_tied(view, pod);
    let has_host_path = host_path::home(question, pod).is_some();
    let tie = if is_tied || has_host_path { ", and no other node reaches the data" } else { "" };
    let cause = format!("node {node} is not ready{zone}{tie}");

    let steps = if has_host_path && !is_tied {
        vec![bring_back(node)]
    } else {
        let effect = match is_tied {
            true => "its pods are removed. A new pod stays pending until a node reaches its volume",
            false => "its pods are created again, and its volumes are detached at once",
        };
        keeping_roles(question, pod, node, vec![bring_back(node), give_up(node, effect)])
    };
    naming_stale_replicas(question, pod, node, SuggestedChange::new(HEALTH, cause, steps, 0))
}

/// Takes the taint out of the steps if it would only erase the role of a primary. It stays for the
/// primary of another database that is down, which has no other way to start elsewhere.
fn keeping_roles(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
    mut steps: Vec<Step>,
) -> Vec<Step> {
    let Some(primary) = tied_primary(question, node) else { return steps };
    let reason =
        "No new pod could start, and only the label of that pod shows that it is the primary";
    if is_tied(question.view, pod) || PrimaryFirst::of_pod(&question.replay(), pod).is_none() {
        let risk = format!(
            "do not taint or delete node {node} before another node reaches the volume of \
             {primary}. {reason}"
        );
        return vec![bring_back(node).adding(Label::Risk, [risk])];
    }
    let risk = format!("this also deletes {primary}. {reason}");
    let taint = steps.pop().map(|taint| taint.adding(Label::Risk, [risk]));
    steps.extend(taint);
    steps
}

/// A primary on this node that cannot start elsewhere, and whose role only its pod shows.
fn tied_primary(question: &ExplainQuestion<'_>, node: &Str) -> Option<PodKey> {
    let view = &question.view.snapshot().view();
    let replay = question.replay();
    let primary = view.pods_on(view.nodes().find(node)?).find(|pod| {
        let down = PrimaryFirst::of_pod(&replay, pod);
        down.is_some_and(|it| it.rests_on_pods && !it.has_replica(pod)) && is_tied(view, pod)
    })?;
    Some(primary.key.clone())
}

fn bring_back(node: &Str) -> Step {
    Step::wait(format!("wait, or bring node {node} back")).with([describe_node(node)])
}

/// Returns the step that taints a failed node as out-of-service. The step is manual, because only a
/// person can tell whether the machine is off, or is unreachable and still writes.
fn give_up(node: &Str, effect: &str) -> Step {
    let text = format!(
        "only if you are sure that {node} is powered off, taint it as out-of-service. Then \
         {effect}. Remove the taint when the node is back"
    );
    let risks = [
        "the taint deletes the pods on that node, in all namespaces",
        "if the node still runs, a member runs twice and can corrupt data",
    ];
    let other = "if the node is surely off, delete it. Its volumes detach 6 minutes later";
    let is_silent =
        Command::kubectl("wait").object("node", node).expect_condition("condition=Ready=Unknown");
    let taint = Command::kubectl("taint nodes")
        .operand(node)
        .operand(format!("{OUT_OF_SERVICE}=nodeshutdown:NoExecute"));
    Step::new(Action::Manual { hints: vec![is_silent, taint] }, text)
        .adding(Label::Risk, risks)
        .adding(Label::Or, [other])
}
