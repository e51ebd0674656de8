//! MOCO, for MySQL. It makes a StatefulSet.

use std::fs;

use serde_json::{Value, json};

use crate::control_plane::{Process, free_port};
use crate::operator::{Operator, Scene};
use crate::stage::{CLASS, MEMBERS, NAMESPACE, SYSTEM};
use crate::storage::claim_spec;

pub const OPERATOR: Operator = Operator {
    name: "moco",
    module: "github.com/cybozu-go/moco",
    version: "v0.36.0",
    package: "cmd/moco-controller",
    replaced: &[],
    kinds: &["config/crd/bases"],
    label: "app.kubernetes.io/instance",
    database,
    state: "/status/conditions/0/reason",
    done: None,
    start,
};

fn database(name: &str, scheduler: &str) -> Value {
    let container = json!({"name": "mysqld", "image": "example.com/mysql:8.4.5"});
    let claim = json!({"metadata": {"name": "mysql-data"}, "spec": claim_spec(CLASS)});
    json!({
        "apiVersion": "moco.cybozu.com/v1beta2", "kind": "MySQLCluster",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "replicas": MEMBERS,
            "podTemplate": {"spec": {"schedulerName": scheduler, "containers": [container]}},
            "volumeClaimTemplates": [claim],
        },
    })
}

fn start(scene: &Scene<'_>) -> Vec<Process> {
    let plane = scene.plane;
    let folder = plane.file("moco");
    fs::create_dir_all(&folder).unwrap();
    let (_, certificate) = plane.apiserver_address();
    let key = certificate.with_extension("key");
    for (from, to) in [(&certificate, "tls.crt"), (&certificate, "ca.crt"), (&key, "tls.key")] {
        fs::copy(from, folder.join(to)).unwrap();
    }
    let certificates = folder.display();
    let mut operator = scene.command();
    operator
        .args(["--metrics-addr=127.0.0.1:0", "--health-probe-addr=127.0.0.1:0"])
        .arg(format!("--webhook-addr=127.0.0.1:{}", free_port()))
        .arg(format!("--cert-dir={certificates}"))
        .arg(format!("--grpc-cert-dir={certificates}"))
        .env("POD_NAMESPACE", SYSTEM);
    vec![Process::start("moco", operator, plane.file("moco.log"))]
}
