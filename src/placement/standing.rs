//! The *standing* of a replica group: how its members are spread over failure domains, and which of
//! these domains it cannot afford to lose.
//!
//! Counting pods in each zone is not enough. A database that keeps one copy in each rack loses only
//! one copy with all pods of a rack. So this module counts *units*: voters, racks or hosts,
//! whichever the database keeps its copies apart by. Members that are down matter too: an etcd of
//! five can lose two, but only one more if one is down.
//!
//! For each *level* (zone, rack, host), the units in each domain are compared with what the group
//! can still lose. `stops.rs` draws the conclusions.

mod growth;
mod relations;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::sync::Arc;

use self::relations::Dependencies;
use super::availability::{Availability, State};
use super::census::{Census, Purpose};
use super::domains::{FailureDomains, LevelDomains, ZONE};
use super::gaps::Gap;
use super::promoters::Promoter;
use super::quota::Quota;
use super::risk::GroupHosts;
use super::stops::Stops;
use super::units::Units;
use crate::api::Mode;
use crate::api::health::IllHealth;
use crate::groups::{Definition, GroupKey, Rule};
use crate::model::{Str, Taint};
use crate::snapshot::{Consensus, Domain, Group, Member, NodeSet, PodInfo, SizeSource, View};

/// The spread and health of one group, and the failure domains whose loss would stop it.
#[derive(Clone, Debug)]
pub(crate) struct GroupStanding<'a> {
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
    /// The group's units (voters, racks or hosts), and how many it can lose when it is complete.
    pub units: Units,
    /// How many more units the group can lose, given those that are already missing or down.
    pub tolerance: u32,
    pub levels: Vec<LevelStanding>,
    /// The domains from an Infrastructure file, such as power feeds, whose loss stops the group.
    pub lost_by_declared: Vec<Str>,
    pub availability: Availability,
    /// What is not known about the group.
    pub gaps: Vec<Gap>,
    /// Why the database may serve although the group lacks members.
    pub(crate) doubt: Option<Gap>,
    /// The groups of other databases that it needs, directly or not, as Kafka needs ZooKeeper.
    pub(crate) dependencies: Vec<GroupStanding<'a>>,
    /// The group without its members that have no data yet, if it is better off without them.
    pub(crate) established: Option<Box<GroupStanding<'a>>>,
    /// The operator that promotes its replicas, if the input shows it. Only reports know it.
    pub(crate) operator: Option<Promoter>,
    /// The majorities that its policy does not ask for. Only reports know them.
    pub(crate) overruled: Vec<Arc<Consensus>>,
    /// Whether the cluster has a single node.
    pub(super) has_only_host: bool,
}

/// How a group is spread over the domains of one level, such as the zones.
#[derive(Clone, Debug)]
pub(crate) struct LevelStanding {
    pub key: Str,
    pub mode: Mode,
    pub quota: Quota,
    /// How many domains the group could use.
    pub domains: u32,
    /// The largest number of the group's units (voters, racks or hosts) in one domain.
    pub members_max: u32,
    /// The domains that have units of the group, each with their number.
    pub members: Vec<DomainMembers>,
    /// The domains whose loss stops the group.
    pub lost_by: Vec<Str>,
}

/// How many voters or racks of a group one domain has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DomainMembers {
    pub domain: Domain,
    pub name: Str,
    pub members: u32,
}

impl<'a> GroupStanding<'a> {
    /// Computes the present standing of a group. None if it has neither members nor a size, or if
    /// its pods only assist a database, as a backup host does.
    pub(crate) fn of(view: &View<'a>, domains: &FailureDomains, key: &GroupKey) -> Option<Self> {
        Self::in_state(view, domains, key, State::Now)
    }

    /// With [`State::Placement`], every member that has a node counts as healthy.
    pub(crate) fn in_state(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        state: State,
    ) -> Option<Self> {
        let purpose = if state == State::Now { Purpose::Decision } else { Purpose::Placement };
        Self::counted(view, domains, key, &Census::of(purpose))
    }

    pub(crate) fn counted(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        census: &Census,
    ) -> Option<Self> {
        let mut standing = Self::alone(view, domains, key, census)?;
        let Dependencies { groups, gaps } = Dependencies::of(view, domains, &standing, census);
        standing.dependencies = groups;
        standing.doubt = relations::doubt(view, domains, &standing);
        if census.purpose != Purpose::Placement {
            standing.gaps.extend(gaps);
            standing.add_open_doubt(domains);
        }
        if census.purpose == Purpose::Report {
            standing.add_contradictions(view, census);
        }
        Some(standing)
    }

    /// The standing of a majority that no group has, because a policy has replaced it.
    pub(crate) fn of_consensus(
        view: &View<'a>,
        domains: &FailureDomains,
        Consensus { key, group }: &'a Consensus,
    ) -> Option<Self> {
        let definition = group.definition()?.clone();
        Some(Self::of_group(view, domains, key, Cow::Borrowed(group), definition, State::Now))
    }

    /// Notes what the database and its engine say against the verdict. No decision depends on it.
    fn add_contradictions(&mut self, view: &View<'_>, census: &Census) {
        let health = view.snapshot().groups().ill_health(&self.key, &self.definition);
        // A single node has no place for a second copy, so it is yellow for ever.
        let health = health.filter(|health| *health != IllHealth::Yellow || self.size > 1);
        self.gaps.extend(health.map(Gap::Health));

        self.overruled = census.overruled.by(&self.key).to_vec();
        self.gaps.extend((!self.overruled.is_empty()).then_some(Gap::WeakPolicy));
    }

    /// Reports a doubt about the group's rule as an unknown, but only if it decides whether the
    /// loss of some domain stops the database.
    fn add_open_doubt(&mut self, domains: &FailureDomains) {
        let is_new =
            |doubt: &&Gap| !matches!(doubt, Gap::Forbidden(_)) && !self.gaps.contains(doubt);
        if self.doubt.as_ref().filter(is_new).is_some() {
            let doubt = Stops::of(self, domains).open_doubt().cloned();
            self.gaps.extend(doubt);
        }
    }

    /// Computes the standing of a group without the databases that it depends on.
    fn alone(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        census: &Census,
    ) -> Option<Self> {
        let groups = view.snapshot().groups();
        let mut group = view.group(key);
        census.absent.add_to(key, &mut group);
        let stored = groups.get(key).or(group.absence.as_ref().map(|_| &*group));
        if stored.is_none_or(|stored| groups.only_helps(key, stored)) {
            return None;
        }
        if group.is_empty() {
            return None;
        }
        let definition = group.definition()?.clone();
        let state =
            if census.purpose == Purpose::Placement { State::Placement } else { State::Now };
        let mut standing = Self::of_group(view, domains, key, group, definition, state);
        standing.note_growth(view, domains, census.purpose);
        Some(standing)
    }

    fn of_group(
        view: &View<'a>,
        domains: &FailureDomains,
        key: &GroupKey,
        mut group: Cow<'a, Group>,
        definition: Arc<Definition>,
        state: State,
    ) -> Self {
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
        // Usually only working units can be lost. If the group is down already, count all units, or
        // a group without any working member would seem to be at risk from no domain.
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
        Self {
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
            established: None,
            operator: None,
            overruled: Vec::new(),
            has_only_host: view.nodes().present().len() == 1,
            eligible,
            definition,
            pods: group,
        }
    }
}

impl GroupStanding<'_> {
    /// Whether the group can lose a voter when it is complete. Otherwise, every host of the group
    /// stops it, whatever the placement is.
    pub(crate) fn is_tolerant(&self) -> bool {
        self.units.tolerance > 0
    }

    /// How many voters or racks the group needs.
    pub(crate) fn needed(&self) -> u32 {
        self.units.size.saturating_sub(self.units.tolerance)
    }

    /// Whether the loss of these members stops the group even when it has all others.
    pub(crate) fn is_lost_with(&self, members: &[&Member]) -> bool {
        self.units.kind.count(members) > self.units.tolerance as usize
    }

    /// The nodes where this member would be one too many for a failure domain, if it went there
    /// while all others stay. Levels at which no placement helps do not count.
    pub(crate) fn full_for(&self, domains: &FailureDomains, member: &Member) -> NodeSet {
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

    /// Represents a pending pod as a member. A member needs a node, so it borrows that of a voter,
    /// which has the same kinds of labels. None if no voter has a node, or the pod is not in the
    /// group.
    pub(crate) fn stand_in_for(&self, view: &View<'_>, pod: &Arc<PodInfo>) -> Option<Member> {
        let membership = view.memberships(pod).into_iter().find(|one| one.key == self.key)?;
        Some(Member { pod: pod.clone(), node: self.pods.voters().next()?.node, membership })
    }

    /// The input for risk figures: the working units on each host, and how many can be lost.
    pub(crate) fn hosts(&self) -> GroupHosts {
        GroupHosts { units: self.availability.up.by_host(), tolerance: self.tolerance }
    }

    /// The voters, by the names of their pods.
    pub(crate) fn voters(&self) -> Vec<&Member> {
        let mut voters: Vec<&Member> = self.pods.voters().collect();
        voters.sort_by(|one, other| one.pod.key.cmp(&other.pod.key));
        voters
    }

    /// Whether a second host is all that the cluster lacks to spread the members.
    pub(crate) fn shares_only_host(&self) -> bool {
        self.has_only_host && self.is_tolerant() && self.placed > 1
    }

    /// The levels at which placement matters, because the group can use several domains there. A
    /// group that can lose no member has no such level.
    pub(crate) fn spread_levels(&self) -> impl Iterator<Item = &LevelStanding> {
        self.levels.iter().filter(|level| self.is_tolerant() && level.domains > 1)
    }

    /// The levels at which the group is not spread as it should be: a domain has more members than
    /// its limit, or there are too few domains for a safe spread. A `Required` level counts only in
    /// the first case, which can arise when members return to their volumes.
    pub(crate) fn degraded(&self) -> impl Iterator<Item = &LevelStanding> {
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

    /// The group's units in this domain. None if it has none there.
    pub(crate) fn members_in(&self, domain: Domain) -> Option<&DomainMembers> {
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
    let by_zone = || has_true_zones(view, group).then_some(ZONE);
    let label = group.label_of_racks(definition).map(Str::as_str).or_else(by_zone)?;
    let mut racked = Group::clone(group);
    for member in racked.members.values_mut() {
        member.membership.rack = view.nodes().info(member.node).labels.get(label).cloned();
    }
    let units = Units::of_node_racks(&racked, definition)?;
    *group = Cow::Owned(racked);
    Some(units)
}

/// Whether the zones that the voters state as fixed values are the real ones: each value is in one
/// zone, and each zone has one value. Manifests do not show where their pods will run.
fn has_true_zones(view: &View<'_>, group: &Group) -> bool {
    let pairs = group.voters().map(|Member { pod, node, .. }| {
        let is_placed = !view.snapshot().rendered.contains(&pod.uid);
        if !is_placed {
            return None;
        }
        let value = group.fixed_zone(pod)?;
        Some((value, view.nodes().info(*node).labels.get(ZONE)?))
    });
    let Some(pairs) = pairs.collect::<Option<BTreeSet<_>>>() else { return false };
    let (values, zones): (BTreeSet<_>, BTreeSet<_>) = pairs.iter().copied().unzip();
    !pairs.is_empty() && values.len() == pairs.len() && zones.len() == pairs.len()
}

/// The domains of a level that have more than `tolerance` of these units.
fn lost_by(level: &LevelDomains, units: &Units, tolerance: u32) -> Vec<Str> {
    // If the cluster has only one zone, say, no placement survives its loss, so it is not reported.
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

/// The levels over which a group is spread, the widest first, each with its mode, such as
/// `Required`. If a policy names a level that the cluster lacks, all levels of the cluster are
/// used, so that a typo does not hide a risk.
pub(crate) fn levels_of<'a>(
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

    // Add the levels that only the default rules name, each after the next wider level.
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

/// Estimates from taints which nodes the group can use. A taint counts as tolerated if a member
/// already runs on a node that has it.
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

/// The `NoSchedule` and `NoExecute` taints, without temporary ones.
fn hard(taints: &[Taint]) -> impl Iterator<Item = &Taint> {
    taints.iter().filter(|taint| !taint.is_passing() && is_hard(&taint.effect))
}

fn is_hard(effect: &str) -> bool {
    effect == crate::model::NO_SCHEDULE || effect == crate::model::NO_EXECUTE
}
