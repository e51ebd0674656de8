//! The objects of the shapes `member` and `returning`: StatefulSets of three RabbitMQ members.

use k8s_openapi::api::apps::v1::StatefulSet;
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim, Pod};
use k8s_openapi::api::storage::v1::{CSINode, StorageClass};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::control_plane::Cluster;
use crate::load::{
    CPU, GROUP, GROUP_SIZE, HOST, Load, MEMORY, NAMESPACE, PODS_PER_NODE_MAX, Shape, ZONE,
    node_name, zone_of,
};

const CLASS: &str = "zonal";
const DRIVER: &str = "disk.example.com";
pub const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";

pub struct Databases<'a> {
    pub load: &'a Load,
    pub scheduler: &'a str,
}

impl Databases<'_> {
    /// Creates all but the members to place, and returns these in order.
    pub fn create(&self, cluster: &Cluster) -> Vec<Pod> {
        cluster.create::<StorageClass>(&typed(json!({
            "metadata": {"name": CLASS},
            "provisioner": DRIVER, "volumeBindingMode": "WaitForFirstConsumer",
        })));
        cluster.create_all(&Vec::from_iter((0..self.load.nodes).map(csi_node)));

        let all = self.load.pods + self.load.single_pods;
        let is_new = self.load.shape == Shape::Member;
        let databases = if is_new { all.div_ceil(GROUP_SIZE) } else { all };
        let sets = Vec::from_iter((0..databases).map(|number| self.stateful_set(number)));

        let mut claims = Vec::new();
        let mut volumes = Vec::new();
        let mut pending = Vec::new();
        let mut running = Vec::new();
        for (set, number) in cluster.create_all(&sets).iter().zip(0..) {
            for ordinal in 0..GROUP_SIZE {
                let name = format!("queue-{number}-{ordinal}");
                let mut member = member(set, &name);
                claims.push(claim(&claim_name(&name), !is_new));
                if is_new {
                    pending.push(typed(member));
                    continue;
                }

                let home = self.load.home(number) + ordinal;
                volumes.push(match number % 2 {
                    0 => volume(&claim_name(&name), ZONE, &zone_of(home)),
                    _ => volume(&claim_name(&name), HOST, &node_name(home)),
                });
                if ordinal == 0 {
                    pending.push(typed(member));
                } else {
                    member["spec"]["nodeName"] = json!(node_name(home));
                    running.push(typed::<Pod>(member));
                }
            }
        }

        cluster.create_all(&volumes);
        cluster.create_all(&claims);
        cluster.create_all(&running);
        pending.truncate(all as usize);
        pending
    }

    /// It has the labels of the RabbitMQ Cluster Operator, which a preset knows.
    fn stateful_set(&self, number: u32) -> StatefulSet {
        let name = format!("queue-{number}");
        let labels = json!({
            GROUP: name,
            "app.kubernetes.io/component": "rabbitmq", "app.kubernetes.io/part-of": "rabbitmq",
        });
        let apart = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": HOST});
        let spec = json!({
            "schedulerName": self.scheduler,
            "affinity":
                {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}},
            "containers": [{
                "name": "rabbitmq", "image": "rabbitmq:4",
                "resources": {"requests": {"cpu": CPU, "memory": MEMORY}},
            }],
        });
        typed(json!({
            "metadata": {"name": name, "namespace": NAMESPACE},
            "spec": {
                "replicas": GROUP_SIZE, "podManagementPolicy": "Parallel",
                "selector": {"matchLabels": labels},
                "template": {"metadata": {"labels": labels}, "spec": spec},
                "volumeClaimTemplates": [claim("data", false)],
            },
        }))
    }
}

pub fn claim_name(pod: &str) -> String {
    format!("data-{pod}")
}

/// The volume of the claim of the same name. Nodes with this label reach it.
pub fn volume(name: &str, key: &str, value: &str) -> PersistentVolume {
    let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": [value]}]});
    typed(json!({
        "metadata": {"name": name},
        "spec": {
            "storageClassName": CLASS, "accessModes": ["ReadWriteOnce"],
            "capacity": {"storage": "1Gi"},
            "csi": {"driver": DRIVER, "volumeHandle": name},
            "claimRef": {"namespace": NAMESPACE, "name": name},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}},
        },
    }))
}

fn claim(name: &str, is_bound: bool) -> PersistentVolumeClaim {
    let mut claim = json!({
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "storageClassName": CLASS, "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": {"storage": "1Gi"}},
        },
    });
    if is_bound {
        claim["metadata"]["annotations"] = json!({BIND_COMPLETED: "yes"});
        claim["spec"]["volumeName"] = json!(name);
    }
    typed(claim)
}

/// A pod as the controller of the StatefulSet would create it.
fn member(set: &StatefulSet, name: &str) -> Value {
    let mut pod = json!(set.spec.template);
    pod["metadata"]["name"] = json!(name);
    pod["metadata"]["namespace"] = json!(NAMESPACE);
    pod["metadata"]["ownerReferences"] = json!([{
        "apiVersion": "apps/v1", "kind": "StatefulSet", "controller": true,
        "name": set.metadata.name, "uid": set.metadata.uid,
    }]);
    pod["spec"]["volumes"] =
        json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim_name(name)}}]);
    pod
}

fn csi_node(number: u32) -> CSINode {
    let name = node_name(number);
    let driver = json!({
        "name": DRIVER, "nodeID": name, "topologyKeys": [ZONE],
        "allocatable": {"count": PODS_PER_NODE_MAX},
    });
    typed(json!({"metadata": {"name": name}, "spec": {"drivers": [driver]}}))
}

fn typed<T: DeserializeOwned>(object: Value) -> T {
    serde_json::from_value(object).unwrap()
}
