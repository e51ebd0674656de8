//! A hold does not keep out all of kube-scheduler's pods: some outrank it, and some fit beside it.

use super::rivals::{app, rival, unschedulable, waiting_for_volume};
use super::{SECOND, holds, with_disk};
use crate::model::CORDONED;
use crate::scheduler::Op;
use crate::sim::tests::site::{MINUTE, Site, host, member};

/// The only node has 8 CPUs, of which 2 are held for `db-0`. Its next pod does not exist yet.
fn restarting() -> Site {
    let mut site = Site::with_one_node("8");
    site.add_volume(0, &["a"]);
    site.set(with_disk(0).uid("old").on("a1"));
    site.pass(SECOND);
    site.delete("db-0");
    site.pass(2 * SECOND);
    assert_eq!(holds(&site), ["db-0 a1 Restart"]);
    site
}

/// Both schedulers act on the same event. If both bound a pod, the kubelet would reject one.
#[test]
fn when_its_held_node_opens_a_member_waits_only_for_a_rival_that_outranks_it() {
    for (priority, at_once) in [(0, "a1"), (100, "")] {
        let mut site = restarting();
        site.close("a1", CORDONED, 0);
        site.set(with_disk(0));
        site.set(unschedulable(rival("other", "7").priority(priority)));
        site.pass(MINUTE);
        site.add_node(host("a1", "8"));
        site.pass(SECOND / 100);
        assert_eq!(site.shown_on("default", "db-0"), at_once, "{priority}");
        site.pass(2 * SECOND);
        assert_eq!(site.shown_on("default", "db-0"), "a1", "{priority}");
    }
}

#[test]
fn a_pod_and_a_rival_that_each_fit_beside_a_hold_do_not_take_its_room_together() {
    let mut site = restarting();
    site.set(rival("theirs", "4"));
    site.set(rival("ours", "4").scheduler_name("quorate"));
    site.pass(SECOND / 2);
    site.set(rival("theirs", "4").on("a1"));
    site.set(with_disk(0));
    site.pass(5 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), site.shown_on("default", "ours")), ("a1", ""));
}

#[test]
fn a_rival_that_comes_after_the_hold_is_awaited_only_if_it_outranks_the_hold() {
    for (priority, expected) in [(0, "a1"), (100, "")] {
        let mut site = Site::with_one_node("4");
        site.set(unschedulable(rival("batch", "3")));
        site.set(member(0));
        site.pass(SECOND / 2);
        site.set(rival("late", "3").priority(priority));
        site.pass(SECOND);
        assert_eq!(site.shown_on("default", "db-0"), expected, "{priority}");
    }
}

#[test]
fn a_nomination_ends_when_a_higher_priority_has_taken_its_room() {
    for (cpus, expected) in [("1", &["db-0 a1 Preemption"][..]), ("3", &[])] {
        let mut site = Site::with_one_node("4");
        site.loses = |op| matches!(op, Op::MarkVictim { .. });
        site.set(rival("victim", "3").on("a1"));
        site.set(member(0).priority(10));
        site.pass(SECOND);
        site.set(rival("important", cpus).priority(100).on("a1"));
        site.pass(SECOND);
        assert_eq!(holds(&site), expected, "{cpus}");
    }
}

#[test]
fn kube_scheduler_sees_a_pod_that_is_being_bound_beside_a_new_volume() {
    let mut site = waiting_for_volume(|_| false);
    site.loses = |op| matches!(op, Op::Bind { .. });
    site.set(rival("ours", "1").scheduler_name("quorate"));
    site.pass(SECOND);
    site.set(app("theirs", "1"));
    site.pass(SECOND);
    assert_eq!(site.shown_on("web", "theirs"), "");
}

#[test]
fn a_volume_waits_briefly_for_a_binding_to_its_node_that_kube_scheduler_cannot_see() {
    for (does_land, time) in [(true, SECOND / 10), (false, 9 * SECOND)] {
        let mut site = Site::with_one_node("3");
        site.loses = |op| matches!(op, Op::Bind { .. });
        site.set(rival("ours", "1").scheduler_name("quorate").priority(1));
        site.set(with_disk(0));
        site.pass(SECOND);
        assert_eq!(site.ordered_volumes(), [""; 0]);
        if does_land {
            let binding = site.lost.remove(0);
            site.carry_out(&binding);
        }
        site.pass(time);
        assert_eq!(site.ordered_volumes(), ["data-0 a1"], "{does_land}");
    }
}
