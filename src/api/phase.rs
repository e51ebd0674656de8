//! The phases of a pending pod as users see them. `scheduler/pending.rs` has their data.

use serde::Serialize;

/// The reason of the event about a pod that stays in a phase without a condition.
pub(crate) const DELAYED: &str = "SchedulingDelayed";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) enum PhaseName {
    Gated,
    Queued,
    Asking,
    Unschedulable,
    Waiting,
    Preempting,
    Securing,
    Binding,
}

impl PhaseName {
    pub(crate) const ALL: [Self; 8] = [
        Self::Gated,
        Self::Queued,
        Self::Asking,
        Self::Unschedulable,
        Self::Waiting,
        Self::Preempting,
        Self::Securing,
        Self::Binding,
    ];
}

/// A table of the scheduler that can have an entry for a pending pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Table {
    Records,
    Queue,
    Nominations,
    Answers,
    ExtenderLines,
    Evictions,
    Waste,
    HoldLine,
    Bindings,
    Holds,
    Repair,
    Placeholders,
}
