//! What the daemon knows of itself: which kinds are listed, whether it leads, how old its state is,
//! and how it ends. The scheduler is in the middle.

use std::collections::BTreeSet;
use std::time::Duration;

use super::admission::AdmissionFeeds;
use super::calls::CallSlots;
use super::feed::Delivery;
use crate::api::{Kind, Need};
use crate::lease::{self, Term};
use crate::model::Instant;
use crate::planted::{Bug, planted};
use crate::scheduler::{Credit, Effect, Event, Op, Outcome, Reply, Scheduler};
use crate::watch::SILENCE_MAX;

/// The process turns at least this often while it is well.
pub(crate) const TURN_MAX: Duration = Duration::from_secs(10);
/// How long the end waits for the answers to calls.
const ANSWERS_WAIT_MAX: Duration = Duration::from_secs(5);
/// After so many turns in a row that came to nothing, though the next was due at once, each one
/// waits this long: whatever goes wrong, the process does not keep a core busy.
const IDLE_TURNS_MAX: u32 = 1_000;
const IDLE_PAUSE: Duration = Duration::from_millis(10);

/// Whether this process may write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Standing {
    /// Another one leads, or nobody does.
    Standby,
    Leading(Term),
    /// It led and no longer does: it has to end.
    Lost,
}

/// What comes after a turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ProcessStep {
    /// Turn again once something happens, or then at the latest.
    Wait(Instant),
    /// The lease is lost, and the process ends at once.
    Lost,
    /// The process ends as it was asked to.
    Stopped {
        /// No binding of this process can land any more, so that another one may lead.
        settled: bool,
    },
}

/// Sees all that goes into the scheduler and comes out of it.
pub(crate) trait Tap {
    fn observe(&mut self, at: Instant, event: &Event);

    fn advance(&mut self, now: Instant, credit: Credit, effects: &[Effect]);
}

/// The scheduler, with all that decides what it is told and what it may do.
pub(crate) struct Process {
    scheduler: Scheduler,
    calls: CallSlots,
    tap: Option<Box<dyn Tap + Send>>,
    synced: BTreeSet<Kind>,
    /// The kinds that have caught up with the previous leader.
    caught_up: BTreeSet<Kind>,
    admission: AdmissionFeeds,
    /// When pods and nodes were last known to be current.
    pods_heard: Option<Instant>,
    nodes_heard: Option<Instant>,
    /// None where nobody elects a leader.
    standing: Option<Standing>,
    /// The term that the scheduler knows of.
    term: Option<Term>,
    /// It is to end, and waits for answers until then.
    ends_by: Option<Instant>,
    /// Turns in a row that came to nothing, and after which the next was due at once.
    idle_turns: u32,
}

impl Standing {
    /// What follows from a step of the election, in this term.
    pub(crate) fn after(step: &lease::ElectionStep, term: Option<Term>) -> Self {
        match (step, term) {
            (lease::ElectionStep::Lost, _) => Self::Lost,
            (_, Some(term)) => Self::Leading(term),
            (_, None) => Self::Standby,
        }
    }
}

impl Process {
    /// A process that is one of several where `elects` is true: then it writes nothing before it
    /// leads.
    pub(crate) fn new(
        scheduler: Scheduler,
        calls: CallSlots,
        elects: bool,
        tap: Option<Box<dyn Tap + Send>>,
        now: Instant,
    ) -> Self {
        // Only repair evicts pods that have to return, so only it needs the rules of admission.
        let rules = if scheduler.repair_settings().is_some() { Kind::ADMISSION } else { &[] };
        let mut process = Self {
            scheduler,
            calls,
            tap,
            synced: BTreeSet::new(),
            caught_up: BTreeSet::new(),
            admission: AdmissionFeeds::new(rules),
            pods_heard: None,
            nodes_heard: None,
            standing: elects.then_some(Standing::Standby),
            term: None,
            ends_by: None,
            idle_turns: 0,
        };
        if elects {
            process.observe(now, Event::Lease(None));
        }
        process.tell_of_admission(now);
        process
    }

    /// The kinds that need a feed, apart from [`Kind::WATCHED`].
    pub(crate) fn admission_kinds(&self) -> Vec<Kind> {
        self.admission.kinds().collect()
    }

    pub(crate) fn scheduler(&self) -> &Scheduler {
        &self.scheduler
    }

    /// How many calls have no answer yet.
    pub(crate) fn open_calls(&self) -> usize {
        self.calls.open()
    }

    /// Whether every kind that scheduling needs has been listed once.
    pub(crate) fn is_synced(&self) -> bool {
        self.synced.len() == Kind::WATCHED.len()
    }

    /// Whether this process may write now.
    pub(crate) fn leads(&self, now: Instant) -> bool {
        self.standing.is_none() || self.term.is_some_and(|term| !term.is_over(now))
    }

    /// Takes in what a feed delivers.
    pub(crate) fn accept(&mut self, now: Instant, delivery: Delivery) {
        let Delivery { kind, events, told } = delivery;
        for event in events {
            self.observe(now, event);
        }
        let Some(kind) = kind else { return };
        if kind.need() == Need::Admission {
            self.admission.note(kind, told);
            return self.tell_of_admission(now);
        }
        match kind {
            Kind::Pod => self.pods_heard = told.heard,
            Kind::Node => self.nodes_heard = told.heard,
            _ => {}
        }
        if told.synced && self.synced.insert(kind) {
            let is_first = self.synced.len() == 1;
            if self.is_synced() || is_first && planted(Bug::SyncedAtFirstList) {
                tracing::info!("All kinds are listed.");
                self.observe(now, Event::Synced);
            }
        }
        if told.caught_up && self.caught_up.insert(kind) && self.has_caught_up() {
            tracing::info!("The caches have caught up with the previous leader.");
        }
    }

    /// Takes in the answer to a call.
    pub(crate) fn answer(&mut self, now: Instant, reply: Reply) {
        if let Some(reply) = self.calls.answered(reply, now) {
            self.observe(now, Event::Reply(reply));
        }
    }

    /// The election has come to this.
    pub(crate) fn stand(&mut self, standing: Standing) {
        self.standing = Some(standing);
    }

    /// The process is to end. It decides nothing more, and waits for the answers to its calls, so
    /// that no binding is left in doubt.
    pub(crate) fn stop(&mut self, now: Instant) {
        if planted(Bug::LoseStop) && self.calls.open() > 0 {
            return;
        }
        self.ends_by.get_or_insert(now.plus(ANSWERS_WAIT_MAX));
    }

    /// Lets the scheduler decide, and adds to `out` what is to be carried out now.
    pub(crate) fn turn(&mut self, now: Instant, out: &mut Vec<Effect>) -> ProcessStep {
        if self.standing == Some(Standing::Lost) {
            return ProcessStep::Lost;
        }
        self.take_term(now);
        self.tell_of_admission(now);
        self.send(now, out);
        if let Some(until) = self.ends_by {
            return self.end(now, until, out);
        }
        let wake = self.advance(now, self.credit(now), out);
        self.send(now, out);
        if planted(Bug::WakeInThePast) {
            return ProcessStep::Wait(Instant(0));
        }
        let wakes = [
            wake,
            self.admission.awaited_until(now),
            self.calls.next_due(),
            Some(now.plus(TURN_MAX)),
        ];
        let wake = wakes.into_iter().flatten().min().unwrap_or(now);
        let is_idle = wake <= now && out.is_empty();
        self.idle_turns = if is_idle { self.idle_turns.saturating_add(1) } else { 0 };
        let pause = if self.idle_turns < IDLE_TURNS_MAX { Duration::ZERO } else { IDLE_PAUSE };
        ProcessStep::Wait(wake.max(now.plus(pause)))
    }

    /// Tells the scheduler of a term, once it knows all that happened before it, and of every
    /// renewal.
    fn take_term(&mut self, now: Instant) {
        let Some(Standing::Leading(mut term)) = self.standing else { return };
        self.admission.lead(now);
        let is_ready = self.has_caught_up() && self.admission.awaited_until(now).is_none();
        let is_known =
            self.term == Some(term) || self.term.is_some() && planted(Bug::OverlookRenewal);
        if is_known || !(is_ready || planted(Bug::LeadAtOnce)) {
            return;
        }
        self.term = Some(term);
        if planted(Bug::BindAfterLeaseLoss) {
            term.not_after = Instant(u64::MAX);
        }
        self.observe(now, Event::Lease(Some(term)));
    }

    fn tell_of_admission(&mut self, now: Instant) {
        for event in self.admission.news(now, self.term.is_some()) {
            self.observe(now, event);
        }
    }

    fn has_caught_up(&self) -> bool {
        self.caught_up.len() == Kind::WATCHED.len()
    }

    /// How many calls may be decided on: none while pods or nodes may not be as they are known.
    fn credit(&self, now: Instant) -> Credit {
        let is_old = |heard: Option<Instant>| heard.is_none_or(|at| now.since(at) > SILENCE_MAX);
        let is_stale = is_old(self.pods_heard) || is_old(self.nodes_heard);
        match is_stale && !planted(Bug::BindWhileStale) {
            true => Credit { binds: 0 },
            false => self.calls.credit(),
        }
    }

    /// Lets calls leave for which there is a slot, and reads the answers that nobody sends.
    fn send(&mut self, now: Instant, out: &mut Vec<Effect>) {
        for reply in self.calls.turn(now, out) {
            self.observe(now, Event::Reply(reply));
        }
    }

    /// Lets the scheduler decide. Returns what it wants, and when to call again.
    fn decide(&mut self, now: Instant, credit: Credit) -> (Vec<Effect>, Option<Instant>) {
        let mut effects = Vec::new();
        let wake = self.scheduler.advance(now, credit, &mut effects);
        if let Some(tap) = &mut self.tap {
            tap.advance(now, credit, &effects);
        }
        (effects, wake)
    }

    fn advance(&mut self, now: Instant, credit: Credit, out: &mut Vec<Effect>) -> Option<Instant> {
        let (effects, wake) = self.decide(now, credit);
        for effect in effects {
            // Extenders have their own limits. A slow one takes no slot, and delays no shutdown.
            match is_report(&effect) || matches!(effect.op, Op::Consult { .. }) {
                true => out.push(effect),
                false => self.calls.add(effect),
            }
        }
        wake
    }

    /// Waits for answers. Then the reports of the last ones are written, and nothing else is sent:
    /// nobody would read the answer.
    fn end(&mut self, now: Instant, until: Instant, out: &mut Vec<Effect>) -> ProcessStep {
        if self.calls.open() > 0 && now < until {
            return ProcessStep::Wait(until);
        }
        let (effects, _) = self.decide(now, Credit { binds: 0 });
        let (reports, calls): (Vec<_>, Vec<_>) = effects.into_iter().partition(is_report);
        out.extend(reports);
        for call in calls {
            self.observe(now, Event::Reply(Reply::new(call.id, Outcome::NotSent)));
        }
        let settled = self.calls.open() == 0 && self.scheduler.in_doubt() == 0;
        ProcessStep::Stopped { settled: settled || planted(Bug::ReleaseInDoubt) }
    }

    fn observe(&mut self, at: Instant, event: Event) {
        if let Some(tap) = &mut self.tap {
            tap.observe(at, &event);
        }
        self.scheduler.observe(at, event);
    }
}

/// Whether an effect only reports something, and need not be answered in time.
fn is_report(effect: &Effect) -> bool {
    matches!(effect.op, Op::Record { .. } | Op::PatchCondition { .. })
}
