//! QuorumSpread: no failure domain may take the quorum of a replica group.

#[cfg(test)]
mod tests;

use std::sync::Arc;

use super::domain_limits::{advice, kind_of, limit_domains, may_help};
use super::safer_places::safer_places;
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Hint, Instance, Normalize, Prepared, Proposal, ReadyFilter,
    Registration, SCORE_MAX, SaferPlaces, Score, SetPlugin,
};
use crate::groups::{Membership, ordinal};
use crate::placement::{FailureDomains, TopologyMemo, UnitKind};
use crate::snapshot::{DomainSums, NodeIndex, NodeSet, PodInfo, View};

pub const NAME: &str = "QuorumSpread";

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "spreads members so that no single failure domain stops a database",
    points: &[Point::Filter, Point::Score],
    weight: 10,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(QuorumSpread { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub struct QuorumSpread {
    memo: TopologyMemo,
}

/// Counts the members that share domains with a node, those of wide domains more than others.
struct MembersNearby<'a> {
    levels: Vec<(DomainSums, i64)>,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for QuorumSpread {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        // Groups of declared racks are for DeclaredRack.
        limit_domains(pod, view, &self.memo, UnitKind::Voters)
    }

    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        let mut others: Vec<NodeIndex> = memberships
            .iter()
            .filter(|membership| kind_of(membership, view) == UnitKind::Voters)
            .flat_map(|membership| {
                let group = view.group_to_join(pod, membership);
                let members = group.members.values().filter(|member| member.pod.uid != pod.uid);
                members.map(|member| member.node).collect::<Vec<_>>()
            })
            .collect();
        if let [shard] = memberships.as_slice() {
            others.extend(avoided_by_replica(pod, shard, view));
        }
        if others.is_empty() {
            return Prepared::Skip;
        }
        Prepared::score(MembersNearby::of(&self.memo.domains(view), &others, nodes))
    }

    fn safer_places(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
        _away: &NodeSet,
    ) -> Option<SaferPlaces> {
        safer_places(pod, view, node, (&self.memo, UnitKind::Voters))
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        may_help(event)
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        self.proposals(blocked).into_iter().map(Advice::from).collect()
    }

    fn proposals(&self, blocked: &BlockedPod<'_>) -> Vec<Proposal> {
        advice(blocked, &self.memo, UnitKind::Voters)
    }
}

/// A replica of a Redis Cluster avoids the nodes of all other shards, except that of the next
/// master. So it prefers the zone of that master, and the masters stay spread if all replicas take
/// over. If replicas only avoided each other, the last might be left with its own master's zone.
fn avoided_by_replica(pod: &PodInfo, shard: &Membership, view: &View<'_>) -> Vec<NodeIndex> {
    let Some(next) = shard.definition.terms.next_master else { return Vec::new() };
    let mut nodes = Vec::new();
    for (key, _) in view.snapshot().groups().siblings(&shard.key) {
        let group = view.group(key);
        let avoided = group.members.values().filter(|member| {
            member.membership.definition.terms.next_master.is_some()
                && member.pod.uid != pod.uid
                && ordinal(&member.pod.key.name) != Some(next)
        });
        nodes.extend(avoided.map(|member| member.node));
    }
    nodes
}

impl<'a> MembersNearby<'a> {
    fn of(domains: &Arc<FailureDomains>, others: &[NodeIndex], nodes: &'a [NodeIndex]) -> Self {
        // Each level weighs more than all narrower ones together.
        let levels = domains.levels.iter().rev().enumerate().map(|(place, level)| {
            let mut sums = DomainSums::new(level.column.clone());
            others.iter().for_each(|node| sums.add(*node, 1));
            (sums, 1_i64 << place)
        });
        Self { levels: levels.collect(), nodes }
    }
}

impl Score for MembersNearby<'_> {
    fn score(&self, scores: &mut [i64]) {
        for (sums, weight) in &self.levels {
            let most = sums.touched().iter().map(|domain| sums.get(*domain)).max().unwrap_or(1);
            for (node, score) in self.nodes.iter().zip(&mut *scores) {
                let members = sums.at(*node);
                if members != 0 {
                    *score += weight * SCORE_MAX * members / most.max(1);
                }
            }
        }
    }

    /// Members that all nodes have nearby, as in a common region, make no difference.
    fn normalize(&self, scores: &mut [i64]) {
        let common = scores.iter().copied().min().unwrap_or(0);
        if common > 0 {
            scores.iter_mut().for_each(|score| *score -= common);
        }
        Normalize::Reverse.apply(scores);
    }
}
