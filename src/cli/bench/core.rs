//! `quorate bench core`: measures how many pods per second the scheduling code places.

use std::process::ExitCode;
use std::time::Duration;

use anyhow::ensure;
use clap::{ValueEnum, value_parser};
use serde::Serialize;

use crate::api::{Objects, Pod};
use crate::cli::{Format, print, print_json, print_yaml, progress};
use crate::config::resolve;
use crate::framework::Registry;
use crate::sim::core_bench::{CoreBench, Measured};
use crate::sim::shapes::PodShape;
use crate::sim::shapes::databases::{DatabaseCluster, MemberShape};

/// The version of the report's fields.
const SCHEMA: &str = "quorate.dev/bench-core/v1";
/// How many pods are placed one after the other, to measure their latency.
const SINGLE_PODS_MAX: usize = 1000;

#[derive(Debug, clap::Args)]
pub(super) struct CoreArgs {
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
    /// With the shapes member, local and returning: other pods fill nine of ten nodes.
    #[arg(long)]
    full: bool,
    /// The seed for choosing among nodes with the same score.
    #[arg(long, default_value_t = 0)]
    seed: u64,
    /// The format of the output.
    #[arg(long, short, value_enum, value_name = "FORMAT", default_value_t)]
    output: Format,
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
    /// Members of new databases: a StatefulSet, a preset, and a new claim for a zonal volume.
    Member,
    /// The same with local storage, which each node publishes with all its labels.
    Local,
    /// Members that return to their zonal and local volumes, as after a zone outage.
    Returning,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct BenchReport {
    schema: &'static str,
    shape: ShapeArg,
    nodes: u32,
    placed: u32,
    pods: u32,
    full: bool,
    bound: usize,
    seconds: f64,
    pods_per_second: f64,
    latency_p50_microseconds: u128,
    latency_p99_microseconds: u128,
    distinct_label_sets: usize,
    decisions_hash: String,
}

pub(super) fn run(args: &CoreArgs, registry: &Registry) -> anyhow::Result<ExitCode> {
    let configuration = resolve(&Default::default(), &registry.catalog())?;
    progress::phase("Measuring");
    let (cluster, pods) = args.cluster()?;
    let bench = || CoreBench::of_cluster(&cluster, &pods, &configuration, registry, args.seed);
    let measurement = bench()?.run();
    let latencies = bench()?.latencies(SINGLE_PODS_MAX);
    let percentile = |percent: usize| {
        let rank = (latencies.len() * percent).div_ceil(100);
        latencies.get(rank.saturating_sub(1)).map_or(0, Duration::as_micros)
    };

    let seconds = measurement.took.as_secs_f64();
    let report = BenchReport {
        schema: SCHEMA,
        shape: args.shape,
        nodes: args.nodes,
        placed: args.placed,
        pods: args.pods,
        full: args.full,
        bound: measurement.bound,
        seconds,
        pods_per_second: measurement.bound as f64 / seconds,
        latency_p50_microseconds: percentile(50),
        latency_p99_microseconds: percentile(99),
        distinct_label_sets: measurement.distinct_label_sets,
        decisions_hash: measurement.decisions_hash,
    };
    match args.output {
        Format::Json => print_json(&report)?,
        Format::Yaml => print_yaml(&report)?,
        Format::Text => print(&text(&report))?,
    }
    Ok(ExitCode::SUCCESS)
}

fn text(report: &BenchReport) -> String {
    format!(
        "{} of {} pods placed in {:.3} s on {} nodes{} with {} pods at the start: {:.0} pods/s\n\
         a single pod: p50 {} µs, p99 {} µs\n\
         distinctLabelSets {}\ndecisionsHash {}\n",
        report.bound,
        report.pods,
        report.seconds,
        report.nodes,
        if report.full { " (nine of ten are full)" } else { "" },
        report.placed,
        report.pods_per_second,
        report.latency_p50_microseconds,
        report.latency_p99_microseconds,
        report.distinct_label_sets,
        report.decisions_hash,
    )
}

impl CoreArgs {
    /// The cluster at the start, and the pods to place.
    fn cluster(&self) -> anyhow::Result<(Objects, Vec<Pod>)> {
        let [nodes, placed, pods] = [self.nodes, self.placed, self.pods].map(|n| n as usize);
        let plain = |shape| {
            ensure!(!self.full, "--full: expected --shape member, local or returning");
            Ok(Measured { shape, nodes, placed, pods }.build())
        };
        let members = |shape| {
            ensure!(nodes >= 3, "--nodes: expected at least 3 with this shape, one for each zone");
            Ok(DatabaseCluster { shape, nodes, placed, pods, is_full: self.full }.build())
        };

        match self.shape {
            ShapeArg::Basic => plain(PodShape::Basic),
            ShapeArg::Group => plain(PodShape::Group),
            ShapeArg::Anti => plain(PodShape::Anti),
            ShapeArg::Spread => plain(PodShape::Spread),
            ShapeArg::Affinity => plain(PodShape::Affinity),
            ShapeArg::Member => members(MemberShape::New),
            ShapeArg::Local => members(MemberShape::Local),
            ShapeArg::Returning => members(MemberShape::Returning),
        }
    }
}
