//! What a database needs is found from images and settings. No check mark lacks its grounds.

use serde_json::{Value, json};

use super::{can_lose, findings, of_groups};
use crate::clusters::{Set, ZONE, dump, node, set, workloads};
use crate::command::{Dump, check_json, refused, run, saved};

#[test]
fn a_lost_zone_is_one_rack_of_a_database_that_takes_them_from_nodes() {
    let brokers = set("log-broker", "apache/kafka:4", "aabb--").with(&["KAFKA_BROKER_RACK=$(Z)"]);
    let group = &dump(&[brokers], &[]).json("audit")["groups"][0];
    assert_eq!(group["racks"], 3);
    assert_eq!((&group["serves"], &group["canLose"]), (&json!(true), &json!(0)));
}

#[test]
fn the_labels_of_platforms_are_failure_domains() {
    let audit = |labels: &dyn Fn(usize) -> Value| {
        let nodes = ["a1", "b1", "c1", "d1"].iter().enumerate();
        let nodes = nodes.map(|(number, name)| node(name, labels(number))).collect();
        Dump([nodes, workloads(&[set("db", "etcd:3", "abc")])].concat()).ask("audit")
    };
    for (label, word) in [
        ("node.cluster.x-k8s.io/esxi-host", "hypervisor"),
        ("topology.rook.io/rack", "rack"),
        ("oci.oraclecloud.com/fault-domain", "fault-domain"),
        ("failure-domain.beta.kubernetes.io/zone", "zone"),
    ] {
        audit(&|number| json!({label: format!("d{}", number / 2)}))
            .exits(1)
            .says(&format!("{word} d0"));
    }

    let region = "topology.kubernetes.io/region";
    audit(
        &|number| json!({region: "north", ZONE: (["0", "north-1", "north-2", "north-3"][number])}),
    )
    .says("the zone label of a1 is a fault domain, which may be in any zone");
    audit(&|number| json!({region: format!("site-{number}"), ZONE: format!("pve{}", number / 3)}))
        .exits(0)
        .says("✓");
    audit(&|_| json!({"karpenter.sh/capacity-type": "spot"})).says("a1, b1 and c1");
}

#[test]
fn a_preset_file_of_the_user_applies() {
    let preset = |rule: &str| {
        let part = json!({
            "name": "own", "match": {"matchLabels": {"set": "db"}}, "rule": rule, "why": "Raft.",
        });
        let preset = json!({
            "name": "own", "title": "Own", "parts": [part], "scheduler": {"none": true},
            "defaultPlacement": "none", "verified": {"by": "source", "release": "v1"},
        });
        saved(&preset.to_string())
    };
    let dump = dump(&[set("db", "unknown:1", "aab")], &[]);
    let good = preset("majority");
    dump.ask(&format!("--presets {good} -o json")).exits(1).says("shop/db/own");
    run("presets --presets", &[&good]).says("own Own");

    let bad = preset("most");
    refused("audit --presets", &[&bad, "--snapshot", &dump.file()])
        .says(&bad)
        .says("parts[0].rule");
}

#[test]
fn defaults_that_are_often_wrong_get_no_check_mark() {
    let is_safe = |set: Set| dump(&[set], &[]).ask("audit").text.contains('✓');
    let [kafka, mongo] = ["apache/kafka:4", "mongo:8"].map(|image| set("db", image, "abc"));

    assert!(!is_safe(kafka.clone()) && !is_safe(mongo.clone()));
    assert!(is_safe(kafka.with(&["KAFKA_DEFAULT_REPLICATION_FACTOR=3"])));
    assert!(is_safe(mongo.with(&["--replSet=rs0"])));
}

#[test]
fn a_majority_does_not_stand_in_for_copies() {
    let mut dump = Dump::case("qdrant-one-copy");
    dump.ask("audit").omits("✓").says("each collection has several copies");

    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "p", "namespace": "db"},
        "spec": {"selector": {"matchLabels": {"app": "qdrant"}}, "rule": "majority"},
    });
    dump.0.push(policy);
    dump.ask("audit").says("✓");
}

#[test]
fn a_check_mark_shows_what_it_assumes_about_copies() {
    let answer = dump(&[set("ring", "cassandra:5", "abc")], &[]).ask("audit");
    answer.says("✓ shop/ring");
    answer.says("Assumed for shop/ring: each keyspace has 3 replicas");
}

#[test]
fn a_headless_service_joins_small_stateful_sets_but_no_shards() {
    let databases = |zones: &str| {
        let mut objects = workloads(&["one", "two"].map(|name| set(name, "store:1", zones)));
        for object in objects.iter_mut().filter(|object| object["kind"] == "StatefulSet") {
            object["spec"]["serviceName"] = json!("store-headless");
        }
        let report = dump(&[], &objects).json("audit");
        let groups = report["groups"].as_array().unwrap().iter();
        groups.map(|group| group["cluster"].clone()).collect::<Vec<Value>>()
    };
    assert_eq!(databases("ab"), ["store"]);
    assert_eq!(databases("abc"), ["one", "two"]);
}

#[test]
fn a_renamed_chart_keeps_its_preset_and_pods_without_data_are_no_database() {
    let report = Dump::case("milvus-bookie-down").json("audit");
    let groups = report["groups"].as_array().unwrap().iter();
    let pulsar = groups.filter(|group| group["cluster"].as_str().unwrap().contains("pulsar"));
    let parts: Vec<&Value> = pulsar.map(|group| &group["part"]).collect();
    assert_eq!(parts, ["bookies", "zookeeper"]);
}

#[test]
fn a_redis_cluster_is_not_critical_because_stateful_sets_are_forbidden() {
    let redis = set("cache", "redis:8", "abccab").with(&["--cluster-enabled=yes"]);
    let mut dump = dump(&[redis], &[]).without(&["StatefulSet"]);
    dump.0.push(json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "DumpInfo",
        "forbidden": ["statefulsets.apps"],
    }));

    let report = dump.json("audit");
    let findings = report["findings"].as_array().unwrap();
    assert!(findings.iter().all(|finding| finding["takesQuorum"] == false), "{findings:#?}");
    assert_eq!(report["summary"]["unknown"], 1);
}

#[test]
fn an_ensemble_with_two_of_five_members_down_can_lose_no_more() {
    let report = Dump::case("22-ensemble-down").ask("audit -o json").exits(1).json();
    assert_eq!(can_lose(&report), [("zk".to_owned(), 0)]);
    let found = findings(&report);
    assert_eq!(found[0].0, "critical", "{found:#?}");
}

#[test]
fn copies_are_counted_by_what_the_database_keeps_them_apart_by() {
    // Three coordinators need three hosts, and there are two.
    let report = Dump::case("12-fdb-coordinators").ask("audit -o json").exits(1).json();
    let found = findings(&report);
    assert_eq!((can_lose(&report)[0].1, found.len()), (0, 1), "{found:#?}");
    let remedy = &report["findings"][0]["remedy"]["text"];
    check_json(remedy, &["1 more host"], &[]);
    // Any of the three hosts with six servers can fail, and so can one of two copies.
    for case in ["13-minio-three-hosts", "23-eck-data"] {
        let report = Dump::case(case).ask("audit -o json").exits(0).json();
        let found = findings(&report).into_iter().filter(|(_, text)| text.contains("stop"));
        assert_eq!(found.count(), 0, "{case}: {:#}", report["findings"]);
    }
}

#[test]
#[ignore = "needs more time"]
fn the_objects_of_an_operator_beat_its_defaults() {
    let report = Dump::of("ordinary-day/kafka-offsets-one").json("audit");
    check_json(&of_groups(&report, "unknown"), &["offsets.topic"], &[]);
    let report = Dump::of("ordinary-day/zalando-too-large").json("audit");
    check_json(&report["groups"], &["synchronous standby"], &["asynchronous\""]);
    let report = Dump::of("ordinary-day/redis-pairs-apart").ask("audit -o json").exits(0).json();
    check_json(&report["groups"], &["the same ordinal"], &[]);

    let survivors =
        [("kubeblocks-pair", "n2"), ("vm-factor-three", "n1"), ("zookeeper-in-kafka-image", "n1")];
    for (case, node) in survivors {
        let dump = Dump::of(&format!("ordinary-day/{case}"));
        check_json(&dump.json("audit")["groups"], &["canLose"], &["\"kafka\""]);
        assert_eq!(dump.json(&format!("what-if lose node={node}"))["groups"], json!([]), "{case}");
    }
}

#[test]
fn the_advice_for_ceph_changes_its_crush_rule_which_the_check_mark_assumes() {
    let mut dump = Dump::of("outages/ceph");
    dump.ask("audit").exits(1).says("enableCrushUpdates: true").says("new pool");
    dump.get("CephBlockPool", "data")["spec"]["failureDomain"] = json!("zone");
    dump.ask("audit").exits(0).says("CRUSH rule").says("ceph osd crush rule dump");
}

#[test]
fn pods_on_one_claim_are_no_copies() {
    Dump::of("predictions/servers-on-one-claim").ask("audit").exits(0);
}
