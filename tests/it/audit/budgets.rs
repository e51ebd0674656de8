//! Disruption budgets, and the nodes that cannot be drained.

use serde_json::{Value, json};

use super::{blocked_nodes, drains, findings};
use crate::clusters::objects::in_shop;
use crate::clusters::web::{pod, small_node, web_budget};
use crate::clusters::{HOST, node, set, workloads};
use crate::command::{Dump, check_json, run};

#[test]
#[ignore = "needs more time"]
fn a_large_audit_says_how_many_drains_it_has_not_checked() {
    let objects = (0..=400).flat_map(|number| {
        let name = format!("n{number}");
        let mut app =
            set(&name, "web", &"-".repeat(if number < 400 { 30 } else { 2 })).deployment();
        app.template["spec"]["nodeName"] = json!(name);
        if number == 400 {
            app.template["spec"]["nodeSelector"] = json!({HOST: name});
        }
        let spec = json!({"maxUnavailable": 1, "selector": {"matchLabels": {"set": name}}});
        let mut budget = in_shop("policy/v1", "PodDisruptionBudget", spec);
        budget["metadata"]["name"] = json!(name);
        [workloads(&[app]), vec![node(&name, json!({})), budget]].concat()
    });
    let dump = Dump(objects.collect());
    dump.ask("audit").says("node n400 cannot be drained");
    dump.ask("audit --fail-on unknown").says("Not checked, because the cluster is large").exits(1);
}

#[test]
fn the_drain_cleaner_bypasses_the_budget_of_strimzi() {
    let drains = |phase: &str| {
        let mut dump = Dump::case("01-strimzi-pdb");
        for budget in dump.all("PodDisruptionBudget") {
            budget["status"]["disruptionsAllowed"] = json!(0);
            budget["status"]["desiredHealthy"] = budget["status"]["currentHealthy"].clone();
        }
        let node = dump.get("Node", "")["metadata"]["name"].clone();
        dump.0.push(json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "cleaner", "labels": {"app": "strimzi-drain-cleaner"}},
            "spec": {"nodeName": node},
            "status": {"conditions": [{"type": "Ready", "status": phase}]},
        }));
        dump.json("audit")["drains"].as_array().unwrap().len()
    };
    assert!(drains("False") > 0);
    assert_eq!(drains("True"), 0);
}

#[test]
fn a_missing_budget_and_data_in_an_empty_dir_are_shown() {
    let dump = Dump::case("etcd-karpenter-no-budget");
    assert_eq!(dump.finding("noBudget")["severity"], "info");
    dump.ask("fix db/api-etcd --commands").says("kubectl create poddisruptionbudget");
    check_json(&Dump::case("kafka-empty-dir").finding("dataInEmptyDir"), &["emptyDir"], &[]);
}

#[test]
fn a_node_cannot_be_drained_if_more_pods_stay_pending_than_their_budget_allows() {
    // A broker and a controller on each host, volumes on the hosts, one budget that allows one.
    let check = |case: &str, expected: &[&str]| {
        let report = Dump::case(case).json("audit");
        assert_eq!(drains(&report), expected, "{case}");
        let because = report["drains"][0]["because"].as_str().unwrap().to_owned();
        assert!(because.contains("allows only 1 pod to be down"), "{because}");
        assert!(because.ends_with("another node, because of their volumes"), "{because}");
    };
    let budget = |node: &str| format!("{node} streams/orders-kafka");
    let nodes = ["metal-1", "metal-2", "metal-3"].map(budget);
    check("01-strimzi-pdb", &nodes.each_ref().map(|node| &**node));
    check("07-cassandra-rack-pdb", &["n1 k8ssandra/dc1-pdb", "n3 k8ssandra/dc1-pdb"]);
    check("21-eck-pdb", &["es-2 logging/es-main-es-default"]);
}

#[test]
fn pods_that_start_on_another_node_block_no_drain() {
    // Three members on one host, a budget that allows one, and volumes that any node can use.
    let report = Dump::case("05-pulsar-wrong-selector").ask("audit -o json").exits(1).json();
    assert_eq!(drains(&report), [""; 0]);
}

#[test]
fn the_budget_of_a_primary_blocks_a_drain_only_where_nobody_can_take_over() {
    let report = Dump::case("02-zalando-pdb").json("audit");
    assert_eq!((drains(&report), findings(&report)), (Vec::new(), Vec::new()));
    let report = Dump::case("03-cnpg-single").json("audit");
    let single = [
        "ip-10 bank/notices-db-primary",
        "ip-10 bank/parcels-db-primary",
        "ip-11 bank/invoices-db-primary",
    ];
    assert_eq!(drains(&report), single);
    assert_eq!(findings(&report).len(), 3, "{:#?}", report["findings"]);
    let remedy = report["findings"][0]["remedy"]["text"].as_str().unwrap();
    assert!(remedy.contains("spec.instances") && remedy.contains("spec.enablePDB"), "{remedy}");
}

#[test]
fn two_disjoint_budgets_block_nothing_and_together_allow_too_much() {
    let report = Dump::of("cases/04-bitnami-mongodb-arbiter/two-budgets").json("audit");
    assert!(drains(&report).is_empty());
    let found = findings(&report);
    assert_eq!(report["findings"][0]["kind"], "budgetTooLoose", "{found:#?}");
}

#[test]
fn a_spread_constraint_that_blocks_drains_is_named() {
    let dump = Dump::of("reports/dragonfly-drain");
    assert_eq!(blocked_nodes(&dump, "audit"), json!(["n1", "n2", "n3"]));
    dump.ask("audit")
        .says("spread constraint over kubernetes.io/hostname counts the cordoned node");
    dump.ask("audit").says("nodeTaintsPolicy: Honor");

    // With minDomains, two nodes are too few even if the cordoned one is left out.
    let dump = dump
        .with("Pod", |pod| pod["spec"]["topologySpreadConstraints"][0]["minDomains"] = json!(3));
    dump.ask("audit").says("because of their topology spread constraint");
    dump.ask("audit").omits("Honor");
}

#[test]
#[ignore = "needs more time"]
fn longhorn_keeps_its_budget_on_a_node_with_the_last_copy_of_a_volume() {
    let dump = Dump::of("reports/longhorn-strict-local");
    assert_eq!(blocked_nodes(&dump, "audit"), json!(["n1", "n2", "n3"]));
    assert_eq!(dump.finding("drainBlocked")["domains"], json!(["n1", "n2", "n3"]));
    dump.ask("audit").says("node-drain-policy");
    dump.ask("audit").omits("maxUnavailable");
    dump.ask("what-if drain n2").says("the last copy of volume keys/data-safe-vault-1");
    dump.ask("what-if drain n4").says("would complete.");

    dump.with("PersistentVolume", |volume| volume["spec"]["nodeAffinity"] = Value::Null)
        .ask("what-if drain n4")
        .says("may not complete. Longhorn blocks");
}

#[test]
fn the_audit_of_a_namespace_leaves_out_the_budgets_of_others() {
    let mut dump = Dump::of("reports/longhorn-strict-local");
    let others = Dump::of("reports/dragonfly-drain").0;
    dump.0.extend(others.into_iter().filter(|object| object["metadata"]["namespace"] == "cache"));
    dump.get("PodDisruptionBudget", "pages")["spec"]["maxUnavailable"] = json!(0);

    for (namespace, other) in [("keys", "pages"), ("cache", "Longhorn")] {
        let audit = format!("audit -n {namespace}");
        assert_eq!(blocked_nodes(&dump, &audit), json!(["n1", "n2", "n3"]));
        dump.ask(&audit).omits(other);
    }
}

#[test]
fn single_instances_share_one_finding_about_drains() {
    let audit = run("audit tests/data/cases/03-cnpg-single/dump.json", &[]);
    assert_eq!(audit.text.matches("cannot be drained").count(), 1, "{}", audit.text);
    audit.says("ip-10 and ip-11");
}

#[test]
fn the_budget_of_a_job_is_relaxed_without_max_unavailable() {
    let mut task = pod("a", "1", "n0");
    task["metadata"]["ownerReferences"][0]["kind"] = json!("Job");
    let dump = Dump(vec![small_node("n0", "2"), small_node("n1", "2"), task, web_budget(1)]);
    let findings = dump.json("audit")["findings"].to_string();
    assert!(findings.contains("set minAvailable to 0"), "{findings}");
}
