//! What the screens of large clusters select. `laws` has the rules that hold for any cluster.

mod advice;
pub mod clusters;
mod laws;

use std::fs;
use std::path::{Path, PathBuf};

use itertools::Itertools;
use quorate::internal::testing::one_in;
use serde_json::json;

use crate::command::{Dump, check_json, run};

const DOMAIN: &str = ".eu-west-1.compute.internal";

fn cloud() -> Dump {
    Dump::of("large/cloud")
}

fn outage() -> Dump {
    Dump::of("large/outage")
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_small_random_clusters() {
    one_in(3).of(0..10).for_each(|seed| laws::check(&clusters::random(seed, 6).file(), 1));
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_large_healthy_clusters() {
    one_in(31)
        .of((10..70).step_by(2))
        .for_each(|seed| laws::check(&clusters::random(seed, 500).file(), 2));
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_large_clusters_with_an_outage() {
    one_in(31)
        .of((11..70).step_by(2))
        .for_each(|seed| laws::check(&clusters::random(seed, 500).file(), 2));
}

#[test]
#[ignore = "needs many seeds"]
fn the_laws_hold_in_all_dumps_of_the_tests() {
    let all = dumps(Path::new("tests/data"));
    assert!(all.len() > 200, "{}", all.len());
    one_in(97).of(all).for_each(|dump| laws::check(dump.to_str().unwrap(), 2));
}

/// They are sorted, so that a sample is the same on each machine.
pub fn dumps(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let is_dump = |path: &PathBuf| {
        path.extension().is_some_and(|ending| ending == "json")
            && fs::read_to_string(path).is_ok_and(|text| text.contains("\"Node\""))
    };
    let found = paths.flat_map(|path| if path.is_dir() { dumps(&path) } else { vec![path] });
    found.filter(is_dump).sorted().collect()
}

#[test]
fn findings_with_one_cause_share_a_card_that_only_leads_on() {
    let wanted = [
        "High: db/events and db/geo-pg would stop if zone b failed",
        "For db/geo-pg, move 1 pod",
        "quorate plan",
        "nodes a-10-0-20-41, b-10-0-54-123 and b-10-0-71-164 cannot be drained",
        "32 more databases: 11 have no redundancy",
    ];
    let answer = cloud().ask("audit");
    answer.shows(&wanted, &["db/events/brokers", DOMAIN, "kubectl"]);
    assert_eq!(answer.text.matches("Run 2 members").count(), 1);
}

#[test]
fn what_follows_from_an_outage_gets_a_line() {
    let answer = outage().ask("audit");
    answer.shows(&["7 databases are down", "Zone b is down", "If no failover follows"], &[]);
    answer.says("Critical: 7 databases are one failure from stopping: db/billing-pg");
    assert_eq!(answer.text.matches("Cause:").count(), 2, "{}", answer.text);
}

#[test]
fn a_zone_that_is_down_is_one_card_of_why() {
    let answer = outage().ask("why");
    answer.shows(&["24 databases have pods in a zone that is down"], &["irst fix pod", "Run:"]);
    // The second card is that of a replica which must not start before its primary.
    answer.says("First bring back the primary geo-pg-1");
    assert_eq!(answer.text.matches("Stuck:").count(), 2);
}

#[test]
#[ignore = "needs more time"]
fn why_starts_with_a_database_that_has_no_primary() {
    let dump = cloud().set("geo-pg-1", "metadata.labels.cnpg.io/instanceRole", json!("replica"));
    let dump = dump.set("geo-pg", "status", json!({}));
    for line in ["why", "why db/geo-pg", "why db/geo-pg-2"] {
        let answer = dump.ask(line);
        answer
            .starts_with("Critical: db/geo-pg may be unable to take writes")
            .omits("No database pod");
        assert_eq!(dump.json(line)["withoutPrimary"][0]["group"], "db/geo-pg/instances");
    }
    assert_eq!(dump.json("why")["stopped"], json!([]));
    assert_eq!(cloud().json("why").get("withoutPrimary"), None);
}

#[test]
fn a_cordon_does_not_hide_the_volume() {
    let report = run("why shop/orders-3 --demo -o=json", &[]).json();
    check_json(&report["unblock"][0]["cause"], &["its volume is in zone c", "cordoned"], &[]);
}

#[test]
#[ignore = "needs more time"]
fn arguments_take_short_names_and_json_keeps_whole_ones() {
    let whole = format!("b-10-0-54-123{DOMAIN}");
    for verb in ["drain", "upgrade", "lose", "lose host="] {
        let line = |node: &str| format!("what-if {verb} {node}").replace("= ", "=");
        let report = cloud().json(&line("b-10-0-54-123"));
        assert_eq!(report, cloud().json(&line(&whole)), "{verb}");
        check_json(&report, &[&whole], &[]);
    }
    outage()
        .ask("why db/geo-pg-1")
        .shows(&["Node b-10-0-71-164 is", "nodes b-10-0-71-164.eu"], &[]);
}

#[test]
fn a_mistyped_host_name_is_corrected_to_the_whole_name() {
    let mut dump = Dump::of("reports/hostpath-node-gone").replace("worker-1", "worker-3.lan");
    dump = dump.with("Pod", |pod| pod["spec"]["volumes"] = json!([]));
    dump = dump.with("StatefulSet", |set| set["spec"]["template"]["spec"]["volumes"] = json!([]));
    dump.ask("why").says("Require kubernetes.io/hostname=worker-3.lan");
}

#[test]
fn the_parts_of_a_database_share_their_moves_in_fix() {
    let shared = cloud().with("PersistentVolume", |it| it["spec"]["nodeAffinity"] = json!(null));
    let answer = shared.ask("fix db/events");
    answer.says("has 1 problem");
    assert_eq!(answer.text.matches("Move pod events-both-2").count(), 1, "{answer}");
}

#[test]
fn each_name_of_a_merged_card_keeps_its_file_and_line() {
    let cluster = |name| {
        format!(
            "apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\n\
             metadata: {{name: {name}, namespace: db}}\nspec: {{instances: 3}}\n"
        )
    };
    let file = crate::command::saved(&["a", "b", "c", "d"].map(cluster).join("---\n"));
    let answer = run("audit --example-hosts", &[&file]);
    answer.shows(&["4 databases are not sure to be spread", ":1 (db/a)", ":16 (db/d)"], &[]);
}

#[test]
fn sarif_has_a_title_for_each_kind_the_numbers_of_steps_and_no_placeholders() {
    let sarif = cloud().ask("audit -o=sarif").json();
    let rules = &sarif["runs"][0]["tool"]["driver"]["rules"];
    check_json(rules, &["all pods of an operator"], &["A database is at risk"]);
    let results = sarif["runs"][0]["results"].as_array().unwrap().iter();
    let text = String::from_iter(results.map(|it| it["message"]["text"].as_str().unwrap()));
    assert!(text.contains("Fix: 1. Move pod") && text.contains("{{\"labelSelector"), "{text}");
    assert!(!text.replace("{{", "").replace("}}", "").contains(['{', '}']));
}
