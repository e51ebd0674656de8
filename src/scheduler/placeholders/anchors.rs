//! Anchors are pods that stop autoscalers from removing nodes that members need. Autoscalers think
//! that unsafe nodes fit too, and would drain half-empty nodes until a database is on one node.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use xxhash_rust::xxh3::xxh3_64;

use super::Cluster;
use super::deliveries::Deliveries;
use super::needed::{
    DRIFT_TURN_SECONDS, Exposed, Needed, is_anchor, is_exposed, is_guarded, is_leaving, is_whole,
};
use super::removal::{NodeMarks, Remover};
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey, Resources, Str};
use crate::plugins::demands::demands;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::own_pods::{Keeper, Order, OwnPodTemplate, ShownPod, report_failure};
use crate::scheduler::pending::Pending;
use crate::scheduler::{Op, PlaceholderSettings};
use crate::snapshot::{NodeIndex, PodInfo};

/// The most pods that block scale-down, cluster-wide. Each scheduler loop pass reads them all.
const ANCHORS_MAX: usize = 1000;
/// The most nodes protected from scale-down for the members of one namespace.
const OF_NAMESPACE_MAX: usize = 500;
/// How long a node is protected from scale-down for a member that has yet to arrive or to return.
const GRACE: Duration = Duration::from_secs(10 * 60);
/// The shorter protection for a member with no pod and no known StatefulSet: it might never return.
const UNCONFIRMED_GRACE: Duration = Duration::from_secs(60);
/// Times the node count, the least pause between searches for nodes to protect. Each search reads
/// all nodes and members. 5,000 nodes give 10 s, below the 15 s Karpenter waits before a removal.
const PAUSE_FOR_NODE: Duration = Duration::from_millis(2);

#[derive(Debug, Default)]
pub(super) struct Anchors {
    by_node: BTreeMap<Str, Anchor>,
    pub nodes: NodeMarks,
    /// The nodes that members would move to if an autoscaler removed their current nodes.
    pub spare: BTreeSet<Str>,
    /// The nodes already reported as impossible to protect from scale-down.
    unprotected: BTreeSet<Str>,
    /// Whether pod changes trigger an update of node protection. False if no autoscaler is known.
    pub is_active: bool,
    pub due: Option<Instant>,
    paused_until: Instant,
}

#[derive(Debug)]
struct Anchor {
    key: PodKey,
    node: Str,
    node_uid: Str,
    /// The member for which the node is kept. None means any member that Quorate schedules.
    member: Option<PodKey>,
    /// Since when the member has no pod on any node.
    vacant_since: Option<Instant>,
}

impl Anchors {
    pub(super) fn wake_at(&mut self, at: Instant) {
        let at = at.max(self.paused_until);
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    /// Tells `keeper` to run a pod that blocks scale-down on each `wanted` node, and on no other.
    pub(super) fn order(
        &mut self,
        wanted: BTreeMap<NodeIndex, PodKey>,
        cluster: &Cluster<'_>,
        settings: &PlaceholderSettings,
        keeper: &mut Keeper,
        calls: &mut OpenCalls,
        now: Instant,
    ) {
        let expected = keeper.anchor_requests();
        self.by_node.retain(|node, anchor| {
            let found = cluster.node(node).and_then(|node| wanted.get_key_value(&node));
            let Some((node, member)) = found else { return false };
            let pod = cluster.cache.pod_named(&anchor.key).map(AsRef::as_ref);
            let requests = pod.map_or(&expected, |pod: &PodInfo| &pod.template.usage.requested);
            anchor.member.as_ref().is_none_or(|own| own == member)
                && shortage(requests, pod, *node, member, cluster).is_none()
        });
        let reported = std::mem::take(&mut self.unprotected);
        for (index, member) in wanted {
            let node = cluster.view.nodes().name(index);
            if self.by_node.contains_key(node) {
                continue;
            }
            let Some(cause) = self.obstacle(index, &member, &expected, cluster) else {
                let anchor = Anchor::new(node, self.nodes.uid_of(node), member, settings);
                self.by_node.insert(node.clone(), anchor);
                continue;
            };
            // The end of an earlier anchor can make room, and causes another review.
            if cluster.view.pods_on(index).any(|pod| is_anchor(pod)) {
                continue;
            }
            self.unprotected.insert(node.clone());
            if !reported.contains(node) {
                let pod = cluster.cache.pod_named(&member);
                report_failure(OwnPodKind::Anchor, pod, &cause, calls, now);
            }
        }

        self.by_node.values().for_each(|anchor| anchor.order(settings, keeper, now));
        let keys: BTreeSet<&PodKey> = self.by_node.values().map(|anchor| &anchor.key).collect();
        keeper.retain(OwnPodKind::Anchor, |key| keys.contains(key));
    }

    /// Returns the nodes to protect from scale-down, each with a member that needs the node. Also
    /// takes over the protecting pods that an earlier leader created.
    pub(super) fn wanted(
        &mut self,
        cluster: &Cluster<'_>,
        deliveries: &Deliveries,
        pending: &Pending,
        keeper: &mut Keeper,
        now: Instant,
    ) -> BTreeMap<NodeIndex, PodKey> {
        for ShownPod { key, node, node_uid, member, .. } in keeper.adopt(OwnPodKind::Anchor) {
            let anchor = Anchor { key, node, node_uid, member, vacant_since: None };
            self.by_node.entry(anchor.node.clone()).or_insert(anchor);
        }
        self.by_node.retain(|node, anchor| !self.nodes.is_replaced(node, &anchor.node_uid));
        let count = u32::try_from(cluster.view.nodes().present().len()).unwrap_or(u32::MAX);
        self.paused_until = now.plus(PAUSE_FOR_NODE.saturating_mul(count));
        self.due = None;

        let view = cluster.view;
        let name = |node: NodeIndex| view.nodes().name(node);
        let removers = self.nodes.removers(view);
        let may_go = |node: &NodeIndex| {
            removers.get(node).is_some_and(|remover| *remover != Remover::Nobody)
                && !is_leaving(*node, view)
                // Never protect a dead node: its members are recreated only after the node is gone.
                && !view.nodes().info(*node).is_not_ready()
        };
        self.is_active = !self.by_node.is_empty()
            || !deliveries.new_nodes.is_empty()
            || removers.values().any(|remover| *remover != Remover::Unknown);

        let nodes = removers.iter().filter(|(node, _)| self.is_active && may_go(node));
        let exposed = self.exposed_on(nodes, cluster, deliveries, pending);
        let has_anchor = |node| self.by_node.contains_key(name(node));
        let Needed { anchored: mut wanted, booked, .. } =
            Needed::find(cluster, exposed, &removers, keeper.anchor_requests(), has_anchor);
        self.spare = booked.into_keys().map(|node| name(node).clone()).collect();

        let returning = self.by_node.values_mut().filter_map(|anchor| {
            let end = anchor.awaits_member(cluster, deliveries, now)?;
            // With no member named, `order` accepts any key, so use the protecting pod's own.
            Some((&anchor.node, anchor.member.as_ref().unwrap_or(&anchor.key), end))
        });
        let arriving = deliveries
            .awaited(cluster, pending)
            .map(|(node, member, since)| (node, member, since.plus(GRACE)));
        let mut ends = Vec::new();
        for (node, member, end) in returning.chain(arriving) {
            if let Some(node) = cluster.node(node).filter(|node| may_go(node) && now < end) {
                wanted.entry(node).or_insert_with(|| member.clone());
                ends.push(end);
            }
        }
        let drifted = view.snapshot().node_pools.drifted_nodes().next();
        ends.extend(drifted.map(|_| now.plus(Duration::from_secs(DRIFT_TURN_SECONDS.into()))));
        ends.into_iter().for_each(|end| self.wake_at(end));
        wanted
    }

    fn exposed_on<'a, 'n>(
        &self,
        nodes: impl Iterator<Item = (&'n NodeIndex, &'n Remover)>,
        cluster: &Cluster<'a>,
        deliveries: &Deliveries,
        pending: &Pending,
    ) -> Exposed<'a> {
        let view = cluster.view;
        // Consider only new nodes for running members, whose moves are slow. Others bind at once.
        let is_running =
            |member| cluster.cache.pod_named(member).is_some_and(|pod| !pod.node_name.is_empty());
        let awaited =
            deliveries.awaited(cluster, pending).filter(|(_, member, _)| is_running(*member));
        let awaited = awaited.filter_map(|(node, ..)| cluster.node(node)).collect();

        let mut exposed = Exposed::new();
        for (node, remover) in nodes {
            let anchor = self.by_node.get(view.nodes().name(*node));
            let has_anchor = |pod: &PodInfo| anchor.is_some_and(|anchor| anchor.is_for(pod));
            // If a node joined for a placeholder, an autoscaler must be managing that node.
            let new = deliveries.new_nodes.get(view.nodes().name(*node));
            let has_asked =
                |pod: &PodInfo| new.is_some_and(|new| new.requesters.contains_key(&pod.key));
            let pods = view.pods_on(*node).filter(|pod| {
                (*remover != Remover::Unknown || has_anchor(pod) || has_asked(pod))
                    && is_guarded(pod, cluster)
                    && ((has_anchor(pod) && !is_whole(pod, view))
                        || is_exposed(pod, *node, &awaited, cluster))
            });
            let mut pods: Vec<_> = pods.collect();
            pods.sort_by_key(|pod| (!has_anchor(pod), &pod.key));
            exposed.extend((!pods.is_empty()).then_some((*node, pods)));
        }
        exposed
    }

    /// Why no pod can be added to `node` to block its scale-down. None if one can.
    fn obstacle(
        &self,
        node: NodeIndex,
        member: &PodKey,
        requests: &Resources,
        cluster: &Cluster<'_>,
    ) -> Option<String> {
        let members = self.by_node.values().filter_map(|anchor| anchor.member.as_ref());
        let of_namespace = members.filter(|other| other.namespace == member.namespace).count();
        if self.by_node.len() >= ANCHORS_MAX || of_namespace >= OF_NAMESPACE_MAX {
            return Some("the limit on anchors is reached".into());
        }
        shortage(requests, None, node, member, cluster)
    }
}

/// What `node` lacks for an anchor with these requests, once `member` and all nominated pods have
/// arrived. `own` is the pod of the anchor, if it exists.
fn shortage(
    requests: &Resources,
    own: Option<&PodInfo>,
    node: NodeIndex,
    member: &PodKey,
    cluster: &Cluster<'_>,
) -> Option<String> {
    let view = cluster.view;
    let snapshot = view.snapshot();
    let pod = cluster.cache.pod_named(member);
    // The kubelet counts terminating pods against a new anchor. One that exists outlasts them.
    let present = view.pods_on(node).filter(|pod| own.is_none() || !pod.terminating);
    let pods = snapshot.nominated_for(view.nodes().name(node)).chain(present).chain(pod);
    // A member, its hold and its next pod have one name, and count once.
    let mut others: BTreeMap<&PodKey, &Resources> =
        pods.map(|pod| (&pod.key, &pod.template.usage.requested)).collect();
    if let Some(next) = snapshot.groups().needs_in_template(member) {
        others.entry(member).or_insert(&next.requests);
    }
    if let Some(own) = own {
        others.remove(&own.key);
    }

    let lacking = demands(requests.iter(), view).into_iter().find(|demand| {
        let taken = others.values().map(|other| demand.resource.map_or(1, |name| other.get(name)));
        taken.fold(demand.request, i64::saturating_add) > demand.offer(node)
    })?;
    Some(match lacking.resource {
        Some(name) => format!("the node has too little {name} for the requests of an anchor"),
        None => "the node takes no more pods".into(),
    })
}

impl Anchor {
    fn new(node: &Str, node_uid: Str, member: PodKey, settings: &PlaceholderSettings) -> Self {
        let name =
            format!("anchor-{:016x}", xxh3_64(format!("{node} {node_uid} {member}").as_bytes()));
        let key = PodKey::new(settings.namespace.clone(), name);
        Self { key, node: node.clone(), node_uid, member: Some(member), vacant_since: None }
    }

    /// Until when to keep this node for a member that has no node. None if no member is expected.
    fn awaits_member(
        &mut self,
        cluster: &Cluster<'_>,
        deliveries: &Deliveries,
        now: Instant,
    ) -> Option<Instant> {
        let member = self.member.as_ref();
        let snapshot = cluster.view.snapshot();
        let pod = match member {
            Some(member) => cluster.cache.pod_named(member),
            None => {
                cluster.view.pods_on(cluster.node(&self.node)?).find(|pod| is_guarded(pod, cluster))
            }
        };
        let grace = match pod {
            Some(pod) if snapshot.node_of(&pod.uid).is_some() || !is_guarded(pod, cluster) => None,
            Some(pod) => deliveries.get(&pod.key).is_none().then_some(GRACE),
            None => match member.and_then(|member| snapshot.groups().is_wanted_by_set(member)) {
                Some(is_wanted) => is_wanted.then_some(GRACE),
                None => Some(UNCONFIRMED_GRACE),
            },
        };
        self.vacant_since = grace.map(|_| self.vacant_since.unwrap_or(now));
        Some(self.vacant_since?.plus(grace?))
    }

    /// Whether the node is kept for `pod`. Ignores the random name suffix of a ReplicaSet's pods.
    fn is_for(&self, pod: &PodInfo) -> bool {
        let Some(member) = &self.member else { return true };
        let stems = [member, &pod.key].map(|key| key.name.rsplit_once('-').map(|(stem, _)| stem));
        let is_replica = pod.is_of("ReplicaSet") && stems[0] == stems[1];
        pod.key.namespace == member.namespace && (pod.key.name == member.name || is_replica)
    }

    fn order(&self, settings: &PlaceholderSettings, keeper: &mut Keeper, now: Instant) {
        let Self { key, member, node, node_uid, .. } = self;
        let creation = |template: &OwnPodTemplate| Op::CreatePlaceholder {
            pod: key.clone(),
            manifest: template.anchor(key, settings, member.as_ref(), node, node_uid),
        };
        let order = Order {
            kind: OwnPodKind::Anchor,
            key: key.clone(),
            member: member.clone(),
            nominated_node: Str::default(),
        };
        keeper.order(order, creation, now);
    }
}
