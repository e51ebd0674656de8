//! The filter for required pod affinity and anti-affinity.
//!
//! A node must satisfy the pod's affinity, the pod's anti-affinity, and the anti-affinity of
//! existing pods against it. A term has the same result on all nodes of a topology domain, such as
//! a zone. So the matching pods are counted once for each domain, and each check becomes a set of
//! nodes.

use super::key_sums::KeySums;
use super::{REASON_AFFINITY, REASON_ANTI_AFFINITY, REASON_EXISTING};
use crate::framework::{Filter, Influence, Refusals, Status};
use crate::snapshot::{AffinityTerm, NodeSet, PodInfo, PodQuery, TermKind, View};

/// The nodes that required affinity and anti-affinity allow or forbid for one pod.
pub(crate) struct AffinityFilter<'a> {
    pod: &'a PodInfo,
    view: &'a View<'a>,
    /// The nodes that satisfy the pod's affinity. None if it has no required affinity.
    matching_affinity: Option<NodeSet>,
    /// The nodes that the pod's own anti-affinity forbids.
    excluded_by_own_terms: NodeSet,
    /// The nodes that the anti-affinity of existing pods forbids for this pod.
    excluded_by_others: NodeSet,
}

impl<'a> AffinityFilter<'a> {
    /// Builds the filter. Returns None if no required term applies to the pod, so that the filter
    /// can be skipped.
    pub(crate) fn new(pod: &'a PodInfo, view: &'a View<'a>) -> Option<Self> {
        let affinity = &pod.template.terms.required_affinity;
        let anti_affinity = &pod.template.terms.required_anti_affinity;
        let excluded_by_others = excluded_by_others(pod, view);
        if excluded_by_others.is_none() && affinity.is_empty() && anti_affinity.is_empty() {
            return None;
        }
        Some(Self {
            pod,
            view,
            matching_affinity: (!affinity.is_empty())
                .then(|| matching_affinity(pod, affinity, view)),
            excluded_by_own_terms: excluded_by_own_terms(anti_affinity, view),
            excluded_by_others: excluded_by_others.unwrap_or_default(),
        })
    }
}

impl Filter for AffinityFilter<'_> {
    fn filter(&self, nodes: &NodeSet, refusals: &mut Refusals) {
        // As in kube-scheduler, a node is refused only for the first check that it fails.
        let mut remaining = nodes.clone();
        if let Some(matching_affinity) = &self.matching_affinity {
            let mut unmatched = remaining.clone();
            unmatched.difference_with(matching_affinity);
            // Preemption only removes pods, so it cannot supply one that the affinity needs.
            refusals.refuse_set(&unmatched, Status::unresolvable(REASON_AFFINITY));
            remaining.difference_with(&unmatched);
        }
        let exclusions = [
            (&self.excluded_by_own_terms, REASON_ANTI_AFFINITY),
            (&self.excluded_by_others, REASON_EXISTING),
        ];
        for (excluded, reason) in exclusions {
            let mut conflicting = excluded.clone();
            conflicting.intersect_with(&remaining);
            refusals.refuse_set(&conflicting, Status::unschedulable(reason));
            remaining.difference_with(&conflicting);
        }
    }

    fn influence(&self, added: &PodInfo) -> Influence {
        let Self { pod, view, .. } = *self;
        let mut affinity = pod.template.terms.required_affinity.iter();
        let is_selected = affinity.any(|term| selects(term, added, view))
            || terms_between(pod, added, view).next().is_some();
        if is_selected { Influence::Cluster } else { Influence::None }
    }
}

/// The nodes that required anti-affinity forbids for the pod: its own, or that of existing pods.
pub(crate) fn excluded_by_anti_affinity(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let mut nodes = excluded_by_own_terms(&pod.template.terms.required_anti_affinity, view);
    nodes.union_with(&excluded_by_others(pod, view).unwrap_or_default());
    nodes
}

/// Returns the required anti-affinity terms of either pod that match the other pod.
pub(crate) fn terms_between<'a>(
    one: &'a PodInfo,
    other: &'a PodInfo,
    view: &View<'_>,
) -> impl Iterator<Item = &'a AffinityTerm> {
    let terms = |pod: &'a PodInfo| pod.template.terms.required_anti_affinity.iter();
    let of_one = terms(one).filter(move |term| selects(term, other, view));
    of_one.chain(terms(other).filter(move |term| selects(term, one, view)))
}

fn selects(term: &AffinityTerm, pod: &PodInfo, view: &View<'_>) -> bool {
    term.matches(&pod.key.namespace, &view.namespace_labels(&pod.key.namespace), &pod.labels)
}

/// The query for the pods that match a term's namespaces and label selector.
pub(crate) fn query(term: &AffinityTerm) -> PodQuery {
    PodQuery::new(term.scope.clone(), term.selector.clone())
}

/// The nodes that satisfy the pod's required affinity. For each topology key, the node's domain
/// must contain a pod that matches all terms. If no domain has such a pod, the pod itself may be
/// the first, provided that it matches all terms.
fn matching_affinity(pod: &PodInfo, terms: &[AffinityTerm], view: &View<'_>) -> NodeSet {
    let all_terms = PodQuery {
        all_of: terms.iter().map(|term| (term.scope.clone(), term.selector.clone())).collect(),
    };
    let pods = view.matching(&all_terms);
    let mut pods_by_domain = KeySums::new(view);
    for term in terms {
        let counts = pods.as_slice().iter();
        let counts = counts.map(|(node, count)| (*node, count.pods.into()));
        pods_by_domain.add(&term.topology_key, counts);
    }
    // Pods with affinity to each other could never start if the first one needed a match. So if no
    // domain has a match and the pod matches its own terms, any node with all topology keys will
    // do.
    let is_first_pod = pods_by_domain.is_zero();
    if is_first_pod && !all_terms.matches(pod, view.namespaces()) {
        return NodeSet::default();
    }
    let mut matching_affinity = view.nodes().present().clone();
    for domains in pods_by_domain.iter() {
        if is_first_pod {
            matching_affinity.intersect_with(domains.column().holders());
        } else {
            let mut with_match = NodeSet::default();
            domains.add_nodes_above(0, &mut with_match);
            matching_affinity.intersect_with(&with_match);
        }
    }
    matching_affinity
}

/// The nodes that share a domain with a pod that matches one of these anti-affinity terms.
fn excluded_by_own_terms(terms: &[AffinityTerm], view: &View<'_>) -> NodeSet {
    let mut pods_by_domain = KeySums::new(view);
    for term in terms {
        let pods = view.matching(&query(term));
        let counts = pods.as_slice().iter();
        let counts = counts.map(|(node, count)| (*node, count.pods.into()));
        pods_by_domain.add(&term.topology_key, counts);
    }
    pods_by_domain.above_zero()
}

/// The nodes that share a domain with an existing pod whose anti-affinity matches this pod. None if
/// there are no such nodes.
fn excluded_by_others(pod: &PodInfo, view: &View<'_>) -> Option<NodeSet> {
    let mut pods_by_domain = KeySums::new(view);
    let kind = TermKind::RequiredAntiAffinity;
    view.terms_towards(kind, pod, |term, pods_with_term| {
        let pods = pods_with_term.iter().map(|(node, pods)| (*node, pods.weight));
        pods_by_domain.add(&term.topology_key, pods);
    });
    (!pods_by_domain.is_zero()).then(|| pods_by_domain.above_zero())
}
