//! Tests of ClaimsFit.

use super::*;
use crate::api;
use crate::placement::HOST;
use crate::plugins::fixture::{cluster, filter, store};
use crate::snapshot::volumes::{CapacityInfo, DriverInfo};
use crate::testing::storage::{capacity, claim, class};
use crate::testing::{node, pod};

/// Checks which of two nodes the filter refuses, given their `free` storage and the pod's `claims`
/// of 60Gi each.
fn check(free: [Option<&str>; 2], claims: &[&str], expected: &[&str]) {
    let names = ["a", "b"];
    let mut snapshot = cluster(names.map(|name| node(name).labels(&[(HOST, name)])), []);
    let new = ["data", "wal"].map(|name| claim(name).class("local").size("60Gi"));
    let bound = claim("old").class("local").size("60Gi").bound_to("old");
    store(&mut snapshot, [class("local", "d")], [], new.into_iter().chain([bound]));
    let mut driver = api::CsiDriver::default();
    driver.metadata.name = "d".into();
    driver.spec.storage_capacity = true;
    snapshot.volumes.set_driver(DriverInfo::new(&driver));
    for (name, free) in names.into_iter().zip(free) {
        let published = capacity(name, "local", (HOST, name), free);
        snapshot.volumes.set_capacity(CapacityInfo::new(&published));
    }

    let pod = claims.iter().fold(pod("db-0"), |pod, name| pod.claim(name));
    let refused = filter(&ClaimsFit::default(), pod, &snapshot).refused;
    let refused: Vec<String> = refused.into_iter().map(|(node, _)| node).collect();
    assert_eq!(refused, expected, "{free:?} {claims:?}");
}

#[test]
fn only_the_sum_of_the_new_claims_counts() {
    let free = [Some("100Gi"), Some("120Gi")];
    check(free, &["data", "wal"], &["a"]);
    check(free, &["data"], &[]);
    check(free, &["data", "old"], &[]);
    check([Some("100Gi"), None], &["data", "wal"], &["a"]);
}

#[test]
fn the_last_node_is_worth_a_try() {
    check([Some("100Gi"), Some("110Gi")], &["data", "wal"], &[]);
}
