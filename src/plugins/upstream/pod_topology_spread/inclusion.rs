//! Applies `nodeAffinityPolicy` and `nodeTaintsPolicy`, which decide the nodes that a constraint
//! includes.

use super::constraints::Constraint;
use crate::plugins::eligibility::{nodes_with_untolerated_taints, nodes_without_affinity};
use crate::plugins::upstream::node_unschedulable;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The nodes that the inclusion policies exclude for one pod. Each set is computed only if a
/// constraint honors its policy, and is None if the policy cannot exclude any node.
#[derive(Debug, Default)]
pub(crate) struct Inclusion {
    /// The nodes that the pod's node selector and required node affinity do not allow.
    unwanted: Option<NodeSet>,
    /// The nodes with a taint that keeps the pod away.
    tainted: Option<NodeSet>,
}

impl Inclusion {
    pub(crate) fn of(pod: &PodInfo, view: &View<'_>, constraints: &[Constraint]) -> Self {
        let asks = |honors: fn(&Constraint) -> bool| constraints.iter().any(honors);
        let cordons = Some(view.cordons())
            .filter(|nodes| !nodes.is_empty() && !node_unschedulable::tolerates(pod));
        Self {
            unwanted: asks(|constraint| constraint.honors_affinity)
                .then(|| nodes_without_affinity(pod, view))
                .flatten(),
            tainted: asks(|constraint| constraint.honors_taints)
                .then(|| union(nodes_with_untolerated_taints(pod, view).chain(cordons)))
                .filter(|nodes| !nodes.is_empty()),
        }
    }

    /// Returns the nodes that the constraint's inclusion policies exclude, as sets that may
    /// overlap.
    pub(crate) fn left_out(&self, constraint: &Constraint) -> impl Iterator<Item = &NodeSet> {
        let unwanted = if constraint.honors_affinity { self.unwanted.as_ref() } else { None };
        let tainted = if constraint.honors_taints { self.tainted.as_ref() } else { None };
        unwanted.into_iter().chain(tainted)
    }
}

fn union<'a>(sets: impl Iterator<Item = &'a NodeSet>) -> NodeSet {
    let mut union = NodeSet::default();
    sets.for_each(|nodes| union.union_with(nodes));
    union
}
