//! Tests the shadow mode beside the real kube-scheduler: it decides, compares, and writes nothing.

use std::time::Duration;

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::json;

use crate::control_plane::{
    ACCOUNT, ControlPlane, Process, QUORATE, Signal, borrow, node, pod, wait_for,
};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const ETCD: &str = "
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: locks, namespace: db}
spec:
  replicas: 2
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: locks}}
  template:
    metadata: {labels: {app: locks}}
    spec:
      containers:
        - {name: etcd, image: 'quay.io/coreos/etcd:v3.6.0', resources: {requests: {cpu: 1}}}
";

/// A pod for kube-scheduler that fits on only one node.
fn pinned(name: &str, node: &str) -> Pod {
    let selector = json!({"kubernetes.io/hostname": node});
    pod(NAMESPACE, name).request("cpu", "100m").spec("nodeSelector", selector).build()
}

fn start_shadow(plane: &ControlPlane) -> Process {
    let cluster = plane.cluster();
    cluster.create_namespace("quorate-system");
    cluster.create_namespace(NAMESPACE);
    cluster.apply(ROLES);
    for name in ["n0", "n1", "n2"] {
        cluster.create(&node(name).label("kubernetes.io/hostname", name).build());
    }
    let kubeconfig = plane.kubeconfig(QUORATE);
    let mut shadow = plane.start_quorate(&[
        "run",
        "--shadow=kube-scheduler",
        "--context=test",
        "--kubeconfig",
        kubeconfig.to_str().unwrap(),
        "--http-port",
        "0",
        "--cache-audit-interval",
        "1s",
        "--log-level",
        "quorate=debug",
    ]);
    shadow.wait_for_line("none has the schedulerName default-scheduler", SOON);
    let first = &shadow.lines()[0];
    assert!(first.contains("It writes nothing") && first.contains("(context test)"), "{first}");
    shadow
}

/// Ends the shadow, checks that it has written nothing, and returns its totals.
fn finish(plane: &ControlPlane, shadow: &mut Process) -> String {
    assert_eq!(shadow.end(Signal::Term).code(), Some(0));
    let lines = shadow.lines();
    let is_noise = |line: &&String| line.contains("The cache differed") || line.contains("=Some(");
    assert_eq!(lines.iter().find(is_noise), None);
    let mut written = plane.audit();
    written.retain(|entry| entry.user == ACCOUNT && entry.is_write());
    assert_eq!(written.len(), 0, "{written:#?}");
    lines.into_iter().rfind(|line| line.contains("The totals of the shadow mode.")).unwrap()
}

#[test]
#[ignore = "needs the control plane"]
fn the_shadow_reports_how_often_it_agrees_and_writes_nothing() {
    let plane = borrow();
    let mut shadow = start_shadow(&plane);
    let cluster = plane.cluster();
    for (name, node) in [("same", "n0"), ("moved", "n0"), ("nowhere", "n9"), ("left", "n1")] {
        cluster.create(&pinned(name, node));
    }
    cluster.create(&pod(NAMESPACE, "ours").scheduler("quorate").build());
    for (name, node) in [("same", "n0"), ("moved", "n1"), ("nowhere", "n2")] {
        bind(&plane, name, node);
    }

    let differed = shadow.wait_for_line("result=differed", SOON);
    assert!(differed.contains("DEBUG") && differed.contains("node=n1 ours=n0"), "{differed}");
    let refused = shadow.wait_for_line("result=refused", SOON);
    assert!(refused.contains("pod=db/nowhere") && refused.contains("ours=none"), "{refused}");
    let totals = finish(&plane, &mut shadow);
    assert!(totals.contains("agreed=1 differed=1 refused=1 undecided=0 pending=1"), "{totals}");
}

#[test]
#[ignore = "needs the control plane"]
fn no_pod_that_fits_is_refused_in_bursts_of_one_namespace() {
    let plane = borrow();
    let mut shadow = start_shadow(&plane);
    let cluster = plane.cluster();
    let more = (3..10).map(|number| node(&format!("n{number}")).build());
    cluster.create_all(&more.collect::<Vec<_>>());
    let _scheduler = plane.start_scheduler();

    // The pods take all CPUs of the ten nodes.
    let mut created = 0;
    for burst in [40, 500, 10, 450] {
        let numbers = created..created + burst;
        let pods =
            numbers.map(|number| pod(NAMESPACE, &format!("p{number}")).request("cpu", "40m"));
        cluster.create_all(&pods.map(|pod| pod.build()).collect::<Vec<_>>());
        created += burst;
        cluster.wait_until_all_bound(NAMESPACE, created, SOON);
    }
    wait_for("all comparisons", SOON, || {
        let lines = shadow.lines();
        (lines.iter().filter(|line| line.contains(" result=")).count() == created).then_some(())
    });

    let totals = finish(&plane, &mut shadow);
    println!("{totals}");
    assert!(totals.contains("refused=0 undecided=0 pending=0"), "{totals}");
    assert_eq!(
        shadow.lines().iter().find(|line| line.contains("WARN") && line.contains("pod=")),
        None
    );
}

/// Lets kube-scheduler place an etcd on nodes in these zones, after `close` has run. Returns the
/// shadow's lines about the members, and its summary.
fn shadow_etcd(zones: [&str; 3], close: fn(&ControlPlane)) -> (String, String) {
    let plane = borrow();
    let mut shadow = start_shadow(&plane);
    let cluster = plane.cluster();
    cluster.create(&node("n3").build());
    for (name, zone) in ["n0", "n1", "n2", "n3"].into_iter().zip(["a"].into_iter().chain(zones)) {
        let labels = json!({"metadata": {"labels": {"topology.kubernetes.io/zone": zone}}});
        cluster.patch::<Node>("", name, &labels);
    }
    close(&plane);

    let _controllers = plane.start_controllers();
    let _scheduler = plane.start_scheduler();
    cluster.apply(ETCD);
    let mut line = |it: u32| shadow.wait_for_line(&format!("pod=db/locks-{it}"), SOON);
    let mut members = line(0) + &line(1);
    // Bindings arrive in any order, and only the last member can find all safe room taken.
    cluster.patch::<StatefulSet>(NAMESPACE, "locks", &json!({"spec": {"replicas": 3}}));
    members += &line(2);
    finish(&plane, &mut shadow);
    (members, shadow.lines().into_iter().rfind(|line| line.contains("Of 1 database")).unwrap())
}

fn cordon(plane: &ControlPlane) {
    plane.cluster().patch::<Node>("", "n3", &json!({"spec": {"unschedulable": true}}));
}

fn fill(plane: &ControlPlane) {
    plane.cluster().create_priority_class("low", -5);
    let filler = pod(NAMESPACE, "filler").request("cpu", "4").spec("nodeName", json!("n3"));
    plane.cluster().create(&filler.spec("priorityClassName", json!("low")).build());
}

#[test]
#[ignore = "needs the control plane"]
fn a_database_is_counted_apart_if_its_third_zone_is_cordoned_or_full() {
    for close in [cordon, fill] {
        let (members, summary) = shadow_etcd(["b", "b", "c"], close);
        println!("{members}\n{summary}");
        assert!(members.contains("Quorate would first try to preempt or wait."), "{members}");
        assert!(summary.contains("asPlaced=1 withQuorate=0 untried=1"), "{summary}");
        assert!(summary.contains("leaves out 1 database: No safe node had room"), "{summary}");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn no_wait_is_claimed_in_a_cluster_with_two_zones() {
    let (members, summary) = shadow_etcd(["a", "b", "b"], cordon);
    assert!(!members.contains("preempt or wait"), "{members}");
    assert!(summary.contains("asPlaced=1 withQuorate=1 untried=0"), "{summary}");

    // The second member would wait for zone b, but the third has no safe place anyway.
    let (_, summary) = shadow_etcd(["a", "a", "b"], cordon);
    assert!(summary.contains("asPlaced=1 withQuorate=1 untried=0"), "{summary}");
}

/// Binds a pod to another node, as another scheduler would.
fn bind(plane: &ControlPlane, name: &str, node: &str) {
    let binding = json!({
        "apiVersion": "v1", "kind": "Binding", "metadata": {"name": name},
        "target": {"apiVersion": "v1", "kind": "Node", "name": node},
    });
    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{name}/binding");
    let request = http::Request::post(path).header("Content-Type", "application/json");
    let request = request.body(binding.to_string().into_bytes()).unwrap();
    crate::control_plane::block_on(plane.cluster().kube().request_text(request)).unwrap();
}
