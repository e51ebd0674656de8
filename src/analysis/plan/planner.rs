//! Repairs one database after the other, and tries another order if they are in each other's way.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use petgraph::unionfind::UnionFind;
use rustc_hash::FxHashMap;

use super::PlanQuestion;
use super::crowding::Crowding;
use super::obstacles::obstacle;
use super::search::{MoveSearch, MoveStep};
use super::trial::Trial;
use crate::analysis::audit::{Obstacle, home_nodes};
use crate::analysis::safety::Replay;
use crate::groups::GroupKey;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding};
use crate::snapshot::{NodeIndex, NodeSet, Snapshot};

/// The databases are repaired in so many different orders at most.
const ORDERS_MAX: usize = 4;

/// A database that found no room gets another chance after the others have moved.
const ROUNDS_MAX: usize = 3;

/// The search for one database looks for nodes so often in a cluster with one node. In a larger one
/// each look takes longer, so that there are fewer.
const TRIES_MAX: usize = 20_000;
const TRIES_MIN: usize = 20;

/// A member that moves.
#[derive(Clone, Debug)]
pub(super) struct Moved {
    /// The databases that share members with it.
    pub groups: Vec<GroupKey>,
    pub uid: Str,
    pub from: NodeIndex,
    pub to: NodeIndex,
    pub new_volumes: bool,
    /// The nodes that are cordoned until it has its node.
    pub cordoned: Vec<Str>,
    /// A later move counts on the domain of `to`, but the pod can land in another one.
    pub may_stray: bool,
}

pub(super) struct Planner<'s, 'a> {
    question: &'s PlanQuestion<'a>,
    replay: &'s Replay<'s>,
    trial: Trial<'s>,
    moves: Vec<Moved>,
    /// The databases that are crowded, those that share members together.
    crowded: Vec<Vec<GroupKey>>,
}

/// How good a plan is. Less is better: failures that still stop a database, moves, new volumes and
/// cordoned nodes.
type Cost = (usize, usize, usize, usize);

impl<'s, 'a> Planner<'s, 'a> {
    pub(super) fn new(
        question: &'s PlanQuestion<'a>,
        replay: &'s Replay<'s>,
        copy: &'s mut Snapshot,
    ) -> Self {
        let trial = Trial::new(copy, question.pods);
        Self { question, replay, trial, moves: Vec::new(), crowded: Vec::new() }
    }

    pub(super) fn into_moves(self) -> Vec<Moved> {
        self.moves
    }

    /// Moves members until no domain is crowded that need not be.
    pub(super) fn repair_all(&mut self, today: &[GroupStanding<'_>]) {
        self.crowded = together(today, &self.replay.domains);
        let mut order: Vec<usize> = (0..self.crowded.len()).collect();
        let mut best: Option<(Cost, Vec<Moved>)> = None;
        for _ in 0..ORDERS_MAX {
            let (cost, in_trouble) = self.repair_in(&order);
            if best.as_ref().is_none_or(|(least, _)| cost < *least) {
                best = Some((cost, self.moves.clone()));
            }
            // Those that had to make a detour, or found no room, come first next time.
            let mut next = order.clone();
            next.sort_by_cached_key(|one| !in_trouble.contains(one));
            if next == order {
                break;
            }
            order = next;
            self.trial.undo_to(0);
            self.moves.clear();
        }
        if let Some((_, moves)) = best {
            self.trial.undo_to(0);
            moves.iter().for_each(|one| self.repeat(one));
            self.moves = moves;
        }
    }

    /// Why databases are crowded that need not be.
    pub(super) fn obstacles(&mut self) -> BTreeMap<GroupKey, Obstacle> {
        let keys: BTreeSet<GroupKey> = self.crowded.iter().flatten().cloned().collect();
        let found = keys.into_iter().filter_map(|key| {
            let found = obstacle(&mut self.trial, self.replay, &key)?;
            Some((key, found))
        });
        found.collect()
    }

    /// Repairs the databases in this order. Returns those that are in the way of others, or others
    /// in theirs.
    fn repair_in(&mut self, order: &[usize]) -> (Cost, BTreeSet<usize>) {
        let mut in_trouble = BTreeSet::new();
        let mut left: Vec<usize> = order.to_vec();
        for _ in 0..ROUNDS_MAX {
            let moves_before = self.moves.len();
            left.retain(|place| {
                let groups = self.crowded[*place].clone();
                let moves_min = self.search(&groups).need().moves_min as usize;
                let before = self.moves.len();
                self.repair(&groups);
                let is_crowded = self.search(&groups).need().surplus > 0;
                if is_crowded || self.moves.len() - before > moves_min {
                    in_trouble.insert(*place);
                }
                is_crowded
            });
            if left.is_empty() || self.moves.len() == moves_before {
                break;
            }
        }
        let all: Vec<GroupKey> = self.crowded.iter().flatten().cloned().collect();
        let cost = (
            self.search(&all).need().stops,
            self.moves.len(),
            self.moves.iter().filter(|one| one.new_volumes).count(),
            self.moves.iter().map(|one| one.cordoned.len()).sum(),
        );
        (cost, in_trouble)
    }

    fn search<'p>(&'p mut self, groups: &'p [GroupKey]) -> MoveSearch<'p, 's> {
        let nodes = self.question.view.nodes().present().len();
        MoveSearch {
            moved: BTreeSet::new(),
            is_primary_moved: false,
            tries_left: (TRIES_MAX / nodes.max(1)).max(TRIES_MIN),
            trial: &mut self.trial,
            domains: &self.replay.domains,
            replay: self.replay,
            groups,
        }
    }

    /// Repairs databases that share members.
    fn repair(&mut self, groups: &[GroupKey]) {
        let mut steps = self.search(groups).steps();
        steps.reverse();
        while let Some(step) = steps.pop() {
            let equal = self.equally_good(groups, &step);
            let Some(node) = self.carry_out(groups, &step, &equal, steps.is_empty()) else {
                return;
            };
            if node == step.to || steps.is_empty() {
                continue;
            }
            // The scheduler prefers another node, which may be in the way of the next step.
            let mut others = self.search(groups).steps();
            if others.len() == steps.len() {
                others.reverse();
                steps = others;
                continue;
            }
            self.trial.undo_to(self.trial.moves() - 1);
            self.moves.pop();
            if self.carry_out(groups, &step, &NodeSet::from_iter([step.to]), false).is_none() {
                return;
            }
        }
    }

    /// The nodes where a member is as useful as where the step puts it.
    fn equally_good(&mut self, groups: &[GroupKey], step: &MoveStep) -> NodeSet {
        let choices = self.search(groups).choices(&step.uid, step.new_volumes);
        let planned = choices.iter().find(|choice| choice.nodes.contains(step.to));
        let Some(need) = planned.map(|choice| choice.need) else { return NodeSet::default() };
        let mut equal = NodeSet::default();
        for choice in choices.iter().filter(|choice| choice.need <= need) {
            equal.union_with(&choice.nodes);
        }
        equal
    }

    /// Moves a member to the one of these nodes that its scheduler selects.
    fn carry_out(
        &mut self,
        groups: &[GroupKey],
        step: &MoveStep,
        wanted: &NodeSet,
        is_last: bool,
    ) -> Option<NodeIndex> {
        let schedulers = &self.question.schedulers;
        let today = self.question.view;
        let pod = today.snapshot().pod(&step.uid).filter(|_| step.new_volumes);
        let home = pod.and_then(|pod| home_nodes(today, pod)).unwrap_or_default();
        let evicted = self.trial.evict(&step.uid, step.new_volumes)?;
        let Some(mut steered) = schedulers.steer(&mut self.trial, &evicted, wanted, &home) else {
            self.trial.put_back(evicted);
            return None;
        };

        let mut may_stray = false;
        let beside = (!is_last).then(|| self.in_same_domain(groups, steered.node, wanted));
        if let Some(beside) = beside.filter(|beside| !wanted.is_subset(beside)) {
            match schedulers.steer(&mut self.trial, &evicted, &beside, &home) {
                Some(confined) => steered = confined,
                None => may_stray = true,
            }
        }

        self.moves.push(Moved {
            may_stray,
            groups: groups.to_vec(),
            uid: step.uid.clone(),
            from: evicted.from,
            to: steered.node,
            new_volumes: step.new_volumes,
            cordoned: steered.cordoned,
        });
        let scheduler = schedulers.of(&evicted.pod);
        self.trial.settle(evicted, steered.node, scheduler);
        Some(steered.node)
    }

    /// Those of the nodes that share with `node` the widest domain that each database can lose.
    fn in_same_domain(&self, groups: &[GroupKey], node: NodeIndex, nodes: &NodeSet) -> NodeSet {
        let domains = &self.replay.domains;
        let mut nodes = nodes.clone();
        for group in
            groups.iter().filter_map(|key| GroupStanding::of(self.question.view, domains, key))
        {
            let widest = group.spread_levels().find(|level| level.quota.feasible);
            if let Some(level) = widest.and_then(|level| domains.level(&level.key)) {
                nodes = nodes
                    .iter()
                    .filter(|other| level.domain(*other) == level.domain(node))
                    .collect();
            }
        }
        nodes
    }

    fn repeat(&mut self, moved: &Moved) {
        if let Some(evicted) = self.trial.evict(&moved.uid, moved.new_volumes) {
            let scheduler = self.question.schedulers.of(&evicted.pod);
            self.trial.settle(evicted, moved.to, scheduler);
        }
    }
}

/// The crowded databases, the worst first. Those that share members, directly or through others,
/// are together.
fn together(groups: &[GroupStanding<'_>], domains: &FailureDomains) -> Vec<Vec<GroupKey>> {
    let mut sets = UnionFind::<usize>::new(groups.len());
    let mut first_of: FxHashMap<&Str, usize> = FxHashMap::default();
    for (place, group) in groups.iter().enumerate() {
        for member in group.pods.voters() {
            let first = *first_of.entry(&member.pod.uid).or_insert(place);
            sets.union(first, place);
        }
    }
    let is_crowded = |group: &GroupStanding<'_>| Crowding::of(group, domains).need().surplus > 0;
    let crowded = groups.iter().enumerate().filter(|(_, group)| is_crowded(group));
    let crowded: BTreeSet<usize> = crowded.map(|(place, _)| sets.find(place)).collect();
    let mut together: BTreeMap<usize, Vec<&GroupStanding<'_>>> = BTreeMap::new();
    for (place, group) in groups.iter().enumerate() {
        let set = sets.find(place);
        if crowded.contains(&set) {
            together.entry(set).or_default().push(group);
        }
    }

    // A database that one host stops is also stopped by the rack and the zone of that host.
    let stopping_levels = |group: &&GroupStanding<'_>| {
        group.spread_levels().filter(|level| !level.lost_by.is_empty()).count()
    };
    let mut together: Vec<_> = together.into_values().collect();
    together.sort_by_cached_key(|groups| Reverse(groups.iter().map(stopping_levels).max()));
    together.iter().map(|groups| groups.iter().map(|group| group.key.clone()).collect()).collect()
}
