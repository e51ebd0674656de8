//! The commands that tell a database, or its operator, to change its members or their roles.

use serde_json::json;

use crate::groups::{Client, IS_NOT_PAUSED, PATRONI, PATRONI_SHELL};
use crate::model::PodKey;
use crate::placement::GroupStanding;
use crate::snapshot::{PodInfo, View};
use crate::steps::Command;

/// The note for people who run a command from [`in_pod`] by hand.
pub(super) const CREDENTIALS: &str = "By hand, you may have to add the port, TLS and credentials";

/// Returns a `kubectl exec` command that runs a database's client in one of its pods.
pub(super) fn in_pod(pod: &PodInfo, client: &Client, words: Vec<String>) -> Command {
    Command::kubectl("exec")
        .namespace(&pod.key.namespace)
        .object("pod", &pod.key.name)
        .flag("--container", pod.main_container())
        .args(["--", client.program])
        .args(words)
        .through_script(client.script(), client.needs_script)
}

/// Returns a command that fails if Patroni is paused. Returns None if the pod does not run Patroni.
pub(super) fn is_not_paused(
    view: &View<'_>,
    group: &GroupStanding<'_>,
    pod: &PodInfo,
) -> Option<Command> {
    let questions = view.snapshot().groups().questions(&group.key, pod);
    let is_patroni = questions.iter().any(|(question, _)| question.name == PATRONI.name);
    is_patroni.then(|| in_pod(pod, &PATRONI_SHELL, vec!["-c".into(), IS_NOT_PAUSED.into()]))
}

/// Returns the command that asks CloudNativePG for a switchover from the pod `old` to `new`. The
/// command fails if the operator is busy with the cluster, or if `old` is no longer the primary.
pub(super) fn promote_instance(cluster: &PodKey, old: &str, new: &str) -> Command {
    let on =
        |op, field, value| json!({"op": op, "path": format!("/status/{field}"), "value": value});
    let reason = format!("Switching over to {new}");
    let patch = json!([
        on("test", "phase", "Cluster in healthy state"),
        on("test", "currentPrimary", old),
        on("test", "targetPrimary", old),
        on("add", "targetPrimary", new),
        on("add", "phase", "Switchover in progress"),
        on("add", "phaseReason", &reason),
    ]);
    Command::kubectl("patch")
        .namespace(&cluster.namespace)
        .resource("postgresql.cnpg.io", "Cluster", &cluster.name)
        .flag("--subresource", "status")
        .flag("--type", "json")
        .flag("--patch", patch)
}
