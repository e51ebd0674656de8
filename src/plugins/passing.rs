//! Refusals that look final, but may pass within minutes: a new taint, anti-affinity to a pod that
//! is leaving, and a CSI driver that restarts. A member that took them as final would get its
//! volume in an unsafe place, for good.

use std::slice::from_ref;

use jiff::Timestamp;

use super::eligibility::has_untolerated_taint;
use super::upstream::excluded_by_anti_affinity;
use crate::model::{Taint, later};
use crate::snapshot::{NODE_START_MAX, NodeIndex, NodeSet, Overlay, PodInfo, View};

/// When the last of the taints was added that keep a pod off a node, and that are not known to
/// pass. None if there is no such taint, or if one of them lasts.
///
/// A taint lasts if it was 15 minutes old when the pod was created, if its age is unknown, or if it
/// is that of a control plane. The age counts from the pod, so that it cannot cut a wait short.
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
        // A simulation can play before the date of its dump.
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

/// The nodes that required anti-affinity closes to a pod even after the terminating pods have left.
pub(super) fn excluded_by_staying_pods(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let excluded = excluded_by_anti_affinity(pod, view);
    let pods = excluded.iter().flat_map(|node| view.pods_on(node));
    let leaving: Vec<_> = pods.filter(|other| other.terminating).collect();
    if leaving.is_empty() {
        return excluded;
    }
    excluded_by_anti_affinity(pod, &view.with(Overlay::without(leaving)))
}

/// Whether a CSI driver that a node lacks may be about to register. No object names the pod of a
/// driver, but it belongs to a DaemonSet.
pub(super) fn may_get_drivers(node: NodeIndex, view: &View<'_>) -> bool {
    let restarts = |pod: &PodInfo| pod.terminating || pod.starting || pod.unready;
    view.snapshot().is_new_node(view.nodes().name(node))
        || view.pods_on(node).any(|pod| pod.is_of("DaemonSet") && restarts(pod))
}

/// The taints that keep a pod off a node, and that are not known to pass.
pub(crate) fn unknown_taints<'a>(
    taints: &'a [Taint],
    pod: &'a PodInfo,
) -> impl Iterator<Item = &'a Taint> {
    let repels = |taint: &&Taint| has_untolerated_taint(from_ref(*taint), &pod.spec);
    taints.iter().filter(|taint| !taint.is_passing()).filter(repels)
}
