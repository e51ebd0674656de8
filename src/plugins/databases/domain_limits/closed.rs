//! Finds the failure domains that a pod must avoid because of the other members of one group. Such
//! domains are called *closed*.

use std::collections::BTreeSet;
use std::rc::Rc;

use crate::api::Mode;
use crate::groups::{Membership, Rule};
use crate::model::Str;
use crate::placement::{FailureDomains, LevelDomains, Quota, Unit, UnitKind, Units};
use crate::snapshot::{Domain, Group, NodeIndex, NodeSet, PodInfo, SizeSource, View};

/// The domains of one level that may not take the pod, for one cause.
pub(super) struct ClosedDomains {
    pub position: Position,
    /// Whether the limit is mandatory: the pod stays pending rather than use one of these nodes.
    pub is_required: bool,
    pub nodes: NodeSet,
    /// The key of the node label that defines the level, such as `topology.kubernetes.io/zone`, or
    /// the text `declared domain`.
    pub level: Str,
    pub names: Vec<Str>,
    pub cause: Cause,
    /// The most members, or racks, that a domain of the level may have.
    pub limit: u32,
    pub group: Rc<GroupOfPod>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The domains already have as many of the group's members, or racks, as the limit allows.
    Full,
    /// The domains are within their limit, but already have as many members as the group can lose.
    /// The limit is higher than that because the level has too few domains. The pod still prefers
    /// other domains, because a new domain may appear in time for the last member.
    Crowded,
    /// The domains would have too many members once the group is scaled down to this size.
    FullAfterShrinking(u32),
    /// The domains are reserved for those of the database's own racks that have no member yet.
    Reserved,
    /// The nodes lack the label of the level, so they could be in any domain.
    Unlabelled,
}

/// The sort key that orders limits from the widest level (index 0) to the narrowest. The limit of a
/// domain that the administrator has declared sorts just before the first level whose domains have
/// no more nodes than the declared one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Position {
    pub level: usize,
    pub is_level: bool,
}

/// A group that the pod belongs to, with all its members except the pod.
pub(super) struct GroupOfPod {
    pub membership: Membership,
    pub units: Units,
    /// The nodes of the other voters.
    pub hosts: NodeSet,
    /// Set if the database itself keeps its copies in different domains of a level: the label key
    /// of that level, and the number of copies. Always None if the group counts racks instead of
    /// voters.
    pub own_level: Option<(Str, u32)>,
    /// Whether the group is declared to have one member.
    is_single: bool,
}

impl ClosedDomains {
    /// Whether the limit protects nothing: the loss of each of its domains stops the group already.
    pub(super) fn only_balances(&self) -> bool {
        let GroupOfPod { units, own_level, .. } = &*self.group;
        let is_share = self.cause == Cause::Full && self.limit > units.tolerance.max(1);
        is_share && !self.is_required && own_level.is_none()
    }
}

impl GroupOfPod {
    pub(super) fn new(pod: &PodInfo, membership: &Membership, group: &Group) -> Rc<Self> {
        let units = Units::beside(&pod.uid, membership, group);
        let label = group.apart_by(&membership.definition);
        let own_level = match (label, group.rule(&membership.definition, units.size)) {
            (Some(label), Rule::Copies { factor, .. }) if units.kind == UnitKind::Voters => {
                Some((label.clone(), factor))
            }
            _ => None,
        };
        let others = group.voters().filter(|member| member.pod.uid != pod.uid);
        let hosts = others.map(|member| member.node).collect();
        let (size, source) = group.size(&membership.definition);
        let is_single = size == 1 && source != SizeSource::Ordinals;
        Rc::new(Self { membership: membership.clone(), units, hosts, own_level, is_single })
    }

    /// Returns the closed domains of all `levels`, and the full ones among the domains that the
    /// administrator has declared. `usable` are the nodes that the pod may use, whether they are
    /// full or not. `has_room` says whether the pod fits on a node now.
    pub(super) fn closed_domains(
        self: &Rc<Self>,
        view: &View<'_>,
        domains: &FailureDomains,
        levels: &[(&LevelDomains, Mode)],
        usable: &NodeSet,
        has_room: &dyn Fn(&NodeIndex) -> bool,
    ) -> Vec<ClosedDomains> {
        let units = &self.units;
        let mut closed = self.full_declared_domains(domains, levels);
        for (number, (level, mode)) in levels.iter().copied().enumerate() {
            let limit = self.limit(level, mode, usable);
            let close = |domains: &[Domain], cause: Cause| {
                let mut nodes = NodeSet::default();
                domains.iter().for_each(|domain| level.column.add_nodes(*domain, &mut nodes));
                ClosedDomains {
                    position: Position { level: number, is_level: true },
                    is_required: mode == Mode::Required && cause != Cause::Reserved,
                    nodes,
                    level: level.key.clone(),
                    names: domains.iter().map(|domain| level.name(*domain)).collect(),
                    cause,
                    limit,
                    group: self.clone(),
                }
            };

            let members = units.by_domain(level);
            let full = self.full_at(limit, &members);
            // If all domains are full, it is best to add the pod to one whose failure already stops
            // the group. So list the other full domains, whose failure would stop the group only
            // with this pod, a second time. That second entry is relaxed after the first.
            let mut becoming_fatal = Vec::new();
            if limit == units.tolerance {
                let fatal = self.full_at(limit + 1, &members);
                becoming_fatal.extend(full.iter().filter(|domain| !fatal.contains(domain)));
            }
            let mut crowded = Vec::new();
            let has_copies = self.own_level.iter().any(|(key, _)| *key == level.key);
            if (1..limit).contains(&units.tolerance) && level.column.len() > 1 && !has_copies {
                crowded = self.full_at(units.tolerance, &members);
            }
            let all = [
                close(
                    &reserved_for_racks(units, level, &members, usable, has_room),
                    Cause::Reserved,
                ),
                close(&full, Cause::Full),
                close(&becoming_fatal, Cause::Full),
                ClosedDomains { limit: units.tolerance, ..close(&crowded, Cause::Crowded) },
            ];
            closed.extend(all.into_iter().filter(|domains| !domains.nodes.is_empty()));

            // Avoid nodes without the level's label only if labelled nodes are safer. That requires
            // a level with several known domains, and a group that is not a single member.
            let is_safer = level.column.len() > 1 && !self.is_single;
            let mut unlabelled = view.nodes().present().clone();
            unlabelled.difference_with(level.column.holders());
            if !unlabelled.is_empty() && (is_safer || mode == Mode::Required) {
                closed.push(ClosedDomains { nodes: unlabelled, ..close(&[], Cause::Unlabelled) });
            }
        }
        closed
    }

    /// Returns the domains to which the pod would add a member, or a rack, beyond `limit`.
    /// `members` has the domain of each other member or rack, sorted by domain.
    fn full_at(&self, limit: u32, members: &[(Domain, Unit)]) -> Vec<Domain> {
        members
            .chunk_by(|(first, _), (second, _)| first == second)
            .filter(|there| self.units.overfill(there.iter().map(|(_, unit)| *unit), limit))
            .map(|there| there[0].0)
            .collect()
    }

    /// How many members, or racks, a domain of the level may have.
    fn limit(&self, level: &LevelDomains, mode: Mode, usable: &NodeSet) -> u32 {
        let units = &self.units;
        let count = level.count(usable);
        let quota = Quota::new(units.size, units.tolerance, count);
        let limit = match (&self.own_level, mode) {
            // The database itself puts its copies in different domains of this level. Once there
            // are enough domains for all copies, a domain with more members still holds only one
            // copy.
            (Some((key, copies)), _) if *key == level.key => {
                let used = units.by_domain(level).chunk_by(|a, b| a.0 == b.0).count();
                let wanted = if mode == Mode::Required { *copies } else { count.min(*copies) };
                if used < wanted as usize { units.tolerance.max(1) } else { quota.members_max }
            }
            // A required limit holds even if the cluster has too few domains for it.
            (_, Mode::Required) => units.tolerance.max(1),
            (_, Mode::Preferred) => quota.members_max,
        };
        self.membership.definition.max_members.map_or(limit, |max| limit.min(max))
    }

    /// Returns one entry for each full domain that the administrator has declared. The entries are
    /// separate because declared domains can overlap.
    fn full_declared_domains(
        self: &Rc<Self>,
        domains: &FailureDomains,
        levels: &[(&LevelDomains, Mode)],
    ) -> Vec<ClosedDomains> {
        let units = &self.units;
        let limit = units.tolerance.max(1);
        let full = domains.declared.iter().filter(|domain| {
            !domain.hosts.is_empty() && units.overfill(units.on(&domain.hosts).into_iter(), limit)
        });
        let full = full.map(|domain| ClosedDomains {
            position: Position { level: first_no_wider(levels, &domain.hosts), is_level: false },
            is_required: false,
            nodes: domain.hosts.clone(),
            level: "declared domain".into(),
            names: vec![domain.name.clone()],
            cause: Cause::Full,
            limit,
            group: self.clone(),
        });
        full.collect()
    }
}

/// Returns the domains that have room and no member yet, if all of them are needed for the
/// database's racks that have no member yet. Returns no domains if there are spare ones, or if the
/// pod is the first member of its own rack.
fn reserved_for_racks(
    units: &Units,
    level: &LevelDomains,
    members: &[(Domain, Unit)],
    usable: &NodeSet,
    has_room: &dyn Fn(&NodeIndex) -> bool,
) -> Vec<Domain> {
    let racks = units.racks_without(members);
    if racks == 0 {
        return Vec::new();
    }
    let is_free = |domain: &Domain| members.iter().all(|(taken, _)| taken != domain);
    let open = usable.iter().filter(has_room).filter_map(|node| level.domain(node));
    let free: BTreeSet<Domain> = open.filter(is_free).collect();
    if free.len() > racks as usize { Vec::new() } else { free.into_iter().collect() }
}

/// Returns the index of the first level whose largest domain has no more nodes than `hosts`.
/// Returns the number of levels if there is no such level.
fn first_no_wider(levels: &[(&LevelDomains, Mode)], hosts: &NodeSet) -> usize {
    let widest = |level: &LevelDomains| {
        let sizes = level.column.domains().map(|domain| level.column.nodes(domain).len());
        sizes.max().unwrap_or(0)
    };
    let first = levels.iter().position(|(level, _)| widest(level) <= hosts.len());
    first.unwrap_or(levels.len())
}
