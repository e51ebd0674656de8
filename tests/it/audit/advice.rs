//! Follows the advice for manifests. Afterwards, each member has a node, and no database has lost
//! its check mark.

use serde_json::{Value, json};

use crate::clusters::manifests::{cases, manifests, on_example_zones, postgres};
use crate::clusters::objects::hosts;
use crate::clusters::{HOST, ZONE};
use crate::command::{json, run, saved_list};
use crate::fix::reader::{add, list, marked, policy, text};

fn audit(objects: &[Value]) -> Value {
    json("audit", &["--manifests", &saved_list(objects), "--example-zones"])
}

fn check_marks(objects: &[Value]) -> usize {
    marked(&["--manifests", &saved_list(objects), "--example-zones"]).len()
}

fn have_nodes(report: &Value) -> bool {
    list(&report["groups"]).all(|group| group["placed"] == group["size"])
}

fn fit_on_hosts(objects: &[Value], count: usize) -> bool {
    let nodes = saved_list(&hosts(count));
    have_nodes(&json("audit", &["--manifests", &saved_list(objects), "--snapshot", &nodes]))
}

/// Makes the changes that the audit prints, and returns its advice.
fn follow(objects: &mut [Value]) -> Vec<String> {
    let report = audit(objects);
    let remedies = list(&report["findings"]).map(|finding| &finding["remedy"]);
    let spreads = remedies.filter(|it| it["field"].is_string() && it["resource"].is_string());
    let mut advice = Vec::new();
    for remedy in spreads {
        let [field, resource] = ["field", "resource"].map(|name| text(&remedy[name]));
        let (_, rest) = text(&remedy["text"]).split_once(&format!("{field}: ")).unwrap();
        let (value, _) = rest.split_once(&format!(" the {resource}")).unwrap();
        let value: Value = serde_saphyr::from_str(value.rsplit_once(' ').unwrap().0).unwrap();
        let is_named = |it: &&mut Value| {
            resource == format!("{} {}", text(&it["kind"]), text(&it["metadata"]["name"]))
        };
        match objects.iter_mut().find(is_named) {
            Some(object) => add(object, field, &value),
            None => render(&mut objects[0]["spec"]["template"]["spec"], field, &value),
        }
        advice.push(text(&remedy["text"]).to_owned());
    }
    advice
}

/// What a chart of Bitnami makes of a value.
fn render(pod: &mut Value, field: &str, value: &Value) {
    if (field, text(value)) != ("podAntiAffinityPreset", "hard") {
        return add(pod, field, value);
    }
    let apart = &mut pod["affinity"]["podAntiAffinity"];
    let term = &apart["preferredDuringSchedulingIgnoredDuringExecution"][0]["podAffinityTerm"];
    *apart = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
}

/// Follows the advice for hosts, then that for zones, and then applies the policy.
fn check(name: &str) {
    let mut objects = manifests(name);
    // A policy can give a requirement another name, so the marks are counted.
    let marks = check_marks(&objects);
    let is_guaranteed = |objects: &[Value], level| {
        let report = audit(objects);
        let mut groups = list(&report["groups"]).peekable();
        groups.peek().is_some()
            && groups.all(|group| group["spread"][level] == "guaranteed")
            && have_nodes(&report)
            && check_marks(objects) >= marks
    };

    let advice = follow(&mut objects).join(" ");
    assert!(is_guaranteed(&objects, HOST), "{name}: {advice}");
    let needed =
        advice.split_once("With fewer than ").map(|(_, rest)| rest.split(' ').next().unwrap());
    let needed = needed.map(|count| count.parse::<usize>().unwrap());
    assert!(fit_on_hosts(&objects, needed.unwrap_or(3)), "{name}: {advice}");
    assert!(needed.is_none_or(|count| !fit_on_hosts(&objects, count - 1)), "{name}: {advice}");

    let advice = follow(&mut objects);
    assert!(is_guaranteed(&objects, ZONE), "{name}: {advice:?}");
    assert!(advice.iter().all(|it| it.contains("only if your nodes have zones")), "{advice:?}");

    let input = ["--manifests", &saved_list(&objects), "--example-zones"];
    objects.push(policy("default/db", &input).unwrap());
    assert!(is_guaranteed(&objects, ZONE), "{name}: {objects:?}");
}

#[test]
#[ignore = "needs more time"]
fn the_advice_for_postgresql_leaves_each_member_a_node() {
    check("postgres-pair");
}

#[test]
#[ignore = "needs more time"]
fn the_advice_for_a_stateful_set_leaves_each_member_a_node() {
    check("etcd");
}

#[test]
#[ignore = "needs more time"]
fn the_advice_for_all_manifests_leaves_each_member_a_node() {
    cases().as_object().unwrap().keys().for_each(|name| check(name));
}

#[test]
fn hosts_come_first_with_the_field_of_the_operator() {
    on_example_zones("audit", &manifests("postgres-pair"))
        .says("share a host")
        .says("set spec.affinity.podAntiAffinityType: required in the Cluster db")
        .says("2 hosts")
        .omits(ZONE);
    on_example_zones("audit", &manifests("xtradb"))
        .says("antiAffinityTopologyKey: kubernetes.io/hostname");
    on_example_zones("audit", &manifests("bitnami-etcd"))
        .says("podAntiAffinityPreset: hard in the values");
    // There, the field would have no effect on hosts.
    for name in ["postgres-without-default", "postgres-preferring-zones"] {
        on_example_zones("audit", &manifests(name))
            .says("additionalPodAntiAffinity")
            .omits("podAntiAffinityType");
    }
}

#[test]
fn nobody_is_told_to_require_more_hosts_than_the_cluster_has() {
    let five = postgres(json!({"instances": 5, "postgresql": {"synchronous": {"number": 2}}}));
    let input = ["--manifests", &saved_list(&five), "--snapshot", &saved_list(&hosts(3))];
    run("audit", &input).says("spec.topologySpreadConstraints").omits("podAntiAffinityType");
}

#[test]
fn a_risk_in_example_zones_has_its_condition_and_hides_no_risk_of_hosts() {
    let mut objects = manifests("bitnami-etcd");
    let pod = &mut objects[0]["spec"]["template"];
    pod["spec"]["affinity"] = Value::Null;
    pod["spec"]["topologySpreadConstraints"] = json!([{
        "maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": "ScheduleAnyway",
        "labelSelector": {"matchLabels": pod["metadata"]["labels"]},
    }]);
    let answer = on_example_zones("audit", &objects);
    answer.says("if your nodes have zones");
    answer.says("share a host");
}
