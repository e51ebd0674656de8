//! Kills the scheduler repeatedly while it binds pods.

use std::collections::BTreeSet;
use std::ops::Range;
use std::thread;
use std::time::Duration;

use jiff::Timestamp;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde::Serialize;

use super::daemon::Daemon;
use super::judge::{self, Verdict};
use super::proxy::{Call, Exchange, Fault, Proxy, Rule};
use super::stage::{Stage, pods};
use crate::control_plane::{Change, Signal, State, wait_for};

const SOON: Duration = Duration::from_secs(60);
/// 20 nodes have room for 26 pods of 150m each, so 500 pods almost fill them.
const NODES: u32 = 20;
const CPU: &str = "150m";
/// The next scheduler must wait until the lease of the killed one expires. These times are at most
/// a third of the defaults, so that twenty kills take minutes.
const LEASE: [&str; 3] = [
    "--leader-elect-lease-duration=5s",
    "--leader-elect-renew-deadline=4s",
    "--leader-elect-retry-period=500ms",
];
/// The scheduler is killed at a random time within this period after its first binding.
const RANDOM_MAX: Duration = Duration::from_millis(120);
/// The maximum number of answers that are held back before a kill.
const HELD_MAX: u32 = 8;

#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    /// How often the scheduler is killed.
    #[arg(long, default_value_t = 20)]
    pub kills: u32,
    /// The total number of pods.
    #[arg(long, default_value_t = 500, value_parser = clap::value_parser!(u32).range(1..=520))]
    pub pods: u32,
    /// The seed for the times of the kills.
    #[arg(long, default_value_t = 0)]
    pub seed: u64,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub pods: u32,
    pub kills: u32,
    /// Kills while a binding had succeeded and its answer had not arrived.
    pub mid_post: usize,
    /// The bindings without an answer at these kills.
    pub unanswered: usize,
    #[serde(flatten)]
    pub verdict: Verdict,
    pub broken: Vec<String>,
}

/// The end of a process.
struct Kill {
    before: Timestamp,
    after: Timestamp,
}

pub fn run(args: &Args) -> Report {
    let stage = Stage::set(NODES);
    let proxy = Proxy::start(&stage.plane);
    let kubeconfig = stage.kubeconfig_through(&proxy);
    let mut random = ChaCha8Rng::seed_from_u64(args.seed);
    let mut kills = Vec::new();
    for life in 0..args.kills {
        let mut daemon = Daemon::start(&stage.plane, &kubeconfig, &LEASE);
        daemon.wait_until_it_leads();
        let pods = share(args, life);
        // Every second kill waits until the proxy holds back answers.
        let kill = match life % 2 {
            0 => kill_with_held_answers(&stage, &proxy, &mut daemon, pods, &mut random),
            _ => kill_at_random(&stage, &proxy, &mut daemon, pods, &mut random),
        };
        kills.push(kill);
        proxy.set(&[]);
    }
    let _daemon = Daemon::start(&stage.plane, &kubeconfig, &LEASE);
    stage.cluster.create_all(&pods("p", share(args, args.kills), CPU));
    report(args, &stage, &proxy, &kills)
}

/// The pods for one process. The last process gets the rest.
fn share(args: &Args, life: u32) -> Range<u32> {
    let lives = args.kills + 1;
    let at = |life: u32| args.pods * life / lives;
    at(life)..at(life + 1)
}

fn kill_with_held_answers(
    stage: &Stage,
    proxy: &Proxy,
    daemon: &mut Daemon,
    numbers: Range<u32>,
    random: &mut ChaCha8Rng,
) -> Kill {
    let count = u32::try_from(numbers.len()).unwrap();
    let held = random.random_range(1..=HELD_MAX.min(count));
    let skipped = random.random_range(1..=3.min(count / held).max(1));
    proxy.set(&[Rule { call: Call::Bind, fault: Fault::HoldReply, every: skipped, left: held }]);
    let before = waiting(proxy);
    stage.cluster.create_all(&pods("p", numbers, CPU));
    wait_for("bindings whose answers are held", SOON, || {
        (waiting(proxy) >= before + held as usize).then_some(())
    });
    kill(daemon)
}

/// The number of answers that were held back.
fn waiting(proxy: &Proxy) -> usize {
    let held = |exchange: &&Exchange| {
        exchange.fault == Some(Fault::HoldReply) && exchange.answered.is_some()
    };
    proxy.exchanges().iter().filter(held).count()
}

fn kill_at_random(
    stage: &Stage,
    proxy: &Proxy,
    daemon: &mut Daemon,
    numbers: Range<u32>,
    random: &mut ChaCha8Rng,
) -> Kill {
    let before = proxy.bindings();
    let cluster = stage.cluster.clone();
    let creator = thread::spawn(move || cluster.create_all(&pods("p", numbers, CPU)));
    wait_for("a binding", SOON, || (proxy.bindings() > before).then_some(()));
    thread::sleep(random.random_range(Duration::ZERO..RANDOM_MAX));
    let kill = kill(daemon);
    creator.join().unwrap();
    kill
}

fn kill(daemon: &mut Daemon) -> Kill {
    let before = Timestamp::now();
    daemon.process.end(Signal::Kill);
    Kill { before, after: Timestamp::now() }
}

fn report(args: &Args, stage: &Stage, proxy: &Proxy, kills: &[Kill]) -> Report {
    let verdict = stage.verdict();
    let history = stage.history.so_far(&stage.cluster);
    let landed = landed(&history);
    let exchanges = proxy.exchanges();
    let unanswered: Vec<(usize, &Exchange)> = exchanges
        .iter()
        .filter(|exchange| landed.contains(&*exchange.pod))
        .filter_map(|exchange| {
            Some((kills.iter().position(|kill| is_between(exchange, kill))?, exchange))
        })
        .collect();
    // The API server must have received them too.
    let audit = stage.plane.audit();
    let logged: BTreeSet<String> = audit
        .iter()
        .filter(|entry| entry.is_binding() && judge::is_ours(entry))
        .map(|entry| format!("{}/{}", entry.namespace, entry.name))
        .collect();
    let hit: BTreeSet<usize> = unanswered.iter().map(|(kill, _)| *kill).collect();
    let mut broken = verdict.broken.clone();
    if hit.is_empty() && !kills.is_empty() {
        broken.push("no kill came between a binding and its answer".to_owned());
    }
    let unseen = unanswered.iter().filter(|(_, exchange)| !logged.contains(&exchange.pod));
    broken.extend(unseen.map(|(_, exchange)| format!("no audit of a binding of {}", exchange.pod)));
    Report {
        pods: args.pods,
        kills: u32::try_from(kills.len()).unwrap(),
        mid_post: hit.len(),
        unanswered: unanswered.len(),
        verdict,
        broken,
    }
}

/// Whether the binding had succeeded and its answer had not arrived when the scheduler was killed.
fn is_between(exchange: &Exchange, kill: &Kill) -> bool {
    let carried_out = exchange.answered.is_some_and(|(_, code)| code == 201);
    let told = exchange.told.is_some_and(|(at, _)| at < kill.after);
    exchange.call == Call::Bind && carried_out && !told && exchange.asked < kill.before
}

/// The bound pods.
fn landed(history: &[Change]) -> BTreeSet<&str> {
    let bound = history.iter().filter(|change| match &change.state {
        State::Pod(pod) => !pod.node.is_empty(),
        _ => false,
    });
    bound.map(|change| change.name.as_str()).collect()
}
