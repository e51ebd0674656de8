//! How many more databases fit, and which nodes are missing. The scheduler itself answers: each
//! number is the result of a simulation.

mod loss;
mod nodes;
mod pools;
mod room;
mod template;
mod trial;

use serde::Serialize;

pub(crate) use self::loss::{LostNodes, NodesAfterLoss};
pub(crate) use self::nodes::NodePlan;
use self::pools::Pool;
pub(crate) use self::room::ZoneRoom;
use self::room::Zones;
pub(crate) use self::template::NewDatabase;
pub(super) use self::trial::Trial;
pub(crate) use self::trial::{NamedDomain, Obstacle};
use self::trial::{Rank, Shortfall};
use super::error::SimulationError;
use super::simulation::Simulation;
use crate::api::Objects;
use crate::framework::Registry;
use crate::model::Str;
use crate::placement::ZONE;

/// The count ends at as many new pods as the largest clusters have.
pub(super) const PODS_MAX: usize = 150_000;

/// Chance decides which new nodes the pending pods take. So a plan must hold for so many seeds.
const SEEDS_WITH_PENDING: u64 = 5;

/// What an answer for a cluster leaves unsaid.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Caveats {
    /// The pending pods of the cluster, which take their room first.
    pub pending_before: usize,
    /// The zone of all nodes. No placement survives its failure.
    pub only_zone: Option<Str>,
    /// The zones that take no member, if new nodes do not make all copies safe.
    pub closed_zones: Vec<ZoneRoom>,
}

/// A cluster, and the scheduler that answers for it.
#[derive(Clone, Copy)]
pub(crate) struct Planner<'a> {
    pub simulation: &'a Simulation,
    pub registry: &'a Registry,
    /// Called after each step of a search.
    pub progress: &'a dyn Fn(),
}

/// How many copies of a database fit, one after the other.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Capacity {
    /// The copies before the first one that a single failure would stop.
    pub fit_safely: usize,
    /// The copies before the first one with a pending pod.
    pub fit: usize,
    /// False if the count has ended before the room did.
    pub is_complete: bool,
    /// The zone that runs out first. None if more room would make no copy safe.
    pub limit: Option<ZoneRoom>,
    /// Why the next copy is not safe, whatever room the nodes have.
    pub obstacle: Option<Obstacle>,
    /// A domain whose failure would stop that copy.
    pub stopped_by: Option<NamedDomain>,
    /// Why a pod of that copy is pending.
    pub refusal: Option<String>,
    /// The room that the safe copies leave.
    pub zones: Vec<ZoneRoom>,
    /// What is not known about the database, a clause each.
    pub unknown: Vec<String>,
}

impl Planner<'_> {
    /// The cluster as it is, after its pending pods are placed.
    fn start(&self) -> Result<(Trial<'_>, Caveats), SimulationError> {
        let Simulation { objects, seed, .. } = self.simulation;
        let trial = Trial::start(self, objects.clone(), *seed)?;
        let mut zones = objects.nodes.iter().map(|node| node.metadata.labels.get(ZONE));
        let only_zone = zones.next().flatten().filter(|first| zones.all(|it| it == Some(first)));
        let caveats = Caveats {
            pending_before: trial.pending_before(),
            only_zone: only_zone.cloned(),
            closed_zones: Vec::new(),
        };
        Ok((trial, caveats))
    }

    pub(crate) fn capacity(
        &self,
        template: &NewDatabase,
    ) -> Result<(Capacity, Caveats), SimulationError> {
        let (mut trial, caveats) = self.start()?;
        let zones = Zones::new(self, &trial.view())?;
        let mut capacity = Capacity::default();
        for copy in template.copies().take(PODS_MAX.div_ceil(template.pods.len())) {
            let pods = trial.prepare(copy?)?;
            let was_safe = capacity.fit_safely == capacity.fit;
            if was_safe {
                capacity.zones = zones.room_for(&pods, &trial.view());
            }
            let shortfall = trial.place(pods);
            (self.progress)();

            if was_safe {
                capacity.fit_safely += usize::from(shortfall.is_none());
                capacity.obstacle = shortfall.obstacle;
                capacity.stopped_by = shortfall.stopped_by;
                capacity.refusal = shortfall.refusal;
                capacity.unknown = shortfall.unknown.into_iter().collect();
            }
            if shortfall.pending > 0 {
                capacity.is_complete = true;
                break;
            }
            capacity.fit += 1;
        }

        let is_short = |zone: &&ZoneRoom| {
            zone.resource.is_some()
                && usize::try_from(zone.room).is_ok_and(|it| it < template.pods.len())
        };
        let fullest = capacity.zones.iter().filter(is_short).min_by_key(|zone| zone.room);
        if capacity.obstacle.is_none() || capacity.fit == 0 {
            capacity.limit = fullest.cloned();
        }
        Ok((capacity, caveats))
    }

    /// The nodes with which so many copies are placed safely.
    pub(crate) fn nodes_for(
        &self,
        template: &NewDatabase,
        count: usize,
    ) -> Result<(NodePlan, Caveats), SimulationError> {
        let (mut trial, mut caveats) = self.start()?;
        let seeds = if caveats.pending_before > 0 { SEEDS_WITH_PENDING } else { 1 };
        let pools = Pool::all(self, |_| true, template.pods.iter());
        let search = |count| {
            NodePlan::search(&self.simulation.objects, &pools, |cluster, bound| {
                let mut all = Vec::new();
                for seed in (0..seeds).map(|offset| self.simulation.seed.wrapping_add(offset)) {
                    all.push(self.place(cluster.clone(), template, count, seed, bound)?);
                    if all.iter().any(|it| it.exceeds(bound)) {
                        break;
                    }
                }
                Ok(all.into_iter().max_by_key(Shortfall::rank).unwrap_or_default())
            })
        };
        let mut plan = search(count)?;
        if plan.copies_left > 0 {
            // Nodes for a part of a copy would be wasted.
            plan.add = search(count - plan.copies_left)?.add;
        }

        if plan.is_safe == Some(false)
            && let Some(copy) = template.copies().next()
        {
            let pods = trial.prepare(copy?)?;
            caveats.closed_zones = Zones::new(self, &trial.view())?.room_for(&pods, &trial.view());
            caveats.closed_zones.retain(|zone| zone.resource.is_none());
        }
        Ok((plan, caveats))
    }

    /// Places so many copies. It ends after one with a pending pod, or beyond `bound`.
    fn place(
        &self,
        cluster: Objects,
        template: &NewDatabase,
        count: usize,
        seed: u64,
        bound: Option<Rank>,
    ) -> Result<Shortfall, SimulationError> {
        (self.progress)();
        let mut trial = Trial::start(self, cluster, seed)?;
        let mut total = Shortfall::default();
        for (left, copy) in (1..=count).rev().zip(template.copies()) {
            let pods = trial.prepare(copy?)?;
            total.add(trial.place(pods));
            if total.pending > 0 {
                total.copies_left = left;
            }
            if total.pending > 0 || total.exceeds(bound) {
                break;
            }
        }
        Ok(total)
    }
}
