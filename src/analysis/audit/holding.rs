//! Keeps new pods off some nodes while members move.

use crate::groups::PresetRemedy;
use crate::model::Str;

/// The taint that keeps new pods off nodes where a cordon would do more.
const CLOSED: &str = "quorate.dev/closed:NoSchedule";

/// What a user does before the first member moves, and after the last one.
#[derive(Debug)]
pub struct Hold {
    pub start: HoldStep,
    pub end: HoldStep,
}

#[derive(Debug)]
pub struct HoldStep {
    pub text: String,
    pub command: String,
}

impl Hold {
    /// Some operators move primaries off cordoned nodes. They also replace other members for it,
    /// which stay pending if all nodes that their volumes can reach are cordoned.
    pub(super) fn of(fields: &PresetRemedy, nodes: &[Str]) -> Self {
        let nodes = &nodes.iter().map(|node| &**node).collect::<Vec<_>>().join(" ");
        let reacts = fields.budget.as_ref().is_some_and(|budget| budget.moves_primary);
        let step = |text: String, command: String| HoldStep { text, command };
        match reacts {
            true => Self {
                start: step(
                    format!(
                        "taint {nodes} (from cordoned nodes, the operator would move primaries)"
                    ),
                    format!("kubectl taint nodes {nodes} {CLOSED}"),
                ),
                end: step(
                    "remove the taint".to_owned(),
                    format!("kubectl taint nodes {nodes} {CLOSED}-"),
                ),
            },
            false => Self {
                start: step(
                    format!(
                        "cordon {nodes} (other pods that restart in the meantime may have to wait)"
                    ),
                    format!("kubectl cordon {nodes}"),
                ),
                end: step("uncordon the nodes".to_owned(), format!("kubectl uncordon {nodes}")),
            },
        }
    }
}
