//! The map as text: a row for each database, a column for each rack or zone, a dot for each member.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::headline::word;
use super::screen::{Screen, Tone};
use crate::model::{CollectSorted, Str};
use crate::placement::HOST;
use crate::placement::map::{Database, Map};

/// A longer name is cut off in the map.
const NAME_COLUMNS_MAX: usize = 32;
/// The last column needs at least this much.
const STOPS_COLUMNS_MIN: usize = 16;
/// If a domain has more members, the map shows their number.
const DOTS_MAX: usize = 3;
/// The header of the column for members that wait.
const WAITING: &str = "no node";
/// What the last column shows if each host with a member would stop the database.
const ANY_HOST: &str = "any of its hosts";
/// The header of the last column.
const STOPS: &str = "stops without";

/// The failure domains of one level, as columns.
struct GridColumns<'a> {
    headers: Vec<ColumnHeader<'a>>,
    /// The column of each host; none if the node lacks the label.
    of_host: Vec<Option<usize>>,
}

struct ColumnHeader<'a> {
    /// What the line above says: the wider domain, or what all names start with.
    above: &'a str,
    name: &'a str,
    /// The most dots that a database has here.
    dots: usize,
    width: usize,
}

/// The map of these databases.
pub fn grid(map: &Map, databases: &[&Database], screen: &Screen) -> String {
    let name_columns = databases.iter().map(|database| database.name.chars().count()).max();
    let name_columns = name_columns.unwrap_or(0).min(NAME_COLUMNS_MAX);
    let stops: Vec<String> = databases.iter().map(|database| stops(map, database)).collect();
    let stops_columns = stops.iter().map(|stops| stops.chars().count()).max().unwrap_or(0);
    let stops_columns = stops_columns.clamp(STOPS.len(), STOPS_COLUMNS_MIN);
    let waits = databases.iter().any(|database| !database.waiting.is_empty());
    let waiting_columns = if waits { WAITING.len() + 2 } else { 0 };
    let other_columns = name_columns + waiting_columns + 6;
    let room = screen.columns.saturating_sub(other_columns + stops_columns);
    // The narrowest level that fits. Hosts only if no label defines a level.
    let levels = (0..map.levels.len()).rev();
    let levels = levels.map(|level| GridColumns::of_level(map, level));
    let mut levels: Vec<GridColumns<'_>> = levels.filter(|one| one.headers.len() > 1).collect();
    if levels.is_empty() {
        levels.push(GridColumns::of_hosts(map));
    }
    let columns = levels.into_iter().find_map(|columns| columns.within(room));
    let mut text = String::new();
    let indent = " ".repeat(name_columns + 4);
    let columns = columns.unwrap_or_else(GridColumns::none);
    let [wider, names] = columns.lines();
    if !wider.trim().is_empty() {
        text += &format!("{indent}{}\n", screen.paint(Tone::Headline, wider.trim_end()));
    }
    let waiting = if waits { format!("  {WAITING}") } else { String::new() };
    let header = format!("{names}{waiting}  {STOPS}");
    text += &format!("{indent}{}\n", screen.paint(Tone::Faint, &header));
    for (database, stops) in databases.iter().zip(stops) {
        let (mark, tone) = mark(database);
        let name = cut(&database.name, name_columns);
        let left = screen.columns.saturating_sub(other_columns + width(&columns.headers));
        let waiting = match waits {
            true => {
                format!("  {:width$}", dots("○", database.waiting.len()), width = WAITING.len())
            }
            false => String::new(),
        };
        let line = format!(
            "{name:name_columns$}  {}{waiting}  {}",
            columns.row(database),
            screen.paint(tone, &cut(&stops, left)),
        );
        text += &format!("{} {}\n", screen.paint(tone, mark), line.trim_end());
    }
    text
}

/// How a database stands, at a glance.
fn mark(database: &Database) -> (&'static str, Tone) {
    match () {
        () if database.is_down || database.is_at_risk() => ("✗", Tone::Danger),
        () if !database.is_tolerant || database.rule_is_guess => ("!", Tone::Warning),
        () => ("✓", Tone::Good),
    }
}

/// What the last column shows: the smallest failure domains that would stop a database.
fn stops(map: &Map, database: &Database) -> String {
    match () {
        () if database.is_down => "has no quorum now".to_owned(),
        () if !database.is_tolerant => ANY_HOST.to_owned(),
        () if database.is_at_risk() => {
            let domains = smallest(map, database);
            let own: BTreeSet<usize> = database.members.iter().map(|member| member.host).collect();
            let are_hosts = domains.iter().all(|domain| domain.starts_with(word(HOST)));
            match domains.split_first() {
                Some((first, [])) => first.clone(),
                Some(_) if are_hosts && domains.len() == own.len() => ANY_HOST.to_owned(),
                Some((first, others)) => format!("{first}, {} more", others.len()),
                None => String::new(),
            }
        }
        () if database.rule_is_guess => "rule is a guess".to_owned(),
        () => String::new(),
    }
}

/// The domains that would stop a database and contain no smaller one that would.
pub(super) fn smallest(map: &Map, database: &Database) -> Vec<String> {
    let mut found: Vec<(BTreeSet<usize>, String)> = Vec::new();
    // The widest level comes first.
    for level in database.stops_without.iter().rev() {
        for domain in &level.domains {
            let hosts = hosts(map, &level.level, domain);
            if !found.iter().any(|(smaller, _)| smaller.is_subset(&hosts)) {
                found.push((hosts, format!("{} {domain}", word(&level.level))));
            }
        }
    }
    found.into_iter().map(|(_, name)| name).collect()
}

/// The hosts of a domain.
fn hosts(map: &Map, level: &Str, domain: &Str) -> BTreeSet<usize> {
    if let Some(declared) = map.declared.iter().find(|one| one.name == *domain) {
        return declared.hosts.iter().copied().collect();
    }
    let place = map.levels.iter().position(|one| one == level);
    let all = map.hosts.iter().enumerate();
    let inside = all.filter(|(_, host)| match place {
        Some(place) => host.domains[place].as_ref() == Some(domain),
        None => **level == *HOST && host.name == *domain,
    });
    inside.map(|(host, _)| host).collect()
}

impl<'a> GridColumns<'a> {
    fn none() -> Self {
        Self { headers: Vec::new(), of_host: Vec::new() }
    }

    fn of_level(map: &'a Map, level: usize) -> Self {
        let domains = map.hosts.iter().map(|host| host.domains[level].as_deref());
        Self::of(map, domains.collect())
    }

    fn of_hosts(map: &'a Map) -> Self {
        Self::of(map, map.hosts.iter().map(|host| Some(&*host.name)).collect())
    }

    /// One column for each domain, in the order of their names.
    fn of(map: &Map, domains: Vec<Option<&'a str>>) -> Self {
        let names: BTreeSet<&str> = domains.iter().copied().flatten().collect_sorted();
        let places: FxHashMap<&str, usize> = names.iter().copied().zip(0..).collect();
        let of_host: Vec<_> = domains.iter().map(|name| Some(places[(*name)?])).collect();
        let mut dots = vec![1; names.len()];
        for database in &map.databases {
            for (column, members) in count(&of_host, database) {
                dots[column] = dots[column].max(members.min(DOTS_MAX));
            }
        }
        let headers = names.into_iter().zip(dots).map(|(name, dots)| {
            let (above, name) = name.rsplit_once('/').unwrap_or(("", name));
            ColumnHeader { above, name, dots, width: 0 }
        });
        let mut columns = Self { headers: headers.collect(), of_host };
        columns.set_widths();
        columns
    }

    fn set_widths(&mut self) {
        for header in &mut self.headers {
            header.width = header.name.chars().count().max(header.dots);
        }
        // The line above may need more room than its columns.
        for group in self.headers.chunk_by_mut(|one, other| one.above == other.above) {
            let missing = group[0].above.chars().count().saturating_sub(width(group));
            group.iter_mut().last().into_iter().for_each(|last| last.width += missing);
        }
    }

    /// These columns if there is enough room, perhaps with shorter names.
    fn within(mut self, room: usize) -> Option<Self> {
        if width(&self.headers) > room {
            self.shorten();
        }
        (width(&self.headers) <= room).then_some(self)
    }

    /// Moves what all names start with into the line above: `node-1` and `node-2` become `1` and
    /// `2`.
    fn shorten(&mut self) {
        let names: Vec<&str> = self.headers.iter().map(|header| header.name).collect();
        let prefix = common_prefix(&names);
        if self.headers.iter().all(|header| header.above.is_empty()) {
            for header in &mut self.headers {
                (header.above, header.name) = (prefix, &header.name[prefix.len()..]);
            }
            self.set_widths();
        }
    }

    /// The two lines of the header.
    fn lines(&self) -> [String; 2] {
        let groups = self.headers.chunk_by(|one, other| one.above == other.above);
        let above = groups.map(|group| format!("{:width$}", group[0].above, width = width(group)));
        let names =
            self.headers.iter().map(|one| format!("{:width$}", one.name, width = one.width));
        [above.collect::<Vec<_>>().join("  "), names.collect::<Vec<_>>().join("  ")]
    }

    fn row(&self, database: &Database) -> String {
        let members = count(&self.of_host, database);
        let cells = self.headers.iter().enumerate().map(|(column, header)| {
            let cell = dots("●", members.get(&column).copied().unwrap_or(0));
            format!("{cell:width$}", width = header.width)
        });
        cells.collect::<Vec<_>>().join("  ")
    }
}

/// How wide these columns are together.
fn width(headers: &[ColumnHeader<'_>]) -> usize {
    headers.iter().map(|header| header.width + 2).sum::<usize>().saturating_sub(2)
}

/// What all names start with, up to a separator.
fn common_prefix<'n>(names: &[&'n str]) -> &'n str {
    let Some(first) = names.first() else { return "" };
    let ends = first.match_indices(['-', '.']).map(|(place, _)| place + 1);
    let prefixes = ends.map(|end| &first[..end]);
    let common = prefixes.take_while(|prefix| names.iter().all(|name| name.starts_with(prefix)));
    common.last().unwrap_or_default()
}

/// So many members: dots if they are few.
fn dots(dot: &str, members: usize) -> String {
    match members {
        0 => "·".to_owned(),
        few if few <= DOTS_MAX => dot.repeat(few),
        many => many.to_string(),
    }
}

/// The number of members in each column.
fn count(of_host: &[Option<usize>], database: &Database) -> BTreeMap<usize, usize> {
    let mut members = BTreeMap::new();
    for column in database.members.iter().filter_map(|member| *of_host.get(member.host)?) {
        *members.entry(column).or_default() += 1;
    }
    members
}

/// A text that is not wider than this.
fn cut(text: &str, columns: usize) -> String {
    match text.chars().count() > columns {
        true => text.chars().take(columns.saturating_sub(1)).chain(['…']).collect(),
        false => text.to_owned(),
    }
}
