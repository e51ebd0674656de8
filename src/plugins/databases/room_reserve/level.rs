//! Adds up places by failure domain, and finds out how many more quorums these hold.

use std::sync::Arc;

use crate::placement::{FailureDomains, HOST};
use crate::snapshot::{NodeIndex, NodeSet, TopologyColumn};

/// The domains that the smallest majority needs to survive the loss of one.
pub(super) const QUORUM: usize = 3;

/// Places are added up as integers of this fraction, so that the order of nodes changes no sum.
const UNITS_PER_PLACE: f32 = 1024.0;

/// The domains of one level, as numbers.
pub(super) struct Level<'a> {
    /// None if each node is its own domain.
    column: Option<Arc<TopologyColumn>>,
    usable: &'a NodeSet,
}

impl<'a> Level<'a> {
    /// The levels that limit how many databases are safe, the widest first. Pairs need each of two
    /// zones. A majority cannot survive these, and needs three racks or hosts instead.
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

    /// The nodes without the label of the level share one more domain.
    pub(super) fn domain(&self, node: NodeIndex) -> usize {
        match &self.column {
            Some(column) => column.domain(node).map_or(column.len(), |domain| domain.index()),
            None => node.index(),
        }
    }

    /// The places of each domain. None if they hold more than `plenty` quorums.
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
            // In a large cluster, a part of the nodes often gives the answer.
            roomy_domains += usize::from(before <= enough && enough < sums[domain]);
            if roomy_domains == QUORUM {
                return None;
            }
        }
        let sums: Vec<f32> = sums.iter().map(|units| *units as f32 / UNITS_PER_PLACE).collect();
        (quorums_that_fit(&sums) <= plenty).then_some(sums)
    }
}

/// How many more databases fit if each needs a place in three domains, or in both if only two have
/// room. Zones with 10, 10 and 2 places hold 2, and four zones with 3 places each hold 4.
pub(super) fn quorums_that_fit(places: &[f32]) -> f32 {
    let mut places: Vec<f32> = places.iter().copied().filter(|places| *places > 0.0).collect();
    places.sort_unstable_by(|first, second| second.total_cmp(first));
    let members = QUORUM.min(places.len());
    // If each database has a member in each of the largest domains, the others limit the number.
    let limit = |largest: usize| places[largest..].iter().sum::<f32>() / (members - largest) as f32;
    (0..members).map(limit).reduce(f32::min).unwrap_or(0.0)
}
