//! Finds nodes that are temporarily unavailable, and advises the user to wait for them.

use super::node_needs::that_has;
use crate::framework::{Advice, Effort, describe_node};
use crate::model::{Str, Taint};
use crate::placement::ZONE;
use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, PodInfo, View};
use crate::steps::Step;

/// The taint that makes Kubernetes delete a node's pods and detach their volumes without waiting
/// for the kubelet.
pub(crate) const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

/// Why a node accepts no pods now. The variants are ordered by how soon they usually end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Absence {
    Starting,
    Down,
    Leaving,
}

/// The absent node that a pod waits for.
pub(crate) struct Outage {
    pub absence: Absence,
    pub node: Str,
    /// The zone of the node, set only if all nodes in that zone are down.
    pub zone: Option<Str>,
}

impl Absence {
    pub(crate) fn of(node: &NodeInfo) -> Option<Self> {
        let has = |is_of_class: fn(&Taint) -> bool| {
            node.taints.iter().any(|taint| taint.repels() && is_of_class(taint))
        };

        if has(Taint::is_leaving) {
            Some(Self::Leaving)
        } else if has(Taint::is_starting) {
            Some(Self::Starting)
        } else {
            node.is_not_ready().then_some(Self::Down)
        }
    }

    /// Returns the words that complete the sentence "the node is …".
    pub(crate) fn state(self) -> &'static str {
        match self {
            Self::Starting => "still starting",
            Self::Down => "not ready",
            Self::Leaving => "being removed by an autoscaler",
        }
    }
}

impl Outage {
    /// Returns the outage among `nodes` that should end soonest, or None if all are available.
    pub(crate) fn of(view: &View<'_>, nodes: &NodeSet) -> Option<Self> {
        let table = view.nodes();
        let (absence, name, node) = nodes
            .iter()
            .filter_map(|node| Some((Absence::of(table.info(node))?, table.name(node), node)))
            .min()?;

        let zone = if absence == Absence::Down { down_zone(view, ZONE, node) } else { None };
        Some(Self { absence, node: name.clone(), zone })
    }

    pub(crate) fn cause(&self) -> String {
        match &self.zone {
            Some(zone) => format!("zone {zone} is down"),
            None => format!("node {} is {}", self.node, self.absence.state()),
        }
    }

    pub(crate) fn remedy(&self, pod: &PodInfo) -> String {
        let node = &self.node;
        let has = that_has(pod);
        match (&self.zone, self.absence) {
            (Some(zone), _) => format!(
                "wait until zone {zone} is back. If only its nodes have failed, replace them"
            ),
            (_, Absence::Starting) => format!("wait until node {node} has started"),
            (_, Absence::Down) => format!("wait, or bring node {node} back"),
            (_, Absence::Leaving) => {
                format!("wait for the node that replaces {node}, or add one{has}")
            }
        }
    }

    pub(crate) fn step(&self, pod: &PodInfo) -> Step {
        Step::wait(self.remedy(pod)).with([describe_node(&self.node)])
    }

    pub(crate) fn proposal(&self, pod: &PodInfo) -> Advice {
        Advice::new(Effort::Node, self.remedy(pod), 1)
            .because(format!("{}, and no other node takes it", self.cause()))
            .with_steps([self.step(pod)])
    }
}

/// Returns the zone of `node` if no node in that zone is ready. `key` is the label of zones.
pub(crate) fn down_zone(view: &View<'_>, key: &str, node: NodeIndex) -> Option<Str> {
    let zones = view.topology(&key.into());
    let zone = zones.domain(node)?;
    let is_down = zones.nodes(zone).iter().all(|node| view.nodes().info(*node).is_not_ready());
    if is_down { zones.value(zone).cloned() } else { None }
}
