//! Which failure domains have too many members of a database, and how many members have to leave.

use std::collections::BTreeMap;

use crate::placement::{DeclaredDomain, FailureDomains, GroupStanding, LevelDomains};
use crate::snapshot::{Domain, NodeIndex};

/// The crowded domains of one database.
pub(super) struct Crowding<'d> {
    levels: Vec<CrowdedLevel<'d>>,
    declared: Vec<(&'d DeclaredDomain, u32)>,
}

struct CrowdedLevel<'d> {
    level: &'d LevelDomains,
    /// How many members each domain has too many.
    surplus: BTreeMap<Domain, u32>,
    /// Whether some placement crowds no domain. Otherwise one domain stays crowded.
    is_feasible: bool,
}

/// What is left to do for some databases. Less is better.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct RemainingWork {
    /// How many members too many there are in all domains. 0 if no move can help any more.
    pub surplus: u32,
    /// The number of single failures that stop a database.
    pub stops: usize,
    /// No plan has fewer moves.
    pub moves_min: u32,
}

impl<'d> Crowding<'d> {
    pub(super) fn of(group: &GroupStanding<'_>, domains: &'d FailureDomains) -> Self {
        let limit = group.units.tolerance;
        // Members that are missing or down have to come back first.
        if !group.is_tolerant() || group.placed < group.size || !group.availability.down.is_empty()
        {
            return Self { levels: Vec::new(), declared: Vec::new() };
        }
        let levels = group.spread_levels().filter_map(|standing| {
            let level = domains.level(&standing.key)?;
            let surplus = group.units.surplus(limit, |node| level.domain(node));
            let is_feasible = standing.quota.feasible;
            (!surplus.is_empty()).then_some(CrowdedLevel { level, surplus, is_feasible })
        });
        let declared = domains.declared.iter().filter_map(|domain| {
            if group.eligible.is_subset(&domain.hosts) {
                return None;
            }
            let there = |node| domain.hosts.contains(node).then_some(());
            let surplus = group.units.surplus(limit, there);
            Some((domain, *surplus.get(&())?))
        });
        Self { levels: levels.collect(), declared: declared.collect() }
    }

    /// What is left to do so that no domain is crowded that need not be.
    pub(super) fn need(&self) -> RemainingWork {
        let levels = self.levels.iter().map(CrowdedLevel::moves_min);
        let declared = self.declared.iter().map(|(_, surplus)| *surplus);
        levels.chain(declared).fold(RemainingWork::default(), |need, surplus| RemainingWork {
            surplus: need.surplus + surplus,
            moves_min: need.moves_min.max(surplus),
            stops: 0,
        })
    }

    /// Whether a node is in a crowded domain.
    pub(super) fn contains(&self, node: NodeIndex) -> bool {
        let is_crowded = |level: &CrowdedLevel<'_>| {
            level.level.domain(node).is_some_and(|domain| level.surplus.contains_key(&domain))
        };
        self.levels.iter().any(is_crowded)
            || self.declared.iter().any(|(domain, _)| domain.hosts.contains(node))
    }
}

impl CrowdedLevel<'_> {
    fn moves_min(&self) -> u32 {
        let all: u32 = self.surplus.values().sum();
        let most = self.surplus.values().max().copied().unwrap_or(0);
        if self.is_feasible { all } else { all - most }
    }
}

impl RemainingWork {
    /// What is left to do for this database and for others.
    pub(super) fn and(self, other: Self) -> Self {
        Self {
            surplus: self.surplus + other.surplus,
            stops: self.stops + other.stops,
            moves_min: self.moves_min.max(other.moves_min),
        }
    }
}

/// The domains that would stop a database now, each with its level. Databases that can never lose a
/// member do not count, nor do those that are down, nor levels with a single domain.
pub(super) fn stopping<'g>(group: &'g GroupStanding<'_>) -> Vec<(&'g str, &'g str)> {
    if !group.is_tolerant() || group.is_down() {
        return Vec::new();
    }
    let levels = group.stopping_levels();
    let levels =
        levels.flat_map(|level| level.lost_by.iter().map(|domain| (&*level.key, &**domain)));
    levels.chain(group.lost_by_declared.iter().map(|domain| ("", &**domain))).collect()
}
