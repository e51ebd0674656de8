//! Which pods repair takes to make room, and for whom it takes none.

use serde_json::json;

use crate::api::Kind;
use crate::model::CORDONED;
use crate::placement::{HOST, ZONE};
use crate::scheduler::{Event, RepairSettings};
use crate::sim::tests::site::{MINUTE, Site, host, ready, web};
use crate::sim::tests::waiting::{fill_zone_c, third, two_members};
use crate::testing::{PodBuilder, namespace, pod};

fn with_repair() -> Site {
    two_members(Some(RepairSettings::default()), true)
}

/// A ready pod of one CPU. Its name starts with that of its application.
fn replica(name: &str, node: &str) -> PodBuilder {
    let (application, _) = name.split_once('-').unwrap();
    web(name, node)
        .with(|pod| pod.metadata.owner_references.clear())
        .owner("ReplicaSet", application)
}

/// Creates a member, and returns the pods that leave for it.
fn displaced_for(member: PodBuilder, mut site: Site) -> Vec<String> {
    site.set(member);
    site.pass(MINUTE / 2);
    let mut names: Vec<String> = site.evicted().into_iter().map(str::to_owned).collect();
    names.sort();
    names
}

#[test]
fn the_last_ready_pod_of_an_application_is_taken_last() {
    let check = |on_target: &[&str], elsewhere: Vec<PodBuilder>, expected: &[&str]| {
        let mut site = with_repair();
        site.add_node(host("c1", &on_target.len().to_string()));
        for name in on_target {
            site.set(replica(name, "c1").priority(if name.starts_with("low") { -1 } else { 0 }));
        }
        elsewhere.into_iter().for_each(|pod| site.set(pod));
        assert_eq!(displaced_for(third(), site), expected);
    };
    let web = || vec![replica("web-3", "a1"), replica("web-4", "a1")];

    check(&["cart-1", "cart-2", "web-1", "web-2"], web(), &["web-1", "web-2"]);
    check(&["cart-1", "cart-2", "web-1", "web-2"], vec![], &["cart-1", "web-1"]);
    check(&["low-1", "web-1", "web-2"], web(), &["web-1", "web-2"]);
    for sick in [ready(replica("cart-2", "a1"), false), replica("cart-2", "a1").terminating()] {
        let others = vec![sick, replica("web-3", "a1")];
        check(&["cart-1", "web-1", "web-2"], others, &["web-1", "web-2"]);
    }
    check(&["cart-1", "cart-2"], vec![], &["cart-1", "cart-2"]);
}

#[test]
fn a_node_without_a_last_pod_is_emptied_although_more_pods_leave() {
    let mut site = with_repair();
    site.add_node(host("c1", "2"));
    site.add_node(host("c2", "2"));
    for (name, node) in [("cart-1", "c1"), ("web-1", "c2"), ("web-2", "c2"), ("web-3", "a1")] {
        site.set(replica(name, node));
    }
    assert_eq!(displaced_for(third(), site), ["web-1", "web-2"]);
}

#[test]
fn nothing_is_displaced_for_a_member_that_may_not_preempt_or_for_a_guess() {
    let check = |member: PodBuilder, expected: usize| {
        let mut site = with_repair();
        fill_zone_c(&mut site, |pod| pod);
        assert_eq!(displaced_for(member.node_selector(&[(HOST, "c1")]), site).len(), expected);
    };
    let unknown = pod("box-0").owner("StatefulSet", "box").scheduler_name("quorate");

    check(third(), 2);
    check(third().with(|pod| pod.spec.preemption_policy = Some("Never".into())), 0);
    check(unknown.requests(&[("cpu", "2")]), 0);
}

#[test]
fn nothing_is_displaced_for_a_member_with_a_volume_that_waits_for_a_cordoned_node() {
    let down = "node.kubernetes.io/unreachable";
    for (has_volume, taint, expected) in
        [(true, CORDONED, 0), (false, CORDONED, 2), (true, down, 2)]
    {
        let mut site = two_members(Some(RepairSettings::default()), false);
        fill_zone_c(&mut site, |pod| pod);
        if has_volume {
            site.add_volume(2, &[]);
        }
        site.close("c2", taint, 0);
        assert_eq!(displaced_for(third(), site).len(), expected, "{has_volume} {taint}");
    }
}

#[test]
fn no_room_is_made_beside_a_sibling_while_the_own_host_reboots() {
    for (cordoned_minutes, expected) in [(0, 0), (600, 2)] {
        let mut site = two_members(Some(RepairSettings::default()), false);
        site.add_volume(2, &[]);
        site.add_node(host("a1", "4"));
        ["web-1", "web-2"].into_iter().for_each(|name| site.set(web(name, "a1")));
        site.close("a3", CORDONED, cordoned_minutes);
        site.add_node(host("a2", "1"));
        let member = third().node_selector(&[(ZONE, "a")]);
        assert_eq!(displaced_for(member, site).len(), expected, "{cordoned_minutes}");
    }
}

#[test]
fn no_policy_of_a_tenant_undoes_the_switch_of_an_administrator() {
    let check = |switch: &dyn Fn(&mut Site), expected: usize| {
        let mut site = with_repair();
        fill_zone_c(&mut site, |pod| pod);
        site.add_policy(json!({"patience": "1h", "repair": "Enabled"}));
        switch(&mut site);
        assert_eq!(displaced_for(third(), site).len(), expected);
    };
    let policy = |namespace: &'static str| {
        move |site: &mut Site| {
            let spec = json!({
                "selector": {"matchLabels": {"app.kubernetes.io/name": "etcd"}},
                "namespaceSelector": {"matchLabels": {"team": namespace}},
                "repair": "Disabled",
            });
            site.see(Event::upsert(self::namespace("default", &[("team", "own")])));
            let policy = json!({"metadata": {"name": "off"}, "spec": spec});
            site.see_json(Some(Kind::ClusterPlacementPolicy), policy);
        }
    };
    let label = |name: &'static str| {
        let labelled = namespace(name, &[("quorate.dev/repair", "disabled")]);
        move |site: &mut Site| site.see(Event::upsert(labelled.clone()))
    };

    check(&policy("own"), 0);
    check(&policy("other"), 2);
    check(&label("default"), 0);
    check(&label("web"), 0);
    check(&label("other"), 2);
}
