//! Tells autoscalers where databases need nodes, since they do not know which nodes are safe. A
//! placeholder pod triggers a scale-up. An anchor pod protects its node from scale-down.
//!
//! ```text
//!  members ─▶ asks ─▶ zones ─▶ slots ─▶ the pod of a request ─▶ answers, deliveries
//!  removal ─▶ needed ─▶ anchors
//! ```

mod anchors;
mod answers;
mod asks;
mod deliveries;
mod members;
mod needed;
mod removal;
mod request;
mod slots;
mod starting;
mod zones;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use self::anchors::Anchors;
use self::answers::Answers;
pub(super) use self::asks::Ask;
use self::deliveries::Deliveries;
pub(super) use self::request::NodeRequest;
use self::slots::Slots;
use super::own_pods::{Keeper, Order, OrderState};
use super::specs::Specs;
use super::{Op, Pending, Reply, Scheduler};
use crate::api::own_pod::OwnPodKind;
use crate::api::{self, Change, ObjectChange};
use crate::cache::Cache;
use crate::framework::Framework;
use crate::model::{Instant, PodKey, Str};
use crate::placement::FailureDomains;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The delay between an urgent change and updating the pods that steer autoscalers. Short, because
/// Karpenter adds a second node if a placeholder remains 1 s after its member took the first.
const SOON: Duration = Duration::from_millis(200);
/// The delay between a non-urgent change and updating which nodes are protected from scale-down.
const LATER: Duration = Duration::from_secs(60);

/// Settings for placeholders, the pending pods that show an autoscaler which zone needs a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct PlaceholderSettings {
    /// The namespace in which placeholders are created. Only Quorate's own pods belong there.
    pub namespace: Str,
    pub image: Str,
    /// The name of a non-preempting PriorityClass for the pods. An empty string means no class.
    pub priority_class: Str,
}

#[derive(Debug)]
pub(super) struct Placeholders {
    settings: PlaceholderSettings,
    has_requests: bool,
    slots: Slots,
    deliveries: Deliveries,
    anchors: Anchors,
    answers: Answers,
    due: Option<Instant>,
}

/// The cluster state used to decide which nodes to request and which to protect from scale-down.
struct Cluster<'a> {
    cache: &'a Cache,
    view: &'a View<'a>,
    domains: &'a FailureDomains,
    frameworks: &'a BTreeMap<Str, Arc<Framework>>,
    specs: &'a Specs,
}

impl Cluster<'_> {
    /// The scheduling plugins for the pod's `schedulerName`. None if that is another scheduler.
    fn framework_of(&self, pod: &PodInfo) -> Option<&Framework> {
        self.frameworks.get(&pod.template.scheduler_name).map(AsRef::as_ref)
    }

    fn node(&self, name: &Str) -> Option<NodeIndex> {
        self.view.nodes().find_present(name)
    }

    /// Whether the placeholder fits on an existing node, in which case no autoscaler adds a node.
    fn has_node_for(&self, placeholder: &api::Pod, member: &PodInfo) -> bool {
        let pod = PodInfo { key: member.key.clone(), ..PodInfo::new(placeholder) };
        let filtered = self.framework_of(member).and_then(|it| it.filter(&pod, self.view).ok());
        filtered.is_some_and(|filtered| !filtered.feasible.is_empty())
    }
}

impl Placeholders {
    /// Schedules a check after a change. `is_new` is whether it is about a new node, and
    /// `is_urgent` whether anchors may have to follow it soon.
    pub(super) fn note_change(&mut self, is_new: bool, is_urgent: bool, now: Instant) {
        if self.anchors.is_active {
            self.anchors.wake_at(now.plus(if is_urgent { SOON } else { LATER }));
        }
        if is_new || self.has_requests {
            self.wake_at(now.plus(SOON));
        }
    }

    pub(super) fn new(settings: PlaceholderSettings) -> Self {
        Self {
            settings,
            has_requests: false,
            slots: Slots::default(),
            deliveries: Deliveries::default(),
            anchors: Anchors::default(),
            answers: Answers::default(),
            due: None,
        }
    }

    /// The members that have or await a placeholder. Yields nothing if a recomputation is imminent.
    pub(super) fn members(&self, now: Instant) -> impl Iterator<Item = &PodKey> {
        self.slots.shares.keys().filter(move |_| self.due.is_none_or(|due| now.plus(SOON) < due))
    }

    fn wake_at(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Tells `keeper` which placeholders should exist. Returns member uids by placeholder name.
    fn order(
        &mut self,
        requests: &[NodeRequest],
        cluster: &Cluster<'_>,
        keeper: &mut Keeper,
        pending: &mut Pending,
        now: Instant,
    ) -> BTreeMap<PodKey, Str> {
        let kind = OwnPodKind::Placeholder;
        let open =
            requests.iter().filter(|request| self.deliveries.get(&request.member.key).is_none());

        let mut ordered = BTreeMap::new();
        let mut in_vain = BTreeSet::new();
        for request in self.slots.choose(open, now) {
            let uid = &request.member.uid;
            let manifest = request.manifest(&keeper.template, &self.settings);
            let pod = api::from_value::<api::Pod>(&manifest);
            if pod.is_ok_and(|pod| cluster.has_node_for(&pod, &request.member)) {
                in_vain.insert(uid);
                continue;
            }
            let key = request.key(&self.settings);
            let member = Some(request.member.key.clone());
            // Wait until the member's old placeholder is deleted, or an autoscaler adds two nodes.
            if keeper.all(kind).any(|old| old.member == member && old.key != key && !old.is_deleted)
            {
                continue;
            }
            ordered.insert(key.clone(), uid.clone());
            let order = Order { kind, key: key.clone(), member, nominated_node: Str::default() };
            let state = keeper.order(order, |_| Op::CreatePlaceholder { pod: key, manifest }, now);
            in_vain.extend(matches!(state, OrderState::Failed(_)).then_some(uid));
        }
        keeper.adopt(kind);
        keeper.retain(kind, |key| ordered.contains_key(key));

        for NodeRequest { member, .. } in requests {
            // Silence promises nothing if only a tainted pool shows that a safer domain exists.
            let wait = pending.wait_of(&member.uid);
            let trusts_silence = self.answers.are_recent(now)
                && !wait.is_some_and(|wait| wait.room.has_only_unknown_taints());
            let Some(ask) = pending.ask_mut(&member.uid) else { continue };
            ask.progress.lacks_slot = self.slots.has_passed_over(&member.key);
            let is_useless = self.deliveries.get(&member.key).is_some_and(|node| node.is_useless);
            if is_useless || in_vain.contains(&member.uid) {
                ask.progress.note_failure();
            } else if trusts_silence && ask.progress.refusal.is_none() {
                ask.progress.note_promise(now);
            }
        }
        ordered
    }
}

impl Scheduler {
    /// Schedules a review of the placeholders, because the requests for nodes may have changed.
    pub(super) fn review_placeholders(&mut self, now: Instant) {
        if let Some(placeholders) = &mut self.placeholders {
            placeholders.wake_at(now.plus(SOON));
        }
    }

    /// Schedules an update of scale-down protection after a node, pool or protecting pod changed.
    pub(super) fn review_anchors(&mut self, now: Instant) {
        if let Some(placeholders) = &mut self.placeholders {
            placeholders.anchors.wake_at(now.plus(SOON));
        }
    }

    /// Records node changes and schedules updates. Call this before applying `change` to the cache.
    pub(super) fn note_for_placeholders(&mut self, change: &ObjectChange, now: Instant) {
        let Some(placeholders) = &mut self.placeholders else { return };
        let Placeholders { deliveries, anchors, .. } = placeholders;
        let (node, scheduler): (&str, &str) = match change {
            ObjectChange::Pod(Change::Upsert(pod)) => {
                (&pod.spec.node_name, &pod.spec.scheduler_name)
            }
            ObjectChange::Pod(Change::Delete { key, .. }) => {
                let pod = self.cache.pod_named(key);
                pod.map_or(("", ""), |pod| (&pod.node_name, &pod.template.scheduler_name))
            }
            ObjectChange::Node(Change::Upsert(node)) => {
                let name = &node.metadata.name;
                if self.synced && self.cache.snapshot.node(name).is_none() {
                    deliveries.note_new_node(name, &self.keeper, &self.cache, now);
                }
                if anchors.nodes.set(node) {
                    anchors.wake_at(now.plus(SOON));
                }
                (name, "")
            }
            ObjectChange::Node(Change::Delete { key, .. }) => {
                anchors.nodes.remove(&key.name);
                (&key.name, "")
            }
            _ => ("", ""),
        };

        let is_new = deliveries.new_nodes.contains_key(node);
        let is_urgent =
            is_new || anchors.spare.contains(node) || self.frameworks.contains_key(scheduler);
        placeholders.note_change(is_new, is_urgent, now);
    }

    /// If an API reply has an autoscaler's answer to a placeholder, stores it for the member.
    pub(super) fn note_answer(&mut self, reply: &Reply, now: Instant) {
        let answer = self.placeholders.as_mut().and_then(|all| all.answers.take_in(reply, now));
        let Some((uid, answer)) = answer else { return };
        if let Some(ask) = self.pending.ask_mut(uid) {
            ask.progress.unread = Some(answer);
        }
        self.review_placeholders(now);
    }

    /// Updates which pods should exist to request or to protect nodes. Returns when to call again.
    pub(super) fn order_placeholders(&mut self, now: Instant) -> Option<Instant> {
        let Some(placeholders) = &self.placeholders else {
            // Placeholders are turned off. Take over leftover pods, so that `keeper` deletes them.
            self.keeper.adopt(OwnPodKind::Placeholder);
            self.keeper.adopt(OwnPodKind::Anchor);
            return None;
        };
        let is_due = |time: Option<Instant>| time.is_some_and(|time| time <= now);
        if is_due(placeholders.due) {
            self.order_requests(now);
        }
        let Placeholders { settings, deliveries, anchors, due, .. } = self.placeholders.as_mut()?;
        if is_due(anchors.due) {
            let Self { cache, frameworks, specs, pending, keeper, binder, domains, .. } = self;
            let view = &cache.snapshot.view();
            let domains = &domains.domains(view);
            let cluster = &Cluster { cache, view, domains, frameworks, specs };
            let wanted = anchors.wanted(cluster, deliveries, pending, keeper, now);
            anchors.order(wanted, cluster, settings, keeper, &mut binder.calls, now);
        }
        [*due, anchors.due].into_iter().flatten().min()
    }

    fn order_requests(&mut self, now: Instant) -> Option<()> {
        let asks = self.pending.asks();
        let asking = asks.filter(|(uid, ask)| ask.from <= now && self.lacks_room(uid));
        let asking: BTreeSet<Str> = asking.map(|(uid, _)| uid.clone()).collect();
        let of_repair: Vec<_> = self.requests_of_repair().collect();

        let Self { cache, frameworks, specs, pending, keeper, binder, domains, .. } = self;
        let view = &cache.snapshot.view();
        let cluster = &Cluster { cache, view, domains: &domains.domains(view), frameworks, specs };
        let all = self.placeholders.as_mut()?;
        let before: Vec<_> = pending.asks().map(|(_, ask)| ask.standing()).collect();
        pending.asks_mut().for_each(|ask| ask.read_answer(view, now));
        let asks = pending.asks_mut().filter(|ask| asking.contains(&ask.request.member.uid));
        asks::plan(asks, view, now);
        let planned = asking.iter().filter_map(|uid| pending.ask_of(uid)?.planned());
        let requests: Vec<_> = planned.chain(of_repair).collect();

        all.has_requests = !requests.is_empty() || !before.is_empty();
        let calls = &mut binder.calls;
        let judged = all.deliveries.review(&requests, &all.settings, cluster, calls, now);
        let ordered = all.order(&requests, cluster, keeper, pending, now);
        if !all.deliveries.new_nodes.is_empty() {
            all.anchors.wake_at(now);
        }
        for ((uid, ask), old) in pending.asks().zip(before) {
            if ask.standing() != old {
                self.queue.retry(uid);
            }
        }

        let shown = ordered.iter().filter(|(_, uid)| asking.contains(*uid));
        let shown = shown.filter_map(|(key, uid)| Some((uid, keeper.get(key)?)));
        let look = all.answers.look(shown, cache.snapshot.node_pools.has_autoscaler(), calls, now);
        let timers = pending.asks().flat_map(|(_, ask)| [Some(ask.from), ask.deadline()]);
        let timers = timers.chain([judged, all.slots.next_change, look]);
        all.due = timers.flatten().filter(|time| now < *time).min();
        Some(())
    }

    /// Whether a pending member has no nomination, no starting node, and no room being freed.
    fn lacks_room(&self, uid: &str) -> bool {
        self.cache.pod(uid).is_some_and(|pod| {
            self.cache.nominated_node(pod).is_empty()
                && !self.is_getting_room(pod)
                && !self.is_served_by_starting_node(pod)
        })
    }
}
