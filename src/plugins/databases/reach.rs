//! The nodes from which the volumes of members can be reached.

use crate::model::{NodeTerms, PodKey, Str};
use crate::snapshot::{NodeSet, PodInfo, PodVolume, View};

/// Of these nodes those that reach all volumes that the pod has already.
pub fn reaching_claims_of(pod: &PodInfo, nodes: NodeSet, view: &View<'_>) -> NodeSet {
    let claims = pod.volumes.iter().filter_map(PodVolume::claim);
    reaching(nodes, claims.map(|(name, _)| name.clone()), &pod.key.namespace, view)
}

/// Whether the pod has a volume that some nodes do not reach.
pub fn has_volume(pod: &PodInfo, view: &View<'_>) -> bool {
    affinities(pod, view).next().is_some()
}

/// Whether the pod has a volume that only one node reaches.
pub(super) fn has_local_volume(pod: &PodInfo, view: &View<'_>) -> bool {
    affinities(pod, view).any(|terms| nodes_named_by(terms, view).is_some_and(|set| set.len() == 1))
}

/// The node affinities of the volumes that the pod has already.
fn affinities<'a>(pod: &'a PodInfo, view: &'a View<'_>) -> impl Iterator<Item = &'a NodeTerms> {
    let volumes = view.volumes();
    pod.volumes.iter().filter_map(PodVolume::claim).filter_map(move |(name, _)| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
        volumes.shown().volume(&claim.volume)?.affinity.as_ref()
    })
}

/// Of these nodes those that reach the volumes of these claims, as far as there are any.
pub fn reaching(
    mut nodes: NodeSet,
    claims: impl Iterator<Item = Str>,
    namespace: &Str,
    view: &View<'_>,
) -> NodeSet {
    let volumes = view.volumes();
    for name in claims {
        let claim = volumes.claim(&PodKey::new(namespace.clone(), name));
        let volume = claim.and_then(|claim| volumes.shown().volume(&claim.volume));
        let Some((volume, affinity)) = volume.and_then(|one| Some((one, one.affinity.as_ref()?)))
        else {
            continue;
        };
        // Most volumes name their host or zone, so that few of many nodes have to be asked about.
        if let Some(named) = nodes_named_by(affinity, view) {
            nodes.intersect_with(&named);
        }
        let table = view.nodes();
        let reached = |node: &_| volume.is_reached_from(&table.info(*node).labels);
        nodes = nodes.iter().filter(reached).collect();
    }
    nodes
}

/// The nodes that have one of the label values that all terms demand; none if they demand none.
fn nodes_named_by(terms: &NodeTerms, view: &View<'_>) -> Option<NodeSet> {
    let (key, values) = terms.demanded_label()?;
    let column = view.topology(key);
    let mut nodes = NodeSet::default();
    let domains = values.iter().filter_map(|value| column.find(value));
    domains.for_each(|domain| column.add_nodes(domain, &mut nodes));
    Some(nodes)
}
