//! `quorate simulate --seeds`: a sweep over seeds and strategies, its shards, and their merge.

use std::fs::File;
use std::io::{Read, stdin};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, ensure};

use super::cluster::warn_of;
use super::terminal::screen;
use super::{SimulationFormat as Format, WithVerdict, print, print_json, print_yaml, progress};
use crate::framework::Registry;
use crate::report::csv;
use crate::report::sweep::{SweepView, title};
use crate::sim::simulation::Simulation;
use crate::sim::sweep::{SEEDS_MAX, Shard, ShardReport, Strategies, Sweep, SweepReport};

/// The largest sweep has about 100 MB.
const FILE_BYTES_MAX: u64 = 256 << 20;

pub(super) fn run(
    simulation: &Simulation,
    strategies: Strategies<'_>,
    seeds: Range<u64>,
    shard: Option<Shard>,
    registry: &Registry,
    output: (Format, bool),
) -> anyhow::Result<ExitCode> {
    ensure!(seeds.end - seeds.start <= SEEDS_MAX, "--seeds: expected at most {SEEDS_MAX} seeds");
    let sweep = Sweep::new(simulation, strategies, seeds)?;
    let part = shard.unwrap_or(Shard::WHOLE);

    // Shards do not have these, and their merge prints the same as one process.
    warn_of(&simulation.notes);

    let bar = progress::bar(sweep.len(part) as u64, "{bar:40} {pos}/{len} runs, {elapsed}");
    let report = sweep.run(part, registry, || bar.inc(1));
    bar.finish_and_clear();

    if shard.is_none() {
        return show(&SweepReport::merge(&[report?])?, output);
    }
    // One line, so that the logs of several pods cannot be mixed up.
    print(&(serde_json::to_string(&report?)? + "\n"))?;
    Ok(ExitCode::SUCCESS)
}

pub(super) fn merge(files: &[PathBuf], output: (Format, bool)) -> anyhow::Result<ExitCode> {
    let mut shards = Vec::new();
    for file in files {
        shards.extend(read_shards(file).with_context(|| format!("--merge: {}", file.display()))?);
    }
    show(&SweepReport::merge(&shards).context("--merge")?, output)
}

/// The shards in a file. Logs also have the messages of pods that have failed, which are skipped.
fn read_shards(file: &Path) -> anyhow::Result<Vec<ShardReport>> {
    let source: Box<dyn Read> =
        if file == Path::new("-") { Box::new(stdin()) } else { Box::new(File::open(file)?) };
    let text = crate::model::read_limited(source, FILE_BYTES_MAX)?;
    let lines = text.lines().zip(1..).filter(|(line, _)| line.starts_with('{'));
    let parse = |(line, number): (&str, u64)| {
        let expected = || format!("line {number}: expected the output of `simulate --shard`");
        serde_json::from_str(line).with_context(expected)
    };
    lines.map(parse).collect()
}

fn show(report: &SweepReport, (output, is_verbose): (Format, bool)) -> anyhow::Result<ExitCode> {
    let view = SweepView::new(report);
    match output {
        Format::Json => print_json(&WithVerdict { report, verdict: view.verdict() })?,
        Format::Yaml => print_yaml(&WithVerdict { report, verdict: view.verdict() })?,
        Format::Text => print(&view.text(is_verbose, &screen()))?,
        Format::Html => print(&view.page()?)?,
        Format::Csv => {
            let runs =
                report.runs.iter().map(|it| (title(&it.profile), it.seed, it.figures.clone()));
            print(&csv(&report.subject.simulation, runs)?)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}
