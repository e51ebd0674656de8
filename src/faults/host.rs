//! Where a process runs: its feeds, its candidate for the lease and its reports, on one clock. In
//! the daemon tokio connects them. A process starts from nothing and leaves nothing behind.

use std::time::Duration;

use rustc_hash::{FxHashMap, FxHashSet};

use super::clock::SkewedClock;
use super::dice::Dice;
use super::events::Who;
use super::messages::Message;
use crate::api::Kind;
use crate::lease::{self, Election};
use crate::model::{Instant, Str};
use crate::process::{
    Ask, CallSlots, Feed, Heard, Process, ProcessStep, Reports, Standing, Statement, Tap,
};
use crate::scheduler::{Effect, EffectId, Op, Outcome, Reply, Scheduler};
use crate::watch::Failure;

/// How often the cache is compared with a list: often enough to meet every fault.
const AUDIT_EVERY: Duration = Duration::from_secs(50);

pub struct ProcessHost {
    /// How often a process has been started here.
    pub incarnation: u32,
    pub clock: SkewedClock,
    pub process: Process,
    /// When the process was asked to stop, on its own clock.
    pub stops_since: Option<Instant>,
    feeds: Vec<Feed>,
    /// None where nobody else may write.
    election: Option<Election>,
    /// The process has ended, and only its candidate is left to release the lease.
    resigns: bool,
    reports: Reports,
    /// Conditions that wait for a writer.
    conditions: FxHashMap<EffectId, Effect>,
    /// The namespaces in which conditions are being written.
    writing: FxHashMap<EffectId, Str>,
    /// The calls that somebody waits for. Each is answered once.
    awaited: FxHashSet<EffectId>,
    dice: Dice,
    /// For kinds that the API servers of the model do not have. They answer at once and without
    /// faults, so that such a kind does not change what happens with a seed.
    spare_dice: Dice,
    /// Whether the API servers have the kind Move.
    pub has_moves: bool,
}

/// What a turn leads to.
#[derive(Debug, Default)]
pub struct Turn {
    /// The calls that leave.
    pub effects: Vec<Effect>,
    pub asks: Vec<(Kind, Ask)>,
    /// The kinds whose changes the process has taken in.
    pub delivered: Vec<Kind>,
    /// Calls about the lease.
    pub stands: Vec<lease::LeaseCall>,
    /// Nothing is left of the process, for this reason.
    pub ended: Option<&'static str>,
    /// When to turn again at the latest, on the clock of the process.
    pub wake: Instant,
}

impl ProcessHost {
    pub fn new(
        who: Who,
        clock: SkewedClock,
        now: Instant,
        scheduler: Scheduler,
        tap: Option<Box<dyn Tap + Send>>,
        election: Option<Election>,
        seed: u64,
    ) -> Self {
        let Who { seat, incarnation } = who;
        let process = Process::new(scheduler, CallSlots::default(), election.is_some(), tap, now);
        let feeds = Kind::WATCHED.iter().map(|kind| Feed::new(*kind, Some(AUDIT_EVERY)));
        Self {
            incarnation,
            clock,
            process,
            stops_since: None,
            feeds: feeds.collect(),
            election,
            resigns: false,
            reports: Reports::default(),
            conditions: FxHashMap::default(),
            writing: FxHashMap::default(),
            awaited: FxHashSet::default(),
            dice: Dice::new(seed, &format!("process {seat}.{incarnation}")),
            spare_dice: Dice::new(seed, "missing kinds"),
            has_moves: false,
        }
    }

    /// Something came for a feed. Returns whether it was awaited.
    pub fn hear(&mut self, now: Instant, kind: Kind, number: u64, message: &Message) -> bool {
        let random = self.dice.number();
        let feed = self.feeds.get_mut(kind as usize);
        feed.is_some_and(|feed| feed.hear(now, number, message.read(), random))
    }

    /// A call leaves, and its answer is awaited.
    pub fn sent(&mut self, id: EffectId) {
        self.awaited.insert(id);
    }

    /// The answer to a call came, or nobody waits for it any longer. Returns whether it is the
    /// first one.
    pub fn answer(&mut self, now: Instant, reply: Reply) -> bool {
        let is_first = self.awaited.remove(&reply.id) || reply.outcome == Outcome::NotSent;
        if is_first {
            if let Some(namespace) = self.writing.remove(&reply.id) {
                self.reports.written();
                self.reports.leave(&namespace);
            }
            self.process.answer(now, reply);
        }
        is_first
    }

    /// SIGTERM.
    pub fn stop(&mut self, now: Instant) {
        self.stops_since.get_or_insert(now);
        self.process.stop(now);
    }

    /// The answer to a call about the lease came.
    pub fn elected(&mut self, now: Instant, number: u64, answer: lease::LeaseAnswer) {
        let random = self.dice.number();
        if let Some(election) = &mut self.election {
            election.answered(now, number, answer, random);
        }
    }

    /// Hands the process what has come, lets it decide, and lets the feeds ask.
    pub fn turn(&mut self, now: Instant) -> Turn {
        let mut turn = Turn::default();
        let elect_again = self.elect(now, &mut turn);
        if self.resigns {
            turn.wake = elect_again;
            return turn;
        }
        let mut deliveries: Vec<_> = self.feeds.iter_mut().filter(|feed| feed.has_news()).collect();
        if self.dice.permille(500) {
            deliveries.reverse();
        }
        for feed in deliveries {
            let delivery = feed.deliver();
            turn.delivered.extend(delivery.kind);
            self.process.accept(now, delivery);
        }
        let mut effects = Vec::new();
        match self.process.turn(now, &mut effects) {
            ProcessStep::Wait(until) => turn.wake = until.min(elect_again),
            ProcessStep::Lost => turn.ended = Some("has lost the lease"),
            ProcessStep::Stopped { settled } => self.end(settled, now, &mut turn),
        }
        for effect in effects {
            self.carry_out(effect, now, &mut turn);
        }
        self.write_conditions(&mut turn);
        for (feed, kind) in self.feeds.iter_mut().zip(Kind::WATCHED) {
            let mut asks = Vec::new();
            if kind.is_gated() && !(*kind == Kind::Move && self.has_moves) {
                feed.drive(now, &mut || self.spare_dice.number(), &mut asks);
                for ask in asks {
                    let missing = Heard::Failed(Failure::with_code(404, "NotFound"));
                    feed.hear(now, ask.number, missing, 0);
                }
                continue;
            }
            turn.wake = turn.wake.min(feed.drive(now, &mut || self.dice.number(), &mut asks));
            turn.asks.extend(asks.into_iter().map(|ask| (*kind, ask)));
        }
        turn
    }

    /// The process has stopped. Where nothing of it can change the cluster any more, the lease is
    /// released before all ends.
    fn end(&mut self, settled: bool, now: Instant, turn: &mut Turn) {
        match &mut self.election {
            Some(election) if settled => {
                election.resign(now);
                self.resigns = true;
                turn.wake = now;
            }
            _ => turn.ended = Some("has stopped"),
        }
    }

    fn carry_out(&mut self, effect: Effect, now: Instant, turn: &mut Turn) {
        match effect.op {
            Op::Record { .. } => {}
            Op::PatchCondition { .. } => {
                let Some(statement) = Statement::of(effect.clone()) else { return };
                self.conditions.insert(effect.id, effect);
                if let Some(id) = self.reports.add_condition(statement) {
                    self.conditions.remove(&id);
                    self.process.answer(now, Reply::new(id, Outcome::NotSent));
                }
            }
            _ => turn.effects.push(effect),
        }
    }

    fn write_conditions(&mut self, turn: &mut Turn) {
        while let Some(job) = self.reports.next(self.process.open_calls() > 0) {
            let namespace = job.namespace().clone();
            let crate::process::ReportJob::Condition(Statement { id, .. }) = job else { continue };
            turn.effects.extend(self.conditions.remove(&id));
            self.writing.insert(id, namespace);
        }
    }

    /// Does what the election wants. Returns when to ask again.
    fn elect(&mut self, now: Instant, turn: &mut Turn) -> Instant {
        let Some(election) = &mut self.election else { return Instant(u64::MAX) };
        loop {
            let step = election.next(now, self.dice.number());
            let standing = Standing::after(&step, election.term());
            self.process.stand(standing);
            if matches!(standing, Standing::Leading(_)) {
                self.feeds.iter_mut().for_each(|feed| feed.lead());
            }
            match step {
                lease::ElectionStep::Send(call) => turn.stands.push(call),
                lease::ElectionStep::Wait(until) => return until,
                lease::ElectionStep::Lost => return now,
                lease::ElectionStep::Ended { .. } => {
                    turn.ended = Some("has released the lease");
                    return now;
                }
            }
        }
    }
}
