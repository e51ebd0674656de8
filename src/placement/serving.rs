//! Whether a database serves without some of its pods.

use std::collections::BTreeSet;
use std::fmt;

use super::availability::{Availability, State};
use super::gaps::Gap;
use super::standing::GroupStanding;
use super::units::{Unit, UnitKind, Units, number};
use crate::model::{Str, counted};
use crate::snapshot::Member;

/// Whether a database takes writes for all its data, after any automatic failover.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Serves {
    Yes,
    No(UnmetRequirement),
    Unknown(Gap),
}

/// A database has fewer working units than it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct UnmetRequirement {
    pub kind: UnitKind,
    pub working: u32,
    pub needed: u32,
    pub size: u32,
}

impl Serves {
    pub(crate) fn is_yes(&self) -> bool {
        *self == Self::Yes
    }

    pub(crate) fn is_no(&self) -> bool {
        matches!(self, Self::No(_))
    }
}

impl fmt::Display for Serves {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Yes => f.write_str("it has the members that it needs"),
            Self::No(UnmetRequirement { kind, working, needed, size }) => {
                let all = counted(*size as usize, kind.singular());
                write!(f, "it needs {needed} of {all} and has {working}")
            }
            Self::Unknown(gap) => gap.fmt(f),
        }
    }
}

impl GroupStanding<'_> {
    /// Whether the database serves without the pods with these uids. They can also be those of a
    /// database that it needs.
    pub(crate) fn serves_without(&self, state: State, uids: &BTreeSet<Str>) -> Serves {
        self.verdict(state, uids).1
    }

    /// The answer, and the group that decides it: this one, or one of its dependencies.
    pub(crate) fn verdict(&self, state: State, uids: &BTreeSet<Str>) -> (&Self, Serves) {
        let mut worst = (self, Serves::Yes);
        for group in std::iter::once(self).chain(&self.dependencies) {
            match group.holds_without(state, uids) {
                answer @ Serves::No(_) => return (group, answer),
                answer @ Serves::Unknown(_) if worst.1.is_yes() => worst = (group, answer),
                Serves::Yes | Serves::Unknown(_) => {}
            }
        }
        worst
    }

    /// Whether this one requirement holds.
    pub(super) fn holds_without(&self, state: State, uids: &BTreeSet<Str>) -> Serves {
        let leaving = self.units_of(uids);
        let (lost, doubtful) = match state {
            State::Now => {
                let doubtful = self.availability.doubtful.difference(&leaving).count();
                (self.lost_with(&leaving), number(doubtful))
            }
            State::Placement => {
                let waiting = self.pods.waiting.keys().filter(|uid| uids.contains(*uid));
                (number(leaving.len() + waiting.count()), 0)
            }
        };

        let Units { kind, size, tolerance, .. } = self.units;
        let working = size.saturating_sub(lost);
        if lost > tolerance {
            match &self.doubt {
                Some(Gap::Quorum | Gap::Setting(_)) if working == 0 => {}
                Some(_) if self.is_stateless_guess() && !self.lacks_units() => return Serves::Yes,
                Some(doubt) => return Serves::Unknown(doubt.clone()),
                None => {}
            }

            // Missing nodes alone do not prove an outage, because the dump may be incomplete.
            let unmet = UnmetRequirement { kind, working, needed: self.needed(), size };
            if let Some(gap) = self.gaps.iter().find(|gap| matches!(gap, Gap::Nodes(_)))
                && self.lacks_units()
                && lost.saturating_sub(doubtful) <= tolerance
            {
                return Serves::Unknown(gap.clone());
            }
            if state == State::Now
                && let Some(gap) = self.growth_excuses(uids)
            {
                return Serves::Unknown(gap);
            }
            return Serves::No(unmet);
        }

        // A custom resource can make the rule stricter, with synchronous replicas or a consensus
        // mode. Without it, Quorate assumes that a majority is enough.
        // A weak policy hides that a majority is needed.
        let sets_rule = |gap: &&Gap| {
            matches!(gap, Gap::CustomResource { sets_rule: true, .. } | Gap::WeakPolicy)
        };
        match self.gaps.iter().find(sets_rule) {
            Some(gap) if working <= size / 2 => Serves::Unknown(gap.clone()),
            _ => Serves::Yes,
        }
    }

    /// Whether the database serves now. A failover that is due does not count.
    pub(crate) fn serves(&self) -> Serves {
        match self.serves_without(State::Now, &BTreeSet::new()) {
            Serves::Yes if self.gaps.contains(&Gap::NoPrimary) => Serves::Unknown(Gap::NoPrimary),
            answer => answer,
        }
    }

    /// What the database says against its own health. Only reports know it.
    pub(crate) fn ill_health(&self) -> Option<&Gap> {
        self.gaps.iter().find(|gap| matches!(gap, Gap::Health(_)))
    }

    /// Whether so many voters or racks are missing or down that the group has no quorum, also
    /// without the members that have no data yet.
    pub(crate) fn is_down(&self) -> bool {
        self.established.as_deref().unwrap_or(self).lacks_units()
    }

    /// Whether more units are missing or down than the group can lose at its full size.
    pub(super) fn lacks_units(&self) -> bool {
        self.availability.lost > self.units.tolerance
    }

    /// Whether the group has no quorum if these pods leave their nodes now.
    pub(crate) fn stops_without(&self, leaving: &BTreeSet<Str>) -> bool {
        self.lost_with(&self.units_of(leaving)) > self.units.tolerance
    }

    /// The voters on nodes that are down, or whose rack or host counts as lost.
    pub(super) fn lost_voters(&self) -> impl Iterator<Item = &Member> {
        self.units
            .of_voters(&self.pods)
            .filter(|(_, unit)| self.availability.broken.contains(unit))
            .map(|(member, _)| member)
    }

    fn units_of(&self, uids: &BTreeSet<Str>) -> BTreeSet<Unit> {
        self.units
            .of_voters(&self.pods)
            .filter(|(member, _)| uids.contains(&member.pod.uid))
            .map(|(_, unit)| unit)
            .collect()
    }

    /// The number of lost units if these fail too.
    fn lost_with(&self, units: &BTreeSet<Unit>) -> u32 {
        let Availability { lost, broken, .. } = &self.availability;
        lost.saturating_add(number(units.difference(broken).count()))
    }
}
