//! A member with a new volume keeps its room between two attempts to bind it.

use super::rivals::{app, rival, waiting_for_volume};
use super::{SECOND, holds, is_creation, with_disk};
use crate::model::{CORDONED, PodKey};
use crate::scheduler::{Event, Op};
use crate::sim::tests::site::{MINUTE, Site, host, web};
use crate::testing::pod;
use crate::testing::storage::claim;

#[test]
fn a_member_keeps_its_room_while_its_binding_is_refused() {
    for zones in [&["a"][..], &[]] {
        let mut site = waiting_for_volume(|op| matches!(op, Op::Bind { .. }));
        site.set(app("batch", "2"));
        site.add_volume(0, zones);
        site.pass(MINUTE);

        site.refuses = |_| false;
        site.pass(MINUTE);
        assert_eq!(site.shown_on("default", "db-0"), "a1", "{zones:?}");
    }
}

#[test]
fn a_member_keeps_its_hold_while_a_binding_in_doubt_takes_its_room() {
    let mut site = waiting_for_volume(|_| false);
    site.loses = |op| matches!(op, Op::Bind { .. } | Op::Fence { .. });
    site.set(pod("small").scheduler_name("quorate").requests(&[("cpu", "1")]));
    site.pass(SECOND);
    site.set(rival("beside", "1").on("a1"));
    site.add_volume(0, &["a"]);
    site.pass(5 * SECOND);
    assert_eq!(&*site.node_of("db-0"), "");
    assert_eq!(holds(&site), ["db-0 a1 Volume", "small a1 Binding"]);
}

#[test]
fn a_member_with_one_of_two_volumes_keeps_its_room_while_the_driver_refuses_the_other() {
    let mut site = Site::with_one_node("3");
    site.set(with_disk(0).claim("data-1"));
    site.pass_selecting(1);
    site.set(app("batch", "2"));
    site.add_volume(0, &["a"]);
    site.see(Event::upsert(claim("data-1").class("disks").version("3").build()));
    site.pass_selecting(5);
    assert_eq!((site.shown_on("web", "batch"), &*site.node_of("db-0")), ("", "a1"));
}

#[test]
fn no_pod_of_quorate_takes_the_room_when_the_driver_refuses_the_second_volume() {
    let mut site = Site::with_one_node("3");
    site.set(with_disk(0).claim("data-1"));
    site.pass_selecting(1);
    site.set(pod("other").scheduler_name("quorate").requests(&[("cpu", "2")]));
    site.add_volume(0, &["a"]);
    site.pass(15 * SECOND);
    site.see(Event::upsert(claim("data-1").class("disks").version("3").build()));
    site.pass_selecting(5);
    assert_eq!((&*site.node_of("other"), &*site.node_of("db-0")), ("", "a1"));
}

#[test]
fn a_node_that_gets_a_taint_while_the_volume_is_created_stays_held_for_a_while() {
    for (minutes, expected) in [(14, "a1"), (16, "")] {
        let mut site = Site::with_one_node("3");
        let created = site.ago(0);
        site.set(with_disk(0).with(|pod| pod.metadata.creation_timestamp = created));
        site.pass_selecting(1);
        site.set(app("batch", "2"));
        site.add_node(host("a1", "3").taint("maintenance", "", "NoSchedule"));
        site.add_volume(0, &["a"]);
        let mut data = claim("data-0").class("disks").bound_to("data-0").build();
        data.metadata.creation_timestamp = created;
        site.see(Event::upsert(data));
        site.pass(minutes * MINUTE);
        assert_eq!(holds(&site).is_empty(), expected.is_empty());

        site.add_node(host("a1", "3"));
        site.pass(5 * SECOND);
        assert_eq!(site.shown_on("default", "db-0"), expected);
    }
}

#[test]
fn a_new_leader_holds_a_closed_node_for_a_member_that_had_preempted_there() {
    let mut site = Site::with_one_node("3");
    site.set(web("victim", "a1"));
    site.set(with_disk(0).priority(10));
    site.pass(SECOND);
    site.api.delete(&PodKey::new("web", "victim")).into_iter().for_each(|event| site.see(event));
    site.pass_selecting(5);
    assert_eq!(site.ordered_volumes(), ["data-0 a1"]);

    site.close("a1", CORDONED, 0);
    site.calls.clear();
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!(site.barriers(), [10]);
    assert!(!site.calls.iter().any(is_creation), "the room was open between two holds");
}

#[test]
fn a_member_keeps_its_hold_until_a_higher_priority_really_has_its_room() {
    let mut site = waiting_for_volume(|op| matches!(op, Op::Bind { .. }));
    site.set(app("batch", "2"));
    site.add_volume(0, &["a"]);
    site.pass(SECOND * 3 / 2);
    site.loses = is_creation;
    site.set(pod("urgent").scheduler_name("quorate").priority(10).requests(&[("cpu", "2")]));
    site.pass(8 * SECOND);
    assert_eq!((&*site.node_of("urgent"), site.shown_on("web", "batch")), ("a1", ""));
}

#[test]
fn a_member_keeps_the_room_at_its_new_volume_while_another_pod_preempts_there() {
    let mut site = Site::with_one_node("5");
    site.set(web("victim", "a1").requests(&[("cpu", "2")]).priority(-1));
    site.set(with_disk(0).with(|pod| pod.spec.preemption_policy = Some("Never".into())));
    site.pass_selecting(2);
    site.loses = |op| matches!(op, Op::MarkVictim { .. });
    site.set(rival("urgent", "3").scheduler_name("quorate").priority(10));
    site.pass(SECOND);
    site.change_leader();
    site.pass(SECOND);
    site.add_volume(0, &["a"]);
    site.pass(MINUTE);
    assert_eq!(&*site.node_of("db-0"), "");
    assert_eq!(holds(&site), ["db-0 a1 Volume", "urgent a1 Preemption"]);
}

#[test]
fn the_hold_for_a_volume_waits_a_while_for_a_deleted_node() {
    for (minutes, expected) in [(1, &["db-0 a1 Volume"][..]), (16, &[])] {
        let mut site = waiting_for_volume(|_| false);
        site.remove_node("a1");
        site.add_volume(0, &["a"]);
        site.pass(minutes * MINUTE);
        assert_eq!(holds(&site), expected, "{minutes} min");
    }
}
