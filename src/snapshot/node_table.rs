//! The table of all nodes. It gives each node a dense index, and stores the node's data at that
//! index.

use std::sync::{Arc, OnceLock};

use rustc_hash::{FxHashMap, FxHashSet};

use super::columns::Columns;
use super::node_info::NodeInfo;
use super::node_set::{NodeIndex, NodeSet};
use super::pods::PodSlot;
use crate::model::{Str, Taint};

/// The nodes of a snapshot.
///
/// A node keeps an index as long as pods are bound to it, even if the API server does not show the
/// node yet, or no longer does. Such a node is not `present`: no pod is scheduled to it, but its
/// pods are still counted.
#[derive(Debug, Default)]
pub struct NodeTable {
    by_name: FxHashMap<Str, NodeIndex>,
    free: Vec<NodeIndex>,
    infos: Vec<Arc<NodeInfo>>,
    names: Vec<Str>,
    packed_names: OnceLock<PackedNames>,
    present: NodeSet,
    unschedulable: NodeSet,
    not_ready: NodeSet,
    taints: Vec<TaintGroup>,
    pub(super) columns: Columns,
    /// For each node, the slots of its pods in the snapshot's list of pods.
    pub(super) pods: Vec<FxHashSet<PodSlot>>,
    /// The nodes for which a sum of requests has overflowed, and is therefore not exact.
    pub(super) inexact: NodeSet,
    /// For each image, the nodes that have it, with its size.
    pub(super) images: FxHashMap<Str, Vec<(NodeIndex, i64)>>,
}

/// The names of all nodes in one block of memory. Breaking a tie between nodes reads most names, so
/// this saves cache misses.
#[derive(Debug)]
pub(crate) struct PackedNames {
    bytes: Vec<u8>,
    /// Where each name starts, and where the last one ends.
    starts: Vec<usize>,
}

/// The nodes that carry the same taints.
#[derive(Debug)]
pub struct TaintGroup {
    pub taints: Arc<[Taint]>,
    pub nodes: NodeSet,
}

impl PackedNames {
    #[inline]
    pub(crate) fn get(&self, node: NodeIndex) -> &[u8] {
        &self.bytes[self.starts[node.index()]..self.starts[node.index() + 1]]
    }
}

impl NodeTable {
    /// The nodes that the API server shows.
    pub fn present(&self) -> &NodeSet {
        &self.present
    }

    pub fn unschedulable(&self) -> &NodeSet {
        &self.unschedulable
    }

    pub(crate) fn not_ready(&self) -> &NodeSet {
        &self.not_ready
    }

    /// Returns the tainted nodes, grouped by their list of taints.
    pub fn taint_groups(&self) -> &[TaintGroup] {
        &self.taints
    }

    pub fn find(&self, name: &str) -> Option<NodeIndex> {
        self.by_name.get(name).copied()
    }

    /// Like `find`, but None for a node that the API server does not show.
    pub(crate) fn find_present(&self, name: &str) -> Option<NodeIndex> {
        self.find(name).filter(|node| self.present().contains(*node))
    }

    pub fn info(&self, node: NodeIndex) -> &NodeInfo {
        &self.infos[node.index()]
    }

    #[inline]
    pub fn name(&self, node: NodeIndex) -> &Str {
        &self.names[node.index()]
    }

    pub(crate) fn packed_names(&self) -> &PackedNames {
        self.packed_names.get_or_init(|| {
            let mut packed = PackedNames { bytes: Vec::new(), starts: vec![0] };
            for name in &self.names {
                packed.bytes.extend_from_slice(name.as_bytes());
                packed.starts.push(packed.bytes.len());
            }
            packed
        })
    }

    /// The length of the table, including unused entries. Every node index is below this number.
    pub fn places(&self) -> usize {
        self.infos.len()
    }

    pub fn columns(&self) -> &Columns {
        &self.columns
    }

    /// The nodes that have an image, with its size in bytes there.
    pub fn with_image(&self, image: &str) -> &[(NodeIndex, i64)] {
        self.images.get(image).map_or(&[], Vec::as_slice)
    }

    /// Returns the index of the node with this name. An unknown name gets a new index.
    pub(super) fn place_of(&mut self, name: &Str) -> NodeIndex {
        if let Some(node) = self.find(name) {
            return node;
        }
        let info = Arc::new(NodeInfo { name: name.clone(), ..NodeInfo::default() });
        let node = self.free.pop().unwrap_or_else(|| {
            self.infos.push(Arc::default());
            self.names.push(Str::default());
            self.pods.push(FxHashSet::default());
            self.columns.grow(self.infos.len());
            NodeIndex::from_usize(self.infos.len() - 1)
        });
        self.infos[node.index()] = info;
        self.names[node.index()] = name.clone();
        self.packed_names.take();
        self.by_name.insert(name.clone(), node);
        node
    }

    /// Stores the node as the API server shows it. Returns the previous version, if the node was
    /// present.
    pub(super) fn set(&mut self, node: NodeIndex, info: NodeInfo) -> Option<Arc<NodeInfo>> {
        let old = self.take_down(node);
        self.columns.set_allocatable(node, &info.allocatable, info.pods_allocatable);
        self.present.insert(node);
        if info.unschedulable {
            self.unschedulable.insert(node);
        }
        if info.is_not_ready() {
            self.not_ready.insert(node);
        }
        self.join_taint_group(node, &info.taints);
        for (image, size) in info.images.iter() {
            let nodes = self.images.entry(image.clone()).or_default();
            if nodes.last().is_none_or(|(last, _)| *last != node) {
                nodes.push((node, *size));
            }
        }
        self.infos[node.index()] = Arc::new(info);
        old
    }

    /// Marks a node as deleted, and returns its last version. The node keeps its index while pods
    /// are bound to it.
    pub(super) fn unset(&mut self, node: NodeIndex) -> Option<Arc<NodeInfo>> {
        let old = self.take_down(node)?;
        self.infos[node.index()] =
            Arc::new(NodeInfo { name: old.name.clone(), ..NodeInfo::default() });
        self.columns.set_allocatable(node, &NodeInfo::default().allocatable, 0);
        self.release_if_empty(node);
        Some(old)
    }

    /// Frees the index of a node for reuse, if the node is not present and has no pods.
    pub(super) fn release_if_empty(&mut self, node: NodeIndex) {
        if self.present.contains(node) || !self.pods[node.index()].is_empty() {
            return;
        }
        if self.by_name.remove(&self.names[node.index()]).is_some() {
            self.free.push(node);
            self.names[node.index()] = Str::default();
            self.infos[node.index()] = Arc::default();
            self.columns.clear_requested(node);
            self.inexact.remove(node);
        }
    }

    fn take_down(&mut self, node: NodeIndex) -> Option<Arc<NodeInfo>> {
        if !self.present.contains(node) {
            return None;
        }
        let old = self.infos[node.index()].clone();
        self.present.remove(node);
        self.unschedulable.remove(node);
        self.not_ready.remove(node);
        self.taints.iter_mut().for_each(|group| group.nodes.remove(node));
        self.taints.retain(|group| !group.nodes.is_empty());
        for (image, _) in old.images.iter() {
            if let Some(nodes) = self.images.get_mut(image) {
                nodes.retain(|(other, _)| *other != node);
                if nodes.is_empty() {
                    self.images.remove(image);
                }
            }
        }
        Some(old)
    }

    fn join_taint_group(&mut self, node: NodeIndex, taints: &Arc<[Taint]>) {
        if taints.is_empty() {
            return;
        }
        if let Some(group) = self.taints.iter_mut().find(|group| group.taints == *taints) {
            group.nodes.insert(node);
        } else {
            let nodes = [node].into_iter().collect();
            self.taints.push(TaintGroup { taints: taints.clone(), nodes });
        }
    }
}
