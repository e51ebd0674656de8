//! Pods that mount a new member's claim before the member does are placed as that member: the
//! volume stays in the zone that they choose.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::command::quorate;

/// The zones into which the pending pods of a recorded cluster go, by the names of the pods.
fn zones(file: &str) -> BTreeMap<String, char> {
    zones_in(&format!("tests/data/first-consumers/{file}.json"))
}

fn zones_in(file: &str) -> BTreeMap<String, char> {
    let output = quorate(&["simulate", "--snapshot", file, "--output", "json"]);
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    let pods = report["pods"].as_array().unwrap().iter();
    let zone = |pod: &Value| {
        let node = pod["node"].as_str().unwrap_or_else(|| panic!("{pod}"));
        (pod["name"].to_string(), node.chars().nth("node-".len()).unwrap())
    };
    pods.map(zone).collect()
}

#[test]
fn each_member_gets_a_zone_of_its_own_although_others_mount_its_claim_first() {
    for file in
        ["kubeblocks-restore", "mariadb-restore", "rook-monitor-canaries", "rook-osd-prepare"]
    {
        let zones = zones(file);
        let mut found: Vec<char> = zones.values().copied().collect();
        found.sort_unstable();
        assert_eq!(found, ['a', 'b', 'c'], "{file}: {zones:?}");
    }
}

#[test]
fn a_member_that_joins_keeps_away_from_the_others_whether_they_have_pods_or_only_volumes() {
    let joining = zones("cloudnative-pg-join");
    assert!(joining.values().all(|zone| *zone != 'b'), "the first member is there: {joining:?}");
    let joined = zones("cloudnative-pg-joined");
    assert!(joined.values().all(|zone| *zone == 'b'), "{joined:?}");
}

/// CloudNativePG's pull request 11319 replaces the Job with an init container of the instance.
#[test]
fn an_instance_that_joins_without_a_job_keeps_away_from_the_others_too() {
    let recorded = include_str!("../data/first-consumers/cloudnative-pg-join.json");
    let mut dump: Value = serde_json::from_str(recorded).unwrap();
    let items = dump["items"].as_array_mut().unwrap();
    items.retain(|item| item["metadata"]["labels"]["cnpg.io/jobRole"].is_null());
    let first = items.iter().find(|it| it["kind"] == "Pod" && it["metadata"]["name"] == "orders-1");
    let second = first.unwrap().to_string().replace("orders-1", "orders-2");
    let mut second: Value = serde_json::from_str(&second).unwrap();
    second["metadata"]["uid"] = json!("orders-2");
    second["spec"]["nodeName"] = json!("");
    second["spec"]["initContainers"] = json!([{"name": "join"}]);
    second["status"] = json!({"phase": "Pending"});
    items.push(second);
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/cloudnative-pg-without-jobs.json");
    std::fs::write(file, dump.to_string()).unwrap();

    let zones: Vec<char> = zones_in(file).into_values().collect();
    assert!(matches!(zones[..], ['a' | 'c']), "the first member is in zone b: {zones:?}");
    // A guess would spread the pods too, so check that the preset has found both.
    let audit = String::from_utf8(quorate(&["--snapshot", file]).stdout).unwrap();
    assert!(audit.contains("team-a/orders/instances: 1 of 2 members has a node"), "{audit}");
}
