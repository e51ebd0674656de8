//! An upgrade of one node names each database that the drain of this node names.

use std::collections::BTreeSet;

use quorate::internal::testing::one_in;
use serde_json::Value;

use crate::command::Dump;

/// The entries of a list, or the keys of a map.
fn names(report: &Value, fields: &[&str]) -> BTreeSet<String> {
    let values = fields.iter().flat_map(|field| match &report[field] {
        Value::Object(map) => map.keys().cloned().collect(),
        list => serde_json::from_value::<Vec<String>>(list.clone()).unwrap(),
    });
    values.collect()
}

/// Returns how many databases the drains have named.
fn compare(file: &str, is_chosen: impl Fn(&str) -> bool) -> usize {
    let dump = Dump::of(file);
    let nodes = dump.0.iter().filter(|it| it["kind"] == "Node");
    let nodes = nodes.map(|it| it["metadata"]["name"].as_str().unwrap());
    let counts = nodes.filter(|node| is_chosen(node)).map(|node| {
        let drain = dump.json(&format!("what-if drain {node}"));
        let drained = names(&drain, &["stops", "interrupted", "alreadyDown", "mayStop", "unknown"]);
        let upgrade = dump.json(&format!("what-if upgrade {node}"));
        let mut upgraded = names(&upgrade, &["interrupted", "unknown"]);
        let obstacles = upgrade["obstacles"].as_array().unwrap().iter();
        upgraded.extend(obstacles.filter_map(|it| Some(it["database"].as_str()?.to_owned())));
        assert!(drained.is_subset(&upgraded), "{file}, {node}: {drained:?}, but {upgraded:?}");
        drained.len()
    });
    counts.sum()
}

#[test]
#[ignore = "needs more time"]
fn an_upgrade_knows_the_dependents_and_the_operator_of_a_database() {
    assert_eq!(compare("upgrades/single-etcd-of-patroni", |node| node == "s1"), 2);
    assert_eq!(compare("upgrades/operator-down", |node| node == "d1"), 1);
}

#[test]
#[ignore = "needs many seeds"]
fn an_upgrade_of_any_node_names_what_its_drain_names() {
    let folders = ["charts", "day-two", "operators", "outages", "reports", "upgrades"];
    let sample = one_in(23);
    let named: usize = sample.of(Dump::names_in(&folders)).map(|it| compare(&it, |_| true)).sum();
    assert!(named > sample.share(50), "{named}");
}
