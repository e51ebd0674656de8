//! Compares two placements of the same pods.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::model::Str;
use crate::placement::map::Map;

/// A pod that is on another host in the second placement.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct MovedPod {
    /// The name of the pod with its namespace.
    pub name: String,
    /// The hosts before and after; null for none.
    pub from: Option<Str>,
    pub to: Option<Str>,
}

/// `5 single failures would stop a database today, none after the plan. 7 pods move.`
pub(super) fn headline(titles: [&str; 2], maps: [&Map; 2], moves: usize) -> String {
    let [before, after] = maps.map(stops);
    let failures = match before {
        0 => "No single failure".to_owned(),
        1 => "1 single failure".to_owned(),
        count => format!("{count} single failures"),
    };
    let left = if after == 0 { "none".to_owned() } else { after.to_string() };
    let moves = match moves {
        0 => "No pod moves".to_owned(),
        1 => "1 pod moves".to_owned(),
        count => format!("{count} pods move"),
    };
    format!("{failures} would stop a database {}, {left} {}. {moves}.", titles[0], titles[1])
}

/// How many pairs there are of a domain and a database that its failure would stop.
fn stops(map: &Map) -> usize {
    let at_risk = map.databases.iter().filter(|database| database.is_at_risk());
    let levels = at_risk.flat_map(|database| &database.stops_without);
    levels.map(|level| level.domains.len()).sum()
}

/// The pods that are on another host, by name.
pub(super) fn moves(before: &Map, after: &Map) -> Vec<MovedPod> {
    let mut hosts: BTreeMap<String, [Option<Str>; 2]> = BTreeMap::new();
    for (place, map) in [before, after].into_iter().enumerate() {
        for database in &map.databases {
            for member in &database.members {
                let name = format!("{}/{}", database.namespace, member.pod);
                let host = map.hosts.get(member.host).map(|host| host.name.clone());
                hosts.entry(name).or_default()[place] = host;
            }
        }
    }
    let moved = hosts.into_iter().filter(|(_, [from, to])| from != to);
    moved.map(|(name, [from, to])| MovedPod { name, from, to }).collect()
}
