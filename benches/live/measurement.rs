//! One measurement: an empty API server, pending pods, and one program.

use std::fmt;
use std::thread;
use std::time::{Duration, Instant};

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

use crate::ceiling::HOLD_NAMESPACE;
use crate::control_plane::{ADMIN, Cluster, ControlPlane, Process};
use crate::load::{Load, NAMESPACE, Shape};
use crate::observer::Observer;
use crate::rival::{Rival, Settings};
use crate::usage::Usage;

/// How long the API server has to recover after the pods were created.
const SETTLE: Duration = Duration::from_secs(2);
/// The time between two single pods.
const SINGLE_POD_EVERY: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug)]
pub struct Measurement {
    /// The number of bindings divided by the time from the first write to the last binding.
    pub pods_per_second: f64,
    /// The same until the last event is written.
    pub with_events_per_second: f64,
    /// The time from the start of the process to its first write.
    pub first_bind_seconds: f64,
    /// The number of events.
    pub events: u32,
    /// The number of holds at the end.
    pub holds: usize,
    /// The time from the start of the process until the last event is written.
    pub cpu_seconds: f64,
    pub peak_mib: f64,
    /// From the creation of a single pod to its binding. NaN without single pods.
    pub p50_milliseconds: f64,
    pub p99_milliseconds: f64,
}

/// Starts a program that binds the existing pods.
pub fn measure(
    plane: &mut ControlPlane,
    load: &Load,
    rival: Rival,
    settings: &Settings,
) -> Measurement {
    plane.reset();
    plane.compact();
    let cluster = plane.cluster();
    rival.prepare(plane);
    let single_pods = load.create(&cluster, rival.scheduler_name());
    let list = cluster.get_path(&format!("/api/v1/namespaces/{NAMESPACE}/pods?limit=1")).unwrap();
    let version = list["metadata"]["resourceVersion"].as_str().unwrap().to_owned();
    let observer = Observer::start(&plane.kubeconfig(ADMIN), version);
    thread::sleep(SETTLE);

    let started = Instant::now();
    let mut process = rival.start(plane, load, settings);
    let binds = observer.binds(load.pods, &mut process);
    let events = observer.events(load.events());
    let usage = Usage::of(process.id());

    // The ceiling does not watch for new pods.
    let single_pods = if rival == Rival::Ceiling { &[] } else { &single_pods[..] };
    let latencies = latencies(single_pods, &cluster, &observer, &mut process);
    let percentile = |percent: usize| {
        let rank = (latencies.len() * percent).div_ceil(100).saturating_sub(1);
        latencies.get(rank).map_or(f64::NAN, |time| time.as_secs_f64() * 1e3)
    };
    rival.check_holds(settings);
    let needs_holds = matches!(load.shape, Shape::Member | Shape::Outage)
        && matches!(rival, Rival::Quorate | Rival::Ceiling);
    assert!(observer.has_seen_hold() || !needs_holds, "{} has set no hold", rival.label());
    let holds = cluster.list::<Pod>(HOLD_NAMESPACE).len();
    drop(process);
    load.check(&cluster);

    // The time starts with the first pod, so it does not count.
    let counted = f64::from(load.pods - 1);
    let per_second = |last: Instant| counted / (last - binds.first).as_secs_f64();
    Measurement {
        pods_per_second: per_second(binds.last),
        with_events_per_second: per_second(binds.last.max(events.last)),
        first_bind_seconds: (binds.first - started).as_secs_f64(),
        events: events.count,
        holds,
        cpu_seconds: usage.cpu_seconds,
        peak_mib: usage.peak_mib,
        p50_milliseconds: percentile(50),
        p99_milliseconds: percentile(99),
    }
}

/// Creates pods at a steady pace. Returns the times until they were bound, the shortest first.
fn latencies(
    pods: &[Pod],
    cluster: &Cluster,
    observer: &Observer,
    process: &mut Process,
) -> Vec<Duration> {
    if pods.is_empty() {
        return Vec::new();
    }

    let create = |pod: &Pod| {
        thread::sleep(SINGLE_POD_EVERY);
        let started = Instant::now();
        (cluster.create(pod).name_any(), started)
    };
    let created: Vec<(String, Instant)> = pods.iter().map(create).collect();

    let bound = observer.binds(u32::try_from(pods.len()).unwrap(), process).of_pod;
    let mut times: Vec<Duration> = created.iter().map(|(pod, at)| bound[pod] - *at).collect();
    times.sort();
    times
}

impl fmt::Display for Measurement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:.0} pods/s ({:.0} with events, {} of them), {} holds, first write after {:.2} s, \
             {:.2} CPU s, {:.1} MiB, p50 {:.1} ms",
            self.pods_per_second,
            self.with_events_per_second,
            self.events,
            self.holds,
            self.first_bind_seconds,
            self.cpu_seconds,
            self.peak_mib,
            self.p50_milliseconds,
        )
    }
}
