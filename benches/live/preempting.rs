//! The shape `preempting`: members with a high priority come to a cluster that applications of
//! kube-scheduler fill, while more of them are pending. The controllers and the slow kubelets of
//! the tests run.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;
use std::time::{Duration, Instant};

use comfy_table::{Table, presets};
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::control_plane::{Application, Cluster, ControlPlane};
use crate::load::{GROUP, GROUP_SIZE, NAMESPACE, ZONE, node_of};
use crate::rival::{Rival, Settings};
use crate::table::median;

const APPLICATION: &str = "web";
/// The pods of one CPU that fill a node. A member needs the room of three.
const APPLICATIONS_PER_NODE: usize = 4;
const PENDING_APPLICATIONS: usize = 50;
const PRIORITY_CLASS: &str = "database";
/// A program that has not bound all members is stopped after this time.
const STOPPED_AFTER: Duration = Duration::from_secs(120);
const LOOK_EVERY: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug)]
pub struct Outcome {
    bound: usize,
    victims: usize,
    /// From the creation of the first StatefulSet until the last member is bound.
    seconds: f64,
}

/// There are as many nodes as members.
pub fn measure(
    plane: &mut ControlPlane,
    databases: u32,
    rival: Rival,
    settings: &Settings,
) -> Outcome {
    plane.reset();
    let cluster = plane.cluster();
    let members = databases * GROUP_SIZE;
    cluster.create_namespace(NAMESPACE);
    cluster.create_priority_class(PRIORITY_CLASS, 1000);
    cluster.create_all(&Vec::from_iter((0..members).map(node_of)));
    rival.prepare(plane);

    let _others = [plane.start_controllers(), plane.start_scheduler()];
    let _quorate = (rival != Rival::KubeScheduler).then(|| rival.start_quorate(plane, settings));
    let running = members as usize * APPLICATIONS_PER_NODE;
    Application::new(APPLICATION, "1").start(&cluster, running, PENDING_APPLICATIONS);

    let mut placed = BTreeSet::new();
    let mut victims = || {
        let pods = bound_pods(&cluster, APPLICATION);
        let left = pods.iter().filter(|pod| pod.metadata.deletion_timestamp.is_none()).count();
        placed.extend(pods.into_iter().map(|pod| pod.metadata.uid));
        placed.len() - left
    };
    victims();

    let start = Instant::now();
    let path = format!("/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets");
    for number in 0..databases {
        cluster.post(&path, &stateful_set(number, rival)).unwrap();
    }
    // A victim takes at least a second to end, so none comes and goes between two looks.
    loop {
        thread::sleep(LOOK_EVERY);
        let bound = bound_pods(&cluster, NAMESPACE).len();
        let outcome = Outcome { bound, seconds: start.elapsed().as_secs_f64(), victims: victims() };
        if bound == members as usize || start.elapsed() > STOPPED_AFTER {
            return outcome;
        }
    }
}

/// The medians of all rounds.
pub fn table(databases: u32, results: &BTreeMap<Rival, Vec<Outcome>>) -> Table {
    let mut table = Table::new();
    let members = format!("preempting, {} members", databases * GROUP_SIZE);
    table.load_style(presets::UTF8_HORIZONTAL_ONLY);
    table.set_header([&members, "bound", "victims", "seconds"]);
    for (rival, outcomes) in results {
        table.add_row([
            rival.label().to_owned(),
            format!("{:.0}", median(outcomes, |outcome| outcome.bound as f64)),
            format!("{:.0}", median(outcomes, |outcome| outcome.victims as f64)),
            format!("{:.1}", median(outcomes, |outcome| outcome.seconds)),
        ]);
    }
    table
}

fn bound_pods(cluster: &Cluster, namespace: &str) -> Vec<Pod> {
    let path = format!("/api/v1/namespaces/{namespace}/pods?fieldSelector=spec.nodeName%21%3D");
    serde_json::from_value(cluster.get_path(&path).unwrap()["items"].take()).unwrap()
}

fn stateful_set(number: u32, rival: Rival) -> Value {
    let name = format!("queue-{number}");
    let labels = json!({
        GROUP: name,
        "app.kubernetes.io/component": "rabbitmq", "app.kubernetes.io/part-of": "rabbitmq",
    });
    let spec = json!({
        "schedulerName": rival.scheduler_name(), "priorityClassName": PRIORITY_CLASS,
        "topologySpreadConstraints": [{
            "topologyKey": ZONE, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule",
            "labelSelector": {"matchLabels": labels},
        }],
        "containers":
            [{"name": "rabbitmq", "image": "rabbitmq:4", "resources": {"requests": {"cpu": "3"}}}],
    });
    json!({"metadata": {"name": name}, "spec": {
        "replicas": GROUP_SIZE, "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": spec},
    }})
}
