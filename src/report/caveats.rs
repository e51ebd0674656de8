//! The lines below a headline: what is down, and what is not known.

use std::collections::BTreeMap;

use super::headline::word;
use super::screen::Screen;
use crate::model::{all_of, counted};
use crate::placement::MapHealth;
use crate::placement::map::Map;

/// The number of names in a line.
const NAMES_SHOWN_MAX: usize = 4;
/// The number of lines about what is not known.
const GAPS_SHOWN_MAX: usize = 5;

pub(super) fn caveats(map: &Map, health: &MapHealth, screen: &Screen) -> String {
    let gaps = health
        .databases
        .iter()
        .flat_map(|(name, health)| health.unknown.iter().map(move |gap| (name, gap)));
    down_domains(map, health, screen) + &gaps_text(gaps, screen)
}

/// A line for each thing that is not known. `gaps` has pairs of a database and such a thing.
pub(super) fn gaps_text<'a>(
    gaps: impl Iterator<Item = (&'a String, &'a String)>,
    screen: &Screen,
) -> String {
    let mut databases: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (database, gap) in gaps {
        databases.entry(gap).or_default().push(database);
    }
    let mut gaps: Vec<_> = databases.into_iter().collect();
    gaps.sort_by_key(|(_, databases)| std::cmp::Reverse(databases.len()));

    let hidden = gaps.len().saturating_sub(GAPS_SHOWN_MAX);
    let more = format!("--output json shows {}.", counted(hidden, "more missing fact"));
    gaps.into_iter()
        .take(GAPS_SHOWN_MAX)
        .map(|(gap, databases)| {
            format!("Not known for {}: {gap}.", all_of(databases, NAMES_SHOWN_MAX))
        })
        .chain((hidden > 0).then_some(more))
        .map(|line| screen.wrap("", &line))
        .collect()
}

/// Names the widest domains in which no host is ready.
fn down_domains(map: &Map, health: &MapHealth, screen: &Screen) -> String {
    let mut hosts: Vec<_> =
        map.hosts.iter().filter(|host| health.down_hosts.contains(&host.name)).collect();
    if hosts.is_empty() {
        return String::new();
    }

    let mut names = Vec::new();
    for (level, key) in map.levels.iter().enumerate() {
        let down = health.down_domains(map, level);
        let mut unnamed = down.clone();
        for domain in hosts.iter().filter_map(|host| host.domains[level].as_deref()) {
            names.extend(unnamed.take(domain).map(|name| format!("{} {name}", word(key))));
        }
        hosts.retain(|host| host.domains[level].as_deref().is_none_or(|name| !down.contains(name)));
    }
    names.extend(hosts.iter().map(|host| format!("host {}", host.name)));

    screen.wrap("", &format!("Down now: {}.", all_of(&names, NAMES_SHOWN_MAX)))
}
