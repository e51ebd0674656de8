//! The simulator answers the questions of a user, for experiments, dumps and manifests.

mod bench;
mod counts;
mod dumps;
pub mod first_hour;
mod inputs;
mod random;

use std::fs;

use serde_json::{Value, json};

use crate::command::{Answer, program, saved_as};

const DATA: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/data/simulator");
pub const POOL: &str = "pools: [{name: db, zones: {a: 3, b: 3, c: 2}, cpu: 8, memory: 32Gi}]";

/// Runs a command line among the inputs.
#[track_caller]
pub fn run(line: &str) -> Answer {
    Answer::of(program(line, &[]).current_dir(DATA))
}

#[track_caller]
pub fn answer(line: &str) -> Value {
    run(&format!("{line} -o json")).json()
}

/// The command exits with this code, and one of its outputs has each text, wherever lines break.
#[track_caller]
pub fn check(line: &str, code: i32, expected: &[&str]) {
    let answer = Answer::or_refusal(program(line, &[]).current_dir(DATA));
    answer.exits(code);
    for part in expected {
        answer.mentions(part);
    }
}

pub fn experiment(name: &str, fields: &str) -> String {
    saved_as(name, format!("apiVersion: quorate.dev/v1alpha1\nkind: Experiment\n{fields}\n"))
}

pub fn input(name: &str) -> String {
    fs::read_to_string(format!("{DATA}/{name}")).unwrap()
}

/// One field of each row.
pub fn column(rows: &Value, field: &str) -> Value {
    rows.as_array().unwrap().iter().map(|row| row[field].clone()).collect()
}

#[test]
#[ignore = "needs more time"]
fn each_format_has_the_same_verdict_and_starts_with_what_never_starts() {
    let large = saved_as("large-pg.yaml", input("pg.yaml").replace("cpu: 2", "cpu: 9"));
    let dead =
        experiment("dead.yaml", &format!("{POOL}\nworkloads: [{{count: 4, manifest: {large}}}]"));
    for (arguments, start) in [
        (dead.clone(), "4 of 4 databases would never start"),
        (format!("{dead} --seeds 2"), "4 of 4 databases would never start"),
        ("twenty.yaml --compare kube-scheduler".into(), "9 of 20 databases would never start"),
    ] {
        let line = format!("simulate {arguments}");
        let report = answer(&line);
        let verdict = report["verdict"].as_str().unwrap();
        assert!(verdict.starts_with(start), "{verdict}");
        check(&line, 0, &[verdict]);
        check(&format!("{line} -o html"), 0, &[&format!("<h1>{verdict}</h1>")]);
    }
    check(&format!("simulate {dead} -o html"), 0, &["no node takes", "8 Insufficient cpu"]);
}

#[test]
fn a_simulation_names_the_zone_that_is_down() {
    check("simulate ../day-two/zone-down.json", 0, &["Down now: zone c. No new pod goes there."]);
}

#[test]
#[ignore = "needs more time"]
fn each_command_derives_the_pods_of_operators_or_names_them() {
    check("simulate operator.yaml --fail-on pending", 0, &["All 18 pending pods get a node"]);
    let pg = saved_as("one-pg.yaml", input("pg.yaml").replace("-$(number)", ""));
    check(&format!("simulate --snapshot healthy.json --snapshot {pg}"), 0, &["All 3 pending pods"]);
    check(
        &format!("simulate {pg}"),
        0,
        &["All 3 pending pods", "three zones of large, empty nodes"],
    );
    for flag in ["--snapshot", "--manifests"] {
        check(&format!("{flag} operator.yaml"), 0, &["✓ default/pg-1"]);
    }
    check("what-if lose zone=a --snapshot operator.yaml", 0, &["and 3 more"]);
    check("--snapshot healthy.json --snapshot pg.yaml", 0, &["no pods of Cluster default/pg-"]);

    let other = "{apiVersion: example.com/v1, kind: FooDB, metadata: {name: x}, spec: {size: 3}}";
    let line = format!("simulate --snapshot one.yaml --snapshot {}", saved_as("foo.yaml", other));
    check(&format!("{line} --fail-on unknown"), 1, &["not known: FooDB default/x"]);
}

#[test]
#[ignore = "needs more time"]
fn what_an_experiment_leaves_out_gets_a_named_default() {
    check("simulate first-try.yaml", 0, &["All 18", "110 pods per node; a zonal StorageClass"]);
    check("simulate add-pool.yaml --fail-on pending", 0, &["driver ebs.csi.aws.com on new nodes"]);
    let claim = &answer("simulate no-class.yaml")["claims"][0];
    assert!(claim["reachedFrom"].to_string().contains("zone"), "{claim}");

    let class = input("class.yaml");
    let class = saved_as("anywhere.yaml", class.split("allowedTopologies").next().unwrap());
    let line = format!("simulate --snapshot no-class.yaml --snapshot {class}");
    check(&line, 0, &["volumes of gp3 reach all zones"]);
}

#[test]
#[ignore = "needs more time"]
fn each_engine_of_the_manual_gives_databases_that_survive_a_zone() {
    let manual = include_str!("../../../docs/simulate.md");
    let list = manual.split_once("The engines are").unwrap().1.split('.').next().unwrap();
    let engines = list.split('`').skip(1).step_by(2);
    let databases: Vec<Value> = engines.map(|it| json!({"engine": it, "count": 2})).collect();
    let pools = "pools: [{name: db, zones: {a: 2, b: 2, c: 2, d: 2}, cpu: 64, memory: 256Gi}]";
    let file = experiment("engines.yaml", &format!("{pools}\ndatabases: {}", json!(databases)));

    let report = answer(&format!("simulate {file}"));
    assert_eq!(report["databases"], 2 * databases.len());
    assert_eq!([&report["neverStarted"], &report["atRisk"]], [&json!([]); 2]);
    let unknown = report["unknown"].to_string();
    assert!(unknown.contains("rabbitmq-0") && !unknown.contains("etcd"), "{unknown}");
}

#[test]
fn a_mistake_in_a_short_form_names_its_field() {
    let good = format!("{POOL}\ndatabases: [{{engine: etcd, size: 3, count: 2}}]");
    for (old, new, expected) in [
        ("etcd", "etdc", "databases[0].engine: \"etdc\": expected cassandra"),
        ("size: 3", "size: 0", "databases[0].size: 0"),
        ("count: 2", "count: 999999", "databases[0].count"),
        ("cpu: 8, ", "", "pools[0].cpu"),
        ("32Gi", "32", "pools[0].memory: 32: expected a unit"),
        ("32Gi", "32GB", "pools[0].memory"),
        ("{a: 3, b: 3, c: 2}", "{}", "pools[0].zones"),
    ] {
        let file = experiment("mistake.yaml", &good.replace(old, new));
        check(&format!("simulate {file}"), 2, &["mistake.yaml", expected]);
    }
}

#[test]
#[ignore = "needs more time"]
fn exact_places_pods_with_claims() {
    for (input, databases) in [("one.yaml", 1), ("--demo", 6)] {
        let exact = &answer(&format!("simulate {input} --compare exact"))["compare"][1];
        let found = json!([exact["proven"], exact["pending"], exact["databases"], exact["atRisk"]]);
        assert_eq!(found, json!([true, 0, databases, []]), "{input}");
    }
}

#[test]
fn exact_keeps_a_required_level() {
    let policy = input("policy-7d.yaml").replace("team0", "default").replace("rule: promotion", "");
    let policy = saved_as("required.yaml", policy.replace("app: etcd", "app: etcd-8"));
    let tight = input("nine.yaml").replace("count: 2", "count: 1").replace("count: 9", "count: 1");
    let tight = tight.replace("zone: c}, allocatable: {cpu: 8", "zone: c}, allocatable: {cpu: 1");
    let set = saved_as("etcd-8.yaml", input("etcd.yaml").replace("$(number)", "8"));
    let tight = saved_as("tight.yaml", tight.split("workloads").next().unwrap());

    let line = format!("simulate --snapshot {tight} --snapshot {set} --compare exact");
    let pending = |line: &str| column(&answer(line)["compare"], "pending");
    assert_eq!(pending(&line), json!([0, 0]));
    assert_eq!(pending(&format!("{line} --snapshot {policy}")), json!([1, 1]));
}

#[test]
#[ignore = "needs more time"]
fn a_member_that_waits_in_vain_is_named_and_is_a_risk() {
    let wait = "etcd-8-2 first waits up to 3 minutes for a safer node, and then takes an unsafe";
    check("simulate nine.yaml --fail-on risk", 1, &["1 of 9 databases would stop", wait]);
    check("simulate one.yaml --fail-on risk,pending", 0, &["default/etcd-0-2"]);
}

#[test]
#[ignore = "needs more time"]
fn configurations_are_compared_with_the_stock_rival() {
    let rival =
        |file: &str| answer(&format!("simulate {file} --compare parity"))["compare"][1].take();
    assert_eq!(rival("packed.yaml")["risk"], rival("no-class.yaml")["risk"]);

    let line = "simulate no-class.yaml --compare pack.yaml,quorate,kube-scheduler";
    let day = saved_as("day.yaml", "{apiVersion: quorate.dev/v1alpha1, kind: Timeline, days: 1}");
    for line in [line.to_owned(), format!("{line} --timeline {day}")] {
        let rows = &answer(&line)["compare"];
        assert_eq!(column(rows, "name"), json!(["pack.yaml", "Quorate", "kube-scheduler"]));
        assert_eq!([&rows[0]["nodesUsed"], &rows[2]["nodesUsed"]], [3, 8], "{line}");
        assert_eq!(rows[0]["utilisation"]["cpu"]["percent"], 37.5);
        assert_eq!(answer(&format!("{line} --seeds 2"))["summary"]["nodesUsed"][0]["max"], 3);
    }
    check(&format!("{line} --seeds 2 -o html"), 0, &["<title>3 in 2 of 2 seeds</title></circle>"]);
}

#[test]
fn csv_has_a_row_for_each_strategy_and_seed_and_no_formula() {
    let file = experiment("=1+1,\"x", &format!("{POOL}\ndatabases: [{{engine: etcd}}]"));
    let output = run(&format!("simulate {file} --compare parity --seeds 2 -o csv")).stdout;
    let rows: Vec<_> =
        csv::Reader::from_reader(output.as_bytes()).records().map(Result::unwrap).collect();
    assert!(rows.iter().all(|row| &row[0] == "'=1+1,\"x"), "{rows:?}");
    let runs: Vec<String> = rows.iter().map(|row| format!("{} {}", &row[1], &row[2])).collect();
    assert_eq!(runs, ["Quorate 1", "kube-scheduler 1", "Quorate 2", "kube-scheduler 2"]);
}

#[test]
#[ignore = "needs more time"]
fn the_databases_of_a_dump_are_placed_anew_on_request() {
    check("simulate pinned.json --compare parity", 0, &["nothing to place", "simulate --anew"]);
    let maps = ["today, 5 of 6 would stop", "With kube-scheduler and Quorate:"];
    check("simulate --snapshot pinned.json --anew --fail-on risk,pending", 0, &maps);
    assert_eq!(answer("simulate pinned.json --anew")["placed"], 18, "other pods stay");
}

#[test]
fn the_placement_of_today_counts_the_databases_that_are_not_known() {
    let dump = saved_as("acme.json", input("healthy.json").replace("etcd", "acme"));
    check(&format!("simulate {dump} --anew"), 0, &["placed today", "could not be fully checked"]);
}

#[test]
#[ignore = "needs more time"]
fn the_verdict_of_a_timeline_counts_the_databases_that_are_not_known() {
    let set = saved_as("acme.yaml", input("etcd.yaml").replace("etcd", "acme"));
    let cluster = saved_as("acmes.yaml", input("no-class.yaml").replace("etcd.yaml", &set));
    let day = saved_as("calm.yaml", "{apiVersion: quorate.dev/v1alpha1, kind: Timeline, days: 1}");
    let line = format!("simulate {cluster} --timeline {day} --compare quorate");
    for line in [format!("{line} --seeds 2"), line] {
        check(&line, 0, &["4 of them could not be fully checked."]);
    }
    let expected = ["4 databases could not be fully checked", "no other database would stop"];
    check(&format!("simulate {cluster} --compare parity"), 0, &expected);
}

#[test]
#[ignore = "needs more time"]
fn a_timeline_on_a_dump_starts_with_its_databases_and_names_what_it_assumes() {
    let days = input("month.yaml").replace("days: 30", "days: 3");
    let days =
        days.replace("topology.kubernetes.io/zone, duration: 4h", "zone, duration: 1d, at: 1d");
    let line = format!("simulate pinned.json --timeline {}", saved_as("days.yaml", days));
    let expected = [
        "your databases would be down for",
        "5 drains, 1 upgrade, 1 outage and no autoscaler",
        "each strategy: team1",
        "plan --snapshot pinned.json",
    ];
    for format in ["text", "html"] {
        check(&format!("{line} --compare hard-spread,quorate -o {format}"), 0, &expected);
    }
    check(&format!("{line} --why team0/etcd-0"), 0, &["Quorate placed team0/etcd-0 on n"]);
    check(&format!("{line} --fill 90%"), 2, &["a plan for --fill"]);

    let report = answer("simulate --snapshot healthy.json --snapshot policy-7d.yaml");
    assert_eq!(report["refusedPolicies"], json!([]));
}

#[test]
#[ignore = "needs more time"]
fn why_shows_the_decision_that_the_simulation_has_made() {
    for input in ["nine.yaml", "packed.yaml", "pinned.json --anew --seed 3"] {
        let report = answer(&format!("simulate {input}"));
        for pod in report["pods"].as_array().unwrap().iter().rev().step_by(10) {
            let [namespace, name] = ["namespace", "name"].map(|it| pod[it].as_str().unwrap());
            let why = answer(&format!("simulate {input} --why {namespace}/{name}"));
            assert_eq!([&why["node"], &why["best"][0]["node"]], [&pod["node"]; 2], "{input}");
        }
    }
    check("simulate nine.yaml --why etcd-0-0", 0, &["8 of 8 nodes passed the filters"]);
    check("simulate twenty.yaml --why etcd-19-0", 0, &["stays Pending", "Insufficient cpu"]);
    check("simulate pinned.json --why team0/etcd-0", 0, &["is on n2 already"]);
    check("simulate one.yaml --why etcd-1-0", 2, &["found no pod"]);
}
