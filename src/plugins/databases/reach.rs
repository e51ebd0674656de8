//! Finds the nodes from which the volumes of a member can be accessed.

use crate::model::{Labels, NodeTerms, PodKey, Str};
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, PodVolume, View};

/// Returns the nodes in `nodes` that can access all existing volumes of the pod.
pub(crate) fn reaching_claims_of(pod: &PodInfo, nodes: NodeSet, view: &View<'_>) -> NodeSet {
    let claims = pod.volumes.iter().filter_map(PodVolume::claim);
    reaching(nodes, claims.map(|(name, _)| name.clone()), &pod.key.namespace, view)
}

/// Whether the pod has an existing volume with a node affinity, which restricts its nodes.
pub(crate) fn has_volume(pod: &PodInfo, view: &View<'_>) -> bool {
    affinities(pod, view).next().is_some()
}

/// Whether the pod has a volume that only one node can access.
pub(super) fn has_local_volume(pod: &PodInfo, view: &View<'_>) -> bool {
    let mut labels = affinities(pod, view).filter_map(NodeTerms::demanded_label);
    labels.any(|label| names_one_node(label, view))
}

/// Whether a new host like `beside` could access all volumes of the pod. The new host is assumed to
/// have the same zone, region and rack, and every other label that `beside` shares with another
/// node.
pub(super) fn new_host_reaches(pod: &PodInfo, beside: NodeIndex, view: &View<'_>) -> bool {
    let table = view.nodes();
    let is_inherited = |(key, value): &(&Str, &Str)| {
        let mut others = table.present().iter().filter(|node| *node != beside);
        matches!(key.rsplit('/').next(), Some("zone" | "region" | "rack"))
            || others.any(|node| table.info(node).labels.get(key) == Some(value))
    };
    let labels = table.info(beside).labels.iter().filter(is_inherited);
    let labels: Labels = labels.map(|(key, value)| (key.clone(), value.clone())).collect();
    affinities(pod, view).all(|terms| terms.matches("a new host", &labels).unwrap_or(false))
}

/// Whether the cluster has any volume that only one node can access.
pub(super) fn has_local_volumes(view: &View<'_>) -> bool {
    view.volumes().shown().demanded_labels().any(|label| names_one_node(label, view))
}

fn names_one_node((key, values): (&Str, &[Str]), view: &View<'_>) -> bool {
    let column = view.topology(key);
    let domains = values.iter().filter_map(|value| column.find(value));
    let mut nodes = domains.flat_map(|domain| column.nodes(domain));
    nodes.next().is_some_and(|first| nodes.all(|node| node == first))
}

/// The node affinities of the pod's existing volumes.
fn affinities<'a>(pod: &'a PodInfo, view: &'a View<'_>) -> impl Iterator<Item = &'a NodeTerms> {
    let volumes = view.volumes();
    pod.volumes.iter().filter_map(PodVolume::claim).filter_map(move |(name, _)| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
        volumes.shown().volume(&claim.volume)?.affinity.as_ref()
    })
}

/// Returns the nodes in `nodes` that can access the volumes of `claims`. Unbound claims are
/// ignored.
pub(crate) fn reaching(
    mut nodes: NodeSet,
    claims: impl Iterator<Item = Str>,
    namespace: &Str,
    view: &View<'_>,
) -> NodeSet {
    let volumes = view.volumes();
    for name in claims {
        let claim = volumes.claim(&PodKey::new(namespace.clone(), name));
        let volume = claim.and_then(|claim| volumes.shown().volume(&claim.volume));
        if let Some(volume) = volume {
            nodes.intersect_with(&view.nodes_reaching(volume));
        }
    }
    nodes
}
