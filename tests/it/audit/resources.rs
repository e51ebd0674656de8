//! `--manifests` with the custom resources of operators.

use serde_json::{Value, json};

use super::of_groups;
use crate::clusters::{ZONE, set};
use crate::command::{Answer, json, refused, run, saved_list};

fn audit(objects: &[Value], flags: &str) -> Answer {
    run(flags, &["--manifests", &saved_list(objects), "--example-zones"])
}

fn resource(api_version: &str, kind: &str, spec: Value) -> Value {
    json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": "db"}, "spec": spec})
}

/// Each group has its part, its size, and what the manifests do for its zones.
#[track_caller]
fn check(objects: &[Value], expected: &[&str]) {
    let report = audit(objects, "--output json").json();
    let groups = report["groups"].as_array().unwrap().iter().map(|group| {
        format!("{} {} {}", group["part"], group["size"], group["spread"][ZONE]).replace('"', "")
    });
    assert_eq!(groups.collect::<Vec<_>>(), expected);
}

#[test]
#[ignore = "needs more time"]
fn members_and_their_rules_come_from_the_resource() {
    let postgres = |affinity: Value| {
        resource("postgresql.cnpg.io/v1", "Cluster", json!({"instances": 3, "affinity": affinity}))
    };
    check(&[postgres(Value::Null)], &["instances 3 allowed"]);
    let required = json!({"podAntiAffinityType": "required", "topologyKey": ZONE});
    check(&[postgres(required)], &["instances 3 guaranteed"]);

    let apart = json!({"name": "rs0", "size": 3, "affinity": {"antiAffinityTopologyKey": ZONE}});
    let pxc = resource("pxc.percona.com/v1", "PerconaXtraDBCluster", json!({"pxc": apart}));
    check(&[pxc], &["pxc 3 guaranteed"]);
    let mongodb = json!({"replsets": [apart]});
    let mongodb = resource("psmdb.percona.com/v1", "PerconaServerMongoDB", mongodb);
    check(&[mongodb], &["replset/rs0 3 guaranteed"]);

    let rabbitmq = resource("rabbitmq.com/v1beta1", "RabbitmqCluster", json!({"replicas": 3}));
    check(&[rabbitmq], &["nodes 3 allowed"]);

    let sets = json!({"nodeSets": [{"name": "all", "count": 5}]});
    let search = resource("elasticsearch.k8s.elastic.co/v1", "Elasticsearch", sets);
    check(&[search], &["data 5 allowed", "masters 5 allowed"]);

    let roles = json!({"replicas": 3, "roles": ["controller"]});
    let mut pool = resource("kafka.strimzi.io/v1", "KafkaNodePool", roles);
    pool["metadata"]["labels"] = json!({"strimzi.io/cluster": "db"});
    check(&[resource("kafka.strimzi.io/v1", "Kafka", json!({})), pool], &["controllers 3 allowed"]);
}

#[test]
fn other_databases_are_named_and_count_as_unknown() {
    let etcd = set("meta", "etcd:3", "---").manifest();
    let graph = resource("example.com/v1", "Graph", json!({"storaged": {"replicas": 3}}));
    let monitor = resource("monitoring.coreos.com/v1", "ServiceMonitor", json!({"sampleSize": 3}));
    audit(&[etcd.clone(), monitor], "--fail-on unknown").exits(0);

    for objects in [&[graph.clone()][..], &[graph, etcd]] {
        let answer = audit(objects, "--fail-on unknown");
        answer.exits(1).says("Graph default/db");
        answer.omits("No database would stop");
    }
}

#[test]
fn a_wrong_field_is_an_error_that_names_the_resource() {
    let wrong = resource("postgresql.cnpg.io/v1", "Cluster", json!({"instances": "three"}));
    refused("--example-zones --manifests", &[&saved_list(&[wrong])]).says("Cluster default/db");
}

#[test]
fn example_zones_have_the_hosts_that_pods_name() {
    let path = "tests/data/cases/manifests-named-hosts/manifests.json";
    let report = json("--example-zones --manifests", &[path]);
    assert_eq!(report["groups"][0]["placed"], 2, "{report:#}");
}

#[test]
fn manifests_get_the_rules_that_their_operator_applies() {
    let audit = |flags: &str, case: &str| {
        let file = format!("tests/data/ordinary-day/{case}.yaml");
        run(&format!("audit -o json --example-zones {flags}"), &["--manifests", &file])
    };
    let report = audit("--fail-on risk,not-guaranteed", "cnpg-failover-quorum").exits(1).json();
    assert_eq!(of_groups(&report, "canLose"), json!([1]));
    for case in ["percona-spread", "eck-zones"] {
        let report = audit("", case).exits(0).json();
        let zones = &report["groups"][0]["spread"]["topology.kubernetes.io/zone"];
        assert_eq!(zones, "guaranteed", "{case}: {report:#}");
    }
    let report = audit("", "mongodb-hidden").exits(0).json();
    assert_eq!(of_groups(&report, "size"), json!([3]), "{report:#}");

    let [key, nodes] =
        ["percona-key", "nodes"].map(|it| format!("tests/data/ordinary-day/{it}.yaml"));
    let answer = run("audit --fail-on not-guaranteed --manifests", &[&key, "--snapshot", &nodes]);
    answer.exits(1).warns("replaces antiAffinityTopologyKey");
}
