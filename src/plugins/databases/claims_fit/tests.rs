//! Tests of ClaimsFit.

use super::*;
use crate::api;
use crate::placement::HOST;
use crate::plugins::fixture::{Scored, cluster, score, store};
use crate::snapshot::volumes::{CapacityInfo, DriverInfo};
use crate::testing::storage::{capacity, claim, class};
use crate::testing::{node, pod};

/// The scores of nodes with this free storage, for a pod with these claims of 60Gi each.
fn check(free: [Option<&str>; 2], claims: &[&str], expected: Option<[i64; 2]>) {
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
    let expected = expected.map_or(Scored::Skipped, |scores| Scored::Scores {
        raw: scores.to_vec(),
        normalized: scores.to_vec(),
    });
    assert_eq!(score(&ClaimsFit, pod, &snapshot), expected, "{free:?} {claims:?}");
}

#[test]
fn only_the_sum_of_the_new_claims_counts() {
    let free = [Some("100Gi"), Some("120Gi")];
    check(free, &["data", "wal"], Some([0, 100]));
    check(free, &["data"], None);
    check(free, &["data", "old"], None);
    check([Some("100Gi"), None], &["data", "wal"], Some([0, 100]));
}
