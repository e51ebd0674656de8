//! `quorate bench` orders databases until a cluster is full.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{answer, check, column, experiment, run, written};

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
fn weights_that_ignore_room_lose_on_four_hosts() {
    let line = "bench ../../../simulations/bench/four-hosts.yaml --seeds 3 --compare";
    check(&format!("{line} ../first-hour/old-weights.yaml,kube-scheduler"), 0, &["fewer than"]);
    let report = answer(&format!("{line} kube-scheduler"));
    assert_eq!(report["strategies"], json!(["Quorate", "kube-scheduler"]));
    assert!(!report["verdict"].as_str().unwrap().contains("fewer"), "{}", report["verdict"]);
}

#[test]
fn other_pods_stay_and_the_databases_of_a_dump_start_anew() {
    let report = answer("bench --demo --seeds 1 --compare quorate");
    let cluster = &report["clusters"][0];
    assert_eq!(list(&cluster["databases"]).len(), 6);
    assert!(runs(&report)[0]["figures"]["fitSafely"].as_u64().unwrap() >= 5, "{report}");

    let pod = json!({"containers": [{"name": "app", "resources": {"requests": {"cpu": "4"}}}]});
    let apps = json!({"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "app"},
        "spec": {"template": {"spec": pod}}});
    let apps = written("bench-apps.json", &apps.to_string());
    let input = experiment("bench-apps.yaml", &format!("{UNEQUAL}\nmanifests: [{apps}]"));
    let report = answer(&format!("bench {input} --seeds 1 --compare quorate"));
    let orders = list(&runs(&report)[0]["orders"]);
    assert!(orders[0]["loadPpm"].as_u64().unwrap() > 500_000 && orders.len() < 11, "{report}");
}

#[test]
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
fn what_no_placement_protects_is_named_and_not_blamed_on_a_strategy() {
    let fields = "pools: [{name: db, zones: {a: 2, b: 2}, cpu: 3, memory: 32Gi}]
databases: [{engine: etcd}, {engine: postgresql, size: 2}]";
    let line = format!("bench {} --seeds 1", experiment("bench-two.yaml", fields));
    let report = answer(&line);
    assert_eq!(report["clusters"][0]["neverSafe"], json!(["default/etcd-0"]));
    let figure = |name: &str| runs(&report)[0]["figures"][name].as_u64().unwrap();
    assert!(figure("fitSafely") >= 2 && figure("neverSafe") >= 2, "{report}");
    check(&line, 0, &["wherever they run: default/etcd-0", "The rivals are Quorate's code"]);
}

#[test]
fn each_format_has_all_strategies_and_names_stay_text() {
    let input = experiment("formats.yaml", UNEQUAL);
    let own = written("<b>.yaml", "apiVersion: quorate.dev/v1alpha1\nkind: SchedulerConfiguration");
    let line = format!("bench {input} --seeds 2 --compare {own},required,soft-spread,random -o");
    let print = |format: &str| String::from_utf8(run(&format!("{line} {format}")).stdout).unwrap();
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
#[ignore = "needs an optimized build"]
fn the_built_in_suite_gives_the_headline_of_the_readme() {
    let readme = include_str!("../../../README.md");
    let rows = [
        "| Quorate |",
        "| kube-scheduler |",
        "hard spread constraints |",
        "soft spread constraints |",
    ];
    for seeds in ["1..11", "11..21", "21..31"] {
        let report = answer(&format!("bench --seeds {seeds}"));
        let verdict = report["verdict"].as_str().unwrap();
        assert!(!verdict.contains("a tie") && !verdict.contains("fits more in"), "{verdict}");
        for (row, share) in rows.iter().zip(&numbers(verdict)[1..]) {
            let range = numbers(readme.lines().find(|line| line.contains(row)).unwrap());
            assert!((range[0]..=range[1]).contains(share), "{row} {verdict}");
        }
    }
}

fn numbers(text: &str) -> Vec<f64> {
    text.split([' ', '%']).filter_map(|word| word.parse().ok()).collect()
}

#[test]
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
    let fields = format!("{pools}\nmanifests: [{}]", written("bench-fair.yaml", &all));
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
