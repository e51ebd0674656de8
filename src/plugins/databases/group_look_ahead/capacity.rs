//! Which nodes have room for a member, and for how many members each has room.

use std::collections::BTreeMap;

use crate::model::Resources;
use crate::placement::Room;
use crate::plugins::demands::demands;
use crate::snapshot::{NodeSet, View};

/// Returns the nodes in `nodes` that have room for these requests.
pub(crate) fn fitting(requests: &Resources, nodes: &NodeSet, view: &View<'_>) -> NodeSet {
    let demands = demands(requests.iter(), view);
    nodes.iter().filter(|node| demands.iter().all(|it| it.request <= it.left(*node))).collect()
}

/// Returns how many of these members fit on each usable node, if the smallest are placed first.
pub(crate) fn capacity(members: &[&Resources], usable: &NodeSet, view: &View<'_>) -> Room {
    let requested = members.iter().flat_map(|member| member.iter());
    let requested: BTreeMap<&str, i64> = requested.filter(|(_, amount)| *amount > 0).collect();
    let demands = demands(requested.into_iter(), view);
    let sums = demands.iter().map(|demand| {
        let of = |member: &&Resources| demand.resource.map_or(1, |name| member.get(name));
        let mut amounts: Vec<i64> = members.iter().map(of).collect();
        amounts.sort_unstable();
        let sums = amounts.into_iter().scan(0_i64, |sum, amount| {
            *sum = sum.saturating_add(amount);
            Some(*sum)
        });
        (demand, sums.collect())
    });
    let sums: Vec<(_, Vec<i64>)> = sums.collect();

    let left = usable.iter().map(|node| {
        let fitting = sums
            .iter()
            .map(|(demand, sums)| sums.partition_point(|sum| *sum <= demand.left(node).max(0)));
        (node.index(), u32::try_from(fitting.min().unwrap_or_default()).unwrap_or_default())
    });
    Room { domain: usable.iter().map(|node| (node, node.index())).collect(), left: left.collect() }
}
