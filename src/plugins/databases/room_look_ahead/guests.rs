//! The waiting pods that can go to few nodes, and how many of them find a node.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::api::moves::PLACEHOLDER_LABEL;
use crate::placement::HOST;
use crate::plugins::databases::reach::{
    has_local_volume, has_local_volumes, has_volume, reaching_claims_of,
};
use crate::plugins::demands::{Demand, demands};
use crate::plugins::eligibility::eligible_nodes;
use crate::plugins::upstream::excluded_by_anti_affinity;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// So many waiting pods are looked at, and a pod that can go to more nodes finds one anyway: each
/// of the others takes room on one node only.
const WAITING_MAX: usize = 32;

/// Among so many waiting pods, those with a local volume are looked at first. After a zone outage,
/// they would otherwise lose their only node to members that could go anywhere in the zone.
const SEARCHED_MAX: usize = 256;

/// In large clusters fewer waiting pods are looked at: each may cost a look at every node.
const LOOKS_MAX: usize = 100_000;

/// Waiting pods, those with the fewest nodes first.
pub struct Guests<'a> {
    /// The pod that is being placed.
    own: Guest<'a>,
    others: Vec<Guest<'a>>,
}

/// Where the waiting pods would go, one after the other.
pub struct GuestPlan<'a> {
    hosts: BTreeMap<NodeIndex, Vec<&'a Guest<'a>>>,
    pub placed: usize,
}

struct Guest<'a> {
    pod: &'a PodInfo,
    demands: Vec<Demand<'a>>,
    /// The nodes that it could go to now.
    nodes: Vec<NodeIndex>,
}

impl<'a> Guests<'a> {
    /// The pods that wait beside this one, which can go to `nodes`. Those of a lower priority ask
    /// for nothing.
    pub fn of(pod: &'a PodInfo, nodes: &NodeSet, view: &'a View<'a>) -> Self {
        let looks = LOOKS_MAX / view.nodes().present().len().max(1);
        let looks = looks.min(WAITING_MAX);

        // Where a pod has many nodes to choose from, only volumes leave others few.
        let has_choice = nodes.len() > WAITING_MAX;
        let waiting = first_waiting(pod, looks, view).into_iter().filter(|other| {
            other.template.priority >= pod.template.priority
                && !other.terminating
                // A placeholder asks for room on behalf of a member, and must not keep it from it.
                && !other.labels.contains_key(PLACEHOLDER_LABEL)
                && !other.is_hold()
                && (!has_choice || has_volume(other, view))
        });
        let guests = waiting.map(|other| Guest::new(other, view));
        let mut others: Vec<Guest<'a>> =
            guests.filter(|guest| (1..=WAITING_MAX).contains(&guest.nodes.len())).collect();
        others.sort_by_key(|guest| guest.nodes.len());
        let demands = demands(pod.template.requests.iter(), view);
        Self { own: Guest { pod, demands, nodes: Vec::new() }, others }
    }

    /// Leaves out the stateless pods of other schedulers, unless they could preempt the pod.
    pub fn leave_out_applications(&mut self, view: &View<'_>) {
        let own = &self.own.pod.template;
        self.others.retain(|Guest { pod, .. }| {
            pod.template.scheduler_name == own.scheduler_name
                || pod.template.priority > own.priority
                || has_volume(pod, view)
                || !view.memberships(pod).is_empty()
        });
    }

    pub fn is_empty(&self) -> bool {
        self.others.is_empty()
    }

    /// The nodes where the pod does not fit beside those that the plan puts there.
    pub fn contested<'b>(
        &'b self,
        plan: &'b GuestPlan<'b>,
    ) -> impl Iterator<Item = NodeIndex> + 'b {
        let hosts = plan.hosts.iter();
        hosts.filter(|(node, beside)| self.own.room(**node, beside) == 0).map(|(node, _)| *node)
    }

    /// Places them after the pod has gone to `taken`, each on the node with the most room.
    pub fn plan(&self, taken: Option<NodeIndex>) -> GuestPlan<'_> {
        let mut hosts: BTreeMap<NodeIndex, Vec<&Guest<'_>>> = BTreeMap::new();
        if let Some(node) = taken {
            hosts.entry(node).or_default().push(&self.own);
        }
        let mut placed = 0;
        for guest in &self.others {
            let room = |node: &NodeIndex| {
                let beside = hosts.get(node).map_or(&[][..], Vec::as_slice);
                Some((guest.room(*node, beside), Reverse(*node))).filter(|(room, _)| *room > 0)
            };
            if let Some((_, Reverse(node))) = guest.nodes.iter().filter_map(room).max() {
                hosts.entry(node).or_default().push(guest);
                placed += 1;
            }
        }
        GuestPlan { hosts, placed }
    }
}

/// Up to this many waiting pods. If there are more, those with a local volume come first.
fn first_waiting<'a>(pod: &'a PodInfo, count: usize, view: &'a View<'a>) -> Vec<&'a PodInfo> {
    let waiting = || view.waiting(pod).map(|other| &**other);
    if waiting().nth(count).is_none() || !has_local_volumes(view) {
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

impl<'a> Guest<'a> {
    fn new(pod: &'a PodInfo, view: &'a View<'a>) -> Self {
        let mut nodes = reaching_claims_of(pod, eligible_nodes(pod, view), view);
        nodes.difference_with(&excluded_by_anti_affinity(pod, view));
        let mut guest =
            Self { pod, demands: demands(pod.template.requests.iter(), view), nodes: Vec::new() };
        let fits = |node| guest.demands.iter().all(|demand| demand.request <= demand.left(node));
        let fitting = nodes.iter().filter(|node| fits(*node));
        guest.nodes = fitting.take(WAITING_MAX + 1).collect();
        guest
    }

    /// How many pods like this one a node has room for beside these others.
    fn room(&self, node: NodeIndex, beside: &[&Guest<'_>]) -> i64 {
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
    fn avoids(&self, other: &Guest<'_>) -> bool {
        let terms = &self.pod.template.terms.required_anti_affinity;
        let PodInfo { key, labels, .. } = other.pod;
        terms.iter().any(|term| {
            &*term.topology_key == HOST
                && term.scope.names.contains(&key.namespace)
                && term.selector.matches(labels)
        })
    }
}
