//! One Move object: what it should say, what the watch shows, and the writes between the two.

use std::time::Duration;

use super::agenda::Need;
use crate::api::{Move, MovePhase, MoveStatus, Object};
use crate::model::{Instant, Str};
use crate::moves::{self, Call, Executor};
use crate::safety::Restriction;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{EffectId, Op, RepairOp};
use crate::snapshot::Snapshot;
use crate::steps::Command;

/// A write that the watch does not show by then is sent again.
const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a write that is not allowed.
pub(super) const REFUSAL_PAUSE: Duration = Duration::from_secs(5 * 60);
/// A command may have been killed if its move stays in one phase for so long.
const COMMAND_EVICTING_MAX: Duration = Duration::from_secs(10 * 60);
const COMMAND_RETURNING_MAX: Duration = Duration::from_secs(2 * 60 * 60);

/// A move that is known to this process.
#[derive(Debug)]
pub(super) struct Record {
    pub executor: Executor,
    /// The version and the status that the watch shows.
    pub stored: Option<(Str, MoveStatus)>,
    pub retention: Retention,
    /// False for the move of another process, until this one leads.
    pub is_own: bool,
    /// What this process has proposed the move for.
    pub need: Option<Need>,
    /// The last write, and when the next one may be sent.
    pub write: Option<(EffectId, Instant)>,
    /// The calls of the executor that have no answer yet.
    pub calls: Vec<(EffectId, Call)>,
}

/// Whether the object is to exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retention {
    Keep,
    Delete,
    /// Somebody has deleted the Move. A member that may have left is still brought back.
    Deleted,
}

impl Record {
    /// A move with restrictions is only proposed. `salt` tells it from earlier ones of its pod.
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

    /// The move as it should be stored.
    pub(super) fn wanted(&self) -> &Move {
        &self.executor.object
    }

    pub(super) fn phase(&self) -> MovePhase {
        self.executor.phase()
    }

    /// Whether the move is for this need. Two groups with the same members each keep their own.
    pub(super) fn is_for(&self, need: &Need, snapshot: &Snapshot) -> bool {
        let concerns = || need.concerns(&self.wanted().spec.pod_uid, snapshot);
        self.need.as_ref().map_or_else(concerns, |own| own == need)
    }

    /// Until when a move is left to the command that makes it.
    pub(super) fn left_to_command(&self) -> Option<Instant> {
        let limit = match self.phase() {
            MovePhase::Returning => COMMAND_RETURNING_MAX,
            _ => COMMAND_EVICTING_MAX,
        };
        let is_left = !self.is_own && self.wanted().is_of_command() && self.phase().is_active();
        is_left.then(|| self.executor.since.plus(limit))
    }

    /// Whether a new leader would find the current phase.
    pub(super) fn is_stored(&self) -> bool {
        self.stored.as_ref().is_some_and(|(_, status)| *status == self.wanted().status)
    }

    /// Whether the member is leaving, although the watch may not show it yet.
    pub(super) fn may_have_evicted(&self) -> bool {
        self.executor.may_have_evicted() || (!self.is_own && self.phase() == MovePhase::Evicting)
    }

    /// Takes in what the watch shows.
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

    /// Sends the write that is missing. Returns when to send it again.
    pub(super) fn store(&mut self, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let key = self.wanted().key();
        let op = match (self.retention, &self.stored) {
            (Retention::Delete, Some(_)) => RepairOp::DeleteMove { key },
            (Retention::Delete | Retention::Deleted, _) => return None,
            _ if self.is_stored() => return None,
            (Retention::Keep, None) => {
                RepairOp::CreateMove { object: self.wanted().clone().into() }
            }
            (Retention::Keep, Some((version, _))) => RepairOp::UpdateMove {
                key,
                resource_version: version.clone(),
                status: self.wanted().status.clone(),
            },
        };

        if self.write.is_none_or(|(_, next)| next <= now) {
            self.write = Some((calls.send_unshared(Op::Repair(op), now), now.plus(SHOWN_WITHIN)));
        }
        self.write.map(|(_, next)| next)
    }
}
