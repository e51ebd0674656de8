//! What commands say about extenders, which they never call, and about newer clusters.

use serde_json::{Value, json};

use super::{POOL, check, experiment, run, written};

/// The dump of an etcd that Quorate has placed, with a change to each object.
fn dump(name: &str, change: impl Fn(&mut Value)) -> String {
    let fields = format!("{POOL}\ndatabases: [{{name: db, engine: etcd, size: 3}}]");
    let output = run(&format!("dump {}", experiment(&format!("{name}.yaml"), &fields)));
    let mut dump: Value = serde_json::from_slice(&output.stdout).unwrap();
    for item in dump["items"].as_array_mut().unwrap() {
        if item["kind"] == "StatefulSet" {
            item["spec"]["template"]["spec"]["schedulerName"] = json!("quorate");
        }
        change(item);
    }
    written(&format!("{name}.json"), &dump.to_string())
}

#[test]
fn a_forecast_does_not_promise_the_return_of_a_pod_that_is_older_than_the_extender() {
    let dump = dump("before-extender", |item| {
        if item["kind"] == "PersistentVolume" {
            item["spec"]["nodeAffinity"].take();
        }
    });
    let config = "{apiVersion: quorate.dev/v1alpha1, kind: SchedulerConfiguration, \
                  extenders: [{urlPrefix: 'http://x.invalid', filterVerb: filter}]}";
    let config = written("extender.yaml", config);
    for event in ["lose", "drain -l"] {
        let line = format!("what-if {event} topology.kubernetes.io/zone=a {dump}");
        assert!(!String::from_utf8_lossy(&run(&line).stdout).contains("an extender"));
        check(&format!("{line} {config}"), 0, &["depends on an extender"]);
    }
}

#[test]
fn check_and_why_quote_the_error_of_an_extender() {
    let dump = dump("dead-extender", |item| {
        if item["kind"] == "Pod" && item["metadata"]["name"] == "db-0-2" {
            item["metadata"]["annotations"] = json!({"quorate.dev/extenders": "true"});
            item["spec"]["nodeName"] = json!("");
            item["status"]["conditions"] = json!([{"type": "PodScheduled", "status": "False",
                "reason": "SchedulerError", "message": "connection refused"}]);
        }
    });
    check(&format!("check {dump}"), 1, &["db-0-2", "connection refused", "Quorate can reach it"]);
    let why = String::from_utf8(run(&format!("why db-0-2 {dump} -o json")).stdout).unwrap();
    assert!(why.contains("next node is not known") && why.contains("connection refused"), "{why}");
}

#[test]
fn check_warns_of_a_newer_release() {
    let dump = dump("newer-release", |item| {
        if item["kind"] == "Node" {
            item["status"]["nodeInfo"] = json!({"kubeletVersion": "v1.99.0-gke.1"});
        }
    });
    check(&format!("check {dump}"), 0, &["Kubernetes 1.99 is newer than"]);
}
