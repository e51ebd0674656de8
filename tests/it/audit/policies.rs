//! Policies from files, and the defaults of a ClusterPlacementPolicy without a selector.

use serde_json::{Value, json};

use crate::clusters::{HOST, ZONE, dump, set};
use crate::command::{Answer, json, run, saved_list};

#[test]
fn a_requirement_that_matches_no_pod_is_a_finding() {
    let requirements = json!([{"name": "all"}, {"name": "typo", "pods": ["bd-0"]}]);
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "p", "namespace": "shop"},
        "spec": {"selector": {"matchLabels": {"set": "db"}}, "requirements": requirements},
    });
    dump(&[set("db", "store:1", "abc")], &[policy])
        .ask("audit")
        .says("spec.requirements[1]: typo matches no pod");
}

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

/// Audits an etcd and a web server. It fails unless the spread is guaranteed.
fn audit(policies: &[Value]) -> Answer {
    let workloads = [workload("StatefulSet", "etcd"), workload("Deployment", "web")];
    let file = saved_list(&[&workloads, policies].concat());
    run("audit --example-zones --fail-on=not-guaranteed -ojson --manifests", &[&file])
}

#[test]
fn defaults_change_only_the_mode_of_their_level() {
    let groups = |more: &[&str]| json("audit --snapshot=simulations/demo", more)["groups"].take();
    let mut expected = groups(&[]);
    for group in expected.as_array_mut().unwrap() {
        let hosts = group["levels"].as_array_mut().unwrap().last_mut().unwrap();
        hosts["mode"] = json!("Required");
    }
    let defaults = policy("all", &json!({"levels": [{"key": HOST, "mode": "Required"}]}));
    assert_eq!(groups(&["--snapshot", &saved_list(&[defaults])]), expected);
}

#[test]
fn a_policy_overrides_only_the_levels_that_it_names() {
    let check = |levels: Value, zones: &str| {
        let spec = json!({"selector": {"matchLabels": {"app": "etcd"}}, "levels": levels});
        let report =
            audit(&[required(), policy("own", &spec)]).exits(i32::from(zones != "Required")).json();
        let found = report["groups"][0]["levels"].as_array().unwrap().iter();
        let found: Value = found.map(|level| json!([level["key"], level["mode"]])).collect();
        assert_eq!(found, json!([[ZONE, zones], [HOST, "Preferred"]]), "{levels}");
        assert_eq!(report["summary"]["groups"], 1);
        assert!(!report.to_string().contains("does not work as written"), "{report}");
    };
    check(json!([]), "Required");
    check(json!([{"key": HOST}]), "Required");
    check(json!([{"key": ZONE}, {"key": HOST}]), "Preferred");
}

#[test]
#[ignore = "needs more time"]
fn defaults_without_an_effect_are_reported_and_guarantee_nothing() {
    let check = |policies: &[Value], expected: &str| {
        let answer = audit(policies);
        let text = format!("{} {}", answer.exits(1).json()["findings"], answer.stderr);
        assert!(text.contains(expected), "{expected}: {text}");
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
