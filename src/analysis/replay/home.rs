//! Keeps a pod with a `hostPath` on its host.
//!
//! Kubernetes starts such a pod on any node, with an empty directory. A database then initializes
//! itself, and takes writes. No object says where a pending pod has run, so only its rules can.

use crate::api::PodSpec;
use crate::model::{Str, is_label_of_host};
use crate::plugins::eligibility::RequiredNodeAffinity;
use crate::safety::has_host_path;
use crate::snapshot::volumes::VolumeInfo;
use crate::snapshot::{NodeIndex, NodeSet, PodInfo, View};

/// Where the data of a pod is.
pub(crate) struct Home {
    /// The hosts that may have it. There is none if its host is gone.
    pub nodes: NodeSet,
    /// Whether the host with the data is known for sure: the pod is bound to it, has a local
    /// volume on it, or names it as its only host. It is not enough that a label selector matches
    /// just one host. For example, `disk=ssd` matched hosts a and b, the data was on a, and a was
    /// deleted. Now only b matches, but b never had the data.
    pub is_proven: bool,
}

impl Home {
    /// None for a pod without a `hostPath`. `node` is the node that the pod is bound to.
    pub(crate) fn of(view: &View<'_>, pod: &PodInfo, node: Option<NodeIndex>) -> Option<Self> {
        if !has_host_path(view, pod) {
            return None;
        }
        if let Some(node) = node {
            return Some(Self { nodes: [node].into_iter().collect(), is_proven: true });
        }

        // A host that a volume or a rule names is the right one, even if it has lost other labels.
        let mut nodes = reaching_volumes(view, pod);
        let is_proven = match named_hosts(&pod.spec) {
            _ if volumes_of(view, pod).any(|volume| volume.is_local()) => true,
            Some((key, names)) => {
                nodes.intersect_with(&view.nodes_labelled(&key, &names));
                names.len() == 1
            }
            None => {
                nodes = RequiredNodeAffinity::of(&pod.spec).matching_nodes(view, &nodes);
                false
            }
        };
        Some(Self { nodes, is_proven })
    }

    /// Whether `next`, a pending pod that replaces the old one, can start on no other host. If the
    /// old one may have run on several, nothing proves that.
    pub(crate) fn keeps(&self, view: &View<'_>, next: &PodInfo) -> bool {
        let reaching = reaching_volumes(view, next);
        let allowed = RequiredNodeAffinity::of(&next.spec).matching_nodes(view, &reaching);
        self.nodes.len() <= 1 && allowed.is_subset(&self.nodes)
    }

    pub(crate) fn is(&self, node: NodeIndex) -> bool {
        self.nodes.len() == 1 && self.nodes.contains(node)
    }
}

/// The label and the values with which the node selector or the node affinity names hosts.
pub(crate) fn named_hosts(spec: &PodSpec) -> Option<(Str, Vec<Str>)> {
    if let Some((key, name)) = spec.node_selector.iter().find(|(key, _)| is_label_of_host(key)) {
        return Some((key.clone(), vec![name.clone()]));
    }
    let terms = spec.affinity.as_ref()?.node_affinity.as_ref()?.required.as_ref()?.compile();
    let (key, names) = terms.demanded_label().filter(|(key, _)| is_label_of_host(key))?;
    Some((key.clone(), names.to_vec()))
}

fn reaching_volumes(view: &View<'_>, pod: &PodInfo) -> NodeSet {
    let mut nodes = view.nodes().present().clone();
    volumes_of(view, pod).for_each(|volume| nodes.intersect_with(&view.nodes_reaching(volume)));
    nodes
}

fn volumes_of<'a>(view: &'a View<'_>, pod: &'a PodInfo) -> impl Iterator<Item = &'a VolumeInfo> {
    let volumes = view.volumes().shown();
    volumes.claims_of(pod).filter_map(move |claim| Some(&**volumes.volume(&claim?.volume)?))
}
