//! Many members at once: each ordered volume keeps its hold, and the others take turns.

use serde_json::json;

use super::{SECOND, events, holds, is_creation, with_disk};
use crate::api::DEFAULT_SCHEDULER;
use crate::placement::HOST;
use crate::scheduler::{Event, Op};
use crate::sim::tests::site::{HOLDS, MINUTE, Site, host, ready, web};
use crate::testing::storage::claim;
use crate::testing::{PodBuilder, pod};

/// Creates a pod with a new claim of the same name. The site never provisions its volume.
fn create(site: &mut Site, namespace: &str, name: &str, priority: i32) {
    let data = claim(name).class("disks").with(|claim| claim.metadata.namespace = namespace.into());
    site.see(Event::upsert(data.build()));
    let pod = pod(name).namespace(namespace).scheduler_name("quorate");
    site.set(pod.claim(name).priority(priority));
}

/// So many pods of one namespace have ordered volumes that never come.
fn crowded(count: usize) -> Site {
    let mut site = Site::with_one_node("8");
    site.add_node(host("a1", "8").allocatable(&[("cpu", "8"), ("pods", "5000")]));
    (0..count).for_each(|number| create(&mut site, "default", &format!("slow-{number}"), 0));
    site.pass_selecting(3);
    assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (count, count));
    site
}

#[test]
#[ignore = "needs more time"]
fn stuck_claims_keep_their_holds_delay_nobody_and_cost_few_writes() {
    let mut site = crowded(100);
    // Each pod reports its delay once.
    site.pass(MINUTE / 3);
    site.calls.clear();
    site.pass(MINUTE / 6);
    assert!((15..=21).contains(&site.calls.len()), "{:?}", site.calls);

    site.calls.clear();
    site.set(with_disk(0));
    site.pass_selecting(1);
    assert_eq!((holds(&site).len(), site.ordered_volumes()), (101, vec!["data-0 a1".into()]));
}

#[test]
#[ignore = "needs more time"]
fn at_the_limit_on_holds_a_volume_is_not_ordered_but_that_of_another_tenant_is() {
    let mut site = Site::with_one_node("8");
    site.add_node(host("a1", "8").allocatable(&[("cpu", "8"), ("pods", "5000")]));
    (0..130).for_each(|number| create(&mut site, "default", &format!("slow-{number}"), 0));
    site.pass_selecting(5);
    assert_eq!((holds(&site).len(), site.ordered_volumes().len()), (128, 128));
    site.pass(MINUTE);
    let told = events(&site, "SchedulingDelayed").into_iter();
    assert_eq!(told.filter(|text| text.ends_with("a1: the limit on holds is reached")).count(), 2);

    create(&mut site, "other", "neighbour", 0);
    site.pass_selecting(2);
    assert_eq!(site.ordered_volumes().pop().unwrap(), "neighbour a1");
}

#[test]
fn while_holds_are_slow_a_higher_priority_and_another_tenant_come_first() {
    let mut site = Site::with_one_node("8");
    site.add_node(host("a1", "8").allocatable(&[("cpu", "8"), ("pods", "200")]));
    site.loses = is_creation;
    (0..100).for_each(|number| create(&mut site, "default", &format!("slow-{number}"), 0));
    site.pass(SECOND);
    assert_eq!(site.lost.len(), 32);

    create(&mut site, "default", "urgent", 10);
    create(&mut site, "other", "neighbour", 0);
    site.loses = |_| false;
    std::mem::take(&mut site.lost).iter().for_each(|creation| site.carry_out(creation));
    site.pass(SECOND);
    let created = site.calls.iter().filter(|op| is_creation(op)).map(|op| json!(op).to_string());
    let created: Vec<String> = created.collect();
    let place = |name: &str| created.iter().position(|hold| hold.contains(name)).unwrap();
    assert!(place("/urgent").max(place("/neighbour")) < place("/slow-99"));
}

#[test]
fn a_pod_without_a_hold_that_has_lost_its_room_does_not_take_that_of_a_member_with_a_volume() {
    let mut site = Site::with_one_node("8");
    site.set(with_disk(0));
    site.pass_selecting(1);
    site.loses = is_creation;
    site.set(with_disk(1));
    site.pass(SECOND);
    assert_eq!((&*site.node_of("db-1"), holds(&site).len()), ("a1", 1));

    (0..8).for_each(|number| site.set(web(&format!("web-{number}"), "")));
    site.pass(SECOND);
    site.add_volume(0, &["a"]);
    site.pass(5 * SECOND);
    assert_eq!((site.shown_on("default", "db-0"), &*site.node_of("db-1")), ("a1", ""));
}

#[test]
fn new_volumes_leave_a_restarting_member_its_hold() {
    let mut site = crowded(70);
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
fn each_preemption_of_a_burst_has_its_hold() {
    let site = preempting(Site::new(None), "quorate");
    assert_eq!((site.evicted().len(), holds(&site).len()), (84, 84));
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
#[ignore = "needs more time"]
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
