//! Decides which events may help a pod that required affinity or anti-affinity has refused.

use crate::framework::ClusterEvent;
use crate::snapshot::{AffinityTerm, NodeInfo, PodInfo, TermKind, View};

pub(crate) fn may_help(pod: &PodInfo, event: &ClusterEvent<'_>) -> bool {
    let affinity = &pod.template.terms.required_affinity;
    let anti = &pod.template.terms.required_anti_affinity;
    match event {
        ClusterEvent::PodPlaced(other) => all_speak_of(affinity, other),
        ClusterEvent::PodUpdated { old, new } => {
            let left_behind = |term| may_speak_of(term, old) && !may_speak_of(term, new);
            !all_speak_of(affinity, old) && all_speak_of(affinity, new)
                || anti.iter().any(left_behind)
        }
        ClusterEvent::PodRemoved(other) => {
            any_speaks_of(anti, other)
                || any_speaks_of(&other.template.terms.required_anti_affinity, pod)
                // A pod that matches its own affinity may go anywhere once no other pod matches it.
                || all_speak_of(affinity, other) && all_speak_of(affinity, pod)
        }
        ClusterEvent::WaitingPodUpdated { old, new } => old.labels != new.labels,
        ClusterEvent::NodeAdded(node) => {
            // A new node may be far from the pods that an anti-affinity forbids. A pod that has
            // only affinity terms needs the node to have one of their topology keys.
            let mut keys = affinity.iter().map(|term| &term.topology_key);
            affinity.is_empty() || !anti.is_empty() || keys.any(|key| node.labels.contains_key(key))
        }
        ClusterEvent::NodeUpdated { old, new } => node_moved(pod, old, new),
        ClusterEvent::NodeMoved { old, new, view } => others_moved(pod, old, *new, view),
        // Terms of this pod or of existing pods may select namespaces by their labels.
        ClusterEvent::NamespaceChanged => true,
        ClusterEvent::NodeRemoved(_)
        | ClusterEvent::WaitingPodRemoved(_)
        | ClusterEvent::OwnerChanged
        | ClusterEvent::PolicyChanged
        | ClusterEvent::Storage(_) => false,
    }
}

/// Whether a change of labels has moved the node into a new domain of one of the pod's affinity
/// terms, or out of a domain of one of its anti-affinity terms.
fn node_moved(pod: &PodInfo, old: &NodeInfo, new: &NodeInfo) -> bool {
    let moved = |terms: &[AffinityTerm], helps: fn(bool, bool) -> bool| {
        terms.iter().any(|term| {
            let before = old.labels.get(&term.topology_key);
            let after = new.labels.get(&term.topology_key);
            before != after && helps(before.is_some(), after.is_some())
        })
    };
    let affinity = &pod.template.terms.required_affinity;
    let anti = &pod.template.terms.required_anti_affinity;
    moved(affinity, |_, after| after) || moved(anti, |before, _| before)
}

/// Whether a node has left a domain that the anti-affinity of existing pods may forbid for `pod`.
fn others_moved(pod: &PodInfo, old: &NodeInfo, new: Option<&NodeInfo>, view: &View<'_>) -> bool {
    let mut has_left = false;
    view.terms_towards(TermKind::RequiredAntiAffinity, pod, |term, _| {
        let before = old.labels.get(&term.topology_key);
        let after = new.and_then(|new| new.labels.get(&term.topology_key));
        has_left |= before.is_some() && before != after;
    });
    has_left
}

fn all_speak_of(terms: &[AffinityTerm], pod: &PodInfo) -> bool {
    !terms.is_empty() && terms.iter().all(|term| may_speak_of(term, pod))
}

fn any_speaks_of(terms: &[AffinityTerm], pod: &PodInfo) -> bool {
    terms.iter().any(|term| may_speak_of(term, pod))
}

/// Whether `term` may match `pod`. The labels of namespaces are not known here, so any namespace
/// selector is assumed to match. It is better to wake a pod needlessly than to miss an event.
fn may_speak_of(term: &AffinityTerm, pod: &PodInfo) -> bool {
    let scope = &term.scope;
    (scope.names.contains(&pod.key.namespace) || !scope.selector.is_nothing())
        && term.selector.matches(&pod.labels)
}
