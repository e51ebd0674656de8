//! A function for each parser. It accepts any bytes, and panics if the parser breaks a promise. The
//! fuzz targets and `tests/it/corpora.rs` call these functions.

use std::io::Cursor;
use std::path::Path;
use std::sync::OnceLock;
#[cfg(feature = "kubernetes")]
use std::time::Duration;

use quorate::internal::analysis::conformance;
use quorate::internal::api::{self, Format, Kind, Object, ObjectChange};
use quorate::internal::config::{self, EffectiveConfiguration};
use quorate::internal::framework::{Framework, Registry};
use quorate::internal::groups::Catalogue;
use quorate::internal::model::{Instant, LabelSelector, Labels, NodeSelector, Quantity};
use quorate::internal::offline::expand::missing_pods;
use quorate::internal::offline::openb;
use quorate::internal::plugins::registry;
use quorate::internal::scheduler::recording::{self, Reader};
use quorate::internal::scheduler::{Credit, Effect, Event, Outcome, Reply, Scheduler};
use quorate::internal::sim::experiment::Experiment;
use quorate::internal::snapshot::{NodeInfo, PodInfo, Snapshot};
use quorate::internal::watch::{StreamEvent, Watch, WatchStep};
use quorate::plugin::fixture::{self, Scored};
use serde::Deserialize;
use serde_json::{Value, json};

/// A name, and the function for it.
pub type Entry = (&'static str, fn(&[u8]));

/// All functions, by the names of their corpora.
pub const ENTRIES: &[Entry] = &[
    ("quantity", quantity),
    ("label_selector", label_selector),
    ("node_selector", node_selector),
    ("pod", pod),
    ("node", node),
    ("cluster", cluster),
    ("answers", answers),
    ("config", config),
    ("rules", rules),
    ("experiment", experiment),
    ("trace", trace),
    ("recording", recording),
    ("events", events),
    ("decisions", decisions),
    #[cfg(feature = "kubernetes")]
    ("lease", lease),
];

/// How often the scheduler runs after the last event. A pod that fits is bound after a few runs.
const TURNS: u64 = 8;
/// The maximum size of an experiment.
const NODES_MADE_MAX: u32 = 100;
/// The maximum number of pods of all workloads.
const PODS_MADE_MAX: i64 = 100;

/// A quantity keeps its value when it is printed and parsed again.
pub fn quantity(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(quantity) = Quantity::parse(text) else { return };
    let written = serde_json::to_string(&quantity).unwrap();
    let again: Quantity = serde_json::from_str(&written).unwrap();
    assert_eq!(again, quantity, "{text} was written as {written}");
    assert!(quantity.sub(&quantity).is_zero());
    assert_eq!(quantity.add(&Quantity::default()), quantity);
    assert!(i64::from(quantity.sign()) == quantity.nano_value().signum());
    assert!(quantity.value() <= quantity.milli_value() || quantity.sign() < 0);
    _ = quantity.canonical();
}

/// A selector keeps its meaning when it is written and read again.
pub fn label_selector(data: &[u8]) {
    let Ok(selector) = serde_json::from_slice::<LabelSelector>(data) else { return };
    let written = serde_json::to_string(&selector).unwrap();
    assert_eq!(serde_json::from_str::<LabelSelector>(&written).unwrap(), selector);
    let Ok(compiled) = selector.compile() else { return };
    let wanted: Labels = compiled.equalities().map(|(k, v)| (k.clone(), v.clone())).collect();
    for labels in [Labels::default(), wanted] {
        let each = compiled.requirements().iter().all(|one| one.matches(&labels));
        assert_eq!(compiled.matches(&labels), each);
    }
    assert_eq!(compiled.and(compiled.requirements().to_vec()), compiled);
    _ = compiled.to_string();
}

pub fn node_selector(data: &[u8]) {
    let Ok(selector) = serde_json::from_slice::<NodeSelector>(data) else { return };
    let written = serde_json::to_string(&selector).unwrap();
    assert_eq!(serde_json::from_str::<NodeSelector>(&written).unwrap(), selector);
    let labels: Labels = [("zone", "a"), ("size", "7")].into_iter().collect();
    let matched = selector.compile().matches("n0", &labels);
    // If the only possible nodes are known, no other node matches.
    if selector.node_names().is_some_and(|names| !names.contains("n0")) {
        assert!(!matched.unwrap_or(false));
    }
    _ = selector.compile_strict();
}

/// Pods from text are scheduled.
pub fn pod(data: &[u8]) {
    for pod in objects(data).pods {
        decide(pod);
    }
    if let Ok(pod) = serde_json::from_slice(data) {
        decide(pod);
    }
}

/// Nodes from text are used for scheduling.
pub fn node(data: &[u8]) {
    let mut nodes = objects(data).nodes;
    nodes.extend(serde_json::from_slice::<api::Node>(data).ok());
    for node in nodes {
        let written = serde_json::to_string(&node).unwrap();
        let again: api::Node = serde_json::from_str(&written).unwrap();
        assert_eq!(NodeInfo::new(&again), NodeInfo::new(&node));
        let mut scheduler = scheduler();
        scheduler.observe(Instant(0), Event::upsert(node));
        scheduler.observe(Instant(0), Event::upsert(plain_pod()));
        turn(&mut scheduler);
    }
}

/// Workloads create their pods, which are scheduled with all volumes, claims and drivers.
pub fn cluster(data: &[u8]) {
    let mut objects = objects(data);
    let replicas = objects.stateful_sets.iter().map(|set| set.spec.replicas);
    let replicas = replicas.chain(objects.replica_sets.iter().map(|set| set.spec.replicas));
    let replicas = replicas.chain(objects.deployments.iter().map(|set| set.spec.replicas));
    let replicas = replicas.chain(objects.jobs.iter().map(|job| job.spec.parallelism));
    let replicas = replicas.map(|replicas| i64::from(replicas.unwrap_or(1)));
    let many = replicas.map(i64::saturating_abs).sum::<i64>() > PODS_MADE_MAX;
    let mut scheduler = scheduler();
    if !many {
        match missing_pods(&mut objects) {
            Ok(pods) => objects.pods.extend(pods),
            Err(error) => assert_is_line(&error.to_string()),
        }
    }
    for pod in &mut objects.pods {
        pod.spec.scheduler_name = "quorate".into();
        pod.metadata.uid = pod.key().to_string().into();
    }
    for change in objects.changes() {
        scheduler.observe(Instant(0), Event::Object(change));
    }
    turn(&mut scheduler);
}

/// The first line names a question of `--ask`. Each line `# pod NAME` starts the answer of a pod.
pub fn answers(data: &[u8]) {
    let text = String::from_utf8_lossy(data);
    let mut parts = text.split("\n# pod ");
    let question = parts.next().unwrap_or_default();
    let said: Vec<(&str, &str)> = parts.filter_map(|part| part.split_once('\n')).collect();
    let answers = said.iter().map(|(pod, output)| {
        json!({"namespace": "shop", "database": "db", "pod": pod, "question": question,
            "time": "2026-01-01T00:00:00Z", "output": output})
    });
    let info = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "DumpInfo",
        "answers": Vec::from_iter(answers)});
    let pods = said.iter().map(|(pod, _)| {
        json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"namespace": "shop", "name": pod, "ownerReferences": [
                {"kind": "StatefulSet", "name": "db", "uid": "db", "controller": true}]},
            "spec": {"containers": [{"name": "db", "image": "redis"}]}})
    });
    let dump = Value::from_iter(pods.chain([info])).to_string();
    let snapshot = Snapshot::from_objects(&objects(dump.as_bytes()), Some(Catalogue::default()));
    for (key, _) in snapshot.groups().iter() {
        assert_eq!(&*key.namespace, "shop");
    }
}

pub fn config(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let (_, registry) = defaults();
    let configuration = match config::load(text, &registry.catalog()) {
        Ok(configuration) => configuration,
        Err(error) => return assert_is_line(&error.to_string()),
    };
    for profile in &configuration.profiles {
        if let Err(error) = Framework::new(profile, registry) {
            assert_is_line(&error.to_string());
        }
    }
}

/// The arguments of `Rules` are refused in one line, or else they run without a panic.
pub fn rules(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let Ok(args) = serde_saphyr::from_str::<Value>(text) else { return };
    let (_, registry) = defaults();
    let rules = registry.iter().find(|plugin| plugin.name == "Rules").unwrap();
    let built = match (rules.build)(&args) {
        Ok(built) => built,
        Err(error) => return assert_is_line(&error.to_string()),
    };

    let member = |name: &str| fixture::pod(name).member_of("db").requests(&[("cpu", "1")]);
    let nodes = [fixture::node("a").labels(&[("disk", "100")]), fixture::node("b")];
    let pods = [member("db-0").primary().on("a"), member("db-1").on("a")];
    let cluster = fixture::cluster(nodes, pods);
    fixture::filter(&*built.set.unwrap(), member("db-2"), &cluster);
    for (_, _, score) in built.scores {
        if let Scored::Scores { normalized, .. } = fixture::score(&*score, member("db-2"), &cluster)
        {
            assert!(normalized.iter().all(|score| (0..=100).contains(score)), "{normalized:?}");
        }
    }
}

pub fn experiment(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    match Experiment::parse(text, Path::new("experiment.yaml")) {
        Ok(experiment) => {
            if experiment.nodes.iter().map(|group| group.count).sum::<u32>() <= NODES_MADE_MAX {
                experiment.nodes().iter().for_each(|node| _ = NodeInfo::new(node));
            }
            assert!(experiment.runs().iter().all(|run| (1..=100).contains(&run.nodes_percent)));
        }
        Err(error) => assert_is_line(&error.to_string()),
    }
}

pub fn trace(data: &[u8]) {
    match openb::nodes(data) {
        Ok(nodes) => nodes.iter().for_each(|node| _ = NodeInfo::new(node)),
        Err(error) => assert_is_line(&error.to_string()),
    }
    match openb::pods(data) {
        Ok(pods) => pods.iter().for_each(|pod| _ = PodInfo::new(pod)),
        Err(error) => assert_is_line(&error.to_string()),
    }
}

/// A recording is replayed, or there is an error.
pub fn recording(data: &[u8]) {
    let (_, registry) = defaults();
    let Ok((header, reader)) = Reader::open(Cursor::new(data)) else { return };
    let Ok(configuration) = header.configuration(registry) else { return };
    let Ok(mut scheduler) = header.scheduler(&configuration, registry) else { return };
    if let Err(error) = recording::replay(reader, &mut scheduler) {
        assert_is_line(&error.to_string());
    }
}

/// Events of watches and answers of the API server, in any order.
pub fn events(data: &[u8]) {
    let mut scheduler = scheduler();
    let mut pods = opened(Kind::Pod);
    let mut nodes = opened(Kind::Node);
    let mut effects = Vec::new();
    for (number, line) in data.split(|byte| *byte == b'\n').enumerate() {
        let now = Instant(number as u64 * 1_000_000);
        let first = line.first().copied().unwrap_or_default();
        match first {
            b'N' => show(Kind::Node, &mut nodes, now, &line[1..]),
            b'R' => {
                // The answer to the oldest effect without one.
                let answered: Option<Effect> = (!effects.is_empty()).then(|| effects.remove(0));
                if let Some(effect) = answered {
                    let outcome = outcome(line.get(1).copied().unwrap_or_default());
                    let reply = Reply::new(effect.id, outcome);
                    scheduler.observe(now, Event::Reply(reply));
                }
            }
            _ => show(Kind::Pod, &mut pods, now, line),
        }
        for change in nodes.take_changes() {
            scheduler.observe(now, Event::Object(change));
        }
        for change in pods.take_changes() {
            scheduler.observe(now, Event::Object(change));
        }
        scheduler.advance(now, Credit { binds: 4 }, &mut effects);
    }
    turn(&mut scheduler);
}

/// Recorded decisions of kube-scheduler are compared, or there is an error. The first line is their
/// topic.
pub fn decisions(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else { return };
    let (configuration, registry) = defaults();
    let framework = Framework::new(&configuration.profiles[0], registry).unwrap();
    let mut report = conformance::ConformanceReport::default();
    let mut lines = text.lines();
    let topic = lines.next().unwrap_or_default();
    for (number, line) in lines.enumerate() {
        // An error may quote control characters. The program escapes them when it prints it.
        _ = conformance::compare(&framework, topic, number, line, &mut report);
    }
    serde_json::to_string(&report).unwrap();
}

/// Answers about a lease, one per line, with a byte for the code. The election always continues,
/// and nothing may be written after the end of its term.
#[cfg(feature = "kubernetes")]
pub fn lease(data: &[u8]) {
    use quorate::internal::lease::{Election, ElectionSettings, ElectionStep};
    let settings = ElectionSettings {
        identity: "one".into(),
        lease_duration: Duration::from_secs(15),
        renew_deadline: Duration::from_secs(10),
        retry_period: Duration::from_secs(2),
    };
    let mut election = Election::new(settings);
    let mut now = Instant(0);
    for line in data.split(|byte| *byte == b'\n') {
        match election.next(now, 7) {
            ElectionStep::Send(call) => {
                let code = match line.first() {
                    Some(b'4') => 404,
                    Some(b'9') => 409,
                    Some(b'5') => 500,
                    _ => 200,
                };
                let answer =
                    quorate::internal::kubernetes::lease_answer(code, line.get(1..).unwrap_or(&[]));
                election.answered(now, call.number, answer, 7);
            }
            ElectionStep::Wait(until) => now = until.max(now.plus(Duration::from_secs(1))),
            ElectionStep::Lost | ElectionStep::Ended { .. } => {
                assert!(election.term().is_none(), "a term after the end");
                return;
            }
        }
    }
}

/// An event of a watch.
#[derive(Deserialize)]
struct Line {
    r#type: String,
    object: Value,
}

fn opened(kind: Kind) -> Watch {
    let mut watch = Watch::new(Some(kind));
    assert!(matches!(watch.next(Instant(0), 0), WatchStep::Send(_)));
    watch
}

fn show(kind: Kind, watch: &mut Watch, now: Instant, line: &[u8]) {
    let event = match serde_json::from_slice::<Line>(line) {
        Ok(Line { r#type, object }) if r#type == "BOOKMARK" => {
            let version = object["metadata"]["resourceVersion"].as_str().unwrap_or("0");
            Ok(StreamEvent::Bookmark { resource_version: version.into(), ends_list: true })
        }
        Ok(Line { r#type, object }) => {
            let object = ObjectChange::from_json(Some(kind), &object.to_string());
            object.map(|object| match (&*r#type, object.meta()) {
                ("DELETED", Some(meta)) => StreamEvent::Deleted(Box::new(meta.clone())),
                _ => StreamEvent::Upsert(object),
            })
        }
        Err(error) => Err(error),
    };
    match event {
        Ok(event) => watch.event(now, event, 0),
        Err(_) => watch.unreadable(now),
    }
}

fn outcome(byte: u8) -> Outcome {
    let refused = |code| Outcome::Refused { code, retry_after: None };
    match byte % 7 {
        0 => Outcome::Applied(None),
        1 => Outcome::Applied(Some("7".into())),
        2 => refused(409),
        3 => refused(404),
        4 => refused(429),
        5 => Outcome::NotSent,
        _ => Outcome::Unknown,
    }
}

fn objects(data: &[u8]) -> api::Objects {
    let Ok(text) = std::str::from_utf8(data) else { return api::Objects::default() };
    match api::decode(text, Format::guess(text)) {
        Ok(objects) => objects,
        Err(error) => {
            assert_is_line(&error.to_string());
            api::Objects::default()
        }
    }
}

/// Schedules a pod. Encoding and decoding must not change it.
fn decide(pod: api::Pod) {
    let written = serde_json::to_string(&pod).unwrap();
    let again: api::Pod = serde_json::from_str(&written).unwrap();
    assert_eq!(PodInfo::new(&again), PodInfo::new(&pod));
    let mut scheduler = scheduler();
    scheduler.observe(Instant(0), Event::upsert(pod));
    turn(&mut scheduler);
}

/// Runs the scheduler until there is nothing more to do.
fn turn(scheduler: &mut Scheduler) {
    scheduler.observe(Instant(0), Event::Synced);
    let mut effects = Vec::new();
    for now in 0..TURNS {
        effects.clear();
        scheduler.advance(Instant(now), Credit { binds: 4 }, &mut effects);
        let replies = effects.iter().map(|effect| effect.id);
        for id in replies {
            let reply = Reply::new(id, Outcome::Applied(None));
            scheduler.observe(Instant(now), Event::Reply(reply));
        }
    }
}

/// A scheduler with a small cluster.
fn scheduler() -> Scheduler {
    static CLUSTER: OnceLock<api::Objects> = OnceLock::new();
    let cluster =
        CLUSTER.get_or_init(|| api::decode(include_str!("cluster.yaml"), Format::Yaml).unwrap());
    let (configuration, registry) = defaults();
    let mut scheduler = Scheduler::new(configuration, registry, 0).unwrap();
    for node in &cluster.nodes {
        scheduler.observe(Instant(0), Event::upsert(node.clone()));
    }
    for pod in &cluster.pods {
        scheduler.observe(Instant(0), Event::upsert(pod.clone()));
    }
    scheduler.observe(Instant(0), Event::Synced);
    scheduler
}

fn plain_pod() -> api::Pod {
    let mut pod = api::Pod::default();
    pod.metadata.name = "plain".into();
    pod.metadata.uid = "plain".into();
    pod.spec.scheduler_name = "quorate".into();
    pod
}

fn defaults() -> &'static (EffectiveConfiguration, Registry) {
    static DEFAULTS: OnceLock<(EffectiveConfiguration, Registry)> = OnceLock::new();
    DEFAULTS.get_or_init(|| {
        let registry = registry();
        let configuration = config::resolve(&Default::default(), &registry.catalog()).unwrap();
        (configuration, registry)
    })
}

/// An error is one line without control characters.
fn assert_is_line(error: &str) {
    assert!(!error.is_empty() && !error.chars().any(char::is_control), "{error:?}");
}
