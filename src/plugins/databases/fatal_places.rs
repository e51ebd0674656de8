//! The places in which a member would be one too many, so that one failure stops its database.

use std::collections::BTreeSet;

use crate::placement::{FailureDomains, HOST, LevelDomains, Quota, Units, levels_of};
use crate::plugins::growth::ZONES_WANTED;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The other members of a pod's groups. A group that cannot lose a member is left out, because no
/// placement protects it.
pub(crate) struct FatalPlaces<'a> {
    pod: &'a PodInfo,
    domains: &'a FailureDomains,
    groups: Vec<(Units, Vec<&'a LevelDomains>)>,
}

impl<'a> FatalPlaces<'a> {
    pub(crate) fn of(pod: &'a PodInfo, view: &View<'_>, domains: &'a FailureDomains) -> Self {
        let memberships = view.memberships(pod);
        let groups = memberships.iter().filter(|member| member.voter).filter_map(|membership| {
            let units = Units::beside(&pod.uid, membership, &view.group(&membership.key));
            let levels = levels_of(&membership.definition, domains).into_iter();
            (units.tolerance > 0).then(|| (units, levels.map(|(level, _)| level).collect()))
        });
        Self { pod, domains, groups: groups.collect() }
    }

    /// Whether the member makes a domain of the node fatal. That says nothing of its placement if
    /// the cluster has one zone, or if three zones would be too few as well.
    pub(crate) fn contains(&self, node: NodeIndex) -> bool {
        self.levels().any(|(units, level)| {
            let count = u32::try_from(level.column.len()).unwrap_or(u32::MAX);
            let quota = Quota::new(units.size, units.tolerance, count.max(ZONES_WANTED));
            (level.key == HOST || (count > 1 && quota.feasible)) && is_full(units, level, node)
        })
    }

    /// The nodes that are fatal at a level at which `own` is not.
    pub(crate) fn worse_than(&self, own: NodeIndex) -> NodeSet {
        let mut worse = NodeSet::default();
        for (units, level) in self.levels().filter(|(units, level)| !is_full(units, level, own)) {
            for there in units.by_domain(level).chunk_by(|left, right| left.0 == right.0) {
                if units.overfill(there.iter().map(|(_, unit)| *unit), units.tolerance) {
                    level.column.add_nodes(there[0].0, &mut worse);
                }
            }
        }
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
        let may_fill = |(units, level): (&Units, &LevelDomains)| {
            let is_near =
                |domain| level.column.nodes(domain).iter().any(|node| reach.contains(*node));
            let near = units.by_domain(level).into_iter().filter(|(domain, _)| is_near(*domain));
            let near: BTreeSet<_> = near.map(|(_, unit)| unit).collect();
            units.overfill(near.into_iter(), units.tolerance)
                && !is_full(units, level, own)
                && !keeps_apart(level)
        };
        self.levels().any(may_fill)
            || self
                .full_declared_domains(own)
                .any(|hosts| hosts.intersection(reach).next().is_some())
    }

    fn levels(&self) -> impl Iterator<Item = (&Units, &LevelDomains)> {
        let groups = self.groups.iter();
        groups.flat_map(|(units, levels)| levels.iter().map(move |level| (units, *level)))
    }

    fn full_declared_domains(&self, own: NodeIndex) -> impl Iterator<Item = &NodeSet> {
        self.domains.declared.iter().map(|domain| &domain.hosts).filter(move |hosts| {
            let fills =
                |units: &Units| units.overfill(units.on(hosts).into_iter(), units.tolerance);
            !hosts.contains(own) && self.groups.iter().any(|(units, _)| fills(units))
        })
    }
}

fn is_full(units: &Units, level: &LevelDomains, node: NodeIndex) -> bool {
    units.overfill_at(level, node, units.tolerance)
}
