//! Room that Quorate makes or a member leaves is kept from kube-scheduler's pending pods.

mod arrivals;
mod backlog;
mod bystanders;
mod leaving;
mod new_volumes;
mod own_pods;
mod passing;
mod retrying;
pub(crate) mod rivals;
mod slow_volumes;
mod starting;
mod turns;

use std::time::Duration;

use super::repair::{crowded, usual};
use super::site::{HOLDS, MINUTE, Site, host, member, ready, web};
use super::waiting::{fill_zone_c, third, two_members};
use crate::api::hold::HeldRoom;
use crate::api::{self, MovePhase};
use crate::model::PodKey;
use crate::placement::{HOST, ZONE};
use crate::scheduler::{Event, Op, Outcome, Reply};
use crate::testing::storage::{claim, volume};
use crate::testing::{PodBuilder, pod};

pub(crate) const SECOND: Duration = Duration::from_secs(1);
const NODES: [&str; 3] = ["a1", "b1", "c1"];

/// Three nodes of 4 CPUs. Applications fill what the `members` leave, and 50 more are pending.
fn full(members: impl FnOnce(&mut Site)) -> Site {
    let mut site = Site::new(None);
    site.add_node(host("a2", "0"));
    NODES.iter().for_each(|name| site.add_node(host(name, "4")));
    members(&mut site);
    (0..62).for_each(|number| site.set(web(&format!("web-{number}"), "")));
    site.pass(SECOND);
    site
}

fn urgent(ordinal: u32) -> PodBuilder {
    member(ordinal).requests(&[("cpu", "1")]).priority(100)
}

fn preempting(refuses: fn(&Op) -> bool) -> Site {
    let mut site = full(|_| {});
    site.refuses = refuses;
    (0..3).for_each(|ordinal| site.set(urgent(ordinal)));
    site
}

pub(crate) fn with_disk(ordinal: u32) -> PodBuilder {
    member(ordinal).claim(&format!("data-{ordinal}"))
}

/// Each member has a local disk on a full node.
pub(crate) fn local_disks() -> Site {
    full(|site| {
        for (ordinal, node) in (0..).zip(NODES) {
            let name = format!("data-{ordinal}");
            site.add_volume(ordinal, &[]);
            let disk = volume(&name).class("disks").of(&name, &name).reached_from(HOST, &[node]);
            site.see(Event::upsert(disk.build()));
            site.set(ready(with_disk(ordinal).on(node), true));
        }
    })
}

/// Each hold as `member node purpose`, with the node that is nominated for it.
pub(crate) fn holds(site: &Site) -> Vec<String> {
    let pods = site.api.pods().filter(|pod| pod.metadata.namespace == HOLDS);
    let mut holds: Vec<String> = pods
        .map(|pod| {
            let room = HeldRoom::of(pod).unwrap();
            format!("{} {} {:?}", room.member.name, pod.status.nominated_node_name, room.purpose)
        })
        .collect();
    holds.sort();
    holds
}

pub(crate) fn events<'a>(site: &'a Site, reason: &str) -> Vec<&'a str> {
    let texts = site.calls.iter().filter_map(|op| match op {
        Op::Record { note } if note.reason == reason => Some(&*note.text),
        _ => None,
    });
    texts.collect()
}

fn bound(site: &Site) -> usize {
    (0..3).filter(|ordinal| !site.node_of(&format!("db-{ordinal}")).is_empty()).count()
}

pub(crate) fn is_creation(op: &Op) -> bool {
    matches!(op, Op::CreateHold { .. })
}

#[test]
fn preemption_takes_no_more_victims_than_the_members_need() {
    let mut site = preempting(|_| false);
    site.pass(SECOND / 2);
    assert_eq!(holds(&site).len(), 3);

    site.pass(10 * SECOND);
    assert_eq!((bound(&site), site.evicted().len(), holds(&site)), (3, 9, vec![]));
}

#[test]
fn a_new_leader_adopts_the_holds_of_preemption() {
    let mut site = preempting(|_| false);
    site.pass(SECOND * 3 / 2);
    site.change_leader();
    site.pass(10 * SECOND);

    assert_eq!((bound(&site), site.evicted().len(), holds(&site)), (3, 9, vec![]));
    assert_eq!(site.calls.iter().filter(|op| is_creation(op)).count(), 3);
}

#[test]
fn nobody_is_evicted_before_the_hold_has_its_node() {
    let mut site = preempting(|_| false);
    site.loses = |op| matches!(op, Op::Nominate { pod, .. } if pod.namespace == HOLDS);
    site.pass(10 * SECOND);
    assert_eq!(site.evicted(), [""; 0]);

    site.loses = |_| false;
    site.pass(40 * SECOND);
    assert_eq!((bound(&site), site.evicted().len()), (3, 9));
}

#[test]
fn without_holds_preemption_stops_and_says_why() {
    let mut site = preempting(is_creation);
    site.pass(5 * MINUTE);
    assert_eq!((bound(&site), site.evicted().len()), (0, 15));

    let stops = events(&site, "PreemptionStopped");
    assert_eq!(stops.len(), 3);
    assert!(stops[0].ends_with("Quorate cannot hold it: exceeded quota."), "{stops:?}");
    assert!(events(&site, "HoldFailed")[0].ends_with("exceeded quota"));

    site.refuses = |_| false;
    site.pass(2 * MINUTE);
    assert_eq!((bound(&site), site.evicted().len()), (3, 24));
}

#[test]
fn without_holds_preemption_works_if_nobody_else_wants_the_room() {
    let mut site = two_members(None, false);
    site.refuses = is_creation;
    fill_zone_c(&mut site, |pod| pod.priority(-1));
    site.set(third());
    site.pass(10 * SECOND);
    assert_eq!((&*site.node_of("db-2"), site.evicted().len()), ("c1", 2));
}

#[test]
fn a_member_keeps_its_node_through_a_restart() {
    let check = |case: &str, between: fn(&mut Site), node: &str| {
        let mut site = local_disks();
        site.refuses = if case == "no holds" { is_creation } else { |_| false };
        site.delete("db-1");
        site.pass(20 * SECOND);
        between(&mut site);
        site.pass(SECOND);

        site.set(with_disk(1).uid("successor"));
        site.pass(MINUTE);
        assert_eq!((&*site.node_of("db-1"), holds(&site)), (node, vec![]), "{case}");
    };
    check("usual", |_| {}, "b1");
    check("no holds", |_| {}, "");
    check("new leader", Site::change_leader, "b1");
    check("a pod of Quorate", |site| site.set(web("other", "").scheduler_name("quorate")), "b1");
}

#[test]
fn a_preempted_member_gets_its_node_back_when_the_preemptor_has_left() {
    let mut site = local_disks();
    let job = pod("job").scheduler_name("quorate").priority(100).node_selector(&[(HOST, "b1")]);
    site.set(job.requests(&[("cpu", "4")]));
    site.pass(10 * SECOND);
    assert_eq!(site.node_of("job"), "b1");

    site.set(with_disk(1).uid("successor"));
    site.delete("job");
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-1"), "b1");
}

#[test]
fn the_room_of_a_preempted_member_is_not_held_beside_its_preemptor() {
    let mut site = local_disks();
    let job = pod("job").scheduler_name("quorate").priority(100).node_selector(&[(HOST, "b1")]);
    site.set(job.requests(&[("cpu", "4")]));
    site.pass(SECOND * 3 / 2);

    // The member has ended, and the other victims have not. A second hold would cost more victims.
    assert_eq!(["db-1", "job"].map(|name| site.node_of(name)), ["", ""]);
    let mut held = holds(&site);
    held.retain(|hold| hold.starts_with("db-1 b1"));
    assert_eq!(held, [""; 0]);
}

#[test]
fn two_members_do_not_keep_the_last_place_on_a_node_from_each_other() {
    let mut site = Site::new(None);
    site.add_node(host("c1", "4"));
    for ordinal in [0, 1] {
        site.add_volume(ordinal, &["c"]);
        site.set(ready(with_disk(ordinal).on("c1"), true));
        site.delete(&format!("db-{ordinal}"));
    }
    site.pass(10 * SECOND);
    site.set(web("important", "c1").priority(1));

    (0..2).for_each(|ordinal| site.set(with_disk(ordinal).uid(&format!("new-{ordinal}"))));
    site.pass(SECOND);
    assert_eq!(bound(&site), 1);
}

#[test]
fn a_hold_that_meets_a_conflict_on_the_quota_is_set_before_the_pod_ends() {
    let mut site = local_disks();
    site.loses = is_creation;
    site.delete("db-1");
    site.pass(SECOND / 10);
    site.loses = |_| false;

    let outcome = Outcome::Refused { code: 409, retry_after: None };
    let message = "Operation cannot be fulfilled on resourcequotas".into();
    site.answer(Reply { message, ..Reply::new(site.lost[0].id, outcome) });
    site.pass(SECOND / 2);
    assert_eq!(holds(&site), ["db-1 b1 Restart"]);
}

#[test]
fn a_member_keeps_its_node_through_a_drain_and_a_reboot() {
    let mut site = local_disks();
    site.add_node(host("b1", "4").unschedulable());
    site.delete("db-1");
    site.pass(10 * SECOND);
    site.set(with_disk(1).uid("successor"));
    site.pass(8 * MINUTE);

    site.add_node(host("b1", "4"));
    site.pass(MINUTE);
    assert_eq!(site.node_of("db-1"), "b1");
}

#[test]
fn on_a_node_that_is_down_the_hold_begins_when_the_pod_is_gone() {
    let mut site = local_disks();
    site.add_node(host("b1", "4").taint("node.kubernetes.io/unreachable", "", "NoSchedule"));
    site.delete("db-1");
    site.pass(SECOND / 2);
    assert_eq!(holds(&site), [""; 0]);

    site.pass(10 * SECOND);
    assert_eq!(holds(&site), ["db-1 b1 Restart"]);
}

#[test]
fn the_place_of_a_member_is_held_only_while_it_may_return() {
    let check = |case: &str, change: fn(&mut Site), after: Duration| {
        let mut site = local_disks();
        site.delete("db-2");
        site.pass(10 * SECOND);
        assert_eq!(holds(&site), ["db-2 c1 Restart"], "{case}");

        change(&mut site);
        site.pass(after);
        assert_eq!(holds(&site), [""; 0], "{case}");
    };
    check("time", |_| {}, 30 * SECOND);
    check("scaled down", |site| site.scale(2), SECOND);
    check("new claim", |site| site.see(Event::upsert(claim("data-2").build())), SECOND);
    check(
        "other scheduler",
        |site| site.set(with_disk(2).uid("new").scheduler_name(api::DEFAULT_SCHEDULER)),
        SECOND,
    );
}

#[test]
fn a_place_is_held_also_for_a_member_that_can_go_anywhere_or_is_drained() {
    let check = |zones: &[&str], is_cordoned: bool, expected: usize| {
        let mut site = Site::new(None);
        site.add_volume(0, zones);
        site.set(ready(with_disk(0).on("a1"), true));
        if is_cordoned {
            site.add_node(host("a1", "8").unschedulable());
        }
        site.delete("db-0");
        site.pass(10 * SECOND);
        assert_eq!(holds(&site).len(), expected, "{zones:?}, cordoned: {is_cordoned}");
    };
    check(&["a"], false, 1);
    check(&[], false, 1);
    check(&["a"], true, 1);
}

#[test]
fn a_hold_yields_to_a_member_for_which_the_stateful_set_waits() {
    let mut site = Site::new(None);
    site.add_node(host("c1", "2"));
    site.add_volume(2, &[]);
    site.add_volume(0, &["c"]);
    site.set(ready(with_disk(2).on("c1"), true));
    site.delete("db-2");
    site.set(with_disk(0));

    site.pass(5 * SECOND);
    assert_eq!(site.node_of("db-0"), "");
    site.pass(30 * SECOND);
    assert_eq!(site.node_of("db-0"), "c1");
}

#[test]
fn a_successor_with_another_name_gets_the_place() {
    let replica = |name: &str| {
        let pod = pod(name).owner("ReplicaSet", "single").scheduler_name("quorate");
        pod.requests(&[("cpu", "3")]).claim("data-0")
    };
    let mut site = full(|site| {
        site.add_volume(0, &["b"]);
        site.set(replica("old").on("b1"));
    });
    site.delete("old");
    site.set(replica("new"));
    site.pass(20 * SECOND);
    assert_eq!((&*site.node_of("new"), holds(&site)), ("b1", vec![]));
}

#[test]
fn a_restart_keeps_its_place_from_the_pods_of_gkes_scheduler() {
    let mut site = Site::with_one_node("2");
    site.add_volume(0, &["a"]);
    site.set(ready(with_disk(0).on("a1"), true));
    site.set(web("web", "").scheduler_name("gke.io/optimize-utilization-scheduler"));
    site.delete("db-0");
    site.pass(10 * SECOND);
    site.set(with_disk(0).uid("successor"));
    site.pass(SECOND);
    assert_eq!(site.node_of("db-0"), "a1");
}

#[test]
fn many_pods_that_restart_together_all_keep_their_places() {
    let mut site = Site::new(None);
    site.add_volume(0, &["a"]);
    let pods: Vec<String> = (0..70).map(|number| format!("single-{number}")).collect();
    for name in &pods {
        site.set(
            pod(name).owner("Cluster", "x").scheduler_name("quorate").claim("data-0").on("a1"),
        );
    }
    pods.iter().for_each(|name| site.delete(name));
    site.pass(SECOND / 2);
    assert_eq!((holds(&site).len(), events(&site, "HoldFailed").len()), (70, 0));

    site.pass(2 * MINUTE);
    assert_eq!(holds(&site), [""; 0]);
}

#[test]
fn a_hold_that_somebody_deletes_is_set_again() {
    let mut site = local_disks();
    site.delete("db-1");
    site.pass(SECOND / 2);
    let hold = site.api.pods().find(|pod| pod.metadata.namespace == HOLDS).unwrap();
    let event = site.api.delete(&hold.metadata.key()).unwrap();
    site.see(event);

    site.pass(SECOND / 4);
    assert_eq!(holds(&site), ["db-1 b1 Restart"]);
}

/// Applications fill zone a, and two more wait for room there.
fn crowd_zone_a(site: &mut Site) {
    for number in 0..14 {
        site.set(web(&format!("batch-{number}"), "").node_selector(&[(ZONE, "a")]));
    }
}

#[test]
fn a_member_that_loses_its_target_goes_back_to_its_old_place() {
    let mut site = usual();
    site.add_node(host("b1", "2"));
    crowd_zone_a(&mut site);
    site.pass(MINUTE);
    assert_eq!(holds(&site), ["db-2 a2 Move", "db-2 c1 Move"]);

    site.add_node(host("c1", "2").unschedulable());
    site.set(third().uid("successor"));
    site.pass(10 * SECOND);
    assert_eq!((&*site.node_of("db-2"), holds(&site)), ("a2", vec![]));
}

#[test]
fn a_member_leaves_a_place_that_cannot_be_held_only_if_it_can_preempt_there() {
    let higher: fn(PodBuilder) -> PodBuilder = |pod| pod.priority(100);
    for (change, preempts, evicted) in [(higher, true, 1), (higher, false, 0), (|pod| pod, true, 0)]
    {
        let mut site = crowded(Default::default(), change);
        site.configuration.profiles[0].post_filter.retain(|_| preempts);
        site.change_leader();
        for node in ["a1", "a2"] {
            let low = web(&format!("low-{node}"), node).priority(-1);
            site.set(low.requests(&[("cpu", "4")]));
        }
        site.set(web("batch", "").requests(&[("cpu", "2")]).node_selector(&[(ZONE, "a")]));
        site.pass(5 * MINUTE);
        assert_eq!(site.evicted().len(), evicted);
    }
}

#[test]
fn without_holds_no_member_leaves_a_place_that_a_pending_pod_would_take() {
    for (is_crowded, evicted) in [(true, 0), (false, 1)] {
        let mut site = usual();
        site.refuses = is_creation;
        if is_crowded {
            crowd_zone_a(&mut site);
        }
        site.pass(5 * MINUTE);
        assert_eq!(site.evicted().len(), evicted);
    }
}

#[test]
fn displaced_pods_that_are_created_again_do_not_take_the_target() {
    let mut site = usual();
    fill_zone_c(&mut site, |pod| pod);
    site.set(web("waiting", "").node_selector(&[(ZONE, "c")]));
    site.pass(2 * MINUTE);

    site.set(third().uid("successor"));
    site.pass(SECOND);
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn a_member_returns_to_its_held_place_although_a_pending_pod_fits_nowhere_else() {
    let mut site = two_members(None, true);
    site.add_node(host("c1", "2"));
    site.add_volume(2, &["a", "c"]);
    site.set(ready(third().on("c1"), true));
    site.set(web("waiting", "").scheduler_name("quorate").node_selector(&[(ZONE, "c")]));
    site.pass(SECOND);

    let deletion = site.api.delete(&PodKey::new("default", "db-2")).unwrap();
    site.see(deletion);
    site.set(third().uid("successor"));
    site.pass(SECOND);
    assert_eq!(site.node_of("db-2"), "c1");
}

#[test]
fn a_member_stays_until_a_slow_pod_has_left_its_target() {
    let mut site = usual();
    site.add_node(host("c1", "2"));
    site.set(web("web-1", "c1"));
    site.set(web("slow", "c1").terminating());
    site.pass(5 * MINUTE);
    assert_eq!((site.evicted(), site.phases()), (vec!["web-1"], vec![MovePhase::MakingRoom]));

    let event = site.api.delete(&PodKey::new("web", "slow")).unwrap();
    site.see(event);
    site.pass(10 * SECOND);
    assert_eq!(site.evicted(), ["web-1", "db-2"]);
}
