//! Follows the advice until it names no more field. That takes at most three rounds. Each piece of
//! advice clears its finding, each member keeps a node, and no database loses its check mark.

use std::collections::BTreeSet;
use std::fs;

use regex::Regex;
use serde_json::{Value, json};

use crate::clusters::ZONE;
use crate::clusters::objects::{hosts, yaml};
use crate::command::{Dump, json, saved_list};
use crate::fix::reader::{add, list, text};

const ROUNDS_MAX: usize = 3;

/// The objects that a user has written, and the cluster for them.
struct Case {
    written: Vec<Value>,
    cluster: Option<Vec<Value>>,
}

fn title(object: &Value) -> String {
    format!("{} {}", text(&object["kind"]), text(&object["metadata"]["name"]))
}

fn found<const N: usize>(pattern: &str, advice: &str) -> Vec<[String; N]> {
    let pattern = Regex::new(pattern).unwrap();
    pattern.captures_iter(advice).map(|it| it.extract().1.map(str::to_owned)).collect()
}

/// The groups that no single failure stops.
fn marked(report: &Value) -> BTreeSet<String> {
    let groups = list(&report["groups"]).filter(|group| {
        group["canLose"] != 0
            && list(&group["unknown"]).next().is_none()
            && list(&group["levels"]).all(|level| level["lostBy"] == json!([]))
    });
    groups.map(|group| format!("{}/{}", group["cluster"], group["part"])).collect()
}

impl Case {
    fn audit(&self) -> Value {
        let manifests = saved_list(&self.written);
        match &self.cluster {
            Some(cluster) => json("audit --manifests", &[&manifests, &saved_list(cluster)]),
            None => json("audit --example-zones", &[&manifests]),
        }
    }

    fn edit(&mut self, places: &str, field: &str, value: &Value) {
        let names = Vec::from_iter(places.split(", ").flat_map(|it| it.split(" and ")));
        let objects = self.written.iter_mut();
        if !places.starts_with("values") {
            let objects = objects.filter(|it| names.contains(&&*title(it)));
            return objects.for_each(|it| add(it, field, value));
        }
        // A chart of Bitnami has the values of a component below its name.
        let (component, field) = match field.split_once('.') {
            Some((component, field)) if component != "affinity" => (component, field),
            _ => ("mongodb", field),
        };
        let pods = objects.map(|set| &mut set["spec"]["template"]);
        let mut pods =
            pods.filter(|it| it["metadata"]["labels"]["app.kubernetes.io/component"] == component);
        add(&mut pods.next().unwrap()["spec"], field, value);
    }

    /// Returns whether the advice names a field and its value.
    fn follow(&mut self, remedy: &Value) -> bool {
        let before = self.written.clone();
        let [advice, resource] = ["text", "resource"].map(|name| text(&remedy[name]));
        let commands = Vec::from_iter(list(&remedy["commands"]).map(text)).join("\n");
        assert!(self.cluster.is_some() || !commands.contains("kubectl"), "{commands}");
        let places = "(values|(?:(?:, | and )?[A-Z][A-Za-z]+ [a-z0-9-]+)+)";
        let rules = found(&format!("(?:add|set) ([^ ]+): (.*?) (?:to|in) the {places}"), advice);
        if let Some([patch]) = found("--type merge --patch '([^']*)'", &commands).pop() {
            self.edit(resource, "", &yaml(&patch));
        } else if let Some([size]) = found("^run ([0-9]+) members: set spec", advice).pop() {
            self.edit(resource, text(&remedy["field"]), &yaml(&size));
        } else if let Some([new, old]) =
            found("^set ([A-Za-z]+) to 1 .*remove ([A-Za-z]+)", advice).pop()
        {
            self.edit(resource, "spec", &json!({new: 1, old: null}));
        } else {
            rules.iter().for_each(|[field, value, places]| self.edit(places, field, &yaml(value)));
        }
        assert!(rules.is_empty() || self.written != before, "this rule is there: {advice}");
        self.written != before
    }

    /// `report` is the answer with which the user starts. Returns the last one, or None if there
    /// was no advice to follow.
    fn follow_all(&mut self, name: &str, mut report: Value) -> Option<Value> {
        for round in 0..=ROUNDS_MAX {
            let mut seen = BTreeSet::new();
            let new =
                list(&report["findings"]).filter(|it| seen.insert(text(&it["remedy"]["text"])));
            let followed = Vec::from_iter(new.filter(|it| self.follow(&it["remedy"])));
            if followed.is_empty() {
                return (round > 0).then_some(report);
            }
            let next = self.audit();
            let stays = |old: &&&Value| {
                list(&next["findings"])
                    .any(|it| it["group"] == old["group"] && it["text"] == old["text"])
            };
            assert_eq!(followed.iter().find(stays), None, "{name}: {}", json!(self.written));
            assert!(
                list(&next["groups"]).all(|it| it["placed"] == it["size"]),
                "{name}: {followed:?}"
            );
            assert!(marked(&next).is_superset(&marked(&report)), "{name}: {followed:?}");
            report = next;
        }
        panic!("{name}: the advice goes on: {}", report["findings"]);
    }
}

fn manifests() -> Value {
    yaml(&fs::read_to_string("tests/data/advice/ending.yaml").unwrap())
}

/// Tainted nodes, in three zones if `has_zones` is set.
fn own_nodes(count: usize, has_zones: bool) -> Vec<Value> {
    let mut nodes = hosts(count);
    for (node, zone) in nodes.iter_mut().zip(["a", "b", "c"].iter().cycle()) {
        node["spec"]["taints"] = json!([{"key": "pool", "effect": "NoSchedule"}]);
        if has_zones {
            node["metadata"]["labels"][ZONE] = json!(zone);
        }
    }
    nodes
}

/// Afterwards, the spread of each database is guaranteed.
fn check(name: &str, written: &Value, cluster: Option<Vec<Value>>) {
    let mut case = Case { written: list(written).cloned().collect(), cluster };
    let last = case.follow_all(name, case.audit()).unwrap_or_else(|| case.audit());
    let kinds = ["notGuaranteed", "quorumInDomain", "drainBlocked"];
    let open = list(&last["findings"]).find(|it| kinds.contains(&text(&it["kind"])));
    assert_eq!(open, None, "{name}");
}

/// The objects of a dump that a user has written, without what an API server adds.
fn written(dump: &Dump, kinds: &[&str]) -> Vec<Value> {
    let objects = dump.0.iter().filter(|it| kinds.contains(&text(&it["kind"])));
    let objects = objects.cloned().map(|mut object| {
        let meta = object["metadata"].as_object_mut().unwrap();
        meta.retain(|key, _| ["name", "namespace", "labels"].contains(&&**key));
        object.as_object_mut().unwrap().remove("status");
        object
    });
    objects.collect()
}

#[test]
fn the_advice_for_a_pooler_a_budget_and_a_single_instance_ends() {
    let name = "postgres-with-a-pooler-and-a-budget";
    check(name, &manifests()[name], None);
}

#[test]
fn the_patch_that_adopts_quorate_keeps_the_tolerations_of_a_kafka() {
    let dump = Dump::of("advice/kafka-on-own-nodes");
    let written = written(&dump, &["Kafka", "KafkaNodePool"]);
    Case { written, cluster: Some(dump.0.clone()) }
        .follow_all("kafka", dump.json("audit"))
        .unwrap();
}

#[test]
#[ignore = "needs more time"]
fn the_advice_for_all_manifests_ends() {
    let mut cases = manifests();
    let mut neo4j = written(&Dump::case("neo4j-two-in-zone"), &["StatefulSet"]);
    let tolerations = json!([{"operator": "Exists"}]);
    neo4j.iter_mut().for_each(|it| add(it, "spec.template.spec.tolerations", &tolerations));
    cases["neo4j"] = json!(neo4j);
    for (name, written) in cases.as_object().unwrap() {
        check(name, written, None);
        check(&format!("{name} in zones"), written, Some(own_nodes(12, true)));
        check(&format!("{name} on four hosts"), written, Some(own_nodes(4, false)));
    }
}

#[test]
fn rules_for_zones_and_for_hosts_together_leave_no_member_pending() {
    let mut written = list(&manifests()["kafka-with-two-pools"]).cloned().collect::<Vec<_>>();
    written[2]["spec"]["replicas"] = json!(5);
    let mut nodes = own_nodes(7, true);
    nodes.drain(4..6);
    let mut case = Case { written, cluster: Some(nodes) };
    case.follow_all("uneven zones", case.audit()).unwrap();
}

#[test]
#[ignore = "needs more time"]
fn the_advice_for_the_budgets_and_the_replicas_of_a_dump_ends() {
    let dumps = [
        ("upgrades/operator-budget", &["Cluster"][..]),
        ("ordinary-day/one-claim-budget", &["Deployment", "PodDisruptionBudget"]),
    ];
    for (name, kinds) in dumps {
        let dump = Dump::of(name);
        let written = written(&dump, kinds);
        Case { written, cluster: Some(dump.0.clone()) }
            .follow_all(name, dump.json("audit"))
            .unwrap();
    }
}
