//! Small nodes, and the pods of a web server with their budget.

use serde_json::{Value, json};

pub fn small_node(name: &str, cpu: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"name": name}},
        "status": {"allocatable": {"cpu": cpu, "pods": "110"}},
    })
}

pub fn pod(name: &str, cpu: &str, node: &str) -> Value {
    let owner = json!({"kind": "ReplicaSet", "name": "web", "uid": "web", "controller": true});
    let metadata =
        json!({"name": name, "uid": name, "labels": {"app": "web"}, "ownerReferences": [owner]});
    let containers = json!([{"name": "main", "resources": {"requests": {"cpu": cpu}}}]);
    let spec = json!({"nodeName": node, "containers": containers});
    json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
}

pub fn web_budget(available: u32) -> Value {
    let spec = json!({"minAvailable": available, "selector": {"matchLabels": {"app": "web"}}});
    json!({
        "apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "web"},
        "spec": spec,
    })
}
