//! The result of a sweep: medians and ranges for the terminal, and a page that plots each seed.

use std::collections::BTreeMap;
use std::ops::Range;

use minijinja::context;
use minijinja::value::Serde;
use serde::Serialize;

use super::figures::{Cells, Column, EXISTING_TIMES, RISKS, RISKS_LEGEND, Series, TIMES};
use super::page::{PageError, render};
use super::screen::Screen;
use super::verdict;
use crate::model::plain;
use crate::sim::strategy::Strategy;
use crate::sim::sweep::SweepReport;

/// A plot has so many places for dots.
const PLACES: f64 = 200.0;

pub(crate) struct SweepView<'a> {
    report: &'a SweepReport,
    series: Vec<Series>,
}

/// One figure, with a line for each strategy.
#[derive(Serialize)]
struct Plot<'a> {
    title: &'a str,
    top: String,
    lines: Vec<Line<'a>>,
}

/// Positions are in percent of the width.
#[derive(Serialize)]
struct Line<'a> {
    name: &'a str,
    median: f64,
    dots: Vec<Dot>,
}

/// The seeds with about the same value.
#[derive(Serialize)]
struct Dot {
    x: f64,
    radius: f64,
    label: String,
}

impl<'a> SweepView<'a> {
    pub fn new(report: &'a SweepReport) -> Self {
        let series = report.subject.strategies.iter().map(|name| {
            let runs = report.runs.iter().filter(|run| run.profile == *name);
            Series { name: title(name).into(), runs: runs.map(|it| it.figures.clone()).collect() }
        });
        Self { report, series: series.collect() }
    }

    pub fn verdict(&self) -> String {
        verdict::of_hours(&self.series)
            .or_else(|| verdict::of_placement(&self.series))
            .unwrap_or_else(|| "These are the results of all seeds.".to_owned())
    }

    pub fn text(&self, is_verbose: bool, screen: &Screen) -> String {
        let tables = self.tables(is_verbose).into_iter().map(|(cells, _)| cells.text(screen));
        screen.headline(&self.verdict())
            + &screen.wrap("", &self.source())
            + &String::from_iter(tables)
            + &String::from_iter(is_verbose.then(|| format!("\n{}", screen.wrap("", RISKS_LEGEND))))
    }

    /// A page without a script.
    pub fn page(&self) -> Result<String, PageError> {
        let (tables, columns): (Vec<_>, Vec<_>) = self.tables(true).into_iter().unzip();
        let plots: Vec<_> = columns.iter().flatten().map(|column| self.plot(column)).collect();
        let values = context! {
            headline => self.verdict(),
            source => self.source(),
            legend => RISKS_LEGEND,
            tables => Serde(tables),
            plots => Serde(plots),
        };
        render("sweep.html", values)
    }

    fn source(&self) -> String {
        let Range { start, end } = self.report.subject.seeds;
        let has_one_zone = self.series.iter().flat_map(|it| it.values("zones")).any(|it| it == 1);
        let caveat = if has_one_zone { "If the only zone fails, all databases stop. " } else { "" };
        format!(
            "{caveat}Simulated {} with the seeds {start} to {}. A cell has the median, and the \
             range if the seeds differ.",
            plain(&self.report.subject.simulation),
            end.saturating_sub(1)
        )
    }

    fn tables(&self, with_risks: bool) -> Vec<(Cells, Vec<Column>)> {
        let all = &self.series;
        let times = Column::of(TIMES, all);
        let at_end = if times.is_empty() { "" } else { "At the end" };
        // The shards of older releases have no other figures.
        let with_risks = with_risks || !self.report.summary.contains_key("atRisk");
        let placement = Column::of_placement(all);
        let mut risks = Column::of(if with_risks { RISKS } else { &[] }, all);
        risks.retain(|risk| placement.iter().all(|shown| shown.figure != risk.figure));
        let tables =
            [("", Column::of(EXISTING_TIMES, all)), ("", times), (at_end, placement), ("", risks)];
        let filled = tables.into_iter().filter(|(_, columns)| !columns.is_empty());
        filled
            .map(|(title, it)| (Cells { title: title.into(), ..Cells::of(&it, all) }, it))
            .collect()
    }

    fn plot<'p>(&'p self, Column { figure, title, unit }: &'p Column) -> Plot<'p> {
        let values = self.series.iter().flat_map(|series| series.values(figure));
        let top = values.max().unwrap_or(0).max(1) as f64;
        let lines = self.series.iter().filter_map(|series| {
            let mut places: BTreeMap<u64, (f64, usize)> = BTreeMap::new();
            for value in series.values(figure).map(|value| value as f64) {
                places.entry((PLACES * value / top) as u64).or_insert((value, 0)).1 += 1;
            }
            let dots = places.into_values().map(|(value, seeds)| Dot {
                x: 100.0 * value / top,
                radius: 2.0 + 6.0 * (seeds as f64 / series.runs.len() as f64).sqrt(),
                label: format!("{} in {seeds} of {} seeds", unit.show(value), series.runs.len()),
            });
            let median = 100.0 * series.statistics(figure)?.median / top;
            Some(Line { name: &series.name, median, dots: dots.collect() })
        });
        Plot { title, top: unit.show(top), lines: lines.collect() }
    }
}

/// The name in texts of a strategy in a sweep.
pub(crate) fn title(name: &str) -> &str {
    match Strategy::named(name) {
        // A sweep does not keep whether the search has ended.
        Some(Strategy::Exact) => "best found",
        Some(strategy) => strategy.title(),
        None => name,
    }
}
