//! One figure of several strategies: as a clause, and as bars.
//!
//! Naming a winner would hide how small its lead is, and a tie would need another sentence. So
//! strategies with the same value share a phrase or a bar, and the reader sees each value.

use itertools::Itertools;
use serde::Serialize;

use super::screen::{Screen, Tone};
use super::topic::grouped;
use crate::model::{all_of, plain};
use crate::sim::strategy::Strategy;

/// A sentence with more values has to be read twice.
const VALUES_MAX: usize = 3;
const BAR_COLUMNS: usize = 24;

/// A figure of one strategy.
pub(super) struct Reading {
    pub name: String,
    pub value: f64,
    /// The value as it is shown. Equal labels are a tie.
    pub label: String,
}

/// The bars of one figure.
#[derive(Serialize)]
pub(super) struct Bars {
    title: String,
    bars: Vec<Bar>,
}

#[derive(Serialize)]
struct Bar {
    /// Of the longest bar.
    share: f64,
    label: String,
    names: String,
}

/// The strategy that the user asks about: the first configuration, or else Quorate.
pub(super) fn lead<'a>(names: impl Iterator<Item = &'a str> + Clone) -> &'a str {
    let find = |wanted| names.clone().find(|name| Strategy::named(name) == wanted);
    let lead = find(None).or_else(|| find(Some(Strategy::Database)));
    lead.or(names.clone().next()).unwrap_or_default()
}

/// The readings with equal labels, the highest first.
fn ties(readings: &[Reading]) -> Vec<Vec<&Reading>> {
    let mut ties = grouped(readings, |reading| &reading.label);
    ties.sort_by(|one, other| other[0].value.total_cmp(&one[0].value));
    ties
}

pub(super) fn is_tie(readings: &[Reading]) -> bool {
    ties(readings).len() == 1
}

/// For example `2 would stop with kube-scheduler, and none with Quorate`. `first` words the highest
/// value, and `other` the rest. A strategy without a name stands for today's placement.
pub(super) fn clause(
    readings: &[Reading],
    first: impl Fn(&str) -> String,
    other: impl Fn(&str) -> String,
) -> String {
    let lead = lead(readings.iter().map(|reading| &*reading.name));
    let mut ties = ties(readings);
    if let [all] = ties.as_slice() {
        let with = match all.as_slice() {
            [only] if only.name.is_empty() => String::new(),
            [only] => format!(" with {}", only.name),
            [one, other] => format!(" with either {} or {}: a tie", one.name, other.name),
            _ => format!(" with any of the {} strategies: a tie", all.len()),
        };
        return first(&all[0].label) + &with;
    }

    if ties.len() > VALUES_MAX {
        // The worst, the best, and the lead, or else its closest rival.
        let own = ties.iter().position(|tie| tie.iter().any(|it| it.name == lead));
        let middle = own.unwrap_or(0).clamp(1, ties.len() - 2);
        ties = [0, middle, ties.len() - 1].map(|place| ties[place].clone()).into();
    }
    let mut phrases = ties.iter().enumerate().map(|(place, tie)| {
        let named = tie.iter().find(|it| it.name == lead).unwrap_or(&tie[0]);
        let names = match tie.len() {
            ..=2 => all_of(tie.iter().map(|it| &it.name), 2),
            all => format!("{} and {} other strategies", named.name, all - 1),
        };
        let and = if place + 1 == ties.len() { "and " } else { "" };
        let value = if place == 0 { first(&tie[0].label) } else { other(&tie[0].label) };
        format!("{and}{value} with {names}")
    });
    phrases.join(", ")
}

/// Whether the mean is at most twice its standard error. A single seed shows no noise.
pub(super) fn is_noise(differences: &[f64]) -> bool {
    let seeds = differences.len() as f64;
    let mean = differences.iter().sum::<f64>() / seeds;
    let squares: f64 = differences.iter().map(|difference| (difference - mean).powi(2)).sum();
    mean.abs() <= 2.0 * (squares / (seeds - 1.0).max(1.0) / seeds).sqrt()
}

impl Bars {
    pub(super) fn new(title: impl Into<String>, readings: &[Reading]) -> Self {
        let top = readings.iter().map(|reading| reading.value).fold(f64::MIN_POSITIVE, f64::max);
        let ties = ties(readings);
        let bars = ties.iter().map(|tie| Bar {
            share: tie[0].value / top,
            label: tie[0].label.clone(),
            names: match tie.len() {
                all if all > 1 && ties.len() == 1 => "each strategy".to_owned(),
                _ => tie.iter().map(|it| plain(&it.name)).join(", "),
            },
        });
        Self { title: title.into(), bars: bars.collect() }
    }

    /// Starts with an empty line. If all strategies agree, it is one sentence.
    pub(super) fn text(&self, screen: &Screen) -> String {
        let title = &self.title;
        let bars = match self.bars.as_slice() {
            [] => return String::new(),
            [Bar { label, names, .. }] => {
                return format!(
                    "\n{}",
                    screen.wrap("", &format!("{title}: {label} with {names}."))
                );
            }
            bars => bars,
        };
        let width = bars.iter().map(|bar| bar.label.chars().count()).max().unwrap_or(0);
        let indent = " ".repeat(BAR_COLUMNS + width + 6);
        let lines = bars.iter().map(|Bar { share, label, names }| {
            // Only nothing has no bar.
            let bar = match (share * BAR_COLUMNS as f64).round() as usize {
                0 if *share > 0.0 => "▏".to_owned(),
                columns => "█".repeat(columns),
            };
            let bar = screen.paint(Tone::Faint, &format!("{bar:BAR_COLUMNS$}"));
            format!("  {bar}  {label:>width$}  {}", screen.wrap(&indent, names).trim_start())
        });
        format!("\n{}{}", screen.wrap("", &format!("{title}:")), String::from_iter(lines))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn said(values: &[(&str, u8)]) -> String {
        let readings = values.iter().map(|(name, value)| Reading {
            name: (*name).into(),
            value: (*value).into(),
            label: value.to_string(),
        });
        clause(&Vec::from_iter(readings), |it| format!("{it} stop"), str::to_owned)
    }

    #[test]
    fn a_loss_reads_as_a_loss_and_a_tie_as_a_tie() {
        let loss = said(&[("hard spread", 0), ("Quorate", 1)]);
        assert_eq!(loss, "1 stop with Quorate, and 0 with hard spread");
        let tie = said(&[("random", 1), ("Quorate", 1)]);
        assert_eq!(tie, "1 stop with either random or Quorate: a tie");
    }

    #[test]
    fn of_many_values_the_best_the_worst_and_that_of_quorate_stay() {
        let all =
            [("random", 9), ("soft spread", 5), ("Quorate", 4), ("Required", 2), ("exact", 1)];
        assert_eq!(said(&all), "9 stop with random, 4 with Quorate, and 1 with exact");
    }

    #[test]
    fn a_difference_counts_only_if_the_seeds_agree_on_it() {
        assert!(is_noise(&[5.0, -2.0, 4.0, -1.0]) && is_noise(&[0.0]));
        assert!(!is_noise(&[1.0, 2.0, 1.0, 2.0]) && !is_noise(&[-1.0]));
    }
}
