//! The pending pods that fit on few nodes, and how many of them find a node.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::api::moves::PLACEHOLDER_LABEL;
use crate::placement::HOST;
use crate::plugins::databases::reach::{
    has_local_volume, has_local_volumes, has_volume, reaching_claims_of,
};
use crate::plugins::demands::{Demand, demands};
use crate::plugins::eligibility::eligible_nodes;
use crate::plugins::upstream::{excluded_by_anti_affinity, keep_nodes_with_volumes};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// The most pending pods that are considered. A pod that fits on more nodes than this finds one
/// anyway, because each of the others takes room on only one.
const WAITING_MAX: usize = 32;

/// How many pending pods are searched for pods with a local volume, which are considered first.
/// After a zone outage, such pods would otherwise lose their only node to members that could go
/// anywhere in the zone.
const SEARCHED_MAX: usize = 256;

/// The upper bound for the number of pending pods multiplied by the number of nodes. It keeps the
/// filter fast in large clusters.
const WORK_MAX: usize = 100_000;

/// Pending pods, those with the fewest nodes first.
pub(crate) struct PendingPods<'a> {
    /// The pod that is being placed.
    own: PendingPod<'a>,
    others: Vec<PendingPod<'a>>,
}

/// A trial placement of the pending pods, which are placed one after the other.
pub(crate) struct Trial<'a> {
    hosts: BTreeMap<NodeIndex, Vec<&'a PendingPod<'a>>>,
    pub placed: usize,
}

struct PendingPod<'a> {
    pod: &'a PodInfo,
    demands: Vec<Demand<'a>>,
    /// The nodes on which this pod fits now, up to `WAITING_MAX + 1` of them. Empty for the pod
    /// that is being placed.
    nodes: Vec<NodeIndex>,
}

impl<'a> PendingPods<'a> {
    /// Collects the pending pods to which `pod` has to leave room. `nodes` are the nodes on which
    /// `pod` fits.
    pub(crate) fn of(pod: &'a PodInfo, nodes: &NodeSet, view: &'a View<'a>) -> Self {
        let count = (WORK_MAX / view.nodes().present().len().max(1)).min(WAITING_MAX);

        // If the pod fits on many nodes, assume that the other pods do too, unless a volume
        // restricts them.
        let has_choice = nodes.len() > WAITING_MAX;
        let waiting = first_waiting(pod, count, view).into_iter().filter(|other| {
            other.template.priority >= pod.template.priority
                && !other.terminating
                // A placeholder pod asks an autoscaler for a node on behalf of a member, and must
                // not compete with that member.
                && !other.labels.contains_key(PLACEHOLDER_LABEL)
                && !other.is_hold()
                && (!has_choice || has_volume(other, view))
        });
        let pending = waiting.map(|other| PendingPod::new(other, view));
        let mut others: Vec<PendingPod<'a>> = pending
            .filter(|candidate| (1..=WAITING_MAX).contains(&candidate.nodes.len()))
            .collect();
        others.sort_by_key(|candidate| candidate.nodes.len());
        let demands = demands(pod.template.requests.iter(), view);
        Self { own: PendingPod { pod, demands, nodes: Vec::new() }, others }
    }

    /// Leaves out the stateless pods of other schedulers, unless they could preempt the pod.
    pub(crate) fn leave_out_applications(&mut self, view: &View<'_>) {
        let own = &self.own.pod.template;
        self.others.retain(|PendingPod { pod, .. }| {
            pod.template.scheduler_name == own.scheduler_name
                || pod.template.priority > own.priority
                || has_volume(pod, view)
                || !view.memberships(pod).is_empty()
        });
    }

    /// Stops leaving room for the pending pods that can wait: those that wait for a safer place, or
    /// all of them if the cluster has an autoscaler. A waiting member may never take the room that
    /// is left for it, and then both pods would wait in vain. Pods that a volume restricts, or that
    /// have a higher priority than the pod being placed, stay in the list.
    pub(crate) fn leave_out_patient(&mut self, view: &View<'_>) {
        let snapshot = view.snapshot();
        let priority = self.own.pod.template.priority;
        self.others.retain(|PendingPod { pod, .. }| {
            let waits = pod.template.wait.as_ref().is_some_and(|wait| snapshot.time < wait.until);
            has_volume(pod, view)
                || pod.template.priority > priority
                || !(waits || snapshot.node_pools.has_autoscaler())
        });
    }

    /// Leaves out the pods for which room is already kept on a node that they may use.
    pub(crate) fn leave_out_nominated(&mut self, view: &View<'_>) {
        for (node, pods) in view.nominated(self.own.pod) {
            self.others.retain(|PendingPod { pod, .. }| {
                pods.iter().all(|it| it.key != pod.key) || !eligible_nodes(pod, view).contains(node)
            });
        }
    }

    /// Counts each pod only on the nodes that have storage for its new volumes. That is too slow to
    /// find out for each pod that is placed.
    pub(crate) fn check_storage(&mut self, view: &View<'_>) {
        for PendingPod { pod, nodes, .. } in &mut self.others {
            keep_nodes_with_volumes(nodes, pod, view);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.others.is_empty()
    }

    /// Returns the nodes where the pod no longer fits once `plan` has put pending pods there.
    pub(crate) fn contested<'b>(
        &'b self,
        plan: &'b Trial<'b>,
    ) -> impl Iterator<Item = NodeIndex> + 'b {
        let hosts = plan.hosts.iter();
        hosts.filter(|(node, beside)| self.own.room(**node, beside) == 0).map(|(node, _)| *node)
    }

    /// Simulates a placement: puts the pod on the node `taken`, if any, and then each pending pod
    /// on the node with the most room.
    pub(crate) fn plan(&self, taken: Option<NodeIndex>) -> Trial<'_> {
        let mut hosts: BTreeMap<NodeIndex, Vec<&PendingPod<'_>>> = BTreeMap::new();
        if let Some(node) = taken {
            hosts.entry(node).or_default().push(&self.own);
        }
        let mut placed = 0;
        for candidate in &self.others {
            let room = |node: &NodeIndex| {
                let beside = hosts.get(node).map_or(&[][..], Vec::as_slice);
                Some((candidate.room(*node, beside), Reverse(*node))).filter(|(room, _)| *room > 0)
            };
            if let Some((_, Reverse(node))) = candidate.nodes.iter().filter_map(room).max() {
                hosts.entry(node).or_default().push(candidate);
                placed += 1;
            }
        }
        Trial { hosts, placed }
    }
}

/// Returns up to `count` pending pods. If there are more, pods with a local volume come first.
fn first_waiting<'a>(pod: &'a PodInfo, count: usize, view: &'a View<'a>) -> Vec<&'a PodInfo> {
    let waiting = || view.waiting(pod).map(|other| &**other);
    let has_volumes = view.volumes().shown().has_pending_volumes();
    if !has_volumes || waiting().nth(count).is_none() || !has_local_volumes(view) {
        return waiting().take(count).collect();
    }

    let mut local = Vec::new();
    let mut others = Vec::new();
    for other in waiting().take(SEARCHED_MAX) {
        if local.len() == count {
            break;
        }
        if has_local_volume(other, view) { &mut local } else { &mut others }.push(other);
    }
    local.into_iter().chain(others).take(count).collect()
}

impl<'a> PendingPod<'a> {
    fn new(pod: &'a PodInfo, view: &'a View<'a>) -> Self {
        let mut nodes = reaching_claims_of(pod, eligible_nodes(pod, view), view);
        nodes.difference_with(&excluded_by_anti_affinity(pod, view));
        let mut candidate =
            Self { pod, demands: demands(pod.template.requests.iter(), view), nodes: Vec::new() };
        let fits =
            |node| candidate.demands.iter().all(|demand| demand.request <= demand.left(node));
        let fitting = nodes.iter().filter(|node| fits(*node));
        candidate.nodes = fitting.take(WAITING_MAX + 1).collect();
        candidate
    }

    /// Returns how many pods like this one fit on `node` in addition to the pods in `beside`.
    /// Returns 0 if anti-affinity keeps this pod apart from one of them.
    fn room(&self, node: NodeIndex, beside: &[&PendingPod<'_>]) -> i64 {
        if beside.iter().any(|other| self.avoids(other) || other.avoids(self)) {
            return 0;
        }
        let room = self.demands.iter().map(|demand| {
            let taken = beside.iter().map(|other| other.request(demand.resource));
            (demand.left(node) - taken.sum::<i64>()) / demand.request
        });
        room.min().unwrap_or_default().max(0)
    }

    fn request(&self, resource: Option<&str>) -> i64 {
        let own = self.demands.iter().find(|demand| demand.resource == resource);
        own.map_or(0, |demand| demand.request)
    }

    /// Whether required anti-affinity keeps the pod from sharing a host with another.
    fn avoids(&self, other: &PendingPod<'_>) -> bool {
        let terms = &self.pod.template.terms.required_anti_affinity;
        let PodInfo { key, labels, .. } = other.pod;
        terms.iter().any(|term| {
            &*term.topology_key == HOST
                && term.scope.names.contains(&key.namespace)
                && term.selector.matches(labels)
        })
    }
}
