//! A ClusterPlacementPolicy without a selector, as the commands read it from files.

use serde_json::{Value, json};

use crate::command::quorate;

const ZONE: &str = "topology.kubernetes.io/zone";
const HOST: &str = "kubernetes.io/hostname";

fn policy(name: &str, spec: &Value) -> Value {
    json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "ClusterPlacementPolicy",
        "metadata": {"name": name}, "spec": spec})
}

fn required() -> Value {
    policy("all", &json!({"patience": "1d12h", "levels": [{"key": ZONE, "mode": "Required"}]}))
}

fn workload(kind: &str, image: &str) -> Value {
    let labels = json!({"app": image});
    let pod = json!({"schedulerName": "quorate", "containers": [{"name": "main", "image": image}]});
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": image},
        "spec": {"replicas": 3, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": pod}}})
}

fn file(name: &str, items: &[Value]) -> String {
    let path = format!("{}/defaults-{name}.json", env!("CARGO_TARGET_TMPDIR"));
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(&path, list.to_string()).unwrap();
    path
}

/// Audits an etcd and a web server. Returns whether the spread is guaranteed, the report, and the
/// warnings.
fn audit(name: &str, policies: &[Value]) -> (bool, Value, String) {
    let workloads = [workload("StatefulSet", "etcd"), workload("Deployment", "web")];
    let manifests = format!("--manifests={}", file(name, &[&workloads, policies].concat()));
    let output =
        quorate(&["audit", &manifests, "--example-zones", "--fail-on=not-guaranteed", "-ojson"]);
    let report = serde_json::from_slice(&output.stdout).unwrap_or_default();
    (output.status.success(), report, String::from_utf8(output.stderr).unwrap())
}

#[test]
fn defaults_change_only_the_mode_of_their_level() {
    let groups = |more: &[&str]| {
        let output = quorate(&[&["audit", "--snapshot=simulations/demo", "-ojson"], more].concat());
        serde_json::from_slice::<Value>(&output.stdout).unwrap()["groups"].take()
    };
    let mut expected = groups(&[]);
    for group in expected.as_array_mut().unwrap() {
        let hosts = group["levels"].as_array_mut().unwrap().last_mut().unwrap();
        hosts["mode"] = json!("Required");
    }
    let defaults = policy("all", &json!({"levels": [{"key": HOST, "mode": "Required"}]}));
    assert_eq!(groups(&["--snapshot", &file("demo", &[defaults])]), expected);
}

#[test]
fn a_policy_overrides_only_the_levels_that_it_names() {
    let check = |levels: Value, zones: &str| {
        let spec = json!({"selector": {"matchLabels": {"app": "etcd"}}, "levels": levels});
        let (is_guaranteed, report, _) = audit("own", &[required(), policy("own", &spec)]);
        let found = report["groups"][0]["levels"].as_array().unwrap().iter();
        let found: Value = found.map(|level| json!([level["key"], level["mode"]])).collect();
        assert_eq!(found, json!([[ZONE, zones], [HOST, "Preferred"]]), "{levels}");
        assert_eq!(is_guaranteed, zones == "Required", "{levels}");
        assert_eq!(report["summary"]["groups"], 1);
        assert!(!report.to_string().contains("does not work as written"), "{report}");
    };
    check(json!([]), "Required");
    check(json!([{"key": HOST}]), "Required");
    check(json!([{"key": ZONE}, {"key": HOST}]), "Preferred");
}

#[test]
fn defaults_without_an_effect_are_reported_and_guarantee_nothing() {
    let check = |policies: &[Value], expected: &str| {
        let (is_guaranteed, report, warnings) = audit("bad", policies);
        let text = format!("{} {warnings}", report["findings"]);
        assert!(!is_guaranteed && text.contains(expected), "{expected}: {text}");
    };
    for (field, value, expected) in [
        ("rule", json!("majority"), "expected a selector for spec.rule"),
        ("namespaceSelector", json!({}), "can have only patience and levels"),
        ("patience", json!("1w"), "expected a duration such as 5m or 7d"),
        ("levels", json!([{"key": "zone", "mode": "Required"}]), "no node has this label"),
        ("selector", json!({}), "expected a label that only the members have"),
        ("selector", json!({"app": "etcd"}), "unknown field spec.selector.app"),
    ] {
        let mut defaults = required();
        defaults["spec"][field] = value;
        check(&[defaults], expected);
    }
    check(&[policy("empty", &json!({}))], "expected a selector, or patience or levels");
    let first = policy("a", &json!({"patience": "0s"}));
    check(&[required(), first], "the ClusterPlacementPolicy a applies");
}
