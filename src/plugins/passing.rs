//! Recognizes reasons for refusing a node that look permanent, but may end within minutes: a new
//! taint, anti-affinity to a terminating pod, and a restarting CSI driver. If Quorate treated them
//! as permanent, a member could get its volume in an unsafe place and stay there forever.

use std::slice::from_ref;

use jiff::Timestamp;

use super::drivers::Drivers;
use super::eligibility::has_untolerated_taint;
use super::upstream::excluded_by_anti_affinity;
use crate::model::{Taint, later};
use crate::snapshot::{NODE_START_MAX, NodeIndex, NodeInfo, NodeSet, Overlay, PodInfo, View};

/// Beside startup taints, a node has these until its kubelet and its network are up.
const BOOT_TAINTS: [&str; 2] =
    ["node.kubernetes.io/not-ready", "node.kubernetes.io/network-unavailable"];

/// Returns when the node got the newest of the [`unknown_taints`] that keep the pod off it. Returns
/// None if there is no such taint, or if one of them is permanent.
///
/// A taint is considered permanent if it was 15 minutes old when the pod was created, if its age is
/// unknown, or if it marks the control plane. The age is measured at the pod's creation, so that a
/// taint does not become permanent while the pod waits.
pub(crate) fn newly_tainted_at(
    pod: &PodInfo,
    node: NodeIndex,
    view: &View<'_>,
) -> Option<Timestamp> {
    let snapshot = view.snapshot();
    let info = view.nodes().info(node);
    let created = pod.creation_time().map_or(snapshot.time, |time| time.min(snapshot.time));
    let if_new = |taint: &Taint| {
        let added = *snapshot.times_of(&info.name).taints.get(&taint.key)?;
        // A simulation can run at a time before its cluster dump was taken, so a taint can appear
        // to be from the future.
        let is_recent =
            created < later(added, NODE_START_MAX) && added < later(snapshot.time, NODE_START_MAX);
        (is_recent && !taint.is_of_control_plane()).then_some(added)
    };
    let times: Option<Vec<_>> = unknown_taints(&info.taints, pod).map(if_new).collect();
    times?.into_iter().max()
}

pub(super) fn newly_tainted_nodes(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let groups = view.nodes().taint_groups().iter();
    let groups = groups.filter(|group| unknown_taints(&group.taints, pod).next().is_some());
    let nodes = groups.flat_map(|group| group.nodes.iter());
    nodes.filter(|node| newly_tainted_at(pod, *node, view).is_some()).collect()
}

/// Returns the nodes that required anti-affinity will still forbid for the pod after the
/// terminating pods are gone.
pub(super) fn excluded_by_staying_pods(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let excluded = excluded_by_anti_affinity(pod, view);
    let pods = excluded.iter().flat_map(|node| view.pods_on(node));
    let leaving: Vec<_> = pods.filter(|other| other.terminating).collect();
    if leaving.is_empty() {
        return excluded;
    }
    excluded_by_anti_affinity(pod, &view.with(Overlay::without(leaving)))
}

/// Whether a missing CSI driver may soon register on the node: the node is new, or a DaemonSet pod
/// is restarting on it. No object says which pod runs a driver, so any DaemonSet pod counts.
pub(super) fn may_get_drivers(node: NodeIndex, view: &View<'_>) -> bool {
    let restarts = |pod: &PodInfo| pod.terminating || pod.starting || pod.unready;
    view.snapshot().is_new_node(view.nodes().name(node))
        || view.pods_on(node).any(|pod| pod.is_of("DaemonSet") && restarts(pod))
}

/// Whether a node is new and healthy, and neither a cordon nor a taint keeps the pod off it, except
/// for the taints of its start.
pub(crate) fn boots_for(pod: &PodInfo, node: &NodeInfo, view: &View<'_>) -> bool {
    let is_of_start = |taint: &Taint| taint.is_starting() || BOOT_TAINTS.contains(&&*taint.key);
    let is_harmless =
        |taint| is_of_start(taint) || !has_untolerated_taint(from_ref(taint), &pod.spec);
    view.snapshot().is_booting(node) && !node.is_cordoned() && node.taints.iter().all(is_harmless)
}

/// Whether a node does not take the pod yet, and only because it is starting.
pub(super) fn is_starting_for(pod: &PodInfo, node: &NodeInfo, view: &View<'_>) -> bool {
    boots_for(pod, node, view)
        && (has_untolerated_taint(&node.taints, &pod.spec)
            || !Drivers::of(pod, view).are_ready_on(node))
}

/// Returns the taints that keep the pod off a node, except those that are known to be temporary.
pub(crate) fn unknown_taints<'a>(
    taints: &'a [Taint],
    pod: &'a PodInfo,
) -> impl Iterator<Item = &'a Taint> {
    let repels = |taint: &&Taint| has_untolerated_taint(from_ref(*taint), &pod.spec);
    taints.iter().filter(|taint| !taint.is_passing()).filter(repels)
}
