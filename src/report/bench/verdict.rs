//! The two results of a benchmark in words: the share of bad databases at one load, and how many
//! are safe at the end.

use std::cmp::Ordering;

use itertools::Itertools;

use super::situations::SituationResults;
use super::{BAD, BenchReport, SAFE, SAFE_AT_END, series, share};
use crate::model::all_of;
use crate::report::contrast::{Bars, Reading, clause, is_noise};
use crate::report::topic::grouped;
use crate::sim::bench::ClusterResults;

impl BenchReport {
    pub(crate) fn verdict(&self) -> String {
        let situations = self.situations.iter().filter_map(SituationResults::sentence);
        let mut all = [self.headline()].into_iter().chain(situations).chain([self.capacity()]);
        all.join(" ")
    }

    /// The share of each strategy. One that the seeds cannot tell from the first gets its phrase.
    pub(super) fn headline(&self) -> String {
        let load = self.load_percent;
        let mut shares = self.shares();
        let Some(ours) = shares.first().map(|first| first.value) else {
            return format!(
                "Up to {load}% load, no placement protects any of the requested databases."
            );
        };
        if !self.situations.is_empty() {
            return self.headline_of_suite();
        }
        let tied = shares.iter_mut().filter(|it| self.is_tie(&self.clusters, BAD, &it.name));
        let mut tied = Vec::from_iter(tied);
        tied.sort_by(|one, other| one.value.total_cmp(&other.value));
        let mut ends =
            Vec::from_iter(tied.first().into_iter().chain(tied.last()).map(|it| it.label.clone()));
        ends.dedup();
        tied.into_iter().for_each(|it| (it.value, it.label) = (ours, ends.join(" to ")));

        let words = |share: &str| if share == "0%" { "none".to_owned() } else { share.to_owned() };
        let which = if self.never_safe().is_some() { " that can be protected" } else { "" };
        let first = |share: &str| {
            format!("{} of the databases{which} would be unsafe or Pending", words(share))
        };
        format!("At {load}% load, {}.", clause(&shares, first, words))
    }

    /// The clusters of the suite are too unlike for one share, so it counts wins and losses.
    fn headline_of_suite(&self) -> String {
        let [first, rivals @ ..] = self.strategies.as_slice() else { return String::new() };
        let all = self.situations.len();
        let than = |wanted| {
            let counts = rivals.iter().map(|rival| {
                let results = self.situations.iter().map(|it| it.compared_with(rival));
                (rival, results.filter(|result| *result == Some(wanted)).count())
            });
            let mut counts = grouped(counts.filter(|(_, count)| *count > 0), |(_, count)| *count);
            counts.sort_by_key(|same| std::cmp::Reverse(same[0].1));
            let mut phrases = counts.iter().enumerate().map(|(place, same)| {
                let of = if place == 0 { format!(" of {all} situations") } else { String::new() };
                format!(
                    "than {} in {}{of}",
                    all_of(same.iter().map(|it| it.0), usize::MAX),
                    same[0].1
                )
            });
            Some(phrases.join(", and ")).filter(|text| !text.is_empty())
        };
        let result = match [Ordering::Less, Ordering::Greater].map(than) {
            _ if rivals.is_empty() => "has these shares of unsafe or Pending databases".to_owned(),
            [None, None] => {
                "leaves as many databases unsafe or Pending as the others: a tie".to_owned()
            }
            [None, Some(losses)] => format!("leaves more databases unsafe or Pending {losses}"),
            [Some(wins), losses] => {
                let rest = losses
                    .map_or("It never leaves more".to_owned(), |it| format!("It leaves more {it}"));
                format!("leaves fewer databases unsafe or Pending {wins}. {rest}")
            }
        };
        format!("At {}% load, {first} {result}.", self.load_percent)
    }

    fn shares(&self) -> Vec<Reading> {
        self.strategies.iter().map_while(|name| bad_share(&self.clusters, name)).collect()
    }

    /// The shares, for the suite in each situation. For one cluster, also how many fit.
    pub(super) fn bars(&self) -> Vec<Bars> {
        let load = self.load_percent;
        if let [cluster] = self.clusters.as_slice() {
            let fits = self.strategies.iter().map(|name| {
                let value = fit(cluster, name);
                Reading { name: name.clone(), value, label: value.to_string() }
            });
            return vec![
                Bars::new(format!("Unsafe or Pending at {load}% load"), &self.shares()),
                Bars::new("Safe databases when the cluster is full", &Vec::from_iter(fits)),
            ];
        }
        let of_situation = |situation: &SituationResults| {
            let shares = self.strategies.iter().filter_map(|name| situation.bad_share(name));
            Bars::new(
                format!("Unsafe or Pending, for {}", situation.title),
                &Vec::from_iter(shares),
            )
        };
        self.situations.iter().map(of_situation).collect()
    }

    /// Compares the first strategy with the best of the others, by the sum of their medians.
    pub(super) fn capacity(&self) -> String {
        let total = |name: &String| self.clusters.iter().map(|own| fit(own, name)).sum::<f64>();
        let Some((first, others)) = self.strategies.split_first() else { return String::new() };
        let rival = others.iter().rev().max_by(|a, b| total(a).total_cmp(&total(b)));
        let is_known = self.clusters.iter().all(|cluster| cluster.unknown.is_empty());
        let safe = match (total(first), is_known) {
            (1.0, true) => "1 database is safe".to_owned(),
            (1.0, false) => "1 database may be safe".to_owned(),
            (total, true) => format!("{total} databases are safe"),
            (total, false) => format!("{total} databases may be safe"),
        };
        if self.strategies.iter().all(|name| total(name) == 0.0) {
            let stops = if is_known { "stops" } else { "may stop" };
            let cause = format!("one failure {stops} each database, or it stays pending");
            return format!("With each strategy, {cause}.");
        }
        let Some(rival) = rival else {
            return format!("When the nodes are full, {safe} with {first}.");
        };

        let gain = total(first) - total(rival);
        let compared = match gain == 0.0 || self.is_tie(&self.clusters, SAFE_AT_END, rival) {
            true => format!(": a tie with {rival}"),
            false if gain > 0.0 => format!(": {gain} more than with {rival}"),
            false => format!(": {} fewer than with {rival}", -gain),
        };
        let lost = self.clusters.chunks(1).filter(|cluster| {
            let wins = |name: &String| fit(&cluster[0], name) > fit(&cluster[0], first);
            others.iter().any(|name| wins(name) && !self.is_tie(cluster, SAFE_AT_END, name))
        });
        let lost: Vec<&String> = lost.map(|cluster| &cluster[0].name).collect();
        let losses = match self.clusters.len() > 1 && !lost.is_empty() {
            true => {
                format!(" Another strategy fits more in {}.", all_of(lost, self.clusters.len()))
            }
            false => String::new(),
        };
        format!("When the nodes are full, {safe} with {first}{compared}.{losses}")
    }

    /// Whether a strategy and the first differ only by the noise of seeds.
    fn is_tie(&self, clusters: &[ClusterResults], figure: &str, strategy: &str) -> bool {
        let mut differences = vec![0.0; self.seeds.clone().count()];
        for cluster in clusters.chunks(1) {
            let [ours, theirs] = [&self.strategies[0], strategy].map(|name| series(cluster, name));
            let pairs = ours.values(figure).zip(theirs.values(figure));
            for (difference, (ours, theirs)) in differences.iter_mut().zip(pairs) {
                *difference += ours as f64 - theirs as f64;
            }
        }
        is_noise(&differences)
    }
}

/// The unsafe and pending databases of all seeds, as a share of these and the safe ones.
pub(super) fn bad_share(clusters: &[ClusterResults], strategy: &str) -> Option<Reading> {
    let runs = series(clusters, strategy);
    share(strategy, runs.sum(BAD), runs.sum(SAFE))
}

/// The median number of databases that are safe at the end, rounded down.
fn fit(cluster: &ClusterResults, strategy: &str) -> f64 {
    let found = series(std::slice::from_ref(cluster), strategy).statistics(SAFE_AT_END);
    found.map_or(0.0, |found| found.median.floor())
}
