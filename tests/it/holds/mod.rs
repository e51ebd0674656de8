//! Quorate keeps the room of members beside the real kube-scheduler, while pods end slowly and
//! applications wait for any room.

mod churn;
mod preemption;
mod restarts;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::control_plane::{node, wait_for};
use crate::repair::quorums::{DATABASE, is_ready};
use crate::repair::rig::{HOLDS, Rig, TIMEOUT, database};
use crate::storage::{HOST, ZONE};

/// How many pods of applications are pending.
const BACKLOG: usize = 50;
const QUORATE: &str = "quorate";
const KUBE_SCHEDULER: &str = "default-scheduler";

/// Adds nodes with this many CPUs to the zones a, b and c in turn.
fn add_nodes(rig: &Rig, count: usize, cpu: &str) {
    let nodes = ["a", "b", "c"].into_iter().cycle().take(count).enumerate().map(|(index, zone)| {
        node(&format!("{zone}{}", index / 3 + 1)).label(ZONE, zone).resource("cpu", cpu).build()
    });
    rig.cluster.create_all(&nodes.collect::<Vec<_>>());
}

/// A database with the rules that an expert writes for kube-scheduler. Both schedulers get them.
fn spread_database(name: &str, disk: &str, cpu: &str, scheduler: &str) -> Value {
    let mut set = database(name, disk, "Parallel");
    let selector = set["spec"]["selector"].clone();
    let spec = &mut set["spec"]["template"]["spec"];
    spec["schedulerName"] = json!(scheduler);
    spec["containers"][0]["resources"]["requests"]["cpu"] = json!(cpu);
    spec["topologySpreadConstraints"] = json!([ZONE, HOST].map(|key| json!({
        "topologyKey": key, "maxSkew": 1, "whenUnsatisfiable": "DoNotSchedule",
        "labelSelector": selector,
    })));
    set
}

/// The members of all databases.
fn members(rig: &Rig) -> Vec<Pod> {
    let list = rig.cluster.get_path(&format!("/api/v1/pods?labelSelector={DATABASE}"));
    serde_json::from_value(list.unwrap()["items"].take()).unwrap()
}

fn wait_for_ready_members(rig: &Rig, count: usize) {
    wait_for(&format!("{count} ready members"), TIMEOUT, || {
        (members(rig).iter().filter(|pod| is_ready(pod)).count() == count).then_some(())
    });
}

fn node_of(pod: &Pod) -> Option<&str> {
    pod.spec.as_ref()?.node_name.as_deref()
}

/// Checks that all holds end, and that none was bound.
fn wait_until_nothing_is_held(rig: &Rig) {
    // A deletion that times out can leave its pod terminating. In a cluster, the pod garbage
    // collector then removes it, but that does not run here.
    let is_deleted = |hold: &Pod| hold.metadata.deletion_timestamp.is_some();
    wait_for("the end of all holds", TIMEOUT, || {
        rig.cluster.list::<Pod>(HOLDS).iter().all(is_deleted).then_some(())
    });
    let audit = rig.plane.audit();
    assert!(!audit.iter().any(|entry| entry.is_binding() && entry.namespace == HOLDS));
}
