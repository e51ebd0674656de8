//! The checker's own record of what a process must know, built from the lists and watches that the
//! process has received.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::claims::Stores;
use super::history::{History, StoredObject};
use super::messages::Message;
use super::replica::Line;
use crate::api;
use crate::api::{Kind, ObjectMeta};
use crate::model::{Instant, PodKey, Str};
use crate::process::Ask;
use crate::scheduler::{EffectId, Outcome, Reply};
use crate::watch::Request;

/// The objects that one process must know from its lists, watches and answers.
#[derive(Debug, Default)]
pub(crate) struct Mirror {
    pub pods: BTreeMap<PodKey, Arc<api::Pod>>,
    pub nodes: BTreeMap<PodKey, Arc<api::Node>>,
    pub claims: BTreeMap<PodKey, Arc<api::PersistentVolumeClaim>>,
    pub volumes: BTreeMap<PodKey, Arc<api::PersistentVolume>>,
    pub capacities: BTreeMap<PodKey, Arc<api::CsiStorageCapacity>>,
    /// The namespaces that are being deleted. The model stores no others.
    pub ending_namespaces: BTreeSet<Str>,
    /// The names of the StatefulSets.
    pub sets: BTreeSet<Str>,
    feeds: [MirroredFeed; Kind::WATCHED.len()],
    /// Pods from the answers to calls, which the scheduler has not read yet.
    answers: Vec<Arc<api::Pod>>,
    /// The writes of claims and volumes that the process has sent, and those that the API server
    /// has confirmed since the last turn.
    writes: BTreeSet<EffectId>,
    confirmed: Vec<StoredObject>,
    /// The uids of the pods that an answer has shown to be finished or replaced. Later watch events
    /// about these pods are outdated, and are ignored.
    ended: BTreeSet<Str>,
}

#[derive(Debug, Default)]
struct MirroredFeed {
    /// The changes that the feed has received but not yet passed to the scheduler. None means that
    /// the object was deleted.
    fresh: BTreeMap<PodKey, Option<StoredObject>>,
    /// The keys that the current list has returned so far. None if no list is in progress.
    shown: Option<BTreeSet<PodKey>>,
    /// The number of the request whose responses are accepted. None once the connection is closed.
    open: Option<u64>,
    lists: u64,
    /// Whether the scheduler has received a complete list.
    told_list: bool,
    /// When the feed last received a message that proves its data to be current.
    heard: Option<Instant>,
}

impl Mirror {
    /// Records a new request of a feed for a list or a watch. Responses to the feed's earlier
    /// requests are ignored from now on.
    pub(crate) fn asks(&mut self, kind: Kind, ask: &Ask) {
        let feed = self.feed(kind);
        feed.open = Some(ask.number);
        match &ask.request {
            Request::List { continue_token: Some(_), .. } => {}
            Request::List { .. } | Request::StreamingList { .. } => {
                feed.shown = Some(BTreeSet::new());
            }
            Request::Watch { .. } => feed.shown = None,
        }
    }

    /// The state of storage as the process knows it.
    pub(crate) fn stores(&self) -> Stores<'_> {
        let Self { claims, volumes, capacities, .. } = self;
        Stores { claims, volumes, capacities }
    }

    /// Records a message that a feed has received, unless it belongs to an earlier request.
    pub(crate) fn hears(&mut self, now: Instant, kind: Kind, number: u64, heard: &Message) {
        if self.feed(kind).open != Some(number) {
            return;
        }
        match heard {
            Message::Opened => {}
            Message::Refused(_) => self.feed(kind).open = None,
            Message::Page(page) => {
                page.objects.iter().for_each(|object| self.feed(kind).upsert(object));
                if page.token.is_empty() {
                    self.end_list(now, kind);
                }
            }
            Message::Line(line) => self.reads(now, kind, line),
        }
    }

    /// Queues a pod from the answer to a call, until `read_answers` applies it.
    pub(crate) fn answered(&mut self, pod: &api::Pod) {
        self.answers.push(Arc::new(pod.clone()));
    }

    /// Records that the process sends a write of a claim or a volume.
    pub(crate) fn writes(&mut self, id: EffectId) {
        self.writes.insert(id);
    }

    /// If `reply` confirms such a write, queues the object that it has stored.
    pub(crate) fn confirms(&mut self, reply: &Reply, history: &History) {
        if self.writes.remove(&reply.id)
            && let Outcome::Applied(Some(version)) = &reply.outcome
            && let Ok(revision) = version.parse::<u64>()
        {
            let write = history.after(revision.saturating_sub(1)).first();
            self.confirmed.extend(write.and_then(|write| write.new.clone()));
        }
    }

    /// Applies the objects from all queued answers, which can be newer than the watch. One that is
    /// not in the mirror is ignored: the watch has either not shown it yet, or has already shown
    /// its deletion.
    pub(crate) fn read_answers(&mut self) {
        for object in std::mem::take(&mut self.confirmed) {
            let key = object.key();
            let is_later = self.known(&object).is_some_and(|known| is_newer(object.meta(), known));
            match object {
                StoredObject::Claim(claim) if is_later => _ = self.claims.insert(key, claim),
                StoredObject::Volume(volume) if is_later => _ = self.volumes.insert(key, volume),
                _ => {}
            }
        }
        for pod in std::mem::take(&mut self.answers) {
            let key = StoredObject::Pod(pod.clone()).key();
            if let Some(known) = self.pods.get(&key).filter(|known| is_heir(&pod, known)) {
                self.ended.insert(known.metadata.uid.clone());
                self.pods.remove(&key);
            }
            if !self.pods.get(&key).is_some_and(|known| is_newer(&pod.metadata, &known.metadata)) {
                continue;
            }
            // A finished pod is treated as deleted.
            if pod.is_terminal() {
                self.ended.insert(pod.metadata.uid.clone());
                self.pods.remove(&key);
            } else {
                self.pods.insert(key, pod);
            }
        }
    }

    /// Applies all received changes of a kind, when the feed passes them to the scheduler.
    pub(crate) fn told(&mut self, kind: Kind) {
        let feed = self.feed(kind);
        feed.told_list = feed.lists > 0;
        for (key, object) in std::mem::take(&mut feed.fresh) {
            match (kind, object) {
                (_, Some(object))
                    if self.known(&object).is_some_and(|known| is_newer(known, object.meta())) => {}
                (_, Some(StoredObject::Pod(pod))) if self.ended.contains(&pod.metadata.uid) => {}
                (_, Some(StoredObject::Pod(pod))) => _ = self.pods.insert(key, pod),
                (_, Some(StoredObject::Node(node))) => _ = self.nodes.insert(key, node),
                (_, Some(StoredObject::Claim(claim))) => _ = self.claims.insert(key, claim),
                (_, Some(StoredObject::Volume(volume))) => _ = self.volumes.insert(key, volume),
                (_, Some(StoredObject::Capacity(one))) => _ = self.capacities.insert(key, one),
                (Kind::StatefulSet, Some(_)) => _ = self.sets.insert(key.name),
                (Kind::Namespace, Some(_)) => _ = self.ending_namespaces.insert(key.name),
                (Kind::Namespace, None) => _ = self.ending_namespaces.remove(&key.name),
                (Kind::Pod, None) => _ = self.pods.remove(&key),
                (Kind::Node, None) => _ = self.nodes.remove(&key),
                (Kind::PersistentVolumeClaim, None) => _ = self.claims.remove(&key),
                (Kind::PersistentVolume, None) => _ = self.volumes.remove(&key),
                (Kind::CsiStorageCapacity, None) => _ = self.capacities.remove(&key),
                // Classes and drivers do not change.
                _ => {}
            }
        }
    }

    /// Whether the scheduler has received a complete list of every watched kind, apart from the
    /// optional kinds PodGroup and Move.
    pub(crate) fn is_listed(&self) -> bool {
        let mut feeds = Kind::WATCHED.iter().zip(&self.feeds);
        feeds.all(|(kind, feed)| feed.told_list || kind.is_gated())
    }

    /// When the views of pods and of nodes were last known to be current: the earlier of the two
    /// times. Returns None if either view has never been current.
    pub(crate) fn heard(&self) -> Option<Instant> {
        [Kind::Pod, Kind::Node].map(|kind| self.feeds[kind as usize].heard).into_iter().min()?
    }

    /// How many lists were completed.
    pub(crate) fn lists(&self) -> u64 {
        self.feeds.iter().map(|feed| feed.lists).sum()
    }

    fn reads(&mut self, now: Instant, kind: Kind, line: &Line) {
        let feed = self.feed(kind);
        match line {
            Line::Upsert(object) => feed.upsert(object),
            Line::Deleted(object) => {
                feed.shown.iter_mut().for_each(|shown| _ = shown.remove(&object.key()));
                feed.fresh.insert(object.key(), None);
            }
            Line::Bookmark { ends_list: true, .. } => self.end_list(now, kind),
            Line::Bookmark { .. } => {}
            Line::Expired | Line::CutShort | Line::End | Line::Break => feed.open = None,
        }
        let feed = self.feed(kind);
        if feed.open.is_some() && feed.shown.is_none() {
            feed.heard = Some(now);
        }
    }

    /// Completes a list. Known objects that the list did not return are marked as deleted.
    fn end_list(&mut self, now: Instant, kind: Kind) {
        let known: Vec<PodKey> = match kind {
            Kind::Pod => self.pods.keys().cloned().collect(),
            Kind::Node => self.nodes.keys().cloned().collect(),
            Kind::PersistentVolumeClaim => self.claims.keys().cloned().collect(),
            Kind::PersistentVolume => self.volumes.keys().cloned().collect(),
            Kind::CsiStorageCapacity => self.capacities.keys().cloned().collect(),
            _ => Vec::new(),
        };
        let feed = self.feed(kind);
        feed.lists += 1;
        feed.heard = Some(now);
        let Some(shown) = feed.shown.take() else { return };
        let known = known.into_iter().chain(feed.fresh.keys().cloned());
        let gone: Vec<PodKey> = known.filter(|key| !shown.contains(key)).collect();
        feed.fresh.extend(gone.into_iter().map(|key| (key, None)));
    }

    /// The pod, claim or volume with the name of `object`, as the process knows it.
    fn known(&self, object: &StoredObject) -> Option<&ObjectMeta> {
        let key = object.key();
        match object {
            StoredObject::Pod(_) => self.pods.get(&key).map(|pod| &pod.metadata),
            StoredObject::Claim(_) => self.claims.get(&key).map(|claim| &claim.metadata),
            StoredObject::Volume(_) => self.volumes.get(&key).map(|volume| &volume.metadata),
            _ => None,
        }
    }

    fn feed(&mut self, kind: Kind) -> &mut MirroredFeed {
        &mut self.feeds[kind as usize]
    }
}

/// Whether `object` is a later version of the same object as `than`.
fn is_newer(object: &ObjectMeta, than: &ObjectMeta) -> bool {
    object.uid == than.uid && version(object) > version(than)
}

/// Whether `pod` has replaced `of` under the same name: it has another uid and a later version.
fn is_heir(pod: &api::Pod, of: &api::Pod) -> bool {
    pod.metadata.uid != of.metadata.uid && version(&pod.metadata) > version(&of.metadata)
}

fn version(object: &ObjectMeta) -> u64 {
    object.resource_version.parse().unwrap_or(0)
}

impl MirroredFeed {
    fn upsert(&mut self, object: &StoredObject) {
        let key = object.key();
        self.shown.iter_mut().for_each(|shown| _ = shown.insert(key.clone()));
        self.fresh.insert(key, Some(object.clone()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults::messages::ListedPage;
    use crate::process::Purpose;
    use crate::testing::pod;

    fn object(name: &str) -> StoredObject {
        StoredObject::Pod(Arc::new(pod(name).build()))
    }

    fn line(line: Line) -> Message {
        Message::Line(line)
    }

    fn page(names: &[&str], token: &str) -> Message {
        let objects = names.iter().map(|name| object(name)).collect();
        Message::Page(ListedPage { objects, revision: 1, token: token.into() })
    }

    fn ask(request: &Request) -> Ask {
        Ask { purpose: Purpose::Watch, number: 1, request: request.clone() }
    }

    fn names(mirror: &Mirror) -> Vec<&str> {
        mirror.pods.keys().map(|key| &*key.name).collect()
    }

    #[test]
    fn only_what_the_scheduler_was_told_counts() {
        let mut mirror = Mirror::default();
        let list = Request::List { limit: None, continue_token: None };
        mirror.asks(Kind::Pod, &ask(&list));
        mirror.hears(Instant(1), Kind::Pod, 1, &page(&["a", "b"], ""));
        assert_eq!(names(&mirror), [""; 0]);
        mirror.told(Kind::Pod);
        assert_eq!(names(&mirror), ["a", "b"]);
        assert!(!mirror.is_listed(), "the nodes are missing");
    }

    #[test]
    fn a_list_takes_away_what_it_does_not_show() {
        let mut mirror = Mirror::default();
        let list = Request::List { limit: None, continue_token: None };
        mirror.asks(Kind::Pod, &ask(&list));
        mirror.hears(Instant(1), Kind::Pod, 1, &page(&["a", "b", "c"], ""));
        mirror.told(Kind::Pod);
        mirror.asks(Kind::Pod, &ask(&list));
        mirror.hears(Instant(2), Kind::Pod, 1, &page(&["b"], "more"));
        mirror.told(Kind::Pod);
        assert_eq!(names(&mirror), ["a", "b", "c"]);
        mirror.hears(Instant(3), Kind::Pod, 1, &page(&["d"], ""));
        mirror.told(Kind::Pod);
        assert_eq!(names(&mirror), ["b", "d"]);
    }

    #[test]
    fn a_watch_changes_one_object_at_a_time() {
        let mut mirror = Mirror::default();
        let watch = Request::Watch { resource_version: "1".into(), timeout_seconds: 1 };
        mirror.asks(Kind::Pod, &ask(&watch));
        mirror.hears(Instant(1), Kind::Pod, 1, &line(Line::Upsert(object("a"))));
        mirror.hears(Instant(2), Kind::Pod, 1, &line(Line::Upsert(object("b"))));
        mirror.hears(Instant(3), Kind::Pod, 1, &line(Line::Deleted(object("a"))));
        mirror.hears(Instant(4), Kind::Pod, 1, &line(Line::Break));
        mirror.hears(Instant(5), Kind::Pod, 1, &line(Line::Upsert(object("c"))));
        mirror.told(Kind::Pod);
        assert_eq!(names(&mirror), ["b"]);
    }
}
