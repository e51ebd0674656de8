//! A restore creates pods before their StatefulSets, and without owners.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{HOST, list, node, simulate};
use crate::command::run;

/// A pod as a backup has it.
fn restored(name: &str, image: &str) -> Value {
    let labels = json!({"app": "db", "statefulset.kubernetes.io/pod-name": name});
    let container = json!({"name": "db", "image": image, "resources": {"requests": {"cpu": 1}},
        "readinessProbe": {"tcpSocket": {"port": 1}}});
    json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "labels": labels},
        "spec": {"containers": [container], "schedulerName": "quorate"},
    })
}

/// Zone a is the emptiest.
fn nodes() -> impl Iterator<Item = Value> {
    [("a1", 64), ("a2", 64), ("a3", 64), ("b1", 4), ("c1", 4)].into_iter().map(|(n, c)| node(n, c))
}

/// Places pods that prefer zone a, so that only safety takes them elsewhere.
#[track_caller]
fn check(case: &str, pods: [Value; 3], expected: &str) {
    let pods = pods.map(|mut pod| {
        let rule = json!({"key": super::ZONE, "operator": "In", "values": ["a"]});
        let term = json!({"weight": 100, "preference": {"matchExpressions": [rule]}});
        pod["spec"]["affinity"]["nodeAffinity"] =
            json!({"preferredDuringSchedulingIgnoredDuringExecution": [term]});
        pod
    });
    let placed = simulate(&[&list(nodes().chain(pods))]);
    let zones: BTreeSet<&str> = placed.values().map(|node| &node[..1]).collect();
    assert_eq!(String::from_iter(zones), expected, "{case}: {placed:?}");
}

#[test]
fn restored_pods_are_spread_whatever_their_image_and_their_first_ordinal() {
    for image in ["etcd", "zookeeper", "ledger"] {
        for first in [0, 7] {
            let pods = [0, 1, 2].map(|number| restored(&format!("db-{}", first + number), image));
            check(&format!("{image}-{first}"), pods, "abc");
        }
    }
}

#[test]
fn restored_pods_of_sibling_stateful_sets_are_one_database() {
    let peers = "x=http://x-0.db:2380,y=http://y-0.db:2380,z=http://z-0.db:2380";
    let term = json!({"topologyKey": HOST, "labelSelector": {"matchLabels": {"app": "db"}}});
    let apart = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
    for (tie, expected) in [("peers", "abc"), ("service", "abc"), ("apart", "abc"), ("none", "a")] {
        let pods = ["x-0", "y-0", "z-0"].map(|name| {
            let mut pod = restored(name, "etcd");
            let spec = &mut pod["spec"];
            match tie {
                "peers" => {
                    spec["containers"][0]["args"] = json!([format!("--initial-cluster={peers}")])
                }
                "service" => spec["subdomain"] = json!("db"),
                "apart" => spec["affinity"] = json!({"podAntiAffinity": apart}),
                _ => {}
            }
            pod
        });
        check(tie, pods, expected);
    }
}

#[test]
fn copies_of_a_pod_are_no_members() {
    let pods = ["copy-0", "copy-1", "copy-2"].map(|name| {
        let mut pod = restored("db-0", "etcd");
        pod["metadata"]["name"] = json!(name);
        pod
    });
    check("copies", pods, "a");
}

#[test]
fn no_move_and_no_forecast_counts_on_the_return_of_a_pod_without_an_owner() {
    let pods = [("db-0", "a1"), ("db-1", "a2"), ("db-2", "b1")].map(|(name, node)| {
        let mut pod = restored(name, "etcd");
        pod["spec"]["nodeName"] = json!(node);
        let ready = json!({"type": "Ready", "status": "True"});
        pod["status"] = json!({"phase": "Running", "conditions": [ready]});
        pod
    });
    let dump = list(nodes().chain(pods));
    let ask = |command| run(command, &["--snapshot", &dump]);
    ask("audit").says("zone a");
    for command in ["plan -ojson", "fix default/db -ojson"] {
        ask(command).says("default").omits("/eviction");
    }
    ask("what-if drain a1").says("no controller");
}
