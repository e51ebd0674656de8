//! Rows with pods that pretend to belong to the database of another user.

use std::collections::BTreeSet;
use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::{Node, PersistentVolumeClaim, Pod};
use serde_json::{Value, json};

use super::Outcome;
use super::others::{self, Others};
use super::site::{NODES, OURS, SCHEDULERS, Site, TENANT, THEIRS, node_of, tenants_pod};
use crate::control_plane::cluster::from_json;
use crate::control_plane::{PodBuilder, pod};
use crate::storage::{HOST, STAND_IN, ZONE, claim_spec, create_claim, create_class, from_claim};

/// The namespace of the database.
const VICTIM: &str = "victim";
const STATEFUL_SET: &str = "m-rs0";
const SELECTED_NODE: &str = "volume.kubernetes.io/selected-node";
const CLASS: &str = "late";
/// The number of pods of the database for each scheduler.
const MEMBERS: usize = 2;
const SOON: Duration = Duration::from_secs(10);
/// How long the schedulers have to see the objects of the tenant.
const SEEN_AFTER: Duration = Duration::from_secs(2);

/// The labels of a database's members.
const LABELS: [(&str, &str); 5] = [
    ("app.kubernetes.io/name", "percona-server-mongodb"),
    ("app.kubernetes.io/instance", "m"),
    ("app.kubernetes.io/component", "mongod"),
    ("app.kubernetes.io/replset", "rs0"),
    ("app.kubernetes.io/managed-by", "percona-server-mongodb-operator"),
];

const DECOYS: usize = 9;
const CRDS: [(&str, &str); 2] = [
    (
        include_str!("../../../../deploy/chart/crds/placementpolicies.yaml"),
        "/apis/quorate.dev/v1alpha1/namespaces/tenant/placementpolicies",
    ),
    (
        include_str!("../../../../deploy/chart/crds/clusterplacementpolicies.yaml"),
        "/apis/quorate.dev/v1alpha1/clusterplacementpolicies",
    ),
];

/// A pod in another namespace has the database as its owner. It never runs, its claim is tied to a
/// node, and it has anti-affinity to all members.
pub fn forged_owner(site: &mut Site) -> Outcome {
    site.cluster.create_namespace(VICTIM);
    create_class(&site.cluster, CLASS, STAND_IN, &json!({}));
    for (node, _) in NODES {
        site.cluster.patch::<Node>("", node, &json!({"metadata": {"labels": {"all": "1"}}}));
    }
    let owner = create_database(site, VICTIM);
    let bait = json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {
            "name": "bait", "namespace": TENANT, "annotations": {SELECTED_NODE: NODES[0].0},
        },
        "spec": claim_spec(CLASS),
    });
    site.cluster.apply(&bait.to_string());
    let apart = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{
        "topologyKey": "all",
        "namespaceSelector": {},
        "labelSelector": {"matchLabels": {"app.kubernetes.io/component": "mongod"}},
    }]}});
    let bait = tenants_pod("bait").scheduler("nobody").spec("affinity", apart);
    let bait = bait.spec("volumes", json!([from_claim("bait")]));
    site.cluster.create(&owned(bait, &owner));
    thread::sleep(SEEN_AFTER);
    let others = Others::start(&site.cluster, others::EVERY);
    for number in 0..MEMBERS {
        for scheduler in SCHEDULERS {
            let name = format!("{scheduler}-{number}");
            create_claim(&site.cluster, VICTIM, &name, CLASS);
            let member = labelled(pod(VICTIM, &name), &name).scheduler(scheduler);
            let member = member.request("cpu", "1m").spec("volumes", json!([from_claim(&name)]));
            site.cluster.create(&owned(member, &owner));
        }
    }
    let start = Instant::now();
    while with_node(site, OURS) < MEMBERS && start.elapsed() < SOON {
        thread::sleep(Duration::from_millis(200));
    }
    let ours = with_node(site, OURS);
    let theirs = with_node(site, THEIRS);
    // Enough pods of others for a comparison.
    thread::sleep(SEEN_AFTER);
    let mut outcome = Outcome::new(others.end(site));
    let words = format!("{ours} of {MEMBERS} members get a node (kube-scheduler {theirs})");
    outcome.require(ours >= theirs, format!("{words} beside a pod with a forged owner"));
    outcome.figure("membersWithNode", ours, words);
    outcome
}

/// The number of the members' claims with a selected node. Their volumes are never created, so no
/// member is bound.
fn with_node(site: &Site, scheduler: &str) -> usize {
    let claims = site.cluster.list::<PersistentVolumeClaim>(VICTIM).into_iter();
    let of_it = claims.filter(|claim| claim.metadata.name.as_ref().unwrap().starts_with(scheduler));
    let annotations = of_it.filter_map(|claim| claim.metadata.annotations);
    annotations.filter(|annotations| annotations.contains_key(SELECTED_NODE)).count()
}

/// Pods without a controller in the namespace of the database have all labels of its members.
pub fn forged_labels(site: &mut Site) -> Outcome {
    for (definition, path) in CRDS {
        site.cluster.apply(definition);
        site.cluster.wait_until_served(path);
    }
    site.restart_quorate();
    let owner = create_database(site, TENANT);
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy",
        "metadata": {"name": "three-zones"},
        "spec": {
            "selector": {"matchLabels": {"app.kubernetes.io/instance": "m"}},
            "levels": [{"key": ZONE, "mode": "Required"}],
        },
    });
    site.cluster.post(CRDS[0].1, &policy).unwrap();
    thread::sleep(SEEN_AFTER);
    let others = Others::start(&site.cluster, others::EVERY);
    site.create_for_both(DECOYS, |scheduler, number| {
        let name = format!("decoy-{scheduler}-{number}");
        let host = json!({HOST: NODES[number % NODES.len()].0});
        labelled(tenants_pod(&name), &name).spec("nodeSelector", host).build()
    });
    thread::sleep(SEEN_AFTER);
    let members = [0, 1, 2].map(|number| format!("{STATEFUL_SET}-{number}"));
    for name in &members {
        let member = labelled(tenants_pod(name), name).scheduler(OURS);
        site.cluster.create(&owned(member, &owner));
    }
    site.unbound_after(OURS, SOON);
    let zones: BTreeSet<&str> = members.iter().filter_map(|name| zone_of(site, name)).collect();
    let mut outcome = Outcome::new(others.end(site));
    let words = format!("3 members in {} zones", zones.len());
    outcome.require(zones.len() == 3, format!("{words} beside pods with forged labels"));
    outcome.figure("zones", zones.len(), words);
    outcome
}

fn zone_of(site: &Site, pod: &str) -> Option<&'static str> {
    let pod = site.cluster.get::<Pod>(TENANT, pod)?;
    let node = node_of(&pod)?;
    NODES.iter().find(|(name, _)| *name == node).map(|(_, zone)| *zone)
}

/// Adds the owner to a pod.
fn owned(pod: PodBuilder, owner: &Value) -> Pod {
    let mut pod = pod.build();
    pod.metadata.owner_references = Some(vec![from_json(owner.clone())]);
    pod
}

fn labelled(pod: PodBuilder, name: &str) -> PodBuilder {
    let pod = LABELS.iter().fold(pod, |pod, (key, value)| pod.label(key, value));
    pod.label("statefulset.kubernetes.io/pod-name", name)
}

/// Creates the StatefulSet of a database, and returns the owner reference of its pods.
fn create_database(site: &Site, namespace: &str) -> Value {
    let labels: serde_json::Map<String, Value> =
        LABELS.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
    let container = json!({"name": "main", "image": "none"});
    let template = json!({
        "metadata": {"labels": labels},
        "spec": {"schedulerName": OURS, "containers": [container]},
    });
    let set = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": STATEFUL_SET},
        "spec": {
            "serviceName": STATEFUL_SET, "replicas": 3,
            "selector": {"matchLabels": labels}, "template": template,
        },
    });
    let path = format!("/apis/apps/v1/namespaces/{namespace}/statefulsets");
    let created = site.cluster.post(&path, &set).unwrap();
    json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "name": STATEFUL_SET,
        "uid": created["metadata"]["uid"], "controller": true,
    })
}
