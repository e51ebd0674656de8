//! Which single failures stop a database. Every command, figure and status asks [`Stops::of`].
//!
//! Counting the members in each domain is not enough. A database also stops with one that it
//! needs, such as Kafka with its ZooKeeper, and a domain only *may* stop it if its rule is in
//! doubt. Callers that each apply some of these rules contradict each other.

use std::collections::BTreeSet;

use super::map::DECLARED;
use super::{FailureDomains, Gap, GroupStanding, Quota, Serves};
use crate::model::Str;
use crate::snapshot::NodeSet;

/// The failure domains that stop one group, and what is not known about it.
pub(crate) struct Stops<'g> {
    group: &'g GroupStanding<'g>,
    /// Its own come first, the widest level first. Then come those of each dependency.
    all: Vec<Stop<'g>>,
}

/// A domain whose loss takes more members than a group can lose.
#[derive(Clone, Copy)]
pub(crate) struct Stop<'g> {
    /// The node label, or [`DECLARED`].
    pub level: &'g str,
    pub domain: &'g Str,
    /// The group that lacks members then: the one that was asked about, or one that it needs.
    pub short: &'g GroupStanding<'g>,
    /// Whether some placement survives each loss at this level.
    pub is_avoidable: bool,
    /// False if the database may serve anyway, because its rule is in doubt.
    pub is_certain: bool,
    /// How many members have to leave the domain. It is 0 if the domain stops the group only
    /// because other members are missing or down.
    pub surplus: u32,
}

/// How a database stands, the worst first.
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

impl<'g> Stops<'g> {
    /// A level with a single domain is left out: its loss stops everything.
    pub(crate) fn of(group: &'g GroupStanding<'g>, domains: &FailureDomains) -> Self {
        let needed = std::iter::once(group).chain(&group.dependencies);
        let all =
            needed.flat_map(|short| in_levels(short, domains).chain(declared(short, domains)));
        Self { group, all: all.collect() }
    }

    /// For a group that can use only these nodes, for example because of a node selector.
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

    /// The domains that may stop a group that is built to lose a member.
    pub(crate) fn possible(&self) -> impl Iterator<Item = &Stop<'g>> + Clone {
        self.all.iter().filter(|_| self.group.is_tolerant())
    }

    /// Those of them that take the group's own members, so that moving these can help.
    pub(crate) fn own(&self) -> impl Iterator<Item = &Stop<'g>> + Clone {
        self.possible().filter(|stop| stop.short.key == self.group.key)
    }

    /// Those that are known to stop it, each once, and level by level.
    pub(crate) fn certain(&self) -> Vec<Stop<'g>> {
        let mut seen = BTreeSet::new();
        let is_new = |stop: &Stop<'g>| stop.is_certain && seen.insert((stop.level, stop.domain));
        let mut found: Vec<Stop<'g>> = self.possible().copied().filter(is_new).collect();
        found.sort_by_key(|stop| (self.rank(stop), stop.level));
        found
    }

    /// The place of a stop's level, the widest first. Declared domains come last.
    pub(crate) fn rank(&self, stop: &Stop<'_>) -> usize {
        self.group.levels.iter().take_while(|level| level.key != stop.level).count()
    }

    /// What is not known, a clause each. Only a group in the state `Now` shows all of it.
    pub(crate) fn unknown(&self) -> Vec<String> {
        let GroupStanding { key, definition, gaps, .. } = self.group;
        let guess = || format!("the rule of {} is a guess", key.cluster);
        gaps.iter().map(ToString::to_string).chain(definition.rule_is_guess.then(guess)).collect()
    }

    /// The doubt that decides whether one domain stops the database.
    pub(super) fn open_doubt(&self) -> Option<&'g Gap> {
        let open = self.all.iter().filter(|stop| !stop.is_certain).map(|stop| stop.short);
        open.filter(|short| !short.is_stateless_guess()).find_map(|short| short.doubt.as_ref())
    }

    pub(crate) fn rating(&self) -> Rating {
        let group = self.group;
        match group.serves() {
            Serves::No(_) => Rating::Down,
            _ if group.is_down() => Rating::Unknown,
            _ if self.possible().any(|stop| stop.is_certain) => Rating::AtRisk,
            _ if group.may_lose() == 0 || group.has_only_host => Rating::Fragile,
            _ if !group.gaps.is_empty() || self.open_doubt().is_some() => Rating::Unknown,
            _ if group.definition.rule_is_guess => Rating::Guessed,
            _ => Rating::Safe,
        }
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
