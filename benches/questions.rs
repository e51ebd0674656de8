//! Measures the commands of the simulator as ratios: `what-if add` to a simulation of its result,
//! and each command to itself with a tenth of the input. Needs GNU time.

// A benchmark can panic.
#![allow(clippy::unwrap_used)]

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

const FOLDER: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/questions");
const ROUNDS: usize = 3;
const ADD: &str = "what-if add one --snapshot";

/// Returns the output, the CPU seconds and the peak MiB.
fn run(line: &str) -> (Value, [f64; 2]) {
    let output = Command::new("time")
        .args(["--format=%U %S %M", env!("CARGO_BIN_EXE_quorate")])
        .args(line.split(' ').chain(["--output=json"]))
        .current_dir(FOLDER)
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(matches!(output.status.code(), Some(0 | 1)), "{line}: {errors}");
    let used = errors.lines().last().unwrap().split(' ');
    let used: Vec<f64> = used.map(|number| number.parse().unwrap()).collect();
    (serde_json::from_slice(&output.stdout).unwrap(), [used[0] + used[1], used[2] / 1024.0])
}

fn compare(line: &str, base: &str) {
    let rounds = [(); ROUNDS].map(|()| [run(line).1, run(base).1]);
    let [cpu, memory] = [0, 1].map(|figure| {
        let mut ratios = rounds.map(|[own, base]| own[figure] / base[figure]);
        ratios.sort_by(f64::total_cmp);
        format!("{:.1} ({:.1})", ratios[ROUNDS / 2], ratios[ROUNDS - 1])
    });
    println!("{cpu:>12} {memory:>12} {:6.2} s  {line}  /  {base}", rounds[0][0][0]);
}

fn write(name: String, content: &Value) -> String {
    fs::write(format!("{FOLDER}/{name}"), content.to_string()).unwrap();
    name
}

fn experiment(pools: &Value, databases: u64) -> Value {
    json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "Experiment", "pools": pools,
        "databases": [{"engine": "etcd", "count": databases, "cpu": 2}],
    })
}

/// One zone is smaller than the others. A node has room for four members.
fn cluster(nodes: u64, databases: u64) -> String {
    let zones = json!({"a": nodes * 35 / 100, "b": nodes * 35 / 100, "c": nodes * 30 / 100});
    let pools = json!([{"name": "db", "zones": zones, "cpu": 8, "memory": "32Gi"}]);
    write(format!("{nodes}-nodes-{databases}-databases"), &experiment(&pools, databases))
}

/// One etcd with a StatefulSet and a node for each member. One zone has three fifths of them.
fn siblings(count: usize) -> String {
    let items = (0..count).flat_map(|number| {
        let name = format!("etcd-{number}");
        let labels = json!({"app": name});
        let pod = json!({"containers": [{"name": "etcd", "image": "etcd"}]});
        let mut placed = pod.clone();
        placed["nodeName"] = json!(name);
        let zone = ["a", "a", "a", "b", "c"][number % 5];
        [
            json!({"apiVersion": "v1", "kind": "Node", "status": {"allocatable": {"pods": 110}},
                "metadata": {"name": name, "labels": {
                    "kubernetes.io/hostname": name, "topology.kubernetes.io/zone": zone}}}),
            json!({"apiVersion": "apps/v1", "kind": "StatefulSet",
                "metadata": {"name": name, "uid": name},
                "spec": {"replicas": 1, "serviceName": "etcd", "selector": {"matchLabels": labels},
                    "template": {"metadata": {"labels": labels}, "spec": pod}}}),
            json!({"apiVersion": "v1", "kind": "Pod", "spec": placed,
                "metadata": {"name": format!("{name}-0"), "labels": labels, "ownerReferences": [
                    {"kind": "StatefulSet", "name": name, "uid": name, "controller": true}]}}),
        ]
    });
    write(format!("{count}-siblings"), &items.collect())
}

fn main() {
    fs::create_dir_all(FOLDER).unwrap();
    write("one".to_owned(), &experiment(&json!([]), 1));
    println!("CPU and memory as ratios: the median of {ROUNDS} rounds, and the worst");

    let add = format!("{ADD} {}", cluster(1_000, 0));
    let fit = run(&add).0["fitSafely"].as_u64().unwrap();
    compare(&add, &format!("simulate {}", cluster(1_000, fit)));
    compare(&format!("{add} --count 1230"), &format!("simulate {}", cluster(1_030, 1_230)));
    compare(&add, &format!("{ADD} {}", cluster(100, 0)));

    let nodes = [cluster(1_000, 100), cluster(100, 100)];
    let databases = [cluster(1_000, 1_000), cluster(1_000, 100)];
    // As full as each other, unlike the two before.
    let both = [cluster(1_000, 1_000), cluster(100, 100)];
    let few = [siblings(300), siblings(30)];
    let many = [siblings(1_000), siblings(100)];
    for (command, [large, small]) in [
        ("simulate", &nodes),
        ("simulate", &databases),
        ("simulate", &both),
        ("simulate", &many),
        ("--snapshot", &databases),
        ("--snapshot", &few),
        ("--snapshot", &many),
        ("plan --snapshot", &few),
    ] {
        compare(&format!("{command} {large}"), &format!("{command} {small}"));
    }
}
