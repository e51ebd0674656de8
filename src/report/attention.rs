//! Which databases get a row in the map of a large cluster, and the line that counts the others.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use super::grid::worst_first;
use super::headline::leaderless;
use crate::analysis::audit::{Finding, FindingKind};
use crate::analysis::words::{NAMED_MAX, database};
use crate::model::{all_of, counted};
use crate::placement::map::{Database, Map};
use crate::placement::{MapHealth, Rating};

/// The rows of a map, unless there is room for more.
const ROWS_USUAL: usize = 12;
/// The rows that stay if the cards of the worst findings need the room.
const ROWS_MIN: usize = 3;
/// Databases with longer names take a line each wherever they stand, so the shortest screen has no
/// room for rows.
const NAME_WIDE: usize = 40;

/// Some rows of the map.
pub(super) struct Excerpt<'a> {
    pub rows: Vec<&'a Database>,
    /// Counts the databases without a row. Empty if there are none.
    pub rest: String,
}

/// The databases that one failure stops for minutes, until their operator is back.
pub(super) fn failing_over_late(findings: &[Finding]) -> BTreeSet<String> {
    let late = findings.iter().filter(|it| it.kind == FindingKind::LateFailover);
    late.flat_map(|it| &it.gist.databases).cloned().collect()
}

/// The ways to show a map in at most `most` rows, the shortest first. The second is the usual one.
/// `late` comes from [`failing_over_late`].
pub(super) fn excerpts<'a>(
    map: &'a Map,
    health: &MapHealth,
    late: &BTreeSet<String>,
    most: usize,
) -> Vec<Excerpt<'a>> {
    let parts = worst_first(map, health);
    let worst = parts.iter().unique_by(|part| database(&part.name));
    let mut worst = Vec::from_iter(worst.map(|part| (health.rating(map, part), *part)));
    // That a single instance stops with its host is no news.
    let is_news = |rating| matches!(rating, Rating::Down | Rating::AtRisk | Rating::Unknown);
    worst.sort_by_key(|(rating, _)| !is_news(*rating));

    let news = worst.iter().filter(|(rating, _)| is_news(*rating)).count();
    let marked = worst.iter().filter(|(rating, _)| *rating != Rating::Safe).count();
    let usual = if worst.len() <= ROWS_USUAL { worst.len() } else { news.min(ROWS_USUAL) };
    let is_wide = worst.iter().take(ROWS_MIN).any(|(_, it)| database(&it.name).len() > NAME_WIDE);
    let mut counts = vec![if is_wide { 0 } else { news.min(ROWS_MIN) }, usual];
    counts.extend([news, marked, worst.len()].into_iter().filter(|it| *it > usual && *it <= most));
    let leaderless = leaderless(map, health);
    let excerpts = counts.into_iter().map(|count| Excerpt {
        rows: worst[..count].iter().map(|(_, part)| *part).collect(),
        rest: rest(&worst, count, health, &leaderless, late),
    });
    let mut excerpts = Vec::from_iter(excerpts);
    let whole = Excerpt { rows: parts, rest: String::new() };
    if whole.rows.len() <= ROWS_USUAL {
        excerpts.truncate(1);
    }
    excerpts.push(whole);
    excerpts
}

/// Counts the databases after the first `shown` by their rating. It names so many that rows and
/// names together have [`NAMED_MAX`] of each rating that the headline counts. As there, those that
/// are `leaderless` are counted apart.
fn rest(
    all: &[(Rating, &Database)],
    shown: usize,
    health: &MapHealth,
    leaderless: &BTreeSet<String>,
    late: &BTreeSet<String>,
) -> String {
    let names = all[shown..].iter().map(|(rating, part)| (*rating, database(&part.name)));
    let left_out = health.left_out.iter().map(|name| (Rating::Unknown, name.as_str()));
    let mut rest: BTreeMap<Rating, Vec<&str>> = BTreeMap::new();
    let mut without_primary = Vec::new();
    for (rating, name) in names.chain(left_out) {
        match leaderless.contains(name) {
            true => without_primary.push(name),
            false => rest.entry(rating).or_default().push(name),
        }
    }
    if shown == all.len() {
        return String::new();
    }

    let safe = rest.get(&Rating::Safe).into_iter().flatten();
    let late = match safe.filter(|name| late.contains(**name)).count() {
        0 => String::new(),
        count => format!(" ({count} only after a late failover)"),
    };
    let counts = rest.iter().map(|(rating, names)| {
        let (one, many) = match rating {
            Rating::Down => ("is down", "are down"),
            Rating::AtRisk => ("has a weak point", "have a weak point"),
            Rating::Fragile => ("has no redundancy", "have no redundancy"),
            Rating::Unknown => ("may be at risk", "may be at risk"),
            Rating::Guessed => ("has a guessed rule", "have a guessed rule"),
            Rating::Safe => ("survives any single failure", "survive any single failure"),
        };
        let text = format!("{} {}", names.len(), if names.len() == 1 { one } else { many });
        let rows = all[..shown].iter().filter(|(own, _)| own == rating).count();
        match NAMED_MAX.saturating_sub(rows) {
            _ if *rating == Rating::Safe => text + &late,
            0 => text,
            named => format!("{text} ({})", all_of(names, named)),
        }
    });
    let mut counts = Vec::from_iter(counts);
    if !without_primary.is_empty() {
        let has = if without_primary.len() == 1 { "has" } else { "have" };
        let place = usize::from(rest.contains_key(&Rating::Down));
        counts.insert(place, format!("{} {has} no working primary", without_primary.len()));
    }
    let word = if shown == 0 { "database" } else { "more database" };
    let left = rest.values().map(Vec::len).sum::<usize>() + without_primary.len();
    if counts.len() == 1 && rest.contains_key(&Rating::Safe) {
        let verb = if left == 1 { "survives" } else { "survive" };
        return format!("{} {verb} any single failure{late}.", counted(left, word));
    }
    format!("{}: {}.", counted(left, word), all_of(counts, usize::MAX))
}
