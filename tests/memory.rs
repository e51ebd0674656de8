//! Measures the memory of pods. It is a separate program, because it counts all allocations of the
//! process.

// Tests fail by panicking, so the lints against panics do not apply.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

use std::alloc::System;
use std::fmt::Write;
use std::sync::Mutex;

use quorate::internal::api::{self, Kind, ObjectChange};
use quorate::internal::config::resolve;
use quorate::internal::model::Instant;
use quorate::internal::plugins::registry;
use quorate::internal::scheduler::{Event, RepairSettings, Scheduler};
use serde_json::{Value, json};
use stats_alloc::{INSTRUMENTED_SYSTEM, StatsAlloc};

#[global_allocator]
static ALLOCATOR: &StatsAlloc<System> = &INSTRUMENTED_SYSTEM;

/// The budget for a placed pod.
const BYTES_PER_POD_MAX: usize = 640;
/// The same for a member of a database. It has its own labels, and only three pods share its group,
/// its anti-affinity and its claim.
const BYTES_PER_REPLICA_MAX: usize = 2_600;
/// The overhead of an allocator for each allocation.
const BYTES_PER_ALLOCATION: usize = 16;
const PODS: usize = 50_000;
const NODES: usize = 500;
/// The budget for a pod of any size. A thousand of them take half of the chart's limit.
const BYTES_PER_LARGE_POD_MAX: usize = 256 << 10;

/// Only one test can measure at a time.
static TURN: Mutex<()> = Mutex::new(());

fn live_bytes() -> usize {
    let stats = ALLOCATOR.stats();
    let pieces = stats.allocations - stats.deallocations;
    stats.bytes_allocated - stats.bytes_deallocated + pieces * BYTES_PER_ALLOCATION
}

/// A bound pod with the labels, owners and conditions that controllers and kubelets set.
fn pod(number: usize, name: &str, labels: Value, owner: (&str, &str, usize), more: Value) -> Value {
    let (kind, owner, owner_number) = owner;
    let uid = |of: usize| format!("{of:08x}-6a1f-4c0e-9d3b-{of:012x}");
    let condition = |kind: &str| json!({"type": kind, "status": "True"});
    let container = |name: &str, cpu: &str, memory: &str| {
        json!({"name": name, "image": format!("registry.example.com/{name}:16.4"),
            "ports": [{"containerPort": 5432, "protocol": "TCP"}],
            "resources": {"requests": {"cpu": cpu, "memory": memory}, "limits": {"memory": memory}},
            "volumeMounts": [{"name": "data", "mountPath": "/data"}]})
    };
    let mut spec = json!({
        "nodeName": format!("node-{}", number % NODES),
        "schedulerName": "quorate",
        "priority": 1000, "priorityClassName": "database",
        "tolerations": [
            {"key": "node.kubernetes.io/not-ready", "operator": "Exists", "effect": "NoExecute",
             "tolerationSeconds": 300},
            {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute",
             "tolerationSeconds": 300}],
        "containers": [container("database", "1500m", "4Gi"), container("exporter", "50m", "64Mi")],
    });
    spec.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    json!({
        "metadata": {
            "name": name, "namespace": format!("team-{}", number / 300),
            "uid": uid(number), "resourceVersion": (4_000_000 + number).to_string(),
            "generation": 1, "labels": labels, "annotations": {"prometheus.io/scrape": "true"},
            "creationTimestamp": "2026-03-01T10:00:00Z",
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": owner,
                "uid": uid(1_000_000 + owner_number), "controller": true}],
        },
        "spec": spec,
        "status": {"phase": "Running", "startTime": "2026-03-01T10:00:05Z",
            "conditions": [condition("PodScheduled"), condition("Ready")]},
    })
}

/// A member of a database with three members, created by Percona's operator.
fn replica(number: usize) -> Value {
    let cluster = format!("orders-{}", number / 3);
    let set = format!("{cluster}-pxc");
    let name = format!("{set}-{}", number % 3);
    let labels = json!({
        "app.kubernetes.io/component": "pxc",
        "app.kubernetes.io/instance": cluster,
        "app.kubernetes.io/managed-by": "percona-xtradb-cluster-operator",
        "app.kubernetes.io/name": "percona-xtradb-cluster",
        "app.kubernetes.io/part-of": "percona-xtradb-cluster",
        "apps.kubernetes.io/pod-index": (number % 3).to_string(),
        "controller-revision-hash": format!("{set}-5d8c7f9b6d"),
        "statefulset.kubernetes.io/pod-name": name,
    });
    let selector: Value = json!({
        "app.kubernetes.io/component": "pxc", "app.kubernetes.io/instance": cluster,
        "app.kubernetes.io/managed-by": "percona-xtradb-cluster-operator",
        "app.kubernetes.io/name": "percona-xtradb-cluster",
        "app.kubernetes.io/part-of": "percona-xtradb-cluster"});
    let selector = json!({"matchLabels": selector});
    let term = json!({"labelSelector": selector, "topologyKey": "kubernetes.io/hostname"});
    let more = json!({
        "affinity": {"podAntiAffinity":
            {"requiredDuringSchedulingIgnoredDuringExecution": [term]}},
        "volumes": [{"name": "data",
            "persistentVolumeClaim": {"claimName": format!("datadir-{name}")}}],
    });
    pod(number, &name, labels, ("StatefulSet", &set, number / 3), more)
}

/// One of ten equal pods of a Deployment.
fn worker(number: usize) -> Value {
    let app = format!("billing-{}", number / 10);
    let hash = format!("{:010x}", number / 10);
    let set = format!("{app}-{hash}");
    let mut name = set.clone();
    write!(name, "-{number:05x}").unwrap();
    let labels = json!({
        "app.kubernetes.io/component": "worker", "app.kubernetes.io/instance": app,
        "app.kubernetes.io/name": "billing", "pod-template-hash": hash});
    pod(number, &name, labels, ("ReplicaSet", &set, number / 10), json!({}))
}

fn scheduler() -> Scheduler {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let mut scheduler = Scheduler::new(&configuration, &registry, 0).unwrap();
    for number in 0..NODES {
        let node: api::Node = serde_json::from_value(json!({
            "metadata": {"name": format!("node-{number}"), "uid": format!("node-{number}")},
            "status": {"allocatable": {"cpu": "400", "memory": "4000Gi", "pods": "250"}}}))
        .unwrap();
        observe(&mut scheduler, Event::upsert(node));
    }
    scheduler
}

fn observe(scheduler: &mut Scheduler, event: Event) {
    scheduler.observe(Instant::default(), event);
}

/// The bytes for each pod, without those for the nodes.
fn bytes_per_pod(shape: fn(usize) -> Value) -> usize {
    let mut scheduler = scheduler();
    let before = live_bytes();
    for number in 0..PODS {
        // Pods are decoded from text, as in a watch, so that they share nothing at first.
        let pod: api::Pod = serde_json::from_str(&shape(number).to_string()).unwrap();
        observe(&mut scheduler, Event::upsert(pod));
    }
    (live_bytes() - before) / PODS
}

#[test]
#[ignore = "needs more time"]
fn a_placed_pod_stays_within_its_memory_budget() {
    let _turn = TURN.lock();
    let workers = bytes_per_pod(worker);
    let replicas = bytes_per_pod(replica);
    println!("a pod of a Deployment: {workers} bytes, a replica with a claim: {replicas} bytes");
    assert!(workers <= BYTES_PER_POD_MAX, "{workers} bytes");
    assert!(replicas <= BYTES_PER_REPLICA_MAX, "{replicas} bytes");
}

/// Gives a pod about `count` short entries in one part.
fn enlarge(pod: &mut Value, part: &str, count: usize) {
    let own = pod["metadata"]["name"].as_str().unwrap().replace("worker", "");
    let words = || (0..count).map(|number| format!("{own}{number:x}"));
    let map = || words().map(|word| (word, json!("v"))).collect::<Value>();
    let list = |item: &dyn Fn(String) -> Value| words().map(item).collect::<Value>();
    let text = || json!(words().collect::<String>());
    let rule = || json!([{"key": "k", "operator": "In", "values": list(&Value::from)}]);
    let required = "requiredDuringSchedulingIgnoredDuringExecution";
    let nodes = format!("spec affinity nodeAffinity {required} nodeSelectorTerms");
    let pods = format!("spec affinity podAntiAffinity {required}");
    let resources = json!({"requests": {"cpu": "1m"}, "limits": {"cpu": "1m"}});
    let container = |name: String| json!({"name": name, "resources": resources});
    let owner = || json!([{"kind": "ReplicaSet", "name": text(), "uid": "u", "controller": true}]);
    let variable = |word: String| json!({"name": "DB_HOST", "value": word.repeat(count / 12)});

    let (path, value) = match part {
        "node values" => (&*nodes, json!([{"matchExpressions": rule()}])),
        "pod values" => (&*pods, json!([{"labelSelector": {"matchExpressions": rule()}}])),
        "namespaces" => (&*pods, json!([{"namespaces": list(&Value::from)}])),
        "labels" => ("metadata labels", map()),
        "annotations" => ("metadata annotations", map()),
        "owner" => ("metadata ownerReferences", owner()),
        "selector" => ("spec nodeSelector", map()),
        "tolerations" => ("spec tolerations", list(&|key| json!({"key": key}))),
        "gates" => ("spec schedulingGates", list(&|name| json!({"name": name}))),
        "volumes" => ("spec volumes", list(&|name| json!({"name": name, "emptyDir": {}}))),
        "containers" => ("spec containers", list(&container)),
        "image" => ("spec containers", json!([{"image": text()}])),
        "variables" => {
            let variables: Value = words().take(32).map(variable).collect();
            ("spec containers", json!([{"image": "etcd", "env": variables}]))
        }
        "condition" => {
            let condition = json!({"type": "PodScheduled", "status": "False", "message": text()});
            ("status conditions", json!([condition]))
        }
        _ => panic!("{part}"),
    };
    *path.split(' ').fold(pod, |object, field| &mut object[field]) = value;
}

/// The bytes for each of some large pods that are pending or on a node.
fn bytes_per_large_pod(part: &str, count: usize, is_pending: bool) -> usize {
    let registry = registry();
    let configuration = resolve(&Default::default(), &registry.catalog()).unwrap();
    let scheduler = Scheduler::new(&configuration, &registry, 0).unwrap();
    let mut scheduler = scheduler.with_repair(RepairSettings::default());

    let names = ["quorate", "default-scheduler"];
    let before = live_bytes();
    for (number, name) in names.into_iter().enumerate() {
        let labels = json!({"app": "large"});
        let more = json!({"schedulerName": name, "nodeName": if is_pending { "" } else { "n" }});
        let owner = ("ReplicaSet", "large", number);
        let mut large = pod(number, &format!("worker{number}"), labels, owner, more);
        enlarge(&mut large, part, count);
        let change = ObjectChange::from_json(Some(Kind::Pod), &large.to_string()).unwrap();
        observe(&mut scheduler, Event::Object(change));
    }
    live_bytes().saturating_sub(before) / names.len()
}

#[test]
#[ignore = "needs more time"]
fn a_large_pod_stays_within_its_memory_budget_whatever_makes_it_large() {
    let _turn = TURN.lock();
    #[rustfmt::skip]
    let parts = [
        "node values", "pod values", "namespaces", "labels", "annotations", "owner", "selector",
        "tolerations", "gates", "volumes", "containers", "image", "variables", "condition",
    ];
    let mut too_large = Vec::new();
    for part in parts {
        // The pods that need most are those that are just small enough to be kept.
        let is_text = ["owner", "image", "condition"].contains(&part);
        let counts =
            [100, 180, 350, 600, 1_000, 1_600, 2_500, if is_text { 80_000 } else { 9_000 }];
        for is_pending in [true, false] {
            let bytes = counts.map(|count| bytes_per_large_pod(part, count, is_pending));
            println!("{part}, pending: {is_pending}: {:?} KiB", bytes.map(|bytes| bytes >> 10));
            if bytes.iter().any(|bytes| *bytes > BYTES_PER_LARGE_POD_MAX) {
                too_large.push((part, is_pending));
            }
        }
    }
    assert_eq!(too_large, []);
}
