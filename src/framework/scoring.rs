//! Scoring: computes, scales, weights and adds the scores of all plugins.
//!
//! kube-scheduler adds all scores up, so several small preferences can outweigh an important one.
//! That is harmless for a pod that can move, but a volume keeps a member where it is. So members
//! are scored in steps, each of which only chooses among the winners of the step before. The other
//! nodes get no more points, so the highest total still wins.
//!
//! Weights alone cannot do this. Two preferred terms with the weights 80 and 100 differ by only 40
//! points, and higher default weights would change the meaning of those that users have set.
//!
//! A weight therefore counts only within its step. RoomReserve is alone in its own, and database
//! plugins that share a step have equal weights.

use std::borrow::Cow;

use super::attempt::{CycleError, contained};
use super::framework::{Framework, WeightedScore};
use super::normalize::min_and_max;
use super::plugin::{Prepared, SCORE_MAX, Score, ScoreRole};
use crate::config::ScoreStep;
use crate::metrics;
use crate::model::Str;
use crate::snapshot::{ExtenderAnswer, NodeIndex, PodInfo, View};

/// Nodes have a similar load if they are at most this far behind the best. A point of
/// NodeResourcesFit is one percent of a node. With 5, a simulated fleet has about 6 % more fatal
/// pairs of hosts, and no more databases fit.
const SIMILAR_POINTS: i64 = 10;

/// The steps for a member: the roles that score, and how far a node may be behind to be scored.
const STEPS: [(&[ScoreRole], i64); 6] = [
    (&[ScoreRole::Safety, ScoreRole::Deciding], 0),
    (&[ScoreRole::BeforeMargin], 0),
    (&[ScoreRole::Margin], 0),
    (&[ScoreRole::ScarceRoom], 0),
    (&[ScoreRole::Background, ScoreRole::AmongLeading], 0),
    (&[ScoreRole::AmongSimilar], SIMILAR_POINTS),
];

/// The scores of one plugin for the feasible nodes.
#[derive(Clone, Debug)]
pub(crate) struct ScoreColumn {
    pub plugin: Str,
    pub weight: i64,
    pub raw: Vec<i64>,
    /// From 0 to 100, before the weight.
    pub normalized: Vec<i64>,
}

/// Which scores are kept besides their sums.
#[derive(Debug)]
pub(crate) enum Keep<'a> {
    Nothing,
    /// Only what is needed to report the score of each plugin for a node.
    Brief(&'a mut Vec<BriefColumn>),
    All(&'a mut Vec<ScoreColumn>),
}

/// The scores of a plugin with one byte per node, because each decision of the daemon keeps some.
#[derive(Clone, Debug)]
pub(crate) struct BriefColumn {
    pub plugin: Str,
    weight: i64,
    scores: BriefScores,
}

#[derive(Clone, Debug)]
enum BriefScores {
    Same(u8),
    Each(Vec<u8>),
}

/// The weighted scores of some plugins, added up for each node.
struct Totals<'a> {
    /// The nodes that are still scored.
    nodes: Cow<'a, [NodeIndex]>,
    /// Their positions among all nodes. None while they are all.
    positions: Option<Vec<usize>>,
    /// What these nodes have got since they were chosen.
    sums: Vec<i64>,
    /// What each of them has got besides `sums`.
    same: i64,
    /// What all nodes had before that. Empty while no node has dropped out.
    earlier: Vec<i64>,
    /// The scores of the last plugin. The next one reuses the memory.
    scores: Vec<i64>,
}

impl ScoreRole {
    /// The position of its step. A role that does not count for members comes last.
    pub(crate) fn step(self) -> usize {
        STEPS.iter().take_while(|(roles, _)| !roles.contains(&self)).count()
    }
}

impl From<ScoreStep> for ScoreRole {
    fn from(step: ScoreStep) -> Self {
        match step {
            ScoreStep::Preference => Self::Deciding,
            ScoreStep::Load => Self::Background,
        }
    }
}

impl BriefColumn {
    /// The different scores of the nodes, before the weight.
    pub(crate) fn distinct(&self) -> impl Iterator<Item = i64> {
        let is_given = |score: &i64| match &self.scores {
            BriefScores::Same(same) => *same == brief(*score),
            BriefScores::Each(scores) => scores.contains(&brief(*score)),
        };
        (0..=SCORE_MAX).filter(is_given)
    }

    /// What the plugin added to the total of a node, given by its index.
    pub(crate) fn at(&self, place: usize) -> i64 {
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
                columns.push(ScoreColumn { plugin, weight, raw, normalized });
            }
        }
    }
}

impl Framework {
    /// The weighted sums of all scores, in the order of `nodes`. [`ScoreRole`] says which nodes a
    /// plugin scores.
    pub(crate) fn score(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
        nodes: &[NodeIndex],
        mut keep: Keep<'_>,
    ) -> Result<Vec<i64>, CycleError> {
        let roles = self.score_roles(pod, view)?;
        let all = || self.scores.iter().zip(roles.iter().map(|(_, role)| role));
        let mut totals = Totals::new(nodes);
        let answer = view.extender_answer(pod);
        let is_early = |role: &ScoreRole| answer.is_some() && *role == ScoreRole::Safety;
        if let Some(answer) = answer {
            for (score, _) in all().filter(|(_, role)| is_early(role)) {
                totals.add(score, pod, view, &mut keep)?;
            }
            totals.keep_leaders(0);
            totals.add_extenders(answer, view);
        }

        let scores = || all().filter(|(_, role)| !is_early(role));
        if is_scored_in_steps(pod, view, &roles) {
            for (number, (step, behind)) in STEPS.into_iter().enumerate() {
                // The points of extenders belong to the first step.
                if number > 0 {
                    totals.keep_leaders(behind);
                }
                for (score, _) in scores().filter(|(_, role)| step.contains(role)) {
                    totals.add(score, pod, view, &mut keep)?;
                }
            }
            return Ok(totals.take_all());
        }

        let mut background = Totals::new(nodes);
        let mut among_leading = Vec::new();
        for (score, role) in scores() {
            match role {
                ScoreRole::Safety | ScoreRole::Deciding => {
                    totals.add(score, pod, view, &mut keep)?
                }
                ScoreRole::Background | ScoreRole::Convenience => {
                    background.add(score, pod, view, &mut keep)?;
                }
                _ => among_leading.push(score),
            }
        }
        if !among_leading.is_empty() {
            totals.keep_leaders(0);
        }
        for score in among_leading {
            totals.add(score, pod, view, &mut keep)?;
        }
        let mut totals = totals.take_all();
        totals.iter_mut().zip(background.take_all()).for_each(|(total, sum)| *total += sum);
        Ok(totals)
    }

    pub(crate) fn reason_to_avoid(&self, plugin: &Str, score: i64) -> Option<&'static str> {
        let found = self.scores.iter().find(|weighted| weighted.name == *plugin)?;
        contained(plugin, || found.plugin.reason_to_avoid(score)).ok()?
    }

    /// The name of each score plugin, and its role for this pod.
    pub(crate) fn score_roles(
        &self,
        pod: &PodInfo,
        view: &View<'_>,
    ) -> Result<Vec<(&Str, ScoreRole)>, CycleError> {
        let mut roles = Vec::with_capacity(self.scores.len());
        for WeightedScore { name, plugin, role, .. } in &self.scores {
            match contained(name, || plugin.score_role_in(pod, view))? {
                ScoreRole::Safety => roles.push((name, ScoreRole::Safety)),
                own => roles.push((name, role.unwrap_or(own))),
            }
        }
        // No weight lets a user's score outvote safety: it counts in the step after that.
        if roles.iter().any(|(_, role)| *role == ScoreRole::Safety) {
            for (score, (_, role)) in self.scores.iter().zip(&mut roles) {
                if score.is_own && *role == ScoreRole::Deciding {
                    *role = ScoreRole::BeforeMargin;
                }
            }
        }
        Ok(roles)
    }
}

/// A profile without the scores for databases adds up as kube-scheduler does, also for a member.
fn is_scored_in_steps(pod: &PodInfo, view: &View<'_>, roles: &[(&Str, ScoreRole)]) -> bool {
    let of_databases = [ScoreRole::ScarceRoom, ScoreRole::Margin, ScoreRole::AmongSimilar];
    roles.iter().any(|(_, role)| of_databases.contains(role)) && !view.memberships(pod).is_empty()
}

impl<'a> Totals<'a> {
    fn new(nodes: &'a [NodeIndex]) -> Self {
        Self {
            nodes: nodes.into(),
            positions: None,
            sums: vec![0; nodes.len()],
            same: 0,
            earlier: Vec::new(),
            scores: Vec::new(),
        }
    }

    /// Stops scoring the nodes that are more than so many points behind the best.
    fn keep_leaders(&mut self, behind: i64) {
        // No plugin has told the nodes apart since the last call.
        if self.scores.is_empty() {
            return;
        }
        self.scores.clear();
        let (lowest, highest) = min_and_max(&self.sums);
        if lowest >= highest - behind {
            return;
        }

        let mut leading = Vec::with_capacity(self.sums.len());
        leading.extend((0..self.sums.len()).filter(|at| self.sums[*at] >= highest - behind));
        self.earlier = self.take_all();
        self.sums = vec![0; leading.len()];
        self.nodes = leading.iter().map(|at| self.nodes[*at]).collect();
        if let Some(positions) = &self.positions {
            leading.iter_mut().for_each(|at| *at = positions[*at]);
        }
        self.positions = Some(leading);
    }

    /// Takes the totals out, also those of the nodes that have dropped out.
    fn take_all(&mut self) -> Vec<i64> {
        let same = std::mem::take(&mut self.same);
        let mut sums = std::mem::take(&mut self.sums);
        sums.iter_mut().for_each(|sum| *sum += same);
        let Some(positions) = &self.positions else { return sums };
        positions.iter().zip(sums).for_each(|(at, sum)| self.earlier[*at] += sum);
        std::mem::take(&mut self.earlier)
    }

    /// A score for each node, from the scores of the nodes at these positions.
    fn spread_out(&self, positions: &[usize], scores: &[i64]) -> Vec<i64> {
        let mut all = vec![0; self.earlier.len()];
        positions.iter().zip(scores).for_each(|(position, score)| all[*position] = *score);
        all
    }

    /// The lowest score counts as 0, or a negative one could put a node behind those that have
    /// dropped out.
    fn add_extenders(&mut self, answer: &ExtenderAnswer, view: &View<'_>) {
        let score = |node: &NodeIndex| answer.accepted.get(view.nodes().name(*node)).copied();
        self.scores = self.nodes.iter().map(|node| score(node).unwrap_or(0)).collect();
        let lowest = self.scores.iter().copied().min().unwrap_or(0);
        for (sum, score) in self.sums.iter_mut().zip(&self.scores) {
            // This leaves room for the points of all plugins.
            *sum += score.saturating_sub(lowest).min(i64::MAX / 2);
        }
    }

    fn add(
        &mut self,
        score: &WeightedScore,
        pod: &PodInfo,
        view: &View<'_>,
        keep: &mut Keep<'_>,
    ) -> Result<(), CycleError> {
        let WeightedScore { name, plugin, weight, .. } = score;
        let stage = match contained(name, || plugin.prepare_score(pod, view, &self.nodes))? {
            Prepared::Skip => return Ok(()),
            Prepared::Reject(status) => return Err(CycleError::of_status(name, &status)),
            Prepared::Ready(stage) => stage,
        };
        let keep_raw = matches!(keep, Keep::All(_));
        let same = contained(name, || stage.same_for_all())?;
        let needs_column = keep_raw || self.positions.is_some() && !matches!(keep, Keep::Nothing);
        if !needs_column && let Some(score @ 0..=SCORE_MAX) = same {
            self.same += weight * score;
            keep.same(name, *weight, score);
            return Ok(());
        }

        self.scores.clear();
        self.scores.resize(self.nodes.len(), 0);
        let raw = run_score(name, &*stage, &mut self.scores, keep_raw)?;
        add_weighted(&mut self.sums, &self.scores, *weight);
        match &self.positions {
            _ if matches!(keep, Keep::Nothing) => {}
            None => keep.each(name, *weight, raw, &self.scores),
            Some(positions) => {
                let raw = if keep_raw { self.spread_out(positions, &raw) } else { raw };
                keep.each(name, *weight, raw, &self.spread_out(positions, &self.scores));
            }
        }
        Ok(())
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
