//! The nodes on which a CSI driver has not registered, and how many more volumes each node takes.

use super::volumes::{ClaimInfo, VolumeSource};
use super::{NodeIndex, NodeSet, Snapshot};
use crate::model::Str;

/// The most CSI drivers for which the result of `nodes_without_driver` is cached.
const DRIVERS_MAX: usize = 64;

impl Snapshot {
    /// Returns how many more volumes each node can attach, by node index. The number is infinite
    /// for a node without a limit.
    pub(crate) fn attachments_left(&self) -> Vec<f32> {
        let left =
            |name: &str| self.volumes.headroom(name).map_or(f32::INFINITY, |left| left as f32);
        let column = &mut self.topology.borrow_mut().headroom;
        match self.volumes.take_changed_headroom() {
            Some(changed) if column.len() == self.nodes.places() => {
                for name in changed {
                    if let Some(node) = self.nodes.find(&name) {
                        column[node.index()] = left(&name);
                    }
                }
            }
            _ => {
                *column = vec![f32::INFINITY; self.nodes.places()];
                for node in self.nodes.present().iter() {
                    column[node.index()] = left(self.nodes.name(node));
                }
            }
        }
        column.clone()
    }

    /// Returns the CSI driver of a claim's volume, if the node is among `nodes_without_driver` for
    /// that driver. Callers need this because no filter checks the driver for a volume that exists
    /// already.
    pub(crate) fn missing_driver(&self, claim: &ClaimInfo, node: NodeIndex) -> Option<&Str> {
        let VolumeSource::Csi { driver, .. } = &self.volumes.volume(&claim.volume)?.source else {
            return None;
        };
        self.nodes_without_driver(driver).contains(node).then_some(driver)
    }

    /// Returns the nodes on which a CSI driver has not registered. If no node has the driver, the
    /// set is empty: the provisioner may need no driver on nodes, or a dump may lack the CSINodes.
    pub(crate) fn nodes_without_driver(&self, driver: &Str) -> NodeSet {
        let mut cache = self.topology.borrow_mut();
        if let Some(nodes) = cache.without_driver.get(driver) {
            return nodes.clone();
        }

        let present = self.nodes.present();
        let lacking = present.iter().filter(|node| {
            let registered = self.volumes.node(self.nodes.name(*node));
            registered.is_none_or(|registered| !registered.drivers.contains_key(driver))
        });
        let mut lacking: NodeSet = lacking.collect();
        if present.is_subset(&lacking) {
            lacking = NodeSet::default();
        }
        if cache.without_driver.len() < DRIVERS_MAX {
            cache.without_driver.insert(driver.clone(), lacking.clone());
        }
        lacking
    }
}
