//! Draws the events of a script from a seed.

use std::path::Path;
use std::time::Duration;

use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};

use super::file::Timeline;
use super::plans::Offer;
use super::script::{Controller, Script, Scripted};
use crate::api::{self, requests};
use crate::model::{Instant, Resources, Str, quoted};
use crate::sim::error::SimulationError;
use crate::sim::experiment::invalid;
use crate::snapshot::Snapshot;

/// The maximum number of pods that a script can have: as many as the largest clusters have.
const REPLICAS_MAX: usize = 200_000;
/// The time between two of the first orders.
const FIRST_ORDERS_APART: Duration = Duration::from_secs(5);
/// The changes of workloads start after this time, and after the first orders.
const SETTLING: Duration = Duration::from_hours(1);

/// Draws the orders, scalings and deletions. It assumes that each pod runs, so that no event
/// depends on a strategy.
pub(super) struct Demand<'a> {
    script: &'a mut Script,
    rules: &'a mut Snapshot,
    file: &'a Path,
    /// The databases have their own random numbers, so that the fill does not change them.
    database_rng: ChaCha8Rng,
    application_rng: ChaCha8Rng,
    databases: Vec<Instance<'a>>,
    applications: Vec<Instance<'a>>,
    /// The stateless workloads that the cluster has from the start.
    existing: Vec<usize>,
    requested: Resources,
    /// Applications are added while they fit into this.
    target: Resources,
}

/// What a timeline can order.
pub(super) struct Offers {
    pub databases: Vec<Offer>,
    pub applications: Vec<Offer>,
}

struct Instance<'a> {
    workload: usize,
    offer: &'a Offer,
    replicas: u32,
}

#[derive(Clone, Copy)]
enum Wish {
    Order,
    Scaling,
    Deletion,
    Replacement,
    Rollout,
    LostDisk,
}

impl<'a> Demand<'a> {
    pub(crate) fn new(
        script: &'a mut Script,
        rules: &'a mut Snapshot,
        file: &'a Path,
        fill_percent: u32,
        seed: u64,
    ) -> Self {
        let mut target = Resources::default();
        for node in &script.cluster.nodes {
            target.add(&Resources::from_amounts(&node.status.allocatable));
        }
        target.milli_cpu = target.milli_cpu / 100 * i64::from(fill_percent);
        target.memory = target.memory / 100 * i64::from(fill_percent);

        let mut requested = Resources::default();
        let mut existing = Vec::new();
        for replica in &script.replicas {
            requested.add(&requests::requests(&replica.pod));
            if replica.controller == Controller::NewName && !replica.is_member() {
                existing.push(replica.workload);
            }
        }
        existing.dedup();

        Self {
            script,
            rules,
            file,
            database_rng: stream(seed, 1),
            application_rng: stream(seed, 2),
            databases: Vec::new(),
            applications: Vec::new(),
            existing,
            requested,
            target,
        }
    }

    pub(crate) fn draw(
        mut self,
        timeline: &Timeline,
        offers: &'a Offers,
    ) -> Result<(), SimulationError> {
        let nodes = self.script.cluster.nodes.len();
        let scaled = |count: u32| {
            let for_nodes = timeline.for_nodes.map_or(nodes, |nodes| nodes as usize);
            (count as usize * nodes).div_ceil(for_nodes).min(REPLICAS_MAX)
        };

        // The first databases and applications arrive in a random order.
        let first = self.script.events.len();
        let mut start = Instant::default();
        for _ in 0..scaled(timeline.databases.initial) {
            self.order(start, &offers.databases)?;
        }
        self.fill(start, &offers.applications)?;
        let orders = &mut self.script.events[first..];
        orders.shuffle(&mut self.application_rng);
        for (at, _) in orders {
            *at = start;
            start = start.plus(FIRST_ORDERS_APART);
        }

        let mut wishes = Vec::new();
        for (wish, count) in [
            (Wish::Order, timeline.databases.orders),
            (Wish::Scaling, timeline.databases.scalings),
            (Wish::Deletion, timeline.databases.deletions),
            (Wish::Replacement, timeline.applications.replacements),
            (Wish::Rollout, timeline.applications.rollouts),
            (Wish::LostDisk, timeline.databases.lost_disks),
        ] {
            for _ in 0..scaled(count) {
                let at = random_time(&mut self.database_rng, timeline);
                wishes.push((at.max(start), wish));
            }
        }
        wishes.sort_by_key(|(at, _)| *at);

        for (at, wish) in wishes {
            match wish {
                Wish::Order => self.order(at, &offers.databases)?,
                Wish::Scaling => self.scale(at),
                Wish::Deletion => {
                    let database = take_random(&mut self.databases, &mut self.database_rng);
                    self.delete(at, database);
                }
                Wish::Replacement => {
                    let old = take_random(&mut self.applications, &mut self.application_rng);
                    self.delete(at, old);
                    self.fill(at, &offers.applications)?;
                }
                Wish::Rollout => self.roll_out(at),
                Wish::LostDisk => self.lose_disk(at),
            }
        }
        Ok(())
    }

    fn order(&mut self, at: Instant, offers: &'a [Offer]) -> Result<(), SimulationError> {
        let Some(offer) = choose(offers, &mut self.database_rng) else { return Ok(()) };
        let sizes = &offer.plan.replicas;
        let replicas = sizes.first().copied().unwrap_or(1);
        let largest = sizes.iter().copied().max().unwrap_or(1);
        let database = self.create(at, offer, replicas, largest)?;
        self.databases.push(database);
        Ok(())
    }

    /// Adds applications until the next one would exceed the target.
    fn fill(&mut self, at: Instant, offers: &'a [Offer]) -> Result<(), SimulationError> {
        while let Some(offer) = choose(offers, &mut self.application_rng) {
            let replicas = offer.plan.replicas.choose(&mut self.application_rng).map_or(1, |n| *n);
            let mut requested = self.requested.clone();
            requested.add(&offer.requests_of(replicas));
            if requested.milli_cpu > self.target.milli_cpu || requested.memory > self.target.memory
            {
                break;
            }
            let application = self.create(at, offer, replicas, replicas)?;
            self.applications.push(application);
        }
        Ok(())
    }

    fn create(
        &mut self,
        at: Instant,
        offer: &'a Offer,
        replicas: u32,
        largest: u32,
    ) -> Result<Instance<'a>, SimulationError> {
        let name = &offer.plan.name;
        if self.script.replicas.len() > REPLICAS_MAX {
            let expected = format!("at most {REPLICAS_MAX} pods in the whole timeline");
            return Err(invalid(self.file, "plans", quoted(name), &expected).into());
        }

        let namespace = format!("{name}-{}", self.script.workloads.len()).into();
        let classes: &[api::PriorityClass] = &self.script.cluster.priority_classes;
        let (objects, pods) = offer.instance(&namespace, largest, classes)?;
        let workload = self.script.add(name.clone(), &objects, pods, self.rules);
        self.script.events.push((at, Scripted::Create { workload, replicas: replicas as usize }));
        self.requested.add(&offer.requests_of(replicas));
        Ok(Instance { workload, offer, replicas })
    }

    /// Gives a database another size of its plan.
    fn scale(&mut self, at: Instant) {
        let mut choices = Vec::new();
        for (index, database) in self.databases.iter().enumerate() {
            let sizes = database.offer.plan.replicas.iter();
            let others = sizes.filter(|size| **size != database.replicas);
            choices.extend(others.map(|size| (index, *size)));
        }
        let Some(&(index, replicas)) = choices.choose(&mut self.database_rng) else { return };

        let database = &mut self.databases[index];
        self.requested.sub(&database.offer.requests_of(database.replicas));
        self.requested.add(&database.offer.requests_of(replicas));
        database.replicas = replicas;
        let event = Scripted::Scale { workload: database.workload, replicas: replicas as usize };
        self.script.events.push((at, event));
    }

    fn delete(&mut self, at: Instant, instance: Option<Instance<'_>>) {
        let Some(Instance { workload, offer, replicas }) = instance else { return };
        self.requested.sub(&offer.requests_of(replicas));
        self.script.events.push((at, Scripted::Delete { workload }));
    }

    /// Breaks the disk of a member that can copy its data from another one.
    fn lose_disk(&mut self, at: Instant) {
        let mut choices = Vec::new();
        for database in &self.databases {
            let mut members =
                Vec::from_iter(self.script.workloads[database.workload].replicas.clone());
            members.retain(|index| {
                let replica = &self.script.replicas[*index];
                replica.ordinal < database.replicas as usize && !replica.claims.is_empty()
            });
            if members.len() > 1 {
                choices.append(&mut members);
            }
        }
        if let Some(&replica) = choices.choose(&mut self.database_rng) {
            self.script.events.push((at, Scripted::LoseDisk { replica }));
        }
    }

    fn roll_out(&mut self, at: Instant) {
        let ordered = self.applications.iter().map(|application| application.workload);
        let workloads: Vec<usize> = ordered.chain(self.existing.iter().copied()).collect();
        if let Some(&workload) = workloads.choose(&mut self.application_rng) {
            self.script.events.push((at, Scripted::Rollout { workload }));
        }
    }
}

/// Draws the drains, upgrades and outages.
pub(super) fn draw_disruptions(
    script: &mut Script,
    timeline: &Timeline,
    file: &Path,
    seed: u64,
) -> Result<(), SimulationError> {
    let mut rng = stream(seed, 0);
    let nodes = script.cluster.nodes.iter().map(|node| node.metadata.name.clone());
    let nodes: Vec<Str> = nodes.collect();
    for _ in 0..timeline.drains {
        let nodes = nodes.choose(&mut rng).into_iter().cloned().collect();
        script.events.push((random_time(&mut rng, timeline), Scripted::Maintenance { nodes }));
    }
    for _ in 0..timeline.upgrades {
        let at = random_time(&mut rng, timeline);
        let lanes = nodes.len().min(timeline.parallel_drains as usize);
        for lane in 0..lanes {
            let nodes = nodes.iter().skip(lane).step_by(lanes).cloned().collect();
            script.events.push((at, Scripted::Maintenance { nodes }));
        }
    }

    for (index, outage) in timeline.outages.iter().enumerate() {
        let domains = script.domains(&outage.level);
        if let Some(domain) = outage.domain.as_ref().filter(|domain| !domains.contains(domain)) {
            let field = format!("outages[{index}].domain");
            let expected = format!("a value of the node label {}", quoted(&outage.level));
            return Err(invalid(file, &field, quoted(domain), &expected).into());
        }
        if domains.is_empty() {
            script.missing_levels.push(outage.level.clone());
        }

        for _ in 0..outage.count {
            let Some(domain) = outage.domain.as_ref().or(domains.choose(&mut rng)) else { break };
            let written = outage.at.and_then(|at| at.get()).map(|at| Instant::default().plus(at));
            let at = written.unwrap_or_else(|| random_time(&mut rng, timeline));
            let level = outage.level.clone();
            let event =
                Scripted::Outage { level, domain: domain.clone(), duration: outage.duration };
            script.events.push((at, event));
        }
    }
    Ok(())
}

fn stream(seed: u64, number: u64) -> ChaCha8Rng {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    rng.set_stream(number);
    rng
}

fn random_time(rng: &mut ChaCha8Rng, timeline: &Timeline) -> Instant {
    let seconds = rng.random_range(SETTLING.as_secs()..timeline.duration().as_secs());
    Instant::default().plus(Duration::from_secs(seconds))
}

fn choose<'a>(offers: &'a [Offer], rng: &mut ChaCha8Rng) -> Option<&'a Offer> {
    offers.choose_weighted(rng, |offer| u64::from(offer.plan.weight)).ok()
}

fn take_random<T>(items: &mut Vec<T>, rng: &mut ChaCha8Rng) -> Option<T> {
    (!items.is_empty()).then(|| items.swap_remove(rng.random_range(0..items.len())))
}
