//! Creates and deletes pods for a long time, with a fault every minute. The memory must not grow.

use std::fs;
use std::thread;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use serde::Serialize;

use super::churn::{Life, Stream};
use super::daemon::Daemon;
use super::judge::Verdict;
use super::proxy::{Call, Fault, Proxy, Rule};
use super::stage::Stage;
use crate::control_plane::{AuditEntry, Signal};

const CPU: &str = "100m";
/// How often the memory is measured.
const SAMPLE_EVERY: Duration = Duration::from_secs(5);
const MINUTE: Duration = Duration::from_secs(60);
/// Restarts of the servers must not cost the lease, because nothing would restart the scheduler.
const PATIENCE: [&str; 2] =
    ["--leader-elect-lease-duration=3m", "--leader-elect-renew-deadline=2m"];
/// How long the API server is stopped.
const STOPPED: Duration = Duration::from_secs(8);

#[derive(Clone, Debug, clap::Args)]
pub struct Args {
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..))]
    pub minutes: u32,
    /// The duration of the warm-up in minutes.
    #[arg(long, default_value_t = 2)]
    pub warm_up: u32,
    #[arg(long, default_value_t = 1000, value_parser = clap::value_parser!(u32).range(1..))]
    pub nodes: u32,
    /// The number of pods that are created and deleted per second.
    #[arg(long, default_value_t = 20, value_parser = clap::value_parser!(u32).range(1..))]
    pub churn: u32,
    /// The number of pods at a time.
    #[arg(long, default_value_t = 1000)]
    pub population: u32,
}

#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Report {
    pub minutes: u32,
    pub nodes: u32,
    pub pods: u32,
    /// The faults, in order.
    pub faults: Vec<Strike>,
    /// The resident memory in MiB after the warm-up, with the second of each sample.
    pub samples: Vec<(u64, f64)>,
    /// The slope of a line through the samples.
    pub slope_mib_per_hour: f64,
    /// The largest resident memory.
    pub peak_mib: f64,
    /// The pods in the queues at the end.
    pub queue: f64,
    /// The metric `quorate_bind_unknown_total`.
    pub unknown: f64,
    #[serde(flatten)]
    pub verdict: Verdict,
    pub broken: Vec<String>,
}

/// A fault.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Strike {
    pub fault: &'static str,
    /// The longest time without a binding until the next fault.
    pub gap_seconds: f64,
    #[serde(skip)]
    at: Timestamp,
}

pub fn run(args: &Args) -> Report {
    let mut stage = Stage::set(args.nodes);
    let proxy = Proxy::start(&stage.plane);
    let mut daemon = Daemon::start(&stage.plane, &stage.kubeconfig_through(&proxy), &PATIENCE);
    daemon.wait_until_it_leads();
    let life = Life { population: args.population };
    let stream = Stream::start_with(&stage.cluster, args.churn, CPU, Some(life));
    let start = Instant::now();
    let mut faults = Vec::new();
    let mut samples = Vec::new();
    while start.elapsed() < MINUTE * args.minutes {
        let minute = usize::try_from(start.elapsed().as_secs() / 60).unwrap();
        if minute > faults.len() {
            let at = Timestamp::now();
            let fault = strike(&mut stage, &proxy, faults.len());
            faults.push(Strike { fault, gap_seconds: 0.0, at });
        }
        if start.elapsed() >= MINUTE * args.warm_up {
            samples.push((start.elapsed().as_secs(), memory_mib(&daemon, "VmRSS:")));
        }
        thread::sleep(SAMPLE_EVERY);
    }
    proxy.set(&[]);
    let pods = stream.end();
    report(args, &stage, &mut daemon, pods, faults, samples)
}

/// Causes the next fault. Returns its name.
fn strike(stage: &mut Stage, proxy: &Proxy, number: usize) -> &'static str {
    let bind = |fault: Fault, left: u32| {
        proxy.set(&[Rule { call: Call::Bind, fault, every: 3, left }]);
    };
    match number % 9 {
        0 => {
            bind(Fault::LoseReply, 20);
            "lost replies"
        }
        1 => {
            stage.restart_apiserver();
            "kube-apiserver killed"
        }
        2 => {
            bind(Fault::Throttle, 5);
            "429"
        }
        3 => {
            stage.plane.signal_apiserver(Signal::Stop);
            thread::sleep(STOPPED);
            stage.plane.signal_apiserver(Signal::Continue);
            "kube-apiserver stopped for a while"
        }
        4 => {
            bind(Fault::LoseRequest, 20);
            "lost requests"
        }
        5 => {
            stage.restart_etcd();
            "etcd killed"
        }
        6 => {
            bind(Fault::FailAfter(504), 20);
            "504 after the deed"
        }
        7 => {
            proxy.freeze_watches();
            "watches that hang"
        }
        _ => {
            bind(Fault::ResetBefore, 20);
            "resets"
        }
    }
}

fn report(
    args: &Args,
    stage: &Stage,
    daemon: &mut Daemon,
    pods: u32,
    mut faults: Vec<Strike>,
    samples: Vec<(u64, f64)>,
) -> Report {
    let verdict = stage.verdict();
    measure_gaps(&mut faults, &bindings(&stage.plane.audit()));
    let mut broken = verdict.broken.clone();
    if let Some(status) = daemon.process.exit_status() {
        broken.push(format!("the scheduler ended with {status}"));
    }
    let queue = queue_after(daemon, MINUTE);
    if queue > 0.5 {
        broken.push(format!("{queue} pods wait, though none is without a node"));
    }
    Report {
        minutes: args.minutes,
        nodes: args.nodes,
        pods,
        faults,
        slope_mib_per_hour: slope(&samples) * 3600.0,
        samples,
        peak_mib: memory_mib(daemon, "VmHWM:"),
        queue,
        unknown: daemon.metric("quorate_bind_unknown_total", ""),
        verdict,
        broken,
    }
}

/// The pods in the queues, after they are empty or after a timeout.
fn queue_after(daemon: &Daemon, wait_max: Duration) -> f64 {
    let start = Instant::now();
    loop {
        let queue = daemon.metric("scheduler_pending_pods", "");
        if queue < 0.5 || start.elapsed() > wait_max {
            return queue;
        }
        thread::sleep(SAMPLE_EVERY);
    }
}

/// The times of successful bindings, in order.
fn bindings(audit: &[AuditEntry]) -> Vec<Timestamp> {
    let carried_out = audit.iter().filter(|entry| entry.is_binding() && entry.code == 201);
    let mut times: Vec<Timestamp> = carried_out.map(|entry| entry.received).collect();
    times.sort_unstable();
    times
}

fn measure_gaps(faults: &mut [Strike], bindings: &[Timestamp]) {
    let ends: Vec<Timestamp> =
        faults.iter().skip(1).map(|next| next.at).chain([Timestamp::MAX]).collect();
    for (strike, end) in faults.iter_mut().zip(ends) {
        let pairs = bindings.windows(2).filter(|pair| pair[0] < end && pair[1] > strike.at);
        let gaps = pairs.map(|pair| pair[1].duration_since(pair[0].max(strike.at)));
        strike.gap_seconds = gaps.max().unwrap_or_default().as_secs_f64();
    }
}

/// A value from the memory statistics of the process.
fn memory_mib(daemon: &Daemon, name: &str) -> f64 {
    let status = fs::read_to_string(format!("/proc/{}/status", daemon.process.id())).unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix(name)).unwrap();
    let kib: f64 = line.trim().trim_end_matches(" kB").parse().unwrap();
    kib / 1024.0
}

/// The slope of the regression line.
fn slope(samples: &[(u64, f64)]) -> f64 {
    let count = samples.len().max(1) as f64;
    let mean_x = samples.iter().map(|(x, _)| *x as f64).sum::<f64>() / count;
    let mean_y = samples.iter().map(|(_, y)| y).sum::<f64>() / count;
    let covariance: f64 = samples.iter().map(|(x, y)| (*x as f64 - mean_x) * (y - mean_y)).sum();
    let variance: f64 = samples.iter().map(|(x, _)| (*x as f64 - mean_x).powi(2)).sum();
    if variance > 0.0 { covariance / variance } else { 0.0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_starts_with_the_fault_and_can_end_after_the_next_one() {
        let at = |second: i64| Timestamp::from_second(second).unwrap();
        let strike = |second: i64| Strike { fault: "", gap_seconds: 0.0, at: at(second) };
        let mut faults = [strike(10), strike(20), strike(30)];
        measure_gaps(&mut faults, &[8, 12, 13, 22, 23, 31].map(at));
        let gaps = faults.map(|strike| strike.gap_seconds as u64);
        assert_eq!(gaps, [9, 8, 1]);
    }

    #[test]
    fn the_slope_is_that_of_the_regression_line() {
        let check = |samples: &[(u64, f64)], expected: f64| {
            assert!((slope(samples) - expected).abs() < 1e-9, "{samples:?}");
        };
        check(&[(0, 5.0), (10, 7.0), (20, 9.0)], 0.2);
        check(&[(0, 1.0), (10, 2.0), (20, 1.0)], 0.0);
        check(&[(3, 5.0)], 0.0);
        check(&[], 0.0);
    }
}
