//! Pods that a controller does not create: the API server rejects them, or it is not their turn.

use serde_json::{Map, Value, json};

use super::edit::{edited, exists, siblings, stateful_set};
use super::{ExplainQuestion, SuggestedChange};
use crate::api::{Event, Object, Pod};
use crate::framework::describe;
use crate::groups::predecessors;
use crate::model::{PodKey, Quantity};
use crate::snapshot::PodInfo;
use crate::steps::{Command, Step};

/// The reason of the event that a controller sends if it cannot create a pod. Reports also use it
/// as the name of this obstacle.
pub(super) const FAILED_CREATE: &str = "FailedCreate";
/// The name that reports use for the obstacle that a StatefulSet waits for a lower ordinal.
pub(super) const IN_ORDER: &str = "podManagementPolicy";
/// The phrases that precede the API server's error in a controller's event message.
const INTRODUCTIONS: &[&str] = &["failed error: ", "Error creating: "];
/// The value to suggest for a new PriorityClass. Pods without a class have 0, and system pods 2
/// billion.
const PRIORITY: i32 = 1_000_000;

/// Returns the API server's error from the newest `FailedCreate` event of the pod's controller, or
/// None if there is no such event.
pub(crate) fn refusal<'a>(events: &'a [Event], pod: &Pod) -> Option<&'a str> {
    let owner = pod.metadata.controller()?;
    let is_about = |event: &&Event| {
        let object = &event.involved_object;
        *event.reason == *FAILED_CREATE
            && object.namespace == pod.metadata.namespace
            && object.kind == owner.kind
            && object.name == owner.name
    };
    // Take the newest event. An event's name ends with the time of its first occurrence.
    let event = events.iter().filter(is_about).max_by_key(|event| &event.metadata.name)?;
    let answers = INTRODUCTIONS.iter().filter_map(|text| event.message.split_once(text));
    Some(answers.map(|(_, answer)| answer).next().unwrap_or(&event.message))
}

/// For a pod that the API server has refused to create, returns the advice for that refusal.
/// Returns None for other pods. `nodes` is the number of nodes on which the pod fits.
pub(super) fn change(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: usize,
) -> Option<SuggestedChange> {
    // While the controller waits for an earlier pod, its last refusal is out of date.
    let is_tried = !exists(pod) && awaited(question, pod).is_none();
    if !is_tried {
        return None;
    }
    let answer = refusal(&question.objects.events, question.pod)?;
    let problem = answer.split_once(" is forbidden: ").map_or(answer, |(_, problem)| problem);
    let (cause, steps) = quota(problem, pod, still_to_create(question))
        .or_else(|| priority_class(problem))
        .or_else(|| service_account(problem, pod))
        .map(|(cause, change, command)| (cause, vec![Step::patch(change, command)]))
        .unwrap_or_else(|| {
            let cause = format!("the API server rejects it: {}", problem.trim_end_matches('.'));
            (cause, edited(question, pod, "change the template of the pod".to_owned(), None).1)
        });
    Some(SuggestedChange::new(FAILED_CREATE, cause, steps, nodes))
}

/// Explains why a StatefulSet that has other pods has not created this one.
pub(super) fn held_back(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    nodes: usize,
) -> Option<SuggestedChange> {
    if exists(pod) || stateful_set(question).is_none() {
        return None;
    }
    let set = &pod.template.owner.as_ref()?.name;
    siblings(question).next()?;
    let Some(first) = awaited(question, pod) else {
        let cause = format!("it does not exist: StatefulSet {set} has not created it yet");
        let set = PodKey::new(pod.key.namespace.clone(), set.clone());
        let step =
            Step::inspect("look at the events of the StatefulSet", describe("statefulset", &set));
        return Some(SuggestedChange::new("StatefulSet", cause, vec![step], nodes));
    };
    let has_node = !first.spec.node_name.is_empty();
    let first = first.key();

    let name = &first.name;
    let cause = format!(
        "it does not exist yet: with podManagementPolicy OrderedReady, StatefulSet {set} creates \
         it only when {name} is ready"
    );
    let text = match has_node {
        true => format!(
            "find out why {name} is not ready. If it waits for a quorum of the later pods, this \
             never ends: the StatefulSet then has to be created again with podManagementPolicy \
             Parallel"
        ),
        false => format!("find out why {name} has no node"),
    };
    let steps = vec![Step::inspect(text, describe("pod", &first))];
    Some(SuggestedChange::new(IN_ORDER, cause, steps, nodes))
}

/// Whether the pod does not exist, because an earlier one is not ready.
pub(super) fn awaits_turn(question: &ExplainQuestion<'_>, pod: &PodInfo) -> bool {
    !exists(pod) && awaited(question, pod).is_some()
}

/// If the StatefulSet starts its pods in order, returns the pod that it waits for before it creates
/// `pod`: among the earlier pods that are not ready, the one with the lowest ordinal.
pub(super) fn awaited<'a>(question: &ExplainQuestion<'a>, pod: &PodInfo) -> Option<&'a Pod> {
    stateful_set(question)?;
    let unready: Vec<&Pod> = siblings(question).filter(|other| !other.is_ready()).collect();
    let lower =
        predecessors(&pod.key, |set| question.view.snapshot().groups().starts_in_order(set));
    lower
        .filter_map(|key| unready.iter().find(|other| other.metadata.name == key.name))
        .last()
        .copied()
}

/// The number of other pods that the same controller has yet to create, or to replace in an update.
fn still_to_create(question: &ExplainQuestion<'_>) -> usize {
    let own = &question.pod.metadata;
    let outdated = question.objects.pods.iter().filter(|other| {
        other.metadata.namespace == own.namespace
            && other.metadata.controller().map(|it| &it.name) == own.controller().map(|it| &it.name)
            && other.metadata.name != own.name
            && (question.view.snapshot().is_outdated(other) || !exists(&PodInfo::of_object(other)))
    });
    outdated.count()
}

/// The cause of a refusal, the text of the advice, and the command that carries it out.
type Found = (String, String, Command);

/// Parses an error like `exceeded quota: NAME, requested: cpu=1,memory=2Gi, used: …, limited: …`,
/// and advises a higher quota. It leaves room for `others` more pods, which the controller
/// will create next.
fn quota(problem: &str, pod: &PodInfo, others: usize) -> Option<Found> {
    let (name, amounts) = problem.strip_prefix("exceeded quota: ")?.split_once(", requested: ")?;
    let (requested, amounts) = amounts.split_once(", used: ")?;
    let (used, limited) = amounts.split_once(", limited: ")?;
    let pairs = |text: &'_ str| -> Vec<(String, String)> {
        let pairs = text.split(',').filter_map(|pair| pair.split_once('='));
        pairs.map(|(name, amount)| (name.to_owned(), amount.to_owned())).collect()
    };
    let used = pairs(used);
    let needed = pairs(requested).into_iter().filter_map(|(name, amount)| {
        let used = &used.iter().find(|(other, _)| *other == name)?.1;
        let [amount, used] = [Quantity::parse(&amount).ok()?, Quantity::parse(used).ok()?];
        let sum = (0..=others).fold(used, |sum, _| amount.add(&sum));
        Some((name, Value::from(sum.canonical())))
    });
    let needed: Map<String, Value> = needed.collect();
    let resources: Vec<String> = needed.iter().map(|(name, sum)| format!("{name}={sum}")).collect();
    let patch = json!({"spec": {"hard": needed}});
    let namespace = &pod.key.namespace;
    Some((
        format!(
            "ResourceQuota {name} allows only {} in namespace {namespace}",
            limited.replace(',', " and ")
        ),
        format!("raise the quota to {}", resources.join(" and ").replace('"', "")),
        Command::kubectl("patch")
            .namespace(namespace)
            .object("resourcequota", name)
            .flag("--type", "merge")
            .flag("--patch", patch),
    ))
}

fn priority_class(problem: &str) -> Option<Found> {
    let name = problem.strip_prefix("no PriorityClass with name ")?.strip_suffix(" was found")?;
    Some((
        format!("its PriorityClass {name} does not exist"),
        "create the class (pods with a higher value can evict others)".to_owned(),
        Command::kubectl("create priorityclass").operand(name).flag("--value", PRIORITY),
    ))
}

/// Parses an error like `error looking up service account NAMESPACE/NAME: …`, and advises creating
/// that ServiceAccount.
fn service_account(problem: &str, pod: &PodInfo) -> Option<Found> {
    let (account, _) =
        problem.strip_prefix("error looking up service account ")?.split_once(": ")?;
    let (_, name) = account.split_once('/')?;
    let PodKey { namespace, .. } = &pod.key;
    Some((
        format!("its ServiceAccount {name} does not exist"),
        "create it".to_owned(),
        Command::kubectl("create serviceaccount").namespace(namespace).operand(name),
    ))
}
