//! One run of the benchmark: one strategy places the orders of one seed.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::repeat;
use std::time::Duration;

use serde::Serialize;

use super::{Bench, Order};
use crate::api::Object;
use crate::framework::Registry;
use crate::groups::GroupKey;
use crate::model::{PodKey, Str};
use crate::placement::{
    Census, ClusterStanding, Gap, GroupStanding, Purpose, Rating, State, Stops,
};
use crate::sim::capacity::Trial;
use crate::sim::error::SimulationError;
use crate::sim::spread::require_level;
use crate::sim::strategy::{Contender, Strategy};
use crate::sim::summary::Figures;
use crate::snapshot::NodeSet;

pub(crate) const PPM_PER_PERCENT: u64 = 10_000;
/// The spread over hosts is measured after this share of the orders. On full nodes, no strategy
/// has a choice.
pub(crate) const SPREAD_AT_PERCENT: usize = 60;
/// A run ends after so many pending orders in a row. Something that the load does not count, such
/// as local storage, has then run out.
const PENDING_IN_A_ROW_MAX: usize = 20;

#[derive(Debug, Serialize)]
pub(crate) struct BenchRun {
    pub seed: u64,
    pub strategy: String,
    pub figures: Figures,
    pub orders: Vec<PlacedOrder>,
    /// The database and the state of each order up to the load at which bad ones are counted.
    #[serde(skip)]
    pub at_load: Vec<(String, OrderState)>,
    /// The times of a rival are those of Quorate's code, and say nothing of kube-scheduler.
    #[serde(skip)]
    pub is_rival: bool,
    #[serde(skip)]
    pub(super) unknown: BTreeSet<String>,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PlacedOrder {
    /// The database of the input that it copies.
    pub like: String,
    pub load_ppm: u64,
    pub state: OrderState,
    /// The node of each pod of that database. It is empty for a pod without one.
    nodes: Vec<Str>,
    #[serde(skip)]
    groups: BTreeSet<GroupKey>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum OrderState {
    /// No single failure stops it.
    Good,
    /// One failure stops it, wherever it runs on its nodes. No strategy is to blame.
    NeverSafe,
    /// One failure stops it, at a level that another placement would survive.
    Unsafe,
    /// A member has no node.
    Pending,
}

impl OrderState {
    /// A database that one failure only may stop is not safe either.
    fn of(stops: &Stops<'_>) -> Self {
        if stops.possible().any(|stop| stop.is_avoidable) {
            Self::Unsafe
        } else if !stops.all().is_empty() || stops.rating() < Rating::Unknown {
            Self::NeverSafe
        } else {
            Self::Good
        }
    }

    pub(crate) fn is_bad(self) -> bool {
        self >= Self::Unsafe
    }
}

struct Player<'a> {
    bench: &'a Bench,
    strategy: Strategy,
    trial: Trial<'a>,
    /// The pools of the plans, with the node numbers of the trial's judge.
    pools: Vec<NodeSet>,
    /// The namespaces of later rounds that exist.
    namespaces: BTreeSet<(Str, u32)>,
    orders: Vec<PlacedOrder>,
    unknown: BTreeSet<String>,
}

impl Bench {
    pub(super) fn run_once(
        &self,
        contender: &Contender,
        seed: u64,
        registry: &Registry,
        progress: &dyn Fn(usize),
    ) -> Result<BenchRun, SimulationError> {
        let orders = self.orders(seed);
        let mut player = Player::new(self, contender, seed, registry)?;
        let mut spread = None;
        for order in &orders {
            player.place(*order);
            progress(1);
            if spread.is_none() && 100 * player.orders.len() >= SPREAD_AT_PERCENT * orders.len() {
                spread = Some(player.spread());
            }
            let last = player.orders.iter().rev();
            if last.take_while(|order| order.state == OrderState::Pending).count()
                >= PENDING_IN_A_ROW_MAX
            {
                break;
            }
        }
        progress(orders.len() - player.orders.len());
        player.judge(&orders);

        let spread = spread.unwrap_or_else(|| player.spread());
        let speed = speed(player.trial.take_decision_times());
        let at_load = self.at_load(&orders, &player.orders);
        let figures = count_states(&at_load).into_iter().chain(capacity(&player.orders));
        let figures = figures.chain(spread).chain(speed);
        Ok(BenchRun {
            seed,
            strategy: contender.title().to_owned(),
            figures: figures.map(|(name, value)| (name.to_owned(), value)).collect(),
            is_rival: !contender.strategy.is_quorate(),
            orders: player.orders,
            at_load,
            unknown: player.unknown,
        })
    }

    /// The orders that a run has given up on are pending.
    fn at_load(&self, orders: &[Order], placed: &[PlacedOrder]) -> Vec<(String, OrderState)> {
        let limit_ppm = self.load_percent * PPM_PER_PERCENT;
        let below = orders.iter().take_while(|order| order.load_ppm <= limit_ppm);
        let states = placed.iter().map(|order| order.state).chain(repeat(OrderState::Pending));
        below.map(|order| self.plans.all[order.plan].name(0)).zip(states).collect()
    }
}

impl<'a> Player<'a> {
    fn new(
        bench: &'a Bench,
        contender: &Contender,
        seed: u64,
        registry: &Registry,
    ) -> Result<Self, SimulationError> {
        let Bench { simulation, plans, .. } = bench;
        let mut cluster = simulation.objects.clone();
        if contender.strategy.requires_level() {
            let members = plans.all.iter().flat_map(|plan| &plan.members);
            require_level(&mut cluster, members.map(|member| &member.spread));
        }
        let configuration = simulation.configuration_of(contender)?;
        let mut trial = Trial::with(simulation, &configuration, cluster, seed, registry)?;
        trial.time_decisions();

        let view = trial.picture();
        let pools = plans.pools.iter().map(|pool| {
            pool.iter().filter_map(|node| view.nodes().find(&plans.node_names[&node])).collect()
        });
        Ok(Self {
            bench,
            strategy: contender.strategy,
            pools: pools.collect(),
            trial,
            namespaces: BTreeSet::new(),
            orders: Vec::new(),
            unknown: BTreeSet::new(),
        })
    }

    /// Creates the pods of an order as their controllers would.
    fn place(&mut self, Order { plan, round, load_ppm }: Order) {
        let plans = &self.bench.plans;
        let plan = &plans.all[plan];
        if round > 0 && self.namespaces.insert((plan.namespace.clone(), round)) {
            self.trial.create(plans.namespace(&plan.namespace, round), &mut []);
        }
        let (objects, mut pods) = plan.copy(round);
        self.trial.create(objects, &mut pods);
        let keys: Vec<PodKey> = pods.iter().map(Object::key).collect();

        let mut waves: BTreeMap<u32, Vec<_>> = BTreeMap::new();
        for (mut pod, member) in pods.into_iter().zip(&plan.members) {
            member.spread.constrain(&mut pod, self.strategy, self.orders.len());
            waves.entry(member.wave).or_default().push(pod);
        }
        let is_placed = waves.into_values().all(|pods| self.trial.schedule(pods));

        self.trial.show(&keys);
        let state = if is_placed { OrderState::Good } else { OrderState::Pending };
        let nodes = keys.iter().map(|key| self.trial.node_of(key)).collect();
        let groups = self.trial.groups_of(&keys);
        self.orders.push(PlacedOrder { like: plan.name(0), load_ppm, state, nodes, groups });
    }

    /// Gives each order the state of its worst part. This comes last, because a database can be
    /// ordered before the one that it needs.
    fn judge(&mut self, orders: &[Order]) {
        let view = self.trial.picture();
        let domains = self.trial.domains();
        let census = Census::of(Purpose::Simulation);
        for (placed, order) in self.orders.iter_mut().zip(orders) {
            let pool = &self.pools[self.bench.plans.all[order.plan].pool];
            for key in &placed.groups {
                let group = GroupStanding::counted(&view, &domains, key, &census);
                let Some(mut group) = group else { continue };
                // The nodes were full before the last copy of a needed database came.
                group.gaps.retain(|gap| order.round == 0 || !matches!(gap, Gap::Dependency(_)));
                if !Stops::of(&group, &domains).unknown().is_empty() {
                    self.unknown.insert(placed.like.clone());
                }
                if let Some(group) = GroupStanding::in_state(&view, &domains, key, State::Placement)
                {
                    let stops = Stops::of(&group, &domains).confined_to(pool, &domains);
                    placed.state = placed.state.max(OrderState::of(&stops));
                }
            }
        }
    }

    /// What the loss of one or two hosts would hit.
    fn spread(&self) -> [(&'static str, u64); 3] {
        let view = self.trial.picture();
        let domains = self.trial.domains();
        let totals =
            ClusterStanding::counted(&view, &domains, None, Census::of(Purpose::Placement)).totals;
        let mut databases: BTreeMap<&Str, u64> = BTreeMap::new();
        for order in &self.orders {
            for node in order.nodes.iter().filter(|node| !node.is_empty()).collect::<BTreeSet<_>>()
            {
                *databases.entry(node).or_default() += 1;
            }
        }
        [
            ("primariesOnBusiestHost", totals.primaries(&view).max.into()),
            ("databasesOnBusiestHost", databases.into_values().max().unwrap_or(0)),
            ("fatalPairsPpm", (1e6 * totals.pair_risk(&view).p_any_lost).round() as u64),
        ]
    }
}

fn count_states(orders: &[(String, OrderState)]) -> [(&'static str, u64); 3] {
    let count = |state| orders.iter().filter(|(_, own)| *own == state).count();
    let [safe, never_safe] = [OrderState::Good, OrderState::NeverSafe].map(count);
    [
        ("safeAtLoad", safe as u64),
        ("badAtLoad", (orders.len() - safe - never_safe) as u64),
        ("neverSafeAtLoad", never_safe as u64),
    ]
}

fn capacity(orders: &[PlacedOrder]) -> [(&'static str, u64); 6] {
    let count = |orders: &[PlacedOrder], state| {
        orders.iter().filter(|order| order.state == state).count() as u64
    };
    let fit = orders.iter().take_while(|order| !order.state.is_bad()).count();
    [
        ("fitSafely", count(&orders[..fit], OrderState::Good)),
        ("neverSafe", count(&orders[..fit], OrderState::NeverSafe)),
        ("loadPpm", orders.get(fit).or(orders.last()).map_or(0, |order| order.load_ppm)),
        ("orders", orders.len() as u64),
        ("unsafe", count(orders, OrderState::Unsafe)),
        ("pending", count(orders, OrderState::Pending)),
    ]
}

fn speed(mut times: Vec<Duration>) -> [(&'static str, u64); 4] {
    times.sort_unstable();
    let percentile = |percent: usize| {
        let rank = (times.len() * percent).div_ceil(100);
        times.get(rank.saturating_sub(1)).map_or(0, |time| time.as_micros() as u64)
    };
    let seconds = times.iter().sum::<Duration>().as_secs_f64();
    [
        ("decisions", times.len() as u64),
        ("decisionsPerSecond", (times.len() as f64 / seconds.max(f64::EPSILON)).round() as u64),
        ("decisionP50Microseconds", percentile(50)),
        ("decisionP99Microseconds", percentile(99)),
    ]
}
