//! A pod that names a scheduler that does not run.

use std::collections::BTreeSet;

use serde_json::json;
use strsim::normalized_damerau_levenshtein as similarity;

use super::delays::{last_refusal, phase};
use super::edit::{edited, stateful_set};
use super::{ExplainQuestion, SuggestedChange, holds};
use crate::analysis::unserved::is_unserved;
use crate::api::{DEFAULT_SCHEDULER, is_default_scheduler};
use crate::config::SCHEDULER_NAME;
use crate::framework::{EXTENDERS, describe, extender_resource};
use crate::groups::admission::NAMESPACE_LABEL;
use crate::snapshot::PodInfo;
use crate::steps::{Action, Command, Step};

/// The field's name, which reports also show as the plugin name for this advice.
pub(super) const FIELD: &str = "schedulerName";
/// How similar, from 0 to 1, a name must be to a known one to count as a misspelling of it.
const SIMILARITY_MIN: f64 = 0.7;

/// Returns the advice for a pending pod whose `schedulerName` seems to name no running scheduler.
/// The list is empty for other pods. `nodes` is the number of nodes on which the pod fits.
pub(super) fn absent(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: usize,
) -> Vec<SuggestedChange> {
    let is_pending = !question.pod.metadata.uid.is_empty() && question.node.is_none();
    if !is_pending || !is_unserved(question.view, pod) || phase(question, pod).is_some() {
        return Vec::new();
    }

    let name = &*pod.template.scheduler_name;
    let cause = format!("its schedulerName is {name}, and no such scheduler seems to run");
    let change = |steps| SuggestedChange::new(FIELD, cause.clone(), steps, nodes);
    let switch = |scheduler: &str| {
        let text = format!("set schedulerName to {scheduler}");
        let (text, steps) = edited(question, pod, text, Some(&json!({FIELD: scheduler})));
        change(steps).titled(text)
    };

    if name == SCHEDULER_NAME {
        let text = "start the scheduler quorate in the cluster, or check its installation";
        let start = change(vec![Step::inspect(text, Command::quorate("check"))]);
        let without = opt_out(question, pod).or_else(|| stand_in(question, pod));
        let without = without.map(|steps| [holds::deletions(question, pod), steps].concat());
        return [start].into_iter().chain(without.map(change)).collect();
    }

    let used = question.view.snapshot().pods().map(|(pod, _)| &*pod.template.scheduler_name);
    let known: BTreeSet<&str> = used.chain([SCHEDULER_NAME, DEFAULT_SCHEDULER]).collect();
    match most_similar(name, known).filter(|meant| *meant != name) {
        Some(meant) => vec![switch(meant)],
        None => vec![switch(DEFAULT_SCHEDULER).second_to(format!("start {name}"))],
    }
}

/// Returns the name among `names` that `typed` is most likely a misspelling of, if any is similar.
pub(super) fn most_similar<'a>(
    typed: &str,
    names: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    names
        .into_iter()
        .map(|name| (similarity(typed, name), name))
        .filter(|(score, _)| *score >= SIMILARITY_MIN)
        .max_by(|(a, _), (b, _)| a.total_cmp(b))
        .map(|(_, name)| name)
}

/// Returns the steps that hand the pod to kube-scheduler if an admission policy, and not its
/// template, has assigned it to Quorate. They remove the namespace's label, so no member restarts.
fn opt_out(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<Vec<Step>> {
    let (label, enabled) = NAMESPACE_LABEL;
    let namespace = &pod.key.namespace;
    let labels = question.view.namespace_labels(namespace);
    let is_labelled = labels.get(label).is_some_and(|value| &**value == enabled);
    let template = stateful_set(question).and_then(|spec| spec.template.as_ref());
    let is_admitted =
        template.map_or(is_labelled, |pod| &*pod.spec.scheduler_name != SCHEDULER_NAME);
    if !is_admitted || pod.template.owner.is_none() {
        return None;
    }

    let text = format!("let kube-scheduler place the new pods of namespace {namespace}");
    let remove =
        Command::kubectl("label namespace").operand(namespace).operand(format!("{label}-"));
    Some(vec![Step::patch(text, remove), Step::evict(&pod.key, pod.stored_uid(), None, None)])
}

/// Returns the steps that hand the pending pods of a StatefulSet to kube-scheduler. They leave the
/// rolling update paused, so that no healthy member restarts.
fn stand_in(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<Vec<Step>> {
    let text = format!("set schedulerName to {DEFAULT_SCHEDULER}");
    let (_, mut steps) = edited(question, pod, text, Some(&json!({FIELD: DEFAULT_SCHEDULER})));
    let last = steps.iter().rposition(|step| matches!(step.action, Action::Evict { .. }))?;

    if !steps.split_off(last + 1).is_empty() {
        let later = "when Quorate runs and all pods are ready, restore schedulerName and \
                     updateStrategy";
        steps.push(Step::manual(later));
    }
    Some(steps)
}

/// For a pod of kube-scheduler with resource claims, says that the cause is not known. Quorate's
/// filters refuse such a pod, but kube-scheduler may not.
pub(super) fn devices(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    let spec = &question.pod.spec;
    (is_default_scheduler(&spec.scheduler_name) && !spec.resource_claims.is_empty()).then(|| {
        let cause = "it claims devices, and it is not known which nodes have them".to_owned();
        let step = Step::inspect("read what its scheduler says", describe("pod", &pod.key));
        SuggestedChange::new("DynamicResources", cause, vec![step], 0)
    })
}

/// For a pending pod that depends on a scheduler extender, repeats what Quorate has reported about
/// it. Returns None if there is no such report, or if the filters alone explain why the pod is
/// pending.
pub(super) fn extender(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: usize,
) -> Option<SuggestedChange> {
    let view = question.view;
    let matters = question.node.is_none()
        && view.snapshot().extenders.have_a_say(pod)
        && (nodes > 0 || extender_resource(view, pod).is_some());
    let message = matters.then(|| last_refusal(question, pod))??;
    let cause = format!(
        "its next node is not known, because it depends on an extender. Quorate reports: {}",
        message.trim_end_matches('.')
    );
    let text = "read the events of the pod, and the log of the extender";
    let step = Step::inspect(text, describe("pod", &pod.key));
    Some(SuggestedChange::new(EXTENDERS, cause, vec![step], nodes))
}
