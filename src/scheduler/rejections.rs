//! Nodes whose kubelet rejected a pod that should have fitted are tried last for a while.
//!
//! A kubelet decides on its own whether a pod fits, and a pod that it rejects has failed for ever.
//! Where that happens to a pod that we have bound, our picture of the node is behind, mostly
//! because somebody else binds there, too. It concerns the next pods of the same controller, and
//! all pods only if pods of several namespaces are rejected there. No pod waits for it: a node that
//! is the only one is used.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Scheduler;
use crate::api;
use crate::metrics;
use crate::model::{Instant, Str};
use crate::queue::Origin;
use crate::snapshot::PodInfo;

/// How long a rejection counts. Watches lag by less, and a node that is full is seen to be by then.
pub const COUNTS_FOR: Duration = Duration::from_secs(10);

/// What kubelets rejected a moment ago, by node.
#[derive(Debug, Default)]
pub(super) struct Rejections {
    of_node: BTreeMap<Str, Vec<Rejection>>,
}

#[derive(Debug)]
struct Rejection {
    at: Instant,
    namespace: Str,
    /// The narrowest origin of the pod.
    origin: Option<Origin>,
}

impl Rejections {
    fn add(&mut self, node: &Str, pod: &PodInfo, now: Instant) {
        let rejections = self.of_node.entry(node.clone()).or_default();
        let namespace = pod.key.namespace.clone();
        let origin = Origin::of(pod).next();
        rejections.push(Rejection { at: now, namespace, origin });
    }

    fn forget_old(&mut self, now: Instant) {
        self.of_node.retain(|_, rejections| {
            rejections.retain(|rejection| rejection.at.plus(COUNTS_FOR) > now);
            !rejections.is_empty()
        });
    }

    /// The nodes that a pod is to try last.
    pub(super) fn nodes_against(&mut self, pod: &PodInfo, now: Instant) -> BTreeSet<Str> {
        if self.of_node.is_empty() {
            return BTreeSet::new();
        }
        self.forget_old(now);
        let own = Origin::of(pod).next();
        let counts = |rejections: &[Rejection]| {
            let namespaces: BTreeSet<&Str> = rejections.iter().map(|one| &one.namespace).collect();
            namespaces.len() > 1 || rejections.iter().any(|one| one.origin == own)
        };
        let against = self.of_node.iter().filter(|(_, rejections)| counts(rejections));
        against.map(|(node, _)| node.clone()).collect()
    }
}

impl Scheduler {
    /// Looks whether a pod that we have bound has failed because its kubelet did not admit it.
    /// A pod that names its node in its own spec says nothing about our picture of the node.
    pub(super) fn note_kubelet(&mut self, pod: &api::Pod, now: Instant) {
        let uid = &pod.metadata.uid;
        let node = &pod.spec.node_name;
        if !is_rejection(pod) || !self.cache.is_bound_by_us(uid, node) {
            return;
        }
        let Some(info) = self.cache.pod(uid).cloned() else {
            return;
        };
        let reason = &pod.status.reason;
        let message = &pod.status.message;
        metrics::kubelet_rejection(reason);
        tracing::warn!(pod = %info.key, %node, %reason, %message, "A kubelet rejected a pod.");
        let text = format!(
            "the kubelet of {node} rejected the pod: {reason}: {message}; \
             for {} s pods of the same controller try other nodes first",
            COUNTS_FOR.as_secs()
        );
        self.binder.calls.record(&info, "Warning", "RejectedByKubelet", "Binding", &text, now);
        self.rejections.add(node, &info, now);
    }
}

/// The kubelet's reasons for a pod that a scheduler should not have sent.
fn is_rejection(pod: &api::Pod) -> bool {
    let reason = &*pod.status.reason;
    &*pod.status.phase == "Failed"
        && (reason.starts_with("OutOf")
            || ["NodeAffinity", "VolumeAttachmentLimitExceeded"].contains(&reason))
}
