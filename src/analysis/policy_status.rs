//! Computes the status of a PlacementPolicy: how safely its groups are placed, and whether the
//! policy works as written.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::api::policy::{DegradedLevel, PolicyCondition, WorstGroup};
use crate::api::{ObjectMeta, PlacementPolicySpec, PlacementPolicyStatus};
use crate::groups::{PolicyError, Source};
use crate::model::{PodKey, Selector, Str};
use crate::placement::map::DECLARED;
use crate::placement::{ClusterStanding, FailureDomains, Gap, GroupStanding, Rating, Stops};
use crate::snapshot::{NamespaceScope, PodQuery, View};

/// The most entries in `status.degraded`. The limit keeps the object small.
pub(crate) const DEGRADED_MAX: usize = 100;
/// The most groups at risk that `status.worst` lists. People do not read more.
pub(crate) const WORST_MAX: usize = 20;
/// The most domains that the status names for each group at risk.
pub(crate) const LOST_BY_MAX: usize = 8;

/// The level that the status shows for a domain that users have declared, and no node label
/// defines.
const DECLARED_DOMAIN: &str = "declared domain";

/// The totals over all groups of one policy, from which its status is built.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Figures {
    groups: u32,
    members: u32,
    lost_by_one_domain: u32,
    /// The number of groups that are not known to be safe, apart from those in
    /// `lost_by_one_domain`.
    unproven: u32,
    /// Why the first group that is down does not serve.
    down: Option<String>,
    /// A message about the first group for which a fact is missing.
    unknown: Option<String>,
    degraded: Vec<DegradedLevel>,
    worst: Vec<GroupAtRisk>,
}

/// A group at risk, with the keys by which `status.worst` is sorted.
#[derive(Clone, Debug, PartialEq)]
struct GroupAtRisk {
    /// Whether the group can lose no member, so that no placement would make it safe.
    untolerant: bool,
    /// The position of the level whose failure stops the group. Wider levels have lower numbers.
    rank: usize,
    lost_by: usize,
    group: WorstGroup,
}

/// Why a policy does not work as written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PolicyProblem {
    Invalid(PolicyError),
    /// No scheduler profile has the base `database`, so nothing applies policies.
    Unused,
    /// No node has the labels of these levels.
    UnknownLevels(Vec<Str>),
    /// Its selector matches no pod.
    NoPods,
    /// Another policy applies to its pods.
    Overridden(Source),
}

impl PolicyProblem {
    /// Returns why a policy does not work as written, or None if it has no problem. `has_groups` is
    /// whether any group follows it.
    pub(crate) fn of(
        view: &View<'_>,
        domains: &FailureDomains,
        policy: &PodKey,
        has_groups: bool,
    ) -> Option<Self> {
        let policies = view.snapshot().policies();
        if let Some(error) = policies.refusal(policy) {
            return Some(Self::Invalid(error.clone()));
        }
        if !policies.are_used() {
            return Some(Self::Unused);
        }
        let spec = policies.spec(policy)?;
        if !spec.has_selector()
            && let Some(defaults) = policies.defaults()
        {
            // A policy with defaults needs no matching pods. It must be ready before the first
            // database exists, because `helm install --wait` waits for it.
            let name = &defaults.metadata.name;
            if *name != policy.name {
                return Some(Self::Overridden(Source::ClusterPolicy(name.clone())));
            }
        } else if !has_groups {
            let own = match policy.namespace.is_empty() {
                true => Source::ClusterPolicy(policy.name.clone()),
                false => Source::Policy(policy.name.clone()),
            };
            // No group follows this policy. Report that as a problem, unless the policy does apply
            // to the first pod that it selects. In that case, the pod's group just follows the
            // policy of its other members.
            let other = other_policy(view, policy, spec);
            if other != Some(own) {
                return Some(other.map_or(Self::NoPods, Self::Overridden));
            }
        }
        let unknown = spec.levels.iter().filter(|level| domains.level(&level.key).is_none());
        let unknown: Vec<Str> = unknown.map(|level| level.key.clone()).collect();
        (!unknown.is_empty() && !domains.levels.is_empty()).then_some(Self::UnknownLevels(unknown))
    }

    /// Returns the reason that the policy's `Ready` condition shows for this problem.
    fn reason(&self) -> &'static str {
        match self {
            Self::Invalid(_) => "Invalid",
            Self::Unused => "Unused",
            Self::UnknownLevels(_) => "UnknownLevel",
            Self::NoPods => "NoPods",
            Self::Overridden(_) => "Overridden",
        }
    }

    /// Returns the field of the policy to correct. Returns None for an unused policy, and for an
    /// invalid one, whose error describes the problem.
    pub(crate) fn field(&self) -> Option<Str> {
        match self {
            Self::Invalid(_) | Self::Unused => None,
            Self::UnknownLevels(_) => Some("spec.levels".into()),
            Self::NoPods | Self::Overridden(_) => Some("spec.selector".into()),
        }
    }
}

impl fmt::Display for PolicyProblem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Invalid(error) => write!(f, "{error}"),
            Self::Unused => f.write_str("no profile of the scheduler has base: database"),
            Self::UnknownLevels(keys) => write!(
                f,
                "spec.levels: {}: no node has this label; until one has it, all known levels apply",
                keys.join(", ")
            ),
            Self::NoPods => f.write_str("spec.selector: matches no pod"),
            Self::Overridden(Source::ClusterPolicy(name)) => {
                write!(
                    f,
                    "spec.selector: the ClusterPlacementPolicy {name} applies to these pods instead"
                )
            }
            Self::Overridden(other) => {
                let name = other.name().cloned().unwrap_or_default();
                write!(f, "spec.selector: the PlacementPolicy {name} applies to these pods instead")
            }
        }
    }
}

/// Returns the policy or preset that actually applies to the first placed pod that `policy`
/// selects. Returns None if there is no such pod, or if it is not a member of a database.
fn other_policy(view: &View<'_>, policy: &PodKey, spec: &PlacementPolicySpec) -> Option<Source> {
    let selector = spec.selector.compile().ok()?;
    let scope = match policy.namespace.is_empty() {
        false => NamespaceScope::of_names([policy.namespace.clone()].into()),
        true => {
            let namespaces = spec.namespace_selector.as_ref().map(|selector| selector.compile());
            let selector = namespaces.unwrap_or_else(|| Ok(Selector::everything())).ok()?;
            NamespaceScope { selector, ..NamespaceScope::of_names(BTreeSet::new()) }
        }
    };
    let query = PodQuery::new(scope, selector);
    let counts = view.matching(&query);
    let (node, _) = counts.as_slice().first()?;
    let pod = view.pods_on(*node).find(|pod| query.matches(pod, view.namespaces()))?;
    view.memberships(pod).into_iter().next().map(|one| one.definition.source.clone())
}

/// The policy that a group follows, if any. The namespace of a ClusterPlacementPolicy is empty.
pub(crate) fn policy_of(group: &GroupStanding<'_>) -> Option<PodKey> {
    match &group.definition.source {
        Source::Policy(name) => Some(PodKey::new(group.key.namespace.clone(), name.clone())),
        Source::ClusterPolicy(name) => Some(PodKey::new("", name.clone())),
        _ => None,
    }
}

/// The figures of all policies that have groups, by namespace and name.
pub fn figures(view: &View<'_>, domains: &FailureDomains) -> BTreeMap<PodKey, Figures> {
    let mut figures: BTreeMap<PodKey, Figures> = BTreeMap::new();
    for group in ClusterStanding::of(view, domains).groups {
        let defaults = group.definition.defaults.as_ref();
        let defaults = defaults.map(|defaults| PodKey::new("", defaults.name.clone()));
        for policy in policy_of(&group).into_iter().chain(defaults) {
            figures.entry(policy).or_default().add(&group, &Stops::of(&group, domains));
        }
    }
    for found in figures.values_mut() {
        found.degraded.sort();
        found.degraded.truncate(DEGRADED_MAX);
        found.worst.sort_by(|one, other| one.order().cmp(&other.order()));
        found.worst.truncate(WORST_MAX);
    }
    figures
}

/// Builds the status of a policy. A condition whose status is unchanged keeps its transition time.
pub fn status(
    meta: &ObjectMeta,
    before: &PlacementPolicyStatus,
    figures: &Figures,
    problem: Option<&PolicyProblem>,
    now: jiff::Timestamp,
) -> PlacementPolicyStatus {
    let condition = |type_: &str, status: &str, reason: &str, message: String| {
        let old = before.conditions.iter().find(|old| &*old.type_ == type_);
        let since = old.filter(|old| &*old.status == status).and_then(|o| o.last_transition_time);
        PolicyCondition {
            type_: type_.into(),
            status: status.into(),
            reason: reason.into(),
            message: message.into(),
            observed_generation: meta.generation,
            last_transition_time: Some(since.unwrap_or(now)),
        }
    };
    let ready = match problem {
        None => condition("Ready", "True", "InEffect", "the policy is in effect".to_owned()),
        // A policy without pods is still ready. It is often installed before its database, and
        // `helm --wait` and Flux wait for it to be ready.
        Some(problem @ PolicyProblem::NoPods) => {
            condition("Ready", "True", problem.reason(), problem.to_string())
        }
        Some(problem) => condition("Ready", "False", problem.reason(), problem.to_string()),
    };
    let degraded = match (figures.degraded.first(), &figures.unknown) {
        (None, Some(gap)) => condition("Degraded", "Unknown", "Incomplete", gap.clone()),
        (None, None) => {
            condition("Degraded", "False", "Spread", "all groups are spread as required".to_owned())
        }
        (Some(DegradedLevel { group, level }), _) => {
            let message = format!("{group} is not spread over {level}; status.degraded lists all");
            condition("Degraded", "True", "NotSpread", message)
        }
    };
    let down = figures.down.clone().map(|why| condition("Unavailable", "True", "NoQuorum", why));

    let at_risk = figures.lost_by_one_domain.saturating_add(figures.unproven);
    PlacementPolicyStatus {
        observed_generation: meta.generation,
        groups: figures.groups,
        members: figures.members,
        tolerant: figures.groups.saturating_sub(at_risk),
        at_risk,
        degraded: figures.degraded.clone(),
        worst: figures.worst.iter().map(|risk| risk.group.clone()).collect(),
        conditions: [ready, degraded].into_iter().chain(down).collect(),
    }
}

impl Figures {
    fn add(&mut self, standing: &GroupStanding<'_>, stops: &Stops<'_>) {
        let name: Str = standing.key.to_string().into();
        self.groups = self.groups.saturating_add(1);
        let members = u32::try_from(standing.pods.members.len()).unwrap_or(u32::MAX);
        self.members = self.members.saturating_add(members);
        let degraded = standing.degraded();
        self.degraded.extend(degraded.map(|level| {
            let group = name.clone();
            let level = level.key.clone();
            DegradedLevel { group, level }
        }));

        let serves = standing.serves();
        if serves.is_no() {
            self.down.get_or_insert_with(|| format!("{name} has no quorum: {serves}"));
        }
        if let Some(gap) = stops.unknown().first() {
            self.unknown.get_or_insert_with(|| format!("{name}: {gap}"));
        }

        // A group does not count as at risk only because its custom resource is unreadable, since
        // the scheduler's permission to read custom resources is optional. Only the `Degraded`
        // condition mentions that gap.
        let hides_risk = |gap: &Gap| !matches!(gap, Gap::CustomResource { .. });
        if let Some(risk) = GroupAtRisk::of(standing, stops, name) {
            self.lost_by_one_domain = self.lost_by_one_domain.saturating_add(1);
            self.worst.push(risk);
        } else if stops.rating() < Rating::Unknown || standing.gaps.iter().any(hides_risk) {
            self.unproven = self.unproven.saturating_add(1);
        }
    }
}

impl GroupAtRisk {
    /// Returns the group with the domains whose failure alone certainly stops it, at the widest
    /// level that has any. Returns None if no single domain is certain to stop it.
    fn of(standing: &GroupStanding<'_>, stops: &Stops<'_>, group: Str) -> Option<Self> {
        let certain = stops.all().iter().filter(|stop| stop.is_certain);
        let widest = certain.clone().min_by_key(|stop| stops.rank(stop))?;
        let level = widest.level;
        let lost_by: BTreeSet<&Str> =
            certain.filter(|stop| stop.level == level).map(|stop| stop.domain).collect();
        Some(Self {
            untolerant: !standing.is_tolerant(),
            rank: stops.rank(widest),
            lost_by: lost_by.len(),
            group: WorstGroup {
                group,
                size: standing.units.size,
                tolerance: standing.tolerance,
                level: if level == DECLARED { DECLARED_DOMAIN } else { level }.into(),
                lost_by: lost_by.into_iter().take(LOST_BY_MAX).cloned().collect(),
            },
        })
    }

    /// The sort key that puts the worst first: groups that a better placement could fix, then wider
    /// levels, then groups that more domains can stop.
    fn order(&self) -> (bool, usize, Reverse<usize>, &Str) {
        (self.untolerant, self.rank, Reverse(self.lost_by), &self.group.group)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::api::{Change, LevelRule, ObjectChange, PlacementPolicy};
    use crate::groups::Catalogue;
    use crate::placement::{HOST, Topology, ZONE};
    use crate::snapshot::{NodeInfo, PodInfo, Snapshot};
    use crate::testing::{node, pod, selector};

    fn policy(name: &str, app: &str) -> PlacementPolicy {
        let mut policy = PlacementPolicy::default();
        policy.metadata.name = name.into();
        policy.metadata.namespace = "default".into();
        policy.metadata.generation = 3;
        policy.spec.selector = selector(&[("app", app)]);
        policy.spec.keys.cluster = Some("app".into());
        policy.spec.rule = Some("majority".into());
        let level = |key: &str| LevelRule { key: key.into(), ..LevelRule::default() };
        policy.spec.levels = vec![level(ZONE), level(HOST)];
        policy
    }

    /// Builds a cluster with nodes n0 to n5, spread over this many zones. Each database is given as
    /// its name and the node numbers of its members.
    fn cluster(zones: usize, databases: &[(&str, &[usize])]) -> Snapshot {
        let mut snapshot = Snapshot::default();
        for number in 0..6 {
            let zone = format!("zone-{}", number % zones);
            let node = node(&format!("n{number}")).labels(&[(ZONE, &zone)]).build();
            snapshot.set_node(NodeInfo::new(&node));
        }
        let policies = [policy("db", "db"), policy("queue", "queue")];
        let (catalogue, refused) = Catalogue::default().with_policies(&policies, []);
        assert!(refused.is_empty(), "{refused:?}");
        snapshot.set_catalogue(Some(catalogue));
        for (app, nodes) in databases {
            for (member, number) in nodes.iter().enumerate() {
                let name = format!("{app}-{member}");
                let pod = pod(&name).labels(&[("app", app)]).build();
                let node = format!("n{number}");
                snapshot.place(Arc::new(PodInfo::new(&pod)), &node.as_str().into());
            }
        }
        snapshot
    }

    fn of(snapshot: &Snapshot, name: &str) -> PlacementPolicyStatus {
        let view = snapshot.view();
        let figures = figures(&view, &FailureDomains::of(&view, &Topology::default()));
        let own = figures.get(&PodKey::new("default", name)).cloned().unwrap_or_default();
        let now = jiff::Timestamp::UNIX_EPOCH;
        status(&policy(name, name).metadata, &PlacementPolicyStatus::default(), &own, None, now)
    }

    fn degraded(status: &PlacementPolicyStatus) -> Vec<String> {
        status.degraded.iter().map(|one| format!("{} {}", one.group, one.level)).collect()
    }

    #[test]
    fn a_group_over_three_zones_is_tolerant_and_nothing_is_given_up() {
        let status = of(&cluster(3, &[("db", &[0, 1, 2]), ("other", &[0, 0])]), "db");
        assert_eq!((status.groups, status.members), (1, 3));
        assert_eq!((status.tolerant, status.at_risk), (1, 0));
        assert_eq!((degraded(&status).len(), status.worst.len()), (0, 0));
        assert_eq!(status.observed_generation, 3);
        let conditions: Vec<_> =
            status.conditions.iter().map(|one| (&*one.type_, &*one.status)).collect();
        assert_eq!(conditions, [("Ready", "True"), ("Degraded", "False")]);
    }

    #[test]
    fn two_zones_are_given_up_and_the_domain_that_takes_the_quorum_is_named() {
        let status = of(&cluster(2, &[("db", &[0, 1, 2])]), "db");
        assert_eq!((status.tolerant, status.at_risk), (0, 1));
        assert_eq!(degraded(&status), [format!("default/db {ZONE}")]);
        let worst = &status.worst[0];
        assert_eq!((worst.size, worst.tolerance, &*worst.level), (3, 1, ZONE));
        assert_eq!((&*worst.group, &*worst.lost_by[0]), ("default/db", "zone-0"));
        assert_eq!((worst.lost_by.len(), &*status.conditions[1].status), (1, "True"));
        let message = &*status.conditions[1].message;
        assert!(message.starts_with(&format!("default/db is not spread over {ZONE}")), "{message}");
    }

    #[test]
    fn each_policy_counts_its_own_groups_and_the_worst_come_first() {
        let snapshot = cluster(3, &[("db", &[0, 3, 1]), ("queue", &[0, 0, 1])]);
        assert_eq!(of(&snapshot, "db").worst[0].lost_by, ["zone-0"]);
        assert_eq!(of(&snapshot, "queue").members, 3);
        assert_eq!(of(&snapshot, "none"), of(&cluster(3, &[]), "none"));
        let risk = |untolerant, rank, lost_by, group: &str| GroupAtRisk {
            untolerant,
            rank,
            lost_by,
            group: WorstGroup { group: group.into(), ..WorstGroup::default() },
        };
        let mut risks = [
            risk(true, 0, 3, "single"),
            risk(false, 2, 1, "host"),
            risk(false, 0, 1, "zone"),
            risk(false, 0, 2, "zones"),
        ];
        risks.sort_by(|one, other| one.order().cmp(&other.order()));
        let names: Vec<&str> = risks.iter().map(|risk| &*risk.group.group).collect();
        assert_eq!(names, ["zones", "zone", "host", "single"]);
    }

    #[test]
    fn a_condition_that_goes_on_keeps_its_time_and_one_that_turns_gets_a_new_one() {
        let meta = ObjectMeta::default();
        let figures = Figures::default();
        let at = |second| jiff::Timestamp::from_second(second).unwrap();
        let first = status(&meta, &PlacementPolicyStatus::default(), &figures, None, at(1));
        let second = status(&meta, &first, &figures, None, at(2));
        assert_eq!(first, second);
        let third = status(&meta, &second, &figures, Some(&PolicyProblem::Unused), at(3));
        let times: Vec<_> =
            third.conditions.iter().map(|one| one.last_transition_time.unwrap()).collect();
        assert_eq!(times, [at(3), at(1)]);
        assert_eq!(
            (&*third.conditions[0].status, &*third.conditions[0].reason),
            ("False", "Unused")
        );
    }

    #[test]
    fn a_policy_says_why_it_does_not_do_what_it_says() {
        let check = |spec: &[(&str, &str, &str)], expected: &[Option<&str>]| {
            let policies = spec.iter().enumerate().map(|(age, (name, app, level))| {
                let mut policy = policy(name, app);
                policy.spec.levels[0].key = (*level).into();
                let age = i64::try_from(age).unwrap();
                policy.metadata.creation_timestamp = jiff::Timestamp::from_second(age).ok();
                policy
            });
            let policies: Vec<PlacementPolicy> = policies.collect();
            let mut snapshot = cluster(3, &[("db", &[0, 3, 1])]);
            snapshot.set_presets(Some(Catalogue::default()));
            for policy in &policies {
                let change = Change::Upsert(Box::new(policy.clone()));
                snapshot.apply(ObjectChange::PlacementPolicy(change));
            }
            snapshot.find_groups();
            let view = snapshot.view();
            let domains = FailureDomains::of(&view, &Topology::default());
            let found = figures(&view, &domains);
            let problems = policies.iter().map(|policy| {
                let key = PodKey::new("default", policy.metadata.name.clone());
                let problem = PolicyProblem::of(&view, &domains, &key, found.contains_key(&key));
                problem.map(|problem| problem.to_string())
            });
            let problems: Vec<Option<String>> = problems.collect();
            let problems: Vec<Option<&str>> = problems.iter().map(Option::as_deref).collect();
            assert_eq!(problems, expected);
            // Two of three members share a zone, whatever the policies say.
            assert!(found.values().any(|figures| figures.lost_by_one_domain == 1));
        };
        check(&[("one", "db", ZONE)], &[None]);
        let unknown = "spec.levels: zoone: no node has this label; until one has it, all known \
            levels apply";
        check(&[("one", "db", "zoone")], &[Some(unknown)]);
        let overridden = "spec.selector: the PlacementPolicy one applies to these pods instead";
        let none = "spec.selector: matches no pod";
        let policies = [("one", "db", ZONE), ("two", "db", ZONE), ("three", "bd", ZONE)];
        check(&policies, &[None, Some(overridden), Some(none)]);
    }
}
