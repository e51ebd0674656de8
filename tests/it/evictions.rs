//! Compares Quorate with dry-run evictions on a real API server, for random pods and budgets. The
//! real disruption controller writes the status of the budgets.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Node, Pod};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::ResourceExt;
use quorate::internal::offline::input::read_snapshot;
use quorate::internal::snapshot::Snapshot;
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::cluster::from_json;
use crate::control_plane::{Cluster, ControlPlane, Options, node, pod, wait_for};

const TIMEOUT: Duration = Duration::from_secs(120);
const REPLICAS_MAX: usize = 4;

#[test]
#[ignore = "needs the control plane"]
fn quorate_and_the_api_server_refuse_the_same_evictions() {
    let states = std::env::var("QUORATE_EVICTION_STATES").map_or(80, |text| text.parse().unwrap());
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    for ordinal in 0..REPLICAS_MAX {
        cluster.create(&node(&format!("n{ordinal}")).build());
    }
    (0..states).for_each(|seed| create_state(&cluster, seed));

    // The controller starts last, so the first status that it writes is the final one.
    let _controller = plane.start_controllers_with(&["--only-budgets"]);
    let mut budgets = wait_for("the status of all budgets", TIMEOUT, || {
        let budgets = cluster.list::<PodDisruptionBudget>("");
        let is_done = budgets.iter().all(|budget| json!(budget.status)["observedGeneration"] == 1);
        is_done.then_some(budgets)
    });
    let pods = cluster.list::<Pod>("");
    let refused: BTreeSet<String> = pods
        .iter()
        .filter(|pod| is_refused(&cluster, pod))
        .map(|pod| format!("{} {}", pod.namespace().unwrap(), pod.name_any().replace("db-", "n")))
        .collect();
    assert!((pods.len() / 5..pods.len() * 4 / 5).contains(&refused.len()), "{refused:?}");

    for name in ["with-status.json", "without-status.json"] {
        let lists = [
            json!(cluster.list::<Node>("")),
            json!(cluster.list::<StatefulSet>("")),
            json!(pods),
            json!(budgets),
        ];
        let items: Vec<_> = lists.iter().flat_map(|list| list.as_array().unwrap()).collect();
        let dump = plane.file(name);
        fs::write(&dump, json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string())
            .unwrap();

        for (source, predicted) in predictions(&dump) {
            let wrong: Vec<_> = predicted.symmetric_difference(&refused).collect();
            assert!(wrong.is_empty(), "{source} is wrong about {wrong:?} in {}", dump.display());
        }
        budgets.iter_mut().for_each(|budget| budget.status = None);
    }
}

/// Creates the namespace `seed-N` with a StatefulSet, at most one pod on each node, and budgets.
fn create_state(cluster: &Cluster, seed: u64) {
    let rng = &mut ChaCha8Rng::seed_from_u64(seed);
    let namespace = format!("seed-{seed}");
    cluster.create_namespace(&namespace);
    let replicas = rng.random_range(1..=REPLICAS_MAX);
    let labels = json!({"app": "db"});
    let set: StatefulSet = cluster.create(&from_json(json!({
        "metadata": {"namespace": namespace, "name": "db"},
        "spec": {"replicas": replicas, "selector": {"matchLabels": labels}, "template":
            {"metadata": {"labels": labels}, "spec": pod("", "").build().spec}},
    })));

    let is_managed = rng.random_bool(0.85);
    for ordinal in 0..replicas {
        let state = match rng.random_range(0..4) {
            0 => *["Missing", "Unbound", "Pending", "Deleted", "Unknown"].choose(rng).unwrap(),
            1 => "False",
            _ => "True",
        };
        let node = (state != "Unbound").then(|| format!("n{ordinal}"));
        let mut pod = pod(&namespace, &format!("db-{ordinal}"))
            .label("app", "db")
            .spec("nodeName", json!(node))
            .build();
        pod.owner_references_mut()
            .extend(kube::Resource::controller_owner_ref(&set, &()).filter(|_| is_managed));
        create_pod(cluster, pod, state);
    }

    for index in 0..if rng.random_bool(0.1) { 2 } else { 1 } {
        let metadata = json!({"namespace": namespace, "name": format!("budget-{index}")});
        let budget = json!({"metadata": metadata, "spec": random_budget(rng)});
        cluster.create::<PodDisruptionBudget>(&from_json(budget));
    }
}

/// The states `True`, `False` and `Unknown` are those of the condition Ready.
fn create_pod(cluster: &Cluster, mut pod: Pod, state: &str) {
    if state == "Missing" {
        return;
    }
    pod.finalizers_mut().push("quorate.dev/test".to_owned());
    cluster.create(&pod);
    if ["Unbound", "Pending"].contains(&state) {
        return;
    }

    let namespace = pod.namespace().unwrap();
    let ready = if state == "Deleted" { "True" } else { state };
    let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": ready}]});
    cluster.patch_status::<Pod>(&namespace, &pod.name_any(), &json!({"status": status}));
    if state == "Deleted" {
        cluster.delete::<Pod>(&namespace, &pod.name_any());
    }
}

fn random_budget(rng: &mut ChaCha8Rng) -> Value {
    let selector = match rng.random_range(0..12) {
        0 => Value::Null,
        1 | 2 => json!({}),
        _ => json!({"matchLabels": {"app": "db"}}),
    };
    let policy = [None, Some("IfHealthyBudget"), Some("AlwaysAllow")].choose(rng);
    let mut spec = json!({"selector": selector, "unhealthyPodEvictionPolicy": policy});
    if rng.random_bool(0.9) {
        let limits = json!([0, 1, 1, 1, 2, 2, 5, "0%", "34%", "50%", "100%"]);
        let field = *["minAvailable", "maxUnavailable"].choose(rng).unwrap();
        spec[field] = limits.as_array().unwrap().choose(rng).unwrap().clone();
    }
    spec
}

fn is_refused(cluster: &Cluster, pod: &Pod) -> bool {
    let namespace = pod.namespace().unwrap();
    let name = pod.name_any();
    let path = format!("/api/v1/namespaces/{namespace}/pods/{name}/eviction?dryRun=All");
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}});
    match cluster.post(&path, &eviction) {
        Ok(_) => false,
        Err(error) if error.to_string().to_lowercase().contains("budget") => true,
        Err(error) => panic!("{path}: {error}"),
    }
}

/// The namespace and node of each pod that stays, according to each user of the rules.
fn predictions(dump: &Path) -> [(&'static str, BTreeSet<String>); 3] {
    let blocked = |command: &[&str], pointer: &str| -> BTreeSet<String> {
        let flags = ["--output", "json", "--snapshot", dump.to_str().unwrap()];
        let report: Value =
            serde_json::from_slice(&quorate(&[command, &flags].concat()).stdout).unwrap();
        let drains = report.pointer(pointer).unwrap().as_array().unwrap();
        let by_budget = drains.iter().filter_map(|drain| {
            let (namespace, _) = drain["blockedBy"].as_str()?.split_once('/')?;
            Some(format!("{namespace} {}", drain["node"].as_str()?))
        });
        by_budget.collect()
    };
    let what_if = (0..REPLICAS_MAX)
        .flat_map(|ordinal| {
            blocked(&["what-if", "drain", &format!("n{ordinal}")], "/nodes/0/blocked")
        })
        .collect();

    let snapshot = Snapshot::from_objects(&read_snapshot(dump).unwrap(), None);
    let refusing = snapshot
        .pods()
        .filter(|(pod, _)| snapshot.budgets().refusing(&snapshot.view(), pod).is_some())
        .map(|(pod, _)| format!("{} {}", pod.key.namespace, pod.node_name))
        .collect();

    [("audit", blocked(&["audit"], "/drains")), ("what-if", what_if), ("refusing", refusing)]
}
