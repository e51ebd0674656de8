//! Clusters for the tests of several commands. This file has small ones with three zones, as
//! charts leave them.

pub mod clones;
pub mod etcd;
pub mod manifests;
pub mod newcomer;
pub mod objects;
pub mod roles;
pub mod web;
pub mod yaml;

use serde_json::{Value, json};

use crate::command::Dump;

pub const ZONE: &str = "topology.kubernetes.io/zone";
pub const HOST: &str = "kubernetes.io/hostname";

/// A StatefulSet with volumes, in the namespace `shop`.
#[derive(Clone)]
pub struct Set {
    name: String,
    /// The zone of each pod, by ordinal; `-` for a pending one.
    zones: String,
    pub template: Value,
    is_deployment: bool,
}

pub fn set(name: &str, image: &str, zones: &str) -> Set {
    let container = json!({"name": "main", "image": image, "env": [], "args": []});
    let template =
        json!({"metadata": {"labels": {"set": name}}, "spec": {"containers": [container]}});
    Set { name: name.to_owned(), zones: zones.to_owned(), template, is_deployment: false }
}

impl Set {
    /// Adds variables such as `A=b`, and arguments, which start with a dash.
    pub fn with(mut self, settings: &[&str]) -> Self {
        let container = &mut self.template["spec"]["containers"][0];
        for setting in settings {
            let (list, entry) = match setting.split_once('=').filter(|_| !setting.starts_with('-'))
            {
                Some((name, value)) => ("env", json!({"name": name, "value": value})),
                None => ("args", json!(setting)),
            };
            container[list].as_array_mut().unwrap().push(entry);
        }
        self
    }

    pub fn label(mut self, key: &str, value: &str) -> Self {
        self.template["metadata"]["labels"][key] = json!(value);
        self
    }

    pub fn sidecar(mut self, name: &str, image: &str) -> Self {
        let containers = self.template["spec"]["containers"].as_array_mut().unwrap();
        containers.push(json!({"name": name, "image": image}));
        self
    }

    /// The same pods without volumes, from a ReplicaSet.
    pub fn deployment(self) -> Self {
        Self { is_deployment: true, ..self }
    }

    pub fn manifest(&self) -> Value {
        json!({
            "apiVersion": "apps/v1",
            "kind": if self.is_deployment { "ReplicaSet" } else { "StatefulSet" },
            "metadata": {"name": self.name, "namespace": "shop", "uid": self.name},
            "spec": {
                "replicas": self.zones.len(),
                "selector": {"matchLabels": {"set": self.name}},
                "template": self.template,
            },
        })
    }

    fn pods(&self, hosts: &mut [usize; 3]) -> Vec<Value> {
        let pods = self.zones.bytes().enumerate().map(|(ordinal, zone)| {
            let name = format!("{}-{ordinal}", self.name);
            let mut spec = self.template["spec"].clone();
            if zone != b'-' {
                let host = &mut hosts[usize::from(zone - b'a')];
                *host += 1;
                spec["nodeName"] = json!(format!("{}{host}", char::from(zone)));
            }
            if zone != b'-' && !self.is_deployment {
                spec["volumes"] =
                    json!([{"name": "data", "persistentVolumeClaim": {"claimName": name}}]);
            }
            let owner = json!({
                "apiVersion": "apps/v1", "kind": self.manifest()["kind"], "name": self.name,
                "uid": self.name, "controller": true,
            });
            let metadata = json!({
                "name": name, "namespace": "shop", "uid": name, "ownerReferences": [owner],
                "labels": self.template["metadata"]["labels"],
            });
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
        });
        pods.collect()
    }
}

pub fn node(name: &str, mut labels: Value) -> Value {
    labels[HOST] = json!(name);
    let status = json!({"allocatable": {"cpu": "8", "memory": "8Gi", "pods": "50"}});
    let metadata = json!({"name": name, "labels": labels});
    json!({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": status})
}

/// The sets and their pods, each on a host of its own.
pub fn workloads(sets: &[Set]) -> Vec<Value> {
    let mut hosts = [0; 3];
    sets.iter().flat_map(|set| [set.pods(&mut hosts), vec![set.manifest()]].concat()).collect()
}

/// A dump with these sets and further objects, on four hosts in each zone.
pub fn dump(sets: &[Set], more: &[Value]) -> Dump {
    let hosts = ["a", "b", "c"].into_iter().flat_map(|zone| (1..=4).map(move |host| (zone, host)));
    let nodes = hosts.map(|(zone, host)| node(&format!("{zone}{host}"), json!({ZONE: zone})));
    Dump([nodes.collect(), workloads(sets), more.to_vec()].concat())
}

/// The zones without which a database stops, with a `?` after those where that is not known.
pub fn stopping_zones(dump: &Dump) -> String {
    let zones = ["a", "b", "c"].map(|zone| {
        let answer = dump.json(&format!("what-if lose zone={zone}"));
        assert_eq!(answer["down"], json!([]), "{}", dump.file());
        match (answer["groups"] != json!([]), answer["unknown"] != json!({})) {
            (true, _) => zone.to_owned(),
            (false, true) => format!("{zone}?"),
            (false, false) => String::new(),
        }
    });
    zones.concat()
}
