//! The list and watch of one kind: which request comes next, and what the answers mean.

use std::time::Duration;

use super::backoff::{Backoff, Cause};
use super::ledger::Ledger;
use super::messages::{Page, Request, StreamEvent};
use super::{Batch, Failure};
use crate::api::{Kind, ObjectChange, ObjectMeta};
use crate::model::{Instant, PodKey, Str, is_newer};
use crate::planted::{Bug, planted};

/// The version that a watch has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Reached<'a> {
    pub version: &'a Str,
    /// The number of completed lists. Objects that were created and deleted between two lists are
    /// in none.
    pub lists: u64,
}

/// The number of objects per page, as in client-go.
pub(crate) const PAGE_LIMIT: u32 = 500;
/// A watch without news for this long is stale.
pub(crate) const SILENCE_MAX: Duration = Duration::from_secs(90);
/// A watch without news for this long is opened again. The API server sends a bookmark about every
/// minute, so a silent watch may be broken.
const REOPEN_AFTER: Duration = Duration::from_secs(75);
/// How long the next watch may be silent too. Then everything is listed: if nobody changes objects
/// of a kind, the API server may send no bookmarks. The list comes before the watch is stale.
const SECOND_CHANCE: Duration = Duration::from_secs(5);
/// If a watch fails this long after its last event or bookmark, it is not continued: everything is
/// listed.
pub(crate) const RELIST_AFTER: Duration = Duration::from_secs(180);
/// A watch that ends sooner than this counts as a failure, so that it is not reopened in a loop.
const WATCH_LIFE_MIN: Duration = Duration::from_secs(1);
/// A watch with news this long after its start has worked, so the next failure counts as the first
/// one. Even if this happens every time, it is rare.
const STEADY_AFTER: Duration = Duration::from_secs(30);
/// How long the API server keeps a watch open. Up to [`WATCH_TIMEOUT_JITTER_SECONDS`] are added.
const WATCH_TIMEOUT_SECONDS: u32 = 200;
const WATCH_TIMEOUT_JITTER_SECONDS: u64 = 90;
/// The longest `Retry-After` that is respected.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(60);
/// How long a watch has to reach a version before everything is listed again. If objects of the
/// kind change often, the next event is enough. Otherwise the API server sends a bookmark only
/// after about a minute.
const REACH_WAIT: Duration = Duration::from_millis(250);
/// How soon to ask again for a kind that the API server does not have: well before this would count
/// as stale.
const ABSENT_RETRY: Duration = Duration::from_secs(30);
/// After this many streaming lists that broke off, one list uses pages.
const BROKEN_STREAMS_MAX: u32 = 3;

/// What to do next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WatchStep {
    /// Close the open connection, and send this request.
    Send(Request),
    /// Wait until this time.
    Wait(Instant),
    /// Read from the open watch, at most until this time.
    Listen(Instant),
}

/// The list and watch protocol for one kind.
///
/// ```text
///           ┌───────────── expired, or silent for the second time ───────────┐
///           ▼                                                                │
///  ┌──── Due(at) ◀── failed ── Paging ── last page ──▶ Resume(at) ──▶ Watching
///  │        ▲  └──── refused the other way ──▲            ▲              │ ▲
///  │        └ failed ┐                                    └ ended, failed┘ │
///  └──────────▶ Streaming ───────────── end of the list ───────────────────┘
/// ```
#[derive(Debug)]
pub struct Watch {
    phase: WatchPhase,
    ledger: Ledger,
    changes: Batch,
    /// The start of the next watch: the version of the last list, event or bookmark.
    version: Str,
    backoff: Backoff,
    /// Whether the API server rejects streaming lists.
    pages_only: bool,
    /// Whether the versions of a list expired between its pages. The next list then uses a single
    /// page.
    whole: bool,
    /// How many streaming lists in a row broke off.
    broken_streams: u32,
    /// The number of completed lists.
    lists: u64,
    /// When the state was last known to be current.
    heard: Option<Instant>,
    goal: Option<Goal>,
    /// The answers that mean that there are no visible objects of the kind.
    is_absence: fn(&Failure) -> bool,
    absent: bool,
}

/// The version that the watch must reach.
#[derive(Debug)]
struct Goal {
    /// None if only a new list is enough.
    version: Option<Str>,
    /// After this time, everything is listed again.
    by: Instant,
    /// Whether a list has started since the goal was set. Such a list reaches it.
    listing: bool,
}

#[derive(Debug)]
enum WatchPhase {
    /// The next request is a list.
    Due { at: Instant },
    /// A page has been requested, or is the next request.
    Paging { token: Option<Str> },
    /// A streaming list is open and has not ended.
    Streaming { active: Instant, begun: bool },
    /// The next request is a watch.
    Resume { at: Instant },
    /// A watch is open.
    Watching { opened: Instant, active: Instant },
}

impl Watch {
    /// Starts with a list. The kind is none for a custom resource.
    pub fn new(kind: Option<Kind>) -> Self {
        Self {
            phase: WatchPhase::Due { at: Instant(0) },
            ledger: Ledger::new(kind),
            changes: Batch::default(),
            version: Str::default(),
            backoff: Backoff::default(),
            pages_only: false,
            whole: false,
            broken_streams: 0,
            lists: 0,
            heard: None,
            goal: None,
            is_absence: |_| false,
            absent: false,
        }
    }

    /// The same for a kind that the API server may not have, such as one from a
    /// CustomResourceDefinition.
    pub(crate) fn optional(kind: Option<Kind>) -> Self {
        Self { is_absence: Failure::is_not_found, ..Self::new(kind) }
    }

    /// The same for a kind that may also be forbidden.
    pub(crate) fn where_allowed(kind: Option<Kind>) -> Self {
        let is_absence = |failure: &Failure| failure.is_not_found() || failure.is_forbidden();
        Self { is_absence, ..Self::new(kind) }
    }

    /// What to do now.
    pub fn next(&mut self, now: Instant, random: u64) -> WatchStep {
        match &mut self.phase {
            WatchPhase::Due { at } | WatchPhase::Resume { at } if now < *at => WatchStep::Wait(*at),
            WatchPhase::Due { .. } => self.list(now, random),
            WatchPhase::Resume { .. } => self.watch(now, random),
            WatchPhase::Paging { token } => WatchStep::Send(Request::List {
                limit: (!self.whole).then_some(PAGE_LIMIT),
                continue_token: token.clone(),
            }),
            WatchPhase::Streaming { active, .. } => {
                let deadline = active.plus(SILENCE_MAX);
                if now < deadline {
                    return WatchStep::Listen(deadline);
                }
                self.failed(now, &Failure::unreachable(), random);
                self.next(now, random)
            }
            WatchPhase::Watching { opened, active } => {
                let follows_silence =
                    self.heard.is_some_and(|heard| opened.since(heard) >= REOPEN_AFTER);
                let silence = match follows_silence {
                    true => opened.plus(SECOND_CHANCE),
                    false => active.plus(REOPEN_AFTER),
                };
                let goal = self.goal.as_ref().map(|goal| goal.by);
                let deadline = goal.map_or(silence, |by| by.min(silence));
                if now < deadline {
                    return WatchStep::Listen(deadline);
                }
                if goal.is_some_and(|by| by <= now) || follows_silence {
                    self.list(now, random)
                } else {
                    self.watch(now, random)
                }
            }
        }
    }

    /// A page arrived.
    pub(crate) fn page(&mut self, now: Instant, page: Page) {
        if !matches!(self.phase, WatchPhase::Paging { .. }) {
            return;
        }
        for object in page.items {
            self.ledger.upsert(object, &mut self.changes);
        }
        for key in &page.unreadable {
            self.ledger.keep(key);
        }
        if page.continue_token.is_empty() || planted(Bug::FirstPageIsAll) {
            self.listed(now, page.resource_version);
            self.phase = WatchPhase::Resume { at: now };
        } else {
            self.phase = WatchPhase::Paging { token: Some(page.continue_token) };
        }
    }

    /// A line of the stream arrived.
    pub fn event(&mut self, now: Instant, event: StreamEvent, random: u64) {
        let in_list = match &mut self.phase {
            WatchPhase::Streaming { active, begun } => {
                *active = now;
                *begun = true;
                true
            }
            WatchPhase::Watching { active, .. } => {
                *active = now;
                false
            }
            _ => return,
        };
        match event {
            StreamEvent::Error(failure) => return self.failed(now, &failure, random),
            StreamEvent::Bookmark { resource_version, ends_list } => {
                if in_list && ends_list {
                    self.listed(now, resource_version);
                    self.phase = WatchPhase::Watching { opened: now, active: now };
                } else if planted(Bug::IgnoreBookmark) {
                    return;
                } else if !in_list && is_newer(&resource_version, &self.version) {
                    self.version = resource_version;
                }
            }
            StreamEvent::Upsert(object) if in_list => {
                self.ledger.upsert(object, &mut self.changes);
            }
            StreamEvent::Upsert(object) => self.upserted(object),
            StreamEvent::Deleted(object) => self.deleted(&object, in_list),
        }
        if matches!(self.phase, WatchPhase::Watching { .. }) {
            self.heard = Some(now);
            self.note_progress(false);
        }
    }

    /// A list has an object that cannot be decoded. It does not count as deleted.
    pub(crate) fn keep(&mut self, key: &PodKey) {
        self.ledger.keep(key);
    }

    /// A line of the stream cannot be decoded.
    pub fn unreadable(&mut self, now: Instant) {
        if let WatchPhase::Streaming { active, .. } | WatchPhase::Watching { active, .. } =
            &mut self.phase
        {
            *active = now;
        }
    }

    /// The stream ended without an error.
    pub(crate) fn ended(&mut self, now: Instant, random: u64) {
        match self.phase {
            WatchPhase::Watching { opened, .. } if now.since(opened) >= WATCH_LIFE_MIN => {
                self.phase = WatchPhase::Resume { at: now };
            }
            _ => self.failed(now, &Failure::unreachable(), random),
        }
    }

    /// The request was rejected, or the connection broke.
    pub(crate) fn failed(&mut self, now: Instant, failure: &Failure, random: u64) {
        if (self.is_absence)(failure) {
            return self.not_known(now);
        }
        if let WatchPhase::Watching { opened, active } = self.phase
            && active.since(opened) >= STEADY_AFTER
        {
            self.backoff = Backoff::default();
        }
        let relist = match &self.phase {
            WatchPhase::Due { .. } => true,
            WatchPhase::Paging { .. } => {
                self.whole |= failure.is_expired();
                true
            }
            WatchPhase::Streaming { .. } if failure.is_invalid() => {
                self.pages_only = true;
                self.phase = WatchPhase::Due { at: now };
                return;
            }
            WatchPhase::Streaming { begun, .. } => {
                if *begun || failure.code >= 500 {
                    self.broken_streams = self.broken_streams.saturating_add(1);
                }
                true
            }
            WatchPhase::Resume { .. } | WatchPhase::Watching { .. } => {
                let expired = failure.is_expired() && !planted(Bug::ResumeExpired);
                expired || failure.is_invalid() || self.is_stale(now, RELIST_AFTER)
            }
        };
        let at = now.plus(self.delay(now, failure, random));
        self.phase = if relist { WatchPhase::Due { at } } else { WatchPhase::Resume { at } };
    }

    /// The changes since the last call, oldest first.
    pub fn take_changes(&mut self) -> Vec<ObjectChange> {
        self.changes.take()
    }

    /// The number of changes that have not been taken.
    pub(crate) fn pending(&self) -> usize {
        self.changes.len()
    }

    /// Whether everything has been listed at least once.
    pub fn is_synced(&self) -> bool {
        self.lists > 0 || self.absent
    }

    /// Whether the API server does not have the kind, or does not allow access.
    pub(crate) fn is_absent(&self) -> bool {
        self.absent
    }

    /// The version up to which all changes are delivered; none before the first list, and for a
    /// kind that cannot be listed.
    pub(crate) fn reached(&self) -> Option<Reached<'_>> {
        (self.is_synced() && !self.absent)
            .then_some(Reached { version: &self.version, lists: self.lists })
    }

    /// Sets a goal: the watch must reach this version, which a consistent read has just returned.
    /// Without a version, only a list that starts now is enough.
    pub(crate) fn reach(&mut self, now: Instant, version: Option<Str>) {
        let by = if version.is_some() { now.plus(REACH_WAIT) } else { now };
        self.goal = Some(Goal { version, by, listing: false });
        if self.absent {
            // The API server may have the kind by now.
            self.phase = WatchPhase::Due { at: now };
        }
        self.note_progress(false);
    }

    /// Whether the watch has reached the last goal.
    pub(crate) fn has_reached(&self) -> bool {
        self.goal.is_none()
    }

    /// Whether a list is due or incomplete. A list has the order of names, not that of time.
    pub(crate) fn is_listing(&self) -> bool {
        !matches!(self.phase, WatchPhase::Resume { .. } | WatchPhase::Watching { .. })
    }

    /// The number of completed lists.
    pub(crate) fn lists(&self) -> u64 {
        self.lists
    }

    /// When the state was last known to be current: at the last event, bookmark or completed list.
    pub(crate) fn heard(&self) -> Option<Instant> {
        self.heard
    }

    fn list(&mut self, now: Instant, random: u64) -> WatchStep {
        self.ledger.begin_listing();
        if let Some(goal) = &mut self.goal {
            goal.listing = true;
        }
        if self.pages_only || self.whole || self.broken_streams >= BROKEN_STREAMS_MAX {
            self.phase = WatchPhase::Paging { token: None };
            return self.next(now, random);
        }
        self.phase = WatchPhase::Streaming { active: now, begun: false };
        WatchStep::Send(Request::StreamingList { timeout_seconds: watch_timeout(random) })
    }

    fn watch(&mut self, now: Instant, random: u64) -> WatchStep {
        self.phase = WatchPhase::Watching { opened: now, active: now };
        WatchStep::Send(Request::Watch {
            resource_version: self.version.clone(),
            timeout_seconds: watch_timeout(random),
        })
    }

    /// The API server does not have the kind: all its objects are deleted.
    fn not_known(&mut self, now: Instant) {
        let lists = self.lists;
        self.ledger.begin_listing();
        self.listed(now, Str::default());
        self.lists = lists;
        self.absent = true;
        // A goal needs the answer to a request that was sent after it was set.
        let pause = if self.goal.is_some() { Duration::ZERO } else { ABSENT_RETRY };
        self.phase = WatchPhase::Due { at: now.plus(pause) };
    }

    /// The list is complete: objects that it does not have are deleted.
    fn listed(&mut self, now: Instant, resource_version: Str) {
        self.absent = false;
        self.ledger.end_listing(&mut self.changes);
        self.version = resource_version;
        self.whole = false;
        self.broken_streams = 0;
        self.lists += 1;
        self.heard = Some(now);
        self.note_progress(true);
        // The list had started before the goal was set. The watch after it can still reach the
        // goal.
        if let Some(goal) = self.goal.as_mut().filter(|goal| goal.version.is_some()) {
            goal.by = now.plus(REACH_WAIT);
        }
    }

    /// The state is newer, and may have reached the goal.
    fn note_progress(&mut self, listed: bool) {
        let reached = |goal: &Goal| {
            let version = goal.version.as_ref();
            let shown = version.is_some_and(|version| !is_newer(version, &self.version));
            (listed && goal.listing) || (self.is_synced() && shown)
        };
        if self.goal.as_ref().is_some_and(reached) {
            self.goal = None;
        }
    }

    /// An open watch sends each version once and in order, so an older version is a repetition.
    fn upserted(&mut self, object: ObjectChange) {
        let Some(meta) = object.meta() else { return };
        let version = meta.resource_version.clone();
        if !is_newer(&version, &self.version) {
            return;
        }
        self.version = version;
        self.ledger.upsert(object, &mut self.changes);
    }

    fn deleted(&mut self, object: &ObjectMeta, in_list: bool) {
        if !in_list {
            if !is_newer(&object.resource_version, &self.version) {
                return;
            }
            self.version = object.resource_version.clone();
        }
        if planted(Bug::DropDelete) {
            return;
        }
        self.ledger.delete(object, &mut self.changes);
    }

    fn is_stale(&self, now: Instant, longest: Duration) -> bool {
        self.heard.is_none_or(|heard| now.since(heard) >= longest)
    }

    fn delay(&mut self, now: Instant, failure: &Failure, random: u64) -> Duration {
        let cause = if failure.code == 0 { Cause::Unreachable } else { Cause::Refused };
        let asked = failure.retry_after.unwrap_or_default();
        self.backoff.delay(now, random, cause).max(asked.min(RETRY_AFTER_MAX))
    }
}

/// Spreads the end of the watches of a process.
fn watch_timeout(random: u64) -> u32 {
    let jitter = (random >> 10) % WATCH_TIMEOUT_JITTER_SECONDS;
    WATCH_TIMEOUT_SECONDS + u32::try_from(jitter).unwrap_or(0)
}
