//! Members get room on starting nodes, which kube-scheduler fills as soon as they open.

use serde_json::json;

use super::rivals::{rival, unschedulable};
use super::{SECOND, holds, is_creation, with_disk};
use crate::api::{DEFAULT_SCHEDULER, Kind};
use crate::model::CORDONED;
use crate::placement::HOST;
use crate::scheduler::Event;
use crate::sim::tests::site::{MINUTE, Site, host, web};
use crate::sim::tests::waiting::{third, two_members};
use crate::testing::storage::{claim, csi_node};
use crate::testing::{NodeBuilder, pod};

const NOT_READY: &str = "node.kubernetes.io/not-ready";

fn new_node(site: &Site, name: &str) -> NodeBuilder {
    let created = site.ago(0);
    host(name, "4").with(|node| node.metadata.creation_timestamp = created)
}

fn join(site: &mut Site, name: &str, taint: &str) {
    site.add_node(new_node(site, name).taint(taint, "", "NoSchedule"));
    site.pass(SECOND);
}

fn open(site: &mut Site, name: &str) {
    site.add_node(new_node(site, name));
    site.pass(SECOND / 2);
}

fn add_backlog(site: &mut Site) {
    (0..40).for_each(|number| site.set(web(&format!("web-{number}"), "")));
    site.pass(SECOND);
}

#[test]
#[ignore = "needs more time"]
fn each_member_gets_a_new_node_in_whatever_order_they_open() {
    for order in [["a1", "b1", "c1"], ["c1", "b1", "a1"], ["b1", "c1", "a1"]] {
        let mut site = Site::with_one_node("0");
        site.remove_node("a1");
        (0..3).for_each(|ordinal| site.set(with_disk(ordinal)));
        add_backlog(&mut site);
        ["a1", "b1", "c1"].into_iter().for_each(|name| join(&mut site, name, NOT_READY));
        order.into_iter().for_each(|name| open(&mut site, name));
        site.pass(MINUTE);

        let mut nodes: Vec<_> =
            site.ordered_volumes().iter().map(|order| order[7..].to_owned()).collect();
        nodes.sort();
        assert_eq!(nodes, ["a1", "b1", "c1"], "{order:?}");
        let running = site.api.pods().filter(|pod| !pod.spec.node_name.is_empty());
        assert_eq!(running.count(), 6, "the holds keep no more than the members need");
    }
}

#[test]
fn members_get_their_room_on_nodes_that_are_uncordoned_under_pending_pods() {
    let mut site = Site::with_one_node("0");
    ["a1", "b1", "c1"].into_iter().for_each(|name| site.close(name, CORDONED, 1));
    (0..3).for_each(|ordinal| site.set(with_disk(ordinal)));
    add_backlog(&mut site);
    for name in ["c1", "a1", "b1"] {
        site.add_node(host(name, "8"));
        site.pass(2 * SECOND);
    }
    let orders = site.ordered_volumes();
    let nodes: Vec<_> = orders.iter().map(|order| &order[7..]).collect();
    assert_eq!(nodes, ["c1", "a1", "b1"]);
}

#[test]
fn a_lost_node_is_held_for_a_new_member_only_while_it_is_expected_back() {
    let mut site = Site::with_one_node("0");
    site.close("a1", "node.kubernetes.io/unreachable", 10);
    site.set(with_disk(0));
    site.pass(4 * MINUTE);
    assert_eq!(holds(&site), ["db-0 a1 Start"]);
    site.pass(2 * MINUTE);
    assert_eq!(holds(&site), [""; 0]);
}

#[test]
fn a_member_keeps_its_room_on_a_node_that_is_lost_while_its_volume_is_created() {
    let mut site = Site::with_one_node("8");
    let created = site.ago(0);
    site.set(with_disk(0).with(|pod| pod.metadata.creation_timestamp = created));
    site.pass_selecting(1);
    site.close("a1", "node.kubernetes.io/unreachable", 0);
    site.add_volume(0, &["a"]);
    let data = claim("data-0").class("disks").bound_to("data-0");
    site.see(Event::upsert(data.with(|data| data.metadata.creation_timestamp = created).build()));
    add_backlog(&mut site);
    site.pass(MINUTE);

    site.add_node(host("a1", "8"));
    site.pass(5 * SECOND);
    assert_eq!(site.shown_on("default", "db-0"), "a1");
}

#[test]
fn a_node_that_has_just_opened_does_not_count_as_lost() {
    let mut site = Site::with_one_node("0");
    site.remove_node("a1");
    for ordinal in 0..3 {
        site.set(with_disk(ordinal).toleration(NOT_READY, "Exists", "", "NoExecute"));
    }
    ["a1", "b1", "c1"].into_iter().for_each(|name| join(&mut site, name, NOT_READY));
    site.add_node(new_node(&site, "a1").taint(NOT_READY, "", "NoExecute"));
    site.pass(5 * SECOND);
    assert_eq!(site.ordered_volumes().len(), 1, "the others wait for their zones");
}

#[test]
fn a_hold_that_ends_before_its_pod_appears_is_not_taken_for_that_of_another_leader() {
    let mut site = Site::with_one_node("0");
    site.set(with_disk(0));
    site.loses = is_creation;
    join(&mut site, "c1", NOT_READY);
    site.loses = |_| false;
    site.add_node(new_node(&site, "c1").taint("gpu", "", "NoSchedule").taint(
        NOT_READY,
        "",
        "NoSchedule",
    ));
    join(&mut site, "d1", NOT_READY);

    let creation = site.lost.remove(0);
    site.calls.clear();
    // A call that was repeated can land twice, and a watch can show it late.
    for _ in 0..2 {
        site.pass(3 * MINUTE);
        site.carry_out(&creation);
        site.pass(SECOND);
        assert_eq!(holds(&site), ["db-0 d1 Start"]);
        assert!(!site.calls.iter().any(is_creation), "the hold on d1 has lasted");
    }
}

#[test]
fn a_member_that_waits_for_a_safer_node_holds_it_until_its_driver_runs() {
    let mut site = two_members(None, true);
    let install = |site: &mut Site, name| {
        site.see(Event::upsert(csi_node(name, &[("example.com", None)])));
    };
    ["a1", "a2", "b1"].into_iter().for_each(|name| install(&mut site, name));
    join(&mut site, "c1", "node.cilium.io/agent-not-ready");
    site.set(third());
    site.pass(SECOND);
    add_backlog(&mut site);
    open(&mut site, "c1");
    site.pass(MINUTE);
    install(&mut site, "c1");
    site.pass(5 * SECOND);
    assert_eq!(site.ordered_volumes(), ["data-2 c1"]);
}

#[test]
fn a_starting_node_is_held_only_while_the_member_can_use_it() {
    let check = |case: &str, change: fn(&mut Site), expected: &[&str]| {
        let mut site = Site::with_one_node("0");
        site.set(with_disk(0));
        site.pass(SECOND);
        join(&mut site, "b1", NOT_READY);
        assert_eq!(holds(&site), ["db-0 b1 Start"], "{case}");

        change(&mut site);
        site.pass(10 * SECOND);
        assert_eq!(holds(&site), expected, "{case}");
    };
    check("new leader", Site::change_leader, &["db-0 b1 Start"]);
    check("other room", |site| site.add_node(host("a1", "2")), &["db-0 a1 Volume"]);
    check("never opens", |site| site.pass(15 * MINUTE), &[]);
    check("deleted", |site| site.remove_node("b1"), &[]);
    check("cordoned long ago", |site| site.close("b1", CORDONED, 20), &[]);
    check("removed", |site| join(site, "b1", "ToBeDeletedByClusterAutoscaler"), &[]);
    check(
        "a DaemonSet needs the room",
        |site| {
            let agent = pod("agent")
                .scheduler_name(DEFAULT_SCHEDULER)
                .owner("DaemonSet", "agent")
                .requests(&[("cpu", "3")]);
            site.set(agent.node_selector(&[(HOST, "b1")]));
        },
        &[],
    );
}

#[test]
fn an_old_hold_saves_no_wait_before_a_new_volume() {
    let mut site = Site::with_one_node("0");
    site.set(with_disk(0));
    join(&mut site, "c1", NOT_READY);
    site.set(unschedulable(rival("batch", "3")));
    site.pass(MINUTE);
    site.add_node(new_node(&site, "c1"));
    site.pass(SECOND / 2);
    assert_eq!(site.ordered_volumes(), [""; 0]);
    site.pass(SECOND);
    assert_eq!(site.ordered_volumes(), ["data-0 c1"]);
}

#[test]
fn the_second_choice_of_a_waiting_member_costs_no_sibling_its_new_node() {
    let mut site = Site::with_one_node("0");
    site.remove_node("a1");
    ["batch", "other"].into_iter().for_each(|name| site.set(unschedulable(rival(name, "2"))));
    ["a1", "b1", "c1"].into_iter().for_each(|name| join(&mut site, name, NOT_READY));
    (0..3).for_each(|ordinal| site.set(with_disk(ordinal)));
    site.pass(20 * SECOND);
    site.add_node(new_node(&site, "c1"));
    site.pass(SECOND / 2);
    assert!(holds(&site).iter().any(|hold| hold.ends_with("c1 Wait")), "{:?}", holds(&site));

    site.set(rival("batch", "2").on("c1"));
    assert!(["db-0", "db-1", "db-2"].iter().any(|name| site.node_of(name) == "c1"));
    site.pass(3 * SECOND);
    assert_eq!(site.ordered_volumes().len(), 1);
}

#[test]
fn a_pod_that_quorate_sends_to_an_opening_node_costs_no_member_its_held_room() {
    // Whose name comes first must not matter.
    for name in ["app", "web"] {
        let mut site = Site::with_one_node("0");
        site.remove_node("a1");
        site.set(unschedulable(rival("batch", "2")));
        join(&mut site, "a1", NOT_READY);
        site.set(with_disk(0));
        site.set(pod(name).scheduler_name("quorate").requests(&[("cpu", "1")]));
        site.pass(20 * SECOND);
        open(&mut site, "a1");

        site.set(rival("batch", "2").on("a1"));
        site.pass(3 * SECOND);
        assert_eq!(site.ordered_volumes(), ["data-0 a1"], "{name}");
        assert_eq!(site.node_of(name), "", "{name}");
    }
}

#[test]
fn a_cordoned_node_is_held_only_if_it_has_storage_for_the_member() {
    for (free, expected) in [("100Gi", 1), ("1Mi", 0)] {
        let mut site = Site::with_one_node("8");
        let driver =
            json!({"metadata": {"name": "example.com"}, "spec": {"storageCapacity": true}});
        site.see_json(Some(Kind::CsiDriver), driver);
        let pool = json!({"metadata": {"name": "pool", "namespace": "default"},
            "storageClassName": "disks", "nodeTopology": {}, "capacity": free});
        site.see_json(Some(Kind::CsiStorageCapacity), pool);
        site.close("a1", CORDONED, 1);
        site.set(with_disk(0));
        site.pass(SECOND);
        assert_eq!(holds(&site).len(), expected, "{free}");
    }
}

#[test]
fn a_member_holds_a_cordoned_node_as_soon_as_nothing_else_keeps_it_away() {
    let check = |case: &str, block: fn(&mut Site), free: fn(&mut Site)| {
        let mut site = Site::with_one_node("0");
        site.close("a1", CORDONED, 0);
        block(&mut site);
        site.set(with_disk(0));
        site.pass(MINUTE);
        assert_eq!(holds(&site), [""; 0], "{case}");
        free(&mut site);
        site.pass(SECOND);
        assert_eq!(holds(&site), ["db-0 a1 Start"], "{case}");
    };
    check("full", |site| site.set(rival("large", "8").on("a1")), |site| site.delete("large"));
    let taint = |site: &mut Site| {
        let node = host("a1", "8").taint("maintenance", "", "NoSchedule");
        site.add_node(node.with(|node| node.spec.unschedulable = true));
    };
    check("tainted", taint, |site| site.close("a1", CORDONED, 0));
}
