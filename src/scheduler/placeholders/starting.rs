//! When a node replaces a member's request: only if it is known to be starting, and will take the
//! member. A hold on a closed node shows neither, and a member that relied on it might never ask.

use std::collections::BTreeSet;

use crate::model::{Instant, Str, later};
use crate::plugins::drivers::Drivers;
use crate::plugins::eligibility::has_untolerated_taint;
use crate::plugins::passing::boots_for;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeIndex, Overlay, PodInfo, View};
use crate::waiting::SHORT_WAIT;

impl Scheduler {
    /// The node on which room is held for a pod, if that node is known to be starting.
    pub(super) fn held_starting_node(&self, pod: &PodInfo) -> Option<NodeIndex> {
        let name = self.held_start(pod)?;
        let view = &self.cache.snapshot.view();
        view.nodes().find(name).filter(|node| is_starting(*node, pod, view))
    }

    /// Whether a member holds a starting node, and has no safer one to ask for. Of several members
    /// that hold the same node or zone, the first by name keeps it.
    pub(super) fn is_served_by_starting_node(&self, pod: &PodInfo) -> bool {
        let found = self.held_starting_node(pod).zip(self.pending.ask_of(&pod.uid));
        found.is_some_and(|(node, ask)| {
            let view = self.cache.snapshot.view();
            let nominated = view.nominated(pod).into_iter();
            let added = nominated
                .flat_map(|(node, pods)| pods.into_iter().map(move |other| (other, node)))
                .filter(|(other, _)| {
                    other.key.namespace == pod.key.namespace && other.key < pod.key
                })
                .filter(|(other, node)| self.held_starting_node(other) == Some(*node));
            let overlay = Overlay { added: added.collect(), ..Overlay::default() };
            !ask.may_get_safer_than(node, &view.with(overlay))
        })
    }

    /// Retries the members that have got or lost a starting node, to rewrite their conditions. No
    /// filter would wake them, for example when that node is deleted.
    pub(in crate::scheduler) fn review_starting_nodes(&mut self, now: Instant) {
        let holders = self.holders_of_starts();
        let members = holders.filter(|pod| self.held_starting_node(pod).is_some());
        let members: BTreeSet<Str> = members.map(|pod| pod.uid.clone()).collect();
        if members != self.on_starting_nodes {
            let changed = members.symmetric_difference(&self.on_starting_nodes);
            changed.for_each(|uid| self.queue.retry(uid));
            self.on_starting_nodes = members;
            self.review_placeholders(now);
        }
    }
}

/// Whether nothing but its start keeps a pod off a node. A node may belong to a pool that never
/// gets the pod's CSI driver, so a missing driver alone counts only for the short wait.
fn is_starting(node: NodeIndex, pod: &PodInfo, view: &View<'_>) -> bool {
    let snapshot = view.snapshot();
    let info = view.nodes().info(node);
    let created = snapshot.times_of(&info.name).created;
    boots_for(pod, info, view)
        && (has_untolerated_taint(&info.taints, &pod.spec)
            || created.is_some_and(|time| snapshot.time < later(time, SHORT_WAIT))
            || Drivers::of(pod, view).are_ready_on(info))
}
