//! `quorate simulate` with a timeline: plays it with several strategies, on all cores.

use std::collections::BTreeSet;
use std::process::ExitCode;

use anyhow::Context;
use rayon::prelude::*;

use super::terminal::screen;
use super::{FOUND, PageFormat, print, print_json, print_yaml, progress};
use crate::framework::Registry;
use crate::report::timeline;
use crate::sim::timeline::{Scenario, Strategy, StrategyReport};

/// The strategies of `--compare`; by default all.
pub(super) fn strategies(names: Option<&[String]>) -> anyhow::Result<Vec<Strategy>> {
    let Some(names) = names else { return Ok(Strategy::ALL.to_vec()) };
    let mut strategies = Vec::new();
    for name in names {
        strategies.push(Strategy::named(name).with_context(|| {
            let known = Strategy::ALL.map(Strategy::name).join(", ");
            format!("--compare: {name}: expected {known} with a timeline")
        })?);
    }
    let unique: BTreeSet<Strategy> = strategies.into_iter().collect();
    Ok(unique.into_iter().collect())
}

pub(super) fn run(
    scenario: &Scenario<'_>,
    strategies: &[Strategy],
    registry: &Registry,
    output: PageFormat,
    fails_on_pending: bool,
) -> anyhow::Result<ExitCode> {
    let report = scenario.report(play(scenario, strategies, registry)?);
    match output {
        PageFormat::Json => print_json(&report)?,
        PageFormat::Yaml => print_yaml(&report)?,
        PageFormat::Text => print(&timeline::text(&report, &screen()))?,
        PageFormat::Html => print(&timeline::page(&report)?)?,
    }

    // The strategies of Quorate come last. `Required` keeps members pending on purpose, so it
    // decides only in a selection of strategies.
    let mut rows = report.compare.iter();
    let last = rows.rfind(|row| strategies != Strategy::ALL || !row.profile.is_strict());
    let is_pending = last.is_some_and(|row| row.pending > 0);
    Ok(if fails_on_pending && is_pending { ExitCode::from(FOUND) } else { ExitCode::SUCCESS })
}

fn play(
    scenario: &Scenario<'_>,
    strategies: &[Strategy],
    registry: &Registry,
) -> anyhow::Result<Vec<StrategyReport>> {
    let days = u64::from(scenario.days()) * strategies.len() as u64;
    let bar = progress::bar(days, "{bar:40} {percent} %, {eta} left");

    // The last strategies take longest, so they start first.
    let play = |strategy: &Strategy| scenario.play(*strategy, registry, &|| bar.inc(1));
    let rows: Result<Vec<_>, _> = strategies.iter().rev().par_bridge().map(play).collect();
    bar.finish_and_clear();

    let mut rows = rows?;
    rows.sort_by_key(|row| row.profile);
    Ok(rows)
}
