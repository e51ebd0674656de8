//! Plays the runs of a sweep on all cores.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use rayon::prelude::*;
use xxhash_rust::xxh3::Xxh3;

use super::{SHARD_SCHEMA, Shard, ShardReport, Subject, SweepRun};
use crate::framework::Registry;
use crate::sim::compare::StrategyResult;
use crate::sim::error::SimulationError;
use crate::sim::placer::Placer;
use crate::sim::simulation::Simulation;
use crate::sim::timeline::{Options, Scenario, Strategy, StrategyReport};

/// The strategies of a sweep.
pub(crate) enum Strategies<'a> {
    /// They place the pending pods once.
    Placers(Vec<Placer>),
    /// They play a timeline.
    Timeline { file: &'a Path, options: Options, strategies: Vec<Strategy> },
}

/// A simulation with its seeds and strategies.
pub(crate) struct Sweep<'a> {
    simulation: &'a Simulation,
    strategies: Strategies<'a>,
    subject: Subject,
}

impl<'a> Sweep<'a> {
    pub fn new(
        simulation: &'a Simulation,
        strategies: Strategies<'a>,
        seeds: Range<u64>,
    ) -> Result<Self, SimulationError> {
        let mut hash = Xxh3::new();
        hash.update(env!("CARGO_PKG_VERSION").as_bytes());
        simulation.hash_input(&mut hash);

        let names: Vec<&str> = match &strategies {
            Strategies::Placers(placers) => placers.iter().map(|one| one.name()).collect(),
            Strategies::Timeline { file, options, strategies } => {
                Scenario::read(simulation, file, *options, seeds.start)?.hash_input(&mut hash);
                strategies.iter().map(|one| one.name()).collect()
            }
        };
        let subject = Subject {
            simulation: simulation.name.clone(),
            input_hash: format!("{:016x}", hash.digest()),
            seeds,
            strategies: names.into_iter().map(str::to_owned).collect(),
        };
        Ok(Self { simulation, strategies, subject })
    }

    /// The number of runs in a shard.
    pub fn len(&self, shard: Shard) -> usize {
        self.subject.runs_of(shard).count()
    }

    /// Plays a shard. Calls `progress` after each run.
    pub fn run(
        &self,
        shard: Shard,
        registry: &Registry,
        progress: impl Fn() + Sync,
    ) -> Result<ShardReport, SimulationError> {
        let play = |(seed, strategy): (u64, usize)| {
            let figures = self.figures(seed, strategy, registry)?;
            progress();
            Ok(SweepRun { seed, profile: self.subject.strategies[strategy].clone(), figures })
        };
        let runs: Vec<(u64, usize)> = self.subject.runs_of(shard).collect();
        let runs = runs.into_par_iter().with_max_len(1).map(play);

        Ok(ShardReport {
            schema: SHARD_SCHEMA.to_owned(),
            subject: self.subject.clone(),
            shard,
            runs: runs.collect::<Result<_, SimulationError>>()?,
        })
    }

    fn figures(
        &self,
        seed: u64,
        strategy: usize,
        registry: &Registry,
    ) -> Result<BTreeMap<String, u64>, SimulationError> {
        let figures = match &self.strategies {
            Strategies::Placers(placers) => {
                let placer = placers[strategy];
                of_placement(&self.simulation.result_of(placer, seed, registry, &mut |_, _| {})?)
            }
            Strategies::Timeline { file, options, strategies } => {
                let scenario = Scenario::read(self.simulation, file, *options, seed)?;
                of_timeline(&scenario.play(strategies[strategy], registry, &|| {})?)
            }
        };
        Ok(figures.into_iter().map(|(name, value)| (name.to_owned(), value)).collect())
    }
}

fn of_placement(result: &StrategyResult) -> Vec<(&'static str, u64)> {
    let databases = &result.databases;
    vec![
        ("pending", result.pending as u64),
        ("quorumsLostByOneDomain", databases.quorums_lost_by_one_domain as u64),
        ("degraded", databases.degraded.len() as u64),
        ("lostByTwoHostsPpm", (databases.risk.p_any_lost_two_hosts * 1e6).round() as u64),
    ]
}

fn of_timeline(report: &StrategyReport) -> Vec<(&'static str, u64)> {
    vec![
        ("exposedSeconds", report.times.exposed_seconds),
        ("stoppedSeconds", report.times.stopped_seconds),
        ("pendingSeconds", report.times.pending_seconds),
        ("evictions", report.counts.evictions),
    ]
}
