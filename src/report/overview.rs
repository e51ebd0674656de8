//! What `quorate` prints first: the answer, the map, and the worst findings with a command each.

use std::collections::{BTreeMap, BTreeSet};

use super::caveats::{caveats, gaps_text};
use super::grid::{grid, worst_first};
use super::headline::{headline_now, opening, within};
use super::invocation::Invocation;
use super::places::{PLACES_SHOWN_MAX, places_text, zones_text};
use super::screen::{Screen, Tone};
use super::steps::StepsText;
use crate::analysis::audit::{
    AuditReport, Finding, FindingKind, Gate, IfLost, LostGroup, Severity, Unknown,
};
use crate::groups::Outage;
use crate::model::{Str, all_of, counted};
use crate::placement::map::Map;
use crate::steps::{Action, Command, Step};

/// The number of databases in the map. `--verbose` shows all.
const DATABASES_SHOWN_MAX: usize = 20;
/// The number of findings. `--verbose` shows all.
const FINDINGS_SHOWN_MAX: usize = 5;
/// The number of names in a line.
const NAMES_SHOWN_MAX: usize = 4;
/// Follows the assumptions that the answers of a database would replace.
pub(super) const ASK: &str = "With --ask, Quorate asks the running database instead.";

/// What to print, and how.
#[derive(Clone, Copy)]
pub struct Overview<'a> {
    pub map: &'a Map,
    pub report: &'a AuditReport,
    pub invocation: &'a Invocation,
    pub screen: &'a Screen,
    /// Show everything.
    pub is_verbose: bool,
}

impl Overview<'_> {
    pub fn text(&self) -> String {
        self.text_folding(None)
    }

    /// If `zones` is given, one paragraph stands for the findings about example zones. These gates
    /// decide about the exit code.
    pub(crate) fn text_folding(&self, zones: Option<&[Gate]>) -> String {
        let screen = self.screen;
        let headline = screen.wrap("", &headline_now(self.map, &self.report.health));
        let mut text = screen.paint(Tone::Headline, headline.trim_end()) + "\n";
        text += &caveats(self.map, &self.report.health, screen);
        text += &unknown(&self.report.unknown, screen);
        if self.report.drains_left_out > 0 {
            let nodes = counted(self.report.drains_left_out, "node");
            let line = format!(
                "Not checked, because the cluster is large: whether the drains of {nodes} end."
            );
            text += &screen.wrap("", &line);
        }
        if let Some(if_lost) = &self.report.if_lost {
            text += &format!("\n{}", if_lost_text(if_lost, self.map.namespace.as_deref(), screen));
        }
        text += &self.databases();
        text += &self.guesses();
        text += &self.findings(zones.is_some() && !self.is_verbose);
        if let Some(gates) = zones {
            let folded =
                Vec::from_iter(self.report.findings.iter().filter(|it| it.is_of_example_zones));
            let fails =
                folded.iter().any(|it| gates.iter().any(|gate| gate.fails(self.report, it)));
            text += &zones_text(&folded, fails, screen);
        }
        text += &self.missing_budgets();
        text += &self.accepted();
        if self.is_verbose {
            text += &self.figures();
        }
        text
    }

    /// The map, the worst databases first.
    fn databases(&self) -> String {
        let databases = worst_first(self.map, &self.report.health);
        if databases.is_empty() {
            return String::new();
        }
        let shown = if self.is_verbose { databases.len() } else { DATABASES_SHOWN_MAX };
        let shown = &databases[..shown.min(databases.len())];
        let text = format!("\n{}", grid(self.map, &self.report.health, shown, self.screen));
        text + &self.more(databases.len() - shown.len(), "database")
    }

    /// What the guessed rules of known engines assume, and what all rules assume about copies.
    fn guesses(&self) -> String {
        let mut guesses: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        let mut can_ask = false;
        for group in &self.report.groups {
            let basis = &group.basis;
            let guess = basis.guess.as_ref().filter(|_| basis.engine.is_some());
            if let Some(text) = guess.or(basis.assumed_copies.as_ref()) {
                let texts = guesses.entry(format!("{}/{}", group.namespace, group.cluster));
                let texts = texts.or_default();
                texts.extend(Some(&**text).filter(|text| !texts.contains(text)));
                can_ask |= basis.can_ask;
            }
        }
        let Some(first) = guesses.keys().next() else { return String::new() };

        let mut databases: BTreeMap<String, Vec<&String>> = BTreeMap::new();
        for (database, texts) in &guesses {
            databases.entry(texts.join("; ")).or_default().push(database);
        }
        let mut lines: Vec<_> = databases.into_iter().collect();
        lines.sort_by_key(|(_, databases)| databases.first().copied());

        let most = if self.is_verbose { guesses.len() } else { NAMES_SHOWN_MAX };
        let shown = lines.iter().take(most).map(|(text, databases)| {
            self.screen.wrap("", &format!("Assumed for {}: {text}.", all_of(databases, most)))
        });
        let more = self.more(lines.len().saturating_sub(most), "assumption");
        let command = Command::quorate("assumptions").operand(first);
        let shown: String = shown.chain(can_ask.then(|| self.screen.wrap("", ASK))).collect();
        format!("\n{shown}  {}\n{more}", self.invocation.line(&command))
    }

    /// One sentence for all databases that lack a budget. `--verbose` shows it as a finding.
    fn missing_budgets(&self) -> String {
        let mut findings = self.report.findings.iter().filter(|_| !self.is_verbose);
        let finding = findings.find(|finding| finding.kind == FindingKind::NoBudget);
        finding.map_or_else(String::new, |finding| {
            let text = self.screen.wrap("", &format!("{}.", finding.text));
            format!("\n{text}{}", places_text(finding, self.places_shown()))
        })
    }

    fn findings(&self, folds_zones: bool) -> String {
        let is_shown = |finding: &&Finding| {
            (self.is_verbose || finding.severity < Severity::Low)
                && !(folds_zones && finding.is_of_example_zones)
        };
        let mut findings: Vec<&Finding> = self.report.findings.iter().filter(is_shown).collect();
        let merged = self.merge_single_members(&mut findings);
        findings.extend(&merged);
        let mut problems = BTreeSet::new();
        findings.retain(|it| self.is_verbose || problem(it).is_none_or(|it| problems.insert(it)));
        let most = if self.is_verbose { findings.len() } else { FINDINGS_SHOWN_MAX };
        let mut text = String::new();
        for finding in findings.iter().take(most) {
            text += &format!("\n{}", self.finding(finding));
        }
        if findings.len() > most {
            text += "\n";
        }
        text += &self.more(findings.len().saturating_sub(most), "finding");
        if findings.iter().any(|finding| finding.kind == FindingKind::DrainBlocked) {
            let command = self.invocation.line(&Command::quorate("what-if upgrade"));
            text += &format!("\nBefore a node upgrade:\n  {command}\n");
        }
        text
    }

    /// Takes out the findings about drains that the only member of a database blocks, and returns
    /// one for all. `--verbose` and the JSON keep them apart, because each has its own remedy.
    fn merge_single_members(&self, findings: &mut Vec<&Finding>) -> Option<Finding> {
        let single = self.report.groups.iter().filter(|group| group.size == 1);
        let single: BTreeSet<String> = single.map(|group| group.name()).collect();
        let is_merged = |it: &Finding| {
            it.kind == FindingKind::DrainBlocked
                && it.group.iter().any(|name| single.contains(name))
        };
        findings.iter().filter(|it| !self.is_verbose && is_merged(it)).nth(1)?;

        let merged: Vec<&Finding> = findings.extract_if(.., |it| is_merged(it)).collect();
        let nodes: BTreeSet<&Str> = merged.iter().flat_map(|it| &it.domains).collect();
        let text = format!(
            "{} cannot be drained: PodDisruptionBudgets keep the only members of {}",
            match self.report.health.has_example_nodes {
                true => "some nodes".to_owned(),
                false => all_of(nodes, NAMES_SHOWN_MAX),
            },
            all_of(merged.iter().flat_map(|it| &it.group), NAMES_SHOWN_MAX),
        );
        let first = *merged.first()?;
        let fix = Step::inspect("see what helps", Command::quorate("fix").operands(&first.group));
        let places = merged.iter().flat_map(|it| it.places.clone()).collect();
        let changed_by = merged.iter().flat_map(|it| it.changed_by.clone()).collect();
        Some(Finding { text, group: None, remedy: fix.into(), places, changed_by, ..first.clone() })
    }

    /// One finding, and one command or sentence that helps.
    fn finding(&self, finding: &Finding) -> String {
        let tone = match finding.severity {
            Severity::Critical | Severity::High => Tone::Danger,
            Severity::Medium => Tone::Warning,
            Severity::Low | Severity::Info => Tone::Faint,
        };
        let severity = format!("{:?}", finding.severity);
        let subject = finding.group.as_ref().map_or_else(String::new, |group| format!("{group}: "));
        let text = self.screen.wrap("", &format!("{severity}: {subject}{}.", finding.text));
        let text = text.replacen(&severity, &self.screen.paint(tone, &severity), 1);
        let remedy = &finding.remedy;
        let steps = StepsText { invocation: self.invocation, screen: self.screen, indent: "  " };
        // `quorate fix` has room for sequences and long commands.
        let is_short = |step: &Step| match &step.action {
            Action::Manual { hints } => hints.is_empty(),
            Action::Inspect | Action::Wait { .. } => true,
            _ => false,
        };
        let is_own =
            |step: &Step| step.commands.iter().any(|command| command.own_arguments().is_some());
        let help = match &finding.group {
            Some(group) if !remedy.steps.iter().all(is_short) => {
                format!("  {}\n", self.invocation.line(&Command::quorate("fix").operand(group)))
            }
            _ if remedy.steps.iter().all(is_own) => steps.commands(&remedy.steps),
            _ => steps.remedy(&remedy.steps),
        };
        text + &places_text(finding, self.places_shown()) + &help
    }

    /// What users have accepted, a line for each database.
    fn accepted(&self) -> String {
        let accepted = self.report.accepted.iter();
        let accepted = accepted.filter_map(|one| Some((one.finding.group.as_ref()?, &one.reason)));
        let accepted: BTreeMap<_, _> = accepted.collect();
        let lines = accepted.into_iter().map(|(group, reason)| {
            format!("\n{}", self.screen.wrap("", &format!("Accepted: {group}: {reason}")))
        });
        lines.collect()
    }

    /// The figures that do not need an answer.
    fn figures(&self) -> String {
        let AuditReport { summary, risk, primaries, .. } = self.report;
        let checked = [counted(summary.nodes, "node"), counted(summary.pods, "pod")];
        let mut text = format!("Checked {}.", checked.join(" and "));
        if risk.groups > 0 && !self.report.health.has_example_nodes {
            text += &format!(
                " If two random hosts failed at the same time, at least one database would stop \
                 with a probability of {:.1} %. Databases that can lose no member do not count.",
                risk.p_any_lost_two_hosts * 100.0
            );
        }
        if primaries.max > primaries.ideal {
            text += &format!(
                " One host has {} of {} primaries; it would have {} if they were spread evenly.",
                primaries.max, primaries.total, primaries.ideal
            );
        }
        format!("\n{}", self.screen.wrap("", &text))
    }

    fn places_shown(&self) -> usize {
        if self.is_verbose { usize::MAX } else { PLACES_SHOWN_MAX }
    }

    fn more(&self, count: usize, word: &str) -> String {
        let more = counted(count, &format!("more {word}"));
        match count {
            0 => String::new(),
            _ => format!("{more}: {}\n", self.invocation.command(["--verbose"])),
        }
    }
}

/// What tells one problem of a database from another. A pod that is down, or a domain with too many
/// members, gives a finding for each requirement in which they count. The worst one is enough.
fn problem(finding: &Finding) -> Option<(Vec<&str>, FindingKind, &[Str], &str)> {
    let database = finding.group.as_ref()?.splitn(3, '/').take(2).collect();
    Some((database, finding.kind, &finding.domains, &finding.remedy.text))
}

/// Nothing is known about these pods, so the rest of the output does not cover them.
fn unknown(unknown: &Unknown, screen: &Screen) -> String {
    let names = all_of(unknown.namespaces.keys(), NAMES_SHOWN_MAX);
    let pods = match unknown.pods {
        0 => return String::new(),
        1 => "1 pod with a persistent volume belongs".to_owned(),
        pods => format!("{pods} pods with persistent volumes belong"),
    };
    screen.wrap("", &format!("Not checked: {pods} to no known database (in {names})."))
}

/// Which databases of a namespace, or of all, stop if the given failure domains fail.
pub fn if_lost_text(if_lost: &IfLost, namespace: Option<&str>, screen: &Screen) -> String {
    loss_text(if_lost, namespace, true, screen)
}

/// The same, but it suggests `--ask` only if the databases exist.
pub(crate) fn loss_text(
    if_lost: &IfLost,
    namespace: Option<&str>,
    is_real: bool,
    screen: &Screen,
) -> String {
    let lost: Vec<String> = if_lost.lost.iter().map(|lost| named(lost)).collect();
    let hosts = match if_lost.hosts {
        _ if if_lost.lost.iter().all(|lost| lost.starts_with("host=")) => String::new(),
        hosts => format!(" ({})", counted(hosts, "host")),
    };
    // Parts of the same database only differ after the second slash.
    let databases: BTreeSet<Vec<&str>> =
        if_lost.groups.iter().map(|one| one.group.splitn(3, '/').take(2).collect()).collect();
    let within = within(namespace);
    let opening = opening(&if_lost.down, if_lost.unread_charts);
    let other = if opening.is_empty() { "" } else { "other " };
    let result = match databases.len() {
        0 if if_lost.unknown.is_empty() => {
            let doubt = if if_lost.can_ask { ", unless roles have changed" } else { "" };
            format!("no {other}database{within} would stop{doubt}")
        }
        0 => format!("it is not known whether a database{within} would stop"),
        several => format!("{}{within} would stop", counted(several, &format!("{other}database"))),
    };

    let answer = format!("{opening}If {}{hosts} failed, {result}.", lost.join(" and "));
    let mut text = screen.wrap("", &answer);
    for group in &if_lost.groups {
        let LostGroup { group: name, left, needed, unit, outage, dependency, .. } = group;
        let left = counted(*left as usize, unit);
        let line = match (dependency, outage) {
            (Some(other), _) => format!("{name} needs {other}, which would stop."),
            (None, Outage::Stops) => format!("{name} would have {left} left, and needs {needed}."),
            (None, outage) => format!("Without {name}, the database {}.", outage.clause()),
        };
        text += &screen.wrap("  ", &line);
    }
    for (name, guess) in if_lost.assumed.iter().take(DATABASES_SHOWN_MAX) {
        text += &screen.wrap("", &format!("Assumed for {name}: {guess}."));
    }
    text.extend((is_real && if_lost.can_ask).then(|| screen.wrap("", ASK)));
    text + &gaps_text(if_lost.unknown.iter(), screen)
}

/// `host=a1` as `host a1`.
fn named(lost: &str) -> String {
    match lost.split_once('=') {
        Some((level, name)) if !level.contains('/') => format!("{level} {name}"),
        Some(_) => format!("the nodes with {lost}"),
        None => lost.to_owned(),
    }
}
