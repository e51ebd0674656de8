//! The data from which reports draw a cluster: the hosts with their failure domains, and the hosts
//! on which each database has its members.
//!
//! A `GroupStanding` borrows from the snapshot and uses its node indexes, so it cannot be handed to
//! a web page or another program. A map holds the results as plain values with a versioned JSON
//! form.
//!
//! A *unit* is a voter, or a rack or host by which a database keeps its copies apart. A database
//! stops if the failed hosts together have more than `can_lose` of its units.

use std::collections::BTreeMap;

use serde::Serialize;

use super::census::{Census, Purpose};
use super::{ClusterStanding, FailureDomains, GroupStanding, HOST, State, Stop, Stops, UnitKind};
use crate::model::Str;
use crate::snapshot::{Member, NodeIndex, View};

/// The name of this JSON schema.
const SCHEMA: &str = "quorate.dev/map/v1";

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Map {
    pub schema: &'static str,
    /// If set, only databases of this namespace are in the map.
    #[serde(skip)]
    pub namespace: Option<Str>,
    /// The node labels that define failure domains, the widest first. Hosts are not among them.
    pub levels: Vec<Str>,
    pub hosts: Vec<Host>,
    /// Power feeds, switches and other domains from a file of kind Infrastructure.
    pub declared: Vec<DomainOnMap>,
    /// The databases, sorted by namespace and name.
    pub databases: Vec<Database>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Host {
    pub name: Str,
    /// The domain at each level; null if the node lacks the label.
    pub domains: Vec<Option<Str>>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DomainOnMap {
    pub name: Str,
    /// The indexes of the hosts that fail with it.
    pub hosts: Vec<usize>,
}

/// A replica group: a database, or a part of one that has its own quorum.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Database {
    pub namespace: Str,
    /// The name without its namespace. All parts of a database have the same.
    pub cluster: Str,
    /// The name with its namespace, and with its part if there are several.
    pub name: String,
    /// The desired number of members.
    pub size: u32,
    /// How many units it can lose now.
    pub can_lose: u32,
    /// What `can_lose` counts: `voters`, `racks` or `hosts`.
    pub unit: &'static str,
    /// Whether it can lose a unit when it has all of them.
    pub is_tolerant: bool,
    /// Whether it lacks so many units that it has no quorum.
    pub is_down: bool,
    pub rule_is_guess: bool,
    /// The members on nodes, by name.
    pub members: Vec<PlacedMember>,
    /// The names of the members that have no node.
    pub waiting: Vec<Str>,
    /// The domains that would stop it, by level. Levels with a single domain are left out.
    pub stops_without: Vec<StoppingDomains>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct PlacedMember {
    pub pod: Str,
    /// The index of its host.
    pub host: usize,
    /// The number of the voter, rack or host that it counts as. Members that share one count once.
    pub unit: usize,
    pub is_primary: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StoppingDomains {
    /// The node label, or `declared`.
    pub level: Str,
    pub domains: Vec<Str>,
}

/// The level name for domains that an Infrastructure file declares, such as power feeds.
pub(crate) const DECLARED: &str = "declared";

impl Map {
    /// Builds the map with the databases of one namespace, or of all if `namespace` is None.
    pub fn of(view: &View<'_>, domains: &FailureDomains, namespace: Option<&str>) -> Self {
        Self::in_state(view, domains, namespace, State::Now)
    }

    pub(crate) fn in_state(
        view: &View<'_>,
        domains: &FailureDomains,
        namespace: Option<&str>,
        state: State,
    ) -> Self {
        let census = match state {
            State::Now => Census::of_report(view, namespace),
            State::Placement => Census::of(Purpose::Placement),
        };
        let standing = ClusterStanding::counted(view, domains, namespace, census);
        let nodes = view.nodes();
        let levels: Vec<_> = domains.levels.iter().filter(|level| &*level.key != HOST).collect();
        let mut places = BTreeMap::new();
        let mut hosts = Vec::new();
        for node in nodes.present().iter() {
            places.insert(node, hosts.len());
            let domains = levels.iter().map(|level| Some(level.name(level.domain(node)?)));
            hosts.push(Host { name: nodes.name(node).clone(), domains: domains.collect() });
        }
        let declared = domains.declared.iter().map(|domain| {
            let hosts = domain.hosts.iter().filter_map(|node| places.get(&node).copied());
            DomainOnMap { name: domain.name.clone(), hosts: hosts.collect() }
        });
        Self {
            schema: SCHEMA,
            namespace: namespace.map(Str::from),
            levels: levels.iter().map(|level| level.key.clone()).collect(),
            declared: declared.collect(),
            databases: standing
                .groups
                .iter()
                .map(|group| Database::of(view, group, domains, &places))
                .collect(),
            hosts,
        }
    }
}

impl Database {
    fn of(
        view: &View<'_>,
        group: &GroupStanding<'_>,
        domains: &FailureDomains,
        places: &BTreeMap<NodeIndex, usize>,
    ) -> Self {
        let voters = group.voters();
        let primaries: Vec<&Str> = group.pods.primaries().map(|one| &one.pod.uid).collect();
        let units = units(group.units.kind, &voters);
        let members = voters.iter().zip(units).filter_map(|(member, unit)| {
            Some(PlacedMember {
                pod: member.pod.key.name.clone(),
                host: *places.get(&member.node)?,
                unit,
                is_primary: primaries.contains(&&member.pod.uid)
                    && !view.snapshot().has_example_nodes(),
            })
        });
        let mut waiting: Vec<Str> =
            group.pods.waiting.values().map(|pod| pod.key.name.clone()).collect();
        waiting.sort();
        Self {
            namespace: group.key.namespace.clone(),
            cluster: group.key.cluster.clone(),
            name: group.key.to_string(),
            size: group.size,
            can_lose: group.may_lose(),
            unit: group.units.kind.name(),
            is_tolerant: group.is_tolerant(),
            is_down: group.is_down() || group.serves().is_no(),
            rule_is_guess: group.definition.rule_is_guess,
            members: members.collect(),
            waiting,
            stops_without: stops_without(&Stops::of(group, domains)),
        }
    }

    /// Whether one failure domain would stop it, although it is built to lose a member.
    pub(crate) fn is_at_risk(&self) -> bool {
        self.is_tolerant && !self.is_down && !self.stops_without.is_empty()
    }
}

/// The number of each member's unit.
fn units(kind: UnitKind, voters: &[&Member]) -> Vec<usize> {
    match kind {
        UnitKind::Voters => (0..voters.len()).collect(),
        UnitKind::Racks => numbers(voters.iter().map(|member| &member.membership.rack)),
        UnitKind::Hosts => numbers(voters.iter().map(|member| member.node)),
    }
}

/// Numbers the distinct values in order of appearance: `b, a, b` gives `0, 1, 0`.
fn numbers<T: Ord>(values: impl Iterator<Item = T>) -> Vec<usize> {
    let mut known = BTreeMap::new();
    let numbers = values.map(|value| {
        let next = known.len();
        *known.entry(value).or_insert(next)
    });
    numbers.collect()
}

/// The domains that are known to stop a group, by level.
pub(crate) fn stops_without(stops: &Stops<'_>) -> Vec<StoppingDomains> {
    let of_level = |same: &[Stop<'_>]| StoppingDomains {
        level: same[0].level.into(),
        domains: same.iter().map(|stop| stop.domain.clone()).collect(),
    };
    stops.certain().chunk_by(|left, right| left.level == right.level).map(of_level).collect()
}
