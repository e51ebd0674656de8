//! What a new member does if no safe node has room.

use serde_json::json;

use super::holds::{SECOND, events};
use super::site::{MINUTE, Site, host, member, ready, web};
use crate::api::Kind;
use crate::model::{CORDONED, PodKey};
use crate::placement::ZONE;
use crate::scheduler::{Event, Op, Outcome, RepairSettings, Reply};
use crate::testing::storage::{capacity, claim, class};
use crate::testing::{PodBuilder, pod};

const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// Members run on `a1` and `b1`, with zonal disks or with disks that all zones reach.
pub(crate) fn two_members(repair: Option<RepairSettings>, is_zonal: bool) -> Site {
    let mut site = Site::new(repair);
    for (ordinal, node) in [(0, "a1"), (1, "b1")] {
        site.add_volume(ordinal, &[&node[..1]][..usize::from(is_zonal)]);
        site.set(running(ordinal, node, true));
    }
    site.see(Event::upsert(claim("data-2").class("disks").build()));
    site
}

fn running(ordinal: u32, node: &str, is_ready: bool) -> PodBuilder {
    ready(member(ordinal).claim(&format!("data-{ordinal}")).on(node), is_ready)
}

pub(crate) fn third() -> PodBuilder {
    member(2).claim("data-2")
}

/// Adds the node `c1`, which two pods fill.
pub(crate) fn fill_zone_c(site: &mut Site, change: impl Fn(PodBuilder) -> PodBuilder) {
    site.add_node(host("c1", "2"));
    for name in ["web-1", "web-2"] {
        site.set(change(web(name, "c1")));
    }
}

fn immovable(pod: PodBuilder) -> PodBuilder {
    pod.node_selector(&[(ZONE, "c")])
}

/// Creates the third member. Returns the whole minutes until it has a node, at most an hour.
pub(crate) fn minutes_waited(site: &mut Site) -> u32 {
    site.set(third());
    // Victims take a few seconds to end.
    site.pass(MINUTE / 6);
    let has_node = |_: &u32| {
        !site.node_of("db-2").is_empty() || {
            site.pass(MINUTE);
            false
        }
    };
    (0..=60).find(has_node).unwrap()
}

pub(crate) fn expect_zone_c(site: &mut Site) {
    let zones = json!([{"matchLabelExpressions": [{"key": ZONE, "values": ["a", "b", "c"]}]}]);
    let class = class("disks", "example.com")
        .with(|class| class.allowed_topologies = serde_json::from_value(zones).unwrap());
    site.see(Event::upsert(class.build()));
}

#[test]
fn a_member_preempts_in_the_safe_zone_although_it_fits_elsewhere() {
    for is_zonal in [true, false] {
        let mut site = two_members(None, is_zonal);
        fill_zone_c(&mut site, |pod| pod.priority(-1));
        site.set(web("web-3", "a2").priority(-9));

        assert_eq!(minutes_waited(&mut site), 0);
        assert_eq!((&*site.node_of("db-2"), site.evicted()), ("c1", vec!["web-1", "web-2"]));
    }
}

#[test]
fn a_member_that_may_not_preempt_waits_instead() {
    let mut site = two_members(None, true);
    fill_zone_c(&mut site, |pod| pod.priority(-1));
    site.set(third().with(|pod| pod.spec.preemption_policy = Some("Never".into())));
    site.pass(2 * MINUTE);
    assert_eq!((&*site.node_of("db-2"), site.evicted()), ("", vec![]));
}

#[test]
fn the_zone_of_a_sibling_counts_although_the_member_could_not_go_there() {
    let mut site = two_members(None, true);
    site.close("b1", "example.com/dedicated", 60);
    fill_zone_c(&mut site, immovable);
    assert_eq!(minutes_waited(&mut site), 3);
}

#[test]
fn a_member_waits_only_for_an_empty_zone_that_is_expected() {
    let check = |objects: &[serde_json::Value], minutes: u32| {
        let mut site = two_members(None, true);
        objects.iter().for_each(|object| site.see_json(None, object.clone()));
        assert_eq!(minutes_waited(&mut site), minutes, "{objects:?}");
    };
    let machines = |cluster: &str, zone: &str| {
        json!({
            "apiVersion": "cluster.x-k8s.io/v1beta2", "kind": "MachineDeployment",
            "metadata": {"name": format!("{cluster}-{zone}")},
            "spec": {"clusterName": cluster, "template": {"spec": {"failureDomain": zone}}},
        })
    };
    let pool = |operator: &str| {
        let requirements = json!([{"key": ZONE, "operator": operator, "values": ["a", "c"]}]);
        json!({
            "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "default"},
            "spec": {"template": {"spec": {"requirements": requirements}}},
        })
    };

    check(&[], 0);
    check(&[machines("this", "a"), machines("this", "c")], 15);
    check(&[machines("this", "a"), machines("other", "c")], 0);
    check(&[pool("In")], 15);
    check(&[pool("NotIn")], 0);
}

#[test]
fn a_member_takes_the_first_node_of_the_zone_that_its_class_names() {
    let mut site = two_members(None, true);
    expect_zone_c(&mut site);
    site.set(third());
    site.pass(2 * MINUTE);

    site.add_node(host("c1", "8"));
    site.pass(MINUTE / 4);
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn a_wait_ends_when_another_member_is_in_danger() {
    let check = |after_minutes: u32, trouble: fn(&mut Site)| {
        let mut site = two_members(Some(RepairSettings::default()), true);
        fill_zone_c(&mut site, immovable);
        site.add_policy(json!({"patience": "2h"}));
        site.set(third());
        site.pass(after_minutes * MINUTE);
        assert_eq!(site.node_of("db-2"), "");

        trouble(&mut site);
        site.pass(MINUTE / 4);
        assert_eq!(site.node_of("db-2"), "a2");
    };
    check(1, |site| site.set(running(1, "b1", false)));
    check(60, |site| site.set(running(1, "b1", false)));
    check(60, |site| {
        site.delete("db-1");
        site.close("b1", UNREACHABLE, 0);
    });
}

#[test]
fn the_restart_of_a_sibling_ends_no_wait_of_an_empty_member() {
    let check = |case: &str, node: &str, next: fn(&mut Site)| {
        let mut site = two_members(None, true);
        fill_zone_c(&mut site, immovable);
        site.add_policy(json!({"patience": "2h"}));
        site.set(third());
        site.pass(MINUTE);
        site.delete("db-1");
        site.pass(SECOND / 2);
        // The successor finds no room at first.
        site.add_node(host("b1", "1"));
        let gone = site.api.delete(&PodKey::new("default", "db-1")).unwrap();
        site.see(gone);
        let created = site.ago(0);
        let successor = member(1).uid("next").claim("data-1");
        site.set(successor.with(|pod| pod.metadata.creation_timestamp = created));
        site.pass(MINUTE);
        assert_eq!(site.node_of("db-2"), "", "{case}");

        next(&mut site);
        site.pass(MINUTE / 4);
        assert_eq!(site.node_of("db-2"), node, "{case}");
    };
    check("returns", "", |site| site.set(running(1, "b1", true).uid("next")));
    check("new leader", "", Site::change_leader);
    check("node lost", "a2", |site| site.close("b1", UNREACHABLE, 0));
    check("node deleted", "a2", |site| site.remove_node("b1"));
    check("never returns", "a2", |site| site.pass(14 * MINUTE));
}

#[test]
fn a_probe_that_fails_while_a_sibling_restarts_ends_no_wait() {
    let mut site = two_members(None, true);
    fill_zone_c(&mut site, immovable);
    site.add_policy(json!({"patience": "2h"}));
    site.set(third());
    site.delete("db-1");
    site.set(running(0, "a1", false));
    site.pass(SECOND / 2);
    let created = site.ago(0);
    for is_ready in [false, true] {
        let next = running(1, "b1", is_ready).uid("next");
        site.set(next.with(|pod| pod.metadata.creation_timestamp = created));
        site.pass(MINUTE);
        assert_eq!(site.node_of("db-2"), "", "{is_ready}");
    }
    // By now, the restart no longer explains it.
    site.pass(MINUTE + 10 * SECOND);
    assert_eq!(site.node_of("db-2"), "a2");
}

#[test]
fn a_member_with_data_is_needed_while_a_sibling_restarts() {
    let mut site = two_members(None, false);
    site.add_volume(2, &[]);
    site.close("c1", CORDONED, 0);
    site.set(third());
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-2"), "");
    site.delete("db-1");
    site.pass(MINUTE / 4);
    assert_ne!(site.node_of("db-2"), "");
}

#[test]
fn a_sibling_without_a_pod_returns_unless_its_stateful_set_waits_for_the_empty_member() {
    for (policy, absent, waits) in
        [("Parallel", 2, true), ("OrderedReady", 0, true), ("OrderedReady", 2, false)]
    {
        let mut site = Site::new(None);
        let set = json!({
            "metadata": {"name": "db", "namespace": "default", "uid": "db"},
            "spec": {
                "replicas": 3, "template": member(0).build(), "podManagementPolicy": policy,
                "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
            },
        });
        site.see_json(Some(Kind::StatefulSet), set);
        fill_zone_c(&mut site, immovable);
        site.add_volume(2 - absent, &["a"]);
        site.set(running(2 - absent, "a1", true));
        site.add_volume(absent, &["b"]);
        let data = claim(&format!("data-db-{absent}")).bound_to(&format!("data-{absent}"));
        site.see(Event::upsert(data.build()));
        site.see(Event::upsert(claim("data-1").class("disks").build()));
        site.set(member(1).claim("data-1"));
        site.pass(MINUTE);
        assert_eq!(site.node_of("db-1").is_empty(), waits, "{policy} {absent}");
    }
}

#[test]
fn a_required_level_lets_a_member_return_to_its_volume_but_get_no_new_one() {
    for (has_volume, node) in [(true, "a2"), (false, "")] {
        let mut site = two_members(None, true);
        fill_zone_c(&mut site, immovable);
        site.add_policy(json!({"levels": [
            {"key": ZONE, "mode": "Required"}, {"key": "kubernetes.io/hostname"},
        ]}));
        if has_volume {
            site.add_volume(2, &["a"]);
        }

        site.set(third());
        site.pass(10 * MINUTE);
        assert_eq!(site.node_of("db-2"), node);
    }
}

#[test]
fn the_first_three_of_five_members_get_a_zone_each_if_they_can_preempt() {
    let check = |repair: bool, change: fn(PodBuilder) -> PodBuilder, zone: &str| {
        let mut site = two_members(repair.then(RepairSettings::default), true);
        site.scale(5);
        fill_zone_c(&mut site, change);
        site.set(third());
        site.pass(MINUTE / 4);
        assert_eq!(&site.node_of("db-2")[..1], zone);
    };
    check(false, |pod| pod.priority(-1), "c");
    check(true, immovable, "a");
    check(false, |pod| pod, "a");
}

#[test]
fn nobody_is_preempted_on_a_node_that_the_member_would_not_take() {
    for has_room_elsewhere in [true, false] {
        let mut site = two_members(None, true);
        expect_zone_c(&mut site);
        site.set(web("large", "a2").requests(&[("cpu", "8")]).priority(-1));
        if !has_room_elsewhere {
            ["a1", "b1"].into_iter().for_each(|name| site.add_node(host(name, "2")));
        }

        site.set(third());
        site.pass(2 * MINUTE);
        assert_eq!(site.evicted(), [""; 0]);

        site.pass(2 * MINUTE);
        assert_ne!(site.node_of("db-2"), "");
    }
}

#[test]
fn repair_displaces_pods_with_an_empty_dir_if_their_namespace_calls_it_scratch_space() {
    for (source, label, evicted) in
        [("emptyDir", "scratch", 2), ("emptyDir", "data", 0), ("hostPath", "scratch", 0)]
    {
        let mut site = two_members(Some(RepairSettings::default()), true);
        let metadata = json!({"name": "web", "labels": {"quorate.dev/empty-dir": label}});
        site.see_json(Some(Kind::Namespace), json!({"metadata": metadata}));
        let volumes = || serde_json::from_value(json!([{"name": "tmp", source: {}}])).unwrap();
        fill_zone_c(&mut site, |pod| pod.with(|pod| pod.spec.volumes = volumes()));

        site.set(third());
        site.pass(MINUTE);
        assert_eq!(site.evicted().len(), evicted, "{source} {label}");
    }
}

#[test]
fn a_member_leaves_room_to_an_application_only_if_it_stays_safe() {
    for (spare_cpus, expected) in [("0", "c1"), ("2", "c2")] {
        let mut site = two_members(None, false);
        site.add_node(host("c1", "8"));
        site.add_node(host("c2", spare_cpus));
        let large = web("large", "").requests(&[("cpu", "7")]).node_selector(&[(ZONE, "c")]);
        site.set(large.scheduler_name("another"));
        assert_eq!((minutes_waited(&mut site), &*site.node_of("db-2")), (0, expected));
    }
}

#[test]
fn no_setting_of_repair_or_placeholders_changes_a_wait() {
    for (has_repair, has_placeholders, policy) in [
        (false, false, "Enabled"),
        (false, true, "Enabled"),
        (true, false, "Enabled"),
        (true, true, "Disabled"),
    ] {
        for is_zonal in [true, false] {
            let site = two_members(has_repair.then(RepairSettings::default), is_zonal);
            let mut site = if has_placeholders { site.with_placeholders() } else { site };
            site.add_policy(json!({"repair": policy}));
            fill_zone_c(&mut site, immovable);
            assert_eq!((minutes_waited(&mut site), &*site.node_of("db-2")), (3, "a2"));
        }
    }
}

#[test]
fn a_member_that_is_starting_counts_as_working_for_three_minutes() {
    let mut site = two_members(None, true);
    let started = site.ago(1);
    site.set(running(1, "b1", false).with(|pod| pod.status.start_time = started));
    site.add_policy(json!({"patience": "1h"}));
    fill_zone_c(&mut site, immovable);
    assert_eq!(minutes_waited(&mut site), 2);
}

#[test]
fn events_say_what_a_member_waits_for_and_that_it_ends_up_unsafe() {
    let mut site = two_members(None, true);
    fill_zone_c(&mut site, immovable);
    minutes_waited(&mut site);

    let events = site.calls.iter().filter_map(|op| match op {
        Op::Record { note } => Some(format!("{} {}: {}\n", note.type_, note.reason, note.text)),
        _ => None,
    });
    let events: String = events.collect();
    for wanted in [
        "waiting until 2027-01-15T08:03:00Z for room on node c1",
        "To end the wait, set spec.patience to 0s",
        "Warning PlacedUnsafely",
        "quorate plan --namespace default",
    ] {
        assert!(events.contains(wanted), "{wanted}: {events}");
    }
}

#[test]
fn storage_that_only_quorates_own_count_blocks_is_on_its_way() {
    let mut site = two_members(None, true);
    site.add_node(host("c1", "8"));
    let driver = json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
    site.see_json(Some(Kind::CsiDriver), driver);
    for (zone, free) in [("a", "9Gi"), ("b", "9Gi"), ("c", "1500Mi")] {
        site.see(Event::upsert(capacity(zone, "disks", (ZONE, zone), Some(free))));
    }
    let order = |site: &mut Site, name: &str| {
        site.see(Event::upsert(claim(name).class("disks").build()));
        // The priority puts these pods ahead of the member.
        let pod = pod(name).scheduler_name("quorate").priority(1);
        site.set(pod.claim(name).node_selector(&[(ZONE, "c")]));
        site.pass(SECOND);
    };
    let provision = |site: &mut Site, ordinal: u32| {
        let write = site.lost.remove(0);
        site.answer(Reply::new(write.id, Outcome::Applied(None)));
        site.add_volume(ordinal, &["c"]);
        site.pass(SECOND);
    };

    // The pool of zone c is thin, so its driver publishes no other figure after a new volume.
    order(&mut site, "data-7");
    order(&mut site, "data-8");
    site.set(third());
    site.pass(2 * MINUTE);
    provision(&mut site, 7);
    site.pass(2 * MINUTE);
    assert_eq!(site.ordered_volumes(), ["data-7 c1", "data-8 c1"]);

    // Quorate has seen that now, and does not count the next volume for as long.
    provision(&mut site, 8);
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn a_required_level_that_no_node_has_gets_one_event() {
    for (key, expected) in [(ZONE, 0), ("topology.kubernetes.io/zones", 1)] {
        let mut site = two_members(None, true);
        site.add_policy(json!({"levels": [{"key": key, "mode": "Required"}]}));
        site.set(third());
        site.pass(10 * MINUTE);

        let told = events(&site, "UnknownLevel");
        assert_eq!(told.len(), expected, "{told:?}");
        assert!(told.iter().all(|text| text.contains(key)), "{told:?}");
    }
}

#[test]
fn a_member_waits_for_a_cordoned_host_rather_than_share_one() {
    let check = |case: &str, minutes: u32, change: fn(&mut Site)| {
        let mut site = Site::new(None);
        site.remove_node("b1");
        // The database could lose two members.
        site.add_policy(json!({"rule": "copies", "replicationFactor": 3, "needed": 1}));
        (0..3).for_each(|ordinal| site.add_volume(ordinal, &[]));
        site.set(running(0, "a1", true));
        site.set(running(1, "a2", true));
        site.close("a3", CORDONED, 0);
        change(&mut site);
        assert_eq!(minutes_waited(&mut site), minutes, "{case}");
    };
    check("cordoned", 15, |_| {});
    check("another host is free", 0, |site| site.add_node(host("a4", "8")));
    check("cordoned long ago", 0, |site| site.close("a3", CORDONED, 20));
    check("only lost", 0, |site| site.close("a3", UNREACHABLE, 0));
    check("it has a sibling", 0, |site| {
        site.set(running(1, "a3", true));
        site.remove_node("a2");
    });
    check("an autoscaler removes it", 0, |site| {
        let leaving = host("a3", "8").taint("ToBeDeletedByClusterAutoscaler", "", "NoSchedule");
        site.add_node(leaving.unschedulable());
    });
    check("needed", 0, |site| {
        site.set(running(0, "a1", false));
        site.set(running(1, "a2", false));
    });
}

/// The node of the first member, while its siblings run on `others` and the nodes `down` are lost.
fn node_beside(site: &mut Site, others: &[&str], down: &[&str]) -> String {
    site.scale(others.len() as u32 + 1);
    others.iter().for_each(|name| site.add_node(host(name, "8")));
    down.iter().for_each(|name| site.close(name, UNREACHABLE, 0));
    for (ordinal, node) in (1..).zip(others) {
        site.add_volume(ordinal, &[]);
        site.set(running(ordinal, node, !down.contains(node)));
    }
    site.add_volume(0, &[]);
    site.set(member(0).claim("data-0"));
    site.pass(SECOND);
    site.node_of("db-0").to_string()
}

#[test]
fn while_a_zone_is_down_safety_today_comes_before_safety_after_a_scale_down() {
    let mut site = Site::new(None);
    // Only on `a2` would the first three members have a host each, but as the third in its zone.
    assert_eq!(node_beside(&mut site, &["b1", "a1", "a2", "c1"], &["c1"]), "b1");
}

#[test]
fn a_member_does_not_make_a_host_fatal_to_even_out_two_zones() {
    let check = |others: &[&str], down: &[&str]| {
        let mut site = Site::new(None);
        site.add_policy(json!({"rule": "copies", "replicationFactor": 3, "needed": 2}));
        assert_eq!(node_beside(&mut site, others, down), "a2", "{down:?}");
    };
    check(&["a1", "a3", "a4", "b1"], &["a3", "a4"]);
    check(&["a1", "a1", "a3", "b1"], &[]);
}
