//! Only a node that is known to be starting, and that will take the member, replaces its request.

use serde_json::json;

use super::asking::reason;
use super::{full, labelled};
use crate::api::moves::PLACEHOLDER_LABEL;
use crate::api::{Kind, NodeCondition};
use crate::model::{CLOSED_KEY, CORDONED};
use crate::placement::HOST;
use crate::scheduler::Event;
use crate::sim::tests::holds::SECOND;
use crate::sim::tests::site::{MINUTE, Site, host, member};
use crate::sim::tests::waiting::third;
use crate::testing::storage::capacity;

const NOT_READY: &str = "node.kubernetes.io/not-ready";
const GPU: &str = "nvidia.com/gpu";

/// Zone c is full. With its volume there, the third member fits nowhere. Without one, it waits.
fn lacking_a_node(has_volume: bool) -> Site {
    let mut site = full(true);
    site.show_group([4, 4, 4]);
    if has_volume {
        site.add_volume(2, &["c"]);
    }
    site
}

fn join(site: &mut Site, name: &str, taints: &[&str]) {
    let node = taints.iter().fold(host(name, "16"), |node, key| node.taint(key, "", "NoSchedule"));
    let mut node = node.build();
    node.metadata.creation_timestamp = site.ago(0);
    node.spec.taint_times.extend(taints.iter().map(|key| ((*key).into(), site.ago(0).unwrap())));
    site.see(Event::upsert(node));
}

fn asks_soon(site: &mut Site) -> bool {
    site.pass(15 * SECOND);
    reason(site) == "Unschedulable" || !labelled(site, PLACEHOLDER_LABEL).is_empty()
}

#[test]
fn a_member_asks_unless_the_new_node_is_known_to_be_starting() {
    let check = |taints: &[&str], expected: bool| {
        for has_volume in [true, false] {
            let mut site = lacking_a_node(has_volume);
            join(&mut site, "c2", taints);
            site.set(third());
            assert_eq!(asks_soon(&mut site), expected, "{taints:?} {has_volume}");
        }
    };
    check(&[NOT_READY], false);
    check(&[NOT_READY, "node.kubernetes.io/network-unavailable"], false);
    check(&["node.cilium.io/agent-not-ready"], false);
    check(&[GPU], true);
    check(&[GPU, NOT_READY], true);
    check(&["node.kubernetes.io/disk-pressure"], true);
    check(&["node.cloudprovider.kubernetes.io/shutdown", NOT_READY], true);
    check(&[CLOSED_KEY], true);
}

#[test]
fn a_member_asks_again_when_its_node_no_longer_starts() {
    let check = |case: &str, change: fn(&mut Site)| {
        for has_volume in [true, false] {
            let mut site = lacking_a_node(has_volume);
            join(&mut site, "c2", &[NOT_READY]);
            site.set(third());
            assert!(!asks_soon(&mut site), "{case} {has_volume}");
            change(&mut site);
            assert!(asks_soon(&mut site), "{case} {has_volume}");
        }
    };
    check("deleted", |site| site.remove_node("c2"));
    check("tainted", |site| join(site, "c2", &[NOT_READY, GPU]));
    check("cordoned", |site| join(site, "c2", &[NOT_READY, CORDONED]));
    check("lost", |site| join(site, "c2", &["node.kubernetes.io/unreachable"]));
}

#[test]
fn a_new_node_that_has_been_ready_is_not_starting() {
    let mut site = lacking_a_node(true);
    let mut node = host("c2", "8").taint(NOT_READY, "", "NoSchedule").build();
    node.metadata.creation_timestamp = site.ago(5);
    let last_transition_time = site.ago(0);
    node.status.conditions =
        vec![NodeCondition { type_: "Ready".into(), status: "False".into(), last_transition_time }];
    site.see(Event::upsert(node));
    site.set(third());
    assert!(asks_soon(&mut site));
}

#[test]
fn a_node_that_gets_no_storage_does_not_replace_the_request_for_long() {
    let check = |change: fn(&mut Site)| {
        let mut site = lacking_a_node(false);
        let driver =
            json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
        site.see_json(Some(Kind::CsiDriver), driver);
        for node in ["a1", "a2", "b1", "c1"] {
            site.see(Event::upsert(capacity(node, "disks", (HOST, node), Some("9Gi"))));
        }
        site.set(third().requests(&[("cpu", "9")]));
        assert!(asks_soon(&mut site));
        join(&mut site, "c2", &[]);
        assert!(!asks_soon(&mut site));
        change(&mut site);
        assert!(asks_soon(&mut site));
    };
    check(|site| join(site, "c2", &[GPU]));
    check(|site| site.pass(3 * MINUTE));
}

#[test]
fn a_node_that_starts_in_an_unsafe_zone_replaces_no_request() {
    for (node, expected) in [("a3", true), ("c2", false)] {
        let mut site = lacking_a_node(false);
        join(&mut site, node, &[NOT_READY]);
        site.set(third().requests(&[("cpu", "9")]));
        assert_eq!(asks_soon(&mut site), expected, "{node}");
    }
}

#[test]
fn one_starting_node_replaces_the_request_of_one_member() {
    let mut site = Site::new(None).with_placeholders();
    site.show_group([4, 4, 4]);
    ["a1", "a2", "b1", "c1"].into_iter().for_each(|name| site.add_node(host(name, "1")));
    join(&mut site, "c2", &[NOT_READY]);
    (0..3).for_each(|ordinal| site.set(member(ordinal)));
    site.pass(15 * SECOND);
    assert_eq!(labelled(&site, PLACEHOLDER_LABEL).len(), 2);
}
