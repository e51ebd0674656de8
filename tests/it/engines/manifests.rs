//! Databases that do not run yet: the scheduler places them, and `--manifests` judges them.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::cluster::{HOST, Set, ZONE, ask, dump, file, list, node, set, text, workloads};

/// As `helm template` prints them, with a template that is switched off.
fn rendered(sets: &[Set]) -> String {
    let documents =
        sets.iter().map(|set| format!("---\n# Source: off.yaml\n---\n{}\n", set.manifest()));
    file(&documents.collect::<String>(), "yaml")
}

fn with_spec(mut set: Set, field: &str, value: Value) -> Set {
    set.template["spec"][field] = value;
    set
}

/// Quorate places the pods so that no single failure stops a database, whichever comes first. The
/// pods of each list in `apart` get different zones.
fn check_placement(sets: &[Set], apart: &[&[&str]], seeds: u64) {
    let hosts =
        ["a1", "a2", "b1", "b2", "c1", "c2"].map(|name| node(name, json!({ZONE: name[..1]})));
    for seed in 0..seeds {
        let mut objects = workloads(sets);
        let mut pods: Vec<&mut Value> =
            objects.iter_mut().filter(|one| one["kind"] == "Pod").collect();
        let count = pods.len();
        pods.rotate_left(seed as usize % count);
        for (order, pod) in pods.into_iter().enumerate() {
            pod["metadata"]["creationTimestamp"] = json!(format!("2026-01-01T00:00:{order:02}Z"));
            pod["spec"]["priority"] = json!(count - order);
        }

        let dump = list(&[&hosts[..], &objects].concat());
        let report = ask(&["simulate", "--seed", &seed.to_string()], &dump);
        assert_eq!(report["placed"], count, "seed {seed}");
        assert_eq!(report["lost"], json!([]), "seed {seed}");

        let zone = |name: &&str| {
            let pod = report["pods"].as_array().unwrap().iter().find(|pod| pod["name"] == **name);
            &pod.unwrap()["node"].as_str().unwrap()[..1]
        };
        for names in apart {
            let zones: BTreeSet<&str> = names.iter().map(zone).collect();
            assert_eq!(zones.len(), names.len(), "seed {seed}: {names:?}");
        }
    }
}

#[test]
#[ignore = "needs an optimized build"]
fn a_new_redis_cluster_of_six_survives_each_zone() {
    let masters = ["kv-0", "kv-1", "kv-2"];
    let apart = [&masters[..], &["kv-0", "kv-4"], &["kv-1", "kv-5"], &["kv-2", "kv-3"]];
    check_placement(&[set("kv", "bitnami/redis-cluster:8", "------")], &apart, 30);
}

#[test]
fn new_racks_and_rings_survive_each_zone() {
    check_placement(
        &[set("log-broker", "kafka:4", "------").with(&["KAFKA_BROKER_RACK=$Z"])],
        &[],
        3,
    );
    let ring = ["a", "b", "c"].map(|zone| set(&format!("ingester-zone-{zone}"), "mimir:3", "--"));
    let one_each = ["ingester-zone-a-0", "ingester-zone-b-1", "ingester-zone-c-0"];
    let others = ["ingester-zone-a-1", "ingester-zone-b-0", "ingester-zone-c-1"];
    check_placement(&ring, &[&one_each, &others], 3);
}

#[test]
fn only_required_rules_guarantee_a_spread() {
    let check = |set: Set, zones: &str, hosts: &str| {
        let report = ask(&["--manifests", &rendered(&[set])], &dump(&[], &[]));
        assert_eq!(report["groups"][0]["spread"], json!({ZONE: zones, HOST: hosts}));
    };
    let etcd = || set("db", "etcd:3", "---");
    let selector = json!({"matchLabels": {"set": "db"}});
    let constraint = |skew: u32, mode: &str| {
        let rule = json!({
            "maxSkew": skew, "topologyKey": ZONE, "whenUnsatisfiable": mode,
            "labelSelector": selector,
        });
        with_spec(etcd(), "topologySpreadConstraints", json!([rule]))
    };
    let term = json!({"topologyKey": HOST, "labelSelector": selector});
    let apart =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}});

    check(etcd(), "allowed", "allowed");
    check(constraint(1, "ScheduleAnyway"), "allowed", "allowed");
    check(constraint(1, "DoNotSchedule"), "guaranteed", "guaranteed");
    check(constraint(2, "DoNotSchedule"), "allowed", "allowed");
    check(with_spec(etcd(), "affinity", apart), "allowed", "guaranteed");
    check(with_spec(etcd(), "schedulerName", json!("quorate")), "scheduler", "scheduler");
}

#[test]
fn the_exit_code_is_about_the_manifests_alone() {
    let cluster = dump(&[set("old", "etcd:3", "aaa"), set("db", "etcd:3", "bbb")], &[]);
    let good = rendered(&[set("db", "etcd:3", "---")]);
    let (code, shown) = text(&["--manifests", &good, "--snapshot", &cluster]);
    assert!(code == 0 && shown.contains("✓ shop/db") && !shown.contains("shop/old"), "{shown}");
    assert_eq!(text(&["--manifests", &good, "--example-zones", "--fail-on=not-guaranteed"]).0, 1);

    let pinned =
        with_spec(set("db", "etcd:3", "---"), "nodeSelector", json!({ZONE: "east", "pool": "db"}));
    let (code, shown) = text(&["--manifests", &rendered(&[pinned]), "--example-zones"]);
    assert!(code == 1 && shown.contains("stops if zone east fails"), "{shown}");

    let (code, shown) = text(&["--manifests", &dump(&[], &[]), "--example-zones"]);
    assert!(code == 2 && shown.contains("has no StatefulSet, no Deployment"), "{shown}");
}

#[test]
fn a_helm_value_has_the_form_that_its_chart_takes() {
    let servers = set("kv", "consul:1", "aab").label("app", "consul").label("component", "server");
    let mut objects = workloads(&[servers.label("release", "kv")]);
    objects.iter_mut().for_each(|one| _ = one["spec"].as_object_mut().unwrap().remove("volumes"));

    let (_, shown) = text(&["fix", "shop/kv", "--commands", "--snapshot", &dump(&[], &objects)]);
    assert!(shown.contains(r#"server.topologySpreadConstraints: "[{\""#), "{shown}");
}
