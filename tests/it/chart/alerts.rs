//! The alerts use metrics that exist, and each alert has a page that explains it.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use quorate::internal::metrics;
use serde_json::Value;

use super::objects;

const RUNBOOKS: &str = "docs/runbooks/";

fn path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(name)
}

pub fn alerts() -> Vec<Value> {
    let text = fs::read_to_string(path("deploy/chart/files/alerts.yaml")).unwrap();
    let file: Value = serde_saphyr::from_str(&text).unwrap();
    file["groups"][0]["rules"].as_array().unwrap().clone()
}

/// The name of the file that explains an alert.
fn runbook(alert: &Value) -> String {
    let link = alert["annotations"]["runbook_url"].as_str().unwrap();
    link.strip_prefix(RUNBOOKS).unwrap().to_owned()
}

#[test]
fn each_alert_has_a_runbook() {
    let mut names = BTreeSet::new();
    for alert in alerts() {
        let name = alert["alert"].as_str().unwrap();
        let file = runbook(&alert);
        let page = fs::read_to_string(path(&format!("{RUNBOOKS}{file}"))).unwrap();
        // A page for several alerts lists them in a table.
        let is_listed = page.contains(&format!("\n| `{name}` |"));
        assert!(page.starts_with(&format!("# {name}\n")) || is_listed, "{page}");
        names.insert(file);
    }
    let pages = fs::read_dir(path("docs/runbooks")).unwrap();
    let pages = pages.map(|page| page.unwrap().file_name().into_string().unwrap());
    assert_eq!(pages.collect::<BTreeSet<_>>(), names);
}

/// The alerts fire in these tests, so they use no other metrics and labels.
#[test]
fn the_tests_of_the_alerts_use_existing_metrics() {
    let files = ["alerts", "databases"].map(|name| {
        let text = fs::read_to_string(path(&format!("tests/promtool/{name}.yaml"))).unwrap();
        serde_saphyr::from_str::<Value>(&text).unwrap()
    });
    let tests = files.iter().flat_map(|file| file["tests"].as_array().unwrap());
    let series = tests.flat_map(|test| test["input_series"].as_array().into_iter().flatten());
    let series = series.map(|series| series["series"].as_str().unwrap());
    for series in series.filter(|series| !series.starts_with("kube_cronjob_")) {
        let (name, labels) = series.split_once('{').unwrap_or((series, ""));
        let family = metrics::families().iter().find(|family| family.name == name);
        let known = family.unwrap_or_else(|| panic!("no metric {name}")).labels;
        let labels = labels.split(", ").filter_map(|label| Some(label.split_once('=')?.0));
        let unknown: Vec<&str> = labels.filter(|label| !known.contains(label)).collect();
        // Prometheus adds these.
        assert!(unknown.iter().all(|it| ["pod", "exported_namespace"].contains(it)), "{series}");
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_alerts_watch_the_lease_of_the_release() {
    let objects = objects(&[
        "image.repository=\"quorate\"",
        "monitoring={\"alerts\": true, \"labels\": {\"release\": \"prometheus\"}}",
        "config.leaderElection.resourceName=\"second\"",
    ]);
    let rule = objects.iter().find(|object| object["kind"] == "PrometheusRule").unwrap();
    assert_eq!(rule["metadata"]["labels"]["release"], "prometheus");
    let first = &rule["spec"]["groups"][0]["rules"][0];
    assert!(first["expr"].as_str().unwrap().contains("{name=\"second\"}"), "{first}");
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_links_to_runbooks_start_with_the_base_url() {
    let check = |base: &str, expected: &str| {
        let monitoring = format!(r#"monitoring={{"alerts": true, "runbookBaseUrl": "{base}"}}"#);
        let objects = objects(&["image.repository=\"quorate\"", &monitoring]);
        let rule = objects.iter().find(|object| object["kind"] == "PrometheusRule").unwrap();

        for sent in rule["spec"]["groups"][0]["rules"].as_array().unwrap() {
            let alert = alerts().into_iter().find(|it| it["alert"] == sent["alert"]).unwrap();
            let link = format!("{expected}{}", runbook(&alert));
            assert_eq!(sent["annotations"]["runbook_url"], link);
        }
    };
    check("", RUNBOOKS);
    check("https://wiki.example/quorate", "https://wiki.example/quorate/");
    check("https://wiki.example/quorate/", "https://wiki.example/quorate/");
}

#[test]
#[ignore = "needs Kubernetes"]
fn a_release_has_all_alerts_but_that_of_the_other_mode() {
    for (shadow, other) in [(false, "QuorateNotWatching"), (true, "QuorateNotScheduling")] {
        let mode = format!("shadow.enabled={shadow}");
        let objects = objects(&["image.repository=\"quorate\"", "monitoring.alerts=true", &mode]);
        let rule = objects.iter().find(|object| object["kind"] == "PrometheusRule").unwrap();
        let sent = rule["spec"]["groups"][0]["rules"].as_array().unwrap();

        let mut wanted = alerts();
        wanted.retain(|alert| alert["alert"] != other);
        wanted[0]["expr"] = wanted[0]["expr"].as_str().unwrap().split("\n#").next().unwrap().into();
        for alert in &mut wanted {
            alert["labels"]["namespace"] = r#"{{ or $labels.namespace "quorate-system" }}"#.into();
        }
        assert_eq!(*sent, wanted);
    }
}
