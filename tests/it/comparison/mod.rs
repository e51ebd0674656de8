//! Compares Quorate with the real kube-scheduler. Both get the same random changes, each on its own
//! copy of the cluster. After each change, the pods, their conditions and events, and the pods that
//! were tried again must be the same.

mod observed;
mod request;
mod side;
mod stream;

use std::collections::BTreeMap;
use std::fmt;
use std::thread;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde_json::json;

use crate::control_plane::wait_for;
use crate::storage::{BY_HAND, STAND_IN, ZONE, create_class, create_class_that};
use observed::{
    Difference, Facts, differences, is_for_volumes, is_other_text, is_second_report,
    leaves_nominated_node, may_fit_now,
};
use request::{BUDGETS, CLAIMS, EVENTS, NODES, PODS, PRIORITY_CLASSES, Request, VOLUMES};
use side::{Scheduler, Side};
use stream::{AT_ONCE, CLASSES, LAST, LATE, LOCAL, NAMESPACES, Step, Stream, World};

/// How long to compare. A slow machine goes on until it has compared `CHANGES_MIN` changes.
const SECONDS: u64 = 45;
const SECONDS_VARIABLE: &str = "QUORATE_COMPARISON_SECONDS";
const CHANGES_MIN: usize = 80;
/// A late watch causes a difference that does not repeat. Two are allowed, and one more for each so
/// many changes. More of them show a race in Quorate.
const CHANGES_PER_UNREPEATED: usize = 200;
/// The seed of the first cluster, to repeat a difference.
const SEED_VARIABLE: &str = "QUORATE_COMPARISON_SEED";
/// The number of changes of a cluster.
const STEPS: usize = 40;
/// How many times longer than kube-scheduler Quorate may take to try a pod after a change. Both
/// times include the request, which takes some milliseconds.
const REACTION_RATIO_MAX: u32 = 20;
/// How long to wait before each change if a seed is repeated. No pod backs off for longer.
const PAUSE: Duration = Duration::from_millis(2100);
/// How long to repeat a seed.
const SEED_MAX: Duration = Duration::from_secs(120);
/// How long the two copies may differ after a change, on a busy machine.
const SETTLE_MAX: Duration = Duration::from_secs(10);
/// How long a scheduler may take until it tries a pod.
const TRIED_MAX: Duration = Duration::from_secs(60);

/// The two copies.
struct Pair {
    kube_scheduler: Side,
    quorate: Side,
    /// The facts of kube-scheduler after the last change.
    before: Facts,
    /// What is different in this cluster because only Quorate tried a pod again.
    tried_again: Vec<Difference>,
    report: Report,
}

#[derive(Debug, Default)]
struct Report {
    clusters: usize,
    /// The changes after which the copies were equal, without those of repeated seeds.
    changes: usize,
    /// How many pods were compared after all changes.
    pods: usize,
    differences: Vec<Found>,
    /// How many differences were not there when the seed was repeated.
    once: usize,
    /// The times from a change until the first attempt, for both schedulers.
    reactions: [Vec<Duration>; 2],
}

/// The differences after one change.
#[derive(Debug)]
struct Found {
    seed: u64,
    step: usize,
    what: String,
    differences: Vec<Difference>,
}

impl Report {
    fn is_complete(&self, until: Instant) -> bool {
        Instant::now() > until && self.changes >= CHANGES_MIN
    }

    fn has_failed(&self) -> bool {
        !self.differences.is_empty() || self.once > 2 + self.changes / CHANGES_PER_UNREPEATED
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { clusters, changes, pods, differences, once, .. } = self;
        writeln!(f, "{clusters} clusters, {changes} changes, {pods} pods compared")?;
        let all = differences.iter().flat_map(|found| &found.differences);
        let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
        all.for_each(|difference| *kinds.entry(difference.kind()).or_default() += 1);
        writeln!(f, "differences by kind: {kinds:?}")?;
        writeln!(f, "differences that were not there again: {once}")
    }
}

impl fmt::Display for Found {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "seed {}, change {}: {}", self.seed, self.step, self.what)?;
        self.differences.iter().try_for_each(|difference| writeln!(f, "{difference}"))
    }
}

impl Pair {
    fn start() -> Self {
        let quorate = thread::spawn(|| Side::start(Scheduler::Quorate));
        let kube_scheduler = Side::start(Scheduler::KubeScheduler);
        let quorate = quorate.join().unwrap();
        let pair = Self {
            kube_scheduler,
            quorate,
            before: Facts::new(),
            tried_again: Vec::new(),
            report: Report::default(),
        };
        for (name, value) in CLASSES {
            let class = json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass",
                "metadata": {"name": name}, "value": value});
            pair.send(&Request::create(PRIORITY_CLASSES, class));
        }
        for cluster in [&pair.kube_scheduler.cluster, &pair.quorate.cluster] {
            create_class(cluster, LATE, STAND_IN, &json!({"topology": ZONE}));
            create_class(cluster, LOCAL, BY_HAND, &json!({}));
            create_class_that(cluster, AT_ONCE, "Immediate", STAND_IN, &json!({}));
        }
        pair
    }

    fn send(&self, request: &Request) -> [Timestamp; 2] {
        [self.kube_scheduler.send(request), self.quorate.send(request)]
    }

    /// Compares the stream of a seed until the copies differ. A difference counts if it is there
    /// again when the changes come more slowly. Otherwise, a watch was late, or pods that backed
    /// off were tried in another order.
    fn compare(&mut self, seed: u64, until: Instant) {
        let Some(found) = self.run(seed, STEPS, Duration::ZERO, until) else { return };
        match self.run(seed, found.step + 1, PAUSE, Instant::now() + SEED_MAX) {
            Some(again) => {
                println!("{again}");
                self.report.differences.push(again);
            }
            None => {
                println!("not there again: {found}");
                self.report.once += 1;
            }
        }
    }

    /// Runs the stream of a seed until the copies differ. Waits before each change.
    fn run(&mut self, seed: u64, steps: usize, pause: Duration, until: Instant) -> Option<Found> {
        self.report.clusters += 1;
        let prefix = format!("c{}-", self.report.clusters);
        for side in [&mut self.kube_scheduler, &mut self.quorate] {
            side.begin_cluster(&prefix);
        }
        self.before.clear();
        self.tried_again.clear();
        let mut stream = Stream::new(seed, &prefix);
        let mut change = stream.first();
        let mut found = None;
        for step in 0..steps {
            let differences = self.step(&change, step, pause);
            // The pod may have a node now, so the copies cannot be compared any longer.
            if may_fit_now(&differences, &self.before) {
                break;
            }
            if !differences.is_empty() {
                found = Some(Found { seed, step, what: change.what, differences });
                break;
            }
            self.report.changes += usize::from(pause.is_zero());
            if self.report.is_complete(until) {
                break;
            }
            let world = self.world();
            stream.starts(&world).iter().for_each(|start| _ = self.send(start));
            change = stream.next(&world);
        }
        self.clear();
        found
    }

    /// Applies a change to both copies, and compares them when both schedulers are done.
    fn step(&mut self, step: &Step, number: usize, pause: Duration) -> Vec<Difference> {
        thread::sleep(pause);
        for side in [&mut self.kube_scheduler, &mut self.quorate] {
            side.begin_step();
        }
        let mut sent = [Timestamp::UNIX_EPOCH; 2];
        for request in &step.requests {
            sent = self.send(request);
        }
        let end = format!("end-{number}");
        let last = last_pod(&end);
        self.send(&Request::create(PODS, last.clone()));
        for side in [&mut self.kube_scheduler, &mut self.quorate] {
            wait_for("an attempt", TRIED_MAX, || side.has_tried(&end).then_some(()));
        }
        let found = self.settle();
        self.note_reactions(sent, &end);
        self.send(&Request::delete(PODS, &last));
        found
    }

    /// Waits until both copies are equal and both schedulers have nothing to do.
    fn settle(&mut self) -> Vec<Difference> {
        let start = Instant::now();
        loop {
            let busy = [&self.kube_scheduler, &self.quorate].map(Side::busy);
            let found = self.differences();
            let is_quiet = busy == [Some(0), Some(0)];
            if (found.is_empty() && is_quiet) || start.elapsed() > SETTLE_MAX {
                self.before = self.kube_scheduler.facts();
                return found;
            }
            thread::sleep(Duration::from_millis(20));
        }
    }

    /// All differences that are not allowed.
    fn differences(&mut self) -> Vec<Difference> {
        let facts = self.kube_scheduler.facts();
        let quorate = self.quorate.facts();
        let mut found = differences(&facts, &quorate);
        found.retain(|one| !is_second_report(one, &facts, &quorate));
        // Only Quorate then tries the pods again that may fit on the nominated node.
        if leaves_nominated_node(&self.before, &facts) {
            let texts = found.iter().filter(|one| one.kind() == "event" || is_other_text(one));
            self.tried_again.extend(texts.cloned());
            found.retain(|one| !["queue", "is"].contains(&one.kind()));
        }
        found.retain(|one| !self.tried_again.contains(one));
        if is_for_volumes(&found) { Vec::new() } else { found }
    }

    fn note_reactions(&mut self, sent: [Timestamp; 2], end: &str) {
        let sides = [&self.kube_scheduler, &self.quorate];
        for ((side, sent), reactions) in sides.into_iter().zip(sent).zip(&mut self.report.reactions)
        {
            if let Some(first) = side.attempts.iter().find(|attempt| attempt.pod != end) {
                let after = first.at.duration_since(sent);
                reactions.push(Duration::try_from(after).unwrap_or_default());
            }
        }
    }

    fn world(&mut self) -> World {
        let [pods, nodes, budgets] =
            [PODS, NODES, BUDGETS].map(|kind| self.kube_scheduler.list(kind));
        self.report.pods += pods.len();
        World { pods, nodes, budgets }
    }

    /// Deletes everything for the next seed.
    fn clear(&self) {
        for side in [&self.kube_scheduler, &self.quorate] {
            for kind in [PODS, CLAIMS, VOLUMES, BUDGETS, NODES] {
                for object in side.list(kind) {
                    side.send(&Request::delete(kind, &object));
                    // Nobody else removes the finalizers of pods and volumes.
                    if !object["metadata"]["finalizers"].is_null() {
                        let patch = json!({"metadata": {"finalizers": null}});
                        side.send(&Request::patch(kind, &object, patch));
                    }
                }
            }
            for namespace in NAMESPACES {
                side.send(&Request::delete_all(EVENTS, namespace));
            }
        }
    }
}

/// A pod that fits nowhere and is tried last. If it was tried, the change before it was seen.
fn last_pod(name: &str) -> serde_json::Value {
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": NAMESPACES[0]},
        "spec": {
            "containers": [{"name": "main", "image": "none"}],
            "priorityClassName": LAST, "nodeSelector": {"no": "node"},
        },
    })
}

fn number(variable: &str, default: u64) -> u64 {
    std::env::var(variable).map_or(default, |text| text.parse().expect("a number"))
}

#[test]
#[ignore = "needs the control plane"]
fn quorate_decides_as_kube_scheduler_does() {
    let mut pair = Pair::start();
    let until = Instant::now() + Duration::from_secs(number(SECONDS_VARIABLE, SECONDS));
    let first = number(SEED_VARIABLE, 0);
    for seed in first.. {
        pair.compare(seed, until);
        if pair.report.is_complete(until) || (Instant::now() > until && pair.report.has_failed()) {
            break;
        }
    }
    let report = &mut pair.report;
    let median = |times: &mut Vec<Duration>| {
        times.sort();
        times.get(times.len() / 2).copied()
    };
    let reactions = report.reactions.each_mut().map(median);
    println!("{report}");
    println!("median time from a change until the first attempt: {reactions:?}");
    assert!(!report.has_failed(), "{report}");
    let [kube_scheduler, quorate] = reactions.map(Option::unwrap);
    assert!(quorate <= kube_scheduler * REACTION_RATIO_MAX, "{reactions:?}");
}

#[test]
fn a_comparison_needs_enough_changes_and_few_unrepeated_differences() {
    let report = |changes, once| Report { changes, once, ..Report::default() };
    let past = Instant::now() - Duration::from_secs(1);

    assert!(!report(79, 0).is_complete(past) && report(80, 0).is_complete(past));
    assert!(!report(80, 2).has_failed() && report(80, 3).has_failed());
    assert!(!report(400, 4).has_failed() && report(400, 5).has_failed());
}
