//! The second door: what a watch shows, line by line, to a scheduler of 1,000 nodes.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::OnceLock;
use std::time::{Duration, Instant as Clock};

use quorate::internal::api::{self, Change, Kind, Object, ObjectChange};
use quorate::internal::config::{self, EffectiveConfiguration};
use quorate::internal::framework::Registry;
use quorate::internal::model::{Instant, PodKey};
use quorate::internal::plugins::registry;
use quorate::internal::scheduler::{Event, Scheduler};
use quorate::internal::sim::world::{MessageDelays, SimulatedCluster};
use quorate::internal::watch::{StreamEvent, Watch, WatchStep};
use serde::Deserialize;
use serde_json::Value;
use serde_json::value::RawValue;

use super::case::{Case, Expected, Input, cluster, node, pod};
use super::{check_reason, text_of_panic};

const NODES: usize = 1000;
const PODS_PER_NODE: usize = 2;
/// What one pod may cost: reading it, deciding on it as often as it is tried, and forgetting it.
/// The unit is the CPU time for reading the whole usual cluster, in the same build.
const COST_MAX: f64 = 5.0;

/// A line of a watch.
#[derive(Deserialize)]
struct Line<'a> {
    r#type: String,
    #[serde(borrow)]
    object: &'a RawValue,
}

/// One kind's watch, as the daemon drives it.
struct Feed {
    kind: Kind,
    watch: Watch,
}

/// A cluster as the API server shows it.
struct Shown {
    world: SimulatedCluster,
    pods: Vec<api::Pod>,
}

impl Feed {
    fn new(kind: Kind) -> Self {
        let mut watch = Watch::new(Some(kind));
        assert!(matches!(watch.next(Instant(0), 0), WatchStep::Send(_)));
        Self { kind, watch }
    }

    fn line(&mut self, line: &[u8]) {
        match self.read(line) {
            Ok(event) => self.watch.event(Instant(0), event, 0),
            Err(_) => self.watch.unreadable(Instant(0)),
        }
    }

    fn read(&self, line: &[u8]) -> serde_json::Result<StreamEvent> {
        let Line { r#type, object } = serde_json::from_slice(line)?;
        let object = ObjectChange::from_json(Some(self.kind), object.get())?;
        Ok(match (&*r#type, object.meta()) {
            ("DELETED", Some(meta)) => StreamEvent::Deleted(Box::new(meta.clone())),
            _ => StreamEvent::Upsert(object),
        })
    }

    fn end_list(&mut self) -> Vec<ObjectChange> {
        let end = StreamEvent::Bookmark { resource_version: "1".into(), ends_list: true };
        self.watch.event(Instant(0), end, 0);
        assert!(self.watch.is_synced());
        self.watch.take_changes()
    }
}

/// Shows a case to a scheduler and tells what is wrong, if anything is.
pub fn check(case: &Case) -> Result<(), String> {
    let input = case.input();
    let (configuration, registry) = defaults();
    check_with(case, &input, configuration, registry)
}

pub fn check_with(
    case: &Case,
    input: &Input,
    configuration: &EffectiveConfiguration,
    registry: &Registry,
) -> Result<(), String> {
    let scheduler = Scheduler::new(configuration, registry, 0).unwrap();
    let run = catch_unwind(AssertUnwindSafe(|| {
        let mut world = SimulatedCluster::new(scheduler, MessageDelays::default(), 0);
        list_cluster(&mut world, case);
        list_vanishing(&mut world, input.vanishing);
        let lines = lines(input);
        let start = cpu();
        let mut shown = show(world, &lines);
        shown.run(case);
        (shown.world, cpu() - start)
    }));
    let (world, taken) = run.map_err(|p| format!("panicked: {}", text_of_panic(&*p)))?;
    check_world(case, input, &world)?;
    let cost = taken.div_duration_f64(unit_of_cost());
    println!("{cost:.2} units ({taken:.0?}): {}", case.name);
    match cost > COST_MAX {
        true => Err(format!("took {cost:.1} times as long as reading the cluster")),
        false => Ok(()),
    }
}

fn unit_of_cost() -> Duration {
    const ROUNDS: u32 = 5;
    static UNIT: OnceLock<Duration> = OnceLock::new();
    *UNIT.get_or_init(|| {
        let (configuration, registry) = defaults();
        let start = cpu();
        for _ in 0..ROUNDS {
            let mut scheduler = Scheduler::new(configuration, registry, 0).unwrap();
            let (nodes, pods) = usual_cluster();
            nodes.into_iter().for_each(|node| scheduler.observe(Instant(0), Event::upsert(node)));
            pods.into_iter().for_each(|pod| scheduler.observe(Instant(0), Event::upsert(pod)));
        }
        (cpu() - start) / ROUNDS
    })
}

fn usual_cluster() -> (Vec<api::Node>, Vec<api::Pod>) {
    let mut objects = cluster(None, NODES);
    for number in 0..NODES * PODS_PER_NODE {
        let mut filler = pod(&format!("f{number}"), &format!("a{}", number / 3), "50m");
        filler["spec"]["nodeName"] = format!("n{}", number % NODES).into();
        objects.push(filler);
    }
    read_cluster(objects)
}

/// The usual cluster with its pods, without what is measured.
fn list_cluster(world: &mut SimulatedCluster, case: &Case) {
    static USUAL: OnceLock<(Vec<api::Node>, Vec<api::Pod>)> = OnceLock::new();
    let (nodes, pods) = match &case.cluster {
        None => USUAL.get_or_init(usual_cluster).clone(),
        other => read_cluster(cluster(other.as_deref(), NODES)),
    };
    nodes.into_iter().for_each(|node| world.list(Event::upsert(node)));
    pods.into_iter().for_each(|pod| world.list_pod(pod));
}

/// The nodes, and the pods that are on them.
fn read_cluster(objects: Vec<Value>) -> (Vec<api::Node>, Vec<api::Pod>) {
    let mut nodes = Vec::new();
    let mut pods = Vec::new();
    for object in objects {
        if object["kind"] == "Node" {
            nodes.push(serde_json::from_value(object).unwrap());
        } else if object["spec"]["nodeName"].is_string() {
            pods.push(serde_json::from_value(object).unwrap());
        }
    }
    (nodes, pods)
}

fn list_vanishing(world: &mut SimulatedCluster, count: usize) {
    let nodes: Vec<api::Node> = (0..count)
        .map(|number| serde_json::from_value(node(&format!("v{number}"))).unwrap())
        .collect();
    nodes.iter().for_each(|node| world.list(Event::upsert(node.clone())));
    for node in nodes {
        let key = node.key();
        let uid = node.metadata.uid;
        world.list(Event::Object(ObjectChange::Node(Change::Delete { key, uid })));
    }
}

/// The lines of the watches, by kind.
fn lines(input: &Input) -> Vec<(String, Vec<u8>)> {
    let line = |object: &[u8]| [b"{\"type\":\"ADDED\",\"object\":", object, b"}"].concat();
    let neighbours = ["before", "after"].map(|name| pod(name, "neighbour", "100m"));
    let text = |object: &Value| object.to_string().into_bytes();
    let mut lines = vec![("Pod".to_owned(), line(&text(&neighbours[0])))];
    match &input.text {
        Some(text) => lines.push(("Pod".to_owned(), line(text))),
        None => lines.push(("Pod".to_owned(), line(&text(&input.pod)))),
    }
    for object in &input.objects {
        let kind = object["kind"].as_str().unwrap_or_default().to_owned();
        lines.push((kind, line(&text(object))));
    }
    lines.push(("Pod".to_owned(), line(&text(&neighbours[1]))));
    lines
}

fn show(mut world: SimulatedCluster, lines: &[(String, Vec<u8>)]) -> Shown {
    let read = |kind: Kind| {
        let mut feed = Feed::new(kind);
        let of_kind = lines.iter().filter(|(name, _)| name == kind.name());
        of_kind.for_each(|(_, line)| feed.line(line));
        feed.end_list().into_iter()
    };
    for kind in Kind::WATCHED.iter().filter(|kind| **kind != Kind::Pod) {
        read(*kind).for_each(|change| world.list(Event::Object(change)));
    }
    let pods = read(Kind::Pod).filter_map(|change| match change {
        ObjectChange::Pod(Change::Upsert(pod)) => Some(*pod),
        _ => None,
    });
    Shown { world, pods: pods.collect() }
}

impl Shown {
    fn run(&mut self, case: &Case) {
        for (number, pod) in self.pods.drain(..).enumerate() {
            // An API server would not show a second pod with the same name.
            if pod.metadata.name.is_empty() || case.name == "a pod with the uid of another" {
                continue;
            }
            self.world.create_at(Instant(number as u64), pod);
        }
        self.world.run(|_| {});
    }
}

fn check_world(case: &Case, input: &Input, world: &SimulatedCluster) -> Result<(), String> {
    if case.name == "a pod with the uid of another" {
        return Ok(());
    }
    for name in ["before", "after"] {
        let pod = world.api.pod(&PodKey::new("db", name));
        let placed = pod.is_some_and(|pod| !pod.spec.node_name.is_empty());
        if placed != case.neighbours_fit() {
            return Err(format!("{name} is placed: {placed}"));
        }
    }
    let name = input.odd_name();
    let odd = world.api.pods().find(|pod| *pod.metadata.name == *name);
    let node = odd.map(|pod| &*pod.spec.node_name);
    match (case.watched(), odd, node) {
        (Expected::Refused { .. } | Expected::Ignored, ..) => Ok(()),
        (Expected::Waits, Some(_), Some("")) => Ok(()),
        (Expected::Schedules, Some(_), Some(node)) if !node.is_empty() => Ok(()),
        (Expected::Unschedulable(part), Some(pod), Some("")) => {
            let refusals = world.scheduler.refusals(&pod.metadata.uid);
            check_reason(refusals.iter().map(|refusal| &*refusal.reason), part)
        }
        (expected, odd, _) => {
            let refusals = odd.map(|pod| world.scheduler.refusals(&pod.metadata.uid));
            Err(format!("expected {expected:?}, found {node:?} {:.600}", format!("{refusals:?}")))
        }
    }
}

fn defaults() -> (&'static EffectiveConfiguration, &'static Registry) {
    static DEFAULTS: OnceLock<(EffectiveConfiguration, Registry)> = OnceLock::new();
    let (configuration, registry) = DEFAULTS.get_or_init(|| {
        let registry = registry();
        let configuration = config::resolve(&Default::default(), &registry.catalog()).unwrap();
        (configuration, registry)
    });
    (configuration, registry)
}

/// The CPU time of this thread, or the wall time if the system does not report it.
fn cpu() -> Duration {
    static START: OnceLock<Clock> = OnceLock::new();
    let told = std::fs::read_to_string("/proc/thread-self/schedstat").ok();
    let nanos = told.and_then(|text| text.split(' ').next()?.parse().ok());
    nanos.map_or_else(|| START.get_or_init(Clock::now).elapsed(), Duration::from_nanos)
}
