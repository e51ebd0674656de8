//! Which nodes get an anchor, whoever has added them.

use std::time::Duration;

use serde_json::json;

use super::{asking, labelled};
use crate::api::Kind;
use crate::api::autoscaler::{DELETION_CANDIDATE, SCALE_DOWN_DISABLED};
use crate::api::moves::ANCHOR_LABEL;
use crate::api::node_pool::POOL_LABEL;
use crate::scheduler::{Event, Op};
use crate::sim::tests::holds::{SECOND, events};
use crate::sim::tests::site::{MINUTE, Site, host, member, ready, web};
use crate::testing::storage::volume;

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

fn is_creation(op: &Op) -> bool {
    let Op::CreatePlaceholder { pod, .. } = op else { return false };
    pod.name.starts_with("anchor")
}

fn creations(site: &Site) -> usize {
    site.calls.iter().filter(|op| is_creation(op)).count()
}

/// Lets time pass, while a webhook raises the request of each anchor to half a CPU.
fn pass_with_minimum(site: &mut Site, time: Duration) {
    site.loses = is_creation;
    for _ in 0..4 * time.as_secs() {
        site.pass(SECOND / 4);
        let calls: Vec<_> = site.lost.extract_if(.., |call| is_creation(&call.op)).collect();
        for mut call in calls {
            if let Op::CreatePlaceholder { manifest, .. } = &mut call.op {
                manifest["spec"]["containers"][0]["resources"]["requests"]["cpu"] = json!("500m");
            }
            site.carry_out(&call);
        }
    }
}

#[test]
fn an_anchor_leaves_a_new_node_to_its_member() {
    // The first anchor shows what anchors request. The pod slot is known without one.
    for (cpu, pods, created, kept) in [("2300m", "9", 1, 0), ("8", "1", 0, 0), ("2500m", "2", 1, 1)]
    {
        let mut site = asking();
        // The anchor comes first, because the volume does not reach the new node yet.
        site.add_node(host("c1", "2").labels(&[("san", "1")]));
        site.add_node(host("a2", "8").labels(&[("san", "1")]));
        site.add_volume(2, &[]);
        let disk = volume("data-2").class("disks").of("data-2", "data-2");
        site.see(Event::upsert(disk.reached_from("san", &["1"]).build()));
        site.add_node(host("c2", cpu).allocatable(&[("cpu", cpu), ("pods", pods)]));
        pass_with_minimum(&mut site, 5 * SECOND);
        assert_eq!(site.node_of("db-2"), "");
        assert_eq!(labelled(&site, ANCHOR_LABEL).len(), kept, "{cpu}");

        site.add_volume(2, &[]);
        pass_with_minimum(&mut site, MINUTE);
        assert_eq!((&*site.node_of("db-2"), creations(&site)), ("c2", created), "{cpu}");
        assert_eq!(events(&site, "AnchorFailed").len(), 1 - kept, "{cpu}");
    }
}

#[test]
fn an_anchor_that_does_not_fit_returns_only_when_its_node_has_room() {
    let mut site = on_hosts(&NODES, &[]);
    site.add_node(host("a1", "2300m"));
    site.show_group([1, 3, 3]);
    pass_with_minimum(&mut site, MINUTE);
    let told = events(&site, "AnchorFailed");
    assert!(matches!(told[..], [text] if text.contains("too little cpu")), "{told:?}");
    site.change_leader();
    assert_eq!(anchored(&mut site), ["a2", "a3"]);
    assert_eq!(creations(&site), 3);

    site.add_node(host("a1", "2500m"));
    pass_with_minimum(&mut site, SECOND);
    assert_eq!(anchored(&mut site), NODES);
}

#[test]
fn an_anchor_outlasts_a_restart_unless_the_member_has_grown_into_its_room() {
    for (cpu, anchors) in [("2", 3), ("2300m", 2)] {
        let mut site = on_hosts(&NODES, &[]);
        site.add_node(host("a1", "2500m"));
        site.show_group([1, 3, 3]);
        pass_with_minimum(&mut site, 2 * SECOND);
        site.delete("db-0");
        pass_with_minimum(&mut site, 5 * SECOND);
        let request = json!({"requests": {"cpu": cpu}});
        site.set(member(0).uid("new").claim("data-0").with(|pod| {
            pod.spec.containers.truncate(1);
            pod.spec.containers[0].resources = serde_json::from_value(request).unwrap();
            // The anchors of a site have the priority 0, and those of the chart -1.
            pod.spec.priority = Some(1);
        }));
        pass_with_minimum(&mut site, MINUTE);
        assert_eq!(site.node_of("db-0"), "a1", "{cpu}");
        assert_eq!((labelled(&site, ANCHOR_LABEL).len(), creations(&site)), (anchors, 3), "{cpu}");
    }
}

#[test]
fn an_anchor_moves_only_to_a_node_with_room_for_it_and_its_member() {
    for (cpu, is_moved) in [("5300m", false), ("5500m", true)] {
        let pool = [(POOL_LABEL, "pool")];
        let mut site = on_hosts(&NODES, &pool);
        pass_with_minimum(&mut site, 2 * SECOND);
        site.add_node(host("a4", cpu).labels(&pool));
        (0..3).for_each(|index| site.set(web(&format!("web-{index}"), "a4")));
        pass_with_minimum(&mut site, 10 * SECOND);
        let nodes = anchored(&mut site);
        assert_eq!((nodes.len(), nodes.contains(&"a4".into())), (3, is_moved), "{cpu}");
        assert_eq!(creations(&site), 3 + usize::from(is_moved), "{cpu}");
    }
}

#[test]
fn an_anchor_that_its_kubelet_rejects_is_reported_and_rarely_replaced() {
    let mut site = on_hosts(&NODES, &[(POOL_LABEL, "pool")]);
    for _ in 0..300 {
        site.pass(2 * SECOND);
        let found = labelled(&site, ANCHOR_LABEL).into_iter().find(|it| it.spec.node_name == "a1");
        let Some(mut anchor) = found.cloned() else { continue };
        anchor.status.phase = "Failed".into();
        anchor.status.reason = "NodeAffinity".into();
        let failure = site.api.update(anchor);
        site.see(failure);
    }
    assert_eq!(creations(&site), 2 + 4);
    assert!(events(&site, "AnchorFailed")[0].ends_with("NodeAffinity"));
    site.pass(60 * MINUTE);
    assert_eq!(anchored(&mut site), NODES);
}
