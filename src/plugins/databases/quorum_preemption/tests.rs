//! Tests of QuorumPreemption.

use super::*;
use crate::api::PlacementPolicy;
use crate::groups::Catalogue;
use crate::plugins::fixture::cluster;
use crate::plugins::preempted::{Preempted, preempt};
use crate::snapshot::Snapshot;
use crate::testing::{PodBuilder, node, pod};

const PART: &str = "name: all, cluster: cluster, role: {key: role, primary: [primary]}, \
    initialPrimary: ordinal0, rule: majority, why: most members have to \
    agree";

/// A member that requests all CPUs of a node.
fn member(name: &str, cluster: &str) -> PodBuilder {
    let labels = [("app", "db"), ("cluster", cluster)];
    pod(name).labels(&labels).owner("StatefulSet", cluster).requests(&[("cpu", "4")])
}

fn batch(name: &str, priority: i32) -> PodBuilder {
    pod(name).requests(&[("cpu", "4")]).priority(priority)
}

fn databases(placed: impl IntoIterator<Item = PodBuilder>) -> Snapshot {
    let nodes = ["a", "b", "c"].map(|name| {
        let node = node(name).labels(&[("kubernetes.io/hostname", name)]);
        node.allocatable(&[("cpu", "4"), ("pods", "110")])
    });
    let mut snapshot = cluster(nodes, placed);
    let preset = crate::testing::preset(PART);
    snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
    snapshot
}

fn answer(snapshot: &Snapshot, leaving: &[&str]) -> Preempted {
    preempt(Base::Database, batch("new", 100), snapshot, leaving)
}

fn nodes(found: &Preempted) -> Vec<&str> {
    found.candidates.iter().map(|(node, _)| node.as_str()).collect()
}

#[test]
fn a_database_loses_no_more_members_than_it_can() {
    let [first, second, third] = ["x-0", "x-1", "x-2"].map(|name| member(name, "x"));
    let [first, second, third] = [first.on("a"), second.on("b"), third.on("c")];
    let all = databases([first.clone(), second.clone(), third.clone()]);
    // The node of the primary is the last candidate.
    assert_eq!(nodes(&answer(&all, &[])), ["b", "c", "a"]);
    let uid = first.clone().build().metadata.uid;
    assert_eq!(nodes(&answer(&all, &[&*uid])), ["a"], "only one can leave");
    let unready = first.with(|pod| {
        pod.status.conditions.push(crate::api::PodCondition {
            type_: "Ready".into(),
            status: "False".into(),
            ..Default::default()
        });
    });
    let found = answer(&databases([unready, second, third]), &[]);
    assert_eq!(nodes(&found), ["a"], "a member that is not ready is lost already");
}

#[test]
fn the_event_names_the_databases_that_would_stop() {
    let [x, y, z] = ["x", "y", "z"].map(|name| member(&format!("{name}-0"), name));
    let found = answer(&databases([x.on("a"), y.on("b"), z.on("c")]), &[]);
    let message = "preemption: 0/3 nodes are available: 3 node(s) where preemption would stop a \
                   database. Database default/x would stop. Database default/y would stop. \
                   Database default/z would stop.";
    assert_eq!(found, Preempted { candidates: Vec::new(), message: message.into() });
}

#[test]
fn a_policy_can_allow_that_a_database_stops() {
    let mut snapshot = databases([
        member("x-0", "x").on("a"),
        member("y-0", "y").on("b"),
        member("z-0", "z").on("c"),
    ]);
    let mut policy = PlacementPolicy::default();
    (policy.metadata.name, policy.metadata.namespace) = ("cache".into(), "default".into());
    policy.spec.selector.match_labels = [("cluster".into(), "y".into())].into();
    policy.spec.preemption = Some(Preemption::Allow);
    let catalogue = Catalogue::new(&[crate::testing::preset(PART)]).unwrap();
    let (catalogue, refused) = catalogue.with_policies(&[policy], []);
    assert!(refused.is_empty(), "{refused:?}");
    snapshot.set_catalogue(Some(catalogue));
    assert_eq!(nodes(&answer(&snapshot, &[])), ["b"]);
}

#[test]
fn other_pods_leave_before_members_that_would_stop_their_database() {
    let snapshot = databases([
        member("x-0", "x").on("a"),
        batch("important", 50).on("b"),
        batch("low", 10).on("c"),
    ]);
    assert_eq!(nodes(&answer(&snapshot, &[])), ["c", "b"]);
}

#[test]
fn members_of_different_groups_leave_before_two_of_one() {
    let half = |name: &str, cluster: &str| member(name, cluster).requests(&[("cpu", "2")]);
    let five = |cluster: &str| {
        let others = [0, 3, 4].map(|at| format!("{cluster}-{at}"));
        others.map(|name| member(&name, cluster).requests(&[]).on("c"))
    };
    let mut placed = vec![
        half("x-2", "x").on("a"),
        half("x-1", "x").on("a"),
        half("y-1", "y").on("b"),
        half("z-1", "z").on("b"),
        batch("stays", 1000).on("c"),
    ];
    placed.extend(["x", "y", "z"].into_iter().flat_map(five));
    assert_eq!(nodes(&answer(&databases(placed), &[])), ["b", "a"]);
}
