//! Which nodes get an anchor, whoever has added them.

use serde_json::json;

use super::labelled;
use crate::api::Kind;
use crate::api::autoscaler::{DELETION_CANDIDATE, SCALE_DOWN_DISABLED};
use crate::api::moves::ANCHOR_LABEL;
use crate::api::node_pool::POOL_LABEL;
use crate::scheduler::Event;
use crate::sim::tests::holds::{SECOND, events};
use crate::sim::tests::site::{MINUTE, Site, host, member, ready, web};

const NODES: [&str; 3] = ["a1", "a2", "a3"];

/// One zone with a member on each of its nodes, which have these labels.
fn on_hosts(nodes: &[&str], labels: &[(&str, &str)]) -> Site {
    let mut site = Site::new(None).with_placeholders();
    site.remove_node("b1");
    site.scale(nodes.len().try_into().unwrap());
    for (ordinal, node) in (0..).zip(nodes) {
        site.add_node(host(node, "8").labels(labels));
        site.add_volume(ordinal, &["a"]);
        site.set(ready(member(ordinal).claim(&format!("data-{ordinal}")).on(node), true));
    }
    site
}

fn anchored(site: &mut Site) -> Vec<String> {
    site.pass(MINUTE + 10 * SECOND);
    let anchors = labelled(site, ANCHOR_LABEL).into_iter();
    let mut nodes: Vec<_> = anchors.map(|anchor| anchor.spec.node_name.to_string()).collect();
    nodes.sort();
    nodes
}

#[test]
fn only_a_node_that_an_autoscaler_may_remove_gets_an_anchor() {
    let mut site = on_hosts(&NODES, &[]);
    assert_eq!(anchored(&mut site), [""; 0]);
    site.add_node(host("a2", "8").taint(DELETION_CANDIDATE, "1", "PreferNoSchedule"));
    assert_eq!(anchored(&mut site), ["a2"]);
    site.add_node(host("a2", "8"));
    site.change_leader();
    assert_eq!(anchored(&mut site), ["a2"]);

    site.show_group([3, 3, 3]);
    assert_eq!(anchored(&mut site), [""; 0]);
    site.show_group([1, 3, 3]);
    assert_eq!(anchored(&mut site), NODES);
    let mut node = host("a1", "8").build();
    node.metadata.annotations.insert(SCALE_DOWN_DISABLED.into(), "true".into());
    site.see(Event::upsert(node));
    assert_eq!(anchored(&mut site), ["a2", "a3"]);
}

#[test]
fn an_anchor_ends_only_for_a_safe_place_that_stays() {
    let mut site = on_hosts(&NODES, &[]);
    site.show_group([1, 4, 4]);
    site.add_node(host("a4", "8"));
    assert_eq!(anchored(&mut site), NODES);

    (0..5).for_each(|index| site.set(web(&format!("web-{index}"), "a4")));
    assert_eq!(anchored(&mut site), ["a2", "a3"]);
    (5..7).for_each(|index| site.set(web(&format!("web-{index}"), "a4")));
    site.pass(SECOND);
    assert_eq!(labelled(&site, ANCHOR_LABEL).len(), 3);
}

#[test]
fn five_members_keep_three_hosts_unless_a_policy_wants_more() {
    let mut site = on_hosts(&["a1", "a2", "a3", "a4", "a5"], &[(POOL_LABEL, "pool")]);
    assert_eq!(anchored(&mut site).len(), 3);
    site.add_policy(json!({"maxMembers": 1}));
    assert_eq!(anchored(&mut site).len(), 5);
}

#[test]
fn anchors_end_when_they_are_turned_off() {
    let mut site = on_hosts(&NODES, &[(POOL_LABEL, "pool")]);
    assert_eq!(anchored(&mut site), NODES);
    site.placeholders = None;
    site.change_leader();
    assert_eq!(anchored(&mut site), [""; 0]);
}

#[test]
fn a_drifted_node_loses_its_anchor_while_all_members_work() {
    let mut site = on_hosts(&NODES, &[(POOL_LABEL, "pool")]);
    assert_eq!(anchored(&mut site), NODES);
    for node in NODES {
        let claim = json!({
            "apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": node},
            "status": {"nodeName": node, "conditions": [{"type": "Drifted", "status": "True"}]},
        });
        site.see_json(None, claim);
    }
    assert_eq!(anchored(&mut site).len(), 2);
    site.set(ready(member(1).claim("data-1").on("a2"), false));
    assert_eq!(anchored(&mut site), NODES);
}

#[test]
fn a_pool_that_removes_only_empty_nodes_needs_no_anchors() {
    let mut site = on_hosts(&NODES, &[(POOL_LABEL, "pool")]);
    let pool = json!({
        "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "pool"},
        "spec": {
            "template": {"spec": {"requirements": []}},
            "disruption": {"consolidationPolicy": "WhenEmpty"},
        },
    });
    site.see_json(None, pool);
    assert_eq!(anchored(&mut site), [""; 0]);
}

#[test]
fn a_node_without_a_place_for_its_anchor_is_reported_once() {
    let mut site = on_hosts(&NODES, &[]);
    site.add_node(host("a1", "8").allocatable(&[("cpu", "8"), ("pods", "1")]));
    site.show_group([1, 3, 3]);
    assert_eq!(anchored(&mut site), ["a2", "a3"]);
    assert_eq!(events(&site, "AnchorFailed").len(), 1);
}

#[test]
fn a_node_that_is_not_ready_has_no_anchor() {
    let mut site = on_hosts(&NODES, &[]);
    site.show_group([1, 3, 3]);
    assert_eq!(anchored(&mut site), NODES);
    site.close("a2", "node.kubernetes.io/unreachable", 0);
    assert_eq!(anchored(&mut site), ["a1", "a3"]);
    site.add_node(host("a2", "8"));
    assert_eq!(anchored(&mut site), NODES);
}

#[test]
fn a_crowded_node_has_an_anchor_until_its_members_can_leave_safely_and_in_turn() {
    let mut site = on_hosts(&["a1", "a1", "a2"], &[]);
    site.show_group([1, 4, 4]);
    assert_eq!(anchored(&mut site), ["a1", "a2"]);

    for name in ["a3", "a4", "a5"] {
        let mut node = host(name, "8").build();
        node.metadata.annotations.insert(SCALE_DOWN_DISABLED.into(), "true".into());
        site.see(Event::upsert(node));
    }
    assert_eq!(anchored(&mut site), ["a1"]);
    let budget = json!({
        "metadata": {"name": "db", "namespace": "default"},
        "spec": {"selector": {"matchLabels": {"app.kubernetes.io/instance": "db"}}},
        "status": {"disruptionsAllowed": 1},
    });
    site.see_json(Some(Kind::PodDisruptionBudget), budget);
    assert_eq!(anchored(&mut site), [""; 0]);
    ["a4", "a5"].into_iter().for_each(|name| site.remove_node(name));
    assert_eq!(anchored(&mut site), ["a1"]);
}

#[test]
fn a_single_instance_has_no_anchor() {
    assert_eq!(anchored(&mut on_hosts(&["a1"], &[(POOL_LABEL, "pool")])), [""; 0]);
}
