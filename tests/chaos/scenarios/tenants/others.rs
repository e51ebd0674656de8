//! The pods of other users: small pods that are created regularly for each scheduler.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use serde::Serialize;

use super::site::{OURS, SCHEDULERS, Site, THEIRS, is_for, node_of};
use crate::control_plane::{AuditEntry, Cluster, pod as begin_pod};

pub const NAMESPACE: &str = "others";
/// The time between two pods.
pub const EVERY: Duration = Duration::from_millis(500);
/// How much longer than with kube-scheduler these pods may wait for Quorate.
const MEDIAN_MARGIN_SECONDS: f64 = 0.1;
const WORST_MARGIN_SECONDS: f64 = 1.0;
/// How long the last pods have to be bound after those of kube-scheduler, and in total.
const LAST_AFTER_MAX: Duration = Duration::from_secs(3);
const LAST_MAX: Duration = Duration::from_secs(20);

pub struct Others {
    enough: Arc<AtomicBool>,
    thread: JoinHandle<()>,
}

/// How long the pods for one scheduler waited.
#[derive(Clone, Copy, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Delays {
    pub pods: usize,
    pub median_seconds: f64,
    pub worst_seconds: f64,
    pub unbound: usize,
}

#[derive(Clone, Copy, Debug)]
pub struct Sides {
    pub quorate: Delays,
    pub kube_scheduler: Delays,
    /// How long Quorate must wait for bindings of another scheduler that may be under way.
    pub contested_seconds: f64,
}

impl Others {
    pub fn start(cluster: &Cluster, every: Duration) -> Self {
        let enough = Arc::new(AtomicBool::new(false));
        let cluster = cluster.clone();
        let ended = enough.clone();
        let thread = thread::spawn(move || {
            let mut next = Instant::now();
            for number in 0.. {
                if ended.load(Ordering::Relaxed) {
                    return;
                }
                cluster.create_all(&SCHEDULERS.map(|s| pod(&format!("{s}-{number}"), s)));
                next = (next + every).max(Instant::now());
                while Instant::now() < next && !ended.load(Ordering::Relaxed) {
                    thread::sleep(Duration::from_millis(20));
                }
            }
        });
        Self { enough, thread }
    }

    /// Stops creating pods. Returns their delays.
    pub fn end(self, site: &Site) -> Sides {
        self.enough.store(true, Ordering::Relaxed);
        self.thread.join().unwrap();
        wait_for_the_last(&site.cluster);
        let audit = site.plane.audit();
        let now = Timestamp::now();
        Sides {
            quorate: delays(&audit, OURS, now),
            kube_scheduler: delays(&audit, THEIRS, now),
            contested_seconds: 0.0,
        }
    }
}

impl Sides {
    /// Why the delays are too long.
    pub fn broken(&self) -> Vec<String> {
        let Self { quorate, kube_scheduler, contested_seconds } = self;
        let mut broken = Vec::new();
        let mut compare = |what: &str, ours: f64, theirs: f64, margin: f64| {
            if ours > theirs + margin {
                broken.push(format!(
                    "the {what} delay of others is {ours:.2} s with Quorate and {theirs:.2} s with \
                     kube-scheduler"
                ));
            }
        };
        let medians = (quorate.median_seconds, kube_scheduler.median_seconds);
        compare("median", medians.0, medians.1, MEDIAN_MARGIN_SECONDS);
        let worst = (quorate.worst_seconds, kube_scheduler.worst_seconds);
        compare("worst", worst.0, worst.1, contested_seconds + WORST_MARGIN_SECONDS);
        if quorate.unbound > 0 {
            broken.push(format!(
                "Quorate has not bound {} of {} others",
                quorate.unbound, quorate.pods
            ));
        }
        broken
    }
}

/// If kube-scheduler is slow, Quorate has the same time.
fn wait_for_the_last(cluster: &Cluster) {
    let start = Instant::now();
    let mut theirs_bound = None;
    while start.elapsed() < LAST_MAX {
        let mut waiting = cluster.list::<Pod>(NAMESPACE);
        waiting.retain(|pod| node_of(pod).is_none());
        if !waiting.iter().any(|pod| is_for(pod, THEIRS)) {
            let since = theirs_bound.get_or_insert_with(Instant::now);
            if waiting.is_empty() || since.elapsed() > LAST_AFTER_MAX {
                return;
            }
        }
        thread::sleep(Duration::from_millis(100));
    }
}

/// Creates or deletes a pod of another user.
pub fn pod(name: &str, scheduler: &str) -> Pod {
    begin_pod(NAMESPACE, name).request("cpu", "1m").scheduler(scheduler).build()
}

/// The time from the creation to the binding, according to the API server. If a pod is not bound,
/// the time until now.
fn delays(audit: &[AuditEntry], scheduler: &str, now: Timestamp) -> Delays {
    let prefix = format!("{scheduler}-");
    let mut created = BTreeMap::new();
    let mut bound = BTreeMap::new();
    let of_it = audit.iter().filter(|entry| {
        entry.namespace == NAMESPACE && entry.name.starts_with(&prefix) && entry.code == 201
    });
    for entry in of_it.filter(|entry| entry.verb == "create" && entry.resource == "pods") {
        let times = if entry.is_binding() { &mut bound } else { &mut created };
        times.entry(&entry.name).or_insert(entry.reached);
    }
    let wait = |(name, from): (&&String, &Timestamp)| {
        let until = bound.get(name).copied().unwrap_or(now);
        until.duration_since(*from).as_secs_f64().max(0.0)
    };
    let mut waits: Vec<f64> = created.iter().map(wait).collect();
    waits.sort_by(f64::total_cmp);
    Delays {
        pods: waits.len(),
        median_seconds: waits.get(waits.len() / 2).copied().unwrap_or(0.0),
        worst_seconds: waits.last().copied().unwrap_or(0.0),
        unbound: created.keys().filter(|name| !bound.contains_key(*name)).count(),
    }
}
