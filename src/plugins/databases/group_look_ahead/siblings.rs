//! Who of a group is still to be placed, and where each could go.

use std::collections::BTreeSet;

use crate::api::PodSpec;
use crate::groups::{self, GroupKey};
use crate::placement::MEMBERS_MAX;
use crate::plugins::databases::reach::{reaching, reaching_claims_of};
use crate::plugins::eligibility::eligible_nodes;
use crate::snapshot::{Group, NodeSet, PodInfo, View};

/// For each voter of the group that is still to be placed, beside the pod, the nodes that it could
/// use. Whoever could use none at all is left out: nothing that the pod does would help.
///
/// `usable` are the nodes that the pod itself could use.
pub fn siblings(
    pod: &PodInfo,
    key: &GroupKey,
    group: &Group,
    usable: &NodeSet,
    view: &View<'_>,
) -> Vec<NodeSet> {
    // So many members stand everywhere.
    if group.members.len() > groups::MEMBERS_MAX as usize {
        return Vec::new();
    }
    let waiting = group.waiting.values().filter(|other| is_first(other, pod)).map(|other| {
        let same = wants_the_same(&other.spec, &pod.spec);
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

/// Whether a member that waits may ask the pod to leave it room. Those of a lower priority may not.
fn is_first(other: &PodInfo, pod: &PodInfo) -> bool {
    other.uid != pod.uid && other.template.priority >= pod.template.priority && !other.terminating
}

/// Whether two pods may run on the same nodes, as mostly all members of a group do.
fn wants_the_same(one: &PodSpec, other: &PodSpec) -> bool {
    let affinity =
        |spec: &PodSpec| spec.affinity.as_ref().and_then(|all| all.node_affinity.clone());
    one.node_selector == other.node_selector
        && one.tolerations == other.tolerations
        && affinity(one) == affinity(other)
}
