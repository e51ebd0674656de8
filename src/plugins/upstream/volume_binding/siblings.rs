//! Prevents a deadlock between *siblings*: pods of one controller with required anti-affinity,
//! whose claims tie them to a domain.
//!
//! A `WaitForFirstConsumer` claim is tied to a node as soon as its `selected-node` annotation is
//! written, and permanently once its volume is created there. The pod may still not get the node,
//! because its binding fails or the scheduler restarts. kube-scheduler then remembers nothing but
//! the annotation. A sibling may take the node, and the pod waits forever: its claim allows no
//! other node, and anti-affinity forbids this one (kubernetes#122257, #126499).
//!
//! Two rules prevent this:
//!
//! 1. A pod avoids the domain of a pending sibling if anti-affinity keeps the two from sharing
//!    it, and if the sibling is tied to it more firmly than the pod. Nothing is reserved for a
//!    sibling whose node affinity excludes the nodes that it is tied to.
//! 2. A claim without a volume gives up its selected node if anti-affinity keeps the pod off
//!    that node, or if the node was deleted. Quorate then selects another node. If a volume is
//!    still created for the first node, the claim is bound to it. Quorate notices this before it
//!    binds the pod, and schedules the pod again under rule 1.

use std::sync::Arc;

use super::claims::{self, is_reached};
use crate::framework::Status;
use crate::model::PodKey;
use crate::plugins::eligibility::nodes_without_affinity;
use crate::plugins::upstream::inter_pod_affinity::{excluded_by_anti_affinity, terms_between};
use crate::snapshot::volumes::VolumeSource;
use crate::snapshot::{AffinityTerm, Domain, NodeIndex, NodeSet, PodInfo, TopologyColumn, View};

pub(super) const REASON_SIBLING: &str = "node(s) reserved for another pod of the same controller, \
     because of its volume";

/// The domains that a pod must avoid, because pending pods of the same controller need them.
#[derive(Default)]
pub(super) struct Siblings {
    kept: Vec<(Arc<TopologyColumn>, Domain)>,
}

/// The nodes to which a pod's claims restrict it. Nodes that its node affinity excludes are left
/// out.
#[derive(Default)]
struct Ties {
    /// The nodes that can access all bound volumes of the pod. None if these restrict nothing.
    volumes: Option<NodeSet>,
    /// The node that an unbound claim of the pod has selected for provisioning.
    selected: Option<NodeIndex>,
}

/// How tightly a pod is tied to a domain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Tie {
    /// The pod can also use other domains.
    None,
    /// A claim has selected a node in the domain, but its volume does not exist yet.
    Selected,
    /// The pod has a volume that can be accessed only from this domain.
    Volume,
}

impl Siblings {
    pub(super) fn of(pod: &PodInfo, view: &View<'_>) -> Self {
        let mut siblings = Self::default();
        let mut own: Option<Ties> = None;
        for sibling in view.waiting_siblings(pod) {
            let is_first =
                sibling.template.priority >= pod.template.priority && !sibling.terminating;
            let terms: Vec<&AffinityTerm> = terms_between(pod, sibling, view).collect();
            if !is_first || terms.is_empty() {
                continue;
            }
            let ties = Ties::of(sibling, view);
            for term in terms {
                let column = view.topology(&term.topology_key);
                let Some((domain, tie)) = ties.tightest(&column) else { continue };
                let own = own.get_or_insert_with(|| Ties::of(pod, view));
                if tie > own.to(&column, domain) {
                    siblings.kept.push((column, domain));
                }
            }
        }
        siblings
    }

    pub(super) fn check(&self, node: NodeIndex) -> Result<(), Status> {
        if self.keep(node) { Err(Status::unresolvable(REASON_SIBLING)) } else { Ok(()) }
    }

    /// The nodes that the pod must avoid because its siblings need them.
    pub(super) fn kept_nodes(&self) -> NodeSet {
        let mut nodes = NodeSet::default();
        self.kept.iter().for_each(|(column, domain)| column.add_nodes(*domain, &mut nodes));
        nodes
    }

    fn keep(&self, node: NodeIndex) -> bool {
        self.kept.iter().any(|(column, domain)| column.domain(node) == Some(*domain))
    }
}

/// Whether the pod cannot get `node`, which one of its claims has selected: the node is deleted,
/// reserved for a sibling, or forbidden by anti-affinity.
pub(super) fn is_lost(node: &str, pod: &PodInfo, siblings: &Siblings, view: &View<'_>) -> bool {
    let nodes = view.nodes();
    let Some(node) = nodes.find_present(node) else {
        return true;
    };
    siblings.keep(node) || excluded_by_anti_affinity(pod, view).contains(node)
}

impl Ties {
    fn of(pod: &PodInfo, view: &View<'_>) -> Self {
        let mut ties = Self::default();
        for claim in claims::names(pod) {
            ties.add(&claim, view);
        }
        if let Some(unmatched) = nodes_without_affinity(pod, view) {
            ties.volumes.iter_mut().for_each(|nodes| nodes.difference_with(&unmatched));
            ties.selected = ties.selected.filter(|node| !unmatched.contains(*node));
        }
        ties
    }

    fn add(&mut self, claim: &PodKey, view: &View<'_>) {
        let volumes = view.volumes();
        let Some(claim) = volumes.claim(claim) else { return };
        if claim.volume.is_empty() {
            let selected = volumes.selected_node(claim);
            self.selected = selected.and_then(|name| view.nodes().find(name)).or(self.selected);
            return;
        }
        let Some(volume) = volumes.shown().volume(&claim.volume) else { return };
        let reaches = |node: &NodeIndex| {
            is_reached(volume, view.nodes().info(*node), volumes.shown()).unwrap_or(false)
        };
        let reached: NodeSet = match volume.source {
            // After CSI migration, an in-tree volume may use other topology labels, so check each
            // node.
            VolumeSource::InTree(_) => view.nodes().present().iter().filter(reaches).collect(),
            _ => view.nodes_reaching(volume),
        };
        if reached.len() == view.nodes().present().len() {
            return;
        }
        match &mut self.volumes {
            Some(volumes) => volumes.intersect_with(&reached),
            none => *none = Some(reached),
        }
    }

    /// Returns the single domain to which the claims restrict the pod, if any, and how firmly. A
    /// bound volume takes precedence over a selected node.
    fn tightest(&self, column: &TopologyColumn) -> Option<(Domain, Tie)> {
        let of_volumes = self.volumes.as_ref().and_then(|nodes| only_domain(nodes, column));
        let of_selected = || column.domain(self.selected?);
        of_volumes
            .map(|domain| (domain, Tie::Volume))
            .or_else(|| of_selected().map(|domain| (domain, Tie::Selected)))
    }

    fn to(&self, column: &TopologyColumn, domain: Domain) -> Tie {
        match self.tightest(column) {
            Some((own, tie)) if own == domain => tie,
            _ => Tie::None,
        }
    }
}

/// Returns the domain that contains all of `nodes`, or None if there is no such domain.
fn only_domain(nodes: &NodeSet, column: &TopologyColumn) -> Option<Domain> {
    let mut domains = nodes.iter().map(|node| column.domain(node));
    let first = domains.next()??;
    domains.all(|domain| domain == Some(first)).then_some(first)
}
