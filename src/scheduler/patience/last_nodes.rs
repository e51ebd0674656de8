//! Where members ran before their pods were replaced.

use std::collections::VecDeque;

use crate::model::{Instant, PodKey, Str};
use crate::queue::QueuedPod;
use crate::snapshot::{NodeSet, PodInfo, View};

const PODS_MAX: usize = 4_096;

#[derive(Debug, Default)]
pub(in crate::scheduler) struct LastNodes {
    /// The latest pods with claims that have left their nodes, the oldest first.
    gone: VecDeque<(PodKey, Str)>,
    /// Pods that were gone before the first list are unknown.
    listed_at: Option<Instant>,
}

impl LastNodes {
    pub(in crate::scheduler) fn note_listed(&mut self, now: Instant) {
        self.listed_at.get_or_insert(now);
    }

    pub(in crate::scheduler) fn note_gone(&mut self, pod: &PodInfo) {
        if pod.node_name.is_empty() || !pod.has_claims() {
            return;
        }
        if self.gone.len() == PODS_MAX {
            self.gone.pop_front();
        }
        self.gone.push_back((pod.key.clone(), pod.node_name.clone()));
    }

    /// Whether the last pod of this name may have run on one of `nodes`. That includes a node that
    /// was removed, and any node if the pod was replaced before the first list.
    pub(super) fn may_be_among(
        &self,
        queued: &QueuedPod,
        nodes: &NodeSet,
        view: &View<'_>,
    ) -> bool {
        let Some((_, name)) = self.gone.iter().rfind(|(key, _)| *key == queued.pod.key) else {
            return self.listed_at.is_some_and(|listed| queued.first_seen <= listed);
        };
        let table = view.nodes();
        let node = table.find(name).filter(|node| table.present().contains(*node));
        node.is_none_or(|node| nodes.contains(node))
    }
}
