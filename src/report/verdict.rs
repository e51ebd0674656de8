//! The first sentence of a simulation. If strategies differ, it names the best one and the measure.
//! It has about 25 words at most.

use super::figures::{EXPOSED, Series, Unit};
use crate::model::{all_of, counted};
use crate::sim::strategy::Strategy;

/// What ranks placements, the most important first: a figure and its measure. Lower is better.
const CRITERIA: [(&str, &str); 6] = [
    ("neverStarted", "databases started"),
    (EXPOSED, "single failures"),
    ("pending", "pending pods"),
    ("lostByTwoHostsPpm", "fatal pairs"),
    ("primariesMax", "primary balance"),
    ("nodesUsed", "nodes used"),
];

/// None without databases.
pub(super) fn of_placement(all: &[Series]) -> Option<String> {
    let first = all.first().filter(|first| first.most("databases") > 0)?;
    let mut best: Vec<&Series> = all.iter().collect();
    let mut decided = None;
    let mut measures: Vec<&str> = Vec::new();
    for (figure, measure) in CRITERIA {
        let least = best.iter().copied().min_by_key(|series| series.sum(figure))?;
        let is_equal = |series: &&Series| shown(series, figure) == shown(least, figure);
        let losers = best.iter().copied().filter(|series| !is_equal(series));
        let rival = losers.min_by_key(|series| series.sum(figure));
        decided = decided.or(rival.map(|rival| (figure, rival)));
        measures.extend(rival.map(|_| measure));
        best.retain(is_equal);
    }

    // While databases do not start, a better spread of the others is no headline.
    let matters = |(figure, _): &(&str, _)| {
        ["neverStarted", EXPOSED].contains(figure) || first.most("neverStarted") == 0
    };
    let Some(((figure, rival), winner)) = decided.filter(matters).zip(best.first()) else {
        return Some(without_winner(first, all));
    };
    let ours = shown(winner, figure);
    let databases = counted(first.most("databases") as usize, "database");
    let result = match figure {
        "neverStarted" => format!("{ours} of {databases} would never start"),
        EXPOSED => format!("one failure would stop {ours} of {databases}"),
        "pending" => format!("{ours} of the pods would stay pending"),
        "lostByTwoHostsPpm" => format!("{ours} of host pairs would stop a database"),
        "primariesMax" => format!("the busiest host has {ours} of the primaries"),
        _ => format!("the pods use {ours} of the nodes"),
    };
    let names = match best.as_slice() {
        [_] => format!("{} is", winner.name),
        [_, other] => format!("{} and {} are", winner.name, other.name),
        _ => format!("{} strategies are", best.len()),
    };
    let theirs = shown(rival, figure);
    let caveat = caveat(winner, figure).unwrap_or_default();
    let by = measures.join(", then ");
    Some(format!("{names} best by {by}: {result}, against {theirs} with {}.{caveat}", rival.name))
}

/// For one strategy, or for several with the same result.
fn without_winner(first: &Series, all: &[Series]) -> String {
    let with = match all {
        [only] if only.name.is_empty() => String::new(),
        [_] | [_, _] => format!(" with {}", all_of(all.iter().map(|series| &series.name), 2)),
        _ => " with each strategy".to_owned(),
    };
    let databases = counted(first.most("databases") as usize, "database");
    let worst = ["neverStarted", EXPOSED, "unknown"].into_iter().find(|own| first.most(own) > 0);
    let figure = worst.unwrap_or("fragile");
    let count = shown(first, figure);
    let sentence = match figure {
        "neverStarted" => format!("{count} of {databases} would never start{with}."),
        EXPOSED => format!("One failure would stop {count} of {databases}{with}."),
        "unknown" => format!("{count} of {databases} may be at risk: not everything is known."),
        _ if first.most(figure) == 0 => format!("No single failure would stop a database{with}."),
        _ if first.most(figure) == first.most("databases") => {
            format!("{count} of {databases} would have no redundancy, in any placement.")
        }
        _ => format!(
            "{count} of {databases} would have no redundancy. No single failure would stop the \
             others{with}."
        ),
    };
    sentence + &caveat(first, figure).unwrap_or_default()
}

/// Ranks by the hours stopped, and then by the hours exposed. The winner is compared with the best
/// of the other side: Quorate or its rivals. None if the figures have no hours.
pub(super) fn of_hours(all: &[Series]) -> Option<String> {
    let (who, figures) = match all.first()?.statistics("existingExposedSeconds") {
        Some(_) => ("your databases", ["existingStoppedSeconds", "existingExposedSeconds"]),
        None => ("databases", ["stoppedSeconds", "exposedSeconds"]),
    };
    let tenths = |series: &&Series| {
        figures
            .map(|figure| series.statistics(figure).map(|own| (own.median / 360.0).round() as u64))
    };
    let hours = |series: &Series| {
        let [stopped, exposed] = figures.map(|figure| series.statistics(figure));
        Some([stopped?, exposed?].map(|own| Unit::Seconds.show(own.median)))
    };
    let is_quorate =
        |series: &Series| Strategy::named(&series.name).is_none_or(Strategy::is_quorate);

    let winner = all.iter().min_by_key(tenths)?;
    let losers = all.iter().filter(|series| tenths(series) > tenths(&winner));
    let is_close = losers.clone().any(|series| tenths(&series)[0] == tenths(&winner)[0]);
    let by = if is_close { "downtime, then exposure" } else { "downtime" };
    let rival =
        losers.min_by_key(|series| (is_quorate(series) == is_quorate(winner), tenths(series)));
    let [stopped, exposed] = hours(winner)?;
    let result = format!("{who} are stopped {stopped} and exposed {exposed} hours");
    let sentence = match rival.and_then(|rival| Some((rival, hours(rival)?))) {
        Some((rival, [stopped, exposed])) => format!(
            "{} is best by {by}: {result}, against {stopped} and {exposed} with {}.",
            winner.name, rival.name
        ),
        None if all.len() > 1 => format!("With each strategy, {result}."),
        None => format!("With {}, {result}.", winner.name),
    };
    let counts = [("neverStarted", "would not run"), ("unknown", "may be at risk")];
    let caveat = counts.into_iter().find(|(figure, _)| winner.most(figure) > 0);
    let caveat = caveat.map(|(figure, what)| format!(" {} {what}.", subject(winner, figure)));
    Some(sentence + &caveat.unwrap_or_default())
}

/// The worst state of databases that a sentence about the figure `told` leaves out.
fn caveat(series: &Series, told: &str) -> Option<String> {
    let states = [
        ("neverStarted", "would never start"),
        (EXPOSED, "would be at risk"),
        ("unknown", "may be at risk"),
        ("fragile", "would have no redundancy"),
    ];
    let mut others = states.into_iter().filter(|(figure, _)| *figure != told);
    let (figure, what) = others.find(|(figure, _)| series.most(figure) > 0)?;
    Some(format!(" {} {what}.", subject(series, figure)))
}

/// The databases that a figure counts: `1 database` or `0–2 databases`.
fn subject(series: &Series, figure: &str) -> String {
    let is_one = series.statistics(figure).is_some_and(|found| found.min == 1 && found.max == 1);
    format!("{} database{}", shown(series, figure), if is_one { "" } else { "s" })
}

/// The median of a share. Of a count, the range, so that a bad seed is not hidden.
fn shown(series: &Series, figure: &str) -> String {
    match series.statistics(figure) {
        Some(found) if figure.ends_with("Ppm") => Unit::Ppm.show(found.median),
        Some(found) if found.min < found.max => format!("{}–{}", found.min, found.max),
        Some(found) if found.max > 0 => found.max.to_string(),
        _ => "none".to_owned(),
    }
}
