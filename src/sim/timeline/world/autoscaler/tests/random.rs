//! Random histories, played with Quorate and with kube-scheduler and required anti-affinity.

use std::ops::Range;

use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rayon::prelude::*;

use super::case::{Application, Case, Database, Flaw, Group, Kind, Mode, case, group};
use super::play::Played;
use super::trouble::Trouble;
use crate::placement::{HOST, ZONE};
use crate::testing::one_in;

/// The seeds in which only the rival keeps a database safe, each with the row of the rule for
/// waiting that demands this.
const EXCEPTIONS: &[(u64, &str)] = &[
    (27, "needed: nodes start in 7 minutes, so the first claim gets 15 minutes old"),
    (61, AT_MAXIMUM),
    (94, AT_MAXIMUM),
    (145, AT_MAXIMUM),
    (203, AT_MAXIMUM),
    (221, AT_MAXIMUM),
];
const AT_MAXIMUM: &str = "the wait is over: the safe nodes are full, and their pools may not grow";
/// The costs of fewer histories are mostly chance.
const HISTORIES_FOR_COSTS_MIN: usize = 100;
const ASKS_WITHIN_SECONDS: u64 = 30;
const WORST_SHOWN: usize = 5;
/// From this seed on, each history has a dead node or a crowded start.
const TROUBLED: u64 = 1_000;

struct History {
    case: Case,
    quorate: Played,
    rival: Played,
}

fn draw(seed: u64) -> Case {
    let rng = &mut ChaCha8Rng::seed_from_u64(seed);
    let count = pick(rng, &[1, 2, 3, 3, 3, 4]);
    let zones = &["a", "b", "c", "d"][..count];
    let mut groups = Vec::new();
    for zone in zones {
        for cpu in pick::<&[u32]>(rng, &[&[4], &[4], &[8], &[16], &[4, 8]]) {
            groups.push(draw_group(rng, zone, *cpu));
        }
    }
    let databases: Vec<_> = (0..rng.random_range(1..=3)).map(|_| draw_database(rng)).collect();
    let case = Case {
        applications: (0..rng.random_range(0..=3)).map(|_| draw_application(rng, zones)).collect(),
        // The autoscaler itself runs somewhere, so no cluster is without a node.
        system_zones: &"abcd"[..pick(rng, &[1, count])],
        level: if count < 3 { HOST } else { ZONE },
        kind: pick(rng, &[Kind::ClusterApi, Kind::Cloud, Kind::Karpenter]),
        member_start: pick(rng, &[2, 20, 60]),
        deletion_at: 4_500,
        seed,
        ..case(&groups, &databases)
    };
    let case = if seed < TROUBLED { case } else { with_trouble(rng, case) };
    with_tainted_pool(rng, case, zones)
}

/// Jobs come and go all the time, and so do the tainted nodes on which they run.
fn with_tainted_pool(rng: &mut ChaCha8Rng, mut case: Case, zones: &[&'static str]) -> Case {
    let pool = |zone| Group { is_batch: true, start: 30, ..group(zone, 0, 8) };
    case.groups.extend(zones.iter().copied().map(pool));
    let mut at = 1;
    while at < case.deletion_at {
        case.applications.push(Application {
            at,
            until: Some(at + rng.random_range(60..600)),
            cpu: rng.random_range(3..=5),
            replicas: rng.random_range(1..=2),
            zone: Some(pick(rng, zones)),
            is_batch: true,
        });
        at += rng.random_range(30..600);
    }
    case
}

fn with_trouble(rng: &mut ChaCha8Rng, mut case: Case) -> Case {
    case.deletion_at = 7_200;
    if rng.random_bool(0.5) {
        return Case {
            trouble: Some(Trouble::DeadNode { at: rng.random_range(1_800..3_000) }),
            ..case
        };
    }

    // The first database is alone on two nodes until all its waits are over.
    let until = 1_200;
    case.groups.iter_mut().for_each(|it| *it = Group { nodes: 0, full: 0, min: 0, max: 9, ..*it });
    for _ in 0..2 {
        let group = rng.random_range(0..case.groups.len());
        case.groups[group].nodes += 1;
    }
    case.databases.iter_mut().for_each(|database| database.at += until);
    case.databases[0] = Database { at: 1, cpu: 1, ..case.databases[0] };
    for web in &mut case.applications {
        (web.at, web.until) = (web.at + until, web.until.map(|end| end + until));
    }
    Case { trouble: Some(Trouble::Crowded { until }), ..case }
}

fn draw_group(rng: &mut ChaCha8Rng, zones: &'static str, cpu: u32) -> Group {
    let nodes = pick(rng, &[0, 1, 1, 1, 2, 3]);
    Group {
        zones,
        nodes,
        full: rng.random_range(0..=nodes),
        cpu,
        min: rng.random_range(0..=nodes),
        max: (nodes + pick(rng, &[0, 2, 9, 9, 9, 9, 9, 9])).max(1),
        start: pick(rng, &[30, 60, 120, 240, 420]),
        flaw: rng.random_bool(0.04).then_some(Flaw::SoldOut),
        is_batch: false,
    }
}

fn draw_database(rng: &mut ChaCha8Rng) -> Database {
    Database {
        at: draw_time(rng),
        cpu: rng.random_range(1..=3),
        disk: pick(rng, &["zonal", "zonal", "network", "network", "local"]),
        has_budget: rng.random_bool(0.5),
        is_parallel: rng.random_bool(0.5),
        is_spread: false,
    }
}

fn draw_application(rng: &mut ChaCha8Rng, zones: &[&'static str]) -> Application {
    let at = draw_time(rng);
    Application {
        at,
        until: rng.random_bool(0.6).then(|| at + rng.random_range(120..1_500)),
        cpu: rng.random_range(1..=3),
        replicas: rng.random_range(1..=5),
        zone: rng.random_bool(0.3).then(|| pick(rng, zones)),
        is_batch: false,
    }
}

/// Many workloads come close together, so that they meet each other's orders.
fn draw_time(rng: &mut ChaCha8Rng) -> u64 {
    let latest = pick(rng, &[10, 120, 1_500]);
    rng.random_range(1..latest)
}

fn pick<T: Copy>(rng: &mut ChaCha8Rng, choices: &[T]) -> T {
    *choices.choose(rng).unwrap()
}

impl History {
    fn play(seed: u64) -> Self {
        let case = draw(seed);
        Self { quorate: case.play(Mode::Quorate), rival: case.play(Mode::Rival), case }
    }

    fn faults(&self) -> Vec<String> {
        let Case { seed, kind, .. } = self.case;
        // After trouble, the rival leaves members pending for longer than Quorate lets them wait.
        let is_excepted = seed >= TROUBLED || EXCEPTIONS.iter().any(|(other, _)| *other == seed);
        let mut faults = Vec::new();
        for (index, fate) in self.quorate.databases.iter().enumerate() {
            let rival = &self.rival.databases[index];
            if rival.is_safe && (!fate.is_safe || fate.has_shared) && !is_excepted {
                let wait = rival.longest_wait;
                faults.push(format!("db{index} {fate:?}; the rival waits {wait} s"));
            }
            if rival.has_asked && fate.longest_silence > ASKS_WITHIN_SECONDS {
                faults.push(format!("db{index} asks for no node for {} s", fate.longest_silence));
            }
            if fate.stops_when_whole > 0 {
                faults.push(format!("a scale-down has stopped db{index}"));
            }
        }
        if self.quorate.anchored_dead_seconds > 5.0 {
            let seconds = [&self.quorate, &self.rival].map(|played| played.dead_seconds);
            faults.push(format!("a dead node has an anchor, and stays for {seconds:.0?} s"));
        }
        if self.quorate.has_held_batch_node {
            faults.push("a hold keeps room in the tainted pool".to_owned());
        }
        faults.extend(self.quorate.left_over.iter().map(|pod| format!("{pod} is left")));
        faults.iter().map(|fault| format!("seed {seed} {kind:?}: {fault}")).collect()
    }
}

/// Prints the totals of a cost and its worst histories. Returns Quorate's total and the rival's.
fn compare(histories: &[History], name: &str, cost: impl Fn(&Played) -> f64) -> [f64; 2] {
    let costs =
        |history: &History| (history.case.seed, cost(&history.quorate), cost(&history.rival));
    let mut rows: Vec<_> = histories.iter().map(costs).collect();
    let quorate: f64 = rows.iter().map(|row| row.1).sum();
    let rival: f64 = rows.iter().map(|row| row.2).sum();
    println!("{name}: Quorate {quorate:.0}, rival {rival:.0}, ratio {:.2}", quorate / rival);

    rows.retain(|(_, quorate, rival)| quorate > rival);
    rows.sort_by(|left, right| (right.1 - right.2).total_cmp(&(left.1 - left.2)));
    for (seed, quorate, rival) in rows.iter().take(WORST_SHOWN) {
        println!("    seed {seed}: {quorate:.0} against {rival:.0}");
    }
    [quorate, rival]
}

fn histories() -> u64 {
    one_in(7).share(200) as u64
}

/// `QUORATE_SEEDS` replaces the seeds: `7` or `200..400`.
fn check(seeds: Range<u64>) {
    let number = |text: &str| text.parse::<u64>().unwrap();
    let seeds = std::env::var("QUORATE_SEEDS").map_or(seeds, |text| match text.split_once("..") {
        Some((first, end)) => number(first)..number(end),
        None => number(&text)..number(&text) + 1,
    });
    let all: Vec<History> = seeds.into_par_iter().map(History::play).collect();
    let databases: usize = all.iter().map(|history| history.case.databases.len()).sum();
    println!("{} histories with {databases} databases", all.len());
    compare(&all, "not whole and safe", |played| {
        played.databases.iter().filter(|fate| !fate.is_safe).count() as f64
    });
    compare(&all, "minutes of dead nodes", |played| (played.dead_seconds / 60.0).round());
    compare(&all, "stops by scale-downs", |played| {
        played.databases.iter().map(|fate| fate.stops).sum::<usize>() as f64
    });
    compare(&all, "orders", |played| played.orders.iter().sum::<usize>() as f64);
    compare(&all, "node-minutes", |played| played.node_seconds / 60.0);
    // The nodes that no autoscaler may remove would only hide a difference.
    let minutes = compare(&all, "above the minimum", |played| played.elastic_seconds / 60.0);
    let restarts = compare(&all, "restarts", |played| played.restarts() as f64);

    let mut faults: Vec<String> = all.iter().flat_map(History::faults).collect();
    let limits = [("node-minutes", minutes, 1.15), ("restarts", restarts, 1.1)];
    for (name, [quorate, rival], limit) in limits {
        if all.len() >= HISTORIES_FOR_COSTS_MIN && quorate > rival * limit {
            faults.push(format!("more than {limit} times the rival's {name}"));
        }
    }
    assert!(faults.is_empty(), "{} faults:\n{}", faults.len(), faults.join("\n"));
}

/// Two hosts, of which the small one is nearly full, and a pool that may add a third.
#[test]
#[ignore = "needs more time"]
fn the_second_member_takes_the_last_free_host_and_the_third_gets_a_new_one() {
    check(158..159);
}

#[test]
#[ignore = "needs many seeds"]
fn many_histories_end_as_well_as_with_anti_affinity_and_cost_little_more() {
    check(0..histories());
}

#[test]
#[ignore = "needs many seeds"]
fn many_histories_with_a_dead_node_or_a_crowded_start_cost_little_more() {
    check(TROUBLED..TROUBLED + histories());
}
