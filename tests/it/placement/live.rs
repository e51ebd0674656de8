//! Two of the small clusters on a real control plane, beside kube-scheduler.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::postgresql;
use crate::control_plane::node;
use crate::repair::rig::{Rig, TIMEOUT, database};
use crate::storage::ZONE;

/// The letter of a node is its zone.
fn start(nodes: &[(&str, u32)]) -> Rig {
    let rig = Rig::start(&[], &[]);
    for (name, cpus) in nodes {
        let sized = node(name)
            .resource("cpu", &cpus.to_string())
            .resource("memory", &format!("{}Gi", 4 * cpus));
        rig.cluster.create(&sized.label(ZONE, &name[..1]).build());
    }
    rig
}

/// Orders a database with members of this size, and returns the nodes that they get.
fn order(rig: &Rig, mut set: Value, cpus: u32) -> BTreeSet<String> {
    let spec = &mut set["spec"]["template"]["spec"];
    spec["schedulerName"] = json!("quorate");
    spec["containers"][0]["resources"]["requests"] =
        json!({"cpu": cpus, "memory": format!("{}Gi", 4 * cpus)});
    rig.order(&set);

    let name = set["metadata"]["name"].as_str().unwrap();
    let members = set["spec"]["replicas"].as_u64().unwrap() as usize;
    let pods: Vec<Pod> = rig.cluster.wait_until_all_bound(name, members, TIMEOUT);
    pods.into_iter().filter_map(|pod| pod.spec?.node_name).collect()
}

#[test]
#[ignore = "needs the control plane"]
fn single_instances_leave_the_small_host_to_a_quorum() {
    let rig = start(&[("a1", 32), ("a2", 32), ("a3", 8)]);
    let _quorate = rig.start_quorate(&[]);
    for number in 0..12 {
        order(&rig, postgresql(&format!("pg{number}"), 1), 2);
    }
    assert_eq!(order(&rig, database("zk", "local", "Parallel"), 2).len(), 3);
}

#[test]
#[ignore = "needs the control plane"]
fn small_members_leave_the_last_gaps_to_a_large_database() {
    let rig = start(&["a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2", "c3"].map(|name| (name, 8)));
    let _quorate = rig.start_quorate(&[]);
    let [_, small, other, _] = [("first", 7), ("small", 2), ("other", 2), ("second", 7)]
        .map(|(name, cpus)| order(&rig, database(name, "zonal", "OrderedReady"), cpus));

    assert_eq!(small, other);
    rig.wait_for_zones(&["first", "small", "other", "second"], &["abc"]);
}
