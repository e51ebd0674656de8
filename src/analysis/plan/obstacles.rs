//! What keeps a database in a crowded domain.

use std::collections::BTreeMap;

use super::crowding::Crowding;
use super::steering::Schedulers;
use super::trial::Trial;
use crate::analysis::audit::missing_volume;
use crate::groups::GroupKey;
use crate::model::{OrderBy, Str};
use crate::placement::{FailureDomains, GroupStanding};
use crate::snapshot::{NodeSet, PodInfo};

/// So many reasons are listed.
const REASONS_MAX: usize = 3;

/// What is in the way of a member that should move.
pub(super) struct Obstacle {
    pub because: String,
    /// What a user does about it, if it is known.
    pub remedy: Option<String>,
}

impl Obstacle {
    /// Why a database is still crowded; none if it is not.
    pub(super) fn of(
        trial: &mut Trial<'_>,
        domains: &FailureDomains,
        schedulers: &Schedulers<'_>,
        key: &GroupKey,
    ) -> Option<Self> {
        let (member, full, remedy) = {
            let view = trial.view();
            let group = GroupStanding::of(&view, domains, key)?;
            let crowding = Crowding::of(&group, domains);
            if crowding.need().surplus == 0 {
                return None;
            }
            let voters = group.voters();
            let mut here = voters.iter().rev().filter(|member| crowding.contains(member.node));
            let member = here.next()?;
            let pod = member.pod.clone();
            if group.tolerance == 0 {
                let name = &pod.key.name;
                let because = format!("it cannot lose any member now, not even while {name} moves");
                return Some(Self { because, remedy: None });
            }
            let full = group.full_for(domains, member);
            let mut others = group.eligible.clone();
            others.difference_with(&full);
            let remedy = missing_volume(&view, &pod, &others).filter(|_| !others.is_empty());
            (pod, full, remedy)
        };
        let evicted = trial.evict(&member.uid, true)?;
        let because = refusals(trial, schedulers, &evicted.pod, &full);
        trial.put_back(evicted);
        Some(Self { because, remedy })
    }
}

/// Why no node takes a pod on which it would help.
fn refusals(
    trial: &Trial<'_>,
    schedulers: &Schedulers<'_>,
    pod: &PodInfo,
    full: &NodeSet,
) -> String {
    let name = &pod.key.name;
    let filtered = schedulers.kube_scheduler.filter(pod, &trial.view()).unwrap_or_default();
    if let Some((_, status)) = &filtered.diagnosis.rejected {
        return format!("{name} fits on no node: {}", status.message());
    }
    let free: Vec<_> = filtered.feasible.iter().filter(|node| !full.contains(**node)).collect();
    if !free.is_empty() {
        let scheduler = match &*pod.template.scheduler_name {
            "" => "its scheduler",
            name => name,
        };
        return format!("{scheduler} would place {name} on a node that does not help");
    }
    let mut reasons: BTreeMap<Str, usize> = BTreeMap::new();
    for (_, refusals) in &filtered.diagnosis.refusals {
        for (_, status) in refusals.iter().filter(|(node, _)| !full.contains(*node)) {
            *reasons.entry(status.message().into()).or_default() += 1;
        }
    }
    let mut reasons: Vec<(Str, usize)> = reasons.into_iter().collect();
    reasons.order_by_key(|(_, nodes)| std::cmp::Reverse(*nodes));
    let shown = reasons.iter().take(REASONS_MAX);
    let shown: Vec<String> = shown.map(|(reason, nodes)| format!("{nodes} {reason}")).collect();
    match shown.is_empty() {
        true => format!("there is no other node for {name}"),
        false => format!("{name} fits on no other node: {}", shown.join(", ")),
    }
}
