//! Follows the first advice again and again, in a model that uses no code of Quorate. Its scheduler
//! takes the worst open node with room.

use std::collections::BTreeSet;

use itertools::Itertools;
use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::{lines, taint};
use crate::command::Dump;
use crate::drains::site::{Disks, site};

/// Each database, with the prefix and the first number of its pods, and its usual sizes.
const KINDS: [(&str, &str, usize, &[usize]); 6] = [
    ("orders", "orders-", 1, &[1, 1, 2, 3]),
    ("wiki", "wiki-", 0, &[1, 2, 3]),
    ("ledger", "ledger-pxc-", 0, &[1, 2, 3]),
    ("locks", "locks-", 0, &[3, 3, 5]),
    ("bus", "bus-server-", 0, &[3]),
    ("events", "events-main-", 1, &[3]),
];

#[derive(Clone, Debug, PartialEq)]
struct World {
    nodes: Vec<String>,
    /// How many members fit on a node.
    slots: usize,
    /// The members of each of [`KINDS`].
    databases: Vec<Vec<Member>>,
    closed: BTreeSet<String>,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Member {
    node: Option<String>,
    /// The zone of its volume.
    zone: Option<char>,
}

#[derive(Debug, Default)]
struct Totals {
    grown: usize,
    moved: usize,
    announced: usize,
}

fn zone_of(node: &str) -> char {
    node.chars().next().unwrap()
}

/// How many of so many members a database can lose.
fn spare(kind: usize, size: usize) -> usize {
    if kind < 2 { size - 1 } else { (size - 1) / 2 }
}

fn is_stopped(kind: usize, zones: impl Iterator<Item = char>) -> bool {
    let counts = zones.counts();
    counts.values().any(|count| *count > spare(kind, counts.values().sum()))
}

impl World {
    fn random(seed: u64) -> Self {
        let chance = &mut ChaCha8Rng::seed_from_u64(seed);
        let mut nodes = Vec::new();
        for zone in ('a'..).take(*[2, 3, 3, 3, 4].choose(chance).unwrap()) {
            nodes.extend((1..=chance.random_range(1..=3)).map(|number| format!("{zone}{number}")));
        }
        let slots = 19_usize.div_ceil(nodes.len()) + chance.random_range(0..4);
        let mut world = Self { nodes, slots, databases: Vec::new(), closed: BTreeSet::new() };
        for (.., sizes) in KINDS {
            world.databases.push(Vec::new());
            for _ in 0..*sizes.choose(chance).unwrap() {
                let node = world.free_slots().choose(chance).unwrap().clone();
                let member = Member { zone: Some(zone_of(&node)), node: Some(node) };
                world.databases.last_mut().unwrap().push(member);
            }
        }
        world
    }

    /// Each node, once for each member that it can still take.
    fn free_slots(&self) -> Vec<String> {
        let used = self.databases.iter().flatten().filter_map(|it| it.node.as_ref()).counts();
        let room = |node| self.slots - used.get(node).unwrap_or(&0);
        self.nodes.iter().flat_map(|node| vec![node.clone(); room(node)]).collect()
    }

    fn zones(&self, kind: usize) -> impl Iterator<Item = char> + Clone {
        self.databases[kind].iter().filter_map(|member| member.node.as_deref().map(zone_of))
    }

    fn stops(&self, kind: usize) -> bool {
        is_stopped(kind, self.zones(kind))
    }

    fn dump(&self) -> Dump {
        let [orders, wiki, ledger, locks, bus, events] = &std::array::from_fn(|kind| {
            self.databases[kind].iter().map(|member| member.node.as_ref().unwrap()).join(" ")
        });
        let operators = format!("{} {}", self.nodes[0], self.nodes.last().unwrap());
        let site = site(&self.nodes.join(" "), Disks::Zonal);
        let site = site.cloudnative_pg(orders, &operators).zalando(wiki, &operators);
        let dump = site.galera(ledger).etcd(locks).rabbitmq(bus).strimzi(events).provisioned();
        dump.with("Node", |node| node["status"]["allocatable"]["cpu"] = json!(self.slots))
    }

    fn member(&mut self, name: &str) -> Option<&mut Member> {
        let name = name.trim_start_matches("data-");
        let kind = KINDS.iter().position(|(_, prefix, ..)| name.starts_with(prefix))?;
        let number: usize = name.rsplit('-').next()?.parse().ok()?;
        self.databases[kind].get_mut(number - KINDS[kind].2)
    }

    fn play(&mut self, steps: &Value) {
        for step in steps.as_array().unwrap() {
            assert!(step["kind"] != "manual" || self.closed.is_empty(), "a taint waits: {step}");
            for line in lines(&json!([step])) {
                self.run(line);
                self.schedule();
            }
        }
        assert!(self.closed.is_empty(), "a taint stays: {steps:#}");
    }

    fn run(&mut self, line: &str) {
        let after = |start: &str, end: &[char]| line.split_once(start)?.1.split(end).next();
        if let Some((nodes, closes)) = taint(line) {
            self.closed.retain(|node| !nodes.contains(&&**node));
            self.closed.extend(nodes.into_iter().filter(|_| closes).map(str::to_owned));
        } else if line.starts_with("echo") && !line.contains("dryRun") {
            self.member(after("/pods/", &['/']).unwrap()).unwrap().node = None;
        } else if line.starts_with("kubectl delete") && line.contains(" pvc/") {
            let member = self.member(after(" pvc/", &[' ']).unwrap()).unwrap();
            assert_eq!(member.node, None, "the claim is in use: {line}");
            member.zone = None;
        } else if line.contains("delete-pod-and-pvc") {
            *self.member(after(" pod/", &[' ']).unwrap()).unwrap() = Member::default();
        }
        for (kind, field) in ["instances", "numberOfInstances", "size"].into_iter().enumerate() {
            if let Some(size) = after(&format!("\"{field}\":"), &['}']) {
                self.databases[kind].resize(size.parse().unwrap(), Member::default());
            }
        }
    }

    fn schedule(&mut self) {
        for kind in 0..KINDS.len() {
            for at in 0..self.databases[kind].len() {
                let Member { node: None, zone } = self.databases[kind][at] else { continue };
                let mut open = self.free_slots();
                open.retain(|it| {
                    !self.closed.contains(it) && zone.is_none_or(|z| z == zone_of(it))
                });
                let siblings =
                    |node: &String| self.zones(kind).filter(|z| *z == zone_of(node)).count();
                if let Some(node) = open.into_iter().max_by_key(siblings) {
                    self.databases[kind][at] =
                        Member { zone: Some(zone_of(&node)), node: Some(node) };
                }
            }
        }
    }

    /// Whether some nodes with room would make the database safe with so many members.
    fn can_grow_safely(&self, kind: usize, size: usize) -> bool {
        let more = size - self.databases[kind].len();
        let zones = self.free_slots().into_iter().map(|node| zone_of(&node));
        zones.combinations(more).any(|new| !is_stopped(kind, self.zones(kind).chain(new)))
    }

    /// The world after the first advice that changes it.
    fn advised(&self) -> Option<Self> {
        let report = self.dump().json("audit");
        report["findings"].as_array().unwrap().iter().find_map(|finding| {
            let mut next = self.clone();
            next.play(&finding["remedy"]["steps"]);
            (next != *self).then_some(next)
        })
    }
}

fn follow(seed: u64, totals: &mut Totals) {
    let mut world = World::random(seed);
    let counted = Vec::from_iter((0..KINDS.len()).filter(|it| world.databases[*it].len() > 1));
    let stopping = |world: &World| counted.iter().filter(|kind| world.stops(**kind)).count();
    for round in 0.. {
        assert!(round < 30, "cluster {seed}: the advice does not end: {world:?}");
        let Some(next) = world.advised() else { break };
        let both = format!("cluster {seed}:\n{world:?}\n{next:?}");
        assert!(next.databases.iter().flatten().all(|it| it.node.is_some()), "pending: {both}");
        assert!(stopping(&next) <= stopping(&world), "more would stop: {both}");
        for kind in (0..KINDS.len()).filter(|it| next.databases[*it] != world.databases[*it]) {
            let size = next.databases[kind].len();
            if size > world.databases[kind].len() {
                let is_needless = next.stops(kind) && world.can_grow_safely(kind, size);
                assert!(!is_needless, "a new member is unsafe: {both}");
                totals.grown += 1;
            } else {
                totals.moved += 1;
            }
        }
        world = next;
    }

    let plan = world.dump().json("plan");
    let zones = world.nodes.iter().map(|node| zone_of(node)).unique().count();
    for kind in (0..KINDS.len()).filter(|kind| world.stops(*kind)) {
        let size = world.databases[kind].len();
        if size.div_ceil(zones) > spare(kind, size) {
            continue;
        }
        let name = format!("shop/{}/", KINDS[kind].0);
        let is_own = |it: &&Value| it["database"].as_str().unwrap().starts_with(&name);
        let mut remaining = plan["remaining"].as_array().unwrap().iter();
        let mut moves = plan["moves"].as_array().unwrap().iter().filter(is_own);
        let is_announced =
            remaining.any(|it| is_own(&it)) || moves.any(|it| it["madeBy"] != "quorate");
        assert!(is_announced, "cluster {seed}: {name} is left: {world:?}\n{plan:#}");
        // The last two kinds keep their volumes, so Quorate never moves them to another zone.
        totals.announced += usize::from(kind < 4);
    }
}

#[test]
#[ignore = "needs many seeds"]
fn advice_leads_to_zero_in_200_random_clusters() {
    let mut totals = Totals::default();
    let sample = one_in(23);
    sample.of(0..200).for_each(|seed| follow(seed, &mut totals));
    println!("{totals:?}");
    assert!(totals.grown > sample.share(100) && totals.moved > 2 * totals.announced, "{totals:?}");
}
