//! Looks ahead in a database whose requirements share some pods. In a Redis Cluster, the masters
//! need different zones, and each master needs another zone than its replica. Without looking
//! ahead, a replica can take the only zone that is left for its master.

use std::collections::BTreeMap;

use super::REASON;
use crate::framework::{Filter, Influence, Refusals, Status};
use crate::groups::Membership;
use crate::placement::{LevelDomains, TopologyMemo, levels_of};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{Domain, NodeIndex, NodeSet, PodInfo, View};

/// The look-ahead skips a level with more domains than this. With so many domains, a pod hardly
/// ever takes the last one that is safe for another pod.
const DOMAINS_MAX: usize = 8;
/// The look-ahead skips a database with more pods than this.
const PODS_MAX: usize = 64;
/// After this many steps, the search stops and assumes that the remaining pods can be placed.
const STEPS_MAX: u32 = 2_000;

/// For each level, the widest first, the nodes that would leave another pod no safe domain.
pub(super) struct DeadEnds(Vec<NodeSet>);

/// The placement problem of one database: its pods, which are numbered, and the limits that its
/// requirements set.
#[derive(Clone, Default)]
struct Puzzle {
    numbers: BTreeMap<String, usize>,
    nodes: Vec<Option<NodeIndex>>,
    /// The pods of each requirement, and how many of them one domain may have.
    limits: Vec<(Vec<usize>, usize)>,
}

/// Finds the nodes on which the pod would leave another pod of its database no safe domain. Returns
/// None unless the pod is in a requirement that has only some pods of its StatefulSet. Also returns
/// None if the database is too large to search, or if fewer than two of its requirements can lose a
/// member.
pub(super) fn dead_ends(
    pod: &PodInfo,
    memberships: &[Membership],
    view: &View<'_>,
    memo: &TopologyMemo,
) -> Option<DeadEnds> {
    let own = memberships.iter().find(|membership| membership.definition.terms.subset.is_some())?;
    let puzzle = Puzzle::of(pod, own, view);
    let number = *puzzle.numbers.get(&*pod.key.name)?;
    if puzzle.limits.len() < 2 || puzzle.nodes.len() > PODS_MAX {
        return None;
    }

    let usable = eligible_nodes(pod, view);
    let domains = memo.domains(view);
    let levels = levels_of(&own.definition, &domains);
    let dead = levels.iter().filter_map(|(level, _)| {
        puzzle.with_constraints(pod, level, &usable).dead_ends(number, level, &usable)
    });
    Some(DeadEnds(dead.collect()))
}

impl Puzzle {
    fn of(pod: &PodInfo, own: &Membership, view: &View<'_>) -> Self {
        let groups = view.snapshot().groups();
        let mut puzzle = Self::default();
        for key in groups.siblings(&own.key).map(|(key, _)| key).chain([&own.key]) {
            let group = view.group_to_join(pod, &Membership { key: key.clone(), ..own.clone() });
            let Some(definition) = group.definition() else { continue };
            if groups.is_helper(key) {
                continue;
            }
            let (size, _) = group.size(definition);
            let tolerance = group.rule(definition, size).tolerance(size);
            if tolerance == 0 || size as usize > PODS_MAX {
                continue;
            }

            let placed =
                group.voters().map(|voter| (voter.pod.key.name.to_string(), Some(voter.node)));
            let waiting = group.waiting.values().map(|pod| (pod.key.name.to_string(), None));
            let wanted = groups.replicas_of(key).map(|replica| (replica.name, None));
            let mut pods: Vec<usize> =
                placed.chain(waiting).chain(wanted).map(|pod| puzzle.add(pod)).collect();
            pods.sort_unstable();
            pods.dedup();
            puzzle.limits.push((pods, tolerance as usize));
        }
        puzzle
    }

    /// Returns a copy of this placement problem with an extra limit for each of the pod's hard
    /// spread constraints on `level`. The other pods are assumed to have the same constraints,
    /// which can force the last replica into the zone of its master.
    fn with_constraints(&self, pod: &PodInfo, level: &LevelDomains, usable: &NodeSet) -> Self {
        let pods = self.nodes.len();
        let domains = level.count(usable).max(1) as usize;
        let hard = pod.spec.topology_spread_constraints.iter().filter(|constraint| {
            constraint.topology_key == level.key
                && constraint.when_unsatisfiable != "ScheduleAnyway"
        });

        let mut puzzle = self.clone();
        for constraint in hard {
            // Compute the most pods that the constraint allows in one domain. That domain then has
            // `max_skew` more pods than each other domain.
            let skew = constraint.max_skew.unsigned_abs() as usize;
            let fullest = (pods + skew * (domains - 1)) / domains;
            puzzle.limits.push(((0..pods).collect(), fullest));
        }
        puzzle
    }

    fn add(&mut self, (name, node): (String, Option<NodeIndex>)) -> usize {
        let number = *self.numbers.entry(name).or_insert(self.nodes.len());
        if number == self.nodes.len() {
            self.nodes.push(node);
        }
        number
    }

    fn dead_ends(&self, own: usize, level: &LevelDomains, usable: &NodeSet) -> Option<NodeSet> {
        if level.count(usable) as usize > DOMAINS_MAX {
            return None;
        }
        let is_usable =
            |domain: &Domain| level.column.nodes(*domain).iter().any(|n| usable.contains(*n));
        let domains: Vec<Domain> = level.column.domains().filter(is_usable).collect();

        let mut dead = NodeSet::default();
        for domain in &domains {
            let mut places: Vec<Option<Domain>> =
                self.nodes.iter().map(|node| level.domain((*node)?)).collect();
            places[own] = Some(*domain);
            let mut steps = STEPS_MAX;
            if !self.fits(own, &places) || !self.completes(&mut places, &domains, &mut steps) {
                level.column.add_nodes(*domain, &mut dead);
            }
        }
        Some(dead)
    }

    /// Whether the domain of `pod` is within the limit of every requirement that `pod` is in.
    fn fits(&self, pod: usize, places: &[Option<Domain>]) -> bool {
        self.limits.iter().filter(|(pods, _)| pods.contains(&pod)).all(|(pods, limit)| {
            pods.iter().filter(|other| places[**other] == places[pod]).count() <= *limit
        })
    }

    /// Whether all pods without a domain can get one. The pods that are in the most requirements
    /// are tried first. Also returns true once the search has used up its `steps`.
    fn completes(
        &self,
        places: &mut [Option<Domain>],
        domains: &[Domain],
        steps: &mut u32,
    ) -> bool {
        if *steps == 0 {
            return true;
        }
        let requirements =
            |pod: &usize| self.limits.iter().filter(|(pods, _)| pods.contains(pod)).count();
        let open = (0..places.len()).filter(|pod| places[*pod].is_none());
        let Some(pod) = open.max_by_key(requirements) else { return true };
        *steps -= 1;

        let is_found = domains.iter().any(|domain| {
            places[pod] = Some(*domain);
            self.fits(pod, places) && self.completes(places, domains, steps)
        });
        places[pod] = None;
        is_found
    }
}

impl Filter for DeadEnds {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let mut left = nodes.clone();
        // Skip a level on which all remaining nodes are dead ends, because the pod needs a node.
        for dead in &self.0 {
            let refused: NodeSet = dead.intersection(&left).collect();
            if !refused.is_empty() && !left.is_subset(dead) {
                refusals.refuse_set(&refused, Status::unschedulable(REASON));
                left.difference_with(&refused);
            }
        }
    }

    fn compares_nodes(&self) -> bool {
        true
    }

    /// It never refuses a single node.
    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}
