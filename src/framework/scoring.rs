//! Scoring: computes, scales, weights and adds the scores of all plugins.

use super::attempt::{CycleError, contained};
use super::framework::Framework;
use super::plugin::{Prepared, SCORE_MAX, Score};
use crate::metrics;
use crate::model::Str;
use crate::snapshot::{NodeIndex, PodInfo, View};

/// The scores of one plugin for the feasible nodes.
#[derive(Clone, Debug)]
pub struct ScoreColumn {
    pub plugin: Str,
    pub raw: Vec<i64>,
    /// From 0 to 100, before the weight.
    pub normalized: Vec<i64>,
}

/// Which scores are kept besides their sums.
#[derive(Debug)]
pub enum Keep<'a> {
    Nothing,
    /// Only what is needed to report the score of each plugin for a node.
    Brief(&'a mut Vec<BriefColumn>),
    All(&'a mut Vec<ScoreColumn>),
}

/// The scores of a plugin with one byte per node, because each decision of the daemon keeps some.
#[derive(Clone, Debug)]
pub struct BriefColumn {
    pub plugin: Str,
    weight: i64,
    scores: BriefScores,
}

#[derive(Clone, Debug)]
enum BriefScores {
    Same(u8),
    Each(Vec<u8>),
}

impl BriefColumn {
    /// What the plugin added to the total of a node, given by its index.
    pub fn at(&self, place: usize) -> i64 {
        let score = match &self.scores {
            BriefScores::Same(score) => *score,
            BriefScores::Each(scores) => scores.get(place).copied().unwrap_or(0),
        };
        self.weight * i64::from(score)
    }
}

impl Keep<'_> {
    fn same(&mut self, plugin: &Str, weight: i64, score: i64) {
        if let Self::Brief(columns) = self {
            let scores = BriefScores::Same(brief(score));
            columns.push(BriefColumn { plugin: plugin.clone(), weight, scores });
        }
    }

    fn each(&mut self, plugin: &Str, weight: i64, raw: Vec<i64>, normalized: &[i64]) {
        match self {
            Self::Nothing => {}
            Self::Brief(columns) => {
                let scores = normalized.iter().map(|score| brief(*score)).collect();
                let scores = BriefScores::Each(scores);
                columns.push(BriefColumn { plugin: plugin.clone(), weight, scores });
            }
            Self::All(columns) => {
                let plugin = plugin.clone();
                let normalized = normalized.to_vec();
                columns.push(ScoreColumn { plugin, raw, normalized });
            }
        }
    }
}

impl Framework {
    /// The weighted sums of all scores, in the order of `nodes`.
    pub fn score(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &[NodeIndex],
        mut keep: Keep<'_>,
    ) -> Result<Vec<i64>, CycleError> {
        let keep_raw = matches!(keep, Keep::All(_));
        let mut totals = vec![0_i64; nodes.len()];
        let mut scores = vec![0_i64; nodes.len()];
        let mut same_total = 0;
        for (name, plugin, weight) in &self.scores {
            let stage = match contained(name, || plugin.prepare_score(pod, view, nodes))? {
                Prepared::Skip => continue,
                Prepared::Reject(status) => return Err(CycleError::of_status(name, &status)),
                Prepared::Ready(stage) => stage,
            };
            let same = contained(name, || stage.same_for_all())?;
            if let Some(score @ 0..=SCORE_MAX) = same.filter(|_| !keep_raw) {
                same_total += weight * score;
                keep.same(name, *weight, score);
                continue;
            }
            scores.fill(0);
            let raw = run_score(name, &*stage, &mut scores, keep_raw)?;
            add_weighted(&mut totals, &scores, *weight);
            keep.each(name, *weight, raw, &scores);
        }
        totals.iter_mut().for_each(|total| *total += same_total);
        Ok(totals)
    }
}

fn add_weighted(totals: &mut [i64], scores: &[i64], weight: i64) {
    for index in 0..totals.len().min(scores.len()) {
        // Both fit in a `u32`, which is faster to multiply.
        totals[index] += i64::from(weight as u32) * i64::from(scores[index] as u32);
    }
}

/// A score as a byte. It was checked to be from 0 to [`SCORE_MAX`].
fn brief(score: i64) -> u8 {
    score.clamp(0, SCORE_MAX) as u8
}

/// Computes and scales the scores of one plugin. Returns the raw scores if requested.
fn run_score(
    name: &Str,
    stage: &dyn Score,
    scores: &mut [i64],
    keep_raw: bool,
) -> Result<Vec<i64>, CycleError> {
    let raw = contained(name, || {
        stage.score(scores);
        let raw = if keep_raw { scores.to_vec() } else { Vec::new() };
        stage.normalize(scores);
        raw
    })?;
    if are_in_range(scores) {
        return Ok(raw);
    }
    metrics::plugin_misbehaved(name, "score_out_of_range");
    let wrong = scores.iter().find(|score| !(0..=SCORE_MAX).contains(*score));
    let reason = format!("score {} is not between 0 and {SCORE_MAX}", wrong.unwrap_or(&0));
    Err(CycleError::new(name, reason))
}

/// Whether all scores are from 0 to [`SCORE_MAX`]. This checks the sign of the score and of its
/// distance to the maximum, without branches.
fn are_in_range(scores: &[i64]) -> bool {
    let signs = |score: &i64| score | SCORE_MAX.wrapping_sub(*score);
    scores.iter().fold(0, |all, score| all | signs(score)) >= 0
}
