//! The storage that CSI drivers have published, and the nodes that reach it.
//!
//! A driver for local disks publishes one CSIStorageCapacity for each node, and some put all labels
//! of the node into its topology. Matching these for each pod costs the square of the nodes. The
//! amounts change with each new volume, but the topologies hardly ever. So the amounts are kept in
//! a list, and the positions that each node reaches are computed once.

use std::collections::BTreeMap;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::CapacityInfo;
use crate::model::{PodKey, Quantity, Str};
use crate::snapshot::{NodeIndex, NodeTable, View};

#[derive(Debug, Default)]
pub(super) struct Capacities {
    /// The CSIStorageCapacity objects of each storage class. They are sorted by name, so that the
    /// choice among several is deterministic.
    by_class: BTreeMap<Str, Vec<Published>>,
    classes: FxHashMap<PodKey, Str>,
    /// A counter that increases when an object is added or removed, or its topology changes. A
    /// cached `Reach` with an older value is stale.
    layout: u64,
}

/// One CSIStorageCapacity. Its amounts are copied out of `info`, so that a pass over thousands of
/// nodes reads one block of memory.
#[derive(Debug)]
struct Published {
    info: Arc<CapacityInfo>,
    volume_max: Option<i64>,
    bytes: Option<i64>,
}

/// Which CSIStorageCapacity objects of one class each node can reach, as positions in the class's
/// list.
#[derive(Debug)]
pub(in crate::snapshot) struct Reach {
    layout: u64,
    /// The lists of all nodes, concatenated. A node's list has the positions of the
    /// CSIStorageCapacity objects that it can reach, and begins at its offset in `starts`.
    positions: Vec<usize>,
    starts: Vec<usize>,
    /// For each CSIStorageCapacity, whether more than one node can reach it.
    is_shared: Vec<bool>,
}

/// The free storage of one storage class, less the new volumes that the scheduler has decided on.
pub(crate) struct FreeStorage<'a> {
    published: &'a [Published],
    reach: Arc<Reach>,
    /// For each CSIStorageCapacity, the bytes of new volumes that the driver's report does not
    /// include yet.
    taken: Vec<i64>,
}

/// One CSIStorageCapacity, less the new volumes that the scheduler has decided on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FreeCapacity<'a> {
    pub info: &'a Arc<CapacityInfo>,
    /// The free bytes. None if the driver publishes no capacity.
    pub bytes: Option<i64>,
    /// The size of the largest volume that still fits. None if the driver publishes neither a
    /// capacity nor a maximum volume size.
    pub volume_max: Option<i64>,
}

impl Capacities {
    pub(super) fn of_class(
        &self,
        class: &str,
    ) -> impl Iterator<Item = &Arc<CapacityInfo>> + use<'_> {
        self.list(class).iter().map(|published| &published.info)
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &PodKey> {
        self.classes.keys()
    }

    pub(super) fn get(&self, key: &PodKey) -> Option<&Arc<CapacityInfo>> {
        let list = self.list(self.classes.get(key)?);
        Some(&list[position(list, key).ok()?].info)
    }

    pub(super) fn set(&mut self, info: CapacityInfo) -> Option<Arc<CapacityInfo>> {
        let old = self.get(&info.key).cloned();
        if old.as_ref().is_none_or(|old| old.class != info.class || old.topology != info.topology) {
            self.remove(&info.key);
            self.classes.insert(info.key.clone(), info.class.clone());
        }
        let list = self.by_class.entry(info.class.clone()).or_default();
        let bytes = info.capacity.as_ref().map(Quantity::value);
        let published = Published { volume_max: info.limit(), bytes, info: Arc::new(info) };
        match position(list, &published.info.key) {
            Ok(at) => list[at] = published,
            Err(at) => list.insert(at, published),
        }
        old
    }

    pub(super) fn remove(&mut self, key: &PodKey) -> Option<Arc<CapacityInfo>> {
        self.layout += 1;
        let class = self.classes.remove(key)?;
        let list = self.by_class.get_mut(&class)?;
        let old = list.remove(position(list, key).ok()?);
        if list.is_empty() {
            self.by_class.remove(&class);
        }
        Some(old.info)
    }

    fn list(&self, class: &str) -> &[Published] {
        self.by_class.get(class).map_or(&[], Vec::as_slice)
    }
}

fn position(list: &[Published], key: &PodKey) -> Result<usize, usize> {
    list.binary_search_by(|published| published.info.key.cmp(key))
}

impl Reach {
    fn new(list: &[Published], layout: u64, table: &NodeTable) -> Self {
        let all = table.present().to_vec();
        let mut labelled: FxHashMap<(&Str, &Str), Vec<NodeIndex>> = FxHashMap::default();
        for node in &all {
            for label in table.info(*node).labels.iter() {
                labelled.entry(label).or_default().push(*node);
            }
        }

        let mut of_nodes = vec![Vec::new(); table.places()];
        let mut is_shared = Vec::new();
        for (position, Published { info, .. }) in list.iter().enumerate() {
            let labels = info.topology.iter().flat_map(|topology| topology.equalities());
            let holders = labels.map(|label| labelled.get(&label).map_or(&[][..], Vec::as_slice));
            let mut nodes = holders.min_by_key(|nodes| nodes.len()).unwrap_or(&all).to_vec();
            nodes.retain(|node| info.serves(&table.info(*node).labels));
            nodes.iter().for_each(|node| of_nodes[node.index()].push(position));
            is_shared.push(nodes.len() > 1);
        }

        let mut reach = Self { layout, positions: Vec::new(), starts: vec![0], is_shared };
        for positions in of_nodes {
            reach.positions.extend(positions);
            reach.starts.push(reach.positions.len());
        }
        reach
    }

    fn of(&self, node: usize) -> &[usize] {
        match self.starts.get(node..node + 2) {
            Some([from, to]) => &self.positions[*from..*to],
            _ => &[],
        }
    }
}

impl<'a> View<'a> {
    pub(crate) fn free_storage(&self, class: &Str) -> FreeStorage<'a> {
        let snapshot = self.snapshot();
        let capacities = &snapshot.volumes.capacities;
        let published = capacities.list(class);
        let known = &mut snapshot.topology.borrow_mut().storage;
        known.retain(|_, reach| reach.layout == capacities.layout);
        let compute = || Arc::new(Reach::new(published, capacities.layout, self.nodes()));
        let reach = known.entry(class.clone()).or_insert_with(compute).clone();

        let volumes = self.volumes();
        let mut taken = vec![0; published.len()];
        for at in volumes.estimated().filter_map(|key| position(published, key).ok()) {
            taken[at] = volumes.taken(&published[at].info);
        }
        FreeStorage { published, reach, taken }
    }
}

impl<'a> FreeStorage<'a> {
    /// Returns the CSIStorageCapacity objects that a node can reach, sorted by name.
    pub(crate) fn on(&self, node: NodeIndex) -> impl Iterator<Item = FreeCapacity<'a>> {
        self.reach.of(node.index()).iter().map(|position| self.at(*position))
    }

    /// Returns the free bytes of local storage on each node. The amount is infinite if the node
    /// reaches storage that is shared with other nodes or has no published size.
    pub(crate) fn local_bytes(&self) -> Vec<f32> {
        let bytes = |position: &usize| match self.at(*position).bytes {
            Some(bytes) if !self.reach.is_shared[*position] => bytes as f32,
            _ => f32::INFINITY,
        };
        let nodes = 0..self.reach.starts.len() - 1;
        nodes.map(|node| self.reach.of(node).iter().map(bytes).sum()).collect()
    }

    fn at(&self, position: usize) -> FreeCapacity<'a> {
        let Published { info, volume_max, bytes } = &self.published[position];
        let taken = self.taken[position];
        let bytes = bytes.map(|bytes| bytes.saturating_sub(taken));
        // The free bytes limit the size of a volume only while Quorate has reserved some of this
        // storage. Otherwise only the published maximum does, as in kube-scheduler.
        let left = if taken == 0 { i64::MAX } else { bytes.unwrap_or(i64::MAX) };
        FreeCapacity { info, bytes, volume_max: volume_max.map(|max| max.min(left)) }
    }
}
