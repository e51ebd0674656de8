//! The metrics of calls to scheduler extenders. The label `extender` is the `urlPrefix`.

use std::time::Duration;

use prometheus::{HistogramVec, IntCounterVec};

use super::{Family, METRICS, Registered};

const CALLS: Family = Family {
    name: "quorate_extender_calls_total",
    labels: &["extender", "verb"],
    help: "Calls to scheduler extenders.",
};
const ERRORS: Family = Family {
    name: "quorate_extender_errors_total",
    labels: CALLS.labels,
    help: "Calls to scheduler extenders that gave no usable answer.",
};
const DURATION: Family = Family {
    name: "quorate_extender_call_duration_seconds",
    labels: CALLS.labels,
    help: "Time until a scheduler extender has answered or failed.",
};

pub(super) struct ExtenderMetrics {
    calls: IntCounterVec,
    errors: IntCounterVec,
    duration: HistogramVec,
}

impl ExtenderMetrics {
    pub(super) fn new(all: &mut Registered) -> Self {
        Self {
            calls: all.counters(CALLS),
            errors: all.counters(ERRORS),
            duration: all.histograms(DURATION, 0.001, 16),
        }
    }
}

/// An alert sees the first error only if the counter has started at 0.
pub(crate) fn configured(extender: &str, verb: &str) {
    METRICS.extenders.errors.with_label_values(&[extender, verb]);
}

pub(crate) fn call(extender: &str, verb: &str, time: Duration, has_failed: bool) {
    let ExtenderMetrics { calls, errors, duration } = &METRICS.extenders;
    calls.with_label_values(&[extender, verb]).inc();
    errors.with_label_values(&[extender, verb]).inc_by(has_failed.into());
    duration.with_label_values(&[extender, verb]).observe(time.as_secs_f64());
}
