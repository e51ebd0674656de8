//! GroupLookAhead: a member does not take the node that another member of its group needs.

mod capacity;
mod overlap;
mod siblings;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use self::capacity::{capacity, fitting};
use self::siblings::{Sibling, siblings};
use super::domain_limits::{may_help, voting};
use super::topology_memo;
use crate::api::Mode;
use crate::config::{Base, Point};
use crate::framework::{
    ClusterEvent, Filter, Hint, Influence, Instance, Prepared, ReadyFilter, Refusals, Registration,
    SetPlugin, Status,
};
use crate::groups::Membership;
use crate::placement::{
    Completion, LevelDomains, Quota, Room, TopologyMemo, UnitKind, Units, levels_at_stake,
};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "GroupLookAhead";

const REASON: &str = "node(s) that would leave another member of the group without a suitable node";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "leaves room for members of the same group that fit on few nodes",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(GroupLookAhead { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub(crate) struct GroupLookAhead {
    memo: TopologyMemo,
}

/// The other members of a group that still need a node.
struct Unplaced {
    completion: Completion,
    /// The distinct sets of nodes to which these members are restricted. A member can add two sets:
    /// the nodes that it may use, and those of them that have room for it.
    pinned: Vec<NodeSet>,
}

/// Sorts nodes into classes. Nodes of one class are interchangeable for the unplaced members.
struct Classes<'a> {
    /// Each level, and whether each of its domains is a single node.
    levels: Vec<(&'a Room, bool)>,
    pinned: &'a [NodeSet],
}

#[derive(PartialEq, Eq, Hash)]
struct Class {
    levels: Vec<ClassOnLevel>,
    /// For each set of nodes to which an unplaced member is restricted (`Classes::pinned`), whether
    /// the set contains the nodes of this class.
    suits: Vec<bool>,
}

#[derive(PartialEq, Eq, Hash)]
enum ClassOnLevel {
    Domain(Option<usize>),
    /// On a level where each domain is a single node, nodes differ only in how many more members
    /// they can take.
    Left(Option<u32>),
}

impl SetPlugin for GroupLookAhead {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        let memberships = view.memberships(pod);
        if let Some(dead_ends) = overlap::dead_ends(pod, &memberships, view, &self.memo) {
            return Prepared::filter(dead_ends);
        }
        let mut counted = voting(&memberships, view, UnitKind::Voters);
        match counted.next().and_then(|membership| self.unplaced(pod, membership, view)) {
            Some(unplaced) => Prepared::filter(unplaced),
            None => Prepared::Skip,
        }
    }

    fn hint(&self, pod: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        match event {
            ClusterEvent::Storage(_) => Hint::Queue,
            other => may_help(pod, other),
        }
    }
}

impl GroupLookAhead {
    /// Describes the other members that still need a node. Returns None if none of them is
    /// restricted to certain nodes, or if they could not all be placed even without the pod and
    /// without the limits of preferred levels.
    fn unplaced(
        &self,
        pod: &PodInfo,
        membership: &Membership,
        view: &View<'_>,
    ) -> Option<Unplaced> {
        let group = view.group(&membership.key);
        let usable = eligible_nodes(pod, view);
        let others = siblings(pod, &membership.key, &group, &usable, view);
        let mut eligible = usable;
        others.iter().for_each(|other| eligible.union_with(&other.nodes));
        if !others.iter().any(|other| is_pinned(other, pod, &eligible, view)) {
            return None;
        }

        let allowed: Vec<NodeSet> = others.iter().map(|other| other.nodes.clone()).collect();
        let with_room = others.iter().map(|other| fitting(other.requests, &other.nodes, view));
        let with_room: Vec<NodeSet> = with_room.collect();
        let mut pinned: Vec<NodeSet> = Vec::new();
        for nodes in allowed.iter().chain(&with_room) {
            if nodes.len() < eligible.len() && !pinned.contains(nodes) {
                pinned.push(nodes.clone());
            }
        }

        let domains = self.memo.domains(view);
        let units = Units::beside(&pod.uid, membership, &group);
        let mut levels: Vec<(Room, Mode)> = Vec::new();
        for (level, mode) in levels_at_stake(&pod.uid, &group, &membership.definition, &domains) {
            let quota = Quota::new(units.size, units.tolerance, level.count(&eligible));
            let quota = quota.at_most(membership.definition.max_members);
            levels.push((level_capacity(level, quota.members_max, &units, &eligible), mode));
        }
        let requests = others.iter().map(|other| other.requests).chain([&pod.template.requests]);
        levels.push((capacity(&Vec::from_iter(requests), &eligible, view), Mode::Required));
        levels.reverse();

        let sample = sample_of_each_class(&levels, &pinned, &eligible, allowed.len() + 1);
        let among = |mut rest: Vec<NodeSet>| {
            rest.iter_mut().for_each(|nodes| nodes.intersect_with(&sample));
            Completion { levels: Vec::new(), rest }
        };
        // If the members do not fit into the free room, ignore room, because it may become free
        // later. The limits of the domains still apply.
        let completion = relax_until_placeable(among(with_room), levels.clone())
            .or_else(|| relax_until_placeable(among(allowed), levels.split_off(1)));
        completion.map(|completion| Unplaced { completion, pinned })
    }
}

/// Whether the `other` member is restricted to certain nodes: it may not use all `eligible` nodes,
/// or it does not fit on some node on which `pod` fits.
fn is_pinned(other: &Sibling<'_>, pod: &PodInfo, eligible: &NodeSet, view: &View<'_>) -> bool {
    let own = &pod.template.requests;
    other.nodes.len() < eligible.len()
        || other.requests != own
            && !fitting(own, eligible, view).is_subset(&fitting(other.requests, eligible, view))
}

/// How many more members each domain of a level may have.
fn level_capacity(level: &LevelDomains, limit: u32, units: &Units, eligible: &NodeSet) -> Room {
    let found = eligible.iter().filter_map(|node| Some((node, level.domain(node)?.index())));
    let domains = level.column.domains();
    let mut left: BTreeMap<usize, u32> = domains.map(|domain| (domain.index(), limit)).collect();
    for (domain, _) in units.by_domain(level) {
        left.entry(domain.index()).and_modify(|left| *left = left.saturating_sub(1));
    }
    Room { domain: found.collect(), left }
}

/// Returns up to `members` nodes of each class, because the members cannot use more than that. A
/// flow network decides whether all members can be placed, and fewer nodes keep it small.
fn sample_of_each_class(
    levels: &[(Room, Mode)],
    pinned: &[NodeSet],
    usable: &NodeSet,
    members: usize,
) -> NodeSet {
    let mut found: FxHashMap<Class, usize> = FxHashMap::default();
    let classes = Classes::new(levels.iter().map(|(level, _)| level), pinned);
    let nodes = usable.iter().filter(|node| {
        let count = found.entry(classes.of(*node)).or_default();
        *count += 1;
        *count <= members
    });
    nodes.collect()
}

impl<'a> Classes<'a> {
    fn new(levels: impl Iterator<Item = &'a Room>, pinned: &'a [NodeSet]) -> Self {
        let levels = levels.map(|level| {
            let domains: BTreeSet<usize> = level.domain.values().copied().collect();
            (level, domains.len() == level.domain.len())
        });
        Self { levels: levels.collect(), pinned }
    }

    fn of(&self, node: NodeIndex) -> Class {
        let levels = self.levels.iter().map(|(level, is_single_nodes)| {
            let domain = level.domain.get(&node).copied();
            if *is_single_nodes {
                ClassOnLevel::Left(domain.and_then(|domain| level.left.get(&domain).copied()))
            } else {
                ClassOnLevel::Domain(domain)
            }
        });
        let suits = self.pinned.iter().map(|nodes| nodes.contains(node));
        Class { levels: levels.collect(), suits: suits.collect() }
    }
}

/// Drops preferred levels, the widest first, until all members can be placed. Returns `completion`
/// with the remaining levels, or None if the required levels alone leave a member no place.
fn relax_until_placeable(
    mut completion: Completion,
    mut levels: Vec<(Room, Mode)>,
) -> Option<Completion> {
    loop {
        completion.levels = levels.iter().map(|(level, _)| level.clone()).collect();
        if completion.exists_after(None) {
            return Some(completion);
        }
        let widest = levels.iter().rposition(|(_, mode)| *mode == Mode::Preferred)?;
        levels.remove(widest);
    }
}

impl Filter for Unplaced {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        if nodes.len() < 2 {
            return;
        }
        let classes = Classes::new(self.completion.levels.iter(), &self.pinned);
        let mut known: FxHashMap<Class, bool> = FxHashMap::default();
        let is_dead_end = |node: &NodeIndex| {
            let others_fit = || self.completion.exists_after(Some(*node));
            !*known.entry(classes.of(*node)).or_insert_with(others_fit)
        };
        let dead_ends: NodeSet = nodes.iter().filter(is_dead_end).collect();
        // If every node would leave another member without a place, refuse none: the pod needs a
        // node.
        if dead_ends.len() < nodes.len() {
            refusals.refuse_set(&dead_ends, Status::unschedulable(REASON));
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
