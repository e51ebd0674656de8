//! The two results of a benchmark in words: the share of bad databases at one load, and how many
//! are safe at the end.

use super::shares::{is_noise, share};
use super::situations::SituationResults;
use super::{BAD, BenchReport, SAFE, SAFE_AT_END, series};
use crate::model::all_of;
use crate::sim::bench::ClusterResults;

impl BenchReport {
    pub fn verdict(&self) -> String {
        format!("{} {}", self.headline(), self.details())
    }

    /// What follows the headline: who wins in each situation, and the capacity.
    pub(super) fn details(&self) -> String {
        let situations = self.situations.iter().filter_map(SituationResults::sentence);
        situations.chain([self.capacity()]).collect::<Vec<_>>().join(" ")
    }

    /// The share of each strategy. Those that the seeds cannot tell from the first are a tie.
    /// The clusters of the suite are too unlike for one share.
    pub(super) fn headline(&self) -> String {
        let load = self.load_percent;
        let share = |name: &String| bad_share(&self.clusters, name);
        let Some((first, others)) = self.strategies.split_first() else { return String::new() };
        let Some(ours) = share(first) else {
            return format!(
                "Up to {load}% load, no placement protects any of the requested databases."
            );
        };
        if !self.situations.is_empty() {
            return format!(
                "At {load}% load, the share of databases that are pending or stopped by one \
                 failure depends on the situation."
            );
        }
        let others = others.iter().filter_map(|name| {
            let tie = if self.is_tie(&self.clusters, BAD, name) { " (a tie)" } else { "" };
            Some(format!("{} with {name}{tie}", share(name)?))
        });
        let others = all_of(others.collect::<Vec<_>>(), self.strategies.len());
        let against = if others.is_empty() { "" } else { ", against " };
        format!(
            "At {load}% load, {ours} of the databases are pending or stopped by one failure with \
             {first}{against}{others}."
        )
    }

    /// Compares the first strategy with the best of the others, by the sum of their medians.
    fn capacity(&self) -> String {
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
        let Some(rival) = rival else { return format!("With {first}, {safe} at the end.") };

        let gain = total(first) - total(rival);
        let compared = match gain == 0.0 || self.is_tie(&self.clusters, SAFE_AT_END, rival) {
            true => format!(", a tie with {rival}"),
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
        format!("With {first}, {safe} at the end{compared}.{losses}")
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
pub(super) fn bad_share(clusters: &[ClusterResults], strategy: &str) -> Option<String> {
    let runs = series(clusters, strategy);
    share(runs.sum(BAD), runs.sum(SAFE))
}

/// The median number of databases that are safe at the end, rounded down.
fn fit(cluster: &ClusterResults, strategy: &str) -> f64 {
    let found = series(std::slice::from_ref(cluster), strategy).statistics(SAFE_AT_END);
    found.map_or(0.0, |found| found.median.floor())
}
