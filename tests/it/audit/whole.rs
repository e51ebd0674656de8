//! A check mark needs the whole database, and a headline the whole cluster.

use std::collections::BTreeSet;
use std::fs;

use serde_json::{Value, json};

use crate::command::{Dump, check_json, run, saved_folder};

const GATES: &str = "audit --fail-on down,unknown";
const SHORT: &str = "but its workloads ask for";
/// The workloads in the recordings whose pods are no members.
const HELPERS: [&str; 4] = ["pooler", "pgbouncer", "repo-host", "mgr"];

fn text<'a>(object: &'a Value, path: &str) -> &'a str {
    object.pointer(path).and_then(Value::as_str).unwrap_or_default()
}

/// Removes a workload, and all that it owns.
fn without_workload(mut dump: Dump, name: &str) -> Dump {
    let mut gone = BTreeSet::from([name.to_owned()]);
    for _ in ["ReplicaSets", "Pods"] {
        let owned =
            dump.0.iter().filter(|it| gone.contains(text(it, "/metadata/ownerReferences/0/name")));
        gone.extend(Vec::from_iter(owned.map(|it| text(it, "/metadata/name").to_owned())));
    }
    dump.0.retain(|it| {
        let is_built_in = ["v1", "apps/v1"].contains(&text(it, "/apiVersion"));
        !(is_built_in && gone.contains(text(it, "/metadata/name")))
    });
    dump
}

fn doubts(dump: &Dump) -> Vec<String> {
    let groups = dump.json("audit")["groups"].take();
    groups.as_array().unwrap().iter().map(|group| group["unknown"].to_string()).collect()
}

fn check_each_workload(recordings: &[&str]) {
    for recording in recordings {
        let dump = Dump::of(&format!("operators/{recording}"));
        assert!(doubts(&dump).iter().all(|it| !it.contains("asks for")), "{recording}");
        let workloads =
            dump.0.iter().filter(|it| it["kind"] == "StatefulSet" || it["kind"] == "Deployment");
        let names = workloads.map(|it| text(it, "/metadata/name"));
        for name in names.filter(|name| !HELPERS.iter().any(|helper| name.contains(helper))) {
            // Most recordings lack a check mark for other reasons, so look for this one.
            let doubts = doubts(&without_workload(dump.clone(), name));
            let is_doubted = doubts.iter().all(|it| it.contains("asks for"));
            assert!(is_doubted && !doubts.is_empty(), "{recording} without {name}: {doubts:?}");
        }
    }
}

#[test]
#[ignore = "needs more time"]
fn a_database_without_one_of_its_workloads_gets_no_check_mark() {
    check_each_workload(&["elastic-eck", "psmdb", "zalando-postgres"]);
}

#[test]
#[ignore = "needs more time"]
fn no_recorded_operator_keeps_its_check_mark_without_a_workload() {
    let files = fs::read_dir("tests/data/operators").unwrap().map(|it| it.unwrap().file_name());
    let files = Vec::from_iter(files.map(|name| name.into_string().unwrap()));
    check_each_workload(&Vec::from_iter(files.iter().filter_map(|it| it.strip_suffix(".json"))));
}

#[test]
#[ignore = "needs more time"]
fn a_shard_that_the_resource_does_not_ask_for_is_not_missed() {
    let dump = Dump::of("reports/clickhouse-shard-gone");
    dump.ask(GATES).exits(1).says("asks for 4 members, but its workloads ask for only 2");
    dump.ask("audit --fail-on risk,down").exits(0);

    let with = |spec: Value| {
        dump.clone().with("ClickHouseInstallation", |it| {
            it["spec"].as_object_mut().unwrap().extend(spec.as_object().unwrap().clone());
        })
    };
    let with_layout = |layout: Value| {
        dump.clone().with("ClickHouseInstallation", |it| {
            it["spec"]["configuration"]["clusters"][0]["layout"] = layout.clone();
        })
    };
    let pair = json!({"replicas": [{"name": "a"}, {"name": "b"}]});
    with_layout(json!({"shards": [pair, pair]})).ask(GATES).says(SHORT);
    with_layout(json!({"shardsCount": 2, "replicas": pair["replicas"]})).ask(GATES).says(SHORT);
    for quiet in [
        with_layout(json!({"shardsCount": 1, "replicasCount": 2})),
        with_layout(json!({})),
        with(json!({"stop": "yes"})),
        dump.clone().set("events", "metadata.deletionTimestamp", json!("2027-01-01T00:00:00Z")),
    ] {
        quiet.ask(GATES).exits(0);
    }
}

#[test]
fn a_part_at_zero_that_the_resource_wants_is_no_leftover() {
    let mut dump = Dump::of("reports/eck-no-masters");
    dump.copy("StatefulSet", "logs-es-data", "logs-es-master")["spec"]["replicas"] = json!(0);
    dump.ask(GATES).exits(1).says("StatefulSet logs-es-master is scaled to zero").omits("delete");

    let all = dump.without(&["Pod"]).set("logs-es-data", "spec.replicas", json!(0));
    all.ask(GATES).exits(1).says("its workloads ask for none");
}

#[test]
fn a_namesake_of_another_operator_is_no_part() {
    Dump::of("reports/namesake-no-pods").ask(GATES).exits(1).says("RabbitmqCluster orders asks");
    let keeper = Dump::of("operators/altinity-clickhouse");
    let keeper = Dump(
        keeper.0.into_iter().filter(|it| !text(it, "/metadata/name").starts_with("chi-")).collect(),
    );
    keeper.ask("audit -v").says("ClickHouseInstallation orders asks");
}

/// The dumps in a folder, each without one of the namespaces that have Bound volumes.
fn check_each_namespace(folder: &str) -> usize {
    let mut checked = 0;
    for name in Dump::names_in(&[folder]) {
        let dump = Dump::of(&name);
        let bound = dump.0.iter().filter(|it| text(it, "/status/phase") == "Bound");
        let names = BTreeSet::from_iter(bound.map(|it| text(it, "/spec/claimRef/namespace")));
        for namespace in names.into_iter().filter(|name| !name.is_empty()) {
            let mut partial = dump.clone();
            partial.0.retain(|it| text(it, "/metadata/namespace") != namespace);
            partial.0.push(json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web"}}));
            let headline = format!("The input is partial: it lacks namespace {namespace}.");
            let answer = partial.ask("audit");
            answer.warns("is partial");
            let first = answer.stdout.split("\n\n").next().unwrap().replace('\n', " ");
            assert!(first.contains(&headline), "{name}: {answer}");
            checked += 1;
        }
    }
    checked
}

#[test]
#[ignore = "needs more time"]
fn no_dump_looks_whole_without_a_namespace_that_has_volumes() {
    assert!(check_each_namespace("reports") + check_each_namespace("upgrades") > 30);
}

#[test]
#[ignore = "needs more time"]
fn each_command_says_that_the_input_is_partial() {
    let mut dump = Dump::of("upgrades/healthy-cnpg-on-local-disks");
    let volume = dump.copy("PersistentVolume", "", "of-shop");
    volume["spec"]["claimRef"]["namespace"] = json!("shop");
    volume["status"]["phase"] = json!("Bound");
    let node = text(dump.get("Node", ""), "/metadata/name").to_owned();
    let [lose, drain] = ["lose", "drain"].map(|verb| format!("what-if {verb} {node}"));
    for line in ["audit --fail-on unknown", "why", "plan", "what-if upgrade", &lose, &drain] {
        dump.ask(line).exits(0).says("The input is partial").warns("namespace shop");
    }
    assert_eq!(dump.json("audit")["missingNamespaces"], json!(["shop"]));
    dump.ask("audit --namespace db").omits("partial");
    dump.set("of-shop", "status.phase", json!("Released")).ask("audit").omits("partial");
}

/// Audits a bundle of troubleshoot.sh that has the recorded database of Zalando's operator.
fn audit_bundle(more: &[(&str, &str)]) -> Value {
    let dump = Dump::of("operators/zalando-postgres");
    let of_kind = |kind| json!(Vec::from_iter(dump.0.iter().filter(|it| it["kind"] == kind)));
    let [nodes, pods, sets] = ["Node", "Pod", "StatefulSet"].map(|it| of_kind(it).to_string());
    let own = [
        ("cluster-resources/nodes.json", nodes.as_str()),
        ("cluster-resources/pods/team-d.json", &pods),
        ("cluster-resources/statefulsets/team-d.json", &sets),
    ];
    run("audit -o json", &[&saved_folder(&[&own, more].concat())]).json()
}

#[test]
fn in_a_bundle_only_the_objects_of_the_cluster_count() {
    let events = ("ping/events.json", r#"{"apiVersion": "v1", "items": []}"#);
    let node = ("ping/node.json", r#"{"kind": "Node", "metadata": {"name": "other"}}"#);
    assert_eq!(audit_bundle(&[events, node]), audit_bundle(&[]));
}

#[test]
fn a_resource_that_does_not_parse_makes_its_database_unknown() {
    let file = "cluster-resources/custom-resources/postgresqls.acid.zalan.do/team-d.yaml";
    let redacted = "- apiVersion: acid.zalan.do/v1\n  kind: postgresql\n  metadata:\n    \
                    name: acid-orders\n    namespace: team-d\n    ownerReferences:\n    \
                    - kind: Node\n  spec: {host: ***HIDDEN***}\n";
    let unknown = |text: &str| audit_bundle(&[(file, text)])["unknownDatabases"].take();
    assert_eq!(unknown(redacted), json!(["team-d/acid-orders"]));
    assert_eq!(unknown(&redacted.replace("team-d", "team-e")), json!([]));
}

#[test]
fn the_text_null_is_an_empty_list() {
    let dump = Dump::of("operators/moco");
    let odd = dump.clone().with("Node", |node| {
        node["status"]["images"] = json!([{"names": "null", "sizeBytes": 9}]);
    });
    assert_eq!(odd.json("audit"), dump.json("audit"));
}

#[test]
fn what_is_suspended_or_shut_down_stays_quiet() {
    let standby = json!({"enabled": true});
    let resources = [
        (
            "pingcap.com/v1alpha1",
            "TidbCluster",
            json!({"suspendAction": {"suspendStatefulSet": true}}),
        ),
        (
            "postgres-operator.crunchydata.com/v1",
            "PostgresCluster",
            json!({"shutdown": true, "standby": standby}),
        ),
        (
            "moco.cybozu.com/v1beta2",
            "MySQLCluster",
            json!({"offline": true, "replicationSourceSecretName": "a"}),
        ),
    ];
    for (version, kind, spec) in resources {
        let mut dump = Dump::of("operators/zalando-postgres");
        dump.0.push(json!({"apiVersion": version, "kind": kind, "metadata": {"name": "off"}}));
        dump.ask(GATES).exits(1);
        dump.set("off", "spec", spec).ask(GATES).exits(0);
    }
}

#[test]
fn the_fix_of_a_loose_budget_clears_it() {
    let is_loose = |dump: &Dump| dump.json("audit").to_string().contains("budgetTooLoose");
    let dump = Dump::of("reports/mongodb-two-budgets");
    let labels = "app.kubernetes.io/instance=chat, app.kubernetes.io/name=mongodb";
    let fix = [
        "PodDisruptionBudget chat-mongodb maxUnavailable: 1",
        labels,
        "delete chat-mongodb-arbiter",
    ];
    check_json(&dump.finding("budgetTooLoose")["remedy"], &fix, &[]);
    let labels: Value = labels.split(',').map(|it| it.split_once('=').unwrap()).collect();
    let mut fixed = dump.with("PodDisruptionBudget", |budget| {
        budget["spec"] = json!({"maxUnavailable": 1, "selector": {"matchLabels": labels}});
    });
    fixed.remove("PodDisruptionBudget", "chat-mongodb-arbiter");
    assert!(!is_loose(&fixed));

    let remedy =
        &Dump::of("reports/valkey-budget-with-proxies").finding("budgetTooLoose")["remedy"];
    check_json(remedy, &["instead of minAvailable", "select exactly the members"], &["delete"]);
}

#[test]
fn single_instances_do_not_pile_up_primaries() {
    let report = Dump::of("reports/single-instances").json("audit");
    check_json(&report["findings"], &[], &["primariesPileUp"]);
}

#[test]
fn fixed_zones_of_elasticsearch_count_if_they_are_the_real_ones() {
    // The recording has one data node in each zone. Each of these sets gets two in one zone.
    let unit = |zones: [&str; 3]| {
        let mut dump = Dump::of("operators/elastic-eck");
        let mut sets = Vec::new();
        for (value, zone) in ["x", "y", "z"].into_iter().zip(zones) {
            let set = format!("orders-es-{value}");
            dump.copy("StatefulSet", "orders-es-data", &set)["spec"]["replicas"] = json!(2);
            for (ordinal, node) in zone.split(' ').enumerate() {
                let pod = dump.copy("Pod", "orders-es-data-0", &format!("{set}-{ordinal}"));
                pod["spec"]["nodeName"] = json!(format!("node-{node}"));
                pod["metadata"]["ownerReferences"][0]["name"] = json!(set);
                pod["metadata"]["ownerReferences"][0]["uid"] = json!(set);
            }
            let aware = "cluster.routing.allocation.awareness.attributes";
            let config = json!({"node.attr.zone": value, aware: "k8s_node_name,zone"});
            sets.push(json!({"name": value, "count": 2, "config": config}));
        }
        let dump =
            without_workload(dump, "orders-es-data").set("orders", "spec.nodeSets", json!(sets));
        let groups = dump.json("audit")["groups"].take();
        groups.as_array().unwrap().iter().find(|it| it["part"] == "data").unwrap()["unit"].clone()
    };
    assert_eq!(unit(["a1 a2", "b1 b2", "c1 c2"]), "racks");
    assert_eq!(unit(["a1 b3", "b1 b2", "c1 c2"]), "hosts");
    assert_eq!(unit(["a1 a2", "a3 a3", "c1 c2"]), "hosts");
}

#[test]
fn a_dump_without_stateful_sets_has_no_shortfall() {
    let dump = Dump::of("operators/percona-pg").without(&["StatefulSet", "ReplicaSet"]);
    dump.ask("audit").says("orders").omits(SHORT);
}
