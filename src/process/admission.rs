//! Whether the kinds that decide on new pods are known. Scheduling goes on without them, but repair
//! must not take a kind that it cannot read for a kind without objects.

use std::time::Duration;

use super::feed::Told;
use crate::api::Kind;
use crate::model::Instant;
use crate::scheduler::Event;
use crate::watch::SILENCE_MAX;

/// How long a new leader waits for these kinds. They usually take a quarter of a second. Without
/// any wait, it would stop the moves that it takes over.
const CATCH_UP_WAIT_MAX: Duration = Duration::from_secs(2);

/// The feeds of the kinds of admission. There are none without repair.
#[derive(Debug)]
pub(super) struct AdmissionFeeds {
    feeds: Vec<AdmissionFeed>,
    /// Until when the new leader waits for them. None before this process has won the lease.
    awaited_until: Option<Instant>,
}

#[derive(Debug)]
struct AdmissionFeed {
    kind: Kind,
    told: Told,
    /// What the scheduler believes.
    is_unread: bool,
}

impl AdmissionFeeds {
    pub(super) fn new(kinds: &[Kind]) -> Self {
        let feed = |&kind| AdmissionFeed { kind, told: Told::default(), is_unread: false };
        Self { feeds: kinds.iter().map(feed).collect(), awaited_until: None }
    }

    pub(super) fn kinds(&self) -> impl Iterator<Item = Kind> {
        self.feeds.iter().map(|feed| feed.kind)
    }

    pub(super) fn note(&mut self, kind: Kind, told: Told) {
        if let Some(feed) = self.feeds.iter_mut().find(|feed| feed.kind == kind) {
            feed.told = told;
        }
    }

    /// This process has the lease.
    pub(super) fn lead(&mut self, now: Instant) {
        self.awaited_until.get_or_insert(now.plus(CATCH_UP_WAIT_MAX));
    }

    /// Until when the new leader still waits; none if it does not.
    pub(super) fn awaited_until(&self, now: Instant) -> Option<Instant> {
        let is_behind = self.feeds.iter().any(|feed| !feed.told.caught_up);
        self.awaited_until.filter(|until| is_behind && now < *until)
    }

    /// The events that the scheduler lacks. `writes` is whether it has been told of a term.
    pub(super) fn news(&mut self, now: Instant, writes: bool) -> Vec<Event> {
        let mut events = Vec::new();
        for feed in &mut self.feeds {
            let Told { synced, caught_up, absent, heard } = feed.told;
            let is_stale = heard.is_none_or(|at| now.since(at) > SILENCE_MAX);
            let is_unread = !synced || absent || is_stale || (writes && !caught_up);
            if std::mem::replace(&mut feed.is_unread, is_unread) != is_unread {
                events.push(Event::Unread { kind: feed.kind, is_unread });
            }
        }
        events
    }
}
