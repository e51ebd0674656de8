//! Decides which events may help a pod that hard spread constraints have refused.

use super::PodTopologySpread;
use super::constraints::{Constraint, DO_NOT_SCHEDULE};
use crate::framework::ClusterEvent;
use crate::model::{Labels, SelectorError};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::snapshot::{NodeInfo, PodInfo};

/// The hard constraints of a pending pod, prepared for deciding whether an event may help it.
pub(crate) struct Wake<'a> {
    pod: &'a PodInfo,
    constraints: Vec<Constraint>,
    /// Whether the constraints are defaults. Their selector is not known here, so it is assumed to
    /// match any pod.
    defaulted: bool,
}

/// Whether the event is about a pod in another namespace, which cannot help. This is checked first,
/// because it is true for most events and is cheaper than compiling the constraints.
pub(crate) fn is_of_other_namespace(pod: &PodInfo, event: &ClusterEvent<'_>) -> bool {
    match event {
        ClusterEvent::PodPlaced(other)
        | ClusterEvent::PodRemoved(other)
        | ClusterEvent::PodUpdated { new: other, .. } => other.key.namespace != pod.key.namespace,
        _ => false,
    }
}

impl<'a> Wake<'a> {
    pub(crate) fn of(plugin: &PodTopologySpread, pod: &'a PodInfo) -> Result<Self, SelectorError> {
        Ok(Self {
            pod,
            constraints: plugin.stated(pod, DO_NOT_SCHEDULE)?,
            defaulted: plugin.defaults_hold_for(pod),
        })
    }

    pub(crate) fn may_help(&self, event: &ClusterEvent<'_>) -> bool {
        match event {
            ClusterEvent::NodeAdded(node) | ClusterEvent::NodeRemoved(node) => self.counts(node),
            ClusterEvent::NodeUpdated { old, new } => self.node_changed(old, new),
            ClusterEvent::PodPlaced(other) | ClusterEvent::PodRemoved(other) => {
                self.matches(&other.labels)
            }
            ClusterEvent::PodUpdated { old, new } => {
                let leaves = old.terminating != new.terminating;
                self.relabelled(old, new) || leaves && self.matches(&new.labels)
            }
            ClusterEvent::WaitingPodUpdated { old, new } => {
                let tolerates_other = old.spec.tolerations != new.spec.tolerations;
                tolerates_other && self.constraints.iter().any(|c| c.honors_taints)
                    || self.relabelled(old, new)
            }
            ClusterEvent::OwnerChanged => self.defaulted && !self.constraints.is_empty(),
            ClusterEvent::NodeMoved { .. }
            | ClusterEvent::NamespaceChanged
            | ClusterEvent::WaitingPodRemoved(_)
            | ClusterEvent::PolicyChanged
            | ClusterEvent::Storage(_) => false,
        }
    }

    /// Whether the node has the topology keys of all constraints. Other nodes are never counted.
    fn counts(&self, node: &NodeInfo) -> bool {
        let mut keys = self.constraints.iter().map(|one| &one.topology_key);
        keys.all(|key| node.labels.contains_key(key))
    }

    fn node_changed(&self, old: &NodeInfo, new: &NodeInfo) -> bool {
        let mut keys = self.constraints.iter().map(|one| &one.topology_key);
        let mut moved = || keys.any(|key| old.labels.get(key) != new.labels.get(key));
        match (self.counts(old), self.counts(new)) {
            (true, true) => {
                moved() || old.taints != new.taints || self.is_wanted(old) != self.is_wanted(new)
            }
            (before, after) => before != after,
        }
    }

    /// Whether `nodeAffinityPolicy` includes the node: either no constraint honors the pod's node
    /// selector and node affinity, or the node matches them.
    fn is_wanted(&self, node: &NodeInfo) -> bool {
        let required = RequiredNodeAffinity::of(&self.pod.spec);
        self.constraints.iter().all(|constraint| !constraint.honors_affinity)
            || required.matches(&node.name, &node.labels).unwrap_or(false)
    }

    fn matches(&self, labels: &Labels) -> bool {
        let mut selectors = self.constraints.iter().map(|one| &one.selector);
        self.defaulted || selectors.any(|selector| selector.matches(labels))
    }

    /// Whether a change of labels has made a pod start or stop matching a constraint's selector.
    fn relabelled(&self, old: &PodInfo, new: &PodInfo) -> bool {
        let mut selectors = self.constraints.iter().map(|one| &one.selector);
        old.labels != new.labels
            && (self.defaulted
                || selectors.any(|one| one.matches(&old.labels) != one.matches(&new.labels)))
    }
}
