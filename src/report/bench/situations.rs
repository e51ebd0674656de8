//! The bad databases of the built-in suite in each situation, such as racks.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use itertools::Itertools;
use serde::Serialize;

use super::share;
use crate::model::all_of;
use crate::report::contrast::{Reading, is_noise};
use crate::sim::bench::suite::Situation;
use crate::sim::bench::{ClusterResults, OrderState};

#[derive(Serialize)]
pub(super) struct SituationResults {
    name: Situation,
    pub title: &'static str,
    results: Vec<Counts>,
}

/// The databases of one strategy, over all seeds.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
struct Counts {
    strategy: String,
    bad_at_load: u64,
    safe_at_load: u64,
    #[serde(skip)]
    bad_by_seed: BTreeMap<u64, f64>,
}

impl SituationResults {
    pub(crate) fn of(name: Situation, suite: &[ClusterResults], strategies: &[String]) -> Self {
        let title = match name {
            Situation::PlainStatefulSets => "plain StatefulSets in zones",
            Situation::SeveralWorkloads => "several StatefulSets or own pods",
            Situation::Racks => "racks",
            Situation::RedisCluster => "Redis Cluster",
        };
        let results = strategies.iter().map(|strategy| Counts::of(name, suite, strategy));
        Self { name, title, results: results.collect() }
    }

    pub(crate) fn bad_share(&self, strategy: &str) -> Option<Reading> {
        let counts = self.results.iter().find(|counts| counts.strategy == strategy)?;
        share(strategy, counts.bad_at_load, counts.safe_at_load)
    }

    /// Whether the first strategy leaves fewer or more databases bad than this one.
    pub(crate) fn compared_with(&self, strategy: &str) -> Option<Ordering> {
        let other = self.results.iter().find(|counts| counts.strategy == strategy)?;
        Some(self.results.first()?.compared_with(other))
    }

    /// For example `For racks, Quorate beats kube-scheduler, and ties with hard spread.`
    pub(crate) fn sentence(&self) -> Option<String> {
        let (first, others) = self.results.split_first()?;
        let ours = self.bad_share(&first.strategy)?.label;
        let mut rivals: BTreeMap<&str, Vec<&String>> = BTreeMap::new();
        for other in others {
            let verb = match first.compared_with(other) {
                Ordering::Less => "beats",
                Ordering::Equal => "ties with",
                Ordering::Greater => "loses to",
            };
            rivals.entry(verb).or_default().push(&other.strategy);
        }
        let mut parts = rivals
            .into_iter()
            .map(|(verb, names)| format!("{verb} {}", all_of(names, others.len())));
        let result = match others {
            [] => format!("has {ours}"),
            _ => parts.join(", and "),
        };
        Some(format!("For {}, {} {result}.", self.title, first.strategy))
    }
}

impl Counts {
    fn of(situation: Situation, suite: &[ClusterResults], strategy: &str) -> Self {
        let mut counts = Self { strategy: strategy.to_owned(), ..Self::default() };
        for cluster in suite {
            for run in cluster.runs.iter().filter(|run| run.strategy == strategy) {
                let orders = run.at_load.iter();
                let orders = orders
                    .filter(|(like, _)| Situation::of(&cluster.name, like) == Some(situation));
                let bad = orders.clone().filter(|(_, state)| state.is_bad()).count();
                let safe = orders.filter(|(_, state)| *state == OrderState::Good).count();
                counts.bad_at_load += bad as u64;
                counts.safe_at_load += safe as u64;
                *counts.bad_by_seed.entry(run.seed).or_default() += bad as f64;
            }
        }
        counts
    }

    fn compared_with(&self, other: &Self) -> Ordering {
        let pairs = self.bad_by_seed.values().zip(other.bad_by_seed.values());
        let differences: Vec<f64> = pairs.map(|(ours, theirs)| ours - theirs).collect();
        match is_noise(&differences) {
            true => Ordering::Equal,
            false => self.bad_at_load.cmp(&other.bad_at_load),
        }
    }
}
