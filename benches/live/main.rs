//! Compares Quorate, kube-scheduler and a client without scheduling on the same real API server:
//! pods per second, CPU and memory.
//!
//! `cargo bench --bench live` runs the benchmark. docs/reference/performance.md has the method.

// A benchmark can panic.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

mod ceiling;
#[allow(dead_code, unused_imports, reason = "the tests need more of it than a measurement does")]
#[path = "../../tests/it/control_plane/mod.rs"]
mod control_plane;
mod databases;
mod load;
mod measurement;
mod observer;
mod provisioner;
mod rival;
mod table;
mod usage;

use std::collections::BTreeMap;

use clap::{Parser, Subcommand};

use control_plane::{ControlPlane, Options};
use load::{Load, Shape};
use measurement::{Measurement, measure};
use rival::Rival;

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
    /// The number of members of databases, for the shapes member and returning. 0 skips them.
    #[arg(long, default_value_t = 1500)]
    members: u32,
    /// The number of pods that are created one at a time afterwards, to measure their latency.
    #[arg(long, default_value_t = 100)]
    single_pods: u32,
    /// Other pods fill nine of ten nodes.
    #[arg(long)]
    full: bool,
    /// The kinds of pods to measure. By default all.
    #[arg(long, value_enum, value_delimiter = ',')]
    shapes: Vec<Shape>,
    /// The number of rounds. The result is the median.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u32).range(1..))]
    rounds: u32,
    /// The programs to measure.
    #[arg(long, value_enum, value_delimiter = ',', default_values_t = Rival::ALL)]
    rivals: Vec<Rival>,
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
    println!("{}", table::of(&results));
}

/// Runs all rounds. Each one starts with another program.
fn run(plane: &mut ControlPlane, arguments: &Arguments) -> Results {
    let mut results = Results::new();
    for round in 0..arguments.rounds {
        let mut rivals = arguments.rivals.clone();
        let first = round as usize % rivals.len();
        rivals.rotate_left(first);
        for load in loads(arguments) {
            for &rival in &rivals {
                let measured = measure(plane, &load, rival, arguments.connections);
                let shape = load.shape.label();
                let rival_name = rival.label();
                eprintln!("round {}, {shape}, {rival_name}: {measured}", round + 1);
                results.entry((load.shape, rival)).or_default().push(measured);
            }
        }
    }
    results
}

fn loads(arguments: &Arguments) -> Vec<Load> {
    let Arguments { nodes, single_pods, full, ref shapes, .. } = *arguments;
    let loads = [
        (Shape::Basic, arguments.pods),
        (Shape::Group, arguments.group_pods),
        (Shape::Member, arguments.members),
        (Shape::Returning, arguments.members),
    ];
    let loads = loads.map(|(shape, pods)| Load { shape, nodes, pods, single_pods, is_full: full });
    let is_asked = |load: &Load| shapes.is_empty() || shapes.contains(&load.shape);
    loads.into_iter().filter(|load| load.pods > 0 && is_asked(load)).collect()
}
