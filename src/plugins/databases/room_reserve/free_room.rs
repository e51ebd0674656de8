//! The free amounts on each node of the resources that members can run out of.

use std::borrow::Cow;

use crate::plugins::databases::storage::{FreeDisks, new_volumes};
use crate::snapshot::groups::MemberSize;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The upper bound for the number of members that fit on one node. No node runs more pods, and the
/// bound keeps sums over nodes from overflowing.
const PLACES_MAX: f32 = 100_000.0;

/// An amount of CPU, memory, ephemeral storage, pod slots, attachments and local storage.
pub(super) type Amounts = [f32; 6];

const LOCAL_STORAGE: usize = 5;

/// The free amounts of all nodes, by resource and then by the index of the node.
pub(super) struct FreeRoom<'a> {
    /// One column for each resource. A column is empty if its resource is unlimited.
    columns: [Cow<'a, [f32]>; 6],
    /// Set if the pod takes static volumes. Local storage is then counted in disks, not in bytes.
    pub disks: Option<FreeDisks>,
    own_storage: f32,
    typical_storage: f32,
    largest_claim: Option<f32>,
}

impl<'a> FreeRoom<'a> {
    /// Collects the free room of all nodes. The pod's volumes determine which attachment limits and
    /// which storage class are considered.
    pub(super) fn of(pod: &PodInfo, candidates: &[NodeIndex], view: &View<'a>) -> Self {
        let [cpu, memory, ephemeral, slots] = free_on_nodes(view);
        let attachments = attachments(pod, candidates, view).into();
        let mut room = Self {
            columns: [cpu, memory, ephemeral, slots, attachments, Cow::default()],
            disks: FreeDisks::of(pod, view),
            own_storage: 0.0,
            typical_storage: 0.0,
            largest_claim: None,
        };
        if let Some(disks) = &room.disks {
            room.columns[LOCAL_STORAGE] = disks.counts.clone().into();
            room.own_storage = disks.wanted;
            room.typical_storage = disks.wanted;
        } else if let Some(new) = new_volumes(pod, view).iter().max_by_key(|new| new.bytes) {
            let (mean, largest) = view.volumes().shown().mean_and_largest_claim(new.class);
            room.columns[LOCAL_STORAGE] = view.free_storage(new.class).local_bytes().into();
            room.own_storage = new.bytes as f32;
            room.typical_storage = mean * new.count as f32;
            room.largest_claim = Some(largest);
        }
        room
    }

    /// Returns the amounts that the pod needs.
    pub(super) fn of_pod(&self, pod: &PodInfo) -> Amounts {
        let mut amounts = self.of_size(MemberSize::of(pod));
        amounts[LOCAL_STORAGE] = self.own_storage;
        amounts
    }

    /// Returns the amounts that another member of this size needs.
    pub(super) fn of_size(&self, size: MemberSize) -> Amounts {
        let MemberSize { milli_cpu, memory, ephemeral_storage, volumes } = size;
        let [cpu, memory, ephemeral] = [milli_cpu, memory, ephemeral_storage].map(|n| n as f32);
        [cpu, memory, ephemeral, 1.0, volumes as f32, self.typical_storage]
    }

    pub(super) fn of_largest_claim(&self) -> Option<Amounts> {
        let mut amounts = Amounts::default();
        amounts[LOCAL_STORAGE] = self.largest_claim?;
        Some(amounts)
    }

    /// Returns how many members of this `size` fit on `node` after `taken` is subtracted from its
    /// free room. The result can be a fraction.
    pub(super) fn places(&self, node: NodeIndex, size: &Amounts, taken: &Amounts) -> f32 {
        let mut places = PLACES_MAX;
        for ((column, needed), taken) in self.columns.iter().zip(size).zip(taken) {
            if *needed > 0.0
                && let Some(free) = column.get(node.index())
            {
                places = places.min((free - taken) / needed);
            }
        }
        places.max(0.0)
    }

    /// Like [`Self::places`], but rounded down to a whole number.
    pub(super) fn gaps(&self, node: NodeIndex, size: &Amounts, taken: &Amounts) -> f32 {
        /// Added before rounding down, so that a float error does not turn an exact fit into none.
        const SLACK: f32 = 1e-4;
        (self.places(node, size, taken) + SLACK) as i32 as f32
    }
}

/// The CPU, memory, ephemeral storage and pod slots that each node has left in the view.
fn free_on_nodes<'a>(view: &View<'a>) -> [Cow<'a, [f32]>; 4] {
    let mut free = view.columns().free().each_ref().map(Cow::from);
    for (pod, node, comes) in view.changes() {
        let requests = &pod.template.usage.requested;
        let amounts = [requests.milli_cpu, requests.memory, requests.ephemeral_storage, 1];
        for (column, amount) in free.iter_mut().zip(amounts) {
            column.to_mut()[node.index()] += if comes { -(amount as f32) } else { amount as f32 };
        }
    }
    free
}

/// Returns how many more volumes can be attached to each node. The result is empty if the drivers
/// of the pod's volumes have no limit on any of the `candidates`.
fn attachments(pod: &PodInfo, candidates: &[NodeIndex], view: &View<'_>) -> Vec<f32> {
    let volumes = view.volume_ids(pod);
    let has_limit = |node: &NodeIndex| {
        let Some(node) = view.volumes().shown().node(view.nodes().name(*node)) else {
            return false;
        };
        volumes.iter().any(|volume| matches!(node.drivers.get(&volume.driver), Some(Some(_))))
    };
    if volumes.is_empty() || !candidates.iter().any(has_limit) {
        return Vec::new();
    }

    let mut left = view.snapshot().attachments_left();
    for (other, node, comes) in view.changes() {
        let volumes = other.volumes.len() as f32;
        left[node.index()] += if comes { -volumes } else { volumes };
    }
    left
}
