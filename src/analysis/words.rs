//! Phrases that reports use for levels, counts and quorum rules.

use crate::model::{self, Str};
use crate::placement::map::DECLARED;
use crate::placement::{GroupStanding, HOST, RACK, REGION, Stop, UnitKind, ZONE};

/// How many names a sentence lists before it only counts the rest.
const NAMES_MAX: usize = 4;

/// Returns the word for a domain of this level, such as `zone` for `topology.kubernetes.io/zone`.
pub fn level(key: &str) -> &str {
    match key {
        HOST => "host",
        RACK => "rack",
        ZONE => "zone",
        REGION => "region",
        other => crate::placement::platforms::word(other).unwrap_or(other),
    }
}

/// Returns a domain's level and name, for example `zone zone-a`.
pub(super) fn domain(key: &str, name: &str) -> Str {
    format!("{} {name}", level(key)).into()
}

/// Returns a number of domains as text, such as `1 zone` or `3 zones`.
pub(super) fn levels(key: &str, count: u32) -> String {
    match (level(key), count) {
        (word, 1) => format!("1 {word}"),
        (word, count) if word == key => format!("{count} domains of {word}"),
        (word, count) => format!("{count} {word}s"),
    }
}

/// Returns `count` with the group's unit, such as `3 members`. The unit is racks or hosts if the
/// database keeps its copies apart by those.
pub(super) fn units(group: &GroupStanding<'_>, count: u32) -> String {
    let word = unit(group);
    if count == 1 { format!("1 {word}") } else { format!("{count} {word}s") }
}

/// Describes what a group needs to serve, such as `2 members`. Racks here are those in the
/// database's own configuration, and not those of the nodes.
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

/// Returns the word for the unit in which the group is counted: `member`, `rack` or `host`.
pub(crate) fn unit(group: &GroupStanding<'_>) -> &'static str {
    group.units.kind.singular()
}

/// Returns the group's intended size as text, such as `3 members` or `3 racks`.
pub(super) fn all(group: &GroupStanding<'_>) -> String {
    units(group, group.units.size)
}

/// Describes how much of the group one domain has: `2 of its 3 members`, or `all 3 members`.
pub(super) fn share(group: &GroupStanding<'_>, there: u32) -> String {
    let all = all(group);
    if there == group.units.size { format!("all {all}") } else { format!("{there} of its {all}") }
}

/// Joins names as `a, b and c`. A long list is shortened to its first names.
pub(crate) fn names<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::all_of(names, NAMES_MAX)
}

/// Joins names as `a, b or c`. A long list is shortened to its first names.
pub(super) fn any_of<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::any_of(names, NAMES_MAX)
}

/// Describes the group's quorum rule, for example `it can lose 1 of 3 members`.
pub(super) fn rule(group: &GroupStanding<'_>) -> String {
    let guess = if is_guess(group) { "Quorate assumes that " } else { "" };
    format!("{guess}it can lose {} of {}", group.units.tolerance, all(group))
}

/// Whether Quorate has only guessed the group's quorum rule.
pub(super) fn is_guess(group: &GroupStanding<'_>) -> bool {
    group.definition.rule_is_guess
}

/// Names the domain whose failure stops a group: `zone a`, or just the name of a declared domain.
pub(crate) fn stop(stop: &Stop<'_>) -> Str {
    if stop.level == DECLARED { stop.domain.clone() } else { domain(stop.level, stop.domain) }
}
