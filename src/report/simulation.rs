//! What a simulation shows first: how the databases stand with each strategy.

use std::collections::BTreeSet;

use super::caveats::caveats;
use super::grid::{grid, worst_first};
use super::screen::Screen;
use crate::model::{any_of, counted};
use crate::placement::map::{Database, Map};
use crate::placement::{MapHealth, Rating};
use crate::sim::compare::StrategyResult;

/// The number of rows of each map.
const DATABASES_SHOWN_MAX: usize = 10;

/// For example `One failure would stop 2 of 6 databases with kube-scheduler, none with Quorate.`
/// None unless several strategies have placed databases.
pub(crate) fn simulation_verdict(results: &[StrategyResult]) -> Option<String> {
    let maps: Vec<_> = maps(results).collect();
    if maps.len() < 2 || maps.iter().all(|(_, map)| map.databases.is_empty()) {
        return None;
    }
    if maps.iter().all(|(_, map)| count(exposed_databases(map)) == 0) {
        let titles = any_of(maps.iter().map(|(title, _)| title), maps.len());
        return Some(format!("No single failure would stop a database with {titles}."));
    }
    let counts = maps.iter().enumerate().map(|(place, (title, map))| {
        let exposed = match count(exposed_databases(map)) {
            0 => "none".to_owned(),
            exposed => exposed.to_string(),
        };
        let all = counted(count(map.databases.iter()), "database");
        let of = if place == 0 { format!(" of {all}") } else { String::new() };
        format!("{exposed}{of} with {title}")
    });
    Some(format!("One failure would stop {}.", counts.collect::<Vec<_>>().join(", ")))
}

/// The map of each strategy. All have the same rows, the worst first.
pub(crate) fn placements_text(results: &[StrategyResult], screen: &Screen) -> String {
    let well = MapHealth::default();
    let mut names: Vec<&String> = Vec::new();
    let exposed = maps(results).flat_map(|(_, map)| exposed_databases(map));
    for database in exposed.chain(maps(results).flat_map(|(_, map)| worst_first(map, &well))) {
        if names.len() < DATABASES_SHOWN_MAX && !names.contains(&&database.name) {
            names.push(&database.name);
        }
    }

    let Some((_, first)) = maps(results).next() else { return String::new() };
    let mut text = caveats(first, &well, screen);
    for (title, map) in maps(results) {
        let find = |name: &&String| map.databases.iter().find(|database| database.name == **name);
        let rows: Vec<&Database> = names.iter().filter_map(find).collect();
        text += &format!("\nWith {title}:\n{}", grid(map, &well, &rows, screen));
    }
    let hidden = first.databases.len().saturating_sub(names.len());
    if hidden > 0 {
        text += &format!("… and {hidden} more; --output html has them all.\n");
    }
    text
}

/// The databases that are down or that one failure would stop, the worst first.
pub(crate) fn exposed_databases(map: &Map) -> impl Iterator<Item = &Database> {
    let well = MapHealth::default();
    let all = worst_first(map, &well).into_iter();
    all.take_while(move |database| well.rating(map, database) <= Rating::Fragile)
}

/// The rivals come first, and Quorate last.
fn maps(results: &[StrategyResult]) -> impl Iterator<Item = (&'static str, &Map)> {
    results.iter().rev().filter_map(|row| Some((row.profile.title(), row.map.as_ref()?)))
}

/// The parts of one database count once.
fn count<'a>(parts: impl Iterator<Item = &'a Database>) -> usize {
    parts.map(|part| (&part.namespace, &part.cluster)).collect::<BTreeSet<_>>().len()
}
