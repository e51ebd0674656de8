//! Whether a database can do without a pending member.

use std::collections::BTreeSet;

use crate::model::Str;
use crate::placement::{DownReason, FailureDomains, GroupStanding, Health, State};
use crate::snapshot::{Member, PodInfo, View};

/// A member that is not ready counts as starting if it is at most this much older than the pod.
const STARTUP_SECONDS: u32 = 5 * 60;

/// Whether a database cannot start or serve without this pending pod. Members that are still
/// starting count as working, unless their uids are among `failed`.
pub(crate) fn is_needed(
    pod: &PodInfo,
    view: &View<'_>,
    domains: &FailureDomains,
    failed: &BTreeSet<Str>,
) -> bool {
    let is_lost = |member: &&Member| match Health::of(view, &member.pod, member.node) {
        Health::Down(DownReason::NotReady) => {
            failed.contains(&member.pod.uid)
                || pod.created.saturating_sub(member.pod.created) > STARTUP_SECONDS
        }
        health => health.is_down(),
    };

    groups(pod, view, domains, State::Placement).iter().any(|group| {
        let lost = group.pods.voters().filter(is_lost).map(|member| member.pod.uid.clone());
        group.stops_without(&lost.collect())
    })
}

/// Whether the database is known to serve without this pending pod, and no other member is down or
/// about to be drained.
pub(super) fn is_proven_spare(pod: &PodInfo, view: &View<'_>, domains: &FailureDomains) -> bool {
    let is_steady = |member: &Member| {
        let node = view.nodes().info(member.node);
        Health::of(view, &member.pod, member.node).is_ready()
            && !node.is_cordoned()
            && !node.taints.iter().any(|taint| taint.is_leaving())
    };

    groups(pod, view, domains, State::Now).iter().all(|group| {
        !group.definition.rule_is_guess
            && group.serves().is_yes()
            && group.pods.voters().all(is_steady)
    })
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
