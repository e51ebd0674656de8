//! Pending pods that show an autoscaler where a database needs a node. It cannot tell from the
//! member itself, which fits on an unsafe node or is running already.

mod anchors;
mod deliveries;
mod promises;
mod request;
mod slots;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use self::anchors::Anchors;
use self::deliveries::Deliveries;
use self::promises::Promises;
pub(super) use self::request::NodeRequest;
use self::slots::Slots;
use super::own_pods::{Keeper, Order};
use super::{RepairOp, Reply, Scheduler};
use crate::api::own_pod::OwnPodKind;
use crate::api::{self, Change, ObjectChange};
use crate::cache::Cache;
use crate::framework::Framework;
use crate::model::{Instant, PodKey, Str};
use crate::placement::FailureDomains;
use crate::snapshot::{NodeIndex, PodInfo, View};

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
    has_requests: bool,
    slots: Slots,
    deliveries: Deliveries,
    anchors: Anchors,
    promises: Promises,
    due: Option<Instant>,
}

/// What placeholders and anchors are decided from.
struct Cluster<'a> {
    cache: &'a Cache,
    view: &'a View<'a>,
    domains: &'a FailureDomains,
    frameworks: &'a BTreeMap<Str, Arc<Framework>>,
}

impl Cluster<'_> {
    /// None for a pod of another scheduler.
    fn framework_of(&self, pod: &PodInfo) -> Option<&Framework> {
        self.frameworks.get(&pod.template.scheduler_name).map(AsRef::as_ref)
    }

    fn node(&self, name: &Str) -> Option<NodeIndex> {
        self.view.nodes().find(name).filter(|node| self.view.nodes().present().contains(*node))
    }

    /// Whether a node has room for the placeholder of a member. No autoscaler would add another.
    fn has_node_for(&self, placeholder: &api::Pod, member: &PodInfo) -> bool {
        let pod = PodInfo { key: member.key.clone(), ..PodInfo::new(placeholder) };
        let filtered = self.framework_of(member).and_then(|it| it.filter(&pod, self.view).ok());
        filtered.is_some_and(|filtered| !filtered.feasible.is_empty())
    }
}

impl Placeholders {
    pub(super) fn new(settings: PlaceholderSettings) -> Self {
        Self {
            settings,
            has_requests: false,
            slots: Slots::default(),
            deliveries: Deliveries::default(),
            anchors: Anchors::default(),
            promises: Promises::default(),
            due: None,
        }
    }

    fn wake_at(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Orders the placeholders. Returns their names, each with the uid of its member.
    fn order(
        &mut self,
        requests: &[NodeRequest],
        cluster: &Cluster<'_>,
        keeper: &mut Keeper,
        now: Instant,
    ) -> BTreeMap<PodKey, Str> {
        let kind = OwnPodKind::Placeholder;
        self.has_requests = !requests.is_empty();
        let open = requests.iter().filter(|it| self.deliveries.get(&it.member.key).is_none());

        let mut ordered = BTreeMap::new();
        for request in self.slots.choose(open, now) {
            let manifest = request.manifest(&keeper.template, &self.settings);
            let pod = api::from_value::<api::Pod>(&manifest);
            if pod.is_ok_and(|pod| cluster.has_node_for(&pod, &request.member)) {
                continue;
            }
            let key = request.key(&self.settings);
            ordered.insert(key.clone(), request.member.uid.clone());
            let member = Some(request.member.key.clone());
            let order = Order { kind, key: key.clone(), member, nominated_node: Str::default() };
            keeper.order(order, |_| RepairOp::CreatePlaceholder { pod: key, manifest }, now);
        }
        keeper.adopt(kind);
        keeper.retain(kind, |key| ordered.contains_key(key));
        ordered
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
        let Some(placeholders) = &mut self.placeholders else { return };
        let Placeholders { deliveries, anchors, .. } = placeholders;
        let node: &str = match change {
            ObjectChange::Pod(Change::Upsert(pod)) => &pod.spec.node_name,
            ObjectChange::Node(Change::Upsert(node)) => {
                let api::ObjectMeta { name, uid, .. } = &node.metadata;
                if self.synced && self.cache.snapshot.node(name).is_none() {
                    deliveries.note_new_node((name, uid), &self.keeper, &self.cache, now);
                }
                name
            }
            ObjectChange::Node(Change::Delete { key, .. }) => &key.name,
            _ => "",
        };

        let is_watched = deliveries.new_nodes.contains_key(node) || anchors.keeps(node);
        if is_watched || placeholders.has_requests {
            placeholders.wake_at(now.plus(SOON));
        } else if !anchors.is_empty() {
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

    /// Tells the keeper which placeholders and anchors to keep. Returns when to call again.
    pub(super) fn order_placeholders(&mut self, now: Instant) -> Option<Instant> {
        let due = self.placeholders.as_ref()?.due?;
        if now < due {
            return Some(due);
        }

        let view = &self.cache.snapshot.view();
        let domains = &self.domains.domains(view);
        let cluster = &Cluster { cache: &self.cache, view, domains, frameworks: &self.frameworks };
        let requests: Vec<_> =
            self.requests_of_waits(now).chain(self.requests_of_repair()).collect();

        let placeholders = self.placeholders.as_mut()?;
        let calls = &mut self.binder.calls;
        let judged = placeholders.deliveries.review(&requests, cluster, calls, now);
        let ordered = placeholders.order(&requests, cluster, &mut self.keeper, now);

        let Placeholders { settings, slots, deliveries, anchors, promises, due, .. } = placeholders;
        let unpromised = ordered.iter().filter(|(_, uid)| self.patience.lacks_promise(uid));
        let unpromised = unpromised.filter_map(|(key, uid)| Some((uid, self.keeper.get(key)?)));
        let times = [
            judged,
            slots.next_change,
            promises.look(unpromised, calls, now),
            anchors.review((cluster, deliveries), settings, &mut self.keeper, now),
            self.patience.next_request(now),
        ];
        *due = times.into_iter().flatten().min();
        *due
    }
}
