//! Each case has one pod of a StatefulSet, and rules in the form that the daemon receives.

use serde_json::{Value, json};

use super::*;
use crate::api::admission::DEFAULTED;
use crate::api::{Kind, ObjectChange};
use crate::snapshot::Snapshot;

const SMALL: &str = "{requests: {cpu: 1}, limits: {cpu: 2}}";

fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

fn add(snapshot: &mut Snapshot, kind: Option<Kind>, object: &Value) {
    snapshot.apply(ObjectChange::from_json(kind, &object.to_string()).unwrap());
}

/// `written` are the resources in the template, and `change` makes the pod differ from it.
fn cluster(written: &str, change: impl Fn(&mut Value), rules: &[&str]) -> Snapshot {
    let mut snapshot = Snapshot::default();
    let meta = |name: &str| json!({"name": name, "namespace": "shop", "uid": name});
    let spec = json!({"containers": [{"name": "main", "resources": yaml(written)}]});
    let set = json!({"metadata": meta("db"), "spec": {"template": {"spec": spec}}});
    add(&mut snapshot, Some(Kind::StatefulSet), &set);

    let mut pod = json!({"metadata": meta("db-0"), "spec": spec});
    pod["metadata"]["creationTimestamp"] = json!("2026-06-01T00:00:00Z");
    pod["metadata"]["ownerReferences"] =
        yaml("[{apiVersion: apps/v1, kind: StatefulSet, name: db, uid: db, controller: true}]");
    pod["spec"]["nodeName"] = json!("a1");
    change(&mut pod);
    add(&mut snapshot, Some(Kind::Pod), &pod);

    for (name, rule) in ["a", "b"].into_iter().zip(rules) {
        let spec = yaml(&format!("{{{rule}}}"));
        let rule = json!({"metadata": meta(name), "status": {"used": spec["used"]}, "spec": spec});
        let is_range = rule["spec"]["limits"].is_array();
        let kind = if is_range { Kind::LimitRange } else { Kind::ResourceQuota };
        add(&mut snapshot, Some(kind), &rule);
    }
    snapshot
}

/// `expected` is a part of the refusal, the name of the doubt, or `None`.
#[track_caller]
fn check(snapshot: &Snapshot, expected: &str) {
    let found = match of_successor(&snapshot.view(), snapshot.pod("db-0").unwrap()) {
        Ok(doubt) => format!("{doubt:?}"),
        Err(refusal) => refusal.to_string(),
    };
    assert!(found.contains(expected), "{found}, not {expected}");
}

#[test]
fn a_quota_counts_the_next_pod_in_place_of_the_old_one() {
    let of_class = |operator| {
        let scope = format!("{{scopeName: PriorityClass, operator: {operator}, values: [gold]}}");
        format!("hard: {{pods: 0}}, scopeSelector: {{matchExpressions: [{scope}]}}")
    };
    for (rule, expected) in [
        ("hard: {limits.cpu: 6}, used: {limits.cpu: 6}", "None"),
        ("hard: {limits.cpu: 6}, used: {limits.cpu: 6001m}", "exceed its limits.cpu of 6"),
        ("hard: {cpu: 1}", "None"),
        ("hard: {cpu: 999m}", "exceed its cpu"),
        ("hard: {count/pods: 2}, used: {count/pods: 3}", "exceed its count/pods"),
        ("hard: {requests.memory: 1Ti}", "demands requests.memory for container main"),
        ("hard: {secrets: 0, requests.ephemeral-storage: 0}, used: {secrets: 5}", "None"),
        ("hard: {pods: 0}, scopes: [BestEffort]", "None"),
        ("hard: {pods: 0}, scopes: [Terminating]", "None"),
        ("hard: {pods: 0}, scopes: [NotTerminating, NotBestEffort]", "exceed"),
        ("hard: {pods: 0}, scopes: [Invented]", "Setting"),
        (&of_class("In"), "None"),
        (&of_class("NotIn"), "exceed"),
    ] {
        check(&cluster(SMALL, |_| {}, &[rule]), expected);
    }
}

#[test]
fn a_limit_range_fills_in_defaults_and_then_checks_its_bounds() {
    for (written, limit, expected) in [
        (SMALL, "type: Container, min: {cpu: 1}, max: {cpu: 2}", "None"),
        (SMALL, "type: Container, max: {memory: 1Gi}", "Larger"),
        (SMALL, "type: Container, max: {cpu: 1}", "cpu limit of at most 1 for each Container"),
        (SMALL, "type: Container, min: {cpu: 1100m}", "request of at least 1100m"),
        (SMALL, "type: Container, maxLimitRequestRatio: {cpu: 2}", "None"),
        (SMALL, "type: Container, maxLimitRequestRatio: {cpu: 1900m}", "times the request"),
        (SMALL, "type: Pod, max: {memory: 1Gi}", "memory limit of at most 1Gi for each Pod"),
        (SMALL, "type: Container, max: {example.com/card: 1}", "Setting"),
        ("{requests: {cpu: 1}}", "type: Container, default: {cpu: 500m}", "below the request"),
        ("{}", "type: Container, default: {cpu: 3}", "Larger"),
        ("{}", "type: Container, default: {cpu: 4}", "ResourceQuota b would exceed"),
    ] {
        let rules = [&format!("limits: [{{{limit}}}]"), "hard: {limits.cpu: 3}"];
        check(&cluster(written, |_| {}, &rules), expected);
    }
}

#[test]
fn a_sidecar_adds_to_a_pod_and_another_init_container_does_not() {
    for (policy, expected) in [(json!("Always"), "exceed"), (Value::Null, "None")] {
        let init = json!([{"name": "init", "restartPolicy": policy, "resources": yaml(SMALL)}]);
        let change = |pod: &mut Value| pod["spec"]["initContainers"] = init.clone();
        check(&cluster(SMALL, change, &["hard: {cpu: 1}"]), expected);
    }
}

#[test]
fn the_limits_of_a_webhook_return_but_not_those_of_a_deleted_limit_range() {
    for (mark, owner, expected) in [
        ("example.com/webhook", "StatefulSet", "None"),
        (DEFAULTED, "StatefulSet", "demands limits.cpu"),
        (DEFAULTED, "Cluster", "Defaults"),
    ] {
        let change = |pod: &mut Value| {
            pod["spec"]["containers"][0]["resources"] = yaml(SMALL);
            pod["metadata"]["annotations"] = json!({mark: "set"});
            pod["metadata"]["ownerReferences"][0]["kind"] = json!(owner);
        };
        check(&cluster("{}", change, &["hard: {limits.cpu: 8}"]), expected);
    }
}

#[test]
fn only_a_pod_that_is_newer_than_the_label_has_passed_pod_security() {
    for (level, month, expected) in [
        ("restricted", Some("05"), "None"),
        ("restricted", Some("07"), "PodSecurity"),
        ("baseline", None, "PodSecurity"),
        ("privileged", None, "None"),
    ] {
        let mut snapshot = cluster(SMALL, |_| {}, &[]);
        let fields = json!({"f:metadata": {"f:labels": {format!("f:{ENFORCE}"): {}}}});
        let time = month.map(|month| format!("2026-{month}-01T00:00:00Z"));
        let writers = json!([{"time": time, "fieldsV1": fields}, {"time": "2026-12-01T00:00:00Z"}]);
        let metadata =
            json!({"name": "shop", "labels": {ENFORCE: level}, "managedFields": writers});
        add(&mut snapshot, Some(Kind::Namespace), &json!({"metadata": metadata}));
        check(&snapshot, expected);
    }
}

#[test]
fn only_a_pod_that_is_newer_than_a_policy_or_a_webhook_has_passed_it() {
    let rules =
        |resource| json!([{"apiGroups": [""], "operations": ["*"], "resources": [resource]}]);
    let policy = json!({"spec": {"matchConstraints": {"resourceRules": rules("pods")}}});
    let binding = |action| json!({"spec": {"policyName": "rule", "validationActions": [action]}});
    let webhook = |resource, labels| {
        let selector = json!({"matchLabels": yaml(labels)});
        json!({"webhooks": [{"rules": rules(resource), "namespaceSelector": selector}]})
    };
    for (objects, expected) in [
        (vec![(policy.clone(), 5), (binding("Deny"), 5)], "None"),
        (vec![(policy.clone(), 5), (binding("Deny"), 7)], "Validator"),
        (vec![(policy.clone(), 7), (binding("Deny"), 5)], "Validator"),
        (vec![(policy, 7), (binding("Audit"), 7)], "None"),
        (vec![(webhook("pods", "{}"), 5)], "None"),
        (vec![(webhook("*/*", "{}"), 7)], "Validator"),
        (vec![(webhook("pods", "{team: other}"), 7), (webhook("pods/eviction", "{}"), 7)], "None"),
    ] {
        let mut snapshot = cluster(SMALL, |_| {}, &[]);
        for (uid, (mut object, month)) in ["a", "b"].into_iter().zip(objects) {
            let (kind, name) = match &object["spec"] {
                Value::Null => (Kind::ValidatingWebhookConfiguration, uid),
                spec if spec["policyName"].is_null() => (Kind::ValidatingAdmissionPolicy, "rule"),
                _ => (Kind::ValidatingAdmissionPolicyBinding, "rule"),
            };
            let time = format!("2026-0{month}-01T00:00:00Z");
            object["metadata"] = json!({"name": name, "uid": uid, "creationTimestamp": time,
                "managedFields": [{"time": time}]});
            let change = ObjectChange::from_json(Some(kind), &object.to_string()).unwrap();
            // The form in a recording has all that counts.
            snapshot.apply(serde_json::from_value(json!(change)).unwrap());
        }
        check(&snapshot, expected);
    }
}
