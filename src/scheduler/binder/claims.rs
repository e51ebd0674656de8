//! Makes the claims of a pod ready before its binding is posted.
//!
//! A binding remembers only the decision for each claim, and whether that decision was written. The
//! next step is derived from the current claims and volumes, so a lost write is sent again, and a
//! restarted scheduler continues where it stopped. Each write has a resourceVersion precondition,
//! so a late write is refused if the object has changed.

use std::time::Duration;

use super::binding::{
    ANSWER_AGE_MAX, Again, BindingState, BindingStep, OpenBinding, Requeue, explain, longer,
    pause_after,
};
use super::calls::OpenCalls;
use crate::cache::Cache;
use crate::framework::{Progress, Write};
use crate::model::{Instant, Str};
use crate::scheduler::effect::{CALL_DEADLINE, Op, Outcome};
use crate::scheduler::event::Reply;
use crate::snapshot::{ClaimDecision, Volumes};

/// A write is sent again if no watch event confirms the write within this time.
const SHOWN_WITHIN: Duration = Duration::from_secs(2);
/// How long to wait after a write that had a conflict, found no object, or may be lost.
const CONFLICT_PAUSE: Duration = Duration::from_millis(250);

/// The writes to claims and volumes that got no answer, and so could still take effect.
#[derive(Debug, Default)]
pub(super) struct LostWrites(Vec<Write>);

impl LostWrites {
    /// Those of these writes that may still be carried out.
    pub(super) fn in_doubt<'a>(&'a self, volumes: &'a Volumes) -> impl Iterator<Item = &'a Write> {
        self.0.iter().filter(|write| may_land(write, volumes))
    }

    /// Remembers a write whose outcome is unknown, and forgets those that can no longer succeed.
    pub(super) fn note_answer(&mut self, write: &Write, outcome: &Outcome, volumes: &Volumes) {
        // These outcomes mean that the object has changed or is gone, so earlier copies must fail.
        let has_moved =
            matches!(outcome, Outcome::Applied(_) | Outcome::Refused { code: 404 | 409, .. });
        self.0.retain(|lost| may_land(lost, volumes) && !(has_moved && lost == write));
        if *outcome == Outcome::Unknown && !self.0.contains(write) {
            self.0.push(write.clone());
        }
    }
}

/// Whether the object still has the version that the write has as its precondition.
fn may_land(write: &Write, volumes: &Volumes) -> bool {
    match write {
        Write::BindVolume { volume, resource_version, .. } => {
            let volume = volumes.volume(volume);
            volume.is_some_and(|volume| volume.resource_version == *resource_version)
        }
        Write::SelectNode { claim, resource_version, .. } => {
            let claim = volumes.claim(claim);
            claim.is_some_and(|claim| claim.resource_version == *resource_version)
        }
    }
}

impl OpenBinding {
    /// Takes the next step to get the pod's claims bound. Posts the binding once they are ready.
    pub(super) fn prepare(
        &mut self,
        calls: &mut OpenCalls,
        cache: &Cache,
        now: Instant,
    ) -> Option<Requeue> {
        self.claims_changed = false;
        let pod = self.pod_now(cache).clone();
        let waited = now.since(self.began_at);
        let snapshot = &cache.snapshot;
        self.claims.iter_mut().for_each(|decision| note_shown(decision, &snapshot.volumes));
        let progress = self.framework.pre_bind(&pod, &self.node, &self.claims, snapshot, waited);
        let is_first = self.state == BindingState::Reserved;
        let takes_time = matches!(progress, Progress::Do(_) | Progress::Wait(_));
        if is_first && takes_time && self.pod.nominated_node != self.node {
            // Nominate the node, so that autoscalers keep it and a new leader tries it first.
            calls.nominate(&pod, &self.node, now);
            self.is_nominated = true;
        }
        // The extenders' answer cannot expire once all claims are written: the node is then fixed.
        let is_expired =
            self.accepted_at.is_some_and(|at| now.since(at) + CALL_DEADLINE > ANSWER_AGE_MAX)
                && !self.claims.iter().all(ClaimDecision::is_written);
        let until = match progress {
            Progress::Done if is_first => return self.post(calls, cache, now),
            Progress::Done => return self.step(BindingStep::Post, calls, cache, now),
            Progress::Wait(pause) => now.plus(pause),
            Progress::Do(_) if now < calls.paused_until => calls.paused_until,
            Progress::Do(_) if is_expired => return Some(Requeue::AtOnce),
            Progress::Do(writes) => {
                // Check that the pod still fits: on a retry, the last check can be seconds old.
                if !is_first && let Some(requeue) = self.recheck_place(cache) {
                    return Some(requeue);
                }
                writes.iter().for_each(|write| self.note_version(write));
                let ops = writes.into_iter().map(|write| Op::Write { write });
                self.writes.extend(ops.map(|op| calls.send(&pod, op, self.answer_within, now)));
                now.plus(SHOWN_WITHIN)
            }
            Progress::Fail(status) => {
                self.report_claims(&status.message(), calls, now);
                let is_lost = self.claims.iter().any(|it| is_lost(it, &snapshot.volumes));
                return Some(if is_lost { Requeue::AfterBackoff } else { Requeue::OnOtherNodes });
            }
        };
        self.state = BindingState::Preparing { until };
        None
    }

    /// Handles the reply to a write to a claim or volume. Returns Some if the binding must end.
    pub(super) fn on_written(
        &mut self,
        write: &Write,
        reply: &Reply,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Requeue> {
        match &reply.outcome {
            Outcome::Applied(_) => {
                if let Some((_, written)) = self.decision_on(write) {
                    *written = true;
                }
            }
            Outcome::Refused { code: 429, retry_after } => {
                let until = now.plus(pause_after(*retry_after));
                self.state = BindingState::Waiting { until, then: Again::Prepare };
            }
            // The object has changed or is deleted, or the write may be lost. Check again soon.
            Outcome::Refused { code: 404 | 409, .. } | Outcome::NotSent | Outcome::Unknown => {
                if reply.outcome == Outcome::Unknown {
                    self.answer_within = longer(self.answer_within, 2);
                }
                self.state = BindingState::Preparing { until: now.plus(CONFLICT_PAUSE) };
            }
            Outcome::Refused { .. } => {
                let object = match write {
                    Write::BindVolume { volume, .. } => format!("persistentvolumes {volume:?}"),
                    Write::SelectNode { claim, .. } => {
                        format!("persistentvolumeclaims {:?}", claim.name)
                    }
                };
                let reason = explain(&reply.outcome, &reply.message, self.answer_within);
                self.report_claims(&format!("failed to patch {object}: {reason}"), calls, now);
                return Some(Requeue::AfterBackoff);
            }
        }
        None
    }

    /// Records the write's resourceVersion precondition. If the object later has another version
    /// but lacks the written value, somebody else has changed the object.
    fn note_version(&mut self, write: &Write) {
        let (Write::BindVolume { resource_version: sent, .. }
        | Write::SelectNode { resource_version: sent, .. }) = write;
        if let Some((version, _)) = self.decision_on(write) {
            *version = sent.clone();
        }
    }

    /// The fields `resource_version` and `written` of the decision for the write's claim.
    fn decision_on(&mut self, write: &Write) -> Option<(&mut Str, &mut bool)> {
        let (Write::BindVolume { claim, .. } | Write::SelectNode { claim, .. }) = write;
        let decision = self.claims.iter_mut().find(|decision| decision.claim() == claim)?;
        let (ClaimDecision::Bind { resource_version, written, .. }
        | ClaimDecision::Provision { resource_version, written, .. }) = decision;
        Some((resource_version, written))
    }
}

/// Marks a decision as written if the cached claim or volume has the value, as replies can be lost.
fn note_shown(decision: &mut ClaimDecision, volumes: &Volumes) {
    let claim = volumes.claim(decision.claim());
    match decision {
        ClaimDecision::Provision { node, written, .. } => {
            *written |= claim.is_some_and(|claim| claim.selected_node.as_ref() == Some(node));
        }
        ClaimDecision::Bind { volume, written, .. } => {
            let volume = volumes.volume(volume).filter(|volume| volume.claim.is_some());
            *written |= volume.zip(claim).is_some_and(|(volume, claim)| volume.is_for(claim));
        }
    }
}

/// Whether the claim or its chosen volume is gone, or another claim has that volume. The node is
/// not to blame for this, and avoiding it could put the pod beside a sibling.
fn is_lost(decision: &ClaimDecision, volumes: &Volumes) -> bool {
    let Some(claim) = volumes.claim(decision.claim()) else { return true };
    let ClaimDecision::Bind { volume, .. } = decision else { return false };
    volumes.volume(volume).is_none_or(|volume| volume.claim.is_some() && !volume.is_for(claim))
}
