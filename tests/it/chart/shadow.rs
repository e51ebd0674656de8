//! The chart in shadow mode: Quorate can only read, and that is enough.

use serde_json::Value;

use super::{NAMESPACE, added_flags, create_replica, objects};
use crate::check::live::{SOON, problems, shell};
use crate::control_plane::{ControlPlane, Options, free_port, get, node, pod, wait_for};

const IMAGE: &str = "image.repository=\"quorate\"";
const SHADOW: &str = "shadow.enabled=true";

#[test]
#[ignore = "needs the control plane"]
fn a_release_in_shadow_mode_can_only_read() {
    let objects = objects(&[IMAGE, SHADOW, "userRoles.enabled=false", "monitoring.alerts=true"]);
    assert_eq!(added_flags(&objects), ["--shadow=default-scheduler"]);

    let rules = objects.iter().filter_map(|role| role["rules"].as_array()).flatten();
    for verb in rules.flat_map(|rule| rule["verbs"].as_array().unwrap()) {
        assert!(["get", "list", "watch"].contains(&verb.as_str().unwrap()), "{verb}");
    }
    for object in &objects {
        assert!(object["kind"] != "Namespace" && object["kind"] != "Lease", "{object}");
    }
    let alerts = objects.iter().find(|object| object["kind"] == "PrometheusRule").unwrap();
    assert!(!alerts.to_string().contains("QuorateNotScheduling"));
}

#[test]
#[ignore = "needs the control plane"]
fn a_release_in_shadow_mode_compares_decisions_and_passes_the_check() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    let values = "image.repository=quorate,shadow.enabled=true";
    let release = format!("quorate deploy/chart --namespace {NAMESPACE} --create-namespace");
    shell(&plane, &format!("helm install {release} --set {values}"));

    let port = free_port();
    let flags = ["run", "--shadow=default-scheduler", &format!("--http-port={port}")];
    let _daemon = plane.start_quorate(&flags);
    wait_for("a ready daemon", SOON, || get(port, "/readyz").filter(|(code, _)| *code == 200));
    let _scheduler = plane.start_scheduler();
    cluster.create(&node("n1").build());
    cluster.create(&pod("default", "web").build());
    wait_for("a comparison", SOON, || {
        let (_, metrics) = get(port, "/metrics")?;
        let mut results = metrics.lines().filter(|line| line.starts_with("quorate_shadow_pods"));
        results.any(|line| line.ends_with(" 1")).then_some(())
    });
    plane.assert_nothing_forbidden();

    // No kubelet starts the replica, which is the only problem.
    create_replica(&cluster);
    let mut found = problems(&plane);
    found.retain(|check| check["name"] != "scheduler");
    assert_eq!(found, Vec::<Value>::new());

    shell(&plane, "kubectl delete clusterrolebinding quorate-metrics");
    let text = "the ServiceAccount may not create subjectaccessreviews, create tokenreviews";
    wait_for(text, SOON, || problems(&plane).into_iter().find(|check| check["text"] == text));
}
