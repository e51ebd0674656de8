//! ClickHouse Operator of Altinity. It makes one StatefulSet for each member, one after the other,
//! and asks each server for its version and its tables.

use serde_json::{Value, json};

use crate::control_plane::programs;
use crate::control_plane::{Process, free_port};
use crate::operator::{Operator, Scene};
use crate::stage::{CLASS, MEMBERS, NAMESPACE, SYSTEM};
use crate::storage::claim_spec;

pub const OPERATOR: Operator = Operator {
    name: "altinity-clickhouse",
    module: "github.com/altinity/clickhouse-operator",
    // Release 0.27.4.
    version: "v0.0.0-20260924113527-82498653e845",
    package: "cmd/operator",
    replaced: &[
        "github.com/emicklei/go-restful/v3 => github.com/emicklei/go-restful/v3 v3.10.0",
        "github.com/golang/glog => github.com/sunsingerus/glog \
            v1.0.1-0.20220103184348-48242e35873d",
        "github.com/imdario/mergo => github.com/sunsingerus/mergo \
            v0.0.0-20230507185449-fc6fffa94450",
    ],
    kinds: &["deploy/operator/parts/crd.yaml"],
    label: "clickhouse.altinity.com/chi",
    database,
    state: "/status/status",
    done: Some("Completed"),
    start,
};

fn database(name: &str, scheduler: &str) -> Value {
    let container = json!({"name": "clickhouse", "image": "example.com/clickhouse:25.8"});
    let pod = json!({"schedulerName": scheduler, "containers": [container]});
    json!({
        "apiVersion": "clickhouse.altinity.com/v1", "kind": "ClickHouseInstallation",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            // No kubelet has to update files.
            "reconcile": {"configMapPropagationTimeout": 0},
            "configuration": {"clusters": [{"name": "main", "layout": {"replicasCount": MEMBERS}}]},
            "defaults": {"templates": {"podTemplate": "pod", "dataVolumeClaimTemplate": "data"}},
            "templates": {
                "podTemplates": [{"name": "pod", "spec": pod}],
                "volumeClaimTemplates": [{"name": "data", "spec": claim_spec(CLASS)}],
            },
        },
    })
}

fn start(scene: &Scene<'_>) -> Vec<Process> {
    // One program answers for all servers.
    let members = scene.databases.iter().flat_map(|name| (0..MEMBERS).map(move |id| (name, id)));
    let hosts: String = members
        .map(|(name, id)| {
            format!("127.0.0.1 chi-{name}-main-0-{id}.{NAMESPACE}.svc.cluster.local\n")
        })
        .collect();
    let mut operator = scene.command_in_pod(&format!("127.0.0.1 localhost\n{hosts}"));
    operator
        .arg(format!("-config={}", scene.sources.join("config/config.yaml").display()))
        .arg(format!("-metrics-endpoint=127.0.0.1:{}", free_port()))
        .env("OPERATOR_POD_NAMESPACE", SYSTEM)
        .env("OPERATOR_K8S_CLIENT_QPS_LIMIT", "500")
        .env("OPERATOR_K8S_CLIENT_BURST_LIMIT", "500")
        .env("WATCH_NAMESPACE", NAMESPACE);
    let servers = programs::command("clickhouse");
    vec![
        Process::start("altinity-clickhouse", operator, scene.plane.file("altinity.log")),
        Process::start("clickhouse", servers, scene.plane.file("clickhouse.log")),
    ]
}
