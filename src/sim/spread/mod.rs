//! What strategies add to a cluster: the spread constraints that an expert would write for
//! kube-scheduler, and the level that Quorate requires.

mod level;
mod racks;

use std::collections::{BTreeMap, BTreeSet};

use xxhash_rust::xxh3::xxh3_64;

use self::level::Level;
use self::racks::Rack;
use super::strategy::Strategy;
use crate::api::{
    self, ClusterPlacementPolicy, LevelRule, Mode, Object, Objects, TopologySpreadConstraint,
};
use crate::groups::{GroupKey, ordinal};
use crate::model::{LabelSelector, PodKey, Str};
use crate::placement::{FailureDomains, GroupStanding, HOST, State};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The label by which a spread constraint finds the members of one replica group.
const GROUP: &str = "quorate.dev/bench-group";

/// A majority survives the loss of a zone or a rack only if there are three.
const DOMAINS_MIN: u32 = 3;

/// The pods of one database, by workload and ordinal. There is at least one.
pub(super) struct Database {
    pub namespace: Str,
    pub cluster: Str,
    pub members: Vec<(api::Pod, Spread)>,
    /// The nodes that accept any of its members.
    pub usable: NodeSet,
}

/// How one member is kept apart from the others.
pub(super) struct Spread {
    /// Names the pods of the database that its constraints count.
    peers: String,
    levels: Vec<Level>,
    rack: Option<Rack>,
    /// The labels that its own constraints name, and that none of its nodes has.
    missing_labels: Vec<Str>,
    nodes_may_fail: bool,
}

/// A pod with at least one replica group.
type PodWithGroups<'a> = (&'a api::Pod, Vec<GroupKey>);

impl Database {
    /// The databases among these pods, by name.
    pub(crate) fn all<'a>(
        pods: impl Iterator<Item = &'a api::Pod>,
        view: &View<'_>,
        domains: &FailureDomains,
    ) -> Vec<Self> {
        let mut databases: BTreeMap<(Str, Str), Vec<PodWithGroups<'_>>> = BTreeMap::new();
        for pod in pods {
            let memberships = view.memberships(&PodInfo::of_object(pod));
            let keys: Vec<GroupKey> = memberships.into_iter().map(|it| it.key).collect();
            if let Some(key) = keys.first() {
                let name = (key.namespace.clone(), key.cluster.clone());
                databases.entry(name).or_default().push((pod, keys));
            }
        }
        let all = databases.into_iter().map(|((namespace, cluster), mut pods)| {
            pods.sort_by_cached_key(|(pod, _)| {
                (owner(pod), ordinal(&pod.metadata.name), pod.key())
            });
            let mut usable = NodeSet::default();
            for (pod, _) in &pods {
                usable.union_with(&eligible_nodes(&PodInfo::of_object(pod), view));
            }
            let usable: NodeSet =
                usable.iter().filter(|node| !view.nodes().info(*node).unschedulable).collect();
            Self { namespace, cluster, members: members(&pods, &usable, view, domains), usable }
        });
        all.collect()
    }
}

/// A pod can have one constraint for each level. It is about the first group that has all pods of
/// the workload. A Redis Cluster has no such group, so its pods are spread evenly.
fn members(
    pods: &[PodWithGroups<'_>],
    usable: &NodeSet,
    view: &View<'_>,
    domains: &FailureDomains,
) -> Vec<(api::Pod, Spread)> {
    let keys: BTreeSet<&GroupKey> = pods.iter().flat_map(|(_, keys)| keys).collect();
    let levels = keys.into_iter().map(|key| {
        let standing = GroupStanding::in_state(view, domains, key, State::Placement);
        (key, standing.map(|group| Level::all(&group, domains, usable, view)).unwrap_or_default())
    });
    let levels: BTreeMap<&GroupKey, Vec<Level>> = levels.collect();
    let is_new = pods.iter().all(|(pod, _)| pod.spec.node_name.is_empty());

    let mut members = Vec::new();
    for workload in pods.chunk_by(|(first, _), (second, _)| owner(first) == owner(second)) {
        let (first, keys) = &workload[0];
        let shared = keys.iter().find(|key| workload.iter().all(|(_, keys)| keys.contains(key)));
        let (peers, levels) = match shared {
            Some(key) => (key.part.to_string(), levels[key].clone()),
            None => (
                first.metadata.name.to_string(),
                levels[&keys[0]].iter().map(Level::even).collect(),
            ),
        };
        for &(pod, _) in workload {
            let groups = view.memberships(&PodInfo::of_object(pod));
            let rack = groups.iter().find_map(|group| Rack::of(pod, group, usable, view, domains));
            // A constraint that counted a member without a vote would let two voters share a zone.
            let is_voter = groups.iter().any(|group| group.voter);
            let spread = Spread {
                peers: peers.clone(),
                levels: if is_voter { levels.clone() } else { Vec::new() },
                rack: rack.map(|rack| if is_new { rack } else { rack.unpinned() }),
                missing_labels: missing_labels(pod, usable, view),
                nodes_may_fail: false,
            };
            members.push((pod.clone(), spread));
        }
    }
    members
}

fn missing_labels(pod: &api::Pod, usable: &NodeSet, view: &View<'_>) -> Vec<Str> {
    let keys = pod.spec.topology_spread_constraints.iter().map(|own| own.topology_key.clone());
    keys.filter(|key| usable.iter().all(|node| view.nodes().info(node).labels.get(key).is_none()))
        .collect()
}

impl Spread {
    /// The skew that is safe at one size can be too loose at another, so a database that is
    /// scaled needs the strictest one.
    pub(crate) fn tighten(&mut self) {
        self.levels.iter_mut().for_each(|level| *level = level.even());
    }

    /// For a timeline, in which any database may be scaled, and nodes are drained or removed.
    pub(crate) fn lasting(mut self) -> Self {
        self.tighten();
        Self { nodes_may_fail: true, ..self }
    }

    /// Gives a member of the database with this number the constraints of a strategy. A soft
    /// constraint never replaces one that the pod has; a hard one does.
    pub(crate) fn constrain(&self, pod: &mut api::Pod, strategy: Strategy, number: usize) {
        if !strategy.adds_constraints() {
            return;
        }
        let is_hard = strategy.is_strict();
        if let Some(rack) = &self.rack {
            return rack.pin(pod, number);
        }
        if self.levels.is_empty() {
            return;
        }
        let label =
            (Str::from(GROUP), Str::from(format!("{number}-{:x}", xxh3_64(self.peers.as_bytes()))));
        let own = pod.metadata.labels.iter().map(|(key, value)| (key.clone(), value.clone()));
        pod.metadata.labels = own.chain([label.clone()]).collect();
        let selector = LabelSelector { match_labels: [label].into(), ..LabelSelector::default() };

        let constraints = &mut pod.spec.topology_spread_constraints;
        if !is_hard {
            // kube-scheduler scores only nodes with the labels of all soft constraints. In racks
            // without zones, an operator's constraint for zones would switch off the added ones.
            constraints.retain(|own| {
                own.when_unsatisfiable != "ScheduleAnyway"
                    || !self.missing_labels.contains(&own.topology_key)
            });
        }
        for level in self.levels.iter().filter(|level| level.values > 1) {
            if !is_hard && constraints.iter().any(|other| other.topology_key == level.key) {
                continue;
            }
            constraints.retain(|other| other.topology_key != level.key);
            // A zone must still count when its nodes are tainted or gone. Otherwise, its members
            // would move into the other zones for good.
            let keeps_domains = self.nodes_may_fail && is_hard && level.key != HOST;
            constraints.push(TopologySpreadConstraint {
                max_skew: if is_hard { level.max_skew.cast_signed() } else { 1 },
                topology_key: level.key.clone(),
                when_unsatisfiable: if is_hard { "DoNotSchedule" } else { "ScheduleAnyway" }.into(),
                label_selector: Some(selector.clone()),
                node_taints_policy: (!self.nodes_may_fail).then(|| "Honor".into()),
                min_domains: if keeps_domains {
                    i32::try_from(level.values.min(DOMAINS_MIN as usize)).ok()
                } else {
                    None
                },
                ..TopologySpreadConstraint::default()
            });
            if is_hard && level.is_enough {
                break;
            }
        }
    }
}

/// Does what the chart's `requiredLevel` does.
pub(super) fn require_level<'a>(cluster: &mut Objects, members: impl Iterator<Item = &'a Spread>) {
    let policies = &mut cluster.cluster_placement_policies;
    let defaults = policies.iter().position(|policy| !policy.spec.has_selector());
    let existing = defaults.map(|at| policies.remove(at));
    policies.push(requiring(existing.as_ref(), members));
}

/// The defaults of a cluster, which then require the widest level at which a majority survives.
pub(super) fn requiring<'a>(
    existing: Option<&ClusterPlacementPolicy>,
    members: impl Iterator<Item = &'a Spread>,
) -> ClusterPlacementPolicy {
    let levels = members.flat_map(|member| &member.levels);
    let widest = levels.filter(|level| level.domains >= DOMAINS_MIN).min_by_key(|it| it.depth);
    let key = widest.map_or(HOST.into(), |level| level.key.clone());
    let mut policy = existing.cloned().unwrap_or_default();
    if existing.is_none() {
        policy.metadata.name = "quorate-defaults".into();
    }
    policy.spec.levels.retain(|level| level.key != key);
    policy.spec.levels.push(LevelRule { key, mode: Mode::Required });
    policy
}

/// The kind and the key of a pod's controller.
pub(super) fn owner(pod: &api::Pod) -> Option<(Str, PodKey)> {
    let owner = pod.metadata.controller()?;
    Some((owner.kind.clone(), PodKey::new(pod.metadata.namespace.clone(), owner.name.clone())))
}
