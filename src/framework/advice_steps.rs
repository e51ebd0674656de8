//! Steps and commands that the advice of several plugins shares.

use crate::model::{PodKey, Str};
use crate::snapshot::{NodeIndex, NodeInfo, PodInfo, View};
use crate::steps::{Action, Command, Step, lines};

/// The commands before the first manual step, as one line that stops at the first failure.
pub(crate) fn command_line(steps: &[Step]) -> Option<String> {
    let steps = steps.split(Step::is_manual).next()?;
    let undo: Vec<String> =
        steps.iter().flat_map(|step| &step.undo).map(Command::to_string).collect();

    let mut line = lines(steps).join(" && ");
    if !undo.is_empty() {
        line += &format!(" || {{ {}; false; }}", undo.join("; "));
    }
    (!line.is_empty()).then_some(line)
}

/// Moves a pod that is in the way. Only a person may give up a pod that nothing creates again.
pub(crate) fn clear_away(view: &View<'_>, pod: &PodInfo, node: NodeIndex) -> Vec<Step> {
    if pod.template.owner.is_some() || !view.memberships(pod).is_empty() {
        return move_off(&pod.key, view.nodes().info(node));
    }

    let text = format!("evict pod {} if you can do without it: it has no controller", pod.key.name);
    vec![Step::new(Action::Manual { hints: vec![Command::evict(&pod.key)] }, text)]
}

/// Evicts a pod, and keeps its successor off the node.
pub(crate) fn move_off(pod: &PodKey, node: &NodeInfo) -> Vec<Step> {
    let evict = Step::evict(pod, Some(&node.name), None);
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
