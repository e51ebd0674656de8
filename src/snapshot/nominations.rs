//! Nodes that are reserved for pending pods: `status.nominatedNodeName`.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use super::{NodeSet, PodInfo, Snapshot};
use crate::api::hold::HOLD;
use crate::model::{Labels, PodKey, Str};

impl Snapshot {
    /// Reserves a node for a pending pod. Does nothing for a hold (a pod that only keeps room for a
    /// database member), because its nomination would keep that member off the node. Callers
    /// instead nominate a copy of the hold that has the member's name.
    #[doc(hidden)]
    pub fn nominate(&mut self, pod: Arc<PodInfo>, node: &Str) {
        if !pod.is_hold() {
            self.touch(node);
            self.nominations.entry(pod.uid.clone()).or_default().insert(node.clone());
            self.nominated.entry(node.clone()).or_default().insert(pod.uid.clone(), pod);
        }
    }

    /// Cancels the nomination of a pod. Returns whether the pod had one.
    pub(crate) fn withdraw_nomination(&mut self, uid: &str) -> bool {
        let Some(nodes) = self.nominations.remove(uid) else { return false };
        for node in nodes {
            self.touch(&node);
            if let Entry::Occupied(mut pods) = self.nominated.entry(node) {
                pods.get_mut().remove(uid);
                if pods.get().is_empty() {
                    pods.remove();
                }
            }
        }
        true
    }

    /// Notes that the room on a node has changed.
    pub(crate) fn touch(&mut self, node: &str) {
        if let Some(node) = self.nodes.find(node) {
            self.touched.insert(node);
        }
    }

    /// The nodes whose room has changed since the last call.
    pub(crate) fn take_touched(&mut self) -> NodeSet {
        std::mem::take(&mut self.touched)
    }

    /// Whether the pod with this uid is nominated for the node.
    pub(crate) fn is_nominated(&self, uid: &str, node: &str) -> bool {
        self.nominated.get(node).is_some_and(|pods| pods.contains_key(uid))
    }

    /// Returns the node of a member's previous pod, if a hold pod in the dump reserves room there.
    pub(crate) fn node_held_for(&self, pod: &PodInfo) -> Option<&Str> {
        self.old_nodes.get(&pod.key)
    }

    /// Returns the pending pods that are nominated for the node.
    pub(crate) fn nominated_for(&self, node: &str) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.nominated.get(node).into_iter().flat_map(BTreeMap::values)
    }
}

impl PodInfo {
    pub(crate) fn is_hold(&self) -> bool {
        self.labels.contains_key(HOLD)
            && self.spec.scheduling_gates.iter().any(|gate| gate.name == HOLD)
    }

    /// Returns a copy of this hold pod under the name of its member. The copy has the hold's
    /// requests and priority, but no labels.
    pub(crate) fn held_member(&self, member: PodKey) -> Self {
        Self { labels: Labels::default(), ..self.stand_in(member, self.uid.clone()) }
    }

    /// Returns a pending copy of this pod that requests the same resources, but belongs to no
    /// database and has no volumes.
    pub(crate) fn room_only(&self) -> Self {
        let mut pod = self.held_member(self.key.clone());
        let template = Arc::make_mut(&mut pod.template);
        template.owner = None;
        template.orphan = None;
        template.software = None;
        template.terms = Default::default();
        Self { volumes: Arc::default(), ..pod }
    }

    /// Returns a pending copy of this pod with another name and uid. The copy represents a pod that
    /// is expected to come to a node.
    pub(crate) fn stand_in(&self, key: PodKey, uid: Str) -> Self {
        Self {
            key,
            uid,
            node_name: Str::default(),
            nominated_node: Str::default(),
            terminating: false,
            ready: false,
            unready: false,
            ..self.clone()
        }
    }
}
