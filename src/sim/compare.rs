//! The results of other strategies for the same pods.

use serde::Serialize;

use super::databases::Databases;
use super::placer::Placer;
use super::strategy::Contender;
use super::summary::{Figures, Summary};
use crate::placement::map::Map;

/// The result of one strategy.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StrategyResult {
    /// The strategy.
    pub profile: Placer,
    /// The name in texts. For a configuration of the user, it is the file.
    pub(crate) name: String,
    pub placed: usize,
    pub pending: usize,
    /// Only for `exact`: whether the search has ruled out a better placement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) proven: Option<bool>,
    /// With several runs, that of the worst one.
    #[serde(flatten)]
    pub(crate) summary: Summary,
    #[serde(flatten)]
    pub databases: Databases,
    /// The nodes of the databases at the end of that run.
    #[serde(skip)]
    pub map: Option<Map>,
}

impl StrategyResult {
    /// Combines the results of several runs.
    pub(super) fn sum(profile: Placer, runs: Vec<Self>) -> Self {
        let placed = runs.iter().map(|run| run.placed).sum();
        let pending = runs.iter().map(|run| run.pending).sum();
        let databases = Databases::worst_of(runs.iter().map(|run| &run.databases));
        let worst = runs.into_iter().rev().max_by_key(|run| run.summary.rank());
        let (summary, map) = worst.map(|run| (run.summary, run.map)).unwrap_or_default();
        let name = profile.title().to_owned();
        Self { profile, name, placed, pending, proven: None, summary, databases, map }
    }

    pub(super) fn of(self, contender: &Contender) -> Self {
        Self { name: contender.title().to_owned(), ..self }
    }

    /// Lower is better.
    pub(super) fn rank(&self) -> (usize, (usize, usize), usize) {
        (self.pending, self.summary.rank(), self.databases.quorums_lost_by_one_domain)
    }

    pub(crate) fn figures(&self) -> Figures {
        let databases = &self.databases;
        self.summary.figures(&[
            ("pending", self.pending as u64),
            ("quorumsLostByOneDomain", databases.quorums_lost_by_one_domain as u64),
            ("primariesMax", databases.primaries.max.into()),
            ("degraded", databases.degraded.len() as u64),
            ("lostByTwoHostsPpm", (databases.risk.p_any_lost_two_hosts * 1e6).round() as u64),
        ])
    }
}
