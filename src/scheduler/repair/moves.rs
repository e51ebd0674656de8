//! All Move objects, and the rules about how many run at a time.

use std::collections::{BTreeMap, BTreeSet};

use super::Context;
use super::agenda::Need;
use super::limits::{DAY, HOUR};
use super::record::{REFUSAL_PAUSE, Record, Retention};
use super::running::Running;
use crate::api::{Change, Move, MovePhase, Object};
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::moves::occupies_target;
use crate::planted::{Bug, planted};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::holds::Holds;
use crate::scheduler::{Outcome, Reply};
use crate::snapshot::{NodeSet, Snapshot};

/// The most moves in progress, in the cluster and in one namespace.
const ACTIVE_MAX: usize = 16;
const ACTIVE_IN_NAMESPACE_MAX: usize = 4;
/// The most proposals, in the cluster and in one namespace.
const PROPOSED_MAX: usize = 200;
const PROPOSED_IN_NAMESPACE_MAX: usize = 20;
/// The most finished Moves kept. Moves are normally kept for a day; any excess goes oldest first.
const ENDED_MAX: usize = 500;

#[derive(Debug, Default)]
pub(super) struct Moves {
    records: BTreeMap<PodKey, Record>,
    /// Whether a record has changed since the last call of `advance`.
    is_changed: bool,
    pub due: Option<Instant>,
    has_active: bool,
}

impl Moves {
    /// Applies a watch event. Returns the Move if new to this process and not in phase `Proposed`.
    pub(super) fn observe(&mut self, change: Change<Move>, now: Instant) -> Option<&Move> {
        let key = change.key();
        self.is_changed = true;

        let Change::Upsert(object) = change else {
            let record = self.records.get_mut(&key)?;
            record.stored = None;
            record.retention = Retention::Deleted;
            if !record.phase().is_active() || !record.is_own {
                self.records.remove(&key);
            }
            return None;
        };

        let is_new = !self.records.contains_key(&key);
        let record = self.records.entry(key).or_insert_with(|| Record::new(Move::default(), now));
        record.observe(*object, now);
        (is_new && record.phase() != MovePhase::Proposed).then_some(record.wanted())
    }

    pub(super) fn active(&self) -> impl Iterator<Item = &Record> {
        let any = self.has_active || self.is_changed;
        self.records.values().take_while(move |_| any).filter(|record| record.phase().is_active())
    }

    /// The uids of the members that moves in progress might already have evicted.
    pub(super) fn leaving(&self) -> impl Iterator<Item = Str> {
        let forgets = planted(Bug::TwoMovesAtOnce) || planted(Bug::PreemptDuringMove);
        let evicting = self.active().filter(move |record| record.may_have_evicted() && !forgets);
        evicting.map(|record| record.wanted().spec.pod_uid.clone())
    }

    /// Whether `advance` has nothing to do.
    pub(super) fn is_idle(&self, now: Instant) -> bool {
        !self.has_active && !self.is_changed && self.due.is_none_or(|due| now < due)
    }

    /// Whether the limits on concurrent moves let `new` start. Each target node and each database
    /// has one move at a time. A move for a pending member is exempt from the limit per database.
    pub(super) fn has_slot_for(&self, new: &Move, holds: &Holds) -> bool {
        let namespace = &new.metadata.namespace;
        // Count a finished move until its end is stored: a new leader would see it as running.
        let is_open = |record: &&Record| {
            record.phase().is_active()
                || record.stored.as_ref().is_some_and(|(_, status)| status.phase.is_active())
        };
        let active: Vec<_> = self.records.values().filter(is_open).map(Record::wanted).collect();
        let beside: Vec<_> =
            active.iter().filter(|one| one.metadata.namespace == *namespace).collect();

        let conflicts = beside.iter().any(|other| {
            let is_same_database =
                other.spec.database == new.spec.database && !planted(Bug::TwoMovesAtOnce);
            other.spec.pod_uid == new.spec.pod_uid
                || (is_same_database && !new.spec.from.is_empty())
        });
        let mut others = self.active().map(|record| record.wanted());
        let is_target_taken = others
            .any(|other| other.spec.to == new.spec.to && holds.has(&other.pod(), &new.spec.to));
        !conflicts
            && !is_target_taken
            && active.len() < ACTIVE_MAX
            && beside.len() < ACTIVE_IN_NAMESPACE_MAX
    }

    /// The nodes that running members are moving to, or where a member is down after a failed move.
    pub(super) fn unproven_targets(&self, context: &Context<'_>) -> NodeSet {
        let view = context.view();
        let all = self.records.values().map(Record::wanted);
        let unproven = all.filter(|object| occupies_target(object, &view, &context.domains));
        unproven.filter_map(|object| view.nodes().find(&object.spec.to)).collect()
    }

    /// Until when `new` must wait: an hour after a move in the same database failed, or after the
    /// same member was moved off the same node. None means no wait. Pending members never wait.
    pub(super) fn pause_before(&self, new: &Move, now: Instant) -> Option<Instant> {
        let is_reason = |record: &&Record| {
            let old = record.wanted();
            let is_undone = record.phase() == MovePhase::Succeeded
                && (&old.spec.pod, &old.spec.from) == (&new.spec.pod, &new.spec.from);
            old.is_of_same_database(new) && (is_undone || record.phase() == MovePhase::Failed)
        };
        let ends = self.records.values().filter(is_reason).map(|one| one.executor.since.plus(HOUR));
        ends.max().filter(|end| now < *end && !new.spec.from.is_empty())
    }

    /// Withdraws the proposals for `need` that differ from `new`. Returns `new` if it is not yet
    /// proposed and the limits on the number of proposals allow it.
    pub(super) fn renew_proposal(
        &mut self,
        need: &Need,
        new: Option<Record>,
        snapshot: &Snapshot,
    ) -> Option<Record> {
        let wanted = new.as_ref().map(|record| record.wanted());
        let is_same = |old: &Move| {
            // Ignore the target, so that the proposal does not flap between equally good nodes.
            wanted.is_some_and(|new| {
                new.spec.pod_uid == old.spec.pod_uid
                    && new.spec.needs_person == old.spec.needs_person
            })
        };
        self.withdraw(|old| old.is_for(need, snapshot) && !is_same(old.wanted()));

        let proposed: Vec<&Move> = self.proposed().map(|record| record.wanted()).collect();
        let namespace = &wanted?.metadata.namespace;
        let beside = proposed.iter().filter(|old| old.metadata.namespace == *namespace).count();
        let has_room = proposed.len() < PROPOSED_MAX && beside < PROPOSED_IN_NAMESPACE_MAX;
        let is_new = !proposed.into_iter().any(is_same);
        if !has_room || !is_new {
            return None;
        }
        new.map(|new| Record { need: Some(need.clone()), ..new })
    }

    /// Withdraws the proposed moves that address none of `needs`.
    pub(super) fn retain_proposals(&mut self, needs: &BTreeSet<Need>, snapshot: &Snapshot) {
        self.withdraw(|old| !needs.iter().any(|need| old.is_for(need, snapshot)));
    }

    pub(super) fn add(&mut self, mut record: Record, context: &Context<'_>, calls: &mut OpenCalls) {
        let reason = if record.phase().is_active() { "MoveStarted" } else { "MoveProposed" };
        Running { record: &mut record, context, calls }.report("Normal", reason);
        self.records.insert(record.wanted().key(), record);
        self.is_changed = true;
    }

    pub(super) fn on_reply(&mut self, reply: &Reply, context: &Context<'_>, calls: &mut OpenCalls) {
        self.is_changed = true;
        // After a conflict or a 429, the write is simply sent again.
        let is_refused =
            matches!(reply.outcome, Outcome::Refused { code, .. } if code != 409 && code != 429);

        for record in self.records.values_mut() {
            let is_write = record.write.is_some_and(|(id, _)| id == reply.id);
            if is_write && is_refused {
                let cause = reply.cause();
                tracing::warn!(r#move = %record.wanted().key(), %cause, "A move was not stored.");
                if record.stored.is_none() && record.phase().is_active() {
                    Running { record, context, calls }
                        .cancel(&format!("it was not stored: {cause}"));
                }
                record.write = Some((reply.id, context.now.plus(REFUSAL_PAUSE)));
            } else if record.phase().is_active() {
                Running { record, context, calls }.on_reply(reply);
            }
        }
    }

    /// Takes the next step of each move, and writes changed Move objects to the API server.
    pub(super) fn advance(&mut self, context: &Context<'_>, calls: &mut OpenCalls) {
        let now = context.now;
        self.expire(now);

        let of_commands = self.active().map(Record::wanted).filter(|one| one.is_of_command());
        let of_commands: Vec<Move> = of_commands.cloned().collect();

        let mut times = Vec::new();
        for record in self.records.values_mut() {
            if let Some(end) = record.left_to_command().filter(|end| now < *end) {
                times.push(end);
                continue;
            }
            let has_rival = of_commands.iter().any(|other| {
                other.is_of_same_database(record.wanted()) && other.key() != record.wanted().key()
            });
            let mut running = Running { record, context, calls };
            if !running.record.is_own {
                running.adopt();
            }
            if running.record.phase().is_active() {
                times.extend(running.advance(has_rival));
            }
            if !has_ended(record) || record.stored.is_some() {
                times.extend(record.store(calls, now));
            }
            if has_ended(record) && record.retention == Retention::Keep {
                times.push(record.executor.since.plus(DAY));
            }
        }

        self.due = times.into_iter().min();
        self.is_changed = false;
        self.has_active = self.records.values().any(|one| one.phase().is_active());
        for (phase, name) in MovePhase::OPEN {
            metrics::moves(name, self.records.values().filter(|one| one.phase() == phase).count());
        }
    }

    /// Marks old finished Moves for deletion. Forgets finished or withdrawn Moves once not stored.
    fn expire(&mut self, now: Instant) {
        self.records.retain(|_, record| {
            let is_over = has_ended(record) || record.retention == Retention::Delete;
            !is_over || record.stored.is_some()
        });

        let mut ended: Vec<&mut Record> =
            self.records.values_mut().filter(|one| has_ended(one)).collect();
        ended.sort_by_key(|record| std::cmp::Reverse(record.executor.since));
        for (position, record) in ended.into_iter().enumerate() {
            if position >= ENDED_MAX || now.since(record.executor.since) >= DAY {
                record.retention = Retention::Delete;
            }
        }
    }

    fn proposed(&self) -> impl Iterator<Item = &Record> {
        let kept = self.records.values().filter(|record| record.retention == Retention::Keep);
        kept.filter(|record| record.phase() == MovePhase::Proposed)
    }

    fn withdraw(&mut self, is_outdated: impl Fn(&Record) -> bool) {
        let proposed = self.records.values_mut().filter(|one| one.phase() == MovePhase::Proposed);
        for record in proposed.filter(|record| is_outdated(record)) {
            record.retention = Retention::Delete;
            self.is_changed = true;
        }
    }
}

fn has_ended(record: &Record) -> bool {
    !record.phase().is_active() && record.phase() != MovePhase::Proposed
}
