//! Searches for clusters in which Quorate does worse than kube-scheduler or hard constraints.
//!
//! Hand-written families miss what nobody has thought of. Here, each property of a cluster is drawn
//! by itself, and Quorate has to keep up for each value of each. `QUORATE_REGRETS_PROGRAM` plays
//! another build, and `--nocapture` shows the sums. Shrinking the losses takes long, so only a
//! failure, or a number of clusters in `QUORATE_REGRETS`, shows them.

mod cluster;
mod judge;
mod margin;
mod objects;

use quorate::internal::testing::one_in;
use rayon::prelude::*;
use serde_json::{Value, json};

use self::cluster::{Cluster, Database, Engine, Host, Members, PROPERTIES};
use self::judge::{Fault, fault};
use crate::child;
use crate::command::Answer;

const STRATEGIES: [&str; 3] = ["quorate", "kube-scheduler", "hard"];

/// The hosts of the placed members of each database. The inputs stay for `simulate --why`.
fn place<'a>(cluster: &'a Cluster, strategy: &str, name: &str) -> Vec<Vec<&'a Host>> {
    let folder = format!("{}/regrets/{name}-{strategy}", env!("CARGO_TARGET_TMPDIR"));
    std::fs::create_dir_all(&folder).unwrap();
    let write = |file: &str, content: Value| {
        std::fs::write(format!("{folder}/{file}"), content.to_string()).unwrap();
    };
    let items = objects::objects(cluster, strategy == "hard");
    write("cluster.json", json!({"apiVersion": "v1", "kind": "List", "items": items}));
    let api = "quorate.dev/v1alpha1";
    let profile = json!({"base": if strategy == "quorate" { "database" } else { "parity" }});
    write(
        "config.json",
        json!({"apiVersion": api, "kind": "SchedulerConfiguration", "profiles": [profile]}),
    );
    // Each wait for a safer node ends before the next pod comes.
    let experiment = json!({
        "apiVersion": api, "kind": "Experiment", "seed": cluster.seed,
        "manifests": ["cluster.json"], "configuration": "config.json",
        "arrivals": {"intervalMilliseconds": 200_000},
    });
    write("experiment.yaml", experiment);

    let program = std::env::var("QUORATE_REGRETS_PROGRAM");
    let mut command = child::command(program.as_deref().unwrap_or(env!("CARGO_BIN_EXE_quorate")));
    let report = Answer::of(command.args(["simulate", &folder, "--output=json"])).json();
    let hosts = cluster.databases.iter().map(|database| {
        let new = (database.running.len()..database.size).filter_map(|member| {
            let name = database.pod_name(member);
            let mut pods = report["pods"].as_array().unwrap().iter();
            let pod = pods.find(|pod| pod["namespace"] == database.name && pod["name"] == name);
            cluster.hosts.iter().find(|host| pod.unwrap()["node"] == host.domains[2])
        });
        database.running.iter().map(|host| &cluster.hosts[*host]).chain(new).collect()
    });
    hosts.collect()
}

fn faults<'a>(cluster: &'a Cluster, strategy: &str, name: &str) -> Vec<(&'a Database, Fault)> {
    if cluster.databases.is_empty() {
        return Vec::new();
    }
    let placed = cluster.databases.iter().zip(place(cluster, strategy, name));
    placed
        .filter_map(|(database, hosts)| Some((database, fault(cluster, database, &hosts)?)))
        .collect()
}

/// The number of bad databases. Each thread of the search reuses one folder.
fn bad(cluster: &Cluster, strategy: &str) -> i64 {
    faults(cluster, strategy, &format!("thread-{}", rayon::current_thread_index().unwrap())).len()
        as i64
}

/// Makes each property plain and drops each database that the loss does not need.
fn shrink(mut cluster: Cluster, rival: &str) -> String {
    let loses = |cluster: &Cluster| {
        let ours = bad(cluster, "quorate");
        ours > 0 && ours > bad(cluster, rival)
    };
    for (property, (_, all)) in PROPERTIES.iter().enumerate() {
        let mut values = cluster.values;
        values[property] = all[0];
        let plainer = Cluster::with(cluster.seed, values);
        if values != cluster.values && loses(&plainer) {
            cluster = plainer;
        }
    }
    for database in (0..cluster.databases.len()).rev() {
        let mut fewer = cluster.clone();
        fewer.databases.remove(database);
        if loses(&fewer) {
            cluster = fewer;
        }
    }

    let name = format!("seed-{}", cluster.seed);
    let needed = PROPERTIES.iter().zip(cluster.values).filter(|((_, all), value)| all[0] != *value);
    let needed: Vec<_> = needed.map(|((name, _), value)| format!("{name}={value}")).collect();
    let [ours, theirs] = ["quorate", rival].map(|strategy| {
        let found = faults(&cluster, strategy, &name).into_iter();
        Vec::from_iter(found.map(|(bad, fault)| format!("{} {:?} {fault:?}", bad.name, bad.engine)))
    });
    let size = cluster.databases.len();
    format!("{name}, {size} databases, {}: {ours:?}; {rival}: {theirs:?}", needed.join(" "))
}

/// Returns each cluster with the bad databases of each strategy.
fn play(clusters: u64) -> Vec<(Cluster, [i64; 3])> {
    let drawn = (0..clusters).into_par_iter().map(Cluster::draw);
    drawn
        .map(|cluster| (cluster.clone(), STRATEGIES.map(|strategy| bad(&cluster, strategy))))
        .collect()
}

/// The values with which Quorate has more bad databases than a rival, beyond two standard errors.
fn regrets(played: &[(Cluster, [i64; 3])]) -> Vec<String> {
    let values =
        PROPERTIES.iter().flat_map(|(name, all)| all.iter().map(move |value| (name, value)));
    let mut found = Vec::new();
    for (name, value) in values {
        let with_value = played.iter().filter(|(cluster, _)| cluster.value(name) == *value);
        let sum = |term: &dyn Fn(&[i64; 3]) -> i64| {
            with_value.clone().map(|(_, bad)| term(bad)).sum::<i64>()
        };
        let sums = [0, 1, 2].map(|strategy| sum(&|bad| bad[strategy]));
        let line = format!("{name}={value}: {sums:?} bad databases with {STRATEGIES:?}");
        println!("{line}");
        let noise = |rival: usize| (4 * sum(&|bad| (bad[0] - bad[rival]).pow(2))).isqrt();
        if [1, 2].into_iter().any(|rival| sums[0] > sums[rival] + noise(rival)) {
            found.push(line);
        }
    }
    found
}

#[test]
#[ignore = "needs many seeds"]
fn no_value_of_a_property_has_a_regret() {
    let count = std::env::var("QUORATE_REGRETS").ok().map(|it| it.parse().unwrap());
    let played = play(count.unwrap_or(one_in(37).share(2_000) as u64));
    let [ours, stock] = [0, 1].map(|at| played.iter().map(|(_, bad)| bad[at]).sum::<i64>());
    assert!(ours < stock, "{ours} {stock}");
    let found = regrets(&played);
    if found.is_empty() && count.is_none() {
        return;
    }
    played.into_par_iter().filter(|(cluster, _)| cluster.load() < 60).for_each(|(cluster, bad)| {
        if let Some(rival) = [1, 2].into_iter().find(|rival| bad[*rival] < bad[0]) {
            println!("{}", shrink(cluster, STRATEGIES[rival]));
        }
    });
    assert_eq!(found, [""; 0]);
}

/// A plain cluster with some other values, and runs of equal databases: their number, engine, size
/// and milli-CPU.
fn known(changes: &[(&str, &'static str)], runs: &[(usize, Engine, usize, u32)]) -> Cluster {
    let values = PROPERTIES.map(|(name, all)| {
        changes.iter().find(|(changed, _)| *changed == name).map_or(all[0], |(_, value)| value)
    });
    let all = runs.iter().flat_map(|run| std::iter::repeat_n(*run, run.0)).zip(0..);
    let all = all.map(|((_, engine, size, cpu), number)| {
        Database::new(format!("db{number}"), engine, size, cpu)
    });
    Cluster { databases: all.collect(), ..Cluster::with(0, values) }
}

#[track_caller]
fn assert_all_good(name: &str, cluster: &Cluster) {
    let found = faults(cluster, "quorate", name);
    assert!(found.is_empty(), "{found:?}");
}

#[test]
fn a_margin_does_not_use_up_the_zone_that_a_quorum_needs() {
    let runs = [(4, Engine::CloudNativePg, 3, 3_700), (1, Engine::Etcd, 3, 2_000)];
    assert_all_good("small-zone", &known(&[("zones", "331")], &runs));
}

#[test]
fn the_margin_stays_while_the_small_zone_has_plenty_of_room() {
    let cluster = known(&[("zones", "331")], &[(4, Engine::CloudNativePg, 3, 250)]);
    for hosts in place(&cluster, "quorate", "plenty") {
        assert!(hosts.iter().any(|host| host.domains[0] == "c"));
    }
}

#[test]
#[ignore = "needs more time"]
fn small_members_do_not_fill_the_large_hosts() {
    let runs = [(14, Engine::Etcd, 3, 2_000), (1, Engine::Etcd, 3, 22_000)];
    for zones in ["333", "9"] {
        assert_all_good("large-hosts", &known(&[("hosts", "few-large"), ("zones", zones)], &runs));
    }
}

#[test]
#[ignore = "needs more time"]
fn members_without_requests_avoid_full_hosts() {
    let runs = [(10, Engine::CloudNativePg, 3, 0)];
    for disks in ["zonal", "static"] {
        assert_all_good(
            "no-requests",
            &known(&[("neighbours", "packed"), ("disks", disks)], &runs),
        );
    }
}

/// So many MongoDB of two members with this milli-CPU, and an arbiter.
fn with_arbiters(zones: &'static str, members: Members, count: usize, cpu: u32) -> Cluster {
    let mut cluster = known(&[("zones", zones)], &[(count, Engine::MongoDb, 3, cpu)]);
    cluster.databases.iter_mut().for_each(|database| database.members = members);
    cluster
}

#[test]
fn an_arbiter_takes_the_host_that_is_too_small_for_the_members_with_data() {
    let mut cluster = with_arbiters("331", Members::Arbiter, 3, 4_000);
    let (witness, others) = cluster.hosts.split_last_mut().unwrap();
    witness.cpu = 3_900;
    others.iter_mut().for_each(|host| host.neighbours = (4_600, 1));
    assert_all_good("witness", &cluster);
}

#[test]
fn an_arbiter_takes_the_zone_that_the_members_with_data_do_not_select() {
    assert_all_good("two-sites", &with_arbiters("331", Members::TwoSites, 6, 1_000));
}

#[test]
fn arbiters_keep_their_databases_safe_once_the_small_zone_is_full() {
    let mut cluster = with_arbiters("332", Members::Arbiter, 8, 4_000);
    cluster.hosts.iter_mut().for_each(|host| host.cpu = 15_440);
    assert_all_good("arbiters", &cluster);
}
