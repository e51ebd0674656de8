//! The metrics of waiting members and of repair.

use prometheus::{GaugeVec, IntCounterVec};

use super::{Family, METRICS, Registered};
use crate::api::MovePhase;

const WAITING_LONG: Family = Family {
    name: "quorate_members_waiting_long",
    labels: &[],
    help: "Members that have waited for a safe failure domain for more than 5 minutes.",
};
const MOVES: Family = Family {
    name: "quorate_moves",
    labels: &["phase"],
    help: "Moves that are proposed or in progress.",
};
const MOVES_ENDED: Family =
    Family { name: "quorate_moves_total", labels: &["result"], help: "Moves that have ended." };
const EVICTIONS: Family = Family {
    name: "quorate_repair_evictions_total",
    labels: &["pod"],
    help: "Members and stateless pods that repair has evicted.",
};

pub(super) struct RepairMetrics {
    waiting_long: GaugeVec,
    moves: GaugeVec,
    moves_ended: IntCounterVec,
    evictions: IntCounterVec,
}

impl RepairMetrics {
    pub(super) fn new(all: &mut Registered) -> Self {
        let metrics = Self {
            waiting_long: all.gauges(WAITING_LONG),
            moves: all.gauges(MOVES),
            moves_ended: all.counters(MOVES_ENDED),
            evictions: all.counters(EVICTIONS),
        };

        // An alert sees the first increase only of a counter that has started at 0.
        for result in ["succeeded", "cancelled", "failed"] {
            metrics.moves_ended.with_label_values(&[result]);
        }
        for (_, phase) in MovePhase::OPEN {
            metrics.moves.with_label_values(&[phase]);
        }
        for pod in ["member", "stateless"] {
            metrics.evictions.with_label_values(&[pod]);
        }
        metrics
    }
}

pub(crate) fn members_waiting_long(members: usize) {
    METRICS.repair.waiting_long.with_label_values::<&str>(&[]).set(members as f64);
}

pub(crate) fn moves(phase: &str, moves: usize) {
    METRICS.repair.moves.with_label_values(&[phase]).set(moves as f64);
}

pub(crate) fn move_ended(result: &str) {
    METRICS.repair.moves_ended.with_label_values(&[result]).inc();
}

pub(crate) fn repair_eviction(pod: &str) {
    METRICS.repair.evictions.with_label_values(&[pod]).inc();
}
