//! The pods that anti-affinity keeps apart from a pending one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::located::NODE;
use crate::model::{Str, all_of};
use crate::placement::HOST;
use crate::snapshot::{Domain, NodeIndex, NodeSet, PodInfo, View};

/// The most pods that a message names.
pub(super) const PODS_NAMED_MAX: usize = 3;

/// A placed pod that anti-affinity keeps apart from the pending one.
#[derive(Clone)]
pub(super) struct Conflict {
    pub pod: Arc<PodInfo>,
    pub node: NodeIndex,
    /// The `topologyKey` of the anti-affinity: the two pods must not run on nodes that have the
    /// same value for this label.
    pub key: Str,
}

/// Returns the placed pods that keep `pod` off some of these nodes, through their required
/// anti-affinity or its own. They are sorted by name.
pub(super) fn conflicts(view: &View<'_>, pod: &PodInfo, nodes: &NodeSet) -> Vec<Conflict> {
    let keys = |owner: &PodInfo, target: &PodInfo| -> Vec<Str> {
        let namespace = &target.key.namespace;
        let terms = owner.template.terms.required_anti_affinity.iter();
        terms
            .filter(|term| {
                term.matches(namespace, &view.namespace_labels(namespace), &target.labels)
            })
            .map(|term| term.topology_key.clone())
            .collect()
    };
    let mut domains: BTreeMap<Str, BTreeSet<Domain>> = BTreeMap::new();
    let mut excludes = |key: &Str, node: NodeIndex| {
        let column = view.topology(key);
        let of_nodes = || nodes.iter().filter_map(|node| column.domain(node)).collect();
        let domains = domains.entry(key.clone()).or_insert_with(of_nodes);
        column.domain(node).is_some_and(|domain| domains.contains(&domain))
    };

    let others = view.snapshot().pods().filter(|(other, _)| other.uid != pod.uid);
    let found = others.filter_map(|(other, node)| {
        let keys = keys(pod, other).into_iter().chain(keys(other, pod));
        let key = keys.filter(|key| excludes(key, node)).min_by_key(|key| &**key == HOST)?;
        Some(Conflict { pod: other.clone(), node, key })
    });
    let mut found: Vec<Conflict> = found.collect();
    found.sort_by(|a, b| a.pod.key.cmp(&b.pod.key));
    found
}

/// Returns the word for the domain that the pending pod must not share with these pods, such as
/// `zone`. It is `node` if all conflicts are about single hosts, and None if there is no conflict.
pub(super) fn domain_name(others: &[Conflict]) -> Option<&str> {
    match others.iter().map(|other| &*other.key).min_by_key(|key| *key == HOST)? {
        HOST => Some(NODE),
        key => key.rsplit('/').next(),
    }
}

/// Describes the conflicts, for example `it must not share a node with pod a on node x`.
pub(super) fn apart(view: &View<'_>, others: &[Conflict]) -> Option<String> {
    let named = others.iter().map(|Conflict { pod, node, .. }| {
        format!("pod {} on node {}", pod.key.name, view.nodes().name(*node))
    });
    let named = all_of(named, PODS_NAMED_MAX);
    Some(format!("it must not share a {} with {named}", domain_name(others)?))
}
