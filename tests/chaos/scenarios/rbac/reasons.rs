//! Creates objects that make the daemon use all of its calls.

use std::thread;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::super::stage::{NAMESPACE, Stage};
use crate::control_plane::{Cluster, PodBuilder, Process, pod};
use crate::storage::{
    BY_HAND, HOST, STAND_IN, create_claim, create_class, create_volume, from_claim,
};

/// Each kind of policy, with its CustomResourceDefinition and the path of its list.
const POLICIES: [(&str, &str, &str); 2] = [
    (
        "PlacementPolicy",
        include_str!("../../../../deploy/chart/crds/placementpolicies.yaml"),
        "/apis/quorate.dev/v1alpha1/namespaces/db/placementpolicies",
    ),
    (
        "ClusterPlacementPolicy",
        include_str!("../../../../deploy/chart/crds/clusterplacementpolicies.yaml"),
        "/apis/quorate.dev/v1alpha1/clusterplacementpolicies",
    ),
];
/// The class of existing volumes, and the class of new volumes.
const CLASSES: [(&str, &str); 2] = [("local", BY_HAND), ("made", STAND_IN)];
/// The node of the existing volumes.
const NODE: &str = "n0";
/// The lifetime of a pod that is created repeatedly.
const FLEETING: Duration = Duration::from_millis(100);

/// Installs what the objects need. Claims are bound until the returned process is dropped.
pub fn prepare(stage: &Stage) -> Process {
    for (_, definition, path) in POLICIES {
        stage.cluster.apply(definition);
        stage.cluster.wait_until_served(path);
    }
    for (class, provisioner) in CLASSES {
        create_class(&stage.cluster, class, provisioner, &json!({}));
    }
    stage.plane.start_controllers()
}

/// Creates the permanent objects: a pod that fits, one that does not, a pod for each kind of claim,
/// and a policy of each kind.
pub fn create(cluster: &Cluster, name: &str) {
    create_pod(cluster, ours(&format!("fits-{name}"), "1m").label("app", name));
    create_pod(cluster, ours(&format!("huge-{name}"), "5"));
    create_volume(cluster, &format!("disk-{name}"), "local", HOST, NODE);
    for (class, _) in CLASSES {
        let with_claim = format!("{class}-{name}");
        create_claim(cluster, NAMESPACE, &with_claim, class);
        let volumes = json!([from_claim(&with_claim)]);
        create_pod(cluster, ours(&with_claim, "1m").spec("volumes", volumes));
    }
    for (kind, _, path) in POLICIES {
        let policy = json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": kind,
            "metadata": {"name": format!("of-{name}")},
            "spec": {"selector": {"matchLabels": {"app": name}}},
        });
        cluster.post(path, &policy).unwrap();
    }
}

/// Creates and deletes a pod, so that the one that does not fit is tried again, and changes another
/// one while it is being bound.
pub fn repeat(cluster: &Cluster, name: &str, round: u32) {
    let again = format!("again-{name}");
    let changing = format!("changing-{name}-{round}");
    create_pod(cluster, ours(&again, "1m"));
    create_pod(cluster, ours(&changing, "1m"));
    let label = json!({"metadata": {"labels": {"changed": "yes"}}});
    cluster.patch::<Pod>(NAMESPACE, &changing, &label);
    cluster.delete::<Pod>(NAMESPACE, &changing);
    thread::sleep(FLEETING);
    cluster.delete::<Pod>(NAMESPACE, &again);
}

/// The pods that must be bound with all permissions.
pub fn pods(name: &str) -> Vec<String> {
    let with_claims = CLASSES.iter().map(|(class, _)| format!("{class}-{name}"));
    with_claims.chain([simple_pod(name)]).collect()
}

/// The simple pod, which needs only a binding.
pub fn simple_pod(name: &str) -> String {
    format!("fits-{name}")
}

/// Deletes all pods and policies.
pub fn clear(cluster: &Cluster) {
    for pod in cluster.list::<Pod>(NAMESPACE) {
        cluster.delete::<Pod>(NAMESPACE, &pod.metadata.name.unwrap());
    }
    for (_, _, path) in POLICIES {
        let request = http::Request::delete(path).body(Vec::new()).unwrap();
        let _: Value = cluster.send(request).unwrap();
    }
}

fn ours(name: &str, cpu: &str) -> PodBuilder {
    pod(NAMESPACE, name).request("cpu", cpu).scheduler("quorate")
}

fn create_pod(cluster: &Cluster, pod: PodBuilder) {
    cluster.create(&pod.build());
}
