//! Worse never reads better: a database whose pods are lost reads no better than with unready ones.

use std::collections::{BTreeMap, BTreeSet};

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use crate::command::Dump;

/// Dumps of other folders whose pods no StatefulSet asks for.
const OTHERS: [&str; 6] = [
    "cases/01-strimzi-pdb/dump",
    "cases/cnpg-min-sync/dump",
    "evidence/ceph-zone-pool",
    "ordinary-day/kubeblocks-pair",
    "ordinary-day/one-claim-budget",
    "reports/kafka-four-copies",
];

#[derive(Clone, Copy, Debug)]
pub enum Way {
    Unready,
    Pending,
    Failed,
    Deleted,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mark {
    Down,
    AtRisk,
    Doubtful,
    Safe,
    NotListed,
}

/// The namespace and the name of pods.
type Pods = BTreeSet<(String, String)>;

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().unwrap().iter()
}

fn key(object: &Value) -> (String, String) {
    (text(&object["metadata"]["namespace"]), text(&object["metadata"]["name"]))
}

fn database(group: &Value) -> String {
    format!("{}/{}", text(&group["namespace"]), text(&group["cluster"]))
}

fn audit_without(healthy: &Dump, pods: &Pods, way: Way) -> Value {
    stopped(healthy, pods, way).json("audit")
}

pub fn stopped(healthy: &Dump, pods: &Pods, way: Way) -> Dump {
    let mut dump = healthy.clone();
    let unready = json!([{"type": "Ready", "status": "False"}]);
    for pod in dump.all("Pod").filter(|pod| pods.contains(&key(pod))) {
        match way {
            Way::Unready => pod["status"] = json!({"phase": "Running", "conditions": unready}),
            Way::Failed => pod["status"] = json!({"phase": "Failed", "conditions": unready}),
            Way::Pending => {
                pod["spec"]["nodeName"] = Value::Null;
                pod["status"] = json!({"phase": "Pending"});
            }
            Way::Deleted => *pod = Value::Null,
        }
    }
    dump.0.retain(|object| !object.is_null());
    // A dump without any pod is refused.
    let web = json!({"name": "web", "namespace": "web"});
    let spec = json!({"containers": [{"name": "web"}]});
    dump.0.retain(|it| key(it) != key(&json!({"metadata": web})));
    dump.0.push(json!({"apiVersion": "v1", "kind": "Pod", "metadata": web, "spec": spec}));
    dump
}

/// The mark of the database's worst part.
fn mark(audit: &Value, name: &str) -> Mark {
    let parts = items(&audit["groups"]).filter(|group| database(group) == name);
    let marks = parts.map(|group| {
        let own = format!("{name}/{}", text(&group["part"]));
        let is_own = |finding: &&Value| finding["group"] == own.trim_end_matches('/');
        if group["serves"] == false {
            Mark::Down
        } else if items(&audit["findings"]).filter(is_own).any(|it| it["takesQuorum"] == true) {
            Mark::AtRisk
        } else if group["unknown"] != json!([]) || group["canLose"] == 0 {
            Mark::Doubtful
        } else {
            Mark::Safe
        }
    });
    marks.min().unwrap_or(Mark::NotListed)
}

/// For each database: all its pods, those of each part, and the first and the last of each part.
pub fn victims(healthy: &Dump) -> BTreeMap<String, BTreeSet<Pods>> {
    let all = healthy.0.iter().filter(|it| it["kind"] == "Pod").map(key).collect();
    let mut found: BTreeMap<String, BTreeSet<Pods>> = BTreeMap::new();
    for group in items(&audit_without(healthy, &all, Way::Unready)["groups"]) {
        let names = group["down"].as_object().unwrap().keys();
        let part: Pods = names.map(|name| (text(&group["namespace"]), name.clone())).collect();
        let ends = [part.first(), part.last()].map(|pod| pod.cloned().into_iter().collect());
        found.entry(database(group)).or_default().extend(ends.into_iter().chain([part]));
    }
    for sets in found.values_mut() {
        sets.insert(sets.iter().flatten().cloned().collect());
    }
    found
}

fn violations(file: &str, most: usize) -> Vec<String> {
    let healthy = Dump::of(file);
    let before = audit_without(&healthy, &Pods::new(), Way::Unready);
    let victims = victims(&healthy);
    assert!(!victims.is_empty(), "{file} has no database");
    let mut found = Vec::new();
    for (name, sets) in victims {
        let mut sets = Vec::from_iter(sets);
        sets.sort_by_key(|pods| std::cmp::Reverse(pods.len()));
        for pods in sets.iter().take(most) {
            let mut best = mark(&before, &name).max(Mark::AtRisk);
            for way in [Way::Unready, Way::Pending, Way::Failed, Way::Deleted] {
                let after = audit_without(&healthy, pods, way);
                let now = mark(&after, &name);
                // It is honest to say that less is known now.
                let is_unknown = |it: &Value| it["unknown"] != json!([]) && it["serves"].is_null();
                let has_new_doubt =
                    now != Mark::NotListed && items(&after["groups"]).any(is_unknown);
                if now > best && !has_new_doubt {
                    found.push(format!("{file}: {name} is {now:?} with {pods:?} {way:?}"));
                }
                if matches!(way, Way::Unready) && now == Mark::Down {
                    best = Mark::Down;
                }
            }
        }
    }
    found
}

#[test]
#[ignore = "needs more time"]
fn lost_pods_never_read_better() {
    let files = ["operators/cloudnative-pg", "ordinary-day/one-claim-budget"];
    let found = files.map(|file| violations(file, 2)).concat();
    assert!(found.is_empty(), "{found:#?}");
}

#[test]
#[ignore = "needs many seeds"]
fn lost_pods_never_read_better_with_any_operator_or_chart() {
    let recorded = one_in(11).of(Dump::names_in(&["operators", "charts"]));
    let files = recorded.chain(OTHERS.map(str::to_owned));
    let found: Vec<String> = files.flat_map(|file| violations(&file, usize::MAX)).collect();
    assert!(found.is_empty(), "{found:#?}");
}
