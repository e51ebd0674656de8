//! GroupLookAhead: a member goes nowhere from where the rest of its group could not follow.

mod capacity;
mod overlap;
mod siblings;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use self::capacity::capacity;
use self::siblings::siblings;
use super::domain_limits::{may_help, voting};
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{
    ClusterEvent, Filter, Hint, Instance, Prepared, ReadyFilter, Refusals, Registration, SetPlugin,
    Status,
};
use crate::groups::{Membership, Mode};
use crate::placement::{
    Completion, LevelDomains, Quota, Room, TopologyMemo, UnitKind, Units, levels_of,
};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};
use rustc_hash::FxHashMap;

pub const NAME: &str = "GroupLookAhead";

const REASON: &str = "node(s) that would leave another member of the group without a suitable node";

pub const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "leaves room for members of the same group that fit on few nodes",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(GroupLookAhead { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub struct GroupLookAhead {
    memo: TopologyMemo,
}

/// The rest of a group, and what it could use.
struct Rest {
    completion: Completion,
    /// The rest that cannot go anywhere, by the nodes that each can use.
    pinned: Vec<NodeSet>,
}

/// Tells which nodes are the same to the rest of a group.
struct Classes<'a> {
    /// Each level, and whether every node is a domain of its own there.
    levels: Vec<(&'a Room, bool)>,
    pinned: &'a [NodeSet],
}

/// For each level the domain of a node, or where it is alone in that how many more members that may
/// have; and who of the rest could use the node.
type Class = (Vec<(Option<usize>, Option<u32>)>, Vec<bool>);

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
        let rest = counted.next().and_then(|membership| self.rest(pod, membership, view));
        match rest {
            Some(rest) => Prepared::filter(rest),
            None => Prepared::Skip,
        }
    }

    fn hint(&self, _: &PodInfo, event: &ClusterEvent<'_>) -> Hint {
        match event {
            ClusterEvent::Storage(_) => Hint::Queue,
            other => may_help(other),
        }
    }
}

impl GroupLookAhead {
    /// The rest of the pod's group; nothing where all of it could go anywhere.
    fn rest(&self, pod: &PodInfo, membership: &Membership, view: &View<'_>) -> Option<Rest> {
        let group = view.group(&membership.key);
        let usable = eligible_nodes(pod, view);
        let allowed = siblings(pod, &membership.key, &group, &usable, view);
        let mut eligible = usable;
        allowed.iter().for_each(|nodes| eligible.union_with(nodes));
        let pinned: Vec<NodeSet> =
            allowed.iter().filter(|nodes| nodes.len() < eligible.len()).cloned().collect();
        if pinned.is_empty() {
            return None;
        }
        let domains = self.memo.domains(view);
        let units = Units::beside(&pod.uid, membership, &group);
        let mut levels: Vec<(Room, Mode)> = Vec::new();
        for (level, mode) in levels_of(&membership.definition, &domains) {
            let quota = Quota::new(units.size, units.tolerance, level.count(&eligible));
            let quota = quota.at_most(membership.definition.max_members);
            levels.push((level_capacity(level, quota.members_max, &units, &eligible), mode));
        }
        levels.push((capacity(pod, &eligible, view), Mode::Required));
        levels.reverse();
        let some = some_of_each_class(&levels, &pinned, &eligible, allowed.len() + 1);
        let rest = allowed.into_iter().map(|mut nodes| {
            nodes.intersect_with(&some);
            nodes
        });
        let completion = Completion { levels: Vec::new(), rest: rest.collect() };
        // Where there is no room now, some may come: the caps of domains hold all the same.
        let completion = keep_what_can_be_kept(completion.clone(), levels.clone())
            .or_else(|| keep_what_can_be_kept(completion, levels.split_off(1)));
        completion.map(|completion| Rest { completion, pinned })
    }
}

/// What a level has left for the rest of the group.
fn level_capacity(level: &LevelDomains, limit: u32, units: &Units, eligible: &NodeSet) -> Room {
    let found = eligible.iter().filter_map(|node| Some((node, level.domain(node)?.index())));
    let domains = level.column.domains();
    let mut left: BTreeMap<usize, u32> = domains.map(|domain| (domain.index(), limit)).collect();
    for (domain, _) in units.by_domain(level) {
        left.entry(domain.index()).and_modify(|left| *left = left.saturating_sub(1));
    }
    Room { domain: found.collect(), left }
}

/// As many nodes of each class as there are members will do for all of them.
fn some_of_each_class(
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
        let levels = self.levels.iter().map(|(level, alone)| {
            let domain = level.domain.get(&node).copied();
            if *alone {
                (None, domain.and_then(|d| level.left.get(&d).copied()))
            } else {
                (domain, None)
            }
        });
        (levels.collect(), self.pinned.iter().map(|nodes| nodes.contains(node)).collect())
    }
}

/// Gives up the widest levels, as far as it must, until the rest can be placed at all.
fn keep_what_can_be_kept(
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

impl Filter for Rest {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        let classes = Classes::new(self.completion.levels.iter(), &self.pinned);
        let mut known: FxHashMap<Class, bool> = FxHashMap::default();
        let mut dead = NodeSet::default();
        for node in nodes.iter() {
            let live = known
                .entry(classes.of(node))
                .or_insert_with(|| self.completion.exists_after(Some(node)));
            if !*live {
                dead.insert(node);
            }
        }
        // Where no node leaves a way, this member has to go somewhere all the same.
        if dead.len() < nodes.len() {
            refusals.refuse_set(&dead, Status::unschedulable(REASON));
        }
    }

    fn compares_nodes(&self) -> bool {
        true
    }
}
