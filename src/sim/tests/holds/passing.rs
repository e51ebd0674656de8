//! The pod of a hold goes on to the next member, if it suits that member.

use super::{SECOND, holds, is_creation, with_disk};
use crate::placement::HOST;
use crate::scheduler::{Event, Op, Outcome, Reply};
use crate::sim::tests::site::{HOLDS, Site, host};
use crate::testing::storage::claim;
use crate::testing::{PodBuilder, pod};

fn is_pass(op: &Op) -> bool {
    matches!(op, Op::PassHold { .. })
}

/// `db-0` waits for its volume on `a1`.
fn first_member() -> Site {
    let mut site = Site::with_one_node("8");
    site.add_node(host("b1", "8"));
    site.set(with_disk(0).node_selector(&[(HOST, "a1")]));
    site.pass_selecting(1);
    site
}

/// `db-0` is bound at the moment at which the next member appears.
fn hand_over(site: &mut Site, next: PodBuilder) {
    site.loses = |op| matches!(op, Op::Bind { .. });
    site.add_volume(0, &["a"]);
    site.pass(SECOND / 10);
    let binding = site.lost.pop().unwrap();
    site.carry_out(&binding);
    site.calls.clear();
    site.loses = is_pass;
    site.set(next);
    site.pass(SECOND);
}

#[test]
fn the_next_member_gets_the_pod_and_orders_its_volume_once_the_watch_shows_that() {
    let mut site = first_member();
    hand_over(&mut site, with_disk(1));
    assert_eq!(site.ordered_volumes(), [""; 0]);

    let pass = site.lost.pop().unwrap();
    site.carry_out(&pass);
    site.pass_selecting(1);
    assert_eq!(site.ordered_volumes(), ["data-1 b1"]);

    site.change_leader();
    site.pass(5 * SECOND);
    assert_eq!(holds(&site), ["db-1 b1 Volume"]);
    assert!(!site.calls.iter().any(is_creation));
}

#[test]
fn while_volumes_flow_the_line_waits_for_the_pods_of_their_holds() {
    let mut site = first_member();
    site.add_node(host("b1", "8").allocatable(&[("cpu", "8"), ("pods", "200")]));
    site.add_volume(0, &["a"]);
    site.pass(SECOND / 10);
    for number in 0..80 {
        let name = format!("new-{number}");
        site.see(Event::upsert(claim(&name).class("disks").build()));
        site.set(pod(&name).scheduler_name("quorate").claim(&name));
    }
    site.pass(SECOND * 3 / 4);
    assert_eq!(holds(&site).len(), 64);
    site.pass(2 * SECOND);
    assert_eq!(holds(&site).len(), 80);
}

#[test]
fn a_pod_that_does_not_suit_the_next_member_is_replaced() {
    let cases = [
        ("larger", with_disk(1).requests(&[("cpu", "1")]), "b1"),
        ("other priority", with_disk(1).priority(5), "b1"),
        ("same node", with_disk(1), "a1"),
    ];
    for (case, next, node) in cases {
        let mut site = first_member();
        hand_over(&mut site, next.node_selector(&[(HOST, node)]));
        assert_eq!(holds(&site), [format!("db-1 {node} Volume")], "{case}");
        assert!(site.calls.iter().any(is_creation), "{case}");
    }
}

#[test]
fn a_pod_that_an_earlier_call_could_still_change_is_not_passed_on() {
    let check = |case: &str, mut site: Site| {
        hand_over(&mut site, with_disk(1));
        assert_eq!(holds(&site), ["db-1 b1 Volume"], "{case}");
        assert!(!site.calls.iter().any(is_pass), "{case}");
    };

    let mut site = first_member();
    site.change_leader();
    site.pass(SECOND);
    check("earlier leader", site);

    let mut site = Site::with_one_node("8");
    site.add_node(host("b1", "8"));
    site.loses = |op| matches!(op, Op::Nominate { pod, .. } if pod.namespace == HOLDS);
    site.set(with_disk(0).node_selector(&[(HOST, "a1")]));
    site.pass(SECOND / 10);
    site.loses = |_| false;
    let nomination = site.lost.pop().unwrap();
    site.answer(Reply::new(nomination.id, Outcome::Unknown));
    site.pass_selecting(3);
    check("no answer", site);

    let mut site = Site::with_one_node("8");
    site.add_node(host("b1", "8"));
    site.loses = |op| is_creation(op) || matches!(op, Op::Nominate { .. });
    site.set(with_disk(0).node_selector(&[(HOST, "a1")]));
    site.pass(SECOND / 10);
    let unseen = site.create_unseen();
    site.pass(SECOND / 10);
    site.loses = |_| false;
    let nomination = site.lost.pop().unwrap();
    site.answer(Reply::new(nomination.id, Outcome::Unknown));
    site.see(Event::upsert(unseen));
    site.pass_selecting(3);
    check("no answer before the watch shows the pod", site);
}
