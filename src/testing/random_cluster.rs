//! Small random clusters with databases, for tests that compare how profiles place pods.
//!
//! Members restart with their disks or are new, databases have racks, nodes are cordoned, tainted
//! or not ready, and there is little room.

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use serde_json::{Map, Value, json};

const NAMESPACE: &str = "db";
const HOST: &str = "kubernetes.io/hostname";
const ZONE: &str = "topology.kubernetes.io/zone";
const RACK: &str = "topology.kubernetes.io/rack";

/// Who creates the members of a database, and how the members are labelled.
#[derive(Clone, Copy, Debug, PartialEq)]
enum DatabaseOperator {
    /// A StatefulSet that no preset knows.
    None,
    Zookeeper,
    RabbitMq,
    MongoDb,
    /// Creates pods itself.
    CloudNativePg,
    /// These two have one StatefulSet for each rack of the database.
    Scylla,
    Cassandra,
}

const OPERATORS: [DatabaseOperator; 7] = [
    DatabaseOperator::None,
    DatabaseOperator::Zookeeper,
    DatabaseOperator::RabbitMq,
    DatabaseOperator::MongoDb,
    DatabaseOperator::CloudNativePg,
    DatabaseOperator::Scylla,
    DatabaseOperator::Cassandra,
];

/// One node, and what is left of its CPUs in thousandths.
#[derive(Debug)]
struct RandomNode {
    name: String,
    zone: String,
    left: i64,
    tainted: bool,
}

/// The members of one StatefulSet, or those that an operator creates itself.
#[derive(Debug)]
struct MemberSet {
    name: String,
    operator: DatabaseOperator,
    labels: Map<String, Value>,
    owner: Option<Value>,
    members: usize,
    cpu: i64,
    /// `required` or `preferred` anti-affinity between hosts, or none.
    affinity: Option<&'static str>,
    tolerant: bool,
    disks: bool,
    /// Whether no member has ever run.
    new: bool,
}

/// A cluster in the making.
struct ClusterGenerator {
    chance: ChaCha8Rng,
    hosts: Vec<RandomNode>,
    /// The label of the nodes from which volumes can be reached.
    reach: &'static str,
    items: Vec<Value>,
}

/// A cluster as `kubectl get -o json` prints it. The same seed gives the same cluster.
pub fn random_cluster(seed: u64) -> Value {
    let mut chance = ChaCha8Rng::seed_from_u64(seed);
    let reach = if chance.random_bool(0.75) { HOST } else { ZONE };
    let mut maker = ClusterGenerator { chance, hosts: Vec::new(), reach, items: Vec::new() };
    maker.add_nodes();
    for number in 0..maker.chance.random_range(1..=6) {
        maker.add_database(number);
    }
    json!({ "apiVersion": "v1", "kind": "List", "items": maker.items })
}

impl ClusterGenerator {
    fn add_nodes(&mut self) {
        self.items.push(json!({
            "apiVersion": "v1", "kind": "Namespace", "metadata": {"name": NAMESPACE},
        }));
        self.items.push(json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass",
            "metadata": {"name": "standard"}, "provisioner": "disks.example.org",
            "volumeBindingMode": "WaitForFirstConsumer",
        }));
        let cpu = self.pick(&[4, 8]);
        let zones = self.pick(&[0, 1, 2, 3, 3]);
        let racks = self.pick(&[0, 0, 2, 3]);
        for number in 0..self.chance.random_range(3..=8) {
            let name = format!("h{number}");
            let mut labels = json!({ HOST: name });
            if zones > 0 {
                labels[ZONE] = json!(format!("z{}", number % zones));
            }
            if racks > 0 {
                labels[RACK] = json!(format!("r{}", number % racks));
            }
            let mut taints = Vec::new();
            let cordoned = self.chance.random_bool(0.1);
            if cordoned {
                taints.push(json!({"key": "node.kubernetes.io/unschedulable",
                    "effect": "NoSchedule"}));
            }
            let ready = !self.chance.random_bool(0.03);
            if !ready {
                taints.push(json!({"key": "node.kubernetes.io/not-ready",
                    "effect": "NoSchedule"}));
            }
            let tainted = self.chance.random_bool(0.08);
            if tainted {
                taints.push(json!({"key": "dedicated", "value": "db", "effect": "NoSchedule"}));
            }
            let room = json!({"cpu": cpu.to_string(), "memory": "32Gi", "pods": "110"});
            let status = if ready { "True" } else { "False" };
            let zone = labels[ZONE].as_str().unwrap_or_default().to_owned();
            self.items.push(json!({
                "apiVersion": "v1", "kind": "Node",
                "metadata": {"name": name, "uid": name, "labels": labels},
                "spec": {"unschedulable": cordoned, "taints": taints},
                "status": {"allocatable": room, "capacity": room,
                    "conditions": [{"type": "Ready", "status": status}]},
            }));
            self.hosts.push(RandomNode { name, zone, left: cpu * 1000, tainted });
        }
    }

    fn add_database(&mut self, number: usize) {
        let operator = self.pick(&OPERATORS);
        let cluster = format!("d{number}");
        let racks = match operator {
            DatabaseOperator::Scylla | DatabaseOperator::Cassandra => self.pick(&[2, 3, 3]),
            _ => 1,
        };
        let members = match racks {
            1 => self.pick(&[2, 3, 3, 3, 5]),
            _ => self.pick(&[1, 2, 3]),
        };
        let cpu = self.pick(&[500, 1000, 2000]);
        let affinity = self.pick(&[None, Some("preferred"), Some("required")]);
        let disks = self.chance.random_bool(0.75);
        for rack in 0..racks {
            let name = if racks > 1 { format!("{cluster}-r{rack}") } else { cluster.clone() };
            let labels = operator.labels(&cluster, rack);
            let set = MemberSet {
                name,
                operator,
                labels,
                owner: operator.owner(&cluster),
                members,
                cpu,
                affinity,
                tolerant: self.chance.random_bool(0.3),
                disks,
                new: self.chance.random_bool(0.4),
            };
            self.add_set(&set);
        }
    }

    fn add_set(&mut self, set: &MemberSet) {
        if set.operator != DatabaseOperator::CloudNativePg {
            self.items.push(set.stateful_set());
        }
        let mut taken: Vec<usize> = Vec::new();
        for number in 0..set.members {
            let fits = |(place, host): &(usize, &RandomNode)| {
                host.left >= set.cpu
                    && (set.tolerant || !host.tainted)
                    && !(set.affinity == Some("required") && taken.contains(place))
            };
            let found: Vec<usize> =
                self.hosts.iter().enumerate().filter(fits).map(|(place, _)| place).collect();
            let host = (!set.new && !found.is_empty()).then(|| self.pick(&found));
            taken.extend(host);
            let runs = host.is_some() && self.chance.random_bool(0.4);
            // While a member restarts, somebody else may have taken its room.
            if let Some(host) = host
                && (runs || self.chance.random_bool(0.5))
            {
                self.hosts[host].left -= set.cpu;
            }
            let node = if runs { host.map(|host| self.hosts[host].name.clone()) } else { None };
            self.items.push(set.member(number, node.as_deref()));
            if set.disks {
                self.add_disk(&set.claim(number), host);
            }
        }
    }

    /// Adds a claim, and its volume if the member has run on a host before.
    fn add_disk(&mut self, claim: &str, host: Option<usize>) {
        let mut metadata = json!({"name": claim, "namespace": NAMESPACE, "uid": claim});
        let mut spec = json!({
            "accessModes": ["ReadWriteOnce"], "storageClassName": "standard",
            "resources": {"requests": {"storage": "10Gi"}},
        });
        if let Some(host) = host.map(|host| &self.hosts[host]) {
            let value = match self.reach {
                ZONE if !host.zone.is_empty() => (ZONE, &host.zone),
                _ => (HOST, &host.name),
            };
            let reached = json!({"key": value.0, "operator": "In", "values": [value.1]});
            let volume = format!("pv-{claim}");
            spec["volumeName"] = json!(volume);
            self.items.push(json!({
                "apiVersion": "v1", "kind": "PersistentVolume",
                "metadata": {"name": volume, "uid": volume},
                "spec": {
                    "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"],
                    "storageClassName": "standard", "claimRef": metadata,
                    "csi": {"driver": "disks.example.org", "volumeHandle": volume},
                    "nodeAffinity": {"required": {
                        "nodeSelectorTerms": [{"matchExpressions": [reached]}],
                    }},
                },
                "status": {"phase": "Bound"},
            }));
            metadata["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
        }
        let phase = if host.is_some() { "Bound" } else { "Pending" };
        self.items.push(json!({
            "apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata,
            "spec": spec, "status": {"phase": phase},
        }));
    }

    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        choices[self.chance.random_range(0..choices.len())]
    }
}

impl MemberSet {
    fn stateful_set(&self) -> Value {
        let mut metadata = json!({
            "name": self.name, "namespace": NAMESPACE, "uid": self.name, "labels": self.labels,
        });
        if let Some(owner) = &self.owner {
            metadata["ownerReferences"] = json!([owner]);
        }
        let claims = self.disks.then(|| json!({"metadata": {"name": "data"}, "spec": {}}));
        json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata,
            "spec": {
                "replicas": self.members, "serviceName": self.name,
                "podManagementPolicy": "Parallel", "selector": {"matchLabels": self.labels},
                "template": {"metadata": {"labels": self.labels}, "spec": self.pod_spec()},
                "volumeClaimTemplates": claims.as_slice(),
            },
        })
    }

    fn pod_spec(&self) -> Value {
        let requests = json!({"cpu": format!("{}m", self.cpu), "memory": "1Gi"});
        let mut spec = json!({
            "containers": [{"name": "main", "image": "example.org/db:1",
                "resources": {"requests": requests}}],
        });
        let term = json!({"labelSelector": {"matchLabels": self.labels}, "topologyKey": HOST});
        match self.affinity {
            Some("required") => {
                spec["affinity"] = json!({"podAntiAffinity": {
                    "requiredDuringSchedulingIgnoredDuringExecution": [term],
                }});
            }
            Some(_) => {
                spec["affinity"] = json!({"podAntiAffinity": {
                    "preferredDuringSchedulingIgnoredDuringExecution":
                        [{"weight": 100, "podAffinityTerm": term}],
                }});
            }
            None => {}
        }
        if self.tolerant {
            spec["tolerations"] = json!([{"key": "dedicated", "operator": "Exists"}]);
        }
        spec
    }

    /// The name of a member. CloudNativePG counts its members from 1.
    fn member_name(&self, number: usize) -> String {
        let first = usize::from(self.operator == DatabaseOperator::CloudNativePg);
        format!("{}-{}", self.name, number + first)
    }

    /// The name of a member's claim.
    fn claim(&self, number: usize) -> String {
        match self.operator {
            DatabaseOperator::CloudNativePg => self.member_name(number),
            _ => format!("data-{}", self.member_name(number)),
        }
    }

    /// A pod, on its node if it runs.
    fn member(&self, number: usize, node: Option<&str>) -> Value {
        let name = self.member_name(number);
        let mut labels = self.labels.clone();
        let mut owner = json!({
            "apiVersion": "apps/v1", "kind": "StatefulSet", "name": self.name, "uid": self.name,
            "controller": true,
        });
        if let (DatabaseOperator::CloudNativePg, Some(cluster)) = (self.operator, &self.owner) {
            owner.clone_from(cluster);
            labels.insert("cnpg.io/instanceName".to_owned(), json!(name));
        }
        let mut spec = self.pod_spec();
        if self.disks {
            let claim = json!({"claimName": self.claim(number)});
            spec["volumes"] = json!([{"name": "data", "persistentVolumeClaim": claim}]);
        }
        let phase = if node.is_some() { "Running" } else { "Pending" };
        if let Some(node) = node {
            spec["nodeName"] = json!(node);
        }
        json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": name, "namespace": NAMESPACE, "uid": name, "labels": labels,
                "ownerReferences": [owner]},
            "spec": spec, "status": {"phase": phase},
        })
    }
}

impl DatabaseOperator {
    /// The labels of the members of one rack.
    fn labels(self, cluster: &str, rack: usize) -> Map<String, Value> {
        let rack = format!("r{rack}");
        let labels: &[(&str, &str)] = match self {
            Self::None => &[("app", cluster)],
            Self::Zookeeper => {
                &[("app", cluster), ("kind", "ZookeeperMember"), ("release", cluster)]
            }
            Self::RabbitMq => &[
                ("app.kubernetes.io/name", cluster),
                ("app.kubernetes.io/component", "rabbitmq"),
                ("app.kubernetes.io/part-of", "rabbitmq"),
            ],
            Self::MongoDb => &[
                ("app.kubernetes.io/name", "percona-server-mongodb"),
                ("app.kubernetes.io/instance", cluster),
                ("app.kubernetes.io/component", "mongod"),
                ("app.kubernetes.io/replset", "rs0"),
            ],
            Self::CloudNativePg => &[("cnpg.io/cluster", cluster), ("cnpg.io/podRole", "instance")],
            Self::Scylla => &[
                ("app.kubernetes.io/name", "scylla"),
                ("app.kubernetes.io/managed-by", "scylla-operator"),
                ("scylla/cluster", cluster),
                ("scylla/datacenter", "dc1"),
                ("scylla/rack", &rack),
                ("scylla-operator.scylladb.com/pod-type", "scylladb-node"),
            ],
            Self::Cassandra => &[
                ("app.kubernetes.io/name", "cassandra"),
                ("cassandra.datastax.com/cluster", cluster),
                ("cassandra.datastax.com/datacenter", "dc1"),
                ("cassandra.datastax.com/rack", &rack),
            ],
        };
        labels.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect()
    }

    /// The custom resource from which the operator creates the members.
    fn owner(self, cluster: &str) -> Option<Value> {
        let (version, kind) = match self {
            Self::None => return None,
            Self::Zookeeper => ("zookeeper.pravega.io/v1beta1", "ZookeeperCluster"),
            Self::RabbitMq => ("rabbitmq.com/v1beta1", "RabbitmqCluster"),
            Self::MongoDb => ("psmdb.percona.com/v1", "PerconaServerMongoDB"),
            Self::CloudNativePg => ("postgresql.cnpg.io/v1", "Cluster"),
            Self::Scylla => ("scylla.scylladb.com/v1alpha1", "ScyllaDBDatacenter"),
            Self::Cassandra => ("cassandra.datastax.com/v1beta1", "CassandraDatacenter"),
        };
        Some(json!({
            "apiVersion": version, "kind": kind, "name": cluster, "uid": cluster,
            "controller": true,
        }))
    }
}
