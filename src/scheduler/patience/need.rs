//! Whether a database can do without a pending member.

use std::collections::BTreeSet;

use crate::model::{PodKey, Str};
use crate::placement::{DownReason, FailureDomains, GroupStanding, Health, State};
use crate::plugins::usable::new_claims;
use crate::snapshot::{Member, NodeIndex, NodeSet, PodInfo, View};

/// A member that is not ready counts as starting if it is at most this much older than the pod.
const STARTUP_SECONDS: u32 = 5 * 60;
/// In a new database, the longest time from the start of a member to the creation of the next.
const FOUNDING_SECONDS: u32 = 20 * 60;

/// What a database needs a pending member for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NeededTo {
    /// Too few members have a node yet.
    Start,
    /// Other members are down.
    Serve,
}

/// None if all groups of a pending pod can do without it. Members that are still starting count as
/// working, unless their uids are among `failed`. So do new ones for which room is being made.
pub(crate) fn need_for(
    pod: &PodInfo,
    view: &View<'_>,
    domains: &FailureDomains,
    failed: &BTreeSet<Str>,
) -> Option<NeededTo> {
    let view = &view.with_nominated(pod);
    // Its place is held or nominated, but it has had a node before and does not run now.
    let is_returning = |pod: &PodInfo| {
        view.snapshot().node_of(&pod.uid).is_none()
            && pod.has_claims()
            && new_claims(pod, view).next().is_none()
    };
    let is_lost = |member: &&Member| match Health::of(view, &member.pod, member.node) {
        _ if is_returning(&member.pod) => true,
        Health::Down(DownReason::NotReady) if !member.pod.unready => false,
        Health::Down(DownReason::NotReady) => {
            failed.contains(&member.pod.uid)
                || pod.created.saturating_sub(member.pod.created) > STARTUP_SECONDS
        }
        health => health.is_down(),
    };

    let needs = groups(pod, view, domains, State::Placement).into_iter().filter_map(|group| {
        let lost = group.pods.voters().filter(is_lost).map(|member| member.pod.uid.clone());
        let lost: BTreeSet<Str> = lost.collect();
        let need = if lost.is_empty() { NeededTo::Start } else { NeededTo::Serve };
        group.stops_without(&lost).then_some(need)
    });
    needs.max()
}

/// Whether no member without a node has a volume, and all were created one after the other.
pub(super) fn is_of_new_database(pod: &PodInfo, view: &View<'_>) -> bool {
    let lacks_volume = |other: &PodInfo| new_claims(other, view).next().is_some();
    let is_bound = |name: Str| {
        let claim = view.snapshot().volumes.claim(&PodKey::new(pod.key.namespace.clone(), name));
        claim.is_some_and(|claim| !claim.volume.is_empty())
    };

    lacks_volume(pod)
        && view.memberships(pod).iter().all(|membership| {
            let group = view.group(&membership.key);
            let replicas = view.snapshot().groups().replicas_of(&membership.key);
            let mut absent =
                replicas.filter(|replica| group.pods().all(|pod| *pod.key.name != *replica.name));
            follows_without_pause(pod, group.voters())
                && group.waiting.values().all(|other| lacks_volume(other))
                && !absent.any(|replica| replica.claims().any(is_bound))
        })
}

/// Whether each member up to `pod` was created soon after the earlier ones had started. The time in
/// which a member was pending is no pause: a StatefulSet waits for it before it creates the next.
fn follows_without_pause<'a>(pod: &PodInfo, members: impl Iterator<Item = &'a Member>) -> bool {
    let mut earlier: Vec<&PodInfo> =
        members.map(|member| &*member.pod).filter(|other| other.created < pod.created).collect();
    earlier.sort_by_key(|other| other.created);
    let next = earlier.iter().skip(1).chain([&pod]);

    let mut last_start = 0;
    earlier.iter().zip(next).all(|(one, next)| {
        let has_started = one.started != u32::MAX;
        last_start = last_start.max(if has_started { one.started } else { one.created });
        next.created.saturating_sub(last_start) <= FOUNDING_SECONDS
    })
}

/// Whether one of `nodes` shares a domain with fewer members than `instead` does, at a level that
/// has enough domains to protect the whole database.
pub(super) fn can_protect(
    pod: &PodInfo,
    (nodes, instead): (&NodeSet, NodeIndex),
    view: &View<'_>,
    domains: &FailureDomains,
) -> bool {
    let groups = groups(pod, view, domains, State::Placement);
    let levels = groups.iter().flat_map(|group| &group.levels);
    levels.filter(|level| level.quota.feasible).any(|level| {
        let members = |node| {
            let domain = domains.level(&level.key)?.domain(node)?;
            level.members_in(domain).map(|there| there.members)
        };
        nodes.iter().any(|node| members(node) < members(instead))
    })
}

/// Whether the database is known to serve without this pending pod, and no other member is down.
pub(super) fn is_proven_spare(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    let is_ready = |member: &Member| Health::of(view, &member.pod, member.node).is_ready();
    groups(pod, view, domains, State::Now).iter().all(|group| {
        !group.definition.rule_is_guess
            && group.serves().is_yes()
            && group.pods.voters().all(is_ready)
    })
}

/// Whether another member of the database is about to be drained.
pub(super) fn holds_up_drain(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    let is_drained = |member: &Member| {
        let node = view.nodes().info(member.node);
        node.is_cordoned() || node.taints.iter().any(|taint| taint.is_leaving())
    };
    groups(pod, view, domains, State::Now).iter().any(|group| group.pods.voters().any(is_drained))
}

fn groups<'a>(
    pod: &PodInfo,
    view: &View<'a>,
    domains: &FailureDomains,
    state: State,
) -> Vec<GroupStanding<'a>> {
    view.memberships(pod)
        .iter()
        .filter(|membership| membership.voter)
        .filter_map(|membership| GroupStanding::in_state(view, domains, &membership.key, state))
        .collect()
}
