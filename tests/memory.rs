//! Measures the memory of a placed pod. It is a separate program, because it counts all allocations
//! of the process.

// Tests fail by panicking, so the lints against panics do not apply.
#![allow(clippy::expect_used, clippy::panic, clippy::unwrap_used)]

use std::alloc::System;
use std::fmt::Write;

use quorate::api;
use quorate::config::resolve;
use quorate::model::Instant;
use quorate::plugins::registry;
use quorate::scheduler::{Event, Scheduler};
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
#[ignore = "needs an optimized build"]
fn a_placed_pod_stays_within_its_memory_budget() {
    let workers = bytes_per_pod(worker);
    let replicas = bytes_per_pod(replica);
    println!("a pod of a Deployment: {workers} bytes, a replica with a claim: {replicas} bytes");
    assert!(workers <= BYTES_PER_POD_MAX, "{workers} bytes");
    assert!(replicas <= BYTES_PER_REPLICA_MAX, "{replicas} bytes");
}
