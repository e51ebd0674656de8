//! Databases and manifests that are very large.

use crate::simulator::{answer, check, experiment};

#[test]
#[ignore = "needs more time"]
fn the_audit_leaves_the_many_moves_of_a_large_database_to_the_plan() {
    check("--snapshot siblings-300.json.gz", 1, &["185 51 64", "plan shop/etcd"]);
    // 59 members are in one zone, and the database can lose 49.
    let plan = answer("plan --snapshot siblings-100.json.gz");
    assert_eq!(plan["moves"].as_array().unwrap().len(), 10);
}

#[test]
fn the_example_zones_have_room_for_all_manifests() {
    let file = experiment("wide.yaml", "databases: [{engine: etcd, count: 10, cpu: 200}]");
    check(&format!("--manifests {file} --example-zones --fail-on down"), 0, &["No database would"]);
}
