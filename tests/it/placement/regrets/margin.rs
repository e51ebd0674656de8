//! New members get hosts and zones of their own, as they do with kube-scheduler.

use itertools::Itertools;
use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use rayon::prelude::*;

use super::cluster::{Cluster, Database, Engine, Host};
use super::{known, place};
use crate::command::run;

const CPU: u32 = 8_000;

/// Zones with so many hosts, of which other pods request the percentage that `load` returns. A
/// single zone has no label.
fn hosts(zones: &[u32], mut load: impl FnMut() -> u32) -> Vec<Host> {
    let names = ('a'..).zip(zones).flat_map(|(zone, count)| (0..*count).map(move |at| (zone, at)));
    let hosts = names.map(|(zone, at)| {
        let label = if zones.len() > 1 { zone.to_string() } else { String::new() };
        let domains = [label, String::new(), format!("{zone}{at}")];
        Host { domains, cpu: CPU, neighbours: (CPU * load() / 100, 1), ..Host::default() }
    });
    hosts.collect()
}

/// A small cluster, and whether its databases have to be in as many zones as with kube-scheduler.
fn draw(seed: u64) -> (Cluster, bool) {
    use Engine::{Etcd, Zalando};
    let random = &mut ChaCha8Rng::seed_from_u64(seed);
    let shapes: [&[u32]; 10] = [
        &[3],
        &[5],
        &[3, 1],
        &[2, 2],
        &[1, 1, 1],
        &[2, 2, 2],
        &[2, 1, 1],
        &[3, 3, 1],
        &[4, 1, 1],
        &[3, 2, 1, 1],
    ];
    let zones = *shapes.choose(random).unwrap();
    let [least, most] = *[[0, 0], [40, 40], [20, 50], [40, 80], [10, 90]].choose(random).unwrap();
    let hosts = hosts(zones, || random.random_range(least..=most));

    let kinds = [(Zalando, 2), (Zalando, 3), (Zalando, 3), (Zalando, 4), (Etcd, 3), (Etcd, 5)];
    let kinds = &kinds[..*[4, 6].choose(random).unwrap()];
    let databases = (0..random.random_range(1..=6)).map(|number| {
        let (engine, size) = *kinds.choose(random).unwrap();
        Database::new(format!("db{number}"), engine, size, 250 << random.random_range(0..3))
    });
    let databases = databases.collect_vec();
    let has_quorum = databases.iter().any(|database| database.engine == Etcd);
    let is_even = zones.iter().all_equal() && least == most;
    (Cluster { seed, hosts, databases, ..known(&[], &[]) }, is_even || !has_quorum)
}

fn domains(hosts: &[&Host], level: usize) -> usize {
    hosts.iter().map(|host| &host.domains[level]).unique().count()
}

/// The databases with two members on a host, of which one could safely be on a host without a
/// member that still has room at the end.
fn sharing_hosts(cluster: &Cluster, placed: &[Vec<&Host>]) -> Vec<String> {
    let all = || cluster.databases.iter().zip(placed);
    let count = |hosts: &[&Host], other: &Host, level: usize| {
        hosts.iter().filter(|host| host.domains[level] == other.domains[level]).count()
    };
    let free = |host: &Host| {
        let members: u32 = all().map(|(it, hosts)| it.cpu * count(hosts, host, 2) as u32).sum();
        host.cpu - host.neighbours.0 - members
    };
    let sharing = all().filter(|(database, hosts)| {
        let (_, spare) = database.units_and_spare();
        let shared = hosts.iter().filter(|host| count(hosts, host, 2) > 1);
        shared.cartesian_product(&cluster.hosts).any(|(shared, other)| {
            let is_safe = other.domains[0] == shared.domains[0] || count(hosts, other, 0) < spare;
            is_safe && count(hosts, other, 2) == 0 && free(other) >= database.cpu
        })
    });
    sharing.map(|(database, _)| format!("seed {}: {}", cluster.seed, database.name)).collect()
}

/// How many databases use fewer zones than they could.
fn sharing_zones(cluster: &Cluster, placed: &[Vec<&Host>]) -> usize {
    let zones = domains(&cluster.hosts.iter().collect_vec(), 0);
    placed.iter().filter(|hosts| domains(hosts, 0) < hosts.len().min(zones)).count()
}

#[test]
#[ignore = "needs many seeds"]
fn new_members_share_no_host_and_no_more_zones_than_with_kube_scheduler() {
    let seeds = one_in(29).of(0..2_000).collect_vec();
    let played = seeds.into_par_iter().map(|seed| {
        let (cluster, counts_zones) = draw(seed);
        let name = format!("margin-{}", rayon::current_thread_index().unwrap());
        let ours = place(&cluster, "quorate", &name);
        let zones = counts_zones.then(|| {
            let theirs = place(&cluster, "kube-scheduler", &name);
            [sharing_zones(&cluster, &ours), sharing_zones(&cluster, &theirs), ours.len()]
        });
        (sharing_hosts(&cluster, &ours), zones.unwrap_or_default())
    });
    let (hosts, zones): (Vec<_>, Vec<_>) = played.unzip();
    let [ours, theirs, all] = [0, 1, 2].map(|at| zones.iter().map(|it| it[at]).sum::<usize>());
    let hosts = hosts.concat();
    println!("{} share a host. Of {all}, {ours} share a zone, against {theirs}.", hosts.len());
    assert_eq!(hosts, [""; 0]);
    assert!(ours <= theirs + all / 50, "{ours} of {all} share a zone, against {theirs}");
}

fn of_postgresql(zones: &[u32], load: u32, size: usize) -> Cluster {
    Cluster { hosts: hosts(zones, || load), ..known(&[], &[(1, Engine::Zalando, size, 1_000)]) }
}

#[test]
fn a_host_weighs_more_than_a_zone() {
    // Small members leave plenty of room, so only the margin decides.
    let mut cluster = of_postgresql(&[3, 1], 0, 4);
    cluster.databases[0].cpu = 250;
    cluster.databases[0].memory = 1_000;
    assert_eq!(domains(&place(&cluster, "quorate", "host-first")[0], 2), 4);
}

#[test]
fn postgresql_leaves_a_small_zone_only_to_a_quorum_that_exists_and_keeps_its_hosts() {
    let spread = |cluster: &Cluster, name: &str| {
        let placed = place(cluster, "quorate", name);
        [0, 2].map(|level| domains(&placed[0], level))
    };
    let mut cluster = of_postgresql(&[3, 3, 1], 50, 3);
    assert_eq!(spread(&cluster, "alone"), [3, 3]);

    cluster.databases.push(Database::new("locks".into(), Engine::Etcd, 3, 1_000));
    assert_eq!(spread(&cluster, "beside-etcd"), [2, 3]);
    let folder = format!("{}/regrets/beside-etcd-quorate", env!("CARGO_TARGET_TMPDIR"));
    run("simulate --why db0/db-2", &[&folder]).says("another database needs three domains");

    cluster.hosts = hosts(&[6, 2, 2], || 50);
    assert_eq!(spread(&cluster, "two-small-zones"), [2, 3]);

    cluster.hosts = hosts(&[1, 1, 1], || 10);
    cluster.hosts[2].neighbours.0 = CPU * 7 / 10;
    assert_eq!(spread(&cluster, "three-hosts"), [3, 3]);
}
