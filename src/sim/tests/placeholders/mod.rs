//! Members that ask for a node without repair, and the anchors that keep it.

mod anchors;
mod asking;
mod starting;

use std::collections::BTreeSet;

use serde_json::json;

use super::holds::{SECOND, events};
use super::site::{MINUTE, Site, host, member, ready, web};
use super::waiting::{fill_zone_c, third, two_members};
use crate::api::moves::{ANCHOR_LABEL, PLACEHOLDER_LABEL};
use crate::api::own_pod::MEMBER;
use crate::api::{self, Kind, ObjectChange};
use crate::model::{CORDONED, PodKey};
use crate::placement::{HOST, ZONE};
use crate::scheduler::{Event, Op};
use crate::testing::storage::volume;

/// The third member has no room in zone c.
pub(super) fn full(is_zonal: bool) -> Site {
    let mut site = two_members(None, is_zonal).with_placeholders();
    fill_zone_c(&mut site, |pod| pod);
    site
}

pub(super) fn labelled<'a>(site: &'a Site, label: &str) -> Vec<&'a api::Pod> {
    site.api.pods().filter(|pod| pod.metadata.labels.contains_key(label)).collect()
}

/// The third member has asked for `c2`, and runs there with a volume that these zones reach.
fn on_new_node(zones: &[&str]) -> Site {
    let mut site = full(!zones.is_empty());
    site.set(third());
    site.pass(MINUTE);
    site.add_volume(2, zones);
    site.add_node(host("c2", "8"));
    site.pass(20 * MINUTE);
    assert_eq!((&*site.node_of("db-2"), labelled(&site, PLACEHOLDER_LABEL).len()), ("c2", 0));
    site
}

#[test]
fn the_promise_of_an_autoscaler_prolongs_a_wait_also_for_the_next_leader() {
    let mut site = full(true);
    site.promises_nodes = true;
    site.set(third());
    site.pass(MINUTE);
    site.promises_nodes = false;
    site.change_leader();

    site.pass(13 * MINUTE);
    assert_eq!(site.node_of("db-2"), "");
    site.pass(MINUTE * 3 / 2);
    assert_eq!(site.node_of("db-2"), "a2");
}

#[test]
fn a_member_asks_for_a_node_beside_a_cordoned_one_and_after_that_is_deleted() {
    let mut site = two_members(None, true).with_placeholders();
    site.close("c1", CORDONED, 0);
    site.set(third());
    site.pass(MINUTE);
    assert_eq!(labelled(&site, PLACEHOLDER_LABEL).len(), 1);

    let deletion = ObjectChange::deletion(Some(Kind::Node), PodKey::new("", "c1"), "".into());
    site.see(Event::Object(deletion));
    site.change_leader();
    site.pass(10 * MINUTE);
    assert_eq!((&*site.node_of("db-2"), labelled(&site, PLACEHOLDER_LABEL).len()), ("", 1));
}

#[test]
fn a_member_with_a_required_level_stays_pending_and_asks_for_a_node() {
    for (level, zones) in [(ZONE, r#"["c"]"#), (HOST, r#"["a","b","c"]"#)] {
        let mut site = full(true);
        site.add_node(host("a2", "0"));
        site.add_policy(json!({"levels": [{"key": level, "mode": "Required"}]}));
        site.set(third());
        site.pass(60 * MINUTE);

        assert_eq!(site.node_of("db-2"), "");
        let affinity = json!(labelled(&site, PLACEHOLDER_LABEL)[0].spec.affinity).to_string();
        assert!(affinity.contains(zones), "{affinity}");
    }
}

#[test]
fn a_member_with_data_and_without_a_hold_waits_only_while_a_closed_node_has_room() {
    for (cpus, node) in [("2", "a2"), ("4", "")] {
        let mut site = full(false);
        site.add_volume(2, &[]);
        site.add_node(host("c1", cpus).unschedulable());
        site.set(third());
        site.pass(MINUTE);
        assert_eq!(site.node_of("db-2"), node);

        site.add_node(host("c1", "2"));
        site.pass(MINUTE / 4);
        assert_eq!(site.node_of("db-2"), "a2");
    }
}

#[test]
fn a_placeholder_has_all_requests_of_its_member() {
    let mut site = full(true);
    let resources = [("cpu", "2"), ("hugepages-2Mi", "1Gi"), ("pods", "50")];
    ["a2", "c1"]
        .into_iter()
        .for_each(|name| site.add_node(host(name, "2").allocatable(&resources)));
    site.add_node(host("b1", "2").allocatable(&resources));
    site.set(third().requests(&resources[1..2]));
    site.pass(MINUTE);

    let requests = api::requests::requests(labelled(&site, PLACEHOLDER_LABEL)[0]);
    assert_eq!((requests.milli_cpu, requests.get("hugepages-2Mi")), (2_000, 1 << 30));
}

#[test]
fn a_volume_that_keeps_its_member_in_the_zone_needs_no_anchor() {
    assert!(labelled(&on_new_node(&["c"]), ANCHOR_LABEL).is_empty());
}

#[test]
fn an_anchor_outlasts_its_leader_and_ends_with_a_cordon_or_after_its_member() {
    let check = |minutes: u32, end: fn(&mut Site)| {
        let mut site = on_new_node(&[]);
        site.change_leader();
        site.pass(60 * MINUTE);
        assert_eq!(labelled(&site, ANCHOR_LABEL)[0].spec.node_name, "c2");

        end(&mut site);
        site.pass(minutes * MINUTE);
        assert!(labelled(&site, ANCHOR_LABEL).is_empty());
    };
    check(1, |site| site.add_node(host("c2", "8").unschedulable()));
    check(12, |site| {
        let deletion = site.api.delete(&PodKey::new("default", "db-2")).unwrap();
        site.see(deletion);
    });
}

#[test]
fn a_member_soon_asks_again_if_another_pod_takes_the_new_node() {
    let mut site = full(true);
    site.set(third());
    site.pass(MINUTE);

    let mut placeholder = labelled(&site, PLACEHOLDER_LABEL)[0].clone();
    placeholder.spec.node_name = "c2".into();
    site.add_node(host("c2", "2"));
    let binding = site.api.update(placeholder);
    site.see(binding);
    site.set(web("web-3", "c2"));
    site.pass(MINUTE);
    assert_eq!(labelled(&site, PLACEHOLDER_LABEL)[0].spec.node_name, "");
}

/// The third member has a volume that all zones reach, and its pod has left this node.
fn evicted_from(node: &str) -> Site {
    let mut site = full(false);
    site.add_volume(2, &[]);
    site.close(node, CORDONED, 0);
    site.set(third().uid("old").on(node));
    let deletion = site.api.delete(&PodKey::new("default", "db-2")).unwrap();
    site.see(deletion);
    site
}

#[test]
fn a_drained_member_asks_for_a_node_also_under_a_new_leader() {
    let mut site = evicted_from("c2");
    site.set(third());
    site.pass(MINUTE);
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(labelled(&site, PLACEHOLDER_LABEL).len(), 1);

    site.add_node(host("c3", "8"));
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-2"), "c3");
}

#[test]
fn a_drained_member_stops_waiting_when_another_one_fails() {
    let mut site = evicted_from("c2");
    site.set(third());
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-2"), "");

    site.set(ready(member(1).claim("data-1").on("b1"), false));
    site.pass(MINUTE / 6);
    assert_ne!(site.node_of("db-2"), "");
}

#[test]
fn the_place_of_a_drained_member_is_held_for_its_whole_wait() {
    let mut site = evicted_from("c2");
    site.set(third());
    site.pass(14 * MINUTE);
    assert!(
        labelled(&site, api::hold::HOLD).iter().any(|it| it.status.nominated_node_name == "c2")
    );
}

#[test]
fn a_held_place_does_not_count_as_a_working_member() {
    for taint in [CORDONED, "ToBeDeletedByClusterAutoscaler"] {
        let mut site = evicted_from("c2");
        site.add_node(host("c2", "2").taint(taint, "", "NoSchedule"));
        site.set(third());
        site.pass(MINUTE);

        site.add_node(host("b1", "8").taint(taint, "", "NoSchedule"));
        let deletion = site.api.delete(&PodKey::new("default", "db-1")).unwrap();
        site.see(deletion);
        site.set(member(1).uid("new").claim("data-1"));
        site.pass(MINUTE / 6);
        assert_ne!([site.node_of("db-1"), site.node_of("db-2")], ["", ""], "{taint}");
    }
}

#[test]
fn a_refused_deletion_is_not_repeated_with_each_change() {
    let mut site = on_new_node(&[]);
    site.refuses = |op| matches!(op, Op::DeletePod { .. });
    site.calls.clear();
    for _ in 0..4 {
        site.add_node(host("c2", "8").unschedulable());
        site.pass(MINUTE / 60);
    }
    assert_eq!(site.calls.iter().filter(|op| matches!(op, Op::DeletePod { .. })).count(), 1);
}

#[test]
fn an_anchor_beside_the_holds_ends_also_after_placeholders_have_got_another_namespace() {
    let mut site = on_new_node(&[]);
    site.placeholders.as_mut().unwrap().namespace = "spare".into();
    site.change_leader();
    site.add_node(host("c2", "8").unschedulable());
    site.pass(MINUTE);
    assert!(labelled(&site, ANCHOR_LABEL).is_empty());
}

/// The third member stays pending, and has a placeholder.
fn asking() -> Site {
    let mut site = full(false);
    site.add_policy(json!({"levels": [{"key": ZONE, "mode": "Required"}]}));
    site.set(third());
    site.pass(MINUTE);
    site
}

#[test]
fn a_placeholder_is_unschedulable_and_has_no_scheduler_that_could_bind_it() {
    let site = asking();
    let placeholder = labelled(&site, PLACEHOLDER_LABEL)[0];
    assert_eq!(placeholder.condition("PodScheduled").unwrap().reason, "Unschedulable");
    assert_eq!(placeholder.spec.scheduler_name, "quorate-placeholder");
}

#[test]
fn a_member_asks_for_no_second_node_if_the_first_one_has_not_helped() {
    let mut site = asking();
    // The volume reaches only the nodes that exist.
    site.add_node(host("c1", "2").labels(&[("san", "1")]));
    site.add_node(host("a2", "8").labels(&[("san", "1")]));
    site.add_volume(2, &[]);
    let disk = volume("data-2").class("disks").of("data-2", "data-2");
    site.see(Event::upsert(disk.reached_from("san", &["1"]).build()));
    site.add_node(host("c2", "8"));
    site.pass(SECOND);
    assert_eq!([PLACEHOLDER_LABEL, ANCHOR_LABEL].map(|it| labelled(&site, it).len()), [0, 1]);

    site.pass(2 * MINUTE);
    assert_eq!(
        (labelled(&site, ANCHOR_LABEL).len(), events(&site, "NodeDidNotHelp").len()),
        (0, 1)
    );
    let deletion = ObjectChange::deletion(Some(Kind::Node), PodKey::new("", "c2"), "".into());
    site.see(Event::Object(deletion));
    site.pass(60 * MINUTE);
    assert!(labelled(&site, PLACEHOLDER_LABEL).is_empty());
}

#[test]
fn a_node_that_joins_for_another_database_gets_no_anchor() {
    let mut site = asking();
    for (ordinal, node) in (0..).zip(["a9", "b9", "c9"]) {
        site.add_node(host(node, "8").taint("pool", "other", "NoSchedule"));
        site.set(member(ordinal).namespace("other").uid(node).on(node));
    }
    site.pass(MINUTE);
    assert_eq!([PLACEHOLDER_LABEL, ANCHOR_LABEL].map(|it| labelled(&site, it).len()), [1, 0]);
}

#[test]
fn an_anchor_is_replaced_if_it_fails_and_ends_if_its_database_opts_out() {
    let mut site = on_new_node(&[]);
    site.pass(60 * MINUTE);
    let mut anchor = labelled(&site, ANCHOR_LABEL)[0].clone();
    assert_eq!(anchor.metadata.annotations[MEMBER], "default/db-2");
    anchor.status.phase = "Failed".into();
    let failure = site.api.update(anchor);
    site.see(failure);
    site.pass(SECOND);
    assert!(!labelled(&site, ANCHOR_LABEL)[0].is_terminal());

    site.add_policy(json!({"repair": "Disabled"}));
    site.pass(2 * MINUTE);
    assert!(labelled(&site, ANCHOR_LABEL).is_empty());
}

#[test]
fn a_refused_placeholder_or_anchor_is_reported_once_and_tried_again() {
    let mut site = full(false);
    let mut check = |reason: &str, label: &str, change: fn(&mut Site)| {
        site.refuses = |op| matches!(op, Op::CreatePlaceholder { .. });
        change(&mut site);
        site.pass(MINUTE);
        assert!(matches!(events(&site, reason)[..], [text] if text.ends_with("exceeded quota")));

        site.refuses = |_| false;
        site.pass(MINUTE);
        assert_eq!(labelled(&site, label).len(), 1);
    };
    check("PlaceholderFailed", PLACEHOLDER_LABEL, |site| site.set(third()));
    check("AnchorFailed", ANCHOR_LABEL, |site| {
        site.add_volume(2, &[]);
        site.add_node(host("c2", "8"));
    });
}

#[test]
#[ignore = "needs more time"]
fn namespaces_take_turns_if_more_of_them_ask_than_there_are_placeholders() {
    let mut site = full(false);
    ["a1", "b1"].into_iter().for_each(|name| site.add_node(host(name, "999")));
    let spec = json!({"levels": [{"key": ZONE, "mode": "Required"}]});
    let policy = json!({"metadata": {"name": "all"}, "spec": spec});
    site.see_json(Some(Kind::ClusterPlacementPolicy), policy);
    for namespace in (0..105).map(|number| format!("tenant-{number}")) {
        for (ordinal, node) in (0..).zip(["a1", "b1", ""]) {
            let pod = member(ordinal).namespace(&namespace).uid(&format!("{namespace}/{ordinal}"));
            site.set(pod.on(node));
        }
    }

    // Those without a placeholder ask by themselves.
    site.show_group([4, 4, 4]);
    site.pass(20 * SECOND);
    let members = site.api.pods().filter(|pod| pod.metadata.name == "db-2");
    let reasons = members.map(|pod| &pod.condition("PodScheduled").unwrap().reason);
    assert_eq!(reasons.filter(|reason| *reason == "Unschedulable").count(), 5);

    let mut served = BTreeSet::new();
    for _ in 0..3 {
        site.pass(MINUTE);
        let placeholders = labelled(&site, PLACEHOLDER_LABEL);
        assert_eq!(placeholders.len(), 100);
        served.extend(placeholders.iter().map(|pod| pod.metadata.annotations[MEMBER].clone()));
    }
    assert_eq!(served.len(), 105);

    // Once each member has had its turn, the placeholders rest.
    site.pass(10 * MINUTE);
    site.calls.clear();
    site.pass(30 * MINUTE);
    assert!(!site.calls.iter().any(|op| matches!(op, Op::DeletePod { .. })), "{:?}", site.calls);
}
