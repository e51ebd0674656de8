//! Runs one simulated process with its watch feeds, its leader election and its reports, on one
//! clock. In the daemon, tokio connects these parts. A process starts with no state, and none
//! survives its end.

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
use crate::watch::{Failure, Page, Request, StreamEvent};

/// How often the cache is compared with a list. Audits are frequent enough to overlap with every
/// kind of fault.
const AUDIT_EVERY: Duration = Duration::from_secs(50);

pub(crate) struct ProcessHost {
    /// How many processes have been started in this replica's slot, including this one.
    pub incarnation: u32,
    pub clock: SkewedClock,
    pub process: Process,
    /// When the process was asked to stop, on its own clock.
    pub stops_since: Option<Instant>,
    feeds: Vec<Feed>,
    /// The feeds of the kinds of admission, of which the simulated API servers have no objects.
    admission_feeds: Vec<Feed>,
    /// The leader election. None if the run has only one process.
    election: Option<Election>,
    /// Whether the scheduler has stopped, and the process only keeps running to release the lease.
    resigns: bool,
    reports: Reports,
    /// The writes of pod conditions that are queued and not sent yet.
    conditions: FxHashMap<EffectId, Effect>,
    /// The namespace of each write of a condition that is in flight.
    writing: FxHashMap<EffectId, Str>,
    /// The calls whose answer the process still awaits. Only the first answer to each is delivered.
    awaited: FxHashSet<EffectId>,
    dice: Dice,
    /// Random numbers for the feeds of kinds that the simulated API servers lack. These feeds get
    /// an immediate answer without faults, so that such a kind does not change the run of a seed.
    spare_dice: Dice,
    /// Whether the API servers have the kind Move.
    pub has_moves: bool,
}

/// The output of one turn, in which a process reads its input and decides.
#[derive(Debug, Default)]
pub(crate) struct Turn {
    /// The calls that the process wants to send.
    pub effects: Vec<Effect>,
    pub asks: Vec<(Kind, Ask)>,
    /// The kinds whose changes were passed to the scheduler in this turn.
    pub delivered: Vec<Kind>,
    /// The calls about the lease that the process sends.
    pub stands: Vec<lease::LeaseCall>,
    /// Why the process has exited in this turn. None if it still runs.
    pub ended: Option<&'static str>,
    /// The latest time for the next turn, on the clock of the process.
    pub wake: Instant,
}

impl ProcessHost {
    pub(crate) fn new(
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
        let admission = process.admission_kinds().into_iter().map(|kind| Feed::new(kind, None));
        Self {
            admission_feeds: admission.collect(),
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

    /// Passes a message of a list or a watch to the feed of its kind. `number` identifies the
    /// request that it answers. Returns whether the feed expected the message.
    pub(crate) fn hear(
        &mut self,
        now: Instant,
        kind: Kind,
        number: u64,
        message: &Message,
    ) -> bool {
        let random = self.dice.number();
        let feed = self.feeds.get_mut(kind as usize);
        feed.is_some_and(|feed| feed.hear(now, number, message.read(), random))
    }

    /// Records that a call was sent, so that its answer is awaited.
    pub(crate) fn sent(&mut self, id: EffectId) {
        self.awaited.insert(id);
    }

    /// Passes the answer to a call, or its timeout, to the process. Returns false and does nothing
    /// if the call was already answered.
    pub(crate) fn answer(&mut self, now: Instant, reply: Reply) -> bool {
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

    /// Asks the process to stop, as SIGTERM does.
    pub(crate) fn stop(&mut self, now: Instant) {
        self.stops_since.get_or_insert(now);
        self.process.stop(now);
    }

    /// Notes that the process has not run before `now`, because it was paused or its clock has
    /// jumped. Its time to stop begins again.
    pub(crate) fn skip_to(&mut self, now: Instant) {
        self.stops_since = self.stops_since.map(|_| self.clock.read(now));
    }

    /// Passes the answer to a call about the lease to the election.
    pub(crate) fn elected(&mut self, now: Instant, number: u64, answer: lease::LeaseAnswer) {
        let random = self.dice.number();
        if let Some(election) = &mut self.election {
            election.answered(now, number, answer, random);
        }
    }

    /// Runs one turn: passes new events to the process, lets it decide, and collects the
    /// requests of the feeds.
    pub(crate) fn turn(&mut self, now: Instant) -> Turn {
        let mut turn = Turn::default();
        let elect_again = self.elect(now, &mut turn);
        if self.resigns {
            turn.wake = elect_again;
            return turn;
        }
        self.list_admission(now);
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

    /// Answers the feeds of admission at once and without faults: there are no such objects.
    fn list_admission(&mut self, now: Instant) {
        for feed in &mut self.admission_feeds {
            let mut asks = Vec::new();
            feed.drive(now, &mut || 0, &mut asks);
            for Ask { number, request, .. } in asks {
                let resource_version = Str::from("1");
                let answer = if matches!(request, Request::List { .. }) {
                    Heard::Page(Page {
                        items: Vec::new(),
                        unreadable: Vec::new(),
                        resource_version,
                        continue_token: Str::default(),
                    })
                } else {
                    feed.hear(now, number, Heard::Opened, 0);
                    Heard::Event(StreamEvent::Bookmark { resource_version, ends_list: true })
                };
                feed.hear(now, number, answer, 0);
            }
            if feed.has_news() {
                self.process.accept(now, feed.deliver());
            }
        }
    }

    /// Ends a process whose scheduler has stopped. If there is a leader election and none of the
    /// process's calls can still change the cluster (`settled`), it releases the lease first.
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

    /// Carries out the due steps of the leader election. Returns when to call again.
    fn elect(&mut self, now: Instant, turn: &mut Turn) -> Instant {
        let Some(election) = &mut self.election else { return Instant(u64::MAX) };
        loop {
            let step = election.next(now, self.dice.number());
            let standing = Standing::after(&step, election.term());
            self.process.stand(standing);
            if matches!(standing, Standing::Leading(_)) {
                self.feeds.iter_mut().chain(&mut self.admission_feeds).for_each(Feed::lead);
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
