//! The map as text: a row for each database, a column for each rack or zone, a dot for each member.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;
use rustc_hash::FxHashMap;
use serde::Serialize;

use super::headline::word;
use super::screen::{Screen, Tone};
use crate::analysis::words::database;
use crate::model::{NodeNames, Str, any_of};
use crate::placement::map::{Database, Map};
use crate::placement::{HOST, MapHealth, Rating};
use crate::steps::printable;

/// A longer name gets its own line if the columns of a narrower level need the room.
const NAME_COLUMNS_MAX: usize = 32;
/// The column of names shrinks to this if the map would otherwise have no domains.
const NAME_COLUMNS_MIN: usize = 18;
/// The last column needs at least this much.
const STOPS_COLUMNS_MIN: usize = 17;
/// If a domain has more members, the map shows their number.
const DOTS_MAX: usize = 3;
/// The header of the column for members that wait.
const WAITING: &str = "no node";
/// The header of the column for members whose node is missing or lacks the label.
const NO_DOMAIN: &str = "?";
/// A member that is down.
const DOWN: &str = "×";
/// What the last column shows if the names of the hosts would not fit.
const ANY_HOST: &str = "each of its hosts";
/// The header of the last column.
const STOPS: &str = "weak point";

/// The failure domains of one level, as columns.
#[derive(Default)]
struct GridColumns<'a> {
    /// The levels of the two lines of the header.
    levels: [&'a str; 2],
    headers: Vec<ColumnHeader<'a>>,
    /// The members of each row, by column.
    rows: Vec<BTreeMap<usize, GridCell>>,
}

/// The members of one database in one domain.
#[derive(Clone, Copy, Default)]
struct GridCell {
    up: usize,
    down: usize,
}

/// What the columns are filled with.
#[derive(Clone, Copy)]
struct GridRows<'a> {
    map: &'a Map,
    health: &'a MapHealth,
    nodes: &'a NodeNames,
    databases: &'a [&'a Database],
}

struct ColumnHeader<'a> {
    /// What the line above says: the wider domain, or what all names start with.
    above: &'a str,
    name: &'a str,
    is_down: bool,
    /// The most dots that a database has here.
    dots: usize,
    width: usize,
}

/// The map of these databases, with what is down or not known.
pub(crate) fn grid(
    map: &Map,
    health: &MapHealth,
    databases: &[&Database],
    screen: &Screen,
) -> String {
    let nodes = &NodeNames::from_iter(map.hosts.iter().map(|host| &host.name));
    let (names, databases): (Vec<&str>, Vec<&Database>) = rows(map, health, databases).unzip();
    let databases = databases.as_slice();
    let name_columns = names.iter().map(|name| printable(name).chars().count()).max();
    let name_columns = name_columns.unwrap_or(0);
    let stops = Vec::from_iter(databases.iter().map(|it| stops(map, health, it, nodes)));
    let stops_columns = stops.iter().map(|stops| stops.chars().count()).max().unwrap_or(0);
    let stops_columns = stops_columns.clamp(STOPS.len(), STOPS_COLUMNS_MIN);
    let waits = databases.iter().any(|database| !database.waiting.is_empty());
    let waiting_columns = if waits { WAITING.len() + 2 } else { 0 };
    let room = screen.columns.saturating_sub(waiting_columns + 6 + stops_columns);
    let columns = GridRows { map, health, nodes, databases }
        .columns(room, name_columns.min(NAME_COLUMNS_MAX));
    let name_columns = name_columns.min((room - width(&columns.headers)).max(NAME_COLUMNS_MIN));
    let name_columns = columns.levels.iter().fold(name_columns, |most, level| {
        most.max(level.len().min(NAME_COLUMNS_MIN).saturating_sub(2))
    });
    let other_columns = name_columns + waiting_columns + 6;

    let mut text = String::new();
    let indent = " ".repeat(name_columns + 4);
    let [wider, narrower] = columns.lines();
    let [wide, narrow] = columns.levels.map(|level| cut(level, name_columns + 2));
    let label = |level| screen.paint(Tone::Faint, &format!("{level:>0$}  ", name_columns + 2));
    if !wider.trim().is_empty() {
        text += &format!("{}{}\n", label(wide), screen.paint(Tone::Headline, wider.trim_end()));
    }
    let waiting = if waits { format!("  {WAITING}") } else { String::new() };
    let last = if stops.iter().all(String::is_empty) { "" } else { STOPS };
    let header = format!("{narrower}{waiting}  {last}");
    text += &format!("{}{}\n", label(narrow), screen.paint(Tone::Faint, header.trim_end()));
    for (row, (database, stops)) in databases.iter().zip(stops).enumerate() {
        let (mark, tone) = mark(health.rating(map, database));
        // A name that is too long gets a line of its own, so that it can be read and copied.
        let name = printable(names[row]);
        let name = match name.chars().count() > name_columns {
            true => format!("{name}\n{:1$}", "", name_columns + 2),
            false => name.into_owned(),
        };
        let left = screen.columns.saturating_sub(other_columns + width(&columns.headers));
        let waiting = match waits {
            true => {
                format!("  {:width$}", dots("○", database.waiting.len()), width = WAITING.len())
            }
            false => String::new(),
        };
        let line = format!(
            "{name:name_columns$}  {}{waiting}  {}",
            columns.row(row),
            screen.paint(tone, &cut(&stops, left)),
        );
        text += &format!("{} {}\n", screen.paint(tone, mark), line.trim_end());
    }
    if columns.rows.iter().flat_map(BTreeMap::values).any(|cell| cell.down > 0) {
        let legend = format!("● member is up, {DOWN} member is down");
        let room = screen.columns.saturating_sub(legend.chars().count());
        let indent = " ".repeat(indent.len().min(room));
        text += &format!("{indent}{}\n", screen.paint(Tone::Faint, &legend));
    }
    text
}

/// The same map for a page, which lays it out itself.
#[derive(Serialize)]
pub(super) struct GridTable {
    level: String,
    columns: Vec<String>,
    rows: Vec<GridTableRow>,
}

#[derive(Serialize)]
struct GridTableRow {
    mark: &'static str,
    name: String,
    cells: Vec<String>,
    weak_point: String,
}

impl GridTable {
    pub(super) fn of(map: &Map, health: &MapHealth, databases: &[&Database]) -> Self {
        let nodes = &NodeNames::from_iter(map.hosts.iter().map(|host| &host.name));
        let (names, databases): (Vec<&str>, Vec<&Database>) = rows(map, health, databases).unzip();
        let room = Screen::default().columns - STOPS_COLUMNS_MIN;
        let columns =
            GridRows { map, health, nodes, databases: &databases }.columns(room, NAME_COLUMNS_MIN);
        let waits = databases.iter().any(|database| !database.waiting.is_empty());
        let headers = columns.headers.iter().map(|header| {
            let space = if header.above.ends_with(['-', '.']) { "" } else { " " };
            format!("{}{space}{}", header.above, header.text()).trim().to_owned()
        });
        let rows = databases.iter().enumerate().map(|(row, database)| {
            let cells = (0..columns.headers.len()).map(|column| columns.cell(row, column));
            GridTableRow {
                mark: mark(health.rating(map, database)).0,
                name: names[row].to_owned(),
                cells: cells.chain(waits.then(|| dots("○", database.waiting.len()))).collect(),
                weak_point: stops(map, health, database, nodes),
            }
        });
        let headers = headers.chain(waits.then(|| WAITING.to_owned())).collect();
        Self { level: columns.levels[1].to_owned(), columns: headers, rows: rows.collect() }
    }
}

/// The rows with their names. The parts of a database share one if they would all look the same.
fn rows<'a>(
    map: &Map,
    health: &MapHealth,
    shown: &[&'a Database],
) -> impl Iterator<Item = (&'a str, &'a Database)> {
    let whole = &NodeNames::default();
    let look = |part: &Database| {
        let mut hosts = Vec::from_iter(part.members.iter().map(|member| member.host));
        hosts.sort_unstable();
        let down = health.database(&part.name).down.keys().cloned().collect::<Vec<_>>();
        (hosts, down, part.waiting.len(), health.rating(map, part), stops(map, health, part, whole))
    };
    let mut parts: FxHashMap<&str, Vec<&Database>> = FxHashMap::default();
    map.databases.iter().for_each(|it| parts.entry(database(&it.name)).or_default().push(it));
    let rows = shown.iter().map(|part| {
        let mut others = parts.get(database(&part.name)).into_iter().flatten();
        let is_whole = others.all(|other| other.name == part.name || look(other) == look(part));
        (if is_whole { database(&part.name) } else { &part.name }, *part)
    });
    Vec::from_iter(rows.unique_by(|(name, _)| *name)).into_iter()
}

/// The databases of a map by their ratings. Those without a primary follow those that are down. Of
/// those that one failure stops, the one comes first that the smallest domain stops.
pub(super) fn worst_first<'a>(map: &'a Map, health: &MapHealth) -> Vec<&'a Database> {
    let width = |level: &Str| match map.levels.iter().rev().position(|known| known == level) {
        Some(narrower) => narrower + 1,
        None if **level == *HOST => 0,
        None => usize::MAX,
    };
    let mut databases: Vec<&Database> = map.databases.iter().collect();
    databases.sort_by_cached_key(|database| {
        let narrowest = database.stops_without.iter().map(|stopping| width(&stopping.level)).min();
        let rating = health.rating(map, database);
        let has_primary = !health.database(&database.name).lacks_primary;
        (rating != Rating::Down, has_primary, rating, narrowest)
    });
    databases
}

/// How a database stands, at a glance.
fn mark(rating: Rating) -> (&'static str, Tone) {
    match rating {
        Rating::Down | Rating::AtRisk => ("✗", Tone::Danger),
        Rating::Fragile | Rating::Unknown | Rating::Guessed => ("!", Tone::Warning),
        Rating::Safe => ("✓", Tone::Good),
    }
}

/// What the last column shows: the smallest failure domains that would stop a database.
fn stops(map: &Map, health: &MapHealth, database: &Database, nodes: &NodeNames) -> String {
    let hosts = |names: BTreeSet<&str>| {
        let named = format!("{} {}", word(HOST), any_of(&names, usize::MAX));
        if names.len() == 1 || named.len() <= ANY_HOST.len() { named } else { ANY_HOST.to_owned() }
    };
    let down = &health.database(&database.name).down;
    let up = database.members.iter().filter(|member| !down.contains_key(&member.pod));
    let own: BTreeSet<&str> = up.map(|member| nodes.short(&map.hosts[member.host].name)).collect();
    match health.rating(map, database) {
        Rating::Down => "down now".to_owned(),
        Rating::Fragile if own.is_empty() => ANY_HOST.to_owned(),
        Rating::Fragile => hosts(own),
        Rating::AtRisk => {
            let domains =
                Vec::from_iter(smallest(map, database).iter().map(|it| nodes.in_sentence(it)));
            let are_hosts = domains.iter().all(|domain| domain.starts_with(word(HOST)));
            match domains.split_first() {
                Some((first, [])) => first.clone(),
                Some(_) if are_hosts && domains.len() == own.len() => hosts(own),
                Some((first, others)) => format!("{first}, {} more", others.len()),
                None => String::new(),
            }
        }
        Rating::Unknown => "not known".to_owned(),
        Rating::Guessed => "rule is a guess".to_owned(),
        Rating::Safe => String::new(),
    }
}

/// The domains that would stop a database and contain no smaller one that would.
fn smallest(map: &Map, database: &Database) -> Vec<String> {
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

impl<'a> GridRows<'a> {
    /// The narrowest level that fits into `room` beside the names, or else the widest that fits
    /// beside shorter names. Hosts only if no label defines a level.
    fn columns(self, room: usize, name_columns: usize) -> GridColumns<'a> {
        let hosts = &self.map.hosts;
        let mut levels = Vec::new();
        for level in (0..self.map.levels.len()).rev() {
            let domains: Vec<_> = hosts.iter().map(|host| host.domains[level].as_deref()).collect();
            if domains.iter().flatten().min() != domains.iter().flatten().max() {
                let columns = self.fill(&domains, &self.health.down_domains(self.map, level));
                let wider = level.checked_sub(1).map_or("", |wider| word(&self.map.levels[wider]));
                levels.push(GridColumns {
                    levels: [wider, word(&self.map.levels[level])],
                    ..columns
                });
            }
        }
        if levels.is_empty() {
            let names: Vec<_> = hosts.iter().map(|it| Some(self.nodes.short(&it.name))).collect();
            let down = self.health.down_hosts.iter().map(|name| self.nodes.short(name)).collect();
            levels.push(GridColumns { levels: ["", word(HOST)], ..self.fill(&names, &down) });
        }
        let [usual, most] = [name_columns, NAME_COLUMNS_MIN].map(|own| room.saturating_sub(own));
        let found = levels.iter_mut().position(|columns| columns.fit_into(usual));
        let found = found.or_else(|| levels.iter().rposition(|own| width(&own.headers) <= most));
        found.map(|level| levels.swap_remove(level)).unwrap_or_default()
    }

    /// One column for each domain, in the order of their names. `domains` has that of each host.
    fn fill(self, domains: &[Option<&'a str>], down: &BTreeSet<&str>) -> GridColumns<'a> {
        let names: BTreeSet<&str> = domains.iter().copied().flatten().collect();
        let places: FxHashMap<&str, usize> = names.iter().copied().zip(0..).collect();
        let last = names.len();
        let cells = |database: &Database| {
            let down = &self.health.database(&database.name).down;
            let mut cells: BTreeMap<usize, GridCell> = BTreeMap::new();
            for member in &database.members {
                let domain = domains.get(member.host).copied().flatten();
                let cell = cells.entry(domain.map_or(last, |name| places[name])).or_default();
                if down.contains_key(&member.pod) {
                    cell.down += 1;
                } else {
                    cell.up += 1;
                }
            }
            // The map has no host for members whose node is missing.
            let drawn: usize = cells.values().map(|cell| cell.down).sum();
            if drawn < down.len() {
                cells.entry(last).or_default().down += down.len() - drawn;
            }
            cells
        };

        let mut dots = vec![1; last + 1];
        for (column, cell) in self.map.databases.iter().flat_map(cells) {
            dots[column] = dots[column].max(cell.width());
        }
        let rows: Vec<_> = self.databases.iter().map(|database| cells(database)).collect();
        let no_domain = rows.iter().any(|row| row.contains_key(&last)).then_some(NO_DOMAIN);
        let headers = names.into_iter().chain(no_domain).zip(dots).map(|(path, dots)| {
            let (above, name) = path.rsplit_once('/').unwrap_or(("", path));
            ColumnHeader { above, name, is_down: down.contains(path), dots, width: 0 }
        });

        let mut columns = GridColumns { levels: [""; 2], headers: headers.collect(), rows };
        columns.set_widths();
        columns
    }
}

impl GridCell {
    /// `●●×`, or `3+2×` if there are too many for dots.
    fn text(self) -> String {
        match self {
            Self { up, down: 0 } => dots("●", up),
            Self { up, down } if up + down <= DOTS_MAX => "●".repeat(up) + &DOWN.repeat(down),
            Self { up: 0, down } => format!("{down}{DOWN}"),
            Self { up, down } => format!("{up}+{down}{DOWN}"),
        }
    }

    fn width(self) -> usize {
        self.text().chars().count().max(self.up.min(DOTS_MAX))
    }
}

impl ColumnHeader<'_> {
    fn text(&self) -> String {
        let name = printable(self.name);
        if self.is_down { format!("{name} (down)") } else { name.into_owned() }
    }
}

impl GridColumns<'_> {
    fn set_widths(&mut self) {
        for header in &mut self.headers {
            header.width = header.text().chars().count().max(header.dots);
        }
        // The line above may need more room than its columns.
        for group in self.headers.chunk_by_mut(|one, other| one.above == other.above) {
            let missing = group[0].above.chars().count().saturating_sub(width(group));
            group.iter_mut().last().into_iter().for_each(|last| last.width += missing);
        }
    }

    /// Shortens the names if necessary, and tells whether there is enough room then.
    fn fit_into(&mut self, room: usize) -> bool {
        if width(&self.headers) > room {
            self.shorten();
        }
        width(&self.headers) <= room
    }

    /// Moves what all names start with into the line above: `node-1` and `node-2` become `1` and
    /// `2`.
    fn shorten(&mut self) {
        let names: Vec<&str> = self
            .headers
            .iter()
            .map(|header| header.name)
            .filter(|name| *name != NO_DOMAIN)
            .collect();
        let prefix = common_prefix(&names);
        if self.headers.iter().all(|header| header.above.is_empty()) {
            self.levels[0] = "";
            for header in &mut self.headers {
                (header.above, header.name) =
                    (prefix, header.name.strip_prefix(prefix).unwrap_or(header.name));
            }
            self.set_widths();
        }
    }

    /// The two lines of the header.
    fn lines(&self) -> [String; 2] {
        let groups = self.headers.chunk_by(|one, other| one.above == other.above);
        let mut above = groups
            .map(|group| format!("{:width$}", printable(group[0].above), width = width(group)));
        let mut names =
            self.headers.iter().map(|one| format!("{:width$}", one.text(), width = one.width));
        [above.join("  "), names.join("  ")]
    }

    fn cell(&self, row: usize, column: usize) -> String {
        self.rows[row].get(&column).copied().unwrap_or_default().text()
    }

    fn row(&self, row: usize) -> String {
        let mut cells = self.headers.iter().enumerate().map(|(column, header)| {
            format!("{:width$}", self.cell(row, column), width = header.width)
        });
        cells.join("  ")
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

/// A text that is not wider than this. Its end stays, because names of nodes differ only there.
fn cut(text: &str, columns: usize) -> String {
    let all = Vec::from_iter(printable(text).chars());
    if all.len() <= columns {
        return String::from_iter(all);
    }
    let start = &all[..columns.saturating_sub(1) / 2];
    let end = &all[all.len() - columns / 2..];
    start.iter().chain(&['…']).chain(end).collect()
}
