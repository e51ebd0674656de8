//! Postgres Operator of Zalando. It makes a StatefulSet, and waits until Patroni has elected a
//! leader.

use serde_json::{Value, json};

use crate::control_plane::programs;
use crate::control_plane::{ADMIN, Process, free_port};
use crate::operator::{Operator, Scene};
use crate::stage::{CLASS, MEMBERS, NAMESPACE, SYSTEM};

pub const OPERATOR: Operator = Operator {
    name: "zalando-postgres",
    module: "github.com/zalando/postgres-operator",
    version: "v1.15.1",
    package: "cmd",
    replaced: &[],
    kinds: &["manifests/postgresql.crd.yaml"],
    label: "cluster-name",
    database,
    state: "/status/PostgresClusterStatus",
    done: Some("Running"),
    start,
};

/// The name of the operator's configuration.
const CONFIGURATION: &str = "zalando-postgres";

fn database(name: &str, scheduler: &str) -> Value {
    json!({
        "apiVersion": "acid.zalan.do/v1", "kind": "postgresql",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "teamId": "shop", "numberOfInstances": MEMBERS, "schedulerName": scheduler,
            "postgresql": {"version": "17"},
            "volume": {"size": "1Gi", "storageClass": CLASS},
        },
    })
}

fn start(scene: &Scene<'_>) -> Vec<Process> {
    let plane = scene.plane;
    let configuration = json!({
        "apiVersion": "v1", "kind": "ConfigMap",
        "metadata": {"name": CONFIGURATION, "namespace": SYSTEM},
        "data": {"api_port": free_port().to_string(), "watched_namespace": NAMESPACE},
    });
    plane.cluster().apply(&configuration.to_string());
    let kubeconfig = plane.kubeconfig(ADMIN).display().to_string();
    let mut operator = scene.command();
    operator
        .args(["-outofcluster", "-nodatabaseaccess", "-noteamsapi", "-kubeqps=500"])
        .args(["-kubeburst=500", "-kubeconfig", &kubeconfig])
        .env("OPERATOR_NAMESPACE", SYSTEM)
        .env("CONFIG_MAP_NAME", format!("{SYSTEM}/{CONFIGURATION}"));
    let mut patroni = programs::command("patroni");
    patroni.arg(format!("--kubeconfig={kubeconfig}"));
    vec![
        Process::start("zalando-postgres", operator, plane.file("zalando-postgres.log")),
        Process::start("patroni", patroni, plane.file("patroni.log")),
    ]
}
