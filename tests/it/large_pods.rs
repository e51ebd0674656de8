//! One tenant fills a real API server with large pending pods.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::control_plane::{Cluster, ControlPlane, Options, Process, Signal, node, pod, wait_for};

const TIMEOUT: Duration = Duration::from_secs(900);
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const VALUES: &str = include_str!("../../deploy/chart/values.yaml");
const PODS: usize = 1_000;
/// The values in the node affinity of each pod. The daemon would need more than its limit to keep
/// them. `QUORATE_LARGE_POD_VALUES` sets another number: 150,000 make a pod of about 1 MB, for
/// which the control plane needs over 24 GB of memory.
const VALUES_PER_POD: usize = 15_000;

/// Half of the pods name Quorate, and the others a scheduler that does not run.
fn create_large_pods(cluster: &Cluster) {
    let count = std::env::var("QUORATE_LARGE_POD_VALUES");
    let count = count.map_or(VALUES_PER_POD, |count| count.parse().unwrap());
    let values: Vec<String> = (0..count).map(|number| format!("{number:x}")).collect();
    let term = json!({"matchExpressions": [{"key": "k", "operator": "In", "values": values}]});
    let required = json!({"nodeSelectorTerms": [term]});
    let affinity = json!({"requiredDuringSchedulingIgnoredDuringExecution": required});
    let template = json!({"metadata": {"name": "NAME"}, "spec": {
        "schedulerName": "SCHEDULER", "affinity": {"nodeAffinity": affinity},
        "containers": [{"name": "main", "image": "none"}],
    }});
    let template = template.to_string();

    for number in 0..PODS {
        let scheduler = ["quorate", "other"][number % 2];
        let text = template.replace("NAME", &format!("p{number}")).replace("SCHEDULER", scheduler);
        // The answer is a short table instead of the whole pod.
        let request = http::Request::post("/api/v1/namespaces/large/pods")
            .header("Content-Type", "application/json")
            .header("Accept", "application/json;as=Table;v=v1;g=meta.k8s.io");
        cluster.send(request.body(text.into_bytes()).unwrap()).unwrap();
    }
}

/// Checks that the daemon binds a pod of another tenant, and has never exceeded its limit.
fn check(cluster: &Cluster, daemon: &Process, name: &str) {
    cluster.create(&pod("default", name).scheduler("quorate").build());
    cluster.wait_until_bound("default", name, TIMEOUT);
    let last = format!("p{}", PODS - 2);
    wait_for("the reason of the last large pod", TIMEOUT, || {
        let status = json!(cluster.get::<Pod>("large", &last)?.status).to_string();
        status.contains("spec.affinity: the pod needs about").then_some(())
    });

    let values: Value = serde_saphyr::from_str(VALUES).unwrap();
    let limit = values["resources"]["limits"]["memory"].as_str().unwrap();
    let limit_mib: u64 = limit.strip_suffix("Mi").unwrap().parse().unwrap();
    let status = std::fs::read_to_string(format!("/proc/{}/status", daemon.id())).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let peak_mib = peak.trim_end_matches("kB").trim().parse::<u64>().unwrap() / 1024;
    println!("{name}: at most {peak_mib} MiB");
    assert!(peak_mib < limit_mib, "{peak_mib} MiB");
}

#[test]
#[ignore = "needs the control plane"]
fn a_thousand_large_pods_neither_exhaust_the_memory_nor_stop_another_tenant() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    ["quorate-system", "large"].into_iter().for_each(|name| cluster.create_namespace(name));
    cluster.apply(ROLES);
    cluster.create(&node("n1").build());
    let _scheduler = plane.start_scheduler();
    let start = || plane.start_quorate(&["run", "--http-port=0", "--leader-elect=false"]);

    let mut daemon = start();
    create_large_pods(&cluster);
    check(&cluster, &daemon, "after-the-watch");

    daemon.end(Signal::Kill);
    check(&cluster, &start(), "after-a-list");
}
