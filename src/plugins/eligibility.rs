//! Checks whether a pod's node selector, required node affinity and tolerations allow a node. The
//! other pods on the node make no difference here.

use std::collections::BTreeMap;

use crate::api::PodSpec;
use crate::model::{Labels, NodeSelectorError, NodeTerms, Str, Taint, first_untolerated};
use crate::placement::HOST;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The node selector and the required node affinity of a pod, ready to match many nodes.
pub(crate) struct RequiredNodeAffinity<'a> {
    labels: &'a BTreeMap<Str, Str>,
    terms: Option<NodeTerms>,
}

impl<'a> RequiredNodeAffinity<'a> {
    pub(crate) fn of(spec: &'a PodSpec) -> Self {
        let affinity = spec.affinity.as_ref();
        let affinity = affinity.and_then(|affinity| affinity.node_affinity.as_ref());
        let terms = affinity.and_then(|affinity| affinity.required.as_ref());
        Self { labels: &spec.node_selector, terms: terms.map(|terms| terms.compile()) }
    }

    /// Whether the node matches. Returns an error if a term is invalid and no other term matches.
    pub(crate) fn matches(&self, node: &str, labels: &Labels) -> Result<bool, NodeSelectorError> {
        if !self.labels.iter().all(|(key, value)| labels.get(key) == Some(value)) {
            return Ok(false);
        }
        match &self.terms {
            Some(terms) => terms.matches(node, labels),
            None => Ok(true),
        }
    }

    /// Returns the nodes in `among` that match. An invalid term matches no node.
    pub(crate) fn matching_nodes(&self, view: &View<'_>, among: &NodeSet) -> NodeSet {
        let mut nodes = match &self.terms {
            Some(terms) => view.nodes_matching(terms, among),
            None => among.clone(),
        };
        for (key, value) in self.labels {
            nodes.intersect_with(&view.nodes_labelled(key, std::slice::from_ref(value)));
        }
        nodes
    }

    /// Whether the selector or the affinity names specific hosts, so that no new node would match.
    pub(crate) fn names_hosts(&self) -> bool {
        self.labels.contains_key(HOST)
            || self.terms.as_ref().is_some_and(|terms| terms.name_hosts(HOST))
    }

    fn matches_every_node(&self) -> bool {
        self.labels.is_empty() && self.terms.is_none()
    }
}

/// Whether a taint keeps the pod off the node.
pub(crate) fn has_untolerated_taint(taints: &[Taint], spec: &PodSpec) -> bool {
    first_untolerated(taints, &spec.tolerations).is_some()
}

/// Returns the nodes that the pod's node selector, required node affinity and tolerations allow,
/// except those that an extender has refused for the pod. The nodes may be full.
pub(crate) fn eligible_nodes(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let mut nodes = allowed_nodes(&pod.spec, view);
    nodes.difference_with(&view.refused_by_extenders(pod));
    nodes
}

/// Returns the nodes that the node selector, required node affinity and tolerations of `spec`
/// allow. Unlike `eligible_nodes`, this ignores extenders.
pub(crate) fn allowed_nodes(spec: &PodSpec, view: &View<'_>) -> NodeSet {
    let mut nodes = RequiredNodeAffinity::of(spec).matching_nodes(view, view.nodes().present());
    let groups = view.nodes().taint_groups().iter();
    let untolerated = groups.filter(|group| has_untolerated_taint(&group.taints, spec));
    untolerated.for_each(|group| nodes.difference_with(&group.nodes));
    nodes
}

/// Returns the nodes that do not match the pod's node selector and required node affinity. Returns
/// None if the pod has neither.
pub(crate) fn nodes_without_affinity(pod: &PodInfo, view: &View<'_>) -> Option<NodeSet> {
    let required = RequiredNodeAffinity::of(&pod.spec);
    if required.matches_every_node() {
        return None;
    }
    let mut unmatched = view.nodes().present().clone();
    unmatched.difference_with(&required.matching_nodes(view, view.nodes().present()));
    Some(unmatched)
}

/// Returns the nodes with taints that the pod does not tolerate, as disjoint sets.
pub(crate) fn nodes_with_untolerated_taints<'a>(
    pod: &PodInfo,
    view: &View<'a>,
) -> impl Iterator<Item = &'a NodeSet> {
    let groups = view.nodes().taint_groups().iter();
    let untolerated = groups.filter(|group| has_untolerated_taint(&group.taints, &pod.spec));
    untolerated.map(|group| &group.nodes)
}
