//! One Move object: its desired state, its state in the watch, and the writes that reconcile them.

use std::time::Duration;

use super::agenda::Need;
use crate::api::{Move, MovePhase, MoveStatus, Object};
use crate::model::{Instant, Str};
use crate::moves::{self, Call, Executor};
use crate::safety::Restriction;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{EffectId, Op};
use crate::snapshot::Snapshot;
use crate::steps::Command;

/// A write is sent again if no watch event confirms the write within this time.
const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// How long to wait before repeating a write that the API server has refused.
pub(super) const REFUSAL_PAUSE: Duration = Duration::from_secs(5 * 60);
/// Repair takes over a move that stays in one phase this long, in case `plan --apply` has died.
const COMMAND_EVICTING_MAX: Duration = Duration::from_secs(10 * 60);
const COMMAND_RETURNING_MAX: Duration = Duration::from_secs(2 * 60 * 60);

/// A move that is known to this process.
#[derive(Debug)]
pub(super) struct Record {
    pub executor: Executor,
    /// The Move's resourceVersion and status from the watch. None if not seen yet, or deleted.
    pub stored: Option<(Str, MoveStatus)>,
    pub retention: Retention,
    /// Whether this process runs the move. False for another process's move until it is taken over.
    pub is_own: bool,
    /// The problem for which this process proposed the move. None for any other move.
    pub need: Option<Need>,
    /// The id of the last write to the Move object, and the earliest time for the next write.
    pub write: Option<(EffectId, Instant)>,
    /// The calls of the executor that have no answer yet.
    pub calls: Vec<(EffectId, Call)>,
}

/// Whether the Move object should exist in the API server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retention {
    Keep,
    Delete,
    /// Somebody has deleted the Move. If the member might be evicted already, the move continues.
    Deleted,
}

impl Record {
    /// Records a planned move, as `Proposed` if it needs a person. `salt` makes the name unique.
    pub(super) fn planned(planned: &moves::Move, database: Str, salt: u64, now: Instant) -> Self {
        let mut object = planned.object(database, &format!("{salt} {}", now.0));
        if !planned.restrictions.is_empty() {
            let plan = Command::quorate("plan").namespace(&object.metadata.namespace);
            let goal = &object.status.message;
            let reasons = Restriction::clause(&planned.restrictions);
            let message = format!("{goal}, but {reasons}. To see the steps, run: {plan}").into();
            object.status = MoveStatus { phase: MovePhase::Proposed, message };
        }
        Self { is_own: true, ..Self::new(object, now) }
    }

    pub(super) fn new(wanted: Move, now: Instant) -> Self {
        Self {
            executor: Executor::new(wanted, Vec::new(), now),
            stored: None,
            retention: Retention::Keep,
            is_own: false,
            need: None,
            write: None,
            calls: Vec::new(),
        }
    }

    /// The desired state of the Move object in the API server.
    pub(super) fn wanted(&self) -> &Move {
        &self.executor.object
    }

    pub(super) fn phase(&self) -> MovePhase {
        self.executor.phase()
    }

    /// Whether the move addresses `need`. Groups with identical members keep separate proposals.
    pub(super) fn is_for(&self, need: &Need, snapshot: &Snapshot) -> bool {
        let concerns = || need.concerns(&self.wanted().spec.pod_uid, snapshot);
        self.need.as_ref().map_or_else(concerns, |own| own == need)
    }

    /// Until when repair leaves a running move of `plan --apply` alone. None for other moves.
    pub(super) fn left_to_command(&self) -> Option<Instant> {
        let limit = match self.phase() {
            MovePhase::Returning => COMMAND_RETURNING_MAX,
            _ => COMMAND_EVICTING_MAX,
        };
        let is_left = !self.is_own && self.wanted().is_of_command() && self.phase().is_active();
        is_left.then(|| self.executor.since.plus(limit))
    }

    /// Whether the API server has the current status, so that a new leader would see it.
    pub(super) fn is_stored(&self) -> bool {
        self.stored.as_ref().is_some_and(|(_, status)| *status == self.wanted().status)
    }

    /// Whether the member might have been evicted, even if no watch event has confirmed that yet.
    pub(super) fn may_have_evicted(&self) -> bool {
        self.executor.may_have_evicted() || (!self.is_own && self.phase() == MovePhase::Evicting)
    }

    /// Updates the record from the Move object in a watch event.
    pub(super) fn observe(&mut self, object: Move, now: Instant) {
        let version = object.metadata.resource_version.clone();
        if self.stored.replace((version, object.status.clone())) != self.stored {
            self.write = None;
        }
        if !self.is_own {
            if object.status.phase != self.phase() {
                self.executor.since = now;
            }
            self.executor.object = object;
        }
    }

    /// Creates, updates or deletes the Move object to match the record. Returns when to retry.
    pub(super) fn store(&mut self, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let key = self.wanted().key();
        let op = match (self.retention, &self.stored) {
            (Retention::Delete, Some(_)) => Op::DeleteMove { key },
            (Retention::Delete | Retention::Deleted, _) => return None,
            _ if self.is_stored() => return None,
            (Retention::Keep, None) => Op::CreateMove { object: self.wanted().clone().into() },
            (Retention::Keep, Some((version, _))) => Op::UpdateMove {
                key,
                resource_version: version.clone(),
                status: self.wanted().status.clone(),
            },
        };

        if self.write.is_none_or(|(_, next)| next <= now) {
            self.write = Some((calls.send_unshared(op, now), now.plus(SHOWN_WITHIN)));
        }
        self.write.map(|(_, next)| next)
    }
}
