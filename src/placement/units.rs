//! What the loss of hosts takes from a group: voters, each for itself, or the racks or hosts that
//! the database keeps copies of the same data apart by.
//!
//! A rack-aware database keeps the copies of each range of its data in different racks. All members
//! of one rack together take one copy with them, those of two racks take two. The same is true of a
//! database that knows its hosts.

use std::collections::{BTreeMap, BTreeSet};

use super::domains::LevelDomains;
use crate::groups::{CopyUnit, Definition, Membership, Rule};
use crate::model::Str;
use crate::snapshot::{Domain, Group, Member, NodeIndex, NodeSet};

/// A voter, a rack or a host, by a number of its own within its group.
pub(crate) type Unit = u32;

/// What is counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UnitKind {
    Voters,
    /// Declared racks. Some operators write the same rack on all pods where none was declared, so
    /// that one alone says nothing.
    Racks,
    /// Hosts, where the database knows them. A member to come counts as a voter: its host is open.
    Hosts,
}

/// The voters of a group by what is counted.
#[derive(Clone, Debug)]
pub(crate) struct Units {
    pub kind: UnitKind,
    /// The desired number.
    pub size: u32,
    /// How many of them the group can lose.
    pub tolerance: u32,
    /// The hosts of the voters, with what each counts as.
    placed: Vec<(NodeIndex, Unit)>,
    /// What the member counts as that is to come, if one is.
    own: Unit,
    /// How many racks count as missing, if a member gets its rack from its node.
    unplaced: Option<u32>,
}

impl UnitKind {
    /// What is counted in a group to which a member is to come.
    pub(crate) fn of(group: &Group, membership: &Membership) -> Self {
        let has_racks = membership.definition.rack.is_some() || membership.rack.is_some();
        match has_racks && racks(group, Some(membership)).len() > 1 {
            true => Self::Racks,
            false => Self::Voters,
        }
    }

    /// How many of them these members are.
    pub(crate) fn count(self, members: &[&Member]) -> usize {
        let racks = members.iter().map(|member| &member.membership.rack);
        let hosts = members.iter().map(|member| member.node);
        match self {
            Self::Voters => members.len(),
            Self::Racks => racks.collect::<BTreeSet<_>>().len(),
            Self::Hosts => hosts.collect::<BTreeSet<_>>().len(),
        }
    }

    /// What sentences call one of them.
    pub(crate) fn singular(self) -> &'static str {
        match self {
            Self::Voters => "member",
            Self::Racks => "rack",
            Self::Hosts => "host",
        }
    }

    /// What people call them.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Voters => "voters",
            Self::Racks => "racks",
            Self::Hosts => "hosts",
        }
    }
}

impl Units {
    /// Those of a group as it stands.
    pub(crate) fn of(group: &Group, definition: &Definition) -> Self {
        let units = Self::new(group, definition, group.voters(), None);
        match (units.kind, definition.copies_apart_by, definition.rule) {
            (UnitKind::Voters, CopyUnit::Host, Rule::Copies { factor, .. }) => {
                units.into_hosts(group, definition, factor)
            }
            _ => units,
        }
    }

    /// The racks of a database that takes them from the nodes of its members, which have them in
    /// their memberships. None if it tolerates the loss of no rack, or has every copy everywhere.
    pub(super) fn of_node_racks(group: &Group, definition: &Definition) -> Option<Self> {
        let (members, _) = group.size(definition);
        let Rule::Copies { factor, needed } = group.rule(definition, members) else { return None };
        let mut units = Self::new(group, definition, group.voters(), None);
        if units.kind != UnitKind::Racks || members <= factor {
            return None;
        }

        // Nothing shows the rack of a missing member. If the others are even, and one more rack
        // could have all that are missing, it most likely has.
        let missing = members.saturating_sub(number(units.placed.len()));
        let mut sizes: BTreeMap<Unit, u32> = BTreeMap::new();
        units.placed.iter().for_each(|(_, unit)| *sizes.entry(*unit).or_default() += 1);
        let largest = sizes.values().copied().max().unwrap_or(0);
        let is_one_rack = missing <= largest && sizes.values().all(|size| *size == largest);
        units.unplaced = Some(if is_one_rack { missing.min(1) } else { missing });
        units.size += u32::from(missing > 0 && is_one_rack);
        units.tolerance = racks_to_spare(factor, needed, units.size);
        (units.tolerance > 0).then_some(units)
    }

    /// Hosts instead of voters: as many as there are, and at least one for each copy.
    fn into_hosts(self, group: &Group, definition: &Definition, copies: u32) -> Self {
        let hosts = self.placed.iter().map(|(node, _)| (*node, number(node.index())));
        let mut hosts = Self { kind: UnitKind::Hosts, placed: hosts.collect(), ..self };
        hosts.size = hosts.placed().max(copies.min(self.size));
        hosts.tolerance = tolerance(group, definition, hosts.size);
        hosts
    }

    /// How many of them are missing now. A rack or a host counts as missing while one of its
    /// members is missing.
    pub(crate) fn missing(&self, group: &Group, definition: &Definition) -> u32 {
        if let Some(unplaced) = self.unplaced {
            return unplaced;
        }
        let absent = self.size.saturating_sub(self.placed());
        let members = || group.size(definition).0.saturating_sub(number(self.placed.len()));
        match self.kind {
            UnitKind::Voters => absent,
            UnitKind::Hosts => absent.saturating_add(members()),
            UnitKind::Racks => {
                let incomplete = number(self.incomplete_racks(group).len());
                absent.saturating_add(incomplete).max(members().min(1))
            }
        }
    }

    /// The racks that have a member on a node, and another one that waits for a node.
    pub(super) fn incomplete_racks(&self, group: &Group) -> BTreeSet<Unit> {
        if self.kind != UnitKind::Racks {
            return BTreeSet::new();
        }
        let waiting: BTreeSet<&Str> = group.waiting_racks().collect();
        self.of_voters(group)
            .filter(|(member, _)| member.membership.rack.iter().any(|rack| waiting.contains(rack)))
            .map(|(_, unit)| unit)
            .collect()
    }

    /// Each voter with its unit. `group` is the one that [`Units::of`] was given.
    pub(super) fn of_voters<'g>(
        &self,
        group: &'g Group,
    ) -> impl Iterator<Item = (&'g Member, Unit)> {
        group.voters().zip(self.placed.iter().map(|(_, unit)| *unit))
    }

    /// What is left without these units.
    pub(super) fn without(&self, lost: &BTreeSet<Unit>) -> Self {
        let placed = self.placed.iter().copied().filter(|(_, unit)| !lost.contains(unit));
        Self { placed: placed.collect(), ..*self }
    }

    /// Those of a group to which a pod is to come. It does not count where it stands now.
    pub(crate) fn beside(pod: &str, membership: &Membership, group: &Group) -> Self {
        let others = group.voters().filter(|member| *member.pod.uid != *pod);
        Self::new(group, &membership.definition, others, Some(membership))
    }

    fn new<'a>(
        group: &'a Group,
        definition: &Definition,
        voters: impl Iterator<Item = &'a Member>,
        to_come: Option<&'a Membership>,
    ) -> Self {
        let racks: Vec<&Str> = racks(group, to_come).into_iter().collect();
        if racks.len() > 1 {
            // Members without a rack count as one more rack.
            let unit = |rack: Option<&Str>| {
                let known = rack.and_then(|rack| racks.binary_search(&rack).ok());
                number(known.unwrap_or(racks.len()))
            };
            let placed = voters.map(|member| (member.node, unit(member.membership.rack.as_ref())));
            return Self {
                kind: UnitKind::Racks,
                size: number(racks.len()),
                tolerance: tolerance(group, definition, number(racks.len())),
                placed: placed.collect(),
                own: unit(to_come.and_then(|membership| membership.rack.as_ref())),
                unplaced: None,
            };
        }
        let placed: Vec<(NodeIndex, Unit)> = voters.map(|member| member.node).zip(0..).collect();
        let own = number(placed.len());
        let least = if to_come.is_some() { own.saturating_add(1) } else { 0 };
        let size = group.size(definition).0.max(least);
        let tolerance = tolerance(group, definition, size);
        Self { kind: UnitKind::Voters, size, tolerance, placed, own, unplaced: None }
    }

    /// How many stand on nodes.
    pub(crate) fn placed(&self) -> u32 {
        if self.kind == UnitKind::Voters {
            return number(self.placed.len());
        }
        let units: BTreeSet<Unit> = self.placed.iter().map(|(_, unit)| *unit).collect();
        number(units.len())
    }

    /// What each domain of a level has, domain by domain, everything once.
    pub(crate) fn by_domain(&self, level: &LevelDomains) -> Vec<(Domain, Unit)> {
        let placed = self.placed.iter();
        let found = placed.filter_map(|(node, unit)| Some((level.domain(*node)?, *unit)));
        let mut found: Vec<(Domain, Unit)> = found.collect();
        found.sort_unstable();
        found.dedup();
        found
    }

    /// How many voters have to leave each domain at least, so that it has no more than `limit` of
    /// these. Domains that have no more are left out.
    pub(crate) fn surplus<D: Copy + Ord>(
        &self,
        limit: u32,
        domain_of: impl Fn(NodeIndex) -> Option<D>,
    ) -> BTreeMap<D, u32> {
        let mut domains: BTreeMap<D, BTreeMap<Unit, u32>> = BTreeMap::new();
        for (node, unit) in &self.placed {
            if let Some(domain) = domain_of(*node) {
                *domains.entry(domain).or_default().entry(*unit).or_default() += 1;
            }
        }
        let surplus = domains.into_iter().map(|(domain, units)| {
            // A rack leaves once all its members do, so the smallest racks leave.
            let mut voters: Vec<u32> = units.into_values().collect();
            voters.sort_unstable();
            let leaving = voters.len().saturating_sub(limit as usize);
            (domain, voters[..leaving].iter().sum())
        });
        surplus.filter(|(_, voters)| *voters > 0).collect()
    }

    /// How many racks have no member in these domains while that of the member to come has one.
    pub(crate) fn racks_without(&self, domains: &[(Domain, Unit)]) -> u32 {
        let there: BTreeSet<Unit> = domains.iter().map(|(_, unit)| *unit).collect();
        if there.contains(&self.own) { self.size.saturating_sub(number(there.len())) } else { 0 }
    }

    /// What each host has.
    pub(crate) fn by_host(&self) -> BTreeMap<NodeIndex, Vec<Unit>> {
        let mut hosts: BTreeMap<NodeIndex, Vec<Unit>> = BTreeMap::new();
        for (node, unit) in &self.placed {
            let units = hosts.entry(*node).or_default();
            if let Err(place) = units.binary_search(unit) {
                units.insert(place, *unit);
            }
        }
        hosts
    }

    /// What stands on these hosts.
    pub(crate) fn on(&self, hosts: &NodeSet) -> BTreeSet<Unit> {
        let inside = self.placed.iter().filter(|(node, _)| hosts.contains(*node));
        inside.map(|(_, unit)| *unit).collect()
    }

    /// Adds the nodes of the domains in which the member to come would make more than `limit`.
    pub(crate) fn add_full_nodes(&self, level: &LevelDomains, limit: u32, into: &mut NodeSet) {
        for there in self.by_domain(level).chunk_by(|left, right| left.0 == right.0) {
            if self.overfill(there.iter().map(|(_, unit)| *unit), limit) {
                level.column.add_nodes(there[0].0, into);
            }
        }
    }

    /// Whether the member to come would make more than `limit` in the domain of a node.
    pub(crate) fn overfill_at(&self, level: &LevelDomains, node: NodeIndex, limit: u32) -> bool {
        let own = level.domain(node);
        let beside = self.by_domain(level).into_iter().filter(|(domain, _)| Some(*domain) == own);
        self.overfill(beside.map(|(_, unit)| unit), limit)
    }

    /// Whether the member to come would make more than `limit` of these. It adds nothing where its
    /// rack is already.
    pub(crate) fn overfill(&self, mut there: impl Iterator<Item = Unit>, limit: u32) -> bool {
        let others = there.try_fold(0, |count, unit| (unit != self.own).then_some(count + 1));
        others.is_some_and(|others: u32| others >= limit)
    }
}

/// The racks of a group, with that of a member to come.
fn racks<'a>(group: &'a Group, to_come: Option<&'a Membership>) -> BTreeSet<&'a Str> {
    let mut racks = group.racks();
    racks.extend(to_come.and_then(|membership| membership.rack.as_ref()));
    racks
}

/// How many of its racks a database can lose that spreads `factor` copies evenly over them.
pub(super) fn racks_to_spare(factor: u32, needed: u32, racks: u32) -> u32 {
    factor.saturating_sub(needed) / factor.div_ceil(racks.max(1)).max(1)
}

fn tolerance(group: &Group, definition: &Definition, size: u32) -> u32 {
    group.rule(definition, size).tolerance(size)
}

pub(super) fn number(count: usize) -> u32 {
    u32::try_from(count).unwrap_or(u32::MAX)
}
