//! One Move object: what it should say, what the watch shows, and the writes between the two.

use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use super::planning::Plan;
use crate::api::{DisplacedPod, Move, MovePhase, MoveSpec, MoveStatus, Object, ObjectMeta};
use crate::model::{Instant, Str};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{EffectId, Op, RepairOp};
use crate::snapshot::PodInfo;
use crate::steps::Command;

/// A write that the watch does not show by then is sent again.
const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a write that is not allowed.
pub(super) const REFUSAL_PAUSE: Duration = Duration::from_secs(5 * 60);
/// So much of the member's name is in the name of a move.
const NAME_PREFIX_MAX: usize = 50;

/// A move that is known to this process.
#[derive(Debug)]
pub(super) struct Record {
    /// The move as it should be stored.
    pub wanted: Move,
    /// The version and the status that the watch shows.
    pub stored: Option<(Str, MoveStatus)>,
    pub retention: Retention,
    /// False for the move of another process, until this one leads.
    pub is_own: bool,
    /// When the phase began, or when the move was first seen.
    pub since: Instant,
    /// The last write, and when the next one may be sent.
    pub write: Option<(EffectId, Instant)>,
    pub eviction: Eviction,
    /// Why the API server has refused the eviction of the member.
    pub refusal: Option<String>,
}

/// Whether the object is to exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Retention {
    Keep,
    Delete,
    /// Somebody has deleted it. A member that may have left is still brought back.
    Deleted,
}

/// The evictions of the current phase.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Eviction {
    #[default]
    NotSent,
    /// The calls for stateless pods that have no answer yet, with the uids of the pods.
    Displacing(Vec<(EffectId, Str)>),
    Sent(EffectId),
    /// It may still succeed. The last fence, and when the next one is due.
    InDoubt(Option<EffectId>, Instant),
}

impl Record {
    /// `salt` tells it from earlier moves of the same pod.
    pub(super) fn planned(plan: &Plan, database: Str, from: Str, salt: u64, now: Instant) -> Self {
        let PodInfo { key, uid, .. } = &*plan.member;
        let displaced = plan.displaced.iter().map(|pod| DisplacedPod {
            namespace: pod.key.namespace.clone(),
            name: pod.key.name.clone(),
            uid: pod.uid.clone(),
        });
        let spec = MoveSpec {
            database,
            pod: key.name.clone(),
            pod_uid: uid.clone(),
            from,
            to: plan.to.clone(),
            displaced: displaced.collect(),
        };

        let status = first_status(plan, &spec);
        let prefix: String = key.name.chars().take(NAME_PREFIX_MAX).collect();
        let hash = xxh3_64(format!("{uid} {salt} {}", now.0).as_bytes()) >> 24;
        let name = format!("{}-{hash:010x}", prefix.trim_end_matches(['.', '-'])).into();
        let metadata = ObjectMeta { namespace: key.namespace.clone(), name, ..Default::default() };
        Self { is_own: true, ..Self::new(Move { metadata, spec, status }, now) }
    }

    pub(super) fn new(wanted: Move, now: Instant) -> Self {
        Self {
            wanted,
            stored: None,
            retention: Retention::Keep,
            is_own: false,
            since: now,
            write: None,
            eviction: Eviction::NotSent,
            refusal: None,
        }
    }

    pub(super) fn phase(&self) -> MovePhase {
        self.wanted.status.phase
    }

    /// Whether a new leader would find the current phase.
    pub(super) fn is_stored(&self) -> bool {
        self.stored.as_ref().is_some_and(|(_, status)| *status == self.wanted.status)
    }

    /// Whether the member is leaving, although the watch may not show it yet.
    pub(super) fn may_have_evicted(&self) -> bool {
        match self.phase() {
            MovePhase::Evicting => !self.is_own || self.eviction != Eviction::NotSent,
            phase => phase == MovePhase::Returning,
        }
    }

    /// Takes in what the watch shows.
    pub(super) fn observe(&mut self, object: Move) {
        let version = object.metadata.resource_version.clone();
        if self.stored.replace((version, object.status.clone())) != self.stored {
            self.write = None;
        }
        if !self.is_own {
            self.wanted = object;
        }
    }

    /// Sends the write that is missing. Returns when to send it again.
    pub(super) fn store(&mut self, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let key = self.wanted.key();
        let op = match (self.retention, &self.stored) {
            (Retention::Delete, Some(_)) => RepairOp::DeleteMove { key },
            (Retention::Delete | Retention::Deleted, _) => return None,
            _ if self.is_stored() => return None,
            (Retention::Keep, None) => RepairOp::CreateMove { object: self.wanted.clone().into() },
            (Retention::Keep, Some((version, _))) => RepairOp::UpdateMove {
                key,
                resource_version: version.clone(),
                status: self.wanted.status.clone(),
            },
        };

        if self.write.is_none_or(|(_, next)| next <= now) {
            self.write = Some((calls.send_unshared(Op::Repair(op), now), now.plus(SHOWN_WITHIN)));
        }
        self.write.map(|(_, next)| next)
    }
}

fn first_status(plan: &Plan, spec: &MoveSpec) -> MoveStatus {
    let goal = match &*spec.from {
        "" => format!("the pending member gets room on node {}", spec.to),
        from => format!("the database is safer with it on node {} than on {from}", spec.to),
    };

    let (phase, message) = match plan.restriction {
        Some(restriction) => {
            let plan = Command::quorate("plan").namespace(&plan.member.key.namespace);
            (
                MovePhase::Proposed,
                format!("{goal}, but {restriction}. To see the steps, run: {plan}"),
            )
        }
        None if spec.displaced.is_empty() => (MovePhase::Evicting, goal),
        None => (MovePhase::MakingRoom, goal),
    };
    MoveStatus { phase, message: message.into() }
}
