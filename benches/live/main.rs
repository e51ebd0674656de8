//! Compares Quorate, kube-scheduler and a client without scheduling on the same real API server:
//! pods per second, CPU and memory.
//!
//! `cargo bench --bench live` runs the benchmark. The README beside this file has the method.

// A benchmark can panic.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

mod ceiling;
#[path = "../../tests/it/child.rs"]
mod child;
#[allow(dead_code, unused_imports, reason = "the tests need more of it than a measurement does")]
#[path = "../../tests/it/control_plane/mod.rs"]
mod control_plane;
mod databases;
mod load;
mod measurement;
mod observer;
mod preempting;
mod provisioner;
mod rival;
mod table;
mod usage;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use clap::{Parser, Subcommand, ValueEnum};

use control_plane::{ControlPlane, Options, free_port};
use load::{GROUP_SIZE, Load, Shape};
use measurement::{Measurement, measure};
use rival::{Rival, Settings};

/// The shape whose result is not a speed.
const PREEMPTING: &str = "preempting";

/// Compares Quorate, kube-scheduler and a client without scheduling on one API server.
#[derive(Debug, Parser)]
#[command(name = "live")]
struct Arguments {
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(3..))]
    nodes: u32,
    /// The number of pods without constraints. 0 skips them.
    #[arg(long, default_value_t = 3000)]
    pods: u32,
    /// The number of pods in groups of three with constraints. 0 skips them.
    #[arg(long, default_value_t = 1500)]
    group_pods: u32,
    /// The number of members, for the shapes member, returning and outage. 0 skips them.
    #[arg(long, default_value_t = 1500)]
    members: u32,
    /// The number of members for the shape preempting, each with a full node. 0 skips them.
    #[arg(long, default_value_t = 30)]
    preempting_members: u32,
    /// The number of pods that are created one at a time afterwards, to measure their latency.
    #[arg(long, default_value_t = 100)]
    single_pods: u32,
    /// Other pods fill nine of ten nodes.
    #[arg(long)]
    full: bool,
    /// The kinds of pods to measure. By default all.
    #[arg(long, value_delimiter = ',', value_parser = shape_names())]
    shapes: Vec<String>,
    /// The number of rounds. The result is the median.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// The programs to measure.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Rival::DEFAULT)]
    rivals: Vec<Rival>,
    /// Another build of Quorate, such as an older one. It is measured beside the other programs.
    #[arg(long, value_name = "PROGRAM", required_if_eq("rivals", "other-quorate"))]
    other_quorate: Option<PathBuf>,
    /// How many pods the ceiling binds at the same time.
    #[arg(long, default_value_t = 32, value_parser = clap::value_parser!(u32).range(1..))]
    connections: u32,
    /// cargo passes this flag to every benchmark.
    #[arg(long, hide = true)]
    bench: bool,
    #[command(subcommand)]
    role: Option<Role>,
}

#[derive(Debug, Subcommand)]
enum Role {
    /// Runs the client without scheduling. The benchmark starts it as a separate process, to
    /// measure its resource usage.
    #[command(hide = true)]
    Ceiling(ceiling::Arguments),
}

/// The results by kind of pods and program, with one value for each round.
type Results = BTreeMap<(Shape, Rival), Vec<Measurement>>;

impl Arguments {
    fn asks_for(&self, shape: &str) -> bool {
        self.shapes.is_empty() || self.shapes.iter().any(|asked| asked == shape)
    }

    /// Each round starts with another program.
    fn rivals_of(&self, round: u32) -> Vec<Rival> {
        let mut rivals = self.rivals.clone();
        if self.other_quorate.is_some() && !rivals.contains(&Rival::OtherQuorate) {
            rivals.push(Rival::OtherQuorate);
        }
        let first = round as usize % rivals.len();
        rivals.rotate_left(first);
        rivals
    }

    fn settings(&self) -> Settings {
        let other_quorate = self.other_quorate.clone();
        Settings { connections: self.connections, other_quorate, http_port: free_port() }
    }
}

fn shape_names() -> PossibleValuesParser {
    let names = Shape::value_variants().iter().map(|shape| shape.label());
    PossibleValuesParser::new(names.chain([PREEMPTING]))
}

fn main() {
    let arguments = Arguments::parse();
    if let Some(Role::Ceiling(ceiling)) = arguments.role {
        return ceiling::run(&ceiling);
    }
    // Writing an audit log would slow down the API server.
    let options = Options::default().apiserver_flag("--audit-log-path=");
    let mut plane = ControlPlane::start(options);
    let results = run(&mut plane, &arguments);
    println!("{}", table::head(&arguments));
    if !results.is_empty() {
        println!("{}", table::of(&results));
    }

    let databases = arguments.preempting_members.div_ceil(GROUP_SIZE);
    if databases > 0 && arguments.asks_for(PREEMPTING) {
        let results = run_preempting(&mut plane, &arguments, databases);
        println!("{}", preempting::table(databases, &results));
    }
}

/// Runs all rounds of the shapes that measure a speed.
fn run(plane: &mut ControlPlane, arguments: &Arguments) -> Results {
    let mut results = Results::new();
    for round in 0..arguments.rounds {
        for load in loads(arguments) {
            for rival in arguments.rivals_of(round) {
                let measured = measure(plane, &load, rival, &arguments.settings());
                let shape = load.shape.label();
                let rival_name = rival.label();
                eprintln!("round {}, {shape}, {rival_name}: {measured}", round + 1);
                results.entry((load.shape, rival)).or_default().push(measured);
            }
        }
    }
    results
}

/// The ceiling has no part in it, because it cannot preempt.
fn run_preempting(
    plane: &mut ControlPlane,
    arguments: &Arguments,
    databases: u32,
) -> BTreeMap<Rival, Vec<preempting::Outcome>> {
    let mut results: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for round in 0..arguments.rounds {
        for rival in arguments.rivals_of(round).into_iter().filter(|one| *one != Rival::Ceiling) {
            let outcome = preempting::measure(plane, databases, rival, &arguments.settings());
            eprintln!("round {}, {PREEMPTING}, {}: {outcome:?}", round + 1, rival.label());
            results.entry(rival).or_default().push(outcome);
        }
    }
    results
}

fn loads(arguments: &Arguments) -> Vec<Load> {
    let Arguments { nodes, single_pods, full, .. } = *arguments;
    let loads = [
        (Shape::Basic, arguments.pods),
        (Shape::Group, arguments.group_pods),
        (Shape::Member, arguments.members),
        (Shape::Returning, arguments.members),
        // As many again stay pending.
        (Shape::Outage, arguments.members / 2),
    ];
    let loads = loads.map(|(shape, pods)| Load { shape, nodes, pods, single_pods, is_full: full });
    loads
        .into_iter()
        .filter(|load| load.pods > 0 && arguments.asks_for(load.shape.label()))
        .collect()
}
