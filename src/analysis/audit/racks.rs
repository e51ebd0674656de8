//! Racks of a database that share a failure domain.

use std::collections::{BTreeMap, BTreeSet};

use super::objects::Target;
use super::report::Remedy;
use super::words;
use crate::model::Str;
use crate::placement::{GroupStanding, HOST, LevelDomains};
use crate::steps::{Action, Command, Step};

/// Fields with labels of nodes. There is no label for a group of hosts, so users add one.
const NODE_LABELS: &str = "nodeAffinityLabels";
/// The key of such a label.
const RACK: &str = "rack";

/// What a user sets when the members of each rack are in domains of their own, so that they stay
/// there.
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
    let places = racks.iter().map(|(rack, names)| format!("{rack} on {}", words::names(names)));
    let places = places.collect::<Vec<_>>().join("; ");
    let mut text = format!(
        "give each rack {word}s of its own with {field} in the {target}, where its members are \
         then: {places}"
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
