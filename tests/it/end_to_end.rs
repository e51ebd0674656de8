//! Runs the daemon on a real API server, beside the real kube-scheduler, with its normal
//! permissions.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader};
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::events::v1::Event;
use serde_json::{Value, json};

use crate::child;
use crate::command::{program, refused, run, tested_presets};
use crate::control_plane::{
    ACCOUNT, ADMIN, AuditEntry, Cluster, ControlPlane, Options, Process, QUORATE, Signal, borrow,
    node, pod, wait_for,
};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");

/// A running daemon and the file with its recording.
pub struct Daemon {
    pub process: Process,
    recording: PathBuf,
}

/// Creates the roles of the daemon, and starts it.
pub fn start_daemon(plane: &ControlPlane) -> Daemon {
    plane.cluster().apply(ROLES);
    start_daemon_again(plane, "first")
}

fn start_daemon_again(plane: &ControlPlane, name: &str) -> Daemon {
    start_daemon_with(plane, name, &[])
}

fn start_daemon_with(plane: &ControlPlane, name: &str, more: &[&str]) -> Daemon {
    let recording = plane.file(&format!("{name}.recording"));
    let kubeconfig = plane.kubeconfig(QUORATE);
    let arguments = [
        "run",
        "--kubeconfig",
        kubeconfig.to_str().unwrap(),
        "--http-port",
        "0",
        "--record",
        recording.to_str().unwrap(),
    ];
    let arguments = [&arguments[..], more].concat();
    Daemon { process: plane.start_quorate(&arguments), recording }
}

fn cluster_with_nodes(plane: &ControlPlane, count: usize) -> Cluster {
    let cluster = plane.cluster();
    cluster.create_namespace("quorate-system");
    cluster.create_namespace(NAMESPACE);
    let nodes: Vec<_> = (0..count).map(|number| node(&format!("n{number}")).build()).collect();
    cluster.create_all(&nodes);
    cluster
}

fn ours(name: &str) -> Pod {
    pod(NAMESPACE, name).request("cpu", "100m").scheduler("quorate").build()
}

fn uid(pod: &Pod) -> String {
    pod.metadata.uid.clone().unwrap()
}

/// All successful bindings, as (user, pod).
fn bindings(plane: &ControlPlane) -> Vec<(String, String)> {
    let mut bindings = plane.audit();
    bindings.retain(|entry| entry.is_binding() && entry.code == 201);
    bindings.into_iter().map(|entry| (entry.user, entry.name)).collect()
}

/// Checks that the requests on each node do not exceed what is allocatable.
fn assert_no_overcommit(cluster: &Cluster, milli_cpu_per_pod: u64, milli_cpu_per_node: u64) {
    let mut taken: BTreeMap<String, u64> = BTreeMap::new();
    for pod in cluster.list::<Pod>("") {
        if let Some(node) = pod.spec.and_then(|spec| spec.node_name) {
            *taken.entry(node).or_default() += milli_cpu_per_pod;
        }
    }
    let over: Vec<_> = taken.iter().filter(|(_, taken)| **taken > milli_cpu_per_node).collect();
    assert!(over.is_empty(), "overcommitted: {over:?}");
}

fn replay(daemon: &Daemon) -> Value {
    let file = daemon.recording.to_str().unwrap();
    run("replay --output json", &[file]).exits(0).json()
}

#[test]
#[ignore = "needs Kubernetes"]
fn quorate_binds_its_pods_beside_kube_scheduler_and_the_recording_replays() {
    let plane = borrow();
    let cluster = cluster_with_nodes(&plane, 3);
    let presets = ["--presets", tested_presets()];
    cluster.apply(ROLES);
    let mut daemon = start_daemon_with(&plane, "first", &presets);
    let _kube_scheduler = plane.start_scheduler();
    let pods: Vec<Pod> = (0..60_u32)
        .map(|number| {
            // Two schedulers can give away the last room of a node at the same moment, so there is
            // enough for all.
            let pod = pod(NAMESPACE, &format!("p{number}")).request("cpu", "100m");
            if number.is_multiple_of(2) { pod.scheduler("quorate").build() } else { pod.build() }
        })
        .collect();
    cluster.create_all(&pods);
    cluster.wait_until_all_bound(NAMESPACE, 60, SOON);

    for (user, name) in bindings(&plane) {
        let number: u32 = name.trim_start_matches('p').parse().unwrap();
        let expected = if number.is_multiple_of(2) { ACCOUNT } else { "system:kube-scheduler" };
        assert_eq!(user, expected, "{name}");
    }
    assert_no_overcommit(&cluster, 100, 4000);
    let scheduled = wait_for("30 events of ours", SOON, || {
        let mut events = cluster.list::<Event>(NAMESPACE);
        events.retain(|event| event.reporting_controller.as_deref() == Some("quorate"));
        (events.len() >= 30).then_some(events)
    });
    assert!(scheduled.iter().all(|event| {
        event.reason.as_deref() == Some("Scheduled")
            && event.note.as_deref().unwrap().starts_with("Successfully assigned db/p")
    }));
    let agent = format!("quorate/{}", env!("CARGO_PKG_VERSION"));
    let mut requests = plane.audit();
    requests.retain(|entry| entry.user == ACCOUNT);
    assert!(requests.iter().all(|entry| entry.user_agent == agent));
    plane.assert_nothing_forbidden();

    let status = daemon.process.end(Signal::Term);
    assert_eq!(status.code(), Some(0));
    let stopped = daemon.process.wait_for_line("decisionsHash", SOON);
    let report = replay(&daemon);
    assert_eq!(report["divergence"], Value::Null, "{report}");
    let hash = report["decisionsHash"].as_str().unwrap();
    assert!(stopped.contains(hash), "{stopped} against {hash}");

    // The replay takes the presets of the user from the recording.
    let recorded = std::fs::read_to_string(&daemon.recording).unwrap();
    std::fs::write(&daemon.recording, recorded.replacen("majority", "nonsense", 1)).unwrap();
    refused("replay", &[daemon.recording.to_str().unwrap()]);
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_pod_with_a_missing_claim_gets_a_reason_and_is_not_bound() {
    let plane = borrow();
    let cluster = cluster_with_nodes(&plane, 1);
    let _daemon = start_daemon(&plane);
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": "data-0"}}]);
    let claiming = pod(NAMESPACE, "claiming").scheduler("quorate").spec("volumes", volumes).build();
    cluster.create_all(&[claiming, ours("plain")]);
    cluster.wait_until_bound(NAMESPACE, "plain", SOON);

    let note = wait_for("an event about the claim", SOON, || {
        let events = cluster.list::<Event>(NAMESPACE).into_iter();
        let mut notes = events.filter(|event| event.reason.as_deref() == Some("FailedScheduling"));
        notes.next().and_then(|event| event.note)
    });
    assert!(note.contains("persistentvolumeclaim \"data-0\" not found"), "{note}");
    let condition = wait_for("the condition PodScheduled", SOON, || {
        let pod = cluster.get::<Pod>(NAMESPACE, "claiming")?;
        let conditions = pod.status?.conditions?;
        conditions.into_iter().find(|condition| condition.type_ == "PodScheduled")
    });
    assert_eq!((&*condition.status, condition.reason.as_deref()), ("False", Some("Unschedulable")));
    assert!(bindings(&plane).iter().all(|(_, name)| name != "claiming"));
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_condition_that_arrives_after_the_binding_is_corrected() {
    const PODS: usize = 200;
    let plane = borrow();
    let cluster = cluster_with_nodes(&plane, 0);
    let pods = (0..PODS).map(|number| pod(NAMESPACE, &format!("p{number}")).scheduler("quorate"));
    cluster.create_all(&Vec::from_iter(pods.map(|pod| pod.build())));
    let scheduled = |pod: Pod| {
        let conditions = pod.status?.conditions?;
        conditions.into_iter().find(|condition| condition.type_ == "PodScheduled")
    };

    // The nodes come while most conditions still wait to be written.
    let _daemon = start_daemon(&plane);
    wait_for("the first condition", SOON, || scheduled(cluster.get(NAMESPACE, "p0")?));
    cluster.create_all(&[node("n0").build(), node("n1").build()]);

    // Events are written after all conditions.
    wait_for("the events of all bindings", SOON, || {
        let events = cluster.list::<Event>(NAMESPACE).into_iter();
        let bound = events.filter(|event| event.reason.as_deref() == Some("Scheduled"));
        (bound.count() >= PODS).then_some(())
    });
    wait_for("PodScheduled=True on all pods", SOON, || {
        let conditions = cluster.list::<Pod>(NAMESPACE).into_iter().filter_map(scheduled);
        let right = conditions.filter(|one| one.status == "True" && one.reason.is_none());
        (right.count() == PODS).then_some(())
    });
}

#[test]
#[ignore = "needs Kubernetes"]
fn recreated_and_deleted_pods_are_bound_at_most_once() {
    let plane = borrow();
    let cluster = cluster_with_nodes(&plane, 2);
    let _daemon = start_daemon(&plane);
    let mut seen = BTreeSet::new();
    for _ in 0..5 {
        seen.insert(uid(&cluster.create(&ours("again"))));
        cluster.wait_until_bound(NAMESPACE, "again", SOON);
        cluster.delete::<Pod>(NAMESPACE, "again");
    }
    assert_eq!(seen.len(), 5);
    // The pods can be in any state when they are deleted.
    let fleeting: Vec<Pod> = (0..40).map(|number| ours(&format!("f{number}"))).collect();
    cluster.create_all(&fleeting);
    for number in 0..40 {
        cluster.delete::<Pod>(NAMESPACE, &format!("f{number}"));
    }
    cluster.create(&ours("last"));
    cluster.wait_until_bound(NAMESPACE, "last", SOON);
    let again = bindings(&plane).iter().filter(|(_, name)| name == "again").count();
    assert_eq!(again, 5);
    plane.assert_nothing_forbidden();
}

#[test]
#[ignore = "needs the control plane"]
fn a_restart_of_the_api_server_and_expired_watches_do_no_harm() {
    let mut plane = ControlPlane::start(Options::default());
    let cluster = cluster_with_nodes(&plane, 2);
    cluster.apply(ROLES);
    // A restart of the API server must not cost the lease, because nothing would restart the
    // daemon.
    let patience = ["--leader-elect-lease-duration=3m", "--leader-elect-renew-deadline=2m"];
    let _daemon = start_daemon_with(&plane, "patient", &patience);
    cluster.create(&ours("before"));
    cluster.wait_until_bound(NAMESPACE, "before", SOON);

    plane.stop_apiserver(Signal::Kill);
    plane.start_apiserver();
    // When the watches are reopened, these changes are history, and the history was compacted.
    let cluster = plane.cluster_as(ADMIN);
    cluster.delete::<Pod>(NAMESPACE, "before");
    let after: Vec<Pod> = (0..20).map(|number| ours(&format!("a{number}"))).collect();
    cluster.create_all(&after);
    plane.compact();
    plane.stop_apiserver(Signal::Kill);
    plane.start_apiserver();
    let cluster = plane.cluster_as(ADMIN);
    cluster.create(&ours("later"));
    cluster.wait_until_all_bound(NAMESPACE, 21, SOON);
    // A kube-apiserver that has just started rejects everything until it has read its roles.
}

#[test]
#[ignore = "needs Kubernetes"]
fn after_a_daemon_was_killed_each_pod_is_bound_once() {
    const PODS: usize = 500;
    let plane = borrow();
    // 20 nodes with 4 CPUs have room for 25 pods of 150m each, with little to spare.
    let cluster = cluster_with_nodes(&plane, 20);
    let mut daemon = start_daemon(&plane);
    cluster.create(&ours("warm"));
    cluster.wait_until_bound(NAMESPACE, "warm", SOON);
    let pods: Vec<Pod> = (0..PODS)
        .map(|number| {
            let pod = pod(NAMESPACE, &format!("p{number}")).request("cpu", "150m");
            pod.scheduler("quorate").build()
        })
        .collect();
    // Half of them exist when the daemon is killed, while it binds them.
    let creator = std::thread::spawn({
        let cluster = cluster.clone();
        move || cluster.create_all(&pods)
    });
    plane.wait_for_audit(40, SOON, AuditEntry::is_binding);
    daemon.process.end(Signal::Kill);
    let before = bindings(&plane).len();
    creator.join().unwrap();
    // It waits until the lease of the first one has expired.
    let again = start_daemon_again(&plane, "second");
    cluster.wait_until_all_bound(NAMESPACE, PODS + 1, SOON);

    let all = bindings(&plane);
    let names: BTreeSet<&String> = all.iter().map(|(_, name)| name).collect();
    assert!(before > 1 && before < PODS, "the kill came after {before} bindings");
    // The answers to the first daemon's last requests were not delivered, so some have no success
    // code.
    assert_eq!(all.len(), names.len(), "bound twice");
    assert!(all.len() > before, "nothing was bound after the restart");
    assert_no_overcommit(&cluster, 150, 4000);
    plane.assert_nothing_forbidden();
    drop(again);
    // The first recording can end in the middle of a line.
    assert_eq!(replay(&daemon)["divergence"], Value::Null);
}

/// As `quorate run 2>&1 | head -1`.
#[test]
#[ignore = "needs Kubernetes"]
fn a_closed_log_does_not_affect_scheduling_or_shutdown() {
    let plane = borrow();
    let cluster = cluster_with_nodes(&plane, 1);
    cluster.apply(ROLES);
    let kubeconfig = plane.kubeconfig(QUORATE);
    let arguments = ["run", "--http-port", "0", "--kubeconfig", kubeconfig.to_str().unwrap()];
    let mut daemon = program("", &arguments).stderr(Stdio::piped()).spawn().unwrap();
    let mut first = String::new();
    let mut log = BufReader::new(daemon.stderr.take().unwrap());
    log.read_line(&mut first).unwrap();
    drop(log);
    cluster.create(&ours("a"));
    cluster.wait_until_bound(NAMESPACE, "a", SOON);
    let terminated = child::command("kill").arg(daemon.id().to_string()).status().unwrap();
    assert!(terminated.success());
    let status =
        wait_for("the end of the daemon", Duration::from_secs(10), || daemon.try_wait().unwrap());
    assert!(status.success(), "{status}");
}
