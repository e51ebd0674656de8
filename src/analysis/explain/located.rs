//! The volumes that a pod has already, and where they are.

use std::sync::Arc;

use crate::model::{PodKey, Str};
use crate::placement::HOST;
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{NodeSet, PodInfo, View};

/// The word that messages use for the location of a volume that only one node can use.
pub(super) const NODE: &str = "node";

/// A bound volume of a pod, with the nodes that can use it.
pub(super) struct Located<'a> {
    /// The name of its claim.
    pub claim: &'a Str,
    pub volume: &'a Arc<VolumeInfo>,
    /// The nodes that can use it.
    pub nodes: NodeSet,
}

/// The bound volumes of the pod that some nodes cannot use.
pub(super) fn located<'a>(
    view: &'a View<'_>,
    pod: &'a PodInfo,
) -> impl Iterator<Item = Located<'a>> {
    let volumes = view.volumes();
    let table = view.nodes();
    let claims = pod.volumes.iter().filter_map(|volume| volume.claim());
    let found = claims.filter_map(move |(name, _)| {
        let claim = volumes.claim(&PodKey::new(pod.key.namespace.clone(), name.clone()))?;
        let volume = volumes.shown().volume(&claim.volume)?;
        Some(Located { claim: name, volume, nodes: view.nodes_reaching(volume) })
    });
    found.filter(move |volume| volume.nodes.len() < table.present().len())
}

impl Located<'_> {
    /// Returns the word for the kind of domain that the volume is tied to, such as `zone` or
    /// `node`.
    pub(super) fn level(&self) -> &str {
        let label = self.volume.affinity.as_ref().and_then(|terms| terms.demanded_label());
        let key = label.map_or(HOST, |(key, _)| &**key);
        if key == HOST { NODE } else { key.rsplit('/').next().unwrap_or(key) }
    }

    /// Describes where the volume is, for example `in zone a` or `on node n`.
    pub(super) fn place(&self, view: &View<'_>) -> String {
        let label = self.volume.affinity.as_ref().and_then(|terms| terms.demanded_label());
        let label = label.and_then(|(key, values)| Some((key, values.first()?)));
        match (self.nodes.iter().next(), label) {
            (_, Some((key, value))) if &**key != HOST && self.level() != NODE => {
                format!("in {} {value}", key.rsplit('/').next().unwrap_or(key))
            }
            (Some(only), _) if self.nodes.len() == 1 => {
                format!("on node {}", view.nodes().name(only))
            }
            (_, Some((_, value))) => format!("on node {value}"),
            _ => "on other nodes".to_owned(),
        }
    }
}
