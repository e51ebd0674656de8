//! Cases that were rebuilt from public reports, and the ordinals of members.

use serde_json::{Value, json};

use super::{case, list, node, postgresql, simulate};
use crate::command::{json, run, saved};

/// The zones of the pods with this prefix, by ordinal.
fn zones(file: &str, prefix: &str, seed: u32) -> String {
    let placed = simulate(&[file, &format!("--seed={seed}")]);
    let mut pods: Vec<_> = placed.iter().filter(|(name, _)| name.starts_with(prefix)).collect();
    pods.sort_by_key(|(name, _)| name.len());
    pods.iter().map(|(_, node)| node.get(..1).unwrap_or("-")).collect()
}

fn counts(zones: &str) -> [usize; 3] {
    ['a', 'b', 'c'].map(|zone| zones.matches(zone).count())
}

fn experiment(mut fields: Value) -> String {
    fields["apiVersion"] = json!("quorate.dev/v1alpha1");
    fields["kind"] = json!("Experiment");
    let zones = json!({"a": 2, "b": 2, "c": 1});
    fields["pools"] = json!([{"name": "db", "zones": zones, "cpu": 8, "memory": "32Gi"}]);
    saved(&fields.to_string())
}

#[test]
fn a_replacement_goes_to_the_zone_of_the_dead_member() {
    for seed in 0..3 {
        let placed = simulate(&[&case("replacement-tidb.json"), &format!("--seed={seed}")]);
        assert!(["shop-pd-3", "shop-tikv-3"].iter().all(|pod| placed[*pod].starts_with('b')));
    }
}

#[test]
fn brokers_that_know_their_zones_share_a_host_to_keep_the_zones_even() {
    assert_eq!(counts(&zones(&case("even-zones-kafka.json"), "events-brokers", 0)), [2, 2, 2]);
}

#[test]
fn a_small_claim_leaves_the_large_disks() {
    let report = json("simulate", &[&case("disks-of-two-sizes.json")]);
    assert_eq!([&report["placed"], &report["pending"]], [6, 0]);
}

#[test]
fn twelve_members_in_any_order_stay_even_after_a_scale_down() {
    let file = case("scale-down-twelve.json");
    let etcd = std::fs::read_to_string(&file).unwrap().replace("cockroachdb/cockroach", "etcd");
    for file in [file, saved(&etcd)] {
        let zones = zones(&file, "store", 1);
        assert_eq!(
            [3, 6, 9].map(|size| counts(&zones[..size])),
            [[1; 3], [2; 3], [3; 3]],
            "{file}"
        );
    }
}

#[test]
fn a_scale_down_counts_from_the_first_ordinal() {
    assert_eq!(counts(&zones(&case("ordinals-start.yaml"), "ledger", 0)[..3]), [1, 0, 0]);
}

#[test]
#[ignore = "needs more time"]
fn databases_have_primaries_wherever_their_ordinals_start() {
    let mut late = postgresql("late", 2);
    late["spec"]["ordinals"] = json!({"start": 7});
    let cloud_native = json!({"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster",
        "metadata": {"name": "pg"}, "spec": {"instances": 2, "storage": {"size": "1Gi"}}});
    let report =
        json("--snapshot", &[&list([node("a1", 8)]), "--manifests", &list([late, cloud_native])]);
    assert_eq!(report["primaries"]["total"], 2, "{report}");

    let redis = experiment(json!({"databases": [{"engine": "redis-cluster"}]}));
    let report = json("bench", &[&redis, "--seeds=1", "--compare=quorate"]);
    assert_ne!(report["clusters"][0]["runs"][0]["figures"]["primariesOnBusiestHost"], 0);
}

#[test]
fn a_cached_image_does_not_gather_new_members() {
    let mut nodes = ["a1", "a2", "a3"].map(|name| node(name, 32));
    nodes[0]["status"]["images"] = json!([{"names": ["etcd:3"], "sizeBytes": 3_u64 << 30}]);
    let sets = (0..6).map(|number| {
        let text = postgresql(&format!("kv{number}"), 1).to_string();
        serde_json::from_str(&text.replace("spilo-17:4.0", "etcd:3").replace("spilo", "kv"))
            .unwrap()
    });
    let placed = simulate(&[&list(nodes.into_iter().chain(sets))]);
    assert_eq!(placed.values().filter(|node| *node == "a1").count(), 2, "{placed:?}");
}

#[test]
fn the_reason_to_leave_the_emptiest_node_is_one_sentence() {
    let nodes = ["a1", "a2", "b1", "b2", "c1"].map(|name| node(name, 3));
    let cluster = list(nodes.into_iter().chain([postgresql("pg", 3)]));
    let text = run("simulate --why=pg-0", &[&cluster]).stdout;
    let sentence = "The pod avoids c1 to leave a failure domain with little room to later quorums";
    assert!(text.replace('\n', " ").contains(sentence), "{text}");
}

#[test]
fn the_reason_for_a_node_says_first_that_it_is_unsafe_and_why_no_safe_one_took_the_pod() {
    let check = |nodes: &[(&str, u32)], pod: &str, expected: &[&str]| {
        let text = postgresql("kv", 3).to_string().replace("spilo-17:4.0", "etcd");
        let etcd = serde_json::from_str(&text.replace("spilo", "kv")).unwrap();
        let nodes = nodes.iter().map(|(name, cpus)| node(name, *cpus));
        let cluster = list(nodes.chain([etcd]));
        let text = run("simulate", &[&cluster, "--why", pod]).stdout.replace('\n', " ");
        let sentences = text.split(". ").take(expected.len());
        assert_eq!(Vec::from_iter(sentences.map(str::trim)), expected);
    };
    let nodes = [("a1", 1), ("b1", 8), ("b2", 1), ("c1", 0)];
    let first = "Quorate placed default/kv-2 on b2, which is unsafe: the failure of zone b would \
                 stop its database";
    let second = "The pod would be safe in zone c, but no node there takes it: 1 Insufficient \
                  cpu, Insufficient memory";
    check(&nodes, "kv-2", &[first, second]);
    check(&nodes[..3], "kv-2", &[first, "No other zone would be safe"]);
    let safe = "Quorate placed default/kv-1 on a1, because zone b already has a member";
    check(&nodes, "kv-1", &[safe]);
}

#[test]
fn numbered_pods_keep_each_other_off_the_nodes_of_a_pool() {
    let labels = json!({"tier": "cache"});
    let term = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": super::HOST});
    let apart = json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
    let pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "cache-$(number)", "labels": labels},
        "spec": {
            "affinity": {"podAntiAffinity": apart},
            "containers": [{"name": "a", "resources": {"requests": {"ephemeral-storage": "50Mi"}}}],
        },
    });
    let cluster = experiment(json!({}));
    assert_eq!(json("what-if add", &[&saved(&pod.to_string()), "--snapshot", &cluster])["fit"], 5);
}
