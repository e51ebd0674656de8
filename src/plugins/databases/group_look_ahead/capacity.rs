//! How many more members each node has room for.

use crate::placement::{MEMBERS_MAX, Room};
use crate::plugins::demands::demands;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The room of each usable node, for members that request as much as the pod.
pub fn capacity(pod: &PodInfo, usable: &NodeSet, view: &View<'_>) -> Room {
    let demands = demands(pod.template.requests.iter(), view);
    let left = usable.iter().map(|node| {
        let fitting = demands.iter().map(|demand| demand.left(node).max(0) / demand.request);
        // The look-ahead never places more members than this.
        let fitting = fitting.min().unwrap_or_default().min(MEMBERS_MAX as i64);
        (node.index(), u32::try_from(fitting).unwrap_or_default())
    });
    Room { domain: usable.iter().map(|node| (node, node.index())).collect(), left: left.collect() }
}
