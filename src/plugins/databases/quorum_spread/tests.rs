//! Tests of QuorumSpread: which nodes it refuses, which limits it relaxes, and its reasons.

use super::*;
use crate::framework::Refusals;
use crate::groups::{Catalogue, Preset};
use crate::plugins::fixture::{cluster, filter};
use crate::snapshot::{NodeSet, Snapshot};
use crate::testing::{NodeBuilder, PodBuilder, node, pod};

const ZONE: &str = "topology.kubernetes.io/zone";

/// A preset for a database that needs a majority of its members.
const PART: &str = "name: voters, cluster: cluster, rule: majority, why: raft";

fn host(name: &str, zone: &str) -> NodeBuilder {
    node(name).labels(&[("kubernetes.io/hostname", name), (ZONE, zone)])
}

fn member(name: &str) -> PodBuilder {
    pod(name).labels(&[("app", "db"), ("cluster", "pg")])
}

pub(crate) fn known(mut snapshot: Snapshot) -> Snapshot {
    let preset = crate::testing::preset(PART);
    snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
    snapshot
}

/// The nodes that are refused to a member, and the reasons.
fn refused(snapshot: &Snapshot, pod: PodBuilder) -> (Vec<String>, Vec<String>) {
    let filtered = filter(&QuorumSpread::default(), pod, snapshot);
    let mut reasons: Vec<String> =
        filtered.refused.iter().map(|(_, status)| status.message()).collect();
    reasons.dedup();
    (filtered.refused.into_iter().map(|(node, _)| node).collect(), reasons)
}

fn three_zones() -> Vec<NodeBuilder> {
    let zones = ["a", "b", "c"].iter();
    zones
        .flat_map(|z| (0..2).map(move |n| host(&format!("{z}{n}"), &format!("zone-{z}"))))
        .collect()
}

#[test]
fn a_feed_is_given_up_before_the_levels_that_are_no_wider() {
    let check = |feed: &str, hosts: &[(&str, &str)], expected: &[&str]| {
        let placed = [member("pg-0").on("a0"), member("pg-1").on("b0")];
        let nodes = hosts.iter().map(|(name, zone)| host(name, zone));
        let snapshot = known(cluster(nodes, placed));
        let infrastructure = serde_json::json!({
            "domains": [{"name": "feed"}],
            "hosts": [{"nodes": feed.split(',').collect::<Vec<_>>(), "on": ["feed"]}],
        });
        let args = serde_json::json!({ "infrastructure": infrastructure });
        let plugin = QuorumSpread { memo: topology_memo::of_args(&args).unwrap() };
        let filtered = filter(&plugin, member("pg-2"), &snapshot);
        let refused: Vec<String> = filtered.refused.into_iter().map(|(node, _)| node).collect();
        assert_eq!(refused, expected, "{feed}");
    };
    // The power feed has three hosts and each zone at most two. The feed is the wider domain, so
    // its limit is dropped and the zones' limit is kept.
    let hosts = [("a0", "a"), ("b0", "b"), ("b1", "b"), ("c0", "c"), ("c1", "c")];
    check("a0,c0,c1", &hosts, &["a0", "b0", "b1"]);
    // The power feed has two hosts and a zone up to three. So the zones' limit is dropped, and the
    // limits of the feed and of hosts are kept.
    let hosts = [("a0", "a"), ("b0", "b"), ("b1", "b"), ("b2", "b"), ("c0", "c")];
    check("a0,c0", &hosts, &["a0", "b0", "c0"]);
}

#[test]
fn a_zone_gets_no_more_members_than_may_be_gone() {
    let placed = [member("pg-0").on("a0"), member("pg-1").on("b0")];
    let snapshot = known(cluster(three_zones(), placed));
    let (nodes, reasons) = refused(&snapshot, member("pg-2"));
    assert_eq!(nodes, ["a0", "a1", "b0", "b1"]);
    assert_eq!(
        reasons,
        ["node(s) in zones zone-a and zone-b, which already have a member of default/pg/voters"]
    );
}

#[test]
fn where_zones_are_too_few_the_members_still_keep_to_hosts_of_their_own() {
    let nodes = [host("a0", "zone-a"), host("a1", "zone-a"), host("b0", "zone-b")];
    let snapshot = known(cluster(nodes, [member("pg-0").on("a0"), member("pg-1").on("b0")]));
    // Two of the three members have to share a zone, but they do not share a host.
    assert_eq!(refused(&snapshot, member("pg-2")).0, ["a0", "b0"]);
}

#[test]
fn levels_are_given_up_from_the_widest_on_before_a_member_waits() {
    // Assume that other filters have refused the nodes of zone c, so that this filter is not
    // offered them.
    let placed = [member("pg-0").on("a0"), member("pg-1").on("b0")];
    let snapshot = known(cluster(three_zones(), placed));
    let asked = |names: &[&str]| -> NodeSet {
        names.iter().filter_map(|name| snapshot.nodes().find(name)).collect()
    };
    let check = |alive: &[&str], expected: &[&str]| {
        let plugin = QuorumSpread::default();
        let pod = PodInfo::new(&member("pg-2").build());
        let view = snapshot.view();
        let Prepared::Ready(ready) = plugin.prepare_filter(&pod, &view) else {
            panic!("the filter skips");
        };
        let mut refusals = Refusals::default();
        ready.filter.filter(&asked(alive), &mut refusals);
        let mut nodes: Vec<String> =
            refusals.iter().map(|(node, _)| view.nodes().name(node).to_string()).collect();
        nodes.sort();
        assert_eq!(nodes, expected);
    };
    check(&["a0", "a1", "b0", "b1"], &["a0", "b0"]);
    check(&["a0", "b0"], &[]);
}

#[test]
fn labels_forged_in_another_namespace_reach_nobody() {
    let placed = [member("pg-0").on("a0"), member("pg-1").on("b0")];
    let snapshot = known(cluster(three_zones(), placed));
    assert!(refused(&snapshot, member("pg-2").namespace("other")).0.is_empty());
}

#[test]
fn pods_of_no_group_are_left_alone() {
    let snapshot = known(cluster(three_zones(), [member("pg-0").on("a0")]));
    let plugin = QuorumSpread::default();
    assert!(filter(&plugin, pod("web").labels(&[("app", "web")]), &snapshot).skipped);
    // Without a catalogue of presets, no pod is recognized as a member.
    let without = cluster(three_zones(), [member("pg-0").on("a0"), member("pg-1").on("b0")]);
    assert!(filter(&plugin, member("pg-2"), &without).skipped);
}

#[test]
fn members_of_one_stateful_set_are_a_group_whose_rule_is_guessed() {
    let own = |name: &str| pod(name).owner("StatefulSet", "web");
    let placed = [own("web-0").on("a0"), own("web-1").on("b0")];
    let snapshot = known(cluster(three_zones(), placed));
    assert_eq!(refused(&snapshot, own("web-2")).0, ["a0", "a1", "b0", "b1"]);
}

/// A preset with two requirements: a majority of each shard, and a majority of all members.
const SHARDS: &str = "
name: shards
title: Shards
parts:
- name: shard
  match: {matchLabels: {app: kv}}
  cluster: cluster
  part: [shard]
  rule: majority
  why: each shard votes
- name: all
  match: {matchLabels: {app: kv}}
  cluster: cluster
  rule: majority
  why: all vote, too
scheduler: {field: spec.schedulerName}
defaultPlacement: none
verified: {by: source, release: v1}
";

#[test]
fn where_two_groups_together_leave_no_node_their_widest_levels_are_given_up_in_turn() {
    let own = |name: &str, shard: &str| {
        pod(name).labels(&[("app", "kv"), ("cluster", "kv"), ("shard", shard)])
    };
    let shards = |placed: Vec<PodBuilder>| {
        let mut snapshot = cluster(three_zones(), placed);
        let preset = Preset::parse("shards", SHARDS).unwrap();
        snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
        snapshot
    };
    // Shard 0 has members in zones a and b. The group of all five members can lose two, and zone c
    // already has two.
    let snapshot = shards(vec![
        own("a", "0").on("a0"),
        own("b", "0").on("b0"),
        own("c", "1").on("c0"),
        own("d", "2").on("c1"),
    ]);
    let (nodes, reasons) = refused(&snapshot, own("e", "0"));
    // The zone limit of the pod's shard is dropped first. That leaves a node, so the other limits
    // stay.
    assert_eq!(nodes, ["a0", "b0", "c0", "c1"]);
    assert_eq!(reasons.len(), 2, "{reasons:?}");
    assert!(reasons.iter().any(|reason| reason.contains("zone-c, which already has 2 members")));
    // With the shard's limits alone, the pod would have gone to zone c.
    let alone = shards(vec![own("a", "0").on("a0"), own("b", "0").on("b0")]);
    assert_eq!(refused(&alone, own("e", "0")).0, ["a0", "a1", "b0", "b1"]);
}
