//! A node that `why` or the audit advises has all that the pod selects.

use serde_json::{Value, json};

use super::why;
use crate::command::{Dump, check_json};

const ADD: &str = "Fix: Add a node with topology.kubernetes.io/zone=c";

#[test]
fn a_node_is_advised_only_if_the_pod_would_fit_on_it() {
    let pod = "why db/logs-es-default-2";
    let dump = Dump::of("ordinary-day/local-volume-full");
    check_json(&dump.json(pod)["unblock"], &["web-6b7c-bx"], &["add a node"]);

    // With this affinity, the volume is one of a zone or a rack that has only this node.
    let dump = dump.changed(|object| {
        let terms = "/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0";
        if let Some(term) = object.pointer_mut(terms) {
            let rack = format!("rack-{}", term["values"][0].as_str().unwrap());
            *term = json!({"key": "rack", "operator": "In", "values": [rack]});
        } else if object["kind"] == "Node" {
            let rack = format!("rack-{}", object["metadata"]["name"].as_str().unwrap());
            object["metadata"]["labels"]["rack"] = json!(rack);
        }
    });
    let found = dump.json(pod);
    check_json(&found["unblock"], &["add a node like n3"], &[]);
}

/// The volume of `etcd-2` is in zone c, whose only node is of another pool.
fn pool() -> Dump {
    Dump::of("outages/why-node-pool")
}

fn with_affinity(terms: Value) -> Dump {
    let mut dump = pool();
    let spec = &mut dump.get("Pod", "etcd-2")["spec"];
    spec["nodeSelector"] = json!({});
    spec["affinity"]["nodeAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
        json!({"nodeSelectorTerms": terms});
    dump
}

fn term(key: &str, operator: &str, values: &[&str]) -> Value {
    json!({"matchExpressions": [{"key": key, "operator": operator, "values": values}]})
}

#[test]
fn the_node_beside_a_volume_has_the_selected_labels() {
    pool().ask("why").says(&format!("{ADD} that has pool=db."));
    pool().ask("why db/etcd-2").omits("make room");

    for (terms, labels) in [
        (json!([term("pool", "In", &["db", "big"])]), "pool in (db, big)"),
        (json!([term("pool", "NotIn", &["general"])]), "pool notin (general)"),
        (
            json!([term("pool", "In", &["db"]), term("ssd", "Exists", &[])]),
            "either pool=db, or the label ssd",
        ),
    ] {
        with_affinity(terms).ask("why").says(&format!("{ADD} that has {labels}."));
    }
}

#[test]
fn it_lacks_the_taint_that_keeps_the_pod_off_the_nodes_there() {
    let mut dump = pool();
    let node = dump.get("Node", "c2");
    node["metadata"]["labels"]["pool"] = json!("db");
    node["spec"]["taints"] = json!([{"key": "gpu", "effect": "NoSchedule"}]);
    dump.ask("why db/etcd-2").says("zone=c that has pool=db and no taint gpu");
}

#[test]
fn so_does_the_node_for_a_zone_that_is_empty_and_not_down() {
    let mut dump = pool();
    dump.make_unready("Node", "c2");
    dump.ask("why").says("Wait until zone c is back").omits("add a node");

    dump.0.retain(|it| it["metadata"]["name"] != "c2");
    dump.ask("why").says("add a node in zone c that has pool=db");

    let mut dump = with_affinity(json!([term("topology.kubernetes.io/zone", "In", &["a", "b"])]));
    dump.0.retain(|it| it["metadata"]["name"] != "c2");
    dump.ask("why").says("let its node affinity accept a node in zone c");
}

#[test]
fn so_do_the_nodes_for_a_third_zone() {
    let mut dump = pool();
    dump.0.retain(|it| !it["kind"].as_str().unwrap().starts_with("PersistentVolume"));
    let status = dump.get("Pod", "etcd-0")["status"].clone();
    dump.get("Pod", "etcd-2")["status"] = status;
    dump.get("Pod", "etcd-2")["spec"]["nodeName"] = json!("a2");
    dump.get("Node", "a2")["metadata"]["labels"]["pool"] = json!("db");
    dump.ask("fix db/etcd").says("pool=db");
    dump.0.retain(|it| it["metadata"]["name"] != "c2");
    dump.ask("fix db/etcd").says("add nodes in 1 more zone with pool=db");
}

#[test]
fn a_new_node_is_advised_only_if_the_pod_could_use_it() {
    let cases = [
        ("matchExpressions", "topology.kubernetes.io/zone", "c", "Wait until zone c is back"),
        ("matchExpressions", "kubernetes.io/hostname", "c1", "bring node c1 back"),
        ("matchFields", "metadata.name", "c1", "bring node c1 back"),
    ];
    for (kind, key, value, advice) in cases {
        let term = json!({kind: [{"key": key, "operator": "In", "values": [value]}]});
        let dump = Dump::of("day-two/zone-down-majority-pending").changed(|object| {
            if object["kind"] == "Pod" && object["spec"]["nodeName"].is_null() {
                object["spec"]["volumes"] = json!([]);
                object["spec"]["affinity"] = json!({"nodeAffinity": {
                    "requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]},
                }});
            }
        });
        why(&dump, "").says(advice);
    }
}

#[test]
fn a_zone_without_nodes_gets_a_node() {
    let dump = Dump::of("reports/zone-without-node");
    why(&dump, "ledger-2").says("Fix: Add a node in zone c.").omits("delete");
}
