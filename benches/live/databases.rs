//! The objects of the shapes `member`, `returning` and `outage`: StatefulSets of three members.

use std::thread;
use std::time::Duration;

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
/// Quorate takes a member for a new one if its claim is at most 5 s older than its pod.
const CLAIM_AGE: Duration = Duration::from_secs(7);
pub const BIND_COMPLETED: &str = "pv.kubernetes.io/bind-completed";

pub struct Databases<'a> {
    pub load: &'a Load,
    pub scheduler: &'a str,
}

struct Database {
    name: String,
    number: u32,
    reach: Reach,
}

/// The nodes that reach the volume of a member.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Reach {
    All,
    Zone,
    Host,
}

impl Database {
    /// Its first member stays pending in an outage. The name puts it among those that can move.
    fn tied(number: u32) -> Self {
        Self { name: format!("queue-{number}-tied"), number, reach: Reach::Zone }
    }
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
        let mut all_databases = Vec::from_iter((0..databases).map(|number| self.database(number)));
        if self.load.shape == Shape::Outage {
            all_databases.extend((0..self.load.pods).map(Database::tied));
        }
        let sets = Vec::from_iter(all_databases.iter().map(|it| self.stateful_set(it)));

        let mut claims = Vec::new();
        let mut volumes = Vec::new();
        let mut pending = Vec::new();
        let mut running = Vec::new();
        for (set, database) in cluster.create_all(&sets).iter().zip(&all_databases) {
            for ordinal in 0..GROUP_SIZE {
                let name = format!("{}-{ordinal}", database.name);
                let mut member = member(set, &name);
                claims.push(claim(&claim_name(&name), !is_new));
                if is_new {
                    pending.push(typed(member));
                    continue;
                }

                let home = self.load.home(database.number) + ordinal;
                let mut volume = match database.reach {
                    Reach::Host => volume(&claim_name(&name), HOST, &node_name(home)),
                    Reach::Zone | Reach::All => volume(&claim_name(&name), ZONE, &zone_of(home)),
                };
                if database.reach == Reach::All {
                    volume.spec.iter_mut().for_each(|spec| spec.node_affinity = None);
                }
                volumes.push(volume);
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
        let surplus = pending.split_off(all as usize);
        if self.load.shape == Shape::Outage {
            thread::sleep(CLAIM_AGE);
            cluster.create_all(&surplus);
        }
        pending
    }

    fn database(&self, number: u32) -> Database {
        let (name, reach) = match self.load.shape {
            Shape::Outage => (format!("queue-{number}-free"), Reach::All),
            _ if number.is_multiple_of(2) => (format!("queue-{number}"), Reach::Zone),
            _ => (format!("queue-{number}"), Reach::Host),
        };
        Database { name, number, reach }
    }

    /// It has the labels of an operator that a preset knows. A member of RabbitMQ would wait for
    /// the lost zone, so those that can move are replicas of Patroni, which must not fall behind.
    fn stateful_set(&self, Database { name, reach, .. }: &Database) -> StatefulSet {
        let labels = match reach {
            Reach::All => json!({GROUP: name, "application": "spilo", "cluster-name": name}),
            Reach::Zone | Reach::Host => json!({
                GROUP: name,
                "app.kubernetes.io/component": "rabbitmq", "app.kubernetes.io/part-of": "rabbitmq",
            }),
        };
        let image = if *reach == Reach::All { "spilo-17" } else { "rabbitmq:4" };
        let apart = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": HOST});
        let spec = json!({
            "schedulerName": self.scheduler,
            "affinity":
                {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}},
            "containers": [{
                "name": "main", "image": image,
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
