//! The answers of the eviction guard.

use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{ConfigMap, Node, Pod};
use serde_json::{Value, json};

use super::rig::{NAME, Rig, SOON, SYSTEM};
use crate::control_plane::{Cluster, wait_for};

const DATABASES: usize = 20;

/// The status of an eviction, and its message.
fn evict(rig: &Rig, pod: &str, options: &Value) -> (u16, String) {
    let eviction = json!({
        "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod},
        "deleteOptions": options,
    });
    match rig.cluster.post(&format!("/api/v1/namespaces/shop/pods/{pod}/eviction"), &eviction) {
        Ok(_) => (201, String::new()),
        Err(kube::Error::Api(status)) => (status.code, status.message),
        Err(error) => panic!("{error}"),
    }
}

/// Asks a replica as the API server does. No pod is deleted.
fn review(replica: &Cluster, pod: &str, is_dry_run: bool) -> kube::Result<Value> {
    let request =
        json!({"uid": "1", "namespace": "shop", "name": pod, "dryRun": is_dry_run, "object": {}});
    Ok(replica.post("/evictions", &json!({"request": request}))?["response"].take())
}

#[test]
#[ignore = "needs the control plane"]
fn an_eviction_that_would_stop_a_database_is_refused_for_a_limited_time() {
    let rig = Rig::start(&[r#"evictionGuard={"enabled": true, "refusalLimit": "5s"}"#]);
    rig.create_namespace("shop");
    for name in ["sick", "well", "last"] {
        rig.create_database("shop", name, ["a1", "b1", "c1"]);
    }
    rig.set_ready("shop", "sick-0", "False");
    let replicas = rig.replicas::<2>();
    let [real, dry] = [json!({}), json!({"dryRun": ["All"]})];
    wait_for("the guard", SOON, || (evict(&rig, "sick-1", &dry).0 == 429).then_some(()));

    for pod in ["well-0", "well-1", "well-2"] {
        assert_eq!(evict(&rig, pod, &dry).0, 201, "a dry run reserves nothing");
    }
    assert_eq!(rig.cluster.get::<ConfigMap>(SYSTEM, NAME).unwrap().data, None);
    assert_eq!(evict(&rig, "sick-0", &real).0, 201, "it is down");
    assert_eq!(evict(&rig, "well-0", &real).0, 201);

    rig.cluster.patch::<Node>("", "b1", &json!({"spec": {"unschedulable": true}}));
    let start = Instant::now();
    let (code, message) = evict(&rig, "well-1", &real);
    assert_eq!(code, 429);
    assert!(message.contains("shop/well would stop without well-1: it needs 2 of 3"), "{message}");
    wait_for("the limit", SOON, || (evict(&rig, "well-1", &real).0 == 201).then_some(()));
    assert!(start.elapsed() >= Duration::from_secs(5));

    drop(replicas);
    for pod in ["last-0", "last-1"] {
        assert_eq!(evict(&rig, pod, &real).0, 201, "the guard fails open");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn a_silent_node_counts_as_down_and_a_guard_can_fail_closed() {
    let values =
        r#"evictionGuard={"enabled": true, "refusalLimit": "never", "failurePolicy": "Fail"}"#;
    let rig = Rig::start(&[values]);
    rig.create_namespace("shop");
    rig.create_database("shop", "db", ["a1", "b1", "c1"]);
    let replicas = rig.replicas::<1>();
    let dry = json!({"dryRun": ["All"]});
    wait_for("the guard", SOON, || (evict(&rig, "db-0", &dry).0 == 201).then_some(()));

    let lease = json!({
        "metadata": {"name": "c1"},
        "spec": {"leaseDurationSeconds": 40, "renewTime": "2020-01-01T00:00:00.000000Z"},
    });
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    rig.cluster.post(leases, &lease).unwrap();
    assert_eq!(evict(&rig, "db-0", &dry).0, 429);
    assert_eq!(evict(&rig, "db-2", &dry).0, 201, "it is the one that may be down");

    let label = json!({"metadata": {"labels": {"quorate.dev/break-glass": "true"}}});
    rig.cluster.patch::<Pod>("shop", "db-0", &label);
    assert_eq!(evict(&rig, "db-0", &dry).0, 201);

    drop(replicas);
    assert_eq!(evict(&rig, "db-2", &dry).0, 500);
}

/// Also the benchmark of the guard: see `docs/development/benchmarks.md`.
#[test]
#[ignore = "needs the control plane"]
fn of_concurrent_evictions_through_two_replicas_only_one_passes() {
    let rig = Rig::start(&["evictionGuard.enabled=true"]);
    rig.create_namespace("shop");
    for number in 0..DATABASES {
        rig.create_database("shop", &format!("db{number}"), ["a1", "b1", "c1"]);
    }
    let replicas = rig.replicas::<2>();
    let clients = replicas.each_ref().map(|replica| rig.direct(replica, &json!({})));
    for client in &clients {
        wait_for("the certificate", SOON, || review(client, "db0-0", true).ok());
    }

    let rounds = std::env::var("QUORATE_GUARD_ROUNDS").map_or(1, |text| text.parse().unwrap());
    let mut durations = Vec::new();
    for number in (0..DATABASES).cycle().take(rounds * DATABASES) {
        let ask = |member: usize| {
            let start = Instant::now();
            let answer = review(&clients[member], &format!("db{number}-{member}"), false).unwrap();
            (answer, start.elapsed())
        };
        let answers = thread::scope(|scope| {
            [0, 1].map(|member| scope.spawn(move || ask(member))).map(|asked| asked.join().unwrap())
        });

        let passed = answers.iter().filter(|(answer, _)| answer["allowed"] == true);
        assert_eq!(passed.count(), 1, "{answers:?}");
        durations.extend(answers.map(|(_, duration)| duration));
    }

    durations.sort();
    let [median, p99] = [50, 99].map(|percent| durations[durations.len() * percent / 100]);
    println!("{} reviews: median {median:.1?}, p99 {p99:.1?}", durations.len());
}
