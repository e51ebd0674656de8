//! Lists and watches at the API servers.

use std::time::Duration;

use super::events::Stream;
use super::events::{Who, WorldEvent};
use super::fault::Fault;
use super::history::{History, StoredObject};
use super::messages::{ListedPage, Message};
use super::replica::Line;
use super::world::World;
use crate::api::Kind;
use crate::model::{Instant, Str};
use crate::process::{Ask, Purpose};
use crate::watch::{Failure, Request};

/// The time between two bookmarks of a watch, in milliseconds: about a minute.
const BOOKMARK_EVERY_MS: (u64, u64) = (50_000, 65_000);
/// A watch gets one more bookmark this long before its timeout.
const BOOKMARK_BEFORE_END: Duration = Duration::from_secs(2);
/// Of a thousand requests for a further page of a list, how many fail because the version
/// was compacted.
const COMPACTED_PERMILLE: u64 = 250;
/// After the faults, a watch cache keeps at least this many writes. As in a real cluster, that is
/// more than occur between two bookmarks.
const REMEMBERED_MIN: u64 = 1_000;
/// How long an API server waits for its watch cache to catch up before it fails a consistent list.
const FRESH_WITHIN: Duration = Duration::from_secs(3);

impl World<'_> {
    /// Sends a feed's request for a list or a watch, unless a fault loses it.
    pub(super) fn ask(&mut self, who: Who, kind: Kind, ask: Ask) {
        if ask.purpose == Purpose::Watch {
            if let Some(mirror) = self.checker.mirrors.get_mut(&who.seat) {
                mirror.asks(kind, &ask);
            }
            self.tell(|| format!("process {} asks for {kind}: {:?}", who.seat, ask.request));
            // A new request closes the feed's previous watch.
            self.streams.retain(|_, stream| stream.who != who || stream.kind != kind);
            if self.strikes(Fault::LostRequest) {
                self.inject(Fault::LostRequest, || format!("{:?}", ask.request));
                return;
            }
        }
        let at = self.arrival();
        self.push(at, WorldEvent::Ask(who, kind, ask));
    }

    /// Answers a request for a list or a watch at a randomly chosen API server.
    pub(super) fn asked(&mut self, who: Who, kind: Kind, ask: &Ask) {
        if self.host(who).is_none() {
            return;
        }
        let number = ask.number;
        let replica = self.dice.network.range(0, self.replicas.len() as u64 - 1) as usize;
        let failure = if self.now < self.replicas[replica].down_until {
            Some(Failure::unreachable())
        } else {
            self.list_fails(kind, &ask.request)
        };
        if let Some(failure) = failure {
            return self.say(who, kind, number, Message::Refused(failure));
        }
        match &ask.request {
            Request::List { limit, continue_token } => {
                let message = self.page(kind, *limit, continue_token.clone(), replica);
                self.say(who, kind, number, message);
            }
            Request::StreamingList { .. } if !self.plan.streaming => {
                let failure = Failure::with_code(422, "Invalid");
                self.say(who, kind, number, Message::Refused(failure));
            }
            Request::StreamingList { timeout_seconds } => {
                let fresh = (self.history.revision(), self.now.plus(FRESH_WITHIN));
                self.open(who, (kind, number), replica, 0, *timeout_seconds, Some(fresh));
            }
            Request::Watch { resource_version, timeout_seconds } => {
                let version = resource_version.parse().unwrap_or(0);
                self.open(who, (kind, number), replica, version, *timeout_seconds, None);
            }
        }
    }

    /// Decides whether a fault fails this list or this start of a watch. Returns the error if so.
    fn list_fails(&mut self, kind: Kind, request: &Request) -> Option<Failure> {
        let watch = matches!(request, Request::Watch { .. });
        if watch && self.refused_starts > 0 && !self.healed {
            self.refused_starts -= 1;
            self.inject(Fault::ExpiredStart, || kind.plural().to_owned());
            return Some(Failure::with_code(410, "Expired"));
        }
        let struck =
            [Fault::Throttled, Fault::ServerError, Fault::Unavailable, Fault::CorruptAnswer]
                .into_iter()
                .find(|fault| self.strikes(*fault))?;
        self.inject(struck, || format!("{request:?}"));
        Some(match struck {
            Fault::Throttled => Failure {
                retry_after: Some(Duration::from_secs(1)),
                ..Failure::with_code(429, "TooManyRequests")
            },
            Fault::ServerError => Failure::with_code(500, "InternalError"),
            Fault::Unavailable => Failure::with_code(503, "ServiceUnavailable"),
            _ => Failure::unreachable(),
        })
    }

    /// Returns the first page of a consistent list, or the page that the continue `token` names.
    /// Returns a refusal if the token has expired, or if a new list is asked of an API server that
    /// is cut off from etcd.
    fn page(
        &mut self,
        kind: Kind,
        limit: Option<u32>,
        token: Option<Str>,
        replica: usize,
    ) -> Message {
        let (revision, mut objects) = match &token {
            Some(token) => {
                let compacts = !self.healed && self.plan.faults.contains(Fault::Compaction);
                if compacts && self.fault_dice(Fault::Compaction).permille(COMPACTED_PERMILLE) {
                    self.inject(Fault::Compaction, || format!("a list of {}", kind.plural()));
                    self.lists.clear();
                }
                match self.lists.remove(token) {
                    Some(rest) => rest,
                    None => return Message::Refused(Failure::with_code(410, "Expired")),
                }
            }
            // An API server that is cut off from etcd cannot learn the latest revision.
            None if self.now < self.replicas[replica].cut_off_until => {
                return Message::Refused(Failure::with_code(504, "Timeout"));
            }
            None => {
                let revision = self.history.revision();
                (revision, self.history.shown_at(kind, revision))
            }
        };
        let page = limit.map_or(usize::MAX, |limit| self.plan.page.min(limit as usize));
        let mut token = Str::default();
        if objects.len() > page {
            let rest = objects.split_off(page);
            self.uids += 1;
            token = format!("{revision}.{}", self.uids).into();
            self.lists.insert(token.clone(), (revision, rest));
        }
        Message::Page(ListedPage { objects, revision, token })
    }

    fn open(
        &mut self,
        who: Who,
        (kind, ticket): (Kind, u64),
        replica: usize,
        position: u64,
        timeout_seconds: u32,
        waits_for: Option<(u64, Instant)>,
    ) {
        self.uids += 1;
        let id = self.uids;
        let last_arrival = self.now;
        let ends_at = self.now.plus(Duration::from_secs(timeout_seconds.into()));
        let stream = Stream {
            who,
            kind,
            ticket,
            replica,
            position,
            waits_for,
            ends_at,
            last_arrival,
            silent: false,
        };
        self.streams.insert(id, stream);
        self.show(id, Message::Opened);
        if waits_for.is_none() && !self.replicas[replica].remembers(position) {
            self.show(id, Message::Line(Line::Expired));
            self.end(id, Line::End);
            return;
        }
        self.push(ends_at, WorldEvent::Close(id));
        if let Some((_, until)) = waits_for {
            self.push(until, WorldEvent::Close(id));
        }
        self.schedule_bookmark(id);
        self.pump(id);
    }

    /// Advances the watch cache of the API server `replica` to a revision, and sends the new events
    /// to its watches. If that server is cut off from etcd, this is postponed until it is back.
    pub(super) fn apply(&mut self, replica: usize, revision: u64) {
        let cut_off_until = self.replicas[replica].cut_off_until;
        if self.now < cut_off_until {
            return self.push(cut_off_until, WorldEvent::Apply(replica, revision));
        }
        let least = if self.healed { REMEMBERED_MIN } else { 0 };
        let remembered = self.plan.remembered.max(least);
        let state = &mut self.replicas[replica];
        if state.applied >= revision {
            return;
        }
        state.applied = revision;
        state.forget(remembered);
        let streams = self.streams.iter().filter(|(_, stream)| stream.replica == replica);
        let streams: Vec<u64> = streams.map(|(id, _)| *id).collect();
        streams.into_iter().for_each(|id| self.pump(id));
    }

    /// Sends the lines that a watch has not sent yet, as far as its API server's watch
    /// cache has them.
    pub(super) fn pump(&mut self, id: u64) {
        let Some(stream) = self.streams.get(&id).filter(|stream| !stream.silent) else {
            return;
        };
        let replica = &self.replicas[stream.replica];
        let applied = replica.applied;
        let lines = match stream.waits_for {
            Some((revision, _)) if applied < revision => return,
            Some(_) => whole_list(&self.history, stream.kind, applied),
            None => replica.lines(&self.history, stream.kind, stream.position),
        };
        if let Some(stream) = self.streams.get_mut(&id) {
            stream.waits_for = None;
            stream.position = stream.position.max(applied);
        }
        for line in lines {
            self.show(id, Message::Line(line));
        }
    }

    pub(super) fn bookmark(&mut self, id: u64) {
        self.pump(id);
        let Some(stream) = self.streams.get(&id) else { return };
        if !stream.silent && stream.waits_for.is_none() {
            let revision = self.replicas[stream.replica].applied;
            self.show(id, Message::Line(Line::Bookmark { revision, ends_list: false }));
        }
        self.schedule_bookmark(id);
    }

    fn schedule_bookmark(&mut self, id: u64) {
        let wait = self.dice.network.millis(BOOKMARK_EVERY_MS.0, BOOKMARK_EVERY_MS.1);
        let left = self.streams.get(&id).map(|stream| stream.ends_at.since(self.now));
        let until_last = left.and_then(|left| left.checked_sub(BOOKMARK_BEFORE_END));
        let wait = until_last.filter(|time| !time.is_zero()).map_or(wait, |time| wait.min(time));
        self.push(self.now.plus(wait), WorldEvent::Bookmark(id));
    }

    /// Ends a watch at its timeout, or fails a streaming list that has waited too long for
    /// the watch cache.
    pub(super) fn close(&mut self, id: u64) {
        let Some(stream) = self.streams.get(&id) else { return };
        match stream.waits_for {
            Some((_, until)) if self.now >= until => {
                let failure = Failure::with_code(504, "Timeout");
                self.show(id, Message::Refused(failure));
                self.streams.remove(&id);
            }
            Some(_) => {}
            // A silent watch sends nothing, not even its end.
            None if stream.silent => {}
            // Ignore an outdated timer. It limited how long a streaming list waits for the watch
            // cache, but the list has since been sent and continues as a watch.
            None if self.now < stream.ends_at => {}
            None => self.end(id, Line::End),
        }
    }

    /// Ends a stream with a last line.
    pub(super) fn end(&mut self, id: u64, line: Line) {
        self.show(id, Message::Line(line));
        self.streams.remove(&id);
    }

    pub(super) fn show(&mut self, id: u64, heard: Message) {
        let mut at = self.arrival();
        let now = self.now;
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if let Some((until, late)) = self.late.get(&stream.kind)
            && now < *until
            && !self.healed
        {
            at = at.plus(*late);
        }
        at = at.max(stream.last_arrival);
        stream.last_arrival = at;
        let who = stream.who;
        let kind = stream.kind;
        let ticket = stream.ticket;
        self.push(at, WorldEvent::Hear(who, kind, ticket, heard));
    }

    fn say(&mut self, who: Who, kind: Kind, ticket: u64, heard: Message) {
        let at = self.arrival();
        self.push(at, WorldEvent::Hear(who, kind, ticket, heard));
    }

    /// Delivers a message of a list or a watch to the feed of a process, and to the checker.
    pub(super) fn hear(&mut self, who: Who, kind: Kind, number: u64, message: &Message) {
        let now = self.now;
        let Some(host) = self.host(who) else { return };
        let own = host.clock.read(now);
        if !host.hear(own, kind, number, message) {
            return;
        }
        if let Some(mirror) = self.checker.mirrors.get_mut(&who.seat) {
            mirror.hears(own, kind, number, message);
        }
        self.turn_by(who.seat, now);
    }
}

/// Returns the initial lines of a streaming list: all objects, and then a bookmark.
fn whole_list(history: &History, kind: Kind, revision: u64) -> Vec<Line> {
    let objects: Vec<StoredObject> = history.shown_at(kind, revision);
    let end = Line::Bookmark { revision, ends_list: true };
    objects.into_iter().map(Line::Upsert).chain([end]).collect()
}
