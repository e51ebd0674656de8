//! What is wrong before anything happens. A forecast names only the databases that it touches, so
//! its verdict would hide an outage elsewhere, and all that was not read.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::explain::PrimaryFirst;
use super::rendering::{self, ChangedBudget};
use super::replay::Replay;
use super::verdict::LEFT_OUT;
use super::words::{Names, database};
use crate::model::{Place, Str};
use crate::placement::{Gap, GroupStanding, Serves, changed_by};
use crate::steps::Step;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Present {
    /// The groups that have no quorum.
    pub down: BTreeSet<String>,
    /// The groups that may not serve, and the resources that are not judged, each with the reason.
    pub unknown: BTreeMap<String, String>,
    /// Those resources. They have descriptions, which no command takes as the name of a database.
    #[serde(skip)]
    pub left_out: BTreeSet<String>,
    /// How many charts, applications and listed paths were not read.
    pub unread_charts: usize,
    /// The namespaces that the input lacks, although it has their volumes.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub missing_namespaces: BTreeSet<Str>,
    /// The nodes that are not ready.
    #[serde(skip)]
    pub down_nodes: BTreeSet<Str>,
    /// The pods that must not start before their primaries, as `namespace/name`.
    #[serde(skip)]
    pub stale_replicas: BTreeMap<String, WaitingReplica>,
    #[serde(skip)]
    pub names: Names,
    #[serde(skip)]
    pub changed_budgets: Vec<ChangedBudget>,
    /// For each group that a patch or a copy may change: these files, and how to get an answer.
    #[serde(skip)]
    pub renderings: BTreeMap<String, (Vec<Place>, Step)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct WaitingReplica {
    pub database: String,
    /// Empty if it is pending.
    pub node: Str,
    /// What to do instead of starting it.
    pub advice: Step,
}

impl Present {
    pub(crate) fn of(replay: &Replay<'_>, groups: &[GroupStanding<'_>]) -> Self {
        let view = replay.view;
        let gaps = &view.snapshot().gaps;
        let down_nodes = view.all_nodes().map(|it| it.info()).filter(|it| it.is_not_ready());
        let mut present = Self {
            down: BTreeSet::new(),
            down_nodes: down_nodes.map(|node| node.name.clone()).collect(),
            unknown: gaps.left_out().map(|name| (name, LEFT_OUT.to_owned())).collect(),
            left_out: gaps.left_out().collect(),
            unread_charts: gaps.unread(),
            changed_budgets: ChangedBudget::all(view.snapshot(), groups),
            renderings: BTreeMap::new(),
            stale_replicas: stale_replicas(replay, groups),
            missing_namespaces: gaps.namespaces.clone(),
            names: groups.iter().map(|group| group.key.to_string()).collect(),
        };
        for group in groups {
            let name = group.key.to_string();
            let step = rendering::of_group(view.snapshot(), group);
            let files = || changed_by(view.snapshot(), &group.key, &group.pods);
            present.renderings.extend(step.map(|step| (name.clone(), (files(), step))));
            match group.serves() {
                Serves::No(_) => _ = present.down.insert(name),
                Serves::Unknown(gap) => {
                    let text = gap.with_files(view.snapshot(), &group.key, &group.pods);
                    present.unknown.insert(name, text);
                }
                Serves::Yes => {}
            }
        }
        present
    }

    /// The groups of these databases that a patch or a copy may change, each with that reason.
    pub(crate) fn changed(&self, databases: &BTreeSet<String>) -> BTreeMap<String, String> {
        let groups = self.renderings.keys().filter(|group| databases.contains(database(group)));
        groups.map(|group| (group.clone(), Gap::Overlay.to_string())).collect()
    }
}

fn stale_replicas(
    replay: &Replay<'_>,
    groups: &[GroupStanding<'_>],
) -> BTreeMap<String, WaitingReplica> {
    let mut found = BTreeMap::new();
    for down in groups.iter().filter_map(|group| PrimaryFirst::of(replay, &group.key)) {
        for pod in &down.replicas {
            let database = down.database.clone();
            let replica =
                WaitingReplica { database, node: pod.node_name.clone(), advice: down.advice() };
            found.insert(pod.key.to_string(), replica);
        }
    }
    found
}
