//! The ceiling: a client without any scheduling, which sends the same writes as a scheduler. It
//! shows the maximum speed of the API server.

use std::future::{pending, ready};
use std::path::{Path, PathBuf};

use futures::{StreamExt, stream};
use http::{Method, Request, header};
use jiff::Timestamp;
use kube::config::{KubeConfigOptions, Kubeconfig};
use kube::{Client, ResourceExt};
use serde_json::{Value, json};

use crate::databases::claim_name;
use crate::load::{CPU, Load, MEMORY, NAMESPACE, Shape, node_name};
use crate::provisioner::{SELECTED_NODE, changed_claims, is_bound};

pub const HOLD_NAMESPACE: &str = "quorate-holds";
/// The same number of connections as in the daemon.
const WORKERS: usize = 2;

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
    let places = stream::iter((0..pods).map(|n| (shape.pod_name(n), node_name(load.home(n)))));
    let bind = async |(pod, node): (String, String)| {
        let path = format!("/api/v1/namespaces/{NAMESPACE}/pods/{pod}/binding");
        send(client, Method::POST, &path, &binding(&pod, &node)).await;
        if shape == Shape::Member {
            let path = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods/hold-{pod}");
            send(client, Method::DELETE, &path, &json!({})).await;
        }
        let path = format!("/apis/events.k8s.io/v1/namespaces/{NAMESPACE}/events");
        send(client, Method::POST, &path, &event(&pod, &node)).await;
    };
    if shape != Shape::Member {
        return places.for_each_concurrent(connections, bind).await;
    }

    let claims = changed_claims(client).await.filter(|claim| ready(is_bound(claim)));
    let ready_pods = claims.map(|claim| {
        let pod = claim.name_any().replacen(&claim_name(""), "", 1);
        (pod, claim.annotations()[SELECTED_NODE].clone())
    });
    futures::future::join(
        places.for_each_concurrent(connections, |(pod, node)| order_volume(client, pod, node)),
        ready_pods.for_each_concurrent(connections, bind),
    )
    .await;
}

/// Unlike Quorate, it does not wait between the hold and the claim.
async fn order_volume(client: &Client, pod: String, node: String) {
    let holds = format!("/api/v1/namespaces/{HOLD_NAMESPACE}/pods");
    send(client, Method::POST, &holds, &hold(&pod, &node)).await;

    let nominated = json!({"status": {"nominatedNodeName": node}});
    send(client, Method::PATCH, &format!("{holds}/hold-{pod}/status"), &nominated).await;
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

/// A hold like those of Quorate, for this member.
pub fn hold(pod: &str, node: &str) -> Value {
    let amounts = json!({"cpu": CPU, "memory": MEMORY, "ephemeral-storage": "0"});
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {
            "name": format!("hold-{pod}"), "namespace": HOLD_NAMESPACE,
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
