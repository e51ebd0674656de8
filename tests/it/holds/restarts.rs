//! Members with local disks restart on full nodes, while pods of the same priority are pending.

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::json;

use super::{
    BACKLOG, QUORATE, add_nodes, members, spread_database, wait_for_ready_members,
    wait_until_nothing_is_held,
};
use crate::control_plane::{Application, wait_for};
use crate::repair::quorums::is_ready;
use crate::repair::rig::{Rig, TIMEOUT, WEB};

const RESTARTS: usize = 100;
/// How many members restart at the same time. They belong to different databases.
const AT_ONCE: usize = 20;
const DATABASES: usize = RESTARTS.div_ceil(3);
const NODES: usize = 9;
/// Each member and each pod of the application requests one CPU.
const CPUS_PER_NODE: usize = 14;
const APPLICATION_PODS: usize = NODES * CPUS_PER_NODE - 3 * DATABASES;

#[test]
#[ignore = "needs the control plane"]
fn no_member_loses_its_node_in_a_hundred_restarts() {
    let mut rig = Rig::start(&[], &[]);
    let _daemon = rig.start_quorate(&[]);
    assert_eq!(lost_nodes(&rig), 0);
    assert_eq!(rig.departed(WEB), 0, "no pod of the application has to leave");
    wait_until_nothing_is_held(&rig);
    assert_eq!(rig.finish().departures.values().sum::<usize>(), RESTARTS);
}

/// Returns how many members stay pending, because the application has taken their room.
fn lost_nodes(rig: &Rig) -> usize {
    add_nodes(rig, NODES, &CPUS_PER_NODE.to_string());
    for number in 0..DATABASES {
        rig.order(&spread_database(&format!("db{number}"), "local", "1", QUORATE));
    }
    wait_for_ready_members(rig, 3 * DATABASES);
    let application = Application::new(WEB, "1").start(&rig.cluster, APPLICATION_PODS, BACKLOG);

    let mut old = members(rig);
    old.sort_by_key(|pod| pod.name_any().pop());
    let mut lost = 0;
    for round in old[..RESTARTS].chunks(AT_ONCE) {
        round.iter().for_each(|pod| evict(rig, pod));
        lost = wait_for("all nodes to be full again", TIMEOUT, || {
            let missing = 3 * DATABASES - members(rig).into_iter().filter(is_ready).count();
            let running = application.running(&rig.cluster).len();
            (running == APPLICATION_PODS + missing).then_some(missing)
        });
    }
    lost
}

fn evict(rig: &Rig, pod: &Pod) {
    let name = pod.name_any();
    let eviction =
        json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}});
    let path = format!("/api/v1/namespaces/{}/pods/{name}/eviction", pod.namespace().unwrap());
    rig.cluster.post(&path, &eviction).unwrap();
}
