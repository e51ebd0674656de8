//! Storage with the real external-provisioner: drivers that start late, full disks, errors and
//! clones. Each test places an etcd of three members.

mod rig;

use std::ops::RangeInclusive;

use serde_json::{Value, json};

use self::rig::{DRIVER_ZONE, NAMESPACE, Rig, SOON, ZONE};
use crate::control_plane::wait_for;

const THREE: [&str; 3] = ["a1", "b1", "c1"];
const ANY_SECONDS: RangeInclusive<i64> = 1..=900;
/// Room is on its way.
const LONG_SECONDS: RangeInclusive<i64> = 600..=900;

/// A class that names zone c, which has no node yet.
fn three_zones(key: &str) -> Value {
    let zones = json!({"key": key, "values": ["a", "b", "c"]});
    json!({"allowedTopologies": [{"matchLabelExpressions": [zones]}]})
}

/// The last member waits for zone c, and goes on waiting when a node without storage joins there.
fn wait_beside_new_node(rig: &Rig) {
    rig.create_set("etcd", 3, json!({}));
    rig.expect_wait(ANY_SECONDS);
    rig.join("c1");
    rig.occupy("c1", "10m");
    rig.expect_wait(LONG_SECONDS);
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_waits_for_the_label_of_a_new_node() {
    let rig = Rig::start(&["a1", "b1"], three_zones(DRIVER_ZONE));
    wait_beside_new_node(&rig);

    rig.register_driver("c1");
    assert_eq!(rig.nodes_of_members(), THREE);
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_waits_for_the_capacity_of_a_new_node() {
    let rig = Rig::start(&["a1", "b1"], three_zones(DRIVER_ZONE));
    rig.publish_capacity(&json!({"a": 100, "b": 100}));
    rig.create_set("etcd", 3, json!({}));
    rig.expect_wait(ANY_SECONDS);

    rig.join("c1");
    rig.register_driver("c1");
    rig.occupy("c1", "10m");
    rig.expect_wait(LONG_SECONDS);

    rig.publish_capacity(&json!({"a": 100, "b": 100, "c": 100}));
    assert_eq!(rig.nodes_of_members(), THREE);
}

/// Zone c never gives a volume, so the members end up in the other two.
fn check_gives_up(rig: &Rig) {
    rig.set_policy(json!({"patience": "5s"}));
    rig.create_set("etcd", 3, json!({}));

    let [first, _, last] = rig.nodes_of_members();
    assert_eq!([first, last], ["a1", "b1"]);
    rig.expect_warning("PlacedUnsafely");
}

fn check_error(code: &str) {
    let class = json!({"parameters": {"refuses": "c", "code": code}});
    let rig = Rig::start(&["a1", "b1", "c1", "c2"], class);
    check_gives_up(&rig);
    assert!(rig.expect_warning("ProvisioningFailed").contains("no volume in zone c"));
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_gives_up_after_an_error_that_removes_the_selected_node() {
    check_error("RESOURCE_EXHAUSTED");
}

#[test]
#[ignore = "needs the control plane"]
fn a_member_gives_up_after_an_error_that_leaves_the_selected_node() {
    check_error("INTERNAL");
}

#[test]
#[ignore = "needs the control plane"]
fn a_busy_node_with_the_driver_is_better_than_an_empty_one_without() {
    let rig = Rig::start(&["a1", "b1", "c2"], json!({}));
    rig.join("c1");
    rig.occupy("c2", "3");
    rig.create_set("etcd", 3, json!({}));

    assert_eq!(rig.nodes_of_members(), ["a1", "b1", "c2"]);
    let failures = "/api/v1/events?fieldSelector=reason=ProvisioningFailed";
    assert_eq!(rig.cluster.get_path(failures).unwrap()["items"], json!([]));
}

#[test]
#[ignore = "needs the control plane"]
fn members_follow_their_clones_with_a_warning_and_no_plan_moves_them() {
    let rig = Rig::start(&THREE, json!({}));
    rig.set_policy(json!({"levels": [{"key": ZONE, "mode": "Required"}]}));
    rig.create_set("seed", 1, json!({}));
    let home = rig.cluster.wait_until_bound(NAMESPACE, "seed-0", SOON);
    let source = json!({"kind": "PersistentVolumeClaim", "name": "data-seed-0"});
    rig.create_set("etcd", 3, json!({"dataSource": source}));

    assert_eq!(rig.nodes_of_members(), [home.as_str(); 3]);
    assert!(rig.ask("audit").contains("clones of PersistentVolumeClaim data-seed-0"));
    let plan = wait_for("a plan that names the clones", SOON, || {
        Some(rig.ask("plan")).filter(|plan| plan.contains("would be a clone"))
    });
    assert!(!plan.contains("newVolume"), "{plan}");
    rig.expect_warning("QuorumDegraded");
}
