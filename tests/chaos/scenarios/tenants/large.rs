//! Rows with pods of the maximum size.

use std::fs;
use std::thread;
use std::time::Duration;

use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};

use super::Outcome;
use super::others::{self, Others};
use super::reports;
use super::site::{NODES, OURS, SCHEDULERS, Site, THEIRS, tenants_pod};
use crate::control_plane::{Cluster, PodBuilder};
use crate::storage::HOST;

const DEPLOYMENT: &str = include_str!("../../../../deploy/deployment.yaml");

/// Four times the maximum number of open calls of a namespace.
const LARGEST_PODS: usize = 64;
/// How long they exist.
const LARGEST_FOR: Duration = Duration::from_secs(20);
/// Between these sizes of its environment, a pod becomes too large.
const BYTES: std::ops::Range<usize> = 1_500_000..1_600_000;
/// The API server has no limit for a single variable.
const VARIABLE_BYTES: usize = 60_000;

const PODS_WITH_TERMS: usize = 190;
const TERMS: usize = 5_000;
/// Both schedulers need about a second for each new pod.
const BESIDE_TERMS_EVERY: Duration = Duration::from_secs(3);
/// The number of pods that are created before a pause.
const AT_ONCE: usize = 10;
const PAUSE: Duration = Duration::from_millis(300);
const SOON: Duration = Duration::from_secs(30);

/// Pods that can be created but not bound, because there is no room for the name of the node.
pub fn largest_pods(site: &mut Site) -> Outcome {
    let bytes = SCHEDULERS.map(|scheduler| largest(&site.cluster, scheduler));
    let others = Others::start(&site.cluster, others::EVERY);
    site.create_for_both(LARGEST_PODS, |scheduler, number| {
        large_pod(scheduler, number, bytes[usize::from(scheduler == THEIRS)]).build()
    });
    thread::sleep(LARGEST_FOR);
    let mut outcome = Outcome::new(others.end(site));
    let [ours, theirs] = reports::so_far(site);
    let failed = format!("{} of {LARGEST_PODS} pods could not be bound", ours.failed);
    outcome.figure("environmentBytes", bytes[0], failed);
    outcome.figures.insert("reports", serde_json::to_value(ours).unwrap());
    outcome.figures.insert("kubeSchedulerReports", serde_json::to_value(theirs).unwrap());
    outcome
}

/// The largest environment with which a pod for this scheduler is accepted.
fn largest(cluster: &Cluster, scheduler: &str) -> usize {
    // A scheduler name of the same length that does not exist.
    let nobody = "x".repeat(scheduler.len());
    let mut accepted = BYTES.start;
    let mut refused = BYTES.end;
    // The API server cannot even delete the largest pods, so each attempt uses a new name.
    let mut number = LARGEST_PODS;
    while refused - accepted > 1 {
        let bytes = usize::midpoint(accepted, refused);
        let pod = large_pod(scheduler, number, bytes).scheduler(&nobody).build();
        match cluster.try_create(&pod) {
            Ok(_) => accepted = bytes,
            Err(_) => refused = bytes,
        }
        number += 1;
    }
    accepted
}

/// Names of the same length, so that the pods have the same size.
fn large_pod(scheduler: &str, number: usize, bytes: usize) -> PodBuilder {
    let variable =
        |(name, length): (String, usize)| json!({"name": name, "value": "x".repeat(length)});
    let full = (0..bytes / VARIABLE_BYTES).map(|i| (format!("V{i}"), VARIABLE_BYTES));
    let rest = [("REST".to_owned(), bytes % VARIABLE_BYTES)];
    let variables: Vec<Value> = full.chain(rest).map(variable).collect();
    let container = json!({"name": "main", "image": "none", "env": variables});
    tenants_pod(&format!("large-{}-{number:04}", &scheduler[..1]))
        .spec("containers", json!([container]))
}

/// Placed pods whose affinity terms fill the memory of a scheduler.
pub fn many_affinity_terms(site: &mut Site) -> Outcome {
    let limit = memory_limit_mib();
    let others = Others::start(&site.cluster, BESIDE_TERMS_EVERY);
    for first in (0..PODS_WITH_TERMS).step_by(AT_ONCE) {
        let pods: Vec<Pod> = (first..first + AT_ONCE).map(pod_with_terms).collect();
        site.cluster.create_all(&pods);
        thread::sleep(PAUSE);
    }
    let mut outcome = Outcome::new(others.end(site));
    let peak = peak_mib(site.quorate_id());
    site.restart_quorate();
    let last = site.cluster.create(&tenants_pod("after-restart").scheduler(OURS).build());
    let bound = site.seconds_until_bound(&last, SOON);
    let peak_again = peak_mib(site.quorate_id());
    outcome.require(bound.is_some(), "no pod is bound after a restart of Quorate");
    for (when, peak) in [("while the pods come", peak), ("after a restart", peak_again)] {
        let otherwise = format!("Quorate takes {peak} MiB of {limit} MiB of memory {when}");
        outcome.require(peak < limit, otherwise);
    }
    outcome.figure("peakMib", peak, format!("memory {peak} MiB at most"));
    outcome.figure("peakAfterRestartMib", peak_again, format!("{peak_again} MiB after a restart"));
    outcome
}

fn pod_with_terms(number: usize) -> Pod {
    let term = |term: usize| {
        let expression = json!({"key": format!("k{number}-{term}"), "operator": "DoesNotExist"});
        json!({"weight": 1, "podAffinityTerm": {
            "topologyKey": HOST,
            "namespaceSelector": {},
            "labelSelector": {"matchExpressions": [expression]},
        }})
    };
    let terms: Vec<Value> = (0..TERMS).map(term).collect();
    let affinity = json!({"podAntiAffinity": {
        "preferredDuringSchedulingIgnoredDuringExecution": terms,
    }});
    let pod = tenants_pod(&format!("terms-{number}")).scheduler("nobody");
    pod.spec("nodeName", json!(NODES[0].0)).spec("affinity", affinity).build()
}

/// The memory limit in `deploy/deployment.yaml`.
fn memory_limit_mib() -> u64 {
    let deployment: Value = serde_saphyr::from_str(DEPLOYMENT).unwrap();
    let container = &deployment["spec"]["template"]["spec"]["containers"][0];
    let limit = container["resources"]["limits"]["memory"].as_str().unwrap();
    limit.strip_suffix("Mi").and_then(|mib| mib.parse().ok()).expect("a limit in Mi")
}

/// The largest memory of a process so far.
fn peak_mib(process: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{process}/status")).unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let kib = peak.and_then(|peak| peak.trim().strip_suffix(" kB")?.parse::<u64>().ok());
    kib.expect("the peak memory of Quorate, which has to run") / 1024
}
