//! Pods that have a node but do not work.

use std::collections::BTreeSet;

use super::located::located;
use super::missing_pods::describe_asker;
use super::primary_first::{LOSS, STALE};
use super::stopped::GonePeers;
use super::{ExplainQuestion, PrimaryFirst, SuggestedChange, host_path, rollback, updates};
use crate::analysis::controllers::{overdue_deletion, remedy_for_deletion};
use crate::api::{Object, Pod};
use crate::framework::{describe, describe_node};
use crate::model::{Str, all_of};
use crate::placement::{DownReason, Health};
use crate::plugins::absence::{OUT_OF_SERVICE, down_zone};
use crate::snapshot::{PodInfo, View};
use crate::steps::{Action, Command, Label, Step};

/// The plugin name under which reports show this advice, although no plugin gives it.
const HEALTH: &str = "Health";
const ATTACHMENT: &str = "VolumeAttachment";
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

/// Explains a pod that cannot start because its volume is still attached to a failed or deleted
/// node.
fn lost_attachment(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<SuggestedChange> {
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
        let step = give_up(node, "its volumes are detached at once");
        let change = SuggestedChange::new(ATTACHMENT, cause + " is not ready", vec![step], 0);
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
    for other in there.filter(|other| other.uid != pod.uid) {
        let Some(down) = PrimaryFirst::of_pod(&replay, other) else { continue };
        if down.has_replica(other) {
            replicas.insert(format!("{} before {}", other.key, down.primary()));
            if !down.has_member(pod) {
                databases.insert(down.database);
            }
        }
    }

    if replicas.is_empty() {
        return change;
    }
    let risk = format!("this can start {}. {STALE}, {LOSS}", all_of(replicas, usize::MAX));
    let SuggestedChange { plugin, cause, steps, .. } = change;
    let steps = Vec::from_iter(steps.into_iter().map(|step| step.adding(Label::Risk, [&risk])));
    if databases.is_empty() {
        return SuggestedChange::new(&plugin, cause, steps, 0);
    }
    let databases = all_of(databases, usize::MAX);
    let cause = format!("{cause}. A stale replica of {databases} is on that node too");
    let first = format!("if you can, first bring back the primary of {databases}");
    SuggestedChange::new(&plugin, cause, steps, 0).second_to(first)
}

fn on_dead_node(question: &ExplainQuestion<'_>, pod: &PodInfo, node: &Str) -> SuggestedChange {
    let view = question.view;
    let key = question.topology.zone_key();
    let zone = view.nodes().find(node).and_then(|node| down_zone(view, key, node));
    let zone = zone.map_or_else(String::new, |zone| format!(" (zone {zone} is down)"));
    let is_tied = is_tied(view, pod);
    let has_host_path = host_path::home(question, pod).is_some();
    let tie = if is_tied || has_host_path { ", and no other node reaches the data" } else { "" };
    let cause = format!("node {node} is not ready{zone}{tie}");

    let wait = Step::wait(format!("wait, or bring node {node} back")).with([describe_node(node)]);
    let shows_primary =
        || PrimaryFirst::of_pod(&question.replay(), pod).is_some_and(|it| it.rests_on_pods);
    let steps = if is_tied && shows_primary() {
        let risk = format!(
            "do not taint or delete node {node} before another node reaches the volume. No new pod \
             could start, and only the label of this pod shows that it is the primary"
        );
        vec![wait.adding(Label::Risk, [risk])]
    } else if is_tied {
        let effect =
            "its pods are removed. A new pod stays pending until a node reaches its volume";
        vec![wait, give_up(node, effect)]
    } else if has_host_path {
        vec![wait]
    } else {
        let effect = "its pods are created again, and its volumes are detached at once";
        vec![wait, give_up(node, effect)]
    };
    naming_stale_replicas(question, pod, node, SuggestedChange::new(HEALTH, cause, steps, 0))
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
