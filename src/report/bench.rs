//! The result of `quorate bench`: a sentence, a table, and a page that plots bad databases against
//! load.

mod plot;

use std::collections::BTreeSet;
use std::ops::Range;

use minijinja::context;
use minijinja::value::Serde;
use serde::Serialize;

use self::plot::Plot;
use super::figures::{Cells, Series, csv_of_several};
use super::page::{PageError, render};
use super::screen::Screen;
use super::simulation::{input_notes, warning_lines};
use crate::model::{all_of, counted, plain};
use crate::sim::bench::{ClusterResults, SPREAD_AT_PERCENT};
use crate::sim::sweep::Statistics;

const SCHEMA: &str = "quorate.dev/bench/v1";
const FIT: &str = "fitSafely";
const NAMES_SHOWN_MAX: usize = 3;

/// A row of the table: its title, its figure, how to show a value, and whether to add the range.
type Row = (&'static str, &'static str, fn(f64) -> String, bool);

const ROWS: [Row; 7] = [
    ("load at the first bad one", "loadPpm", percent, true),
    ("busiest host: primaries", "primariesOnBusiestHost", count, true),
    ("busiest host: databases", "databasesOnBusiestHost", count, true),
    ("fatal pairs of hosts", "fatalPairsPpm", percent, true),
    ("decisions per second", "decisionsPerSecond", |value| format!("{value:.0}"), false),
    ("one decision: median", "decisionP50Microseconds", milliseconds, false),
    ("one decision: p99", "decisionP99Microseconds", milliseconds, false),
];

#[derive(Serialize)]
pub(crate) struct BenchReport {
    schema: &'static str,
    seeds: Range<u64>,
    strategies: Vec<String>,
    /// One, or those of the built-in suite.
    clusters: Vec<ClusterResults>,
}

impl BenchReport {
    pub fn new(seeds: Range<u64>, clusters: Vec<ClusterResults>) -> Self {
        let runs = clusters.iter().take(1).flat_map(|cluster| &cluster.runs);
        let strategies = runs.filter(|run| run.seed == seeds.start).map(|run| run.strategy.clone());
        Self { schema: SCHEMA, strategies: strategies.collect(), seeds, clusters }
    }

    /// Compares the first strategy with the best of the others, by the sum of their medians.
    pub fn verdict(&self) -> String {
        let total = |name: &String| self.clusters.iter().map(|own| fit(own, name)).sum::<f64>();
        let Some((first, others)) = self.strategies.split_first() else { return String::new() };
        let rival = others.iter().rev().max_by(|a, b| total(a).total_cmp(&total(b)));
        let is_known = self.clusters.iter().all(|cluster| cluster.unknown.is_empty());
        let fits = match (total(first), is_known) {
            (1.0, true) => "1 database fits safely".to_owned(),
            (1.0, false) => "1 database may fit safely".to_owned(),
            (total, true) => format!("{total} databases fit safely"),
            (total, false) => format!("{total} databases may fit safely"),
        };
        if self.strategies.iter().all(|name| total(name) == 0.0) {
            let stops = if is_known { "stops" } else { "may stop" };
            let cause = format!("one failure {stops} the first database, or it stays pending");
            return format!("With each strategy, {cause}.");
        }
        let Some(rival) = rival else { return format!("With {first}, {fits}.") };

        let [ours, theirs] = [first, rival].map(total);
        let gain = |cluster: &ClusterResults| fit(cluster, first) / fit(cluster, rival).max(1.0);
        let worst = self.clusters.iter().min_by(|a, b| gain(a).total_cmp(&gain(b)));
        match worst.filter(|_| self.clusters.len() > 1) {
            Some(worst) => format!(
                "With {first}, {} databases fit safely than with {rival}; in the worst cluster, \
                 {}, {}.",
                change(ours / theirs.max(1.0)),
                worst.name,
                change(gain(worst))
            ),
            None if ours == theirs => format!("With {first}, {fits}, as many as with {rival}."),
            None => {
                let more = if ours > theirs { "more" } else { "fewer" };
                format!("With {first}, {fits}: {} {more} than with {rival}.", (ours - theirs).abs())
            }
        }
    }

    pub fn text(&self, screen: &Screen) -> String {
        let notes = [vec![self.source()], self.notes()].concat();
        screen.headline(&self.verdict())
            + &self.table().text(screen)
            + "\n"
            + &screen.paragraphs(&notes)
    }

    /// A row for each cluster, strategy and seed.
    pub fn csv(&self) -> Result<String, csv::Error> {
        csv_of_several(self.clusters.iter().flat_map(|cluster| {
            let runs = cluster.runs.iter();
            runs.map(|run| (&*cluster.name, &*run.strategy, run.seed, run.figures.clone()))
        }))
    }

    /// A page without a script.
    pub fn page(&self) -> Result<String, PageError> {
        let plots = self.clusters.iter().map(|cluster| Plot::of(cluster, &self.strategies));
        let values = context! {
            headline => self.verdict(),
            source => self.source(),
            notes => Serde(self.notes()),
            tables => Serde([self.table()]),
            plots => Serde(plots.collect::<Vec<_>>()),
        };
        render("bench.html", values)
    }

    fn table(&self) -> Cells {
        let row = |(title, figure, show, with_range): (&str, _, _, _), clusters| {
            let cells = self.strategies.iter().map(|name| {
                let found = series(clusters, name).statistics(figure);
                found.map_or("-".to_owned(), |found| cell(&found, show, with_range))
            });
            [plain(title)].into_iter().chain(cells).collect::<Vec<_>>()
        };
        let is_suite = self.clusters.len() > 1;
        let fits = self.clusters.chunks(1).map(|cluster| {
            let title = match is_suite {
                true => format!("fit safely: {}", cluster[0].name),
                false => "databases that fit safely".to_owned(),
            };
            row((&title, FIT, count as fn(f64) -> String, true), cluster)
        });
        let never_safe =
            self.clusters.chunks(1).filter(|cluster| !cluster[0].never_safe.is_empty());
        let never_safe = never_safe.map(|cluster| {
            let title = match is_suite {
                true => format!("never safe: {}", cluster[0].name),
                false => "others, which are never safe".to_owned(),
            };
            row((&title, "neverSafe", count, true), cluster)
        });
        let others = ROWS.map(|(title, figure, show, with_range)| {
            row((title, figure, show, with_range && !is_suite), &self.clusters)
        });
        let names = self.strategies.iter().map(|name| plain(name));
        Cells {
            title: String::new(),
            header: [String::new()].into_iter().chain(names).collect(),
            rows: fits.chain(never_safe).chain(others).collect(),
        }
    }

    fn source(&self) -> String {
        let seeds = counted((self.seeds.end - self.seeds.start) as usize, "seed");
        let what = match self.clusters.as_slice() {
            [ClusterResults { name, nodes, databases, .. }] => format!(
                "Filled the {} of {} with copies of its {}",
                counted(*nodes, "node"),
                plain(name),
                counted(databases.len(), "database")
            ),
            all => format!("Filled {} built-in clusters with databases", all.len()),
        };
        format!(
            "{what}, one at a time. A bad one is unsafe or pending. A fatal pair of hosts stops a \
             database if both fail. The rows about hosts count the first {SPREAD_AT_PERCENT}% of \
             the databases, and lower is better there. Medians and ranges of {seeds}. The rivals \
             are Quorate's code with their rules, so their times are not kube-scheduler's."
        )
    }

    fn notes(&self) -> Vec<String> {
        let [cluster] = self.clusters.as_slice() else {
            // The clusters of the suite share only their configuration.
            return self
                .clusters
                .iter()
                .take(1)
                .flat_map(|first| warning_lines(&first.notes))
                .collect();
        };
        let named = |names: &BTreeSet<String>, text: &str| {
            (!names.is_empty()).then(|| format!("{text}: {}.", all_of(names, NAMES_SHOWN_MAX)))
        };
        let never_safe = "Never safe, because one failure stops them wherever they run";
        let notes = [
            named(&cluster.not_ordered, "Left out, because no node accepts them or has the room"),
            named(&cluster.never_safe, never_safe),
            named(&cluster.unknown, "Not everything is known about"),
        ];
        notes.into_iter().flatten().chain(input_notes(&cluster.notes)).collect()
    }
}

fn series(clusters: &[ClusterResults], strategy: &str) -> Series {
    let runs = clusters.iter().flat_map(|cluster| &cluster.runs);
    let runs = runs.filter(|run| run.strategy == strategy).map(|run| run.figures.clone());
    Series { name: strategy.to_owned(), runs: runs.collect() }
}

/// The median number of databases that fit safely, rounded down.
fn fit(cluster: &ClusterResults, strategy: &str) -> f64 {
    let found = series(std::slice::from_ref(cluster), strategy).statistics(FIT);
    found.map_or(0.0, |found| found.median.floor())
}

/// `12% more` for a ratio of 1.12.
fn change(ratio: f64) -> String {
    let percent = (100.0 * (ratio - 1.0)).round();
    format!("{}% {}", percent.abs(), if percent < 0.0 { "fewer" } else { "more" })
}

fn cell(found: &Statistics, show: fn(f64) -> String, with_range: bool) -> String {
    let [median, min, max] = [found.median, found.min as f64, found.max as f64].map(show);
    match with_range && min != max {
        true => format!("{median} ({}–{max})", min.trim_end_matches('%')),
        false => median,
    }
}

fn count(value: f64) -> String {
    value.floor().to_string()
}

/// Small shares, such as the fatal pairs of a large cluster, get a decimal place.
fn percent(ppm: f64) -> String {
    format!("{:.*}%", usize::from(ppm > 0.0 && ppm < 1e5), ppm / 1e4)
}

fn milliseconds(microseconds: f64) -> String {
    format!("{:.2} ms", microseconds / 1e3)
}
