//! Draws a cluster and its databases from one value of each property.

use std::collections::BTreeSet;

use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

/// The first value of each is the plainest.
pub const PROPERTIES: [(&str, &[&str]); 12] = [
    ("hosts", &["equal", "mixed", "few-large"]),
    ("zones", &["333", "331", "432", "2222", "44", "7"]),
    ("racks", &["none", "even", "uneven"]),
    ("pools", &["one", "selected", "tainted"]),
    ("engines", &["quorums", "postgresql", "cassandra", "kafka", "all"]),
    ("requests", &["equal", "varied", "large-last", "some-none"]),
    ("wishes", &["none", "own-host", "even-zones", "pool"]),
    ("disks", &["zonal", "few-attachments", "local", "static"]),
    ("neighbours", &["none", "even", "one-zone", "packed"]),
    ("dead", &["none", "host", "member"]),
    ("load", &["40", "55", "70", "85"]),
    ("members", &["equal", "arbiter", "two-sites", "unequal", "witness"]),
];

pub type Values = [&'static str; PROPERTIES.len()];

#[derive(Clone)]
pub struct Cluster {
    pub seed: u64,
    pub values: Values,
    pub hosts: Vec<Host>,
    pub databases: Vec<Database>,
}

/// A host has 4 MiB of memory for each milli-CPU.
#[derive(Clone, Default)]
pub struct Host {
    /// Its zone, rack and name. A level that the cluster lacks is empty.
    pub domains: [String; 3],
    pub cpu: u32,
    /// What stateless pods request, and their number.
    pub neighbours: (u32, u32),
    pub is_in_pool: bool,
    pub is_dead: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Engine {
    CloudNativePg,
    Zalando,
    Etcd,
    MongoDb,
    /// Three racks, each of which selects its domains.
    Cassandra,
    /// Three copies, in different zones if it has more brokers.
    Kafka,
}

/// How the three members of a MongoDB differ.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Members {
    Equal,
    /// The second is a small arbiter without a volume.
    Arbiter,
    /// The same, and the other two select the first two zones.
    TwoSites,
    /// Each has a StatefulSet of its own, and requests so many quarters of the database's size.
    Unequal([u32; 3]),
}

#[derive(Clone, Debug)]
pub struct Database {
    pub name: String,
    pub engine: Engine,
    pub size: usize,
    pub members: Members,
    pub cpu: u32,
    pub memory: u32,
    pub gibibytes: u32,
    pub is_in_pool: bool,
    /// The hosts of the members that run already.
    pub running: Vec<usize>,
}

impl Database {
    pub fn new(name: String, engine: Engine, size: usize, cpu: u32) -> Self {
        Self {
            name,
            engine,
            size,
            members: Members::Equal,
            cpu,
            memory: 4 * cpu,
            gibibytes: 50,
            is_in_pool: false,
            running: Vec::new(),
        }
    }

    pub fn is_arbiter(&self, member: usize) -> bool {
        member == 1 && matches!(self.members, Members::Arbiter | Members::TwoSites)
    }

    /// The milli-CPU and the MiB of a member.
    pub fn requests(&self, member: usize) -> [u32; 2] {
        let all = [self.cpu, self.memory];
        match self.members {
            Members::Unequal(quarters) => all.map(|amount| amount * quarters[member] / 4),
            _ if self.is_arbiter(member) => [self.cpu.min(200), self.memory.min(512)],
            _ => all,
        }
    }
}

impl Cluster {
    pub fn draw(seed: u64) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(!seed);
        Self::with(seed, PROPERTIES.map(|(_, values)| *values.choose(&mut random).unwrap()))
    }

    pub fn with(seed: u64, values: Values) -> Self {
        let mut cluster = Self { seed, values, hosts: Vec::new(), databases: Vec::new() };
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        cluster.add_hosts(&mut random);
        cluster.add_failure();
        random.set_stream(1);
        cluster.add_databases(&mut random);
        cluster
    }

    pub fn value(&self, property: &str) -> &'static str {
        self.values[PROPERTIES.iter().position(|(name, _)| *name == property).unwrap()]
    }

    pub fn load(&self) -> u32 {
        self.value("load").parse().unwrap()
    }

    /// The living hosts that accept a database.
    pub fn usable(&self, is_in_pool: bool) -> impl Iterator<Item = &Host> {
        let is_shared = !is_in_pool && self.value("pools") != "tainted";
        self.hosts
            .iter()
            .filter(move |host| !host.is_dead && (is_shared || host.is_in_pool == is_in_pool))
    }

    pub fn domains(&self, database: &Database, level: usize) -> Vec<&str> {
        let names = self.usable(database.is_in_pool).map(|host| &*host.domains[level]);
        Vec::from_iter(names.collect::<BTreeSet<_>>())
    }

    /// The large hosts have either two thirds of the room, or half of it.
    fn small_and_large_host(&self) -> [u32; 2] {
        if self.seed.is_multiple_of(2) { [12_000, 48_000] } else { [16_000, 32_000] }
    }

    fn add_hosts(&mut self, random: &mut ChaCha8Rng) {
        let zones = self.value("zones");
        for (zone, count) in ('a'..).zip(zones.chars()) {
            let count = count.to_digit(10).unwrap();
            let in_pool = if self.value("pools") == "one" { 0 } else { count.div_ceil(2) };
            for number in 0..count + in_pool {
                let cpu = match self.value("hosts") {
                    "mixed" => 8_000 << random.random_range(0..3),
                    "few-large" => self.small_and_large_host()[usize::from(number % 3 == 0)],
                    _ => 16_000,
                };
                let rack = match self.value("racks") {
                    "even" => format!("{zone}-{}", number % 3),
                    "uneven" => format!("{zone}-{}", (number + 1).ilog2()),
                    _ => String::new(),
                };
                // The third of three sites has only small hosts, which are meant for arbiters.
                let is_witness =
                    self.value("members") == "witness" && zones.len() == 3 && zone == 'c';
                let cpu = if is_witness { 1_900 } else { cpu };
                let (percent, pods) = match self.value("neighbours") {
                    _ if is_witness => (0, 0),
                    "even" => (random.random_range(10..30), 10),
                    "one-zone" if zone == 'a' => (30, 10),
                    "packed" if number % 4 == 1 => (98, 3),
                    "packed" => (5, 40),
                    _ => (0, 0),
                };
                let label = if zones.len() > 1 { zone.to_string() } else { String::new() };
                self.hosts.push(Host {
                    domains: [label, rack, format!("{zone}{number}")],
                    cpu,
                    neighbours: (cpu * percent / 100, pods),
                    is_in_pool: if in_pool == 0 { number == 0 } else { number >= count },
                    is_dead: false,
                });
            }
        }
    }

    /// The first host dies. An operator may add a fourth member for the one that it had.
    fn add_failure(&mut self) {
        self.hosts[0].is_dead = self.value("dead") != "none";
        if self.value("dead") == "member" {
            let mut running: Vec<usize> = (0..self.hosts.len()).collect();
            running.sort_by_key(|host| {
                let Host { neighbours, domains, cpu, .. } = &self.hosts[*host];
                (2 * neighbours.0 > *cpu, domains[2].len(), &domains[2][1..])
            });
            running.truncate(3);
            self.databases
                .push(Database { running, ..Database::new("old".into(), Engine::Etcd, 4, 500) });
        }
    }

    fn unlike_members(&self, number: usize) -> Members {
        match self.value("members") {
            "unequal" => Members::Unequal([[1, 4, 7], [4, 1, 7], [7, 4, 1], [2, 2, 8]][number % 4]),
            "two-sites" if self.value("zones").len() > 2 => Members::TwoSites,
            _ => Members::Arbiter,
        }
    }

    /// Adds databases until the pool and the whole cluster have the load.
    fn add_databases(&mut self, random: &mut ChaCha8Rng) {
        use Engine::{Cassandra, CloudNativePg, Etcd, Kafka, MongoDb, Zalando};
        let quorums = [(Etcd, 3), (Etcd, 3), (Etcd, 5), (MongoDb, 3)];
        let postgresql = [(CloudNativePg, 3), (CloudNativePg, 2), (Zalando, 3), (Etcd, 3)];
        let cassandra = [(Cassandra, 6), (Cassandra, 6), (Cassandra, 3), (Zalando, 2)];
        let kafka = [(Kafka, 3), (Kafka, 6), (Etcd, 3), (CloudNativePg, 1)];
        let kinds = match self.value("engines") {
            "quorums" => quorums.to_vec(),
            "postgresql" => postgresql.to_vec(),
            "cassandra" => cassandra.to_vec(),
            "kafka" => kafka.to_vec(),
            _ => [quorums, postgresql, cassandra, kafka].concat(),
        };
        let mut left = [false, true].map(|is_in_pool| {
            let room = |host: &Host| {
                i64::from(host.cpu * self.load() / 100) - i64::from(host.neighbours.0)
            };
            self.usable(is_in_pool).map(room).sum::<i64>()
        });
        let large = (self.value("requests") == "large-last").then(|| {
            let [small, _] = self.small_and_large_host();
            let cpu = if self.value("hosts") == "few-large" { small + 4_000 } else { 5_000 };
            left[0] -= 3 * i64::from(cpu);
            Database::new("large".into(), Etcd, 3, cpu)
        });

        for number in 0..40 {
            let (engine, size) = *kinds.choose(random).unwrap();
            let drawn = [(); 4].map(|()| random.random_range(0..4));
            let mut database = Database::new(format!("db{number}"), engine, size, 2_000);
            if self.value("requests") == "varied" {
                database.cpu = 500 << drawn[0];
                database.memory = database.cpu * [2, 4, 4, 6][drawn[1]];
            }
            if matches!((engine, size), (Etcd | MongoDb, 3)) && self.value("members") != "equal" {
                database.engine = MongoDb;
                database.members = self.unlike_members(number);
            }
            database.gibibytes = if drawn[2] == 0 { 200 } else { 50 };
            database.is_in_pool = self.value("pools") != "one" && drawn[3] == 0;
            let is_apart = database.is_in_pool && self.value("pools") == "tainted";
            let charged = &mut left[usize::from(is_apart)..=usize::from(database.is_in_pool)];
            let needed: i64 = (0..size).map(|member| i64::from(database.requests(member)[0])).sum();
            if charged.iter().all(|left| *left >= needed) {
                charged.iter_mut().for_each(|left| *left -= needed);
                if self.value("requests") == "some-none" && drawn[0] < 2 {
                    (database.cpu, database.memory) = (0, 0);
                }
                self.databases.push(database);
            }
        }
        self.databases.extend(large);
    }
}
