//! PrimaryBalance: the primaries of all databases are spread over hosts and domains, so that no
//! failure makes many of them fail over at once.

#[cfg(test)]
mod tests;

use super::{host_sizes, topology_memo};
use crate::config::{Base, Point};
use crate::framework::{
    Instance, Normalize, Prepared, Registration, SCORE_MAX, Score, ScoreRole, SetPlugin,
};
use crate::groups::Primaries;
use crate::placement::{LevelDomains, TopologyMemo};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{DomainSums, NodeIndex, PodInfo, View};

pub const NAME: &str = "PrimaryBalance";

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "spreads the primaries of all databases over hosts and domains",
    points: &[Point::Score],
    weight: 1,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(PrimaryBalance { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub struct PrimaryBalance {
    memo: TopologyMemo,
}

/// How crowded with primaries the domains of each node would be.
struct Crowding<'a> {
    /// The widest level comes first.
    levels: Vec<PrimariesOfLevel>,
    nodes: &'a [NodeIndex],
}

/// The primaries and the size of each domain of a level.
struct PrimariesOfLevel {
    primaries: DomainSums,
    sizes: DomainSums,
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

        let usable = eligible_nodes(pod, view);
        let host_sizes = host_sizes(view);
        let count = |level: &LevelDomains| {
            let mut primaries = DomainSums::new(level.column.clone());
            for (node, count) in view.snapshot().groups().primaries() {
                primaries.add(*node, i64::from(*count));
            }
            let mut sizes = DomainSums::new(level.column.clone());
            usable.iter().for_each(|node| sizes.add(node, host_sizes[node.index()].max(1)));
            PrimariesOfLevel { primaries, sizes }
        };
        let levels = self.memo.domains(view).levels.iter().map(count).collect();
        Prepared::score(Crowding { levels, nodes })
    }

    fn score_role(&self, _: &PodInfo) -> ScoreRole {
        ScoreRole::AmongLeading
    }
}

impl PrimariesOfLevel {
    /// The primaries of the node's domain with the pod, for its size. 0 if the node has no domain.
    fn density(&self, node: NodeIndex) -> f64 {
        match self.sizes.at(node) {
            0 => 0.0,
            size => (self.primaries.at(node) + 1) as f64 / size as f64,
        }
    }
}

impl Score for Crowding<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (depth, level) in self.levels.iter().enumerate() {
            let densities: Vec<f64> = self.nodes.iter().map(|node| level.density(*node)).collect();
            let least = densities.iter().copied().fold(f64::INFINITY, f64::min);
            let most = densities.iter().copied().fold(0.0, f64::max);
            if most <= least {
                continue;
            }
            // Hosts fail most often, so each level weighs more than all wider ones together.
            let scale = (SCORE_MAX << depth) as f64 / (most - least);
            for (density, score) in densities.iter().zip(&mut *scores) {
                *score += ((density - least) * scale + 0.5) as i64;
            }
        }
    }

    fn normalize(&self, scores: &mut [i64]) {
        Normalize::Reverse.apply(scores);
    }
}
