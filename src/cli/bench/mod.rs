//! `quorate bench`: how many databases each strategy leaves unsafe or pending, and how many fit.

mod core;

use std::process::ExitCode;

use anyhow::{Context, bail, ensure};

use super::faults::SeedRange;
use super::simulate::{InputArgs, contenders, percent};
use super::terminal::screen;
use super::{SimulationFormat, WithVerdict, print, print_json, print_yaml, progress};
use crate::framework::Registry;
use crate::report::bench::BenchReport;
use crate::sim::bench::{Bench, suite};
use crate::sim::simulation::Simulation;
use crate::sim::strategy::{Contender, Contest, Strategy};

const SEEDS_MAX: u64 = 1_000;

#[derive(Debug, clap::Args)]
#[command(disable_help_subcommand = true)]
pub(crate) struct BenchArgs {
    #[command(subcommand)]
    what: Option<What>,
    #[command(flatten)]
    input: InputArgs,
    /// Read the running cluster of your kubeconfig. Nothing is changed in it.
    #[arg(long, conflicts_with_all = ["experiment", "snapshot", "demo"])]
    cluster: bool,
    /// What to compare: files with configurations, quorate, kube-scheduler, hard-spread,
    /// soft-spread, required, random. The verdict is about the first. A single one is compared
    /// with Quorate.
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    #[arg(default_value = "quorate,kube-scheduler,hard-spread,soft-spread")]
    compare: Vec<String>,
    /// The load at which unsafe and pending databases are counted, in percent of the nodes.
    #[arg(long, value_name = "PERCENT", default_value_t = 75, value_parser = percent)]
    load: u32,
    /// The seeds, which shuffle the databases and decide between equal nodes. Both 20 and 1..21
    /// mean 1 to 20.
    #[arg(long, value_name = "N|A..B", default_value = "10")]
    seeds: SeedRange,
    /// Show the whole tables.
    #[arg(long, short)]
    verbose: bool,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: SimulationFormat,
}

#[derive(Debug, clap::Subcommand)]
enum What {
    /// Measures the scheduling code on thousands of generated nodes, on one thread.
    Core(core::CoreArgs),
}

pub(crate) fn run(args: &BenchArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    if let Some(What::Core(args)) = &args.what {
        return core::run(args, registry);
    }
    let SeedRange(seeds) = args.seeds.clone();
    ensure!(seeds.end - seeds.start <= SEEDS_MAX, "--seeds: expected at most {SEEDS_MAX} seeds");

    let mut benches = Vec::new();
    let mut orders = 0;
    for simulation in args.simulations(registry)? {
        let strategies = args.strategies(&simulation, registry).context("--compare")?;
        let name = simulation.name.clone();
        let left_out = simulation.notes.left_out.first().cloned();
        let bench = Bench::new(simulation, args.load.into(), registry)?;
        if !bench.has_databases() {
            bail!("{name} has no database to copy: {}", what_to_add(left_out));
        }
        orders += strategies.len() * bench.count_orders(seeds.clone());
        benches.push((bench, strategies));
    }

    let bar = progress::bar(orders as u64, "{bar:40} {pos}/{len} databases, {eta} left");
    let results = benches.iter().map(|(bench, strategies)| {
        bench.run(strategies, seeds.clone(), registry, &|done| bar.inc(done as u64))
    });
    let results = results.collect::<Result<_, _>>();
    bar.finish_and_clear();

    let report = &BenchReport::new(seeds, args.load.into(), results?);
    match args.output {
        SimulationFormat::Text => print(&report.text(args.verbose, &screen()))?,
        SimulationFormat::Json => print_json(&WithVerdict { report, verdict: report.verdict() })?,
        SimulationFormat::Yaml => print_yaml(&WithVerdict { report, verdict: report.verdict() })?,
        SimulationFormat::Csv => print(&report.csv()?)?,
        SimulationFormat::Html => print(&report.page()?)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn what_to_add(left_out: Option<String>) -> String {
    match left_out {
        Some(name) => format!("the pods of {name} are not known, so pass its StatefulSets"),
        None => "add manifests with --snapshot, or `databases` to an experiment".to_owned(),
    }
}

impl BenchArgs {
    /// Without an input, those of the built-in suite.
    fn simulations(&self, registry: &Registry) -> anyhow::Result<Vec<Simulation>> {
        if self.cluster || self.input.is_given() {
            return Ok(vec![self.input.read(registry)?.0]);
        }
        ensure!(self.input.infrastructure.is_none(), "--infrastructure: expected an input too");
        let simulations = suite::clusters().map(|cluster| {
            let (name, input) = cluster?;
            let mut simulation =
                Simulation::of_input(input, self.input.config.as_deref(), registry)?;
            name.clone_into(&mut simulation.name);
            simulation.note_warnings();
            Ok(simulation)
        });
        simulations.collect()
    }

    fn strategies(
        &self,
        simulation: &Simulation,
        registry: &Registry,
    ) -> anyhow::Result<Vec<Contender>> {
        let mut all = contenders(&self.compare, Contest::Bench, simulation, registry)?;
        let quorate = Contender::built_in(Strategy::Database);
        match all.as_slice() {
            [only] if only.own.is_some() => all.push(quorate),
            [only] if only.strategy != quorate.strategy => all.insert(0, quorate),
            _ => {}
        }
        Ok(all)
    }
}
