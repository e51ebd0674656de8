//! The audit: finds the single failures that would stop a database, and advises how to fix them.

mod accepted;
mod autoscaled;
mod basis;
mod blocked_nodes;
mod charts;
mod dependencies;
mod drain_gates;
mod empty_dirs;
mod evictions;
mod failure;
mod field_change;
mod findings;
mod gates;
mod guarantees;
mod incomplete;
mod kinds;
mod labels;
mod losses;
mod manifests;
mod new_members;
mod new_volumes;
mod objects;
mod obstacle;
mod outages;
mod pending;
mod pinned;
mod placed;
mod promoters;
mod racks;
mod remedies;
mod remedy;
mod report;
mod required;
mod requirements;
mod retained;
mod returning;
mod rules;
mod selectors;
mod separation;
mod shortfalls;
mod sizes;
mod spot;
mod templates;
#[cfg(test)]
mod tests;
mod under_way;
mod unknown;
pub(crate) mod upgrade;
mod weak_policies;
mod what_if;

use std::collections::BTreeSet;

pub use accepted::Acceptances;
pub(crate) use autoscaled::unprepared_for_autoscaler;
pub(crate) use charts::is_of_helm;
pub(crate) use drain_gates::DrainGate;
pub use failure::Failure;
pub(crate) use failure::Reason;
pub(crate) use field_change::{FieldChange, Operation};
pub(crate) use gates::add_fragile;
pub(crate) use incomplete::without_primary;
pub use kinds::{FindingKind, Gate};
pub use losses::Loss;
pub(crate) use losses::{LossError, if_lost, lost_hosts};
pub(crate) use new_volumes::helpful_volume;
pub(crate) use obstacle::Obstacle;
pub(crate) use pending::PendingMember;
pub(crate) use placed::degraded;
pub(crate) use remedies::{Remedies, has_leader};
pub(crate) use report::{
    Accepted, ClusterLevel, DomainReport, GroupReport, IfLost, LostGroup, PairReport,
    PrimariesReport, Severity, Summary,
};
pub use report::{AuditReport, Finding, Remedy};
pub(crate) use retained::RetainedVolume;
pub(crate) use unknown::Unknown;
pub(crate) use what_if::drain;

use self::findings::Findings;
use super::drain::Drains;
use super::drain::budgets::BudgetIndex;
use super::replay::Replay;
use super::verdict::unknown_databases;
use super::words;
use crate::api::{Pod, PodDisruptionBudget};
use crate::groups::Preset;
use crate::moves::Schedulers;
use crate::placement::{ClusterStanding, FailureDomains, GroupStanding, MapHealth, Topology};
use crate::snapshot::View;

/// The input of an audit: the cluster, and the options that the user has chosen.
#[derive(Clone, Copy)]
pub struct AuditQuestion<'a> {
    pub view: &'a View<'a>,
    /// They decide where evicted pods go.
    pub schedulers: Schedulers<'a>,
    pub topology: &'a Topology,
    /// The presets, which tell remedies which fields of an operator's resource to change.
    pub presets: &'a [Preset],
    /// The PodDisruptionBudgets, or None if the user may not list them.
    pub budgets: Option<&'a [PodDisruptionBudget]>,
    /// The full pod objects. Remedies read them to see which rules a user has set already.
    pub pods: &'a [Pod],
    /// If set, only the databases of this namespace are audited.
    pub namespace: Option<&'a str>,
    /// The databases whose findings users have accepted.
    pub accepted: &'a Acceptances,
    /// The failures whose combined effect the user wants to know, such as `zone=b`.
    pub lost: &'a [Loss],
    /// The random seed for the risk figures that are estimated by sampling.
    pub seed: u64,
}

impl<'a> AuditQuestion<'a> {
    pub(crate) fn replay(&self) -> Replay<'a> {
        Replay::new(self.view, self.schedulers, self.pods, self.topology)
    }
}

/// Audits the databases of the cluster, or only those of `question.namespace` if it is set. Fails
/// if `question.lost` names a failure domain that is unknown or ambiguous.
pub fn audit(question: &AuditQuestion<'_>) -> Result<AuditReport, LossError> {
    audit_for(question, None)
}

/// Like [`audit`]. If `focus` names a database, moves are searched only for the groups whose names
/// start with `focus`, and that database also gets advice on a missing PodDisruptionBudget or
/// anti-affinity.
pub(crate) fn audit_for(
    question: &AuditQuestion<'_>,
    focus: Option<&str>,
) -> Result<AuditReport, LossError> {
    let view = question.view;
    let domains = FailureDomains::of(view, question.topology);
    let standing = ClusterStanding::of_namespace(view, &domains, question.namespace);
    let groups = &standing.groups;
    let if_lost = if_lost(question, &domains, groups)?;
    let (declared, pairs, pairs_left_out) =
        losses::declared(question, &domains, &standing.losses());
    let primaries = PrimariesReport::of(view, &standing);
    let mut findings = Findings::new(question, &domains);
    findings.focus = focus.map(str::to_owned);
    findings.add_all(groups);
    incomplete::of_unread_input(view, groups).into_iter().for_each(|one| findings.add(one));
    let mut health = MapHealth::of(view, groups);
    let mut unknown_databases = unknown_databases(view, &domains, groups);
    findings.note_under_way(&mut health, &mut unknown_databases);
    let reports = groups.iter().map(|group| report_on(view, &domains, group, &mut findings));
    let reports = Vec::from_iter(reports);
    let of_operators = promoters::findings(&domains, groups, findings.remedies());
    of_operators.into_iter().for_each(|one| findings.add(one));
    // Do not report piled-up primaries for manifests. Their pods are deliberately placed in the
    // worst way, which itself puts the first members on the same host.
    if view.snapshot().rendered.is_empty() {
        findings.add_primaries(&primaries);
    }
    findings.add_policies(groups, question.namespace);
    let budgets = BudgetIndex::new(question.budgets.unwrap_or_default(), view);
    if question.budgets.is_some() {
        evictions::add_findings(&budgets, groups, &mut findings);
    }
    let replay = question.replay();
    let apart = |name| autoscaled::finding(question, findings.remedies(), &replay, groups, name);
    focus.and_then(apart).into_iter().for_each(|one| findings.add(one));
    let drains = Drains::new(replay.scheduling(), &budgets);
    let (blocked, drains_left_out) = blocked_nodes::blocked(&drains, question.namespace);
    incomplete::of_drains(drains_left_out).into_iter().for_each(|finding| findings.add(finding));
    let of_drains = blocked_nodes::findings(&blocked, &budgets, groups, findings.remedies());
    findings.add_drains(of_drains, groups);
    let mut findings = findings.ranked(groups);
    if view.snapshot().selected.is_some() {
        keep_selected(&mut findings, &reports);
    }
    put_outages_first(&mut findings, &health);
    let accepted = question.accepted.take(view.snapshot(), groups, &health, &mut findings);
    Ok(AuditReport {
        schema: report::SCHEMA,
        summary: Summary::of(view, groups, &findings),
        findings,
        accepted,
        drains: blocked.into_iter().map(|one| one.drain).collect(),
        drains_left_out,
        groups: reports,
        retained_volumes: retained::volumes(view, groups),
        levels: domains.levels.iter().map(ClusterLevel::of).collect(),
        domains: declared,
        pairs,
        pairs_left_out,
        risk: standing.totals.risk(view, question.seed),
        primaries,
        unknown: Unknown::of(view, question.namespace),
        unknown_databases,
        missing_namespaces: view.snapshot().gaps.namespaces.clone(),
        if_lost,
        has_crds: view.snapshot().gaps.has_crds,
        health,
    })
}

/// Also adds the finding about what guarantees the spread of the group.
fn report_on(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
    findings: &mut Findings<'_>,
) -> GroupReport {
    let spread = guarantees::spread(view, domains, findings.remedies(), group);
    let found = guarantees::misplaced_volumes(view, group, &spread)
        .or_else(|| guarantees::finding(findings.remedies(), group, &spread));
    found.into_iter().for_each(|one| findings.add(one));
    GroupReport { spread, ..GroupReport::of(view, group) }
}

/// Moves the findings about missing or failed members to the front if their database is down now.
fn put_outages_first(findings: &mut [Finding], health: &MapHealth) {
    findings.sort_by_cached_key(|finding| {
        let is_outage =
            matches!(finding.kind, FindingKind::MembersMissing | FindingKind::MembersDown);
        !(is_outage && finding.group.iter().any(|group| health.is_down(group)))
    });
}

/// Keeps only the findings that concern the selected databases or the whole cluster. Findings about
/// drains and policies that name no group are dropped, except those about ignored policies.
fn keep_selected(findings: &mut Vec<Finding>, selected: &[GroupReport]) {
    let names: BTreeSet<String> = selected.iter().map(GroupReport::name).collect();
    findings.retain(|finding| match &finding.group {
        Some(group) => names.contains(group),
        None => !matches!(finding.kind, FindingKind::Policy | FindingKind::DrainBlocked),
    });
}

/// Returns the findings about the placement and health of these groups. Unlike [`audit`], it leaves
/// out the findings about the whole cluster, PodDisruptionBudgets, drains and the guarantees of
/// manifests.
pub(crate) fn findings_about(
    question: &AuditQuestion<'_>,
    domains: &FailureDomains,
    groups: &[GroupStanding<'_>],
) -> Vec<Finding> {
    let mut findings = Findings::new(question, domains);
    findings.add_all(groups);
    let mut found = findings.ranked(groups);
    found.retain(|finding| finding.group.is_some());
    found
}
