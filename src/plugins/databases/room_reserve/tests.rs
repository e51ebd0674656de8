//! Tests of RoomReserve.

use super::level::quorums_that_fit;
use super::*;
use crate::api;
use crate::groups::Catalogue;
use crate::placement::{HOST, ZONE};
use crate::plugins::fixture::{Scored, cluster, score, store};
use crate::snapshot::volumes::{CapacityInfo, DriverInfo, NodeDrivers};
use crate::snapshot::{Overlay, Snapshot};
use crate::testing::storage::{capacity, claim, class, csi_node};
use crate::testing::{NodeBuilder, PodBuilder, node, pod};

/// A node whose zone is the first letter of its name.
fn host(name: &str, cpus: &str) -> NodeBuilder {
    node(name).labels(&[(HOST, name), (ZONE, &name[..1])]).allocatable(&[
        ("cpu", cpus),
        ("memory", "1Ti"),
        ("pods", "110"),
    ])
}

/// A member of the StatefulSet that its name starts with. The name also implies a size: `db-2`
/// means that `db` has at least three members.
fn member(name: &str, cpus: &str) -> PodBuilder {
    let (set, _) = name.split_once('-').unwrap();
    pod(name).owner("StatefulSet", set).requests(&[("cpu", cpus)])
}

fn databases(
    nodes: impl IntoIterator<Item = NodeBuilder>,
    pods: impl IntoIterator<Item = PodBuilder>,
) -> Snapshot {
    let mut snapshot = cluster(nodes, pods);
    snapshot.set_catalogue(Some(Catalogue::default()));
    snapshot
}

/// Checks which nodes get the best score. `expected` is empty if the plugin skips the pod.
#[track_caller]
fn check(pod: PodBuilder, snapshot: &Snapshot, expected: &[&str]) {
    let scores = match score(&RoomReserve::default(), pod, snapshot) {
        Scored::Scores { normalized, .. } => normalized,
        _ => Vec::new(),
    };
    let nodes = snapshot.nodes().present().iter().zip(&scores);
    let best = nodes.filter(|(_, score)| **score == SCORE_MAX);
    let best: Vec<&str> = best.map(|(node, _)| &**snapshot.nodes().name(node)).collect();
    assert_eq!(best, expected, "{scores:?}");
}

fn small_zone() -> Snapshot {
    databases(["a1", "a2", "b1", "b2", "c1"].map(|name| host(name, "16")), [])
}

#[test]
fn a_small_zone_is_left_alone_once_its_room_is_scarce() {
    check(member("db-0", "1"), &small_zone(), &[]);
    check(member("db-0", "4"), &small_zone(), &["a1", "a2", "b1", "b2"]);
}

#[test]
fn a_member_that_a_forecast_has_removed_does_not_count() {
    let mut snapshot = databases([host("a1", "8")], [member("large-0", "7").on("a1")]);
    let pod = PodInfo::new(&member("db-0", "1").build());
    let figures = |view: &View<'_>| {
        let room = FreeRoom::of(&pod, &[], view);
        let demand = Demand::of(&pod, view.nodes().present(), &room, view);
        (demand.load, demand.typical, demand.large)
    };
    let uid = member("large-0", "7").build().metadata.uid;
    let forecast = figures(&snapshot.view().with(Overlay::without(snapshot.pod(&uid))));
    snapshot.remove_pod(&uid);
    assert_eq!(forecast, figures(&snapshot.view()));
}

#[test]
fn the_domains_without_the_largest_limit_the_quorums() {
    assert_eq!(quorums_that_fit(&[10.0, 2.0, 10.0]), 2.0);
    assert_eq!(quorums_that_fit(&[3.0; 4]), 4.0);
    assert_eq!(quorums_that_fit(&[50.0, 2.0, 2.0, 2.0]), 3.0);
    assert_eq!(quorums_that_fit(&[5.0, 0.0, 8.0]), 5.0);
}

#[test]
fn the_last_gap_for_a_large_member_is_kept_while_the_cluster_has_such_a_member() {
    let nodes = [host("a1", "8"), host("a2", "6"), host("b1", "8"), host("b2", "6")];
    let nodes = nodes.into_iter().chain([host("b3", "9")]);
    let mut snapshot = databases(nodes, [member("large-0", "7").on("b3")]);
    check(member("db-0", "1"), &snapshot, &[]);
    check(member("db-0", "2"), &snapshot, &["a2", "b2", "b3"]);

    snapshot.remove_pod(&member("large-0", "7").build().metadata.uid);
    check(member("db-0", "2"), &snapshot, &[]);
}

#[test]
fn pod_slots_and_attachments_run_out_too() {
    let few_slots =
        host("a1", "32").allocatable(&[("cpu", "32"), ("memory", "1Ti"), ("pods", "4")]);
    check(member("db-0", "1"), &databases([few_slots, host("a2", "16")], []), &["a2"]);

    let mut snapshot = databases([host("a1", "32"), host("a2", "16")], []);
    store(&mut snapshot, [class("disks", "d")], [], [claim("data").class("disks")]);
    for (name, limit) in [("a1", 3), ("a2", 9)] {
        snapshot.volumes.set_node(NodeDrivers::new(&csi_node(name, &[("d", Some(limit))])));
    }
    check(member("db-0", "1"), &snapshot, &[]);
    check(member("db-0", "1").claim("data"), &snapshot, &["a2"]);
}

#[test]
fn the_host_with_little_local_storage_is_left_alone() {
    let mut snapshot = databases([host("a1", "32"), host("a2", "16")], []);
    store(&mut snapshot, [class("local", "d")], [], [claim("data").class("local").size("50Gi")]);
    let mut driver = api::CsiDriver::default();
    driver.metadata.name = "d".into();
    driver.spec.storage_capacity = true;
    snapshot.volumes.set_driver(DriverInfo::new(&driver));
    for (name, free) in [("a1", "100Gi"), ("a2", "500Gi")] {
        let published = capacity(name, "local", (HOST, name), Some(free));
        snapshot.volumes.set_capacity(CapacityInfo::new(&published));
    }
    check(member("db-0", "1").claim("data"), &snapshot, &["a2"]);

    // Update the same CSIStorageCapacity objects: first with new amounts, then with swapped nodes.
    for (small, large) in [("a2", "a1"), ("a1", "a2")] {
        for (name, node, free) in [("a2", small, "100Gi"), ("a1", large, "500Gi")] {
            let published = capacity(name, "local", (HOST, node), Some(free));
            snapshot.volumes.set_capacity(CapacityInfo::new(&published));
        }
        check(member("db-0", "1").claim("data"), &snapshot, &[large]);
    }
}

#[test]
fn nodes_that_members_cannot_use_do_not_make_a_zone_large() {
    let pod = PodInfo::new(&member("db-0", "4").build());
    let tainted = host("c2", "64").taint("gpu", "", "NoSchedule");
    for closed in [tainted, host("c2", "64").unschedulable()] {
        let mut snapshot = small_zone();
        snapshot.set_node(crate::snapshot::NodeInfo::new(&closed.build()));
        let view = snapshot.view();
        let nodes = ["a1", "c1"].map(|name| view.nodes().find(name).unwrap());
        let plugin = RoomReserve::default();
        let Prepared::Ready(stage) = plugin.prepare_score(&pod, &view, &nodes) else { panic!() };
        let mut scores = [0; 2];
        stage.score(&mut scores);
        assert_eq!(scores, [SCORE_MAX, Scarcity::SmallDomain as i64]);
    }
}

#[test]
fn a_pod_of_no_database_is_not_scored() {
    assert_eq!(score(&RoomReserve::default(), pod("web"), &small_zone()), Scored::Skipped);
}
