//! The real disruption controller judges each budget that Quorate advises for a preset.

use std::collections::BTreeSet;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use quorate::internal::groups::{built_in, file};
use regex::Regex;
use serde_json::{Value, json};

use crate::control_plane::cluster::from_json;
use crate::control_plane::{ADMIN, Cluster, ControlPlane, Options, node, pod, wait_for};

const TIMEOUT: Duration = Duration::from_secs(120);
const MEMBERS: usize = 3;
/// The presets whose pods belong to a custom resource, its kind, and whether its real CRD has the
/// subresource `scale`. The pods of all others get a StatefulSet.
const OWNERS: [(&str, &str, &str, bool); 8] = [
    ("arangodb", "database.arangodb.com", "ArangoDeployment", false),
    ("cloudnative-pg", "postgresql.cnpg.io", "Cluster", true),
    ("etcd-cozystack", "etcd-operator.cozystack.io", "EtcdMember", false),
    ("foundationdb", "apps.foundationdb.org", "FoundationDBCluster", false),
    ("kubeblocks", "workloads.kubeblocks.io", "InstanceSet", true),
    ("strimzi", "core.strimzi.io", "StrimziPodSet", false),
    ("tidb-operator-v2", "core.pingcap.com", "TiKV", false),
    ("vitess", "planetscale.com", "VitessShard", false),
];

fn path(version: &str, namespace: &str, kind: &str) -> String {
    format!("/apis/{version}/namespaces/{namespace}/{}s", kind.to_lowercase())
}

/// The labels with which a pod belongs to this part of a preset.
fn labels(part: &Value, member: usize) -> Value {
    let mut labels = json!({"test": "member"});
    let names = part["part"].as_array().into_iter().flatten().chain([&part["cluster"]]);
    names.filter_map(Value::as_str).for_each(|key| labels[key] = json!("db"));
    for selector in [&part["match"], &part["voters"]] {
        for term in selector["matchExpressions"].as_array().into_iter().flatten() {
            let key = term["key"].as_str().unwrap();
            match term["operator"].as_str().unwrap() {
                "Exists" => labels[key] = json!("db"),
                "In" => labels[key] = term["values"][0].clone(),
                _ => {}
            }
        }
        for (key, value) in selector["matchLabels"].as_object().into_iter().flatten() {
            labels[key] = value.clone();
        }
    }
    if let Some(key) = part["member"].as_str() {
        labels[key] = json!(format!("db-{member}"));
    }
    labels
}

fn create_database(cluster: &Cluster, namespace: &str, preset: &str, part: &Value) {
    cluster.create_namespace(namespace);
    let selector = json!({"test": "member"});
    let custom = OWNERS.iter().find(|owner| owner.0 == preset);
    let (group, kind) = custom.map_or(("apps", "StatefulSet"), |owner| (owner.1, owner.2));
    let version = format!("{group}/v1");
    let template = json!({"metadata": {"labels": selector}, "spec": pod("", "").build().spec});
    let owner = json!({
        "apiVersion": version, "kind": kind, "metadata": {"name": "db"},
        "spec": {"replicas": MEMBERS, "selector": {"matchLabels": selector}, "template": template},
    });
    let owner = cluster.post(&path(&version, namespace, kind), &owner).unwrap();
    let owner = json!([{
        "apiVersion": version, "kind": kind, "name": "db", "uid": owner["metadata"]["uid"],
        "controller": true,
    }]);
    for member in 0..MEMBERS {
        let built = pod(namespace, &format!("db-{member}"));
        let mut built = json!(built.spec("nodeName", json!(format!("n{member}"))).build());
        built["metadata"]["labels"] = labels(part, member);
        built["metadata"]["ownerReferences"] = owner.clone();
        cluster.create::<Pod>(&from_json(built));
    }
    cluster.report_ready(namespace, "db");
}

fn set_budget(cluster: &Cluster, namespace: &str, field: &str, limit: usize) {
    let budget = json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget",
        "metadata": {"namespace": namespace, "name": "db"},
        "spec": {"selector": {"matchLabels": {"test": "member"}}, field: limit},
    });
    cluster.apply(&budget.to_string());
}

/// Sets each budget that the forecast advises, and returns their namespaces.
fn follow_advice(plane: &ControlPlane) -> BTreeSet<String> {
    let kubeconfig = plane.kubeconfig(ADMIN);
    let report =
        crate::command::json("what-if upgrade --kubeconfig", &[kubeconfig.to_str().unwrap()]);
    let limit =
        Regex::new(r"(?:with|[sS]et) (maxUnavailable|minAvailable)(?::| to) ([0-9]+)").unwrap();
    let advised = report["obstacles"].as_array().unwrap().iter().filter_map(|obstacle| {
        let found = limit.captures(obstacle["remedy"].as_str()?)?;
        let (namespace, _) = obstacle["object"].as_str()?.split_once('/')?;
        set_budget(&plane.cluster(), namespace, &found[1], found[2].parse().unwrap());
        Some(namespace.to_owned())
    });
    advised.collect()
}

fn wait_for_statuses(cluster: &Cluster) -> Vec<Value> {
    wait_for("the status of all budgets", TIMEOUT, || {
        let all = cluster.list::<PodDisruptionBudget>("");
        let all = Vec::from_iter(all.iter().map(|budget| json!(budget)));
        let is_judged = |it: &Value| {
            it["status"]["observedGeneration"] == it["metadata"]["generation"]
                || it["status"]["conditions"][0]["reason"] == "SyncFailed"
        };
        all.iter().all(is_judged).then_some(all)
    })
}

fn assert_one_member_may_go(cluster: &Cluster, namespaces: &BTreeSet<String>) {
    for budget in wait_for_statuses(cluster) {
        let namespace = budget["metadata"]["namespace"].as_str().unwrap();
        if namespaces.contains(namespace) {
            let status = &budget["status"];
            assert_eq!(status["conditions"][0]["reason"], "SufficientPods", "{budget:#}");
            assert_eq!(status["disruptionsAllowed"], 1, "{budget:#}");
            let path = format!("/api/v1/namespaces/{namespace}/pods/db-0/eviction?dryRun=All");
            let name = json!({"name": "db-0"});
            let eviction = json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": name});
            cluster.post(&path, &eviction).unwrap();
        }
    }
}

#[test]
#[ignore = "needs the control plane"]
fn each_advised_budget_is_counted_and_lets_one_member_go() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    for at in 0..=MEMBERS {
        cluster.create(&node(&format!("n{at}")).resource("pods", "250").build());
    }
    for (_, group, kind, scales) in OWNERS {
        cluster.define_kind(group, kind, scales.then_some("replicas"));
    }
    let mut all = Vec::new();
    for name in built_in().unwrap().iter().map(|preset| preset.name.to_string()) {
        let preset: Value = serde_saphyr::from_str(file(&name).unwrap()).unwrap();
        for (at, part) in preset["parts"].as_array().unwrap().iter().enumerate() {
            all.push(format!("{name}-{at}"));
            create_database(&cluster, &all[all.len() - 1], &name, part);
        }
    }
    let _controller = plane.start_controllers_with(&["--only-budgets"]);

    let created = follow_advice(&plane);
    assert_one_member_may_go(&cluster, &created);

    all.iter().for_each(|namespace| set_budget(&cluster, namespace, "minAvailable", MEMBERS));
    wait_for_statuses(&cluster);
    let relaxed = follow_advice(&plane);
    assert_one_member_may_go(&cluster, &relaxed);

    println!("Of {} parts: {} new budgets, {} relaxed", all.len(), created.len(), relaxed.len());
    for advised in [created, relaxed] {
        assert!(advised.len() > 40, "{advised:?}");
        assert!(advised.contains("foundationdb-0") && advised.contains("vitess-0"), "{advised:?}");
    }
}
