//! Look-ahead: can the rest of a group still be placed if this member goes to a node?
//!
//! Members that can go to all nodes never block each other: the limits of nested domains form a
//! laminar matroid, so every valid choice is part of a largest one. Members whose volumes pin them
//! to some hosts can block each other. To find out, this computes a flow from the members through
//! the hosts that each can use to the domains of these hosts, with the room that each has left.

use std::collections::BTreeMap;

use petgraph::algo::maximum_flow::ford_fulkerson;
use petgraph::graph::{DiGraph, NodeIndex as Vertex};
use rustc_hash::FxHashMap;

use crate::snapshot::{NodeIndex, NodeSet};

/// A group has fewer members than this that are looked at; beyond them nothing is foreseen.
pub(crate) const MEMBERS_MAX: usize = 64;

/// What the domains of one level have left.
#[derive(Clone, Debug)]
pub(crate) struct Room {
    /// The domain of each node, as any number of its own; none for nodes without one.
    pub domain: BTreeMap<NodeIndex, usize>,
    /// How many more members each domain may take.
    pub left: BTreeMap<usize, u32>,
}

/// A question about the rest of a group.
#[derive(Clone, Debug)]
pub(crate) struct Completion {
    /// The levels, the narrowest first. Each domain lies in one of the next level, or in none.
    pub levels: Vec<Room>,
    /// For each member that is still to be placed, the nodes that it could use.
    pub rest: Vec<NodeSet>,
}

impl Completion {
    /// Whether all of the rest can be placed, after one member has gone to `taken`.
    pub(crate) fn exists_after(&self, taken: Option<NodeIndex>) -> bool {
        let mut graph: DiGraph<(), u32> = DiGraph::new();
        let source = graph.add_node(());
        let sink = graph.add_node(());
        let mut domains: FxHashMap<(usize, usize), Vertex> = FxHashMap::default();
        let mut entries: FxHashMap<NodeIndex, Vertex> = FxHashMap::default();
        for nodes in &self.rest {
            let member = graph.add_node(());
            graph.add_edge(source, member, 1);
            for node in nodes.iter() {
                let entry = *entries
                    .entry(node)
                    .or_insert_with(|| self.add_node(&mut graph, &mut domains, node, sink, taken));
                graph.add_edge(member, entry, 1);
            }
        }
        let (flow, _) = ford_fulkerson(&graph, source, sink);
        flow as usize == self.rest.len()
    }

    /// A node, with the way through its domains to the sink.
    fn add_node(
        &self,
        graph: &mut DiGraph<(), u32>,
        domains: &mut FxHashMap<(usize, usize), Vertex>,
        node: NodeIndex,
        sink: Vertex,
        taken: Option<NodeIndex>,
    ) -> Vertex {
        let entry = graph.add_node(());
        let mut from = entry;
        let mut width = u32::MAX;
        for (place, level) in self.levels.iter().enumerate() {
            let Some(domain) = level.domain.get(&node).copied() else {
                continue;
            };
            let known = domains.get(&(place, domain)).copied();
            let vertex = known.unwrap_or_else(|| graph.add_node(()));
            graph.update_edge(from, vertex, width);
            domains.insert((place, domain), vertex);
            let inside = taken.and_then(|taken| level.domain.get(&taken)) == Some(&domain);
            let left = level.left.get(&domain).copied().unwrap_or(u32::MAX);
            width = left.saturating_sub(u32::from(inside));
            from = vertex;
        }
        graph.update_edge(from, sink, width);
        entry
    }
}
