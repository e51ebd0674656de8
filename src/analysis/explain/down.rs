//! Pods that have a node but do not work.

use super::failed_node::{lost_attachment, on_dead_node};
use super::missing_pods::describe_asker;
use super::stopped::GonePeers;
use super::suggestion::HEALTH;
use super::{ExplainQuestion, SuggestedChange, host_path, rollback, updates};
use crate::analysis::controllers::{overdue_deletion, remedy_for_deletion};
use crate::api::{Object, Pod};
use crate::framework::describe;
use crate::model::Str;
use crate::placement::{DownReason, Health};
use crate::snapshot::{PodInfo, View};
use crate::steps::{Command, Step};

/// The servers, Vault and OpenBao, that publish their state in labels of their own pods, such as
/// `vault-sealed` and `vault-initialized`.
const SEALING_SERVERS: [&str; 2] = ["vault", "openbao"];

/// Returns why the pod with this uid is down, or None if it works or has no node.
pub(crate) fn down_reason(view: &View<'_>, uid: &str) -> Option<DownReason> {
    let snapshot = view.snapshot();
    match Health::of(view, snapshot.pod(uid)?, snapshot.node_of(uid)?) {
        Health::Down(reason) => Some(reason),
        Health::Ready | Health::Unreported => None,
    }
}

/// Returns the advice for a pod that has a node but is down, the best first.
pub(super) fn changes(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
    reason: DownReason,
) -> Vec<SuggestedChange> {
    let plain = change(question, pod, node, reason);
    if reason != DownReason::NotReady {
        return vec![plain];
    }
    if question.view.snapshot().groups().is_fenced(pod) {
        return vec![fenced(pod)];
    }
    let held = || updates::held_volume(question, pod, node);
    if let Some(held) = lost_attachment(question, pod).or_else(held) {
        return vec![held];
    }
    if pod.starting
        && let Some(missing) = missing_driver(question.view, pod, node)
    {
        return vec![missing, plain];
    }
    if !pod.starting {
        let plain = of_running_pod(question, pod).unwrap_or(plain);
        let later = rollback::after_start(question, pod, &plain.cause);
        return [plain].into_iter().chain(later).collect();
    }
    let first = pod.start_failure.and_then(|_| rollback::change(question, pod, &plain.cause));
    first.into_iter().chain([plain]).collect()
}

fn change(
    question: &ExplainQuestion<'_>,
    pod: &PodInfo,
    node: &Str,
    reason: DownReason,
) -> SuggestedChange {
    let (cause, text) = match reason {
        DownReason::NodeNotReady => return on_dead_node(question, pod, node),
        DownReason::NodeMissing if host_path::home(question, pod).is_some() => (
            format!("its hostPath is on node {node}, which was deleted, or is not in the dump"),
            "bring back that node with its disks",
        ),
        DownReason::NodeMissing => (
            format!("node {node} was deleted, or is not in the dump"),
            "wait until Kubernetes replaces the pod",
        ),
        DownReason::Terminating
            if let Some(cause) = overdue_deletion(question.view, question.pod) =>
        {
            (cause, remedy_for_deletion(question.pod))
        }
        DownReason::Terminating => (
            "a deletion is in progress".to_owned(),
            "wait until it has stopped. If it does not, look at its events and finalizers",
        ),
        DownReason::NotReady => {
            (why_not_ready(question, pod), "look at the events and the state of the containers")
        }
    };
    SuggestedChange::new(HEALTH, cause, vec![Step::inspect(text, describe("pod", &pod.key))], 0)
}

/// Since 1.31, CloudNativePG itself fences a replica whose data has diverged, and keeps it fenced.
fn fenced(pod: &PodInfo) -> SuggestedChange {
    let cause = "the annotation cnpg.io/fencedInstances of its Cluster stops PostgreSQL in it";
    let text = "if status.divergedInstances of the Cluster names it, rebuild it as the manual of \
                CloudNativePG says. Otherwise, ask who has fenced it, and lift the fence";
    let step = match &pod.template.owner {
        Some(owner) => Step::inspect(text, describe_asker(&pod.key.namespace, owner)),
        None => Step::manual(text),
    };
    SuggestedChange::new(HEALTH, cause.to_owned(), vec![step], 0)
}

/// Explains a pod that is not ready although all its containers run: its server is sealed, or its
/// database has no quorum. Returns None if neither is the case, or if a container does not run.
fn of_running_pod(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
    if !all_containers_run(question.pod) {
        return None;
    }
    if let Some(cause) = seal(question.pod) {
        let text = "unseal it. If it has auto-unseal or is new, its log shows what it waits for";
        let log = Command::kubectl("logs").namespace(&pod.key.namespace);
        let step = Step::inspect(text, log.object("pod", &pod.key.name));
        return Some(SuggestedChange::new(HEALTH, cause, vec![step], 0));
    }

    let runs = |peer: &PodInfo| {
        let object = || question.objects.pods.iter().find(|it| it.key() == peer.key);
        peer.unready && object().is_some_and(all_containers_run)
    };
    let GonePeers { names, first } = GonePeers::of(question.view, &question.domains(), pod, runs)?;
    let cause = format!("the database has no quorum without {names}");
    let text = "first bring back the members that are gone";
    let step = Step::inspect(text, Command::quorate("why").operand(first));
    Some(SuggestedChange::new(HEALTH, cause, vec![step], 0))
}

fn all_containers_run(pod: &Pod) -> bool {
    let mut states = pod.status.container_statuses.iter().filter_map(|it| it.state.as_ref());
    pod.status.phase == "Running"
        && pod.waiting_container().is_none()
        && states.all(|state| state.running.is_some())
}

/// Returns a message if the pod's labels say that its Vault or OpenBao server is sealed.
pub(super) fn seal(pod: &Pod) -> Option<String> {
    let has = |key: String, value| pod.metadata.labels.get(&key).is_some_and(|it| *it == value);
    let name = SEALING_SERVERS.into_iter().find(|name| has(format!("{name}-sealed"), "true"))?;
    let is_new = has(format!("{name}-initialized"), "false");
    let more = if is_new { ", and not initialized" } else { "" };
    Some(format!("the server is sealed ({name}-sealed=true){more}"))
}

fn missing_driver(view: &View<'_>, pod: &PodInfo, node: &Str) -> Option<SuggestedChange> {
    let index = view.nodes().find(node)?;
    let mut claims = view.volumes().shown().claims_of(pod).flatten();
    let (claim, driver) =
        claims.find_map(|claim| Some((claim, view.snapshot().missing_driver(claim, index)?)))?;
    let cause = format!(
        "node {node} lacks the CSI driver {driver}, which the volume of claim {} needs",
        claim.key.name
    );
    let text = format!(
        "start the driver on node {node}, or give the pod an affinity for the nodes that have it"
    );
    let drivers = Command::kubectl("describe csinode").operand(node);
    Some(SuggestedChange::new(HEALTH, cause, vec![Step::inspect(text, drivers)], 0))
}

/// Returns a message that says why the pod's containers are not ready. If the pod has no container
/// status yet, the message may quote a kubelet's rejection of a pod with the same name. A rejected
/// pod is replaced at once, so only the event shows the rejection.
fn why_not_ready(question: &ExplainQuestion<'_>, pod: &PodInfo) -> String {
    let has_report = !question.pod.status.container_statuses.is_empty();
    let rejection = question.objects.events.iter().rfind(|event| {
        let object = &event.involved_object;
        event.is_rejection()
            && (&object.namespace, &object.name) == (&pod.key.namespace, &pod.key.name)
    });
    match (question.pod.waiting_container(), rejection) {
        (Some((name, reason)), _) => format!("container {name} waits: {reason}"),
        (None, Some(event)) if !has_report => {
            format!(
                "a kubelet has rejected a pod of this name: {}: {}",
                event.reason, event.message
            )
        }
        (None, _) => "the containers are not ready".to_owned(),
    }
}
