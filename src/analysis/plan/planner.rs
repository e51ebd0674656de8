//! Plans moves for one database after the other. If the databases compete for room, it tries them
//! in another order.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use petgraph::unionfind::UnionFind;
use rustc_hash::FxHashMap;

use super::PlanQuestion;
use super::trial::Trial;
use crate::analysis::audit::Obstacle;
use crate::analysis::replay::Replay;
use crate::groups::GroupKey;
use crate::model::Str;
use crate::moves::{Members, Move, Outlook, Search};
use crate::placement::{FailureDomains, GroupStanding};
use crate::safety::{Crowding, Exposure, Restriction};
use crate::snapshot::{PodInfo, Snapshot, View};

/// The most orders of the databases that the planner tries.
const ORDERS_MAX: usize = 4;

/// The most passes over the databases in one order. A database that found no room is tried again
/// after the others have moved.
const ROUNDS_MAX: usize = 3;

/// A planned move, with the member's group and all groups that share members with it.
#[derive(Clone, Debug)]
pub(super) struct Moved {
    pub groups: Vec<GroupKey>,
    pub planned: Move,
}

pub(super) struct Planner<'s, 'a> {
    question: &'s PlanQuestion<'a>,
    replay: &'s Replay<'s>,
    trial: Trial<'s>,
    moves: Vec<Moved>,
    /// The groups that have too many members in one domain. Groups that share members form one
    /// entry.
    crowded: Vec<Vec<GroupKey>>,
}

/// The cost of a plan, where less is better. It compares, in this order: the failures that still
/// stop a database, the moves, the new volumes, and the nodes closed during moves.
type Cost = (Exposure, usize, usize, usize);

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

    /// Plans moves until no domain has too many members of a database, as far as moves can achieve
    /// that.
    pub(super) fn repair_all(&mut self, today: &[&GroupStanding<'_>]) {
        self.crowded = together(today, &self.replay.domains);
        let mut order: Vec<usize> = (0..self.crowded.len()).collect();
        let mut best: Option<(Cost, Vec<Moved>)> = None;
        for _ in 0..ORDERS_MAX {
            let (cost, in_trouble) = self.repair_in(&order);
            if best.as_ref().is_none_or(|(least, _)| cost < *least) {
                best = Some((cost, self.moves.clone()));
            }
            let hindered = self.hindered(in_trouble);
            let mut next = order.clone();
            next.sort_by_cached_key(|place| !hindered.contains(place));
            if next == order {
                break;
            }
            order = next;
        }
        if let Some((_, moves)) = best {
            moves
                .iter()
                .for_each(|one| _ = self.trial.make(&one.planned, self.question.schedulers));
            self.moves = moves;
        }
    }

    /// Returns the entries of `in_trouble` that would get a better result if they were planned
    /// first. As a side effect, undoes all moves planned so far.
    fn hindered(&mut self, in_trouble: BTreeSet<usize>) -> BTreeSet<usize> {
        let results: Vec<_> = in_trouble.iter().map(|place| self.result_of(*place)).collect();
        let mut hindered = BTreeSet::new();
        for (place, among_others) in in_trouble.into_iter().zip(results) {
            self.start_over();
            self.repair(&self.crowded[place].clone());
            hindered.extend((self.result_of(place) < among_others).then_some(place));
        }
        self.start_over();
        hindered
    }

    /// Returns how exposed to failures the entry `place` of `crowded` still is, and its number of
    /// moves.
    fn result_of(&self, place: usize) -> (Exposure, usize) {
        let groups = &self.crowded[place];
        let moves = self.moves.iter().filter(|moved| moved.groups == *groups);
        (self.outlook(groups).exposure, moves.count())
    }

    fn start_over(&mut self) {
        self.trial.undo_all();
        self.moves.clear();
    }

    /// For each group that still needs moves after the planning, returns what prevents them.
    pub(super) fn obstacles(&self) -> BTreeMap<GroupKey, Obstacle> {
        let view = self.trial.view();
        let domains = &self.replay.domains;
        let found = self.crowded.iter().flatten().filter_map(|key| {
            let group = GroupStanding::of(&view, domains, key)?;
            let obstacle =
                needs_moves(&group, domains).then(|| Obstacle::of(self.replay, &view, &group));
            Some((key.clone(), obstacle??))
        });
        found.collect()
    }

    /// Plans the databases in this order. Returns the cost, and the databases that stayed crowded
    /// after a pass or needed more than their minimum of moves, possibly because others took their
    /// room.
    fn repair_in(&mut self, order: &[usize]) -> (Cost, BTreeSet<usize>) {
        let mut in_trouble = BTreeSet::new();
        let mut left: Vec<usize> = order.to_vec();
        for _ in 0..ROUNDS_MAX {
            let moves_before = self.moves.len();
            left.retain(|place| {
                let groups = self.crowded[*place].clone();
                let moves_min = self.outlook(&groups).moves_min as usize;
                let before = self.moves.len();
                self.repair(&groups);
                let is_crowded = self.outlook(&groups).moves_min > 0;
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
            self.outlook(&all).exposure,
            self.moves.len(),
            self.moves.iter().filter(|one| one.planned.new_volumes).count(),
            self.moves.iter().map(|one| one.planned.closed.len()).sum(),
        );
        (cost, in_trouble)
    }

    /// Plans the moves for one set of groups that share members, and applies them to the trial
    /// cluster.
    fn repair(&mut self, groups: &[GroupKey]) {
        let schedulers = self.question.schedulers;
        let view = self.trial.view();
        for planned in Search::new(&view, &self.replay.domains, groups, schedulers, self).moves() {
            if self.trial.make(&planned, schedulers).is_none() {
                return;
            }
            self.moves.push(Moved { groups: groups.to_vec(), planned });
        }
    }

    fn outlook(&self, groups: &[GroupKey]) -> Outlook {
        Outlook::of(&self.trial.view(), &self.replay.domains, groups)
    }
}

/// Passes the questions of the search for moves on to `self.replay`, but forbids a second move of a
/// member that this plan has already moved.
impl Members for Planner<'_, '_> {
    fn successor<'v>(
        &self,
        view: View<'v>,
        pod: &PodInfo,
        new_volumes: bool,
    ) -> Option<(PodInfo, View<'v>)> {
        Members::successor(self.replay, view, pod, new_volumes)
    }

    fn restrictions(&self, pod: &PodInfo, new_volumes: bool) -> Option<Vec<Restriction>> {
        if self.trial.has_moved(&pod.uid) {
            return None;
        }
        self.replay.restrictions(pod, new_volumes)
    }
}

/// Whether moves would make this group safer. Always false while members are missing or down,
/// because those have to come back first.
fn needs_moves(group: &GroupStanding<'_>, domains: &FailureDomains) -> bool {
    group.placed >= group.size
        && group.availability.down.is_empty()
        && Crowding::of(group, domains).moves_min() > 0
}

/// Returns the groups that need moves, the worst first. Groups that share members, directly or
/// through other groups, form one entry.
fn together(groups: &[&GroupStanding<'_>], domains: &FailureDomains) -> Vec<Vec<GroupKey>> {
    let mut sets = UnionFind::<usize>::new(groups.len());
    let mut first_of: FxHashMap<&Str, usize> = FxHashMap::default();
    for (place, group) in groups.iter().enumerate() {
        for member in group.pods.voters() {
            let first = *first_of.entry(&member.pod.uid).or_insert(place);
            sets.union(first, place);
        }
    }
    let crowded = groups.iter().enumerate().filter(|(_, group)| needs_moves(group, domains));
    let crowded: BTreeSet<usize> = crowded.map(|(place, _)| sets.find(place)).collect();
    let mut together: BTreeMap<usize, Vec<&GroupStanding<'_>>> = BTreeMap::new();
    for (place, group) in groups.iter().enumerate() {
        let set = sets.find(place);
        if crowded.contains(&set) {
            together.entry(set).or_default().push(group);
        }
    }

    // Rank by the number of levels at which a failure stops the group. A group that one host stops
    // ranks first, because that host's rack and zone stop it too.
    let stopping_levels = |group: &&GroupStanding<'_>| {
        group.spread_levels().filter(|level| !level.lost_by.is_empty()).count()
    };
    let mut together: Vec<_> = together.into_values().collect();
    together.sort_by_cached_key(|groups| Reverse(groups.iter().map(stopping_levels).max()));
    together.iter().map(|groups| groups.iter().map(|group| group.key.clone()).collect()).collect()
}
