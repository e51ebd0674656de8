//! Explains a running pod whose resize waits for room on its node.

use super::{ExplainQuestion, room};
use crate::snapshot::PodInfo;

/// Says that the kubelet has deferred the resize, and how to make room. Quorate does not preempt
/// for a resize, so nothing else ends this wait.
pub(super) fn deferred(question: &ExplainQuestion<'_>, pod: &PodInfo) -> Option<String> {
    let condition = question.pod.condition("PodResizePending")?;
    if condition.status != "True" || condition.reason != "Deferred" {
        return None;
    }
    let node = question.node?;
    let index = question.view.nodes().find(node)?;
    let other = match room::movable_from(question, pod, index, &question.replay()) {
        Some(other) => format!("pod {other}"),
        None => "other pods".to_owned(),
    };
    Some(format!(
        "the resize of {} is deferred, because node {node} lacks room. Quorate evicts no pod for a \
         resize, so move {other} to another node, or undo the resize",
        pod.key
    ))
}
