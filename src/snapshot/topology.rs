//! Topology columns: for one label key, the domain of every node, and the nodes of every domain.

use std::sync::Arc;

use rustc_hash::FxHashMap;

use super::node_set::{NodeIndex, NodeSet};
use crate::model::Str;

/// A domain: one value of a topology key, numbered from 0 within its column.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Domain(u32);

/// Which domain of one topology key each node lies in.
#[derive(Clone, Debug, Default)]
pub struct TopologyColumn {
    of_node: Vec<u32>,
    values: Vec<Str>,
    by_value: FxHashMap<Str, Domain>,
    holders: NodeSet,
    /// The nodes that have the key, sorted by domain. `starts` has the offset of each domain.
    nodes: Vec<NodeIndex>,
    starts: Vec<usize>,
    /// For each large domain, a second copy of its nodes as a bit set.
    sets: FxHashMap<Domain, NodeSet>,
}

/// A sum for each domain of a topology column. All sums start at 0.
#[derive(Clone, Debug)]
pub(crate) struct DomainSums {
    column: Arc<TopologyColumn>,
    sums: Vec<i64>,
    touched: Vec<Domain>,
    nonzero: usize,
}

/// Marks a node that lacks the key.
const NO_DOMAIN: u32 = u32::MAX;

/// A domain with at least 1/64 of all nodes is also stored as a bit set. Adding it to another set
/// then takes one operation for 64 nodes. All such sets of a column take at most about 8 bytes per
/// node.
const LARGE_DOMAIN_SHARE: usize = 64;

impl Domain {
    pub fn index(self) -> usize {
        self.0 as usize
    }
}

impl TopologyColumn {
    /// Builds the column from the label value of each node, in the order of the nodes.
    pub(crate) fn new<'a>(values_of_nodes: impl Iterator<Item = Option<&'a Str>>) -> Self {
        let mut column = Self::default();
        for (node, value) in values_of_nodes.enumerate() {
            let domain = value.map(|value| column.find(value).unwrap_or_else(|| column.add(value)));
            if domain.is_some() {
                column.holders.insert(NodeIndex::from_usize(node));
            }
            column.of_node.push(domain.map_or(NO_DOMAIN, |domain| domain.0));
        }
        column.list_nodes();
        column
    }

    fn add(&mut self, value: &Str) -> Domain {
        let domain = Domain(u32::try_from(self.values.len()).unwrap_or(NO_DOMAIN));
        self.values.push(value.clone());
        self.by_value.insert(value.clone(), domain);
        domain
    }

    /// Returns the node's domain, or None if the node lacks the topology key.
    #[inline]
    pub fn domain(&self, node: NodeIndex) -> Option<Domain> {
        let number = self.of_node.get(node.index()).copied().unwrap_or(NO_DOMAIN);
        (number != NO_DOMAIN).then_some(Domain(number))
    }

    /// How many domains there are.
    pub fn len(&self) -> usize {
        self.values.len()
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// All domains, in the order of their numbers.
    pub fn domains(&self) -> impl Iterator<Item = Domain> + use<> {
        (0..self.values.len()).map(|number| Domain(u32::try_from(number).unwrap_or(NO_DOMAIN)))
    }

    pub fn value(&self, domain: Domain) -> Option<&Str> {
        self.values.get(domain.index())
    }

    /// Returns the domain for a label value, or None if no node has that value.
    pub fn find(&self, value: &str) -> Option<Domain> {
        self.by_value.get(value).copied()
    }

    /// Returns the nodes that have a label with this column's topology key.
    pub fn holders(&self) -> &NodeSet {
        &self.holders
    }

    /// The nodes of a domain, ascending.
    pub fn nodes(&self, domain: Domain) -> &[NodeIndex] {
        let bounds = self.starts.get(domain.index()..domain.index() + 2);
        match bounds {
            Some([from, to]) => self.nodes.get(*from..*to).unwrap_or_default(),
            _ => &[],
        }
    }

    /// Puts the nodes of a domain into a set.
    pub fn add_nodes(&self, domain: Domain, into: &mut NodeSet) {
        match self.sets.get(&domain) {
            Some(nodes) => into.union_with(nodes),
            None => self.nodes(domain).iter().for_each(|node| into.insert(*node)),
        }
    }

    fn list_nodes(&mut self) {
        let mut lists: Vec<Vec<NodeIndex>> = vec![Vec::new(); self.values.len()];
        for node in self.holders.iter() {
            lists[self.of_node[node.index()] as usize].push(node);
        }
        self.starts.push(0);
        for (domain, list) in self.domains().zip(lists) {
            if list.len() * LARGE_DOMAIN_SHARE >= self.of_node.len() {
                self.sets.insert(domain, list.iter().copied().collect());
            }
            self.nodes.extend(list);
            self.starts.push(self.nodes.len());
        }
    }
}

impl DomainSums {
    pub(crate) fn new(column: Arc<TopologyColumn>) -> Self {
        Self { sums: vec![0; column.len()], touched: Vec::new(), nonzero: 0, column }
    }

    pub(crate) fn column(&self) -> &TopologyColumn {
        &self.column
    }

    /// Adds `amount` to the sum of the node's domain. Does nothing if the node lacks the key.
    pub(crate) fn add(&mut self, node: NodeIndex, amount: i64) {
        let Some(domain) = self.column.domain(node) else {
            return;
        };
        let sum = &mut self.sums[domain.index()];
        let before = *sum;
        *sum = before.saturating_add(amount);
        match (before, *sum) {
            (0, 0) => self.touched.push(domain),
            (0, _) => {
                self.touched.push(domain);
                self.nonzero += 1;
            }
            (_, 0) => self.nonzero -= 1,
            _ => {}
        }
    }

    #[inline]
    pub(crate) fn get(&self, domain: Domain) -> i64 {
        self.sums.get(domain.index()).copied().unwrap_or(0)
    }

    /// Returns the sum of the node's domain, or 0 if the node lacks the key.
    #[inline]
    pub(crate) fn at(&self, node: NodeIndex) -> i64 {
        self.column.domain(node).map_or(0, |domain| self.get(domain))
    }

    /// Returns the domains that `add` was called for, in order. A domain can appear more than once
    /// if its sum was back at 0 in between.
    pub(crate) fn touched(&self) -> &[Domain] {
        &self.touched
    }

    /// The number of domains whose sum is not 0.
    pub(crate) fn nonzero(&self) -> usize {
        self.nonzero
    }

    /// Adds to `into` the nodes of all domains whose sum is above `limit`.
    pub(crate) fn add_nodes_above(&self, limit: i64, into: &mut NodeSet) {
        let add = |domain: Domain| {
            if self.get(domain) > limit {
                self.column.add_nodes(domain, into);
            }
        };
        // With a negative limit, untouched domains qualify too, because their sum is 0.
        if limit < 0 {
            self.column.domains().for_each(add);
        } else {
            self.touched.iter().copied().for_each(add);
        }
    }
}
