//! Which findings fail a CI job.

use std::collections::BTreeSet;

use super::failure::IGNORED_POLICY;
use super::kinds::{FindingKind, Gate};
use super::remedies::Remedies;
use super::report::{AuditReport, Finding, Severity};
use super::{AuditQuestion, Failure};
use crate::analysis::gist::{Effect, Gist};
use crate::analysis::words;
use crate::analysis::words::Names;
use crate::placement::map::Map;
use crate::placement::{ClusterStanding, FailureDomains};

impl Gate {
    /// What fails without `--fail-on`: the exit code, JUnit, and the Job of the chart.
    pub const DEFAULT: &[Self] = &[Self::Risk, Self::Down, Self::Unread];

    fn noun(self) -> &'static str {
        match self {
            Self::Risk => "a risk",
            Self::Placement => "an unsafe placement",
            Self::Fragile => "a lack of redundancy",
            Self::Down => "an outage",
            Self::Unread => "an input of which nothing was judged",
            Self::Unknown => "what is not known",
            Self::NotGuaranteed => "rules that allow an unsafe placement",
            Self::None => "nothing",
        }
    }

    pub(crate) fn fails(self, report: &AuditReport, finding: &Finding) -> bool {
        if finding.kind.gates().contains(&self) {
            return true;
        }
        match self {
            Self::Risk => finding.takes_quorum,
            Self::Down => finding.is_outage(&report.health),
            _ => false,
        }
    }
}

impl Failure {
    pub fn of_audit(report: &AuditReport, gates: &[Gate]) -> Self {
        let failing = report.findings.iter().filter_map(|finding| {
            let gate = gates.iter().find(|gate| gate.fails(report, finding))?;
            Some((*gate, finding, finding.group.as_deref().map(words::database)))
        });
        let (outages, others): (Vec<_>, Vec<_>) = failing.partition(|it| it.0 == Gate::Down);
        let down = BTreeSet::from_iter(outages.iter().filter_map(|(_, _, name)| *name));

        let mut failure = Self::default();
        for (gate, _, name) in outages {
            failure.add(gate.noun(), "", name);
        }
        // Whoever is on call should end an outage, so it is the last example of what to accept.
        let key_of_outage = failure.key.take();
        for (gate, finding, name) in others {
            if finding.kind.is_of_policy() {
                failure.add(IGNORED_POLICY, "", name);
            } else if name.is_none_or(|name| !down.contains(name)) {
                // As in the headline, a database that is down is not counted as at risk too.
                failure.add(gate.noun(), "", name);
            }
        }
        failure.key = failure.key.or(key_of_outage);
        failure
    }
}

/// Adds a finding for [`Gate::Fragile`] about each database that can lose no member, unless it is
/// down or has such a finding already. Without that gate, the audit does not report a database with
/// a single member, because that risk is obvious.
pub(crate) fn add_fragile(question: &AuditQuestion<'_>, map: &Map, report: &mut AuditReport) {
    let known = report.findings.iter().chain(report.accepted.iter().map(|one| &one.finding));
    let known = known.filter(|finding| finding.kind.gates().contains(&Gate::Fragile));
    let known: BTreeSet<&String> = known.flat_map(|finding| &finding.group).collect();
    let fragile = map.databases.iter().filter(|database| {
        let can_lose_none = database.can_lose == 0 || map.hosts.len() == 1;
        can_lose_none && !database.is_down && !known.contains(&database.name)
    });
    let names = Names::from_iter(map.databases.iter().map(|it| it.name.clone()));
    let findings = fragile.map(|database| Finding {
        group: Some(database.name.clone()),
        gist: Gist::of_database(Effect::NoRedundancy, words::database(&database.name)),
        remedy: "run more members on other hosts, or list it in --accept".into(),
        ..Finding::about_cluster(Severity::Medium, FindingKind::Untolerant).saying(
            &format!("{} has no redundancy", names.short(&database.name)),
            "",
            "it would stop if any one of its hosts failed",
        )
    });
    let mut findings: Vec<Finding> = findings.collect();

    let view = question.view;
    let domains = FailureDomains::of(view, question.topology);
    let groups = ClusterStanding::of_namespace(view, &domains, question.namespace).groups;
    Remedies::new(question.presets, question.pods, view.snapshot(), &domains)
        .locate(&groups, &mut findings);
    report.accepted.extend(question.accepted.take(
        view.snapshot(),
        &groups,
        &report.health,
        &mut findings,
    ));
    for finding in &findings {
        *report.summary.findings.entry(finding.severity).or_default() += 1;
    }
    let worse = report.findings.iter().rposition(|other| other.severity <= Severity::Medium);
    let place = worse.map_or(0, |last| last + 1);
    report.findings.splice(place..place, findings);
}
