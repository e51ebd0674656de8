//! Plays the same random history of a small cluster with kube-scheduler and with Quorate.
//!
//! Each history has nodes and namespaces of its own, so several run at once on one control plane.
//! They share Quorate's two replicas, and each feels the restarts that the others ask for.

mod site;

use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::mpsc::{Sender, channel};
use std::thread;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::json;

use self::site::{Database, HOSTS, SLOT, Site};
use crate::control_plane::{Cluster, Process, Signal, wait_for};
use crate::repair::rig::{HOLDS, Rig};
use crate::storage::STAND_IN;

const STEPS: usize = 5;
const AT_ONCE: usize = 10;
/// How much longer a step may take with Quorate. A crash of the leader costs 20 s, and the shortest
/// wait of a member 180 s.
const DELAY_MAX: Duration = Duration::from_secs(120);
/// A step that takes longer with kube-scheduler counts as one that does not end.
const STEP_MAX: Duration = Duration::from_secs(180);

#[derive(Clone, Copy, Debug)]
enum Step {
    /// Drains a host and uncordons it.
    Drain(usize),
    /// Drains a host, deletes it, and adds another.
    Replace(usize),
    /// Orders a database while a host has been cordoned for weeks, and deletes its namespace.
    OldCordon(usize),
    RollingUpdate(Database),
    /// Changes `schedulerName` to the other scheduler.
    Switch(Database),
    /// Deletes the namespace of a database, and orders the database again.
    Reorder(Database),
    Quorate(Restart),
}

#[derive(Clone, Copy, Debug)]
enum Restart {
    /// The older replica is killed.
    Crash,
    /// Both replicas are replaced, one after the other.
    Upgrade,
}

/// One history with both schedulers.
struct Played {
    seed: u64,
    steps: Vec<Step>,
    /// How long each step took with kube-scheduler and with Quorate. A step that does not end is
    /// the last one.
    times: [Vec<Option<Duration>>; 2],
}

#[test]
#[ignore = "needs the control plane"]
fn what_ends_with_kube_scheduler_ends_with_quorate_and_evicts_no_more() {
    let number = |name, default| std::env::var(name).map_or(default, |text| text.parse().unwrap());
    let first = number("QUORATE_LIFE_SEED", 0);
    let seeds = Mutex::new(first..first + number("QUORATE_LIFE_HISTORIES", AT_ONCE as u64));
    let rig = Rig::start(&[], &[]);
    for (name, topology) in [("pinned", SLOT), ("shared", "")] {
        let class = json!({
            "metadata": {"name": name}, "provisioner": STAND_IN,
            "volumeBindingMode": "WaitForFirstConsumer", "parameters": {"topology": topology},
        });
        rig.cluster.post("/apis/storage.k8s.io/v1/storageclasses", &class).unwrap();
    }
    rig.cluster.create_priority_class("important", 1000);
    let mut replicas: VecDeque<Process> = [(); 2].map(|()| rig.start_quorate(&[])).into();

    let (restarts, asked) = channel();
    let played = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for restarts in vec![restarts; AT_ONCE] {
            let cluster = &rig.cluster;
            let seeds = &seeds;
            let played = &played;
            scope.spawn(move || {
                let next_seed = || seeds.lock().unwrap().next();
                while let Some(seed) = next_seed() {
                    let history = play(cluster, seed, &restarts);
                    played.lock().unwrap().push(history);
                }
            });
        }
        asked.iter().for_each(|kind| restart(&rig, &mut replicas, kind));
    });

    let played = played.into_inner().unwrap();
    let faults: Vec<String> = played.iter().flat_map(|history| history.faults(&rig)).collect();
    report(&played);
    assert!(faults.is_empty(), "{}", faults.join("\n"));
    // A crash can cut a deletion short, which leaves a hold terminating. In a real cluster, the
    // garbage collector of pods removes it, but this control plane runs none.
    let has_ended = |hold: &Pod| {
        let node = hold.status.as_ref().and_then(|status| status.nominated_node_name.as_deref());
        hold.metadata.deletion_timestamp.is_some() && node.is_none_or(str::is_empty)
    };
    wait_for("the end of Quorate's own pods", Duration::from_secs(30), || {
        rig.cluster.list::<Pod>(HOLDS).iter().all(has_ended).then_some(())
    });
}

fn restart(rig: &Rig, replicas: &mut VecDeque<Process>, kind: Restart) {
    let signals: &[Signal] = match kind {
        Restart::Crash => &[Signal::Kill],
        Restart::Upgrade => &[Signal::Term, Signal::Term],
    };
    for signal in signals {
        replicas.pop_front().unwrap().end(*signal);
        let mut replica = rig.start_quorate(&[]);
        replica.wait_for_line("All kinds are listed.", STEP_MAX);
        replicas.push_back(replica);
    }
}

fn play(cluster: &Cluster, seed: u64, restarts: &Sender<Restart>) -> Played {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let has_zones = random.random_bool(0.5);
    let cache_size = random.random_range(5..=7);
    let steps: Vec<Step> = (0..STEPS).map(|_| draw(&mut random)).collect();

    let mut times = [Vec::new(), Vec::new()];
    for (side, scheduler) in ["default-scheduler", "quorate"].into_iter().enumerate() {
        let mut site = Site::new(cluster, site_name(seed, side), scheduler, has_zones, cache_size);
        for (position, step) in steps.iter().enumerate() {
            let limit = match (side, times[0].get(position)) {
                (0, _) => STEP_MAX,
                (_, Some(Some(plain))) => *plain + DELAY_MAX,
                _ => break,
            };
            if let (1, Step::Quorate(kind)) = (side, step) {
                restarts.send(*kind).unwrap();
            }
            let took = site.take(*step, limit);
            times[side].push(took);
            if took.is_none() {
                break;
            }
        }
        site.delete();
    }
    Played { seed, steps, times }
}

fn draw(random: &mut ChaCha8Rng) -> Step {
    let host = random.random_range(0..HOSTS);
    let database = if random.random_bool(0.7) { Database::Ledger } else { Database::Cache };
    match random.random_range(0..20) {
        0..5 => Step::Drain(host),
        5..8 => Step::Replace(host),
        8..10 => Step::OldCordon(host),
        10 => Step::RollingUpdate(database),
        11..16 => Step::Switch(database),
        16..18 => Step::Reorder(database),
        18 => Step::Quorate(Restart::Crash),
        _ => Step::Quorate(Restart::Upgrade),
    }
}

fn site_name(seed: u64, side: usize) -> String {
    format!("h{seed}-{}", ["plain", "quorate"][side])
}

impl Played {
    fn faults(&self, rig: &Rig) -> Vec<String> {
        let Self { seed, steps, times } = self;
        let mut faults = Vec::new();
        if let Some(step) = times[1].iter().position(Option::is_none) {
            faults.push(format!("seed {seed}: step {step} of {steps:?} does not end with Quorate"));
        }

        let mut deletions = rig.plane.audit();
        deletions.retain(|entry| {
            (&*entry.verb, &*entry.resource) == ("delete", "pods")
                && (entry.user.ends_with("kube-scheduler") || entry.user.ends_with(":quorate"))
        });
        let [plain, ours] = [0, 1].map(|side| {
            let prefix = format!("{}-", site_name(*seed, side));
            deletions.iter().filter(|entry| entry.namespace.starts_with(&prefix)).count()
        });
        if ours > plain {
            faults.push(format!("seed {seed}: {ours} instead of {plain} preemptions in {steps:?}"));
        }
        faults
    }
}

fn report(played: &[Played]) {
    let mut delays: [Vec<f64>; 2] = Default::default();
    for Played { steps, times: [plain, ours], .. } in played {
        for ((step, plain), ours) in steps.iter().zip(plain).zip(ours) {
            let delay =
                plain.zip(*ours).map(|(plain, ours)| ours.as_secs_f64() - plain.as_secs_f64());
            delays[usize::from(!matches!(step, Step::Drain(_) | Step::Replace(_)))].extend(delay);
        }
    }
    let stuck = played.iter().filter(|history| history.times[0].contains(&None)).count();
    println!("{} histories, of which {stuck} do not end with kube-scheduler", played.len());
    for (kind, mut delays) in ["drains", "other steps"].into_iter().zip(delays) {
        delays.sort_by(f64::total_cmp);
        if let Some((median, longest)) = delays.get(delays.len() / 2).zip(delays.last()) {
            let count = delays.len();
            println!("{count} {kind}: Quorate's delay is {median:.1} s, at most {longest:.1} s");
        }
    }
}
