//! The nodes that a cluster needs after it has lost some.

use std::collections::BTreeSet;

use serde::Serialize;

use super::Planner;
use super::nodes::NodePlan;
use super::pools::Pool;
use super::trial::{Trial, spare_others};
use crate::analysis::controllers::has_successor;
use crate::api::{self, Object};
use crate::model::{NO_SCHEDULE, PodKey, Str, Taint};
use crate::sim::anew::{start_over, successor};
use crate::sim::error::SimulationError;
use crate::snapshot::PodInfo;

pub(crate) struct LostNodes {
    pub nodes: BTreeSet<Str>,
    /// Whether only hosts are lost, so that their pools can still grow.
    pub is_of_hosts: bool,
    /// The members that cannot leave the lost nodes, as `namespace/name`.
    pub tied: BTreeSet<String>,
    /// The members that are not replaced, or whose fate is not known. No nodes are sought for them.
    pub left_out: BTreeSet<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NodesAfterLoss {
    /// For the lost pods with the volumes that they have.
    pub nodes: NodePlan,
    /// The same if tied members get empty volumes. None if that places no more pods.
    pub nodes_to_rebuild: Option<NodePlan>,
}

impl Planner<'_> {
    /// None if no lost pod needs a node.
    pub(crate) fn nodes_after(
        &self,
        loss: &LostNodes,
    ) -> Result<Option<NodesAfterLoss>, SimulationError> {
        let mut cluster = self.simulation.objects.clone();
        cluster.pods.retain(|pod| !loss.nodes.contains(&pod.spec.node_name) || is_replaced(pod));
        let mut lost: Vec<PodKey> = Vec::new();
        for pod in cluster.pods.iter_mut().filter(|pod| loss.nodes.contains(&pod.spec.node_name)) {
            *pod = successor(pod);
            spare_others(pod);
            if loss.left_out.contains(&pod.key().to_string()) {
                // The gate keeps it pending. Without the pod, its controller would create one.
                pod.spec.scheduling_gates.push(api::SchedulingGate { name: "lost".into() });
            } else {
                lost.push(pod.key());
            }
        }
        if lost.is_empty() {
            return Ok(None);
        }

        // The Node objects stay, so spread constraints go on counting their domains.
        for node in cluster.nodes.iter_mut().filter(|it| loss.nodes.contains(&it.metadata.name)) {
            let taint = Taint { key: "lost".into(), value: "".into(), effect: NO_SCHEDULE.into() };
            node.spec.taints.push(taint);
            node.status.allocatable.clear();
        }

        let can_grow =
            |node: &api::Node| loss.is_of_hosts || !loss.nodes.contains(&node.metadata.name);
        let pending = cluster.pods.iter().filter(|pod| pod.spec.node_name.is_empty());
        let pools = Pool::all(self, can_grow, pending);
        let simulate = |cluster, _| {
            (self.progress)();
            let (mut shortfall, _) =
                Trial::start(self, cluster, self.simulation.seed)?.judge(&lost);
            shortfall
                .unknown
                .extend(loss.left_out.iter().map(|pod| format!("{pod} may not return")));
            Ok(shortfall)
        };
        let nodes = NodePlan::search(&cluster, &pools, simulate)?;

        let mut nodes_to_rebuild = None;
        if nodes.pending > 0 && !loss.tied.is_empty() {
            let tied = lost.iter().filter(|key| loss.tied.contains(&key.to_string()));
            start_over(&mut cluster, &tied.cloned().collect());
            let plan = NodePlan::search(&cluster, &pools, simulate)?;
            nodes_to_rebuild = Some(plan).filter(|plan| plan.pending < nodes.pending);
        }
        Ok(Some(NodesAfterLoss { nodes, nodes_to_rebuild }))
    }
}

/// Whether a controller creates a lost pod again on another node.
fn is_replaced(pod: &api::Pod) -> bool {
    !pod.is_terminal() && has_successor(&PodInfo::of_object(pod)).is_ok()
}
