//! Finds the members of a group that still need a node, with their requests and allowed nodes.

use std::collections::BTreeSet;

use crate::api::PodSpec;
use crate::groups::{self, GroupKey};
use crate::model::Resources;
use crate::placement::MEMBERS_MAX;
use crate::plugins::databases::reach::{reaching, reaching_claims_of};
use crate::plugins::eligibility::{allowed_nodes, eligible_nodes};
use crate::snapshot::{Group, NodeSet, PodInfo, View};

/// Another voter that still needs a node.
pub(crate) struct Sibling<'a> {
    /// The nodes that this voter could use, whether they have room or not.
    pub nodes: NodeSet,
    pub requests: &'a Resources,
}

/// Returns up to `MEMBERS_MAX` other voters of the group that have no node yet, including those
/// without a pod. Terminating pods and pods of lower priority are left out. So is a voter that can
/// use no node at all, because no placement of `pod` can help it.
///
/// `usable` are the nodes that the pod itself could use.
pub(crate) fn siblings<'a>(
    pod: &'a PodInfo,
    key: &'a GroupKey,
    group: &'a Group,
    usable: &NodeSet,
    view: &View<'a>,
) -> Vec<Sibling<'a>> {
    // A group this large has members in every domain anyway, so looking ahead gains nothing.
    if group.members.len() > groups::MEMBERS_MAX as usize {
        return Vec::new();
    }
    let waiting = group.waiting.values().filter(|other| deserves_room(other, pod)).map(|other| {
        let same = has_same_nodes(&other.spec, &pod.spec);
        let nodes = if same { usable.clone() } else { eligible_nodes(other, view) };
        Sibling {
            nodes: reaching_claims_of(other, nodes, view),
            requests: &other.template.requests,
        }
    });
    let placed = group.members.values().map(|member| &member.pod);
    let there = placed.chain(group.waiting.values()).map(|other| &*other.key.name);
    let there: BTreeSet<&str> = there.chain([&*pod.key.name]).collect();
    let groups = view.snapshot().groups();
    let own = groups.needs_in_template(&pod.key);
    let absent = groups.replicas_of(key).filter(|replica| !there.contains(&*replica.name));
    let absent = absent.map(|replica| {
        let needs = replica.needs();
        // Admission webhooks may change a pod. If the absent member's template has the same rules
        // as the pod's template, assume that the member will be changed like the pod.
        let nodes = match &needs.rules {
            rules if own.is_some_and(|own| own.rules == *rules) => usable.clone(),
            Some(rules) => allowed_nodes(rules, view),
            None => allowed_nodes(&PodSpec::default(), view),
        };
        let is_as_large = own.is_some_and(|own| own.requests == needs.requests);
        Sibling {
            nodes: reaching(nodes, replica.claims(), &key.namespace, view),
            requests: if is_as_large { &pod.template.requests } else { &needs.requests },
        }
    });
    waiting.chain(absent).filter(|other| !other.nodes.is_empty()).take(MEMBERS_MAX).collect()
}

/// Whether the pod has to leave room to another pending member.
fn deserves_room(other: &PodInfo, pod: &PodInfo) -> bool {
    other.uid != pod.uid && other.template.priority >= pod.template.priority && !other.terminating
}

/// Whether two pods have the same node selector, tolerations and node affinity, as the members of a
/// group usually do.
fn has_same_nodes(own: &PodSpec, other: &PodSpec) -> bool {
    let affinity =
        |spec: &PodSpec| spec.affinity.as_ref().and_then(|all| all.node_affinity.clone());
    own.node_selector == other.node_selector
        && own.tolerations == other.tolerations
        && affinity(own) == affinity(other)
}
