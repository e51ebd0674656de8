//! The places that would be safer for a member than the best node that has room for it.

use super::domain_limits::{DomainLimits, voting};
use crate::api::node_pool::is_zone_label;
use crate::framework::SaferPlaces;
use crate::groups::Membership;
use crate::model::{Str, Taint};
use crate::placement::{
    FailureDomains, HOST, LevelDomains, Quota, TopologyMemo, Unit, UnitKind, Units, ZONE,
    levels_at_stake,
};
use crate::plugins::growth::{Growth, ZONES_WANTED};
use crate::plugins::usable::{expected_zones, lost_hosts, new_claims, soon_usable_nodes};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// A group of the pod, without the pod.
struct Others<'a> {
    membership: &'a Membership,
    units: Units,
    levels: Vec<&'a LevelDomains>,
}

/// None if `node` is as safe as any other for the groups that count members of this kind.
pub(super) fn safer_places(
    pod: &PodInfo,
    view: &View<'_>,
    node: NodeIndex,
    memo: &TopologyMemo,
    kind: UnitKind,
) -> Option<SaferPlaces> {
    let memberships = Some(view.memberships(pod)).filter(|groups| !groups.is_empty())?;
    let domains = memo.domains(view);
    let crowded = crowded_groups(pod, voting(&memberships, view, kind), view, node, &domains);
    let definition = &crowded.first()?.membership.definition;

    let usable = soon_usable_nodes(pod, view);
    let mut limits = DomainLimits::with(pod, view, memo, kind, &usable);
    let safer =
        |limits: &DomainLimits| usable.iter().filter(|other| limits.prefer(*other, node)).collect();
    let mut nodes: NodeSet = safer(&limits);

    let cordoned = cordoned_free_hosts(&crowded, node, &usable, view).into_iter();
    let cordoned: NodeSet = cordoned.filter(|other| !limits.prefer(node, *other)).collect();

    let mut zones = helpful_zones(pod, view, &crowded, node, &usable);

    // A volume that a whole zone reaches does not keep its member on one host.
    let pinned_by = pinning_level(pod, view, &domains);
    let mut out_of_reach = NodeSet::default();
    let mut is_precaution = false;
    if let Some(level) = &pinned_by {
        limits.leave_out_narrower_than(level, &domains);
        out_of_reach = safer(&limits);

        let (tipped, mut gaining) = gains(&crowded, level, &domains, node, &out_of_reach);
        if tipped == 0 {
            zones.clear();
        }
        // A zone that has nodes but no member is as good as one that is expected.
        if !zones.is_empty() {
            let free = without_members(&usable, &crowded, &domains);
            nodes.union_with(&free);
            gaining.union_with(&free);
        }

        is_precaution = gaining.is_empty() && zones.is_empty();
        if !is_precaution {
            out_of_reach = gaining;
        }
    }
    let (_, mut protecting) = gains(&crowded, &HOST.into(), &domains, node, &nodes);
    let growth = Growth::like(node, pod, view);
    if is_precaution && nodes.is_empty() {
        nodes = usable.iter().filter(|other| limits.prefer_for_shrinking(*other, node)).collect();
        out_of_reach = nodes.clone();
        // Mostly, a later member would order a node there anyway.
        protecting = growth.in_growing_zones(&nodes);
    }

    nodes.union_with(&cordoned);
    protecting.union_with(&cordoned);

    let is_fatal_host = crowded.iter().any(|group| group.fills_host(node, group.units.tolerance));
    let lost_hosts = if is_fatal_host { lost_hosts(pod, view) } else { Vec::new() };
    let new_host = is_fatal_host && growth.may_add_host();
    let other_zone =
        crowded.iter().any(|group| group.lacks_zone(node)) && growth.may_find_other_zone();
    let has_new_node = !zones.is_empty() || !lost_hosts.is_empty() || new_host || other_zone;
    (!nodes.is_empty() || has_new_node).then_some(SaferPlaces {
        nodes,
        zones,
        lost_hosts,
        new_host,
        other_zone,
        is_pinned: pinned_by.is_some(),
        out_of_reach,
        is_precaution,
        protecting,
        patience: definition.patience,
        is_patience_stated: definition.patience_is_set,
        is_unsafe: crowded.iter().any(|group| group.exceeds(group.units.tolerance, node, &domains)),
    })
}

/// The groups in which the pod would share a domain of `node` with another member.
fn crowded_groups<'a>(
    pod: &PodInfo,
    memberships: impl Iterator<Item = &'a Membership>,
    view: &View<'_>,
    node: NodeIndex,
    domains: &'a FailureDomains,
) -> Vec<Others<'a>> {
    let groups = memberships.map(|membership| {
        let group = view.group_to_join(pod, membership);
        let levels = levels_at_stake(&pod.uid, &group, &membership.definition, domains);
        let levels = levels.into_iter().map(|(level, _)| level).collect();
        Others { membership, units: Units::beside(&pod.uid, membership, &group), levels }
    });
    groups.filter(|group| group.is_crowded_at(node, domains)).collect()
}

/// The zones without a node for the pod, unless no group would gain from them.
fn helpful_zones(
    pod: &PodInfo,
    view: &View<'_>,
    groups: &[Others<'_>],
    node: NodeIndex,
    usable: &NodeSet,
) -> Vec<Str> {
    let zones = expected_zones(pod, view, node);
    let gains = |group: &Others<'_>| group.gains_from(zones.len(), node, usable);
    if zones.is_empty() || groups.iter().any(gains) { zones } else { Vec::new() }
}

/// The cordoned hosts without a member, if the pod would join one on `node`. Their database may
/// survive the loss of both, but its budget lets only one go, which can block the next drain.
fn cordoned_free_hosts(
    groups: &[Others<'_>],
    node: NodeIndex,
    usable: &NodeSet,
    view: &View<'_>,
) -> Vec<NodeIndex> {
    let has_member = |node| groups.iter().any(|group| group.fills_host(node, 1));
    if !has_member(node) {
        return Vec::new();
    }
    let returns = |node: &NodeIndex| {
        let info = view.nodes().info(*node);
        (info.is_cordoned() || view.cordons().contains(*node))
            && !info.taints.iter().any(Taint::is_leaving)
    };
    usable.iter().filter(returns).filter(|node| !has_member(*node)).collect()
}

/// The nodes that share no domain with a member of these groups.
fn without_members(nodes: &NodeSet, groups: &[Others<'_>], domains: &FailureDomains) -> NodeSet {
    let is_free =
        |node: &NodeIndex| !groups.iter().any(|group| group.is_crowded_at(*node, domains));
    nodes.iter().filter(is_free).collect()
}

/// Counts the domains, down to a level, that the pod would push over a limit on `node`. Also
/// returns those of `nodes` where it would push fewer. Only these are worth a wait.
fn gains(
    groups: &[Others<'_>],
    level: &Str,
    domains: &FailureDomains,
    node: NodeIndex,
    nodes: &NodeSet,
) -> (usize, NodeSet) {
    let tipping: Vec<_> = groups.iter().flat_map(|group| group.tipping(level, domains)).collect();
    let tipped_at = |node| tipping.iter().filter(|hosts| hosts.contains(node)).count();
    let tipped = tipped_at(node);
    (tipped, nodes.iter().filter(|other| tipped_at(*other) < tipped).collect())
}

impl Others<'_> {
    /// Whether the node shares a domain with another member. False for a group that cannot lose a
    /// member, because no placement protects it. A single zone or host counts: more may come.
    fn is_crowded_at(&self, node: NodeIndex, domains: &FailureDomains) -> bool {
        self.units.tolerance > 0 && self.exceeds(1, node, domains)
    }

    /// Whether a domain of the node would have more than `limit` members with the pod.
    fn exceeds(&self, limit: u32, node: NodeIndex, domains: &FailureDomains) -> bool {
        let mut levels = self
            .levels
            .iter()
            .filter(|level| level.column.len() > 1 || [ZONE, HOST].contains(&&*level.key));
        let mut declared = domains.declared.iter().filter(|domain| domain.hosts.contains(node));

        levels.any(|level| self.units.overfill_at(level, node, limit))
            || declared
                .any(|domain| self.units.overfill(self.units.on(&domain.hosts).into_iter(), limit))
    }

    /// Whether the node itself would have more than `limit` members with the pod.
    fn fills_host(&self, node: NodeIndex, limit: u32) -> bool {
        self.levels
            .iter()
            .any(|level| level.key == HOST && self.units.overfill_at(level, node, limit))
    }

    /// The hosts of each domain that the pod would push over a limit: over what the group can lose,
    /// or over the `maxMembers` of a policy. A domain that is over it already gets no worse. Levels
    /// below `narrowest` do not count, because the pod can move between their domains later.
    fn tipping(&self, narrowest: &Str, domains: &FailureDomains) -> Vec<NodeSet> {
        let definition = &self.membership.definition;
        let units = &self.units;
        let tips = |there: &[Unit]| {
            let overfills = |limit| units.overfill(there.iter().copied(), limit);
            let mut limits = std::iter::once(units.tolerance).chain(definition.max_members);
            limits.any(|limit| overfills(limit) && !overfills(limit.saturating_add(1)))
        };
        let depth = |key: &Str| domains.levels.iter().position(|level| level.key == *key);

        let mut tipping = Vec::new();
        for level in &self.levels {
            if depth(narrowest).is_some() && depth(&level.key) > depth(narrowest) {
                continue;
            }
            for there in units.by_domain(level).chunk_by(|(first, _), (second, _)| first == second)
            {
                if tips(&there.iter().map(|(_, unit)| *unit).collect::<Vec<_>>()) {
                    let mut hosts = NodeSet::default();
                    level.column.add_nodes(there[0].0, &mut hosts);
                    tipping.push(hosts);
                }
            }
        }
        let declared = domains.declared.iter().map(|domain| &domain.hosts);
        tipping.extend(declared.filter(|hosts| tips(&Vec::from_iter(units.on(hosts)))).cloned());
        tipping
    }

    /// Whether the pod would make the zone of `node` fatal, although three zones are enough.
    fn lacks_zone(&self, node: NodeIndex) -> bool {
        let Units { size, tolerance, .. } = self.units;
        self.levels.iter().find(|level| level.key == ZONE).is_some_and(|zones| {
            self.units.overfill_at(zones, node, tolerance)
                && !self.units.overfill_at(zones, node, tolerance.saturating_add(1))
                && Quota::new(size, tolerance, ZONES_WANTED).feasible
        })
    }

    /// Whether the zone of `node` would be closed to the pod if the cluster had `more` zones.
    fn gains_from(&self, more: usize, node: NodeIndex, usable: &NodeSet) -> bool {
        let definition = &self.membership.definition;
        self.levels.iter().find(|level| level.key == ZONE).is_some_and(|zones| {
            let count = zones.count(usable).saturating_add(u32::try_from(more).unwrap_or(0));
            let quota = Quota::new(self.units.size, self.units.tolerance, count);
            self.units.overfill_at(zones, node, quota.at_most(definition.max_members).members_max)
        })
    }
}

/// The narrowest level to which the new volumes of a pod would tie it. None if they would not.
fn pinning_level(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> Option<Str> {
    let depth = |key: &Str| domains.levels.iter().position(|level| level.key == *key);
    new_claims(pod, view)
        // An ephemeral volume ends with its pod.
        .filter(|claim| pod.named_claims().any(|name| *name == claim.key.name))
        .filter_map(|claim| reach_of(claim, view))
        .map(|key| match depth(&key) {
            Some(_) => key,
            None if is_zone_label(&key) => ZONE.into(),
            None => HOST.into(),
        })
        .max_by_key(|key| depth(key).unwrap_or(usize::MAX))
}

/// The label to which the new volume of a claim would be tied. None if all nodes would reach it.
/// This is read from another volume of its class. Without one, the volume is assumed to be local.
fn reach_of(claim: &ClaimInfo, view: &View<'_>) -> Option<Str> {
    let Some(example) = view.snapshot().volumes.example_of(&claim.class) else {
        return Some(HOST.into());
    };

    match &example.affinity {
        Some(terms) => {
            let key: Str = terms.demanded_label().map_or(HOST.into(), |(key, _)| key.clone());
            // With a single zone, all nodes also reach a zonal volume.
            let is_regional = !is_zone_label(&key)
                && view.topology(&ZONE.into()).len() > 1
                && view.nodes().present().is_subset(&view.nodes_reaching(example));
            (!is_regional).then_some(key)
        }
        None => example.labels.iter().map(|(key, _)| key).find(|key| is_zone_label(key)).cloned(),
    }
}
