//! Tests of RoomLookAhead: for which pods it leaves room, and that it never refuses all nodes.

use super::*;
use crate::plugins::databases::quorum_spread::tests::known;
use crate::plugins::fixture::{cluster, filter};
use crate::snapshot::Snapshot;
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::testing::storage::{claim, volume};
use crate::testing::{PodBuilder, node, pod};

const HOST: &str = "kubernetes.io/hostname";

/// A cluster with the nodes `a`, `b` and so on, whose allocatable CPUs are given by `cpus`.
fn nodes(cpus: &[&str]) -> Snapshot {
    let names = ["a", "b", "c", "d"].iter().zip(cpus);
    cluster(names.map(|(name, cpu)| node(name).allocatable(&[("cpu", cpu)])), [])
}

fn asking(name: &str, cpu: &str) -> PodBuilder {
    pod(name).requests(&[("cpu", cpu)])
}

/// Adds a pending pod. Unless `disk_on` is empty, it gets a volume that only these nodes can
/// access.
fn wait(snapshot: &mut Snapshot, pod: PodBuilder, disk_on: &[&str]) {
    let mut pod = pod;
    if !disk_on.is_empty() {
        let name = pod.clone().build().metadata.name.to_string();
        let pv = format!("pv-{name}");
        let made = volume(&pv).reached_from(HOST, disk_on).build();
        snapshot.volumes.set_volume(VolumeInfo::new(&made));
        snapshot.volumes.set_claim(ClaimInfo::new(&claim(&name).bound_to(&pv).build()));
        pod = pod.claim(&name);
    }
    snapshot.set_waiting(&PodInfo::new(&pod.build()).into());
}

fn refused(snapshot: &Snapshot, pod: PodBuilder) -> Vec<String> {
    let filtered = filter(&RoomLookAhead::default(), pod, snapshot);
    filtered.refused.into_iter().map(|(node, _)| node).collect()
}

#[test]
fn the_last_room_beside_a_disk_is_left_to_the_pod_that_has_the_disk() {
    let mut snapshot = nodes(&["2", "2"]);
    wait(&mut snapshot, asking("db-0", "2"), &["a"]);
    assert_eq!(refused(&snapshot, asking("web", "1")), ["a"]);
    // The room is enough for both.
    let mut snapshot = nodes(&["3", "2"]);
    wait(&mut snapshot, asking("db-0", "2"), &["a"]);
    assert!(refused(&snapshot, asking("web", "1")).is_empty());
}

#[test]
fn a_pod_with_a_local_disk_is_not_overlooked_among_many() {
    let mut snapshot = nodes(&["2", "200"]);
    for number in 0..100 {
        wait(&mut snapshot, asking(&format!("a-{number}"), "1"), &["a", "b"]);
    }
    wait(&mut snapshot, asking("z-0", "2"), &["a"]);
    assert_eq!(refused(&snapshot, asking("web", "1")), ["a"]);
}

#[test]
fn a_pod_that_can_go_nowhere_else_takes_the_room() {
    let mut snapshot = nodes(&["2"]);
    wait(&mut snapshot, asking("db-0", "2"), &["a"]);
    assert!(refused(&snapshot, asking("web", "2")).is_empty());
    // Each node is needed by one pending pod, so one of them loses its node wherever `web` goes.
    let mut snapshot = nodes(&["2", "2"]);
    wait(&mut snapshot, asking("db-0", "2"), &["a"]);
    wait(&mut snapshot, asking("db-1", "2"), &["b"]);
    assert!(refused(&snapshot, asking("web", "1")).is_empty());
}

#[test]
fn the_large_node_is_left_to_the_large_pod() {
    let mut snapshot = nodes(&["4", "2", "2"]);
    wait(&mut snapshot, asking("large", "4"), &[]);
    assert_eq!(refused(&snapshot, asking("small", "1")), ["a"]);
    // No room is left for a pending pod of lower priority.
    assert!(refused(&snapshot, asking("small", "1").priority(1)).is_empty());
}

#[test]
fn a_member_gives_up_its_last_safe_node_only_for_a_pod_that_needs_it_and_can_use_it() {
    let check = |large: PodBuilder, is_nominated: bool, expected: &[&str]| {
        let member = |name: &str| asking(name, "1").labels(&[("app", "db"), ("cluster", "pg")]);
        let host = |name, cpu| node(name).labels(&[(HOST, name)]).allocatable(&[("cpu", cpu)]);
        // With only two usable hosts, the limit for a host is two members.
        let hosts =
            [host("a", "2"), host("b", "1").taint("gone", "", "NoSchedule"), host("c", "2")];
        let mut snapshot = known(cluster(hosts, [member("pg-0").on("a"), member("pg-1").on("b")]));
        wait(&mut snapshot, large.clone(), &[]);
        if is_nominated {
            snapshot.nominate(PodInfo::new(&large.build()).into(), &"a".into());
        }
        assert_eq!(refused(&snapshot, member("pg-2")), expected);
    };
    check(asking("large", "2"), false, &["c"]);
    check(asking("large", "2"), true, &[]);
    check(asking("large", "2").claim("missing"), false, &[]);
}

#[test]
fn a_placeholder_is_left_no_room() {
    let mut snapshot = nodes(&["4", "2"]);
    wait(&mut snapshot, asking("large", "4").labels(&[("quorate.dev/placeholder", "true")]), &[]);
    assert!(refused(&snapshot, asking("small", "1")).is_empty());
}

#[test]
fn members_that_keep_apart_are_left_a_host_each() {
    let labels = [("app", "db")];
    let apart = |name: &str| asking(name, "1").labels(&labels).anti_affinity(HOST, &labels);
    let mut snapshot = nodes(&["1", "1", "4"]);
    for name in ["db-0", "db-1", "db-2"] {
        wait(&mut snapshot, apart(name), &[]);
    }
    assert_eq!(refused(&snapshot, asking("web", "1")), ["a", "b"]);
}

#[test]
fn without_other_waiting_pods_nothing_is_looked_at() {
    let snapshot = nodes(&["1", "1"]);
    assert!(filter(&RoomLookAhead::default(), asking("web", "1"), &snapshot).skipped);
}
