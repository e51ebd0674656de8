//! The PodDisruptionBudgets that Longhorn removes itself.
//!
//! Longhorn protects the instance manager of each node with a budget that allows no eviction. It
//! deletes the budget when the node is cordoned and its volumes are detached. With the default
//! `node-drain-policy`, it keeps the budget while the node has the last copy of a volume.

use std::collections::{BTreeMap, BTreeSet};

use crate::analysis::words;
use crate::api::PodDisruptionBudget;
use crate::model::{Labels, Str};
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{NodeIndex, PodInfo, View};
use crate::steps::{Label, Step};

const COMPONENT: &str = "longhorn.io/component";
const INSTANCE_MANAGER: &str = "instance-manager";

pub(crate) const KEEPS_BUDGET: &str =
    "With its default node-drain-policy, Longhorn then blocks the drain";

pub(crate) fn remedy() -> Step {
    let policy = "if the nodes are rebooted and not replaced, set Longhorn's node-drain-policy to \
                  allow-if-replica-is-stopped";
    Step::manual(policy)
        .adding(Label::Risk, ["do not delete Longhorn's PodDisruptionBudget. It protects the data"])
        .adding(Label::Or, ["migrate the data to Longhorn volumes with 2 replicas"])
}

/// What the PersistentVolumes show about the copies of Longhorn's volumes.
#[derive(Default)]
pub(crate) struct LonghornCopies<'a> {
    /// For each node, the volumes whose only copy is on that node.
    last: BTreeMap<NodeIndex, Vec<&'a VolumeInfo>>,
    /// The Longhorn volumes for which it is not known which nodes have their copies, each with
    /// the number of copies.
    unlocated: Vec<(&'a VolumeInfo, usize)>,
}

impl<'a> LonghornCopies<'a> {
    pub(crate) fn of(view: &View<'a>) -> Self {
        let all = view.snapshot().volumes.iter();
        let mut volumes: Vec<_> = all.filter(|volume| volume.longhorn_copies.is_some()).collect();
        volumes.sort_by(|left, right| left.name.cmp(&right.name));

        // Each copy needs a node of its own, however many the volume asks for.
        let pods = view.snapshot().pods().take_while(|_| !volumes.is_empty());
        let managers = pods.filter(|(pod, _)| is_instance_manager(pod));
        let nodes: BTreeSet<NodeIndex> = managers.map(|(_, node)| node).collect();
        let most = if nodes.is_empty() { usize::MAX } else { nodes.len() };

        let mut copies = Self::default();
        for volume in volumes {
            let count = most.min(volume.longhorn_copies.unwrap_or(0) as usize);
            let sole = || if most == 1 { nodes.first().copied() } else { None };
            match only_node(view, volume).or_else(sole) {
                Some(node) if count == 1 => copies.last.entry(node).or_default().push(volume),
                _ => copies.unlocated.push((volume, count)),
            }
        }
        copies
    }

    /// Returns why Longhorn keeps the budget that blocks this node's drain, or None if it removes
    /// the budget. If `namespace` is set, only volumes claimed from that namespace count.
    pub(crate) fn refusal(&self, node: NodeIndex, namespace: Option<&str>) -> Option<String> {
        let volumes = self.last.get(&node)?.iter().copied().filter(|volume| {
            namespace.is_none() || volume.claim.as_ref().map(|claim| &*claim.namespace) == namespace
        });
        Some(format!("the node has the last copy of {}. {KEEPS_BUDGET}", names(volumes)?))
    }

    /// Returns a warning that Longhorn may block the drain of `nodes` nodes. It names the volumes
    /// that have at most that many copies, in unknown places, so that all copies could be on the
    /// drained nodes. Returns None if there is no such volume.
    pub(crate) fn warning(&self, nodes: usize) -> Option<String> {
        let volumes = self.unlocated.iter().filter(|(_, copies)| *copies <= nodes).map(|it| it.0);
        Some(format!(
            "Longhorn blocks the drain of a node with the last copy of a volume. It is not \
             known which nodes have the copies of {}",
            names(volumes)?
        ))
    }
}

pub(crate) fn is_instance_manager(pod: &PodInfo) -> bool {
    pod.labels.get(COMPONENT).is_some_and(|component| &**component == INSTANCE_MANAGER)
}

/// The labels for the instance manager of a new node. The budget of no other node selects them.
pub(crate) fn labels_on_new_node() -> Labels {
    Labels::from_iter([(COMPONENT, INSTANCE_MANAGER)])
}

/// Whether this pod is a Longhorn instance manager, and the budget is one that Longhorn has created
/// for such a pod. Longhorn names both after the InstanceManager.
pub(crate) fn manages(budget: &PodDisruptionBudget, pod: &PodInfo) -> bool {
    is_instance_manager(pod) && budget.metadata.name.starts_with(INSTANCE_MANAGER)
}

fn only_node(view: &View<'_>, volume: &VolumeInfo) -> Option<NodeIndex> {
    let (key, values) = volume.affinity.as_ref()?.demanded_label()?;
    let column = view.topology(key);
    let domains = values.iter().filter_map(|value| column.find(value));
    let mut nodes = domains.flat_map(|domain| column.nodes(domain));
    let first = *nodes.next()?;
    if nodes.next().is_none() { Some(first) } else { None }
}

/// Lists volumes for a message, by the names of their claims. Returns None if there are no volumes.
fn names<'a>(volumes: impl Iterator<Item = &'a VolumeInfo>) -> Option<String> {
    let names: Vec<Str> = volumes
        .map(|volume| match &volume.claim {
            Some(claim) => format!("{}/{}", claim.namespace, claim.name).into(),
            None => volume.name.clone(),
        })
        .collect();
    let noun = if names.len() == 1 { "volume" } else { "volumes" };
    (!names.is_empty()).then(|| format!("{noun} {}", words::names(&names)))
}
