//! The result of a run.

use std::collections::BTreeMap;

use serde::Serialize;

use super::checker::Broken;
use super::checks::CheckCounts;
use super::fault::{FaultSet, Injected};
use super::meetings::Meetings;
use crate::framework::ProfileError;

/// The result of running one seed.
#[derive(Clone, Debug)]
pub(crate) struct RunOutcome {
    /// The faults that are enabled for this seed.
    pub faults: FaultSet,
    pub injected: Injected,
    pub repair: RepairCounts,
    pub extender: BTreeMap<&'static str, u64>,
    pub(super) meetings: Meetings,
    pub(super) checks: CheckCounts,
    pub broken: Option<Broken>,
    /// A hash of all writes and decisions, which shows whether two runs were identical.
    pub hash: String,
    pub trace: Vec<String>,
}

/// Counts what Quorate has done in runs with repair. The counts show whether the runs have
/// exercised moves at all.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RepairCounts {
    pub seeds_with_moves: u64,
    pub started: u64,
    pub succeeded: u64,
    pub cancelled: u64,
    pub failed: u64,
    pub proposed: u64,
    pub members_evicted: u64,
    pub members_preempted: u64,
    pub stateless_evicted: u64,
    pub fences: u64,
    pub placeholders: u64,
    pub holds: u64,
    pub preemptions_stopped: u64,
}

impl RepairCounts {
    pub(crate) fn add(&mut self, other: &Self) {
        self.seeds_with_moves += other.seeds_with_moves;
        self.started += other.started;
        self.succeeded += other.succeeded;
        self.cancelled += other.cancelled;
        self.failed += other.failed;
        self.proposed += other.proposed;
        self.members_evicted += other.members_evicted;
        self.members_preempted += other.members_preempted;
        self.stateless_evicted += other.stateless_evicted;
        self.fences += other.fences;
        self.placeholders += other.placeholders;
        self.holds += other.holds;
        self.preemptions_stopped += other.preemptions_stopped;
    }
}

impl RunOutcome {
    /// Chains two runs. If this run has broken a promise, returns its outcome unchanged. Otherwise
    /// runs `next` and returns that outcome, extended by this run's hash and its counts of faults
    /// and disturbances.
    pub(crate) fn then(
        self,
        next: impl FnOnce() -> Result<Self, ProfileError>,
    ) -> Result<Self, ProfileError> {
        if self.broken.is_some() {
            return Ok(self);
        }
        let mut next = next()?;
        next.injected.add(&self.injected);
        next.meetings.add(&self.meetings);
        next.checks.add(&self.checks);
        next.hash = self.hash + &next.hash;
        if next.broken.is_none() {
            next.faults = self.faults;
        }
        Ok(next)
    }
}
