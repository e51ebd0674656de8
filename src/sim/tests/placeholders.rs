//! Members that ask for a node without repair, and the anchors that keep it.

use serde_json::json;

use super::site::{HOLDS, MINUTE, START_SECONDS, Site, host, member, ready, web};
use super::waiting::{WEEK, fill_zone_c, minutes_waited, third, two_members};
use crate::api;
use crate::api::moves::{ANCHOR_LABEL, PLACEHOLDER_LABEL};
use crate::model::{CORDONED, PodKey};
use crate::placement::HOST;
use crate::plugins::absence::OUT_OF_SERVICE;
use crate::scheduler::{Event, Op, PlaceholderSettings};
use crate::testing::storage;

/// The third member has no room in zone c.
fn full(is_zonal: bool) -> Site {
    let mut site = two_members(None, is_zonal);
    site.placeholders = Some(PlaceholderSettings {
        namespace: HOLDS.into(),
        image: "pause".into(),
        priority_class: "".into(),
    });
    site.change_leader();
    fill_zone_c(&mut site, |pod| pod);
    site
}

fn labelled<'a>(site: &'a Site, label: &str) -> Vec<&'a api::Pod> {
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
fn a_member_that_nobody_would_move_waits_for_a_week_unless_a_policy_says_otherwise() {
    for (policy, minutes) in
        [(json!({}), WEEK), (json!({"patience": "10m"}), 10), (json!({"repair": "Disabled"}), 0)]
    {
        let mut site = full(false);
        site.add_policy(policy);
        assert_eq!(minutes_waited(&mut site), minutes);
    }
}

#[test]
fn a_drain_of_another_member_ends_the_wait_for_a_full_zone_but_not_for_one_that_is_down() {
    let down = host("c1", "2").taint("node.kubernetes.io/unreachable", "", "NoExecute");
    for (node, minutes) in [(host("c1", "2"), 15), (down, WEEK)] {
        let mut site = full(true);
        site.add_node(node);
        site.add_node(host("b1", "8").unschedulable());
        assert_eq!(minutes_waited(&mut site), minutes);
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

#[test]
fn only_a_database_that_has_never_served_waits_for_a_member_that_it_needs() {
    for (claim, minutes) in [("unused", WEEK), ("data-1", 0)] {
        let mut site = full(true);
        site.see(Event::upsert(storage::claim("unused").class("disks").build()));
        site.set(member(1).uid("pending").claim(claim).scheduler_name("none"));
        site.set(web("large", "b1").requests(&[("cpu", "8")]));
        assert_eq!(minutes_waited(&mut site), minutes, "{claim}");
    }
}

#[test]
fn a_database_stays_new_while_its_first_member_is_pending() {
    let ago = |minutes: i64| jiff::Timestamp::from_second(START_SECONDS - 60 * minutes).ok();
    for (minutes_running, waits) in [(1, true), (60, false)] {
        let mut site = full(true);
        site.set(ready(member(0).claim("data-0").on("a1"), true).with(|pod| {
            pod.metadata.creation_timestamp = ago(120);
            pod.status.start_time = ago(minutes_running);
        }));
        site.see(Event::upsert(storage::claim("unused").class("disks").build()));
        site.set(member(1).uid("pending").claim("unused").scheduler_name("none"));
        site.set(web("large", "b1").requests(&[("cpu", "8")]));

        site.set(third().with(|pod| pod.metadata.creation_timestamp = ago(0)));
        site.pass(30 * MINUTE);
        assert_eq!(site.node_of("db-2").is_empty(), waits, "{minutes_running}");
    }
}

/// The third member has a volume that all zones reach, and its pod has left this node.
fn evicted_from(node: &str) -> Site {
    let mut site = full(false);
    site.add_volume(2, &[]);
    site.add_node(host(node, "2").unschedulable());
    site.set(third().uid("old").on(node));
    let deletion = site.api.delete(&PodKey::new("default", "db-2")).unwrap();
    site.see(deletion);
    site
}

#[test]
fn a_member_with_data_waits_for_minutes_and_only_if_it_was_safe() {
    assert_eq!(minutes_waited(&mut evicted_from("c2")), 15);
    assert_eq!(minutes_waited(&mut evicted_from("a3")), 0);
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
fn a_drained_member_waits_for_a_node_that_is_down_unless_it_is_out_of_service() {
    for (taint, minutes) in [("node.kubernetes.io/unreachable", 15), (OUT_OF_SERVICE, 0)] {
        let mut site = evicted_from("c2");
        for name in ["c1", "c2"] {
            site.add_node(host(name, "2").taint(taint, "", "NoExecute"));
        }
        assert_eq!(minutes_waited(&mut site), minutes, "{taint}");
    }
}

#[test]
fn a_member_that_left_before_the_process_started_may_have_been_safe() {
    let mut site = full(false);
    site.add_volume(2, &[]);
    site.set(third());
    site.change_leader();
    assert_eq!(minutes_waited(&mut site), 15);
}

#[test]
fn the_place_of_a_drained_member_is_held_for_its_whole_wait() {
    let mut site = evicted_from("c2");
    site.set(third());
    site.pass(14 * MINUTE);
    assert_eq!(labelled(&site, api::hold::HOLD)[0].status.nominated_node_name, "c2");
}

#[test]
fn drained_members_leave_half_of_the_holds_to_those_with_local_disks() {
    let mut site = evicted_from("c2");
    site.scale(80);
    for ordinal in 3..80 {
        site.add_volume(ordinal, &[]);
        site.set(member(ordinal).claim(&format!("data-{ordinal}")).on("c2"));
        let deletion = site.api.delete(&PodKey::new("default", format!("db-{ordinal}"))).unwrap();
        site.see(deletion);
    }
    site.pass(MINUTE);
    assert_eq!(labelled(&site, api::hold::HOLD).len(), 32);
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
fn a_volume_that_all_nodes_reach_pins_nobody() {
    let mut site = two_members(None, false);
    fill_zone_c(&mut site, |pod| pod);
    let disk = storage::volume("other").class("disks").of("other", "other");
    let disk = disk.reached_from(HOST, &["a1", "a2", "b1", "c1"]).build();
    site.see(Event::upsert(disk));
    assert_eq!(minutes_waited(&mut site), 0);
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
