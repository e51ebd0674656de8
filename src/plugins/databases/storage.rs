//! The storage that a pod's new volumes need, and the static volumes that are free.

use std::collections::BTreeMap;

use crate::model::{Quantity, Str};
use crate::plugins::usable::new_claims;
use crate::snapshot::{PodInfo, View};

/// The claims of a pod that need a new volume of one class.
pub(super) struct NewVolumes<'a> {
    pub class: &'a Str,
    pub count: i64,
    pub bytes: i64,
}

/// The free static volumes that the pod's largest new claim could get. The vectors are indexed by
/// node.
pub(super) struct FreeDisks {
    /// How many new claims the pod has in the class of its largest claim.
    pub wanted: f32,
    /// The number of free volumes on each node. A volume that n nodes can access adds 1/n to each.
    pub counts: Vec<f32>,
    /// The size in bytes of each node's smallest free volume, which VolumeBinding would choose.
    /// Infinite for a node without a free volume.
    pub smallest: Vec<f32>,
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

impl FreeDisks {
    /// Collects the free static volumes for the pod. Returns None if all its new volumes are
    /// provisioned dynamically, or if a free volume has no node affinity.
    pub(super) fn of(pod: &PodInfo, view: &View<'_>) -> Option<Self> {
        let volumes = view.volumes();
        let is_static = |class| volumes.shown().class(class).is_some_and(|c| !c.creates_volumes());
        let claims: Vec<_> =
            new_claims(pod, view).filter(|claim| is_static(&claim.class)).collect();
        let largest = claims.iter().max_by_key(|claim| &claim.size)?;

        let mut disks = Self {
            wanted: claims.iter().filter(|claim| claim.class == largest.class).count() as f32,
            counts: vec![0.0; view.nodes().places()],
            smallest: vec![f32::INFINITY; view.nodes().places()],
        };
        for volume in volumes.available_for(largest) {
            // Give up if a volume has no node affinity: every node can then serve the claim.
            volume.affinity.as_ref()?;
            let nodes = view.nodes_reaching(volume).to_vec();
            for node in nodes.iter().map(|node| node.index()) {
                disks.counts[node] += 1.0 / nodes.len() as f32;
                disks.smallest[node] = disks.smallest[node].min(volume.size.value() as f32);
            }
        }
        Some(disks)
    }
}
