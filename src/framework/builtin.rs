//! Reasons that keep pods pending but do not come from a plugin, so that no profile can disable
//! them.

use serde_json::json;

use super::advice::{Advice, BlockedPod, Effort};
use super::{ClusterEvent, Hint};
use crate::api::{DEFAULT_SCHEDULER, Pod};
use crate::model::all_of;

/// The pod needs something that is not supported yet.
pub(crate) const UNSUPPORTED_FIELDS: &str = "UnsupportedFields";
/// Nodes are reserved for pods of equal or higher priority.
pub(crate) const NOMINATED_PODS: &str = "NominatedPods";

/// A scheduler extender has refused nodes, or has failed.
pub(crate) const EXTENDERS: &str = "Extenders";

/// The PodGroup of the pod keeps it pending.
pub(crate) const GANG_SCHEDULING: &str = "GangScheduling";

/// Pods are being evicted for the pod. Only the end of this wakes it.
pub(crate) const PREEMPTION: &str = "DefaultPreemption";

/// So many nodes and pods are named in a sentence.
const NAMED_MAX: usize = 3;

/// Whether an event may help a pod that is pending for one of these reasons; none for other
/// reasons.
pub(super) fn hint(name: &str, event: &ClusterEvent<'_>) -> Option<Hint> {
    match name {
        UNSUPPORTED_FIELDS | GANG_SCHEDULING => {
            Some(Hint::queue_if(matches!(event, ClusterEvent::WaitingPodUpdated { .. })))
        }
        _ => None,
    }
}

/// Advice for one of these reasons; none for other reasons.
pub(super) fn advice(name: &str, blocked: &BlockedPod<'_>) -> Option<Advice> {
    match name {
        UNSUPPORTED_FIELDS => {
            let field = blocked.pod.spec.unknown_field.as_deref().unwrap_or("its resource claims");
            let text = format!(
                "let kube-scheduler place the pod (schedulerName: default-scheduler), or remove \
                 {field}"
            );
            let advice = blocked.change_pod(Effort::PodField, text, |pod| {
                pod.spec.resource_claims.clear();
                pod.spec.unknown_field = None;
            });
            let patch = Some(json!({"schedulerName": DEFAULT_SCHEDULER}));
            let cause = "Quorate does not support a field that it uses";
            Some(Advice { patch, ..advice.because(cause) })
        }
        GANG_SCHEDULING => {
            let groups = blocked.view.snapshot().pod_groups();
            let group = blocked.pod.pod_group()?;
            let name = &group.name;
            let unsupported = groups.unsupported(blocked.pod);
            let text = match groups.get(&group) {
                None => format!("create PodGroup {name}"),
                Some(_) if unsupported.is_some() => {
                    "let kube-scheduler place the pods of the group (schedulerName: \
                     default-scheduler)"
                        .to_owned()
                }
                Some(_) => format!("create more pods of PodGroup {name}, or lower its minCount"),
            };
            let advice =
                blocked.change_pod(Effort::PodField, text, |pod| pod.spec.scheduling_group = None);
            Some(advice.because(groups.gate(blocked.pod).or(unsupported).unwrap_or_default()))
        }
        NOMINATED_PODS => {
            let text = "wait until the pods for which the nodes are reserved have started, or give \
                        this pod a higher priority than theirs";
            let raise = |pod: &mut Pod| pod.spec.priority = Some(i32::MAX);
            let advice = blocked.change_pod(Effort::PodField, text, raise);
            let advice = advice.because(reserved_room(blocked)?);
            Some(Advice { patch: None, ..advice })
        }
        _ => None,
    }
}

/// Names the nodes that are reserved, and the pods that they are reserved for.
fn reserved_room(blocked: &BlockedPod<'_>) -> Option<String> {
    let mut reserved = blocked.view.nominated(blocked.pod);
    reserved.retain(|(node, _)| blocked.nodes.contains(*node));
    reserved.first()?;

    let noun = if reserved.len() == 1 { "node" } else { "nodes" };
    let nodes = reserved.iter().map(|(node, _)| blocked.view.nodes().name(*node));
    let pods = reserved.iter().flat_map(|(_, pods)| pods).map(|pod| &pod.key);
    Some(format!(
        "the room on {noun} {} is reserved for {}, whose priority is not lower",
        all_of(nodes, NAMED_MAX),
        all_of(pods, NAMED_MAX)
    ))
}
