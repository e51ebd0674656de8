//! The steps that keep a new pod off some nodes during a move.

use std::collections::BTreeSet;

use crate::model::{Str, all_of};
use crate::placement::ZONE;
use crate::snapshot::View;
use crate::steps::{Label, Step};

const NODES_NAMED_MAX: usize = 4;

/// Returns two steps: one closes the nodes to new pods, and one opens them again. They use a taint,
/// because a cordon would make the operators of other databases on these nodes move primaries or
/// replace members.
pub(crate) fn closing_steps(view: &View<'_>, nodes: &[Str]) -> [Step; 2] {
    let [close, open] = Step::taint(nodes);
    [close.adding(Label::Risk, [closing_risk(view, nodes)]), open]
}

pub(super) fn closing_risk(view: &View<'_>, nodes: &[Str]) -> String {
    let names = match (nodes, whole_zone(view, nodes)) {
        ([only], _) => format!("node {only}"),
        (_, Some(zone)) => format!("the {} nodes of zone {zone}", nodes.len()),
        _ => format!("nodes {}", all_of(nodes, NODES_NAMED_MAX)),
    };
    format!("the move taints {names} for a while, to keep new pods off")
}

/// The zone that has exactly these nodes.
fn whole_zone(view: &View<'_>, nodes: &[Str]) -> Option<Str> {
    let zones = view.topology(&ZONE.into());
    let zone = zones.domain(view.nodes().find(nodes.first()?)?)?;
    let inside = BTreeSet::from_iter(zones.nodes(zone).iter().map(|it| view.nodes().name(*it)));
    let name = zones.value(zone)?;
    if inside == nodes.iter().collect() { Some(name.clone()) } else { None }
}
