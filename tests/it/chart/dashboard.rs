//! The dashboard and the audit agree on one cluster.

use std::time::Duration;

use quorate::internal::placement::RACK;
use serde_json::json;

use super::prometheus;
use crate::command::quorate;
use crate::control_plane::{ADMIN, borrow, free_port, get, node, pod, wait_for};

const SOON: Duration = Duration::from_secs(90);

#[test]
#[ignore = "needs the control plane"]
fn the_dashboard_counts_the_databases_that_the_audit_counts() {
    let plane = borrow();
    let cluster = plane.cluster();
    cluster.create_namespace("quorate-system");
    cluster.apply(include_str!("../../../deploy/rbac.yaml"));
    cluster.create_namespace("shop");
    for name in ["a1", "a2", "b1", "c1"] {
        cluster.create(&node(name).label(RACK, &name[..1]).build());
    }
    // Each Kafka has two requirements.
    let databases =
        [("safe", "a1 b1 c1"), ("rack", "a1 a2 b1"), ("host", "b1 b1 c1"), ("down", "c1 b1 a1")];
    for (name, nodes) in databases {
        for role in ["broker", "controller"] {
            for (ordinal, node) in nodes.split(' ').enumerate() {
                let pod = pod("shop", &format!("{name}-{role}-{ordinal}"))
                    .label("strimzi.io/cluster", name)
                    .label("strimzi.io/kind", "Kafka")
                    .label("strimzi.io/component-type", "kafka")
                    .label(&format!("strimzi.io/{role}-role"), "true");
                cluster.create(&pod.spec("nodeName", json!(node)).build());
            }
        }
    }
    ["safe", "rack", "host"].iter().for_each(|name| cluster.report_ready("shop", name));

    let kubeconfig = plane.kubeconfig(ADMIN);
    let audit = quorate(&["audit", "--kubeconfig", kubeconfig.to_str().unwrap()]);
    let audit = String::from_utf8(audit.stdout).unwrap();
    let headline = "1 of 4 databases is down. 2 of 4 databases would stop";
    assert!(audit.starts_with(headline), "{audit}");

    let port = free_port();
    let _daemon = plane.start_quorate(&["run", &format!("--http-port={port}")]);
    let (_, metrics) = wait_for("the figures", SOON, || {
        get(port, "/metrics").filter(|(_, text)| text.contains("\nquorate_groups_down 2\n"))
    });
    let panels = [
        ("Stopped databases", 1),
        ("Databases that one failure would stop", 2),
        ("Databases by verdict", 4),
        // Two racks and one host.
        ("Databases that would stop if one domain failed", 3),
        ("Databases with a problem", 4),
    ];
    prometheus::check_panels(&metrics, &panels);
}
