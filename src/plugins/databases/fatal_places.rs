//! Finds the *fatal* places for a member. A domain is fatal if it has more members than the
//! database can lose, so that its failure stops the database.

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
    /// The `maxMembers` of a policy, if it is lower than the number of members that the group can
    /// lose.
    max_members: Option<u32>,
}

/// The maximum number of a group's members that each domain of a level may have.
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

    /// Returns the nodes on which the pending member would be in a fatal domain. A level above
    /// hosts is ignored if no placement could be safe on it: if the pod's eligible nodes are all in
    /// one domain, or if the domains would be too few even if there were three.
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

    /// Whether `node` is in [`Self::nodes`]. This is called for each binding, so a quick check,
    /// which rules out most nodes, comes first.
    pub(crate) fn contains(&self, node: NodeIndex, view: &View<'_>) -> bool {
        let mut limits = self
            .fatal_limits()
            .filter(|limit| limit.level.key == HOST || limit.level.column.len() > 1);
        limits.any(|limit| limit.is_reached_at(node)) && self.nodes(view).contains(node)
    }

    /// Whether the host `own`, with the pod on it, has more members of one of the pod's groups than
    /// that group can lose.
    pub(crate) fn is_crowded(&self, own: NodeIndex) -> bool {
        self.fatal_limits().any(|limit| limit.level.key == HOST && limit.is_reached_at(own))
    }

    /// Returns the nodes that would be worse for the member than its node `own`: the nodes that
    /// break a limit that `own` satisfies, including a policy's `maxMembers`, and the hosts that
    /// would get more members than the group can lose.
    pub(crate) fn worse_than(&self, own: NodeIndex) -> NodeSet {
        let mut worse = full_nodes(self.kept_at(own));
        self.full_declared_domains(own).for_each(|hosts| worse.union_with(hosts));
        worse
    }

    /// Whether moving the member from its node `own` to some node in `reach` could make its
    /// database less safe. All domains that have a node in `reach` are treated as a single domain,
    /// because Karpenter can replace several nodes by one. A level is ignored if the member's own
    /// required anti-affinity covers it, because autoscalers respect that.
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

    /// Returns the limits that the member must satisfy if it moves away from `node`: every limit
    /// that it satisfies on `node`. Even if `node` is overfull, the new host must not get more
    /// members than the group can lose. Moving from one overfull host to another would only
    /// concentrate the members.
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
