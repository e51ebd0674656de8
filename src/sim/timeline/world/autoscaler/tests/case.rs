//! A small cluster with node groups and workloads, and the objects that it stands for.

use std::time::Duration;

use serde_json::{Value, json};

use super::super::pools::Pool;
use super::trouble::Trouble;
use crate::api::creation::admit;
use crate::api::decode::{Format, decode};
use crate::api::{self, Objects};
use crate::groups::Presets;
use crate::model::Instant;
use crate::offline::expand::missing_pods;
use crate::placement::{HOST, ZONE};
use crate::sim::timeline::script::{Script, Scripted};
use crate::sim::timeline::world::backdate;
use crate::snapshot::Snapshot;

pub(crate) const NAMESPACE: &str = "shop";
pub(crate) const INSTANCE: &str = "app.kubernetes.io/instance";
pub(crate) const MEMBERS: usize = 3;
/// The taint and the label of a pool for jobs. Only the taint keeps members away from it.
pub(crate) const BATCH: &str = "batch";

/// All times are in seconds.
#[derive(Clone, Debug)]
pub(crate) struct Case {
    pub groups: Vec<Group>,
    pub databases: Vec<Database>,
    pub applications: Vec<Application>,
    /// The zones with a node that no workload can use, one letter for each.
    pub system_zones: &'static str,
    /// The level at which the members must be apart.
    pub level: &'static str,
    pub kind: Kind,
    pub member_start: u64,
    pub upgrade_at: Option<u64>,
    pub trouble: Option<Trouble>,
    /// When all databases are deleted.
    pub deletion_at: u64,
    pub seed: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Cluster Autoscaler, whose groups show as MachineDeployments.
    ClusterApi,
    /// Cluster Autoscaler, whose groups only a cloud knows.
    Cloud,
    Karpenter,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mode {
    Quorate,
    Required,
    /// kube-scheduler with required anti-affinity.
    Rival,
    /// kube-scheduler without a constraint.
    Plain,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Group {
    /// One letter for each zone.
    pub zones: &'static str,
    pub nodes: usize,
    /// How many of the last nodes a pod without a controller fills.
    pub full: usize,
    pub cpu: u32,
    pub min: usize,
    pub max: usize,
    pub start: u64,
    pub flaw: Option<Flaw>,
    pub is_batch: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    SoldOut,
    /// Its annotations do not name its zone.
    NoLabel,
    /// Its annotations do not name the size of a node.
    NoSize,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Database {
    pub at: u64,
    pub cpu: u32,
    /// `zonal`, `network` or `local`.
    pub disk: &'static str,
    pub has_budget: bool,
    pub is_parallel: bool,
    /// It has a hard spread constraint with `nodeTaintsPolicy: Honor`.
    pub is_spread: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Application {
    pub at: u64,
    pub until: Option<u64>,
    pub cpu: u32,
    pub replicas: usize,
    pub zone: Option<&'static str>,
    pub is_batch: bool,
}

pub(crate) const DB: Database = Database {
    at: 2,
    cpu: 3,
    disk: "zonal",
    has_budget: true,
    is_parallel: false,
    is_spread: false,
};
pub(crate) const WEB: Application =
    Application { at: 1, until: None, cpu: 1, replicas: 1, zone: None, is_batch: false };

pub(crate) fn case(groups: &[Group], databases: &[Database]) -> Case {
    let has_one_zone = groups.iter().all(|group| group.zones == "a");
    Case {
        groups: groups.to_vec(),
        databases: databases.to_vec(),
        applications: Vec::new(),
        system_zones: "",
        level: if has_one_zone { HOST } else { ZONE },
        kind: Kind::ClusterApi,
        member_start: 2,
        upgrade_at: None,
        trouble: None,
        deletion_at: 3_600,
        seed: 0,
    }
}

pub(crate) fn group(zones: &'static str, nodes: usize, cpu: u32) -> Group {
    Group { zones, nodes, full: 0, cpu, min: nodes, max: 9, start: 60, flaw: None, is_batch: false }
}

/// A group with one node, which has no room.
pub(crate) fn full(zone: &'static str, cpu: u32) -> Group {
    Group { full: 1, ..group(zone, 1, cpu) }
}

pub(crate) fn instant(seconds: u64) -> Instant {
    Instant::default().plus(Duration::from_secs(seconds))
}

impl Case {
    pub(super) fn build(&self, mode: Mode) -> (Script, Vec<Pool>) {
        let mut items = vec![object("v1", "Namespace", NAMESPACE, json!({}))];
        for disk in ["zonal", "network", "local"] {
            let mut class = object("storage.k8s.io/v1", "StorageClass", disk, json!({}));
            class["provisioner"] = json!(disk);
            class["volumeBindingMode"] = json!("WaitForFirstConsumer");
            items.push(class);
        }
        for zone in self.system_zones.chars() {
            let mut system = node(&format!("system-{zone}"), Some(zone), 2);
            system["metadata"]["labels"]["pool"] = json!("system");
            system["spec"] = json!({});
            items.push(system);
        }
        let pools = self.groups.iter().map(|group| group.pool(self.kind, &mut items)).collect();

        let mut cluster = objects(&items);
        backdate(&mut cluster);
        let fillers = std::mem::take(&mut cluster.pods);
        let mut rules = Snapshot::from_objects(&cluster, Some(Presets::default().catalogue()));
        let mut script = Script::new(cluster, fillers, &mut rules);
        let mut add = |items: Vec<Value>, at: u64, until: Option<u64>| {
            let mut objects = objects(&items);
            let mut pods = missing_pods(&mut objects).unwrap();
            pods.iter_mut().for_each(|pod| admit(pod, &[]));
            objects.persistent_volume_claims.clear();
            let replicas = pods.len();
            let workload = script.add("case".into(), &objects, pods, &mut rules);
            script.events.push((instant(at), Scripted::Create { workload, replicas }));
            script.events.extend(until.map(|at| (instant(at), Scripted::Delete { workload })));
        };
        for (index, database) in self.databases.iter().enumerate() {
            let items = database.items(&format!("db{index}"), self.level, mode);
            add(items, database.at, Some(self.deletion_at));
        }
        for (index, web) in self.applications.iter().enumerate() {
            add(vec![web.deployment(&format!("web{index}"))], web.at, web.until);
        }
        (script, pools)
    }
}

impl Group {
    /// The pool of the model. Its nodes and their pods go into `items`.
    fn pool(&self, kind: Kind, items: &mut Vec<Value>) -> Pool {
        let name = format!("{}{}{}", self.zones, self.cpu, if self.is_batch { BATCH } else { "" });
        let zones: Vec<char> = self.zones.chars().collect();
        let first = format!("{name}-0");
        let template = |zone| api::from_value(&self.node(&first, zone)).unwrap();
        let templates = zones.iter().map(|zone| template(Some(*zone))).collect();
        let mut pool = Pool {
            min: if kind == Kind::Karpenter { 0 } else { self.min },
            max: self.max,
            node_start: Some(Duration::from_secs(self.start)),
            manifest: (kind == Kind::ClusterApi).then(|| self.machine_deployment(&name)),
            ..Pool::new(name.as_str().into(), templates)
        };
        match self.flaw {
            Some(Flaw::SoldOut) => pool.is_sold_out = true,
            Some(Flaw::NoLabel) => pool.description = Some(template(None)),
            Some(Flaw::NoSize) => pool.description = None,
            None => {}
        }

        // New nodes get the drivers of the first one, so a group at zero needs that CSINode too.
        items.extend((0..self.nodes.max(1)).map(|index| csi_node(&format!("{name}-{index}"))));
        for index in 0..self.nodes {
            let name = format!("{name}-{index}");
            pool.add_first(&name.as_str().into(), index % zones.len());
            items.push(self.node(&name, Some(zones[index % zones.len()])));
            if index + self.full >= self.nodes {
                let mut spec = pod_spec("filler", self.cpu);
                spec["nodeName"] = json!(name);
                items.push(namespaced("v1", "Pod", &format!("filler-{name}"), spec));
            }
        }
        pool
    }

    fn node(&self, name: &str, zone: Option<char>) -> Value {
        let mut node = node(name, zone, self.cpu);
        if self.is_batch {
            node["metadata"]["labels"][BATCH] = json!("true");
            node["spec"]["taints"][0]["value"] = json!(BATCH);
        }
        node
    }

    fn machine_deployment(&self, name: &str) -> Value {
        let mut machine = json!({"clusterName": "test"});
        if self.zones.len() == 1 {
            machine["failureDomain"] = json!(self.zones);
        }
        let spec = json!({"clusterName": "test", "template": {"spec": machine}});
        let mut object = namespaced("cluster.x-k8s.io/v1beta1", "MachineDeployment", name, spec);

        let size = |key| format!("cluster.x-k8s.io/cluster-api-autoscaler-node-group-{key}-size");
        let capacity = |key| format!("capacity.cluster-autoscaler.kubernetes.io/{key}");
        let annotations = &mut object["metadata"]["annotations"];
        annotations[size("min")] = json!(self.min.to_string());
        annotations[size("max")] = json!(self.max.to_string());
        let purpose = if self.is_batch { BATCH } else { "data" };
        annotations[capacity("taints")] = json!(format!("pool={purpose}:NoSchedule"));
        annotations[capacity("labels")] = match self.flaw {
            Some(Flaw::NoLabel) => json!("pool=data"),
            _ => json!(format!("pool=data,{ZONE}={}", &self.zones[..1])),
        };
        if self.flaw != Some(Flaw::NoSize) {
            annotations[capacity("cpu")] = json!(self.cpu.to_string());
            annotations[capacity("memory")] = json!("32Gi");
        }
        object
    }
}

impl Database {
    fn items(&self, name: &str, level: &str, mode: Mode) -> Vec<Value> {
        let labels = json!({
            "app.kubernetes.io/name": "etcd", "app.kubernetes.io/component": "etcd", INSTANCE: name,
        });
        let selector = json!({"matchLabels": labels});
        let mut spec = pod_spec("etcd", self.cpu);
        spec["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
        if mode == Mode::Rival {
            spec["affinity"]["podAntiAffinity"]["requiredDuringSchedulingIgnoredDuringExecution"] =
                json!([{"topologyKey": level, "labelSelector": selector}]);
        }
        if self.is_spread {
            spec["topologySpreadConstraints"] = json!([{
                "maxSkew": 1, "topologyKey": level, "labelSelector": selector,
                "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor",
            }]);
        }
        let set = json!({
            "replicas": MEMBERS,
            "selector": selector,
            "podManagementPolicy": if self.is_parallel { "Parallel" } else { "OrderedReady" },
            "template": {"metadata": {"labels": labels}, "spec": spec},
            "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {
                "storageClassName": self.disk, "accessModes": ["ReadWriteOnce"],
                "resources": {"requests": {"storage": "1Gi"}},
            }}],
        });

        let mut items = vec![namespaced("apps/v1", "StatefulSet", name, set)];
        if self.has_budget {
            let budget = json!({"selector": selector, "maxUnavailable": 1});
            items.push(namespaced("policy/v1", "PodDisruptionBudget", name, budget));
        }
        if mode == Mode::Required {
            let mut levels = vec![json!({"key": level, "mode": "Required"})];
            levels.extend((level != HOST).then(|| json!({"key": HOST})));
            let policy = json!({"selector": {"matchLabels": {INSTANCE: name}}, "levels": levels});
            items.push(namespaced("quorate.dev/v1alpha1", "PlacementPolicy", name, policy));
        }
        items
    }
}

impl Application {
    fn deployment(&self, name: &str) -> Value {
        let mut spec = pod_spec("web", self.cpu);
        if let Some(zone) = self.zone {
            spec["nodeSelector"][ZONE] = json!(zone);
        }
        if self.is_batch {
            spec["nodeSelector"][BATCH] = json!("true");
            spec["tolerations"][0]["value"] = json!(BATCH);
        }
        let deployment = json!({
            "replicas": self.replicas,
            "selector": {"matchLabels": {"app": name}},
            "template": {"metadata": {"labels": {"app": name}}, "spec": spec},
        });
        namespaced("apps/v1", "Deployment", name, deployment)
    }
}

pub(crate) fn pod_spec(image: &str, cpu: u32) -> Value {
    json!({
        "nodeSelector": {"pool": "data"},
        "tolerations": [{"key": "pool", "value": "data"}],
        "containers": [{
            "name": image, "image": image, "readinessProbe": {},
            "resources": {"requests": {"cpu": cpu.to_string()}},
        }],
    })
}

pub(crate) fn namespaced(version: &str, kind: &str, name: &str, spec: Value) -> Value {
    let mut object = object(version, kind, name, spec);
    object["metadata"]["namespace"] = json!(NAMESPACE);
    object
}

fn object(version: &str, kind: &str, name: &str, spec: Value) -> Value {
    let metadata = json!({"name": name, "uid": format!("{kind}/{name}")});
    json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
}

fn node(name: &str, zone: Option<char>, cpu: u32) -> Value {
    let spec = json!({"taints": [{"key": "pool", "value": "data", "effect": "NoSchedule"}]});
    let mut node = object("v1", "Node", name, spec);
    node["metadata"]["labels"] = json!({HOST: name, "pool": "data"});
    if let Some(zone) = zone {
        node["metadata"]["labels"][ZONE] = json!(zone);
    }
    node["status"]["allocatable"] =
        json!({"cpu": cpu.to_string(), "memory": "32Gi", "pods": "110"});
    node
}

fn csi_node(name: &str) -> Value {
    let drivers = json!([
        {"name": "zonal", "topologyKeys": [ZONE]},
        {"name": "local", "topologyKeys": [HOST]},
        {"name": "network"},
    ]);
    object("storage.k8s.io/v1", "CSINode", name, json!({"drivers": drivers}))
}

fn objects(items: &[Value]) -> Objects {
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    decode(&list.to_string(), Format::Json).unwrap()
}
