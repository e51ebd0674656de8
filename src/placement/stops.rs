//! Which single failures stop a database. Maps, figures and statuses ask [`Stops::of`].
//!
//! Counting the members in each domain is not enough. Kafka also stops if its ZooKeeper does, and
//! an outage is not certain if the quorum rule is in doubt. If each report handled these cases
//! itself, the reports would contradict each other. So this module lists the stopping domains of a
//! group and its dependencies once, and marks whether each is certain and avoidable.

use std::collections::BTreeSet;

use super::map::DECLARED;
use super::{FailureDomains, Gap, GroupStanding, Quota, Serves};
use crate::model::Str;
use crate::snapshot::NodeSet;

/// The failure domains that stop one group, and what is not known about it.
pub(crate) struct Stops<'g> {
    group: &'g GroupStanding<'g>,
    /// The domains that stop the group itself, the widest level first, and then those that stop
    /// each database that it depends on.
    all: Vec<Stop<'g>>,
}

/// A domain whose loss takes more members than a group can lose.
#[derive(Clone, Copy)]
pub(crate) struct Stop<'g> {
    /// The node label that defines the domain, or [`DECLARED`] for one from an Infrastructure file.
    pub level: &'g str,
    pub domain: &'g Str,
    /// The group that would have too few members: the examined group, or one that it depends on.
    pub short: &'g GroupStanding<'g>,
    /// Whether some placement survives each loss at this level.
    pub is_avoidable: bool,
    /// False if the database may serve anyway, because its rule is in doubt.
    pub is_certain: bool,
    /// How many members have to leave the domain. It is 0 if the domain stops the group only
    /// because other members are missing or down.
    pub surplus: u32,
}

/// How safe a database is. Worse ratings sort first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rating {
    Down,
    /// One failure domain would stop it.
    AtRisk,
    /// It can lose no member, or the cluster has only one host.
    Fragile,
    Unknown,
    /// It is safe if its rule is guessed right.
    Guessed,
    Safe,
}

/// What a rating follows from. A group has these facts, and so has its copy in a map.
pub(super) struct Findings {
    pub is_stopped: bool,
    pub lacks_members: bool,
    pub is_at_risk: bool,
    pub is_fragile: bool,
    pub has_unknowns: bool,
    pub is_guess: bool,
}

impl Findings {
    pub(super) fn rating(self) -> Rating {
        match self {
            Self { is_stopped: true, .. } => Rating::Down,
            Self { lacks_members: true, .. } => Rating::Unknown,
            Self { is_at_risk: true, .. } => Rating::AtRisk,
            Self { is_fragile: true, .. } => Rating::Fragile,
            Self { has_unknowns: true, .. } => Rating::Unknown,
            Self { is_guess: true, .. } => Rating::Guessed,
            _ => Rating::Safe,
        }
    }
}

impl<'g> Stops<'g> {
    /// Collects the domains whose loss stops the group or a database that it needs. A level with a
    /// single domain is left out, because no placement survives that loss.
    pub(crate) fn of(group: &'g GroupStanding<'g>, domains: &FailureDomains) -> Self {
        let needed = std::iter::once(group).chain(&group.dependencies);
        let all =
            needed.flat_map(|short| in_levels(short, domains).chain(declared(short, domains)));
        Self { group, all: all.collect() }
    }

    /// Recomputes which stops are avoidable if the group can use only these nodes, for example
    /// because of a node selector.
    pub(crate) fn confined_to(mut self, usable: &NodeSet, domains: &FailureDomains) -> Self {
        let units = &self.group.units;
        for stop in self.all.iter_mut().filter(|stop| stop.short.key == self.group.key) {
            stop.is_avoidable = match (domains.level(stop.level), domains.declared(stop.domain)) {
                (Some(level), _) => {
                    Quota::new(units.size, units.tolerance, level.count(usable)).feasible
                }
                (None, domain) => domain.is_some_and(|domain| !usable.is_subset(&domain.hosts)),
            };
        }
        self
    }

    /// All domains that may stop the group, also if it can never lose a member.
    pub(crate) fn all(&self) -> &[Stop<'g>] {
        &self.all
    }

    /// The domains that may stop the group. Empty if it could not lose a member even when complete,
    /// because then its placement is not to blame.
    pub(crate) fn possible(&self) -> impl Iterator<Item = &Stop<'g>> + Clone {
        if self.group.is_tolerant() { self.all.iter() } else { [].iter() }
    }

    /// Like `possible`, without the domains that stop a dependency. Moving the group's own members
    /// helps only against the domains that remain.
    pub(crate) fn own(&self) -> impl Iterator<Item = &Stop<'g>> + Clone {
        self.possible().filter(|stop| stop.short.key == self.group.key)
    }

    /// The domains that are certain to stop the group, without duplicates, the widest level first.
    pub(crate) fn certain(&self) -> Vec<Stop<'g>> {
        let mut seen = BTreeSet::new();
        let is_new = |stop: &Stop<'g>| stop.is_certain && seen.insert((stop.level, stop.domain));
        let mut found: Vec<Stop<'g>> = self.possible().copied().filter(is_new).collect();
        found.sort_by_key(|stop| (self.rank(stop), stop.level));
        found
    }

    /// A sort key for the level of a stop: the widest is first, and declared domains are last.
    pub(crate) fn rank(&self, stop: &Stop<'_>) -> usize {
        self.group.levels.iter().take_while(|level| level.key != stop.level).count()
    }

    /// One phrase for each thing that is not known about the group. The list is complete only if
    /// the standing was computed with `State::Now`.
    pub(crate) fn unknown(&self) -> Vec<String> {
        let GroupStanding { key, definition, gaps, .. } = self.group;
        let guess = || format!("the rule of {} is a guess", key.cluster);
        gaps.iter().map(ToString::to_string).chain(definition.rule_is_guess.then(guess)).collect()
    }

    /// The first unknown fact that leaves it open whether the loss of some domain stops the
    /// database.
    pub(super) fn open_doubt(&self) -> Option<&'g Gap> {
        let open = self.all.iter().filter(|stop| !stop.is_certain).map(|stop| stop.short);
        open.filter(|short| !short.is_stateless_guess()).find_map(|short| short.doubt.as_ref())
    }

    pub(crate) fn rating(&self) -> Rating {
        let group = self.group;
        Findings {
            is_stopped: matches!(group.serves(), Serves::No(_)),
            lacks_members: group.is_down(),
            is_at_risk: self.possible().any(|stop| stop.is_certain),
            is_fragile: group.may_lose() == 0 || group.has_only_host,
            has_unknowns: !group.gaps.is_empty() || self.open_doubt().is_some(),
            is_guess: group.definition.rule_is_guess,
        }
        .rating()
    }
}

fn in_levels<'g>(
    group: &'g GroupStanding<'g>,
    domains: &FailureDomains,
) -> impl Iterator<Item = Stop<'g>> {
    let levels = group.levels.iter().filter(|standing| !standing.lost_by.is_empty());
    let levels = levels.filter_map(|standing| Some((standing, domains.level(&standing.key)?)));
    levels.flat_map(move |(standing, level)| {
        let surplus = group.units.surplus(group.units.tolerance, |node| level.domain(node));
        standing.lost_by.iter().map(move |domain| {
            let number = level.column.find(domain);
            Stop {
                level: &standing.key,
                domain,
                short: group,
                is_avoidable: standing.quota.feasible,
                is_certain: group.surely_stops(|node| level.domain(node) == number),
                surplus: number.and_then(|number| surplus.get(&number)).copied().unwrap_or(0),
            }
        })
    })
}

fn declared<'g>(
    group: &'g GroupStanding<'g>,
    domains: &FailureDomains,
) -> impl Iterator<Item = Stop<'g>> {
    group.lost_by_declared.iter().filter_map(move |domain| {
        let hosts = &domains.declared(domain)?.hosts;
        let inside = |node| hosts.contains(node).then_some(());
        Some(Stop {
            level: DECLARED,
            domain,
            short: group,
            is_avoidable: group.is_tolerant() && !group.eligible.is_subset(hosts),
            is_certain: group.surely_stops(|node| hosts.contains(node)),
            surplus: group.units.surplus(group.units.tolerance, inside).into_values().sum(),
        })
    })
}
