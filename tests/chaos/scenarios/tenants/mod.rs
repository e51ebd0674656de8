//! A tenant who causes trouble must not delay others.
//!
//! Each row is one kind of trouble. The tenant creates the same pods for Quorate and for
//! kube-scheduler. At the same time, other users create small pods for both, and their delays are
//! compared.

mod annotations;
mod bindings;
mod forged;
mod large;
mod others;
mod placed;
mod reports;
mod site;
mod webhook;

use std::collections::BTreeMap;
use std::fmt;

use clap::builder::PossibleValuesParser;
use serde::Serialize;
use serde_json::Value;

use others::{Delays, Sides};
use site::Site;

type Play = fn(&mut Site) -> Outcome;

/// The rows and their names.
const ROWS: [(&str, Play); 14] = [
    ("rejected-pods", placed::rejected_pods),
    ("largest-pods", large::largest_pods),
    ("many-affinity-terms", large::many_affinity_terms),
    ("dead-webhook", bindings::dead_webhook),
    ("slow-webhook", bindings::slow_webhook),
    ("dead-webhook-status", bindings::dead_webhook_status),
    ("denied-bindings", bindings::denied_bindings),
    ("denied-with-any-code", bindings::denied_with_any_code),
    ("denied-rare-neighbours", bindings::denied_rare_neighbours),
    ("largest-annotations", annotations::largest_annotations),
    ("changing-annotations", annotations::changing_annotations),
    ("forged-owner", forged::forged_owner),
    ("forged-labels", forged::forged_labels),
    ("stale-nomination", placed::stale_nomination),
];

#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// The rows to run. By default all.
    #[arg(value_name = "ROW", value_parser = PossibleValuesParser::new(ROWS.map(|(name, _)| name)))]
    pub rows: Vec<String>,
}

#[derive(Debug, Serialize)]
pub struct Report {
    pub rows: Vec<Row>,
    pub broken: Vec<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Row {
    pub name: &'static str,
    pub kept: bool,
    pub quorate: Delays,
    pub kube_scheduler: Delays,
    /// Values of this row only.
    #[serde(flatten)]
    pub figures: BTreeMap<&'static str, Value>,
    /// The same as text.
    #[serde(skip)]
    words: Vec<String>,
}

/// The observations of a row.
pub struct Outcome {
    others: Sides,
    figures: BTreeMap<&'static str, Value>,
    words: Vec<String>,
    broken: Vec<String>,
}

/// Runs the rows, and prints each one when it has ended.
pub fn run(args: &Args, show: impl Fn(&Row)) -> Report {
    let mut site = Site::start();
    let mut report = Report { rows: Vec::new(), broken: Vec::new() };
    for (name, play) in ROWS {
        if !args.rows.is_empty() && !args.rows.iter().any(|row| row == name) {
            continue;
        }
        site.prepare();
        let Outcome { others, figures, words, broken } = play(&mut site);
        let broken = others.broken().into_iter().chain(broken);
        let broken: Vec<String> = broken.map(|what| format!("{name}: {what}")).collect();
        let Sides { quorate, kube_scheduler, .. } = others;
        let kept = broken.is_empty();
        let row = Row { name, kept, quorate, kube_scheduler, figures, words };
        show(&row);
        report.rows.push(row);
        report.broken.extend(broken);
    }
    report
}

impl Outcome {
    fn new(others: Sides) -> Self {
        Self { others, figures: BTreeMap::new(), words: Vec::new(), broken: Vec::new() }
    }

    /// Adds a value of this row, and its text.
    fn figure(&mut self, name: &'static str, value: impl Into<Value>, words: String) {
        self.figures.insert(name, value.into());
        self.words.push(words);
    }

    fn require(&mut self, is_kept: bool, otherwise: impl Into<String>) {
        if !is_kept {
            self.broken.push(otherwise.into());
        }
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { name, quorate, kube_scheduler, .. } = self;
        let verdict = if self.kept { "kept" } else { "BROKEN" };
        write!(
            f,
            "{name:<23} {verdict:<6}  quorate {:.2} s median, {:.1} s worst, {} of {} unbound · \
             kube-scheduler {:.2} s, {:.1} s, {}",
            quorate.median_seconds,
            quorate.worst_seconds,
            quorate.unbound,
            quorate.pods,
            kube_scheduler.median_seconds,
            kube_scheduler.worst_seconds,
            kube_scheduler.unbound,
        )?;
        self.words.iter().try_for_each(|words| write!(f, " · {words}"))
    }
}
