//! Pods that mount a new member's claim before the member does are placed as that member: the
//! volume stays in the zone that they choose.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::command::Dump;

/// The zones into which the pending pods of a recorded cluster go, by the names of the pods.
fn zones(file: &str) -> BTreeMap<String, char> {
    zones_in(&Dump::of(&format!("first-consumers/{file}")))
}

fn zones_in(dump: &Dump) -> BTreeMap<String, char> {
    let report = dump.json("simulate");
    let pods = report["pods"].as_array().unwrap().iter();
    let zone = |pod: &Value| {
        let node = pod["node"].as_str().unwrap_or_else(|| panic!("{pod}"));
        (pod["name"].to_string(), node.chars().nth("node-".len()).unwrap())
    };
    pods.map(zone).collect()
}

#[test]
#[ignore = "needs more time"]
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
    let mut dump = Dump::of("first-consumers/cloudnative-pg-join");
    dump.0.retain(|item| item["metadata"]["labels"]["cnpg.io/jobRole"].is_null());
    let second = dump.get("Pod", "orders-1").to_string().replace("orders-1", "orders-2");
    let mut second: Value = serde_json::from_str(&second).unwrap();
    second["metadata"]["uid"] = json!("orders-2");
    second["spec"]["nodeName"] = json!("");
    second["spec"]["initContainers"] = json!([{"name": "join"}]);
    second["status"] = json!({"phase": "Pending"});
    dump.0.push(second);

    let zones: Vec<char> = zones_in(&dump).into_values().collect();
    assert!(matches!(zones[..], ['a' | 'c']), "the first member is in zone b: {zones:?}");
    // A guess would spread the pods too, so check that the preset has found both.
    assert_eq!(dump.finding("membersMissing")["group"], "team-a/orders/instances");
}
