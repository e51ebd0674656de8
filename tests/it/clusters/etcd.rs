//! An etcd with special storage or extenders.

use serde_json::{Value, json};

use super::HOST;
use crate::command::{Answer, Dump, run, saved};
use crate::simulator::{POOL, experiment};

/// A cluster of two nodes with one member of an etcd.
#[derive(Clone)]
pub struct Etcd {
    pub class: Value,
    pub volume: Value,
    pub pod: Value,
    pub more: Vec<Value>,
}

impl Etcd {
    pub fn new(scheduler: &str) -> Self {
        let rule = json!({"key": HOST, "operator": "In", "values": ["n1"]});
        let labels = json!({
            "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd",
            "app.kubernetes.io/instance": "db",
        });
        Self {
            class: json!({
                "kind": "StorageClass", "metadata": {"name": "disks"},
                "provisioner": "example.com", "volumeBindingMode": "WaitForFirstConsumer",
            }),
            volume: json!({"kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": {
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}},
            }}),
            pod: json!({
                "kind": "Pod",
                "metadata": {"namespace": "shop", "name": "db-0", "uid": "db-0", "labels": labels},
                "spec": {
                    "nodeName": "n1", "schedulerName": scheduler,
                    "containers": [{"name": "etcd", "resources": {"requests": {"cpu": "3"}}}],
                    "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
                },
            }),
            more: Vec::new(),
        }
    }

    pub fn ask(&self, line: &str) -> Answer {
        let nodes = ["n1", "n2"].map(|name| {
            let room = json!({"allocatable": {"cpu": "4", "pods": "10"}});
            let metadata = json!({"name": name, "labels": {HOST: name}});
            json!({"kind": "Node", "metadata": metadata, "status": room})
        });
        let claim = json!({
            "kind": "PersistentVolumeClaim",
            "metadata": {"namespace": "shop", "name": "data",
                "annotations": {"pv.kubernetes.io/bind-completed": "yes"}},
            "spec": {"storageClassName": "disks", "volumeName": "disk"},
        });
        let objects = [&self.class, &self.volume, &self.pod, &claim].into_iter();
        let objects: Vec<&Value> = objects.chain(&nodes).chain(&self.more).collect();
        run(line, &["--snapshot", &saved(&json!(objects).to_string())])
    }
}

/// An etcd that needs an extender, whose members have these nodes and this scheduler.
pub fn with_extender(nodes: [&str; 3], scheduler: &str) -> Dump {
    let labels = json!({
        "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd",
        "app.kubernetes.io/instance": "db",
    });
    let mut objects: Vec<Value> = vec![json!({
        "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db", "uid": "db"},
        "spec": {"replicas": 3, "template": {
            "metadata": {"labels": labels}, "spec": {"schedulerName": "quorate"},
        }},
    })];
    for (ordinal, node) in nodes.iter().enumerate() {
        let name = format!("n{ordinal}");
        let room = json!({"allocatable": {"cpu": "4", "pods": "10"}});
        let metadata = json!({"name": name, "labels": {"kubernetes.io/hostname": name}});
        objects.push(json!({"kind": "Node", "metadata": metadata, "status": room}));

        let owner = json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": "db", "uid": "db",
            "controller": true,
        });
        let container =
            json!({"name": "etcd", "resources": {"requests": {"topolvm.io/capacity": "1"}}});
        objects.push(json!({
            "kind": "Pod",
            "metadata": {"name": format!("db-{ordinal}"), "labels": labels,
                "ownerReferences": [owner]},
            "spec": {"nodeName": node, "schedulerName": scheduler, "containers": [container]},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        }));
    }

    Dump(objects)
}

/// The dump of an etcd that Quorate has placed, with a change to each object.
pub fn placed_etcd(change: impl Fn(&mut Value)) -> String {
    let fields = format!("{POOL}\ndatabases: [{{name: db, engine: etcd, size: 3}}]");
    let dumped = run("dump", &[&experiment("etcd.yaml", &fields)]).json();
    let dump = Dump(dumped["items"].as_array().unwrap().clone()).with("StatefulSet", |set| {
        set["spec"]["template"]["spec"]["schedulerName"] = json!("quorate");
    });
    dump.changed(change).file()
}
