//! The replica groups after a simulation: which failures would stop them.
//!
//! The groups are counted in the same way for all strategies, in a separate snapshot.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::api::{self, Change, ObjectChange, Objects};
use crate::groups;
use crate::model::Str;
use crate::placement::risk::Risk;
use crate::placement::{
    Census, ClusterStanding, FailureDomains, GroupStanding, PrimarySpread, Purpose, Stops, Topology,
};
use crate::snapshot::Snapshot;

/// The databases of a cluster.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Databases {
    /// The length of `lost`. Levels with a single domain do not count, nor do groups that cannot
    /// lose any voter.
    pub quorums_lost_by_one_domain: usize,
    /// The groups, each with a domain that would stop it.
    pub lost: Vec<GroupLoss>,
    /// Groups that are not spread over a level as their rule requires.
    pub degraded: Vec<DegradedGroup>,
    pub risk: Risk,
    pub primaries: PrimarySpread,
}

/// A group and a domain whose failure would stop it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupLoss {
    pub group: Str,
    pub level: Str,
    pub domain: Str,
}

/// A level over which a group is not spread as its rule requires.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct DegradedGroup {
    /// The namespace, the cluster and the part.
    pub group: Str,
    /// The node label.
    pub level: Str,
    /// Whether any placement could do it.
    pub feasible: bool,
}

impl Databases {
    /// Computes the results for a snapshot.
    pub(crate) fn of(picture: &Snapshot, topology: &Topology, seed: u64) -> Self {
        let view = picture.view();
        let domains = FailureDomains::of(&view, topology);
        let standing =
            ClusterStanding::counted(&view, &domains, None, Census::of(Purpose::Placement));
        let lost: Vec<GroupLoss> =
            standing.groups.iter().flat_map(|group| GroupLoss::of_group(group, &domains)).collect();
        Self {
            quorums_lost_by_one_domain: lost.len(),
            lost,
            degraded: standing.groups.iter().flat_map(DegradedGroup::of_group).collect(),
            risk: standing.totals.risk(&view, seed),
            primaries: standing.totals.primaries(&view),
        }
    }

    /// Combines several runs: all groups that one domain would stop, and the worst numbers.
    pub(crate) fn worst_of<'a>(runs: impl IntoIterator<Item = &'a Self>) -> Self {
        runs.into_iter().fold(Self::default(), |mut worst, run| {
            worst.quorums_lost_by_one_domain += run.quorums_lost_by_one_domain;
            worst.lost = union(&worst.lost, &run.lost);
            worst.degraded = union(&worst.degraded, &run.degraded);
            if run.risk.p_any_lost_two_hosts >= worst.risk.p_any_lost_two_hosts {
                worst.risk = run.risk.clone();
            }
            if run.primaries.max >= worst.primaries.max {
                worst.primaries = run.primaries;
            }
            worst
        })
    }
}

impl GroupLoss {
    fn of_group(group: &GroupStanding<'_>, domains: &FailureDomains) -> Vec<Self> {
        let lost = Stops::of(group, domains).certain().into_iter().map(|stop| Self {
            group: group.key.to_string().into(),
            level: stop.level.into(),
            domain: stop.domain.clone(),
        });
        lost.collect()
    }
}

impl DegradedGroup {
    fn of_group(group: &GroupStanding<'_>) -> Vec<Self> {
        let name: Str = group.key.to_string().into();
        let degraded = group.degraded().map(|level| Self {
            group: name.clone(),
            level: level.key.clone(),
            feasible: level.quota.feasible,
        });
        degraded.collect()
    }
}

/// A snapshot of the cluster with its groups and with these pods on their nodes.
pub(crate) fn picture<'a>(
    objects: &Objects,
    pods: impl Iterator<Item = &'a api::Pod>,
    presets: &groups::Presets,
) -> Snapshot {
    let mut picture = Snapshot::default();
    picture.gaps = objects.gaps.clone();
    let pods = pods.filter(|pod| !pod.spec.node_name.is_empty());
    let pods = pods.map(|pod| Change::upsert(pod.clone()).into());
    let others = objects.changes().filter(|change| !matches!(change, ObjectChange::Pod(_)));
    others.chain(pods).for_each(|change| _ = picture.apply(change));
    picture.set_presets(Some(presets.catalogue().with_roles(groups::Roles::of(&objects.answers))));
    picture
}

/// Adds pods, also pending ones. Without these, a database that has no other pod is not seen.
pub(super) fn add_pods<'a>(picture: &mut Snapshot, pods: impl Iterator<Item = &'a api::Pod>) {
    pods.for_each(|pod| _ = picture.apply(Change::upsert(pod.clone()).into()));
    picture.find_groups();
}

fn union<T: Ord + Clone>(one: &[T], other: &[T]) -> Vec<T> {
    let all: BTreeSet<&T> = one.iter().chain(other).collect();
    all.into_iter().cloned().collect()
}
