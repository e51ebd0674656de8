//! A printed policy keeps each requirement that Quorate knew, and a policy that lacks a majority is
//! reported.

use std::collections::BTreeSet;
use std::path::Path;

use quorate::internal::testing::one_in;
use serde_json::{Value, json};

use super::own_word::pool;
use crate::clusters::{Set, ZONE, dump, set};
use crate::command::{Answer, Dump, json, program, saved_list};
use crate::fix::reader::{list, policy, text};
use crate::triage::dumps;

/// The databases of a large dump are much alike.
const DATABASES_MAX: usize = 6;

fn with_copies(mut policy: Value, factor: u32, needed: u32) -> Value {
    let all = policy["spec"]["requirements"].as_array_mut().unwrap();
    for requirement in all.iter_mut().filter(|it| it["rule"] == "copies") {
        requirement["replicationFactor"] = json!(factor);
        requirement["needed"] = json!(needed);
    }
    policy
}

fn database(group: &Value) -> String {
    format!("{}/{}", text(&group["namespace"]), text(&group["cluster"]))
}

/// Whether `new` is about the same members as `old`, and says nothing better about them.
fn keeps(new: &Value, old: &Value) -> bool {
    let stops = |group: &Value| {
        let levels = list(&group["levels"]).flat_map(|level| list(&level["lostBy"]));
        BTreeSet::from_iter(levels.map(Value::to_string))
    };
    database(new) == database(old)
        && ["size", "placed", "down"].iter().all(|field| new[field] == old[field])
        && new["canLose"].as_u64() <= old["canLose"].as_u64()
        && stops(new).is_superset(&stops(old))
        && (new["serves"] != true || old["serves"] != false)
}

/// What the printed policies of a dump lose, as they are and with the most hopeful copies.
fn losses(path: &str) -> Vec<String> {
    let audit = Answer::or_refusal(&mut program("audit -ojson --snapshot", &[path]));
    if audit.code == 2 {
        return Vec::new();
    }
    let before = audit.json();
    let databases = BTreeSet::from_iter(list(&before["groups"]).map(database));
    let some = databases.iter().take(DATABASES_MAX);
    let printed = Vec::from_iter(some.filter_map(|it| policy(it, &["--snapshot", path])));
    if printed.is_empty() {
        return Vec::new();
    }
    let edited = Vec::from_iter(printed.iter().map(|it| with_copies(it.clone(), 99, 1)));
    let count = |report: &Value, kind: &str| {
        list(&report["findings"]).filter(|it| it["kind"] == kind).count()
    };

    let mut lost = Vec::new();
    for (policies, is_edited) in [(&printed, false), (&edited, true)] {
        let after = json("audit --snapshot", &[path, "--snapshot", &saved_list(policies)]);
        let known = list(&before["groups"]).filter(|it| it["ruleIsGuess"] == false);
        let known = known.filter(|it| !is_edited || it["basis"]["requirement"]["rule"] != "copies");
        for old in known.filter(|old| !list(&after["groups"]).any(|new| keeps(new, old))) {
            lost.push(format!("{path}: {} {}, edited: {is_edited}", database(old), old["part"]));
        }
        for kind in ["policy", "invalidPolicy", "weakPolicy"] {
            if count(&after, kind) > count(&before, kind) {
                lost.push(format!("{path}: {kind}, edited: {is_edited}"));
            }
        }
        if !is_edited && count(&after, "noPrimary") < count(&before, "noPrimary") {
            lost.push(format!("{path}: a missing primary"));
        }
    }
    lost
}

#[test]
#[ignore = "needs more time"]
fn a_printed_policy_keeps_each_requirement() {
    let roles = ["KAFKA_CFG_PROCESS_ROLES=controller,broker"];
    let clusters = [
        kafka(),
        dump(&[set("events", "bitnami/kafka:4", "aab").with(&roles)], &[]),
        dump(&[set("bus", "nats:2", "aab")], &[]),
        dump(&[set("logs", "elasticsearch:9", "aab")], &[]),
        dump(&[qdrant()], &[]),
        dump(
            &[pool("m", "cluster_manager", "aab"), pool("x", "data", "ab"), pool("y", "data", "c")],
            &[],
        ),
    ];
    for cluster in clusters {
        assert_eq!(losses(&cluster.file()), [""; 0]);
    }
}

#[test]
#[ignore = "needs many seeds"]
fn the_printed_policies_of_all_dumps_keep_each_requirement() {
    let all = dumps(Path::new("tests/data"));
    assert!(all.len() > 200, "{}", all.len());
    let lost = Vec::from_iter(one_in(11).of(all).flat_map(|dump| losses(dump.to_str().unwrap())));
    assert!(lost.is_empty(), "{}", lost.join("\n"));
}

/// Two of its three controllers share a zone.
fn kafka() -> Dump {
    Dump::of("kinds/kafka-together")
}

fn qdrant() -> Set {
    let labels = [("app.kubernetes.io/name", "qdrant"), ("app.kubernetes.io/instance", "vectors")];
    let pods = set("vectors", "qdrant/qdrant:1", "abc").label("app", "qdrant");
    labels.into_iter().fold(pods, |pods, (key, value)| pods.label(key, value))
}

fn with(mut dump: Dump, policy: Value) -> Dump {
    dump.0.retain(|it| it["kind"] != "PlacementPolicy");
    dump.0.push(policy);
    dump
}

fn printed(dump: &Dump, database: &str) -> Value {
    policy(database, &["--snapshot", &dump.file()]).unwrap()
}

fn only_copies() -> Value {
    serde_saphyr::from_str(include_str!("../../data/kinds/only-copies.yaml")).unwrap()
}

#[test]
#[ignore = "needs more time"]
fn the_user_edits_only_the_numbers_of_the_copies() {
    let stated = with(kafka(), with_copies(printed(&kafka(), "events"), 3, 1));
    stated.ask("audit").exits(1).says("✗ db/events/controllers").omits("weaker");

    let vectors = dump(&[qdrant()], &[]);
    vectors.ask("audit").says("Change only the numbers");
    let stated =
        |copies| with(vectors.clone(), with_copies(printed(&vectors, "vectors"), copies, 1));
    stated(2).ask("audit --fail-on risk,fragile,unknown").exits(0);
    stated(1).ask("audit --fail-on fragile").exits(1);
}

#[test]
#[ignore = "needs more time"]
fn a_policy_without_the_majority_gets_no_check_mark_and_the_advice_restores_it() {
    let mut old = only_copies();
    old["spec"]["levels"] = json!([{"key": ZONE, "mode": "Required"}]);
    let weak = with(kafka(), old.clone());
    weak.ask("audit").exits(1).says("weaker than its consensus").omits("✓");
    weak.ask("what-if drain a1 a2").omits("No database would stop");

    let new = printed(&weak, "events");
    assert_eq!(
        (&new["metadata"], &new["spec"]["levels"]),
        (&old["metadata"], &old["spec"]["levels"])
    );
    with(kafka(), new).ask("audit").exits(1).says("✗ db/events").omits("weaker");
}

#[test]
#[ignore = "needs more time"]
fn only_a_policy_that_lets_the_majority_go_is_weak() {
    let check = |pods: Set, mut spec: Value, expected: Option<bool>| {
        spec["selector"] = json!({"matchLabels": {"set": "db"}});
        let policy = json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
            "metadata": {"name": "p", "namespace": "shop"}, "spec": spec});
        let report = dump(&[pods], &[policy]).json("audit");
        let finding = list(&report["findings"]).find(|it| it["kind"] == "weakPolicy");
        assert_eq!(finding.map(|it| it["takesQuorum"] == true), expected, "{spec}");
    };
    let etcd = |zones| set("db", "etcd:3", zones);
    let copies = |needed| json!({"rule": "copies", "replicationFactor": 3, "needed": needed});
    check(etcd("aab"), json!({"rule": "promotion"}), Some(true));
    check(etcd("abc"), json!({"rule": "promotion"}), Some(false));
    check(etcd("abc"), copies(1), Some(false));
    check(
        etcd("abc"),
        json!({"requirements": [{"name": "x", "pods": ["db-0"], "needed": 1}]}),
        Some(false),
    );
    let kafka = set("db", "apache/kafka:4", "aab").with(&["KAFKA_PROCESS_ROLES=broker,controller"]);
    check(kafka, copies(1), Some(true));
    check(etcd("abc"), copies(2), None);
    check(etcd("aab"), json!({"rule": "majority"}), None);
    check(etcd("aab"), json!({"maxMembers": 1}), None);
    check(set("db", "store:1", "aab"), json!({"rule": "promotion"}), None);
}

#[test]
fn the_advice_installs_the_definitions_unless_the_cluster_has_them() {
    let ask = |has_crds: Value| {
        let info =
            json!({"apiVersion": "quorate.dev/v1alpha1", "kind": "DumpInfo", "hasCrds": has_crds});
        with(kafka(), info).ask("assumptions events")
    };
    let install = "crds | kubectl apply -f -";
    ask(json!(false)).says("The cluster lacks the CRDs").says(install);
    ask(Value::Null).says("If the cluster lacks the CRDs").says(install);
    ask(json!(true)).omits(install);
}

#[test]
fn a_negative_number_makes_one_policy_invalid() {
    for path in ["/desiredSize", "/maxMembers", "/requirements/0/needed"] {
        let mut policy = only_copies();
        policy["spec"]["desiredSize"] = json!(3);
        policy["spec"]["maxMembers"] = json!(1);
        *policy["spec"].pointer_mut(path).unwrap() = json!(-1);
        with(kafka(), policy).ask("audit").exits(1).says("✗ db/events").says(": -1: expected");
    }
}
