//! Places the pods of many random clusters with the profiles `database` and `parity`, and prints
//! how many pods stay pending and how many databases one failure domain can stop.
//!
//!     cargo run --release --example never_worse -- --clusters 1000

use std::collections::BTreeSet;
use std::fs::File;
use std::path::PathBuf;

use clap::Parser;
use quorate::internal::api::{Format, decode};
use quorate::internal::plugins::registry;
use quorate::internal::sim::compare::StrategyResult;
use quorate::internal::sim::placer::Placer;
use quorate::internal::sim::simulation::Simulation;
use quorate::internal::testing::random_cluster;

#[derive(Debug, Parser)]
struct Args {
    #[arg(long, default_value_t = 1000)]
    clusters: u64,
    /// The seed of the first cluster.
    #[arg(long, default_value_t = 0)]
    first: u64,
    /// Writes the clusters in which `database` is worse to this folder, for `quorate simulate`.
    #[arg(long, value_name = "FOLDER")]
    write: Option<PathBuf>,
}

/// What one profile leaves behind.
#[derive(Clone, Copy, Debug, Default)]
struct Total {
    pending: usize,
    /// Databases that one failure domain can stop.
    stopped: usize,
    /// Pairs of a database and a failure domain that can stop it.
    pairs: usize,
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args = Args::parse();
    let registry = registry();
    let mut ours = Total::default();
    let mut theirs = Total::default();
    let mut more_pending = 0;
    for seed in args.first..args.first + args.clusters {
        let cluster = random_cluster(seed);
        let objects = decode(&cluster.to_string(), Format::Json)?;
        let mut simulation = Simulation::of_objects(seed.to_string(), objects, None, 0, &registry)?;
        simulation.compare_with(&[Placer::Parity]);
        let report = simulation.run(&registry, |_, _| {})?;
        let of = |placer| report.compare.iter().find(|row| row.profile == placer).map(Total::of);
        let database = of(Placer::Database).unwrap_or_default();
        let parity = of(Placer::Parity).unwrap_or_default();
        ours.add(database);
        theirs.add(parity);
        more_pending += usize::from(database.pending > parity.pending);
        if database.pending > parity.pending || database.stopped > parity.stopped {
            println!("cluster {seed}: database {database:?}, parity {parity:?}");
            if let Some(folder) = &args.write {
                let file = File::create(folder.join(format!("{seed}.json")))?;
                serde_json::to_writer(file, &cluster)?;
            }
        }
    }
    println!("database {ours:?}\nparity   {theirs:?}");
    println!("clusters in which database leaves more pods pending: {more_pending}");
    Ok(())
}

impl Total {
    fn of(row: &StrategyResult) -> Self {
        let stopped: BTreeSet<_> = row.databases.lost.iter().map(|lost| &lost.group).collect();
        let pairs = row.databases.quorums_lost_by_one_domain;
        Self { pending: row.pending, stopped: stopped.len(), pairs }
    }

    fn add(&mut self, other: Self) {
        self.pending += other.pending;
        self.stopped += other.stopped;
        self.pairs += other.pairs;
    }
}
