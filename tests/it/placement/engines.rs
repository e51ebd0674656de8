//! The scheduler places new databases by what their engines need.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::clusters::roles::edited;
use crate::clusters::{Set, ZONE, node, set, workloads};
use crate::command::{Dump, saved};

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

        let dump = Dump([&hosts[..], &objects].concat());
        let report = dump.json(&format!("simulate --seed {seed}"));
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
#[ignore = "needs more time"]
fn a_new_redis_cluster_of_six_survives_each_zone() {
    let masters = ["kv-0", "kv-1", "kv-2"];
    let apart = [&masters[..], &["kv-0", "kv-4"], &["kv-1", "kv-5"], &["kv-2", "kv-3"]];
    check_placement(&[set("kv", "bitnami/redis-cluster:8", "------")], &apart, 30);
}

#[test]
#[ignore = "needs more time"]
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
#[ignore = "needs more time"]
fn the_scheduler_spreads_the_guessed_replicas_too() {
    let experiment = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "Experiment",
        "pools": [{"name": "db", "zones": {"a": 3, "b": 2, "c": 2}, "cpu": 8, "memory": "32Gi"}],
    });
    let set = edited("as-created", |dump| {
        dump.0.retain(|item| item["kind"] == "StatefulSet");
        dump.0[0]["spec"]["volumeClaimTemplates"].take();
        dump.0[0]["status"].take();
    });
    let file = saved(&experiment.to_string());
    for seed in 0..5 {
        let report = set.json(&format!("simulate --seed {seed} --snapshot {file}"));
        let pods = report["pods"].as_array().unwrap();
        let zone = |ordinal| {
            let pod = pods.iter().find(|pod| pod["name"] == format!("fresh-{ordinal}")).unwrap();
            pod["node"].as_str().unwrap().split('-').nth(1).unwrap()
        };
        let mut replicas = [3, 4, 5].map(zone);
        replicas.sort_unstable();
        assert_eq!(replicas, ["a", "b", "c"], "seed {seed}");
    }
}
