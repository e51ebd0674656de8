//! The simulated world: a virtual clock, messages under way, and the scheduler.

mod storage;

use std::time::{Duration, Instant as Clock};

use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use rustc_hash::FxHashMap;

use super::agenda::Agenda;
use super::api_server::ApiServer;
use super::volumes::Order;
use crate::api;
use crate::api::Kind;
use crate::model::{Instant, PodKey};
use crate::scheduler::{Credit, Effect, Event, Outcome, Reply, Scheduler};

/// The shortest and the longest duration of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageDelays {
    /// A call to the API server, or its answer.
    pub call: (Duration, Duration),
    /// A watch event. Events of one kind keep their order.
    pub watch: (Duration, Duration),
    /// A controller, from the event to its own write.
    pub controller: (Duration, Duration),
    /// A driver, to create a volume.
    pub provisioning: (Duration, Duration),
}

/// A cluster with virtual time.
pub struct SimulatedCluster {
    pub api: ApiServer,
    pub scheduler: Scheduler,
    now: Instant,
    under_way: Agenda<SimulatedEvent>,
    /// When the last watch event of each kind arrives.
    watch_busy_until: FxHashMap<Option<Kind>, Instant>,
    /// Whether drivers are about to publish their free storage.
    polls: bool,
    calls_under_way: u32,
    /// How often the scheduler was woken only by time since the last result.
    fruitless_tries: u32,
    /// The number of bound pods at that time.
    bound_before: usize,
    delays: MessageDelays,
    rng: ChaCha8Rng,
    /// The real time of each decision, if it is measured. It has no effect on the simulation.
    pub(super) decision_times: Option<Vec<Duration>>,
}

/// The maximum number of open bindings, as in the daemon.
const BINDS_UNDER_WAY_MAX: u32 = 32;

/// How long a deleted pod takes to end.
const ENDING: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(4));

/// A run ends after this many attempts without a result. If a plugin fails for a pod, the pod is
/// tried forever, which changes nothing in a quiet cluster.
const FRUITLESS_TRIES_MAX: u32 = 8;

enum SimulatedEvent {
    /// The scheduler receives a watch event.
    Seen(Box<Event>),
    /// The API server receives a call.
    Called(Box<Effect>),
    /// A pod is created.
    Created(Box<api::Pod>),
    /// A pod is deleted.
    Deleted(PodKey),
    /// The kubelet has stopped a victim of preemption.
    Ended(Box<api::Pod>),
    /// The controller of ephemeral volumes handles a pod.
    Ephemeral(PodKey),
    /// The volume controller handles a claim.
    LookedAt(PodKey),
    /// A provisioner completes a volume.
    Filled(Box<Order>),
    /// Drivers publish their free storage.
    Polled,
}

impl Default for MessageDelays {
    fn default() -> Self {
        let millis = Duration::from_millis;
        Self {
            call: (millis(1), millis(4)),
            watch: (millis(1), millis(10)),
            controller: (millis(5), millis(50)),
            provisioning: (millis(1_000), millis(3_000)),
        }
    }
}

impl SimulatedCluster {
    pub fn new(scheduler: Scheduler, delays: MessageDelays, seed: u64) -> Self {
        Self {
            api: ApiServer::default(),
            scheduler,
            now: Instant::default(),
            under_way: Agenda::default(),
            watch_busy_until: FxHashMap::default(),
            polls: false,
            calls_under_way: 0,
            fruitless_tries: 0,
            bound_before: 0,
            delays,
            rng: ChaCha8Rng::seed_from_u64(seed),
            decision_times: None,
        }
    }

    pub(crate) fn now(&self) -> Instant {
        self.now
    }

    /// Shows the scheduler an object at once, as part of its first lists.
    pub fn list(&mut self, event: Event) {
        self.scheduler.observe(self.now, event);
    }

    /// Adds a pod before the scheduler starts.
    pub fn list_pod(&mut self, pod: api::Pod) {
        if let Some(event) = self.create(pod) {
            self.list(event);
        }
    }

    /// Creates a pod. The controller of ephemeral volumes will see it.
    fn create(&mut self, mut pod: api::Pod) -> Option<Event> {
        let ephemeral = pod.spec.volumes.iter().any(|volume| volume.ephemeral.is_some());
        let waits = pod.spec.node_name.is_empty();
        if waits && !pod.is_terminal() {
            // No kubelet would end the phase Pending, in which a pod on a node counts as down.
            pod.status.phase = Default::default();
        }
        let key = api::Object::key(&pod);
        let event = self.api.create(pod);
        if ephemeral && waits && event.is_some() {
            let at = self.now.plus(self.delay(self.delays.controller));
            self.push(at, SimulatedEvent::Ephemeral(key));
        }
        event
    }

    /// Schedules the creation of a pod.
    pub fn create_at(&mut self, at: Instant, pod: api::Pod) {
        self.push(at, SimulatedEvent::Created(Box::new(pod)));
    }

    /// Schedules the deletion of a pod.
    pub(crate) fn delete_at(&mut self, at: Instant, key: PodKey) {
        self.push(at, SimulatedEvent::Deleted(key));
    }

    /// The number of pods that were bound since the start.
    pub(crate) fn bound(&self) -> usize {
        self.api.bound()
    }

    /// Runs until nothing is under way and waiting would not change anything. Calls `progress` from
    /// time to time.
    pub fn run(&mut self, mut progress: impl FnMut(&SimulatedCluster)) {
        self.scheduler.observe(self.now, Event::Synced);
        let mut effects = Vec::new();
        let mut due = Some(self.now);
        loop {
            // As in the daemon, the scheduler sleeps until it has news or its own time comes.
            if due.is_some_and(|due| due <= self.now) {
                due = self.advance(&mut effects);
            }
            for effect in effects.drain(..) {
                self.send(effect);
            }
            progress(self);
            let next = self.under_way.next_at();
            let wake = match due {
                Some(due) if !self.is_quiet() => Some(due),
                _ => None,
            };
            let Some(at) = next.into_iter().chain(wake).min() else {
                return;
            };
            self.note_progress(next.is_none());
            self.now = self.now.max(at);
            if self.happen() {
                due = Some(self.now);
            }
        }
    }

    /// Decisions of the same step share its time.
    fn advance(&mut self, effects: &mut Vec<Effect>) -> Option<Instant> {
        let start = self.decision_times.is_some().then(Clock::now);
        let before = self.scheduler.attempts;
        let due = self.scheduler.advance(self.now, self.credit(), effects);
        let count = self.scheduler.attempts.wrapping_sub(before);
        if let Some((times, start)) = self.decision_times.as_mut().zip(start) {
            let took = start.elapsed();
            times.extend((0..count).map(|_| took / count));
        }
        due
    }

    /// Counts attempts that were caused only by time.
    fn note_progress(&mut self, at_rest: bool) {
        if self.bound() != self.bound_before {
            (self.bound_before, self.fruitless_tries) = (self.bound(), 0);
        } else if at_rest {
            self.fruitless_tries += 1;
        }
    }

    /// Whether nothing is under way, and trying again would change nothing.
    fn is_quiet(&self) -> bool {
        let queue = self.scheduler.queue_lengths();
        let may_change = self.scheduler.is_patient()
            || self.scheduler.has_unchecked_holds(self.now)
            || queue.active > 0
            || queue.backoff > 0 && self.fruitless_tries < FRUITLESS_TRIES_MAX;
        self.under_way.is_empty() && self.scheduler.in_flight() == 0 && !may_change
    }

    fn credit(&self) -> Credit {
        Credit { binds: BINDS_UNDER_WAY_MAX.saturating_sub(self.calls_under_way) }
    }

    /// Handles all events that are due. Returns whether the scheduler has seen any.
    fn happen(&mut self) -> bool {
        let mut has_news = false;
        while let Some((_, what)) = self.under_way.pop_due(self.now) {
            match what {
                SimulatedEvent::Seen(event) => {
                    if matches!(*event, Event::Reply(_)) {
                        self.calls_under_way = self.calls_under_way.saturating_sub(1);
                    }
                    self.scheduler.observe(self.now, *event);
                    has_news = true;
                }
                SimulatedEvent::Called(effect) => self.answer(&effect),
                SimulatedEvent::Created(pod) => {
                    let event = self.create(*pod);
                    self.watched(event);
                }
                SimulatedEvent::Deleted(key) => {
                    let event = self.api.delete(&key);
                    self.watched(event);
                }
                SimulatedEvent::Ended(victim) => {
                    let event = self.api.delete(&api::Object::key(&*victim));
                    if event.is_some() {
                        self.create_again(*victim);
                    }
                    self.watched(event);
                }
                SimulatedEvent::Ephemeral(key) => self.create_ephemeral_claims(&key),
                SimulatedEvent::LookedAt(claim) => self.look_at(&claim),
                SimulatedEvent::Filled(order) => self.fill(&order),
                SimulatedEvent::Polled => self.publish_room(),
            }
        }
        has_news
    }

    fn send(&mut self, effect: Effect) {
        self.calls_under_way += 1;
        let at = self.now.plus(self.delay(self.delays.call));
        self.push(at, SimulatedEvent::Called(Box::new(effect)));
    }

    fn answer(&mut self, effect: &Effect) {
        let back = self.now.plus(self.delay(self.delays.call));
        let answer = if self.now > effect.not_after {
            super::api_server::CallResult { outcome: Outcome::NotSent, pod: None, event: None }
        } else {
            let (answer, victim) = self.api.call_gracefully(&effect.op);
            if let Some(victim) = victim {
                let at = self.now.plus(self.delay(ENDING));
                self.push(at, SimulatedEvent::Ended(Box::new(victim)));
            }
            answer
        };
        self.watched(answer.event);
        let reply = Reply { pod: answer.pod, ..Reply::new(effect.id, answer.outcome) };
        self.push(back, SimulatedEvent::Seen(Box::new(Event::Reply(reply))));
    }

    /// The controller of a pod that was evicted creates it again.
    fn create_again(&mut self, mut pod: api::Pod) {
        if pod.metadata.controller().is_some() {
            pod.metadata.uid = "".into();
            pod.metadata.creation_timestamp = Some(self.scheduler.time_of(self.now));
            pod.metadata.deletion_timestamp = None;
            pod.spec.node_name = "".into();
            pod.status = api::PodStatus::default();
            let at = self.now.plus(self.delay(self.delays.controller));
            self.create_at(at, pod);
        }
    }

    /// Schedules a watch event after the earlier ones of its kind.
    fn watched(&mut self, event: Option<Event>) {
        let Some(event) = event else { return };
        self.alert(&event);
        let at = self.now.plus(self.delay(self.delays.watch));
        let kind = match &event {
            Event::Object(change) => change.kind(),
            _ => None,
        };
        let busy = self.watch_busy_until.entry(kind).or_default();
        *busy = at.max(*busy);
        let at = *busy;
        self.push(at, SimulatedEvent::Seen(Box::new(event)));
    }

    fn delay(&mut self, (least, most): (Duration, Duration)) -> Duration {
        let nanos = |duration: Duration| u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX);
        let least = nanos(least);
        let most = nanos(most);
        Duration::from_nanos(self.rng.random_range(least..=most.max(least)))
    }

    fn push(&mut self, at: Instant, what: SimulatedEvent) {
        self.under_way.push(at, what);
    }
}
