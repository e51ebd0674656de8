//! The switchovers of CloudNativePG and of Zalando's operator.

use serde_json::json;

use super::THREE;
use super::site::{Disks, cordoned, site};
use crate::command::Dump;

fn postgres(members: &str, disks: Disks) -> Dump {
    site(THREE, disks).cloudnative_pg(members, "b1").dump
}

#[test]
#[ignore = "needs more time"]
fn the_old_primary_counts_in_the_budget_of_the_replicas() {
    let pending = cordoned(postgres("a1 b1 c1:pending", Disks::Local), "c1", 500);
    let cases = [
        (pending, "a1"),
        (postgres("a1 a1 b1", Disks::Local), "a1"),
        (postgres(THREE, Disks::Zonal), "c1 a1"),
        (site(THREE, Disks::Network).apart().cloudnative_pg(THREE, "b1").dump, "b1 a1"),
    ];
    for (dump, nodes) in cases {
        let answer = dump.ask(&format!("what-if drain {nodes} --fail-on blocked"));
        answer.exits(1).says("may not complete").says("that budget counts orders-1 too");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_healthy_primary_leaves_after_a_switchover() {
    let cases = [(THREE, Disks::Local), ("a1 b1", Disks::Local), ("a1 a1 b1", Disks::Network)];
    for (members, disks) in cases {
        let dump = postgres(members, disks);
        dump.ask("what-if drain a1").exits(0).says("would complete");
        assert_eq!(dump.json("audit")["drains"], json!([]));
    }
    postgres(THREE, Disks::Local).ask("what-if upgrade").exits(0);
}

/// The drain of a small host moves its replica to the primary on a1. When a1 is drained, `web` can
/// take that small host, and the pending replica uses up the budget that the old primary needs.
#[test]
#[ignore = "needs more time"]
fn an_upgrade_may_hang_if_an_earlier_drain_brings_a_replica_to_the_primary() {
    let cluster = |small: &str| {
        let site = site(THREE, Disks::Network).cloudnative_pg(THREE, "a1 b1");
        let mut dump = site.deployment("web", "a1").dump;
        dump.get("Pod", "web-5d8f-x0")["spec"]["containers"][0]["resources"] =
            json!({"requests": {"cpu": "1"}});
        for (node, cpu) in [("a1", "3"), ("b1", small), ("c1", small)] {
            dump.get("Node", node)["status"]["allocatable"]["cpu"] = json!(cpu);
        }
        dump.json("what-if upgrade")["outcome"].take()
    };
    assert_eq!([cluster("1"), cluster("3")], ["mayHang", "finishes"]);
}

#[test]
fn cloudnative_pg_makes_no_switchover_while_it_lacks_an_instance() {
    let absent = postgres("a1 b1 c1:absent", Disks::Local);
    absent.ask("what-if drain a1").exits(1).says("no switchover while a member has no pod");
    let unready = postgres("a1 b1 c1:unready", Disks::Local);
    unready.ask("what-if drain a1").exits(1).says("while orders-3 is not ready");
}

#[test]
#[ignore = "needs more time"]
fn an_operator_that_is_paused_or_down_makes_no_switchover() {
    let pause = json!({"cnpg.io/reconciliationLoop": "disabled"});
    let paused = postgres(THREE, Disks::Local)
        .with("Cluster", |it| it["metadata"]["annotations"] = pause.clone());
    let down = site(THREE, Disks::Network).zalando("a1 b1", "c1:unready").dump;
    for (dump, cause) in [(paused, "because it is paused"), (down, "none of its pods works")] {
        for command in ["what-if drain a1", "what-if upgrade a1"] {
            dump.ask(&format!("{command} --fail-on blocked")).exits(1).says(cause);
        }
        dump.ask("audit --verbose").says(cause);
    }
}

#[test]
fn zalando_switches_only_at_the_cordon_and_first_moves_a_replica() {
    let dump = site("a1 b1 c1 c2", Disks::Network).zalando("a1 b1", "c1").dump;
    dump.ask("what-if drain a1 --fail-on blocked").exits(0);
    dump.ask("what-if drain a1 b1 --fail-on blocked").exits(0);
    let late = cordoned(dump, "a1", 3_000).ask("what-if drain a1 --fail-on blocked");
    late.exits(1).says("uncordon node a1 and cordon it again");
}

#[test]
#[ignore = "needs more time"]
fn the_drain_cleaner_of_strimzi_is_mentioned() {
    let kafka = || site(THREE, Disks::Network).strimzi(THREE);
    let cleaned = kafka().deployment("strimzi-drain-cleaner", "c1").dump;
    for command in ["what-if drain a1", "what-if upgrade"] {
        cleaned.ask(command).says("strimzi-drain-cleaner denies the evictions of shop/events");
    }
    kafka().dump.ask("what-if drain a1").exits(0).omits("cleaner");
}
