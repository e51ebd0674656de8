//! The steps and commands that much advice has in common.

use std::fmt::Display;

use serde_json::json;

use super::{Action, Closing, Command, Step, url_segment};
use crate::model::{NO_SCHEDULE, PodKey, Str};

/// How long a command waits. A member may have to copy its data in this time.
pub(crate) const WAIT_MAX: &str = "60m";

/// How long a command waits for what should be true already.
const CHECK_MAX: &str = "15s";

impl Step {
    pub(crate) fn manual(text: impl Into<String>) -> Self {
        Self::new(Action::Manual { hints: Vec::new() }, text)
    }

    pub(crate) fn inspect(text: impl Into<String>, command: Command) -> Self {
        Self::new(Action::Inspect, text).with([command])
    }

    /// Creates or changes an object without restarting a pod.
    pub(crate) fn patch(text: impl Into<String>, command: Command) -> Self {
        Self::new(Action::Patch { restarts: Vec::new(), spec: None }, text).with([command])
    }

    /// Waits for something other than a pod that an earlier step has evicted.
    pub(crate) fn wait(text: impl Into<String>) -> Self {
        Self::new(Action::Wait { ready: Vec::new() }, text)
    }

    /// Evicts a pod, and waits until it has left its node `from`, if it has one.
    pub(crate) fn evict(
        pod: &PodKey,
        uid: Option<&str>,
        from: Option<&str>,
        to: Option<Str>,
    ) -> Self {
        let action = Action::Evict { namespace: pod.namespace.clone(), pod: pod.name.clone(), to };
        Self { starts_with_eviction: true, ..Self::new(action, format!("evict pod {}", pod.name)) }
            .with([Command::evict(pod, uid)])
            .with(from.map(|node| Command::wait_until_gone(pod, node)))
    }

    /// The steps that cordon nodes and uncordon them.
    pub(crate) fn cordon(nodes: &[Str]) -> [Self; 2] {
        let names = nodes.join(" ");
        Self::closing(
            Closing::Cordon,
            nodes,
            (format!("cordon {names}"), Command::kubectl("cordon").operands(nodes)),
            (format!("uncordon {names}"), Command::kubectl("uncordon").operands(nodes)),
        )
    }

    /// The steps that give nodes a taint with this key, and remove it.
    pub(crate) fn taint(nodes: &[Str], key: &Str) -> [Self; 2] {
        let command = Command::kubectl("taint nodes").operands(nodes);
        let taint = format!("{key}:{NO_SCHEDULE}");
        Self::closing(
            Closing::Taint(key.clone()),
            nodes,
            (format!("taint {}", nodes.join(" ")), command.clone().operand(&taint)),
            ("remove the taint".to_owned(), command.operand(format_args!("{taint}-"))),
        )
    }

    fn closing(
        closing: Closing,
        nodes: &[Str],
        close: (String, Command),
        open: (String, Command),
    ) -> [Self; 2] {
        let undo = Some(open.1.clone());
        let step = |(text, command): (String, Command), remove: bool| {
            Self::new(
                Action::Taint { nodes: nodes.to_vec(), remove, closing: closing.clone() },
                text,
            )
            .with([command])
        };
        [Self { undo, ..step(close, false) }, step(open, true)]
    }
}

impl Command {
    /// Asks the Eviction API, for which kubectl has no subcommand. Fails if a budget refuses, or
    /// if the pod has another uid. Only that of a successor is not known.
    pub(crate) fn evict(pod: &PodKey, uid: Option<&str>) -> Self {
        Self::eviction(pod, uid, "")
    }

    /// Fails if a budget would refuse the eviction, and changes nothing.
    pub(crate) fn try_eviction(pod: &PodKey) -> Self {
        Self::eviction(pod, None, "?dryRun=All")
    }

    fn eviction(pod: &PodKey, uid: Option<&str>, query: &str) -> Self {
        let [namespace, name] = [&pod.namespace, &pod.name].map(|text| url_segment(text));
        let path = format!("/api/v1/namespaces/{namespace}/pods/{name}/eviction{query}");
        let mut body =
            json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}});
        if let Some(uid) = uid {
            body["deleteOptions"] = json!({"preconditions": {"uid": uid}});
        }
        Self::kubectl("create").flag("--raw", path).flag("-f", "-").stdin(body)
    }

    /// Waits for `create`, `condition=Ready` or another condition of `kubectl wait`.
    pub(crate) fn wait_for(pod: &PodKey, condition: &str) -> Self {
        Self::kubectl("wait")
            .namespace(&pod.namespace)
            .object("pod", &pod.name)
            .flag("--for", condition)
            .flag("--timeout", WAIT_MAX)
    }

    /// `kubectl wait` with a pod, for one of the guards of [`Self::expect`].
    pub(crate) fn about_pod(pod: &PodKey) -> Self {
        Self::kubectl("wait").namespace(&pod.namespace).object("pod", &pod.name)
    }

    /// Fails unless a condition of `kubectl wait` holds, now or in a moment.
    pub(crate) fn check(object: &PodKey, kind: &str, condition: &str) -> Self {
        Self::kubectl("wait")
            .namespace(&object.namespace)
            .object(kind, &object.name)
            .flag("--for", condition)
            .flag("--timeout", CHECK_MAX)
    }

    /// Fails unless all these pods are ready, and none is being deleted. kubectl looks at one after
    /// the other, so after a long wait the first could be down again.
    pub(crate) fn are_ready(
        namespace: &str,
        pods: impl IntoIterator<Item = impl Display>,
    ) -> [Self; 2] {
        let pods = pods.into_iter().map(|name| format!("pod/{name}"));
        let wait = Self::kubectl("wait").namespace(namespace).operands(pods);

        // A pod can stay ready while it shuts down. kubectl cannot wait for a field to be absent,
        // but it fails if a path matches two fields.
        let stay = format!("jsonpath={{.metadata['namespace','deletionTimestamp']}}={namespace}");
        ["condition=Ready", &stay]
            .map(|condition| wait.clone().flag("--for", condition).flag("--timeout", CHECK_MAX))
    }

    /// Fails if a pod of this name keeps waiting for a node.
    pub(crate) fn is_not_pending(pod: &PodKey) -> Self {
        Self::kubectl("wait")
            .namespace(&pod.namespace)
            .operand("pod")
            .flag("--field-selector", format!("metadata.name={},spec.nodeName=", pod.name))
            .flag("--for", "delete")
            .flag("--timeout", CHECK_MAX)
    }

    /// Selects by node, because a successor with the same name may exist already. kubectl first
    /// lists the pod, and then watches its name. If the successor comes in between, kubectl waits
    /// for that one in vain, so a short wait is followed by a new list.
    pub(crate) fn wait_until_gone(pod: &PodKey, node: &str) -> Self {
        let wait = Self::kubectl("wait")
            .namespace(&pod.namespace)
            .operand("pod")
            .flag("--field-selector", format!("metadata.name={},spec.nodeName={node}", pod.name))
            .flag("--for", "delete");
        wait.clone().flag("--timeout", CHECK_MAX).or_else(wait.flag("--timeout", WAIT_MAX))
    }
}
