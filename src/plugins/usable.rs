//! Finds the nodes where a pod could run if they were ready and had room, and the zones that may
//! get a node for the pod later.

use std::collections::BTreeSet;

use super::databases::reaching_claims_of;
use super::demands::demands;
use super::drivers::Drivers;
use super::eligibility::{RequiredNodeAffinity, has_untolerated_taint, nodes_without_affinity};
use super::new_nodes::NewNode;
use super::passing::{excluded_by_staying_pods, may_get_drivers, newly_tainted_nodes};
use super::upstream::excluded_by_anti_affinity;
use crate::api::node_pool::is_zone_label;
use crate::model::{Labels, Str, Taint};
use crate::placement::ZONE;
use crate::snapshot::volumes::{ClaimInfo, ClassInfo};
use crate::snapshot::{NodeIndex, NodeInfo, NodeSet, PodInfo, View};

/// The nodes that the pod's selector, affinity and tolerations would allow if all nodes were ready
/// and uncordoned.
pub(crate) fn eligible_once_ready(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let table = view.nodes();
    let mut nodes = table.present().clone();

    for group in table.taint_groups() {
        let lasting: Vec<Taint> =
            group.taints.iter().filter(|taint| !taint.is_passing()).cloned().collect();
        if has_untolerated_taint(&lasting, &pod.spec) {
            nodes.difference_with(&group.nodes);
        }
    }
    nodes.difference_with(&nodes_without_affinity(pod, view).unwrap_or_default());
    nodes
}

/// Returns the nodes that the pod could use if they were ready, uncordoned and had all their
/// resources free. Nodes that anti-affinity forbids now are left out. A new node is included even
/// if it lacks the pod's CSI driver or the driver's labels, which may still come.
pub(crate) fn usable_nodes(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let mut nodes = eligible_once_ready(pod, view);
    nodes.difference_with(&excluded_by_anti_affinity(pod, view));
    let is_new = |node| view.snapshot().is_new_node(view.nodes().name(node));
    suitable(&nodes, pod, view, is_new)
}

/// Returns the nodes that a pending pod may wait for: the usable nodes, and the nodes that refuse
/// the pod for a reason that [may be temporary](super::passing).
pub(crate) fn soon_usable_nodes(pod: &PodInfo, view: &View<'_>) -> NodeSet {
    let mut nodes = newly_tainted_nodes(pod, view);
    nodes.difference_with(&nodes_without_affinity(pod, view).unwrap_or_default());
    nodes.union_with(&eligible_once_ready(pod, view));
    nodes.difference_with(&excluded_by_staying_pods(pod, view));
    suitable(&nodes, pod, view, |node| may_get_drivers(node, view))
}

/// Returns the nodes in `nodes` that are large enough for the pod, can access its storage, and were
/// not refused by an extender. A node that lacks the pod's CSI driver or the driver's labels is
/// included if `may_get_drivers` is true for it. If a new claim has selected a node, no other node
/// is included.
fn suitable(
    nodes: &NodeSet,
    pod: &PodInfo,
    view: &View<'_>,
    may_get_drivers: impl Fn(NodeIndex) -> bool,
) -> NodeSet {
    let table = view.nodes();
    let refused = view.refused_by_extenders(pod);
    let demands = demands(pod.template.requests.iter(), view);
    let classes = classes_of_new_volumes(pod, view);
    let selected = new_claims(pod, view)
        .find_map(|claim| view.volumes().claim(&claim.key)?.selected_node.as_ref());
    let without_driver = Drivers::of(pod, view).missing_on();
    let suits = |node: &NodeIndex| {
        let info = table.info(*node);
        let has_storage = |is_new: bool| {
            (is_new || !without_driver.contains(*node))
                && classes.iter().all(|class| class.serves_assuming(&info.labels, is_new))
        };
        !refused.contains(*node)
            && demands.iter().all(|demand| demand.offer(*node) >= demand.request)
            && (has_storage(false) || (has_storage(true) && may_get_drivers(*node)))
            && selected.is_none_or(|name| *name == info.name)
    };
    reaching_claims_of(pod, nodes.iter().filter(suits).collect(), view)
}

/// Returns the zones that have no node for the pod yet, but may get one. New nodes are assumed to
/// be like `model`, a node that accepts the pod.
pub(crate) fn expected_zones(pod: &PodInfo, view: &View<'_>, model: NodeIndex) -> Vec<Str> {
    expected_zones_like(pod, view, &view.nodes().info(model).labels)
}

/// Like `expected_zones`, but takes the labels of the model node instead of its index.
pub(super) fn expected_zones_like(pod: &PodInfo, view: &View<'_>, model: &Labels) -> Vec<Str> {
    let present = view.topology(&ZONE.into());
    let classes = classes_of_new_volumes(pod, view);
    let named: BTreeSet<&Str> = classes
        .iter()
        .flat_map(|class| &class.topologies)
        .flat_map(|term| &term.match_label_expressions)
        .filter(|rule| is_zone_label(&rule.key))
        .flat_map(|rule| &rule.values)
        // These zones have had a node while the pod was waiting.
        .chain(pod.template.wait.iter().flat_map(|wait| &wait.zones))
        .collect();
    let pools = view.snapshot().node_pools.of_cluster(&present);
    let of_pools: BTreeSet<&Str> = pools.iter().flat_map(|(_, pool)| &pool.zones).collect();
    if (named.is_empty() && of_pools.is_empty()) || !model.contains_key(ZONE) {
        return Vec::new();
    }

    let affinity = RequiredNodeAffinity::of(&pod.spec);
    let nodes_in =
        |zone: &Str| present.find(zone).map(|zone| present.nodes(zone)).unwrap_or_default();
    // An autoscaler may add larger nodes than those that a zone has.
    let is_too_small = |node: &NodeInfo| {
        view.snapshot().node_pools.has_autoscaler()
            && pod.template.requests.exceeds(&node.allocatable)
    };
    let has_node = |zone: &Str| {
        nodes_in(zone).iter().map(|node| view.nodes().info(*node)).any(|node| {
            let lasting = node.taints.iter().filter(|taint| !taint.is_passing());
            affinity.matches(&node.name, &node.labels).unwrap_or(false)
                && !is_too_small(node)
                && !has_untolerated_taint(&lasting.cloned().collect::<Vec<_>>(), &pod.spec)
        })
    };
    // A StorageClass only says that a zone exists. So a zone without nodes and node pools is
    // assumed to get a node. Any other zone needs a pool that can add a node that accepts the pod.
    let may_get_node = |zone: &Str| {
        let mut nodes =
            pools.iter().map(|(pool_name, pool)| NewNode { pool_name, pool, zone, model });
        (nodes_in(zone).is_empty() && !of_pools.contains(zone))
            || nodes.any(|node| node.takes(pod, view))
    };

    let zones = named.union(&of_pools).copied().cloned();
    zones
        .filter(|zone| {
            !has_node(zone) && would_suit(pod, view, &in_zone(model, zone)) && may_get_node(zone)
        })
        .collect()
}

/// Whether the pod's selectors and volumes would allow a new node with these labels.
pub(super) fn would_suit(pod: &PodInfo, view: &View<'_>, labels: &Labels) -> bool {
    let affinity = RequiredNodeAffinity::of(&pod.spec);
    let volumes = view.volumes().shown();
    let mut bound = volumes.claims_of(pod).filter_map(|claim| volumes.volume(&claim?.volume));
    !affinity.names_hosts()
        && affinity.matches("", labels).unwrap_or(false)
        && classes_of_new_volumes(pod, view).iter().all(|class| class.serves(labels))
        && bound.all(|volume| volume.is_reached_from(labels) && !volume.is_local())
}

/// Returns the nodes that were deleted while the pod waited for them. Returns no nodes if the pod
/// selects hosts by name, because it could then not use their replacements.
pub(crate) fn lost_hosts(pod: &PodInfo, view: &View<'_>) -> Vec<Str> {
    if RequiredNodeAffinity::of(&pod.spec).names_hosts() {
        return Vec::new();
    }
    let awaited = pod.template.wait.iter().flat_map(|wait| &wait.hosts);
    awaited.filter(|name| view.snapshot().node(name).is_none()).cloned().collect()
}

/// Whether a node pool will add a node for the pod in this zone. Karpenter does so for any pending
/// pod. A MachineDeployment may have a fixed size, so it is expected to add a node only while its
/// zone has none.
pub(crate) fn pool_adds_node(pod: &PodInfo, view: &View<'_>, model: NodeIndex, zone: &Str) -> bool {
    let zones = view.topology(&ZONE.into());
    let model = &view.nodes().info(model).labels;
    view.snapshot().node_pools.of_cluster(&zones).into_iter().any(|(pool_name, pool)| {
        (pool.is_of_karpenter || zones.find(zone).is_none())
            && NewNode { pool_name, pool, zone, model }.takes(pod, view)
    })
}

/// The claims of a pod that have no volume yet.
pub(crate) fn new_claims<'a>(
    pod: &'a PodInfo,
    view: &'a View<'a>,
) -> impl Iterator<Item = &'a ClaimInfo> {
    view.snapshot().volumes.claims_of(pod).flatten().filter(|claim| claim.volume.is_empty())
}

/// The node that a scheduler has selected for a new claim of a pod.
pub(crate) fn selected_node<'a>(pod: &'a PodInfo, view: &'a View<'a>) -> Option<&'a Str> {
    new_claims(pod, view).find_map(|claim| claim.selected_node.as_ref())
}

fn classes_of_new_volumes<'a>(pod: &'a PodInfo, view: &'a View<'a>) -> Vec<&'a ClassInfo> {
    let volumes = &view.snapshot().volumes;
    new_claims(pod, view)
        .filter_map(|claim| volumes.class(&claim.class))
        .map(AsRef::as_ref)
        .collect()
}

pub(super) fn in_zone(labels: &Labels, zone: &Str) -> Labels {
    labels
        .iter()
        .map(|(key, value)| (key.clone(), if is_zone_label(key) { zone } else { value }.clone()))
        .collect()
}
