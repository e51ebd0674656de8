//! The answer in one sentence: how many databases a single failure would stop.

use std::collections::BTreeSet;

use crate::analysis::audit::level_word;
use crate::model::{CollectSorted, Str, any_of};
use crate::placement::HOST;
use crate::placement::map::{DECLARED, Database, Map};

/// For example `2 of 6 databases would stop if a single host or rack failed.`
pub fn headline(map: &Map) -> String {
    let within = within(map.namespace.as_deref());
    let all = having(map, |_| true).len();
    let down = having(map, |database| database.is_down).len();
    // So many databases, as the subject of a sentence.
    let some = |count: usize| match all {
        1 => format!("The only database{within}"),
        _ => format!("{count} of {all} databases{within}"),
    };
    match down {
        _ if all == 0 => format!("Found no databases{within}."),
        0 => risk(map, some, "No"),
        1 if all == 1 => format!("{} has no quorum now.", some(1)),
        _ if down == all => format!("All {all} databases{within} have no quorum now."),
        1 => format!("{} has no quorum now. {}", some(1), risk(map, some, "No other")),
        _ => format!("{} have no quorum now. {}", some(down), risk(map, some, "No other")),
    }
}

/// What a single failure would do to the databases that work. `none` starts the sentence if it
/// would stop none of them.
fn risk(map: &Map, some: impl Fn(usize) -> String, none: &str) -> String {
    let at_risk = having(map, Database::is_at_risk);
    let fragile = having(map, |database| !database.is_tolerant && !database.is_down);
    let fragile = fragile.difference(&at_risk).count();
    let stopping = map.databases.iter().filter(|database| database.is_at_risk());
    let stopping = stopping.flat_map(|database| &database.stops_without);
    let stopping: BTreeSet<&str> = stopping.map(|one| word(&one.level)).collect_sorted();
    let failure = |levels: Vec<&str>| match levels.len() {
        0 => "failure domain".to_owned(),
        all => any_of(levels, all),
    };
    match (at_risk.len(), fragile) {
        (0, 0) => {
            let within = within(map.namespace.as_deref());
            let failure = failure(levels(map));
            format!("{none} database{within} would stop if a single {failure} failed.")
        }
        (0, 1) => {
            format!("{} would stop if one of its hosts failed: it can lose no member.", some(1))
        }
        (0, _) => format!(
            "{} would stop if one of their hosts failed: they can lose no member.",
            some(fragile)
        ),
        (at_risk, _) => {
            let named = levels(map).into_iter().filter(|level| stopping.contains(level));
            let more = match fragile {
                0 => String::new(),
                _ => format!(" {fragile} more can lose no member at all."),
            };
            let failure = failure(named.collect());
            format!("{} would stop if a single {failure} failed.{more}", some(at_risk))
        }
    }
}

/// Limits a statement about databases to a namespace.
pub(super) fn within(namespace: Option<&str>) -> String {
    namespace.map_or_else(String::new, |name| format!(" in namespace {name}"))
}

/// The databases that have such a part, by namespace and name.
fn having(map: &Map, is_such: impl Fn(&Database) -> bool) -> BTreeSet<(&Str, &Str)> {
    let found = map.databases.iter().filter(|database| is_such(database));
    found.map(|one| (&one.namespace, &one.cluster)).collect_sorted()
}

/// The levels of a cluster that have several domains, the narrowest first.
fn levels(map: &Map) -> Vec<&str> {
    let has_several = |place: &usize| {
        let domains = map.hosts.iter().filter_map(|host| host.domains[*place].as_ref());
        domains.collect_sorted::<BTreeSet<_>>().len() > 1
    };
    let host = Some(word(HOST)).filter(|_| map.hosts.len() > 1);
    let labels = (0..map.levels.len()).rev().filter(has_several);
    let labels = labels.map(|place| word(&map.levels[place]));
    let declared = Some(word(DECLARED)).filter(|_| !map.declared.is_empty());
    host.into_iter().chain(labels).chain(declared).collect()
}

/// What people call one domain of a level.
pub(super) fn word(level: &str) -> &str {
    if level == DECLARED { "declared domain" } else { level_word(level) }
}
