//! At the limit of holds, members take turns by priority.

use super::holds::{SECOND, events, holds, with_disk};
use super::site::{HOLDS, Site, host, ready, web};
use crate::api::DEFAULT_SCHEDULER;
use crate::placement::HOST;
use crate::scheduler::{Event, Op};
use crate::testing::storage::claim;
use crate::testing::{PodBuilder, pod};

/// Creates a pod with a new claim of the same name. The site never provisions its volume.
fn create(site: &mut Site, namespace: &str, name: &str, priority: i32) {
    let data = claim(name).class("disks").with(|claim| claim.metadata.namespace = namespace.into());
    site.see(Event::upsert(data.build()));
    let pod = pod(name).namespace(namespace).scheduler_name("quorate");
    site.set(pod.claim(name).priority(priority));
}

/// 70 pods of one namespace want a volume, which is six more than get a hold.
fn crowded() -> Site {
    let mut site = Site::with_one_node("8");
    site.add_node(host("a2", "8"));
    (0..70).for_each(|number| create(&mut site, "default", &format!("slow-{number}"), 0));
    site.pass_selecting(1);
    assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (64, 64));
    site
}

#[test]
fn at_the_limit_a_volume_waits_for_a_hold_but_not_behind_a_lower_priority_or_another_tenant() {
    let mut site = crowded();
    create(&mut site, "default", "urgent", 10);
    create(&mut site, "other", "neighbour", 0);
    site.pass_selecting(1);
    let claims = site.ordered_volumes().split_off(64);
    let mut claims: Vec<_> = claims.iter().filter_map(|order| order.split(' ').next()).collect();
    claims.sort();
    assert_eq!(claims, ["neighbour", "urgent"]);
    assert_eq!((holds(&site).len(), events(&site, "HoldFailed").len()), (65, 1));
}

#[test]
fn a_pod_in_line_that_has_lost_its_room_does_not_take_that_of_a_member_with_a_volume() {
    let mut site = Site::with_one_node("8");
    site.add_node(host("a1", "8").allocatable(&[("cpu", "8"), ("pods", "200")]));
    site.set(with_disk(0));
    (0..63).for_each(|number| create(&mut site, "default", &format!("slow-{number}"), 0));
    site.pass_selecting(1);
    site.set(with_disk(1));
    site.pass_selecting(1);
    assert_eq!((&*site.node_of("db-1"), holds(&site).len()), ("a1", 64));

    (0..8).for_each(|number| site.set(web(&format!("web-{number}"), "")));
    site.pass(SECOND);
    site.add_volume(0, &["a"]);
    site.pass(5 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), &*site.node_of("db-1")), ("a1", ""));
}

#[test]
fn a_stuck_volume_gives_up_its_hold_after_a_minute_if_others_wait() {
    let mut site = crowded();
    site.pass(55 * SECOND);
    assert_eq!(site.ordered_volumes().len(), 64);
    site.pass(8 * SECOND);
    assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (64, 70));
}

#[test]
fn new_volumes_leave_a_restarting_member_its_hold() {
    let mut site = crowded();
    site.add_volume(0, &["a"]);
    site.set(ready(with_disk(0).on("a1"), true));
    site.delete("db-0");
    site.pass(5 * SECOND);
    assert!(holds(&site).contains(&"db-0 a1 Restart".to_owned()));
}

/// A pod that needs the whole of its own node.
fn preemptor(number: u32, scheduler: &str, priority: i32) -> PodBuilder {
    let pod = pod(&format!("job-{number}")).scheduler_name(scheduler).priority(priority);
    pod.requests(&[("cpu", "1")]).node_selector(&[(HOST, &format!("n{number}"))])
}

/// 84 pods preempt, each on a node of its own. No victim has ended yet.
fn preempting(mut site: Site, scheduler: &str) -> Site {
    for number in 0..85 {
        site.add_node(host(&format!("n{number}"), "1"));
        site.set(web(&format!("web-{number}"), &format!("n{number}")));
    }
    (0..84).for_each(|number| site.set(preemptor(number, scheduler, 10)));
    site.pass(SECOND / 4);
    site
}

#[test]
fn an_urgent_pod_does_not_wait_behind_the_victims_of_lower_ones() {
    let mut site = preempting(Site::new(None), "quorate");
    assert_eq!(site.evicted().len(), 80);
    site.set(preemptor(84, "quorate", 20));
    site.pass(SECOND / 4);
    assert_eq!((site.evicted().pop(), holds(&site).len()), (Some("web-84"), 80));
    assert!(holds(&site).contains(&"job-84 n84 Preemption".to_owned()));
}

#[test]
fn as_the_default_scheduler_quorate_needs_no_holds() {
    let mut site = Site::new(None);
    site.configuration.profiles[0].scheduler_name = DEFAULT_SCHEDULER.into();
    site.change_leader();
    let site = preempting(site, DEFAULT_SCHEDULER);
    assert_eq!(site.evicted().len(), 84);
    assert!(site.api.pods().all(|pod| pod.metadata.namespace != HOLDS));
}

#[test]
fn a_pod_loses_its_nomination_with_the_node() {
    let mut site = preempting(Site::new(None), "quorate");
    site.calls.clear();
    site.remove_node("n0");
    site.pass(SECOND / 4);
    let nominations = site.calls.iter().filter_map(|op| match op {
        Op::Nominate { pod, node, .. } if pod.name == "job-0" => Some(node),
        _ => None,
    });
    assert_eq!(nominations.collect::<Vec<_>>(), [""]);
}
