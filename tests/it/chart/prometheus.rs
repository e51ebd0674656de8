//! Tests the alerts and the dashboard with promtool, the test tool of Prometheus.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};

use crate::child;
use crate::control_plane::programs::assert_may_use_programs;

/// Long enough for every alert.
const MINUTES: usize = 60;
/// No call fails in a test that works.
const FAILED_CALL: &str = "quorate_calls_total{call=\"bind\",outcome=\"unknown\"} 1";

/// Runs promtool in the folder of its tests.
pub fn promtool(arguments: &[&str]) {
    assert_may_use_programs();
    let output = child::command("promtool")
        .args(arguments)
        .current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/promtool"))
        .output()
        .unwrap_or_else(|error| panic!("failed to run promtool, which .ci/test installs: {error}"));
    let text = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&text));
}

#[test]
#[ignore = "needs the control plane"]
fn each_alert_fires_when_it_must() {
    promtool(&[
        "check",
        "rules",
        "--lint=all",
        "--lint-fatal",
        "../../deploy/chart/files/alerts.yaml",
    ]);
    promtool(&["test", "rules", "alerts.yaml", "databases.yaml"]);
}

/// Checks that each panel of the dashboard, except those of shadow mode, shows something for the
/// metrics of a daemon, and that these metrics raise only one alert.
pub fn check_metrics(metrics: &str, alert: &str) {
    let panels = panel_queries().into_iter().filter(|query| !query.contains("quorate_shadow_"));
    let mut queries: Vec<Value> = panels.map(|query| is_not_empty(&query)).collect();
    assert!(queries.len() > 10);
    let firing = "count by (alertname) (ALERTS{alertstate=\"firing\"})";
    let expected = json!([{"labels": format!("{{alertname=\"{alert}\"}}"), "value": 1}]);
    queries.push(json!({"expr": firing, "eval_time": "50m", "exp_samples": expected}));
    evaluate(metrics, &queries, "metrics-of-a-daemon.json");
}

/// Checks the sum of what the panels with these titles show.
pub fn check_panels(metrics: &str, panels: &[(&str, u32)]) {
    let dashboard = include_str!("../../../deploy/chart/files/dashboard.json");
    let dashboard: Value = serde_json::from_str(dashboard).unwrap();
    let queries = panels.iter().map(|(title, sum)| {
        let mut all = dashboard["panels"].as_array().unwrap().iter();
        let query = &all.find(|panel| panel["title"] == *title).unwrap()["targets"][0]["expr"];
        let query = format!("sum({})", query.as_str().unwrap().replace("$job", "quorate"));
        json!({"expr": query, "eval_time": "1m", "exp_samples": [{"labels": "{}", "value": sum}]})
    });
    evaluate(metrics, &Vec::from_iter(queries), "panels.json");
}

fn evaluate(metrics: &str, queries: &[Value], file: &str) {
    let samples = metrics.lines().chain([FAILED_CALL]).filter(|line| !line.starts_with('#'));
    let series = samples.map(|sample| {
        let (name, value) = sample.rsplit_once(' ').unwrap();
        let (name, labels) = name.split_once('{').unwrap_or((name, "}"));
        // The pods of a test are new, and these metrics stand for an hour.
        let labels = labels.replace("settled=\"false\"", "settled=\"true\"");
        let series = format!("{name}{{job=\"quorate\",{labels}");
        json!({"series": series, "values": format!("{value}x{MINUTES}")})
    });
    let series: Vec<Value> = series.collect();
    let rules = Path::new(env!("CARGO_MANIFEST_DIR")).join("deploy/chart/files/alerts.yaml");
    let test = json!({
        "rule_files": [rules],
        "tests": [{"interval": "1m", "input_series": series, "promql_expr_test": queries}],
    });
    let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(file);
    fs::write(&path, test.to_string()).unwrap();
    promtool(&["test", "rules", path.to_str().unwrap()]);
}

/// A test that fails if the query returns no series.
fn is_not_empty(query: &str) -> Value {
    let expression = format!("count({query}) > bool 0");
    json!({"expr": expression, "eval_time": "50m", "exp_samples": [{"labels": "{}", "value": 1}]})
}

/// The queries of the dashboard, as Grafana sends them.
fn panel_queries() -> Vec<String> {
    let dashboard = include_str!("../../../deploy/chart/files/dashboard.json");
    let dashboard: Value = serde_json::from_str(dashboard).unwrap();
    let panels = dashboard["panels"].as_array().unwrap().iter();
    let targets = panels.flat_map(|panel| panel["targets"].as_array().into_iter().flatten());
    let queries = targets.map(|target| target["expr"].as_str().unwrap());
    queries
        .map(|query| query.replace("$job", "quorate").replace("$__rate_interval", "5m"))
        .collect()
}
