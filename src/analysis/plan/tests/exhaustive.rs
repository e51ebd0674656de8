//! Compares plans for small clusters with a search that tries every move of every member.

use std::collections::{BTreeMap, BTreeSet};

use super::super::trial::Trial;
use super::*;
use crate::analysis::replay::Progress;
use crate::moves::Members;
use crate::placement::Stops;
use crate::safety::piles_up;
use crate::snapshot::{NodeIndex, Overlay};
use crate::testing::one_in;

/// The search ends after this many placements, because more would take too long.
const PLACEMENTS_MAX: usize = 300;

/// The members that have moved, by uid, each with its new node and whether it gets new volumes.
type Placement = BTreeMap<Str, (NodeIndex, bool)>;

struct Everything<'a> {
    trial: Trial<'a>,
    domains: FailureDomains,
    /// The safety check that decides whether a member may move.
    replay: Replay<'a>,
}

impl Everything<'_> {
    /// Applies the moves in `placement` to the trial cluster, calls `ask`, and undoes the moves.
    fn with<T>(&mut self, placement: &Placement, ask: impl FnOnce(&mut Self) -> T) -> T {
        let today = self.replay.view;
        let name = |node| today.nodes().name(node).clone();
        for (uid, (node, new_volumes)) in placement {
            let from = name(today.snapshot().node_of(uid).unwrap());
            let planned = moves::Move::new(today.snapshot().pod(uid).unwrap(), from, name(*node));
            let planned = moves::Move { new_volumes: *new_volumes, ..planned };
            self.trial.make(&planned, self.replay.schedulers).unwrap();
        }
        let answer = ask(self);
        self.trial.undo_all();
        answer
    }

    /// Counts the single failures that stop a database in the trial cluster. Returns `usize::MAX`
    /// if the moves have piled up members in a domain, so that this placement never wins.
    fn stops(&self) -> usize {
        let today = ClusterStanding::of(self.replay.view, &self.domains).groups;
        let groups = ClusterStanding::of(&self.trial.view(), &self.domains).groups;
        if today.iter().zip(&groups).any(|(before, after)| piles_up(before, after)) {
            return usize::MAX;
        }
        groups.iter().map(|group| Stops::of(group, &self.domains).own().count()).sum()
    }

    /// Returns each possible next move that stops no database: the member's uid, the target node,
    /// and whether the member needs new volumes. Members in `placement` do not move again.
    fn moves(&mut self, placement: &Placement) -> Vec<(Str, NodeIndex, bool)> {
        let mut members: BTreeMap<Str, bool> = BTreeMap::new();
        {
            let view = self.trial.view();
            for group in ClusterStanding::of(&view, &self.domains).groups {
                let is_safe = group.tolerance > 0 && group.placed >= group.size;
                for member in group.pods.voters() {
                    *members.entry(member.pod.uid.clone()).or_insert(true) &= is_safe;
                }
            }
        }
        members.retain(|uid, is_safe| *is_safe && !placement.contains_key(uid));
        let mut moves = Vec::new();
        for uid in members.into_keys() {
            let mut known = BTreeSet::new();
            for new_volumes in [false, true] {
                let pod = self.replay.view.snapshot().pod(&uid).unwrap();
                if self.replay.may_move(&Progress::default(), pod, None, new_volumes).is_err() {
                    continue;
                }
                known.extend(self.replay.view.snapshot().node_of(&uid));
                let view = self.trial.view().with(Overlay::without([pod]));
                let (pod, view) = Members::successor(&self.replay, view, pod, new_volumes).unwrap();
                let feasible = self.replay.feasible(&pod, &view);
                let new = feasible.into_iter().filter(|node| known.insert(*node));
                moves.extend(new.map(|node| (uid.clone(), node, new_volumes)));
            }
        }
        moves
    }
}

/// Returns, for 0, 1, 2, … moves, the lowest possible number of failures that stop a database. The
/// list ends early if there are too many placements to try.
fn best(objects: &Objects, moves_max: usize) -> Vec<usize> {
    let mut copy = snapshot(objects);
    let domains = FailureDomains::of(&copy.view(), &Topology::default());
    let [_, parity] = frameworks();
    let today = snapshot(objects);
    let view = today.view();
    let replay = Replay::new(
        &view,
        Schedulers { kube_scheduler: &parity, quorate: &[] },
        &objects.pods,
        &Topology::default(),
    );
    let trial = Trial::new(&mut copy, &objects.pods);
    let mut everything = Everything { trial, domains, replay };
    let mut best = vec![everything.stops()];
    let mut known: BTreeSet<Placement> = [Placement::new()].into();
    let mut last = vec![Placement::new()];
    for _ in 0..moves_max {
        let mut next = Vec::new();
        let mut least = best[best.len() - 1];
        for placement in last {
            let moves = everything.with(&placement, |cluster| cluster.moves(&placement));
            for (uid, node, new_volumes) in moves {
                let mut more = placement.clone();
                more.insert(uid, (node, new_volumes));
                if !known.insert(more.clone()) {
                    continue;
                }
                if known.len() > PLACEMENTS_MAX {
                    return best;
                }
                least = least.min(everything.with(&more, |cluster| cluster.stops()));
                next.push(more);
            }
        }
        best.push(least);
        last = next;
    }
    best
}

#[test]
#[ignore = "needs many seeds"]
fn no_other_moves_repair_more_or_are_fewer() {
    let mut worse = Vec::new();
    let mut compared = 0;
    let sample = one_in(5);
    for seed in sample.of(0..60) {
        let objects = settled(seed);
        let plan = plan_for(&objects);
        if plan.before.stops == 0 {
            continue;
        }
        let best = best(&objects, plan.moves.len() + 1);
        let fewest = best.iter().position(|stops| *stops <= plan.after.stops);
        if best.len() <= plan.moves.len() && fewest.is_none() {
            continue;
        }
        compared += 1;
        let is_better = best.iter().any(|stops| *stops < plan.after.stops);
        if is_better || fewest.is_some_and(|moves| moves < plan.moves.len()) {
            worse.push(format!(
                "cluster {seed}: {} moves leave {}, but {best:?} is possible",
                plan.moves.len(),
                plan.after.stops
            ));
        }
    }
    assert!(compared > sample.share(15), "{compared}");
    assert!(worse.is_empty(), "{} of {compared}:\n{}", worse.len(), worse.join("\n"));
}
