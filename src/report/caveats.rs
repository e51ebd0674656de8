//! The lines below a headline: what all nodes share, what is down, and what is not known.

use std::collections::{BTreeMap, BTreeSet};

use super::headline::{names, word};
use super::screen::Screen;
use super::topic::grouped;
use crate::analysis::audit::Finding;
use crate::analysis::words::{NAMED_MAX, database};
use crate::model::{NodeNames, all_of, counted};
use crate::placement::map::Map;
use crate::placement::{MapHealth, REGION};

/// The number of names in a line.
const NAMES_SHOWN_MAX: usize = 4;
/// The number of lines about what is not known.
const GAPS_SHOWN_MAX: usize = 5;

/// Follows the assumptions that the answers of a database would replace.
pub(super) const ASK: &str = "With --ask, Quorate asks the running database instead.";

/// What verdicts take for granted.
#[derive(Default)]
pub(super) struct Assumptions<'a> {
    by_database: BTreeMap<String, Vec<&'a str>>,
    /// The databases whose answers would replace one of them.
    pub askable: BTreeSet<String>,
}

impl<'a> Assumptions<'a> {
    pub(super) fn add(&mut self, database: String, text: &'a str) {
        let texts = self.by_database.entry(database).or_default();
        texts.extend(Some(text).filter(|text| !texts.contains(text)));
    }

    pub(super) fn first(&self) -> Option<&String> {
        self.by_database.keys().next()
    }

    /// One line that names the databases, and a line for each assumption. Empty without any.
    pub(super) fn texts(&self, screen: &Screen) -> [String; 2] {
        let names = all_of(self.by_database.keys(), NAMES_SHOWN_MAX);
        let count = counted(self.by_database.len(), "database");
        let (ask, how) = match self.askable.len() {
            0 => (String::new(), None),
            all if all == self.by_database.len() => (" Try --ask.".into(), Some(ASK.to_owned())),
            some => {
                let names = all_of(&self.askable, NAMES_SHOWN_MAX);
                let how = format!("With --ask, Quorate asks {names} instead.");
                (format!(" With --ask, it asks {some} of them."), Some(how))
            }
        };
        let short = [names, count].map(|it| format!("Quorate assumes settings of {it}.{ask}"));
        let short =
            short.into_iter().find(|it| it.len() <= screen.columns && self.first().is_some());
        let same = grouped(&self.by_database, |(_, texts)| *texts).into_iter().map(|same| {
            let names = all_of(same.iter().map(|(name, _)| name), usize::MAX);
            format!("Assumed for {names}: {}.", same[0].1.join("; "))
        });
        let long = same.chain(how);
        [Vec::from_iter(short), long.collect()].map(|lines| screen.paragraphs(&lines))
    }
}

pub(super) fn caveat_lines(map: &Map, health: &MapHealth) -> Vec<String> {
    [domain_lines(map, health), gap_lines(map, health, |_| true)].concat()
}

pub(super) fn domain_lines(map: &Map, health: &MapHealth) -> Vec<String> {
    let lines = [examples(map, health), only_domains(map), down_domains(map, health)];
    lines.into_iter().flatten().collect()
}

/// Says what is made up, because the map shows it as it shows a real cluster.
fn examples(map: &Map, health: &MapHealth) -> Option<String> {
    let has_default = health.has_default_namespace
        || map.databases.iter().any(|database| database.namespace == "default");
    let more = if has_default { " Objects without a namespace are in default." } else { "" };
    let places = if map.levels.is_empty() { "hosts" } else { "zones and hosts" };
    (health.has_example_nodes && !map.databases.is_empty())
        .then(|| format!("The {places} are made up.{more}"))
}

/// A line for each thing that is not known about the groups that `is_shown` accepts.
pub(super) fn gap_lines(
    map: &Map,
    health: &MapHealth,
    is_shown: impl Fn(&String) -> bool,
) -> Vec<String> {
    let names = names(map);
    let mut databases: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (name, health) in health.databases.iter().filter(|(name, _)| is_shown(name)) {
        health.unknown.iter().for_each(|gap| databases.entry(gap).or_default().push(name));
    }
    let mut gaps: Vec<_> = databases.into_iter().collect();
    gaps.sort_by_key(|(_, databases)| std::cmp::Reverse(databases.len()));

    let hidden = gaps.len().saturating_sub(GAPS_SHOWN_MAX);
    let more = format!("--output json shows {}.", counted(hidden, "more missing fact"));
    gaps.into_iter()
        .take(GAPS_SHOWN_MAX)
        .map(|(gap, databases)| format!("Not known for {}: {gap}.", names.all_of(databases)))
        .chain((hidden > 0).then_some(more))
        .collect()
}

/// Names the domains that have all nodes, which the headline leaves out because no placement helps.
/// A cluster never spans regions, so that one is no news.
fn only_domains(map: &Map) -> Option<String> {
    let [first, _, ..] = map.hosts.as_slice() else { return None };
    let levels = map.levels.iter().enumerate().filter(|(_, key)| word(key) != word(REGION));
    let shared = levels.filter_map(|(level, key)| {
        let name = first.domains[level].as_ref()?;
        let has_all = map.hosts.iter().all(|host| host.domains[level].as_ref() == Some(name));
        has_all.then(|| format!("{} {name}", word(key)))
    });
    let shared: Vec<String> = shared.collect();
    let which = if shared.len() == 1 { "it" } else { "one of them" };
    (!shared.is_empty() && !map.databases.is_empty()).then(|| {
        let names = all_of(&shared, NAMES_SHOWN_MAX);
        format!("All nodes are in {names}. If {which} fails, all databases stop.")
    })
}

/// Names the widest domains in which no host is ready.
pub(super) fn down_domains(map: &Map, health: &MapHealth) -> Option<String> {
    let mut hosts: Vec<_> =
        map.hosts.iter().filter(|host| health.down_hosts.contains(&host.name)).collect();
    if hosts.is_empty() {
        return None;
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
    let nodes = NodeNames::from_iter(map.hosts.iter().map(|host| &host.name));
    names.extend(hosts.iter().map(|host| format!("host {}", nodes.short(&host.name))));

    Some(format!("Down now: {}.", all_of(&names, NAMES_SHOWN_MAX)))
}

/// Stands for the findings about zones, if nothing shows that the user has zones. `fails` is
/// whether one of them fails the command.
pub(crate) fn zones_text(findings: &[&Finding], screen: &Screen) -> String {
    if findings.is_empty() {
        return String::new();
    }
    let names =
        BTreeSet::from_iter(findings.iter().flat_map(|it| &it.group).map(|it| database(it)));
    let names = all_of(names, NAMED_MAX);
    let names = if names.is_empty() { names } else { format!(" ({names})") };
    let text = format!(
        "{} about the example zones{names}. If all your nodes are at one site, add \
         --example-hosts. If they are in zones, add --example-zones.",
        counted(findings.len(), "finding") + if findings.len() == 1 { " is" } else { " are" },
    );
    format!("\n{}", screen.wrap("", &text))
}
