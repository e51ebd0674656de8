//! All metrics. Those that have the same meaning as in kube-scheduler have the same name. No
//! decision depends on a metric.

mod admission;
mod exposure;
pub(crate) mod extenders;
mod holds;
mod phases;
pub(crate) mod problems;
mod repair;

use std::sync::LazyLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use prometheus::{
    GaugeVec, Histogram, HistogramOpts, HistogramVec, IntCounter, IntCounterVec, Opts, Registry,
    exponential_buckets,
};

pub(crate) use self::admission::admission_review;
#[cfg(feature = "kubernetes")]
pub(crate) use self::exposure::databases;
pub(crate) use self::exposure::{
    ClusterFigures, LevelFigures, degraded_placement, exposure, group_health,
};
pub(crate) use self::holds::{holds, own_pod_failed, preemptions_stopped};
pub(crate) use self::phases::phases;
#[cfg(feature = "kubernetes")]
pub(crate) use self::problems::problems;
pub(crate) use self::repair::{members_waiting_long, move_ended, moves, repair_eviction};

/// The process's metrics.
static METRICS: LazyLock<Metrics> = LazyLock::new(Metrics::new);

/// Whether stages are timed. Off until a shell that has a clock switches it on.
static TIMED: AtomicBool = AtomicBool::new(false);

const REJECTION_REASONS: [&str; 6] = [
    "OutOfcpu",
    "OutOfmemory",
    "OutOfephemeral-storage",
    "OutOfpods",
    "NodeAffinity",
    "OutOfOther",
];
const CALL_NAMES: [&str; 12] = [
    "bind",
    "fence",
    "get",
    "nominate",
    "write",
    "mark_victim",
    "delete",
    "evict",
    "fence_eviction",
    "write_move",
    "create_placeholder",
    "create_hold",
];

struct Metrics {
    all: Registered,
    schedule_attempts: IntCounterVec,
    attempt_duration: HistogramVec,
    algorithm_duration: Histogram,
    sli_duration: HistogramVec,
    attempts_per_pod: Histogram,
    pending_pods: GaugeVec,
    queue_incoming: IntCounterVec,
    preemption_attempts: IntCounter,
    preemption_victims: Histogram,
    plugin_misbehaviour: IntCounterVec,
    bind_conflicts: IntCounter,
    bind_unknown: IntCounter,
    bind_failed: IntCounter,
    bindings_in_doubt: GaugeVec,
    kubelet_rejections: IntCounterVec,
    watch_staleness: GaugeVec,
    watch_lists: IntCounterVec,
    watch_unreadable: IntCounterVec,
    cache_audits: IntCounterVec,
    cache_differences: IntCounterVec,
    shadowed: IntCounterVec,
    shadow_pending: GaugeVec,
    shadowed_members: IntCounterVec,
    shadow_exposed: GaugeVec,
    shadow_untried: GaugeVec,
    calls: IntCounterVec,
    reports: IntCounterVec,
    leader: GaugeVec,
    leader_slowpath: IntCounterVec,
    exposure: exposure::Exposure,
    problems: problems::ProblemMetrics,
    repair: repair::RepairMetrics,
    holds: holds::HoldMetrics,
    phases: phases::PhaseMetrics,
    admission_reviews: IntCounterVec,
    extenders: extenders::ExtenderMetrics,
}

/// All metrics that there are, and what they are called.
#[derive(Default)]
struct Registered {
    registry: Registry,
    families: Vec<Family>,
}

/// The name, the labels and the help of a metric. `docs/reference/metrics.md` lists them all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Family {
    pub name: &'static str,
    pub labels: &'static [&'static str],
    pub help: &'static str,
}

const SCHEDULE_ATTEMPTS: Family = Family {
    name: "scheduler_schedule_attempts_total",
    labels: &["result", "profile"],
    help: "Attempts to schedule a pod, by result.",
};
const ATTEMPT_DURATION: Family = Family {
    name: "scheduler_scheduling_attempt_duration_seconds",
    labels: &["result", "profile"],
    help: "Time from the start of an attempt until the pod is bound or rejected.",
};
const ALGORITHM_DURATION: Family = Family {
    name: "scheduler_scheduling_algorithm_duration_seconds",
    labels: &[],
    help: "Time to filter and score the nodes for one pod.",
};
const SLI_DURATION: Family = Family {
    name: "scheduler_pod_scheduling_sli_duration_seconds",
    labels: &["attempts"],
    help: "Time from the first sight of a pod until the watch shows it on its node.",
};
const ATTEMPTS_PER_POD: Family = Family {
    name: "scheduler_pod_scheduling_attempts",
    labels: &[],
    help: "Attempts until a pod was scheduled.",
};
const PENDING_PODS: Family =
    Family { name: "scheduler_pending_pods", labels: &["queue"], help: "Pending pods by queue." };
const QUEUE_INCOMING: Family = Family {
    name: "scheduler_queue_incoming_pods_total",
    labels: &["queue", "event"],
    help: "Pods added to a queue, by the event that caused it.",
};
const PREEMPTION_ATTEMPTS: Family = Family {
    name: "scheduler_preemption_attempts_total",
    labels: &[],
    help: "Attempts to make room for a pod that fits on no node.",
};
const PREEMPTION_VICTIMS: Family = Family {
    name: "scheduler_preemption_victims",
    labels: &[],
    help: "Pods that had to leave a node for one pod.",
};
const PLUGIN_MISBEHAVIOUR: Family = Family {
    name: "quorate_plugin_misbehaviour_total",
    labels: &["plugin", "kind"],
    help: "Attempts that failed because a plugin panicked or returned an invalid score.",
};
const BIND_CONFLICTS: Family = Family {
    name: "quorate_bind_conflicts_total",
    labels: &[],
    help: "Pods that another scheduler bound to a different node than Quorate chose.",
};
const BIND_UNKNOWN: Family = Family {
    name: "quorate_bind_unknown_total",
    labels: &[],
    help: "Bindings that needed a fence because their outcome was unknown.",
};
const BIND_FAILED: Family = Family {
    name: "quorate_bind_failed_total",
    labels: &[],
    help: "Bindings that failed. Their pods are tried again.",
};
const BINDINGS_IN_DOUBT: Family = Family {
    name: "quorate_bindings_in_doubt",
    labels: &[],
    help: "Bindings whose outcome is still unknown.",
};
const KUBELET_REJECTIONS: Family = Family {
    name: "quorate_kubelet_rejections_total",
    labels: &["reason"],
    help: "Pods that a kubelet rejected on a node that Quorate had just bound to.",
};
const WATCH_STALENESS: Family = Family {
    name: "quorate_watch_staleness_seconds",
    labels: &["kind"],
    help: "Time since the last watch event or bookmark of a kind.",
};
const WATCH_LISTS: Family =
    Family { name: "quorate_watch_lists_total", labels: &["kind"], help: "Full lists of a kind." };
const WATCH_UNREADABLE: Family = Family {
    name: "quorate_watch_unreadable_total",
    labels: &["kind"],
    help: "Objects of a kind that could not be decoded.",
};
const CACHE_AUDITS: Family = Family {
    name: "quorate_cache_audits_total",
    labels: &["kind"],
    help: "Audits of the cache against a consistent list.",
};
const CACHE_DIFFERENCES: Family = Family {
    name: "quorate_cache_differences_total",
    labels: &["kind", "field"],
    help: "Objects that a cache audit found to be wrong and corrected.",
};
const SHADOWED: Family = Family {
    name: "quorate_shadow_pods_total",
    labels: &["result"],
    help: "Pods bound by other schedulers, by whether the shadow chose the same node.",
};
const SHADOW_PENDING: Family = Family {
    name: "quorate_shadow_pending_pods",
    labels: &[],
    help: "Pods that the shadow watches and that no scheduler has bound yet.",
};
const SHADOWED_MEMBERS: Family = Family {
    name: "quorate_shadow_members_total",
    labels: &["safer"],
    help: "Members bound by other schedulers, by the safer node: quorate, other, neither, untried.",
};
const SHADOW_EXPOSED: Family = Family {
    name: "quorate_shadow_exposed_databases",
    labels: &["scheduler"],
    help: "Databases with new members that one failure would stop, for quorate and the other.",
};
const SHADOW_UNTRIED: Family = Family {
    name: "quorate_shadow_untried_databases",
    labels: &[],
    help: "Databases with new members for which Quorate would first have preempted or waited.",
};
const CALLS: Family = Family {
    name: "quorate_calls_total",
    labels: &["call", "outcome"],
    help: "Calls to bind pods and their volumes, by outcome.",
};
const REPORTS: Family = Family {
    name: "quorate_reports_total",
    labels: &["report", "outcome"],
    help: "Pod conditions, policy statuses and events, by outcome.",
};
const LEADER: Family = Family {
    name: "leader_election_master_status",
    labels: &["name"],
    help: "1 on the replica that holds the lease, 0 on the others.",
};
const LEADER_SLOWPATH: Family = Family {
    name: "leader_election_slowpath_total",
    labels: &["name"],
    help: "Renewals of the lease that had to read it first.",
};

impl Metrics {
    fn new() -> Self {
        let mut all = Registered::default();
        Self {
            schedule_attempts: all.counters(SCHEDULE_ATTEMPTS),
            attempt_duration: all.histograms(ATTEMPT_DURATION, 0.001, 15),
            algorithm_duration: all.histogram(ALGORITHM_DURATION, 0.000_01, 20),
            sli_duration: all.histograms(SLI_DURATION, 0.01, 20),
            attempts_per_pod: all.histogram(ATTEMPTS_PER_POD, 1.0, 5),
            pending_pods: all.gauges(PENDING_PODS),
            queue_incoming: all.counters(QUEUE_INCOMING),
            preemption_attempts: all.counter(PREEMPTION_ATTEMPTS),
            preemption_victims: all.histogram(PREEMPTION_VICTIMS, 1.0, 7),
            plugin_misbehaviour: all.counters(PLUGIN_MISBEHAVIOUR),
            bind_conflicts: all.counter(BIND_CONFLICTS),
            bind_unknown: all.counter(BIND_UNKNOWN),
            bind_failed: all.counter(BIND_FAILED),
            bindings_in_doubt: all.gauges(BINDINGS_IN_DOUBT),
            kubelet_rejections: all.counters(KUBELET_REJECTIONS),
            watch_staleness: all.gauges(WATCH_STALENESS),
            watch_lists: all.counters(WATCH_LISTS),
            watch_unreadable: all.counters(WATCH_UNREADABLE),
            cache_audits: all.counters(CACHE_AUDITS),
            cache_differences: all.counters(CACHE_DIFFERENCES),
            shadowed: all.counters(SHADOWED),
            shadow_pending: all.gauges(SHADOW_PENDING),
            shadowed_members: all.counters(SHADOWED_MEMBERS),
            shadow_exposed: all.gauges(SHADOW_EXPOSED),
            shadow_untried: all.gauges(SHADOW_UNTRIED),
            calls: all.counters(CALLS),
            reports: all.counters(REPORTS),
            leader: all.gauges(LEADER),
            leader_slowpath: all.counters(LEADER_SLOWPATH),
            exposure: exposure::Exposure::new(&mut all),
            problems: problems::ProblemMetrics::new(&mut all),
            repair: repair::RepairMetrics::new(&mut all),
            holds: holds::HoldMetrics::new(&mut all),
            phases: phases::PhaseMetrics::new(&mut all),
            admission_reviews: admission::register(&mut all),
            extenders: extenders::ExtenderMetrics::new(&mut all),
            all,
        }
        .started_at_zero()
    }

    /// An alert sees the first increase only of a counter that has started at 0.
    fn started_at_zero(self) -> Self {
        for reason in REJECTION_REASONS {
            self.kubelet_rejections.with_label_values(&[reason]);
        }
        for call in CALL_NAMES {
            self.calls.with_label_values(&[call, "forbidden"]);
        }
        self
    }
}

impl Registered {
    fn counter(&mut self, family: Family) -> IntCounter {
        self.register(family, IntCounter::with_opts(family.opts()))
    }

    fn counters(&mut self, family: Family) -> IntCounterVec {
        self.register(family, IntCounterVec::new(family.opts(), family.labels))
    }

    fn gauges(&mut self, family: Family) -> GaugeVec {
        self.register(family, GaugeVec::new(family.opts(), family.labels))
    }

    /// A histogram whose buckets start at `first` and double `count` times.
    fn histogram(&mut self, family: Family, first: f64, count: usize) -> Histogram {
        self.register(family, Histogram::with_opts(family.histogram_opts(first, count)))
    }

    fn histograms(&mut self, family: Family, first: f64, count: usize) -> HistogramVec {
        let opts = family.histogram_opts(first, count);
        self.register(family, HistogramVec::new(opts, family.labels))
    }

    /// Only a name that is used twice or malformed can fail, which the first test that writes any
    /// metric would meet.
    #[expect(clippy::expect_used, reason = "a wrong constant, found by every test")]
    fn register<M: prometheus::core::Collector + Clone + 'static>(
        &mut self,
        family: Family,
        metric: prometheus::Result<M>,
    ) -> M {
        let metric = metric.expect("metric names and labels are constants");
        self.registry.register(Box::new(metric.clone())).expect("metric names are unique");
        self.families.push(family);
        metric
    }
}

impl Family {
    fn opts(self) -> Opts {
        Opts::new(self.name, self.help)
    }

    fn histogram_opts(self, first: f64, count: usize) -> HistogramOpts {
        let buckets = exponential_buckets(first, 2.0, count).unwrap_or_default();
        HistogramOpts::from(self.opts()).buckets(buckets)
    }
}

/// Times one cycle; what it measures is only ever written.
pub(crate) struct Stopwatch(Option<Instant>);

/// Times filter and score; writes when it is dropped.
pub(crate) struct AlgorithmTimer(Stopwatch);

/// Lets stages be timed from now on.
pub(crate) fn enable_timing() {
    TIMED.store(true, Ordering::Relaxed);
}

pub(crate) fn time_attempt() -> Stopwatch {
    Stopwatch(TIMED.load(Ordering::Relaxed).then(Instant::now))
}

pub(crate) fn time_algorithm() -> AlgorithmTimer {
    AlgorithmTimer(time_attempt())
}

impl Stopwatch {
    /// The cycle ended with this result.
    pub(crate) fn end(self, result: &str, profile: &str) {
        METRICS.schedule_attempts.with_label_values(&[result, profile]).inc();
        if let Some(started) = self.0 {
            let duration = METRICS.attempt_duration.with_label_values(&[result, profile]);
            duration.observe(started.elapsed().as_secs_f64());
        }
    }
}

impl Drop for AlgorithmTimer {
    fn drop(&mut self) {
        if let Some(started) = self.0.0 {
            METRICS.algorithm_duration.observe(started.elapsed().as_secs_f64());
        }
    }
}

/// A pod was bound, so long after it was decided.
pub(crate) fn scheduled(profile: &str, after: Duration) {
    let labels = &["scheduled", profile];
    METRICS.schedule_attempts.with_label_values(labels).inc();
    METRICS.attempt_duration.with_label_values(labels).observe(after.as_secs_f64());
}

/// A pod of ours is seen on its node, so long after it was first seen.
pub(crate) fn pod_scheduled(attempts: u32, after: Duration) {
    METRICS.attempts_per_pod.observe(f64::from(attempts));
    let label = if attempts < 15 { attempts.to_string() } else { "15+".to_owned() };
    METRICS.sli_duration.with_label_values(&[&label]).observe(after.as_secs_f64());
}

pub(crate) fn pending_pods(queue: &str, pods: usize) {
    METRICS.pending_pods.with_label_values(&[queue]).set(pods as f64);
}

pub(crate) fn queue_incoming(queue: &str, event: &str) {
    METRICS.queue_incoming.with_label_values(&[queue, event]).inc();
}

pub(crate) fn preemption_attempt() {
    METRICS.preemption_attempts.inc();
}

/// So many pods have to leave a node for one pod.
pub(crate) fn preemption_victims(pods: usize) {
    METRICS.preemption_victims.observe(pods as f64);
}

/// A plugin broke its contract, in the way that `kind` names.
pub(crate) fn plugin_misbehaved(plugin: &str, kind: &str) {
    METRICS.plugin_misbehaviour.with_label_values(&[plugin, kind]).inc();
}

pub(crate) fn bind_conflict() {
    METRICS.bind_conflicts.inc();
}

pub(crate) fn bind_unknown() {
    METRICS.bind_unknown.inc();
}

pub(crate) fn bind_failed() {
    METRICS.bind_failed.inc();
}

pub(crate) fn bindings_in_doubt(bindings: u32) {
    METRICS.bindings_in_doubt.with_label_values::<&str>(&[]).set(f64::from(bindings));
}

/// A kubelet rejected a pod. Resources have any name, so the rarer ones share one series.
pub(crate) fn kubelet_rejection(reason: &str) {
    let reason =
        REJECTION_REASONS.into_iter().find(|known| *known == reason).unwrap_or("OutOfOther");
    METRICS.kubelet_rejections.with_label_values(&[reason]).inc();
}

/// A kind was last heard of so long ago.
pub(crate) fn watch_staleness(kind: &str, age: Duration) {
    METRICS.watch_staleness.with_label_values(&[kind]).set(age.as_secs_f64());
}

/// A kind has been listed from beginning to end.
pub(crate) fn watch_listed(kind: &str) {
    METRICS.watch_lists.with_label_values(&[kind]).inc();
}

/// Some objects of a kind could not be read.
pub(crate) fn watch_unreadable(kind: &str, objects: usize) {
    METRICS.watch_unreadable.with_label_values(&[kind]).inc_by(objects as u64);
}

/// Everything of a kind was compared with the cache.
pub(crate) fn cache_audited(kind: &str) {
    METRICS.cache_audits.with_label_values(&[kind]).inc();
}

/// An object was otherwise in the cache, in this field.
pub(crate) fn cache_difference(kind: &str, field: &str) {
    METRICS.cache_differences.with_label_values(&[kind, field]).inc();
}

/// A pod was bound by others, which the shadow would have done like this.
pub(crate) fn shadowed(result: &str) {
    METRICS.shadowed.with_label_values(&[result]).inc();
}

#[cfg(feature = "kubernetes")]
pub(crate) fn shadowed_member(safer: &str) {
    METRICS.shadowed_members.with_label_values(&[safer]).inc();
}

#[cfg(feature = "kubernetes")]
pub(crate) fn shadow_exposed(as_placed: usize, with_quorate: usize, untried: usize) {
    METRICS.shadow_untried.with_label_values::<&str>(&[]).set(untried as f64);
    METRICS.shadow_exposed.with_label_values(&["other"]).set(as_placed as f64);
    METRICS.shadow_exposed.with_label_values(&["quorate"]).set(with_quorate as f64);
}

/// So many pods wait, and the shadow waits with them.
pub(crate) fn shadow_pending(pods: usize) {
    METRICS.shadow_pending.with_label_values::<&str>(&[]).set(pods as f64);
}

/// A call of the binding machine ended.
pub(crate) fn call(call: &str, outcome: &str) {
    METRICS.calls.with_label_values(&[call, outcome]).inc();
}

/// A condition, a status or an event was written, or was not.
pub(crate) fn report(report: &str, outcome: &str) {
    METRICS.reports.with_label_values(&[report, outcome]).inc();
}

/// Whether this process leads, by the name of the lease.
pub(crate) fn leader(lease: &str, leads: bool) {
    METRICS.leader.with_label_values(&[lease]).set(f64::from(u8::from(leads)));
}

/// A renewal of the lease had to read it first.
pub(crate) fn leader_slowpath(lease: &str) {
    METRICS.leader_slowpath.with_label_values(&[lease]).inc();
}

/// All metrics in the text format of Prometheus.
pub(crate) fn render() -> String {
    let encoder = prometheus::TextEncoder::new();
    encoder.encode_to_string(&METRICS.all.registry.gather()).unwrap_or_default()
}

/// All metrics, in the order of this file.
pub fn families() -> &'static [Family] {
    &METRICS.all.families
}
