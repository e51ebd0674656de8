//! Which release of Kubernetes a cluster has, for the rules that differ between releases.
//!
//! The nodes tell: no kubelet may be newer than the API server. Unlike the server's own version,
//! theirs is in each dump and recording, and a watch reports an upgrade.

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
            // The pods of a node can be known before the node is.
            let index = self.nodes.place_of(name);
            let differs = |pod: &&Arc<PodInfo>| pod.template.usage_since_1_38.is_some();
            let pods: Vec<_> = self.view().pods_on(index).filter(differs).cloned().collect();
            pods.into_iter().for_each(|pod| self.place(pod, name));
        }
    }

    /// The pod as the kubelet of this node counts it.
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
