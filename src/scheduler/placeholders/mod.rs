//! Pending pods that show an autoscaler where a database needs a node. It cannot tell from the
//! member itself, which fits on an unsafe node or is running already.

mod anchors;
mod promises;
mod request;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use self::anchors::Anchors;
use self::promises::Promises;
pub(super) use self::request::NodeRequest;
use super::binder::OpenCalls;
use super::idle_pod::idle_spec;
use super::{Op, RepairOp, Reply, Scheduler};
use crate::api::moves::{ANCHOR_LABEL, PLACEHOLDER_LABEL};
use crate::api::{self, Change, ObjectChange};
use crate::model::{Instant, PodKey, Str};

const PLACEHOLDERS_MAX: usize = 20;
/// The most for the databases of one namespace.
const OF_NAMESPACE_MAX: usize = 5;
/// A placeholder is not created again any sooner, so that one that does not help causes no churn.
const CREATION_PAUSE: Duration = Duration::from_secs(5 * 60);
/// The same after it was bound to a new node. All placeholders can pass through the room there, and
/// only one member takes it.
const HANDOVER_PAUSE: Duration = Duration::from_secs(30);
/// A deletion that has had no effect is not repeated any sooner.
const DELETION_PAUSE: Duration = Duration::from_secs(5);
/// How soon the pods follow a change that concerns them. After a second, Karpenter adds another
/// node for a placeholder whose member has taken the first one.
const SOON: Duration = Duration::from_millis(200);
/// How soon they follow any other change.
const LATER: Duration = Duration::from_secs(60);

/// The pending pods that show an autoscaler which zone needs a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PlaceholderSettings {
    /// A namespace that holds nothing else.
    pub namespace: Str,
    pub image: Str,
    /// A PriorityClass that does not preempt; empty for none.
    pub priority_class: Str,
}

#[derive(Debug)]
pub(super) struct Placeholders {
    settings: PlaceholderSettings,
    /// Those that should exist, by name.
    wanted: BTreeMap<Str, NodeRequest>,
    /// Those that the watch shows, by name.
    shown: BTreeMap<Str, ShownPod>,
    /// When each may be created again, by name.
    paused_until: BTreeMap<Str, Instant>,
    anchors: Anchors,
    promises: Promises,
    due: Option<Instant>,
}

#[derive(Debug)]
struct ShownPod {
    key: PodKey,
    uid: Str,
    /// Empty while it is pending.
    node: Str,
    next_deletion: Instant,
}

impl ShownPod {
    fn delete(&mut self, calls: &mut OpenCalls, now: Instant) {
        if self.next_deletion <= now {
            self.next_deletion = now.plus(DELETION_PAUSE);
            let op = Op::DeletePod { pod: self.key.clone(), uid: self.uid.clone() };
            calls.send_unshared(op, now);
        }
    }
}

impl Placeholders {
    pub(super) fn new(settings: PlaceholderSettings) -> Self {
        Self {
            settings,
            wanted: BTreeMap::new(),
            shown: BTreeMap::new(),
            paused_until: BTreeMap::new(),
            anchors: Anchors::default(),
            promises: Promises::default(),
            due: None,
        }
    }

    fn wake_at(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Returns whether the pod is or was a placeholder or an anchor. The namespace of `holds` can
    /// have some from before repair was turned on.
    fn observe_own(&mut self, change: &Change<api::Pod>, holds: Option<&Str>) -> bool {
        let key = change.key();
        if key.namespace != self.settings.namespace && Some(&key.namespace) != holds {
            return false;
        }
        let old = self.shown.remove(&key.name).or(self.anchors.shown.remove(&key.name));
        let pod = match change {
            Change::Upsert(pod) if pod.metadata.deletion_timestamp.is_none() => pod,
            _ => return old.is_some(),
        };

        let shown = ShownPod {
            key: key.clone(),
            uid: pod.metadata.uid.clone(),
            node: pod.spec.node_name.clone(),
            next_deletion: Instant::default(),
        };
        if pod.metadata.labels.contains_key(PLACEHOLDER_LABEL) {
            self.anchors.note_placeholder_on(&shown.node);
            let is_just_bound = !shown.node.is_empty() && old.is_none_or(|old| old.node.is_empty());
            if is_just_bound && !self.anchors.is_new(&shown.node) {
                tracing::warn!(pod = %key, node = %shown.node, "A placeholder needed no new node.");
            }
            self.shown.insert(key.name, shown);
        } else if pod.metadata.labels.contains_key(ANCHOR_LABEL) {
            self.anchors.shown.insert(key.name, shown);
        } else {
            return false;
        }
        true
    }

    /// Creates and deletes placeholders. Returns when to repeat a call that has had no effect.
    fn reconcile(&mut self, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let key = |name: &Str| PodKey::new(self.settings.namespace.clone(), name.clone());
        self.paused_until.retain(|_, end| now < *end);

        let mut due = Vec::new();
        for (name, pod) in &mut self.shown {
            if !pod.node.is_empty() || !self.wanted.contains_key(name) {
                pod.delete(calls, now);
                due.push(now.plus(LATER));
            }
            if !pod.node.is_empty() {
                let pause =
                    if self.anchors.is_new(&pod.node) { HANDOVER_PAUSE } else { CREATION_PAUSE };
                self.paused_until.insert(name.clone(), now.plus(pause));
            } else if !self.wanted.contains_key(name) {
                // The next wait of this member would be over before the longer pause.
                self.paused_until.insert(name.clone(), now.plus(HANDOVER_PAUSE));
            }
        }

        for (name, request) in
            self.wanted.iter().filter(|(name, _)| !self.shown.contains_key(*name))
        {
            let end = self.paused_until.entry(name.clone()).or_insert_with(|| {
                let manifest = request.manifest(&self.settings);
                let op = RepairOp::CreatePlaceholder { pod: key(name), manifest };
                calls.send_unshared(Op::Repair(op), now);
                now.plus(CREATION_PAUSE)
            });
            due.push(*end);
        }
        due.into_iter().min()
    }
}

impl Scheduler {
    /// The requests for nodes may have changed.
    pub(super) fn review_placeholders(&mut self, now: Instant) {
        if let Some(placeholders) = &mut self.placeholders {
            placeholders.wake_at(now.plus(SOON));
        }
    }

    /// Takes in a change before the cache does.
    pub(super) fn note_for_placeholders(&mut self, change: &ObjectChange, now: Instant) {
        let holds = self.hold_settings().map(|holds| holds.namespace.clone());
        let Some(placeholders) = &mut self.placeholders else { return };
        let is_urgent = match change {
            ObjectChange::Pod(change) => {
                let node = if let Change::Upsert(pod) = change { &*pod.spec.node_name } else { "" };
                placeholders.observe_own(change, holds.as_ref())
                    || placeholders.anchors.watches(node)
            }
            ObjectChange::Node(Change::Upsert(node)) => {
                let api::ObjectMeta { name, uid, .. } = &node.metadata;
                let is_new = self.synced && self.cache.snapshot.node(name).is_none();
                if is_new && !placeholders.shown.is_empty() {
                    placeholders.anchors.note_new_node(name, uid, now);
                }
                placeholders.anchors.watches(name)
            }
            _ => false,
        };

        if is_urgent || !placeholders.wanted.is_empty() {
            placeholders.wake_at(now.plus(SOON));
        } else if !placeholders.anchors.shown.is_empty() {
            placeholders.wake_at(now.plus(LATER));
        }
    }

    /// Takes in an answer, which may show that an autoscaler has promised a node.
    pub(super) fn note_promise(&mut self, reply: &Reply) {
        if let Some(uid) = self.placeholders.as_ref().and_then(|it| it.promises.promised_by(reply))
        {
            self.patience.note_promise(uid);
            self.queue.retry(uid);
        }
    }

    /// Sends the calls that are missing. Returns when to call again.
    pub(super) fn send_placeholders(&mut self, now: Instant) -> Option<Instant> {
        let due = self.placeholders.as_ref()?.due?;
        if now < due {
            return Some(due);
        }

        let view = self.cache.snapshot.view();
        let domains = self.domains.domains(&view);
        let mut wanted: BTreeMap<Str, NodeRequest> = BTreeMap::new();
        let mut requests = self.requests_of_waits(now).chain(self.requests_of_repair());
        while wanted.len() < PLACEHOLDERS_MAX
            && let Some(request) = requests.next()
        {
            let namespace = &request.member.key.namespace;
            let beside = wanted.values().filter(|other| other.member.key.namespace == *namespace);
            if beside.count() < OF_NAMESPACE_MAX {
                wanted.insert(request.name(), request);
            }
        }
        drop(requests);

        let placeholders = self.placeholders.as_mut()?;
        let calls = &mut self.binder.calls;
        placeholders.wanted = wanted;
        let unpromised = placeholders.wanted.iter().filter_map(|(name, request)| {
            let uid = &request.member.uid;
            Some((uid, placeholders.shown.get(name)?)).filter(|_| self.patience.lacks_promise(uid))
        });
        let due = [
            placeholders.promises.look(unpromised, calls, now),
            placeholders.anchors.reconcile((&view, &domains), &placeholders.settings, calls, now),
            placeholders.reconcile(calls, now),
            self.patience.next_request(now),
        ];
        placeholders.due = due.into_iter().flatten().min();
        placeholders.due
    }
}

/// A pod with this label that does nothing, and has no privileges.
fn pause_pod(name: &str, label: &str, settings: &PlaceholderSettings) -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"namespace": settings.namespace, "name": name, "labels": {label: "true"}},
        "spec": idle_spec("pause", &settings.image, &settings.priority_class),
    })
}
