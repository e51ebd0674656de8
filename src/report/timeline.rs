//! The results of a timeline: a table for the terminal, and a page that plots the exposure.

use minijinja::value::Serde;
use minijinja::{Environment, context};
use serde::Serialize;

use super::page::PageError;
use super::{Screen, Tone, table};
use crate::model::{counted, plain};
use crate::placement::HOST;
use crate::sim::timeline::{StrategyReport, TimelineReport};

/// The name of the template. Its ending switches on that values are escaped.
const TEMPLATE_NAME: &str = "timeline.html";
const TEMPLATE: &str = include_str!("page/timeline.html");

/// The size of a plot, without its axes.
const WIDTH: f64 = 720.0;
const HEIGHT: f64 = 80.0;
const DAY_SECONDS: f64 = 86_400.0;

const HEADER: [&str; 10] = [
    "strategy",
    "stopped",
    "exposed",
    "raw",
    "pending",
    "evictions",
    "node-hours",
    "one copy",
    "mean startup",
    "longest startup",
];
/// The columns of the two tables in a terminal, where one would be too wide.
const TABLES: [&[usize]; 2] = [&[0, 1, 2, 3, 4, 5], &[0, 6, 7, 8, 9]];
const LEGEND: &str = "Times are hours, summed over databases or pending members. Node-hours are \
    those of nodes that the autoscaler has added. A database is exposed while one more failure \
    would stop it. The raw exposure also includes restarts and scripted outages. A startup lasts \
    from the order of a database until it first serves. Required is Quorate with a Required level.";

/// The exposure with one strategy.
#[derive(Serialize)]
struct Plot {
    title: &'static str,
    is_quorate: bool,
    hours: String,
    /// The corners of the area.
    points: String,
}

/// A mark on the axis of time.
#[derive(Serialize)]
struct Mark {
    x: String,
    label: String,
}

pub(crate) fn text(report: &TimelineReport, screen: &Screen) -> String {
    let headline = screen.wrap("", &headline(report));
    let mut text = screen.paint(Tone::Headline, headline.trim_end()) + "\n";
    text += &screen.wrap("", &source(report));
    for columns in TABLES {
        let header: Vec<&str> = columns.iter().map(|column| HEADER[*column]).collect();
        let mut table = table(&header, 1..header.len(), screen.columns);
        for row in report.compare.iter().map(cells) {
            table.add_row(columns.iter().map(|column| &row[*column]));
        }
        text += &format!("\n{}\n", table.trim_fmt());
    }
    text + "\n" + &screen.wrap("", LEGEND)
}

/// A page without a script, which loads nothing from the network.
pub(crate) fn page(report: &TimelineReport) -> Result<String, PageError> {
    let days = f64::from(report.days);
    let means: Vec<Vec<f64>> = report.compare.iter().map(|row| means(row, days)).collect();
    let top = means.iter().flatten().fold(1.0, |top: f64, mean| top.max(*mean)).ceil();
    let plots = report.compare.iter().zip(&means).map(|(row, means)| Plot {
        title: row.profile.title(),
        is_quorate: row.profile.is_quorate(),
        hours: hours(row.times.exposed_seconds),
        points: points(means, top),
    });

    let mark = |day: f64, label| Mark { x: format!("{:.1}", WIDTH * day / days), label };
    let ticks = (0..=report.days).step_by(report.days.div_ceil(6) as usize);
    let ticks = ticks.map(|day| mark(day.into(), format!("day {day}")));
    let outages = report.outages.iter().filter(|outage| *outage.level != *HOST).map(|outage| {
        mark(outage.at_seconds as f64 / DAY_SECONDS, format!("{} fails", outage.domain))
    });

    let values = context! {
        headline => headline(report),
        source => source(report),
        legend => LEGEND,
        header => Serde(HEADER),
        rows => Serde(report.compare.iter().map(cells).collect::<Vec<_>>()),
        plots => Serde(plots.collect::<Vec<_>>()),
        ticks => Serde(ticks.collect::<Vec<_>>()),
        outages => Serde(outages.collect::<Vec<_>>()),
        top => format!("{top}"),
    };
    Ok(Environment::new().render_named_str(TEMPLATE_NAME, TEMPLATE, values)?)
}

/// Compares the least exposed strategy of Quorate with the least exposed rival: among those that
/// place every member, and among those that keep it pending.
fn headline(report: &TimelineReport) -> String {
    if report.compare.iter().all(|row| row.times.database_seconds == 0) {
        return "The cluster has no databases in this timeline.".to_owned();
    }
    let best = |is_quorate: bool, is_strict: bool| {
        let rows = report.compare.iter().filter(|row| row.profile.is_quorate() == is_quorate);
        let rows = rows.filter(|row| row.profile.is_strict() == is_strict);
        let row = rows.min_by_key(|row| row.times.exposed_seconds)?;
        Some(format!("{} hours with {}", hours(row.times.exposed_seconds), row.profile.title()))
    };
    let modes = [false, true].into_iter().filter_map(|is_strict| {
        let figures = [best(true, is_strict), best(false, is_strict)].into_iter().flatten();
        figures.reduce(|ours, rival| format!("{ours}, and for {rival}"))
    });
    let modes: Vec<String> = modes.collect();
    format!("Databases are exposed for {}.", modes.join(". They are exposed for "))
}

fn source(report: &TimelineReport) -> String {
    let days = counted(report.days as usize, "day");
    let nodes = counted(report.nodes, "node");
    let fill = match report.fill_percent {
        0 => String::new(),
        percent => format!(", {percent} % full"),
    };
    let name = plain(&report.simulation);
    let mut text = format!("Simulated {days} of {name} on {nodes}{fill}, seed {}.", report.seed);
    for level in &report.missing_levels {
        text += &format!(" No node has the label {}, so its outages are left out.", plain(level));
    }
    text
}

fn cells(row: &StrategyReport) -> [String; HEADER.len()] {
    [
        row.profile.title().to_owned(),
        hours(row.times.stopped_seconds),
        hours(row.times.exposed_seconds),
        hours(row.times.raw_exposed_seconds),
        hours(row.times.pending_seconds),
        row.counts.evictions.to_string(),
        hours(row.counts.extra_nodes.as_secs()),
        hours(row.times.one_copy_seconds),
        minutes(row.times.startup_seconds / row.times.new_databases.max(1)),
        minutes(row.times.longest_startup_seconds),
    ]
}

fn minutes(seconds: u64) -> String {
    format!("{:.1} min", seconds as f64 / 60.0)
}

fn hours(seconds: u64) -> String {
    let hours = seconds as f64 / 3600.0;
    format!("{hours:.*}", usize::from(hours < 1000.0))
}

/// The mean number of exposed databases in each period.
fn means(row: &StrategyReport, days: f64) -> Vec<f64> {
    let period = days * DAY_SECONDS / row.exposure.len() as f64;
    row.exposure.iter().map(|seconds| *seconds as f64 / period).collect()
}

fn points(means: &[f64], top: f64) -> String {
    let step = WIDTH / means.len() as f64;
    let mut points = format!("0,{HEIGHT}");
    for (index, mean) in means.iter().enumerate() {
        let x = step * index as f64;
        let y = HEIGHT * (1.0 - mean / top);
        points += &format!(" {x:.1},{y:.1} {:.1},{y:.1}", x + step);
    }
    points + &format!(" {WIDTH},{HEIGHT}")
}
