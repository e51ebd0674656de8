//! `quorate bench` orders databases until a cluster is full.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use super::{answer, check, column, experiment, run};
use crate::command::saved_as;

const UNEQUAL: &str = "pools: [{name: db, zones: {a: 2, b: 2, c: 1}, cpu: 8, memory: 32Gi}]
databases:
- {engine: etcd, size: 3, cpu: 1}
- {engine: postgresql, size: 2, count: 2, cpu: 1}
- {engine: postgresql, name: single, size: 1, cpu: 2}";

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

fn runs(report: &Value) -> &[Value] {
    list(&report["clusters"][0]["runs"])
}

/// Judges an order of [`UNEQUAL`] by the names of its nodes, such as `db-a-0`.
fn state(order: &Value) -> &'static str {
    let nodes: Vec<&str> =
        list(&order["nodes"]).iter().map(|node| node.as_str().unwrap()).collect();
    if nodes.contains(&"") {
        return "pending";
    }
    if nodes.len() == 1 {
        return "neverSafe";
    }
    let zones: BTreeSet<&str> = nodes.iter().map(|node| &node[..4]).collect();
    if zones.len() == nodes.len() { "good" } else { "unsafe" }
}

#[test]
#[ignore = "needs more time"]
fn the_figures_follow_from_the_nodes_of_the_orders() {
    let report =
        answer(&format!("bench {} --seeds 3 --load 90", experiment("unequal.yaml", UNEQUAL)));
    assert_eq!(
        report["strategies"],
        json!(["Quorate", "kube-scheduler", "hard spread", "soft spread"])
    );
    let mut states: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for run in runs(&report) {
        let orders = list(&run["orders"]);
        let judged: Vec<&str> = orders.iter().map(state).collect();
        assert_eq!(column(&run["orders"], "state"), json!(judged), "{run}");
        states.entry(run["strategy"].as_str().unwrap()).or_default().extend(&judged);

        let fit = judged.iter().take_while(|state| matches!(**state, "good" | "neverSafe")).count();
        let safe = judged[..fit].iter().filter(|state| **state == "good").count();
        let figures = &run["figures"];
        assert_eq!(
            [&figures["fitSafely"], &figures["neverSafe"]],
            [&json!(safe), &json!(fit - safe)]
        );
        let early = orders.iter().filter(|order| order["loadPpm"].as_u64() <= Some(900_000));
        let count =
            |states: &[&str]| early.clone().filter(|order| states.contains(&state(order))).count();
        assert_eq!(figures["badAtLoad"], count(&["unsafe", "pending"]));
        assert_eq!(figures["safeAtLoad"], count(&["good"]));
        assert_eq!(figures["loadPpm"], orders[fit.min(orders.len() - 1)]["loadPpm"]);
        assert!(figures["primariesOnBusiestHost"].as_u64().unwrap() > 0);
        let time = |name: &str| figures[name].as_u64().unwrap();
        assert!((1..=time("decisionP99Microseconds")).contains(&time("decisionP50Microseconds")));
        // The orders end when not even a PostgreSQL with its 2 of 40 CPUs fits.
        assert!(orders.last().unwrap()["loadPpm"].as_u64().unwrap() > 950_000, "{run}");
    }
    assert!(states["kube-scheduler"].contains("unsafe"), "{states:?}");
    assert_eq!(states["hard spread"], ["good", "neverSafe", "pending"].into());

    let orders = |at: usize| column(&runs(&report)[at]["orders"], "like");
    assert_eq!((orders(1), orders(2)), (orders(0), orders(0)), "the same for each strategy");
    assert_ne!(orders(4), orders(0), "other orders with the next seed");
}

#[test]
#[ignore = "needs more time"]
fn weights_that_ignore_room_lose_on_four_hosts() {
    let line = "bench ../../../simulations/bench/four-hosts.yaml --seeds 3 --compare";
    check(&format!("{line} ../first-hour/old-weights.yaml,kube-scheduler"), 0, &["fewer than"]);
    let report = answer(&format!("{line} kube-scheduler"));
    assert_eq!(report["strategies"], json!(["Quorate", "kube-scheduler"]));
    assert!(!report["verdict"].as_str().unwrap().contains("fewer"), "{}", report["verdict"]);
}

#[test]
#[ignore = "needs more time"]
fn other_pods_stay_and_the_databases_of_a_dump_start_anew() {
    let report = answer("bench --demo --seeds 1 --compare quorate");
    let cluster = &report["clusters"][0];
    assert_eq!(list(&cluster["databases"]).len(), 6);
    assert!(runs(&report)[0]["figures"]["fitSafely"].as_u64().unwrap() >= 5, "{report}");

    let pod = json!({"containers": [{"name": "app", "resources": {"requests": {"cpu": "4"}}}]});
    let apps = json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "app"},
        "spec": {"template": {"spec": pod}}});
    let apps = saved_as("bench-apps.json", apps.to_string());
    let input = experiment("bench-apps.yaml", &format!("{UNEQUAL}\nmanifests: [{apps}]"));
    let report = answer(&format!("bench {input} --seeds 1 --compare quorate"));
    let orders = list(&runs(&report)[0]["orders"]);
    assert!(orders[0]["loadPpm"].as_u64().unwrap() > 500_000 && orders.len() < 11, "{report}");
}

#[test]
#[ignore = "needs more time"]
fn a_full_pool_ends_only_its_own_orders() {
    let fields = "pools:
- {name: big, zones: {a: 1, b: 1, c: 1}, cpu: 4, memory: 8Gi}
- {name: rest, zones: {a: 1, b: 1, c: 1}, cpu: 6, memory: 64Gi}
databases:
- {engine: kafka, cpu: 4, nodeSelector: {pool: big}}
- {engine: etcd, cpu: 1, nodeSelector: {pool: rest}}";
    let report = answer(&format!("bench {} --seeds 1", experiment("bench-pools.yaml", fields)));
    for run in runs(&report) {
        assert_eq!(run["figures"]["fitSafely"], 1 + 6, "{run}");
    }
}

#[test]
#[ignore = "needs more time"]
fn what_no_placement_protects_is_named_and_not_blamed_on_a_strategy() {
    let fields = "pools: [{name: db, zones: {a: 2, b: 2}, cpu: 3, memory: 32Gi}]
databases: [{engine: etcd}, {engine: postgresql, size: 2}]";
    let line = format!("bench {} --seeds 1", experiment("bench-two.yaml", fields));
    let report = answer(&line);
    assert_eq!(report["clusters"][0]["neverSafe"], json!(["default/etcd-0"]));
    let figure = |name: &str| runs(&report)[0]["figures"][name].as_u64().unwrap();
    assert!(figure("fitSafely") >= 2 && figure("neverSafe") >= 2, "{report}");
    check(&line, 0, &["wherever they run: default/etcd-0", "The other schedulers are simulated"]);
}

#[test]
#[ignore = "needs more time"]
fn each_format_has_all_strategies_and_names_stay_text() {
    let input = experiment("formats.yaml", UNEQUAL);
    let own =
        saved_as("<b>.yaml", "apiVersion: quorate.dev/v1alpha1\nkind: SchedulerConfiguration");
    let line = format!("bench {input} --seeds 2 --compare {own},required,soft-spread,random -o");
    let print = |format: &str| run(&format!("{line} {format}")).stdout;
    let csv = print("csv");
    assert_eq!(csv.lines().count(), 1 + 2 * 4, "{csv}");
    assert!(csv.contains("\"fitSafely\"") && csv.contains("\"soft spread\""), "{csv}");
    let page = print("html");
    assert_eq!(page.matches("<title>").count(), 1 + 4, "{page}");
    assert!(page.contains("&lt;b&gt;.yaml") && !page.contains("<b>.yaml"), "{page}");
}

#[test]
fn what_cannot_be_measured_is_refused_with_a_reason() {
    let empty = experiment("bench-empty.yaml", super::POOL);
    check(&format!("bench {empty}"), 2, &["has no database to copy"]);
    check("bench --demo --compare repair", 2, &["repair: expected simulate with a --timeline"]);
    check("bench --demo --compare exact", 2, &["exact: expected simulate without a timeline"]);
    check("bench --demo --seeds 1001", 2, &["at most 1000"]);
    let large = format!("{}\ndatabases: [{{engine: etcd, cpu: 99}}]", super::POOL);
    let large = experiment("bench-large.yaml", &large);
    check(&format!("bench {large}"), 0, &["or it stays pending", "Left out, because no node"]);
}

#[test]
#[ignore = "needs many seeds"]
fn the_built_in_suite_gives_the_table_of_the_readme() {
    let readme = "README.md";
    let page = "docs/reference/bench.md";
    let rows = ["plain statefulsets in zones |", "several statefulsets", "racks", "redis cluster"];
    let rivals = one_in(3).of(["kube-scheduler", "hard-spread", "soft-spread"]);
    let rivals = Vec::from_iter(rivals).join(",");
    for flags in one_in(5).of(["--seeds 1..11", "--seeds 11..21", "--seeds 21..31", "--load 95"]) {
        let situations =
            &answer(&format!("bench {flags} --compare quorate,{rivals}"))["situations"];
        if flags == "--load 95" {
            for file in [readme, page] {
                check_row(file, "zones, 95 % full", &situations[0]);
                check_row(file, "several statefulsets, 95 % full", &situations[1]);
            }
            continue;
        }
        for (at, row) in rows.iter().enumerate() {
            check_row(page, row, &situations[at]);
        }
        if flags == "--seeds 1..11" {
            check_row(readme, "zones, 75 % full", &situations[0]);
            check_row(readme, "racks, 75 % full", &situations[2]);
        }
    }
}

/// Each result of a situation is within the range that a row of a page's table gives for it.
#[track_caller]
fn check_row(file: &str, title: &str, situation: &Value) {
    let page = fs::read_to_string(file).unwrap().to_lowercase();
    let row = |text: &str| -> Vec<&str> {
        let found = page.lines().find(|line| line.starts_with('|') && line.contains(text));
        found.unwrap_or_else(|| panic!("no row of {file} has `{text}`")).split('|').collect()
    };
    let columns = ["quorate", "kube-scheduler", "hard", "soft"]
        .map(|name| row("kube-scheduler").iter().position(|cell| cell.contains(name)).unwrap());
    for (counts, column) in list(&situation["results"]).iter().zip(columns) {
        let range = numbers(row(title)[column]);
        let range = range[0]..=range[range.len() - 1];
        assert!(range.contains(&printed_share(counts)), "{file}: {title}: {counts}");
    }
}

/// The bad databases in percent, rounded as in the table.
fn printed_share(counts: &Value) -> f64 {
    let [bad, safe] = ["badAtLoad", "safeAtLoad"].map(|name| counts[name].as_f64().unwrap());
    let share = (100.0 * bad / (bad + safe)).max(0.1 * bad.min(1.0));
    format!("{share:.*}", usize::from(share < 10.0)).parse().unwrap()
}

#[test]
#[ignore = "needs more time"]
fn the_suite_counts_each_database_in_one_situation_and_has_no_average() {
    let line = "bench --seeds 1 --compare kube-scheduler";
    let report = answer(line);
    let situations = list(&report["situations"]);
    assert_eq!(situations.len(), 4);
    for figure in ["badAtLoad", "safeAtLoad"] {
        let clusters = list(&report["clusters"]).iter().filter(|it| it["name"] != "four-hosts");
        let all: u64 = clusters.map(|it| it["runs"][1]["figures"][figure].as_u64().unwrap()).sum();
        let parts = situations.iter().map(|it| it["results"][1][figure].as_u64().unwrap());
        assert_eq!(parts.sum::<u64>(), all, "{figure}");
    }
    let verdict = report["verdict"].as_str().unwrap();
    assert_eq!(verdict.matches('%').count(), 1, "only the load: {verdict}");
    let racks = printed_share(&situations[2]["results"][1]);
    check(line, 0, &[&format!("for racks: {} {racks}% kube-scheduler 0% Quorate", "█".repeat(24))]);
    assert!(verdict.contains("For racks, Quorate beats kube-scheduler."), "{verdict}");
}

/// The databases that a rival leaves unsafe in a cluster of the suite, up to 75 % load.
fn unsafe_with(rival: &str, cluster: &str) -> BTreeSet<String> {
    let input = format!("../../../simulations/bench/{cluster}.yaml");
    let report = answer(&format!("bench {input} --seeds 1 --compare {rival}"));
    let orders = list(&runs(&report)[1]["orders"]).iter();
    let bad = orders.filter(|it| it["state"] == "unsafe" && it["loadPpm"].as_u64() < Some(750_000));
    bad.map(|order| order["like"].as_str().unwrap().replace("default/", "")).collect()
}

#[test]
#[ignore = "needs more time"]
fn the_soft_rival_spreads_over_racks_although_an_operator_asks_for_zones() {
    let found = unsafe_with("soft-spread", "racks");
    assert!(["jobs", "mail", "geo"].iter().all(|name| !found.contains(*name)), "{found:?}");
}

#[test]
#[ignore = "needs more time"]
fn kube_scheduler_spreads_cloudnative_pg_without_jobs_but_not_clickhouse() {
    let found = unsafe_with("kube-scheduler", "uneven-nodes");
    let postgres = ["accounts", "billing", "catalog", "orders", "payments"];
    assert!(postgres.iter().all(|name| !found.contains(*name)), "{found:?}");
    assert!(found.contains("clicks"), "{found:?}");
}

#[test]
#[ignore = "needs more time"]
fn an_early_bad_database_of_the_rival_is_no_gain_of_room() {
    let fields = "pools: [{name: db, zones: {a: 2, b: 2, c: 2}, cpu: 12, memory: 64Gi}]
databases: [{engine: redis-cluster, cpu: 1}, {engine: etcd, count: 4, cpu: 1}]";
    let input = experiment("bench-room.yaml", fields);
    let report = answer(&format!("bench {input} --seeds 1 --compare hard-spread"));
    let [ours, theirs] = [0, 1].map(|at| {
        list(&runs(&report)[at]["orders"]).iter().filter(|order| order["state"] == "good").count()
    });
    assert_ne!(runs(&report)[1]["figures"]["fitSafely"], theirs);
    let expected = format!("safe with Quorate: {} more than with hard spread", ours - theirs);
    assert!(report["verdict"].as_str().unwrap().contains(&expected), "{}", report["verdict"]);
}

fn numbers(text: &str) -> Vec<f64> {
    text.split([' ', '%']).filter_map(|word| word.parse().ok()).collect()
}

#[test]
#[ignore = "needs more time"]
fn the_hard_rival_counts_only_voters_and_pins_racks() {
    let mongodb = "apiVersion: psmdb.percona.com/v1\nkind: PerconaServerMongoDB
metadata: {name: docs}\nspec: {replsets: [{name: rs0, size: 3, resources: {requests: {cpu: 2}}}]}";
    let set = |name: &str, replicas: u32, labels: Value| {
        let main = json!({"name": "db", "resources": {"requests": {"cpu": 1}}});
        let set = json!({"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name},
            "spec": {"replicas": replicas, "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": {"containers": [main]}}}});
        set.to_string()
    };
    let ring = |label: &str| format!("cassandra.datastax.com/{label}");
    let racks = ["x", "y", "z"].map(|rack| {
        set(rack, 2, json!({ring("cluster"): "ring", ring("datacenter"): "dc", ring("rack"): rack}))
    });
    let app = |label: &str| format!("app.kubernetes.io/{label}");
    let labels = json!({app("name"): "percona-server-mongodb", app("instance"): "docs",
        app("replset"): "rs0", app("component"): "nonVoting"});
    let all = [mongodb, &set("docs-rs0-nv", 2, labels), &racks.join("\n---\n")].join("\n---\n");
    let pools = "pools: [{name: db, zones: {a: 3, b: 3, c: 3}, cpu: 12, memory: 32Gi}]";
    let fields = format!("{pools}\nmanifests: [{}]", saved_as("bench-fair.yaml", all));
    let input = experiment("bench-expert.yaml", &fields);
    let report = answer(&format!("bench {input} --seeds 1 --load 60 --compare hard-spread"));
    let figures = &runs(&report)[1]["figures"];
    assert!(figures["badAtLoad"] == 0 && figures["safeAtLoad"].as_u64() > Some(7), "{report}");
}

#[test]
fn a_database_that_no_node_takes_is_named_as_left_out() {
    let fields = "pools: [{name: db, zones: {a: 1, b: 1, c: 1}, cpu: 4, memory: 16Gi}]
databases: [{engine: etcd, cpu: 2}, {engine: mongodb, cpu: 40}]";
    let line = format!("bench {} --seeds 1", experiment("too-large.yaml", fields));
    let cluster = &answer(&line)["clusters"][0];
    assert_eq!(cluster["notOrdered"], serde_json::json!(["default/mongodb-0"]));
}
