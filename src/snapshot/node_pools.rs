//! The pools of nodes, and what autoscalers may do with them.

use std::collections::{BTreeMap, BTreeSet};

use super::TopologyColumn;
use crate::api::autoscaler::{DRIFTED_NODE, NODE_CLAIM, Scaling};
use crate::api::node_pool::NodePool;
use crate::api::{CustomResource, from_value};
use crate::model::Str;

/// The name and the uid of an object.
type Id = (Str, Str);

#[derive(Debug, Default)]
pub(crate) struct NodePools {
    /// All MachineDeployments and NodePools.
    pools: BTreeMap<Id, NodePool>,
    /// The status object of Cluster Autoscaler, which names neither zones nor nodes.
    status: Option<(Id, Scaling)>,
    /// The names of the nodes that Karpenter wants to replace, by the name and uid of their
    /// NodeClaim.
    drifted: BTreeMap<Id, Str>,
}

impl NodePools {
    /// Adds or updates a node pool, a NodeClaim or the status of Cluster Autoscaler. Returns
    /// whether anything has changed, or None for an object of another kind.
    pub(super) fn set(&mut self, resource: &CustomResource) -> Option<bool> {
        let id = (resource.metadata.name.clone(), resource.metadata.uid.clone());
        if resource.is_status_of_autoscaler() {
            let status = (id, from_value(&resource.spec).unwrap_or_default());
            return Some(self.status.replace(status.clone()) != Some(status));
        }
        if resource.group == NODE_CLAIM[0] && resource.kind == NODE_CLAIM[1] {
            return Some(match resource.spec[DRIFTED_NODE].as_str() {
                Some(node) => self.drifted.insert(id, node.into()).is_none(),
                None => self.drifted.remove(&id).is_some(),
            });
        }
        let pool = NodePool::of(resource)?;
        Some(self.pools.insert(id, pool.clone()) != Some(pool))
    }

    /// Forgets a deleted object. Returns whether it was known.
    pub(super) fn remove(&mut self, id: &Id) -> bool {
        self.pools.remove(id).is_some()
            || self.drifted.remove(id).is_some()
            || self.status.take_if(|(known, _)| known == id).is_some()
    }

    /// Returns the node pools of this cluster, with their names. A management cluster also has the
    /// MachineDeployments of other clusters. So the pools of a cluster are left out if they name
    /// zones, and no node here is in any of these zones.
    pub(crate) fn of_cluster(&self, zones: &TopologyColumn) -> Vec<(&Str, &NodePool)> {
        let clusters_with = |is_counted: &dyn Fn(&Str) -> bool| -> BTreeSet<&Str> {
            let pools = self.pools.values().filter(|pool| pool.zones.iter().any(is_counted));
            pools.filter_map(|pool| pool.cluster.as_ref()).collect()
        };
        let others = &clusters_with(&|_| true) - &clusters_with(&|zone| zones.find(zone).is_some());

        self.pools
            .iter()
            .filter(|(_, pool)| {
                pool.cluster.as_ref().is_none_or(|cluster| !others.contains(cluster))
            })
            .map(|((name, _), pool)| (name, pool))
            .collect()
    }

    /// Returns whether Cluster Autoscaler may add or remove nodes, according to its status object.
    /// Returns None if there is no such object, or if a MachineDeployment among `pools` has this
    /// information itself, which is more exact.
    pub(crate) fn status_beside(&self, pools: &[(&Str, &NodePool)]) -> Option<Scaling> {
        let is_told = pools.iter().any(|(_, pool)| !pool.is_of_karpenter && pool.scaling.is_some());
        if is_told { None } else { self.status.as_ref().map(|(_, scaling)| *scaling) }
    }

    /// Whether any object shows that an autoscaler runs in the cluster: Cluster Autoscaler or
    /// Karpenter.
    pub(crate) fn has_autoscaler(&self) -> bool {
        self.scalings().next().is_some()
    }

    pub(crate) fn has_karpenter(&self) -> bool {
        self.pools.values().any(|pool| pool.is_of_karpenter)
    }

    /// The NodePool of Karpenter with this name.
    pub(crate) fn of_karpenter(&self, name: &Str) -> Option<&NodePool> {
        let mut pools = self.pools.iter();
        pools.find(|((own, _), pool)| own == name && pool.is_of_karpenter).map(|(_, pool)| pool)
    }

    /// Whether Cluster Autoscaler is waiting for a new node in any pool.
    pub(crate) fn is_growing(&self) -> bool {
        self.scalings().any(|scaling| scaling.is_growing)
    }

    pub(crate) fn drifted_nodes(&self) -> impl Iterator<Item = &Str> {
        self.drifted.values()
    }

    fn scalings(&self) -> impl Iterator<Item = Scaling> {
        let status = self.status.iter().map(|(_, scaling)| *scaling);
        status.chain(self.pools.values().filter_map(|pool| pool.scaling))
    }
}
