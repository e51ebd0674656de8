//! The storage that a pod's new volumes need, and how much of it the CSI drivers have left.

use std::collections::BTreeMap;

use crate::model::{Quantity, Str};
use crate::plugins::usable::new_claims;
use crate::snapshot::volumes::CapacityInfo;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The claims of a pod that need a new volume of one class.
pub(super) struct NewVolumes<'a> {
    pub class: &'a Str,
    pub count: i64,
    pub bytes: i64,
}

/// Storage that a driver has published for a class.
pub(super) struct FreeStorage {
    /// The nodes that share it.
    pub nodes: Vec<NodeIndex>,
    pub bytes: i64,
}

/// The new volumes of a pod, for each class whose driver publishes its capacity.
pub(super) fn new_volumes<'a>(pod: &'a PodInfo, view: &'a View<'a>) -> Vec<NewVolumes<'a>> {
    let volumes = view.volumes().shown();
    let publishes = |class: &str| {
        let driver = volumes.class(class).and_then(|class| volumes.driver(&class.provisioner));
        driver.is_some_and(|driver| driver.storage_capacity)
    };

    let mut by_class: BTreeMap<&Str, NewVolumes<'a>> = BTreeMap::new();
    for claim in new_claims(pod, view).filter(|claim| publishes(&claim.class)) {
        let class = &claim.class;
        let new = by_class.entry(class).or_insert(NewVolumes { class, count: 0, bytes: 0 });
        new.count += 1;
        new.bytes = new.bytes.saturating_add(claim.size.as_ref().map_or(0, Quantity::value));
    }
    by_class.into_values().collect()
}

/// The free storage of a class, without the volumes that are decided but not yet created. A driver
/// that publishes only the size of its largest volume has none here.
pub(super) fn free_storage(class: &str, view: &View<'_>) -> Vec<FreeStorage> {
    let volumes = view.volumes();
    let free = volumes.capacities(class).filter_map(|capacity| {
        let published = capacity.capacity.as_ref()?.value();
        let bytes = published.saturating_sub(volumes.taken(capacity));
        Some(FreeStorage { nodes: served_nodes(capacity, view), bytes })
    });
    free.collect()
}

fn served_nodes(capacity: &CapacityInfo, view: &View<'_>) -> Vec<NodeIndex> {
    let mut nodes = match capacity.demanded_label() {
        Some((key, [value])) => {
            let column = view.topology(key);
            column.find(value).map(|domain| column.nodes(domain).to_vec()).unwrap_or_default()
        }
        _ => view.nodes().present().to_vec(),
    };
    nodes.retain(|node| capacity.serves(&view.nodes().info(*node).labels));
    nodes
}
