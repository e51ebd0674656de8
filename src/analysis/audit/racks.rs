//! Advice for a database whose own racks (sets of members) share a failure domain of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::objects::Target;
use super::report::Remedy;
use super::words;
use crate::model::Str;
use crate::placement::{GroupStanding, HOST, LevelDomains};
use crate::steps::{Action, Command, Step};

/// The name of the operator's field that ties one of the database's racks to nodes with certain
/// labels. Kubernetes has no standard label for a set of hosts, so users have to add their own.
const NODE_LABELS: &str = "nodeAffinityLabels";
/// The key of the node label that users are advised to add for each rack.
const RACK: &str = "rack";

/// Returns the advice to tie each rack of the database to the domains that its members are in, with
/// the operator's `field` in `target`. `group` must show the members after they have been moved
/// apart.
pub(super) fn keep_apart(
    group: &GroupStanding<'_>,
    level: &LevelDomains,
    field: &Str,
    target: &Target,
) -> Remedy {
    let mut racks: BTreeMap<&Str, BTreeSet<Str>> = BTreeMap::new();
    for member in group.voters() {
        let domain = level.domain(member.node);
        if let (Some(rack), Some(domain)) = (&member.membership.rack, domain) {
            racks.entry(rack).or_default().insert(level.name(domain));
        }
    }
    let word = words::level(&level.key);
    let mut places = racks.iter().map(|(rack, names)| format!("{rack} on {}", words::names(names)));
    let places = places.join("; ");
    let mut text = format!(
        "give each rack {word}s of its own with {field} in the {target}. Its members are \
         then placed like this: {places}"
    );
    let mut commands = Vec::new();
    if level.key == *HOST && field.ends_with(NODE_LABELS) {
        text += &format!(". To do this, label the hosts, and enter {RACK}: NAME for each rack");
        commands.extend(racks.iter().map(|(rack, names)| {
            Command::kubectl("label nodes").operands(names).operand(format_args!("{RACK}={rack}"))
        }));
    }
    commands.splice(..0, target.guards());
    commands.extend(target.edit());
    let step = Step::new(Action::Manual { hints: commands }, text);
    Remedy { resource: Some(target.to_string()), field: Some(field.clone()), ..step.into() }
}
