//! Measures the scheduling code alone: every call gets its answer at once.

use std::collections::BTreeSet;
use std::time::{Duration, Instant as Clock};

use rustc_hash::FxHashMap;

use super::shapes::{self, PodShape};
use super::volumes::Storage;
use crate::api::{self, Object, Objects};
use crate::config::EffectiveConfiguration;
use crate::framework::{ProfileError, Registry, Write};
use crate::model::{Instant, Labels, PodKey};
use crate::scheduler::{Credit, Effect, Event, Op, Outcome, Reply, Scheduler};

/// What to measure.
#[derive(Clone, Copy, Debug)]
pub struct Measured {
    pub shape: PodShape,
    pub nodes: usize,
    /// The number of pods that are on nodes at the start.
    pub placed: usize,
    /// The number of pods to place.
    pub pods: usize,
}

/// The results.
#[derive(Clone, Debug)]
pub struct Measurement {
    pub bound: usize,
    pub took: Duration,
    /// The number of different label sets among the measured pods.
    pub distinct_label_sets: usize,
    pub decisions_hash: String,
}

/// A scheduler with a cluster, and the pods to place.
pub struct CoreBench {
    scheduler: Scheduler,
    storage: Storage,
    pods: Vec<api::Pod>,
    /// The index of each pod in `pods`.
    index: FxHashMap<PodKey, usize>,
    now: Instant,
}

/// The maximum number of open bindings.
const CREDIT: Credit = Credit { binds: 64 };
const TICK: Duration = Duration::from_millis(1);

impl Measured {
    /// The cluster at the start, and the pods to place.
    pub(crate) fn build(&self) -> (Objects, Vec<api::Pod>) {
        let all = self.placed + self.pods;
        let mut objects = Objects::default();
        objects.nodes = shapes::nodes(self.nodes, all);
        for number in 0..self.placed {
            let mut pod = shapes::pod(self.shape, number);
            pod.spec.node_name = home(self.shape, number, &objects.nodes);
            objects.pods.push(pod);
        }
        (objects, (self.placed..all).map(|number| shapes::pod(self.shape, number)).collect())
    }
}

impl CoreBench {
    pub fn new(
        measured: &Measured,
        configuration: &EffectiveConfiguration,
        registry: &Registry,
        seed: u64,
    ) -> Result<Self, ProfileError> {
        let (cluster, pods) = measured.build();
        Self::of_cluster(&cluster, &pods, configuration, registry, seed)
    }

    pub(crate) fn of_cluster(
        cluster: &Objects,
        pods: &[api::Pod],
        configuration: &EffectiveConfiguration,
        registry: &Registry,
        seed: u64,
    ) -> Result<Self, ProfileError> {
        let mut scheduler = Scheduler::new(configuration, registry, seed)?;
        let storage = Storage::new(cluster);
        let now = Instant::default();
        let others = cluster.changes().filter(|change| !Storage::keeps(change)).map(Event::Object);
        for event in others.chain(storage.list()).chain([Event::Synced]) {
            scheduler.observe(now, event);
        }
        // The first turn finds the groups of the running pods, which is not to be measured.
        scheduler.advance(now, CREDIT, &mut Vec::new());

        let profile = configuration.profiles.first().map(|p| p.scheduler_name.clone());
        let profile = profile.unwrap_or_default();
        let mut pods = pods.to_vec();
        pods.iter_mut().for_each(|pod| pod.spec.scheduler_name = profile.clone());
        let index = pods.iter().map(Object::key).zip(0..).collect();
        Ok(Self { scheduler, storage, pods, index, now })
    }

    /// Places the pods and measures the time, from seeing each pod to seeing it on its node.
    pub fn run(mut self) -> Measurement {
        let labels: BTreeSet<Labels> =
            self.pods.iter().map(|pod| pod.metadata.labels.clone()).collect();
        let started = Clock::now();
        for pod in &self.pods {
            self.scheduler.observe(self.now, Event::upsert(pod.clone()));
        }
        let bound = self.drain();
        Measurement {
            bound,
            took: started.elapsed(),
            distinct_label_sets: labels.len(),
            decisions_hash: self.scheduler.decisions_hash(),
        }
    }

    /// Places up to this many pods one after the other. Returns their times, the shortest first.
    pub(crate) fn latencies(mut self, pods_max: usize) -> Vec<Duration> {
        let mut times = Vec::new();
        for index in 0..self.pods.len().min(pods_max) {
            let event = Event::upsert(self.pods[index].clone());
            let started = Clock::now();
            self.scheduler.observe(self.now, event);
            self.drain();
            times.push(started.elapsed());
        }
        times.sort();
        times
    }

    /// Runs until no pod is active. Returns the number of bound pods.
    fn drain(&mut self) -> usize {
        let mut bound = 0;
        let mut effects = Vec::new();
        loop {
            self.scheduler.advance(self.now, CREDIT, &mut effects);
            if effects.is_empty() && self.scheduler.queue_lengths().active == 0 {
                return bound;
            }
            for effect in effects.drain(..) {
                bound += usize::from(self.answer(effect));
            }
            self.now = self.now.plus(TICK);
        }
    }

    /// Carries out an effect at once. Returns whether it bound a pod.
    fn answer(&mut self, effect: Effect) -> bool {
        let reply = Reply::new(effect.id, Outcome::Applied(None));
        self.scheduler.observe(self.now, Event::Reply(reply));
        match effect.op {
            Op::Write { write } => self.bind_claim(&write),
            Op::Bind { pod: key, node, .. } => {
                let Some(pod) = self.index.get(&key).map(|index| &mut self.pods[*index]) else {
                    return false;
                };
                pod.spec.node_name = node;
                self.scheduler.observe(self.now, Event::upsert(pod.clone()));
                return true;
            }
            _ => {}
        }
        false
    }

    /// Does at once what the provisioner and the volume controller do after a write.
    fn bind_claim(&mut self, write: &Write) {
        let (Write::SelectNode { claim, .. } | Write::BindVolume { claim, .. }) = write;
        let mut events =
            Vec::from_iter(self.storage.apply(write).ok().and_then(|(_, event)| event));
        if let Some(order) = self.storage.next_order(claim) {
            events.extend(self.storage.fill(&order));
        }
        events.extend(self.storage.look_at(claim).events);
        events.extend(self.storage.publish_room(0));
        events.into_iter().for_each(|event| self.scheduler.observe(self.now, event));
    }
}

/// The node of a pod that is placed before the measurement. It respects the rules of the pod.
fn home(shape: PodShape, number: usize, nodes: &[api::Node]) -> crate::model::Str {
    let group = number / shapes::GROUP_SIZE;
    let member = number % shapes::GROUP_SIZE;
    // Neighbours are in different zones. There are three zones.
    let step = if shape == PodShape::Affinity { 3 * member } else { member };
    let node = nodes.get((3 * group + step) % nodes.len().max(1));
    node.map(|node| node.metadata.name.clone()).unwrap_or_default()
}
