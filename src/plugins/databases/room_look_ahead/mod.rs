//! RoomLookAhead: a pod leaves room to pending pods that fit on few nodes.

mod pending;
#[cfg(test)]
mod tests;

use self::pending::PendingPods;
use super::domain_limits::{refused_by_required_levels, safest_among};
use super::topology_memo;
use crate::config::{Base, Point};
use crate::framework::{
    ClusterEvent, Filter, Hint, Influence, Instance, Prepared, ReadyFilter, Refusals, Registration,
    SetPlugin, Status,
};
use crate::model::Str;
use crate::placement::TopologyMemo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

pub(crate) const NAME: &str = "RoomLookAhead";

const REASON: &str = "node(s) needed by other pending pods, which fit on few nodes";

pub(crate) const REGISTRATION: Registration = Registration {
    name: NAME,
    summary: "leaves room for pending pods that fit on few nodes",
    points: &[Point::Filter],
    weight: 0,
    base: Base::Database,
    build: |args| Ok(Instance::of_set(RoomLookAhead { memo: topology_memo::of_args(args)? })),
};

#[derive(Debug, Default)]
pub(crate) struct RoomLookAhead {
    memo: TopologyMemo,
}

struct LeaveRoom<'a> {
    pod: &'a PodInfo,
    view: &'a View<'a>,
    memo: &'a TopologyMemo,
}

impl SetPlugin for RoomLookAhead {
    fn prepare_filter<'a>(
        &'a self,
        pod: &'a PodInfo,
        view: &'a View<'a>,
    ) -> Prepared<ReadyFilter<'a>> {
        // Other pods cannot use room that was freed or is held for this pod, so skip the filter.
        let is_held = is_held_for(pod, &pod.nominated_node, view);
        // Automatic repair runs the filters for a member that still has its node. It will reserve
        // room on the target node with a hold, so skip the filter in that case too.
        let will_be_held =
            !pod.nominated_node.is_empty() && view.snapshot().node_of(&pod.uid).is_some();
        if is_held || will_be_held {
            return Prepared::Skip;
        }

        match view.waiting(pod).next() {
            Some(_) => Prepared::filter(LeaveRoom { pod, view, memo: &self.memo }),
            None => Prepared::Skip,
        }
    }

    /// Never requeues a pod. This filter always leaves at least one node, so no pod is pending
    /// because of it.
    fn hint(&self, _: &PodInfo, _: &ClusterEvent<'_>) -> Hint {
        Hint::Skip
    }
}

impl Filter for LeaveRoom<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        if nodes.len() < 2 {
            return;
        }
        let mut pending = PendingPods::of(self.pod, nodes, self.view);
        if pending.is_empty() {
            return;
        }
        // A later filter will refuse the nodes that break a `Required` level, so these nodes are no
        // alternative for the pod.
        let mut open = nodes.clone();
        open.difference_with(&refused_by_required_levels(self.pod, self.view, self.memo));

        let mut refused = self.needed_by(&pending, &open);
        let safest = || safest_among(&open, self.pod, self.view, self.memo);
        if !refused.is_empty() && safest().is_subset(&refused) {
            pending.leave_out_applications(self.view);
            pending.leave_out_patient(self.view);
            pending.leave_out_nominated(self.view);
            pending.check_storage(self.view);
            refused = self.needed_by(&pending, &open);
        }
        refusals.refuse_set(&refused, Status::unschedulable(REASON));
    }

    fn compares_nodes(&self) -> bool {
        true
    }

    /// It never refuses a single node.
    fn influence(&self, _: &PodInfo) -> Influence {
        Influence::None
    }
}

impl LeaveRoom<'_> {
    /// Returns the nodes in `open` that the pod should avoid, because fewer pending pods would find
    /// a node than if the pod went elsewhere.
    fn needed_by(&self, pending: &PendingPods<'_>, open: &NodeSet) -> NodeSet {
        let is_held = |node| is_held_for(self.pod, self.view.nodes().name(node), self.view);
        let plan = pending.plan(None);
        let contested =
            pending.contested(&plan).filter(|node| open.contains(*node) && !is_held(*node));
        let contested: Vec<(NodeIndex, usize)> =
            contested.map(|node| (node, pending.plan(Some(node)).placed)).collect();
        // Find the most pending pods that can still get a node. If the pod may use a node on which
        // it competes with none of them, it does not have to displace any.
        let most = match contested.len() < open.len() {
            true => plan.placed,
            false => contested.iter().map(|(_, placed)| *placed).max().unwrap_or_default(),
        };
        let worse = contested.into_iter().filter(|(_, placed)| *placed < most);
        worse.map(|(node, _)| node).collect()
    }
}

fn is_held_for(pod: &PodInfo, node: &Str, view: &View<'_>) -> bool {
    view.snapshot().nominated_for(node).any(|other| other.key == pod.key)
}
