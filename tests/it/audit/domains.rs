//! Failure domains and the sizes of databases in the report.

use serde_json::json;

use crate::clusters::yaml::{host, members, three_zones};
use crate::command::{json, refused, run, saved, saved_as};

#[test]
fn two_zones_that_both_have_a_rack_1_lose_their_quorums_by_zone() {
    let nodes = host("a1", "zone-a", "rack-1")
        + &host("a2", "zone-a", "rack-2")
        + &host("b1", "zone-b", "rack-1");
    let dump = saved(&(nodes + &members(&["a1", "a2", "b1"])));
    let report = run("audit -o json --snapshot", &[&dump]).exits(1).json();
    assert_eq!(report["schema"], "quorate.dev/audit/v2");
    let group = &report["groups"][0];
    assert_eq!((&group["namespace"], &group["cluster"]), (&"db".into(), &"etcd".into()));
    assert_eq!((&group["size"], &group["sizeSource"]), (&3.into(), &"statefulSet".into()));
    assert_eq!((&group["rule"], &group["canLose"]), (&"majority".into(), &1.into()));
    let level = |key: &str| {
        let levels = group["levels"].as_array().unwrap();
        levels.iter().find(|level| level["key"] == key).unwrap()
    };
    let zone = level("topology.kubernetes.io/zone");
    assert_eq!((&zone["maxMembers"], &zone["feasible"]), (&2.into(), &false.into()));
    assert_eq!(zone["lostBy"], json!(["zone-a"]));
    let rack = level("topology.kubernetes.io/rack");
    let domains: Vec<_> =
        rack["members"].as_array().unwrap().iter().map(|m| &m["domain"]).collect();
    assert_eq!(domains, ["zone-a/rack-1", "zone-a/rack-2", "zone-b/rack-1"]);
    let finding = &report["findings"][0];
    assert_eq!((&finding["severity"], &finding["group"]), (&"high".into(), &"db/etcd".into()));
    assert_eq!(finding["domains"], serde_json::json!(["zone-a"]));
    assert!(!finding["remedy"]["text"].as_str().unwrap().is_empty());
}

#[test]
fn a_group_stops_only_if_both_redundant_feeds_fail() {
    let dump = saved(&(three_zones() + &members(&["a1", "b1", "c1"])));
    let feeds = saved(
        "apiVersion: quorate.dev/v1alpha1\nkind: Infrastructure\n\
         domains: [{ name: feed-a }, { name: feed-b }]\n\
         hosts: [{ nodes: [a1, b1], requires: any, on: [feed-a, feed-b] }]\n",
    );
    let input = ["--snapshot", &dump, "--infrastructure", &feeds];
    let report = run("audit -o json", &input).exits(0).json();
    assert_eq!(report["domains"]["feed-a"]["hosts"], 0);
    assert_eq!(report["pairs"]["feed-a,feed-b"]["hosts"], 2);
    let report = json("audit --if-lost feed-a,feed-b", &input);
    assert_eq!(report["ifLost"]["groups"][0]["group"], "db/etcd");
}

#[test]
fn bad_input_to_the_audit_exits_with_2_and_names_what_is_wrong() {
    let dump = saved(&(three_zones() + &members(&["a1", "b1", "c1"])));
    let audit = |flag, value: &str| refused("audit --snapshot", &[&dump, flag, value]);
    audit("--if-lost", "zone=x").says("--if-lost").says("zone=x").says("expected a zone");
    let wrong = saved_as("infrastructure.yaml", "apiVersion: v1\nkind: Infrastructure\n");
    audit("--infrastructure", &wrong).says("infrastructure.yaml").says("apiVersion").says("\"v1\"");
}

/// Pods of CloudNativePG, which have no StatefulSet, and their Cluster.
fn instances(hosts: &[&str], declared: u32) -> String {
    let pods = hosts.iter().enumerate().map(|(number, host)| {
        format!(
            "---\napiVersion: v1\nkind: Pod\nmetadata:\n  name: pg-{number}\n  namespace: db\n  \
             labels: {{ cnpg.io/cluster: pg, cnpg.io/podRole: instance }}\n\
             spec: {{ nodeName: {host}, containers: [{{ name: c }}] }}\n"
        )
    });
    pods.collect::<String>()
        + &format!(
            "---\napiVersion: postgresql.cnpg.io/v1\nkind: Cluster\n\
             metadata: {{ name: pg, namespace: db }}\nspec: {{ instances: {declared} }}\n"
        )
}

#[test]
fn the_desired_size_comes_from_the_custom_resource() {
    let dump = saved(&(three_zones() + &instances(&["a1", "b1"], 3)));
    let report = json("audit --snapshot", &[&dump]);
    let group = &report["groups"][0];
    assert_eq!((&group["size"], &group["sizeSource"]), (&3.into(), &"customResource".into()));
    assert_eq!((&group["placed"], &group["preset"]), (&2.into(), &"cloudnative-pg".into()));
    let missing = report["findings"].as_array().unwrap().iter();
    assert_eq!(missing.filter(|finding| finding["kind"] == "membersMissing").count(), 1);
    // A simulation reads it too, and does not count it as ignored.
    let simulated = json("simulate --snapshot", &[&dump]);
    assert_eq!(simulated["ignored"], json!({}));
}
