//! Random changes of a cluster, from a seed.

mod budgets;
mod nodes;
mod pods;
mod volumes;

use jiff::Timestamp;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::request::{PODS, Request, name_of};

pub use pods::{CLASSES, LAST, NAMESPACES};
pub use volumes::{AT_ONCE, LATE, LOCAL};

/// Times 101 the default weights of all plugins but one. TaintToleration, which gives each node
/// another score, only decides between nodes that are equal otherwise. So there is one best node.
/// No node has an image: kube-scheduler does not always know how many nodes have it.
pub const WEIGHTS: [(&str, i64); 7] = [
    ("TaintToleration", 1),
    ("NodeAffinity", 202),
    ("NodeResourcesFit", 101),
    ("VolumeBinding", 101),
    ("PodTopologySpread", 202),
    ("InterPodAffinity", 202),
    ("NodeResourcesBalancedAllocation", 101),
];

/// Any time in the past, in seconds.
const FIRST_START: i64 = 1_767_225_600;

const POOL: &str = "pool";
/// The label that selectors of pods use.
pub const APP: &str = "app";

/// A change of the cluster.
#[derive(Clone, Debug)]
pub struct Step {
    /// What happens, for the report.
    pub what: String,
    pub requests: Vec<Request>,
}

/// The objects before a step.
#[derive(Debug, Default)]
pub struct World {
    pub pods: Vec<Value>,
    pub nodes: Vec<Value>,
    pub budgets: Vec<Value>,
}

/// Random steps.
pub struct Stream {
    /// What the names of all pods begin with.
    prefix: String,
    random: ChaCha8Rng,
    pods: usize,
    nodes: usize,
    starts: i64,
    volumes: usize,
    /// Claims that pods wait for.
    later: Vec<Request>,
    /// The second part of the last step.
    next: Option<Step>,
    /// The pod that was resized in the last step.
    resized: Option<String>,
}

impl Stream {
    pub fn new(seed: u64, prefix: &str) -> Self {
        Self {
            prefix: prefix.to_owned(),
            random: ChaCha8Rng::seed_from_u64(seed),
            pods: 0,
            nodes: 0,
            starts: 0,
            volumes: 0,
            later: Vec::new(),
            next: None,
            resized: None,
        }
    }

    /// The nodes with which a cluster begins.
    pub fn first(&mut self) -> Step {
        let count = self.random.random_range(3..=7);
        let requests = (0..count).map(|_| self.new_node()).collect();
        Step { what: format!("{count} nodes"), requests }
    }

    /// What kubelets write when pods start. Preemption prefers the pod that started last, so all
    /// times are different.
    pub fn starts(&mut self, world: &World) -> Vec<Request> {
        let started = |pod: &&Value| {
            pod["spec"]["nodeName"].is_string() && pod["status"]["startTime"].is_null()
        };
        let start = |pod| {
            self.starts += 1;
            let time = Timestamp::from_second(FIRST_START + self.starts).unwrap().to_string();
            Request::patch(PODS, pod, json!({"status": {"startTime": time}})).to("status")
        };
        world.pods.iter().filter(started).map(start).collect()
    }

    /// The next change.
    pub fn next(&mut self, world: &World) -> Step {
        if let Some(next) = self.next.take() {
            return next;
        }
        let resized = self.resized.take();
        if let Some(step) = resized.and_then(|name| self.kubelet_resizes(world, &name)) {
            return step;
        }
        let is_leaving = |pod: &&Value| !pod["metadata"]["deletionTimestamp"].is_null();
        let leaving: Vec<Value> = world.pods.iter().filter(is_leaving).cloned().collect();
        if let Some(pod) = self.one_of(&leaving).filter(|_| self.chance(60)) {
            let end = Request::patch(PODS, pod, json!({"metadata": {"finalizers": null}}));
            return one(&format!("{} has ended", name_of(pod)), end);
        }
        loop {
            let step = match self.random.random_range(0..100) {
                0..46 => Some(self.create_pod()),
                46..50 => Some(self.create_volume(world)),
                50..57 => self.delete_pod(world),
                57..73 => self.change_node(world),
                73..78 => self.add_node(world),
                78..81 => self.delete_node(world),
                81..90 => self.change_pod(world),
                90..95 => self.resize_pod(world),
                _ => Some(self.change_budgets(world)),
            };
            if let Some(step) = step {
                return step;
            }
        }
    }

    fn one_of<'a>(&mut self, objects: &'a [Value]) -> Option<&'a Value> {
        match objects.len() {
            0 => None,
            count => Some(&objects[self.random.random_range(0..count)]),
        }
    }

    fn pick<T: Copy>(&mut self, from: &[T]) -> T {
        from[self.random.random_range(0..from.len())]
    }

    fn chance(&mut self, percent: u32) -> bool {
        self.random.random_range(0..100) < percent
    }
}

fn one(what: &str, request: Request) -> Step {
    Step { what: what.to_owned(), requests: vec![request] }
}
