//! Rows with pods that choose their own nodes.

use std::thread;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::json;

use super::Outcome;
use super::others::{self, Others};
use super::site::{NODE_CPU, NODES, SCHEDULERS, Site, TENANT, tenants_pod};

/// How often each node gets a pod that its kubelet rejects, and how many times.
const REJECTED_EVERY: Duration = Duration::from_secs(4);
const REJECTED_TIMES: usize = 10;
/// How long the nodes are nominated.
const NOMINATED_FOR: Duration = Duration::from_secs(10);

/// Pods that are created with a node and are too large for it.
pub fn rejected_pods(site: &mut Site) -> Outcome {
    let others = Others::start(&site.cluster, others::EVERY);
    for round in 0..REJECTED_TIMES {
        for (node, _) in NODES {
            let name = |scheduler: &str| format!("{node}-{round}-{scheduler}");
            site.create_for_both(1, |scheduler, _| {
                let pod = tenants_pod(&name(scheduler)).request("cpu", "1000");
                pod.spec("nodeName", json!(node)).build()
            });
            SCHEDULERS.iter().for_each(|scheduler| reject(site, &name(scheduler)));
        }
        thread::sleep(REJECTED_EVERY);
    }
    let mut outcome = Outcome::new(others.end(site));
    let rejected = REJECTED_TIMES * NODES.len() * SCHEDULERS.len();
    outcome.figure("rejected", rejected, format!("{rejected} pods rejected"));
    outcome
}

/// Writes the status that a kubelet writes.
fn reject(site: &Site, pod: &str) {
    let message = "Node didn't have enough resource: cpu, requested: 1000000, used: 1, capacity: \
                   64000";
    let status = json!({"phase": "Failed", "reason": "OutOfcpu", "message": message});
    site.cluster.patch_status::<Pod>(TENANT, pod, &json!({"status": status}));
}

/// Each node is nominated for a large pod of a scheduler that does not exist.
pub fn stale_nomination(site: &mut Site) -> Outcome {
    for (node, _) in NODES {
        let pod = tenants_pod(node).request("cpu", NODE_CPU).scheduler("removed-scheduler");
        site.cluster.create(&pod.build());
        let status = json!({"status": {"nominatedNodeName": node}});
        site.cluster.patch_status::<Pod>(TENANT, node, &status);
    }
    let others = Others::start(&site.cluster, others::EVERY);
    thread::sleep(NOMINATED_FOR);
    // Quorate cannot know that this scheduler is gone, so the room on an empty node is contested.
    Outcome::new(others::Sides { contested_seconds: 1.0, ..others.end(site) })
}
