//! What is down or not known in a [`Map`], and the rating of each database that follows from it.
//!
//! A map shows where members are, so by itself it would make a well spread database look safe even
//! if facts about it are missing. Other programs construct maps, and new fields would break their
//! code. So the health is a separate value, which lists only what differs from the normal case.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::map::{Database, Map};
use super::stops::Findings;
use super::{ClusterStanding, DownReason, FailureDomains, Gap, GroupStanding, Rating, Serves};
use crate::api::health::IllHealth;
use crate::groups::Outage;
use crate::model::Str;
use crate::snapshot::View;

/// The health of the hosts and databases of a map. The default is that all is well.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct MapHealth {
    pub(crate) down_hosts: BTreeSet<Str>,
    /// The health of each group, by name. Groups with nothing to report are left out.
    pub(crate) databases: BTreeMap<String, DatabaseHealth>,
    /// Only the databases that a user has selected were looked at.
    #[serde(skip)]
    pub(crate) is_of_selection: bool,
    /// The databases in manifests whose pods are not known.
    #[serde(skip)]
    pub(crate) left_out: Vec<String>,
    /// How many charts and applications were not rendered.
    #[serde(skip)]
    pub(crate) unread_charts: usize,
    #[serde(skip)]
    pub(crate) missing_namespaces: BTreeSet<Str>,
    /// The hosts are made up for manifests.
    #[serde(skip)]
    pub(crate) has_example_nodes: bool,
    /// Some of these manifests may state no namespace.
    #[serde(skip)]
    pub(crate) has_default_namespace: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
#[non_exhaustive]
pub struct DatabaseHealth {
    /// Whether it serves now; none if that is not known.
    pub serves: Option<bool>,
    /// The voters that have a node and are down, by name.
    pub down: BTreeMap<Str, DownMember>,
    /// The voters whose failure would change nothing, because they or their racks are down.
    pub counted_as_lost: BTreeSet<Str>,
    /// One phrase for each thing that is not known about the database.
    pub unknown: Vec<String>,
    /// What clients see if the group lacks members.
    pub outage: Outage,
    /// The groups of other databases that this one needs in order to serve.
    pub depends_on: Vec<String>,
    #[serde(skip)]
    pub(crate) lacks_primary: bool,
    /// It lacks members or a primary only because it is being set up, or switches over.
    #[serde(skip)]
    is_under_way: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct DownMember {
    pub node: Str,
    pub reason: DownReason,
}

static WELL: DatabaseHealth = DatabaseHealth {
    serves: Some(true),
    down: BTreeMap::new(),
    counted_as_lost: BTreeSet::new(),
    unknown: Vec::new(),
    outage: Outage::Stops,
    depends_on: Vec::new(),
    lacks_primary: false,
    is_under_way: false,
};

impl MapHealth {
    pub(crate) fn of(view: &View<'_>, groups: &[GroupStanding<'_>]) -> Self {
        let nodes = view.nodes();
        let down_hosts = nodes
            .present()
            .iter()
            .filter(|node| nodes.info(*node).is_not_ready())
            .map(|node| nodes.name(node).clone())
            .collect();
        let databases = groups
            .iter()
            .map(|group| (group.key.to_string(), DatabaseHealth::of(view, group)))
            .filter(|(_, health)| *health != WELL)
            .collect();
        let is_of_selection = view.snapshot().selected.is_some();
        let left_out = view.snapshot().gaps.left_out().collect();
        let has_example_nodes = view.snapshot().has_example_nodes();
        let has_default_namespace = has_example_nodes
            && (view.snapshot().pods().any(|(pod, _)| pod.key.namespace == "default")
                || view.snapshot().gaps.resources.iter().any(|name| name.contains(" default/")));
        Self {
            down_hosts,
            databases,
            is_of_selection,
            left_out,
            unread_charts: view.snapshot().gaps.unread(),
            missing_namespaces: view.snapshot().gaps.namespaces.clone(),
            has_example_nodes,
            has_default_namespace,
        }
    }

    /// The health of the map that [`Map::of`] returns for the same arguments.
    pub(crate) fn of_namespace(
        view: &View<'_>,
        domains: &FailureDomains,
        namespace: Option<&str>,
    ) -> Self {
        Self::of(view, &ClusterStanding::of_namespace(view, domains, namespace).groups)
    }

    /// Treats all hosts and members as working, but keeps the notes about what is not known.
    pub(crate) fn only_unknown(mut self) -> Self {
        self.down_hosts.clear();
        for health in self.databases.values_mut() {
            health.serves = (health.serves.is_some() || health.unknown.is_empty()).then_some(true);
            health.lacks_primary = false;
            health.down.clear();
            health.counted_as_lost.clear();
        }
        self.databases.retain(|_, health| *health != WELL);
        self
    }

    /// Makes a group not known that would be down or at risk, because of a change that will end.
    pub(crate) fn note_under_way(&mut self, name: String, cause: &str) {
        let health = self.databases.entry(name).or_insert_with(|| WELL.clone());
        health.unknown.push(cause.to_owned());
        health.serves = health.serves.filter(|serves| *serves);
        health.lacks_primary = false;
        health.is_under_way = true;
    }

    pub(crate) fn database(&self, name: &str) -> &DatabaseHealth {
        self.databases.get(name).unwrap_or(&WELL)
    }

    pub(crate) fn is_down(&self, database: &str) -> bool {
        self.database(database).serves == Some(false)
    }

    /// Rates a database from the fields that [`Stops`](super::Stops) has filled in the map. The
    /// map has no field for the rating, because adding one would break programs that build maps.
    pub(crate) fn rating(&self, map: &Map, database: &Database) -> Rating {
        let health = self.database(&database.name);
        Findings {
            is_stopped: database.is_down && health.serves.is_some(),
            lacks_members: database.is_down,
            is_at_risk: database.is_at_risk() && !health.is_under_way,
            is_fragile: (database.can_lose == 0 || map.hosts.len() == 1) && !health.is_under_way,
            has_unknowns: !health.unknown.is_empty(),
            is_guess: database.rule_is_guess,
        }
        .rating()
    }

    /// The domains of a level of the map in which all hosts are down.
    pub(crate) fn down_domains<'m>(&self, map: &'m Map, level: usize) -> BTreeSet<&'m str> {
        let domains = |is_down: bool| -> BTreeSet<&'m str> {
            map.hosts
                .iter()
                .filter(|host| self.down_hosts.contains(&host.name) == is_down)
                .filter_map(|host| host.domains[level].as_deref())
                .collect()
        };
        &domains(true) - &domains(false)
    }
}

impl DatabaseHealth {
    pub(crate) fn of(view: &View<'_>, group: &GroupStanding<'_>) -> Self {
        let down = group.pods.voters().filter_map(|member| {
            let reason = *group.availability.down.get(&member.pod.uid)?;
            let node = view.nodes().name(member.node).clone();
            Some((member.pod.key.name.clone(), DownMember { node, reason }))
        });
        Self {
            serves: match group.serves() {
                Serves::Yes if group.gaps.contains(&Gap::Health(IllHealth::Red)) => None,
                Serves::Yes => Some(true),
                Serves::No(_) => Some(false),
                Serves::Unknown(_) => None,
            },
            down: down.collect(),
            counted_as_lost: group
                .lost_voters()
                .map(|member| member.pod.key.name.clone())
                .collect(),
            unknown: group
                .gaps
                .iter()
                .map(|gap| gap.with_files(view.snapshot(), &group.key, &group.pods))
                .collect(),
            outage: group.definition.terms.outage,
            depends_on: group.dependencies.iter().map(|other| other.key.to_string()).collect(),
            lacks_primary: group.gaps.contains(&Gap::NoPrimary),
            is_under_way: false,
        }
    }
}
