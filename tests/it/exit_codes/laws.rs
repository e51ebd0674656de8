//! Worse never passes where better fails, and an ordinary day never fails.

use std::path::Path;

use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use super::lives::{Database, HOSTS, Kind, Stage, ago, cluster};
use crate::audit::worse::{Way, stopped, victims};
use crate::command::{Answer, Dump, program};
use crate::triage::dumps;

const KINDS: [Kind; 9] = [
    Kind::CloudNativePg,
    Kind::CloudNativePg,
    Kind::Ordered("etcd"),
    Kind::Parallel("etcd"),
    Kind::Parallel("zookeeper"),
    Kind::Ordered("mongo"),
    Kind::Parallel("rabbitmq"),
    Kind::Ordered("redis"),
    Kind::Ordered("example/own-database"),
];
/// Larger inputs have a database for each of these cases several times.
const DATABASES_MAX: usize = 2;

fn random_databases(chance: &mut ChaCha8Rng, is_spread: bool) -> Vec<Database> {
    let databases = (0..chance.random_range(1..=2)).map(|number| {
        let kind = *KINDS.choose(chance).unwrap();
        // A queue has three copies, so no placement of five members survives the loss of a zone.
        let most = if is_spread && kind == Kind::Parallel("rabbitmq") { 3 } else { 5 };
        let size = most.min(*[1, 2, 3, 3, 5].choose(chance).unwrap());
        let first = chance.random_range(0..HOSTS);
        let host =
            |at| if is_spread { (first + at) % HOSTS } else { chance.random_range(0..HOSTS) };
        let hosts = Vec::from_iter((0..size).map(host));
        Database::new(&format!("db{number}"), kind, &hosts)
    });
    databases.collect()
}

fn without_primary(dump: Dump) -> Dump {
    dump.with("Pod", |pod| {
        for (key, role) in pod["metadata"]["labels"].as_object_mut().into_iter().flatten() {
            if key.to_lowercase().ends_with("role") && (*role == "primary" || *role == "master") {
                *role = json!("replica");
            }
        }
    })
}

/// Stops the members of each database one after the other, and takes its primary away on the way.
fn check_stops(start: &Dump, ways: &[Way], chance: &mut ChaCha8Rng) -> Vec<String> {
    let mut found = Vec::new();
    for (name, sets) in victims(start).into_iter().take(DATABASES_MAX) {
        let mut pods = Vec::from_iter(sets.into_iter().max_by_key(|it| it.len()).unwrap());
        pods.shuffle(chance);
        let way = *ways.choose(chance).unwrap();
        let demotion = chance.random_range(0..=pods.len());
        let audit = |dump: &Dump| {
            Answer::or_refusal(&mut program("audit", &[&name, "--snapshot", &dump.file()]))
        };

        let mut dump = start.clone();
        let mut has_failed = audit(&dump).code == 1;
        for step in 0..=pods.len() {
            dump = match step == demotion {
                true => without_primary(dump),
                false => {
                    stopped(&dump, &[pods[step - usize::from(step > demotion)].clone()].into(), way)
                }
            };
            let answer = audit(&dump);
            if has_failed && answer.code == 0 {
                found.push(format!("{name} passes in step {step} of {way:?}: {}", dump.file()));
                break;
            }
            has_failed |= answer.code == 1;
        }
    }
    found
}

/// Lets all budgets allow fewer and fewer evictions.
fn check_budgets(start: &Dump) -> Vec<String> {
    let mut start = start.clone();
    let node = start.all("Pod").find_map(|pod| Some(pod["spec"]["nodeName"].as_str()?.to_owned()));
    let Some(node) = node.filter(|_| start.all("PodDisruptionBudget").count() > 0) else {
        return Vec::new();
    };
    let allowing = |most: Option<u32>| {
        start.clone().with("PodDisruptionBudget", |budget| {
            let Some(most) = most else { return };
            budget["status"] = Value::Null;
            budget["spec"] =
                json!({"selector": budget["spec"]["selector"], "maxUnavailable": most});
        })
    };
    let mut found = Vec::new();
    for command in ["what-if upgrade".to_owned(), format!("what-if drain {node}")] {
        let code = |most| {
            let flags = ["--fail-on", "blocked", "--snapshot", &allowing(most).file()];
            Answer::or_refusal(&mut program(&command, &flags)).code
        };
        let [as_it_is, two, one, none] = [None, Some(2), Some(1), Some(0)].map(code);
        if [(two, one), (one, none), (as_it_is, none)].contains(&(1, 0)) {
            found.push(format!("{command} passes with a tighter budget: {}", start.file()));
        }
    }
    found
}

fn with_budgets(databases: &[Database]) -> Dump {
    let mut dump = cluster(databases);
    dump.0.extend(databases.iter().map(|Database { name, .. }| {
        json!({
            "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
            "metadata": {"name": name, "namespace": "shop"},
            "spec": {"selector": {"matchLabels": {"db": name}}, "minAvailable": 1},
        })
    }));
    dump
}

/// The stages of the members after each event, while all but the `old` ones join.
fn joining(database: &Database, chance: &mut ChaCha8Rng) -> Vec<Vec<Stage>> {
    let first = if database.kind == Kind::CloudNativePg { Stage::Filling } else { Stage::Pending };
    let new = database.old..database.hosts.len();
    let mut stages = database.stages.clone();
    let mut events = Vec::from_iter(new.clone().flat_map(|member| [member; 3]));
    stages[new.clone()].fill(Stage::Absent);
    if matches!(database.kind, Kind::Parallel(_)) {
        stages[new.clone()].fill(first);
        events = new.flat_map(|member| [member; 2]).collect();
        events.shuffle(chance);
    }
    let states = events.into_iter().map(|member| {
        stages[member] = match stages[member] {
            Stage::Absent => first,
            Stage::Starting => Stage::Ready,
            _ => Stage::Starting,
        };
        stages.clone()
    });
    states.collect()
}

/// Installs or grows the first of some well-placed databases, and then switches it off.
fn check_ordinary_day(chance: &mut ChaCha8Rng) -> Vec<String> {
    let mut databases = random_databases(chance, true);
    let Database { kind, hosts, .. } = databases[0].clone();
    // A database that needs a majority is really down while it grows from one or two members.
    let sizes: &[usize] = if kind == Kind::CloudNativePg { &[0, 1, 2] } else { &[0, 3] };
    databases[0].old = hosts.len().min(*sizes.choose(chance).unwrap());
    let mut dumps = vec![cluster(&databases)];
    for stages in joining(&databases[0].clone(), chance) {
        databases[0].stages = stages;
        dumps.push(cluster(&databases));
    }

    let mut off = match kind {
        Kind::CloudNativePg => {
            dumps[0].clone().set("db0", "metadata.annotations.cnpg.io/hibernation", json!("on"))
        }
        _ => dumps[0].clone().set("db0", "spec.replicas", json!(0)),
    };
    let is_member = |it: &Value| it["kind"] == "Pod" && it["metadata"]["labels"]["db"] == "db0";
    // CloudNativePG stops its primary first, and a StatefulSet its last member.
    let next = |off: &Dump| match kind {
        Kind::CloudNativePg => off.0.iter().position(is_member),
        _ => off.0.iter().rposition(is_member),
    };
    while let Some(member) = next(&off) {
        off.0[member]["metadata"]["deletionTimestamp"] = json!(ago(0));
        dumps.push(off.clone());
        off.0.remove(member);
    }
    dumps.push(off);
    let failing = dumps.iter().filter(|dump| dump.ask("audit").code != 0);
    failing.map(|dump| format!("an ordinary day fails: {}", dump.file())).collect()
}

#[test]
#[ignore = "needs many seeds"]
fn the_exit_code_follows_the_state_of_200_random_clusters() {
    let found = one_in(47).of(0..204).flat_map(|seed| {
        let chance = &mut ChaCha8Rng::seed_from_u64(seed);
        let dump = with_budgets(&random_databases(chance, seed % 2 == 0));
        let ways = &[Way::Unready, Way::Pending, Way::Failed, Way::Deleted];
        let found =
            [check_stops(&dump, ways, chance), check_budgets(&dump), check_ordinary_day(chance)];
        found.concat().into_iter().map(move |fault| format!("seed {seed}: {fault}"))
    });
    let found = Vec::from_iter(found);
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
#[ignore = "needs many seeds"]
fn worse_never_passes_in_any_test_dump() {
    let chance = &mut ChaCha8Rng::seed_from_u64(0);
    let mut found = Vec::new();
    let mut checked = 0;
    let sample = one_in(47);
    for file in sample.of(dumps(Path::new("tests/data"))) {
        let name = file.strip_prefix("tests/data").unwrap().with_extension("");
        let dump = Dump::of(name.to_str().unwrap());
        if Answer::or_refusal(&mut program("audit --snapshot", &[&dump.file()])).code == 2 {
            continue;
        }
        // Many dumps lack claims and workloads. Without its pods, their database looks new.
        let ways = &[Way::Unready, Way::Pending];
        let faults = [check_stops(&dump, ways, chance), check_budgets(&dump)].concat();
        found.extend(faults.into_iter().map(|fault| format!("{}: {fault}", name.display())));
        checked += 1;
    }
    assert!(checked > sample.share(300) && found.is_empty(), "{checked} dumps: {found:#?}");
}
