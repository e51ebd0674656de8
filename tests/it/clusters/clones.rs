//! Claims with a data source, whose volumes may not follow their pods.

use serde_json::{Value, json};

use super::{HOST, ZONE};

pub const CLAIM: &str = "PersistentVolumeClaim";
pub const WARNING: &str = "new volumes are clones of";

pub fn empty() -> Value {
    json!({
        "storageClassName": "disk", "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    })
}

pub fn cloned(field: &str, kind: &str) -> Value {
    let mut spec = empty();
    spec[field] = json!({"kind": kind, "name": "seed"});
    spec
}

fn member() -> Value {
    let labels = json!({
        "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd",
        "app.kubernetes.io/instance": "db",
    });
    let container = json!({"name": "etcd", "image": "etcd:3.6"});
    let spec = json!({"schedulerName": "quorate", "containers": [container]});
    json!({"metadata": {"labels": labels}, "spec": spec})
}

/// An etcd that requires a spread over zones. Without a template, an operator creates its claims.
pub fn with_template(template: Option<&Value>) -> Vec<Value> {
    let selector = json!({"matchLabels": member()["metadata"]["labels"]});
    let template = template.map(|spec| json!({"metadata": {"name": "data"}, "spec": spec}));
    let set = json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "uid": "db"},
        "spec": {"replicas": 3, "selector": selector, "template": member(),
            "volumeClaimTemplates": template.as_slice()},
    });
    let policy = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "PlacementPolicy", "metadata": {"name": "db"},
        "spec": {"selector": selector, "levels": [{"key": ZONE, "mode": "Required"}]},
    });
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "disk"},
        "provisioner": "disks.example.org", "volumeBindingMode": "WaitForFirstConsumer",
    });
    vec![set, policy, class]
}

/// Each member had its own zone selected, but all run in zone a. The last object is a member.
pub fn with_claims(template: Option<&Value>, claim: &Value, reach: &str) -> Vec<Value> {
    let mut objects = with_template(template);
    let ready = json!([{"type": "Ready", "status": "True"}]);
    for (ordinal, node) in ["a", "b", "c"].into_iter().enumerate() {
        objects.push(json!({
            "kind": "Node", "metadata": {"name": node, "labels": {HOST: node, ZONE: node}},
            "status": {"allocatable": {"cpu": "4", "pods": "10"}, "conditions": ready},
        }));

        let name = format!("data-db-{ordinal}");
        let term = json!({"matchExpressions": [{"key": reach, "operator": "In", "values": ["a"]}]});
        objects.push(json!({"kind": "PersistentVolume", "metadata": {"name": name}, "spec": {
            "storageClassName": "disk", "claimRef": {"namespace": "default", "name": name},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        }}));
        let mut spec = claim.clone();
        spec["volumeName"] = json!(name);
        objects.push(json!({"kind": CLAIM, "spec": spec, "metadata": {"name": name, "annotations": {
            "pv.kubernetes.io/bind-completed": "yes", "volume.kubernetes.io/selected-node": node,
        }}}));

        let mut pod = member();
        pod["kind"] = json!("Pod");
        pod["metadata"]["name"] = json!(format!("db-{ordinal}"));
        pod["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db",
            "controller": true,
        }]);
        pod["spec"]["nodeName"] = json!("a");
        pod["spec"]["volumes"] =
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
        pod["status"] = json!({"phase": "Running", "conditions": ready});
        objects.push(pod);
    }
    objects
}
