//! The pools with which Cluster API or Karpenter can add nodes.

use std::collections::{BTreeMap, BTreeSet};

use super::TopologyColumn;
use crate::api::node_pool::NodePool;
use crate::model::Str;

/// All MachineDeployments and NodePools, by name and uid.
#[derive(Debug, Default)]
pub(crate) struct NodePools(pub(super) BTreeMap<(Str, Str), NodePool>);

impl NodePools {
    /// The pools of this cluster, with their names. A management cluster also has the
    /// MachineDeployments of other clusters, so a cluster counts only if one of its zones is among
    /// those of the nodes here.
    pub(crate) fn of_cluster(&self, zones: &TopologyColumn) -> Vec<(&Str, &NodePool)> {
        let here: BTreeSet<&Str> = self
            .0
            .values()
            .filter(|pool| pool.zones.iter().any(|zone| zones.find(zone).is_some()))
            .filter_map(|pool| pool.cluster.as_ref())
            .collect();

        self.0
            .iter()
            .filter(|(_, pool)| pool.cluster.as_ref().is_none_or(|cluster| here.contains(cluster)))
            .map(|((name, _), pool)| (name, pool))
            .collect()
    }
}
