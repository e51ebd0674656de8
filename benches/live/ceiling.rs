//! The ceiling: a client without any scheduling, which sends the same writes as a scheduler. It
//! shows the maximum speed of the API server.

use std::collections::HashMap;
use std::future::{pending, ready};
use std::path::{Path, PathBuf};

use futures::{StreamExt, stream};
use http::{Method, Request, header};
use jiff::Timestamp;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, ResourceExt};
use serde_json::{Value, json};

use crate::databases::claim_name;
use crate::load::{CPU, GROUP_SIZE, Load, MEMORY, NAMESPACE, Shape, node_name};
use crate::provisioner::{SELECTED_NODE, changed_claims, is_bound};

pub const HOLD_NAMESPACE: &str = "quorate-holds";
/// The same number of connections as in the daemon.
const WORKERS: usize = 2;
/// As many as Quorate has for one namespace. Each is passed on when its member is bound.
const HOLDS: u32 = 64;

#[derive(Debug, clap::Args)]
pub struct Arguments {
    #[arg(long)]
    kubeconfig: PathBuf,
    #[arg(long)]
    pods: u32,
    #[arg(long)]
    nodes: u32,
    #[arg(long)]
    connections: usize,
    #[arg(long)]
    shape: Shape,
    #[arg(long, action = clap::ArgAction::Set)]
    full: bool,
}

/// Writes everything and then waits, so that its resource usage can be read.
pub fn run(arguments: &Arguments) {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(WORKERS)
        .enable_all()
        .build()
        .unwrap();
    runtime.block_on(async {
        let client = connect(&arguments.kubeconfig).await;
        write(&client, arguments).await;
        pending::<()>().await;
    });
}

/// A client that does not retry.
pub async fn connect(kubeconfig: &Path) -> Client {
    let kubeconfig = Kubeconfig::read_from(kubeconfig).unwrap();
    let options = KubeConfigOptions::default();
    let mut config = kube::Config::from_custom_kubeconfig(kubeconfig, &options).await.unwrap();
    config.default_retry = false;
    Client::try_from(config).unwrap()
}

async fn write(client: &Client, arguments: &Arguments) {
    let Arguments { shape, nodes, pods, connections, full, .. } = *arguments;
    let load = Load { shape, nodes, pods, single_pods: 0, is_full: full };
    let bind = async |number: u32| {
        let (pod, node) = place(&load, number);
        let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/binding");
        send(client, Method::POST, &path, &binding(&pod, &node)).await;
        if shape == Shape::Outage {
            strand(client, &load, number).await;
        } else if shape == Shape::Member && number + HOLDS < pods {
            order_volume(client, &load, number + HOLDS).await;
        } else if shape == Shape::Member {
            let path = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods/{}", hold_name(number));
            send(client, Method::DELETE, &path, &json!({})).await;
        }
        let path = format!("/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events");
        send(client, Method::POST, &path, &event(&pod, &node)).await;
    };
    if shape != Shape::Member {
        return stream::iter(0..pods).for_each_concurrent(connections, bind).await;
    }

    let claims = changed_claims(client).await.filter(|claim| ready(is_bound(claim)));
    let numbers: HashMap<String, u32> =
        (0..pods).map(|number| (claim_name(&shape.pod_name(number)), number)).collect();
    let first = stream::iter(0..pods.min(HOLDS));
    futures::future::join(
        first.for_each_concurrent(connections, |number| order_volume(client, &load, number)),
        claims.map(|claim| numbers[&claim.name_any()]).for_each_concurrent(connections, bind),
    )
    .await;
}

/// The name of a pod, and its node.
fn place(load: &Load, number: u32) -> (String, String) {
    // In an outage, the home is lost, and the siblings have the next two nodes.
    let away = if load.shape == Shape::Outage { GROUP_SIZE + 1 } else { 0 };
    (load.shape.pod_name(number), node_name((load.home(number) + away) % load.roomy_nodes()))
}

/// The writes for a member that has to wait for the lost zone: a hold there, a condition, an event.
async fn strand(client: &Client, load: &Load, number: u32) {
    let pod = format!("queue-{number}-tied-0");
    let node = node_name(load.home(number));
    let holds = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods");
    let mut hold = hold(number, &pod, &node);
    hold["metadata"]["name"] = json!(pod);
    send(client, Method::POST, &holds, &hold).await;
    let nominated = json!({"status": {"nominatedNodeName": node}});
    send(client, Method::PATCH, &format!("{holds}/{pod}/status"), &nominated).await;

    let condition = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable"});
    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/status");
    send(client, Method::PATCH, &path, &json!({"status": {"conditions": [condition]}})).await;
    let path = format!("/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events");
    send(client, Method::POST, &path, &event(&pod, &node)).await;
}

/// Unlike Quorate, it does not wait between the hold and the claim.
async fn order_volume(client: &Client, load: &Load, number: u32) {
    let (pod, node) = place(load, number);
    let holds = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods");
    let hold = hold(number, &pod, &node);
    let nominated = json!({"status": {"nominatedNodeName": node}});
    let mut change = nominated.clone();
    if number < HOLDS {
        send(client, Method::POST, &holds, &hold).await;
    } else {
        change["metadata"] = json!({"annotations": hold["metadata"]["annotations"]});
    }
    send(client, Method::PATCH, &format!("{holds}/{}/status", hold_name(number)), &change).await;

    let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/status");
    send(client, Method::PATCH, &path, &nominated).await;

    let claim = claim_name(&pod);
    let path = format!("/api/v1/namespaces/{NAMESPACE}/persistentvolumeclaims/{claim}");
    let selected = json!({"metadata": {"annotations": {SELECTED_NODE: node}}});
    send(client, Method::PATCH, &path, &selected).await;
}

async fn send(client: &Client, method: Method, path: &str, body: &Value) {
    let content =
        if method == Method::PATCH { "application/merge-patch+json" } else { "application/json" };
    let request = Request::builder().method(method).uri(path).header(header::CONTENT_TYPE, content);
    let request = request.body(serde_json::to_vec(body).unwrap()).unwrap();
    client.request_text(request).await.unwrap_or_else(|e| panic!("{path}: {e}"));
}

fn hold_name(number: u32) -> String {
    format!("hold-{}", number % HOLDS)
}

/// A hold like those of Quorate, for the member with this number.
pub fn hold(number: u32, pod: &str, node: &str) -> Value {
    let amounts = json!({"cpu": CPU, "memory": MEMORY, "ephemeral-storage": "0"});
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {
            "name": hold_name(number), "namespace": HOLD_NAMESPACE,
            "labels": {"quorate.dev/hold": "ceiling"},
            "annotations": {
                "quorate.dev/held-for": format!("{NAMESPACE}/{pod}"),
                "quorate.dev/held-node": node, "quorate.dev/held-because": "Volume",
            },
        },
        "spec": {
            "schedulingGates": [{"name": "quorate.dev/hold"}], "priorityClassName": "quorate",
            "automountServiceAccountToken": false, "enableServiceLinks": false,
            "terminationGracePeriodSeconds": 0,
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "hold", "image": "registry.k8s.io/pause:3.10",
                "resources": {"requests": amounts, "limits": amounts},
                "securityContext": {
                    "allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true,
                    "capabilities": {"drop": ["ALL"]},
                },
            }],
        },
    })
}

fn binding(pod: &str, node: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Binding",
        "metadata": {"name": pod, "namespace": NAMESPACE},
        "target": {"kind": "Node", "name": node},
    })
}

fn event(pod: &str, node: &str) -> Value {
    json!({
        "apiVersion": "events.k8s.io/v1", "kind": "Event",
        "metadata": {"name": format!("{pod}.1"), "namespace": NAMESPACE},
        "eventTime": format!("{:.6}", Timestamp::now()),
        "type": "Normal", "reason": "Scheduled", "action": "Binding",
        "note": format!("Successfully assigned {NAMESPACE}/{pod} to {node}"),
        "reportingController": "ceiling", "reportingInstance": "ceiling-0",
        "regarding": {
            "apiVersion": "v1", "kind": "Pod", "name": pod, "namespace": NAMESPACE,
        },
    })
}
