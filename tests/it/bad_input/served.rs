//! Sends the cases to a real API server. The daemon must handle all pods that it accepts.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use kube::api::PostParams;
use kube::core::Request;
use serde_json::{Value, json};

use super::case::{Expected, GROUPS, cases, pod};
use crate::control_plane::cluster::block_on;
use crate::control_plane::{Cluster, borrow, node, wait_for};
use crate::end_to_end::start_daemon;

const SOON: Duration = Duration::from_secs(120);
/// kube-apiserver needs minutes for a pod with ten thousand owners, and seconds for each write to a
/// pod with ten thousand claims. These pods are tested only with files and a simulated watch.
const POD_BYTES_MAX: usize = 256 << 10;
/// The minimum number of cases that the API server accepts. Another version of Kubernetes may
/// accept a few more or less.
const ADMITTED_MIN: usize = 80;

#[test]
#[ignore = "needs the control plane"]
fn unusual_pods_are_bound_or_get_a_reason_and_do_not_affect_others() {
    let plane = borrow();
    let cluster = plane.cluster();
    for name in ["quorate-system", "db", "nowhere"] {
        cluster.create_namespace(name);
    }
    let nodes: Vec<_> = (0..6)
        .map(|number| {
            let zone = format!("z{}", number % 2);
            let node = node(&format!("n{number}")).label("zone", &zone).resource("cpu", "64");
            node.label("everywhere", "yes").label("size", &number.to_string()).build()
        })
        .collect();
    cluster.create_all(&nodes);
    let mut daemon = start_daemon(&plane);
    create(&cluster, ready(pod("before", "neighbour", "100m"))).unwrap();
    let admitted = create_odd_pods(&cluster);
    create(&cluster, ready(pod("after", "neighbour", "100m"))).unwrap();
    for name in ["before", "after"] {
        cluster.wait_until_bound("db", name, SOON);
    }
    assert!(admitted.len() >= ADMITTED_MIN, "only {} were taken", admitted.len());
    wait_for("a result for every pod", SOON, || {
        let told = told(&cluster);
        admitted.iter().all(|name| told.contains_key(name)).then_some(())
    });
    let lines = daemon.process.lines();
    let panics: Vec<_> = lines.iter().filter(|line| line.contains("panicked")).collect();
    assert!(panics.is_empty() && daemon.process.exit_status().is_none(), "{panics:?}");
}

/// Creates the pods of all cases that have only a pod. Returns the names of the accepted ones.
fn create_odd_pods(cluster: &Cluster) -> Vec<String> {
    let mut admitted = Vec::new();
    let mut wrong = Vec::new();
    for group in GROUPS {
        for (number, case) in cases(group).iter().enumerate() {
            let input = case.input();
            if input.text.is_some() || !input.objects.is_empty() || case.cluster.is_some() {
                continue;
            }
            let has_own_identity = input.pod["metadata"]["uid"] != "u-odd";
            let is_about_status = input.pod["status"].is_object();
            let mut pod = ready(input.pod);
            if pod["metadata"]["name"] != "odd" || pod.to_string().len() > POD_BYTES_MAX {
                continue;
            }
            let name = format!("{group}-{number}");
            pod["metadata"]["name"] = json!(name);
            match (create(cluster, pod), &case.expect) {
                // An API server ignores the uid and the status of a new pod.
                (Ok(()), Expected::Refused { .. }) if has_own_identity || is_about_status => {}
                (Ok(()), Expected::Refused { .. }) => wrong.push(case.name.clone()),
                (Ok(()), _) => admitted.push(name),
                (Err(_), _) => {}
            }
        }
    }
    // Quorate must not reject the form of a pod that an API server accepts.
    assert!(wrong.is_empty(), "taken by the API server and refused by us: {wrong:#?}");
    admitted
}

/// All pods that have a node, or a condition with a reason.
fn told(cluster: &Cluster) -> BTreeMap<String, String> {
    let pods = cluster.list::<Pod>("").into_iter();
    let told = pods.filter_map(|pod| {
        let name = pod.metadata.name?;
        if let Some(node) = pod.spec.and_then(|spec| spec.node_name) {
            return Some((name, node));
        }
        let mut conditions = pod.status?.conditions?.into_iter();
        let condition = conditions.find(|condition| condition.type_ == "PodScheduled")?;
        Some((name, condition.message?))
    });
    told.collect()
}

/// The pod with the fields that an API server requires.
fn ready(mut pod: Value) -> Value {
    if let Some(metadata) = pod["metadata"].as_object_mut() {
        metadata.remove("resourceVersion");
    }
    let containers = pod.pointer_mut("/spec/containers").and_then(Value::as_array_mut);
    let containers = containers.into_iter().flatten();
    for container in containers.filter(|container| container.is_object()) {
        container["image"] = json!("none");
    }
    pod
}

fn create(cluster: &Cluster, pod: Value) -> kube::Result<()> {
    let namespace = pod["metadata"]["namespace"].as_str().unwrap_or("db").to_owned();
    let request = Request::new(format!("/api/v1/namespaces/{namespace}/pods"));
    let request = request.create(&PostParams::default(), pod.to_string().into_bytes()).unwrap();
    block_on(cluster.kube().request::<Value>(request)).map(|_| ())
}
