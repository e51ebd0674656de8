//! The places in which a member would be one too many, so that one failure stops its database.

use std::collections::BTreeSet;

use crate::placement::{FailureDomains, HOST, LevelDomains, Quota, Units, levels_at_stake};
use crate::plugins::growth::ZONES_WANTED;
use crate::plugins::usable::eligible_once_ready;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The other members of a pod's groups. A group that cannot lose a member is left out, because no
/// placement protects it.
pub(crate) struct FatalPlaces<'a> {
    pod: &'a PodInfo,
    domains: &'a FailureDomains,
    groups: Vec<Others<'a>>,
}

struct Others<'a> {
    units: Units,
    levels: Vec<&'a LevelDomains>,
    /// The limit of a policy, if it is below what the group can lose.
    max_members: Option<u32>,
}

/// The most members of a group in each domain of a level.
#[derive(Clone, Copy)]
struct Limit<'a> {
    units: &'a Units,
    level: &'a LevelDomains,
    most: u32,
}

impl<'a> FatalPlaces<'a> {
    pub(crate) fn of(pod: &'a PodInfo, view: &View<'_>, domains: &'a FailureDomains) -> Self {
        let memberships = view.memberships(pod);
        let groups = memberships.iter().filter(|member| member.voter).filter_map(|membership| {
            let group = view.group(&membership.key);
            let units = Units::beside(&pod.uid, membership, &group);
            let levels =
                levels_at_stake(&pod.uid, &group, &membership.definition, domains).into_iter();
            let levels = levels.map(|(level, _)| level).collect();
            let max_members =
                membership.definition.max_members.filter(|most| *most < units.tolerance);
            (units.tolerance > 0).then_some(Others { units, levels, max_members })
        });
        Self { pod, domains, groups: groups.collect() }
    }

    /// The nodes on which the pending member makes a domain fatal. That says nothing of its
    /// placement if its pool has one zone, or if three zones would be too few as well.
    pub(crate) fn nodes(&self, view: &View<'_>) -> NodeSet {
        let eligible = eligible_once_ready(self.pod, view);
        full_nodes(self.fatal_limits().filter(|Limit { units, level, .. }| {
            level.key == HOST || {
                let count = level.count(&eligible);
                count > 1
                    && Quota::new(units.size, units.tolerance, count.max(ZONES_WANTED)).feasible
            }
        }))
    }

    /// Whether a node is one of these. That is asked for each binding, and mostly quick to deny.
    pub(crate) fn contains(&self, node: NodeIndex, view: &View<'_>) -> bool {
        let mut limits = self
            .fatal_limits()
            .filter(|limit| limit.level.key == HOST || limit.level.column.len() > 1);
        limits.any(|limit| limit.is_reached_at(node)) && self.nodes(view).contains(node)
    }

    /// Whether this host has more members than a group of the pod can lose.
    pub(crate) fn is_crowded(&self, own: NodeIndex) -> bool {
        self.fatal_limits().any(|limit| limit.level.key == HOST && limit.is_reached_at(own))
    }

    /// The nodes that break a limit that `own` keeps, including the `maxMembers` of a policy, and
    /// the hosts that the member would crowd.
    pub(crate) fn worse_than(&self, own: NodeIndex) -> NodeSet {
        let mut worse = full_nodes(self.kept_at(own));
        self.full_declared_domains(own).for_each(|hosts| worse.union_with(hosts));
        worse
    }

    /// Whether the member can end in a worse place than `own` if it may go to any node in `reach`.
    /// The members there count as if they shared one domain, because Karpenter can replace several
    /// nodes by one. An autoscaler sees the member's own anti-affinity, so that protects a level.
    pub(crate) fn are_within(&self, reach: &NodeSet, own: NodeIndex) -> bool {
        let terms = &self.pod.template.terms.required_anti_affinity;
        let keeps_apart = |level: &LevelDomains| {
            let mut own = terms.iter().filter(|term| term.selector.matches(&self.pod.labels));
            own.any(|term| term.topology_key == level.key || level.key == HOST)
        };
        let may_fill = |Limit { units, level, most }: Limit<'_>| {
            let is_near =
                |domain| level.column.nodes(domain).iter().any(|node| reach.contains(*node));
            let near = units.by_domain(level).into_iter().filter(|(domain, _)| is_near(*domain));
            let near: BTreeSet<_> = near.map(|(_, unit)| unit).collect();
            units.overfill(near.into_iter(), most) && !keeps_apart(level)
        };
        self.kept_at(own).any(may_fill)
            || self
                .full_declared_domains(own)
                .any(|hosts| hosts.intersection(reach).next().is_some())
    }

    fn fatal_limits(&self) -> impl Iterator<Item = Limit<'_>> {
        self.groups.iter().flat_map(|group| group.limits(group.units.tolerance))
    }

    /// The limits that a next place must keep. To leave one crowded host for another only gathers
    /// the members.
    fn kept_at(&self, node: NodeIndex) -> impl Iterator<Item = Limit<'_>> {
        let stated = self.groups.iter().filter_map(|group| Some(group.limits(group.max_members?)));
        let fatal =
            self.fatal_limits().filter(move |it| it.level.key == HOST || !it.is_reached_at(node));
        fatal.chain(stated.flatten().filter(move |limit| !limit.is_reached_at(node)))
    }

    fn full_declared_domains(&self, own: NodeIndex) -> impl Iterator<Item = &NodeSet> {
        self.domains.declared.iter().map(|domain| &domain.hosts).filter(move |hosts| {
            let fills =
                |units: &Units| units.overfill(units.on(hosts).into_iter(), units.tolerance);
            !hosts.contains(own) && self.groups.iter().any(|group| fills(&group.units))
        })
    }
}

impl Others<'_> {
    fn limits(&self, most: u32) -> impl Iterator<Item = Limit<'_>> {
        self.levels.iter().map(move |level| Limit { units: &self.units, level, most })
    }
}

impl Limit<'_> {
    fn is_reached_at(self, node: NodeIndex) -> bool {
        self.units.overfill_at(self.level, node, self.most)
    }
}

/// The nodes of the domains that have reached one of these limits.
fn full_nodes<'a>(limits: impl Iterator<Item = Limit<'a>>) -> NodeSet {
    let mut nodes = NodeSet::default();
    limits.for_each(|limit| limit.units.add_full_nodes(limit.level, limit.most, &mut nodes));
    nodes
}
