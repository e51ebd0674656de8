//! QuorumSpread: places members so that the failure of one zone, rack or host leaves a quorum.
//!
//! A topology spread constraint evens out pods, but does not know how many a database can lose. Of
//! three members in zones as 2/1, an etcd stops with the first zone, while a PostgreSQL cluster
//! promotes its last member. So the filter, in `domain_limits`, takes its limits from the
//! database's quorum rule. The score then prefers nodes that share the fewest domains with other
//! members.

#[cfg(test)]
pub(super) mod tests;

use std::sync::Arc;

use super::domain_limits::{advice, kind_of, limit_domains, may_help};
use super::safer_places::safer_places;
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{
    Advice, BlockedPod, ClusterEvent, Hint, Instance, Normalize, Prepared, ReadyFilter,
    Registration, SCORE_MAX, SaferPlaces, Score, ScoreRole, SetPlugin,
};
use crate::groups::{Membership, ordinal};
use crate::placement::{DownReason, FailureDomains, HOST, Health, TopologyMemo, UnitKind};
use crate::planted::{Bug, planted};
use crate::snapshot::{DomainSums, NodeIndex, NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "QuorumSpread";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "spreads members so that no single failure domain stops a database",
    points: &[Point::Filter, Point::Score],
    weight: 10,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(QuorumSpread { memo: topology_memo::of_args(args)? })),
};

/// An unready member counts as failed if it is at least this much older than the pod being placed.
/// The value is a judgement: it should outlast a normal start, but not the time after which an
/// operator adds a replacement.
const START_SECONDS: u32 = 300;

#[derive(Debug, Default)]
pub(crate) struct QuorumSpread {
    memo: TopologyMemo,
}

/// Another member of the pod's database.
struct Other {
    node: NodeIndex,
    /// Whether the member is down, and not merely starting or restarting.
    has_failed: bool,
}

/// Scores a node by how many other members share its failure domains. A shared host counts most,
/// and then a shared zone counts for more than a shared rack.
struct MembersNearby<'a> {
    /// The members in the domains of each level, and the weight of its fullest domain.
    levels: Vec<(DomainSums, i64)>,
    nodes: &'a [NodeIndex],
}

impl SetPlugin for QuorumSpread {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        // The DeclaredRack plugin handles the databases that assign their members to racks.
        limit_domains(pod, view, &self.memo, UnitKind::Voters)
    }

    fn prepare_score<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
        nodes: &'a [NodeIndex],
    ) -> Prepared<Box<dyn Score + 'a>> {
        let memberships = view.memberships(pod);
        let mut others = other_members(pod, &memberships, view);
        if let [shard] = memberships.as_slice() {
            let avoided = avoided_by_replica(pod, shard, view).into_iter();
            others.extend(avoided.map(|node| Other { node, has_failed: false }));
        }
        if others.is_empty() {
            return Prepared::Skip;
        }
        Prepared::score(MembersNearby::of(&self.memo.domains(view), &others, nodes))
    }

    /// Gives this score the rank of a safety score if the quorum rule is a guess or a member has
    /// failed, because the filter's limits may then be wrong. Otherwise the filter ensures safety,
    /// and the score only adds a margin.
    fn score_role_in(&self, pod: &PodInfo, view: &View<'_>) -> ScoreRole {
        let memberships = view.memberships(pod);
        let is_safety = memberships.iter().any(|group| group.definition.rule_is_guess)
            || other_members(pod, &memberships, view).iter().any(|other| other.has_failed);
        if is_safety { ScoreRole::Safety } else { ScoreRole::Margin }
    }

    fn reason_to_avoid(&self, _: i64) -> Option<&'static str> {
        Some("to stay away from the other members")
    }

    fn safer_places(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        node: NodeIndex,
        _away: &NodeSet,
    ) -> Option<SaferPlaces> {
        safer_places(pod, view, node, &self.memo, UnitKind::Voters)
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        may_help(pod, event)
    }

    fn advice(&self, blocked: &BlockedPod<'_>) -> Vec<Advice> {
        advice(blocked, &self.memo, UnitKind::Voters)
    }
}

fn other_members(pod: &PodInfo, memberships: &[Membership], view: &View<'_>) -> Vec<Other> {
    let mut others = Vec::new();
    for membership in memberships.iter().filter(|group| kind_of(group, view) == UnitKind::Voters) {
        let group = view.group_to_join(pod, membership);
        for member in group.members.values().filter(|member| member.pod.uid != pod.uid) {
            let has_failed = match Health::of(view, &member.pod, member.node) {
                Health::Down(DownReason::NodeNotReady | DownReason::NodeMissing) => true,
                // Every new member is unready at first. So an unready member has failed only if it
                // cannot start, or if it is much older than the pod.
                Health::Down(DownReason::NotReady) => {
                    member.pod.start_failure.is_some()
                        || pod.created.saturating_sub(member.pod.created) >= START_SECONDS
                }
                _ => false,
            };
            others.push(Other { node: member.node, has_failed });
        }
    }
    others
}

/// Returns the nodes that a replica of a Redis Cluster should avoid: the nodes of the other shards,
/// except the node of the next shard's master. With masters in zones a, b and c, their replicas
/// thus prefer b, c and a. If the replicas only avoided each other, the last one might be left with
/// its own master's zone.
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
    fn of(domains: &Arc<FailureDomains>, others: &[Other], nodes: &'a [NodeIndex]) -> Self {
        // Give a working member more weight than all failed members together. The replacement for a
        // failed member then prefers the failed member's zone to a zone with a working member.
        let failed = others.iter().map(|other| i64::from(other.has_failed)).sum::<i64>();
        let working = 1 + failed;
        let levels = domains.levels.iter().rev().enumerate().map(|(place, level)| {
            let mut sums = DomainSums::new(level.column.clone());
            for Other { node, has_failed } in others {
                sums.add(*node, if *has_failed { 1 } else { working });
            }
            // Each level weighs more than all narrower ones together, but one member on the host
            // weighs more than all levels. After a failure, the zones of the working members
            // decide whether the database is safe, so the host gets no such weight then.
            let weight = if level.key == HOST && failed == 0 {
                fullest(&sums) << domains.levels.len()
            } else {
                1 << place
            };
            (sums, weight)
        });
        Self { levels: levels.collect(), nodes }
    }
}

/// The sum of the fullest domain, and at least 1.
fn fullest(sums: &DomainSums) -> i64 {
    sums.touched().iter().map(|domain| sums.get(*domain)).fold(1, i64::max)
}

impl Score for MembersNearby<'_> {
    fn score(&self, scores: &mut [i64]) {
        if planted(Bug::IgnoreSiblings) {
            return;
        }
        for (sums, weight) in &self.levels {
            let most = fullest(sums);
            for (node, score) in self.nodes.iter().zip(&mut *scores) {
                let members = sums.at(*node);
                if members != 0 {
                    *score += weight * SCORE_MAX * members / most;
                }
            }
        }
    }

    /// Gives the best score to the node with the fewest members nearby. The minimum is subtracted
    /// first, so that a domain which all nodes share, such as a region, makes no difference.
    fn normalize(&self, scores: &mut [i64]) {
        let common = scores.iter().copied().min().unwrap_or(0);
        if common > 0 {
            scores.iter_mut().for_each(|score| *score -= common);
        }
        Normalize::Reverse.apply(scores);
    }
}
