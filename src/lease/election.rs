//! Leader election for one candidate: from standby to leader to the end.
//!
//! A candidate uses only its own clock. The lease of another holder has expired if the candidate
//! has not seen it change for the duration in the lease. Clocks can therefore show different times.
//! They can also run at different speeds, as long as none is faster than another one by more than
//! leaseDuration divided by renewDeadline (1.5 with the defaults).
//!
//! Differences from client-go, which all make the election safer:
//! - The leader can write for a renew deadline after it *sent* its last successful renewal. In
//!   client-go, this time starts with the next renewal that fails.
//! - A leader that sees another holder stops leading at once. So does a leader that was paused for
//!   longer than its renew deadline.
//! - If a lease is deleted while its holder can still write, it is recreated only after it would
//!   have expired. Its transitions continue to be counted.
//! - Only the current holder releases the lease, and a lost lease is not released.
//! - A standby asks again exactly when the lease expires. Its retry period varies by up to 20 %. In
//!   client-go, it can more than double.
//! - A new candidate leaves a released lease to the standbys for one and a half retry periods.
//!   Their caches are filled, and they have seen what happened while the leader ended.

use std::time::Duration;

use super::record::{Draft, Lease, Record, Term};
use crate::model::{Instant, Str};

/// The retry period of a standby is up to this much longer, so that several standbys do not ask at
/// the same time.
pub(crate) const JITTER_PERCENT_MAX: u32 = 20;
/// The duration in a released lease, as in client-go.
const RELEASED_SECONDS: i32 = 1;
/// The shortest timeout of a call, as in client-go.
const CALL_TIMEOUT_MIN: Duration = Duration::from_secs(1);

/// The settings of a candidate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ElectionSettings {
    /// Unique among all processes, at any time.
    pub identity: Str,
    /// How long a standby waits after the last renewal before it takes the lease.
    pub lease_duration: Duration,
    /// How long the leader tries to renew the lease.
    pub renew_deadline: Duration,
    /// The time between two attempts.
    pub retry_period: Duration,
}

/// A request to the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaseRequest {
    /// A consistent read.
    Get,
    Create(Draft),
    /// A write that succeeds only at this version.
    Update {
        resource_version: Str,
        draft: Draft,
    },
}

/// A request and its number, which the answer repeats.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeaseCall {
    pub number: u64,
    pub request: LeaseRequest,
    /// After this time, the answer is ignored.
    pub deadline: Instant,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LeaseAnswer {
    /// The lease, as read or written.
    Found(Lease),
    /// The lease does not exist.
    Missing,
    /// Another write came first, so this one was not carried out.
    Conflict,
    /// The request was rejected for another reason, or its result is unknown.
    Failed,
}

/// What to do next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ElectionStep {
    Send(LeaseCall),
    /// Ask again at this time, or after an answer.
    Wait(Instant),
    /// This process was the leader and no longer is. It cannot become the leader again.
    Lost,
    /// The process has ended as requested; whether it has released the lease.
    Ended {
        released: bool,
    },
}

/// One candidate.
///
/// ```text
///             ┌── held by another, or failed ──┐
///             ▼                                │
///  ──▶ Standby ── Get ── Create or Update ─────┤
///         │                                    │ written
///         │         ┌── Update, or Get and ────▼────┐
///         │         │   Update: written          Leading ── not in time, or another's ─▶ Lost
///         │         └───────────────────────────▶   │
///         │ resign                                  │ resign
///         ▼                                         ▼
///       Ended ◀────────── written, failed ── Releasing: Get, Update
/// ```
#[derive(Debug)]
pub struct Election {
    settings: ElectionSettings,
    role: ElectionRole,
    observed: Option<Observed>,
    open: Option<Open>,
    /// The next call of the same attempt.
    follow_up: Option<(CallKind, LeaseRequest)>,
    /// When the next attempt starts.
    due: Instant,
    /// When the current attempt started.
    started: Instant,
    /// Whether a write was sent. If so, this process may be the holder without knowing it.
    wrote: bool,
    calls: u64,
}

/// The last known lease.
#[derive(Debug)]
struct Observed {
    resource_version: Str,
    record: Record,
    /// When the current record was first seen.
    since: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ElectionRole {
    Standby,
    Leading {
        /// When the last successful renewal was sent.
        renewed: Instant,
        /// The next renewal is given up at this time.
        give_up: Instant,
    },
    Releasing {
        give_up: Instant,
    },
    Lost,
    Ended {
        released: bool,
    },
}

/// A request without an answer yet.
#[derive(Clone, Copy, Debug)]
struct Open {
    number: u64,
    kind: CallKind,
    sent: Instant,
    deadline: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CallKind {
    Get,
    /// Acquires or renews the lease, based on the result of a Get.
    Write,
    /// Renews the lease without a Get, based on our last write.
    Renew,
    Release,
}

impl Election {
    /// A candidate that makes its first attempt at once.
    pub fn new(settings: ElectionSettings) -> Self {
        Self {
            settings,
            role: ElectionRole::Standby,
            observed: None,
            open: None,
            follow_up: None,
            due: Instant::default(),
            started: Instant::default(),
            wrote: false,
            calls: 0,
        }
    }

    /// What to do now.
    pub fn next(&mut self, now: Instant, random: u64) -> ElectionStep {
        if let Some(open) = self.open.take_if(|open| now >= open.deadline) {
            self.on_answer(now, open, LeaseAnswer::Failed, random);
        }
        self.give_up(now);
        match self.role {
            ElectionRole::Lost => return ElectionStep::Lost,
            ElectionRole::Ended { released } => return ElectionStep::Ended { released },
            ElectionRole::Standby
            | ElectionRole::Leading { .. }
            | ElectionRole::Releasing { .. } => {}
        }
        if let Some(open) = self.open {
            return ElectionStep::Wait(open.deadline);
        }
        if let Some((kind, request)) = self.follow_up.take() {
            return self.send(now, kind, request);
        }
        if now < self.due {
            return ElectionStep::Wait(self.due);
        }
        self.attempt(now)
    }

    /// Handles the answer to a call. Late answers are ignored.
    pub fn answered(&mut self, now: Instant, number: u64, answer: LeaseAnswer, random: u64) {
        let Some(open) = self.open.filter(|open| open.number == number) else { return };
        self.open = None;
        let in_time = now < open.deadline;
        self.on_answer(now, open, if in_time { answer } else { LeaseAnswer::Failed }, random);
    }

    /// Asks the candidate to end. The caller must already have stopped everything that needs the
    /// lease.
    pub(crate) fn resign(&mut self, now: Instant) {
        let may_hold = match self.role {
            ElectionRole::Leading { .. } => true,
            ElectionRole::Standby => self.wrote,
            ElectionRole::Releasing { .. } | ElectionRole::Lost | ElectionRole::Ended { .. } => {
                return;
            }
        };
        if !may_hold {
            self.role = ElectionRole::Ended { released: false };
            return;
        }
        self.role = ElectionRole::Releasing { give_up: now.plus(self.settings.renew_deadline) };
        self.follow_up = Some((CallKind::Get, LeaseRequest::Get));
    }

    /// The term in which this process can write, if it leads. It ends a renew deadline after the
    /// last successful renewal was sent.
    pub fn term(&self) -> Option<Term> {
        let ElectionRole::Leading { renewed, .. } = self.role else { return None };
        let epoch = self.observed.as_ref()?.record.epoch();
        Some(Term { epoch, not_after: renewed.plus(self.settings.renew_deadline) })
    }

    /// The known holder of the lease; empty if there is none.
    pub(crate) fn holder(&self) -> &str {
        self.observed.as_ref().map_or("", |observed| &*observed.record.holder)
    }

    /// Gives up calls that take too long.
    fn give_up(&mut self, now: Instant) {
        match self.role {
            ElectionRole::Leading { give_up, .. } if now >= give_up => {
                self.role = ElectionRole::Lost
            }
            ElectionRole::Releasing { give_up } if now >= give_up => {
                self.role = ElectionRole::Ended { released: false };
            }
            _ => {}
        }
    }

    fn attempt(&mut self, now: Instant) -> ElectionStep {
        self.started = now;
        match &self.observed {
            Some(observed) if self.is_leading() && observed.is_valid(now) => {
                let request = self.update(observed, self.renewal(&observed.record));
                self.send(now, CallKind::Renew, request)
            }
            _ => self.send(now, CallKind::Get, LeaseRequest::Get),
        }
    }

    fn send(&mut self, now: Instant, kind: CallKind, request: LeaseRequest) -> ElectionStep {
        self.calls += 1;
        let timeout = (self.settings.renew_deadline / 2).max(CALL_TIMEOUT_MIN);
        let deadline = match self.role {
            ElectionRole::Leading { give_up, .. } | ElectionRole::Releasing { give_up } => {
                now.plus(timeout).min(give_up)
            }
            _ => now.plus(timeout),
        };
        let number = self.calls;
        self.open = Some(Open { number, kind, sent: now, deadline });
        self.wrote |= kind == CallKind::Write;
        ElectionStep::Send(LeaseCall { number, request, deadline })
    }

    fn on_answer(&mut self, now: Instant, open: Open, answer: LeaseAnswer, random: u64) {
        if let ElectionRole::Releasing { .. } = self.role {
            return self.on_release_answer(open.kind, answer);
        }
        match (open.kind, answer) {
            (CallKind::Get, LeaseAnswer::Found(lease)) => {
                let yields = self.observed.is_none() && lease.record.holder.is_empty();
                self.observe(now, lease);
                if yields {
                    self.due = now.plus(self.settings.retry_period.saturating_mul(3) / 2);
                } else {
                    self.on_seen(now, random);
                }
            }
            (CallKind::Get, LeaseAnswer::Missing) => self.on_missing(now, random),
            (CallKind::Write | CallKind::Renew, LeaseAnswer::Found(lease)) => {
                self.observe(now, lease);
                self.on_written(now, open.sent);
            }
            // Somebody else changed the lease, or the result is unknown: read it.
            (CallKind::Renew, _) => self.follow_up = Some((CallKind::Get, LeaseRequest::Get)),
            _ => self.try_later(now, random),
        }
    }

    /// Decides what to do with the lease that a Get returned.
    fn on_seen(&mut self, now: Instant, random: u64) {
        let Some(observed) = &self.observed else { return };
        let ours = observed.record.is_held_by(&self.settings.identity);
        if self.is_leading() && !ours {
            self.role = ElectionRole::Lost;
            return;
        }
        let held = !observed.record.holder.is_empty() && observed.is_valid(self.started);
        if held && !ours {
            return self.try_later(now, random);
        }
        let draft = if ours {
            self.renewal(&observed.record)
        } else {
            self.acquisition(Some(&observed.record))
        };
        self.follow_up = Some((CallKind::Write, self.update(observed, draft)));
    }

    /// There is no lease. Its last holder may not know this yet.
    fn on_missing(&mut self, now: Instant, random: u64) {
        let observed = self.observed.as_ref();
        let record = observed.map(|observed| &observed.record);
        let draft = match (self.role, record) {
            (ElectionRole::Leading { .. }, Some(record)) => {
                Draft { acquire_time: None, ..self.renewal(record) }
            }
            _ => self.acquisition(record),
        };
        let held = observed.is_some_and(|observed| {
            let ours = observed.record.is_held_by(&self.settings.identity);
            !observed.record.holder.is_empty() && !ours && observed.is_valid(self.started)
        });
        if held {
            return self.try_later(now, random);
        }
        self.follow_up = Some((CallKind::Write, LeaseRequest::Create(draft)));
    }

    /// The write succeeded. The term starts when the request was sent.
    fn on_written(&mut self, now: Instant, sent: Instant) {
        self.due = now.plus(self.settings.retry_period);
        let give_up = self.due.plus(self.settings.renew_deadline);
        self.role = ElectionRole::Leading { renewed: sent, give_up };
    }

    /// A release is a Get, and an Update if this process still holds the lease.
    fn on_release_answer(&mut self, kind: CallKind, answer: LeaseAnswer) {
        let over = |released| ElectionRole::Ended { released };
        match (kind, answer) {
            (CallKind::Get, LeaseAnswer::Found(lease)) => {
                if !lease.record.is_held_by(&self.settings.identity) {
                    self.role = over(false);
                    return;
                }
                let draft = Draft {
                    holder: Str::default(),
                    duration_seconds: RELEASED_SECONDS,
                    transitions: lease.record.transitions,
                    acquire_time: None,
                };
                let resource_version = lease.resource_version;
                self.follow_up =
                    Some((CallKind::Release, LeaseRequest::Update { resource_version, draft }));
            }
            (CallKind::Get, _) => self.role = over(false),
            (CallKind::Release, LeaseAnswer::Found(_)) => self.role = over(true),
            (CallKind::Release, LeaseAnswer::Missing | LeaseAnswer::Failed) => {
                self.role = over(false)
            }
            // A renewal was still under way when the process was asked to end.
            (CallKind::Release, LeaseAnswer::Conflict) | (CallKind::Write | CallKind::Renew, _) => {
                self.follow_up = Some((CallKind::Get, LeaseRequest::Get));
            }
        }
    }

    fn try_later(&mut self, now: Instant, random: u64) {
        let period = self.settings.retry_period;
        if self.is_leading() {
            self.due = self.started.plus(period).max(now);
            return;
        }
        let percent = u32::try_from(random % u64::from(JITTER_PERCENT_MAX + 1)).unwrap_or(0);
        self.due = now.plus(period + period * percent / 100);
        // The lease may expire earlier.
        if let Some(expiry) = self.observed.as_ref().map(Observed::expiry)
            && expiry > now
        {
            self.due = self.due.min(expiry);
        }
    }

    fn observe(&mut self, now: Instant, lease: Lease) {
        let since = match &self.observed {
            Some(observed) if observed.record == lease.record => observed.since,
            _ => now,
        };
        let Lease { resource_version, record } = lease;
        self.observed = Some(Observed { resource_version, record, since });
    }

    fn update(&self, observed: &Observed, draft: Draft) -> LeaseRequest {
        LeaseRequest::Update { resource_version: observed.resource_version.clone(), draft }
    }

    /// The content of a lease that the same holder renews.
    fn renewal(&self, record: &Record) -> Draft {
        Draft { acquire_time: Some(record.acquire_time.clone()), ..self.draft(record.transitions) }
    }

    /// The content of a lease with a new holder.
    fn acquisition(&self, record: Option<&Record>) -> Draft {
        self.draft(record.map_or(0, |record| record.transitions.saturating_add(1)))
    }

    /// A lease contains whole seconds. They are rounded up, so that others wait long enough.
    fn draft(&self, transitions: i32) -> Draft {
        let duration = self.settings.lease_duration;
        let seconds = duration.as_secs() + u64::from(duration.subsec_nanos() > 0);
        Draft {
            holder: self.settings.identity.clone(),
            duration_seconds: i32::try_from(seconds).unwrap_or(i32::MAX),
            transitions,
            acquire_time: None,
        }
    }

    fn is_leading(&self) -> bool {
        matches!(self.role, ElectionRole::Leading { .. })
    }
}

impl Observed {
    fn expiry(&self) -> Instant {
        self.since.plus(self.record.duration())
    }

    fn is_valid(&self, now: Instant) -> bool {
        self.expiry() > now
    }
}
