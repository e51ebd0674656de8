//! What `quorate` prints first: the answer, the map, and the worst findings with a command each.

use std::collections::{BTreeMap, BTreeSet};

use super::attention::{excerpts, failing_over_late};
use super::caveats::{Assumptions, domain_lines, gap_lines, zones_text};
use super::entry::Entry;
use super::failure::failure_text;
use super::grid::grid;
use super::headline::{headline, names};
use super::invocation::Invocation;
use super::loss::loss_text;
use super::retained::retained_text;
use super::screen::Screen;
use super::triage::{LINES_MAX, Material};
use crate::analysis::audit::{AuditReport, Failure, Finding, FindingKind, Severity, Unknown};
use crate::analysis::gist::Effect;
use crate::analysis::words::NAMED_MAX;
use crate::model::{all_of, counted};
use crate::placement::map::Map;
use crate::steps::{Command, Step};

/// What to print, and how.
#[derive(Clone, Copy)]
pub struct Overview<'a> {
    pub map: &'a Map,
    pub report: &'a AuditReport,
    pub invocation: &'a Invocation,
    pub screen: &'a Screen,
    pub failure: &'a Failure,
    /// Show everything.
    pub is_verbose: bool,
}

impl Overview<'_> {
    /// With `folds_zones`, one paragraph stands for the findings about example zones.
    pub fn text(&self, folds_zones: bool) -> String {
        let Self { map, report, screen, is_verbose, .. } = *self;
        let call = &self.invocation.with_nodes(map.hosts.iter().map(|host| &host.name));
        let is_shown = |finding: &&Finding| {
            is_verbose || (matters(finding) && !(folds_zones && finding.is_of_example_zones))
        };
        let entries = entries(report.findings.iter().filter(is_shown), map, call);

        let opening = self.opening(call);
        let late = failing_over_late(&report.findings);
        let mut excerpts = excerpts(map, &report.health, &late, LINES_MAX);
        excerpts.drain(..if is_verbose { excerpts.len() - 1 } else { 0 });
        let is_cut = excerpts.pop_if(|whole| whole.rows.len() > LINES_MAX && !is_verbose).is_some();
        let above = excerpts.iter().map(|excerpt| match excerpt.rows.len() {
            0 if excerpt.rest.is_empty() => opening.clone(),
            0 => format!("{opening}\n{}", screen.wrap("", &excerpt.rest)),
            _ => {
                let rest = Some(&excerpt.rest).filter(|it| !it.is_empty());
                let rest = rest.map(|it| screen.wrap("", it)).unwrap_or_default();
                format!("{opening}\n{}{rest}", grid(map, &report.health, &excerpt.rows, screen))
            }
        });

        let folded = report.findings.iter().filter(|it| folds_zones && it.is_of_example_zones);
        let zones = zones_text(&Vec::from_iter(folded), screen);
        let failure = failure_text(self.failure, screen);
        let figures = match is_verbose {
            true => retained_text(&report.retained_volumes, call, screen) + &self.figures(),
            false => String::new(),
        };
        let [assumptions, accepted] = [self.assumptions(call), self.accepted()];
        let below = [(0, 0), (0, 1), (1, 1)].map(|(assumed, reasons)| {
            format!("{zones}{}{}{figures}{failure}", assumptions[assumed], accepted[reasons])
        });
        let mut below = below.to_vec();
        below.dedup();
        Material { above: above.collect(), entries, below, is_cut }.text(is_verbose, call, screen)
    }

    /// The headline, and what limits it.
    fn opening(&self, call: &Invocation) -> String {
        let Self { map, report, screen, .. } = *self;
        let health = &report.health;
        // The other gaps are findings.
        let accepted = report.accepted.iter().map(|accepted| &accepted.finding);
        let accepted =
            BTreeSet::from_iter(accepted.filter(|it| is_gap(it)).flat_map(|it| &it.group));
        let mut text = screen.headline(&headline(map, health));
        text += &screen.paragraphs(&domain_lines(map, health));
        text += &screen.paragraphs(&gap_lines(map, health, |name| accepted.contains(name)));
        text += &unknown(&report.unknown, screen);
        if report.drains_left_out > 0 {
            let nodes = counted(report.drains_left_out, "node");
            let line = format!("Not checked, because the cluster is large: the drains of {nodes}.");
            text += &screen.wrap("", &line);
        }
        if let Some(if_lost) = &report.if_lost {
            text += &format!("\n{}", loss_text(if_lost, map.namespace.as_deref(), call, screen));
        }
        text
    }

    /// What the guessed rules of known engines assume, and what all rules assume about copies.
    fn assumptions(&self, call: &Invocation) -> [String; 2] {
        let mut assumptions = Assumptions::default();
        for group in &self.report.groups {
            let basis = &group.basis;
            let guess = if basis.engine.is_some() { basis.guess.as_ref() } else { None };
            if let Some(text) = guess.or(basis.assumed_copies.as_ref()) {
                let database = format!("{}/{}", group.namespace, group.cluster);
                assumptions.askable.extend(basis.can_ask.then(|| database.clone()));
                assumptions.add(database, text);
            }
        }
        let Some(first) = assumptions.first() else { return Default::default() };
        let command = call.line(&Command::quorate("assumptions").operand(first));
        let [short, long] = assumptions.texts(self.screen);
        [format!("\n{short}"), format!("\n{long}  More:   {command}\n")]
    }

    /// What users have accepted: in one line, and with a line for each database.
    fn accepted(&self) -> [String; 2] {
        let names = names(self.map);
        let accepted = self.report.accepted.iter();
        let accepted = accepted.filter_map(|one| Some((one.finding.group.as_ref()?, &one.reason)));
        let accepted: BTreeMap<_, _> = accepted.collect();
        let line =
            |text: String| format!("\n{}", self.screen.wrap("", &format!("Accepted: {text}")));
        let lines =
            accepted.iter().map(|(it, reason)| line(format!("{}: {reason}", names.short(it))));
        let short = (!accepted.is_empty()).then(|| line(names.all_of(accepted.keys()) + "."));
        [short.unwrap_or_default(), lines.collect()]
    }

    /// The figures that do not need an answer.
    fn figures(&self) -> String {
        let AuditReport { summary, risk, primaries, .. } = self.report;
        let checked = [counted(summary.nodes, "node"), counted(summary.pods, "pod")];
        let mut text = format!("Checked {}.", checked.join(" and "));
        if risk.groups > 0 && !self.report.health.has_example_nodes {
            text += &format!(
                " If two hosts failed at once, a database would stop in {:.1} % of the cases. \
                 Databases without redundancy are not counted.",
                risk.p_any_lost_two_hosts * 100.0
            );
        }
        if primaries.max > primaries.ideal {
            text += &format!(
                " One host runs {} of the {} primaries. Ideally, no host runs more than {}.",
                primaries.max, primaries.total, primaries.ideal
            );
        }
        format!("\n{}", self.screen.wrap("", &text))
    }
}

fn is_gap(finding: &Finding) -> bool {
    finding.kind.is_doubt() && finding.group.is_some() && finding.kind != FindingKind::UncertainStop
}

/// Minor findings need `--verbose`, unless they say what is not known, that budgets are missing, or
/// that a database needs a second host.
fn matters(finding: &Finding) -> bool {
    finding.severity < Severity::Low
        || is_gap(finding)
        || finding.kind == FindingKind::NoBudget
        || finding.kind == FindingKind::OneHostOnly
}

/// The findings, each with the command that covers all of its kind.
pub(super) fn entries<'a>(
    findings: impl IntoIterator<Item = &'a Finding>,
    map: &Map,
    call: &Invocation,
) -> Vec<Entry> {
    let names = &names(map);
    let [plan, why] = ["plan", "why"].map(|verb| {
        let namespace = map.namespace.iter().flat_map(|name| ["--namespace", name]);
        call.command([verb].into_iter().chain(namespace))
    });
    let findings = Vec::from_iter(findings);
    // If failed nodes have stopped a database, their return matters more than anything else.
    let down = findings.iter().map(|finding| &finding.gist);
    let down = down.filter(|gist| gist.effect == Effect::Down && !gist.nodes.is_empty());
    let causes = BTreeSet::from_iter(down.map(|gist| &gist.cause));
    let entries = findings.iter().map(|finding| {
        let effect = finding.gist.effect;
        let is_of_placement = matches!(
            finding.kind,
            FindingKind::QuorumInDomain
                | FindingKind::CopiesOnFewHosts
                | FindingKind::AtRiskAfterRecovery
                | FindingKind::QuorumInDeclaredDomain
        );
        let has_plan = finding.places.is_empty()
            && (is_of_placement || finding.remedy.steps.iter().any(Step::is_move));
        let overview = if effect.is_outage() { Some(&why) } else { has_plan.then_some(&plan) };
        let can_wait = match effect {
            Effect::OneFromStopping | Effect::ShortOfMembers => {
                causes.contains(&finding.gist.cause)
            }
            Effect::StopsAfterRecovery => true,
            _ => !causes.is_empty() && !effect.is_outage() && finding.severity > Severity::Critical,
        };
        Entry { overview: overview.cloned(), can_wait, ..Entry::of_finding(finding, names, call) }
    });
    entries.collect()
}

/// Nothing is known about these pods, so the rest of the output does not cover them.
fn unknown(unknown: &Unknown, screen: &Screen) -> String {
    let names = all_of(unknown.namespaces.keys(), NAMED_MAX);
    let pods = match unknown.pods {
        0 => return String::new(),
        1 => "1 pod with a persistent volume belongs".to_owned(),
        pods => format!("{pods} pods with persistent volumes belong"),
    };
    screen.wrap("", &format!("Not checked: {pods} to no known database (in {names})."))
}
