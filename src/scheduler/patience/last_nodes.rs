//! Where members ran before their pods were replaced.

use std::collections::VecDeque;

use crate::model::{PodKey, Str};
use crate::snapshot::{NodeSet, PodInfo, View};

const PODS_MAX: usize = 4_096;

/// The latest pods with claims that have left their nodes, the oldest first.
#[derive(Debug, Default)]
pub(in crate::scheduler) struct LastNodes(VecDeque<(PodKey, Str)>);

impl LastNodes {
    pub(in crate::scheduler) fn note_gone(&mut self, pod: &PodInfo) {
        if pod.node_name.is_empty() || !pod.has_claims() {
            return;
        }
        if self.0.len() == PODS_MAX {
            self.0.pop_front();
        }
        self.0.push_back((pod.key.clone(), pod.node_name.clone()));
    }

    /// Whether the last pod of this name ran on one of `nodes`, or on a node that was removed.
    pub(super) fn was_among(&self, pod: &PodKey, nodes: &NodeSet, view: &View<'_>) -> bool {
        let table = view.nodes();
        self.0.iter().rfind(|(key, _)| key == pod).is_some_and(|(_, name)| {
            let node = table.find(name).filter(|node| table.present().contains(*node));
            node.is_none_or(|node| nodes.contains(node))
        })
    }
}
