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
use crate::plugins::new_members::is_new_to;
use crate::plugins::passing::is_starting_for;
use crate::plugins::usable::{expected_zones, lost_hosts, new_claims, soon_usable_nodes};
use crate::snapshot::volumes::ClaimInfo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// A group that the pod belongs to, with all its members except the pod.
struct Others<'a> {
    membership: &'a Membership,
    units: Units,
    levels: Vec<&'a LevelDomains>,
}

/// Returns the places that would be safer for the pod than `node`, or None if there are none. Only
/// the groups that count units of this `kind`, voters or racks, are considered.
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
    let counted = with_hosts_of(&crowded, &usable, view);
    let mut limits = DomainLimits::with(pod, view, memo, kind, &counted);
    let safer =
        |limits: &DomainLimits| usable.iter().filter(|other| limits.prefer(*other, node)).collect();
    let mut nodes: NodeSet = safer(&limits);

    let closed = closed_free_hosts(pod, &crowded, node, &usable, &limits, view);
    let mut zones = helpful_zones(pod, view, &crowded, node, &counted);

    // Find the level to which new volumes will tie the pod. Narrower levels can be ignored: with a
    // zonal volume, the member can still move to another host of its zone later.
    let pinned_by = pinning_level(pod, view, &domains);
    let mut out_of_reach = NodeSet::default();
    let mut is_precaution = false;
    if let Some(level) = &pinned_by {
        limits.leave_out_narrower_than(level, &domains);
        out_of_reach = safer(&limits);

        let (tipped, mut gaining) = gains(&crowded, level, &domains, node, &out_of_reach);
        zones.retain(|_| tipped > 0);
        // An existing zone without a member is as safe as a zone that is expected to get a node, so
        // its nodes are worth waiting for too.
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
        // Of these nodes, only those in zones where an autoscaler can add a node are worth waiting
        // for. A later member would usually need a new node in such a zone anyway.
        protecting = growth.in_growing_zones(&nodes);
    }

    let can_share = !closed.is_empty() && can_share_host(&crowded, node, pod, view);
    let spare_hosts = closed.iter().filter(|it| can_share && !protecting.contains(*it)).collect();
    nodes.union_with(&closed);
    protecting.union_with(&closed);

    let is_fatal_host = crowded.iter().any(|group| group.fills_host(node, group.units.tolerance));
    let lost_hosts = if is_fatal_host { lost_hosts(pod, view) } else { Vec::new() };
    let new_host = is_fatal_host && growth.may_add_host();
    let other_zone = crowded.iter().any(|it| it.lacks_zone(node)) && growth.may_find_other_zone();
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
        spare_hosts,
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

/// Adds the nodes of the other members. Their domains count, even if the pod could not go there.
fn with_hosts_of(groups: &[Others<'_>], nodes: &NodeSet, view: &View<'_>) -> NodeSet {
    let mut nodes = nodes.clone();
    for group in groups {
        view.group(&group.membership.key).voters().for_each(|member| nodes.insert(member.node));
    }
    nodes
}

/// Returns the zones that may get their first node for the pod. Returns no zones if none of the
/// groups would be safer with them.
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

/// If `node` already has another member, returns the cordoned hosts that have none, and for a new
/// member the starting ones. The database may survive the loss of two members on one host. But its
/// disruption budget allows only one eviction, so sharing a host can block the next drain. And
/// while nodes join one by one, there may be too few yet for any place to count as safe.
fn closed_free_hosts(
    pod: &PodInfo,
    groups: &[Others<'_>],
    node: NodeIndex,
    usable: &NodeSet,
    limits: &DomainLimits,
    view: &View<'_>,
) -> NodeSet {
    let has_member = |node| groups.iter().any(|group| group.fills_host(node, 1));
    if !has_member(node) {
        return NodeSet::default();
    }
    let opens = |node: &NodeIndex| {
        let info = view.nodes().info(*node);
        if info.is_cordoned() || view.cordons().contains(*node) {
            return !info.taints.iter().any(Taint::is_leaving);
        }
        is_starting_for(pod, info, view) && is_new_to(*node, pod, view)
    };
    usable.iter().filter(opens).filter(|it| !has_member(*it) && !limits.prefer(node, *it)).collect()
}

/// Whether the groups are known to survive the loss of `node` with the pod on it, and the pod can
/// leave later. It cannot if no other node would reach a new volume, or if a volume is a
/// `hostPath`, which every node can use although only one has its data.
fn can_share_host(groups: &[Others<'_>], node: NodeIndex, pod: &PodInfo, view: &View<'_>) -> bool {
    let survives = |group: &Others<'_>| {
        !group.membership.definition.rule_is_guess && !group.fills_host(node, group.units.tolerance)
    };
    let volumes = &view.snapshot().volumes;
    let mut alike = volumes.claims_of(pod).flatten().filter_map(|claim| {
        volumes.volume(&claim.volume).or_else(|| volumes.example_of(&claim.class))
    });
    let is_alone = |key: Str| {
        let column = view.topology(&key);
        column.domain(node).is_none_or(|domain| column.nodes(domain).len() == 1)
    };
    groups.iter().all(survives)
        && !alike.any(|volume| volume.is_host_path)
        && !pinning_labels(pod, view).any(is_alone)
}

/// The nodes that share no domain with a member of these groups.
fn without_members(nodes: &NodeSet, groups: &[Others<'_>], domains: &FailureDomains) -> NodeSet {
    let is_free =
        |node: &NodeIndex| !groups.iter().any(|group| group.is_crowded_at(*node, domains));
    nodes.iter().filter(is_free).collect()
}

/// Returns how many domains the pod would push over a limit if it went to `node`, ignoring levels
/// narrower than `level`. Also returns the nodes in `nodes` on which that number is lower. Only
/// these nodes are worth waiting for.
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
    /// Whether the node shares a domain with another member. Returns false for a group that cannot
    /// lose a member, because no placement protects it. Sharing the cluster's only zone or host
    /// counts too, because more may be added.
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

    /// Returns the hosts of each domain that the pod would push over a limit: the number of members
    /// that the group can lose, or a policy's `maxMembers`. Domains that are already over the limit
    /// are left out, because they get no worse. Levels below `narrowest` are ignored, because the
    /// pod can move between their domains later.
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

    /// Whether the pod would give the zone of `node` one more member than the group can lose,
    /// although the group could be spread safely over three zones.
    fn lacks_zone(&self, node: NodeIndex) -> bool {
        let Units { size, tolerance, .. } = self.units;
        self.levels.iter().find(|level| level.key == ZONE).is_some_and(|zones| {
            self.units.overfill_at(zones, node, tolerance)
                && !self.units.overfill_at(zones, node, tolerance.saturating_add(1))
                && Quota::new(size, tolerance, ZONES_WANTED).feasible
        })
    }

    /// Whether the zone of `node` would be over its limit with the pod if the cluster had `more`
    /// additional zones. If so, the group benefits from these zones.
    fn gains_from(&self, more: usize, node: NodeIndex, usable: &NodeSet) -> bool {
        let definition = &self.membership.definition;
        self.levels.iter().find(|level| level.key == ZONE).is_some_and(|zones| {
            let count = zones.count(usable).saturating_add(u32::try_from(more).unwrap_or(0));
            let quota = Quota::new(self.units.size, self.units.tolerance, count);
            self.units.overfill_at(zones, node, quota.at_most(definition.max_members).members_max)
        })
    }
}

/// Returns the narrowest level, such as zone or host, to which the pod's new volumes would tie it.
/// Returns None if they would not restrict the pod.
fn pinning_level(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> Option<Str> {
    let depth = |key: &Str| domains.levels.iter().position(|level| level.key == *key);
    pinning_labels(pod, view)
        .map(|key| match depth(&key) {
            Some(_) => key,
            None if is_zone_label(&key) => ZONE.into(),
            None => HOST.into(),
        })
        .max_by_key(|key| depth(key).unwrap_or(usize::MAX))
}

/// The node labels to which the pod's new volumes would tie it. Ephemeral volumes are ignored,
/// because they are deleted with their pod.
fn pinning_labels<'a>(pod: &'a PodInfo, view: &'a View<'a>) -> impl Iterator<Item = Str> + 'a {
    new_claims(pod, view)
        .filter(|claim| pod.named_claims().any(|name| *name == claim.key.name))
        .filter_map(|claim| reach_of(claim, view))
}

/// Returns the node label to which the claim's new volume would be tied, or None if all nodes could
/// access the volume. The label is inferred from another volume of the same class. If there is no
/// such volume, the new one is assumed to be local.
fn reach_of(claim: &ClaimInfo, view: &View<'_>) -> Option<Str> {
    let Some(example) = view.snapshot().volumes.example_of(&claim.class) else {
        return Some(HOST.into());
    };

    match &example.affinity {
        Some(terms) => {
            let key: Str = terms.demanded_label().map_or(HOST.into(), |(key, _)| key.clone());
            // A volume that all nodes can access is regional only if the cluster has several zones.
            // With a single zone, all nodes can also access a zonal volume.
            let is_regional = !is_zone_label(&key)
                && view.topology(&ZONE.into()).len() > 1
                && view.nodes().present().is_subset(&view.nodes_reaching(example));
            (!is_regional).then_some(key)
        }
        None => example.labels.iter().map(|(key, _)| key).find(|key| is_zone_label(key)).cloned(),
    }
}
