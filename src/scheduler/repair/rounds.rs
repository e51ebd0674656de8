//! Finds and starts moves. A *round* is one pass over all pending members and badly spread groups.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use super::Context;
use super::agenda::{Agenda, Need};
use super::deletions::STUCK_AFTER;
use super::limits::is_wide_outage;
use super::moves::Moves;
use super::planning::Search;
use super::record::Record;
use crate::api::Move;
use crate::model::{Instant, Str};
use crate::moves;
use crate::planted::{Bug, planted};
use crate::queue::QueuedPod;
use crate::safety::Restriction;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::placeholders::NodeRequest;

/// How long the search pauses after starting a move that evicts stateless pods. Their replacements
/// must be scheduled first, or the next search would treat the room that they need as free.
const DISPLACEMENT_PAUSE: Duration = Duration::from_secs(2);
/// How long repair skips a badly spread group that cannot be fixed without a person.
const REST: Duration = Duration::from_secs(30 * 60);
/// The longest time that the search for moves is postponed while pods wait to be scheduled.
const YIELDS_FOR: Duration = Duration::from_secs(10);

#[derive(Debug, Default)]
pub(in crate::scheduler) struct Rounds {
    pub(super) agenda: Agenda,
    /// The pods that found no node, by uid, with a sort key: highest priority first, then oldest.
    pub pending: BTreeMap<Str, (Reverse<i32>, Instant)>,
    /// The search in progress, and the problem that it tries to solve.
    current: Option<(Search, Need)>,
    /// When the search for moves takes its next step. None if no search is in progress.
    next_step: Option<Instant>,
    pub(super) requests: BTreeMap<Need, NodeRequest>,
    started: u64,
}

impl Rounds {
    pub(super) fn due(&self) -> Option<Instant> {
        self.next_step.or(self.agenda.due)
    }

    pub(super) fn is_overdue(&self, now: Instant) -> bool {
        self.due().is_some_and(|due| now.since(due) >= YIELDS_FOR)
    }

    pub(super) fn note_pending(&mut self, queued: &QueuedPod, now: Instant) {
        let order = (Reverse(queued.pod.template.priority), queued.first_seen);
        if self.pending.insert(queued.pod.uid.clone(), order).is_none() {
            self.agenda.hurry(now);
        } else {
            self.agenda.note_change(now);
        }
    }

    /// The uids of the pending pods to search for, most urgent first. Returns no uids mid-search.
    /// `is_open` returns whether to include a pod, or None if the pod is no longer pending.
    pub(super) fn pending(&mut self, is_open: impl Fn(&Str) -> Option<bool>) -> Vec<Str> {
        if self.next_step.is_some() {
            return Vec::new();
        }

        self.pending.retain(|uid, _| is_open(uid).is_some());
        let mut open: Vec<_> =
            self.pending.iter().filter(|(uid, _)| is_open(uid) == Some(true)).collect();
        open.sort_by_key(|(_, order)| **order);
        open.into_iter().map(|(uid, _)| uid.clone()).collect()
    }

    /// Takes one small step of the search for moves. Returns the move that it started, if any.
    pub(super) fn step(
        &mut self,
        pending: Vec<Str>,
        moves: &mut Moves,
        context: &Context<'_>,
        calls: &mut OpenCalls,
    ) -> Option<Move> {
        let now = context.now;
        if self.next_step.is_none() {
            self.begin(pending, moves, context);
            return None;
        }

        self.next_step = Some(now);
        let next =
            || self.agenda.round.pop_front().map(|need| (Search::begin(&need, context), need));
        let Some((mut search, need)) = self.current.take().or_else(next) else {
            self.next_step = None;
            return None;
        };

        if !search.step(context, &moves.unproven_targets(context)) {
            self.current = Some((search, need));
            return None;
        }
        self.conclude(&need, search, moves, context, calls)
    }

    fn begin(&mut self, mut pending: Vec<Str>, moves: &mut Moves, context: &Context<'_>) {
        if !self.agenda.check_changed(context) {
            return;
        }

        pending.retain(|uid| context.cache.pod(uid).is_some_and(|pod| context.is_enabled_for(pod)));
        let needs = self.agenda.begin_round(pending, context.now);
        moves.retain_proposals(&needs, &context.cache.snapshot);
        self.requests.retain(|need, _| needs.contains(need));

        // Schedule another search, as a move that was never stored ends without a watch event.
        if moves.active().next().is_some() {
            self.agenda.note_change(context.now);
        }

        let snapshot = &context.cache.snapshot;
        self.agenda.round.retain(|need| {
            !moves.active().any(|record| need.concerns(&record.wanted().spec.pod_uid, snapshot))
                || planted(Bug::TwoMovesAtOnce)
        });
        if is_wide_outage(&context.view()) || planted(Bug::NeverRepair) {
            self.agenda.round.clear();
        }
        self.next_step = Some(context.now);
    }

    /// Sets the node request for `need`, or clears it in a dry run or while the move has to wait.
    fn request(
        &mut self,
        need: &Need,
        request: Option<NodeRequest>,
        moves: &Moves,
        context: &Context<'_>,
    ) -> Option<()> {
        self.requests.remove(need);
        if context.settings.dry_run {
            return None;
        }
        let request = request?;

        if matches!(need, Need::Spread(_)) {
            let member = &request.member;
            let plan = moves::Move::new(member, context.node_of(member), Str::default());
            let object = plan.object(context.database_of(member)?, "");
            let own_pause = context.history.pause_of(&member.key, context.now);
            if let Some(end) = moves.pause_before(&object, context.now).max(own_pause) {
                self.agenda.wake_at(end);
                return None;
            }
        }
        self.requests.insert(need.clone(), request);
        Some(())
    }

    fn conclude(
        &mut self,
        need: &Need,
        search: Search,
        moves: &mut Moves,
        context: &Context<'_>,
        calls: &mut OpenCalls,
    ) -> Option<Move> {
        let now = context.now;
        let is_solved = search.is_solved();
        let Search { plan, request, may_change, awaits_room, settles_at, .. } = search;
        settles_at.inspect(|at| self.agenda.wake_at(*at));
        if awaits_room {
            self.agenda.wake_at(now.plus(STUCK_AFTER));
        }
        self.request(need, if is_solved { None } else { request }, moves, context);
        match (need, context.history.next_relief(now)) {
            (Need::Spread(key), _) if !may_change => self.agenda.rest(key, now.plus(REST)),
            (_, Some(relief)) if !is_solved => self.agenda.wake_at(relief),
            _ => {}
        }

        let record = plan.and_then(|mut plan| {
            let database = context.database_of(&plan.member)?;
            if let Some(end) = moves.pause_before(&plan.object(database.clone(), ""), now) {
                plan.restrictions.insert(0, Restriction::EarlierMove);
                self.agenda.wake_at(end);
            }
            if context.settings.dry_run && plan.restrictions.is_empty() {
                plan.restrictions.push(Restriction::DryRun);
            }
            self.started += 1;
            Some(Record::planned(&plan, database, self.started, now))
        });
        let (active, proposal) = match record {
            Some(record) if record.phase().is_active() => (Some(record), None),
            other => (None, other),
        };
        if let Some(new) = moves.renew_proposal(need, proposal, &context.cache.snapshot) {
            moves.add(new, context, calls);
        }

        let record = active.filter(|record| moves.has_slot_for(record.wanted(), context.holds))?;
        if let Some(end) = context.history.pause_of(&record.wanted().pod(), now) {
            self.agenda.wake_at(end);
            return None;
        }
        if !record.wanted().spec.displaced.is_empty() {
            self.next_step = Some(now.plus(DISPLACEMENT_PAUSE));
        }

        self.agenda.note_change(now);
        let started = record.wanted().clone();
        moves.add(record, context, calls);
        Some(started)
    }
}
