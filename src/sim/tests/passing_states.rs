//! No state that may pass within minutes puts a new volume in an unsafe zone.

use serde_json::{Value, json};

use super::holds::{SECOND, events, holds};
use super::one_answer::advice_for_third;
use super::site::{MINUTE, Site, host, member, ready, web};
use super::waiting::{minutes_waited, third, two_members};
use crate::api::{Kind, ObjectChange};
use crate::model::{CLOSED_KEY, CORDONED, PodKey};
use crate::placement::{HOST, ZONE};
use crate::scheduler::Event;
use crate::testing::pod;
use crate::testing::storage::{capacity, claim, csi_node, volume};

/// `kubectl taint` has set these taints so many minutes ago. Other writers are newer.
fn taint(site: &mut Site, name: &str, taints: &Value, minutes: Option<u32>) {
    let mut node = json!(host(name, "8").build());
    node["spec"]["taints"] = taints.clone();
    let writer = |minutes, fields| json!({"time": site.ago(minutes), "fieldsV1": fields});
    let of_taints = minutes.map(|minutes| writer(minutes, json!({"f:spec": {"f:taints": {}}})));
    let others = [json!({"f:spec": {"f:podCIDR": {}}}), json!({"f:status": {}})];
    let writers = others.into_iter().map(|fields| writer(0, fields)).chain(of_taints);
    node["metadata"]["managedFields"] = writers.collect();
    site.see_json(Some(Kind::Node), node);
}

fn with_key(key: &str) -> Value {
    json!([{"key": key, "effect": "NoSchedule"}])
}

#[test]
fn a_member_waits_for_a_new_taint_but_not_for_one_that_lasts() {
    let check = |taints: Value, age: Option<u32>, minutes: u32| {
        let mut site = two_members(None, true);
        taint(&mut site, "c1", &taints, age);
        assert_eq!(minutes_waited(&mut site), minutes, "{taints} {age:?}");
    };
    let control_plane = "node-role.kubernetes.io/control-plane";
    let old = json!({"key": "gpu", "effect": "NoSchedule", "timeAdded": "2027-01-01T00:00:00Z"});

    check(with_key("maintenance"), Some(0), 3);
    check(json!([{"key": "maintenance", "effect": "NoExecute"}]), Some(10), 3);
    check(json!([with_key("maintenance")[0], with_key(CORDONED)[0]]), Some(0), 3);
    check(with_key("gpu"), Some(16), 0);
    check(with_key("gpu"), None, 0);
    check(json!([old, with_key("maintenance")[0]]), Some(0), 0);
    check(with_key(control_plane), Some(0), 0);
    check(with_key(CLOSED_KEY), Some(5), 10);
    check(with_key(CLOSED_KEY), None, 3);
    check(with_key(CLOSED_KEY), Some(16), 0);
}

#[test]
fn a_member_gets_the_node_whose_taint_has_passed_and_holds_it_only_if_the_taint_is_known() {
    for (key, other_pods) in [("maintenance", 0), (CLOSED_KEY, 40)] {
        let mut site = two_members(None, true);
        taint(&mut site, "c1", &with_key(key), Some(0));
        site.set(third());
        site.pass(SECOND);
        (0..other_pods).for_each(|number| site.set(web(&format!("web-{number}"), "")));
        site.pass(2 * MINUTE);
        assert_eq!(holds(&site).contains(&"db-2 c1 Start".into()), key == CLOSED_KEY);
        let awaited = format!("node c1 to lose the taint {key}");
        assert!(events(&site, "FailedScheduling")[0].contains(&awaited));
        assert!(advice_for_third(&site.dump()).contains(&awaited));

        site.add_node(host("c1", "8"));
        site.pass(15 * SECOND);
        assert_eq!(site.ordered_volumes(), ["data-2 c1"], "{key}");
    }
}

#[test]
fn no_change_of_its_node_prolongs_the_wait_for_a_new_taint() {
    for is_cordoned in [true, false] {
        let mut site = two_members(None, true);
        let mut cordon = with_key(CORDONED)[0].clone();
        cordon["timeAdded"] = json!(site.ago(0));
        let taints = [with_key("maintenance")[0].clone(), cordon];
        site.set(third());
        for _ in 0..4 {
            taint(&mut site, "c1", &json!(taints[..1 + usize::from(is_cordoned)]), Some(0));
            site.pass(MINUTE);
        }
        assert_eq!(site.node_of("db-2"), "a2");
    }
}

#[test]
fn a_tainted_pool_that_grows_or_shrinks_prolongs_no_wait() {
    let changes: [fn(&mut Site); 2] =
        [|site| site.remove_node("c1"), |site| site.show_group([0, 4, 5])];
    for change in changes {
        let mut site = two_members(None, true);
        taint(&mut site, "c1", &with_key("gpu"), Some(0));
        site.set(third());
        site.pass(MINUTE);
        change(&mut site);
        site.pass(2 * MINUTE + 10 * SECOND);
        assert_eq!(site.node_of("db-2"), "a2");
    }
}

#[test]
fn only_an_order_for_the_member_itself_prolongs_the_wait_for_a_new_taint() {
    for (is_ordered, minutes) in [(false, 3), (true, 15)] {
        let mut site = two_members(None, true).with_placeholders();
        taint(&mut site, "c1", &with_key("gpu"), Some(0));
        // The autoscaler has lately answered for another pod.
        site.promises_nodes = true;
        site.set(third().uid("earlier"));
        site.pass(MINUTE);
        site.delete("db-2");
        site.pass(MINUTE);
        site.promises_nodes = is_ordered;
        taint(&mut site, "c1", &with_key("gpu"), Some(0));
        assert_eq!(minutes_waited(&mut site), minutes);
    }
}

#[test]
fn a_claim_that_was_restored_before_its_pod_is_no_reason_to_hurry() {
    // Static volumes are older than their binding.
    for (age_of_volume, phase, age_of_phase, node) in [
        (0, "Bound", None, ""),
        (1, "Bound", None, "a2"),
        (60, "Bound", Some(0), ""),
        (60, "Bound", Some(1), "a2"),
        (60, "Available", Some(60), ""),
    ] {
        let mut site = Site::new(None);
        for name in ["b1", "c1"] {
            taint(&mut site, name, &with_key("maintenance"), Some(0));
        }
        site.add_volume(0, &["a"]);
        let mut disk = volume("data-0").class("disks").reached_from(ZONE, &["a"]).build();
        disk.metadata.creation_timestamp = site.ago(age_of_volume);
        disk.status.phase = phase.into();
        disk.status.last_phase_transition_time = age_of_phase.and_then(|age| site.ago(age));
        let mut data = claim("data-0").class("disks").bound_to("data-0").build();
        data.metadata.creation_timestamp = site.ago(20);
        site.see(Event::upsert(disk));
        site.see(Event::upsert(data));
        site.see(Event::upsert(claim("data-1").class("disks").build()));

        let created = site.ago(0);
        let first = member(0).claim("data-0").on("a1");
        site.set(first.with(|pod| pod.metadata.creation_timestamp = created));
        site.set(member(1).claim("data-1"));
        site.pass(MINUTE);
        assert_eq!(site.node_of("db-1"), node);
    }
}

#[test]
fn under_a_required_level_a_member_outwaits_any_taint() {
    let mut site = two_members(None, true);
    site.add_policy(json!({"levels": [{"key": ZONE, "mode": "Required"}]}));
    taint(&mut site, "c1", &with_key("maintenance"), Some(0));
    site.set(third());
    site.pass(20 * MINUTE);
    assert_eq!(site.node_of("db-2"), "");
}

#[test]
fn a_taint_does_not_end_a_wait_by_its_age_or_because_a_sibling_runs_there() {
    let mut site = two_members(None, true);
    site.scale(5);
    for (ordinal, node) in [(3, "a2"), (4, "b1"), (1, "c1")] {
        site.set(ready(member(ordinal).on(node), true));
    }
    site.add_node(host("b1", "2"));
    taint(&mut site, "c1", &with_key("maintenance"), Some(14));
    let created = site.ago(0);
    site.set(third().with(|pod| pod.metadata.creation_timestamp = created));
    site.pass(2 * MINUTE);
    site.change_leader();
    site.pass(SECOND);
    assert_eq!(site.node_of("db-2"), "");
}

#[test]
fn the_member_that_is_moved_does_not_wait_for_the_nodes_that_its_move_has_closed() {
    let mut site = two_members(None, true);
    taint(&mut site, "c1", &with_key(CLOSED_KEY), Some(0));
    let old = volume("old").class("disks").of("data-2", "earlier").reached_from(ZONE, &["a"]);
    let old = old.with(|it| it.spec.persistent_volume_reclaim_policy = Some("Retain".into()));
    site.see(Event::upsert(old.build()));
    assert_eq!(minutes_waited(&mut site), 0);
}

#[test]
fn why_does_not_advise_to_tolerate_the_taint_of_a_move() {
    let mut site = two_members(None, true);
    for node in ["a1", "a2", "b1"] {
        taint(&mut site, node, &with_key(CLOSED_KEY), None);
    }
    site.set(third());
    site.pass(SECOND);
    let advice = advice_for_third(&site.dump());
    assert!(advice.contains("wait until the move") && !advice.contains("olerate"), "{advice}");
}

#[test]
fn storage_that_is_being_deleted_is_on_its_way() {
    let check = |size: &str, policy: &str, minutes: u32| {
        let mut site = two_members(None, true);
        site.add_node(host("c1", "8"));
        let driver =
            json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
        site.see_json(Some(Kind::CsiDriver), driver);
        for (zone, free) in [("a", "9Gi"), ("b", "9Gi"), ("c", "4Gi")] {
            site.see(Event::upsert(capacity(zone, "disks", (ZONE, zone), Some(free))));
        }
        site.see(Event::upsert(claim("data-2").class("disks").size("6Gi").build()));
        let old = volume("old").class("disks").size(size).of("gone", "gone");
        let old = old.with(|it| it.spec.persistent_volume_reclaim_policy = Some(policy.into()));
        site.see(Event::upsert(old.reached_from(ZONE, &["c"]).build()));
        assert_eq!(minutes_waited(&mut site), minutes, "{size} {policy}");
    };
    check("2Gi", "Delete", 15);
    check("1Gi", "Delete", 3);
    check("2Gi", "Retain", 3);
}

#[test]
fn a_member_with_an_ephemeral_volume_returns_to_its_zone_when_the_old_one_is_deleted() {
    let mut site = two_members(None, true);
    site.add_node(host("c1", "8"));
    let driver = json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
    site.see_json(Some(Kind::CsiDriver), driver);
    let publish = |site: &mut Site, zone, free| {
        site.see(Event::upsert(capacity(zone, "disks", (ZONE, zone), Some(free))));
        site.pass(15 * SECOND);
    };
    publish(&mut site, "a", "9Gi");
    publish(&mut site, "c", "4Gi");
    let old = volume("old").class("disks").size("6Gi").of("db-2-scratch", "earlier");
    let old = old.with(|it| it.spec.persistent_volume_reclaim_policy = Some("Retain".into()));
    site.see(Event::upsert(old.reached_from(HOST, &["c1"]).build()));
    let mut scratch = json!(claim("db-2-scratch").class("disks").size("6Gi").build());
    scratch["metadata"]["ownerReferences"] = json!([{"uid": "new", "controller": true}]);
    site.see_json(Some(Kind::PersistentVolumeClaim), scratch);
    let volumes = json!([{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {}}}]);
    let volumes = serde_json::from_value(volumes).unwrap();
    site.set(member(2).uid("new").with(|pod| pod.spec.volumes = volumes));
    site.pass(SECOND);

    // The driver deletes the volume before it publishes its capacity.
    let gone =
        ObjectChange::deletion(Some(Kind::PersistentVolume), PodKey::new("", "old"), "".into());
    site.see(Event::Object(gone));
    publish(&mut site, "a", "8Gi");
    publish(&mut site, "c", "10Gi");
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn anti_affinity_to_a_pod_that_is_leaving_passes() {
    for (is_leaving, node) in [(true, ""), (false, "a2")] {
        let mut site = two_members(None, true);
        site.add_node(host("c1", "8"));
        let cache = pod("cache").labels(&[("app", "cache")]).on("c1");
        site.set(if is_leaving { cache.terminating() } else { cache });
        site.set(third().anti_affinity(HOST, &[("app", "cache")]));
        site.pass(5 * MINUTE);
        assert_eq!(site.node_of("db-2"), node);
    }
}

#[test]
fn a_member_waits_for_a_driver_that_restarts() {
    for (is_ready, minutes) in [(false, 3), (true, 0)] {
        let mut site = two_members(None, true);
        site.add_node(host("c1", "8"));
        for node in ["a1", "a2", "b1"] {
            site.see(Event::upsert(csi_node(node, &[("example.com", None)])));
        }
        site.set(ready(pod("agent").owner("DaemonSet", "agent").on("c1"), is_ready));
        assert_eq!(minutes_waited(&mut site), minutes);
    }
}

#[test]
fn a_waiting_member_is_not_tried_again_for_the_volumes_of_other_pods() {
    let mut site = two_members(None, true);
    taint(&mut site, "c1", &with_key("maintenance"), Some(0));
    site.set(third());
    site.pass(SECOND);
    let mut attempts_after = |volume: crate::api::PersistentVolume| {
        let before = site.scheduler.attempts;
        site.see(Event::upsert(volume));
        site.pass(SECOND);
        site.scheduler.attempts - before
    };
    assert_eq!(attempts_after(volume("taken").of("other", "other").build()), 0);
    assert_eq!(attempts_after(volume("free").build()), 1);
}
