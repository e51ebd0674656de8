//! What a simulation shows first: how the databases stand with each strategy.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::caveats::{caveat_lines, down_domains};
use super::figures::{Cells, Column, Series};
use super::grid::{grid, worst_first};
use super::headline::{single_failure, word};
use super::page::{HtmlPage, PageError, Placement};
use super::screen::Screen;
use super::topic::grouped;
use super::verdict;
use crate::analysis::words::database;
use crate::model::{all_of, any_of, counted, plain};
use crate::placement::Rating;
use crate::placement::map::{Database, Map};
use crate::sim::compare::StrategyResult;
use crate::sim::input::Notes;
use crate::sim::report::SimulationReport;
use crate::sim::summary::Summary;
use crate::waiting::in_words;

const NAMES_SHOWN_MAX: usize = 4;

pub(crate) struct SimulationView<'a> {
    report: &'a SimulationReport,
    /// Configurations in the order of the user. Otherwise, the rivals come before Quorate.
    rows: Vec<&'a StrategyResult>,
    series: Vec<Series>,
}

impl<'a> SimulationView<'a> {
    pub(crate) fn new(report: &'a SimulationReport, compares_configurations: bool) -> Self {
        let mut rows: Vec<_> = report.compare.iter().collect();
        if report.is_idle() {
            rows.truncate(1);
        } else if !compares_configurations {
            rows.reverse();
        }
        let series = rows.iter().map(|row| {
            let name = if report.is_idle() { "today" } else { &row.name };
            Series { name: name.to_owned(), runs: vec![row.figures()] }
        });
        Self { report, series: series.collect(), rows }
    }

    pub(crate) fn verdict(&self) -> String {
        let now = &self.report.today.as_ref().unwrap_or(&self.report.summary).health_now;
        let caveat = " All figures assume healthy members, but some are down now: see the audit.";
        let is_ailing = now.databases.values().any(|health| !health.down.is_empty());
        self.verdict_if_healthy() + if is_ailing { caveat } else { "" }
    }

    fn verdict_if_healthy(&self) -> String {
        let failure = self.maps().next().map(|(_, map)| single_failure(map));
        let verdict = |series| verdict::of_placement(series, failure.as_deref());
        if !self.report.is_idle() {
            return verdict(&self.series).unwrap_or_else(|| self.pods());
        }
        let runs = self.rows.iter().map(|row| row.figures()).collect();
        let today = verdict(&[Series { name: String::new(), runs }]);
        [self.pods()].into_iter().chain(today).join(" ")
    }

    /// The sentences below the verdict.
    pub(crate) fn notes(&self) -> Vec<String> {
        let SimulationReport { summary, today, notes, ignored, .. } = self.report;
        let mut lines = Vec::from_iter(today.as_ref().map(as_placed));
        lines.extend(self.beyond_help());
        if self.rows.len() == 1 && summary.databases > 0 && !self.report.is_idle() {
            lines.push(self.pods());
        }
        let down = self.maps().take(1).flat_map(|(_, map)| down_domains(map, &summary.health_now));
        lines.extend(down.map(|down| format!("{down} No new pod goes there.")));
        lines.extend(self.waits());
        lines.extend(input_notes(notes));
        if !ignored.is_empty() {
            let mut kinds = ignored.iter().map(|(kind, count)| format!("{count} {kind}"));
            lines.push(format!("Ignored objects: {}.", kinds.join(", ")));
        }
        lines
    }

    pub(crate) fn table(&self, is_verbose: bool, screen: &Screen) -> String {
        match is_verbose {
            true => self.cells().text(screen),
            false => Cells::of(&Column::beside_verdict(&self.series), &self.series).brief(screen),
        }
    }

    /// The databases at risk that can use too few domains.
    fn beyond_help(&self) -> Option<String> {
        let SimulationReport { summary, databases, .. } = self.report;
        let mut short = Vec::from_iter(databases.degraded.iter().filter(|it| !it.feasible));
        short.retain(|it| summary.at_risk.iter().any(|name| name == database(&it.group)));
        let levels = BTreeSet::from_iter(short.iter().map(|it| format!("{}s", word(&it.level))));
        let names = BTreeSet::from_iter(short.iter().map(|it| database(&it.group)));
        let them = if names.len() == 1 { "it" } else { "them" };
        let [names, levels] = [all_of(names, NAMES_SHOWN_MAX), any_of(levels, usize::MAX)];
        (!short.is_empty()).then(|| {
            format!("No placement helps {names}, because there are too few {levels} for {them}.")
        })
    }

    /// What all nodes share, and what is not known.
    pub(crate) fn caveats(&self, screen: &Screen) -> String {
        let first = self.maps().next();
        screen.paragraphs(
            &first.map_or(Vec::new(), |(row, map)| caveat_lines(map, &row.summary.health)),
        )
    }

    /// The map of each strategy, with at most `most` rows. All have the same rows, the worst first.
    pub(crate) fn maps_text(&self, most: usize, screen: &Screen) -> String {
        let worst = grouped(self.worst_first(), |part| &part.name);
        let names = Vec::from_iter(worst.iter().take(most).map(|same| &same[0].name));
        if names.is_empty() {
            return String::new();
        }
        let maps = self.maps().map(|(row, map)| {
            let find = |name: &&String| map.databases.iter().find(|it| it.name == **name);
            let rows: Vec<&Database> = names.iter().filter_map(find).collect();
            (plain(&row.name), grid(map, &row.summary.health, &rows, screen))
        });
        let mut text = String::new();
        for same in grouped(maps, |(_, map)| map.clone()) {
            let title = format!("With {}:", all_of(same.iter().map(|it| &it.0), usize::MAX));
            let title = if self.rows.len() > 1 { screen.wrap("", &title) } else { String::new() };
            text += &format!("\n{title}{}", same[0].1);
        }
        let shown = BTreeSet::from_iter(names.iter().map(|name| database(name))).len();
        match self.report.summary.databases.saturating_sub(shown) {
            0 => text,
            hidden => text + &format!("… and {hidden} more; --output html has them all.\n"),
        }
    }

    pub(crate) fn page(&self) -> Result<String, PageError> {
        let titles: Vec<String> =
            self.maps().map(|(row, _)| format!("with {}", row.name)).collect();
        let placements = self.maps().zip(&titles).map(|((_, map), title)| Placement { title, map });
        let notes = self.notes().into_iter().chain(self.first_refusal()).collect();
        HtmlPage::of_placements(&self.report.simulation, placements.collect())
            .with_verdict(self.verdict(), notes, self.cells())
            .with_health(&self.report.summary.health)
            .render()
    }

    /// A pod whose place is worth a look: the last new member of the worst database.
    pub(crate) fn decisive_pod(&self) -> Option<String> {
        let pods = &self.report.pods;
        let worst = self.worst_first().first().copied();
        let member = worst.and_then(|worst| {
            let names = || worst.members.iter().map(|it| &it.pod).chain(&worst.waiting);
            pods.iter()
                .rfind(|pod| pod.namespace == worst.namespace && names().any(|it| *it == pod.name))
        });
        member.or(pods.last()).map(|pod| format!("{}/{}", pod.namespace, pod.name))
    }

    fn cells(&self) -> Cells {
        Cells::of(&Column::of_placement(&self.series), &self.series)
    }

    fn maps(&self) -> impl Iterator<Item = (&'a StrategyResult, &'a Map)> {
        self.rows.iter().filter_map(|row| Some((*row, row.map.as_ref()?)))
    }

    /// The databases of all maps.
    fn worst_first(&self) -> Vec<&'a Database> {
        let rated = self.maps().flat_map(|(row, map)| {
            let health = &row.summary.health;
            let is_main = row.name == self.report.strategy;
            worst_first(map, health).into_iter().map(move |database| {
                let rating = health.rating(map, database);
                // A map may have room for only the first few databases. So those that are at risk
                // or worse with the main strategy come first, even if a strategy that it is
                // compared with leaves other databases in a worse state.
                ((!is_main || rating > Rating::AtRisk, rating), database)
            })
        });
        let mut rated = Vec::from_iter(rated);
        rated.sort_by_key(|(rating, _)| *rating);
        rated.into_iter().map(|(_, database)| database).collect()
    }

    /// Whether all pods have a node.
    fn pods(&self) -> String {
        match self.report.placed_and_pending() {
            (0, 0) => "No pod is pending, so there is nothing to place.".to_owned(),
            (1, 0) => "The pending pod gets a node.".to_owned(),
            (placed, 0) => format!("All {placed} pending pods get a node."),
            (0, 1) => "The pending pod fits on no node.".to_owned(),
            (placed, 1) => format!("1 of {} pods stays Pending.", placed + 1),
            (placed, pending) => format!("{pending} of {} pods stay Pending.", placed + pending),
        }
    }

    /// Why the first pending pod has no node. The terminal has a table instead.
    fn first_refusal(&self) -> Option<String> {
        let SimulationReport { pods, strategy, .. } = self.report;
        let pod = pods.iter().find(|pod| pod.node.is_empty() && !pod.refusals.is_empty())?;
        let mut reasons = pod.refusals.iter().map(|it| format!("{} {}", it.nodes, it.reason));
        let reasons = reasons.join("; ");
        Some(format!("With {strategy}, no node takes {}/{}: {reasons}.", pod.namespace, pod.name))
    }

    /// Who has waited, and whether in vain.
    fn waits(&self) -> Option<String> {
        let run = self.report.runs.first()?;
        let placed = run.pods.iter().filter(|pod| !pod.node.is_empty());
        let waited: Vec<_> = placed.filter(|pod| pod.wait_seconds.is_some()).collect();
        let seconds = waited.iter().filter_map(|pod| pod.wait_seconds).max()?;

        let exposed = run.map.iter().flat_map(|map| &map.databases).filter(|it| it.is_at_risk());
        let exposed: BTreeSet<_> = exposed
            .flat_map(|it| it.members.iter().map(|member| (&it.namespace, &member.pod)))
            .collect();
        let in_vain = waited.iter().filter(|pod| exposed.contains(&(&pod.namespace, &pod.name)));
        let (who, end) = match (waited.as_slice(), in_vain.count()) {
            ([pod], count) => {
                let end = (count > 0).then(|| ", and then takes an unsafe one".to_owned());
                (format!("{}/{} first waits", pod.namespace, pod.name), end)
            }
            (all, count) => {
                let end =
                    (count > 0).then(|| format!(", and {count} of them end on an unsafe one"));
                (format!("{} first wait", counted(all.len(), "member")), end)
            }
        };
        let with = (self.rows.len() > 1).then(|| format!("With {}, ", self.report.strategy));
        let [with, end] = [with, end].map(Option::unwrap_or_default);
        Some(format!("{with}{who} up to {} for a safer node{end}.", in_words(seconds)))
    }
}

/// The input of `--anew`, counted as the verdict counts.
fn as_placed(today: &Summary) -> String {
    let stops = today.at_risk.len().saturating_sub(today.fragile);
    let stops = if stops == 0 { "none".to_owned() } else { stops.to_string() };
    let down = match today.never_started.len() {
        0 => String::new(),
        1 => ", and 1 does not run".to_owned(),
        down => format!(", and {down} do not run"),
    };
    let all = today.databases;
    let today = format!("As they are placed today, {stops} of {all} would stop{down}.");
    format!("The run places all members anew. {today}")
}

/// What was left out of an input, and what was filled in.
pub(crate) fn input_notes(notes: &Notes) -> Vec<String> {
    let names = all_of(&notes.left_out, NAMES_SHOWN_MAX);
    let defaults = notes.defaults.join("; ");
    let lines = [
        (&notes.left_out, format!("Left out, because the pods are not known: {names}.")),
        (&notes.defaults, format!("Quorate assumes what the input does not say: {defaults}.")),
    ];
    let lines = lines.into_iter().filter(|(items, _)| !items.is_empty()).map(|(_, line)| line);
    warning_lines(notes).chain(lines).collect()
}

pub(super) fn warning_lines(notes: &Notes) -> impl Iterator<Item = String> {
    notes.warnings.iter().map(|warning| format!("Warning: {warning}."))
}
