//! The first line of a report: how many databases a single failure would stop.
//!
//! That count alone could mislead, because it is also 0 if the databases are down already or too
//! little is known. So the headline names those that are down or have no primary, then those at
//! risk, then the unknown ones. It says that none would stop only if no working database is at risk
//! or unknown, and adds a condition if a quorum rule was guessed.

use std::collections::BTreeSet;

use super::Invocation;
use crate::analysis::present::Present;
use crate::analysis::verdict::Verdict;
use crate::analysis::words;
use crate::analysis::words::{NAMED_MAX, Names, database};
use crate::groups::Outage;
use crate::model::{Str, all_of, any_of, counted};
use crate::placement::map::{DECLARED, Database, Map};
use crate::placement::{HOST, MapHealth, Rating};

/// More names would push the verdict to a further line.
const NAMESPACES_NAMED_MAX: usize = 3;

/// What the input does not show, and what may have more databases.
#[derive(Clone, Copy)]
pub(crate) struct MissingInput<'a> {
    pub charts: usize,
    pub namespaces: &'a BTreeSet<Str>,
}

/// For example `2 of 6 databases would stop if a single host or rack failed.`
pub fn headline(map: &Map, health: &MapHealth) -> String {
    let verdict = Verdict::of(map, health);
    let down = verdict.rated(&[Rating::Down]).len();
    let leaderless = leaderless(map, health);
    let without_primary = leaderless.len();
    let [at_risk, fragile, unknown, guessed] =
        [Rating::AtRisk, Rating::Fragile, Rating::Unknown, Rating::Guessed].map(|rating| {
            verdict.rated(&[rating]).iter().filter(|name| !leaderless.contains(*name)).count()
        });

    let within = within(map.namespace.as_deref());
    let all = verdict.databases();
    let database = if health.is_of_selection { "selected database" } else { "database" };
    // Builds the subject of a sentence, such as "2 of 6 databases" or "The only database".
    let some = |count: usize| match all {
        1 if health.is_of_selection => format!("The {database}"),
        1 => format!("The only database{within}"),
        _ => format!("{count} of {all} {database}s{within}"),
    };

    let mut sentences = Vec::new();
    if all == 0 {
        sentences.push(format!("Found no databases{within}."));
    } else if all > 1 && down == all {
        sentences.push(format!("All {all} {database}s{within} are down."));
    } else if down > 0 {
        let are = if down == 1 { "is" } else { "are" };
        sentences.push(format!("{} {are} down.", some(down)));
    }
    if without_primary > 0 {
        let has = if without_primary == 1 { "has" } else { "have" };
        sentences.push(format!("{} {has} no working primary.", some(without_primary)));
    }
    let down = down + without_primary;
    let is_fixed = |it: &Database| health.database(&it.name).outage == Outage::ReadOnly;
    let mut parts = map.databases.iter().filter(|it| health.rating(map, it) == Rating::Fragile);
    let lack = if parts.any(is_fixed) { "a single point of failure" } else { "no redundancy" };
    sentences.extend(risk(map, &leaderless, at_risk, (fragile, lack), some));
    if unknown > 0 {
        sentences.push(format!("{} may be at risk: the check is incomplete.", some(unknown)));
    }
    let unread =
        MissingInput { charts: health.unread_charts, namespaces: &health.missing_namespaces };
    let unread = if health.is_of_selection { Vec::new() } else { unread.sentences() };
    let which = which(down, !unread.is_empty());
    sentences.extend(unread);
    if down < all && at_risk + fragile + unknown == 0 {
        let no = match guessed {
            0 => "No",
            1 => "If the guessed rule is right, no",
            _ => "If the guessed rules are right, no",
        };
        let failure = single_failure(map);
        sentences.push(format!(
            "{no} {which}{database}{within} would stop if a single {failure} failed."
        ));
    }
    sentences.join(" ")
}

/// The databases that have no working primary, and are not down.
pub(super) fn leaderless(map: &Map, health: &MapHealth) -> BTreeSet<String> {
    let down = BTreeSet::from_iter(Verdict::of(map, health).rated(&[Rating::Down]));
    let parts = map.databases.iter().filter(|it| health.database(&it.name).lacks_primary);
    &BTreeSet::from_iter(parts.map(|it| database(&it.name).to_owned())) - &down
}

/// The sentences with which a forecast starts: what is down now, and what was not read. They are
/// empty or end with a space. Also returns [`which`] databases the rest is about.
pub(super) fn opening<'a>(
    down: impl IntoIterator<Item = &'a String>,
    unread: MissingInput<'_>,
) -> (String, &'static str) {
    let down = BTreeSet::from_iter(down.into_iter().map(|group| database(group)));
    let unread = unread.sentences();
    let which = which(down.len(), !unread.is_empty());
    let are = if down.len() == 1 { "is" } else { "are" };
    let down =
        (!down.is_empty()).then(|| format!("{} {are} down already.", all_of(&down, NAMED_MAX)));
    (down.into_iter().chain(unread).map(|sentence| sentence + " ").collect(), which)
}

/// Names the nodes that are down, whose members may use up the budgets that block a drain. Starts
/// with a space, unless it is empty.
pub(super) fn down_nodes(now: &Present, call: &Invocation) -> String {
    let names = all_of(now.down_nodes.iter().map(|node| call.nodes.short(node)), 2);
    match now.down_nodes.len() {
        0 => String::new(),
        1 => format!(" Node {names} is down."),
        _ => format!(" Nodes {names} are down."),
    }
}

/// Warns of the databases whose primaries have to start first. Starts with a space, unless it is
/// empty.
pub(super) fn primaries_first(now: &Present) -> String {
    let databases = BTreeSet::from_iter(now.stale_replicas.values().map(|it| &it.database));
    if databases.is_empty() {
        return String::new();
    }
    let names = all_of(databases, 2);
    format!(" In {names}, a replica that starts before the primary can lose writes.")
}

/// Which databases a verdict is about that follows those that are down or were not read.
fn which(down: usize, has_unread: bool) -> &'static str {
    let rest = if has_unread { "checked " } else { "" };
    if down > 0 { "other " } else { rest }
}

pub(super) fn names(map: &Map) -> Names {
    map.databases.iter().map(|database| database.name.clone()).collect()
}

impl<'a> MissingInput<'a> {
    pub(super) fn of(now: &'a Present) -> Self {
        Self { charts: now.unread_charts, namespaces: &now.missing_namespaces }
    }

    pub(crate) fn sentences(self) -> Vec<String> {
        let mut sentences = Vec::new();
        if self.charts > 0 {
            let were = if self.charts == 1 { "was" } else { "were" };
            let count = counted(self.charts, "source");
            sentences.push(format!("{count} {were} not read, and may have more databases."));
        }
        if !self.namespaces.is_empty() {
            let word = if self.namespaces.len() == 1 { "namespace" } else { "namespaces" };
            let names = all_of(self.namespaces, NAMESPACES_NAMED_MAX);
            sentences.push(format!("The input is partial: it lacks {word} {names}."));
        }
        sentences
    }
}

/// The sentence about the working databases that a single failure would stop, if there are any.
fn risk(
    map: &Map,
    leaderless: &BTreeSet<String>,
    at_risk: usize,
    (fragile, lack): (usize, &str),
    some: impl Fn(usize) -> String,
) -> Option<String> {
    Some(match (at_risk, fragile) {
        (0, 0) => return None,
        (0, _) if map.hosts.len() == 1 => {
            format!("{} would stop if the only host failed.", some(fragile))
        }
        (0, 1) => format!("{} has {lack}.", some(1)),
        (0, _) => format!("{} have {lack}.", some(fragile)),
        _ => {
            let stopping: BTreeSet<&str> = map
                .databases
                .iter()
                .filter(|part| part.is_at_risk() && !leaderless.contains(database(&part.name)))
                .flat_map(|database| &database.stops_without)
                .map(|domains| word(&domains.level))
                .collect();
            let named = levels(map).into_iter().filter(|level| stopping.contains(level));
            let more = match fragile {
                0 => String::new(),
                1 => format!(" Another has {lack}."),
                _ => format!(" {fragile} others have {lack}."),
            };
            let failure = failure(named.collect());
            format!("{} would stop if a single {failure} failed.{more}", some(at_risk))
        }
    })
}

/// What can fail in a cluster, as in `host or zone`.
pub(super) fn single_failure(map: &Map) -> String {
    failure(levels(map))
}

/// Joins the names of levels for a sentence, as in `host, rack or zone`.
fn failure(levels: Vec<&str>) -> String {
    match levels.len() {
        0 => "failure domain".to_owned(),
        all => any_of(levels, all),
    }
}

/// Limits a statement about databases to a namespace.
pub(super) fn within(namespace: Option<&str>) -> String {
    namespace.map_or_else(String::new, |name| format!(" in namespace {name}"))
}

/// The levels of a cluster that have several domains, the narrowest first.
fn levels(map: &Map) -> Vec<&str> {
    let has_several = |place: &usize| {
        let domains = map.hosts.iter().filter_map(|host| host.domains[*place].as_ref());
        domains.collect::<BTreeSet<_>>().len() > 1
    };
    let mut levels = Vec::new();
    if map.hosts.len() > 1 {
        levels.push(word(HOST));
    }
    let labels = (0..map.levels.len()).rev().filter(has_several);
    levels.extend(labels.map(|place| word(&map.levels[place])));
    if !map.declared.is_empty() {
        levels.push(word(DECLARED));
    }
    levels
}

/// The word that reports use for a domain of this level, such as `zone`.
pub(super) fn word(level: &str) -> &str {
    if level == DECLARED { "declared domain" } else { words::level(level) }
}
