//! How all replica groups of a cluster stand. Reports, metrics and statuses only render this.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use super::census::Census;
use super::domains::FailureDomains;
use super::map::{DECLARED, StoppingDomains, stops_without};
use super::promoters::Promoters;
use super::risk::{GroupHosts, Losses, PairRisk, Risk};
use super::standing::GroupStanding;
use super::stops::{Rating, Stops};
use crate::groups::GroupKey;
use crate::model::Str;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// All groups, and what they come to together.
#[derive(Debug)]
pub(crate) struct ClusterStanding<'a> {
    /// By namespace, cluster and part.
    pub groups: Vec<GroupStanding<'a>>,
    pub totals: Totals,
    census: Census,
}

/// What groups come to together. They are added one by one, so that a survey can pause between any
/// two.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Totals {
    /// Groups that can lose a member; the levels count only these.
    pub groups: usize,
    /// Levels that offer some group several domains, and the declared domains.
    pub levels: BTreeMap<Str, LevelTotals>,
    /// Groups that do not serve now.
    pub(crate) down: usize,
    /// Groups about which something is not known.
    pub(crate) unknown: usize,
    /// The rating of the worst group of each database, and the levels at which one domain stops it.
    pub(crate) databases: BTreeMap<String, (Rating, Vec<Str>)>,
    hosts: Vec<GroupHosts>,
    /// The nodes that can hold primaries.
    for_primaries: NodeSet,
}

/// One level.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct LevelTotals {
    /// Groups that the loss of some one domain stops.
    pub lost_by_one_domain: usize,
    /// Groups that the level cannot hold as their rule wants it, or does not.
    pub degraded: usize,
    /// How many groups the loss of each domain stops.
    pub lost: BTreeMap<Str, usize>,
}

/// How the primaries are spread over the hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PrimarySpread {
    pub total: u32,
    /// The most on one host.
    pub max: u32,
    /// The most on one host if they were spread evenly over the hosts that can hold them.
    pub ideal: u32,
}

/// A count of all groups, some at a time, so that nothing else waits for long. The totals are thus
/// of slightly different moments.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    /// The last group that was counted.
    last: Option<GroupKey>,
    census: Census,
    totals: Totals,
}

impl<'a> ClusterStanding<'a> {
    pub(crate) fn of(view: &View<'a>, domains: &FailureDomains) -> Self {
        Self::of_namespace(view, domains, None)
    }

    /// Only the groups of this namespace; none for all.
    pub(crate) fn of_namespace(
        view: &View<'a>,
        domains: &FailureDomains,
        namespace: Option<&str>,
    ) -> Self {
        Self::counted(view, domains, namespace, Census::of_report(view, namespace))
    }

    pub(crate) fn counted(
        view: &View<'a>,
        domains: &FailureDomains,
        namespace: Option<&str>,
        census: Census,
    ) -> Self {
        let keys = census.keys(view, None, usize::MAX).into_iter();
        let keys = keys.filter(|key| namespace.is_none_or(|namespace| key.namespace == namespace));
        let groups = census.groups(view, domains, &Promoters::new(view), keys);
        let mut totals = Totals::default();
        groups.iter().for_each(|group| totals.add(group, &Stops::of(group, domains), domains));
        Self { groups, totals, census }
    }

    /// The groups of these pods and those that depend on them, in a later state of the cluster.
    pub(crate) fn affected_by<'v>(
        &self,
        view: &View<'v>,
        domains: &FailureDomains,
        promoters: &Promoters<'_>,
        pods: &[Arc<PodInfo>],
    ) -> Vec<GroupStanding<'v>> {
        let own: BTreeSet<GroupKey> =
            pods.iter().flat_map(|pod| view.memberships(pod)).map(|it| it.key).collect();
        let is_client =
            |it: &&GroupStanding<'_>| it.dependencies.iter().any(|it| own.contains(&it.key));
        let keys = self.groups.iter().filter(is_client).map(|it| &it.key).chain(&own);
        self.census.groups(view, domains, promoters, BTreeSet::from_iter(keys))
    }

    /// What the loss of any hosts does to these groups.
    pub(crate) fn losses(&self) -> Losses {
        Losses::of(self.groups.iter().map(GroupStanding::hosts))
    }
}

impl Totals {
    fn add(&mut self, group: &GroupStanding<'_>, stops: &Stops<'_>, domains: &FailureDomains) {
        let is_balanced = group.definition.primaries == crate::api::Primaries::Balance;
        if is_balanced && group.pods.primaries().next().is_some() {
            self.for_primaries.union_with(&group.eligible);
        }
        self.down += usize::from(group.serves().is_no());
        self.unknown += usize::from(!group.gaps.is_empty());
        let database = self.databases.entry(group.key.database());
        let (rating, stopping) = database.or_insert((Rating::Safe, Vec::new()));
        *rating = stops.rating().min(*rating);
        if !group.is_tolerant() {
            return;
        }
        self.groups += 1;
        for level in group.spread_levels() {
            self.levels.entry(level.key.clone()).or_default();
        }
        for StoppingDomains { level, domains } in stops_without(stops) {
            stopping.push(level.clone());
            self.levels.entry(level).or_default().add(&domains);
        }
        for level in group.degraded() {
            self.levels.entry(level.key.clone()).or_default().degraded += 1;
        }
        if !domains.declared.is_empty() {
            self.levels.entry(DECLARED.into()).or_default();
        }
        // A member that crashes must not make the figures of risk look better.
        if group.tolerance > 0 || !(group.is_down() || group.availability.down.is_empty()) {
            self.hosts.push(group.hosts());
        }
    }

    /// The primaries of all groups but those whose policy ignores them. A pod that is the primary
    /// of two groups counts once.
    pub(crate) fn primaries(&self, view: &View<'_>) -> PrimarySpread {
        self.spread_of(view.snapshot().groups().primaries())
    }

    /// The same for these numbers of primaries on hosts.
    pub(crate) fn spread_of(&self, by_host: &[(NodeIndex, u32)]) -> PrimarySpread {
        let by_host = by_host.iter();
        let total: u32 = by_host.clone().map(|(_, count)| *count).sum();
        let hosts = u32::try_from(self.for_primaries.len()).unwrap_or(u32::MAX);
        PrimarySpread {
            total,
            max: by_host.map(|(_, count)| *count).max().unwrap_or(0),
            ideal: total.div_ceil(hosts.max(1)),
        }
    }

    /// What the loss of two hosts does: the figures that take little time.
    pub(crate) fn pair_risk(&self, view: &View<'_>) -> PairRisk {
        PairRisk::of(&self.hosts, &hosts(view))
    }

    /// All figures. Chance comes from the seed.
    pub(crate) fn risk(&self, view: &View<'_>, seed: u64) -> Risk {
        Risk::of(&self.hosts, &hosts(view), seed)
    }
}

fn hosts(view: &View<'_>) -> Vec<NodeIndex> {
    view.nodes().present().to_vec()
}

impl LevelTotals {
    fn add(&mut self, lost_by: &[Str]) {
        self.lost_by_one_domain += usize::from(!lost_by.is_empty());
        for domain in lost_by {
            *self.lost.entry(domain.clone()).or_default() += 1;
        }
    }
}

impl Survey {
    /// Whether some groups have been counted, and not all.
    pub(crate) fn is_running(&self) -> bool {
        self.last.is_some()
    }

    /// Counts so many more groups, and shows each to `visit`, so that none is judged twice. Returns
    /// the totals once all have been counted. The next step then starts again.
    pub(crate) fn step(
        &mut self,
        view: &View<'_>,
        domains: &FailureDomains,
        groups_max: usize,
        mut visit: impl FnMut(&GroupStanding<'_>, &Stops<'_>),
    ) -> Option<Totals> {
        if !self.is_running() {
            self.census = Census::of_report(view, None);
        }
        let keys = self.census.keys(view, self.last.as_ref(), groups_max);
        self.last = keys.last().copied().cloned();
        let is_unfinished = keys.len() == groups_max;
        for group in self.census.groups(view, domains, &Promoters::new(view), keys) {
            let stops = Stops::of(&group, domains);
            self.totals.add(&group, &stops, domains);
            visit(&group, &stops);
        }
        if is_unfinished {
            return None;
        }
        Some(std::mem::take(self).totals)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::groups::Catalogue;
    use crate::placement::{Declaration, HOST, Topology, ZONE};
    use crate::snapshot::{NodeInfo, PodInfo, Snapshot};
    use crate::testing::{node, pod};

    const PART: &str = "name: voters, cluster: cluster, initialPrimary: ordinal0, rule: \
        majority, why: raft";

    /// Nodes in the zones of their first letters, and clusters by the nodes of their members.
    fn cluster(nodes: &[&str], databases: &[(&str, &[&str])]) -> Snapshot {
        let mut snapshot = Snapshot::default();
        for name in nodes {
            let labels = [(ZONE, &name[..1]), (HOST, name)];
            snapshot.set_node(NodeInfo::new(&node(name).labels(&labels).build()));
        }
        let preset = crate::testing::preset(PART);
        snapshot.set_catalogue(Some(Catalogue::new(&[preset]).unwrap()));
        for (cluster, nodes) in databases {
            for (member, node) in nodes.iter().enumerate() {
                let labels = [("app", "db"), ("cluster", *cluster)];
                let pod = pod(&format!("{cluster}-{member}")).labels(&labels);
                let pod = pod.owner("StatefulSet", cluster).build();
                snapshot.place(Arc::new(PodInfo::new(&pod)), &(*node).into());
            }
        }
        snapshot
    }

    const NODES: [&str; 6] = ["a1", "a2", "b1", "b2", "c1", "c2"];
    const DATABASES: [(&str, &[&str]); 4] = [
        // In order: well spread; zone a stops it; host a1 and zone a stop it; it can lose no
        // member.
        ("good", &["a1", "b1", "c1"]),
        ("zone", &["a1", "a2", "b1"]),
        ("host", &["a1", "a1", "b1"]),
        ("pair", &["b2", "c2"]),
    ];

    fn survey(snapshot: &Snapshot, topology: &Topology, groups_max: usize) -> (usize, Totals) {
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, topology);
        let mut survey = Survey::default();
        let mut steps = 1;
        loop {
            if let Some(totals) = survey.step(&view, &domains, groups_max, |_, _| {}) {
                assert!(!survey.is_running());
                return (steps, totals);
            }
            assert!(survey.is_running());
            steps += 1;
        }
    }

    fn level(degraded: usize, lost: &[(&str, usize)]) -> LevelTotals {
        let lost = lost.iter().map(|(domain, groups)| ((*domain).into(), *groups));
        let lost: BTreeMap<Str, usize> = lost.collect();
        LevelTotals { lost_by_one_domain: lost.values().sum(), degraded, lost }
    }

    #[test]
    fn groups_that_one_domain_stops_are_counted_by_level() {
        let snapshot = cluster(&NODES, &DATABASES);
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, &Topology::default());
        let totals = ClusterStanding::of(&view, &domains).totals;
        assert_eq!(totals.groups, 3);
        let expected =
            [(HOST.into(), level(1, &[("a1", 1)])), (ZONE.into(), level(2, &[("a", 2)]))];
        assert_eq!(totals.levels, expected.into());
        // a1 with any of the others; a1 alone takes `host`. b1 with a2, b1 with c1 and so on.
        let pairs = totals.pair_risk(&view);
        assert_eq!(pairs.copysets, 5 + 2);
        assert!((pairs.p_any_lost - 7.0 / 15.0).abs() < 1e-12);
        assert!((pairs.scatter_width_mean - 10.0 / 6.0).abs() < 1e-12);
        assert_eq!(pairs.scatter_width_max, 3);
        assert_eq!(totals.primaries(&view), PrimarySpread { total: 4, max: 3, ideal: 1 });
    }

    #[test]
    fn a_survey_in_steps_finds_what_one_at_once_finds() {
        let snapshot = cluster(&NODES, &DATABASES);
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, &Topology::default());
        let whole = ClusterStanding::of(&view, &domains).totals;
        for (groups_max, steps) in [(1, 5), (2, 3), (3, 2), (4, 2), (5, 1)] {
            let found = survey(&snapshot, &Topology::default(), groups_max);
            assert_eq!(found, (steps, whole.clone()), "{groups_max} at a time");
        }
    }

    #[test]
    fn primaries_are_spread_evenly_over_the_nodes_that_can_hold_them() {
        let hosts: &[&str] = &["a1", "a2", "b1"];
        let mut snapshot = cluster(&NODES, &["p", "q", "r", "s"].map(|name| (name, hosts)));
        for name in ["b2", "c1", "c2"] {
            let tainted = node(name).taint("dedicated", "", "NoSchedule").build();
            snapshot.set_node(NodeInfo::new(&tainted));
        }
        let view = snapshot.view();
        let domains = FailureDomains::of(&view, &Topology::default());
        let totals = ClusterStanding::of(&view, &domains).totals;
        assert_eq!(totals.primaries(&view), PrimarySpread { total: 4, max: 4, ideal: 2 });
    }

    #[test]
    fn declared_domains_are_a_level_of_their_own_and_no_groups_are_no_figures() {
        let declared = serde_json::json!({
            "domains": [{"name": "feed"}],
            "hosts": [{"nodes": ["a1", "b1"], "on": ["feed"]}],
        });
        let declared: Declaration = serde_json::from_value(declared).unwrap();
        let topology = Topology::new(&declared).unwrap();
        let (_, totals) = survey(&cluster(&NODES, &DATABASES), &topology, 100);
        assert_eq!(totals.levels[DECLARED], level(0, &[("feed", 3)]));
        let (_, none) = survey(&cluster(&NODES, &[]), &Topology::default(), 100);
        assert_eq!(none, Totals::default());
    }
}
