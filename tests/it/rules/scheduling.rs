//! Rules in the scheduler, as the simulator runs it.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{EXAMPLE, FLEET, config_of, profile, with_filter};
use crate::command::{Dump, json, refused, run, saved};
use crate::drains::site::{Disks, site};

type Row = BTreeMap<String, String>;

fn rows(line: &str) -> Vec<Row> {
    let text = run(&format!("simulate {line} --per-pod"), &[]).exits(0).stdout.clone();
    csv::Reader::from_reader(text.as_bytes()).deserialize().map(Result::unwrap).collect()
}

/// The hosts with two gold primaries, the replicas far from their primary, and the members on fast
/// disks.
fn measures(rows: &[&Row]) -> [usize; 3] {
    let primaries = Vec::from_iter(rows.iter().filter(|row| row["role"] == "primary"));
    let gold = primaries.iter().filter(|row| row["namespace"].starts_with("gold"));
    let hosts = Vec::from_iter(gold.map(|row| &row["node"]));
    let is_far = |row: &Row| {
        let primary = primaries.iter().find(|it| it["namespace"] == row["namespace"]).unwrap();
        (row["zone"] == "d") != (primary["zone"] == "d")
    };
    [
        hosts.len() - BTreeSet::from_iter(&hosts).len(),
        rows.iter().filter(|row| is_far(row)).count(),
        rows.iter().filter(|row| row["node"].starts_with("fast")).count(),
    ]
}

#[test]
fn the_example_keeps_its_three_wishes_with_each_seed() {
    let all =
        rows(&format!("{FLEET} --compare {EXAMPLE},quorate --seeds 2 --fail-on pending,risk"));
    for seed in ["1", "2"] {
        let [ruled, plain] = [true, false].map(|has_rules| {
            let own = |row: &&Row| row["seed"] == seed && (row["strategy"] == EXAMPLE) == has_rules;
            let rows = Vec::from_iter(all.iter().filter(own));
            assert_eq!(rows.len(), 36);
            measures(&rows)
        });
        assert!(ruled[..2] == [0, 0] && plain[1] > 0 && ruled[2] > plain[2], "{ruled:?} {plain:?}");
    }
}

#[test]
fn rules_see_roles_with_the_base_parity_too() {
    let mut config: Value =
        serde_saphyr::from_str(include_str!("../../../simulations/rules/rules.yaml")).unwrap();
    config["profiles"][0]["base"] = json!("parity");
    let rows = rows(&format!("{FLEET} {}", saved(&config.to_string())));
    assert_eq!(measures(&Vec::from_iter(&rows))[..2], [0, 0]);
}

#[test]
fn a_sweep_fails_if_one_seed_does() {
    let never = with_filter("pod.name != 'db-2'");
    run(&format!("simulate {FLEET} {never} --seeds 2 --fail-on pending"), &[]).exits(1);
}

#[test]
#[ignore = "needs more time"]
fn shards_keep_their_pods() {
    let shard = |flag: &str| {
        saved(&run(&format!("simulate {FLEET} --seeds 1 --shard 0/1 {flag}"), &[]).stdout)
    };
    assert_eq!(
        rows(&format!("--merge {}", shard("--per-pod"))),
        rows(&format!("{FLEET} --seeds 1"))
    );
    refused("simulate --per-pod --merge", &[&shard("")])
        .warns("shards that were run with this flag");
}

#[test]
fn a_timeline_lists_the_pods_of_its_last_day() {
    let timeline = saved("{apiVersion: quorate.dev/v1alpha1, kind: Timeline, days: 1, drains: 2}");
    let rows = rows(&format!("{FLEET} --timeline {timeline} --compare {EXAMPLE}"));
    assert_eq!(rows.iter().filter(|row| row["role"] == "primary").count(), 12);
}

#[test]
fn rules_that_hold_everywhere_change_no_decision() {
    let hash =
        |config: &str| json(&format!("simulate {FLEET} {config}"), &[])["decisionsHash"].take();
    assert_eq!(hash(&with_filter("node.members.size() < 1000")), hash(""));
}

fn node_of(dump: &Dump, config: &str) -> Value {
    dump.json(&format!("simulate --config {config}"))["pods"][0]["node"].take()
}

#[test]
fn a_returning_member_breaks_the_fewest_rules() {
    let dump = site("a1 a2 a3 b1 c1", Disks::Zonal).etcd("a1:pending b1 c1").dump;
    for best in ["a1", "a2", "a3"] {
        let filters = [("zone", "false".to_owned()), ("host", format!("node.name == '{best}'"))];
        let filters = filters.map(|(name, it)| json!({"name": name, "expression": it}));
        let config = config_of(json!([profile(json!({"filters": filters}))]));
        assert_eq!(node_of(&dump, &saved(&config.to_string())), best);
    }
}

#[test]
fn a_member_waits_for_no_admitted_node_that_is_down_or_tainted() {
    let dump = || site("a1 a2 b1 c1", Disks::Zonal).etcd("a1:pending b1 c1").dump;
    let only_a2 = with_filter("node.name == 'a2'");
    let taint = json!([{"key": "dedicated", "effect": "NoSchedule"}]);
    assert_eq!(node_of(&dump().set("a2", "spec.taints", taint), &only_a2), "a1");

    let taint = json!([{"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}]);
    let down = dump().set("a2", "spec.taints", taint).ready("a2", "Unknown");
    assert_eq!(node_of(&down, &only_a2), "a1");
    assert_eq!(node_of(&dump().set("a2", "spec.unschedulable", json!(true)), &only_a2), "");
}

#[test]
fn rules_cause_no_preemption() {
    let dump = site("a1 b1 c1", Disks::Network).etcd("a1:pending");
    let dump = dump.cloudnative_pg("a1 b1 c1", "").dump;
    let dump = dump.without(&["PersistentVolume", "PersistentVolumeClaim", "PodDisruptionBudget"]);
    let dump = dump.with("Pod", |pod| pod["spec"]["volumes"] = json!([]));
    let dump = dump.with("Node", |node| node["status"]["allocatable"]["cpu"] = json!("1"));
    let dump = dump.set("locks-0", "spec.priority", json!(1000));
    assert_ne!(node_of(&dump, &with_filter("true")), "");
    assert_eq!(node_of(&dump, &with_filter("node.members.size() == 0")), "");
}

#[test]
fn a_pod_gets_the_profile_that_it_names() {
    let only = |name: &str, node: &str| {
        let mut profile = profile(
            json!({"filters": [{"name": "r", "expression": format!("node.name == '{node}'")}]}),
        );
        profile["schedulerName"] = json!(name);
        profile
    };
    let config = saved(&config_of(json!([only("quorate", "a1"), only("other", "b1")])).to_string());
    for (name, node) in [("quorate", "a1"), ("other", "b1"), ("unknown", "a1")] {
        let dump = site("a1 b1", Disks::Network).etcd("a1:pending").dump;
        assert_eq!(node_of(&dump.set("locks-0", "spec.schedulerName", json!(name)), &config), node);
    }
}

#[test]
#[ignore = "needs more time"]
fn new_databases_keep_the_labels_of_their_namespace() {
    let gold = include_str!("../../../simulations/rules/gold.yaml");
    let silver = saved(&gold.replace("tier: gold", "tier: silver"));
    let nodes = saved(
        include_str!("../../../simulations/rules/experiment.yaml")
            .split("workloads")
            .next()
            .unwrap(),
    );
    let fit =
        |file: &str| json(&format!("what-if add {file} {nodes} {EXAMPLE}"), &[])["fit"].take();
    // Twelve hosts are in zones that have a near neighbour.
    assert_eq!(fit(&saved(gold)), 12);
    assert_eq!(fit(&saved(&gold.replace("-$(number)", ""))), 12);
    assert!(fit(&silver).as_u64() > Some(12));
}
