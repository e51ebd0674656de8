//! Tests of CopysetWidth.

use super::*;
use crate::groups::Catalogue;
use crate::plugins::fixture::{Scored, cluster, score};
use crate::testing::{PodBuilder, node, pod};

fn plugin() -> CopysetWidth {
    CopysetWidth::new(&CopysetWidthArgs::default()).unwrap()
}

fn member(name: &str, set: &str) -> PodBuilder {
    pod(name).owner("StatefulSet", set)
}

#[test]
fn a_host_that_shares_a_group_already_is_better_than_a_new_one() {
    let nodes = ["a", "b", "c"].map(node);
    let mut snapshot = cluster(
        nodes,
        [member("x-0", "x").on("a"), member("x-1", "x").on("b"), member("y-0", "y").on("a")],
    );
    snapshot.set_catalogue(Some(Catalogue::default()));
    // Placing the pod on the other member's host creates no new pair of hosts, so that host gets no
    // penalty. Avoiding it is QuorumSpread's job.
    let scored = score(&plugin(), member("y-1", "y"), &snapshot);
    let expected = Scored::Scores { raw: vec![0, 0, 1], normalized: vec![100, 100, 0] };
    assert_eq!(scored, expected);
    assert_eq!(score(&plugin(), member("z-0", "z"), &snapshot), Scored::Skipped);
    snapshot.remove_pod(&pod("x-1").build().metadata.uid);
    let scored = score(&plugin(), member("y-1", "y"), &snapshot);
    let expected = Scored::Scores { raw: vec![0, 1, 1], normalized: vec![100, 0, 0] };
    assert_eq!(scored, expected, "groups that are gone count no longer");
}

#[test]
fn a_host_with_as_many_peers_as_it_may_have_gets_no_more() {
    let nodes = ["a", "b", "c", "d", "e", "f", "g"].map(node);
    // Host a shares databases with four other hosts.
    let pairs = ["b", "c", "d", "e"].into_iter().enumerate().flat_map(|(number, other)| {
        let set = format!("s{number}");
        [member(&format!("{set}-0"), &set).on("a"), member(&format!("{set}-1"), &set).on(other)]
    });
    let mut snapshot = cluster(nodes, pairs.chain([member("y-0", "y").on("a")]));
    snapshot.set_catalogue(Some(Catalogue::default()));
    let Scored::Scores { raw, .. } = score(&plugin(), member("y-1", "y"), &snapshot) else {
        panic!("not scored");
    };
    assert_eq!(raw, [0, 0, 0, 0, 0, 3, 3]);
}

#[test]
fn arguments_are_checked() {
    let check = |args: serde_json::Value, expected: &str| {
        let error = (REGISTRATION.build)(&args).err().map(|error| error.to_string());
        assert_eq!(error.unwrap_or_default(), expected);
    };
    check(serde_json::json!({}), "");
    check(serde_json::json!({"scatterWidth": 8, "infrastructure": {"domains": []}}), "");
    let expected = "scatterWidth: 0: expected a number from 1 to 1024";
    check(serde_json::json!({"scatterWidth": 0}), expected);
    let expected = "scatterWidth: 1025: expected a number from 1 to 1024";
    check(serde_json::json!({"scatterWidth": 1025}), expected);
    check(
        serde_json::json!({"width": 4}),
        "width: unknown field; expected one of scatterWidth, infrastructure",
    );
}

#[test]
fn the_width_of_the_arguments_holds_where_no_policy_says_another() {
    let nodes = ["a", "b", "c"].map(node);
    let placed =
        [member("x-0", "x").on("a"), member("x-1", "x").on("b"), member("y-0", "y").on("a")];
    let mut snapshot = cluster(nodes, placed);
    snapshot.set_catalogue(Some(Catalogue::default()));
    let raw = |scatter_width: u32| {
        let args = CopysetWidthArgs { scatter_width, ..CopysetWidthArgs::default() };
        let plugin = CopysetWidth::new(&args).unwrap();
        match score(&plugin, member("y-1", "y"), &snapshot) {
            Scored::Scores { raw, .. } => raw,
            other => panic!("{other:?}"),
        }
    };
    // Host `a` already shares a database with `b`. With the pod on `c`, it would have a second
    // peer.
    assert_eq!((raw(1), raw(2)), (vec![0, 0, 3], vec![0, 0, 1]));
}
