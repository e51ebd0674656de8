//! The steps that keep a new pod off some nodes until it has one.

use std::collections::BTreeSet;

use xxhash_rust::xxh3::xxh3_64;

use crate::model::{CLOSED_KEY, Str, all_of};
use crate::placement::ZONE;
use crate::snapshot::View;
use crate::steps::{Command, Label, Step};

const NAMED_MAX: usize = 3;
/// How long a new pod may take to get a node. Then the taints are removed, because they keep the
/// pods of all tenants off these nodes.
const SCHEDULING_SECONDS_MAX: u32 = 120;

/// Returns two steps: one closes the nodes to new pods, and one opens them again. They use a taint,
/// because a cordon would make the operators of other databases on these nodes move primaries or
/// replace members.
///
/// The key of the taint ends with a hash of `subject`, the pod or database that the steps are for.
/// With one key for all, a block that ends would open the nodes of another one that still runs.
pub(crate) fn closing_steps(view: &View<'_>, nodes: &[Str], subject: &str) -> [Step; 2] {
    let key = format!("{CLOSED_KEY}-{:08x}", xxh3_64(subject.as_bytes()) >> 32);
    let [close, open] = Step::taint(nodes, &key.into());
    [close.adding(Label::Risk, [closing_risk(view, nodes)]), open]
}

pub(super) fn closing_risk(view: &View<'_>, nodes: &[Str]) -> String {
    let column = view.topology(&ZONE.into());
    let zone = |name: &Str| column.value(column.domain(view.nodes().find(name)?)?);
    let zones: Option<BTreeSet<&Str>> = nodes.iter().map(zone).collect();
    let names = match (nodes, zones) {
        ([only], _) => format!("node {only}"),
        (_, Some(zones)) if zones.len() <= NAMED_MAX => {
            let word = if zones.len() == 1 { "zone" } else { "zones" };
            format!("{} nodes in {word} {}", nodes.len(), all_of(zones, NAMED_MAX))
        }
        _ => format!("nodes {}", all_of(nodes, NAMED_MAX)),
    };
    format!("the steps taint {names} for some minutes, so a member that restarts there waits")
}

/// Returns the step that waits for the new pod to get a node, with these commands. A timeout does
/// not end the block, so that the closed nodes are opened again. Without commands, it waits the
/// whole time: no taint may last until a person acts.
pub(super) fn wait_for_node(waits: Vec<Command>) -> Step {
    let step = Step::wait("wait until the new pod has a node, for two minutes at most");
    if waits.is_empty() {
        return step.with([Command::new("sleep").args([SCHEDULING_SECONDS_MAX])]);
    }
    let limit = format!("{}m", SCHEDULING_SECONDS_MAX / 60);
    step.with(waits.into_iter().map(|wait| wait.within(&limit).optional()))
}

/// The guards that fail if a node is cordoned, not ready or gone. With the others closed, a new pod
/// would then wait until the taints are removed, and get its volume in any place.
pub(super) fn takes_pods(node: &Str) -> [Command; 2] {
    let selecting = |more: &str| {
        let wait = Command::kubectl("wait").operand("node");
        wait.flag("--field-selector", format!("metadata.name={node}{more}"))
    };
    [
        selecting("").expect_condition("condition=Ready"),
        selecting(",spec.unschedulable=true").expect_absent(),
    ]
}
