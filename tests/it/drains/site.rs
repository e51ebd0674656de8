//! Small clusters as operators leave them.
//!
//! The first letter of a node's name is its zone. A member is `NODE` or `NODE:STATE`. The states
//! are `unready`, `pending` (its volume is at the node), `absent`, and `stuck` in Terminating.

use serde_json::{Value, json};

use crate::clusters::{HOST, ZONE, node};
use crate::command::Dump;
use crate::exit_codes::lives::ago;

const DAY: i64 = 24 * 60;

/// Which nodes reach a volume.
#[derive(Clone, Copy, Debug)]
pub enum Disks {
    Network,
    Zonal,
    Local,
}

pub struct Site {
    pub dump: Dump,
    disks: Disks,
    /// Whether the next databases have a required anti-affinity for hosts.
    pub is_apart: bool,
}

pub fn site(nodes: &str, disks: Disks) -> Site {
    let nodes = nodes.split(' ').map(|name| node(name, json!({ZONE: name[..1]})));
    Site { dump: Dump(nodes.collect()), disks, is_apart: false }
}

pub fn cordoned(mut dump: Dump, name: &str, minutes: i64) -> Dump {
    let key = "node.kubernetes.io/unschedulable";
    let spec = &mut dump.get("Node", name)["spec"];
    let mut taints = spec["taints"].as_array().cloned().unwrap_or_default();
    taints.push(json!({"key": key, "effect": "NoSchedule", "timeAdded": ago(minutes)}));
    *spec = json!({"unschedulable": true, "taints": taints});
    dump
}

fn object(version: &str, kind: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({
        "name": name, "namespace": "shop", "uid": format!("{kind}-{name}"),
        "creationTimestamp": ago(30 * DAY),
    });
    json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
}

fn owned(mut object: Value, owner: &Value) -> Value {
    object["metadata"]["ownerReferences"] = json!([{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": true,
        "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"],
    }]);
    object
}

fn merged(labels: &Value, more: Value) -> Value {
    let [labels, more] = [labels, &more].map(|it| it.as_object().unwrap().clone());
    Value::Object(labels.into_iter().chain(more).collect())
}

fn budget(name: &str, labels: &Value, field: &str, limit: usize) -> Value {
    let spec = json!({"selector": {"matchLabels": labels}, field: limit});
    object("policy/v1", "PodDisruptionBudget", name, spec)
}

fn count(members: &str) -> usize {
    members.split(' ').count()
}

impl Site {
    pub fn apart(self) -> Self {
        Self { is_apart: true, ..self }
    }

    fn add(&mut self, object: Value) -> Value {
        self.dump.0.push(object.clone());
        object
    }

    fn template(&self, image: &str, labels: &Value) -> Value {
        let name = image.rsplit('/').next().unwrap().split(':').next();
        let mut spec = json!({"containers": [{
            "name": name, "image": image, "resources": {"requests": {"cpu": "1"}},
            "readinessProbe": {"tcpSocket": {"port": 1}},
        }]});
        if self.is_apart {
            let term = json!({"labelSelector": {"matchLabels": labels}, "topologyKey": HOST});
            spec["affinity"]["podAntiAffinity"] =
                json!({"requiredDuringSchedulingIgnoredDuringExecution": [term]});
        }
        spec
    }

    fn claim(&mut self, name: &str, node: &str, labels: &Value) {
        let mut claim = object("v1", "PersistentVolumeClaim", name, json!({"volumeName": name}));
        claim["metadata"]["labels"] = labels.clone();
        claim["metadata"]["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
        let user = json!({"namespace": "shop", "name": name, "uid": claim["metadata"]["uid"]});
        let mut volume = object("v1", "PersistentVolume", name, json!({"claimRef": user}));
        volume["metadata"]["namespace"] = Value::Null;
        let reach = match self.disks {
            Disks::Network => None,
            Disks::Zonal => Some((ZONE, &node[..1])),
            Disks::Local => Some((HOST, node)),
        };
        if let Some((key, value)) = reach {
            let term = json!({"key": key, "operator": "In", "values": [value]});
            volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"] =
                json!([{"matchExpressions": [term]}]);
        }
        self.dump.0.extend([claim, volume]);
    }

    fn pod(&mut self, mut pod: Value, member: &str, labels: Value) {
        let (node, state) = member.split_once(':').unwrap_or((member, "ready"));
        let ready = if state == "unready" { "False" } else { "True" };
        let ready = json!({"type": "Ready", "status": ready, "lastTransitionTime": ago(DAY)});
        pod["metadata"]["labels"] = labels;
        pod["status"] = json!({"phase": "Running", "conditions": [ready]});
        match state {
            "absent" => return,
            "pending" => pod["status"] = json!({"phase": "Pending"}),
            _ => pod["spec"]["nodeName"] = json!(node),
        }
        if state == "stuck" {
            pod["metadata"]["deletionTimestamp"] = json!(ago(2 * DAY));
            pod["metadata"]["finalizers"] = json!(["example.org/keep"]);
        }
        self.add(pod);
    }

    /// A pod with a claim of this name.
    fn member(&mut self, mut pod: Value, claim: &str, member: &str, labels: Value) {
        self.claim(claim, member.split(':').next().unwrap(), &labels);
        pod["spec"]["volumes"] =
            json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]);
        self.pod(pod, member, labels);
    }

    /// Members that the custom resource `owner` creates itself, numbered from 1.
    fn members_of(
        &mut self,
        owner: &Value,
        spec: &Value,
        members: &str,
        labels: impl Fn(usize, &str) -> Value,
    ) {
        for (at, member) in members.split(' ').enumerate() {
            let name = format!("{}-{}", owner["metadata"]["name"].as_str().unwrap(), at + 1);
            let pod = owned(object("v1", "Pod", &name, spec.clone()), owner);
            self.member(pod, &name, member, labels(at, &name));
        }
    }

    fn stateful_set(
        &mut self,
        (name, image): (&str, &str),
        members: &str,
        labels: &Value,
        role: impl Fn(usize) -> Value,
    ) -> &mut Value {
        let spec = self.template(image, labels);
        let set = json!({
            "replicas": count(members), "podManagementPolicy": "Parallel",
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": spec},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        });
        let set = self.add(object("apps/v1", "StatefulSet", name, set));
        for (at, member) in members.split(' ').enumerate() {
            let pod = owned(object("v1", "Pod", &format!("{name}-{at}"), spec.clone()), &set);
            self.member(pod, &format!("data-{name}-{at}"), member, merged(labels, role(at)));
        }
        self.dump.get("StatefulSet", name)
    }

    pub fn deployment(mut self, name: &str, members: &str) -> Self {
        let owner = object("apps/v1", "ReplicaSet", &format!("{name}-5d8f"), json!({}));
        let spec = json!({"containers": [{"name": "main", "image": name}]});
        let labels =
            json!({"app": name, "app.kubernetes.io/name": name, "pod-template-hash": "5d8f"});
        for (at, member) in members.split(' ').enumerate() {
            let pod = object("v1", "Pod", &format!("{name}-5d8f-x{at}"), spec.clone());
            self.pod(owned(pod, &owner), member, labels.clone());
        }
        self
    }

    /// `shop/locks`, with a budget of the same name.
    pub fn etcd(mut self, members: &str) -> Self {
        let labels = json!({"app": "locks"});
        self.add(budget("locks", &labels, "maxUnavailable", 1));
        self.stateful_set(("locks", "etcd:3.6"), members, &labels, |_| json!({}));
        self
    }

    /// A StatefulSet without an operator, of which only the image tells the engine.
    pub fn plain(mut self, name: &str, image: &str, members: &str) -> Self {
        self.stateful_set((name, image), members, &json!({"app": name}), |_| json!({}));
        self
    }

    /// `shop/orders`, whose first member is the primary.
    pub fn cloudnative_pg(mut self, members: &str, operator: &str) -> Self {
        let size = count(members);
        let spec = json!({"instances": size});
        let cluster = self.add(object("postgresql.cnpg.io/v1", "Cluster", "orders", spec));
        let own = json!({"cnpg.io/cluster": "orders", "cnpg.io/podRole": "instance"});
        let with_role = |role: &str| merged(&own, json!({"cnpg.io/instanceRole": role}));
        let primary = budget("orders-primary", &with_role("primary"), "minAvailable", 1);
        self.add(owned(primary, &cluster));
        if size > 2 {
            let replicas = budget("orders", &with_role("replica"), "minAvailable", size - 2);
            self.add(owned(replicas, &cluster));
        }
        let spec = self.template("cloudnative-pg/postgresql:18", &own);
        self.members_of(&cluster, &spec, members, |at, name| {
            let more = json!({"cnpg.io/instanceName": name, "cnpg.io/pvcRole": "PG_DATA"});
            merged(&with_role(if at == 0 { "primary" } else { "replica" }), more)
        });
        self.deployment("cloudnative-pg", operator)
    }

    /// `shop/wiki`, whose first member is the primary.
    pub fn zalando(mut self, members: &str, operator: &str) -> Self {
        let spec = json!({"numberOfInstances": count(members)});
        self.add(object("acid.zalan.do/v1", "postgresql", "wiki", spec));
        let labels = json!({"application": "spilo", "cluster-name": "wiki"});
        let role = |at| json!({"spilo-role": if at == 0 { "master" } else { "replica" }});
        self.add(budget("postgres-wiki-pdb", &merged(&labels, role(0)), "minAvailable", 1));
        self.stateful_set(("wiki", "zalando/spilo-17:4.0"), members, &labels, role);
        self.deployment("postgres-operator", operator)
    }

    /// `shop/ledger`, of Percona's operator. Its budget keeps one member.
    pub fn galera(mut self, members: &str) -> Self {
        let spec = json!({"pxc": {"size": count(members)}});
        let owner = self.add(object("pxc.percona.com/v1", "PerconaXtraDBCluster", "ledger", spec));
        let labels = json!({
            "app.kubernetes.io/name": "percona-xtradb-cluster",
            "app.kubernetes.io/component": "pxc", "app.kubernetes.io/instance": "ledger",
        });
        let kept = count(members).saturating_sub(1).max(1);
        self.add(owned(budget("ledger-pxc", &labels, "minAvailable", kept), &owner));
        let image = "percona/percona-xtradb-cluster:8.4";
        let set = self.stateful_set(("ledger-pxc", image), members, &labels, |_| json!({}));
        *set = owned(set.take(), &owner);
        self
    }

    /// The dump with a StorageClass, which creates a volume of 10Gi once its pod has a node.
    pub fn provisioned(mut self) -> Dump {
        let size = json!({"storage": "10Gi"});
        let claim = json!({"storageClassName": "disk", "resources": {"requests": size}});
        self.dump.0.push(json!({
            "apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "disk"},
            "provisioner": "disk.example.org", "volumeBindingMode": "WaitForFirstConsumer",
        }));
        let volume = json!({"storageClassName": "disk", "capacity": size});
        self.dump
            .with("PersistentVolumeClaim", |it| it["spec"] = merged(&it["spec"], claim.clone()))
            .with("PersistentVolume", |it| it["spec"] = merged(&it["spec"], volume.clone()))
            .with("StatefulSet", |it| it["spec"]["volumeClaimTemplates"][0]["spec"] = claim.clone())
    }

    /// `shop/bus`
    pub fn rabbitmq(mut self, members: &str) -> Self {
        let spec = json!({"replicas": count(members), "terminationGracePeriodSeconds": 604_800});
        let owner = self.add(object("rabbitmq.com/v1beta1", "RabbitmqCluster", "bus", spec));
        let labels = json!({
            "app.kubernetes.io/name": "bus", "app.kubernetes.io/component": "rabbitmq",
            "app.kubernetes.io/part-of": "rabbitmq",
        });
        let set = self.stateful_set(("bus-server", "rabbitmq:4"), members, &labels, |_| json!({}));
        *set = owned(set.take(), &owner);
        self
    }

    /// `shop/kv`, with a budget of the same name if there is a limit.
    pub fn foundationdb(mut self, members: &str, limit: Option<(&str, usize)>) -> Self {
        let spec = json!({"processCounts": {"storage": count(members)}});
        let owner = object("apps.foundationdb.org/v1beta2", "FoundationDBCluster", "kv", spec);
        let labels = json!({
            "foundationdb.org/fdb-cluster-name": "kv",
            "foundationdb.org/fdb-process-class": "storage",
        });
        self.dump.0.extend(limit.map(|(field, limit)| budget("kv", &labels, field, limit)));
        let spec = self.template("foundationdb:7.3", &labels);
        self.members_of(&owner, &spec, members, |_, name| {
            merged(&labels, json!({"foundationdb.org/fdb-process-group-id": name}))
        });
        self.add(owner);
        self
    }

    /// `shop/events`
    pub fn strimzi(mut self, members: &str) -> Self {
        let labels = json!({
            "strimzi.io/cluster": "events", "strimzi.io/kind": "Kafka",
            "strimzi.io/name": "events-kafka", "strimzi.io/pool-name": "main",
            "strimzi.io/broker-role": "true", "strimzi.io/controller-role": "true",
        });
        let owner = object("core.strimzi.io/v1", "StrimziPodSet", "events-main", json!({}));
        self.add(budget("events-kafka", &labels, "minAvailable", count(members) - 1));
        let spec = self.template("strimzi/kafka:4.3", &labels);
        self.members_of(&owner, &spec, members, |_, _| labels.clone());
        self
    }
}
