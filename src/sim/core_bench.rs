//! Measures the scheduling code alone: every call gets its answer at once.

use std::collections::BTreeSet;
use std::time::{Duration, Instant as Clock};

use super::shapes::{self, PodShape};
use crate::api;
use crate::config::EffectiveConfiguration;
use crate::framework::{ProfileError, Registry};
use crate::model::{Instant, Labels};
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
    pods: Vec<api::Pod>,
    placed: usize,
    now: Instant,
}

/// The maximum number of open bindings.
const CREDIT: Credit = Credit { binds: 64 };
const TICK: Duration = Duration::from_millis(1);

impl CoreBench {
    pub fn new(
        measured: &Measured,
        configuration: &EffectiveConfiguration,
        registry: &Registry,
        seed: u64,
    ) -> Result<Self, ProfileError> {
        let mut scheduler = Scheduler::new(configuration, registry, seed)?;
        let profile = configuration.profiles.first().map(|p| p.scheduler_name.clone());
        let profile = profile.unwrap_or_default();
        let all = measured.placed + measured.pods;
        let nodes = shapes::nodes(measured.nodes, all);
        let now = Instant::default();
        for node in &nodes {
            scheduler.observe(now, Event::upsert(node.clone()));
        }
        for number in 0..measured.placed {
            let mut pod = shapes::pod(measured.shape, number);
            pod.spec.node_name = home(measured.shape, number, &nodes);
            scheduler.observe(now, upsert(&pod));
        }
        scheduler.observe(now, Event::Synced);
        let pods = (measured.placed..all).map(|number| {
            let mut pod = shapes::pod(measured.shape, number);
            pod.spec.scheduler_name = profile.clone();
            pod
        });
        Ok(Self { scheduler, pods: pods.collect(), placed: measured.placed, now })
    }

    /// Places the pods and measures the time, from seeing each pod to seeing it on its node.
    pub fn run(mut self) -> Measurement {
        let labels: BTreeSet<Labels> =
            self.pods.iter().map(|pod| pod.metadata.labels.clone()).collect();
        let started = Clock::now();
        for pod in &self.pods {
            self.scheduler.observe(self.now, upsert(pod));
        }
        let bound = self.drain();
        Measurement {
            bound,
            took: started.elapsed(),
            distinct_label_sets: labels.len(),
            decisions_hash: self.scheduler.decisions_hash(),
        }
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
        let Op::Bind { pod: key, node, .. } = effect.op else {
            return false;
        };
        let number = key.name.strip_prefix("pod-").and_then(|n| n.parse::<usize>().ok());
        let measured = number.and_then(|number| number.checked_sub(self.placed));
        let Some(pod) = measured.and_then(|at| self.pods.get_mut(at)) else {
            return false;
        };
        pod.spec.node_name = node;
        let event = upsert(pod);
        self.scheduler.observe(self.now, event);
        true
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

fn upsert(pod: &api::Pod) -> Event {
    Event::upsert(pod.clone())
}
