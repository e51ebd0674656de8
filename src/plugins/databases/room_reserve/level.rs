//! Adds up how many more members fit into each failure domain (its *places*), and computes from
//! that how many more quorums fit.

use std::sync::Arc;

use super::CLEARLY_MORE;
use super::demand::Demand;
use super::free_room::{Amounts, FreeRoom};
use crate::placement::{FailureDomains, HOST};
use crate::snapshot::groups::QUORUM;
use crate::snapshot::{NodeIndex, NodeSet, TopologyColumn};

/// Places are added up as integers in units of 1/1024, so that a sum does not depend on the order
/// of the nodes, as it would with floats.
const UNITS_PER_PLACE: f32 = 1024.0;

/// Assigns a number to each failure domain of one level.
pub(super) struct Level<'a> {
    /// None if each node is its own domain.
    column: Option<Arc<TopologyColumn>>,
    usable: &'a NodeSet,
}

/// A level at which room is scarce.
pub(super) struct ScarceLevel<'a> {
    level: &'a Level<'a>,
    /// How many more average members fit into each domain.
    pub places: Vec<f32>,
    /// A domain is small unless it has clearly more places than all quorums that fit could use.
    pub small: f32,
}

impl<'a> ScarceLevel<'a> {
    /// None if new databases with three members, each in its own domain, could still add three
    /// times the present load.
    pub(super) fn of(level: &'a Level<'a>, demand: &Demand, room: &FreeRoom<'_>) -> Option<Self> {
        let places = |node| room.places(node, &demand.typical, &Amounts::default());
        let places = level.sums_if_scarce(demand.load + QUORUM as f32, places)?;
        Some(Self { level, small: CLEARLY_MORE * quorums_that_fit(&places), places })
    }

    /// The places of the node's domain.
    pub(super) fn places_at(&self, node: NodeIndex) -> f32 {
        self.places[self.level.domain(node)]
    }
}

impl<'a> Level<'a> {
    /// Returns the levels that limit how many more databases fit safely. These are the levels with
    /// several domains, from the widest down to the first that has at least three, or else down to
    /// hosts. For example, with only two zones, a database of two members is limited by the zones,
    /// but a quorum is limited by racks or hosts.
    pub(super) fn limiting(domains: &FailureDomains, usable: &'a NodeSet) -> Vec<Self> {
        let mut levels = Vec::new();
        for level in domains.levels.iter().filter(|level| level.key != HOST) {
            let count = level.count(usable) as usize;
            levels.extend((count > 1).then(|| Self { column: Some(level.column.clone()), usable }));
            if count >= QUORUM {
                return levels;
            }
        }
        levels.push(Self { column: None, usable });
        levels
    }

    /// Returns the number of the node's domain. All nodes without the level's label share one extra
    /// number.
    pub(super) fn domain(&self, node: NodeIndex) -> usize {
        match &self.column {
            Some(column) => column.domain(node).map_or(column.len(), |domain| domain.index()),
            None => node.index(),
        }
    }

    /// Returns how many more members fit into each domain, given the `places` of each node. Returns
    /// None if room is not scarce, that is, if more than `plenty` quorums fit.
    pub(super) fn sums_if_scarce(
        &self,
        plenty: f32,
        places: impl Fn(NodeIndex) -> f32,
    ) -> Option<Vec<f32>> {
        let enough = (plenty * UNITS_PER_PLACE) as i64;
        let mut sums: Vec<i64> = Vec::new();
        let mut roomy_domains = 0;
        for node in self.usable.iter() {
            let domain = self.domain(node);
            sums.resize(sums.len().max(domain + 1), 0);
            let before = sums[domain];
            sums[domain] += (places(node) * UNITS_PER_PLACE) as i64;
            // Stop as soon as three domains have plenty of room. In a large cluster, this often
            // saves looking at most nodes.
            roomy_domains += usize::from(before <= enough && enough < sums[domain]);
            if roomy_domains == QUORUM {
                return None;
            }
        }
        let sums: Vec<f32> = sums.iter().map(|units| *units as f32 / UNITS_PER_PLACE).collect();
        (quorums_that_fit(&sums) <= plenty).then_some(sums)
    }
}

/// Returns how many more databases fit, given how many members fit into each domain. Each database
/// needs three different domains, or two if only two have room. For example, zones with room for
/// 10, 10 and 2 members hold 2 databases, and four zones with room for 3 each hold 4.
pub(super) fn quorums_that_fit(places: &[f32]) -> f32 {
    let mut places: Vec<f32> = places.iter().copied().filter(|places| *places > 0.0).collect();
    places.sort_unstable_by(|first, second| second.total_cmp(first));
    let members = QUORUM.min(places.len());
    // Assume that every database has one member in each of the `largest` biggest domains. Its other
    // members must fit into the remaining domains, which limits the number of databases.
    let limit = |largest: usize| places[largest..].iter().sum::<f32>() / (members - largest) as f32;
    (0..members).map(limit).reduce(f32::min).unwrap_or(0.0)
}
