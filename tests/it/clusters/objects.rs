//! Single objects, and dumps with a common change.

use serde_json::{Value, json};

use super::HOST;
use crate::command::Dump;

pub const TIKV: &str = "tests/data/cases/11-tikv-two-zones/dump.json";
/// A part of the patch with which `fix` keeps members off the same host.
pub const PATCH: &str = r#"AntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[{"#;
pub const DEMO: &str = "simulations/demo";

pub fn yaml(text: &str) -> Value {
    serde_saphyr::from_str(text).unwrap()
}

/// An etcd with two members in zone a, which a plan would mend.
pub fn crowded(strategy: &str, more: &[Value]) -> Dump {
    let mut dump = Dump::of("evidence/recreate");
    dump.0.extend_from_slice(more);
    dump.with("StatefulSet", |set| set["spec"]["updateStrategy"]["type"] = json!(strategy))
}

pub fn in_shop(version: &str, kind: &str, spec: Value) -> Value {
    let metadata = json!({"name": "rule", "namespace": "shop"});
    json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
}

/// Large nodes without a zone label.
pub fn hosts(count: usize) -> Vec<Value> {
    let room = json!({"cpu": "999", "memory": "9Ti", "ephemeral-storage": "9Ti", "pods": "999"});
    let node = |name: String| {
        json!({
            "apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {HOST: name}},
            "status": {"allocatable": room},
        })
    };
    (0..count).map(|number| node(format!("host-{number}"))).collect()
}

/// An etcd on `a1`, `b1` and this node, or with a pending member. Its volumes are made by hand, and
/// all nodes reach them. An application fills `c2`, and `c1` exists only with a member on it.
pub fn beside_full_zone(third: &str) -> Dump {
    let object = |kind: &str, name: &str, spec: Value| {
        let metadata = json!({"name": name, "uid": name});
        json!({"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec})
    };
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let pod = |name: &str, image: &str, node: &str| {
        let main = json!({"name": "main", "image": image, "resources": {"requests": {"cpu": "1"}}});
        let spec = json!({"schedulerName": "quorate", "nodeName": node, "containers": [main]});
        let mut pod = object("Pod", name, spec);
        pod["status"] = json!({"phase": "Running", "conditions": ready});
        pod
    };
    let class = json!({
        "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "nfs"},
        "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer",
    });
    let mut objects = vec![class, pod("web", "web", "c2")];

    for name in ["a1", "a2", "b1", "c2"].into_iter().chain((third == "c1").then_some(third)) {
        let mut node = object("Node", name, json!({}));
        node["metadata"]["labels"] =
            json!({"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": name[..1]});
        node["status"] = json!({"allocatable": {"cpu": "1", "pods": "9"}, "conditions": ready});
        objects.push(node);
    }
    for (name, node) in [("db-0", "a1"), ("db-1", "b1"), ("db-2", third)] {
        let mut member = pod(name, "etcd:3.6", node);
        member["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "controller": true,
        }]);
        member["spec"]["volumes"] =
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
        let spec = json!({"storageClassName": "nfs", "volumeName": name});
        let mut claim = object("PersistentVolumeClaim", name, spec);
        claim["metadata"]["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
        let owner = json!({"namespace": "default", "name": name, "uid": name});
        let spec = json!({"storageClassName": "nfs", "claimRef": owner});
        objects.extend([member, claim, object("PersistentVolume", name, spec)]);
    }
    Dump(objects)
}

/// etcd with ledger-0 on a1, ledger-1 on c1 and ledger-2 on b1, in three zones.
pub fn spread() -> Dump {
    Dump::of("inputs/reference").set("ledger-1", "spec.nodeName", json!("c1"))
}

/// A dump of `tests/data/outages` with a node of Karpenter.
pub fn autoscaled(name: &str) -> Dump {
    let mut dump = Dump::of(&format!("outages/{name}"));
    dump.get("Node", "")["metadata"]["labels"]["karpenter.sh/nodepool"] = json!("default");
    dump
}
