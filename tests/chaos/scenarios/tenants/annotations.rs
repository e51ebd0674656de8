//! Rows with annotations that have the maximum size or change all the time.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::json;

use super::Outcome;
use super::others::{self, Others};
use super::site::{OURS, SCHEDULERS, Site, TENANT, THEIRS, tenants_pod};

/// The maximum size of all annotations in the API server.
const ANNOTATIONS_BYTES: usize = 262_144;
const KEY: &str = "example.com/configuration";
/// How long these pods have to be bound.
const SOON: Duration = Duration::from_secs(10);

/// How long pods of others are created after the status was written.
const WRITTEN_FOR: Duration = Duration::from_secs(5);

const CLIENTS: usize = 4;
/// How long the clients write before the pod can be scheduled.
const WARM_UP: Duration = Duration::from_secs(1);
const CHANGING_MAX: Duration = Duration::from_secs(20);
/// How much longer than with kube-scheduler the pod may wait.
const MARGIN_SECONDS: f64 = 1.0;

/// If the scheduler added an annotation, nobody could write to the pod any more.
pub fn largest_annotations(site: &mut Site) -> Outcome {
    let others = Others::start(&site.cluster, others::EVERY);
    site.create_for_both(1, |scheduler, _| {
        let mut pod = tenants_pod(scheduler).build();
        let value = "x".repeat(ANNOTATIONS_BYTES - KEY.len());
        pod.metadata.annotations = Some([(KEY.to_owned(), value)].into());
        pod
    });
    let unbound = SCHEDULERS.map(|scheduler| site.unbound_after(scheduler, SOON));
    // The first write of the kubelet.
    let running = json!({"status": {"phase": "Running"}});
    let [ours, theirs] = SCHEDULERS.map(|scheduler| {
        let path = format!("/api/v1/namespaces/{TENANT}/pods/{scheduler}/status");
        Site::try_patch(&site.cluster, &path, &running).map_err(|error| match error {
            kube::Error::Api(status) => status.message,
            other => other.to_string(),
        })
    });
    thread::sleep(WRITTEN_FOR);
    let mut outcome = Outcome::new(others.end(site));
    outcome.require(unbound[0] == 0, "a pod with the largest annotations is not bound");
    let says = |answer: &Result<_, String>| match answer {
        Ok(_) => "can be written".to_owned(),
        Err(error) => format!("cannot be written ({error})"),
    };
    let words = format!("the status {} (kube-scheduler: {})", says(&ours), says(&theirs));
    outcome.require(ours.is_ok(), format!("after the binding the status {}", says(&ours)));
    outcome.figure("statusWritten", ours.is_ok(), words);
    outcome
}

/// A binding must not fail only because the pod changes.
pub fn changing_annotations(site: &mut Site) -> Outcome {
    let others = Others::start(&site.cluster, others::EVERY);
    // One scheduler after the other, so that the clients write to one pod as fast as possible.
    let (theirs, _) = bind_while_it_changes(site, THEIRS);
    let (ours, writes) = bind_while_it_changes(site, OURS);
    let mut outcome = Outcome::new(others.end(site));
    let words = format!(
        "bound after {ours:.1} s (kube-scheduler {theirs:.1} s) at {writes:.0} changes a second"
    );
    outcome.require(
        ours <= theirs + MARGIN_SECONDS,
        format!(
            "a pod that changes all the time waits {ours:.1} s with Quorate and {theirs:.1} s with \
             kube-scheduler"
        ),
    );
    outcome.figure("boundAfterSeconds", ours, words);
    outcome.figures.insert("kubeSchedulerBoundAfterSeconds", theirs.into());
    outcome
}

/// Returns how long the pod waited for its node, and how often it changed per second.
fn bind_while_it_changes(site: &Site, scheduler: &str) -> (f64, f64) {
    let gates = json!([{"name": "example.com/wait"}]);
    let pod = tenants_pod(scheduler).scheduler(scheduler).spec("schedulingGates", gates);
    let pod = site.cluster.create(&pod.build());
    let path = format!("/api/v1/namespaces/{TENANT}/pods/{scheduler}");
    let enough = AtomicBool::new(false);
    let writes = AtomicUsize::new(0);
    thread::scope(|scope| {
        for client in 0..CLIENTS {
            let enough = &enough;
            let writes = &writes;
            let path = &path;
            let cluster = site.plane.cluster();
            scope.spawn(move || {
                while !enough.load(Ordering::Relaxed) {
                    let beat = writes.fetch_add(1, Ordering::Relaxed).to_string();
                    let annotations = json!({format!("example.com/beat-{client}"): beat});
                    // Another client may have written at the same time.
                    let patch = json!({"metadata": {"annotations": annotations}});
                    _ = Site::try_patch(&cluster, path, &patch);
                }
            });
        }
        thread::sleep(WARM_UP);
        let start = Instant::now();
        let before = writes.load(Ordering::Relaxed);
        let open = json!({"spec": {"schedulingGates": null}});
        while Site::try_patch(&site.cluster, &path, &open).is_err() {
            assert!(start.elapsed() < CHANGING_MAX, "the gate of the pod stays closed");
        }
        let bound = site.seconds_until_bound(&pod, CHANGING_MAX);
        let seconds = bound.unwrap_or(CHANGING_MAX.as_secs_f64());
        enough.store(true, Ordering::Relaxed);
        (seconds, (writes.load(Ordering::Relaxed) - before) as f64 / seconds)
    })
}
