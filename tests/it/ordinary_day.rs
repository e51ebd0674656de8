//! Rolling updates, ended pods and fields of operators: the right verdict, and advice that works.

use serde_json::{Value, json};

use crate::command::quorate;

fn file(name: &str) -> String {
    format!("tests/data/ordinary-day/{name}")
}

/// The exit code and the JSON of a command.
fn run(arguments: &str, source: &[&str]) -> (i32, Value) {
    let words: Vec<&str> = arguments.split(' ').collect();
    let output = quorate(&[&words, source, &["--output", "json"]].concat());
    let errors = String::from_utf8_lossy(&output.stderr);
    let report = serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{errors}"));
    (output.status.code().unwrap(), report)
}

fn of_dump(arguments: &str, case: &str) -> Value {
    run(arguments, &["--snapshot", &file(&format!("{case}.json"))]).1
}

/// The same for a copy of a case in which each object is changed.
fn of_changed(arguments: &str, case: &str, change: impl Fn(&mut Value)) -> Value {
    let text = std::fs::read(file(&format!("{case}.json"))).unwrap();
    let mut dump: Value = serde_json::from_slice(&text).unwrap();
    dump["items"].as_array_mut().unwrap().iter_mut().for_each(change);
    let thread = std::thread::current();
    let copy = format!("{}/{}.json", env!("CARGO_TARGET_TMPDIR"), thread.name().unwrap());
    std::fs::write(&copy, dump.to_string()).unwrap();
    run(arguments, &["--snapshot", &copy]).1
}

fn of_manifest(arguments: &str, case: &str) -> (i32, Value) {
    run(arguments, &["--manifests", &file(&format!("{case}.yaml")), "--example-zones"])
}

#[track_caller]
fn check(value: &Value, wanted: &[&str], unwanted: &[&str]) {
    let text = value.to_string();
    for part in wanted {
        assert!(text.contains(part), "lacks {part:?}: {value:#}");
    }
    for part in unwanted {
        assert!(!text.contains(part), "has {part:?}: {value:#}");
    }
}

fn advice(case: &str, pod: &str) -> Value {
    of_dump(&format!("why db/{pod}"), case)["unblock"].take()
}

fn of_groups(report: &Value, field: &str) -> Value {
    report["groups"].as_array().unwrap().iter().map(|group| group[field].clone()).collect()
}

#[test]
fn the_new_pod_of_a_deployment_is_no_second_member() {
    for case in ["postgres-surge", "pooler-surge"] {
        let report = of_dump("audit", case);
        check(&of_groups(&report, "serves"), &["true"], &["false"]);
        check(&report["findings"], &[], &["membersDown", "membersMissing"]);
    }
    check(&of_dump("what-if lose node=a1", "postgres-surge")["groups"], &["db/pg"], &[]);
}

#[test]
fn an_update_goes_on_if_an_old_pod_stops_first() {
    let first = &advice("postgres-surge", "pg-8f9d-bx")[0];
    check(first, &["pg-6b7c-bx on node a1 holds", "Recreate", "no pod of it serves"], &[]);
    let first = &advice("pooler-surge", "pg-pooler-8f9d-bx")[0];
    check(first, &["maxUnavailable", "postgresql pg may undo this"], &["statefulset"]);
}

#[test]
fn no_old_pod_stops_for_one_that_cannot_start() {
    let found = of_changed("why db/pg-8f9d-bx", "postgres-surge", |object| {
        if let Some(reason) = object.pointer_mut("/status/containerStatuses/0/state/waiting/reason")
        {
            *reason = json!("ImagePullBackOff");
        }
    });
    check(&found["unblock"], &["rollout undo", "pg-6b7c-bx still serves"], &["Recreate"]);
}

#[test]
fn an_update_to_an_absent_scheduler_is_taken_back_for_all_its_pods() {
    let found = of_changed("why db/pg-1", "zalando-too-large", |object| {
        if object["metadata"]["name"] == "pg-2" {
            object["metadata"]["labels"]["controller-revision-hash"] = json!("pg-5d8f");
            object["spec"]["nodeName"] = json!("");
        }
        if object["kind"] == "Pod" && object["metadata"]["name"] != "pg-0" {
            object["spec"]["schedulerName"] = json!("kube-scheduler");
            object["spec"]["containers"][0]["resources"] = json!({});
            object["status"] = json!({"phase": "Pending"});
        }
    });
    check(&found["unblock"][0], &["take back", "pg-1/eviction", "pg-2/eviction"], &["resume"]);
}

#[test]
fn a_pod_with_a_reverted_template_is_only_deleted() {
    let found = advice("reverted-template", "cache-leader-2");
    assert_eq!(found.as_array().unwrap().len(), 1, "{found:#}");
    check(&found, &["earlier template", "cache-leader-2/eviction"], &["kubectl label", "patch"]);
}

#[test]
fn a_drain_counts_on_the_newer_template() {
    let pending = |cpu: &'static str| {
        let report = of_changed("what-if drain n1", "zalando-too-large", |object| {
            if object["kind"] == "StatefulSet" {
                let container = &mut object["spec"]["template"]["spec"]["containers"][0];
                container["resources"]["requests"]["cpu"] = json!(cpu);
            }
        });
        report["nodes"][0]["steps"][0]["pending"].clone()
    };
    assert_eq!([pending("32"), pending("1")], [json!(["db/pg-0"]), json!([])]);
}

#[test]
fn a_change_is_taken_back_in_the_object_of_the_user() {
    let found = advice("zalando-too-large", "pg-1");
    check(&found[0], &["take back the last change of postgresql pg"], &[]);
    check(&found, &[], &["kubectl patch", "edit --namespace db statefulset"]);

    let plain = of_changed("why db/pg-1", "zalando-too-large", |object| {
        if object["kind"] == "postgresql" {
            object["metadata"]["name"] = json!("other");
        }
    });
    check(&plain["unblock"][0]["command"], &["controllerrevision/pg-77c4"], &[]);
}

#[test]
fn a_node_is_advised_only_if_the_pod_would_fit_on_it() {
    let pod = "why db/logs-es-default-2";
    check(&of_dump(pod, "local-volume-full")["unblock"], &["web-6b7c-bx"], &["add a node"]);

    // With this affinity, the volume is one of a zone or a rack that has only this node.
    let found = of_changed(pod, "local-volume-full", |object| {
        let terms = "/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0";
        if let Some(term) = object.pointer_mut(terms) {
            let rack = format!("rack-{}", term["values"][0].as_str().unwrap());
            *term = json!({"key": "rack", "operator": "In", "values": [rack]});
        } else if object["kind"] == "Node" {
            let rack = format!("rack-{}", object["metadata"]["name"].as_str().unwrap());
            object["metadata"]["labels"]["rack"] = json!(rack);
        }
    });
    check(&found["unblock"], &["add a node like n3"], &[]);
}

#[test]
fn advice_knows_what_claims_can_do() {
    check(&of_dump("fix db/pg", "one-claim-budget"), &["each with its own claim"], &[]);
    let first = &advice("no-storage-class", "ring-0")[0];
    check(first, &["has no StorageClass", "default"], &["WaitForFirstConsumer"]);
    let (_, lost) = run("why shop/mq-server-0", &["--snapshot", &file("zfs-lost.yaml")]);
    check(&lost["unblock"][0], &["no longer exists"], &["add a node"]);
}

#[test]
fn a_replica_that_a_drain_has_moved_can_become_the_primary() {
    let drain = of_dump("what-if drain n1", "cnpg-together-drain");
    assert_eq!(drain["nodes"][0]["blocked"], json!([]), "{drain:#}");
    assert_eq!(drain["nodes"][0]["steps"][1]["replacedPrimaries"], json!(["db/pg-1"]));
    assert_eq!((&drain["stops"], &drain["mayStop"]), (&json!([]), &json!({})));
    assert_eq!(of_dump("audit", "cnpg-together-drain")["drains"], json!([]));

    let without_room = of_changed("audit", "cnpg-together-drain", |object| {
        if object["kind"] == "Node" && object["metadata"]["name"] != "n1" {
            object["spec"] = json!({"unschedulable": true});
        }
    });
    check(&without_room["drains"], &["pg-primary"], &[]);
}

#[test]
fn a_member_that_has_ended_is_listed_and_replaced() {
    let first = &advice("preempted-completed", "cache-redis-1")[0];
    check(first, &["has ended (Succeeded, PreemptionByScheduler)", "/eviction"], &[]);
    check(&of_dump("why", "preempted-completed")["down"], &["cache-redis-1"], &[]);
    check(&of_dump("audit", "preempted-completed")["findings"], &["cache-redis-1 has ended"], &[]);

    // Another pod has its room, so a new pod alone does not help.
    let first = &advice("rejected-by-kubelet", "docs-2")[0];
    check(first, &["OutOfcpu", "web-6b7c-bx/eviction", "docs-2/eviction"], &[]);
}

#[test]
fn the_objects_of_an_operator_beat_its_defaults() {
    check(&of_groups(&of_dump("audit", "kafka-offsets-one"), "unknown"), &["offsets.topic"], &[]);
    check(
        &of_dump("audit", "zalando-too-large")["groups"],
        &["synchronous standby"],
        &["asynchronous\""],
    );
    let (exit, report) = run("audit", &["--snapshot", &file("redis-pairs-apart.json")]);
    assert_eq!(exit, 0, "{report:#}");
    check(&report["groups"], &["the same ordinal"], &[]);

    let survivors =
        [("kubeblocks-pair", "n2"), ("vm-factor-three", "n1"), ("zookeeper-in-kafka-image", "n1")];
    for (case, node) in survivors {
        check(&of_dump("audit", case)["groups"], &["canLose"], &["\"kafka\""]);
        assert_eq!(
            of_dump(&format!("what-if lose node={node}"), case)["groups"],
            json!([]),
            "{case}"
        );
    }
}

#[test]
fn manifests_get_the_rules_that_their_operator_applies() {
    let gate = "audit --fail-on risk,not-guaranteed";
    let (exit, report) = of_manifest(gate, "cnpg-failover-quorum");
    assert_eq!((exit, of_groups(&report, "canLose")), (1, json!([1])));
    for case in ["percona-spread", "eck-zones"] {
        let (exit, report) = of_manifest("audit", case);
        assert_eq!(exit, 0, "{case}: {report:#}");
        let zones = &report["groups"][0]["spread"]["topology.kubernetes.io/zone"];
        assert_eq!(zones, "guaranteed", "{case}: {report:#}");
    }
    let (exit, report) = of_manifest("audit", "mongodb-hidden");
    assert_eq!((exit, of_groups(&report, "size")), (0, json!([3])), "{report:#}");

    let source = ["--manifests", &file("percona-key.yaml"), "--snapshot", &file("nodes.yaml")];
    let output = quorate(&[&["audit", "--fail-on", "not-guaranteed"], &source[..]].concat());
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("replaces antiAffinityTopologyKey"));
}

#[test]
fn a_dump_without_nodes_lists_its_databases_as_unknown() {
    let report = of_changed("audit", "vm-factor-three", |object| {
        if object["kind"] == "Node" {
            *object = json!({"apiVersion": "v1", "kind": "ConfigMap"});
        }
    });
    check(&of_groups(&report, "unknown"), &["are missing"], &[]);
    assert_eq!(of_groups(&report, "serves"), json!([true]));
}

#[test]
fn the_old_job_of_an_instance_goes_only_with_a_lost_volume() {
    let commands = |phase: &'static str| {
        let report = of_changed("why db/pg-2", "cnpg-together-drain", |object| {
            if object["metadata"]["name"] == "pg-2" && object["kind"] == "Pod" {
                object["spec"]["nodeName"] = json!("");
                object["status"] = json!({"phase": "Pending"});
            } else if object["metadata"]["name"] == "pg-2" {
                object["status"]["phase"] = json!(phase);
            }
        });
        report["unblock"].clone()
    };
    check(&commands("Lost"), &["delete jobs", "cnpg.io/instanceName=pg-2"], &["if-lost"]);
    check(&commands("Bound"), &[], &["delete jobs"]);
}
