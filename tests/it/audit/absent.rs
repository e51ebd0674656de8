//! A database does not vanish with its pods, and one that is switched off raises no alarm.

use serde_json::{Value, json};

use crate::command::{Dump, saved};

const GATES: &str = "audit --fail-on down,unknown";
const NOW: &str = "2027-01-01T00:00:00Z";

/// Whether the part of a database serves, and its size. Null if the audit does not list it.
fn state(dump: &Dump, cluster: &str, part: &str) -> Value {
    let audit = dump.json("audit");
    let mut groups = audit["groups"].as_array().unwrap().iter();
    let group = groups.find(|it| it["cluster"] == cluster && it["part"] == part);
    group.map_or(Value::Null, |it| json!([it["serves"], it["size"]]))
}

#[test]
fn a_database_without_pods_is_down_if_a_claim_has_data() {
    let dump = Dump::of("reports/cnpg-no-pod");
    assert_eq!(state(&dump, "pg", "instances"), json!([false, 2]));
    dump.ask("audit --fail-on down").exits(1);
    let why = dump.json("why db/pg");
    assert_eq!(why["stopped"][0]["database"], "db/pg");
    assert_eq!(why["missingPods"][0]["database"], "db/pg/instances");
    dump.ask("why").prints("kubectl describe --namespace db cluster.postgresql.cnpg.io pg");

    let kafka = Dump::of("reports/strimzi-no-controllers");
    assert_eq!(state(&kafka, "bus", "controllers"), json!([false, 3]));
    let mut blocks = Dump::of("ordinary-day/kubeblocks-pair");
    blocks.0.retain(|it| it["kind"] != "Pod" || !it.to_string().contains("cache-redis"));
    assert_eq!(state(&blocks, "cache", "redis"), json!([false, 2]));
}

#[test]
#[ignore = "needs more time"]
fn a_volume_that_a_job_still_fills_has_no_data() {
    let dump = Dump::of("reports/cnpg-no-pod").without(&["pg-1"]).set("pg", "status", json!({}));
    assert_eq!(state(&dump, "pg", "instances"), json!([null, 2]));
    dump.ask("audit --fail-on risk,down").exits(0);
    dump.ask(GATES).exits(1);
    assert_eq!(dump.json("why")["missingPods"][0]["database"], "db/pg/instances");
    assert!(dump.json("what-if upgrade")["now"]["unknown"]["db/pg/instances"].is_string());
}

#[test]
fn what_is_switched_off_stays_quiet() {
    let stuck = Dump::of("reports/cnpg-no-pod");
    let standby = json!({"enabled": true});
    let dumps = [
        Dump::of("reports/cnpg-hibernated"),
        Dump::of("reports/cnpg-hibernated").set("pg", "spec.replica", standby),
        stuck.clone().set("pg", "spec.instances", json!(0)),
        stuck.set("pg", "metadata.deletionTimestamp", json!(NOW)),
    ];
    for dump in dumps {
        assert_eq!(state(&dump, "pg", "instances"), Value::Null);
    }
}

#[test]
fn the_pools_that_a_deleted_kafka_leaves_behind_are_no_outage() {
    let mut dump = Dump::of("reports/strimzi-no-controllers").without(&["Kafka"]);
    dump.copy("Pod", "bus-broker-3", "web")["metadata"]["labels"] = json!({});
    dump.get("Pod", "web")["metadata"]["ownerReferences"] = json!([]);
    let dump = dump.without(&["bus-broker-3", "bus-broker-4", "bus-broker-5"]);
    assert_eq!(state(&dump, "bus", "controllers"), json!([null, 3]));
}

#[test]
#[ignore = "needs more time"]
fn a_deployment_gives_the_size_also_during_a_rollout() {
    let monitors = |dump: &Dump| state(dump, "db", "mon");
    let ceph = Dump::of("evidence/ceph-zone-pool");
    assert_eq!(monitors(&ceph), json!([true, 3]));
    let pods = ["rook-ceph-mon-a-7c9-x", "rook-ceph-mon-b-7c9-x", "rook-ceph-mon-c-7c9-x"];
    assert_eq!(monitors(&ceph.clone().without(&pods[..1])), json!([true, 3]));
    assert_eq!(monitors(&ceph.clone().without(&pods[..2])), json!([false, 3]));
    assert_eq!(monitors(&ceph.clone().without(&pods)), json!([false, 3]));

    let mut rollout = Dump::of("operators/cloudnative-pg");
    let before = rollout.json("audit")["groups"].clone();
    rollout.copy("ReplicaSet", "orders-pooler", "orders-pooler-new")["spec"]["replicas"] = json!(1);
    assert_eq!(rollout.json("audit")["groups"], before);
}

#[test]
fn another_known_resource_without_a_group_is_not_known() {
    let mut dump = Dump::of("reports/cnpg-hibernated");
    dump.0.push(json!({
        "apiVersion": "rabbitmq.com/v1beta1", "kind": "RabbitmqCluster", "spec": {"replicas": 3},
        "metadata": {"name": "queue", "namespace": "db", "uid": "7"},
    }));
    assert_eq!(state(&dump, "queue", ""), json!([null, 3]));
    dump.ask("audit --fail-on risk,down").exits(0);
    dump.ask(GATES).exits(1);
    dump.clone().set("queue", "spec", json!({})).ask(GATES).exits(1);
    dump.clone().set("queue", "spec.stopped", json!(true)).ask(GATES).exits(0);
    dump.set("queue", "spec.replicas", json!(0)).ask(GATES).exits(0);
}

#[test]
fn a_dump_without_stateful_sets_gets_a_warning() {
    let dump = Dump::of("charts/minio-four");
    assert!(!dump.ask("audit").stderr.contains("StatefulSets"));
    dump.without(&["StatefulSet"]).ask("audit").warns("has no StatefulSets");
}

#[test]
#[ignore = "needs more time"]
fn a_database_without_pods_is_selected_and_accepted_like_any_other() {
    let dump = Dump::of("reports/cnpg-no-pod");
    for (selector, code) in
        [("tier!=test", 1), ("cnpg.io/cluster=pg", 1), ("cnpg.io/cluster=ok", 0)]
    {
        dump.ask(&format!("audit --fail-on down --selector {selector}")).exits(code);
    }
    dump.ask(&format!("audit --accept {}", saved("db/pg: a test"))).exits(0);

    // Without its volume, the database is not known. An annotation accepts that, but no outage.
    let annotated = dump.set("pg", "metadata.annotations", json!({"quorate.dev/accept": "a test"}));
    annotated.ask("audit").exits(1);
    let new = annotated.without(&["pg-1"]).set("pg", "status", json!({}));
    assert_eq!(new.json("audit")["accepted"][0]["group"], "db/pg/instances");
}

#[test]
fn a_pool_without_pods_counts_beside_one_that_runs() {
    let mut dump = Dump::of("reports/strimzi-no-controllers");
    dump.get("KafkaNodePool", "controller")["spec"]["roles"] = json!(["broker"]);
    assert_eq!(state(&dump, "bus", "brokers"), json!([false, 6]));
    assert_eq!(dump.json("why")["missingPods"][0]["database"], "db/bus/brokers");
    let new = dump.without(&["data-0-bus-controller-0", "data-0-bus-controller-1"]);
    assert_eq!(
        state(&new.without(&["data-0-bus-controller-2"]), "bus", "brokers"),
        json!([null, 6])
    );
}
