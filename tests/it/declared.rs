//! Tests that `quorate audit` and the daemon read the desired size of a database from its custom
//! resource on a real API server. The daemon needs permissions for this.

use std::fs;
use std::time::Duration;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{
    ADMIN, Cluster, ControlPlane, QUORATE, Signal, borrow, free_port, get, node, pod, wait_for,
};
use crate::policies::install;

const SOON: Duration = Duration::from_secs(90);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const POLICIES: &str = "/apis/quorate.dev/v1alpha1/namespaces/db/placementpolicies";
const CLUSTERS: &str = "/apis/postgresql.cnpg.io/v1/namespaces/db/clusters";

/// Two instances of a cluster with a desired size of three, and a policy whose status shows the
/// size.
fn declare(cluster: &Cluster) {
    for namespace in ["quorate-system", NAMESPACE] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.define_kind("postgresql.cnpg.io", "Cluster", Some("instances"));
    install(cluster);
    let declared = json!({
        "apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"name": "pg"},
        "spec": {"instances": 3, "superuserSecret": {"name": "hidden"}},
    });
    cluster.post(CLUSTERS, &declared).unwrap();
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "pg"},
        "spec": {"selector": {"matchLabels": {"cnpg.io/cluster": "pg"}}, "rule": "majority"},
    });
    cluster.post(POLICIES, &policy).unwrap();
    for number in 1..=2 {
        let host = format!("n{number}");
        cluster.create(&node(&host).build());
        let instance = pod(NAMESPACE, &format!("pg-{number}")).spec("nodeName", json!(host));
        let instance = instance.label("cnpg.io/cluster", "pg").label("cnpg.io/podRole", "instance");
        cluster.create(&instance.build());
    }
}

/// The size in the audit of the running cluster, and its warnings.
fn audited(plane: &ControlPlane, user: &str) -> (Value, Value, String) {
    let file = plane.kubeconfig(user).display().to_string();
    let output = quorate(&["audit", "--output", "json", "--kubeconfig", &file]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let group = &report["groups"][0];
    let error = String::from_utf8(output.stderr).unwrap();
    (group["size"].clone(), group["sizeSource"].clone(), error)
}

/// Waits until the status of the policy shows this size.
fn wait_for_size(cluster: &Cluster, size: u32) {
    let path = format!("{POLICIES}/pg");
    wait_for(&format!("a size of {size}"), SOON, || {
        let policy = cluster.get_path(&path).unwrap();
        (policy["status"]["worst"][0]["size"] == size).then_some(())
    });
}

/// Checks that no request of the daemon was forbidden. Commands use the same user, so only the
/// requests since its start count.
fn assert_nothing_forbidden(plane: &ControlPlane, started: Timestamp) {
    let mut refused = plane.audit();
    refused.retain(|entry| entry.user_agent.starts_with("quorate/") && entry.code == 403);
    refused.retain(|entry| entry.received > started);
    assert!(refused.is_empty(), "{refused:#?}");
}

#[test]
#[ignore = "needs the control plane"]
fn the_audit_and_the_daemon_read_the_declared_size() {
    let plane = borrow();
    let cluster = plane.cluster();
    declare(&cluster);
    let (size, source, _) = audited(&plane, ADMIN);
    assert_eq!((size, source), (json!(3), json!("customResource")));

    // With the default permissions, everything works, and the size is the number of pods.
    let port = free_port();
    let started = Timestamp::now();
    let mut daemon = plane.start_quorate(&["run", &format!("--http-port={port}")]);
    let told = daemon.wait_for_line("clusters.postgresql.cnpg.io", SOON);
    assert!(told.contains("Not allowed to watch"), "{told}");
    wait_for("readiness", SOON, || (get(port, "/readyz")?.0 == 200).then_some(()));
    cluster.create(&pod(NAMESPACE, "other").request("cpu", "1m").scheduler("quorate").build());
    cluster.wait_until_bound(NAMESPACE, "other", SOON);
    wait_for_size(&cluster, 2);
    assert!(daemon.end(Signal::Term).success());
    assert_nothing_forbidden(&plane, started);
    let (size, source, error) = audited(&plane, QUORATE);
    assert_eq!((size, source), (json!(2), json!("ordinals")));
    assert!(error.contains("clusters.postgresql.cnpg.io, so the result is incomplete"), "{error}");

    let role = quorate(&["presets", "rbac", "cloudnative-pg"]);
    cluster.apply(&String::from_utf8(role.stdout).unwrap());
    let recording = plane.file("declared.recording").display().to_string();
    let started = Timestamp::now();
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", "--record", &recording]);
    wait_for_size(&cluster, 3);
    let path = format!("{CLUSTERS}/pg");
    cluster.send(http::Request::delete(path).body(Vec::new()).unwrap()).unwrap();
    wait_for("the end of the object", SOON, || {
        let text = fs::read_to_string(&recording).unwrap();
        text.contains(r#"{"CustomResource":{"Delete":"#).then_some(())
    });
    assert!(daemon.end(Signal::Term).success());
    assert_nothing_forbidden(&plane, started);
    assert!(!fs::read_to_string(&recording).unwrap().contains("superuserSecret"));
    let replayed = quorate(&["replay", &recording]);
    assert!(replayed.status.success(), "{}", String::from_utf8_lossy(&replayed.stdout));
}
