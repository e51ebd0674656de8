//! Chooses a primary for each database by solving a minimum-cost flow problem. The flow runs from
//! the databases through hosts and zones to a sink. A host or a zone costs the square of its number
//! of primaries, which favors an even spread. Switchovers cost so little that they only break ties.

use std::collections::BTreeMap;

use petgraph::algo::bellman_ford;
use petgraph::graph::{DiGraph, NodeIndex};

/// Returns for each database the index of its new primary in its entry of `options`.
///
/// For each database, `options` has the hosts of the members that may lead, starting with the host
/// of the present primary. For each host, `loads` has its number of primaries, including those of
/// other databases, and `zones` has its zone.
pub(super) fn spread<Zone: Ord>(
    options: &[Vec<usize>],
    mut loads: Vec<u32>,
    zones: &[Zone],
) -> Vec<usize> {
    options.iter().for_each(|hosts| loads[hosts[0]] = loads[hosts[0]].saturating_sub(1));
    // The graph's vertices are numbered in this order: databases, hosts, zones, the sink. Within
    // the zones' range, a zone has the index of its last host.
    let last_hosts: BTreeMap<&Zone, usize> = zones.iter().zip(0..).collect();
    let host_node = |host: usize| options.len() + host;
    let zone_node = |host: usize| host_node(zones.len()) + last_hosts[&zones[host]];
    let sink = host_node(2 * zones.len());
    let weight = options.len() as f64 + 1.0;
    let one_more = |load: u32| weight * f64::from(2 * load + 1);

    // Add one database at a time along the cheapest path, which may move the primaries of earlier
    // ones.
    let mut chosen: Vec<usize> = Vec::new();
    for new in 0..options.len() {
        let mut edges: Vec<(usize, usize, f64)> = Vec::new();
        for (database, hosts) in options.iter().enumerate().take(new + 1) {
            let switchovers = |host: usize| f64::from(host != hosts[0]);
            let own = chosen.get(database).map(|option| hosts[*option]);
            let others = hosts.iter().filter(|host| Some(**host) != own);
            edges.extend(others.map(|host| (database, host_node(*host), switchovers(*host))));
            edges.extend(own.map(|host| (host_node(host), database, -switchovers(host))));
        }
        let mut zone_loads: BTreeMap<usize, u32> = BTreeMap::new();
        for (host, load) in loads.iter().copied().enumerate() {
            *zone_loads.entry(zone_node(host)).or_default() += load;
            edges.push((host_node(host), zone_node(host), one_more(load)));
            let one_less = load.checked_sub(1).map(|load| -one_more(load));
            edges.extend(one_less.map(|cost| (zone_node(host), host_node(host), cost)));
        }
        edges.extend(zone_loads.into_iter().map(|(zone, load)| (zone, sink, one_more(load))));

        chosen.push(0);
        loads[options[new][0]] += 1;
        for (database, node) in cheapest_path(edges, new, sink) {
            let Some(hosts) = options.get(database) else { continue };
            let Some(option) = hosts.iter().position(|it| host_node(*it) == node) else { continue };
            loads[hosts[chosen[database]]] -= 1;
            loads[hosts[option]] += 1;
            chosen[database] = option;
        }
    }
    chosen
}

/// Returns the edges of the cheapest path from `from` to `to`, in any order. Bellman-Ford works
/// here because a minimum-cost flow leaves no cycle of negative cost.
fn cheapest_path(edges: Vec<(usize, usize, f64)>, from: usize, to: usize) -> Vec<(usize, usize)> {
    let graph: DiGraph<(), f64, usize> = DiGraph::from_edges(edges);
    let Ok(paths) = bellman_ford(&graph, NodeIndex::new(from)) else { return Vec::new() };
    let edge_to = |node: usize| Some((paths.predecessors[node]?.index(), node));
    std::iter::successors(edge_to(to), |(before, _)| edge_to(*before)).collect()
}
