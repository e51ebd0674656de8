//! Any part of the chart can be turned off with one switch, and each example renders.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{CHART, helm, objects, template};
use crate::child;
use crate::command::saved_folder;

const IMAGE: &str = "image.repository=\"quorate\"";
const VALUES: &str = include_str!("../../../deploy/chart/values.yaml");

/// For each part with a switch, all its other values, unlike their defaults.
fn tuned() -> Value {
    let pods = json!({"a": "b"});
    let resources = json!({"limits": {"memory": "2Gi"}});
    json!({
        "shadow": {"schedulers": ["other"]},
        "holds": {"namespace": "kube-room"},
        "serviceAccount": {"annotations": pods},
        "rbac": {"extraRules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}]},
        "repair": {"dryRun": true, "evictionsPerHour": 20},
        "customResources": {"presets": ["strimzi"]},
        "admission": {"presets": ["consul"], "spread": true},
        "webhook": {"failurePolicy": "Fail"},
        "evictionGuard": {"refusalLimit": "never", "failurePolicy": "Fail"},
        "apiService": {},
        "userRoles": {},
        "flowSchema": {},
        "audit": {
            "schedule": "@daily", "resources": resources, "podLabels": pods, "podAnnotations": pods,
        },
        "forecast": {
            "schedule": "@daily", "resources": resources, "podLabels": pods, "podAnnotations": pods,
            "failOn": ["stop"], "accept": "db/a: known", "extraArgs": ["--replace"],
        },
        "https": {
            "secretName": "own", "monitorConfig": {"serverName": "quorate"},
            "monitorTokenSecret": "token",
        },
        "networkPolicy": {
            "apiServerPorts": [1], "apiServerCidrs": ["10.0.0.0/8"],
            "extraEgress": [{"ports": [{"port": 1}]}],
        },
    })
}

fn switch_of(part: &Value) -> Option<&'static str> {
    ["enabled", "create"].into_iter().find(|name| part[name].is_boolean())
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_values_of_a_part_that_is_off_change_nothing() {
    let defaults: Value = serde_saphyr::from_str(VALUES).unwrap();
    let tuned = tuned();
    let jobs = ["audit.enabled=true", "forecast.enabled=true", "monitoring.serviceMonitor=true"];
    let others = ["repair", "admission", "webhook", "evictionGuard", "https", "networkPolicy"];
    let others = others.map(|part| format!("{part}.enabled=true"));
    let much = Vec::from_iter(others.iter().map(String::as_str).chain(jobs));

    for (name, part) in defaults.as_object().unwrap() {
        let Some(switch) = switch_of(part) else { continue };
        let values = tuned[name].as_object().expect(name);
        // Placeholders also work without repair, and an account of the user needs its name.
        let all = part.as_object().unwrap().keys();
        let all = all.filter(|key| ![switch, "placeholders", "name"].contains(&key.as_str()));
        assert_eq!(BTreeSet::from_iter(all), values.keys().collect(), "{name}");

        let off = format!("{name}.{switch}=false");
        let set = Vec::from_iter(values.iter().map(|(key, it)| format!("{name}.{key}={it}")));
        for rest in [&["shadow.enabled=true"][..], &much] {
            let merely_off = [&[IMAGE], rest, &[&off]].concat();
            let with_values = merely_off.iter().copied().chain(set.iter().map(String::as_str));
            assert!(objects(&Vec::from_iter(with_values)) == objects(&merely_off), "{name}");
        }
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn shadow_mode_ignores_the_values_of_the_scheduler() {
    let shadow = [IMAGE, "shadow.enabled=true"];
    let idle = [r#"patience="5m""#, r#"requiredLevel="zone""#, r#"ownPods.labels.team="a""#];
    assert_eq!(objects(&[&shadow[..], &idle].concat()), objects(&shadow));
}

/// The value after each `such as` in the comment of a key, as an argument of `--set-json`.
fn examples() -> Vec<String> {
    let mut found = Vec::new();
    let mut path = Vec::new();
    let mut comment = String::new();
    for line in VALUES.lines() {
        let text = line.trim_start();
        if let Some(words) = text.strip_prefix('#') {
            comment += words;
            continue;
        }
        if let Some((key, _)) = text.split_once(':') {
            path.truncate((line.len() - text.len()) / 2);
            path.push(key);
            let values = comment.split("such as ").skip(1).filter_map(example);
            found.extend(values.map(|value| format!("{}={value}", path.join("."))));
        }
        comment.clear();
    }
    found
}

/// None if the text starts with prose, such as `an extender`.
fn example(text: &str) -> Option<Value> {
    if text.starts_with(['[', '{']) {
        let mut ends = text.match_indices([']', '}']);
        return Some(ends.find_map(|(end, _)| serde_saphyr::from_str(&text[..=end]).ok()).unwrap());
    }
    let word = text.split(' ').next()?.trim_end_matches(['.', ',']);
    (!word.chars().all(char::is_alphabetic)).then(|| word.into())
}

#[test]
#[ignore = "needs Kubernetes"]
fn each_example_in_the_values_renders() {
    let parts = ["admission", "audit", "forecast", "webhook", "networkPolicy"];
    let mut on = Vec::from(parts.map(|part| format!("{part}.enabled=true")));
    on.extend(["extensions.certManager.enabled=true", "monitoring.alerts=true"].map(String::from));
    let on = Vec::from_iter(on.iter().map(String::as_str).chain([IMAGE]));
    let plain = objects(&on);

    let examples = examples();
    assert!(examples.len() >= 13, "{examples:?}");
    for example in &examples {
        assert!(objects(&[&on[..], &[example]].concat()) != plain, "{example} has no effect");
    }
}

#[test]
#[ignore = "needs Kubernetes"]
fn the_chart_works_as_a_dependency_with_a_condition() {
    let dependency = json!({"name": "quorate", "version": "*", "condition": "quorate.enabled"});
    let parent = json!({
        "apiVersion": "v2", "name": "platform", "version": "1.0.0", "dependencies": [dependency],
    });
    let folder = saved_folder(&[("Chart.yaml", &parent.to_string()), ("charts/_none", "")]);
    let copy =
        child::command("cp").args(["-R", CHART, &format!("{folder}/charts/quorate")]).status();
    assert!(copy.unwrap().success());

    for is_on in [true, false] {
        let values = format!("quorate.enabled={is_on},quorate.image.repository=quorate");
        let output = helm(&["template", "platform", &folder, "--set", &values]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        assert_eq!(String::from_utf8(output.stdout).unwrap().contains("kind: Deployment"), is_on);
    }
    assert!(!template(&[IMAGE, "enable=true"]).status.success());
}
