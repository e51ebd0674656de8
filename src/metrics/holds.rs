//! The metrics of Quorate's own pods, and of preemption that has stopped.

use prometheus::{GaugeVec, IntCounterVec};

use super::{Family, METRICS, Registered};
use crate::api::hold::Purpose;
use crate::api::own_pod::OwnPodKind;

const HOLDS: Family = Family {
    name: "quorate_holds",
    labels: &["purpose"],
    help: "Holds that keep room on a node for a member.",
};
const FAILURES: Family = Family {
    name: "quorate_hold_failures_total",
    labels: &[],
    help: "Holds that were refused, or that exceeded a limit.",
};
const OWN_POD_FAILURES: Family = Family {
    name: "quorate_own_pod_failures_total",
    labels: &["kind"],
    help: "Holds, placeholders and anchors that Quorate could not set, renew or remove.",
};
const STOPPED: Family = Family {
    name: "quorate_preemptions_stopped",
    labels: &[],
    help: "Pending pods for which preemption has stopped, because others took the room.",
};

pub(super) struct HoldMetrics {
    holds: GaugeVec,
    failures: IntCounterVec,
    own_pod_failures: IntCounterVec,
    stopped: GaugeVec,
}

impl HoldMetrics {
    pub(super) fn new(all: &mut Registered) -> Self {
        let metrics = Self {
            holds: all.gauges(HOLDS),
            failures: all.counters(FAILURES),
            own_pod_failures: all.counters(OWN_POD_FAILURES),
            stopped: all.gauges(STOPPED),
        };

        // An alert sees the first increase only of a counter that has started at 0.
        metrics.failures.with_label_values::<&str>(&[]);
        for kind in OwnPodKind::ALL {
            metrics.own_pod_failures.with_label_values(&[kind.name()]);
        }
        for purpose in Purpose::ALL {
            metrics.holds.with_label_values(&[purpose.name()]);
        }
        metrics
    }
}

pub(crate) fn holds(purpose: Purpose, holds: usize) {
    METRICS.holds.holds.with_label_values(&[purpose.name()]).set(holds as f64);
}

pub(crate) fn own_pod_failed(kind: OwnPodKind) {
    METRICS.holds.own_pod_failures.with_label_values(&[kind.name()]).inc();
    if kind == OwnPodKind::Hold {
        METRICS.holds.failures.with_label_values::<&str>(&[]).inc();
    }
}

pub(crate) fn preemptions_stopped(pods: usize) {
    METRICS.holds.stopped.with_label_values::<&str>(&[]).set(pods as f64);
}
