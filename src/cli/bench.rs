//! `quorate bench core`: measures how many pods per second the scheduling code places.

use std::process::ExitCode;

use clap::{Subcommand, ValueEnum, value_parser};
use serde::Serialize;

use super::{Output, print, print_json};
use crate::config::resolve;
use crate::framework::Registry;
use crate::sim::core_bench::{CoreBench, Measured};
use crate::sim::shapes::PodShape;

/// The version of the report's fields.
const SCHEMA: &str = "quorate.dev/bench-core/v1";

#[derive(Debug, clap::Args)]
pub struct BenchArgs {
    #[command(subcommand)]
    what: What,
}

#[derive(Debug, Subcommand)]
enum What {
    /// Measures the scheduling code without an API server, on one thread.
    Core(CoreArgs),
}

#[derive(Debug, clap::Args)]
struct CoreArgs {
    /// The constraints of the pods. Three pods at a time form a group with its own label.
    #[arg(long, value_enum, default_value_t = ShapeArg::Basic)]
    shape: ShapeArg,
    /// The number of nodes, in three zones.
    #[arg(long, default_value_t = 5000, value_parser = value_parser!(u32).range(1..=100_000))]
    nodes: u32,
    /// The number of pods to place.
    #[arg(long, default_value_t = 5000, value_parser = value_parser!(u32).range(1..=1_000_000))]
    pods: u32,
    /// The number of pods that are on nodes at the start.
    #[arg(long, default_value_t = 20_000, value_parser = value_parser!(u32).range(..=1_000_000))]
    placed: u32,
    /// The seed for choosing among nodes with the same score.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Output,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum, Serialize)]
#[serde(rename_all = "camelCase")]
enum ShapeArg {
    /// None.
    Basic,
    /// The pods of a group are on different hosts and in different zones.
    Group,
    /// The pods of a group are on different hosts.
    Anti,
    /// The pods of a group are in different zones.
    Spread,
    /// The pods of a group are in one zone.
    Affinity,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BenchReport {
    schema: &'static str,
    shape: ShapeArg,
    nodes: u32,
    placed: u32,
    pods: u32,
    bound: usize,
    seconds: f64,
    pods_per_second: f64,
    distinct_label_sets: usize,
    decisions_hash: String,
}

pub fn run(args: &BenchArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let What::Core(args) = &args.what;
    let configuration = resolve(&Default::default(), &registry.catalog())?;
    let measured = Measured {
        shape: args.shape.into(),
        nodes: args.nodes as usize,
        placed: args.placed as usize,
        pods: args.pods as usize,
    };
    let measurement = CoreBench::new(&measured, &configuration, registry, args.seed)?.run();
    let seconds = measurement.took.as_secs_f64();
    let report = BenchReport {
        schema: SCHEMA,
        shape: args.shape,
        nodes: args.nodes,
        placed: args.placed,
        pods: args.pods,
        bound: measurement.bound,
        seconds,
        pods_per_second: measurement.bound as f64 / seconds,
        distinct_label_sets: measurement.distinct_label_sets,
        decisions_hash: measurement.decisions_hash,
    };
    match args.output {
        Output::Json => print_json(&report)?,
        Output::Text => print(&text(&report))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn text(report: &BenchReport) -> String {
    format!(
        "{} of {} pods placed in {:.3} s on {} nodes with {} pods at the start: {:.0} pods/s\n\
         distinctLabelSets {}\ndecisionsHash {}\n",
        report.bound,
        report.pods,
        report.seconds,
        report.nodes,
        report.placed,
        report.pods_per_second,
        report.distinct_label_sets,
        report.decisions_hash,
    )
}

impl From<ShapeArg> for PodShape {
    fn from(shape: ShapeArg) -> Self {
        match shape {
            ShapeArg::Basic => Self::Basic,
            ShapeArg::Group => Self::Group,
            ShapeArg::Anti => Self::Anti,
            ShapeArg::Spread => Self::Spread,
            ShapeArg::Affinity => Self::Affinity,
        }
    }
}
