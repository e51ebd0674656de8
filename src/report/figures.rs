//! The figures of strategies, for one seed or for many: a verdict, tables and CSV.

use std::collections::BTreeSet;

use serde::Serialize;

use super::screen::Screen;
use super::table::table;
use crate::model::{any_of, counted, plain};
use crate::sim::summary::{Figures, UTILISATION};
use crate::sim::sweep::Statistics;
use crate::steps::printable;

/// One strategy, with its figures for each seed.
pub(crate) struct Series {
    pub name: String,
    pub runs: Vec<Figures>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Unit {
    Count,
    /// A count that is shown only if it is not 0.
    Rare,
    Seconds,
    Ppm,
}

pub(super) struct Column {
    pub figure: String,
    /// With the line break for a terminal.
    pub title: String,
    pub unit: Unit,
}

type Columns = [(&'static str, &'static str, Unit)];

const PLACEMENT: &Columns = &[
    ("neverStarted", "do not\nrun", Unit::Rare),
    ("pending", "pending\npods", Unit::Count),
    ("atRisk", "one failure\nstops", Unit::Count),
    ("unknown", "not\nknown", Unit::Rare),
    ("nodesUsed", "nodes\nused", Unit::Count),
];
pub(super) const EXISTING_TIMES: &Columns = &[
    ("existingStoppedSeconds", "your databases:\nhours stopped", Unit::Seconds),
    ("existingExposedSeconds", "your databases:\nhours exposed", Unit::Seconds),
];
pub(super) const TIMES: &Columns = &[
    ("stoppedSeconds", "hours\nstopped", Unit::Seconds),
    ("exposedSeconds", "hours\nexposed", Unit::Seconds),
    ("pendingSeconds", "hours\npending", Unit::Seconds),
    ("evictions", "evictions", Unit::Count),
];
/// What the columns of [`RISKS`] count.
pub(super) const RISKS_LEGEND: &str = "A requirement is a part that a database needs, such as a \
    shard. A level, such as the zone, is given up if a member took an unsafe node there. These \
    figures leave out the databases that never start, and those that can lose no member.";
pub(super) const RISKS: &Columns = &[
    ("quorumsLostByOneDomain", "domains that stop\na requirement", Unit::Count),
    ("degraded", "levels\ngiven up", Unit::Count),
    ("lostByTwoHostsPpm", "two random hosts stop\na started database", Unit::Ppm),
];

/// The same cells for a terminal and for a page. The first cell of a row names it.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Cells {
    pub title: String,
    pub header: Vec<String>,
    pub rows: Vec<Vec<String>>,
}

impl Series {
    pub(super) fn values(&self, figure: &str) -> impl Iterator<Item = u64> {
        self.runs.iter().filter_map(move |run| run.get(figure).copied())
    }

    pub(super) fn statistics(&self, figure: &str) -> Option<Statistics> {
        Statistics::of(&self.name, self.values(figure).collect())
    }

    fn most(&self, figure: &str) -> u64 {
        self.values(figure).max().unwrap_or(0)
    }

    /// `3`, or `2 to 4` if the seeds differ.
    fn range(&self, figure: &str) -> String {
        match (self.values(figure).min().unwrap_or(0), self.most(figure)) {
            (_, 0) => "none".to_owned(),
            (least, most) if least == most => most.to_string(),
            (least, most) => format!("{least} to {most}"),
        }
    }
}

impl Unit {
    pub(super) fn show(self, value: f64) -> String {
        match self {
            Self::Count | Self::Rare => value.to_string(),
            Self::Seconds => format!("{:.*}", usize::from(value < 3.6e6), value / 3600.0),
            Self::Ppm => format!("{:.1}%", value / 1e4),
        }
    }
}

impl Column {
    /// Those of the columns that these strategies have.
    pub(super) fn of(wanted: &Columns, all: &[Series]) -> Vec<Self> {
        let shown = wanted.iter().filter(|(figure, _, unit)| {
            let mut values = all.iter().flat_map(|series| series.values(figure));
            values.any(|value| value > 0 || *unit != Unit::Rare)
        });
        shown
            .map(|&(figure, title, unit)| Self { figure: figure.into(), title: title.into(), unit })
            .collect()
    }

    /// How the databases stand, and the use of each resource that pods request.
    pub(super) fn of_placement(all: &[Series]) -> Vec<Self> {
        let figures = all.iter().flat_map(|series| &series.runs).flatten();
        let used: BTreeSet<&String> = figures.filter(|it| *it.1 > 0).map(|it| it.0).collect();
        let resources = used.into_iter().filter_map(|figure| {
            let name = figure.strip_prefix(UTILISATION)?.rsplit('/').next()?;
            let title = plain(name).replace('-', "-\n");
            Some(Self { figure: figure.clone(), title, unit: Unit::Ppm })
        });
        Self::of(PLACEMENT, all).into_iter().chain(resources).collect()
    }

    /// The median, and below it the range if the seeds differ.
    fn cell(&self, series: &Series) -> String {
        let Some(found) = series.statistics(&self.figure) else { return "-".to_owned() };
        let [median, min, max] =
            [found.median, found.min as f64, found.max as f64].map(|it| self.unit.show(it));
        if min == max {
            median
        } else {
            format!("{median}\n({}–{max})", min.trim_end_matches('%'))
        }
    }
}

impl Cells {
    pub(super) fn of(columns: &[Column], all: &[Series]) -> Self {
        let titles = columns.iter().map(|column| column.title.clone());
        let rows = all.iter().map(|series| {
            let cells = columns.iter().map(|column| column.cell(series));
            [plain(&series.name)].into_iter().chain(cells).collect()
        });
        let header = ["strategy".to_owned()].into_iter().chain(titles).collect();
        Self { title: String::new(), header, rows: rows.collect() }
    }

    /// Starts with an empty line. A table that is too wide goes on in a second one.
    pub(super) fn text(&self, screen: &Screen) -> String {
        let width = |column: usize| {
            let lines = self.rows.iter().chain([&self.header]).flat_map(|row| row[column].lines());
            lines.map(|line| line.chars().count()).max().unwrap_or(0) + 3
        };
        let mut parts: Vec<Vec<usize>> = Vec::new();
        for column in 1..self.header.len() {
            let fits = |part: &[usize]| {
                part.iter().copied().chain([column]).map(width).sum::<usize>() <= screen.columns + 1
            };
            match parts.last_mut().filter(|part| fits(part)) {
                Some(part) => part.push(column),
                None => parts.push(vec![0, column]),
            }
        }

        let title = (!self.title.is_empty()).then(|| format!("\n{}:", self.title));
        let tables = parts.iter().map(|part| {
            let header: Vec<&str> = part.iter().map(|column| &*self.header[*column]).collect();
            let mut table = table(&header, 1..header.len(), usize::MAX);
            table.add_rows(self.rows.iter().map(|row| part.iter().map(|column| &row[*column])));
            format!("\n{}\n", table.trim_fmt())
        });
        title.into_iter().chain(tables).collect()
    }
}

/// For example `One failure would stop 2 of 6 databases with kube-scheduler, none with Quorate.`
/// The databases that never start come first. None without databases.
pub(super) fn verdict(all: &[&Series]) -> Option<String> {
    let (first, others) = all.split_first()?;
    let total = Some(first.most("databases")).filter(|total| *total > 0)?;
    let of_all = format!("of {}", counted(total as usize, "database"));
    let has = |figure| all.iter().any(|series| series.most(figure) > 0);
    let differs = |figure| others.iter().any(|series| series.range(figure) != first.range(figure));
    let with = |series: &Series| format!("with {}", series.name);
    let with_any = match any_of(all.iter().map(|series| &series.name), all.len()) {
        names if names.is_empty() => names,
        _ if all.len() > 2 => " with any of the strategies".to_owned(),
        names => format!(" with {names}"),
    };
    let counts = |figure, what: &str| {
        let rest = others.iter().map(|it| format!(", {} {}", it.range(figure), with(it)));
        match differs(figure) {
            true => {
                format!("{} {what} {}{}", first.range(figure), with(first), String::from_iter(rest))
            }
            false => format!("{} {what}{with_any}", first.range(figure)),
        }
    };

    let mut sentences = Vec::new();
    if has("neverStarted") {
        sentences.push(counts("neverStarted", &format!("{of_all} would never start")));
    }
    if has("atRisk") {
        let what = if sentences.is_empty() { &of_all } else { "of the others" };
        sentences.push(format!("one failure would stop {}", counts("atRisk", what)));
    }
    sentences.extend(doubt(all.iter().copied()));
    if sentences.is_empty() {
        sentences.push(format!("no single failure would stop a database{with_any}"));
    }
    if !["neverStarted", "atRisk", "pending"].into_iter().any(differs) && differs("nodesUsed") {
        sentences.push(format!("the pods use {}", counts("nodesUsed", "of the nodes")));
    }
    Some(sentences.iter().map(|text| super::steps::sentence(text)).collect::<Vec<_>>().join(" "))
}

/// Adds to a verdict about hours what it hides: the databases that do not run at the end come
/// before it, and those that are not known after it.
pub(super) fn around_hours(verdict: String, all: &[Series]) -> String {
    const FIGURE: &str = "neverStarted";
    let worst = all.iter().rev().max_by_key(|series| series.most(FIGURE));
    let down = worst.filter(|series| series.most(FIGURE) > 0).map(|worst| {
        let total = counted(worst.most("databases") as usize, "database");
        let count = worst.range(FIGURE);
        let is_same = all.iter().all(|series| series.range(FIGURE) == count);
        let with = if is_same { String::new() } else { format!(" with {}", worst.name) };
        format!("At the end, {count} of {total} would not run{with}.")
    });
    let doubt = doubt(all.iter()).map(|doubt| format!("{doubt}."));
    down.into_iter().chain([verdict]).chain(doubt).collect::<Vec<_>>().join(" ")
}

/// How many databases cannot be judged, in the worst run. None if all can.
fn doubt<'a>(all: impl Iterator<Item = &'a Series>) -> Option<String> {
    let counts = all.map(|series| (series.most("unknown"), series.most("databases")));
    let (unknown, total) = counts.max().filter(|(unknown, _)| *unknown > 0)?;
    let total = counted(total as usize, "database");
    Some(format!("{unknown} of {total} may be at risk: not everything is known"))
}

/// A row for each strategy and seed.
pub(crate) fn csv<'a>(
    simulation: &str,
    runs: impl Iterator<Item = (&'a str, u64, Figures)>,
) -> Result<String, csv::Error> {
    let runs: Vec<_> = runs.collect();
    let figures: BTreeSet<&String> = runs.iter().flat_map(|(.., own)| own.keys()).collect();
    let mut bytes = Vec::new();
    let mut writer =
        csv::WriterBuilder::new().quote_style(csv::QuoteStyle::NonNumeric).from_writer(&mut bytes);
    let header = ["simulation", "strategy", "seed"].into_iter();
    writer.write_record(header.chain(figures.iter().map(|name| name.as_str())).map(as_text))?;
    for (strategy, seed, own) in &runs {
        let values = figures.iter().map(|name| own.get(*name).map(u64::to_string));
        let names = [as_text(simulation), as_text(strategy), seed.to_string()];
        writer.write_record(names.into_iter().chain(values.map(Option::unwrap_or_default)))?;
    }
    writer.flush()?;
    drop(writer);
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// A spreadsheet would take a cell that starts with a sign for a formula.
fn as_text(text: &str) -> String {
    let is_formula = text.trim_start().starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠']);
    format!("{}{}", if is_formula { "'" } else { "" }, printable(text))
}
