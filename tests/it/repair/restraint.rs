//! Repair takes little, and a member waits only for a reason.

use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Node, Pod};
use kube::ResourceExt;
use serde_json::{Value, json};

use super::quorums::is_ready;
use super::rig::{REPAIR, Rig, TIMEOUT, WEB};
use crate::command::quorate;
use crate::control_plane::{Signal, pod, wait_for};
use crate::storage::{HOST, STAND_IN, ZONE, claim_spec, create_class};

const NODE_POOLS: &str = "
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: nodepools.karpenter.sh}
spec:
  group: karpenter.sh
  scope: Cluster
  names: {plural: nodepools, kind: NodePool}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
";

/// A Deployment in the namespace of the stateless pods, or a StatefulSet of Quorate there.
fn workload(kind: &str, name: &str, replicas: u32, (image, cpu): (&str, &str)) -> Value {
    let container =
        json!({"name": "main", "image": image, "resources": {"requests": {"cpu": cpu}}});
    let scheduler = if kind == "StatefulSet" { "quorate" } else { "default-scheduler" };
    json!({
        "apiVersion": "apps/v1", "kind": kind, "metadata": {"name": name, "namespace": WEB},
        "spec": {
            "replicas": replicas, "selector": {"matchLabels": {"app": name}},
            "template": {
                "metadata": {"labels": {"app": name}},
                "spec": {"schedulerName": scheduler, "containers": [container]},
            },
        },
    })
}

/// A database whose members start at once, with a claim of this class each.
fn database(name: &str, replicas: u32, image: &str, class: &str) -> Value {
    let mut set = workload("StatefulSet", name, replicas, (image, "500m"));
    let container = &mut set["spec"]["template"]["spec"]["containers"][0];
    container["readinessProbe"] = json!({"tcpSocket": {"port": 1}});
    set["spec"]["podManagementPolicy"] = json!("Parallel");
    set["spec"]["volumeClaimTemplates"] =
        json!([{"metadata": {"name": "data"}, "spec": claim_spec(class)}]);
    set
}

fn start(nodes: &[&str]) -> Rig {
    let rig = Rig::start(&[REPAIR], &[]);
    rig.add_nodes(nodes);
    rig.cluster.create_namespace(WEB);
    rig
}

/// Creates or changes a workload, and waits until its pods are ready.
fn roll_out(rig: &Rig, workload: &Value) -> Vec<Pod> {
    rig.cluster.apply(&workload.to_string());
    wait_until_ready(rig, workload)
}

fn wait_until_ready(rig: &Rig, workload: &Value) -> Vec<Pod> {
    let name = workload["metadata"]["name"].as_str().unwrap();
    wait_for(&format!("the pods of {name}"), TIMEOUT, || {
        let mut pods = rig.cluster.list::<Pod>(WEB);
        pods.retain(|pod| pod.labels().get("app").is_some_and(|app| app == name) && is_ready(pod));
        (workload["spec"]["replicas"] == pods.len()).then_some(pods)
    })
}

fn wait_for_refusal(rig: &Rig, name: &str, text: &str) {
    wait_for(&format!("{text:?} in the status of {name}"), TIMEOUT, || {
        let pod = rig.cluster.get::<Pod>(WEB, name)?;
        json!(pod.status).to_string().contains(text).then_some(())
    });
}

fn fill(rig: &Rig, node: &str) {
    let pod = pod("default", &format!("on-{node}")).request("cpu", "4");
    rig.cluster.create(&pod.spec("nodeName", json!(node)).build());
}

fn set_patience(rig: &Rig, name: &str, patience: &str) {
    let spec = json!({"selector": {"matchLabels": {"app": name}}, "patience": patience});
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": name, "namespace": WEB}, "spec": spec,
    });
    rig.cluster.apply(&policy.to_string());
}

#[test]
#[ignore = "needs the control plane"]
fn an_application_keeps_a_ready_pod_if_pods_of_another_can_make_the_room() {
    let mut rig = start(&["c1"]);
    let checkout = roll_out(&rig, &workload("Deployment", "checkout", 2, ("web", "1")));
    roll_out(&rig, &workload("Deployment", "web", 2, ("web", "1")));
    rig.cluster.patch::<Node>("", "c1", &json!({"spec": {"unschedulable": true}}));
    rig.add_nodes(&["a1", "a2", "b1", "b2"]);
    roll_out(&rig, &workload("Deployment", "web", 4, ("web", "1")));

    let mut set = database("zk", 3, "zookeeper:3.9", "network");
    set["spec"]["template"]["spec"]["containers"][0]["resources"]["requests"]["cpu"] = json!("2");
    let _quorate = rig.start_quorate(&[]);
    roll_out(&rig, &set);
    rig.cluster.patch::<Node>("", "c1", &json!({"spec": {"unschedulable": false}}));

    wait_for("a move", TIMEOUT, || rig.phases(WEB).contains(&"Succeeded".into()).then_some(()));
    rig.finish();
    let left = rig.uids(WEB);
    assert!(checkout.iter().all(|pod| left.contains(&pod.uid().unwrap())));
}

#[test]
#[ignore = "needs the control plane"]
fn nothing_is_displaced_for_a_guess_or_for_a_member_that_may_not_preempt() {
    let mut rig = start(&["a1"]);
    let api = roll_out(&rig, &workload("Deployment", "api", 1, ("web", "3")));
    let polite = json!({"metadata": {"name": "polite"}, "value": 0, "preemptionPolicy": "Never"});
    rig.cluster.post("/apis/scheduling.k8s.io/v1/priorityclasses", &polite).unwrap();
    rig.add_nodes(&["b1"]);
    let _quorate = rig.start_quorate(&[]);

    let sets = [("box", "busybox", "polite"), ("guess", "busybox", ""), ("etcd", "etcd", "polite")];
    for (name, image, class) in sets {
        let mut set = workload("StatefulSet", name, 1, (image, "3"));
        set["spec"]["template"]["spec"]["nodeSelector"] = json!({HOST: "a1"});
        set["spec"]["template"]["spec"]["priorityClassName"] = json!(class);
        rig.cluster.apply(&set.to_string());
        wait_for_refusal(&rig, &format!("{name}-0"), "Insufficient cpu");
    }

    // Repair looks at older pods first, so it has passed them when it helps this database.
    rig.add_nodes(&["c1"]);
    let filler = workload("Deployment", "filler", 1, ("web", "4"));
    let node = roll_out(&rig, &filler)[0].spec.clone().unwrap().node_name.unwrap();
    let mut set = workload("StatefulSet", "real", 1, ("etcd", "3"));
    set["spec"]["template"]["spec"]["nodeSelector"] = json!({HOST: node});
    roll_out(&rig, &set);

    rig.finish();
    assert!(rig.uids(WEB).contains(&api[0].uid().unwrap()));
    assert_eq!(rig.phases(WEB), ["Succeeded"]);
}

#[test]
#[ignore = "needs the control plane"]
fn the_sixth_member_of_a_ring_does_not_wait_for_a_zone_that_would_not_help() {
    let rig = start(&["a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2"]);
    ["c1", "c2"].into_iter().for_each(|node| fill(&rig, node));
    let _quorate = rig.start_quorate(&[]);

    let mut ring = database("ring", 6, "cassandra:5", "zonal");
    ring["spec"]["podManagementPolicy"] = json!("OrderedReady");
    roll_out(&rig, &ring);
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_does_not_wait_for_a_tainted_pool_that_cannot_grow() {
    let rig = start(&["a1", "a2", "b1", "b2"]);
    create_class(&rig.cluster, "anywhere", STAND_IN, &json!({"topology": ZONE}));
    rig.cluster.apply(NODE_POOLS);
    rig.cluster.wait_until_served("/apis/karpenter.sh/v1/nodepools");
    let pool = |cpu: &str, taints: Value| {
        let requirements = json!([{"key": ZONE, "operator": "In", "values": ["d"]}]);
        let template = json!({"spec": {"taints": taints, "requirements": requirements}});
        let pool = json!({
            "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "gpu"},
            "spec": {"limits": {"cpu": cpu}, "template": template},
        });
        rig.cluster.apply(&pool.to_string());
    };
    pool("100", json!([]));
    let _quorate = rig.start_quorate(&[]);

    roll_out(&rig, &database("etcd", 2, "etcd:3.6", "anywhere"));
    let etcd = database("etcd", 3, "etcd:3.6", "anywhere");
    rig.cluster.apply(&etcd.to_string());
    wait_for_refusal(&rig, "etcd-2", "for a node in zone d");

    pool("0", json!([{"key": "nvidia.com/gpu", "effect": "NoSchedule"}]));
    wait_until_ready(&rig, &etcd);
}

#[test]
#[ignore = "needs the control plane"]
fn a_wait_ends_although_quorate_restarts_more_often() {
    let rig = start(&["a1", "a2", "b1", "c1"]);
    fill(&rig, "c1");
    set_patience(&rig, "etcd", "15s");
    let recording = rig.plane.file("recording").display().to_string();
    let start = || rig.start_quorate(&["--leader-elect=false", "--record", &recording]);
    let mut daemon = start();

    roll_out(&rig, &database("etcd", 2, "etcd:3.6", "zonal"));
    rig.cluster.apply(&database("etcd", 3, "etcd:3.6", "zonal").to_string());
    wait_for_refusal(&rig, "etcd-2", "waiting until");

    let mut started = Instant::now();
    wait_for("a node for the member", TIMEOUT, || {
        if started.elapsed() > Duration::from_secs(8) {
            daemon.end(Signal::Kill);
            daemon = start();
            started = Instant::now();
        }
        rig.cluster.get::<Pod>(WEB, "etcd-2")?.spec?.node_name
    });

    assert!(daemon.end(Signal::Term).success());
    let replay = quorate(&["replay", &recording]);
    assert!(replay.status.success(), "{replay:?}");
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_takes_another_zone_if_the_provisioner_refuses_the_safe_one() {
    let rig = start(&["a1", "a2", "b1", "b2", "c1", "c2"]);
    create_class(&rig.cluster, "picky", STAND_IN, &json!({"topology": ZONE, "refuses": "c"}));
    set_patience(&rig, "etcd", "10s");
    let _quorate = rig.start_quorate(&[]);
    roll_out(&rig, &database("etcd", 3, "etcd:3.6", "picky"));
}
