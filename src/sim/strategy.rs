//! What `--compare` names: the one list of built-in strategies, and configurations of the user.

use itertools::Itertools;
use serde::{Deserialize, Serialize};

use crate::api::DEFAULT_SCHEDULER;
use crate::config::EffectiveConfiguration;

/// Who places the members of databases, and with which rules.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", try_from = "String")]
pub(crate) enum Strategy {
    /// kube-scheduler's rules, with the constraints that the pods have.
    Parity,
    /// The same with topology spread constraints that it may break.
    SoftSpread,
    /// The same with constraints that keep a member pending rather than break.
    HardSpread,
    /// Soft constraints, and a descheduler that evicts the members that break them.
    Descheduler,
    /// Quorate with the defaults of its chart.
    Database,
    Repair,
    /// Quorate with the chart's `requiredLevel`.
    Required,
    RequiredRepair,
    Random,
    Exact,
}

/// A way to compare strategies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Contest {
    /// `simulate` places the pending pods once.
    Placement,
    Timeline,
    Bench,
}

/// One row of a comparison.
#[derive(Clone, Debug)]
pub(crate) struct Contender {
    pub strategy: Strategy,
    /// A file or a profile, as the user has typed it. It replaces the strategy's configuration.
    pub own: Option<(String, EffectiveConfiguration)>,
}

impl Strategy {
    const ALL: [Self; 10] = [
        Self::Parity,
        Self::SoftSpread,
        Self::HardSpread,
        Self::Descheduler,
        Self::Database,
        Self::Repair,
        Self::Required,
        Self::RequiredRepair,
        Self::Random,
        Self::Exact,
    ];

    /// The name in JSON, and the one in texts.
    fn names(self) -> [&'static str; 2] {
        match self {
            Self::Parity => ["parity", "kube-scheduler"],
            Self::SoftSpread => ["soft-spread", "soft spread"],
            Self::HardSpread => ["hard-spread", "hard spread"],
            Self::Descheduler => ["descheduler", "descheduler"],
            Self::Database => ["database", "Quorate"],
            Self::Repair => ["repair", "Quorate + repair"],
            Self::Required => ["required", "Required"],
            Self::RequiredRepair => ["required-repair", "Required + repair"],
            Self::Random => ["random", "random"],
            Self::Exact => ["exact", "best possible"],
        }
    }

    pub(crate) fn name(self) -> &'static str {
        self.names()[0]
    }

    pub(crate) fn title(self) -> &'static str {
        self.names()[1]
    }

    /// Accepts both names, and also the `schedulerName` of kube-scheduler.
    pub(crate) fn named(text: &str) -> Option<Self> {
        let is_named = |it: &Self| it.names().iter().any(|name| name.eq_ignore_ascii_case(text));
        Self::ALL.into_iter().find(is_named).or((text == DEFAULT_SCHEDULER).then_some(Self::Parity))
    }

    pub(crate) fn is_quorate(self) -> bool {
        matches!(self, Self::Database | Self::Repair | Self::Required | Self::RequiredRepair)
    }

    /// Whether a member stays pending rather than take an unsafe node.
    pub(crate) fn is_strict(self) -> bool {
        matches!(self, Self::HardSpread | Self::Required | Self::RequiredRepair)
    }

    pub(super) fn adds_constraints(self) -> bool {
        matches!(self, Self::SoftSpread | Self::HardSpread | Self::Descheduler)
    }

    pub(super) fn requires_level(self) -> bool {
        matches!(self, Self::Required | Self::RequiredRepair)
    }

    pub(super) fn repairs(self) -> bool {
        matches!(self, Self::Repair | Self::RequiredRepair)
    }
}

/// An experiment names the strategies that place its pods.
impl TryFrom<String> for Strategy {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let contest = Contest::Placement;
        contest.admit(Self::named(&text).ok_or_else(|| format!("expected {}", contest.names()))?)
    }
}

impl Contest {
    /// The error says where the strategy can take part. One that evicts needs time to pass, and
    /// the search for the best placement needs all pods at once.
    pub(crate) fn admit(self, strategy: Strategy) -> Result<Strategy, String> {
        let evicts = strategy.repairs() || strategy == Strategy::Descheduler;
        let expected = match strategy {
            _ if evicts && self != Self::Timeline => "simulate with a --timeline",
            Strategy::Exact if self != Self::Placement => "simulate without a timeline",
            Strategy::Random if self == Self::Timeline => "bench, or simulate without a timeline,",
            _ => return Ok(strategy),
        };
        Err(format!("expected {expected} for this strategy"))
    }

    pub(crate) fn strategies(self) -> impl Iterator<Item = Strategy> {
        Strategy::ALL.into_iter().filter(move |strategy| self.admit(*strategy).is_ok())
    }

    /// Its strategies, as the manual spells them.
    pub(crate) fn names(self) -> String {
        let others =
            self.strategies().filter(|it| !matches!(it, Strategy::Database | Strategy::Parity));
        let mut names = ["quorate", "kube-scheduler"].into_iter().chain(others.map(Strategy::name));
        names.join(", ")
    }
}

impl Contender {
    pub(crate) fn built_in(strategy: impl Into<Strategy>) -> Self {
        Self { strategy: strategy.into(), own: None }
    }

    /// The name in a sweep.
    pub(crate) fn name(&self) -> &str {
        self.own.as_ref().map_or(self.strategy.name(), |(name, _)| name)
    }

    /// The name in texts.
    pub(crate) fn title(&self) -> &str {
        self.own.as_ref().map_or(self.strategy.title(), |(name, _)| name)
    }
}
