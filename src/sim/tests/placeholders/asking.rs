//! What a pending member tells an autoscaler, and what it makes of the answer.

use serde_json::json;

use super::{full, labelled};
use crate::api::ObjectChange;
use crate::api::moves::PLACEHOLDER_LABEL;
use crate::model::PodKey;
use crate::placement::{HOST, ZONE};
use crate::scheduler::Event;
use crate::sim::tests::holds::{SECOND, events};
use crate::sim::tests::one_answer::advice_for_third;
use crate::sim::tests::site::{MINUTE, Site, host, member, ready};
use crate::sim::tests::waiting::{minutes_waited, third};
use crate::testing::storage::{claim, volume};

const AT_MAX: &str = "1 max node group size reached";

pub(super) fn reason(site: &Site) -> &str {
    &site
        .api
        .pod(&PodKey::new("default", "db-2"))
        .unwrap()
        .condition("PodScheduled")
        .unwrap()
        .reason
}

/// The members run on `a1` and `a2`, and the host of the third one is gone.
fn with_lost_host() -> Site {
    let mut site = Site::new(None).with_placeholders();
    site.remove_node("b1");
    (0..3).for_each(|ordinal| site.add_volume(ordinal, &["a"]));
    site.set(ready(member(0).claim("data-0").on("a1"), true));
    site.set(ready(member(1).claim("data-1").on("a2"), true));
    site
}

#[test]
fn an_order_for_another_pod_prolongs_a_wait_unless_the_autoscaler_refuses() {
    for (target, refusal, minutes) in [(4, "", 3), (5, "", 15), (5, AT_MAX, 3)] {
        let mut site = full(true);
        site.show_group([4, 4, target]);
        site.refusal = refusal;
        assert_eq!(minutes_waited(&mut site), minutes, "{target} {refusal}");
    }
}

#[test]
fn a_late_refusal_ends_the_promise() {
    let mut site = full(true);
    site.promises_nodes = true;
    site.set(third());
    site.pass(5 * MINUTE);
    site.refusal = AT_MAX;
    site.pass(20 * SECOND);
    assert_eq!(site.node_of("db-2"), "");
    site.change_leader();
    site.pass(50 * SECOND);
    assert!(matches!(events(&site, "PlacedUnsafely")[..], [text] if text.contains(AT_MAX)));
}

#[test]
fn why_shows_the_placeholder_and_then_the_reason_of_the_autoscaler() {
    for mode in ["Preferred", "Required"] {
        let mut site = full(true);
        site.add_policy(json!({"levels": [{"key": ZONE, "mode": mode}]}));
        site.set(third());
        site.pass(30 * SECOND);
        let placeholder = labelled(&site, PLACEHOLDER_LABEL)[0].metadata.name.clone();
        assert!(advice_for_third(&site.dump()).contains(&*placeholder), "{mode}");
        site.refusal = AT_MAX;
        site.pass(30 * SECOND);
        assert!(advice_for_third(&site.dump()).contains(AT_MAX), "{mode}");
    }
}

#[test]
fn a_member_that_fits_nowhere_asks_by_itself_if_its_placeholder_is_ignored() {
    for (is_promised, later) in [(false, "Unschedulable"), (true, "WaitingForNode")] {
        let mut site = full(true);
        site.show_group([4, 4, 4]);
        site.promises_nodes = is_promised;
        site.set(third().requests(&[("cpu", "9")]));
        site.pass(5 * SECOND);
        assert_eq!(
            (reason(&site), labelled(&site, PLACEHOLDER_LABEL).len()),
            ("WaitingForNode", 1)
        );
        site.pass(2 * MINUTE);
        assert_eq!(reason(&site), later);
    }
}

#[test]
fn a_member_asks_for_a_larger_node_than_its_safe_zone_has() {
    let mut site = full(true);
    site.add_node(host("c1", "1"));
    let zones = json!([{"key": ZONE, "operator": "In", "values": ["a", "b", "c"]}]);
    let pool = json!({
        "apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": "pool"},
        "spec": {"template": {"spec": {"requirements": zones}}},
    });
    site.see_json(None, pool);
    site.set(third());
    site.pass(MINUTE);
    let affinity = json!(labelled(&site, PLACEHOLDER_LABEL)[0].spec.affinity).to_string();
    assert!(affinity.contains(r#"["c"]"#), "{affinity}");
}

#[test]
fn without_an_autoscaler_a_waiting_member_is_unschedulable() {
    let mut site = full(true);
    site.set(third());
    site.pass(MINUTE);
    assert_eq!(reason(&site), "Unschedulable");
}

#[test]
fn a_member_whose_host_is_gone_asks_for_another_one() {
    let setups: [fn(&mut Site); 2] = [
        |site| site.show_group([2, 2, 2]),
        |site| site.add_policy(json!({"levels": [{"key": HOST, "mode": "Required"}]})),
    ];
    for set_up in setups {
        let mut site = with_lost_host();
        set_up(&mut site);
        site.set(third());
        site.pass(MINUTE);
        assert_eq!((&*site.node_of("db-2"), labelled(&site, PLACEHOLDER_LABEL).len()), ("", 1));
        site.add_node(host("b1", "8").taint("pool", "other", "NoSchedule"));
        site.add_node(host("a3", "8"));
        site.pass(10 * SECOND);
        assert_eq!((&*site.node_of("db-2"), events(&site, "PlacedUnsafely").len()), ("a3", 0));
    }
}

#[test]
fn a_wait_for_a_new_host_goes_on_while_the_autoscaler_is_not_seen() {
    let mut site = with_lost_host();
    site.show_group([2, 2, 2]);
    site.set(third());
    site.pass(MINUTE);
    let status = PodKey::new("kube-system", "cluster-autoscaler-status");
    site.see(Event::Object(ObjectChange::deletion(None, status, "".into())));
    site.change_leader();
    site.pass(MINUTE);
    assert_eq!((&*site.node_of("db-2"), labelled(&site, PLACEHOLDER_LABEL).len()), ("", 1));
}

#[test]
fn a_member_returns_to_its_local_volume_and_reports_that_this_is_unsafe() {
    let mut site = with_lost_host();
    site.show_group([2, 2, 2]);
    site.add_policy(json!({"levels": [{"key": HOST, "mode": "Required"}]}));
    let disk = volume("data-2").class("disks").of("data-2", "data-2");
    site.see(Event::upsert(disk.reached_from(HOST, &["a2"]).build()));
    site.set(third());
    site.pass(SECOND);
    assert_eq!((&*site.node_of("db-2"), events(&site, "PlacedUnsafely").len()), ("a2", 1));
}

#[test]
fn the_third_of_five_members_waits_for_the_third_zone_only_if_that_can_grow() {
    for (size, node) in [(4, "c2"), (9, "a2")] {
        let mut site = full(true);
        site.scale(5);
        // With data, the database would need the member at once.
        for name in ["data-0", "data-1"] {
            let mut new = claim(name).class("disks").bound_to(name).build();
            new.metadata.creation_timestamp = site.ago(0);
            site.see(Event::upsert(new));
        }
        site.show_group([size; 3]);
        site.set(third());
        site.pass(MINUTE);
        assert_eq!(labelled(&site, PLACEHOLDER_LABEL).len(), usize::from(node == "c2"));
        site.add_node(host("c2", "8"));
        site.pass(10 * SECOND);
        assert_eq!(site.node_of("db-2"), node);
    }
}
