//! Small clusters whose databases are installed, grow, and run.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::clusters::{ZONE, node};
use crate::command::Dump;

/// Host `n` is in the zone `n % 3`.
pub const HOSTS: usize = 6;
const MONTH: i64 = 30 * 24 * 60;

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    CloudNativePg,
    /// A StatefulSet of this image that starts one member after the other.
    Ordered(&'static str),
    Parallel(&'static str),
}

/// How far a member has come.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Stage {
    Absent,
    /// Its pod waits for the scheduler, and its claim has no volume.
    Pending,
    Refused,
    /// A Job of CloudNativePG fills its volume.
    Filling,
    Starting,
    Crashing,
    Ready,
}

#[derive(Clone, Debug)]
pub struct Database {
    pub name: String,
    pub kind: Kind,
    pub hosts: Vec<usize>,
    pub stages: Vec<Stage>,
    /// So many members are a month old.
    pub old: usize,
    /// The age of the other members, and of the database if it has no old ones.
    pub minutes: i64,
}

pub fn ago(minutes: i64) -> String {
    (Timestamp::now() - SignedDuration::from_mins(minutes)).strftime("%FT%TZ").to_string()
}

pub fn cluster(databases: &[Database]) -> Dump {
    let nodes = (0..HOSTS).map(|at| node(&format!("n{at}"), json!({ZONE: format!("z{}", at % 3)})));
    let mut web = object("v1", "Pod", "web", MONTH, json!({"containers": [{"name": "web"}]}));
    web["metadata"]["namespace"] = json!("web");
    Dump(nodes.chain([web]).chain(databases.iter().flat_map(Database::objects)).collect())
}

fn object(version: &str, kind: &str, name: &str, minutes: i64, spec: Value) -> Value {
    let metadata = json!({
        "name": name, "namespace": "shop", "uid": format!("{kind}-{name}"),
        "creationTimestamp": ago(minutes),
    });
    json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
}

fn reference_to(owner: &Value) -> Value {
    json!([{
        "apiVersion": owner["apiVersion"], "kind": owner["kind"], "controller": true,
        "name": owner["metadata"]["name"], "uid": owner["metadata"]["uid"],
    }])
}

impl Database {
    /// A database that has run on these hosts for a month.
    pub fn new(name: &str, kind: Kind, hosts: &[usize]) -> Self {
        let stages = vec![Stage::Ready; hosts.len()];
        let old = hosts.len();
        Self { name: name.to_owned(), kind, hosts: hosts.to_vec(), stages, old, minutes: 1 }
    }

    fn age(&self, member: usize) -> i64 {
        if member < self.old { MONTH } else { self.minutes }
    }

    fn objects(&self) -> Vec<Value> {
        let owner = self.owner();
        let members = (0..self.hosts.len()).flat_map(|member| self.member(member, &owner));
        members.chain([owner.clone()]).collect()
    }

    fn container(&self) -> Value {
        let image = match self.kind {
            Kind::CloudNativePg => "postgresql",
            Kind::Ordered(image) | Kind::Parallel(image) => image,
        };
        json!({"name": "main", "image": image})
    }

    fn owner(&self) -> Value {
        let name = &self.name;
        let size = self.hosts.len();
        if self.kind == Kind::CloudNativePg {
            let spec = json!({"instances": size});
            return object("postgresql.cnpg.io/v1", "Cluster", name, self.age(0), spec);
        }
        let is_parallel = matches!(self.kind, Kind::Parallel(_));
        let spec = json!({
            "replicas": size, "selector": {"matchLabels": {"db": name}},
            "podManagementPolicy": if is_parallel { "Parallel" } else { "OrderedReady" },
            "template": {
                "metadata": {"labels": {"db": name}}, "spec": {"containers": [self.container()]},
            },
            "volumeClaimTemplates": [{"metadata": {"name": "data"}}],
        });
        object("apps/v1", "StatefulSet", name, self.age(0), spec)
    }

    /// Its claim, its volume and its pod, as far as they exist.
    fn member(&self, member: usize, owner: &Value) -> Vec<Value> {
        let stage = self.stages[member];
        let age = self.age(member);
        if stage == Stage::Absent {
            return Vec::new();
        }
        let is_postgres = self.kind == Kind::CloudNativePg;
        let name = format!("{}-{}", self.name, member + usize::from(is_postgres));
        let claim_name = if is_postgres { name.clone() } else { format!("data-{name}") };
        let mut labels = json!({"db": self.name});
        if is_postgres {
            labels["cnpg.io/cluster"] = json!(self.name);
            labels["cnpg.io/instanceName"] = json!(name);
        }
        let mut claim = object("v1", "PersistentVolumeClaim", &claim_name, age, json!({}));
        claim["metadata"]["labels"] = labels.clone();
        if is_postgres {
            claim["metadata"]["labels"]["cnpg.io/pvcRole"] = json!("PG_DATA");
        }

        let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim_name}}]);
        let spec = json!({"containers": [self.container()], "volumes": volumes});
        let mut pod = object("v1", "Pod", &name, age, spec);
        let mut owner = reference_to(owner);
        if stage == Stage::Filling {
            pod["metadata"]["name"] = json!(format!("{name}-join-x"));
            labels["cnpg.io/jobRole"] = json!("join");
            owner =
                reference_to(&object("batch/v1", "Job", &format!("{name}-join"), age, json!({})));
        } else if is_postgres {
            labels["cnpg.io/podRole"] = json!("instance");
            labels["cnpg.io/instanceRole"] = json!(if member == 0 { "primary" } else { "replica" });
        }
        pod["metadata"]["labels"] = labels;
        pod["metadata"]["ownerReferences"] = owner;
        pod["status"] = status(stage, age);
        if matches!(stage, Stage::Pending | Stage::Refused) {
            return vec![claim, pod];
        }

        pod["spec"]["nodeName"] = json!(format!("n{}", self.hosts[member]));
        claim["spec"]["volumeName"] = json!(claim_name);
        claim["metadata"]["annotations"] = json!({"pv.kubernetes.io/bind-completed": "yes"});
        let user =
            json!({"namespace": "shop", "name": claim_name, "uid": claim["metadata"]["uid"]});
        let mut volume =
            object("v1", "PersistentVolume", &claim_name, age, json!({"claimRef": user}));
        volume["metadata"]["namespace"] = Value::Null;
        vec![claim, volume, pod]
    }
}

fn status(stage: Stage, age: i64) -> Value {
    let running = |ready: &str| {
        let condition = json!({"type": "Ready", "status": ready, "lastTransitionTime": ago(age)});
        json!({"phase": "Running", "startTime": ago(age), "conditions": [condition]})
    };
    match stage {
        Stage::Absent | Stage::Pending => json!({"phase": "Pending"}),
        Stage::Refused => {
            let refusal =
                json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable"});
            json!({"phase": "Pending", "conditions": [refusal]})
        }
        Stage::Starting => running("False"),
        Stage::Crashing => {
            let mut status = running("False");
            let state = json!({"waiting": {"reason": "CrashLoopBackOff"}});
            status["containerStatuses"] = json!([{"name": "main", "state": state}]);
            status
        }
        Stage::Filling | Stage::Ready => running("True"),
    }
}
