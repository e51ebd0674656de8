//! Whether the CSI drivers that a pod needs run on a node. A driver registers some time after its
//! node is ready. Only then does the node get the driver's labels, and later its capacity.

use crate::snapshot::volumes::ClassInfo;
use crate::snapshot::{NodeInfo, NodeSet, PodInfo, View};

/// The CSI drivers that the claims of a pod need.
pub(crate) struct Drivers<'a> {
    view: &'a View<'a>,
    /// The class of each claim, and whether the claim still needs a volume.
    classes: Vec<(&'a ClassInfo, bool)>,
}

impl<'a> Drivers<'a> {
    pub(crate) fn of(pod: &PodInfo, view: &'a View<'a>) -> Self {
        let volumes = &view.snapshot().volumes;
        let classes = volumes
            .claims_of(pod)
            .flatten()
            .filter_map(|claim| Some((&**volumes.class(&claim.class)?, claim.volume.is_empty())));
        Self { view, classes: classes.collect() }
    }

    /// Returns the nodes that lack one of the pod's CSI drivers although other nodes have it.
    pub(crate) fn missing_on(&self) -> NodeSet {
        let mut missing = NodeSet::default();
        for (class, _) in &self.classes {
            missing.union_with(&self.view.snapshot().nodes_without_driver(&class.provisioner));
        }
        missing
    }

    /// Whether the pod's CSI drivers have registered on `node`. For claims that still need a
    /// volume, the node must also have the drivers' labels and published capacity.
    pub(crate) fn are_ready_on(&self, node: &NodeInfo) -> bool {
        let index = self.view.nodes().find(&node.name);
        let volumes = self.view.volumes();
        let has_capacity = |class: &ClassInfo| {
            volumes.shown().driver(&class.provisioner).is_none_or(|it| !it.storage_capacity)
                || volumes.capacities(&class.name).any(|capacity| capacity.serves(&node.labels))
        };
        let mut provisioning = self.classes.iter().filter(|(_, is_new)| *is_new);
        index.is_some_and(|index| !self.missing_on().contains(index))
            && provisioning.all(|(class, _)| class.serves(&node.labels) && has_capacity(class))
    }
}
