//! Phrases that reports use for levels, counts and quorum rules.

use std::collections::BTreeSet;

use crate::groups::GroupKey;
use crate::model::{self, Str};
use crate::placement::map::DECLARED;
use crate::placement::{GroupStanding, HOST, RACK, REGION, Stop, UnitKind, ZONE};
use crate::snapshot::Snapshot;

/// How many names a sentence lists before it only counts the rest.
const NAMES_MAX: usize = 4;
/// How many databases a screen names for each number that it gives.
pub(crate) const NAMED_MAX: usize = 5;

/// Shortens the names of groups in a report. A part such as `instances` is no Kubernetes object, so
/// it is named only if its database has several.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Names {
    only_parts: BTreeSet<String>,
}

impl FromIterator<String> for Names {
    fn from_iter<T: IntoIterator<Item = String>>(groups: T) -> Self {
        let mut all = Vec::from_iter(groups);
        all.sort_by(|one, other| database(one).cmp(database(other)));
        let parts = all.chunk_by(|one, other| database(one) == database(other));
        Self { only_parts: parts.filter(|parts| parts.len() == 1).flatten().cloned().collect() }
    }
}

impl Names {
    pub(crate) fn short<'a>(&self, name: &'a str) -> &'a str {
        if self.only_parts.contains(name) { database(name) } else { name }
    }

    pub(crate) fn all_of(&self, names: impl IntoIterator<Item = impl AsRef<str>>) -> String {
        model::all_of(names.into_iter().map(|it| self.short(it.as_ref()).to_owned()), NAMED_MAX)
    }
}

/// The name of a group as [`Names`] shortens it.
pub(crate) fn name(snapshot: &Snapshot, key: &GroupKey) -> String {
    let groups = snapshot.groups();
    let mut parts = groups.of_database(&key.namespace, &key.cluster);
    let is_only = parts.all(|(other, part)| other == key || groups.only_helps(other, part));
    if is_only { key.database() } else { key.to_string() }
}

/// `shop/orders` for the group `shop/orders/instances`.
pub(crate) fn database(group: &str) -> &str {
    group.match_indices('/').nth(1).map_or(group, |(end, _)| &group[..end])
}

/// Returns the word for a domain of this level, such as `zone` for `topology.kubernetes.io/zone`.
pub(crate) fn level(key: &str) -> &str {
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
        UnitKind::Voters => share(group, needed),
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

/// Describes how much of the group one domain has: `2 of its 3 members`, or `both of its hosts`.
pub(super) fn share(group: &GroupStanding<'_>, there: u32) -> String {
    match group.units.size {
        size if there != size => format!("{there} of the {}", all(group)),
        1 => format!("the only {}", unit(group)),
        2 => format!("both {}s", unit(group)),
        size => format!("all {size} {}s", unit(group)),
    }
}

/// Joins names as `a, b and c`. A long list is shortened to its first names.
pub(crate) fn names<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::all_of(names, NAMES_MAX)
}

/// Joins names as `a, b or c`. A long list is shortened to its first names.
pub(super) fn any_of<'a>(names: impl IntoIterator<Item = &'a Str>) -> String {
    model::any_of(names, NAMES_MAX)
}

/// Describes the group's quorum rule, for example `it needs 2 of its 3 members`.
pub(super) fn rule(group: &GroupStanding<'_>) -> String {
    let guess = if is_guess(group) { "Quorate assumes that " } else { "" };
    let needed = group.units.size.saturating_sub(group.units.tolerance);
    format!("{guess}it needs {}", share(group, needed))
}

/// Whether Quorate has only guessed the group's quorum rule.
pub(super) fn is_guess(group: &GroupStanding<'_>) -> bool {
    group.definition.rule_is_guess
}

/// Names the domain whose failure stops a group: `zone a`, or just the name of a declared domain.
pub(crate) fn stop(stop: &Stop<'_>) -> Str {
    if stop.level == DECLARED { stop.domain.clone() } else { domain(stop.level, stop.domain) }
}
