//! Which release of Kubernetes a cluster has, for the rules that differ between releases.
//!
//! The release is read from the nodes, because no kubelet may be newer than the API server. Unlike
//! the server's own version, the kubelet versions are in each dump and recording, and a watch
//! reports an upgrade.

use std::sync::Arc;

use super::{PodInfo, Snapshot, Template};
use crate::api::Node;
use crate::model::{Str, minor_release};

impl Snapshot {
    pub(crate) fn has_rules_of_1_38(&self) -> bool {
        !self.nodes_since_1_38.is_empty()
    }

    pub(super) fn note_release(&mut self, node: &Node) {
        let name = &node.metadata.name;
        if minor_release(node.kubelet_version()) < Some(38) {
            self.nodes_since_1_38.remove(name);
        } else if self.nodes_since_1_38.insert(name.clone()) {
            // Pods can arrive before their node does. Recount their usage by the rules of 1.38.
            let index = self.nodes.place_of(name);
            let differs = |pod: &&Arc<PodInfo>| pod.template.usage_since_1_38.is_some();
            let pods: Vec<_> = self.view().pods_on(index).filter(differs).cloned().collect();
            pods.into_iter().for_each(|pod| self.place(pod, name));
        }
    }

    /// Returns the pod with its resource usage as the Kubernetes release of this node computes it.
    pub(super) fn as_counted_on(&self, pod: Arc<PodInfo>, node: &Str) -> Arc<PodInfo> {
        match pod.template.usage_since_1_38.as_deref() {
            Some(usage) if self.nodes_since_1_38.contains(node) => {
                let template = Template { usage: usage.clone(), ..Template::clone(&pod.template) };
                Arc::new(PodInfo { template: Arc::new(template), ..PodInfo::clone(&pod) })
            }
            _ => pod,
        }
    }
}
