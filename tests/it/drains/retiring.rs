//! Nodes that leave for good.

use serde_json::json;

use super::site::{Disks, cordoned, site};
use super::{THREE, case};
use crate::command::saved;

#[test]
#[ignore = "needs more time"]
fn a_member_that_stays_pending_fails_only_its_own_gate() {
    let etcd = |disks| site("a1 b1 c1 c2", disks).etcd(THREE).dump;
    etcd(Disks::Zonal).ask("what-if drain a1").exits(0);
    etcd(Disks::Zonal).ask("what-if drain a1 --fail-on pending").exits(1).says("shop/locks");
    etcd(Disks::Zonal).ask("what-if drain c1 --fail-on pending").exits(0);
    etcd(Disks::Local).ask("what-if upgrade --fail-on pending").exits(0);
    etcd(Disks::Local).ask("what-if upgrade --replace --fail-on pending").exits(1);
}

#[test]
fn a_drained_node_fails_that_gate_while_a_member_has_its_data_there() {
    let dump = site("a1 b1 c1 d1", Disks::Local).etcd("a1:pending b1 c1").dump;
    let dump = cordoned(dump, "a1", 60);
    dump.ask("what-if drain a1 --fail-on pending").exits(1).says("its data is on the drained node");
    dump.ask("what-if drain d1 --fail-on pending").exits(0);
}

#[test]
fn an_added_pool_changes_no_scheduler() {
    let pool = saved(
        "{apiVersion: quorate.dev/v1alpha1, kind: Experiment, \
         pools: [{name: new, zones: {zone-b: 1}, cpu: 4, memory: 16Gi}]}",
    );
    let line = format!("what-if drain a1 --snapshot {pool}");
    assert_eq!(case("default-scheduler").json(&line)["waits"], json!([]));
}

#[test]
#[ignore = "needs more time"]
fn no_new_node_is_advised_for_a_member_on_a_local_disk() {
    for name in ["local-cordoned", "gke-local-disks"] {
        case(name).ask("what-if upgrade --verbose").exits(1).omits("add a node");
    }
    let dump = site(THREE, Disks::Local).etcd(THREE).dump;
    dump.ask("what-if drain a1 b1").exits(1).says("uncordon node a1").omits("add a node");
}

#[test]
fn an_upgrade_names_each_node_that_a_budget_blocks() {
    let dump = site("a1 b1 c1 d1", Disks::Network).etcd(THREE).dump;
    let dump = dump.with("PodDisruptionBudget", |it| it["spec"]["maxUnavailable"] = json!(0));
    dump.ask("what-if upgrade").says("nodes a1, b1 and c1 cannot be drained");
    assert_eq!(dump.json("what-if upgrade")["obstacles"][0]["nodes"], json!(["a1", "b1", "c1"]));
}
