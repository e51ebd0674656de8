//! The order of preference in whole simulations: safety, the user's wishes, and room for the
//! members to come.

mod engines;
mod first_consumers;
#[cfg(feature = "kubernetes")]
mod live;
mod regrets;
mod reports;
mod restores;

use std::collections::{BTreeMap, BTreeSet};

use quorate::internal::testing::one_in;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};

use crate::command::{json, run, saved, saved_list};

const HOST: &str = "kubernetes.io/hostname";
const ZONE: &str = "topology.kubernetes.io/zone";

fn case(name: &str) -> String {
    format!("tests/data/placement/{name}")
}

/// The node of each pod; empty for a pending one.
fn simulate(arguments: &[&str]) -> BTreeMap<String, String> {
    let report = json("simulate", arguments);
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let pods = report["pods"].as_array().unwrap().iter();
    pods.map(|pod| (text(&pod["name"]), text(&pod["node"]))).collect()
}

/// The letter of a name is the zone.
fn node(name: &str, cpus: u32) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Node",
        "metadata": {"name": name, "labels": {HOST: name, ZONE: &name[..1]}},
        "status": {"allocatable": {"cpu": cpus, "memory": format!("{}Gi", 4 * cpus), "pods": 110}},
    })
}

fn postgresql(name: &str, replicas: u32) -> Value {
    let labels = json!({"application": "spilo", "cluster-name": name});
    let container = json!({"name": "db", "image": "spilo-17:4.0",
        "resources": {"requests": {"cpu": 1, "memory": "4Gi"}}});
    json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": name},
        "spec": {
            "replicas": replicas, "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": [container]}},
        },
    })
}

fn list(items: impl IntoIterator<Item = Value>) -> String {
    saved_list(&Vec::from_iter(items))
}

fn configuration(mut profile: Value) -> String {
    profile["schedulerName"] = json!("quorate");
    let kind = "SchedulerConfiguration";
    let file = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": kind, "profiles": [profile]});
    format!("--config={}", saved(&file.to_string()))
}

#[test]
#[ignore = "needs more time"]
fn early_members_leave_the_room_that_later_ones_need() {
    for name in [
        "small-host",
        "small-host-short",
        "small-zone",
        "four-hosts",
        "large-member",
        "large-hosts",
        "pinned-racks",
    ] {
        let file = case(&format!("{name}.yaml"));
        let report = run("simulate --fail-on=risk --output=json", &[&file]).exits(0).json();
        assert_eq!(report["pending"], 0, "{name}");
    }
}

#[test]
fn preferred_nodes_and_soft_taints_come_before_primaries_and_pairs() {
    for name in ["preferred-nodes.json", "soft-taint.json"] {
        let placed = simulate(&[&case(name)]);
        assert_eq!(placed.values().filter(|node| node.starts_with("fast-")).count(), 24, "{name}");
    }
}

#[test]
#[ignore = "needs more time"]
fn a_raised_weight_and_a_packing_strategy_are_wishes() {
    let raised =
        json!({"plugins": {"score": {"enabled": [{"name": "PrimaryBalance", "weight": 5}]}}});
    let placed = simulate(&[&case("preferred-nodes.json"), &configuration(raised)]);
    assert!(placed.values().any(|node| node.starts_with("slow-")), "{placed:?}");

    let nodes = ["a1", "a2", "a3", "b1", "b2", "b3"].map(|name| node(name, 16));
    let pairs = (0..8).map(|number| postgresql(&format!("pg{number}"), 2));
    let cluster = list(nodes.into_iter().chain(pairs));
    let args = json!({"scoringStrategy": {"type": "MostAllocated"}});
    let pack = json!({"pluginConfig": [{"name": "NodeResourcesFit", "args": args}]});
    let used = |arguments: &[&str]| BTreeSet::from_iter(simulate(arguments).into_values()).len();
    assert_eq!([used(&[&cluster]), used(&[&cluster, &configuration(pack)])], [6, 2]);
}

#[test]
fn a_member_goes_where_all_its_claims_fit() {
    assert_eq!(Vec::from_iter(simulate(&[&case("two-claims.json")]).into_values()), ["n2"]);
}

#[test]
fn a_required_level_keeps_the_first_three_of_five_members_apart() {
    let placed = simulate(&[&case("five-then-three.yaml")]);
    let first = ["ledger-0", "ledger-1", "ledger-2"].into_iter();
    assert_eq!(first.filter(|name| !placed[*name].is_empty()).count(), 1, "{placed:?}");
}

#[test]
fn a_required_level_gives_way_if_higher_ordinals_have_filled_the_other_zones() {
    let placed = simulate(&[&case("higher-ordinals-first.yaml")]);
    assert!(placed["ledger-2"].starts_with(['a', 'c']), "{placed:?}");
}

#[test]
fn a_full_fourth_zone_holds_back_no_member_of_five() {
    let small = std::fs::read_to_string(case("five-then-three.yaml")).unwrap();
    let roomy = small.replace(r#"cpu: "1""#, r#"cpu: "8""#);
    let path = format!("{}/placement-roomy.yaml", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&path, format!("{roomy}- {}\n", node("d1", 1))).unwrap();
    let placed = simulate(&[&path]);
    assert_eq!(placed.values().filter(|node| !node.is_empty()).count(), 5, "{placed:?}");
}

#[test]
fn a_wish_beats_the_margin_unless_the_rule_is_a_guess() {
    let mut nodes = ["a1", "a2", "b1", "b2", "c1"].map(|name| node(name, 16));
    for node in &mut nodes {
        node["metadata"]["labels"]["topology.kubernetes.io/region"] = json!("east");
    }
    nodes[4]["spec"] = json!({"taints": [{"key": "spot", "effect": "PreferNoSchedule"}]});
    let on_spot = |set: Value| {
        let placed = simulate(&[&list(nodes.clone().into_iter().chain([set]))]);
        placed.values().filter(|node| *node == "c1").count()
    };
    assert_eq!(on_spot(postgresql("pg", 3)), 0);
    // Seven members of a majority would also be safe as 3, 3 and 1.
    let unknown = postgresql("pg", 7).to_string().replace("spilo", "other");
    assert_eq!(on_spot(serde_json::from_str(&unknown).unwrap()), 2);
}

#[test]
fn a_single_instance_takes_a_node_without_a_zone_before_a_tainted_one() {
    let mut nodes = ["a1", "b1", "c1"].map(|name| node(name, 16));
    for node in &mut nodes[..2] {
        node["spec"] = json!({"taints": [{"key": "spot", "effect": "PreferNoSchedule"}]});
    }
    nodes[2]["metadata"]["labels"].as_object_mut().unwrap().remove(ZONE);
    let placed = simulate(&[&list(nodes.into_iter().chain([postgresql("pg", 1)]))]);
    assert_eq!(placed["pg-0"], "c1");
}

#[test]
fn a_missing_zone_label_is_no_reason_to_share_a_host() {
    for labelled in [1, 2] {
        let mut nodes = ["a1", "b1", "c1"].map(|name| node(name, 16));
        for node in &mut nodes[labelled..] {
            node["metadata"]["labels"].as_object_mut().unwrap().remove(ZONE);
        }
        let items = nodes.into_iter().chain([postgresql("pg", 3)]);
        let placed = simulate(&[&list(items)]);
        assert_eq!(BTreeSet::from_iter(placed.values()).len(), 3, "{placed:?}");
    }
}

/// For each node, whether it has no soft taint, and the weights of its preferred labels.
type Wishes = BTreeMap<String, (bool, i32)>;

/// Seven unequal nodes with some primaries, and a new database that prefers two labels.
fn cluster_with_wishes(seed: u64) -> (String, Wishes) {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    // Closer weights could get the same score, which has only 100 steps.
    let weights = [(); 2].map(|()| 5 * rng.random_range(1..=20));
    let mut items = Vec::new();
    let mut wishes = Wishes::new();
    for name in ["a1", "a2", "a3", "b1", "b2", "c1", "c2"] {
        let mut node = node(name, 6 << rng.random_range(0..3));
        let has = [(); 3].map(|()| rng.random_bool(0.4));
        node["metadata"]["labels"]["x"] = json!(has[0].to_string());
        node["metadata"]["labels"]["y"] = json!(has[1].to_string());
        let taint = json!({"key": "spot", "effect": "PreferNoSchedule"});
        node["spec"] = json!({"taints": &[taint][..usize::from(has[2])]});
        let weight = i32::from(has[0]) * weights[0] + i32::from(has[1]) * weights[1];
        wishes.insert(name.to_owned(), (!has[2], weight));
        items.push(node);
        for number in 0..rng.random_range(0..4) {
            let mut primary = postgresql("", 1)["spec"]["template"].take();
            let database = format!("old-{name}-{number}");
            primary["metadata"]["labels"]["cluster-name"] = json!(database);
            primary["metadata"]["name"] = json!(format!("{database}-0"));
            primary["spec"]["nodeName"] = json!(name);
            primary["apiVersion"] = json!("v1");
            primary["kind"] = json!("Pod");
            items.push(primary);
        }
    }

    let mut new = postgresql("new", rng.random_range(1..=3));
    let terms = ["x", "y"].into_iter().zip(weights).map(|(key, weight)| {
        let rule = json!({"key": key, "operator": "In", "values": ["true"]});
        json!({"weight": weight, "preference": {"matchExpressions": [rule]}})
    });
    new["spec"]["template"]["spec"]["affinity"] = json!({"nodeAffinity":
        {"preferredDuringSchedulingIgnoredDuringExecution": Vec::from_iter(terms)}});
    (list(items.into_iter().chain([new])), wishes)
}

/// As in kube-scheduler, a soft taint weighs more than both labels.
#[test]
#[ignore = "needs many seeds"]
fn in_random_clusters_each_member_gets_the_best_node_of_the_safe_zones() {
    let mut had_choice = 0;
    let sample = one_in(3);
    for seed in sample.of(0..200) {
        let (cluster, mut safe) = cluster_with_wishes(seed);
        let placed = simulate(&[&cluster]);
        let members = placed.iter().filter(|(name, _)| name.starts_with("new-"));
        let mut left = members.clone().count();
        let mut zones = BTreeSet::new();
        for (member, node) in members {
            assert_eq!(safe.get(node), safe.values().max(), "seed {seed}: {member} on {node}");
            had_choice += usize::from(safe.values().min() < safe.values().max());
            // Only the last member has to leave the zone of the others.
            zones.insert(&node[..1]);
            left -= 1;
            safe.retain(|other, _| left > 1 || zones != [&other[..1]].into());
        }
    }
    assert!(had_choice > sample.share(300), "{had_choice}");
}
