//! Percona Operator for MongoDB. It makes StatefulSets, and then runs commands in their pods to
//! form a replica set. There is no MongoDB in them, so that it gets no further.

use serde_json::{Value, json};

use crate::control_plane::{Process, pod};
use crate::operator::{Operator, Scene};
use crate::stage::{CLASS, MEMBERS, NAMESPACE, SYSTEM};
use crate::storage::claim_spec;

pub const OPERATOR: Operator = Operator {
    name: "percona-mongodb",
    module: "github.com/percona/percona-server-mongodb-operator",
    version: "v1.21.2",
    package: "cmd/manager",
    replaced: &[
        "github.com/Azure/go-autorest => github.com/Azure/go-autorest v14.2.0+incompatible",
    ],
    kinds: &["config/crd/bases"],
    label: "app.kubernetes.io/instance",
    database,
    state: "/status/state",
    done: None,
    start,
};

/// The name of the operator's own pod, whose image it gives to others.
const OWN_POD: &str = "percona-mongodb";

fn database(name: &str, scheduler: &str) -> Value {
    let volume = json!({"persistentVolumeClaim": claim_spec(CLASS)});
    json!({
        "apiVersion": "psmdb.percona.com/v1", "kind": "PerconaServerMongoDB",
        "metadata": {"name": name, "namespace": NAMESPACE},
        "spec": {
            "crVersion": "1.21.2", "image": "example.com/mongodb:8.0",
            "schedulerName": scheduler,
            // By default, the operator restarts members itself, after it has asked MongoDB.
            "updateStrategy": "RollingUpdate",
            "upgradeOptions": {"apply": "disabled"},
            "replsets": [{"name": "rs0", "size": MEMBERS, "volumeSpec": volume}],
            "backup": {"enabled": false, "image": "example.com/backup:2.12"},
        },
    })
}

fn start(scene: &Scene<'_>) -> Vec<Process> {
    let own = pod(SYSTEM, OWN_POD).spec("nodeName", json!("zone-c-0")).build();
    scene.plane.cluster().create(&own);
    let mut operator = scene.command_in_pod("127.0.0.1 localhost\n");
    operator
        .args(["--metrics-bind-address=0", "--health-probe-bind-address=0", "--leader-elect=false"])
        .env("HOSTNAME", OWN_POD)
        .env("WATCH_NAMESPACE", NAMESPACE);
    vec![Process::start("percona-mongodb", operator, scene.plane.file("percona-mongodb.log"))]
}
