//! Runs the commands of the runbook while Quorate is down and a member is pending.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::Pod;
use serde_json::json;

use super::live::{SOON, problems, shell};
use crate::command::quorate;
use crate::control_plane::{ADMIN, ControlPlane, Options, Signal, node, pod, wait_for};

const RUNBOOK: &str = include_str!("../../../docs/runbooks/QuorateNotScheduling.md");

/// Runs the command of the runbook that has these words, for a StatefulSet and its first pod.
fn run(plane: &ControlPlane, words: &str, set: &str) -> String {
    let line =
        RUNBOOK.lines().find(|line| line.starts_with("    ") && line.contains(words)).unwrap();
    let line = line.replace("NAMESPACE", "default").replace("NAME", set);
    shell(plane, &line.replace("POD", &format!("{set}-0")))
}

fn create_set(plane: &ControlPlane, name: &str) {
    let spec =
        json!({"schedulerName": "quorate", "containers": [{"name": "main", "image": "none"}]});
    let set = json!({"metadata": {"name": name}, "spec": {
        "replicas": 3, "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": spec},
    }});
    plane.cluster().post("/apis/apps/v1/namespaces/default/statefulsets", &set).unwrap();
}

/// Waits until the controller has seen the last change, and so many of three members are ready.
fn wait_until_ready(plane: &ControlPlane, name: &str, ready: i32) {
    let cluster = plane.cluster();
    wait_for(&format!("{ready} members of {name}"), SOON, || {
        let set = cluster.get::<StatefulSet>("default", name)?;
        let status = set.status?;
        let found = (status.observed_generation, status.replicas, status.ready_replicas?);
        (found == (set.metadata.generation, 3, ready)).then_some(())
    });
}

/// Waits until a pod that names `from` is admitted with the scheduler `to`.
fn wait_for_admission(plane: &ControlPlane, from: &str, to: &str) {
    let cluster = plane.cluster();
    let probe = pod("default", "probe").scheduler(from).label("cnpg.io/cluster", "db");
    let probe = json!(probe.label("cnpg.io/podRole", "instance").build());
    wait_for("the admission policies", SOON, || {
        let made = cluster.post("/api/v1/namespaces/default/pods?dryRun=All", &probe).ok()?;
        (made["spec"]["schedulerName"] == to).then_some(())
    });
}

#[test]
#[ignore = "needs the control plane"]
fn a_pending_member_starts_and_no_other_one_restarts() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    let _others = [plane.start_scheduler(), plane.start_controllers()];
    cluster.create(&node("n1").build());

    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    cluster.create_namespace("quorate-system");
    let mut daemon = plane.start_quorate(&["run", "--http-port=0", &admin]);
    for name in ["a", "b"] {
        create_set(&plane, name);
        wait_until_ready(&plane, name, 3);
    }
    daemon.end(Signal::Term);

    let healthy = || {
        let pods =
            ["a-1", "a-2", "b-1", "b-2"].map(|name| cluster.get::<Pod>("default", name).unwrap());
        pods.map(|pod| (pod.metadata.uid, pod.metadata.deletion_timestamp))
    };
    let before = healthy();
    for name in ["a", "b"] {
        cluster.delete::<Pod>("default", &format!("{name}-0"));
        wait_until_ready(&plane, name, 2);
    }

    run(&plane, "quorate.dev/hold", "a");
    run(&plane, "patch statefulset", "a");
    wait_until_ready(&plane, "a", 2);
    let pending = run(&plane, "get pods --all-namespaces", "a");
    assert!(pending.contains("a-0") && !pending.contains("a-1"), "{pending}");
    run(&plane, "/eviction", "a");
    wait_until_ready(&plane, "a", 3);
    // The running members of both name Quorate, but only those of `b` would do so again.
    let found = json!(problems(&plane)).to_string();
    assert!(found.contains("default/b-1") && !found.contains("default/a-1"), "{found}");

    // The policy also wins against those that set the name.
    let policies = quorate(&["presets", "admission", "cloudnative-pg"]).stdout;
    cluster.apply(&String::from_utf8(policies).unwrap());
    shell(&plane, "kubectl label namespace default quorate.dev/schedule=enabled");
    wait_for_admission(&plane, "default-scheduler", "quorate");
    run(&plane, "break-glass.yaml", "b");
    wait_for_admission(&plane, "default-scheduler", "default-scheduler");
    wait_for_admission(&plane, "other", "other");
    let found = json!(problems(&plane)).to_string();
    assert!(found.contains("quorate-break-glass is still applied"), "{found}");
    run(&plane, "/eviction", "b");
    wait_until_ready(&plane, "b", 3);

    assert_eq!(healthy(), before);
}
