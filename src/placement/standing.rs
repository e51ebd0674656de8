//! How one group stands: what each level allows it, what it has there, and whose loss stops it.

mod relations;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use self::relations::Dependencies;
use super::availability::{Availability, State};
use super::domains::{FailureDomains, LevelDomains};
use super::gaps::Gap;
use super::quota::Quota;
use super::risk::GroupHosts;
use super::stops::Stops;
use super::units::Units;
use crate::groups::{Definition, GroupKey, Mode, Rule};
use crate::model::{Str, Taint};
use crate::snapshot::{Domain, Group, Member, NodeSet, PodInfo, SizeSource, View};

/// How a group stands. Where the database keeps copies apart by racks or hosts, these are counted
/// instead of voters.
#[derive(Clone, Debug)]
pub struct GroupStanding<'a> {
    pub key: GroupKey,
    /// Its members, and the pods that are to be members.
    pub pods: Cow<'a, Group>,
    pub definition: Arc<Definition>,
    /// The nodes that its members could run on.
    pub eligible: NodeSet,
    /// The desired number of voters.
    pub size: u32,
    pub size_source: SizeSource,
    /// How many voters are on nodes.
    pub placed: u32,
    pub rule: Rule,
    /// What is counted in domains, and how many of these the group can lose when it has all.
    pub units: Units,
    /// How many of them the group can lose now.
    pub tolerance: u32,
    pub levels: Vec<LevelStanding>,
    /// The declared domains whose loss stops the group.
    pub lost_by_declared: Vec<Str>,
    pub availability: Availability,
    /// What is not known about the group.
    pub gaps: Vec<Gap>,
    /// Why the database may serve although the group lacks members.
    pub(crate) doubt: Option<Gap>,
    /// The groups of the databases without which it does not serve, also indirectly.
    pub(crate) dependencies: Vec<GroupStanding<'a>>,
    /// Whether the cluster has a single node.
    pub(super) has_only_host: bool,
}

/// One group at one level.
#[derive(Clone, Debug)]
pub struct LevelStanding {
    pub key: Str,
    pub mode: Mode,
    pub quota: Quota,
    /// How many domains the group could use.
    pub domains: u32,
    /// The most in one domain.
    pub members_max: u32,
    /// The domains that have any.
    pub members: Vec<DomainMembers>,
    /// The domains whose loss stops the group.
    pub lost_by: Vec<Str>,
}

/// How many voters or racks of a group one domain has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DomainMembers {
    pub domain: Domain,
    pub name: Str,
    pub members: u32,
}

impl<'a> GroupStanding<'a> {
    /// Looks at one group; none if it has neither members nor a size, or only helps another.
    pub fn of(view: &View<'a>, domains: &FailureDomains, key: &GroupKey) -> Option<Self> {
        Self::in_state(view, domains, key, State::Now)
    }

    /// With [`State::Placement`], every member that has a node counts as healthy.
    pub(crate) fn in_state(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        state: State,
    ) -> Option<Self> {
        let mut standing = Self::alone(view, domains, key, state)?;
        let Dependencies { groups, gaps } = Dependencies::of(view, domains, &standing, state);
        standing.dependencies = groups;
        standing.doubt = relations::doubt(view, domains, &standing);
        if state == State::Now {
            standing.gaps.extend(gaps);
            standing.add_open_doubt(domains);
        }
        Some(standing)
    }

    /// A doubt counts as a gap only if a verdict depends on it.
    fn add_open_doubt(&mut self, domains: &FailureDomains) {
        let is_new =
            |doubt: &&Gap| !matches!(doubt, Gap::Forbidden(_)) && !self.gaps.contains(doubt);
        if self.doubt.as_ref().filter(is_new).is_some() {
            let doubt = Stops::of(self, domains).open_doubt().cloned();
            self.gaps.extend(doubt);
        }
    }

    /// Without what other databases mean to the group.
    fn alone(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        state: State,
    ) -> Option<Self> {
        if view.snapshot().groups().is_helper(key) {
            return None;
        }
        let mut group = view.group(key);
        let definition = group.definition()?.clone();
        let eligible = eligible(view, &group);
        let (size, size_source) = group.size(&definition);
        let units = node_racks(view, &mut group, &definition)
            .unwrap_or_else(|| Units::of(&group, &definition));
        let rule = group.rule(&definition, units.size);
        let levels = levels_of(&definition, domains);

        let (availability, gaps) = match state {
            State::Now => (
                Availability::now(view, &group, &definition, &units),
                Gap::all(view, &levels, key, &group, &definition),
            ),
            State::Placement => (Availability::of_placement(&units), Vec::new()),
        };
        let tolerance = units.tolerance.saturating_sub(match state {
            State::Now => availability.lost,
            State::Placement => units.missing(&group, &definition),
        });
        // A group must not drop out of the figures of risk when its last member goes down.
        let exposed = if availability.lost > units.tolerance { &units } else { &availability.up };

        let levels = levels.into_iter().map(|(level, mode)| {
            let count = level.count(&eligible);
            let quota = Quota::new(units.size, units.tolerance, count);
            let quota = quota.at_most(definition.max_members);
            LevelStanding::of(level, mode, quota, count, &units, lost_by(level, exposed, tolerance))
        });
        let levels = levels.collect();
        let declared = domains.declared.iter();
        let stopping =
            declared.filter(|domain| exposed.on(&domain.hosts).len() > tolerance as usize);
        Some(Self {
            key: key.clone(),
            size,
            size_source,
            placed: u32::try_from(group.voters().count()).unwrap_or(u32::MAX),
            rule,
            tolerance,
            levels,
            lost_by_declared: stopping.map(|domain| domain.name.clone()).collect(),
            units,
            availability,
            gaps,
            doubt: None,
            dependencies: Vec::new(),
            has_only_host: view.nodes().present().len() == 1,
            eligible,
            definition,
            pods: group,
        })
    }
}

impl GroupStanding<'_> {
    /// Whether the group can lose a voter when it is complete. Otherwise, every host of the group
    /// stops it, whatever the placement is.
    pub fn is_tolerant(&self) -> bool {
        self.units.tolerance > 0
    }

    /// How many voters or racks the group needs.
    pub fn needed(&self) -> u32 {
        self.units.size.saturating_sub(self.units.tolerance)
    }

    /// Whether the loss of these members stops the group even when it has all others.
    pub fn is_lost_with(&self, members: &[&Member]) -> bool {
        self.units.kind.count(members) > self.units.tolerance as usize
    }

    /// The nodes where this member would be one too many for a failure domain, if it went there
    /// while all others stay. Levels at which no placement helps do not count.
    pub fn full_for(&self, domains: &FailureDomains, member: &Member) -> NodeSet {
        let units = Units::beside(&member.pod.uid, &member.membership, &self.pods);
        let mut full = NodeSet::default();
        for standing in self.spread_levels().filter(|level| level.quota.feasible) {
            let Some(level) = domains.level(&standing.key) else { continue };
            units.add_full_nodes(level, units.tolerance, &mut full);
        }
        for domain in &domains.declared {
            let there = units.on(&domain.hosts);
            let is_avoidable = !self.eligible.is_subset(&domain.hosts);
            if is_avoidable && units.overfill(there.into_iter(), units.tolerance) {
                full.union_with(&domain.hosts);
            }
        }
        full
    }

    /// A pending pod as a member. It has the node of another one, which has the same kinds of
    /// labels. None if the group has no other voter on a node.
    pub(crate) fn stand_in_for(&self, view: &View<'_>, pod: &Arc<PodInfo>) -> Option<Member> {
        let membership = view.memberships(pod).into_iter().find(|one| one.key == self.key)?;
        Some(Member { pod: pod.clone(), node: self.pods.voters().next()?.node, membership })
    }

    /// What risk figures are made of.
    pub fn hosts(&self) -> GroupHosts {
        GroupHosts { units: self.availability.up.by_host(), tolerance: self.tolerance }
    }

    /// The voters, by the names of their pods.
    pub fn voters(&self) -> Vec<&Member> {
        let mut voters: Vec<&Member> = self.pods.voters().collect();
        voters.sort_by(|one, other| one.pod.key.cmp(&other.pod.key));
        voters
    }

    /// The levels that offer the group several domains, where it is tolerant: what `lost_by` has
    /// there depends on the placement.
    pub fn spread_levels(&self) -> impl Iterator<Item = &LevelStanding> {
        self.levels.iter().filter(|level| self.is_tolerant() && level.domains > 1)
    }

    /// The levels that were given up, because the rule asks for the impossible there or because
    /// other nodes had no room. A `Required` level counts only if members break it, for example
    /// because they have followed their volumes.
    pub fn degraded(&self) -> impl Iterator<Item = &LevelStanding> {
        self.spread_levels().filter(|level| {
            let is_given_up = level.mode != Mode::Required && !level.quota.feasible;
            is_given_up || level.members_max > level.quota.members_max
        })
    }
}

impl LevelStanding {
    fn of(
        level: &LevelDomains,
        mode: Mode,
        quota: Quota,
        domains: u32,
        units: &Units,
        lost_by: Vec<Str>,
    ) -> Self {
        let found = units.by_domain(level);
        let by_domain = found.chunk_by(|(one, _), (other, _)| one == other);
        let members = by_domain.map(|there| DomainMembers {
            domain: there[0].0,
            name: level.name(there[0].0),
            members: u32::try_from(there.len()).unwrap_or(u32::MAX),
        });
        let members: Vec<DomainMembers> = members.collect();
        Self {
            key: level.key.clone(),
            mode,
            quota,
            domains,
            members_max: members.iter().map(|there| there.members).max().unwrap_or(0),
            lost_by,
            members,
        }
    }

    /// What a domain has; none if nothing.
    pub fn members_in(&self, domain: Domain) -> Option<&DomainMembers> {
        self.members.iter().find(|there| there.domain == domain)
    }
}

/// The racks of a database that keeps copies apart by a node label. Each member of `group` then has
/// the value of its node as its rack.
fn node_racks(
    view: &View<'_>,
    group: &mut Cow<'_, Group>,
    definition: &Definition,
) -> Option<Units> {
    let label = group.label_of_racks(definition)?;
    let mut racked = Group::clone(group);
    for member in racked.members.values_mut() {
        member.membership.rack = view.nodes().info(member.node).labels.get(label).cloned();
    }
    let units = Units::of_node_racks(&racked, definition)?;
    *group = Cow::Owned(racked);
    Some(units)
}

/// The domains of a level that have more than `tolerance` of these units.
fn lost_by(level: &LevelDomains, units: &Units, tolerance: u32) -> Vec<Str> {
    // Everything is lost with the only domain of a level, which says nothing of a placement.
    if level.column.len() < 2 {
        return Vec::new();
    }
    units
        .by_domain(level)
        .chunk_by(|(left, _), (right, _)| left == right)
        .filter(|inside| inside.len() > tolerance as usize)
        .map(|inside| level.name(inside[0].0))
        .collect()
}

/// The levels that a group is spread over, the widest first, with what happens where one cannot
/// be kept. If a policy names one that does not exist, all others count too: a misspelled level
/// must not hide a risk.
pub fn levels_of<'a>(
    definition: &Definition,
    domains: &'a FailureDomains,
) -> Vec<(&'a LevelDomains, Mode)> {
    let rules = &definition.levels;
    let named = rules.iter().map(|rule| Some((domains.level(&rule.key)?, rule.mode)));
    let mode = |key: &Str| definition.level_rule(key).map(|rule| rule.mode);
    let all = domains.levels.iter();
    let Some(mut named) = named.collect::<Option<Vec<_>>>().filter(|named| !named.is_empty())
    else {
        return all.map(|level| (level, mode(&level.key).unwrap_or(Mode::Preferred))).collect();
    };

    // A level that only the defaults name follows the next wider one.
    let mut next = 0;
    for level in all {
        if let Some(position) = named.iter().position(|(other, _)| other.key == level.key) {
            next = position + 1;
        } else if let Some(mode) = mode(&level.key) {
            named.insert(next, (level, mode));
            next += 1;
        }
    }
    named
}

/// The nodes that members of a group could run on, as far as taints tell: those without taints
/// that keep pods away, and those with no other such taints than nodes that members stand on.
fn eligible(view: &View<'_>, group: &Group) -> NodeSet {
    let nodes = view.nodes();
    let borne: BTreeSet<(&Str, &Str)> = group
        .members
        .values()
        .flat_map(|member| hard(&nodes.info(member.node).taints))
        .map(|taint| (&taint.key, &taint.value))
        .collect();
    let mut eligible = nodes.present().clone();
    for same in nodes.taint_groups() {
        if hard(&same.taints).any(|taint| !borne.contains(&(&taint.key, &taint.value))) {
            eligible.difference_with(&same.nodes);
        }
    }
    eligible
}

/// The taints that keep pods away for good.
fn hard(taints: &[Taint]) -> impl Iterator<Item = &Taint> {
    taints.iter().filter(|taint| !taint.is_passing() && is_hard(&taint.effect))
}

fn is_hard(effect: &str) -> bool {
    effect == crate::model::NO_SCHEDULE || effect == crate::model::NO_EXECUTE
}
