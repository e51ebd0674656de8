//! How badly a database is placed: the one meaning of "better" for all moves.

use std::collections::BTreeMap;
use std::iter::Sum;

use crate::placement::map::DECLARED;
use crate::placement::{
    DeclaredDomain, FailureDomains, GroupStanding, LevelDomains, LevelStanding, Stop, Stops,
};
use crate::snapshot::{Domain, NodeIndex};

/// Less is better. A group that cannot lose any member has none, because no placement helps it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Exposure {
    /// The number of failure domains that would stop the healthy database.
    domains: usize,
    /// The number of members that would have to leave them.
    members: u32,
}

/// The domains that would stop one healthy group.
pub(crate) struct Crowding<'d> {
    levels: Vec<CrowdedLevel<'d>>,
    declared: Vec<CrowdedDomain<'d>>,
}

struct CrowdedLevel<'d> {
    level: &'d LevelDomains,
    /// How many members each domain has too many.
    surplus: BTreeMap<Domain, u32>,
    /// How many domains would be crowded even if the members were spread evenly.
    unavoidable: u32,
}

struct CrowdedDomain<'d> {
    domain: &'d DeclaredDomain,
    surplus: u32,
    is_avoidable: bool,
}

impl Exposure {
    pub(crate) fn of(group: &GroupStanding<'_>, domains: &FailureDomains) -> Self {
        Crowding::of(group, domains).exposure()
    }

    /// Whether fewer failures stop the database.
    pub(crate) fn has_fewer_stops_than(self, before: Self) -> bool {
        self.domains < before.domains
    }
}

impl Sum for Exposure {
    fn sum<I: Iterator<Item = Self>>(parts: I) -> Self {
        parts.fold(Self::default(), |sum, part| Self {
            domains: sum.domains + part.domains,
            members: sum.members + part.members,
        })
    }
}

impl<'d> Crowding<'d> {
    pub(crate) fn of(group: &GroupStanding<'_>, domains: &'d FailureDomains) -> Self {
        let stops = Stops::of(group, domains);
        let crowded = stops.own().filter(|stop| stop.surplus > 0);
        let units = &group.units;
        let levels = group.levels.iter().filter_map(|standing| {
            let level = domains.level(&standing.key)?;
            let there = crowded.clone().filter(|stop| level.key == stop.level);
            let surplus =
                there.filter_map(|stop| Some((level.column.find(stop.domain)?, stop.surplus)));
            let count = standing.domains.max(1);
            let unavoidable = units.size.saturating_sub(units.tolerance.saturating_mul(count));
            let unavoidable = unavoidable.min(count);
            Some(CrowdedLevel { level, surplus: surplus.collect(), unavoidable })
        });
        let declared = crowded.clone().filter(|stop| stop.level == DECLARED).filter_map(|stop| {
            let Stop { domain, surplus, is_avoidable, .. } = *stop;
            Some(CrowdedDomain { domain: domains.declared(domain)?, surplus, is_avoidable })
        });
        Self { levels: levels.collect(), declared: declared.collect() }
    }

    pub(crate) fn exposure(&self) -> Exposure {
        let in_levels = self.levels.iter().flat_map(|level| level.surplus.values().copied());
        let all = in_levels.chain(self.declared.iter().map(|domain| domain.surplus));
        all.map(|members| Exposure { domains: 1, members }).sum()
    }

    /// No fewer moves leave only those domains crowded that have to be.
    pub(crate) fn moves_min(&self) -> u32 {
        let in_levels = self.levels.iter().map(|level| {
            let mut surplus: Vec<u32> = level.surplus.values().copied().collect();
            surplus.sort_unstable();
            surplus.iter().rev().skip(level.unavoidable as usize).sum()
        });
        let declared = self.declared.iter().filter(|domain| domain.is_avoidable);
        in_levels.chain(declared.map(|domain| domain.surplus)).max().unwrap_or(0)
    }

    /// Whether a node is in a crowded domain.
    pub(crate) fn contains(&self, node: NodeIndex) -> bool {
        let is_crowded = |level: &CrowdedLevel<'_>| {
            level.level.domain(node).is_some_and(|domain| level.surplus.contains_key(&domain))
        };
        self.levels.iter().any(is_crowded)
            || self.declared.iter().any(|crowded| crowded.domain.hosts.contains(node))
    }
}

/// Whether a move makes the crowded domains of a level less even, or gives a domain more than its
/// even share. Fewer zones stop a database with 4-1-1 members than one with 2-2-2, but one zone
/// then has all copies of some data.
pub(crate) fn piles_up(before: &GroupStanding<'_>, after: &GroupStanding<'_>) -> bool {
    if !before.is_tolerant() {
        return false;
    }
    let tolerance = before.units.tolerance;
    let crowds = |level: &LevelStanding| {
        let sizes = level.members.iter().map(|there| there.members);
        let mut sizes: Vec<u32> = sizes.filter(|members| *members > tolerance).collect();
        sizes.sort_unstable_by(|one, other| other.cmp(one));
        sizes
    };

    before.levels.iter().zip(&after.levels).any(|(old, new)| {
        let share = after.units.size.div_ceil(new.domains.max(1)).max(tolerance);
        let mut large = new.members.iter().filter(|there| there.members > share);
        crowds(new) > crowds(old)
            || large
                .any(|now| old.members_in(now.domain).is_none_or(|then| then.members < now.members))
    })
}
