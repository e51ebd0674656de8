//! Whether a member of a database works now.

use std::fmt;

use serde::Serialize;

use crate::planted::{Bug, planted};
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The health of a pod that has a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    Ready,
    /// The pod is of a manifest or of a simulation without kubelets. It counts as up, but a step
    /// that deletes data must not rely on it. A real pod without a report is Pending, and down.
    Unreported,
    Down(DownReason),
}

/// Why a pod that has a node is down.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub enum DownReason {
    NodeNotReady,
    Terminating,
    NotReady,
    /// The pod looks healthy, but its node was deleted or is not in the dump.
    NodeMissing,
}

impl Health {
    pub(crate) fn of(view: &View<'_>, pod: &PodInfo, node: NodeIndex) -> Self {
        let nodes = view.nodes();
        if nodes.info(node).is_not_ready() {
            Self::Down(DownReason::NodeNotReady)
        } else if pod.terminating {
            Self::Down(DownReason::Terminating)
        } else if pod.unready || (pod.starting && !pod.ready && !planted(Bug::TrustStartingMember))
        {
            Self::Down(DownReason::NotReady)
        } else if !nodes.present().contains(node) {
            Self::Down(DownReason::NodeMissing)
        } else if pod.ready {
            Self::Ready
        } else {
            Self::Unreported
        }
    }

    pub(crate) fn is_ready(self) -> bool {
        self == Self::Ready
    }

    pub(crate) fn is_down(self) -> bool {
        matches!(self, Self::Down(_))
    }
}

impl fmt::Display for DownReason {
    /// Completes "the pod is …".
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NodeNotReady => "on a node that is not ready",
            Self::Terminating => "being deleted",
            Self::NotReady => "not ready",
            Self::NodeMissing => "on a node that is missing",
        })
    }
}
