//! What a search cluster says about itself: its health, and the roles of its nodes.

use quorate::internal::groups::file;
use serde_json::{Value, json};

use crate::clusters::{Set, dump, set, stopping_zones};
use crate::command::{Dump, refused, run, saved};
use crate::fix::reader::list;

fn opensearch(health: &str) -> Dump {
    Dump::of("kinds/opensearch-red").set("find", "status.health", json!(health))
}

fn eck(health: &str) -> Dump {
    let pods = set("logs-es-all", "elasticsearch:9", "abc")
        .label("common.k8s.elastic.co/type", "elasticsearch")
        .label("elasticsearch.k8s.elastic.co/cluster-name", "logs")
        .label("elasticsearch.k8s.elastic.co/node-master", "true")
        .label("elasticsearch.k8s.elastic.co/node-data", "true");
    let resource = json!({"apiVersion": "elasticsearch.k8s.elastic.co/v1", "kind": "Elasticsearch",
        "metadata": {"name": "logs", "namespace": "shop"}, "status": {"health": health}});
    let budget = json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"name": "logs", "namespace": "shop"},
        "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"set": "logs-es-all"}}}});
    dump(&[pods], &[resource, budget])
}

/// With the API group and the labels that the operator had up to release 2.8.
fn old_opensearch(health: &str) -> Dump {
    let dump = opensearch(health).replace("opensearch.org/v1", "opensearch.opster.io/v1");
    dump.replace("opensearch.org/", "opster.io/")
}

fn dumped(dump: &Dump) -> Dump {
    Dump(list(&dump.ask("dump").json()["items"]).cloned().collect())
}

#[test]
#[ignore = "needs more time"]
fn ill_health_takes_the_check_mark_and_fails_only_the_gate_for_unknowns() {
    let check = |dump: Dump, is_ill: bool| {
        let dump = dumped(&dump);
        dump.ask("audit --fail-on unknown").exits(is_ill.into()).says_if(!is_ill, "✓");
        let report = dump.ask("audit -ojson --fail-on risk,placement,down").exits(0).json();
        let findings = list(&report["findings"]).filter(|it| it["kind"] == "unhealthy");
        assert_eq!(findings.count(), usize::from(is_ill));
    };
    check(opensearch("green"), false);
    check(opensearch("yellow"), true);
    check(old_opensearch("red"), true);
    check(eck("green"), false);
    check(eck("unknown"), true);
    assert_eq!(eck("red").json("audit")["groups"][0]["serves"], Value::Null);
}

#[test]
#[ignore = "needs more time"]
fn ill_health_is_a_doubt_that_fails_no_gate_of_a_drain_or_an_upgrade() {
    for health in ["green", "yellow", "red"] {
        let is_ill = health != "green";
        for command in ["what-if drain n1", "what-if upgrade n1"] {
            let dump = opensearch(health);
            let line = format!("{command} --fail-on stop,blocked");
            dump.ask(&line).exits(0).says_if(is_ill, &format!("its health is {health}"));
            assert_eq!(dump.json(command)["unhealthy"] != json!({}), is_ill, "{command}");
        }
    }
}

#[test]
fn a_single_node_may_be_yellow() {
    let single = |health| {
        let dump = eck(health).without(&["logs-es-all-1", "logs-es-all-2"]);
        dump.with("StatefulSet", |it| it["spec"]["replicas"] = json!(1))
    };
    single("yellow").ask("audit --fail-on risk,down,unknown").exits(0).omits("yellow");
    single("red").ask("audit --fail-on unknown").exits(1).says("its health is red");
}

#[test]
fn a_dump_keeps_no_other_word_of_a_status() {
    let dump = opensearch("hunter2").set("find", "status.phase", json!("hunter2"));
    dump.ask("dump").omits("hunter2");
    dumped(&dump).ask("audit --fail-on unknown").exits(1).says("does not know its health");
}

#[test]
fn health_changes_no_plan() {
    let plan = |health| {
        let crowded = eck(health).set("logs-es-all-2", "spec.nodeName", json!("a2"));
        crowded.json("plan")["moves"].take()
    };
    assert_ne!(plan("green"), json!([]));
    assert_eq!(plan("red"), plan("green"));
}

#[test]
fn a_preset_can_name_another_field() {
    let preset = |path| saved(&file("opensearch").unwrap().replace("status.health", path));
    let dump = opensearch("green").set("find", "status.cluster", json!({"state": "Red"}));
    let input = dumped(&dump).file();
    run("audit --presets", &[&preset("status.cluster.state"), &input]).says("its health is red");
    refused("audit --presets", &[&preset("spec.health"), &input])
        .says("customResource.health: \"spec.health\": expected a path such as status.health");
}

pub fn pool(name: &str, roles: &str, zones: &str) -> Set {
    let pods = set(&format!("logs-{name}"), "opensearchproject/opensearch:3", zones)
        .with(&[&format!("node.roles={roles}")])
        .label("opensearch.org/opensearch-cluster", "logs")
        .label("opensearch.org/opensearch-nodepool", name);
    match roles.contains("cluster_manager") {
        true => pods.label("opensearch.role", "cluster_manager"),
        false => pods,
    }
}

#[test]
#[ignore = "needs more time"]
fn the_roles_of_opensearch_decide_which_pods_hold_shards() {
    let check = |pools: &[Set], data: u32, zones: &str| {
        let dump = dump(pools, &[]);
        let report = dump.json("audit");
        let sizes = list(&report["groups"]).filter(|it| it["part"] == "data").map(|it| &it["size"]);
        assert_eq!(Value::from_iter(sizes.cloned()), json!([data]));
        assert_eq!(stopping_zones(&dump), zones);
    };
    let mixed = |zones| pool("all", "cluster_manager,data", zones);
    let managers = pool("managers", "cluster_manager", "aabbc");
    check(&[mixed("abc")], 3, "");
    check(&[mixed("aabbc")], 5, "ab");
    check(&[mixed("abc"), pool("hot", "data", "abc")], 6, "abc");
    check(&[managers.clone(), pool("hot", "data,ingest", "abc")], 3, "");
    check(&[managers, pool("hot", "data", "a"), pool("in", "ingest", "b")], 1, "a");
}
