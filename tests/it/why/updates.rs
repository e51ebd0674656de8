//! Pods that wait during a rolling update or an ordered start.

use serde_json::{Value, json};

use super::advice;
use crate::command::{Dump, check_json, run, saved};

/// The first pod of a StatefulSet fits nowhere, so the others do not exist.
const EARLY: &str = "
{apiVersion: v1, kind: Node, metadata: {name: a}, status: {allocatable: {cpu: 8, pods: 9}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: early, namespace: shop, uid: set}
spec:
  replicas: 3
  selector: {matchLabels: {app: early}}
  template:
    metadata: {labels: {app: early}}
    spec: {containers: [{name: etcd, image: etcd}]}
---
apiVersion: v1
kind: Pod
metadata:
  name: early-0
  namespace: shop
  uid: first
  labels: {app: early}
  ownerReferences:
  - {apiVersion: apps/v1, kind: StatefulSet, name: early, uid: set, controller: true}
spec: {nodeSelector: {disk: fast}, containers: [{name: etcd, image: etcd}]}
status: {phase: Pending}
";

#[test]
fn why_does_not_resume_an_update_that_deletes_all_pods() {
    let change = |object: &mut Value| {
        if object["metadata"]["name"] == "etcd-2" {
            object["spec"]["nodeName"] = Value::Null;
            object["spec"]["nodeSelector"] = json!({"pool": "gone"});
            object["status"] = json!({"phase": "Pending"});
        }
    };
    let report = Dump::of("evidence/recreate").changed(change).json("why shop/etcd-2");
    let changes = report["unblock"].as_array().unwrap().iter();
    let commands: String = changes.map(|change| change["command"].to_string()).collect();
    assert!(commands.contains("OnDelete") && !commands.contains("Recreate"), "{commands}");
}

#[test]
fn a_rollback_first_checks_that_the_update_is_the_same() {
    let answer = Dump::of("deletions/rollback").ask("why");
    let (_, first) = answer.text.split_once("kubectl ").unwrap();
    assert!(first.starts_with("wait --namespace stale statefulset.apps zk --for"), "{answer}");
    assert!(first.split("&&").next().unwrap().contains("{.metadata.generation}=2"), "{answer}");
}

#[test]
fn a_false_owner_leads_to_no_command_outside_the_namespace() {
    let owned_by = |version: &str, kind: &str| {
        let mut dump = Dump::of("deletions/rollback");
        let owner = json!({"apiVersion": version, "kind": kind, "name": "kube-system",
            "uid": "owner", "controller": true});
        dump.get("StatefulSet", "zk")["metadata"]["ownerReferences"] = json!([owner]);
        dump.ask("why stale/zk-2")
    };
    owned_by("v1", "Namespace").omits("kube-system");

    let custom = owned_by("cert-manager.io/v1", "ClusterIssuer");
    let guard = custom.text.find("kube-system --for 'jsonpath={.metadata.namespace}=stale'");
    assert!(guard.unwrap() < custom.text.find("kubectl edit").unwrap(), "{custom}");
}

#[test]
fn an_update_goes_on_if_an_old_pod_stops_first() {
    let first = &advice("postgres-surge", "pg-8f9d-bx")[0];
    check_json(first, &["pg-6b7c-bx on node a1 holds", "Recreate", "no pod of it serves"], &[]);
    let first = &advice("pooler-surge", "pg-pooler-8f9d-bx")[0];
    check_json(first, &["maxUnavailable", "postgresql pg may undo this"], &["statefulset"]);
}

#[test]
fn no_old_pod_stops_for_one_that_cannot_start() {
    let dump = Dump::of("ordinary-day/postgres-surge").changed(|object| {
        if let Some(reason) = object.pointer_mut("/status/containerStatuses/0/state/waiting/reason")
        {
            *reason = json!("ImagePullBackOff");
        }
    });
    let found = dump.json("why db/pg-8f9d-bx");
    check_json(&found["unblock"], &["rollout undo", "pg-6b7c-bx still serves"], &["Recreate"]);
}

#[test]
fn an_update_to_an_absent_scheduler_is_taken_back_for_all_its_pods() {
    let dump = Dump::of("ordinary-day/zalando-too-large").changed(|object| {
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
    let found = dump.json("why db/pg-1");
    check_json(&found["unblock"][0], &["take back", "pg-1/eviction", "pg-2/eviction"], &["resume"]);
}

#[test]
fn a_pod_with_a_reverted_template_is_only_deleted() {
    let found = advice("reverted-template", "cache-leader-2");
    assert_eq!(found.as_array().unwrap().len(), 1, "{found:#}");
    let wanted = ["earlier template", "cache-leader-2/eviction"];
    check_json(&found, &wanted, &["kubectl label", "patch"]);
}

#[test]
fn a_change_is_taken_back_in_the_object_of_the_user() {
    let found = advice("zalando-too-large", "pg-1");
    check_json(&found[0], &["take back the last change of postgresql pg"], &[]);
    check_json(&found, &[], &["kubectl patch", "edit --namespace db statefulset"]);

    let dump = Dump::of("ordinary-day/zalando-too-large").with("postgresql", |object| {
        object["metadata"]["name"] = json!("other");
    });
    let plain = dump.json("why db/pg-1");
    check_json(&plain["unblock"][0]["command"], &["controllerrevision/pg-77c4"], &[]);
}

#[test]
fn why_does_not_blame_a_refusal_that_is_out_of_date() {
    let mut dump = Dump::of("predictions/ordered-not-listed");
    let set = dump.get("StatefulSet", "")["metadata"].clone();
    let object = json!({"kind": "StatefulSet", "namespace": set["namespace"], "name": set["name"]});
    dump.0.push(json!({
        "apiVersion": "v1", "kind": "Event", "reason": "FailedCreate",
        "metadata": {"name": "old", "namespace": set["namespace"]},
        "involvedObject": object,
        "message": "Error creating: no PriorityClass with name old was found",
    }));
    dump.ask("why").says("once cassandra-0 is ready").omits("PriorityClass");
}

#[test]
fn why_lists_the_members_that_an_ordered_start_holds_back() {
    Dump::of("predictions/ordered-not-listed").ask("why").says("db/cassandra-2");
    let parallel = Dump::of("predictions/ordered-not-listed").with("StatefulSet", |set| {
        set["spec"]["podManagementPolicy"] = json!("Parallel");
    });
    parallel.ask("why").omits("db/cassandra-2");
}

#[test]
fn why_shows_the_cause_before_the_members_that_wait_for_it() {
    let file = saved(EARLY);

    let answer = run("why --snapshot", &[&file]);
    answer.starts_with("shop/early has not started");
    answer.says("Pending: pod shop/early-0");
    assert!(
        answer.text.ends_with("early-1 and early-2 will be created once early-0 is ready."),
        "{answer}"
    );

    run("why early-1 --snapshot", &[&file]).says("why early-0 has no node").omits("Parallel");
}
