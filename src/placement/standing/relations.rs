//! What other groups mean for the verdict on one: those that it needs, and those of which it may
//! be a part.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::GroupStanding;
use crate::groups::{Backend, Engine, GroupKey};
use crate::model::Str;
use crate::placement::gaps::{lacks_example_node, no_pod};
use crate::placement::{Census, FailureDomains, Gap, LevelDomains, ZONE};
use crate::snapshot::{Domain, Group, Member, NodeIndex, View};

/// A database needs at most this many other groups, also indirectly.
const DEPENDENCIES_MAX: usize = 64;
/// With fewer, no database survives the loss of one.
const RELEASES_MIN: usize = 3;

/// The groups without which a database does not serve.
#[derive(Default)]
pub(super) struct Dependencies<'a> {
    pub groups: Vec<GroupStanding<'a>>,
    /// Those that were not found, have no primary, or grow.
    pub gaps: Vec<Gap>,
}

impl<'a> Dependencies<'a> {
    pub(crate) fn of(
        view: &View<'a>,
        domains: &FailureDomains,
        client: &GroupStanding<'a>,
        census: &Census,
    ) -> Self {
        let groups = view.snapshot().groups();
        let mut found = Self::default();
        let mut open = vec![(client.key.clone(), client.definition.clone())];
        while let Some((key, definition)) = open.pop() {
            // What a policy or the pods say comes first.
            let stated = &definition.terms.backends;
            let declared =
                if stated.is_empty() { groups.declared_backends(&key) } else { Vec::new() };
            let is_alone = key == client.key && client.size < 2;
            if definition.terms.is_coordinated && !is_alone && stated.len() + declared.len() == 0 {
                found.gaps.push(Gap::Dependency(Str::default()));
            }
            for backend in stated.iter().chain(&declared) {
                let mut behind = groups.behind(&key, backend, view.owners());
                behind.retain(|key| groups.get(key).is_some_and(|group| !group.is_empty()));
                if behind.is_empty() {
                    found.gaps.push(Gap::Dependency(name(backend)));
                }
                for key in behind {
                    let is_new = *key != client.key && found.groups.iter().all(|g| g.key != *key);
                    if is_new
                        && found.groups.len() < DEPENDENCIES_MAX
                        && let Some(group) = GroupStanding::alone(view, domains, key, census)
                    {
                        open.push((group.key.clone(), group.definition.clone()));
                        let is_passed_on =
                            |gap: &&Gap| matches!(gap, Gap::NoPrimary | Gap::NewMembers(_));
                        found.gaps.extend(group.gaps.iter().filter(is_passed_on).cloned());
                        found.groups.push(group);
                    }
                }
            }
        }
        found
    }
}

impl GroupStanding<'_> {
    /// The voters whose loss can stop the database: its own, and those of its dependencies.
    pub(crate) fn needed_voters(&self) -> impl Iterator<Item = &Member> {
        std::iter::once(self).chain(&self.dependencies).flat_map(|group| group.pods.voters())
    }

    /// Whether it is known that the database stops with these nodes, which take the group's quorum.
    pub(in crate::placement) fn surely_stops(&self, is_lost: impl Fn(NodeIndex) -> bool) -> bool {
        if let Some(old) = &self.established {
            let hosts = old.availability.up.by_host().into_iter();
            let lost = hosts.filter(|(node, _)| is_lost(*node)).flat_map(|(_, units)| units);
            if lost.collect::<BTreeSet<_>>().len() <= old.tolerance as usize {
                return false;
            }
        }
        match self.doubt {
            None => true,
            Some(Gap::Quorum | Gap::Setting(_)) => {
                self.availability.up.by_host().into_keys().all(is_lost)
            }
            Some(_) => false,
        }
    }

    /// Whether it may still serve without its assumed quorum, and one domain has all that is left.
    pub(crate) fn may_rest_on_one_domain(&self, domains: &FailureDomains) -> bool {
        let hosts = self.availability.up.by_host();
        let has_all = |level: &LevelDomains| {
            let mut own = hosts.keys().map(|node| level.domain(*node));
            level.column.len() > 1 && own.all_equal_value().is_ok_and(|domain| domain.is_some())
        };
        matches!(self.doubt, Some(Gap::Quorum | Gap::Setting(_)))
            && self.is_tolerant()
            && self.is_down()
            && domains.levels.iter().any(has_all)
    }

    /// How many units the group can lose now, if its doubt turns out well.
    pub(in crate::placement) fn may_lose(&self) -> u32 {
        let up = || self.availability.up.placed();
        match &self.doubt {
            Some(Gap::Quorum | Gap::Setting(_)) if !self.is_down() => up().saturating_sub(1),
            Some(Gap::Release) if !self.is_down() => up(),
            Some(Gap::NoExampleNode) if !self.is_down() => self.units.tolerance,
            _ => match &self.established {
                // A new shard has nothing to lose yet.
                Some(old) if old.size == 0 => self.units.tolerance,
                Some(old) => old.tolerance,
                None => self.tolerance,
            },
        }
    }

    /// Pods without volumes of their own are unlikely to have a quorum.
    pub(crate) fn is_stateless_guess(&self) -> bool {
        self.doubt == Some(Gap::Quorum)
            && (self.pods.shares_claims()
                || !self.pods.voters().any(|member| member.pod.has_claims()))
    }
}

/// Why a database may serve although this group lacks members.
pub(super) fn doubt(
    view: &View<'_>,
    domains: &FailureDomains,
    group: &GroupStanding<'_>,
) -> Option<Gap> {
    if group.pods.without_pods().is_some() {
        return no_pod(&group.pods);
    }
    if lacks_example_node(view, &group.pods) {
        return Some(Gap::NoExampleNode);
    }
    if group.pods.is_partial() {
        return Some(Gap::Release);
    }
    if let Some(cause) = group.pods.why_without_rule() {
        return Some(Gap::Setting(cause.clone()));
    }
    if group.definition.is_unknown() {
        let is_alone = |pod| view.snapshot().groups().owners(pod).len() <= 1;
        // An operator, a sibling, or a name such as `orders-etcd` shows that they are a database.
        let is_named = group.key.cluster.rsplit('-').next().and_then(Engine::of_image).is_some();
        let is_of_set = &*group.key.controller == "StatefulSet";
        let is_plain = is_of_set
            && !group.pods.has_several_sets()
            && group.pods.voters().all(|member| is_alone(&member.pod));
        if !is_named && (is_plain || group.pods.shares_claims()) {
            return Some(Gap::Quorum);
        }
        if is_of_set {
            return None;
        }
    }
    // Engines guess the layout of a database from the size of its StatefulSet.
    let sets = view.snapshot().forbidden.iter().find(|kind| *kind == "statefulsets.apps");
    if group.definition.rule_is_guess
        && let Some(sets) = sets
    {
        return Some(Gap::Forbidden([sets.clone()].into()));
    }
    if !group.definition.terms.spans_releases {
        return None;
    }

    let zones = domains.level(ZONE)?;
    let only_zone = |group: &Group| {
        let mut all = group.voters().map(|member| zones.domain(member.node));
        let first = all.next()??;
        all.all(|zone| zone == Some(first)).then_some(first)
    };
    let own = only_zone(&group.pods)?;
    let is_alike = |key: &GroupKey| key.preset == group.key.preset && key.part == group.key.part;
    let alike = view.snapshot().groups().iter().filter(|(key, _)| is_alike(key));
    let zones: BTreeSet<Domain> =
        alike.filter_map(|(_, other)| only_zone(other)).chain([own]).collect();
    (zones.len() >= RELEASES_MIN).then_some(Gap::Release)
}

fn name(backend: &Backend) -> Str {
    match backend {
        Backend::Named { namespace: Some(namespace), name } => format!("{namespace}/{name}").into(),
        Backend::Named { name, .. } | Backend::Address(name) | Backend::Resource(name) => {
            name.clone()
        }
    }
}
