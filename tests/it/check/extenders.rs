//! What `check` says about extenders, which it never calls, and about newer clusters.

use serde_json::json;

use crate::clusters::etcd::{placed_etcd, with_extender};
use crate::simulator::{check, run};

#[test]
fn pods_that_need_an_extender_are_named() {
    for command in ["why", "check"] {
        with_extender(["", "", ""], "quorate")
            .ask(command)
            .says("topolvm.io/capacity")
            .says("scheduler extender");
    }
}

#[test]
fn check_and_why_quote_the_error_of_an_extender() {
    let dump = placed_etcd(|item| {
        if item["kind"] == "Pod" && item["metadata"]["name"] == "db-0-2" {
            item["metadata"]["annotations"] = json!({"quorate.dev/extenders": "true"});
            item["spec"]["nodeName"] = json!("");
            item["status"]["conditions"] = json!([{"type": "PodScheduled", "status": "False",
                "reason": "SchedulerError", "message": "connection refused"}]);
        }
    });
    check(&format!("check {dump}"), 1, &["db-0-2", "connection refused", "Quorate can reach it"]);
    let why = run(&format!("why db-0-2 {dump} -o json")).stdout;
    assert!(why.contains("next node is not known") && why.contains("connection refused"), "{why}");
}

#[test]
fn check_warns_of_a_newer_release() {
    let dump = placed_etcd(|item| {
        if item["kind"] == "Node" {
            item["status"]["nodeInfo"] = json!({"kubeletVersion": "v1.99.0-gke.1"});
        }
    });
    check(&format!("check {dump}"), 0, &["Kubernetes 1.99 is newer than"]);
}
