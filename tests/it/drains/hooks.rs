//! What keeps a pod after its eviction was accepted.

use serde_json::json;

use super::site::{Disks, cordoned, site};
use super::{THREE, case};
use crate::command::Dump;
use crate::exit_codes::lives::ago;

fn rabbitmq(members: &str) -> Dump {
    site(THREE, Disks::Local).rabbitmq(members).dump
}

#[test]
#[ignore = "needs more time"]
fn the_hook_of_rabbitmq_hangs_if_a_member_cannot_be_spared() {
    for members in ["a1 b1", "a1 b1 c1:absent"] {
        for command in ["what-if drain a1", "what-if upgrade a1"] {
            let answer = rabbitmq(members).ask(&format!("{command} --fail-on blocked"));
            answer.exits(1).says("the preStop hook of bus-server-0 waits");
        }
    }
    for members in ["a1", THREE] {
        rabbitmq(members).ask("what-if upgrade").exits(0);
    }
}

#[test]
fn a_hook_that_the_kubelet_soon_ends_blocks_nothing() {
    let dump = rabbitmq("a1 b1").set("bus", "spec.terminationGracePeriodSeconds", json!(60));
    // A dump has to keep that limit.
    let dump = Dump(dump.ask("dump").json()["items"].as_array().unwrap().clone());
    dump.ask("what-if drain a1 --fail-on blocked").exits(0);
}

#[test]
#[ignore = "needs more time"]
fn the_hook_of_rabbitmq_protects_nothing_if_two_members_leave_together() {
    rabbitmq("a1 a1 c1").ask("what-if upgrade --fail-on stop").exits(1).says("can stop shop/bus");
}

#[test]
fn a_pod_whose_deletion_is_overdue_may_block() {
    let dump = site(THREE, Disks::Network).etcd(THREE).deployment("web", "a1:stuck b1").dump;
    for command in ["what-if drain a1", "what-if upgrade"] {
        dump.ask(command).exits(1).says("may hang").says("the finalizer example.org/keep");
    }
    dump.ask("what-if drain b1").exits(0);
    let recent = dump.set("web-5d8f-x0", "metadata.deletionTimestamp", json!(ago(4)));
    recent.ask("what-if drain a1").exits(0);
}

#[test]
fn why_names_the_finalizer_that_holds_a_member() {
    case("finalizer").ask("why").says("graceful-shutdown");
}

/// A real kubelet marks the pod as failed once its containers have stopped.
#[test]
#[ignore = "needs more time"]
fn a_member_that_has_ended_under_a_finalizer_may_block_also_during_a_reboot() {
    let dump = site("a1 b1 c1 d1", Disks::Local).etcd("a1:stuck b1 c1").dump;
    let dump = cordoned(dump.set("locks-0", "status.phase", json!("Failed")), "d1", 2);
    for command in ["what-if drain a1", "what-if upgrade --allow-reboot --verbose"] {
        dump.ask(command).exits(1).says("the finalizer example.org/keep");
    }
    dump.ask("why locks-0").says("the finalizer example.org/keep").omits("delete pod");
    dump.ask("what-if upgrade --replace --verbose").omits("shop/data-locks-0");
}
