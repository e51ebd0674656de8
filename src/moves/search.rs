//! Searches for the fewest moves that leave no failure domain with too many members of a database,
//! as far as that can be avoided.
//!
//! The search first tries all plans with the lowest number of moves that could be enough, then all
//! with one move more, and so on. Hosts that are equivalent for the databases are tried only once.

use std::collections::BTreeSet;
use std::iter::repeat;
use std::sync::Arc;

use super::better::may_be_primary;
use super::better::{crowded_members, outcomes};
use super::volumes::home_nodes;
use super::{Move, Schedulers};
use crate::groups::GroupKey;
use crate::model::Str;
use crate::placement::{FailureDomains, GroupStanding};
use crate::safety::{Crowding, Exposure, Restriction, groups_of};
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo, View};

/// How many moves a plan may have beyond the theoretical minimum, if no shorter plan is possible.
const DETOUR_MAX: u32 = 2;

/// Limits how often the search for one plan looks for the target nodes of a member. The limit is
/// `TRIES_MAX` divided by the number of nodes, because each try takes longer in a larger cluster,
/// but at least `TRIES_MIN`.
const TRIES_MAX: usize = 20_000;
const TRIES_MIN: usize = 20;

/// The most members of a group for which the full search is used. For larger groups, the search
/// repeatedly takes the first move that helps.
const SEARCHED_MEMBERS_MAX: u32 = 32;

/// The search in a large database gives up once this many attempts to steer a member to a better
/// node have failed, because the remaining members would fail in the same way.
const UNSTEERED_MAX: usize = 32;

/// The information about members that the caller provides to the search.
pub(crate) trait Members {
    /// Returns the pending pod that a controller would create to replace a member, and the cluster
    /// as it would be then. Returns None if no controller would create one. The parameter `view` is
    /// the cluster without the member.
    fn successor<'v>(
        &self,
        view: View<'v>,
        pod: &PodInfo,
        new_volumes: bool,
    ) -> Option<(PodInfo, View<'v>)>;

    /// Returns the risks that a person would have to accept to move the member. Returns None if the
    /// member must not move.
    fn restrictions(&self, pod: &PodInfo, new_volumes: bool) -> Option<Vec<Restriction>>;
}

/// Measures how badly some groups are placed. A smaller value is better.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Outlook {
    pub exposure: Exposure,
    /// A lower bound for the number of moves that are still needed. 0 if no move can help any more.
    pub moves_min: u32,
}

/// The search for moves for a set of groups. Groups that share members are searched together.
pub(crate) struct Search<'a> {
    start: &'a View<'a>,
    domains: &'a FailureDomains,
    groups: &'a [GroupKey],
    schedulers: Schedulers<'a>,
    members: &'a dyn Members,
    /// The members that the plan has moved so far. No member is moved twice.
    moved: Overlay,
    /// Whether the plan has moved a primary. Primaries move last, so no replica may move after
    /// that.
    is_primary_moved: bool,
    tries_left: usize,
}

#[derive(Clone)]
struct Candidate {
    pod: Arc<PodInfo>,
    node: NodeIndex,
    is_primary: bool,
    rack: Option<Str>,
}

/// A member, and nodes that are equally good for it.
#[derive(Clone)]
struct Choice {
    member: Candidate,
    nodes: NodeSet,
    /// The first of `nodes`, which represents all of them in the search.
    first: NodeIndex,
    new_volumes: bool,
    outlook: Outlook,
    /// Whether the member would still be in a crowded domain after the move.
    is_crowded: bool,
}

/// What the search in a large database has tried so far.
#[derive(Default)]
struct Tried {
    /// The moves that were tried: the member's uid, and whether new volumes were allowed.
    members: BTreeSet<(Str, bool)>,
    unsteered: usize,
}

impl Choice {
    /// Whether this move leaves the groups better placed than `before`. A move that needs a new
    /// volume must also take the member out of all crowded failure domains.
    fn helps(&self, before: Outlook) -> bool {
        self.outlook < before && !(self.new_volumes && self.is_crowded)
    }
}

impl Outlook {
    pub(crate) fn of(view: &View<'_>, domains: &FailureDomains, groups: &[GroupKey]) -> Self {
        let groups = groups.iter().filter_map(|key| GroupStanding::of(view, domains, key));
        groups.fold(Self::default(), |sum, group| sum.and(&Crowding::of(&group, domains)))
    }

    fn of_standings(groups: &[GroupStanding<'_>], domains: &FailureDomains) -> Self {
        groups.iter().fold(Self::default(), |sum, group| sum.and(&Crowding::of(group, domains)))
    }

    fn and(self, group: &Crowding<'_>) -> Self {
        Self {
            exposure: [self.exposure, group.exposure()].into_iter().sum(),
            moves_min: self.moves_min.max(group.moves_min()),
        }
    }
}

impl<'a> Search<'a> {
    pub(crate) fn new(
        start: &'a View<'a>,
        domains: &'a FailureDomains,
        groups: &'a [GroupKey],
        schedulers: Schedulers<'a>,
        members: &'a dyn Members,
    ) -> Self {
        let moved = Overlay::default();
        let is_primary_moved = false;
        Self { start, domains, groups, schedulers, members, moved, is_primary_moved, tries_left: 0 }
    }

    /// Runs the search, and returns the moves in the order in which to make them. Moves at the end
    /// of the plan are dropped if they do not reduce the number of failures that would stop a
    /// database.
    pub(crate) fn moves(mut self) -> Vec<Move> {
        let mut moves = Vec::new();
        let mut groups = self.standings(self.start);
        let mut outlook = Outlook::of_standings(&groups, self.domains);
        let mut useful = (0, outlook.exposure);
        let is_large = groups.iter().any(|it| it.placed > SEARCHED_MEMBERS_MAX);
        let mut plan = if is_large { Vec::new() } else { self.plan() };
        let mut tried = Tried::default();

        loop {
            let next = match plan.pop() {
                Some(step) => {
                    self.move_for_step(&step, &mut plan).map(|found| (step.member, found))
                }
                None if is_large => self.first_helpful(&groups, outlook, &mut tried),
                None => None,
            };
            let Some((member, (found, node))) = next else { break };
            moves.push(found);
            self.place(&member, node);

            groups = self.standings(&self.view());
            outlook = Outlook::of_standings(&groups, self.domains);
            if outlook.exposure.has_fewer_stops_than(useful.1) {
                useful = (moves.len(), outlook.exposure);
            }
        }
        moves.truncate(useful.0);
        moves
    }

    /// Finds the first crowded member that has a helpful move, and returns its best move. All
    /// members are tried with their current volumes before any gets new ones.
    fn first_helpful(
        &self,
        groups: &[GroupStanding<'_>],
        before: Outlook,
        tried: &mut Tried,
    ) -> Option<(Candidate, (Move, NodeIndex))> {
        let members = (before.moves_min > 0).then(|| self.crowded(groups))?;
        let mut tries = [false, true].into_iter().flat_map(|it| members.iter().zip(repeat(it)));
        tries.find_map(|(member, new_volumes)| {
            let is_new = tried.members.insert((member.pod.uid.clone(), new_volumes));
            if !is_new || tried.unsteered >= UNSTEERED_MAX {
                return None;
            }
            self.members.restrictions(&member.pod, false)?;
            let choices = self.choices(member, new_volumes);
            let best = choices.iter().find(|choice| choice.helps(before))?;
            let mut equal = NodeSet::default();
            for choice in choices.iter().filter(|choice| choice.outlook == best.outlook) {
                equal.union_with(&choice.nodes);
            }
            let route = self.route(best, &equal, best.outlook.moves_min == 0);
            tried.unsteered += usize::from(route.is_none());
            Some((member.clone(), route?))
        })
    }

    /// Returns the fewest moves, in reverse order, after which a domain is crowded only if that
    /// cannot be avoided. If no such plan is found, it repeatedly takes the best single move
    /// instead.
    fn plan(&mut self) -> Vec<Choice> {
        self.tries_left = (TRIES_MAX / self.start.nodes().present().len().max(1)).max(TRIES_MIN);
        let moves_min = self.outlook().moves_min;
        for moves in moves_min..=moves_min + DETOUR_MAX {
            for new_volumes in [false, true] {
                if let Some(plan) = self.within(moves, new_volumes) {
                    return plan;
                }
            }
        }
        self.downhill()
    }

    /// Returns a plan of at most `moves` moves, in reverse order, that ends all avoidable crowding.
    /// Returns None if none is found. `new_volumes` allows moves that give a member new volumes.
    fn within(&mut self, moves: u32, new_volumes: bool) -> Option<Vec<Choice>> {
        match self.outlook().moves_min {
            0 => return Some(Vec::new()),
            moves_min if moves_min > moves => return None,
            _ => {}
        }
        for member in self.candidates() {
            self.tries_left = self.tries_left.checked_sub(1)?;
            let choices = self.choices(&member, new_volumes);
            for choice in choices.into_iter().filter(|choice| choice.outlook.moves_min < moves) {
                let rest =
                    self.after(&member, choice.first, |it| it.within(moves - 1, new_volumes));
                if let Some(mut plan) = rest {
                    plan.push(choice);
                    return Some(plan);
                }
            }
        }
        None
    }

    fn downhill(&mut self) -> Vec<Choice> {
        let before = self.outlook();
        let choices = self.candidates().into_iter().flat_map(|member| self.choices(&member, true));
        let choices = Vec::from_iter(choices);
        let helpful = choices.iter().filter(|choice| choice.helps(before));
        let best = helpful.min_by_key(|choice| (choice.outlook, choice.new_volumes));
        let best = best.or_else(|| choices.iter().find(|it| self.helps_with_sibling(it, before)));
        let Some(best) = best.cloned() else { return Vec::new() };

        let mut plan = self.after(&best.member, best.first, Self::downhill);
        plan.push(best);
        plan
    }

    /// Whether this move helps once another member of the same rack has moved too. The members of a
    /// rack count as one, so a domain gains nothing until the last of them has left.
    fn helps_with_sibling(&mut self, first: &Choice, before: Outlook) -> bool {
        let rack = &first.member.rack;
        if rack.is_none() || first.is_crowded || first.new_volumes || first.outlook > before {
            return false;
        }
        self.after(&first.member, first.first, |search| {
            let siblings = search.candidates().into_iter().filter(|other| other.rack == *rack);
            siblings.flat_map(|other| search.choices(&other, false)).any(|it| it.helps(before))
        })
    }

    /// Turns a planned step into a move, and returns it with the node on which the member will
    /// land, or None if the member cannot be moved there. That node may differ from the planned one
    /// if it is equally good. `rest`, the remainder of the plan, is then planned anew. If that
    /// would change its length, the member is steered to the planned node instead.
    fn move_for_step(
        &mut self,
        step: &Choice,
        rest: &mut Vec<Choice>,
    ) -> Option<(Move, NodeIndex)> {
        let choices = self.choices(&step.member, step.new_volumes);
        let planned = choices.iter().find(|choice| choice.nodes.contains(step.first))?;
        let mut equal = NodeSet::default();
        for choice in choices.iter().filter(|choice| choice.outlook <= planned.outlook) {
            equal.union_with(&choice.nodes);
        }

        let (found, node) = self.route(step, &equal, rest.is_empty())?;
        if node == step.first || rest.is_empty() {
            return Some((found, node));
        }
        let others = self.after(&step.member, node, Self::plan);
        if others.len() == rest.len() {
            *rest = others;
            return Some((found, node));
        }
        self.route(step, &NodeSet::from_iter([step.first]), false)
    }

    /// Plans how to steer the member to one of the `wanted` nodes, and returns the move with the
    /// node on which it will land. Returns None if the member may not move, or cannot be steered
    /// there. Unless `is_last` is set, later moves rely on that node. So, if possible, other nodes
    /// are closed to force the member onto it, or at least into its failure domain.
    fn route(&self, step: &Choice, wanted: &NodeSet, is_last: bool) -> Option<(Move, NodeIndex)> {
        let Choice { member: Candidate { pod, node: from, .. }, new_volumes, .. } = step;
        let (successor, view) = self.successor(pod, *new_volumes)?;
        let home = new_volumes.then(|| home_nodes(self.start, pod)).flatten().unwrap_or_default();
        let steer = |nodes: &NodeSet| self.schedulers.steer(&successor, &view, nodes, &home);

        let free = steer(wanted)?;
        let confined = (!is_last).then(|| {
            let exact = steer(&NodeSet::from_iter([free.node]));
            exact.or_else(|| steer(&self.in_same_domain(free.node, wanted)))
        });
        let may_stray = matches!(confined, Some(None));
        let destination = confined.flatten().unwrap_or(free);

        let found = Move {
            new_volumes: *new_volumes,
            may_stray,
            restrictions: self.members.restrictions(pod, *new_volumes)?,
            ..Move::new(pod, view.nodes().name(*from).clone(), "".into())
        };
        Some((found.steered_to(&destination, &view), destination.node))
    }

    /// Returns the subset of `nodes` in the same failure domain as `node`. For each group, this
    /// uses the widest level at which the group can survive the loss of a domain.
    fn in_same_domain(&self, node: NodeIndex, nodes: &NodeSet) -> NodeSet {
        let mut nodes = nodes.clone();
        for group in self.standings(self.start) {
            let widest = group.spread_levels().find(|level| level.quota.feasible);
            if let Some(level) = widest.and_then(|level| self.domains.level(&level.key)) {
                let is_beside = |other: &NodeIndex| level.domain(*other) == level.domain(node);
                nodes = nodes.iter().filter(is_beside).collect();
            }
        }
        nodes
    }

    /// Returns the crowded members that can move: replicas first, then by fewest restrictions. Of
    /// several equivalent members on one host, only one is returned.
    fn candidates(&self) -> Vec<Candidate> {
        let view = self.view();
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        for member in self.crowded(&self.standings(&view)) {
            let Candidate { pod, node, is_primary, rack } = &member;
            // A member with a hostPath may leave only if it gets new volumes.
            let renewed =
                || if pod.has_claims() { self.members.restrictions(pod, true) } else { None };
            let Some(restrictions) = self.members.restrictions(pod, false).or_else(renewed) else {
                continue;
            };

            let keys: Vec<_> = view.memberships(pod).into_iter().map(|one| one.key).collect();
            let kind = (rack.clone(), keys, pod.volumes.is_empty());
            let order = (*is_primary, restrictions.len());
            if known.insert((*node, *is_primary, restrictions, kind)) {
                found.push((order, member));
            }
        }
        found.sort_by_key(|(order, _)| *order);
        found.into_iter().map(|(_, candidate)| candidate).collect()
    }

    /// Returns the members in crowded domains that have not moved yet. Once a primary has moved,
    /// only primaries are returned.
    fn crowded(&self, groups: &[GroupStanding<'_>]) -> Vec<Candidate> {
        let members = groups.iter().flat_map(|group| {
            crowded_members(group, self.domains).into_iter().map(move |member| (group, member))
        });
        members
            .map(|(group, member)| Candidate {
                pod: member.pod.clone(),
                node: member.node,
                is_primary: may_be_primary(group, member),
                rack: member.membership.rack.clone(),
            })
            .filter(|it| !self.moved.removed.contains(&it.pod.uid))
            .filter(|it| it.is_primary || !self.is_primary_moved)
            .collect()
    }

    /// Returns the possible targets of a member, the best first. With `new_volumes`, this includes
    /// nodes that its current volumes cannot reach.
    fn choices(&self, member: &Candidate, new_volumes: bool) -> Vec<Choice> {
        let pod = &member.pod;
        let view = self.view();
        let own = groups_of(&view, self.domains, pod);
        let mut others = self.groups.to_vec();
        others.retain(|key| own.iter().all(|group| group.key != *key));
        let others = Outlook::of(&view, self.domains, &others);

        let may_renew =
            new_volumes && pod.has_claims() && self.members.restrictions(pod, true).is_some();
        let mut choices = Vec::new();
        let mut known = NodeSet::default();
        for new_volumes in [false].into_iter().chain(may_renew.then_some(true)) {
            let Some((successor, without)) = self.successor(pod, new_volumes) else { break };
            let mut nodes = self.schedulers.feasible(&successor, &without);
            nodes.difference_with(&known);
            known.union_with(&nodes);
            if self.members.restrictions(pod, new_volumes).is_none() {
                continue;
            }

            let outcomes = outcomes(&view, self.domains, &own, pod, member.node, &nodes);
            choices.extend(outcomes.into_iter().filter_map(|(nodes, after)| {
                let first = nodes.iter().next()?;
                let mut outlook = others;
                let mut is_crowded = false;
                for (before, after) in own.iter().zip(&after) {
                    let crowding = Crowding::of(after, self.domains);
                    if self.groups.contains(&before.key) {
                        outlook = outlook.and(&crowding);
                        is_crowded |= crowding.contains(first);
                    } else if crowding.exposure() > Exposure::of(before, self.domains) {
                        return None;
                    }
                }
                let member = member.clone();
                Some(Choice { member, nodes, first, new_volumes, outlook, is_crowded })
            }));
        }
        choices.sort_by_key(|choice| (choice.outlook, choice.new_volumes));
        choices
    }

    /// Runs `then` as if the member had moved to node `to`, and undoes the move afterwards.
    fn after<T>(
        &mut self,
        member: &Candidate,
        to: NodeIndex,
        then: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let before = (self.moved.clone(), self.is_primary_moved);
        self.place(member, to);
        let result = then(self);
        (self.moved, self.is_primary_moved) = before;
        result
    }

    fn place(&mut self, member: &Candidate, to: NodeIndex) {
        self.moved.relocate(&member.pod, to);
        self.is_primary_moved |= member.is_primary;
    }

    fn successor(&self, pod: &Arc<PodInfo>, new_volumes: bool) -> Option<(PodInfo, View<'a>)> {
        self.members.successor(self.view().with(Overlay::without([pod])), pod, new_volumes)
    }

    fn outlook(&self) -> Outlook {
        Outlook::of(&self.view(), self.domains, self.groups)
    }

    fn standings(&self, view: &View<'a>) -> Vec<GroupStanding<'a>> {
        self.groups.iter().filter_map(|key| GroupStanding::of(view, self.domains, key)).collect()
    }

    fn view(&self) -> View<'a> {
        self.start.with(self.moved.clone())
    }
}
