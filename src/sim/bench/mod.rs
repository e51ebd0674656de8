//! The benchmark: orders databases like those of a cluster until it is full, with each strategy
//! and seed. All strategies get the same orders on the same nodes.

mod load;
mod plan;
mod run;
pub(crate) mod suite;

use std::collections::BTreeSet;
use std::ops::Range;

use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use rand::seq::SliceRandom;
use rayon::prelude::*;
use serde::Serialize;

use self::load::Load;
use self::plan::{Plan, Plans};
pub(crate) use self::run::{BenchRun, OrderState, PPM_PER_PERCENT, SPREAD_AT_PERCENT};
use super::capacity::PODS_MAX;
use super::error::SimulationError;
use super::input::Notes;
use super::simulation::Simulation;
use super::strategy::{Contender, Strategy};
use crate::framework::Registry;
use crate::model::Str;

/// A cluster without its databases, and these as plans for orders.
pub(crate) struct Bench {
    simulation: Simulation,
    plans: Plans,
    /// The load before the first order.
    load: Load,
    /// Whether the input says in which order its databases come.
    is_ordered: bool,
    /// The load at which bad databases are counted.
    load_percent: u64,
}

/// One more database.
#[derive(Clone, Copy)]
struct Order {
    /// An index into the plans.
    plan: usize,
    /// A round orders each plan once.
    round: u32,
    /// The load with this order and all earlier ones.
    load_ppm: u64,
}

/// The results for one cluster.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ClusterResults {
    pub name: String,
    pub nodes: usize,
    pub databases: Vec<OrderedDatabase>,
    /// The databases that one failure stops on these nodes, wherever they run.
    pub never_safe: BTreeSet<String>,
    /// The databases that were never ordered, because no node accepts them, or because their nodes
    /// have too little room.
    pub not_ordered: BTreeSet<String>,
    /// The databases whose rule is a guess, or about which something else is not known.
    pub unknown: BTreeSet<String>,
    #[serde(flatten)]
    pub notes: Notes,
    pub runs: Vec<BenchRun>,
}

/// A database of the input.
#[derive(Debug, Serialize)]
pub(crate) struct OrderedDatabase {
    name: String,
    pods: Vec<Str>,
}

impl Bench {
    /// Takes the databases off the cluster. Other pending pods get their nodes first, by the rules
    /// of kube-scheduler.
    pub(crate) fn new(
        mut simulation: Simulation,
        load_percent: u64,
        registry: &Registry,
    ) -> Result<Self, SimulationError> {
        let first = simulation.start_at_full_size()?;
        let plans = Plans::take(&mut simulation, &first);
        let rival = simulation.settings.stock_rival()?;
        simulation.objects = simulation.settled(&rival, Strategy::Parity, registry, None)?;
        // The other pods keep their nodes and do not come back, so all strategies start alike.
        let objects = &mut simulation.objects;
        objects.pods.retain(|pod| !pod.spec.node_name.is_empty());
        let sets = objects.stateful_sets.iter_mut().map(|set| &mut set.spec.template);
        let replicas = objects.replica_sets.iter_mut().map(|set| &mut set.spec.template);
        sets.chain(replicas).for_each(|template| *template = None);
        objects.daemon_sets.clear();
        objects.jobs.clear();

        let load = Load::new(objects, &plans);
        Ok(Self { simulation, plans, load, is_ordered: !first.is_empty(), load_percent })
    }

    pub(crate) fn has_databases(&self) -> bool {
        !self.plans.all.is_empty()
    }

    /// The number of orders in one run with each of these seeds.
    pub(crate) fn count_orders(&self, seeds: Range<u64>) -> usize {
        seeds.map(|seed| self.orders(seed).len()).sum()
    }

    /// Runs on all cores. Calls `progress` with the number of orders that are done.
    pub(crate) fn run(
        &self,
        strategies: &[Contender],
        seeds: Range<u64>,
        registry: &Registry,
        progress: &(dyn Fn(usize) + Sync),
    ) -> Result<ClusterResults, SimulationError> {
        let runs: Vec<_> =
            seeds.flat_map(|seed| strategies.iter().map(move |next| (next, seed))).collect();
        let runs = runs.into_par_iter().with_max_len(1);
        let runs = runs.map(|(strategy, seed)| self.run_once(strategy, seed, registry, progress));
        let runs: Vec<BenchRun> = runs.collect::<Result<_, _>>()?;

        let plans = || self.plans.all.iter();
        let database = |plan: &Plan| OrderedDatabase {
            name: plan.name(0),
            pods: plan.members.iter().map(|member| member.pod.metadata.name.clone()).collect(),
        };
        let ordered: BTreeSet<&String> =
            runs.iter().flat_map(|run| &run.orders).map(|order| &order.like).collect();
        let not_ordered: BTreeSet<String> =
            plans().map(|plan| plan.name(0)).filter(|name| !ordered.contains(name)).collect();
        let orders = runs.iter().flat_map(|run| &run.orders);
        let never_safe = orders.filter(|order| order.state == OrderState::NeverSafe);
        let unknown = runs.iter().flat_map(|run| run.unknown.iter().cloned());
        Ok(ClusterResults {
            name: self.simulation.name.clone(),
            nodes: self.simulation.objects.nodes.len(),
            databases: plans().map(database).collect(),
            never_safe: never_safe.map(|order| order.like.clone()).collect(),
            not_ordered,
            unknown: unknown.chain(self.simulation.objects.gaps.left_out()).collect(),
            notes: self.simulation.notes.clone(),
            runs,
        })
    }

    /// Each round shuffles the plans. A plan ends once the nodes that it can use are full.
    fn orders(&self, seed: u64) -> Vec<Order> {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let mut load = self.load.clone();
        let mut open: Vec<usize> = (0..self.plans.all.len()).collect();
        let mut orders = Vec::new();
        let mut pods = 0;
        let mut round = 0;
        while !open.is_empty() {
            if round > 0 || !self.is_ordered {
                open.shuffle(&mut random);
            }
            open.retain(|&plan| {
                let members = self.plans.all[plan].members.len();
                let fits = pods + members <= PODS_MAX && load.add(plan);
                if fits {
                    pods += members;
                    orders.push(Order { plan, round, load_ppm: load.ppm() });
                }
                fits
            });
            round += 1;
        }
        orders
    }
}
