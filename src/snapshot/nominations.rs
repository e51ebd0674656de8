//! Nodes that are reserved for pending pods: `status.nominatedNodeName`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{PodInfo, Snapshot};
use crate::api::hold::HOLD;
use crate::model::{Labels, PodKey, Str};

impl Snapshot {
    /// Sets a node aside for a pod that waits. A hold does not count itself, because it would keep
    /// the room from its own member. A stand-in with the name of the member counts for it.
    pub fn nominate(&mut self, pod: Arc<PodInfo>, node: &Str) {
        if !pod.is_hold() {
            self.nominated.entry(node.clone()).or_default().insert(pod.uid.clone(), pod);
        }
    }

    /// Gives up what was set aside for a pod. Returns whether there was anything.
    pub fn withdraw_nomination(&mut self, uid: &str) -> bool {
        let mut was_nominated = false;
        self.nominated.retain(|_, pods| {
            was_nominated |= pods.remove(uid).is_some();
            !pods.is_empty()
        });
        was_nominated
    }

    /// Whether the node is set aside for the pod.
    pub fn is_nominated(&self, uid: &str, node: &str) -> bool {
        self.nominated.get(node).is_some_and(|pods| pods.contains_key(uid))
    }

    /// The node of a member's previous pod, if a hold in the dump keeps it.
    pub(crate) fn node_held_for(&self, pod: &PodInfo) -> Option<&Str> {
        self.old_nodes.get(&pod.key)
    }

    /// The pods for which the node is set aside.
    pub fn nominated_for(&self, node: &str) -> impl Iterator<Item = &Arc<PodInfo>> {
        self.nominated.get(node).into_iter().flat_map(BTreeMap::values)
    }
}

impl PodInfo {
    pub(crate) fn is_hold(&self) -> bool {
        self.labels.contains_key(HOLD)
            && self.spec.scheduling_gates.iter().any(|gate| gate.name == HOLD)
    }

    /// What a hold shows of its member: the requests and the priority.
    pub(crate) fn held_member(&self, member: PodKey) -> Self {
        Self { labels: Labels::default(), ..self.stand_in(member, self.uid.clone()) }
    }

    /// A pending pod that takes the same room, but is no member of a database.
    pub(crate) fn room_only(&self) -> Self {
        let mut pod = self.held_member(self.key.clone());
        let template = Arc::make_mut(&mut pod.template);
        template.owner = None;
        template.orphan = None;
        template.software = None;
        template.terms = Default::default();
        Self { volumes: Arc::default(), ..pod }
    }

    /// A pending pod like this one, which takes the place of a pod that is expected on a node.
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
