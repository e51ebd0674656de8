//! The watch of one kind: which requests are due, what their answers mean, and what the scheduler
//! learns from them.

use std::time::Duration;

use crate::api::Kind;
use crate::model::{Instant, PodKey, Str};
use crate::planted::{Bug, planted};
use crate::scheduler::Event;
use crate::watch::{
    Audit, AuditStep, Auditor, Failure, Page, Request, StreamEvent, Watch, WatchStep,
};

/// How long a page of a list may take, and how long the API server may take to open a watch.
const ANSWER_DEADLINE: Duration = Duration::from_secs(60);
/// How long the API server may take to report its newest version. Without an answer everything is
/// listed again, which takes longer.
const NEWEST_DEADLINE: Duration = Duration::from_secs(2);

/// A request that is to be sent. It takes the place of an older one for the same purpose.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Ask {
    pub purpose: Purpose,
    /// Its answers carry the same number.
    pub number: u64,
    pub request: Request,
}

/// What a request is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Purpose {
    /// To know the objects and their changes.
    Watch,
    /// To know the newest version that there is.
    Newest,
    /// To compare the cache with a list.
    Audit,
}

/// What came back.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Heard {
    /// The request failed, or the connection broke.
    Failed(Failure),
    Page(Page),
    /// The stream is open.
    Opened,
    Event(StreamEvent),
    /// An event about an object that cannot be read.
    Unreadable(PodKey),
    /// The stream ended as it should.
    Ended,
}

/// Changes of one kind, oldest first.
#[derive(Debug)]
pub(crate) struct Delivery {
    /// None for a kind that nothing waits for.
    pub kind: Option<Kind>,
    pub events: Vec<Event>,
    pub told: Told,
}

/// What a feed has reported of itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Told {
    /// The kind has been listed once.
    pub synced: bool,
    /// The kind has caught up with what the previous leader has written.
    pub caught_up: bool,
    /// The API server does not have the kind, or does not allow access.
    pub absent: bool,
    /// When the objects were last known to be current.
    pub heard: Option<Instant>,
}

/// The watch of one kind, with its audits.
#[derive(Debug)]
pub(crate) struct Feed {
    kind: Option<Kind>,
    watch: Watch,
    connection: Connection,
    /// How many requests there were.
    requests: u64,
    newest: Newest,
    auditor: Auditor,
    /// The page of an audit that was asked for, and until when it may come.
    audit_asked: Option<(u64, Instant)>,
    /// An audit begins with the next delivery.
    audit_begins: bool,
    audits: Vec<Audit>,
    told: Told,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Connection {
    Closed,
    /// A request waits for its answer until then.
    Asking(u64, Instant),
    Open(u64),
}

/// Whether the newest version is known, which a new leader has to reach before it decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Newest {
    /// This process does not lead.
    NotWanted,
    Due,
    Asked(u64, Instant),
    Known,
}

impl Feed {
    /// The watch of a kind, whose objects are compared with a list so often; never without a time.
    pub(crate) fn new(kind: Kind, audit_every: Option<Duration>) -> Self {
        let watch = match kind.is_optional() {
            true if kind.is_gated() => Watch::where_allowed(Some(kind)),
            true => Watch::optional(Some(kind)),
            false => Watch::new(Some(kind)),
        };
        Self::with(Some(kind), watch, audit_every)
    }

    /// The watch of a kind that nothing waits for, and that the API server need not know or show.
    pub(crate) fn where_allowed() -> Self {
        Self::with(None, Watch::where_allowed(None), None)
    }

    fn with(kind: Option<Kind>, watch: Watch, audit_every: Option<Duration>) -> Self {
        Self {
            kind,
            watch,
            connection: Connection::Closed,
            requests: 0,
            newest: Newest::NotWanted,
            auditor: Auditor::new(audit_every),
            audit_asked: None,
            audit_begins: false,
            audits: Vec::new(),
            told: Told::default(),
        }
    }

    /// The protocol, for those who want to know how far it is.
    pub(crate) fn watch(&self) -> &Watch {
        &self.watch
    }

    /// Whether a kind that nothing waits for is not there, and all that was known of it was
    /// delivered.
    pub(crate) fn has_ended(&self) -> bool {
        self.kind.is_none() && self.watch.is_absent() && !self.has_news()
    }

    /// This process leads: what the previous leader wrote last must be known before anything is
    /// decided.
    pub(crate) fn lead(&mut self) {
        if self.newest == Newest::NotWanted {
            self.newest = Newest::Due;
        }
    }

    /// Adds the requests that are due to `asks`. Returns when to call again at the latest.
    pub(crate) fn drive(
        &mut self,
        now: Instant,
        random: &mut impl FnMut() -> u64,
        asks: &mut Vec<Ask>,
    ) -> Instant {
        let audit = self.drive_audit(now, asks);
        let newest = self.drive_newest(now, asks);
        audit.min(newest).min(self.drive_watch(now, random, asks))
    }

    fn drive_watch(
        &mut self,
        now: Instant,
        random: &mut impl FnMut() -> u64,
        asks: &mut Vec<Ask>,
    ) -> Instant {
        if let Connection::Asking(_, deadline) = self.connection {
            if now < deadline {
                return deadline;
            }
            self.connection = Connection::Closed;
            self.watch.failed(now, &Failure::unreachable(), random());
        }
        match self.watch.next(now, random()) {
            WatchStep::Wait(until) | WatchStep::Listen(until) => until,
            WatchStep::Send(request) => {
                let deadline = now.plus(ANSWER_DEADLINE);
                let number = self.ask(Purpose::Watch, request, asks);
                self.connection = Connection::Asking(number, deadline);
                deadline
            }
        }
    }

    /// A consistent list of one object says how new the objects have to be.
    fn drive_newest(&mut self, now: Instant, asks: &mut Vec<Ask>) -> Instant {
        match self.newest {
            Newest::Due if self.watch.is_absent() => self.reach(now, None),
            Newest::Due => {
                let request = Request::List { limit: Some(1), continue_token: None };
                let number = self.ask(Purpose::Newest, request, asks);
                let deadline = now.plus(NEWEST_DEADLINE);
                self.newest = Newest::Asked(number, deadline);
                return deadline;
            }
            Newest::Asked(_, deadline) if now < deadline => return deadline,
            Newest::Asked(..) => self.reach(now, None),
            Newest::NotWanted | Newest::Known => {}
        }
        Instant(u64::MAX)
    }

    /// The watch has to come so far; without a version everything is listed again.
    fn reach(&mut self, now: Instant, version: Option<Str>) {
        self.newest = Newest::Known;
        if !planted(Bug::CatchUpWithNothing) {
            self.watch.reach(now, version);
        }
    }

    fn drive_audit(&mut self, now: Instant, asks: &mut Vec<Ask>) -> Instant {
        if self.audit_asked.is_some_and(|(_, deadline)| deadline <= now) {
            self.audit_asked = None;
            self.auditor.failed(now);
        }
        loop {
            match self.auditor.next(now, self.watch.reached()) {
                AuditStep::Wait(until) => return until,
                AuditStep::Hold => {
                    let deadline = self.audit_asked.map(|(_, deadline)| deadline);
                    return deadline.unwrap_or(Instant(u64::MAX));
                }
                AuditStep::Begin => {
                    self.audits.clear();
                    self.audit_asked = None;
                    self.audit_begins = true;
                }
                AuditStep::List(request) => {
                    let number = self.ask(Purpose::Audit, request, asks);
                    self.audit_asked = Some((number, now.plus(ANSWER_DEADLINE)));
                }
                AuditStep::End => self.audits.push(Audit::End),
            }
        }
    }

    fn ask(&mut self, purpose: Purpose, request: Request, asks: &mut Vec<Ask>) -> u64 {
        self.requests += 1;
        let number = self.requests;
        asks.push(Ask { purpose, number, request });
        number
    }

    /// Takes in what came back of the request with this number. Returns whether it was awaited.
    pub(crate) fn hear(&mut self, now: Instant, number: u64, heard: Heard, random: u64) -> bool {
        if let Newest::Asked(asked, _) = self.newest
            && asked == number
        {
            let version = match heard {
                Heard::Page(page) => Some(page.resource_version),
                _ => None,
            };
            self.reach(now, version.filter(|version| !version.is_empty()));
            return true;
        }
        if self.audit_asked.is_some_and(|(asked, _)| asked == number) {
            self.audit_asked = None;
            match heard {
                Heard::Page(page) => self.audits.push(self.auditor.page(page)),
                _ => self.auditor.failed(now),
            }
            return true;
        }
        match self.connection {
            Connection::Asking(asked, _) | Connection::Open(asked)
                if asked == number || planted(Bug::ReadOldAnswers) =>
            {
                self.hear_of_watch(now, asked, heard, random);
                true
            }
            _ => false,
        }
    }

    fn hear_of_watch(&mut self, now: Instant, number: u64, heard: Heard, random: u64) {
        match heard {
            Heard::Opened => self.connection = Connection::Open(number),
            Heard::Failed(failure) => {
                self.connection = Connection::Closed;
                self.watch.failed(now, &failure, random);
            }
            Heard::Page(page) => {
                self.connection = Connection::Closed;
                self.watch.page(now, page);
            }
            Heard::Event(event) => self.watch.event(now, event, random),
            Heard::Unreadable(object) => {
                self.watch.keep(&object);
                self.watch.unreadable(now);
            }
            Heard::Ended if planted(Bug::OverlookEnd) => {}
            Heard::Ended => {
                self.connection = Connection::Closed;
                self.watch.ended(now, random);
            }
        }
    }

    /// Whether there is anything to deliver.
    pub(crate) fn has_news(&self) -> bool {
        self.watch.pending() > 0
            || self.audit_begins
            || !self.audits.is_empty()
            || self.state() != self.told
    }

    fn state(&self) -> Told {
        let is_listing_pods = self.kind == Some(Kind::Pod) && self.watch.is_listing();
        Told {
            synced: self.watch.is_synced(),
            caught_up: self.newest == Newest::Known && self.watch.has_reached(),
            absent: self.watch.is_absent(),
            // Part of a list can show a hold, but not the pod that has taken its room before.
            heard: if is_listing_pods { None } else { self.watch.heard() },
        }
    }

    /// All that the scheduler does not know yet. All that has come since an audit was asked for has
    /// come while it runs.
    pub(crate) fn deliver(&mut self) -> Delivery {
        self.told = self.state();
        let changes = self.watch.take_changes().into_iter().map(Event::Object);
        let begins = std::mem::take(&mut self.audit_begins);
        let audits = std::mem::take(&mut self.audits);
        let events = match self.kind {
            Some(kind) => {
                let begin = begins.then_some(Event::Audit { kind, audit: Audit::Begin });
                let audits = audits.into_iter().map(|audit| Event::Audit { kind, audit });
                begin.into_iter().chain(changes).chain(audits).collect()
            }
            // What nothing waits for is not audited.
            None => changes.collect(),
        };
        Delivery { kind: self.kind, events, told: self.told }
    }
}
