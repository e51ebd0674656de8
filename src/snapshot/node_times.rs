//! The timestamps of a node: when it was created, became unready, and got its taints.
//!
//! They are not in `NodeInfo`, because each change of that wakes pending pods.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::Timestamp;

use super::{NodeInfo, Snapshot};
use crate::api;
use crate::model::{Str, later};

/// How long a new node may take to become usable: `--max-node-provision-time` of Cluster
/// Autoscaler.
pub(crate) const NODE_START_MAX: Duration = Duration::from_secs(15 * 60);

/// A kubelet is assumed to send its first report within this time after its Node is created, even
/// if its clock is off. A node that becomes unready later than that has failed.
const REPORTS_WITHIN: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct NodeTimes {
    pub created: Option<Timestamp>,
    /// When the condition Ready became False or Unknown.
    pub unready: Option<Timestamp>,
    /// When taints were added, by key.
    pub taints: BTreeMap<Str, Timestamp>,
}

static UNKNOWN: NodeTimes = NodeTimes { created: None, unready: None, taints: BTreeMap::new() };

impl NodeTimes {
    pub(super) fn of(node: &api::Node) -> Self {
        let mut conditions = node.status.conditions.iter();
        let unready = conditions.find(|state| state.type_ == "Ready" && state.status != "True");
        Self {
            created: node.metadata.creation_timestamp,
            unready: unready.and_then(|condition| condition.last_transition_time),
            taints: node.spec.taint_times.clone(),
        }
    }
}

impl Snapshot {
    pub(crate) fn times_of(&self, node: &str) -> &NodeTimes {
        self.node_times.get(node).unwrap_or(&UNKNOWN)
    }

    /// Whether a node is younger than [`NODE_START_MAX`], so that its agents may still be starting.
    pub(crate) fn is_new_node(&self, node: &str) -> bool {
        self.times_of(node).created.is_some_and(|time| self.time < later(time, NODE_START_MAX))
    }

    /// Whether a node is new and shows no sign of a failure: it is not unreachable, and is either
    /// ready or has been unready since its creation. If such a node is not ready, it is still
    /// starting.
    pub(crate) fn is_booting(&self, node: &NodeInfo) -> bool {
        let NodeTimes { created, unready, .. } = self.times_of(&node.name);
        self.is_new_node(&node.name)
            && *unready <= created.map(|time| later(time, REPORTS_WITHIN))
            && node.taints.iter().all(|taint| taint.key != "node.kubernetes.io/unreachable")
    }
}
