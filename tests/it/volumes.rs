//! Tests pods with volumes on a real control plane: all kinds of claims are bound, whatever fails,
//! and whenever the scheduler restarts.

use std::time::Duration;

use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use serde_json::{Value, json};

use crate::control_plane::{Cluster, ControlPlane, Process, Signal, borrow, pod, wait_for};
use crate::storage::{
    BY_HAND, HOST, STAND_IN, ZONE, assert_reached, assert_sound, claim_spec, create_claim,
    create_class, create_class_that, create_volume, create_zones, from_claim, selected_node,
    zone_of,
};

const SOON: Duration = Duration::from_secs(60);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");

/// A cluster with three zones, the roles of the daemon, and the controllers.
fn start(plane: &ControlPlane, nodes_per_zone: usize) -> (Cluster, Process) {
    let cluster = plane.cluster();
    for namespace in ["quorate-system", NAMESPACE] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.apply(HOLDS);
    create_zones(&cluster, nodes_per_zone);
    (cluster, plane.start_controllers())
}

/// There is no other replica, so a new process takes the lease at once.
fn start_alone(plane: &ControlPlane) -> Process {
    plane.start_quorate(&["run", "--http-port=0", "--leader-elect=false"])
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

fn claim(cluster: &Cluster, name: &str) -> PersistentVolumeClaim {
    cluster.get(NAMESPACE, name).unwrap()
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
    let _daemon = start_alone(&plane);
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

#[test]
#[ignore = "needs the control plane"]
fn a_restarted_scheduler_continues_with_the_claims() {
    let plane = borrow();
    let (cluster, _controllers) = start(&plane, 3);
    let mut daemon = start_alone(&plane);
    create_class(&cluster, "slow", STAND_IN, &json!({"topology": HOST, "delay": "3s"}));
    create_class(&cluster, "local", BY_HAND, &json!({}));
    for zone in ["zone-a", "zone-b", "zone-c"] {
        create_volume(&cluster, &format!("disk-{zone}"), "local", HOST, &format!("{zone}-1"));
    }
    for (name, class) in [("slow", "slow"), ("made", "slow"), ("there", "local")] {
        create_claim(&cluster, NAMESPACE, name, class);
    }
    create_pod(&cluster, "slow", &[from_claim("slow")]);
    // One claim is bound long before the other one has its volume.
    create_pod(&cluster, "both", &[from_claim("made"), from_claim("there")]);
    let asked = |name: &str| {
        wait_for("a node on the claim", SOON, || {
            let entries = plane.audit();
            let mut asked = entries.iter().filter_map(selected_node);
            asked.find_map(|(claim, node)| (claim == name).then(|| node.to_owned()))
        })
    };
    let slow = asked("slow");
    let both = asked("made");
    wait_for("the claim that needs no provisioner", SOON, || {
        claim(&cluster, "there").spec?.volume_name.filter(|volume| !volume.is_empty())
    });
    daemon.end(Signal::Kill);
    assert_eq!(claim(&cluster, "slow").spec.unwrap().volume_name, None, "killed too late");
    let _again = start_alone(&plane);
    assert_eq!(bound(&cluster, "slow"), slow);
    assert_eq!(bound(&cluster, "both"), both);
    // Nothing was requested or created twice.
    let entries = plane.audit();
    assert_eq!(entries.iter().filter_map(selected_node).count(), 2);
    assert_eq!(cluster.list::<PersistentVolume>("").len(), 3 + 2);
    assert_sound(&plane);
}
