//! The feed of one kind: sends its requests, reads the answers, and passes the changes to the
//! scheduler.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::{pending, ready};
use futures::stream::{BoxStream, once};
use kube::Client;
use kube::core::WatchEvent;
use tokio::sync::mpsc::error::SendError;
use tokio::sync::mpsc::{OwnedPermit, Sender};
use tokio::time::Instant as Point;

use super::elector::{self, Standings};
use super::extenders::WholeNodes;
use super::health::Health;
use super::outage::Outage;
use super::pages::{PageLimit, read_page};
use crate::api::{Change, Kind, Need, ObjectChange};
use crate::kubernetes::clock::Clock;
use crate::kubernetes::connection::describe;
use crate::kubernetes::wire::{self, Raw};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::process::{Ask, Delivery, Feed, Heard, Purpose};
use crate::scheduler::Event;
use crate::watch::Request;

/// Changes are passed on when there are this many, even if more can be read.
const BATCH: usize = 128;
/// How many changes can wait while the scheduler is busy. Newer states replace older ones. After
/// that, the feed stops reading.
const PENDING_MAX: usize = 4096;
/// The same limit in bytes.
const BATCH_BYTES: usize = 2 << 20;
const PENDING_BYTES_MAX: usize = 16 << 20;

/// How to request a kind.
#[derive(Clone, Debug)]
pub(super) struct FeedSource {
    /// None for a custom resource.
    pub(super) kind: Option<Kind>,
    /// The name of the kind in logs and metrics.
    pub(super) name: Str,
    pub(super) path: Str,
    pub(super) fields: Option<&'static str>,
}

/// What the feeds of all kinds share.
#[derive(Clone)]
pub(super) struct FeedContext {
    pub(super) client: Client,
    pub(super) out: Sender<Delivery>,
    pub(super) health: Arc<Health>,
    pub(super) clock: Clock,
    pub(super) standings: Standings,
    /// How often the cache is compared with a list; none for never.
    pub(super) audit_every: Option<Duration>,
    pub(super) whole_nodes: Option<WholeNodes>,
}

/// A part of an answer.
struct Incoming {
    heard: Heard,
    /// Its size in bytes.
    bytes: usize,
    error: Option<kube::Error>,
}

type Answers = Option<(u64, BoxStream<'static, Incoming>)>;

/// The feed of one kind on a network.
pub(super) struct FeedRunner {
    source: FeedSource,
    context: FeedContext,
    feed: Feed,
    watching: Answers,
    newest: Answers,
    auditing: Answers,
    /// How many bytes were read since the last changes were passed on.
    unsent_bytes: usize,
    page_limit: PageLimit,
    lists: u64,
    leads: bool,
    /// Whether the log has reported that the API server does not have the kind.
    is_absent: bool,
    outage: Outage,
}

impl FeedRunner {
    pub(super) fn new(source: FeedSource, mut context: FeedContext) -> Self {
        context.whole_nodes.take_if(|_| source.kind != Some(Kind::Node));
        let feed = match source.kind {
            Some(kind) => Feed::new(kind, context.audit_every),
            None => Feed::where_allowed(),
        };
        Self {
            source,
            context,
            feed,
            watching: None,
            newest: None,
            auditing: None,
            unsent_bytes: 0,
            page_limit: PageLimit::default(),
            lists: 0,
            leads: false,
            is_absent: false,
            outage: Outage::default(),
        }
    }

    /// Runs until there is no receiver, or until an optional kind is deleted.
    pub(super) async fn run(mut self) {
        let mut asks = Vec::new();
        while !self.context.out.is_closed() && !self.feed.has_ended() {
            let now = self.context.clock.now();
            let until = self.feed.drive(now, &mut rand::random, &mut asks);
            asks.drain(..).for_each(|ask| self.send(ask));
            self.listen(until).await;
            self.note_health();
        }
    }

    /// Sends a request. An earlier one for the same purpose is given up.
    fn send(&mut self, ask: Ask) {
        let Ask { purpose, number, request } = ask;
        let kind = &*self.source.name;
        tracing::debug!(kind, ?purpose, ?request, "Sending a request.");
        // The pages of an audit can be older than the watch.
        let whole = match purpose {
            Purpose::Watch => self.context.whole_nodes.clone(),
            Purpose::Newest | Purpose::Audit => None,
        };
        let answers = answers(
            self.context.client.clone(),
            &self.source,
            request,
            self.page_limit.clone(),
            whole,
        );
        let place = match purpose {
            Purpose::Watch => &mut self.watching,
            Purpose::Newest => &mut self.newest,
            Purpose::Audit => &mut self.auditing,
        };
        *place = Some((number, answers));
    }

    /// Waits for an answer, for room for changes, or for a time.
    async fn listen(&mut self, until: Instant) {
        let busy = self.context.out.capacity() == 0;
        let (read_max, bytes_max) =
            if busy { (PENDING_MAX, PENDING_BYTES_MAX) } else { (BATCH, BATCH_BYTES) };
        let pending = self.feed.watch().pending();
        let may_read = pending == 0 || pending < read_max && self.unsent_bytes < bytes_max;
        let has_news = self.feed.has_news();
        tokio::select! {
            biased;
            () = elector::leads(&mut self.context.standings), if !self.leads => {
                self.leads = true;
                self.feed.lead();
            }
            (number, incoming) = next(&mut self.watching), if may_read => {
                self.take_in(number, incoming);
            }
            permit = self.context.out.clone().reserve_owned(), if has_news => self.deliver(permit),
            (number, incoming) = next(&mut self.newest) => self.take_in(number, incoming),
            (number, incoming) = next(&mut self.auditing) => self.take_in(number, incoming),
            () = self.context.clock.sleep_until(until) => {}
        }
    }

    fn deliver(&mut self, permit: Result<OwnedPermit<Delivery>, SendError<()>>) {
        // There is no receiver if the daemon is ending.
        let Ok(permit) = permit else { return };
        self.unsent_bytes = 0;
        let delivery = self.feed.deliver();
        if let Some(whole) = &self.context.whole_nodes {
            // Unlike the lines of the watch, these also show what a new list lacks.
            for event in &delivery.events {
                if let Event::Object(ObjectChange::Node(Change::Delete { key, uid })) = event {
                    whole.remove(&key.name, uid);
                }
            }
        }
        permit.send(delivery);
    }

    fn take_in(&mut self, number: u64, incoming: Incoming) {
        let Incoming { heard, bytes, error } = incoming;
        self.unsent_bytes += bytes;
        let now = self.context.clock.now();
        // A refused watch also opens, and then has the error as its only line.
        if matches!(heard, Heard::Page(_) | Heard::Event(_)) {
            self.outage.end();
        }
        self.feed.hear(now, number, heard, rand::random());
        if let Some(error) = error
            && !self.feed.watch().is_absent()
        {
            let kind = &*self.source.name;
            let needs_person = match wire::failure(&error).code {
                // Before the first list, the address, the certificate or the role is likely wrong.
                0 | 401 | 403 if self.lists == 0 => true,
                // A restart would have ended the watch too.
                401 | 403 if self.watching.is_some() && !self.outage.has_begun() => true,
                401 | 403 => self.outage.note_denial(Point::now()),
                _ => self.outage.note_failure(Point::now()),
            };
            let error = describe(&error);
            // Older API servers refuse streaming lists. The feed then lists in pages.
            if error.contains("sendInitialEvents") {
                tracing::debug!(kind, error, "The API server has no streaming lists.");
            } else if needs_person {
                tracing::warn!(kind, error, "A list or watch failed.");
            } else {
                tracing::debug!(kind, error, "A list or watch was interrupted.");
            }
        }
    }

    fn note_health(&mut self) {
        let watch = self.feed.watch();
        if let (Some(kind), Some(heard)) = (self.source.kind, watch.heard()) {
            self.context.health.heard(kind, heard);
        }
        let kind = &*self.source.name;
        if watch.is_absent() != self.is_absent {
            self.is_absent = watch.is_absent();
            if self.is_absent {
                let what = "The API server does not have this kind, or does not allow access";
                if self.source.kind.is_some_and(|kind| kind.need() == Need::Admission) {
                    tracing::warn!(kind, "{what}, so repair only proposes.");
                } else {
                    tracing::info!(kind, "{what}. Trying again later.");
                }
            }
        }
        if watch.lists() > self.lists {
            self.lists = watch.lists();
            metrics::watch_listed(kind);
            tracing::info!(kind, "A list is complete.");
        }
    }
}

/// The next part of an answer, with the number of its request. Waits forever if there is no
/// request.
async fn next(answers: &mut Answers) -> (u64, Incoming) {
    if let Some((number, stream)) = answers {
        let number = *number;
        if let Some(incoming) = stream.next().await {
            // After an error, the rest cannot be used.
            if incoming.error.is_some() {
                *answers = None;
            }
            return (number, incoming);
        }
        *answers = None;
    }
    pending().await
}

/// The answer to a request: a page, or the lines of a watch.
fn answers(
    client: Client,
    source: &FeedSource,
    request: Request,
    limit: PageLimit,
    whole: Option<WholeNodes>,
) -> BoxStream<'static, Incoming> {
    let FeedSource { kind, name, path, fields } = source.clone();
    if matches!(request, Request::List { .. }) {
        let page = async move {
            let page = read_page(&client, &path, fields, &request, &limit).await;
            if let (Some(whole), Ok(text)) = (&whole, &page) {
                wire::raw_items(text).into_iter().for_each(|node| whole.set(node));
            }
            match page.and_then(|text| wire::read_page(kind, &text)) {
                Ok(page) => {
                    metrics::watch_unreadable(&name, page.unreadable.len());
                    Incoming::of(Heard::Page(page))
                }
                Err(error) => Incoming::failed(error),
            }
        };
        return once(page).boxed();
    }
    let open = async move {
        let written = wire::write_request(&path, fields, &request)?;
        client.request_events::<Raw>(written).await
    };
    let lines = move |opened: Result<_, kube::Error>| match opened {
        Ok(events) => {
            let name = name.clone();
            let whole = whole.clone();
            let events = StreamExt::map(events, move |event: Result<WatchEvent<Raw>, _>| {
                if let Some(whole) = &whole
                    && let Ok(WatchEvent::Added(node) | WatchEvent::Modified(node)) = &event
                {
                    whole.set(node);
                }
                read_event(kind, &name, event)
            });
            let opened = once(ready(Incoming::of(Heard::Opened)));
            opened.chain(events).chain(once(ready(Incoming::of(Heard::Ended)))).boxed()
        }
        Err(error) => once(ready(Incoming::failed(error))).boxed(),
    };
    once(open).flat_map(lines).boxed()
}

fn read_event(
    kind: Option<Kind>,
    name: &str,
    event: Result<WatchEvent<Raw>, kube::Error>,
) -> Incoming {
    let event = match event {
        Ok(event) => event,
        Err(error) => return Incoming::failed(error),
    };
    let bytes = wire::length(&event);
    let heard = match wire::stream_event(kind, event) {
        Ok(event) => Heard::Event(event),
        Err(error) => {
            tracing::error!(kind = name, %error, "An object of a watch could not be decoded.");
            metrics::watch_unreadable(name, 1);
            Heard::Unreadable(error.object().clone())
        }
    };
    Incoming { heard, bytes, error: None }
}

impl Incoming {
    fn of(heard: Heard) -> Self {
        Self { heard, bytes: 0, error: None }
    }

    fn failed(error: kube::Error) -> Self {
        Self { heard: Heard::Failed(wire::failure(&error)), bytes: 0, error: Some(error) }
    }
}
