//! Which results of a drain or an upgrade fail a CI job.

use super::Failure;
use super::failure::IGNORED_POLICY;
use super::upgrade::{Kind, LOST_DATA, Obstacle, UpgradeReport};

/// A reason for a drain or an upgrade to fail a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum DrainGate {
    /// A database may be down, or lose data in an upgrade. In `drain`, even a restart counts.
    Stop,
    /// A database would stop, and is not only down while one pod restarts.
    Outage,
    /// A drain would not complete, or may not.
    Blocked,
    /// A database would lose data for good.
    LostData,
    /// A member of a database would stay pending.
    Pending,
    /// Nothing: the exit code is 0 for each answer.
    None,
}

impl DrainGate {
    /// A drain restarts each single instance on the node, so `Stop` would fail nearly all drains.
    pub(crate) const OF_DRAIN: &[Self] = &[Self::Outage, Self::Blocked, Self::LostData];
    pub(crate) const OF_UPGRADE: &[Self] = &[Self::Stop, Self::Blocked, Self::LostData];

    fn fails(self, obstacle: &Obstacle) -> bool {
        let is_open = obstacle.accepted.is_none();
        match self {
            Self::Stop => is_open && !obstacle.kind.is_of_drain() && obstacle.kind != Kind::Pending,
            Self::Outage => is_open && obstacle.kind == Kind::Stops,
            Self::Blocked => is_open && obstacle.kind.is_of_drain(),
            Self::LostData => obstacle.kind == Kind::LosesData && obstacle.loss_accepted.is_none(),
            Self::Pending => is_open && obstacle.kind == Kind::Pending,
            Self::None => false,
        }
    }
}

impl Kind {
    fn noun(self) -> &'static str {
        match self {
            Self::LosesData => "a loss of data",
            Self::Stops => "an outage",
            Self::Blocks => "a blocked drain",
            Self::MayStop => "possible downtime",
            Self::MayBlock => "a drain that may hang",
            Self::Pending => "a pending member",
        }
    }
}

impl Failure {
    pub(crate) fn of_upgrade(report: &UpgradeReport, gates: &[DrainGate]) -> Self {
        Self::of_obstacles(report.obstacles.iter().chain(&report.stranded), gates)
    }

    pub(crate) fn of_obstacles<'a>(
        obstacles: impl IntoIterator<Item = &'a Obstacle>,
        gates: &[DrainGate],
    ) -> Self {
        let mut failure = Self { is_of_obstacles: true, ..Self::default() };
        let failing = obstacles.into_iter().filter(|it| gates.iter().any(|gate| gate.fails(it)));
        failing.for_each(|obstacle| failure.add_obstacle(obstacle));
        failure
    }

    /// The ignored policy may be stricter than all that the forecast has checked.
    pub(crate) fn with_policy(mut self, is_ignored: bool, gates: &[DrainGate]) -> Self {
        if is_ignored && !gates.contains(&DrainGate::None) {
            self.add(IGNORED_POLICY, "", None);
        }
        self
    }

    fn add_obstacle(&mut self, obstacle: &Obstacle) {
        let prefix = if obstacle.kind == Kind::LosesData { LOST_DATA } else { "" };
        // The file of `--accept` has no keys of several words, such as the names of two budgets.
        let name = Some(obstacle.name()).filter(|name| !name.contains(' '));
        self.add(obstacle.kind.noun(), prefix, name);
    }
}
