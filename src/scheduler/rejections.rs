//! Nodes whose kubelet rejected a pod that should have fitted are tried last for a while.
//!
//! A kubelet decides on its own whether a pod fits, and a rejected pod has failed for ever. If
//! Quorate bound that pod, its cache of the node is stale, mostly because another scheduler also
//! binds there. The next pods of the same controller then avoid the node, and all pods do if it has
//! rejected pods of several namespaces. The node is still used if no other node fits.
//!
//! If Quorate and another scheduler use the same room, the kubelet may reject the other's pod. That
//! is reported too, because its owner would not look for the cause in Quorate.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::Scheduler;
use crate::api;
use crate::metrics;
use crate::model::{Instant, Str};
use crate::queue::Origin;
use crate::snapshot::PodInfo;

/// How long a node is avoided after a rejection. By then, the watch shows the node as full.
pub(crate) const COUNTS_FOR: Duration = Duration::from_secs(10);
/// A kubelet's rejection is blamed on a race only if both pods were bound to the node within this
/// time before the rejection. A kubelet reports within seconds, unless it is overloaded.
const RACED_WITHIN: Duration = Duration::from_secs(60);
/// How many bindings are remembered: a minute's worth at kube-scheduler's rate limit, and as many
/// again for Quorate.
const BINDINGS_MAX: usize = 6000;

/// The recent rejections of pods by kubelets, by node.
#[derive(Debug, Default)]
pub(super) struct Rejections {
    of_node: BTreeMap<Str, Vec<Rejection>>,
    /// The recent bindings of all schedulers, the oldest first.
    bindings: VecDeque<RecentBinding>,
}

#[derive(Debug)]
struct RecentBinding {
    at: Instant,
    uid: Str,
    node: Str,
    is_ours: bool,
}

#[derive(Debug)]
struct Rejection {
    at: Instant,
    namespace: Str,
    /// The pod's controller, or its namespace if it has no controller.
    origin: Option<Origin>,
}

impl Rejections {
    /// Remembers that Quorate or another scheduler has just bound a pod.
    pub(super) fn note_binding(&mut self, pod: &PodInfo, is_ours: bool, now: Instant) {
        let old = self.bindings.partition_point(|binding| binding.at.plus(RACED_WITHIN) <= now);
        self.bindings.drain(..old.max((self.bindings.len() + 1).saturating_sub(BINDINGS_MAX)));
        let node = pod.node_name.clone();
        self.bindings.push_back(RecentBinding { at: now, uid: pod.uid.clone(), node, is_ours });
    }

    /// Whether the pod `uid` was recently bound to `node`, and Quorate recently bound a pod there.
    fn has_raced(&self, uid: &str, node: &str, now: Instant) -> bool {
        let recent = self.bindings.iter().filter(|binding| now < binding.at.plus(RACED_WITHIN));
        let mut on_node = recent.filter(|binding| *binding.node == *node);
        on_node.clone().any(|binding| binding.is_ours)
            && on_node.any(|binding| *binding.uid == *uid)
    }

    /// The nodes that a pod should try last, because their kubelets have just rejected pods.
    pub(super) fn nodes_against(&mut self, pod: &PodInfo, now: Instant) -> BTreeSet<Str> {
        self.of_node.retain(|_, rejections| {
            rejections.retain(|rejection| rejection.at.plus(COUNTS_FOR) > now);
            !rejections.is_empty()
        });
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
    /// Reports a pod that its kubelet has rejected, if Quorate bound it or recently bound another
    /// pod to its node. Ignores pods created with a `nodeName`, which are no sign of a stale cache.
    pub(super) fn note_kubelet(&mut self, pod: &api::Pod, now: Instant) {
        let uid = &pod.metadata.uid;
        let node = &pod.spec.node_name;
        let Some(info) = is_rejection(pod).then(|| self.cache.pod(uid)).flatten() else { return };
        let reason = &pod.status.reason;
        let is_ours = self.cache.is_bound_by_us(uid, node);
        let is_bystander = reason.starts_with("OutOf") && self.rejections.has_raced(uid, node, now);
        if !is_ours && !is_bystander {
            return;
        }

        let message = &pod.status.message;
        metrics::kubelet_rejection(reason);
        tracing::warn!(pod = %info.key, %node, %reason, %message, "A kubelet rejected a pod.");
        let sequel = match is_ours {
            true => format!(
                "for {} s pods of the same controller try other nodes first",
                COUNTS_FOR.as_secs()
            ),
            false => "Quorate had just bound another pod to this node".to_owned(),
        };
        let text = format!("the kubelet of {node} rejected the pod: {reason}: {message}; {sequel}");
        self.binder.calls.record(info, "Warning", "RejectedByKubelet", "Binding", &text, now);
        if is_ours {
            let namespace = info.key.namespace.clone();
            let rejection = Rejection { at: now, namespace, origin: Origin::of(info).next() };
            self.rejections.of_node.entry(node.clone()).or_default().push(rejection);
        }
    }
}

/// Whether a kubelet has rejected the pod for a reason that its scheduler should have seen.
fn is_rejection(pod: &api::Pod) -> bool {
    let reason = &*pod.status.reason;
    &*pod.status.phase == "Failed"
        && (reason.starts_with("OutOf")
            || ["NodeAffinity", "VolumeAttachmentLimitExceeded"].contains(&reason))
}
