//! What a report says about a database that loses some pods.
//!
//! Enough members may be left, and the answer still be open: a fact is missing, or no operator is
//! there to fail over. `what-if lose`, `drain` and `upgrade` only sort these answers.

use std::collections::BTreeSet;

use super::map::DECLARED;
use super::{Gap, GroupStanding, HOST, Serves, State, UnmetRequirement};
use crate::model::Str;
use crate::snapshot::NodeSet;

/// What fails when a database loses pods. In an eviction nothing does, which is the default.
#[derive(Clone, Copy, Default)]
pub(crate) struct Cause<'a> {
    pub hosts: Option<&'a NodeSet>,
    /// The node labels by which these hosts were named, or [`DECLARED`].
    pub levels: &'a [&'a str],
}

pub(crate) enum Answer<'g> {
    /// The database does not serve even with these pods.
    Down,
    /// `short` is the group that lacks members: this one, or one that it needs.
    Stops {
        short: &'g GroupStanding<'g>,
        unmet: UnmetRequirement,
    },
    /// Something that Quorate sees speaks for a stop, but does not prove it.
    MayStop(Gap),
    /// Nothing speaks for a stop, but this missing fact could hide one.
    Unknown(Gap),
    Serves,
}

impl GroupStanding<'_> {
    /// The group must come from a [`Census`](super::Census), which knows its operator.
    pub(crate) fn answer(&self, uids: &BTreeSet<Str>, cause: Cause<'_>) -> Answer<'_> {
        let without_rule = if uids.is_empty() { None } else { self.pods.why_without_rule() };
        let doubt = self.failover_doubt(uids, cause).or(without_rule.cloned().map(Gap::Setting));
        match (self.serves(), self.verdict(State::Now, uids), doubt) {
            (Serves::No(_), ..) => Answer::Down,
            (_, (short, Serves::No(unmet)), _) => Answer::Stops { short, unmet },
            (_, (_, Serves::Unknown(gap)), _) | (Serves::Unknown(gap), ..) | (.., Some(gap)) => {
                Answer::MayStop(gap)
            }
            (Serves::Yes, (_, Serves::Yes), None) => {
                let gap = self.gaps.iter().find(|gap| gap.bears_on(cause, !uids.is_empty()));
                gap.cloned().map_or(Answer::Serves, Answer::Unknown)
            }
        }
    }

    /// Why the operator may promote no replica, if the primary is among these pods.
    fn failover_doubt(&self, uids: &BTreeSet<Str>, cause: Cause<'_>) -> Option<Gap> {
        let operator = self.operator.as_ref()?;
        if !self.awaits_operator_without(uids) {
            return None;
        }
        let is_lost = |node: &_| cause.hosts.is_some_and(|hosts| hosts.contains(*node));
        match operator.nodes.as_slice() {
            [] => Some(Gap::NoOperator),
            nodes => nodes.iter().all(is_lost).then(|| Gap::OperatorLost((&operator.name).into())),
        }
    }
}

impl Gap {
    /// Whether this missing fact could stop a database that seems to have enough members left.
    fn bears_on(&self, Cause { levels, hosts }: Cause<'_>, loses_members: bool) -> bool {
        match self {
            // These members count as lost already, so the real outcome cannot be worse.
            Self::Nodes(_) | Self::NewMembers(_) => false,
            // The real database can lose at least as many members as the assumed rule says.
            Self::Quorum | Self::Release => false,
            // These matter only if the primary goes: see `failover_doubt`.
            Self::NoOperator | Self::OperatorLost(_) => false,
            Self::DataLocation | Self::Dependency(_) | Self::Overlay => true,
            Self::NoPod(_) | Self::NoPrimary | Self::NoExampleNode | Self::ScaledToZero(_) => true,
            Self::FirstVolume | Self::Shortfall(_) => true,
            // These leave open which members fail. An eviction names them.
            Self::Provisioner(_) => !levels.is_empty(),
            Self::Zone(_) => levels.iter().any(|level| *level != HOST),
            Self::Label { key, .. } => levels.iter().any(|it| key == it || *it == DECLARED),
            // A drain has a list of its own for this.
            Self::Health(_) => loses_members && hosts.is_some(),
            Self::CustomResource { .. }
            | Self::Unlisted(_)
            | Self::WeakPolicy
            | Self::Unparsed
            | Self::Forbidden(_)
            | Self::Copies(_)
            | Self::Roles(_)
            | Self::Setting(_) => loses_members,
        }
    }
}
