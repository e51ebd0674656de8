//! Steps and commands that the advice of several plugins shares.

use std::collections::BTreeSet;

use crate::model::{PodKey, Str};
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::steps::{Action, Command, Step, command_lines};

/// The commands before the first manual step, as one line that stops at the first failure.
pub(crate) fn command_line(steps: &[Step]) -> Option<String> {
    let steps = steps.split(Step::is_manual).next()?;
    let line = command_lines(steps, Command::to_string).join(" ");
    (!line.is_empty()).then_some(line)
}

/// Moves a pod that is in the way. Only a person may give up a pod that nothing creates again.
pub(crate) fn clear_away(view: &View<'_>, pod: &PodInfo, node: NodeIndex) -> Vec<Step> {
    if pod.template.owner.is_some() || !view.memberships(pod).is_empty() {
        return move_off(view, pod, node);
    }

    let text = format!("evict pod {} if you can do without it: it has no controller", pod.key.name);
    let hints = vec![Command::evict(&pod.key, pod.stored_uid())];
    vec![Step::new(Action::Manual { hints }, text)]
}

/// Evicts a pod, and keeps its successor off the node. A member leaves only if the other members
/// are still ready when the commands run.
pub(crate) fn move_off(view: &View<'_>, pod: &PodInfo, node: NodeIndex) -> Vec<Step> {
    let node = view.nodes().info(node);
    let mut evict = Step::evict(&pod.key, pod.stored_uid(), Some(&node.name), None);
    let mut members = BTreeSet::new();
    for membership in view.memberships(pod) {
        members
            .extend(view.group(&membership.key).voters().map(|other| other.pod.key.name.clone()));
    }
    if !members.is_empty() {
        evict.commands.splice(..0, Command::are_ready(&pod.key.namespace, members));
    }
    if node.is_cordoned() {
        return vec![evict];
    }

    let [cordon, uncordon] = Step::cordon(std::slice::from_ref(&node.name));
    vec![cordon, evict, uncordon]
}

pub(crate) fn describe_node(node: &Str) -> Command {
    Command::kubectl("describe node").operand(node)
}

pub(crate) fn describe(kind: &str, key: &PodKey) -> Command {
    Command::kubectl("describe").namespace(&key.namespace).object(kind, &key.name)
}
