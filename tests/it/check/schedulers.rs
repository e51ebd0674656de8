//! `check` finds the pods whose scheduler does not run, or is another than was asked for.

use serde_json::{Value, json};

use super::problems;
use crate::clusters::etcd::with_extender;
use crate::clusters::objects::{DEMO, TIKV};
use crate::command::{Dump, run};

#[test]
fn check_finds_pods_whose_scheduler_nobody_runs() {
    let mut dump = Dump::case("11-tikv-two-zones");
    dump.make_pending("zebra-tikv-0");
    dump.get("Pod", "zebra-tikv-0")["spec"]["schedulerName"] = "stork".into();
    dump.ask("check").quiet().exits(1).prints("no scheduler named stork runs");
    run("check --snapshot", &[TIKV]).quiet().exits(0);
}

#[test]
fn a_scheduler_is_gone_if_it_has_left_no_trace_since_a_pod_was_created() {
    let check = |part: &str, field: &str, value: Value, is_gone: bool| {
        let dump =
            Dump::of("day-two/scheduler-gone").set("v0-0", &format!("{part}.{field}"), value);
        let found = problems(&["--snapshot", &dump.file()]);
        assert_eq!(found.len(), usize::from(is_gone), "{field}: {found:?}");
    };
    let condition = |reason| json!([{"type": "PodScheduled", "status": "False", "reason": reason}]);

    check("status", "phase", json!("Pending"), true);
    check("status", "conditions", condition("SchedulingGated"), true);
    check("status", "conditions", condition("Unschedulable"), false);
    check("status", "nominatedNodeName", json!("b1"), false);
    check("spec", "schedulingGates", json!([{"name": "later"}]), false);
    check("metadata", "creationTimestamp", json!("2020-01-01T00:00:00Z"), false);
}

#[test]
fn a_pod_that_waits_for_a_better_node_is_no_problem() {
    let found = problems(&["--snapshot", "tests/data/day-two/patience.json"]);
    assert!(found.iter().all(|check| check["name"] != "scheduler names"), "{found:?}");
}

#[test]
fn check_finds_pods_whose_scheduler_name_was_changed() {
    with_extender(["n0", "n1", "n2"], "stork")
        .ask("check")
        .says("these pods name stork, although their StatefulSet names quorate");
}

#[test]
fn a_check_of_a_dump_says_what_it_cannot_see() {
    run("check --snapshot", &[DEMO])
        .quiet()
        .starts_with("Found no problems, but could not check everything.");
}
