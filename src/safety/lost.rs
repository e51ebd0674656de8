//! Whether a member that has lost its host may start again without its data.

use std::collections::BTreeSet;

use super::blocker::Blocker;
use super::conditions::{groups_of, is_lost, members_are_up};
use super::departure::Departure;
use crate::groups::{Primary, Rule};
use crate::placement::{FailureDomains, Health};
use crate::snapshot::{PodInfo, View};

/// A deleted Node can return, and its disk may have the last writes. So the database must have gone
/// on without the member: another one is the primary, or all others are ready.
pub(crate) fn may_rebuild(
    view: &View<'_>,
    domains: &FailureDomains,
    pod: &PodInfo,
) -> Result<(), Blocker> {
    let name = || pod.key.name.clone();
    if !is_lost(view, pod) {
        return Err(Blocker::HostIsBack(name()));
    }
    if !pod.node_name.is_empty() {
        return Err(Blocker::NotCollected(name()));
    }
    let away = &BTreeSet::new();
    let verdict = Departure { view, domains, pod, away }.voluntary(None, true);
    verdict.into_restrictions().map_err(|blocker| match blocker {
        Blocker::Stops { pod, .. } => Blocker::TooManyLost(pod),
        other => other,
    })?;

    let groups = groups_of(view, domains, pod);
    if !groups.iter().any(|group| group.definition.rule == Rule::Promotion) {
        return groups.iter().try_for_each(|group| members_are_up(view, group, Some(pod), away));
    }
    let voters = groups.iter().flat_map(|group| group.pods.voters());
    let mut primaries = voters.filter(|member| member.membership.primary == Primary::Live);
    match primaries.any(|member| Health::of(view, &member.pod, member.node).is_ready()) {
        true => Ok(()),
        false => Err(Blocker::NoPrimary(name())),
    }
}
