//! Small clusters, simulated from start to end: who waits, for how long, and who does not.

mod bad_days;
mod databases;
mod extenders;
mod histories;
mod holds;
mod late_nodes;
mod lost_writes;
mod neighbours;
mod new_databases;
mod one_answer;
mod passing_states;
mod phases;
mod placeholders;
mod releases;
mod repair;
mod restores;
mod resuming;
mod site;
mod tenants;
mod wait_reasons;
mod waiting;

use std::path::Path;

use super::placer::Placer;
use super::report::SimulationReport;
use super::simulation::Simulation;
use crate::api::{Format, Objects, PlacementPolicy, decode};
use crate::plugins::registry;
use crate::testing::storage::{claim, class, volume};
use crate::testing::{PodBuilder, node, pod, selector};

const HOST: &str = "kubernetes.io/hostname";
const NOT_READY: &str = "node.kubernetes.io/not-ready";

fn simulate_file(name: &str) -> SimulationReport {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/data/placement");
    let registry = registry();
    let input = super::input::Input::read(&[folder.join(name)], true).unwrap();
    let mut simulation = Simulation::of_input(input, None, &registry).unwrap();
    simulation.compare_with(&[Placer::Parity]);
    simulation.run(&registry, |_, _| {}).unwrap()
}

#[test]
fn a_member_that_restarts_goes_back_to_its_disk_although_another_member_is_there() {
    for case in ["cnpg", "zookeeper", "zonal-disk", "cassandra", "etcd"] {
        let report = simulate_file(&format!("restart-{case}.json"));
        assert_eq!(report.pending, 0, "{case}");
        assert!(report.runs[0].placed > 0, "{case}");
    }
}

#[test]
fn each_rack_gets_hosts_of_its_own_and_no_member_waits() {
    for case in ["cassandra", "scylla"] {
        let report = simulate_file(&format!("racks-{case}.json"));
        let ours = report.compare.iter().find(|row| row.profile == Placer::Database).unwrap();
        assert_eq!((ours.pending, ours.databases.quorums_lost_by_one_domain), (0, 0), "{case}");
    }
}

/// A member of a database with a disk of its own.
fn member(number: usize) -> PodBuilder {
    let name = format!("db-{number}");
    pod(&name).labels(&[("app", "db")]).owner("StatefulSet", "db").claim(&name)
}

/// Two of three members run, each with its disk on its host. The third is new, and the third node
/// has this taint.
fn third_member(taint: &str) -> Objects {
    let mut objects = Objects::default();
    objects.storage_classes.push(class("local", "disks.example.org").build());
    let nodes = ["a", "b", "c"].map(|name| node(name).allocatable(&[("cpu", "4")]));
    let [a, b, c] = nodes;
    objects.nodes = vec![a.build(), b.build(), c.taint(taint, "", "NoSchedule").build()];
    for (number, host) in ["a", "b"].iter().enumerate() {
        let name = format!("db-{number}");
        let pv = format!("pv-{number}");
        let made = volume(&pv).reached_from(HOST, &[host]).of(&name, &name);
        objects.persistent_volumes.push(made.build());
        objects.persistent_volume_claims.push(claim(&name).class("local").bound_to(&pv).build());
        objects.pods.push(member(number).on(host).build());
    }
    objects.persistent_volume_claims.push(claim("db-2").class("local").build());
    objects.pods.push(member(2).build());
    objects
}

/// How long it takes until all pods have a node.
fn seconds(objects: Objects) -> f64 {
    let registry = registry();
    let simulation = Simulation::of_objects("db".to_owned(), objects, None, 0, &registry).unwrap();
    let report = simulation.run(&registry, |_, _| {}).unwrap();
    assert_eq!(report.pending, 0, "{:?}", report.runs[0].pods);
    report.runs[0].virtual_seconds
}

#[test]
fn a_new_member_waits_three_minutes_for_a_better_node_that_is_not_ready() {
    let waited = seconds(third_member(NOT_READY));
    assert!((180.0..210.0).contains(&waited), "{waited}");
}

#[test]
fn a_new_member_waits_for_a_better_node_that_is_starting() {
    for taint in [
        "node.cilium.io/agent-not-ready",
        "karpenter.sh/unregistered",
        "node.cloudprovider.kubernetes.io/uninitialized",
        "readiness.k8s.io/network",
    ] {
        let waited = seconds(third_member(taint));
        assert!((180.0..210.0).contains(&waited), "{taint}: {waited}");
    }
}

#[test]
fn nobody_waits_for_a_better_node_without_a_reason() {
    let check = |case: &str, objects: Objects| {
        let waited = seconds(objects);
        assert!(waited < 60.0, "{case}: {waited}");
    };
    check("the node is for other pods", third_member("dedicated"));
    let mut no_quorum = third_member(NOT_READY);
    no_quorum.nodes[1].spec.taints = no_quorum.nodes[2].spec.taints.clone();
    check("the database does not run without the pod", no_quorum);
    let mut at_once = third_member(NOT_READY);
    let mut policy = PlacementPolicy::default();
    (policy.metadata.name, policy.metadata.namespace) = ("db".into(), "default".into());
    policy.spec.selector = selector(&[("app", "db")]);
    policy.spec.patience = Some("0s".into());
    at_once.placement_policies.push(policy);
    check("a policy turns it off", at_once);
}

#[test]
fn the_pods_of_a_group_in_a_dump_are_placed_together_or_not_at_all() {
    let check = |nodes: usize, expected: [bool; 4]| {
        let node = |name: usize| node(&format!("n{name}")).allocatable(&[("cpu", "1")]).build();
        let mut objects = Objects::default();
        objects.nodes = (0..nodes).map(node).collect();
        let group = r#"{"apiVersion": "scheduling.k8s.io/v1beta1", "kind": "PodGroup",
            "metadata": {"name": "db", "namespace": "default"},
            "spec": {"schedulingPolicy": {"gang": {"minCount": 3}}}}"#;
        objects.extend(decode(group, Format::Json).unwrap()).unwrap();
        let pod = |name| pod(name).requests(&[("cpu", "1")]);
        objects.pods.extend(["a", "b", "c"].map(|name| {
            let group = serde_json::json!({"podGroupName": "db"});
            let group = serde_json::from_value(group).unwrap();
            pod(name).with(|pod| pod.spec.scheduling_group = group).build()
        }));
        objects.pods.push(pod("other").build());
        let registry = registry();
        let simulation = Simulation::of_objects("db".to_owned(), objects, None, 0, &registry);
        let report = simulation.unwrap().run(&registry, |_, _| {}).unwrap();
        let placed = report.runs[0].pods.iter().map(|pod| !pod.node.is_empty());
        assert_eq!(placed.collect::<Vec<_>>(), expected, "{nodes} nodes");
    };
    check(4, [true, true, true, true]);
    check(2, [false, false, false, true]);
}
