//! Writes the dump of a large cluster, as `kubectl get -o json` does. It has databases of equal
//! size, each with a StatefulSet, a budget and volumes, and pods of Deployments.
//!
//!     cargo run --release --example dump -- --nodes 5000 --pods 100000 > dump.json

use std::io::{BufWriter, Write, stdout};

use clap::Parser;
use quorate::internal::placement::{HOST, RACK, ZONE};
use serde::Serializer as _;
use serde::ser::SerializeMap;
use serde_json::ser::{CompactFormatter, Formatter, PrettyFormatter};
use serde_json::{Serializer, Value, json};

const ZONES: usize = 3;
const RACKS_PER_ZONE: usize = 10;
const REPLICAS_OF_DEPLOYMENT: usize = 10;

const SINCE: &str = "2026-01-05T08:00:00Z";

#[derive(Debug, Parser)]
struct Args {
    #[arg(long, default_value_t = 5000)]
    nodes: usize,
    /// The number of pods of databases and Deployments.
    #[arg(long, default_value_t = 100_000)]
    pods: usize,
    #[arg(long, default_value_t = 11_000)]
    databases: usize,
    /// The number of pods of each database.
    #[arg(long, default_value_t = 3)]
    members: usize,
    /// The number of variables of each container: with 2, a pod has about 15 KiB, with 24 about 37
    /// KiB.
    #[arg(long, default_value_t = 2)]
    variables: usize,
    /// Omits fields that Quorate does not read, and whitespace.
    #[arg(long)]
    light: bool,
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let args = Args::parse();
    let mut out = BufWriter::new(stdout().lock());
    if args.light {
        write_list(&args, &mut out, CompactFormatter)?;
    } else {
        write_list(&args, &mut out, PrettyFormatter::with_indent(b"    "))?;
    }
    out.write_all(b"\n")?;
    Ok(out.flush()?)
}

fn write_list(args: &Args, out: impl Write, format: impl Formatter) -> serde_json::Result<()> {
    let members = args.databases * args.members;
    let others = args.pods.saturating_sub(members);
    let database = |number: usize| {
        let pods = (0..args.members).flat_map(move |ordinal| replica(args, number, ordinal));
        [stateful_set(args, number), budget(number)].into_iter().chain(pods)
    };
    let objects = (0..args.nodes).map(node);
    let objects = objects.chain((0..args.databases).flat_map(database));
    let objects = objects.chain((0..others).map(|number| web_pod(args, number)));
    let mut list = Serializer::with_formatter(out, format);
    let mut list = list.serialize_map(None)?;
    list.serialize_entry("apiVersion", "v1")?;
    list.serialize_entry("items", &Written(std::cell::RefCell::new(objects)))?;
    list.serialize_entry("kind", "List")?;
    list.serialize_entry("metadata", &json!({"resourceVersion": ""}))?;
    SerializeMap::end(list)
}

/// Objects are created when they are written, so that they are never all in memory.
struct Written<I>(std::cell::RefCell<I>);

impl<I: Iterator<Item = Value>> serde::Serialize for Written<I> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(&mut *self.0.borrow_mut())
    }
}

fn node(number: usize) -> Value {
    let name = format!("node-{number}");
    let zone = number % ZONES;
    let rack = number / ZONES % RACKS_PER_ZONE;
    let room = json!({"cpu": "64", "memory": "256Gi", "pods": "250"});
    json!({
        "apiVersion": "v1",
        "kind": "Node",
        "metadata": {
            "creationTimestamp": SINCE,
            "labels": {HOST: name, RACK: format!("rack-{rack}"), ZONE: format!("zone-{zone}")},
            "name": name,
            "uid": format!("node-uid-{number}"),
        },
        "status": {"allocatable": room, "capacity": room},
    })
}

fn stateful_set(args: &Args, number: usize) -> Value {
    let labels = json!({"app": database_name(number)});
    json!({
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": database_name(number), "namespace": namespace(number)},
        "spec": {
            "replicas": args.members,
            "selector": {"matchLabels": labels},
            "template": {"metadata": {"labels": labels}, "spec": {"containers": []}},
        },
    })
}

fn budget(number: usize) -> Value {
    let name = database_name(number);
    json!({
        "apiVersion": "policy/v1",
        "kind": "PodDisruptionBudget",
        "metadata": {"name": name, "namespace": namespace(number)},
        "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app": name}}},
    })
}

/// A pod of a database with its claim and its volume.
fn replica(args: &Args, number: usize, ordinal: usize) -> [Value; 3] {
    let database = database_name(number);
    let namespace = namespace(number);
    // The distance between members varies, so that each failure domain would stop some databases.
    let node = (number * 31 + ordinal * (number % 10) * 167) % args.nodes;
    let name = format!("{database}-{ordinal}");
    let claim = format!("data-{name}");
    let volume = format!("pv-{number}-{ordinal}");
    let mut pod = pod(args, &name, &namespace, &format!("node-{node}"));
    pod["metadata"]["labels"] =
        json!({"app": database, "apps.kubernetes.io/pod-index": ordinal.to_string()});
    pod["metadata"]["ownerReferences"] = owner("StatefulSet", &database);
    let data = json!({"name": "data", "persistentVolumeClaim": {"claimName": claim}});
    pod["spec"]["volumes"].as_array_mut().into_iter().for_each(|all| all.push(data.clone()));
    let size = json!({"storage": "10Gi"});
    let claim_object = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"name": claim, "namespace": namespace, "uid": format!("uid-{claim}")},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "resources": {"requests": size},
            "volumeName": volume,
        },
        "status": {"phase": "Bound"},
    });
    let zone = format!("zone-{}", node % ZONES);
    let here = json!([{"key": ZONE, "operator": "In", "values": [zone]}]);
    let volume_object = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": volume},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "capacity": size,
            "claimRef": {"name": claim, "namespace": namespace, "uid": format!("uid-{claim}")},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": here}]}},
        },
        "status": {"phase": "Bound"},
    });
    [pod, claim_object, volume_object]
}

fn web_pod(args: &Args, number: usize) -> Value {
    let deployment = number / REPLICAS_OF_DEPLOYMENT;
    let name = format!("web-{deployment}-5d9c7b8f4-{number}");
    let node = format!("node-{}", number % args.nodes);
    let mut pod = pod(args, &name, &namespace(deployment), &node);
    pod["metadata"]["labels"] =
        json!({"app": format!("web-{deployment}"), "pod-template-hash": "5d9c7b8f4"});
    pod["metadata"]["ownerReferences"] =
        owner("ReplicaSet", &format!("web-{deployment}-5d9c7b8f4"));
    pod
}

/// The common fields of all pods.
fn pod(args: &Args, name: &str, namespace: &str, node: &str) -> Value {
    let requests = json!({"cpu": "100m", "memory": "256Mi"});
    let mut pod = json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "creationTimestamp": SINCE,
            "name": name,
            "namespace": namespace,
            "uid": format!("uid-{namespace}-{name}"),
        },
        "spec": {
            "containers": [{"name": "main", "resources": {"requests": requests}}],
            "nodeName": node,
            "volumes": [],
        },
        "status": {"phase": "Running"},
    });
    if !args.light {
        add_details(args, &mut pod, name);
    }
    pod
}

/// Fields of real pods that Quorate does not need.
fn add_details(args: &Args, pod: &mut Value, name: &str) {
    let applied = json!({"kind": "Pod", "spec": pod["spec"], "metadata": pod["metadata"]});
    pod["metadata"]["annotations"] = json!({
        "checksum/config": "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
        "kubectl.kubernetes.io/last-applied-configuration": applied.to_string(),
        "kubectl.kubernetes.io/restartedAt": SINCE,
    });
    let variables = (0..args.variables).map(|number| {
        let field = json!({"fieldRef": {"apiVersion": "v1", "fieldPath": "metadata.name"}});
        json!({"name": format!("SETTING_{number}"), "valueFrom": field})
    });
    let access = json!({
        "mountPath": "/var/run/secrets/kubernetes.io/serviceaccount",
        "name": "kube-api-access-hz77k",
        "readOnly": true,
    });
    let probe = json!({"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 10});
    let container = &mut pod["spec"]["containers"][0];
    container["env"] = variables.collect();
    container["image"] = json!("registry.example/team/main:1.27.0");
    container["livenessProbe"] = probe.clone();
    container["readinessProbe"] = probe;
    container["volumeMounts"] = json!([access]);
    pod["spec"]["tolerations"] = ["not-ready", "unreachable"]
        .map(|key| {
            json!({
                "effect": "NoExecute",
                "key": format!("node.kubernetes.io/{key}"),
                "operator": "Exists",
                "tolerationSeconds": 300,
            })
        })
        .into_iter()
        .collect();
    pod["spec"]["volumes"] = json!([{
        "name": "kube-api-access-hz77k",
        "projected": {"defaultMode": 420, "sources": [
            {"serviceAccountToken": {"expirationSeconds": 3607, "path": "token"}},
            {"configMap": {"items": [{"key": "ca.crt", "path": "ca.crt"}], "name": "root-ca"}},
        ]},
    }]);
    pod["status"] = status(name);
    let fields = managed_fields(pod);
    pod["metadata"]["managedFields"] = fields;
}

fn status(name: &str) -> Value {
    let conditions = ["Initialized", "Ready", "ContainersReady", "PodScheduled"].map(|type_| {
        json!({
            "lastProbeTime": null,
            "lastTransitionTime": SINCE,
            "status": "True",
            "type": type_,
        })
    });
    json!({
        "conditions": conditions,
        "containerStatuses": [{
            "containerID": format!("containerd://{name}"),
            "image": "registry.example/team/main:1.27.0",
            "lastState": {},
            "name": "main",
            "ready": true,
            "restartCount": 0,
            "state": {"running": {"startedAt": SINCE}},
        }],
        "hostIP": "10.0.0.1",
        "phase": "Running",
        "podIPs": [{"ip": "10.244.0.5"}],
        "qosClass": "Burstable",
        "startTime": SINCE,
    })
}

/// The managed fields, with a key for each field.
fn managed_fields(pod: &Value) -> Value {
    let entry = |manager: &str, field: &str| {
        json!({
            "apiVersion": "v1",
            "fieldsType": "FieldsV1",
            "fieldsV1": {format!("f:{field}"): owned(&pod[field])},
            "manager": manager,
            "operation": "Update",
            "time": SINCE,
        })
    };
    json!([entry("kube-controller-manager", "spec"), entry("kubelet", "status")])
}

fn owned(value: &Value) -> Value {
    match value {
        Value::Object(fields) => {
            fields.iter().map(|(name, value)| (format!("f:{name}"), owned(value))).collect()
        }
        Value::Array(items) => {
            let named = items.iter().map(|item| {
                let name = item.get("name").or(item.get("type")).unwrap_or(&Value::Null);
                (format!("k:{}", json!({"name": name})), owned(item))
            });
            named.collect()
        }
        _ => json!({}),
    }
}

fn owner(kind: &str, name: &str) -> Value {
    json!([{
        "apiVersion": "apps/v1",
        "blockOwnerDeletion": true,
        "controller": true,
        "kind": kind,
        "name": name,
        "uid": format!("uid-{name}"),
    }])
}

fn database_name(number: usize) -> String {
    format!("database-{number}")
}

/// A hundred workloads share a namespace.
fn namespace(number: usize) -> String {
    format!("team-{}", number / 100)
}
