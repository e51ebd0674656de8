//! The gauge of pending pods by their phase.

use prometheus::Gauge;

use super::{Family, METRICS, Registered};
use crate::api::phase::PhaseName;

const PENDING: Family = Family {
    name: "quorate_pending_pods",
    labels: &["phase"],
    help: "Pods that are not bound yet, by their phase in the scheduler.",
};

pub(super) struct PhaseMetrics([Gauge; PhaseName::ALL.len()]);

impl PhaseMetrics {
    pub(super) fn new(all: &mut Registered) -> Self {
        let gauges = all.gauges(PENDING);
        Self(PhaseName::ALL.map(|phase| gauges.with_label_values(&[format!("{phase:?}")])))
    }
}

/// Takes the phase of each pending pod.
pub(crate) fn phases(pods: impl Iterator<Item = PhaseName>) {
    let mut counts = [0.0; PhaseName::ALL.len()];
    pods.for_each(|phase| counts[phase as usize] += 1.0);
    METRICS.phases.0.iter().zip(counts).for_each(|(gauge, count)| gauge.set(count));
}
