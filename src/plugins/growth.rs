//! Finds the zones in which an autoscaler could add a node for a pod.
//!
//! With a hard spread constraint, the autoscaler itself searches all its node pools. But Quorate
//! asks for a node with a placeholder pod, which has to name the zones. Only Cluster API and
//! Karpenter publish their pools as objects. For other pools, Quorate sees only the status of
//! Cluster Autoscaler, so it has to request a node and see how the autoscaler responds.

use std::collections::{BTreeMap, BTreeSet};

use super::new_nodes::NewNode;
use super::usable::{eligible_once_ready, expected_zones_like, in_zone, selected_node, would_suit};
use crate::api::autoscaler::Scaling;
use crate::api::wait::WaitRecord;
use crate::model::{Labels, Str};
use crate::placement::ZONE;
use crate::safety::consent::is_enabled;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// A zone name that means "any zone that Quorate does not know". No label can have this value.
pub(crate) const OTHER_ZONE: &str = "*";
/// Most cloud regions have three zones. If a database would need more than three to be safe,
/// Quorate does not treat it as lacking a zone.
pub(crate) const ZONES_WANTED: u32 = 3;

/// Answers questions about the nodes that an autoscaler could add for a pod.
pub(crate) struct Growth<'a> {
    pod: &'a PodInfo,
    view: &'a View<'a>,
    /// The labels of an example node that would accept the pod.
    model: Labels,
}

impl<'a> Growth<'a> {
    /// Assumes that new nodes have the labels of `node`, which must be a node that accepts the pod.
    pub(crate) fn like(node: NodeIndex, pod: &'a PodInfo, view: &'a View<'a>) -> Self {
        Self { pod, view, model: view.nodes().info(node).labels.clone() }
    }

    /// Creates a `Growth` for a pod that fits on no node. If no existing node is eligible for the
    /// pod, new nodes are assumed to have the labels of an existing one, plus those that the pod
    /// selects.
    pub(crate) fn of(pod: &'a PodInfo, view: &'a View<'a>) -> Self {
        if let Some(node) = eligible_once_ready(pod, view).iter().next() {
            return Self::like(node, pod, view);
        }
        let zoned = view.topology(&ZONE.into()).holders().iter().next();
        let base = zoned.into_iter().flat_map(|node| view.nodes().info(node).labels.iter());
        let affinity = pod.spec.affinity.as_ref().and_then(|all| all.node_affinity.as_ref());
        let term = affinity.and_then(|rules| rules.required.as_ref()?.node_selector_terms.first());
        let rules = term.into_iter().flat_map(|term| &term.match_expressions);
        let wanted = rules
            .filter(|rule| matches!(&*rule.operator, "In" | "Exists"))
            .map(|rule| (&rule.key, rule.values.first().unwrap_or(&rule.key)));
        let labels = base.chain(wanted).chain(pod.spec.node_selector.iter());
        let labels: BTreeMap<Str, Str> =
            labels.map(|(key, value)| (key.clone(), value.clone())).collect();
        Self { pod, view, model: labels.into() }
    }

    /// Returns the existing nodes of which a new copy would suit the pod. Node sizes are ignored.
    pub(crate) fn templates(&self) -> NodeSet {
        let Self { pod, view, .. } = *self;
        // There can be thousands of nodes, so once one node of a zone suits, the others are assumed
        // to suit too.
        let mut zones = BTreeSet::new();
        let nodes = eligible_once_ready(pod, view);
        let suits = |node: &NodeIndex| {
            let labels = &view.nodes().info(*node).labels;
            zones.contains(&labels.get(ZONE))
                || (would_suit(pod, view, labels) && zones.insert(labels.get(ZONE)))
        };
        nodes.iter().filter(suits).collect()
    }

    /// Returns the zones that have no node for the pod yet, but may get one.
    pub(crate) fn expected_zones(&self) -> Vec<Str> {
        expected_zones_like(self.pod, self.view, &self.model)
    }

    /// Whether an autoscaler may add a node for the pod in at least one known zone.
    pub(crate) fn may_add_host(&self) -> bool {
        self.stored_wait()
            .map_or_else(|| !self.zones_that_may_grow().is_empty(), |wait| wait.new_host)
    }

    /// The known zones in which an autoscaler may add a node for the pod.
    pub(crate) fn zones_that_may_grow(&self) -> BTreeSet<Str> {
        if !self.view.snapshot().node_pools.has_autoscaler() {
            return BTreeSet::new();
        }
        let mut zones = zones_of(&self.templates(), self.view);
        zones.extend(self.expected_zones());
        zones.retain(|zone| self.is_possible_in(zone));
        zones
    }

    /// Returns the nodes in `nodes` that are in a zone where an autoscaler may add a node for the
    /// pod.
    pub(crate) fn in_growing_zones(&self, nodes: &NodeSet) -> NodeSet {
        let zones = if nodes.is_empty() { BTreeSet::new() } else { self.zones_that_may_grow() };
        nodes.iter().filter(|node| zones.contains(&zone_of(*node, self.view))).collect()
    }

    /// Whether an autoscaler may add a node for the pod in `zone`, or is adding one. Always false
    /// unless the pod is a voter with automatic repair enabled, and no new claim of it has selected
    /// a node.
    pub(crate) fn is_possible_in(&self, zone: &Str) -> bool {
        self.has_pool(zone, |scaling| scaling.may_grow || scaling.is_growing)
    }

    /// Whether Cluster Autoscaler is already adding a node in `zone` that may suit the pod. It may
    /// have ordered that node for another pod.
    pub(crate) fn is_ordered_in(&self, zone: &Str) -> bool {
        self.has_pool(zone, |scaling| scaling.is_growing)
    }

    /// Whether an autoscaler may add a node in a zone that Quorate does not know. That is possible
    /// if a node group of Cluster Autoscaler is empty, or if a Karpenter NodePool does not list its
    /// zones.
    pub(crate) fn may_find_other_zone(&self) -> bool {
        if let Some(wait) = self.stored_wait() {
            return wait.other_zone;
        }
        let zone = &OTHER_ZONE.into();
        self.model.contains_key(ZONE)
            && (self.has_pool(zone, |scaling| scaling.is_empty) || self.has_karpenter_in(zone))
    }

    /// Returns the record of the pod's wait for a safer place, but only if the snapshot shows no
    /// autoscaler. That record is then the only information about what an autoscaler can add.
    fn stored_wait(&self) -> Option<&WaitRecord> {
        let wait = self.pod.template.wait.as_deref()?;
        if self.view.snapshot().node_pools.has_autoscaler() { None } else { Some(wait) }
    }

    fn has_karpenter_in(&self, zone: &Str) -> bool {
        let Self { pod, view, model } = self;
        let pools = view.snapshot().node_pools.of_cluster(&view.topology(&ZONE.into()));
        self.is_possible_in(zone)
            && pools.into_iter().any(|(pool_name, pool)| {
                pool.requirements.iter().all(|rule| rule.key != ZONE)
                    && NewNode { pool_name, pool, zone, model }.takes(pod, view)
            })
    }

    fn has_pool(&self, zone: &Str, counts: fn(Scaling) -> bool) -> bool {
        let Self { pod, view, model } = self;
        let all = &view.snapshot().node_pools;
        if !all.has_autoscaler() || !is_enabled(pod, view) || selected_node(pod, view).is_some() {
            return false;
        }
        let pools = all.of_cluster(&view.topology(&ZONE.into()));
        let is_named = pools.iter().any(|&(pool_name, pool)| {
            pool.scaling.is_some_and(counts)
                && NewNode { pool_name, pool, zone, model }.may_take(pod, view)
        });
        (is_named || all.status_beside(&pools).is_some_and(counts))
            && would_suit(pod, view, &in_zone(model, zone))
    }
}

/// The zone of a node. Empty if it has none.
pub(crate) fn zone_of(node: NodeIndex, view: &View<'_>) -> Str {
    view.nodes().info(node).labels.get(ZONE).cloned().unwrap_or_default()
}

pub(crate) fn zones_of(nodes: &NodeSet, view: &View<'_>) -> BTreeSet<Str> {
    nodes.iter().map(|node| zone_of(node, view)).collect()
}
