//! PrimaryBalance: the primaries of all databases are spread over hosts and domains, so that no
//! failure makes many of them fail over at once.
//!
//! Spreading each database by itself does not achieve this: ten well spread databases can all have
//! their primary on one host. So a pod that is or will probably be a primary prefers the domains
//! with the fewest primaries. A failover is less harmful than an outage, so this score comes last,
//! and only chooses between nodes with a similar load.

#[cfg(test)]
mod tests;

use super::topology_memo;
use crate::api::Primaries;
use crate::config::{Base, Point};
use crate::framework::{Instance, Normalize, Prepared, Registration, Score, ScoreRole, SetPlugin};
use crate::placement::{LevelDomains, TopologyMemo};
use crate::snapshot::{DomainSums, NodeIndex, PodInfo, View};

pub(crate) const NAME: &str = "PrimaryBalance";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "spreads the primaries of all databases over hosts and domains",
    points: &[Point::Score],
    weight: 1,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(PrimaryBalance { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub(crate) struct PrimaryBalance {
    memo: TopologyMemo,
}

/// Scores a node by the number of primaries in its failure domains.
struct Crowding<'a> {
    /// The number of primaries in each domain, for each level. The widest level comes first.
    levels: Vec<DomainSums>,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for PrimaryBalance {
    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        let is_primary = memberships.iter().any(|membership| {
            membership.definition.primaries == Primaries::Balance
                && membership.primary.is_one()
                && view.group(&membership.key).foresees(pod, membership)
        });
        if !is_primary {
            return Prepared::Skip;
        }

        let count = |level: &LevelDomains| {
            let mut primaries = DomainSums::new(level.column.clone());
            for (node, count) in view.snapshot().groups().primaries() {
                primaries.add(*node, i64::from(*count));
            }
            primaries
        };
        let levels = self.memo.domains(view).levels.iter().map(count).collect();
        Prepared::score(Crowding { levels, nodes })
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::AmongSimilar
    }

    fn reason_to_avoid(&self, _: i64) -> Option<&'static str> {
        Some("to stay away from the primaries of other databases")
    }
}

impl Score for Crowding<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (depth, level) in self.levels.iter().enumerate() {
            let mut primaries: Vec<i64> = self.nodes.iter().map(|node| level.at(*node)).collect();
            Normalize::MinMax.apply(&mut primaries);
            // Hosts fail most often, so each level weighs more than all wider ones together.
            scores.iter_mut().zip(primaries).for_each(|(score, count)| *score += count << depth);
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Reverse.apply(scores);
    }
}
