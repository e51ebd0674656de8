//! Reports on databases: an event if a member had to be placed in a domain whose failure stops its
//! group, and the metrics of all groups.
//!
//! These are not effects of the scheduler, because no decision depends on them, and `analysis`
//! writes their text.

use std::time::Duration;

use super::questions::Question;
use crate::analysis::audit::degraded;
use crate::analysis::problems::Problems;
use crate::groups::{Preset, Presets};
use crate::metrics::{self, ClusterFigures, LevelFigures};
use crate::model::Instant;
use crate::placement::{Rating, Survey, Topology, TopologyMemo, Totals};
use crate::scheduler::{Note, SCHEDULED, Scheduler};
use crate::snapshot::View;

/// How often all groups are counted.
const SURVEY_EVERY: Duration = Duration::from_secs(30);
/// How many groups are counted at a time. This takes some milliseconds, in which nothing is
/// scheduled.
const GROUPS_PER_TURN: usize = 500;
/// How long a count waits for the next turn if nothing else happens.
pub(super) const SURVEY_TURN_MAX: Duration = Duration::from_secs(1);
/// The reason of the event.
const DEGRADED: &str = "QuorumDegraded";

/// Looks at the groups.
#[derive(Debug)]
pub(super) struct Exposed {
    domains: TopologyMemo,
    presets: Vec<Preset>,
    survey: Survey,
    /// What the running survey has found so far.
    problems: Option<Problems>,
    next_survey: Instant,
}

impl Exposed {
    pub(super) fn new(topology: Topology, presets: &Presets) -> Self {
        Self {
            domains: TopologyMemo::new(topology),
            // A test ensures that all presets are valid.
            presets: presets.all().unwrap_or_default(),
            survey: Survey::default(),
            problems: None,
            next_survey: Instant::default(),
        }
    }

    /// The additional events for a pod that was bound.
    pub(super) fn beside(&self, note: &Note, scheduler: &Scheduler) -> Vec<Note> {
        if &*note.reason != SCHEDULED {
            return Vec::new();
        }
        let view = scheduler.cache().snapshot.view();
        let found = degraded(&view, &self.domains.domains(&view), &self.presets, &note.uid);
        let notes = found.into_iter().map(|degraded| {
            metrics::degraded_placement(&degraded.level);
            let text = degraded.text.into();
            Note { type_: "Warning".into(), reason: DEGRADED.into(), text, ..note.clone() }
        });
        notes.collect()
    }

    pub(super) fn answer(&self, question: Question, scheduler: &Scheduler) {
        let view = scheduler.cache().snapshot.view();
        question(&view, &self.domains.domains(&view));
    }

    /// Whether a count is in progress, so that the next turn should come soon.
    pub(super) fn is_surveying(&self) -> bool {
        self.survey.is_running()
    }

    /// Counts some groups, if it is time.
    pub(super) fn survey(&mut self, scheduler: &Scheduler, now: Instant) {
        if now < self.next_survey && !self.survey.is_running() {
            return;
        }
        if !self.survey.is_running() {
            self.next_survey = now.plus(SURVEY_EVERY);
        }
        let view = scheduler.cache().snapshot.view();
        let domains = self.domains.domains(&view);
        let problems = self.problems.take();
        let mut problems = problems.unwrap_or_else(|| Problems::new(&view, jiff::Timestamp::now()));
        let totals = self.survey.step(&view, &domains, GROUPS_PER_TURN, |group, stops| {
            problems.add(&view, group, stops);
        });
        match totals {
            Some(totals) => {
                metrics::problems(&problems.ranked());
                export(&totals, &view);
            }
            None => self.problems = Some(problems),
        }
    }
}

fn export(totals: &Totals, view: &View<'_>) {
    let pairs = totals.pair_risk(view);
    let cluster = ClusterFigures {
        groups: totals.groups,
        two_hosts_loss_probability: pairs.p_any_lost,
        copysets: pairs.copysets,
        scatter_width_mean: pairs.scatter_width_mean,
        scatter_width_max: pairs.scatter_width_max,
        primaries_max: totals.primaries(view).max,
    };
    let levels = totals.levels.iter().map(|(level, found)| {
        let figures = LevelFigures {
            groups_lost_by_one_domain: found.lost_by_one_domain,
            groups_degraded: found.degraded,
            quorums_lost_max: found.lost.values().copied().max().unwrap_or(0),
            quorums_lost_sum: found.lost.values().sum(),
        };
        (&**level, figures)
    });
    export_databases(totals);
    metrics::group_health(totals.down, totals.unknown);
    metrics::exposure(&cluster, levels);
}

fn export_databases(totals: &Totals) {
    let rated = |wanted| totals.databases.values().filter(move |(rating, _)| *rating == wanted);
    let verdicts = [
        ("down", Rating::Down),
        ("at_risk", Rating::AtRisk),
        ("fragile", Rating::Fragile),
        ("unknown", Rating::Unknown),
        ("guessed", Rating::Guessed),
        ("safe", Rating::Safe),
    ];
    let by_verdict = verdicts.map(|(name, rating)| (name, rated(rating).count()));
    let by_level = totals.levels.keys().map(|level| {
        (&**level, rated(Rating::AtRisk).filter(|(_, levels)| levels.contains(level)).count())
    });
    metrics::databases(&by_verdict, &Vec::from_iter(by_level));
}
