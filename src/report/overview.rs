//! What `quorate` prints first: the answer, the map, and the worst findings with a command each.

use std::collections::{BTreeMap, BTreeSet};

use super::card::{self, Card, PLACES_SHOWN_MAX};
use super::caveats::{ASK, domain_lines, gap_lines, zones_text};
use super::grid::{grid, worst_first};
use super::headline::{headline_now, names};
use super::invocation::Invocation;
use super::loss::loss_text;
use super::screen::{Screen, Tone};
use crate::analysis::audit::{
    AuditReport, Finding, FindingKind, Gate, Names, Remedy, Severity, Unknown,
};
use crate::analysis::words::database;
use crate::model::{Str, all_of, counted};
use crate::placement::map::Map;
use crate::steps::{Command, Label};

/// The number of databases in the map. `--verbose` shows all.
const DATABASES_SHOWN_MAX: usize = 20;
/// The number of findings. `--verbose` shows all.
const FINDINGS_SHOWN_MAX: usize = 5;
/// The number of names in a line.
const NAMES_SHOWN_MAX: usize = 4;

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
        let health = &self.report.health;
        let mut findings = self.findings(zones.is_some() && !self.is_verbose);
        let most = if self.is_verbose { findings.len() } else { FINDINGS_SHOWN_MAX };
        // A gap that a finding below is sure to name needs no line here.
        let is_hidden = |name: &String| {
            let is_own = |it: &&&Finding| it.group.as_ref() == Some(name);
            let shown = findings.iter().take(most).filter(is_own);
            shown.filter(|it| it.kind == FindingKind::Incomplete && it.domains.is_empty()).count()
                < health.database(name).unknown.len()
        };
        let mut text = screen.headline(&headline_now(self.map, health));
        text += &screen.paragraphs(&domain_lines(self.map, health));
        text += &screen.paragraphs(&gap_lines(self.map, health, is_hidden));
        text += &unknown(&self.report.unknown, screen);
        if self.report.drains_left_out > 0 {
            let nodes = counted(self.report.drains_left_out, "node");
            let line = format!("Not checked, because the cluster is large: the drains of {nodes}.");
            text += &screen.wrap("", &line);
        }
        if let Some(if_lost) = &self.report.if_lost {
            let namespace = self.map.namespace.as_deref();
            text += &format!("\n{}", loss_text(if_lost, namespace, true, self.invocation, screen));
        }
        text += &self.databases();
        let budgets = findings.pop_if(|it| !self.is_verbose && it.kind == FindingKind::NoBudget);
        let names = &names(self.map);
        text += &self.cards(findings, most, names);
        if let Some(gates) = zones {
            let folded =
                Vec::from_iter(self.report.findings.iter().filter(|it| it.is_of_example_zones));
            let fails =
                folded.iter().any(|it| gates.iter().any(|gate| gate.fails(self.report, it)));
            text += &zones_text(&folded, fails, screen);
        }
        text += &card::text(&budgets.map(|it| self.card(it, names)), screen);
        text += &self.guesses();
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
        format!("\n{shown}  More:   {}\n{more}", self.invocation.line(&command))
    }

    /// The findings to show. Without `--verbose`, the minor ones are left out, unless they say what
    /// is not known about a database, or that budgets are missing.
    fn findings(&self, folds_zones: bool) -> Vec<&Finding> {
        // A pod that is down gives a finding for each requirement in which it counts.
        let mut known: BTreeMap<_, Vec<&Remedy>> = BTreeMap::new();
        let mut findings = Vec::new();
        for finding in &self.report.findings {
            let Finding { severity, kind, group, domains, remedy, .. } = finding;
            let is_gap = *kind == FindingKind::Incomplete && group.is_some() && domains.is_empty();
            let matters = *severity < Severity::Low || is_gap || *kind == FindingKind::NoBudget;
            let remedies =
                known.entry((group.as_deref().map(database), kind, domains)).or_default();
            let is_new = group.is_none() || is_gap || !remedies.contains(&remedy);
            remedies.extend(group.as_ref().map(|_| remedy));
            let is_folded = folds_zones && finding.is_of_example_zones;
            let is_shown = self.is_verbose || (matters && is_new && !is_folded);
            findings.extend(is_shown.then_some(finding));
        }
        findings
    }

    fn cards(&self, mut findings: Vec<&Finding>, most: usize, names: &Names) -> String {
        let single = self.single_members(&mut findings);
        let cards = card::merged(findings.into_iter().map(|it| self.card(it, names)).chain(single));
        let more = self.more(cards.len().saturating_sub(most), "finding");
        let space = if more.is_empty() { "" } else { "\n" };
        card::text(cards.iter().take(most), self.screen) + space + &more
    }

    fn card(&self, finding: &Finding, names: &Names) -> Card {
        let most = if self.is_verbose { usize::MAX } else { PLACES_SHOWN_MAX };
        let group = finding.group.as_deref();
        let card = Card::of(finding, most).advise(&finding.remedy.steps, group, self.invocation);
        let facts = finding.domains.iter().map(Str::to_string);
        let facts = facts.chain([format!("{:?}", (finding.kind, finding.takes_quorum))]);
        match group.filter(|_| finding.kind != FindingKind::DrainBlocked && !self.is_verbose) {
            Some(group) => card.about(names.short(group), facts),
            None => card,
        }
    }

    /// Takes out the findings about drains that the only member of a database blocks, and returns
    /// one card for all. `--verbose` and the JSON keep them apart, because each has its own remedy.
    fn single_members(&self, findings: &mut Vec<&Finding>) -> Option<Card> {
        let single = self.report.groups.iter().filter(|group| group.size == 1);
        let single: BTreeSet<String> = single.map(|group| group.name()).collect();
        let is_merged = |it: &Finding| {
            it.kind == FindingKind::DrainBlocked
                && it.group.iter().any(|name| single.contains(name))
        };
        findings.iter().filter(|it| !self.is_verbose && is_merged(it)).nth(1)?;

        let merged: Vec<&Finding> = findings.extract_if(.., |it| is_merged(it)).collect();
        let nodes: BTreeSet<&Str> = merged.iter().flat_map(|it| &it.domains).collect();
        let word = if nodes.len() == 1 { "node" } else { "nodes" };
        let nodes = format!("{word} {}", all_of(nodes, NAMES_SHOWN_MAX));
        let nodes = if self.report.health.has_example_nodes { "some nodes" } else { &nodes };
        let groups = Vec::from_iter(merged.iter().flat_map(|it| &it.group));
        let cause = format!(
            "{} have one member each, and their PodDisruptionBudgets block its eviction",
            names(self.map).all_of(&groups)
        );
        let places = Vec::from_iter(merged.iter().flat_map(|it| it.places.clone()));
        let patches = Vec::from_iter(merged.iter().flat_map(|it| it.changed_by.clone()));
        let fix = Command::quorate("fix").operand(database(groups.first()?));
        let card = Card::new("Medium", Tone::Warning, format!("{nodes} cannot be drained"))
            .say(Label::Cause, &cause)
            .places(&places, "", PLACES_SHOWN_MAX)
            .places(&patches, " (may change it)", PLACES_SHOWN_MAX)
            .say(Label::Fix, "give each a second member, or let its budget allow the eviction");
        Some(card.command(Label::More, self.invocation.line(&fix)))
    }

    /// What users have accepted, a line for each database.
    fn accepted(&self) -> String {
        let accepted = self.report.accepted.iter();
        let accepted = accepted.filter_map(|one| Some((one.finding.group.as_ref()?, &one.reason)));
        let accepted: BTreeMap<_, _> = accepted.collect();
        let names = names(self.map);
        let lines = accepted.into_iter().map(|(group, reason)| {
            let group = names.short(group);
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

    fn more(&self, count: usize, word: &str) -> String {
        let more = counted(count, &format!("more {word}"));
        match count {
            0 => String::new(),
            _ => format!("{more}: {}\n", self.invocation.command(["--verbose"])),
        }
    }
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
