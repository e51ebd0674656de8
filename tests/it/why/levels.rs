//! Where members go if some nodes lack the label of a level.

use quorate::internal::placement::RACK;
use serde_json::json;

use crate::clusters::{HOST, ZONE};
use crate::command::Dump;

/// Three pending members. n0 to n2 have no zone; n3 to n5 are in three zones.
fn cluster(mode: &str) -> Dump {
    let levels = json!([{"key": ZONE, "mode": mode}, {"key": HOST}]);
    Dump::of("inputs/no-zone-required").set("ledger", "spec.levels", levels)
}

fn cordon(dump: Dump, nodes: &[&str]) -> Dump {
    nodes.iter().fold(dump, |dump, node| dump.set(node, "spec.unschedulable", json!(true)))
}

/// Checks which nodes can take ledger-0.
#[track_caller]
fn check(dump: &Dump, expected: &[&str]) {
    let answer = dump.json("why shop/ledger-0");
    let best = answer["best"].as_array().unwrap();
    let mut nodes: Vec<&str> = best.iter().map(|node| node["node"].as_str().unwrap()).collect();
    nodes.sort_unstable();
    assert_eq!(nodes, expected);
    assert_eq!(answer["feasible"], expected.len());
}

#[test]
fn a_required_level_rejects_nodes_without_its_label() {
    check(&cluster("Required"), &["n3", "n4", "n5"]);
    check(&cordon(cluster("Required"), &["n3", "n4", "n5"]), &[]);
}

#[test]
fn a_preferred_level_takes_them_last_but_before_a_shared_host() {
    check(&cluster("Preferred"), &["n3", "n4", "n5"]);
    check(&cordon(cluster("Preferred"), &["n3", "n4", "n5"]), &["n0", "n1", "n2"]);

    let taken = cluster("Preferred").set("ledger-1", "spec.nodeName", json!("n3"));
    check(&cordon(taken, &["n4", "n5"]), &["n0", "n1", "n2"]);
}

#[test]
fn a_label_that_no_node_has_is_not_missing() {
    let zones = ["n3", "n4", "n5"];
    check(&cluster("Required").without(&zones), &["n0", "n1", "n2"]);
    Dump::of("inputs/no-zone").without(&zones).ask("audit").says("✓ shop/ledger");
}

#[test]
fn rack_labels_in_only_one_zone_do_not_crowd_this_zone() {
    let dump = cluster("Preferred")
        .set("ledger", "spec.levels", json!([]))
        .set("n2", &format!("metadata.labels.{ZONE}"), json!("a"))
        .set("n2", &format!("metadata.labels.{RACK}"), json!("r2"))
        .set("n3", &format!("metadata.labels.{RACK}"), json!("r3"))
        .set("ledger-1", "spec.nodeName", json!("n3"));
    check(&dump, &["n4", "n5"]);
}

#[test]
fn a_member_returns_to_its_volume_on_a_node_without_the_label() {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let term = json!({"matchExpressions": [{"key": HOST, "operator": "In", "values": ["n0"]}]});
    let mut dump = cluster("Required").set("ledger-0", "spec.volumes", volumes);
    dump.0.extend([
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"},
            "spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}}),
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
            "metadata": {"name": "data", "namespace": "shop",
                "annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
            "spec": {"volumeName": "disk"}, "status": {"phase": "Bound"}}),
    ]);
    check(&dump, &["n0"]);
}
