//! Explains a pod that waits for a safer node, or for preempted pods to leave.

use std::sync::Arc;

use super::{ExplainQuestion, SuggestedChange};
use crate::analysis::forecast::first_by_name;
use crate::api::own_pod::{MEMBER, PLACEHOLDER_SCHEDULER};
use crate::framework::{PREEMPTION, describe};
use crate::model::all_of;
use crate::plugins::node_needs::that_has;
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::steps::Step;
use crate::waiting::{Landing, Obstacle, Question, in_words};

/// The most pods that a message names.
const PODS_NAMED_MAX: usize = 3;

/// Explains a pod that Quorate does not bind yet, because it waits for a safer node or first
/// preempts pods to get one.
pub(super) fn wait(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    let view = question.view;
    let domains = question.domains();
    let waiting = Question::new(question.framework, view, &domains, pod);
    let landing = waiting.landing(view.nodes().present(), &mut |nodes| first_by_name(view, nodes));
    let Landing { node, victims, wait, .. } = landing.ok()?;
    let Some((plugin, wait)) = wait else {
        let fits = question.framework.filter(pod, view).is_ok_and(|it| !it.feasible.is_empty());
        return (fits && !victims.is_empty()).then(|| of_victims(view, pod, node, &victims));
    };

    let left = in_words(waiting.seconds_left(&wait));
    let until = wait.record.until;
    let cause = format!(
        "Quorate is holding the pod for another {left}, until {until}. It waits for {}, which is \
         safer for the database than node {}",
        wait.room.describe(pod, view),
        view.nodes().name(node),
    );
    let cordoned = wait.room.with(Obstacle::Cordoned).iter().next();
    let uncordon = cordoned
        .map(|node| format!("uncordon {} after its maintenance, ", view.nodes().name(node)));
    let text = format!(
        "wait, {}or add a safe node{}. After the wait, the pod takes the safest node that has \
         room. To end the wait now, {}. The events of the pod show the wait too",
        uncordon.unwrap_or_default(),
        that_has(pod),
        wait.how_to_end(pod, view),
    );
    let steps = vec![Step::wait(text).with([describe("pod", &pod.key)])];
    Some(SuggestedChange::new(&plugin, cause, steps, 1))
}

/// Returns the advice to wait until the preempted `victims` have left `node`.
pub(super) fn of_victims(
    view: &View<'_>,
    pod: &PodInfo,
    node: NodeIndex,
    victims: &[Arc<PodInfo>],
) -> SuggestedChange {
    let node = view.nodes().name(node);
    let names = all_of(victims.iter().map(|victim| &victim.key.name), PODS_NAMED_MAX);
    let (pods, have, leave, them) = match victims.len() {
        1 => ("pod", "has", "leaves", "this pod"),
        _ => ("pods", "have", "leave", "these pods"),
    };
    let cause = format!(
        "it needs the room of {pods} {names}, which {have} a lower priority and {leave} node \
         {node} soon"
    );
    let text =
        format!("wait until its scheduler has evicted {them}. If it does not, look at the events");
    let steps = vec![Step::wait(text).with([describe("pod", &pod.key)])];
    SuggestedChange::new(PREEMPTION, cause, steps, 1)
}

/// If Quorate has asked an autoscaler for a node for this pending pod, returns a sentence about
/// that request or its refusal.
pub(super) fn node_request(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<String> {
    if question.node.is_some() {
        return None;
    }
    if let Some(refusal) = pod.template.wait.as_ref().and_then(|wait| wait.refusal.as_ref()) {
        return Some(refusal.describe());
    }
    let member = pod.key.to_string();
    let placeholder = question.objects.pods.iter().find(|other| {
        other.spec.scheduler_name == PLACEHOLDER_SCHEDULER
            && other.metadata.annotations.get(MEMBER).is_some_and(|name| **name == *member)
    })?;
    let meta = &placeholder.metadata;
    Some(format!("The pod {}/{} asks an autoscaler for a node", meta.namespace, meta.name))
}
