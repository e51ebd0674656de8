//! The members of a group that still need a node, and the nodes that each could use.

use std::collections::BTreeSet;

use crate::api::PodSpec;
use crate::groups::{self, GroupKey};
use crate::placement::MEMBERS_MAX;
use crate::plugins::databases::reach::{reaching, reaching_claims_of};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{Group, NodeSet, PodInfo, View};

/// The nodes that each other unplaced voter could use. A voter without any node is left out,
/// because the pod cannot help it.
///
/// `usable` are the nodes that the pod itself could use.
pub fn siblings(
    pod: &PodInfo,
    key: &GroupKey,
    group: &Group,
    usable: &NodeSet,
    view: &View<'_>,
) -> Vec<NodeSet> {
    // A group of this size has members in every domain.
    if group.members.len() > groups::MEMBERS_MAX as usize {
        return Vec::new();
    }
    let waiting = group.waiting.values().filter(|other| deserves_room(other, pod)).map(|other| {
        let same = has_same_nodes(&other.spec, &pod.spec);
        let nodes = if same { usable.clone() } else { eligible_nodes(other, view) };
        reaching_claims_of(other, nodes, view)
    });
    let placed = group.members.values().map(|member| &member.pod);
    let there = placed.chain(group.waiting.values()).map(|other| &*other.key.name);
    let there: BTreeSet<&str> = there.chain([&*pod.key.name]).collect();
    let replicas = view.snapshot().groups().replicas_of(key);
    let absent = replicas
        .filter(|replica| !there.contains(&*replica.name))
        .map(|replica| reaching(usable.clone(), replica.claims(), &key.namespace, view));
    waiting.chain(absent).filter(|nodes| !nodes.is_empty()).take(MEMBERS_MAX).collect()
}

/// Whether the pod has to leave room to another pending member.
fn deserves_room(other: &PodInfo, pod: &PodInfo) -> bool {
    other.uid != pod.uid && other.template.priority >= pod.template.priority && !other.terminating
}

/// Whether two pods may run on the same nodes. The members of a group usually may.
fn has_same_nodes(own: &PodSpec, other: &PodSpec) -> bool {
    let affinity =
        |spec: &PodSpec| spec.affinity.as_ref().and_then(|all| all.node_affinity.clone());
    own.node_selector == other.node_selector
        && own.tolerations == other.tolerations
        && affinity(own) == affinity(other)
}
