//! Tests pods with volumes on a real control plane: all kinds of claims are bound, whatever fails.

use std::time::Duration;

use serde_json::{Value, json};

use crate::control_plane::{Cluster, ControlPlane, Process, borrow, pod};
use crate::storage::{
    BY_HAND, HOST, STAND_IN, ZONE, assert_reached, assert_sound, claim_spec, create_claim,
    create_class, create_class_that, create_volume, create_zones, from_claim, selected_node,
    zone_of,
};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");
const PRIORITY_CLASSES: &str = include_str!("../../deploy/priorityclass.yaml");

/// A cluster with three zones, the roles of the daemon, and the controllers.
fn start(plane: &ControlPlane, nodes_per_zone: usize) -> (Cluster, Process) {
    let cluster = plane.cluster();
    for namespace in ["quorate-system", NAMESPACE] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.apply(HOLDS);
    cluster.apply(PRIORITY_CLASSES);
    create_zones(&cluster, nodes_per_zone);
    (cluster, plane.start_controllers())
}

fn create_pod(cluster: &Cluster, name: &str, volumes: &[Value]) {
    let pod = pod(NAMESPACE, name).request("cpu", "100m").scheduler("quorate");
    cluster.create(&pod.spec("volumes", json!(volumes)).build());
}

/// Waits until the pod has a node, and checks that its volumes are there.
fn bound(cluster: &Cluster, name: &str) -> String {
    let node = cluster.wait_until_bound(NAMESPACE, name, SOON);
    assert_reached(cluster, &cluster.get(NAMESPACE, name).unwrap());
    node
}

#[test]
#[ignore = "needs the control plane"]
fn claims_of_every_kind_are_bound_with_their_pods() {
    let plane = borrow();
    let (cluster, _controllers) = start(&plane, 2);
    let _daemon = plane.start_quorate(&["run", "--http-port=0"]);
    create_class(&cluster, "local", BY_HAND, &json!({}));
    create_class(&cluster, "zonal", STAND_IN, &json!({"topology": ZONE}));
    create_class(&cluster, "anywhere", STAND_IN, &json!({}));
    create_class_that(&cluster, "at-once", "Immediate", BY_HAND, &json!({}));

    // Each suitable volume is on a different node.
    create_volume(&cluster, "disk-1", "local", HOST, "zone-b-1");
    create_volume(&cluster, "disk-2", "local", HOST, "zone-c-0");
    create_volume(&cluster, "there", "at-once", ZONE, "zone-c");
    for (name, class) in [("one", "local"), ("two", "local"), ("made", "zonal"), ("far", "at-once")]
    {
        create_claim(&cluster, NAMESPACE, name, class);
    }
    create_pod(&cluster, "static", &[from_claim("one")]);
    create_pod(&cluster, "dynamic", &[from_claim("made")]);
    create_pod(&cluster, "zonal", &[from_claim("far")]);
    let template = json!({"volumeClaimTemplate": {"spec": claim_spec("anywhere")}});
    create_pod(&cluster, "scratch", &[json!({"name": "tmp", "ephemeral": template})]);

    let first = bound(&cluster, "static");
    bound(&cluster, "dynamic");
    assert_eq!(zone_of(&bound(&cluster, "zonal")), "zone-c");
    bound(&cluster, "scratch");
    // Both claims have volumes on the same node: the last existing one, and a new one.
    create_claim(&cluster, NAMESPACE, "log", "zonal");
    create_pod(&cluster, "both", &[from_claim("two"), from_claim("log")]);
    let second = bound(&cluster, "both");
    let mut taken = [first, second];
    taken.sort();
    assert_eq!(taken, ["zone-b-1", "zone-c-0"]);
    // A recreated pod goes back to its volume.
    let node = cluster.wait_until_bound(NAMESPACE, "static", SOON);
    cluster.delete::<k8s_openapi::api::core::v1::Pod>(NAMESPACE, "static");
    create_pod(&cluster, "returned", &[from_claim("one")]);
    assert_eq!(bound(&cluster, "returned"), node);
    assert_sound(&plane);
}

#[test]
#[ignore = "needs the control plane"]
fn if_a_volume_cannot_be_created_other_nodes_are_tried() {
    let plane = borrow();
    let (cluster, _controllers) = start(&plane, 2);
    let _daemon = plane.start_quorate(&["run", "--http-port=0"]);
    let full = json!({"topology": ZONE, "refuses": "zone-a,zone-c"});
    create_class(&cluster, "zonal", STAND_IN, &full);
    // Claims with the names of their pods are handled correctly.
    let names = ["a", "b", "c"];
    for name in names {
        create_claim(&cluster, NAMESPACE, name, "zonal");
        create_pod(&cluster, name, &[from_claim(name)]);
    }
    for name in names {
        assert_eq!(zone_of(&bound(&cluster, name)), "zone-b");
    }
    // Some of them tried other nodes first.
    let entries = plane.audit();
    let tried: Vec<_> = entries.iter().filter_map(selected_node).collect();
    assert!(tried.len() > names.len(), "{tried:?}");
    assert_sound(&plane);
}
