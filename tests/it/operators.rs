//! Places the pods of three database operators on a real control plane with racks and zones. No
//! domain gets more members than the databases can lose. With too few zones, the policies report
//! it, and no pod stays pending.

use std::collections::BTreeMap;
use std::time::Duration;

use k8s_openapi::api::core::v1::{Node, Pod};
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{ADMIN, Cluster, ControlPlane, borrow, node, pod, wait_for};
use crate::policies::install;
use crate::storage::{STAND_IN, assert_reached, assert_sound, claim_spec, create_class};

const SOON: Duration = Duration::from_secs(120);
const NAMESPACE: &str = "db";
const ROLES: &str = include_str!("../../deploy/rbac.yaml");
const HOLDS: &str = include_str!("../../deploy/holds.yaml");
const PRIORITY_CLASSES: &str = include_str!("../../deploy/priorityclass.yaml");
const HOST: &str = "kubernetes.io/hostname";
const RACK: &str = "topology.kubernetes.io/rack";
const ZONE: &str = "topology.kubernetes.io/zone";
const POLICIES: &str = "/apis/quorate.dev/v1alpha1/clusterplacementpolicies";
/// StatefulSets with the labels of the operators for MySQL and MongoDB.
const PXC: &str = include_str!("../../simulations/golden-databases/pxc/pxc.yaml");
const MONGOD: &str = include_str!("../../simulations/golden-databases/psmdb/mongod.yaml");

/// The policies, what each one selects, and the number of members.
const GROUPS: [(&str, &str, &str, u64); 3] = [
    ("mysql", "app.kubernetes.io/name", "percona-xtradb-cluster", 3),
    ("mongodb", "app.kubernetes.io/name", "percona-server-mongodb", 5),
    ("postgres", "cnpg.io/cluster", "pg", 3),
];

/// Two racks with two nodes in each zone. Every zone has a `rack-0`.
fn create_nodes(cluster: &Cluster, zones: usize) {
    let nodes: Vec<Node> = (0..zones * 4)
        .map(|number| {
            let zone = format!("zone-{}", number / 4);
            let rack = format!("rack-{}", number / 2 % 2);
            node(&format!("n{number}")).label(ZONE, &zone).label(RACK, &rack).build()
        })
        .collect();
    cluster.create_all(&nodes);
}

/// Creates a StatefulSet as its operator does, without references to objects of another cluster.
fn create_set(cluster: &Cluster, rendered: &str, members: u64) {
    let mut set: Value = serde_saphyr::from_str(rendered).unwrap();
    set["metadata"] = json!({"name": set["metadata"]["name"], "namespace": NAMESPACE});
    set.as_object_mut().unwrap().remove("status");
    set["spec"]["replicas"] = json!(members);
    set["spec"]["template"]["spec"]["schedulerName"] = json!("quorate");
    for list in ["containers", "initContainers"] {
        let containers = set["spec"]["template"]["spec"][list].as_array_mut();
        containers.into_iter().flatten().for_each(|one| one["image"] = json!("none"));
    }
    for claim in set["spec"]["volumeClaimTemplates"].as_array_mut().unwrap() {
        claim["spec"] = claim_spec("zonal");
        claim.as_object_mut().unwrap().remove("status");
    }
    cluster.post("/apis/apps/v1/namespaces/db/statefulsets", &set).unwrap();
}

/// CloudNativePG creates pods without a StatefulSet. Their owner is the Cluster.
fn create_postgres(cluster: &Cluster, members: u64) {
    let owner = json!([{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "pg",
        "uid": "3f2c1a70-0000-4000-8000-000000000000", "controller": true}]);
    for member in 1..=members {
        let name = format!("pg-{member}");
        let pod = pod(NAMESPACE, &name).request("cpu", "500m").scheduler("quorate");
        let pod = pod.label("cnpg.io/cluster", "pg").label("cnpg.io/podRole", "instance");
        let mut pod = pod.label("cnpg.io/instanceName", &name).build();
        pod.metadata.owner_references = Some(serde_json::from_value(owner.clone()).unwrap());
        cluster.create(&pod);
    }
}

fn install_policies(cluster: &Cluster) {
    install(cluster);
    for (name, key, value, _) in GROUPS {
        let policy = json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
            "metadata": {"name": name}, "spec": {"selector": {"matchLabels": {key: value}}},
        });
        cluster.post(POLICIES, &policy).unwrap();
    }
}

/// Lets the daemon place the pods of three operators in this many zones, until none is pending.
fn place(plane: &ControlPlane, zones: usize) -> BTreeMap<&'static str, Value> {
    let cluster = plane.cluster();
    for namespace in ["quorate-system", NAMESPACE] {
        cluster.create_namespace(namespace);
    }
    cluster.apply(ROLES);
    cluster.apply(HOLDS);
    cluster.apply(PRIORITY_CLASSES);
    create_nodes(&cluster, zones);
    create_class(&cluster, "zonal", STAND_IN, &json!({"topology": ZONE}));
    install_policies(&cluster);
    let _controllers = plane.start_controllers();
    let _daemon = plane.start_quorate(&["run", "--http-port=0"]);
    create_set(&cluster, PXC, GROUPS[0].3);
    create_set(&cluster, MONGOD, GROUPS[1].3);
    create_postgres(&cluster, GROUPS[2].3);
    let all = usize::try_from(GROUPS.iter().map(|group| group.3).sum::<u64>()).unwrap();
    let pods = cluster.wait_until_all_bound(NAMESPACE, all, SOON);
    pods.iter().for_each(|pod| assert_reached(&cluster, pod));
    assert_sound(plane);
    let statuses = GROUPS.map(|(name, _, _, members)| {
        let path = format!("{POLICIES}/{name}");
        let status = wait_for("the status of a policy", SOON, || {
            let status = cluster.get_path(&path).unwrap()["status"].clone();
            (status["members"] == members).then_some(status)
        });
        (name, status)
    });
    statuses.into()
}

/// The largest number of members of a group in one domain. Racks are named with their zone.
fn fullest(cluster: &Cluster, group: usize, level: &str) -> usize {
    let (_, key, value, _) = GROUPS[group];
    let label = |node: &str, key: &str| {
        let node = cluster.get::<Node>("", node).unwrap();
        node.metadata.labels.unwrap()[key].clone()
    };
    let mut members: BTreeMap<String, usize> = BTreeMap::new();
    for pod in cluster.list::<Pod>(NAMESPACE) {
        if pod.metadata.labels.is_some_and(|labels| labels.get(key).is_some_and(|v| v == value)) {
            let node = pod.spec.unwrap().node_name.unwrap();
            let domain = match level {
                RACK => format!("{}/{}", label(&node, ZONE), label(&node, RACK)),
                level => label(&node, level),
            };
            *members.entry(domain).or_default() += 1;
        }
    }
    members.into_values().max().unwrap()
}

/// The largest numbers of members of each group in one zone, rack and host.
fn spread(cluster: &Cluster) -> Vec<[usize; 3]> {
    let levels = |group| [ZONE, RACK, HOST].map(|level| fullest(cluster, group, level));
    (0..GROUPS.len()).map(levels).collect()
}

/// The exit code of the audit, and the number of groups that one domain would stop.
fn audit(plane: &ControlPlane) -> (Option<i32>, Value) {
    let cluster = plane.cluster();
    let file = plane.kubeconfig(ADMIN).display().to_string();
    let output = quorate(&["audit", "--output", "json", "--kubeconfig", &file]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(report["summary"]["pods"], cluster.list::<Pod>("").len());
    (output.status.code(), report["summary"]["lostByOneDomain"].clone())
}

#[test]
#[ignore = "needs the control plane"]
fn in_three_zones_no_domain_would_stop_a_group() {
    let plane = borrow();
    let statuses = place(&plane, 3);
    let spread = spread(&plane.cluster());
    assert_eq!(spread[0], [1, 1, 1], "three members that can lose one");
    assert!(spread[1].iter().all(|most| *most <= 2), "five members that can lose two: {spread:?}");
    assert!(spread[2].iter().all(|most| *most <= 2), "three members that can lose two: {spread:?}");
    assert_eq!(audit(&plane), (Some(0), json!(0)));
    for (name, status) in statuses {
        assert_eq!((&status["groups"], &status["tolerant"]), (&json!(1), &json!(1)), "{name}");
        assert_eq!((&status["degraded"], &status["worst"]), (&json!([]), &json!([])), "{name}");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn in_two_zones_majorities_are_degraded_and_no_pod_is_pending() {
    let plane = borrow();
    let statuses = place(&plane, 2);
    let spread = spread(&plane.cluster());
    assert_eq!((spread[0], spread[1][0]), ([2, 1, 1], 3), "racks and hosts are kept: {spread:?}");
    assert!(spread[1][1..].iter().all(|most| *most <= 2), "{spread:?}");
    assert!(spread[2].iter().all(|most| *most <= 2), "{spread:?}");
    assert_eq!(audit(&plane), (Some(1), json!(2)));
    let degraded = |name: &str| {
        let degraded = statuses[name]["degraded"].as_array().unwrap().iter();
        degraded.map(|one| one["level"].as_str().unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(["mysql", "mongodb", "postgres"].map(degraded), [vec![ZONE], vec![ZONE], vec![]]);
}
