//! Runs the process on one thread: passes on events, and carries out effects.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::mpsc::{Receiver, UnboundedReceiver};
use tokio::sync::watch;

use super::calls::CallSender;
use super::elector::{self, Standings};
use super::exposure::{Exposed, SURVEY_TURN_MAX};
use super::extenders::ExtenderCalls;
use super::health::Health;
use super::questions::Question;
use super::reports::ReportWriter;
use super::shadow::ShadowLog;
use super::statuses::Statuses;
use crate::kubernetes::clock::Clock;
use crate::kubernetes::requests;
use crate::model::Instant;
use crate::process::{Delivery, Process, ProcessStep, Statement};
use crate::scheduler::{Effect, Event, Op, Reply};

/// How many events are handled before the next decisions. Events that arrive together can exceed
/// this.
const EVENTS_MAX: usize = 1024;
/// How long to wait for reports at the end.
const REPORTS_WAIT_MAX: Duration = Duration::from_secs(2);

/// The input.
pub(super) struct Inbox {
    pub(super) deliveries: Receiver<Delivery>,
    pub(super) replies: UnboundedReceiver<Reply>,
    pub(super) questions: Receiver<Question>,
    pub(super) standings: Standings,
    /// Becomes true when the process must end.
    pub(super) stop: watch::Receiver<bool>,
}

/// The output.
pub(super) struct Outbox {
    pub(super) calls: CallSender,
    pub(super) extenders: Arc<ExtenderCalls>,
    pub(super) reports: Arc<ReportWriter>,
    /// Whether there are open calls, so that reports can leave them room.
    pub(super) is_binding: Arc<AtomicBool>,
}

pub(super) struct Driver {
    pub(super) process: Process,
    pub(super) inbox: Inbox,
    pub(super) outbox: Outbox,
    pub(super) health: Arc<Health>,
    pub(super) clock: Clock,
    /// Set in shadow mode, in which the process never leads.
    pub(super) shadow: Option<ShadowLog>,
    pub(super) statuses: Statuses,
    pub(super) exposed: Exposed,
}

/// How the driver ended.
#[derive(Debug)]
pub(super) enum DriverEnd {
    /// As requested.
    Stopped {
        decisions_hash: String,
        /// Whether no write of this process can still arrive, so that another one can lead.
        settled: bool,
    },
    /// The lease was lost.
    Lost,
}

impl Driver {
    /// Runs until it is asked to stop, or until the lease is lost.
    pub(super) async fn run(mut self) -> DriverEnd {
        let mut wake = self.clock.now();
        loop {
            let question = self.wait(wake).await;
            self.take_in(EVENTS_MAX);
            self.answer_questions(question);
            let now = self.clock.now();
            let mut effects = Vec::new();
            let step = self.process.turn(now, &mut effects);
            let is_binding = self.process.open_calls() > 0;
            self.outbox.is_binding.store(is_binding, Ordering::Release);
            for effect in effects {
                self.carry_out(effect);
            }
            self.health.turned(now);
            match step {
                ProcessStep::Wait(until) => wake = until,
                ProcessStep::Lost => return DriverEnd::Lost,
                ProcessStep::Stopped { settled } => {
                    self.end().await;
                    let decisions_hash = self.process.scheduler().decisions_hash();
                    return DriverEnd::Stopped { decisions_hash, settled };
                }
            }
            self.report_policies();
            self.survey();
            if let Some(shadow) = &mut self.shadow
                && self.process.is_synced()
            {
                shadow.advance(self.process.scheduler(), now);
            }
        }
    }

    /// Waits for an event or a question, or until the process needs to run.
    async fn wait(&mut self, wake: Instant) -> Option<Question> {
        let now = self.clock.now();
        let survey = self.exposed.is_surveying().then(|| now.plus(SURVEY_TURN_MAX));
        let shadow = match &self.shadow {
            Some(shadow) if self.process.is_synced() => shadow.next_due(),
            _ => None,
        };
        let until = survey.into_iter().chain(shadow).fold(wake, Instant::min);
        let mut question = None;
        tokio::select! {
            biased;
            () = asked_to_stop(&mut self.inbox.stop) => self.process.stop(now),
            () = elector::changed(&mut self.inbox.standings) => {}
            Some(reply) = self.inbox.replies.recv() => self.answer(reply),
            Some(delivery) = self.inbox.deliveries.recv() => { self.accept(delivery); }
            Some(asked) = self.inbox.questions.recv() => question = Some(asked),
            () = self.clock.sleep_until(until) => {}
        }
        if let Some(standings) = &mut self.inbox.standings {
            self.process.stand(*standings.borrow_and_update());
        }
        question
    }

    /// Answers the questions that wait now. Later ones wait for the next turn.
    fn answer_questions(&mut self, first: Option<Question>) {
        let waiting =
            (0..self.inbox.questions.len()).map_while(|_| self.inbox.questions.try_recv().ok());
        for question in first.into_iter().chain(waiting) {
            self.exposed.answer(question, self.process.scheduler());
        }
    }

    /// Passes events to the process, answers first.
    fn take_in(&mut self, events_max: usize) {
        let mut events = 0;
        while events < events_max {
            if let Ok(reply) = self.inbox.replies.try_recv() {
                self.answer(reply);
                events += 1;
            } else if let Ok(delivery) = self.inbox.deliveries.try_recv() {
                events += self.accept(delivery);
            } else {
                break;
            }
        }
    }

    fn answer(&mut self, reply: Reply) {
        self.process.answer(self.clock.now(), reply);
    }

    /// Returns the number of events.
    fn accept(&mut self, delivery: Delivery) -> usize {
        let events = delivery.events.len();
        if let Some(shadow) = &mut self.shadow {
            let known = self.process.is_synced().then(|| self.process.scheduler().cache());
            for event in &delivery.events {
                if let Event::Object(change) = event {
                    shadow.observe(change, known);
                }
            }
        }
        if delivery.told.synced
            && let Some(kind) = delivery.kind
        {
            self.health.synced(kind);
        }
        self.process.accept(self.clock.now(), delivery);
        events
    }

    fn carry_out(&mut self, effect: Effect) {
        // A standby decides nothing. This keeps the promise of shadow mode even if that changes.
        if self.shadow.is_some() {
            return;
        }
        let beside = match &effect.op {
            Op::Record { note } => self.exposed.beside(note, self.process.scheduler()),
            _ => Vec::new(),
        };
        self.outbox.send(effect);
        beside.into_iter().for_each(|note| self.outbox.reports.add_event(note));
    }

    /// Updates the metrics of replica groups. Standbys do this too.
    fn survey(&mut self) {
        if self.process.is_synced() {
            self.exposed.survey(self.process.scheduler(), self.clock.now());
        }
    }

    /// Writes the policy statuses that have changed, if this process is the leader.
    fn report_policies(&mut self) {
        let now = self.clock.now();
        if self.process.leads(now) && self.process.is_synced() {
            // The times of conditions are in whole seconds.
            let wall = jiff::Timestamp::now();
            let wall = jiff::Timestamp::from_second(wall.as_second()).unwrap_or(wall);
            for patch in self.statuses.due(self.process.scheduler(), now, wall) {
                self.outbox.reports.add_policy(patch);
            }
        }
    }

    /// Waits until the reports are written.
    async fn end(&mut self) {
        if let Some(shadow) = &mut self.shadow {
            shadow.end(self.process.scheduler());
        }
        let open = self.process.open_calls();
        if open > 0 {
            tracing::warn!(open, "Stopping without the answers to some calls.");
        }
        self.outbox.is_binding.store(false, Ordering::Release);
        _ = tokio::time::timeout(REPORTS_WAIT_MAX, self.outbox.reports.drained()).await;
    }
}

/// Completes once, also if the signal came before this call.
async fn asked_to_stop(stop: &mut watch::Receiver<bool>) {
    if stop.changed().await.is_err() {
        // The signal task ends only with the process.
        std::future::pending().await
    }
}

impl Outbox {
    fn send(&self, effect: Effect) {
        match effect.op {
            Op::Consult { .. } => self.extenders.send(effect),
            Op::PatchCondition { .. } | Op::Record { .. } => self.report(effect),
            _ => {
                let (what, written) = requests::call(&effect.op, jiff::Timestamp::now());
                self.calls.send(what, &effect, written);
            }
        }
    }

    fn report(&self, effect: Effect) {
        if let Op::Record { note } = effect.op {
            return self.reports.add_event(note);
        }
        if let Some(statement) = Statement::of(effect) {
            self.reports.add_condition(statement);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;

    use super::*;

    #[test]
    fn a_signal_that_comes_during_a_turn_is_not_lost() {
        let (stop, mut receiver) = watch::channel(false);
        assert_eq!(asked_to_stop(&mut receiver).now_or_never(), None);
        stop.send(true).unwrap();
        assert_eq!(asked_to_stop(&mut receiver).now_or_never(), Some(()));
        assert_eq!(asked_to_stop(&mut receiver).now_or_never(), None);
    }
}
