//! Which members are badly placed, and on which nodes they would be better off.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::groups::{InitialPrimary, Primary};
use crate::model::later;
use crate::placement::{FailureDomains, GroupStanding, LevelDomains};
use crate::safety::{Crowding, Exposure, groups_of, known_places, piles_up, targets_of};
use crate::snapshot::{
    CREATED_TOGETHER, Domain, Member, NodeIndex, NodeSet, Overlay, PodInfo, View,
};

/// If a level has at most this many failure domains, each one is tried as the target of a move.
/// With more, domains that hold equally many voters may be tried only once, to save time.
const DOMAINS_TRIED_MAX: usize = 16;

/// Returns the voters in domains whose failure would stop the group, in the order in which to move
/// them. Replicas come before primaries. Within a rack, members that share a host come first, and
/// then the last ones by name, which a scale-down would remove first.
pub(crate) fn crowded_members<'g>(
    group: &'g GroupStanding<'_>,
    domains: &FailureDomains,
) -> Vec<&'g Member> {
    let crowding = Crowding::of(group, domains);
    let mut members = group.voters();
    members.retain(|member| group.shares_only_host() || crowding.contains(member.node));
    let mut on_hosts: BTreeMap<NodeIndex, usize> = BTreeMap::new();
    members.iter().for_each(|member| *on_hosts.entry(member.node).or_default() += 1);
    members.sort_by_cached_key(|member| {
        let on_host = on_hosts.get(&member.node).copied();
        (!may_be_primary(group, member), member.membership.rack.clone(), on_host)
    });
    members.reverse();
    members
}

/// Whether a member is labelled or expected as a primary. The first pod is expected until it
/// restarts without its siblings, because one of them then takes over.
pub(super) fn may_be_primary(group: &GroupStanding<'_>, member: &Member) -> bool {
    let first = group.pods.primaries().find(|it| it.membership.primary == Primary::Predicted);
    let restarted = match first {
        Some(first) if group.definition.initial_primary == InitialPrimary::Ordinal0 => {
            first.pod.creation_time()
        }
        _ => None,
    };
    let has_stayed = |other: &Member| {
        let times = other.pod.creation_time().zip(restarted);
        times.is_some_and(|(own, restarted)| later(own, CREATED_TOGETHER) < restarted)
    };
    match restarted.is_some() && group.pods.voters().any(has_stayed) {
        true => has_stayed(member),
        false => member.membership.primary.is_one(),
    }
}

/// Whether moving the pod to node `to` makes one of its groups less exposed to failures, and none
/// more. Each such move lowers the exposure, so moves cannot go round in circles. The result is
/// also false if the node is not a possible target, or if the move piles up members in one domain.
pub(crate) fn is_better(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &Arc<PodInfo>,
    to: NodeIndex,
) -> bool {
    !better_places(view, domains, pod, &NodeSet::from_iter([to])).is_empty()
}

/// Returns the subset of `nodes` for which [`is_better`] is true.
pub(crate) fn better_places(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &Arc<PodInfo>,
    nodes: &NodeSet,
) -> NodeSet {
    let mut better = NodeSet::default();
    let Some(from) = view.snapshot().node_of(&pod.uid) else { return better };
    let before = groups_of(view, domains, pod);

    for (nodes, after) in outcomes(view, domains, &before, pod, from, nodes) {
        let mut changes = before.iter().zip(&after).map(|(before, after)| {
            Exposure::of(after, domains).cmp(&Exposure::of(before, domains))
        });
        if changes.clone().any(|change| change.is_lt()) && changes.all(|change| change.is_le()) {
            better.union_with(&nodes);
        }
    }
    better
}

/// Returns the working nodes, among those eligible for the group, on which a pending member would
/// not exceed the limit of members in any failure domain. Levels at which no placement helps are
/// ignored.
pub(crate) fn places_for(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
    member: &Member,
) -> NodeSet {
    let mut places = known_places(view, domains, member.node);
    places.intersect_with(&group.eligible);
    places.difference_with(&group.full_for(domains, member));
    places
}

/// Splits the possible targets among `nodes` into sets whose nodes have the same effect on the
/// pod's `groups`. Returns each set with the state of these groups after the move. Sets on which
/// the move would pile up members in one domain are left out: see [`piles_up`].
pub(super) fn outcomes<'a>(
    view: &View<'a>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
    pod: &Arc<PodInfo>,
    from: NodeIndex,
    nodes: &NodeSet,
) -> Vec<(NodeSet, Vec<GroupStanding<'a>>)> {
    let mut targets = targets_of(view, domains, pod, from);
    targets.intersect_with(nodes);
    targets.remove(from);

    let outcomes = alike(targets, domains, groups).into_iter().filter_map(|nodes| {
        let mut overlay = Overlay::default();
        overlay.relocate(pod, nodes.iter().next()?);
        let moved = view.with(overlay);
        let after = groups.iter().map(|before| {
            let after = GroupStanding::of(&moved, domains, &before.key)?;
            (!piles_up(before, &after)).then_some(after)
        });
        Some((nodes, after.collect::<Option<_>>()?))
    });
    outcomes.collect()
}

fn alike(nodes: NodeSet, domains: &FailureDomains, groups: &[GroupStanding<'_>]) -> Vec<NodeSet> {
    let voters = groups.iter().flat_map(|group| group.pods.voters());
    let hosts: BTreeSet<NodeIndex> = voters.map(|member| member.node).collect();

    let mut classes = vec![nodes];
    for level in &domains.levels {
        let distinct: BTreeSet<Domain> = match level.column.len() <= DOMAINS_TRIED_MAX {
            true => level.column.domains().collect(),
            false => hosts.iter().filter_map(|node| level.domain(*node)).collect(),
        };
        let merged = match distinct.len() <= DOMAINS_TRIED_MAX {
            true => distinct.into_iter().map(|domain| vec![domain]).collect(),
            false => equally_filled(level, groups),
        };
        let sets = merged.into_iter().map(|domains| {
            let mut nodes = NodeSet::default();
            domains.into_iter().for_each(|domain| level.column.add_nodes(domain, &mut nodes));
            nodes
        });
        classes = NodeSet::split(classes, &sets.collect::<Vec<_>>());
    }
    for domain in &domains.declared {
        classes = NodeSet::split(classes, std::slice::from_ref(&domain.hosts));
    }
    classes
}

/// Groups the failure domains of a level that are equally full: those in one list hold the same
/// number of voters of each group and rack. Domains without voters are left out.
fn equally_filled(level: &LevelDomains, groups: &[GroupStanding<'_>]) -> Vec<Vec<Domain>> {
    let mut contents: BTreeMap<Domain, Vec<_>> = BTreeMap::new();
    for (position, group) in groups.iter().enumerate() {
        for member in group.pods.voters() {
            let Some(domain) = level.domain(member.node) else { continue };
            contents.entry(domain).or_default().push((position, &member.membership.rack));
        }
    }
    let mut equal: BTreeMap<_, Vec<Domain>> = BTreeMap::new();
    for (domain, mut members) in contents {
        members.sort();
        equal.entry(members).or_default().push(domain);
    }
    equal.into_values().collect()
}
