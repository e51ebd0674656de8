//! Writes conditions, policy statuses and events, without delaying bindings.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use http::Request;
use jiff::Timestamp;
use kube::Client;
use tokio::sync::Notify;
use tokio::sync::mpsc::UnboundedSender;
use tokio::time::Instant as Point;

use super::outage::Outage;
use super::tasks::Tasks;
use crate::kubernetes::answer::{HttpAnswer, ask};
use crate::kubernetes::clock::Clock;
use crate::kubernetes::permit::{Permit, Tenure};
use crate::kubernetes::requests::{self, RequestError};
use crate::metrics;
use crate::process::{
    Action, PendingEvent, PolicyPatch, ReportJob, Reports, Series, Statement, WRITERS, Written,
};
use crate::scheduler::{EffectId, Note, Reply};

/// The timeout of a report. Its time in the backlog does not count: the API server goes on with a
/// request that was given up, so a short timeout would only add to its load.
const DEADLINE: Duration = Duration::from_secs(10);
/// How often an event is tried.
const ATTEMPTS_MAX: u32 = 5;
/// How long to pause after the API server failed to answer.
const REST: Duration = Duration::from_secs(1);
/// How often the series of repeated events are checked.
const SERIES_EVERY: Duration = Duration::from_secs(15);
/// The shortest time between two warnings about rejected reports.
const WARN_EVERY: Duration = Duration::from_secs(60);

/// Accepts reports at once, and writes them when possible.
pub(super) struct ReportWriter {
    client: Client,
    clock: Clock,
    tenure: Arc<Tenure>,
    replies: UnboundedSender<Reply>,
    /// The name of this process in events.
    instance: String,
    state: Mutex<WriterState>,
    news: Notify,
    /// Whether there are open bindings, which have priority.
    is_binding: Arc<AtomicBool>,
}

#[derive(Default)]
struct WriterState {
    reports: Reports,
    series: Series,
    /// The number of the last event.
    events: u64,
    warned: Option<Point>,
    outage: Outage,
}

impl WriterState {
    /// The number of a new event. The time makes it new among processes, the step among events.
    fn next_event(&mut self, wall: Timestamp) -> u64 {
        let time = u64::try_from(wall.as_nanosecond()).unwrap_or(0);
        self.events = time.max(self.events + 1);
        self.events
    }
}

impl ReportWriter {
    pub(super) fn new(
        client: Client,
        clock: Clock,
        tenure: Arc<Tenure>,
        replies: UnboundedSender<Reply>,
        instance: String,
        is_binding: Arc<AtomicBool>,
    ) -> Self {
        Self {
            client,
            clock,
            tenure,
            replies,
            instance,
            state: Mutex::default(),
            news: Notify::new(),
            is_binding,
        }
    }

    /// Starts the writers.
    pub(super) fn start(self: &Arc<Self>, tasks: &Tasks) {
        for _ in 0..WRITERS {
            tasks.start("reports", self.clone().write());
        }
        tasks.start("series of events", self.clone().continue_series());
    }

    pub(super) fn add_condition(&self, statement: Statement) {
        let given_up = self.state().reports.add_condition(statement);
        if let Some(id) = given_up {
            metrics::report("condition", "superseded");
            self.reply(id, &HttpAnswer::NotSent);
        }
        self.news.notify_one();
    }

    pub(super) fn add_event(&self, note: Note) {
        let wall = Timestamp::now();
        let now = self.clock.now();
        let mut state = self.state();
        let name = requests::event_name(&note.pod, state.next_event(wall));
        let what = match state.series.happened(&note, &name, now, wall) {
            Action::Nothing => return,
            Action::Write(update) => Written::Series(update),
            Action::Create => Written::Event { note, name, at: wall },
        };
        self.put(&mut state, PendingEvent { what, attempts: 0 });
    }

    pub(super) fn add_policy(&self, patch: PolicyPatch) {
        self.state().reports.add_policy(patch);
        self.news.notify_one();
    }

    /// Waits until all reports are written.
    pub(super) async fn drained(&self) {
        while !self.state().reports.is_idle() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }

    async fn write(self: Arc<Self>) {
        loop {
            let Some(job) = self.take() else {
                self.news.notified().await;
                continue;
            };
            let namespace = job.namespace().clone();
            let rest = match job {
                ReportJob::Condition(statement) => self.write_condition(statement).await,
                ReportJob::Policy(patch) => self.write_policy(&patch).await,
                ReportJob::Event(happening) => self.write_event(happening).await,
            };
            self.state().reports.written();
            if rest {
                tokio::time::sleep(REST).await;
            }
            self.state().reports.leave(&namespace);
        }
    }

    /// The next job. Wakes another writer if there is more to do.
    fn take(&self) -> Option<ReportJob> {
        let is_binding = self.is_binding.load(Ordering::Acquire);
        let mut state = self.state();
        let job = state.reports.next(is_binding);
        if job.is_some() && state.reports.wants_writer(is_binding) {
            self.news.notify_one();
        }
        job
    }

    /// Returns whether the API server needs a pause.
    async fn write_condition(&self, statement: Statement) -> bool {
        let not_after = statement.not_after;
        let permit = Permit::new(self.clock, &self.tenure, statement.epoch, not_after);
        let pod = &statement.pod;
        let uid = &statement.uid;
        let written = requests::condition(pod, uid, &statement.condition, Timestamp::now());
        let answer = self.ask("condition", written, &permit).await;
        self.reply(statement.id, &answer);

        // A binding does not wait for the condition. If it came first, the condition is wrong now.
        if answer.pod().is_some_and(|pod| !pod.spec.node_name.is_empty()) {
            let not_after = self.clock.now().plus(DEADLINE);
            let permit = Permit::in_any_term(self.clock, &self.tenure, not_after);
            let written = requests::scheduled(pod, uid, Timestamp::now());
            self.ask("condition", written, &permit).await;
        }
        answer.is_transient()
    }

    /// Returns whether the API server needs a pause. A status that was rejected is computed again
    /// later.
    async fn write_policy(&self, patch: &PolicyPatch) -> bool {
        let written = requests::policy_status(patch);
        let not_after = self.clock.now().plus(DEADLINE);
        let permit = Permit::in_any_term(self.clock, &self.tenure, not_after);
        let answer = self.ask("policy_status", written, &permit).await;
        if let Some(warning) = &patch.warning
            && answer.label() == "done"
        {
            let wall = Timestamp::now();
            let name = requests::event_name(&patch.policy, self.state().next_event(wall));
            let written = requests::policy_event(patch, warning, &name, &self.instance, wall);
            self.ask("event", written, &permit).await;
        }
        answer.is_transient()
    }

    /// Returns whether the API server needs a pause. Events stay true, so they can be written late,
    /// as long as this process leads.
    async fn write_event(&self, mut happening: PendingEvent) -> bool {
        let written = match &happening.what {
            Written::Event { note, name, at } => requests::event(note, name, &self.instance, *at),
            Written::Series(update) => {
                requests::series(&update.pod, &update.name, update.count, update.last)
            }
        };
        let not_after = self.clock.now().plus(DEADLINE);
        let permit = Permit::in_any_term(self.clock, &self.tenure, not_after);
        let answer = self.ask("event", written, &permit).await;
        if !answer.is_transient() {
            self.note_absent(&happening.what, &answer);
            return false;
        }
        happening.attempts += 1;
        if happening.attempts < ATTEMPTS_MAX {
            let mut state = self.state();
            self.put(&mut state, happening);
        }
        true
    }

    /// If the API server rejected the event or has deleted it, its series cannot continue.
    fn note_absent(&self, written: &Written, answer: &HttpAnswer) {
        let absent = match written {
            Written::Event { name, .. } => (name, !matches!(answer.label(), "done" | "conflict")),
            Written::Series(update) => (&update.name, answer.label() == "gone"),
        };
        if let (name, true) = absent {
            self.state().series.forget(name);
        }
    }

    async fn ask(
        &self,
        what: &'static str,
        written: Result<Request<Vec<u8>>, RequestError>,
        permit: &Permit,
    ) -> HttpAnswer {
        let deadline = Point::now() + DEADLINE;
        let answer = match written {
            Ok(request) => ask(&self.client, request, Some(permit), deadline).await,
            Err(error) => {
                tracing::error!(what, %error, "A report could not be encoded.");
                HttpAnswer::NotSent
            }
        };
        metrics::report(what, answer.label());
        if matches!(answer.label(), "done" | "gone" | "conflict") {
            self.state().outage.end();
        } else {
            self.warn(what, &answer);
        }
        answer
    }

    fn warn(&self, what: &str, answer: &HttpAnswer) {
        let now = Point::now();
        let mut state = self.state();
        if (!answer.is_transient() || state.outage.note_failure(now))
            && state.warned.is_none_or(|last| now - last >= WARN_EVERY)
        {
            state.warned = Some(now);
            let outcome = answer.outcome();
            tracing::warn!(what, ?outcome, "A report failed. Others may have failed too.");
        }
    }

    async fn continue_series(self: Arc<Self>) {
        loop {
            tokio::time::sleep(SERIES_EVERY).await;
            let mut state = self.state();
            for update in state.series.due(self.clock.now()) {
                let what = Written::Series(update);
                self.put(&mut state, PendingEvent { what, attempts: 0 });
            }
        }
    }

    fn put(&self, state: &mut WriterState, happening: PendingEvent) {
        if state.reports.add_event(happening) {
            metrics::report("event", "dropped");
        }
        self.news.notify_one();
    }

    fn reply(&self, id: EffectId, answer: &HttpAnswer) {
        let outcome = answer.outcome();
        let pod = answer.pod();
        let message = answer.message();
        // There is no receiver if the daemon is ending.
        _ = self.replies.send(Reply { pod, message, ..Reply::new(id, outcome) });
    }

    fn state(&self) -> MutexGuard<'_, WriterState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
