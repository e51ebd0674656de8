//! Text that users write into objects changes no request to a real API server, and no log.

use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use crate::command::quorate;
use crate::control_plane::{ADMIN, Cluster, ControlPlane, Options, borrow, node, pod};

const SOON: Duration = Duration::from_secs(60);
const CLUSTERS: &str = "/apis/postgresql.cnpg.io/v1/namespaces/shop/clusters";

fn apply_list(cluster: &Cluster, list: &str) {
    let list: Value = serde_json::from_str(list).unwrap();
    list["items"].as_array().unwrap().iter().for_each(|item| cluster.apply(&item.to_string()));
}

#[test]
#[ignore = "needs the control plane"]
fn no_name_of_an_owner_turns_the_dry_run_into_a_write() {
    let plane = ControlPlane::start(Options::default());
    let cluster = plane.cluster();
    apply_list(&cluster, include_str!("../../data/inputs/live-setup.json"));
    cluster.wait_until_served(CLUSTERS);
    let objects = include_str!("../../data/inputs/live-objects.json");
    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    let ready = json!({"status": {"phase": "Running",
        "conditions": [{"type": "Ready", "status": "True"}]}});

    for owner in ["orders", "orders#", "orders?x=", "a b", "..", "x/../orders", "%6Frders"] {
        apply_list(&cluster, &objects.replace("orders#", owner));
        for name in ["orders-1", "orders-2", "orders-3"] {
            cluster.patch_status::<Pod>("shop", name, &ready);
        }

        let output = quorate(&["fix", "shop/orders", "-o", "json", &admin]);
        let report: Value = serde_json::from_slice(&output.stdout).expect(owner);
        let changes = report["changes"].as_array().unwrap();
        let is_accepted = changes.iter().any(|change| change["accepted"] == true);
        assert_eq!(is_accepted, owner == "orders", "{owner}: {report}");
        let stored = cluster.get_path(&format!("{CLUSTERS}/orders")).unwrap();
        assert_eq!(stored["metadata"]["generation"], 1, "{owner}");
    }
}

#[test]
#[ignore = "needs the control plane"]
fn the_log_escapes_control_characters() {
    let plane = borrow();
    let admin = format!("--kubeconfig={}", plane.kubeconfig(ADMIN).display());
    let cluster = plane.cluster();
    cluster.create(&node("n1").build());
    let message = "full\u{1b}[2J\u{9b}\nanother line";
    let rejected = json!({"status": {"phase": "Failed", "reason": "OutOfcpu", "message": message}});

    for format in ["text", "json"] {
        let flags = ["--http-port=0", "--leader-elect=false", "--log-format", format];
        let mut daemon = plane.start_quorate(&[&["run", &admin], &flags[..]].concat());
        cluster.create(&pod("default", format).scheduler("quorate").build());
        cluster.wait_until_bound("default", format, SOON);
        cluster.patch_status::<Pod>("default", format, &rejected);

        let line = daemon.wait_for_line("another line", SOON);
        assert!(line.contains("[2J") && !line.contains(char::is_control), "{line:?}");
    }
}
