//! Tracks the nodes added for placeholders, and whether the members that needed them can use them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::{Cluster, NodeRequest};
use crate::api::own_pod::OwnPodKind;
use crate::cache::Cache;
use crate::model::{Instant, PodKey, Str};
use crate::plugins::drivers::Drivers;
use crate::plugins::passing::unknown_taints;
use crate::scheduler::PlaceholderSettings;
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::own_pods::Keeper;
use crate::scheduler::pending::Pending;
use crate::snapshot::PodInfo;

/// The most newly joined nodes that are tracked, and how long each is tracked.
const NODES_MAX: usize = 100;
const NEW_FOR: Duration = Duration::from_secs(30 * 60);
/// A new node is useless if, this long after it started, the member it was added for needs another.
const HELPS_WITHIN: Duration = Duration::from_secs(60);
/// How long a member gets no placeholder after a node added for it has proved useless.
const STOPPED_FOR: Duration = Duration::from_secs(24 * 60 * 60);

#[derive(Debug, Default)]
pub(super) struct Deliveries {
    /// The nodes that have joined while there were placeholders, by name.
    pub new_nodes: BTreeMap<Str, NewNode>,
    by_member: BTreeMap<PodKey, Delivery>,
}

#[derive(Debug)]
pub(super) struct NewNode {
    joined: Instant,
    /// The members that were asking for a node when this node joined.
    pub requesters: BTreeMap<PodKey, Requester>,
}

#[derive(Clone, Debug)]
pub(super) struct Requester {
    pod: Arc<PodInfo>,
    /// The placeholder under the member's name, so that fit checks ignore the member's own holds.
    placeholder: Arc<PodInfo>,
    /// The placeholder's real name, which changes if the member needs a different kind of node.
    request: PodKey,
}

/// Records that a member's placeholder fits on a newly joined node.
#[derive(Debug)]
pub(super) struct Delivery {
    requester: Requester,
    pub node: Str,
    pub since: Instant,
    pub is_useless: bool,
}

impl Deliveries {
    pub(super) fn get(&self, member: &PodKey) -> Option<&Delivery> {
        self.by_member.get(member)
    }

    /// The new nodes that members are about to use, as (node, member, since when). Includes unsafe
    /// fallback nodes of waiting members: removing such a node would only cause another scale-up.
    pub(super) fn awaited<'a>(
        &'a self,
        cluster: &'a Cluster<'a>,
        pending: &'a Pending,
    ) -> impl Iterator<Item = (&'a Str, &'a PodKey, Instant)> {
        let useful = self.by_member.iter().filter(|(_, delivery)| !delivery.is_useless);
        let second_best = self.new_nodes.iter().filter_map(|(name, node)| {
            let (member, _) = node.requesters.iter().find(|(_, requester)| {
                let wait = pending.wait_of(&requester.pod.uid);
                wait.is_some_and(|wait| Some(wait.instead) == cluster.node(name))
                    && requester.is_served_by(name, cluster)
            })?;
            Some((name, member, node.joined))
        });
        useful.map(|(member, delivery)| (&delivery.node, member, delivery.since)).chain(second_best)
    }

    pub(super) fn note_new_node(
        &mut self,
        name: &Str,
        keeper: &Keeper,
        cache: &Cache,
        now: Instant,
    ) {
        let asking = keeper.all(OwnPodKind::Placeholder).filter_map(|shown| {
            let pod = cache.pod_named(shown.member.as_ref()?)?.clone();
            let placeholder = cache.pod(&shown.uid)?.stand_in(pod.key.clone(), Str::default());
            Some(Requester { pod, placeholder: Arc::new(placeholder), request: shown.key.clone() })
        });
        // Include members already matched to an earlier node, which another member might take.
        let expecting = self.by_member.values().filter(|delivery| !delivery.is_useless);
        let requesters = asking.chain(expecting.map(|delivery| delivery.requester.clone()));
        let requesters: BTreeMap<_, _> = requesters.map(|it| (it.pod.key.clone(), it)).collect();

        self.new_nodes.retain(|_, node| now.since(node.joined) < NEW_FOR);
        if !requesters.is_empty() && self.new_nodes.len() < NODES_MAX {
            self.new_nodes.insert(name.clone(), NewNode { joined: now, requesters });
        }
    }

    /// Matches new nodes to the members that asked for them, and warns about nodes that their
    /// members cannot use. Returns when to call again.
    pub(super) fn review(
        &mut self,
        requests: &[NodeRequest],
        settings: &PlaceholderSettings,
        cluster: &Cluster<'_>,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        self.new_nodes.retain(|_, node| now.since(node.joined) < NEW_FOR);
        // Ignore a new node for a member whose request has changed: the node might no longer suit.
        let current: BTreeMap<&PodKey, PodKey> =
            requests.iter().map(|request| (&request.member.key, request.key(settings))).collect();
        let is_unchanged = |requester: &Requester| {
            current.get(&requester.pod.key).is_none_or(|request| *request == requester.request)
        };
        self.by_member.retain(|_, delivery| {
            is_unchanged(&delivery.requester) && delivery.is_current(cluster, now)
        });
        for (name, node) in &self.new_nodes {
            for (key, requester) in &node.requesters {
                if !self.by_member.contains_key(key)
                    && is_unchanged(requester)
                    && requester.is_unmoved(cluster)
                    && requester.is_served_by(name, cluster)
                {
                    let requester = requester.clone();
                    let node = name.clone();
                    let delivery = Delivery { requester, node, since: now, is_useless: false };
                    self.by_member.insert(key.clone(), delivery);
                }
            }
        }

        let times = requests.iter().filter_map(|NodeRequest { member, .. }| {
            let delivery = self.by_member.get_mut(&member.key)?;
            Some(delivery.judge(member, cluster, calls, now))
        });
        times.min()
    }
}

impl Requester {
    fn is_unmoved(&self, cluster: &Cluster<'_>) -> bool {
        cluster.cache.pod(&self.pod.uid).is_some_and(|pod| pod.node_name == self.pod.node_name)
    }

    fn is_served_by(&self, node: &Str, cluster: &Cluster<'_>) -> bool {
        let Cluster { view, .. } = cluster;
        let found = cluster.framework_of(&self.pod).zip(cluster.node(node));
        found.is_some_and(|(framework, node)| framework.fits(&self.placeholder, view, node))
    }
}

impl Delivery {
    fn is_current(&self, cluster: &Cluster<'_>, now: Instant) -> bool {
        let is_expected = || self.requester.is_unmoved(cluster) && !self.is_taken(cluster);
        now.since(self.since) < STOPPED_FOR
            && cluster.cache.pod(&self.requester.pod.uid).is_some()
            && (self.is_useless || is_expected())
    }

    /// Whether other pods took the member's room, or a late taint shows that the node is for them.
    /// Ignores DaemonSet and static pods, which are on all nodes.
    fn is_taken(&self, cluster: &Cluster<'_>) -> bool {
        let Some(node) = cluster.node(&self.node) else { return false };
        let nominated = cluster.view.snapshot().nominated_for(&self.node);
        let mut pods = cluster.view.pods_on(node).chain(nominated);
        let mut taints =
            unknown_taints(&cluster.view.nodes().info(node).taints, &self.requester.pod);
        (taints.next().is_some() || pods.any(|pod| !pod.is_of("DaemonSet") && !pod.is_of("Node")))
            && !self.requester.is_served_by(&self.node, cluster)
    }

    /// Warns once if the member has not used the new node in time. Returns when to call again.
    fn judge(
        &mut self,
        member: &PodInfo,
        cluster: &Cluster<'_>,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Instant {
        let snapshot = cluster.view.snapshot();
        if let Some(node) = snapshot.node(&self.node)
            && snapshot.is_new_node(&self.node)
            && !Drivers::of(member, cluster.view).are_ready_on(node)
        {
            self.since = now;
        }
        if now.since(self.since) < HELPS_WITHIN {
            return self.since.plus(HELPS_WITHIN);
        }

        if !std::mem::replace(&mut self.is_useless, true) {
            let Self { node, requester: Requester { pod, .. }, .. } = &*self;
            tracing::warn!(pod = %pod.key, %node, "A new node has not helped.");
            let text = format!(
                "the pod cannot use node {node}, which has joined for it. The node may lack a \
                 volume for the pod. Quorate asks for no other node for this pod for a day."
            );
            calls.warn(pod, "NodeDidNotHelp", &text, now);
        }
        self.since.plus(STOPPED_FOR)
    }
}
