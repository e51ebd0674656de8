//! Searches all placements for the best one: as few groups as possible that would stop if one
//! domain failed.
//!
//! It shares no code for domains and quorums with the scheduler, so that the results can be
//! compared. Only the nodes that a `Required` level refuses come from there.

#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::framework::{CycleError, Framework};
use crate::groups::{GroupKey, Membership};
use crate::model::{CPU, Labels, MEMORY, Str};
use crate::placement::{Topology, TopologyMemo};
use crate::plugins::demands::demands;
use crate::plugins::{has_volume, refused_by_required_levels};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, Snapshot};

/// Larger problems would take too long.
pub(crate) const NODES_MAX: usize = 32;
pub(crate) const PODS_MAX: usize = 160;
/// The search gives up after this many steps, which take some seconds.
const STEPS_MAX: u32 = 100_000;

/// The node labels of the levels, widest first, and whether a value is unique in the cluster.
/// Others are named with the next wider domain.
const LEVELS: [(&str, bool); 4] = [
    ("topology.kubernetes.io/region", true),
    ("topology.kubernetes.io/zone", true),
    ("topology.kubernetes.io/rack", false),
    ("kubernetes.io/hostname", true),
];

#[derive(Debug, thiserror::Error)]
pub enum ExactError {
    #[error(
        "compare: exact: {pods} pods on {nodes} nodes are too many to search; expected at most \
         {PODS_MAX} on {NODES_MAX}"
    )]
    TooLarge { pods: usize, nodes: usize },
    #[error("compare: exact: found no proof of the best placement within {STEPS_MAX} steps")]
    TooHard,
    #[error("compare: exact: declared infrastructure is not supported")]
    Infrastructure,
    #[error(transparent)]
    Cycle(#[from] CycleError),
}

/// Places as many pods as possible, and then so that as few groups as possible would stop if one
/// domain failed. After the last step, it takes the best placement so far. Returns the number of
/// pods that do not fit, and whether no better placement exists.
pub(super) fn search(
    framework: &Framework,
    topology: &Topology,
    picture: &mut Snapshot,
    pods: &[Arc<PodInfo>],
) -> Result<(usize, bool), ExactError> {
    let nodes = picture.nodes().present().len();
    if pods.len() > PODS_MAX || nodes > NODES_MAX {
        return Err(ExactError::TooLarge { pods: pods.len(), nodes });
    }
    let mut search = ExactSearch::new(framework, topology, picture, pods);
    let is_proven = match search.from(0, 0, NodeSet::default()) {
        Err(ExactError::TooHard) => false,
        other => other.map(|()| true)?,
    };
    let best = search.best.map(|(_, _, nodes)| nodes).unwrap_or_default();
    for (pod, node) in pods.iter().zip(&best) {
        if let Some(name) = node {
            picture.place(pod.clone(), name);
        }
    }
    Ok((pods.len() - best.iter().flatten().count(), is_proven))
}

/// The groups that do not start, those that one domain would stop, and all such domains.
type Cost = [u32; 3];

struct GroupCost {
    tolerance: u32,
    /// The members that get no node.
    missing: u32,
    /// The number of members in each domain, by level and domain.
    members: BTreeMap<(usize, usize), u32>,
    /// For each level, how many domains would stop the group in any placement.
    least: [u32; LEVELS.len()],
}

struct ExactSearch<'a> {
    framework: &'a Framework,
    topology: TopologyMemo,
    picture: &'a mut Snapshot,
    pods: &'a [Arc<PodInfo>],
    /// The domains of each node with their levels, as numbers, widest first.
    domains: BTreeMap<NodeIndex, Vec<(usize, usize)>>,
    groups: Vec<GroupCost>,
    /// The groups of each pod.
    of_pod: Vec<Vec<usize>>,
    chosen: Vec<Option<Str>>,
    /// Whether each pod can change places with the next one.
    has_twin: Vec<bool>,
    /// The number of pods that do not fit, the cost, and the placement.
    best: Option<(usize, Cost, Vec<Option<Str>>)>,
    steps: u32,
}

impl<'a> ExactSearch<'a> {
    fn new(
        framework: &'a Framework,
        topology: &Topology,
        picture: &'a mut Snapshot,
        pods: &'a [Arc<PodInfo>],
    ) -> Self {
        let domains = domains(picture);
        let mut voters: BTreeMap<GroupKey, (Membership, u32)> = BTreeMap::new();
        let mut placed: FxHashMap<GroupKey, Vec<NodeIndex>> = FxHashMap::default();
        for (key, group) in picture.groups().iter() {
            placed.insert(key.clone(), group.voters().map(|voter| voter.node).collect());
        }
        let memberships: Vec<Vec<Membership>> = pods.iter().map(|p| voting(picture, p)).collect();
        for membership in memberships.iter().flatten() {
            let known = placed.get(&membership.key).map_or(0, Vec::len);
            let start = u32::try_from(known).unwrap_or(u32::MAX);
            let entry = voters.entry(membership.key.clone());
            entry.or_insert_with(|| (membership.clone(), start)).1 += 1;
        }
        let mut numbers: FxHashMap<GroupKey, usize> = FxHashMap::default();
        let mut groups = Vec::new();
        for (key, (membership, voters)) in voters {
            let definition = &membership.definition;
            let size = definition.desired_size.unwrap_or(voters).max(voters);
            let tolerance = definition.rule_for(size).tolerance(size);
            let mut group = GroupCost::new(size, tolerance, &domains);
            let nodes = placed.get(&key).into_iter().flatten();
            nodes.filter_map(|node| domains.get(node)).for_each(|domains| group.add(domains));
            numbers.insert(key, groups.len());
            groups.push(group);
        }
        let of_pod = memberships.iter().map(|own| {
            own.iter().filter_map(|membership| numbers.get(&membership.key).copied()).collect()
        });
        let of_pod: Vec<Vec<usize>> = of_pod.collect();
        let pairs = pods.windows(2).zip(of_pod.windows(2));
        let has_twin = pairs.map(|(pods, own)| own[0] == own[1] && are_twins(pods, picture));
        let has_twin = has_twin.chain([false]).collect();
        let chosen = vec![None; pods.len()];
        Self {
            framework,
            topology: TopologyMemo::new(topology.clone()),
            picture,
            pods,
            domains,
            groups,
            of_pod,
            chosen,
            has_twin,
            best: None,
            steps: 0,
        }
    }

    /// Places the pods from this index on, in all ways that can still be the best. A twin of the
    /// first pod has been on the nodes in `tried` already.
    fn from(
        &mut self,
        place: usize,
        left_out: usize,
        mut tried: NodeSet,
    ) -> Result<(), ExactError> {
        let costs = self.groups.iter().map(GroupCost::cost);
        let cost = costs.fold([0; 3], |sum, own| std::array::from_fn(|at| sum[at] + own[at]));
        let least = (left_out + self.surplus(place), cost);
        if self.best.as_ref().is_some_and(|(out, best, _)| (*out, *best) <= least) {
            return Ok(());
        }
        let Some(pod) = self.pods.get(place) else {
            self.best = Some((left_out, cost, self.chosen.clone()));
            return Ok(());
        };
        self.steps += 1;
        if self.steps > STEPS_MAX {
            return Err(ExactError::TooHard);
        }
        let pod = pod.clone();
        let mut nodes = self.framework.filter(&pod, &self.picture.view())?.feasible;
        let refused = refused_by_required_levels(&pod, &self.picture.view(), &self.topology);
        nodes.retain(|node| !tried.contains(*node) && !refused.contains(*node));
        nodes.sort_by_cached_key(|node| self.promise(place, *node));
        let has_twin = self.has_twin[place];
        let for_next = |tried: &NodeSet| if has_twin { tried.clone() } else { NodeSet::default() };
        for node in nodes {
            let name = self.picture.nodes().name(node).clone();
            let claims = self.framework.reserve(&pod, &self.picture.view(), node)?;
            self.count(place, node, GroupCost::add);
            self.picture.place(pod.clone(), &name);
            self.picture.assume_claims(&pod.uid, &claims);
            self.chosen[place] = Some(name);
            let found = self.from(place + 1, left_out, for_next(&tried));
            self.chosen[place] = None;
            self.picture.forget_claims(&pod.uid);
            self.picture.remove_pod(&pod.uid);
            self.count(place, node, GroupCost::remove);
            found?;
            tried.insert(node);
        }

        self.of_pod[place].iter().for_each(|group| self.groups[*group].missing += 1);
        let found = self.from(place + 1, left_out + 1, for_next(&tried));
        self.of_pod[place].iter().for_each(|group| self.groups[*group].missing -= 1);
        found
    }

    /// How many pods from this index on would not fit even if all were as small as the smallest.
    fn surplus(&self, place: usize) -> usize {
        let rest = &self.pods[place..];
        let least = |name| rest.iter().map(|pod| pod.template.usage.requested.get(name)).min();
        let view = self.picture.view();
        let requests = [CPU, MEMORY].map(|name| (name, least(name).unwrap_or(0)));
        let demands = demands(requests.into_iter(), &view);
        let room = self.domains.keys().filter_map(|node| {
            usize::try_from(demands.iter().map(|it| it.left(*node) / it.request).min()?).ok()
        });
        room.fold(rest.len(), usize::saturating_sub)
    }

    /// Tries promising nodes first: those whose domains have few members of the group, then those
    /// with the most free resources.
    fn promise(&self, place: usize, node: NodeIndex) -> (Vec<u32>, Reverse<i64>, NodeIndex) {
        let groups = self.of_pod[place].iter().map(|group| &self.groups[*group]);
        let crowd = groups.flat_map(|group| {
            let domains = self.domains[&node].iter();
            domains.map(|domain| group.members.get(domain).copied().unwrap_or(0))
        });
        let columns = self.picture.nodes().columns();
        let free = columns.resource(CPU).map_or(0, |cpu| {
            columns.allocatable(cpu)[node.index()] - columns.requested(cpu)[node.index()]
        });
        (crowd.collect(), Reverse(free), node)
    }

    fn count(
        &mut self,
        place: usize,
        node: NodeIndex,
        change: fn(&mut GroupCost, &[(usize, usize)]),
    ) {
        for group in &self.of_pod[place] {
            change(&mut self.groups[*group], &self.domains[&node]);
        }
    }
}

impl GroupCost {
    fn new(size: u32, tolerance: u32, domains: &BTreeMap<NodeIndex, Vec<(usize, usize)>>) -> Self {
        let all: BTreeSet<(usize, usize)> = domains.values().flatten().copied().collect();
        let least = std::array::from_fn(|level| {
            let count = all.iter().filter(|(own, _)| *own == level).count();
            let held = u32::try_from(count).unwrap_or(u32::MAX).saturating_mul(tolerance);
            u32::from(count > 0 && tolerance > 0 && held < size)
        });
        Self { tolerance, missing: 0, members: BTreeMap::new(), least }
    }

    fn add(&mut self, domains: &[(usize, usize)]) {
        domains.iter().for_each(|domain| *self.members.entry(*domain).or_default() += 1);
    }

    fn remove(&mut self, domains: &[(usize, usize)]) {
        domains.iter().for_each(|domain| _ = self.members.entry(*domain).and_modify(|it| *it -= 1));
    }

    /// A lower bound for the result.
    fn cost(&self) -> Cost {
        let spare = self.tolerance.saturating_sub(self.missing);
        let mut lost = [0; LEVELS.len()];
        for ((level, _), members) in &self.members {
            lost[*level] += u32::from(*members > spare && self.tolerance > 0);
        }
        if self.missing > self.tolerance {
            return [1, 0, lost.iter().sum()];
        }
        let stops = lost.iter().zip(&self.least).map(|(lost, least)| lost.max(least)).sum();
        [0, u32::from(stops > 0 || spare == 0), stops]
    }
}

/// Whether two pods are equal, and fit in any order.
fn are_twins(pods: &[Arc<PodInfo>], picture: &Snapshot) -> bool {
    let view = picture.view();
    pods.iter().all(|pod| {
        pod.is_of("StatefulSet")
            && pod.template.owner == pods[0].template.owner
            && pod.key.namespace == pods[0].key.namespace
            && pod.spec.topology_spread_constraints.is_empty()
            && !has_volume(pod, &view)
    })
}

/// The groups in which a pod votes.
fn voting(picture: &Snapshot, pod: &PodInfo) -> Vec<Membership> {
    let memberships = picture.view().memberships(pod).into_iter();
    memberships.filter(|membership| membership.voter).collect()
}

/// The domains of each node. Levels with a single domain are left out, because no placement can
/// help there.
fn domains(picture: &Snapshot) -> BTreeMap<NodeIndex, Vec<(usize, usize)>> {
    let nodes: Vec<NodeIndex> = picture.nodes().present().iter().collect();
    let mut numbers: FxHashMap<(usize, Vec<Str>), usize> = FxHashMap::default();
    let mut found: BTreeMap<NodeIndex, Vec<(usize, usize)>> = BTreeMap::new();
    for level in 0..LEVELS.len() {
        let named = nodes
            .iter()
            .filter_map(|node| Some((*node, domain(&picture.nodes().info(*node).labels, level)?)));
        let named: Vec<(NodeIndex, Vec<Str>)> = named.collect();
        if named.iter().all(|(_, name)| *name == named[0].1) {
            continue;
        }
        for (node, name) in named {
            let next = numbers.len();
            let number = *numbers.entry((level, name)).or_insert(next);
            found.entry(node).or_default().push((level, number));
        }
    }
    nodes.into_iter().for_each(|node| _ = found.entry(node).or_default());
    found
}

/// The name of a domain, with its wider domains if necessary.
fn domain(labels: &Labels, level: usize) -> Option<Vec<Str>> {
    let own = labels.get(LEVELS[level].0)?.clone();
    let mut name = vec![own];
    let mut level = level;
    while !LEVELS[level].1 {
        level -= 1;
        name.push(labels.get(LEVELS[level].0).cloned().unwrap_or_default());
    }
    Some(name)
}
