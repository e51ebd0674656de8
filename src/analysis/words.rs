//! How levels, numbers and rules are called.

use crate::model::{self, Str};
use crate::placement::map::DECLARED;
use crate::placement::{GroupStanding, HOST, RACK, REGION, Stop, UnitKind, ZONE};

/// How many names a sentence lists before it only counts the rest.
const NAMES_MAX: usize = 4;

/// What people call one domain of a level.
pub fn level(key: &str) -> &str {
    match key {
        HOST => "host",
        RACK => "rack",
        ZONE => "zone",
        REGION => "region",
        other => crate::placement::platforms::word(other).unwrap_or(other),
    }
}

/// `zone zone-a`
pub(super) fn domain(key: &str, name: &str) -> Str {
    format!("{} {name}", level(key)).into()
}

/// So many domains of a level.
pub(super) fn levels(key: &str, count: u32) -> String {
    match (level(key), count) {
        (word, 1) => format!("1 {word}"),
        (word, count) if word == key => format!("{count} domains of {word}"),
        (word, count) => format!("{count} {word}s"),
    }
}

/// So many of what a group is counted by: members, or the racks or hosts that its copies are kept
/// apart by.
pub(super) fn units(group: &GroupStanding<'_>, count: u32) -> String {
    let word = unit(group);
    if count == 1 { format!("1 {word}") } else { format!("{count} {word}s") }
}

/// What a group needs to work. Racks are those in the configuration of the database, and not those
/// of the nodes.
pub(super) fn needed(group: &GroupStanding<'_>) -> String {
    let needed = group.needed();
    let there = group.availability.up.placed();
    match group.units.kind {
        UnitKind::Voters => units(group, needed),
        UnitKind::Hosts => format!("members on {}", units(group, needed)),
        UnitKind::Racks if there == 0 => format!("members in {needed} of its own racks"),
        UnitKind::Racks => {
            format!("members in {needed} of its own racks, and has them in {there}")
        }
    }
}

/// One of what a group is counted by.
pub(crate) fn unit(group: &GroupStanding<'_>) -> &'static str {
    group.units.kind.singular()
}

/// How many of them the group is meant to have.
pub(super) fn all(group: &GroupStanding<'_>) -> String {
    units(group, group.units.size)
}

/// How many of them one domain has: `2 of its 3 members`, or `all 3 members`.
pub(super) fn share(group: &GroupStanding<'_>, there: u32) -> String {
    let all = all(group);
    if there == group.units.size { format!("all {all}") } else { format!("{there} of its {all}") }
}

/// `a, b and c`; of many names the first ones.
pub(crate) fn names<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::all_of(names, NAMES_MAX)
}

/// `a, b or c`; of many names the first ones.
pub(super) fn any_of<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::any_of(names, NAMES_MAX)
}

/// What the rule means: `it can lose 1 of 3 members`.
pub(super) fn rule(group: &GroupStanding<'_>) -> String {
    let guess = if is_guess(group) { "Quorate assumes that " } else { "" };
    format!("{guess}it can lose {} of {}", group.units.tolerance, all(group))
}

/// Whether nobody has said by which rule the group counts.
pub(super) fn is_guess(group: &GroupStanding<'_>) -> bool {
    group.definition.rule_is_guess
}

/// `zone a`, or the name of a declared domain.
pub(crate) fn stop(stop: &Stop<'_>) -> Str {
    if stop.level == DECLARED { stop.domain.clone() } else { domain(stop.level, stop.domain) }
}
