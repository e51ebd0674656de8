//! Pods that wait for a failed node, because they or their volumes are still on it.
//!
//! The remedies are to bring the node back, or to taint it as out-of-service.

use super::neighbours::{Neighbours, is_tied};
use super::suggestion::HEALTH;
use super::{ExplainQuestion, SuggestedChange, host_path};
use crate::framework::describe_node;
use crate::model::Str;
use crate::plugins::absence::{OUT_OF_SERVICE, down_zone};
use crate::snapshot::PodInfo;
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
        let neighbours = Neighbours::of(question, pod, node);
        let has_taint = neighbours.allow_taint();
        let step = match has_taint {
            true => give_up(node, "its volumes are detached at once"),
            false => bring_back(node),
        };
        return Some(neighbours.change(ATTACHMENT, cause + " is not ready", vec![step], has_taint));
    }
    let wait = "wait: Kubernetes forces the detach 6 minutes after the old pod is gone";
    let show = Command::kubectl("describe").object("volumeattachment", &attachment.metadata.name);
    let steps = vec![Step::wait(wait).with([show])];
    Some(SuggestedChange::new(ATTACHMENT, cause + " was deleted", steps, 0))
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

    let neighbours = Neighbours::of(question, pod, node);
    let effect = match is_tied {
        true => "its pods are removed. A new pod stays pending until a node reaches its volume",
        false => "its pods are created again, and its volumes are detached at once",
    };
    let would_start_empty = has_host_path && !is_tied;
    let has_taint = !would_start_empty && neighbours.allow_taint();
    let steps = [bring_back(node)].into_iter().chain(has_taint.then(|| give_up(node, effect)));
    neighbours.change(HEALTH, cause, steps.collect(), has_taint)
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
