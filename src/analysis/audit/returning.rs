//! Judges the placement of members that have no node by where their volumes are.

use std::collections::BTreeMap;

use super::kinds::FindingKind;
use super::report::{Finding, Severity};
use super::words;
use crate::analysis::gist::{Effect, Gist};
use crate::model::PodKey;
use crate::placement::{FailureDomains, GroupStanding, LevelDomains, UnitKind};
use crate::snapshot::{Domain, PodInfo, View};
use crate::steps::{Command, Step};

/// Returns a finding if a domain will have more members than the group can lose once the pending
/// members return to their volumes. Only the narrowest such domain is reported, and levels that are
/// unsafe already are skipped.
pub(super) fn finding(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
) -> Option<Finding> {
    if group.units.kind != UnitKind::Voters || group.pods.waiting.is_empty() {
        return None;
    }

    let tolerance = group.units.tolerance;
    let mut levels = group.levels.iter().rev().filter(|level| level.members_max <= tolerance);
    let (level, domain, members) = levels.find_map(|standing| {
        let level = domains.level(&standing.key).filter(|level| level.column.len() > 1)?;
        let mut counts = BTreeMap::new();
        for domain in group.pods.waiting.values().filter_map(|pod| home(view, pod, level)) {
            let placed = || standing.members_in(domain).map_or(0, |inside| inside.members);
            *counts.entry(domain).or_insert_with(placed) += 1;
        }
        let (domain, members) = counts.into_iter().find(|(_, members)| *members > tolerance)?;
        Some((level, level.name(domain), members))
    })?;

    let plan = Command::quorate("plan").namespace(&group.key.namespace);
    let name = words::name(view.snapshot(), &group.key);
    let place = words::domain(&level.key, &domain);
    let title = format!("{name} will still be at risk after it has recovered");
    let cause = format!("the volumes of {} are in {place}", words::share(group, members));
    let text = format!("when all members are ready, move members out of {place}");
    let impact = format!("it would then stop if {place} failed");
    Some(Finding {
        remedy: Step::inspect(text, plan).into(),
        domains: vec![domain],
        ..Finding::about(group, Severity::Medium, FindingKind::AtRiskAfterRecovery)
            .saying(&title, &cause, &impact)
            .in_short(Gist::new(Effect::StopsAfterRecovery).if_failed(vec![place]))
    })
}

/// Returns the domain of this level to which a volume ties the pod, if there is one.
fn home(view: &View<'_>, pod: &PodInfo, level: &LevelDomains) -> Option<Domain> {
    let volumes = view.volumes().shown();
    pod.named_claims().find_map(|name| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
        let (key, values) = volumes.volume(&claim.volume)?.affinity.as_ref()?.demanded_label()?;
        let column = view.topology(key);
        let mut domains = values
            .iter()
            .filter_map(|value| column.find(value))
            .flat_map(|domain| column.nodes(domain))
            .map(|node| level.domain(*node));
        let first = domains.next()?;
        if domains.all(|domain| domain == first) { first } else { None }
    })
}
