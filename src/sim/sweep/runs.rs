//! Plays the runs of a sweep on all cores.

use std::ops::Range;
use std::path::Path;

use rayon::prelude::*;
use xxhash_rust::xxh3::Xxh3;

use super::{SHARD_SCHEMA, Shard, ShardReport, Subject, SweepRun};
use crate::framework::Registry;
use crate::sim::error::SimulationError;
use crate::sim::simulation::Simulation;
use crate::sim::strategy::Contender;
use crate::sim::summary::Figures;
use crate::sim::timeline::{Options, Scenario};

/// The strategies of a sweep.
pub(crate) enum Strategies<'a> {
    /// They place the pending pods once.
    Placers(Vec<Contender>),
    /// They play a timeline.
    Timeline { file: &'a Path, options: Options, strategies: Vec<Contender> },
}

/// A simulation with its seeds and strategies.
pub(crate) struct Sweep<'a> {
    simulation: &'a Simulation,
    strategies: Strategies<'a>,
    subject: Subject,
}

impl<'a> Sweep<'a> {
    pub(crate) fn new(
        simulation: &'a Simulation,
        strategies: Strategies<'a>,
        seeds: Range<u64>,
    ) -> Result<Self, SimulationError> {
        let mut hash = Xxh3::new();
        hash.update(env!("CARGO_PKG_VERSION").as_bytes());
        simulation.hash_input(&mut hash);

        let names = match &strategies {
            Strategies::Placers(placers) => names(placers, &mut hash),
            Strategies::Timeline { file, options, strategies } => {
                Scenario::read(simulation, file, *options, seeds.start)?.hash_input(&mut hash);
                names(strategies, &mut hash)
            }
        };
        let subject = Subject {
            simulation: simulation.name.clone(),
            input_hash: format!("{:016x}", hash.digest()),
            seeds,
            strategies: names,
        };
        Ok(Self { simulation, strategies, subject })
    }

    /// The number of runs in a shard.
    pub(crate) fn len(&self, shard: Shard) -> usize {
        self.subject.runs_of(shard).count()
    }

    /// Plays a shard. Calls `progress` after each run.
    pub(crate) fn run(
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
    ) -> Result<Figures, SimulationError> {
        Ok(match &self.strategies {
            Strategies::Placers(placers) => {
                let placer = &placers[strategy];
                self.simulation.result_of(placer, seed, registry, &mut |_, _| {})?.figures()
            }
            Strategies::Timeline { file, options, strategies } => {
                let scenario = Scenario::read(self.simulation, file, *options, seed)?;
                scenario.play(&strategies[strategy], registry, None, &|| {})?.figures()
            }
        })
    }
}

/// Also adds the configurations of the user to the hash.
fn names(contenders: &[Contender], hash: &mut Xxh3) -> Vec<String> {
    for own in contenders.iter().filter_map(|contender| contender.own.as_ref()) {
        hash.update(format!("{own:?}").as_bytes());
    }
    contenders.iter().map(|contender| contender.name().to_owned()).collect()
}
