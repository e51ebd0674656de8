//! The reports in SARIF and JUnit.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::clusters::ZONE;
use crate::clusters::objects::{TIKV, spread};
use crate::command::{Dump, run, saved_as};

#[test]
fn sarif_has_a_result_for_each_finding() {
    let sarif = run("--output sarif --snapshot", &[TIKV]).quiet().json();
    assert_eq!(sarif["version"], "2.1.0");
    let results = sarif["runs"][0]["results"].as_array().unwrap();
    let rules = sarif["runs"][0]["tool"]["driver"]["rules"].as_array().unwrap();
    let report = run("-o json --snapshot", &[TIKV]).quiet().json();
    assert_eq!(results.len(), report["findings"].as_array().unwrap().len());
    for result in results {
        let rule = rules.iter().find(|rule| rule["id"] == result["ruleId"]).unwrap();
        for field in ["shortDescription", "fullDescription", "help"] {
            assert!(rule[field]["text"].is_string(), "{rule}");
        }
        assert_eq!(result["locations"][0]["physicalLocation"]["region"]["startLine"], 1);
        let fingerprint = &result["partialFingerprints"]["primaryLocationLineHash"];
        let same = results
            .iter()
            .filter(|one| one["partialFingerprints"] == result["partialFingerprints"]);
        assert!(fingerprint.is_string() && same.count() == 1, "{result}");
    }
}

/// The rule and the fingerprint of each alert, by its message.
fn alerts(dump: &Dump) -> BTreeMap<String, Value> {
    // The path of the input is part of a fingerprint.
    let name = format!("{}.json", std::thread::current().name().unwrap().replace(':', "-"));
    let file = saved_as(&name, std::fs::read(dump.file()).unwrap());
    let sarif = run("audit --output sarif", &[&file]).json();
    let results = sarif["runs"][0]["results"].as_array().unwrap().iter();
    let identity = |it: &Value| json!([it["ruleId"], it["partialFingerprints"]]);
    results.map(|it| (it["message"]["text"].to_string(), identity(it))).collect()
}

#[test]
fn an_alert_keeps_its_identity_when_another_of_its_kind_is_mended() {
    let policy = |name: &str| {
        json!({
            "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
            "metadata": {"namespace": "db", "name": name},
            "spec": {"selector": {"matchLabels": {"app": name}}},
        })
    };
    let mut dump = Dump::case("kafka-empty-dir");
    dump.0.extend([policy("first"), policy("second")]);
    let before = alerts(&dump);
    let after = alerts(&dump.without(&["first"]));

    assert_eq!(after.len(), before.len() - 1);
    assert!(after.iter().all(|(text, identity)| before[text] == *identity), "{after:?}");
}

#[test]
fn the_spelling_of_a_path_changes_no_fingerprint() {
    let first = |path: &str| {
        let sarif = run("audit --output sarif", &[path]).json();
        sarif["runs"][0]["results"][0]["partialFingerprints"].as_object().unwrap().clone()
    };
    assert_eq!(
        first("./tests/data/cases/kafka-empty-dir/"),
        first("tests/data/cases/kafka-empty-dir")
    );
}

#[test]
fn lost_data_and_a_loose_budget_are_two_kinds_of_alerts() {
    let mut dump = Dump::case("kafka-empty-dir");
    let namespace = dump.all("Pod").next().unwrap()["metadata"]["namespace"].clone();
    dump.0.push(json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"namespace": namespace, "name": "loose"},
        "spec": {"selector": {}, "maxUnavailable": 3},
    }));
    let rules = Vec::from_iter(alerts(&dump).into_values().map(|alert| alert[0].clone()));
    assert!(
        ["dataInEmptyDir", "budgetTooLoose"].iter().all(|it| rules.contains(&json!(it))),
        "{rules:?}"
    );
}

#[test]
fn junit_passes_no_database_that_is_down_or_unknown() {
    let sealed = Dump::of("reports/vault-sealed");
    sealed.ask("-o junit").says("failures=\"1\"").says("<failure type=\"membersDown\"");
    sealed.ask("-o junit --fail-on placement").says("failures=\"0\"").says("<skipped");

    let unknown = Dump::of("inputs/no-zone");
    unknown.ask("-o junit").says("failures=\"0\"").says("<skipped");
    unknown.ask("-o junit --fail-on unknown").says("<failure type=\"incomplete\"");
}

#[test]
fn control_characters_reach_neither_junit_nor_the_map() {
    let odd = json!("<\u{1b}[2J\0\u{ffff}");
    let dump = spread()
        .set("ledger-0", "metadata.labels.app.kubernetes.io/instance", odd.clone())
        .set("a1", &format!("metadata.labels.{ZONE}"), odd.clone())
        .set("ledger", "metadata.annotations.quorate.dev/accept", odd);
    for (format, expected) in [("junit", "&lt;\\u001b[2J"), ("text", "<\\u001b[2J")] {
        let text = dump.ask(&format!("-o {format}")).text;
        assert!(text.contains(expected), "{text}");
        assert!(!text.contains(['\u{1b}', '\0', '\u{ffff}']), "{text:?}");
    }
}
