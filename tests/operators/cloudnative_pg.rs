//! CloudNativePG. It runs a Job for each member first, which decides the member's zone.

use std::fs;

use serde_json::{Value, json};

use crate::child;
use crate::control_plane::programs;
use crate::control_plane::{ADMIN, Process, free_port};
use crate::operator::{Operator, Scene};
use crate::stage::{CLASS, MEMBERS, NAMESPACE, SYSTEM};

pub const OPERATOR: Operator = Operator {
    name: "cloudnative-pg",
    module: "github.com/cloudnative-pg/cloudnative-pg",
    version: "v1.31.0",
    package: "cmd/manager",
    replaced: &[],
    kinds: &["config/crd/bases"],
    label: "cnpg.io/cluster",
    database,
    state: "/status/phase",
    done: Some("Cluster in healthy state"),
    start,
};

fn database(name: &str, scheduler: &str) -> Value {
    json!({
        "apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "instances": MEMBERS, "schedulerName": scheduler,
            "storage": {"size": "1Gi", "storageClass": CLASS},
        },
    })
}

fn start(scene: &Scene<'_>) -> Vec<Process> {
    let plane = scene.plane;
    let folder = plane.file("cloudnative-pg");
    // The operator looks here for the program that it copies into the pods.
    let name = match std::env::consts::ARCH {
        "x86_64" => "operator/manager_amd64",
        _ => "operator/manager_arm64",
    };
    fs::create_dir_all(folder.join("operator")).unwrap();
    fs::copy(&scene.program, folder.join(name)).unwrap();
    let (_, certificate) = plane.apiserver_address();
    let mut operator = child::command(folder.join(name));
    operator
        .args(["controller", "--metrics-bind-address=127.0.0.1:0"])
        .arg(format!("--webhook-port={}", free_port()))
        .current_dir(&folder)
        .env("KUBECONFIG", plane.kubeconfig(ADMIN))
        .env("OPERATOR_NAMESPACE", SYSTEM)
        .env("WEBHOOK_CERT_DIR", certificate.parent().unwrap())
        .env("OPERATOR_IMAGE_NAME", "example.com/cloudnative-pg:1");
    let mut instances = programs::command("cloudnative-pg");
    instances
        .arg(format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display()))
        .arg(format!("--operator={}", folder.join(name).display()));
    vec![
        Process::start("cloudnative-pg", operator, plane.file("cloudnative-pg.log")),
        Process::start("instances", instances, plane.file("instances.log")),
    ]
}
