//! Searches for the fewest moves after which no domain is crowded that need not be.
//!
//! It tries all ways to do it with as few moves as the crowded domains need at least, then with one
//! more, and so on. Hosts that make no difference to the databases count as one.

use std::collections::BTreeSet;

use super::crowding::{Crowding, RemainingWork, stopping};
use super::trial::Trial;
use crate::analysis::safety::{Progress, Replay, known_places};
use crate::groups::GroupKey;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding};
use crate::snapshot::{Domain, NodeIndex, NodeSet};

/// If something is in the way of the shortest plan, one that is longer by so many moves may do.
const DETOUR_MAX: u32 = 2;

/// Of a level with so few domains each one is tried, also if they look the same.
const DOMAINS_TRIED_MAX: usize = 16;

/// One member moves to one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct MoveStep {
    pub uid: Str,
    pub to: NodeIndex,
    pub new_volumes: bool,
}

/// Databases that share members, which therefore move together.
pub(super) struct MoveSearch<'s, 'a> {
    pub trial: &'s mut Trial<'a>,
    pub domains: &'s FailureDomains,
    /// Knows where a pod can go, and whether it may leave.
    pub replay: &'s Replay<'a>,
    pub groups: &'s [GroupKey],
    /// The members that this search has moved so far. Nobody wants to move one twice.
    pub moved: BTreeSet<Str>,
    /// Whether one of these was a primary, after which no replica moves any more.
    pub is_primary_moved: bool,
    /// The search gives up after it has looked for the nodes of so many members.
    pub tries_left: usize,
}

/// The nodes that are equally good for a member.
pub(super) struct Choice {
    pub nodes: NodeSet,
    /// The first of them, which stands for all.
    first: NodeIndex,
    /// What is left to do when the member is there.
    pub need: RemainingWork,
    pub new_volumes: bool,
}

struct MovableMember {
    uid: Str,
    is_primary: bool,
}

impl MoveSearch<'_, '_> {
    /// The fewest moves after which no domain is crowded. If this is impossible, the search takes
    /// the best next move again and again, as long as fewer failures then stop a database.
    pub(super) fn steps(&mut self) -> Vec<MoveStep> {
        let moves_min = self.need().moves_min;
        for moves in moves_min..=moves_min + DETOUR_MAX {
            for new_volumes in [false, true] {
                if let Some(steps) = self.within(moves, new_volumes) {
                    return steps;
                }
            }
        }
        self.downhill()
    }

    /// What is left to do.
    pub(super) fn need(&self) -> RemainingWork {
        let view = self.trial.view();
        let groups =
            self.groups.iter().filter_map(|key| GroupStanding::of(&view, self.domains, key));
        groups.fold(RemainingWork::default(), |need, group| {
            let stops = stopping(&group).len();
            need.and(RemainingWork { stops, ..Crowding::of(&group, self.domains).need() })
        })
    }

    /// At most so many moves that leave no domain crowded, if there are any.
    fn within(&mut self, moves: u32, new_volumes: bool) -> Option<Vec<MoveStep>> {
        let need = self.need();
        if need.surplus == 0 {
            return Some(Vec::new());
        }
        if need.moves_min > moves {
            return None;
        }
        for candidate in self.candidates() {
            self.tries_left = self.tries_left.checked_sub(1)?;
            for choice in self.choices(&candidate.uid, new_volumes) {
                if choice.need.moves_min >= moves && choice.need.surplus > 0 {
                    continue;
                }
                let step = self.step(&candidate, &choice);
                let found =
                    self.after(&candidate, &step, |search| search.within(moves - 1, new_volumes));
                if let Some(mut steps) = found {
                    steps.insert(0, step);
                    return Some(steps);
                }
            }
        }
        None
    }

    /// Takes the best next move again and again.
    fn downhill(&mut self) -> Vec<MoveStep> {
        let before = self.need();
        let mut best: Option<(RemainingWork, MovableMember, Choice)> = None;
        for candidate in self.candidates() {
            let choices = self.choices(&candidate.uid, true);
            let Some(choice) = choices.into_iter().min_by_key(|one| (one.need, one.new_volumes))
            else {
                continue;
            };
            if choice.need < best.as_ref().map_or(before, |(need, ..)| *need) {
                best = Some((choice.need, candidate, choice));
            }
        }
        let Some((need, candidate, choice)) = best else { return Vec::new() };
        let step = self.step(&candidate, &choice);
        let more = self.after(&candidate, &step, |search| Some(search.downhill()));
        let more = more.unwrap_or_default();
        if more.is_empty() && need.stops >= before.stops {
            return Vec::new();
        }
        [vec![step], more].concat()
    }

    fn step(&self, candidate: &MovableMember, choice: &Choice) -> MoveStep {
        MoveStep { uid: candidate.uid.clone(), to: choice.first, new_volumes: choice.new_volumes }
    }

    /// The result of `then` in a cluster in which the member has moved.
    fn after<T>(
        &mut self,
        candidate: &MovableMember,
        step: &MoveStep,
        then: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<T> {
        let evicted = self.trial.evict(&step.uid, step.new_volumes)?;
        self.trial.place(&evicted, step.to);
        let was_primary_moved = self.is_primary_moved;
        self.is_primary_moved |= candidate.is_primary;
        self.moved.insert(step.uid.clone());
        let result = then(self);
        self.moved.remove(&step.uid);
        self.is_primary_moved = was_primary_moved;
        self.trial.lift(&evicted);
        self.trial.put_back(evicted);
        result
    }

    /// The members in crowded domains that can move: replicas first, and those that were created
    /// last. Of equal members on one host, one is enough.
    fn candidates(&self) -> Vec<MovableMember> {
        let view = self.trial.view();
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        for key in self.groups {
            let Some(group) = GroupStanding::of(&view, self.domains, key) else { continue };
            let crowding = Crowding::of(&group, self.domains);
            let primaries: BTreeSet<&Str> =
                group.pods.primaries().map(|member| &member.pod.uid).collect();
            for member in group.voters().into_iter().rev() {
                let uid = &member.pod.uid;
                let is_primary = primaries.contains(uid);
                if !crowding.contains(member.node)
                    || self.moved.contains(uid)
                    || self.trial.has_moved(uid)
                    || (self.is_primary_moved && !is_primary)
                    || member.pod.is_of("Job")
                    || !self.may_move(uid, false)
                {
                    continue;
                }
                let rack = member.membership.rack.clone();
                let keys: Vec<GroupKey> =
                    view.memberships(&member.pod).into_iter().map(|one| one.key).collect();
                let volumes = !member.pod.volumes.is_empty();
                if known.insert((member.node, is_primary, rack, keys, volumes)) {
                    found.push(MovableMember { uid: uid.clone(), is_primary });
                }
            }
        }
        found.sort_by_key(|candidate| candidate.is_primary);
        found
    }

    /// Where a member can go, the best first.
    pub(super) fn choices(&mut self, uid: &str, new_volumes: bool) -> Vec<Choice> {
        let mut choices = Vec::new();
        let mut known = NodeSet::default();
        for new_volumes in [false, true].into_iter().take(1 + usize::from(new_volumes)) {
            if new_volumes && !self.may_move(uid, true) {
                break;
            }
            let Some(evicted) = self.trial.evict(uid, new_volumes) else { break };
            known.insert(evicted.from);
            let has_volumes = evicted.pod.has_claims();
            let view = self.trial.view();
            let mut others: NodeSet =
                self.replay.feasible(&evicted.pod, &view).into_iter().collect();
            others.intersect_with(&known_places(&view, self.domains, evicted.from));
            others.difference_with(&known);
            known.union_with(&others);

            for nodes in self.alike(others) {
                let Some(first) = nodes.iter().next() else { continue };
                self.trial.place(&evicted, first);
                let need = self.need();
                self.trial.lift(&evicted);
                choices.push(Choice { nodes, first, need, new_volumes });
            }
            self.trial.put_back(evicted);
            if !has_volumes {
                break;
            }
        }
        choices.sort_by_key(|choice| (choice.need, choice.new_volumes));
        choices
    }

    /// Hosts that make no difference to these databases, together.
    fn alike(&self, nodes: NodeSet) -> Vec<NodeSet> {
        let view = self.trial.view();
        let groups = self.groups.iter().map(|key| view.group(key));
        let members: BTreeSet<NodeIndex> = groups
            .flat_map(|group| group.voters().map(|one| one.node).collect::<Vec<_>>())
            .collect();

        let mut classes = vec![nodes];
        for level in &self.domains.levels {
            let distinct: BTreeSet<Domain> = match level.column.len() <= DOMAINS_TRIED_MAX {
                true => level.column.domains().collect(),
                false => members.iter().filter_map(|node| level.domain(*node)).collect(),
            };
            let sets = distinct.into_iter().map(|domain| {
                let mut nodes = NodeSet::default();
                level.column.add_nodes(domain, &mut nodes);
                nodes
            });
            classes = NodeSet::split(classes, &sets.collect::<Vec<_>>());
        }
        for domain in &self.domains.declared {
            classes = NodeSet::split(classes, std::slice::from_ref(&domain.hosts));
        }
        classes
    }

    /// Asks about the cluster of today: each move ends with all members ready again.
    fn may_move(&self, uid: &str, new_volumes: bool) -> bool {
        let pod = self.replay.view.snapshot().pod(uid);
        let is_last_resort = |group: &GroupStanding<'_>| {
            let crowding = Crowding::of(group, self.domains);
            let crowded = group.pods.voters().filter(|member| crowding.contains(member.node));
            self.replay.none_waits_for_budget(crowded).is_ok()
        };
        pod.is_some_and(|pod| {
            self.replay.may_move(&Progress::default(), pod, new_volumes).is_ok()
                && (!new_volumes
                    || self.replay.groups(self.replay.view, pod).iter().all(is_last_resort))
        })
    }
}
