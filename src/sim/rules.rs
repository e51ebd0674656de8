//! The rules of the API server for calls about pods.
//!
//! They follow `pkg/registry/core/pod/storage` of Kubernetes 1.37. A binding fails with 409 if a
//! precondition fails, or if the pod is being deleted, has a node, or is gated.

use crate::api;
use crate::api::hold::{HELD_FOR, HELD_NODE};
use crate::api::wait::WAIT;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::{ANNOTATION, Condition, EVICTION_FENCE, Op, Reasons};
use crate::snapshot::{DISRUPTION_TARGET, PREEMPTION_BY_SCHEDULER};

/// What happens to the pod.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Ruling {
    /// The call succeeds and changes nothing.
    Unchanged,
    /// The changed pod, without its new version.
    Changed(Box<api::Pod>),
    /// The pod is deleted, at once or after some time.
    Deleted,
    /// The call fails with this code.
    Refused(u16),
}

/// The pod of a call; none if the call is about something else.
pub(crate) fn key_of(op: &Op) -> Option<&PodKey> {
    match op {
        Op::Bind { pod, .. }
        | Op::Fence { pod, .. }
        | Op::Nominate { pod, .. }
        | Op::GetPod { pod }
        | Op::MarkVictim { pod, .. }
        | Op::DeletePod { pod, .. }
        | Op::PatchCondition { pod, .. }
        | Op::Evict { pod, .. }
        | Op::FenceEviction { pod, .. }
        | Op::RenewHold { pod, .. }
        | Op::PassHold { pod, .. } => Some(pod),
        Op::Record { note } => Some(&note.pod),
        Op::Write { .. }
        | Op::CreateMove { .. }
        | Op::UpdateMove { .. }
        | Op::DeleteMove { .. }
        | Op::CreatePlaceholder { .. }
        | Op::CreateHold { .. }
        | Op::ReadLease { .. }
        | Op::FindScaleUp { .. }
        | Op::Consult { .. } => None,
    }
}

/// The version of the Lease of a node that is alive. Its kubelet renews it every 10 seconds.
pub(crate) fn lease_version(now: Instant) -> Str {
    (now.since(Instant::default()).as_secs() / 10).to_string().into()
}

/// The pod that a call creates, with the defaults of admission, or the code of the refusal. None
/// if the call creates no pod.
pub(crate) fn new_pod(op: &Op) -> Option<Result<api::Pod, u16>> {
    let (manifest, priority) = match op {
        Op::CreatePlaceholder { manifest, .. } => (manifest, None),
        Op::CreateHold { manifest, priority, .. } => (manifest, Some(*priority)),
        _ => return None,
    };
    let Ok(mut pod) = api::from_value::<api::Pod>(manifest) else { return Some(Err(422)) };
    if pod.spec.scheduler_name.is_empty() {
        pod.spec.scheduler_name = api::DEFAULT_SCHEDULER.into();
    }
    pod.spec.priority = priority;
    Some(Ok(pod))
}

/// Decides the result of a call for the current state of the pod; none if there is no such pod.
pub(crate) fn rule(op: &Op, pod: Option<&api::Pod>) -> Ruling {
    if matches!(op, Op::Record { .. }) {
        return Ruling::Unchanged;
    }
    // An invalid name of a node is an error before anything else is checked.
    if matches!(op, Op::Bind { node, .. } if node.is_empty()) {
        return Ruling::Refused(500);
    }
    // A write to a claim or a volume is not about a pod.
    let pod = match pod {
        Some(pod) if !matches!(op, Op::Write { .. }) => pod,
        _ => return Ruling::Refused(404),
    };
    let meta = &pod.metadata;
    match op {
        Op::Bind { uid, resource_version, node, reasons, .. } => {
            bind(pod, uid, resource_version, node, reasons.as_deref())
        }
        Op::Fence { uid, resource_version, value, .. } => {
            nominate(pod, uid, resource_version, value)
        }
        Op::Nominate { uid, node, .. } => nominate(pod, uid, &"".into(), node),
        Op::PatchCondition { uid, condition, .. } => {
            update(pod, uid, &"".into(), |pod| set_condition(pod, condition))
        }
        Op::MarkVictim { uid, message, .. } => {
            update(pod, uid, &"".into(), |pod| mark_victim(pod, message))
        }
        Op::DeletePod { uid, .. } if differs(uid, &meta.uid) => Ruling::Refused(409),
        Op::DeletePod { .. } if meta.deletion_timestamp.is_some() => Ruling::Unchanged,
        Op::DeletePod { .. } => Ruling::Deleted,
        Op::GetPod { .. } | Op::Record { .. } | Op::Write { .. } => Ruling::Unchanged,
        // The caller checks the budgets before an eviction.
        Op::Evict { uid, resource_version, .. } => {
            if differs(uid, &meta.uid) || differs(resource_version, &meta.resource_version) {
                Ruling::Refused(409)
            } else if meta.deletion_timestamp.is_some() {
                Ruling::Unchanged
            } else {
                Ruling::Deleted
            }
        }
        Op::FenceEviction { uid, token, .. } => update(pod, uid, &"".into(), |pod| {
            pod.status.conditions.retain(|other| &*other.type_ != EVICTION_FENCE);
            pod.status.conditions.push(api::PodCondition {
                type_: EVICTION_FENCE.into(),
                status: "True".into(),
                message: token.clone(),
                ..api::PodCondition::default()
            });
        }),
        // Nothing in a simulation reads the annotation.
        Op::RenewHold { uid, .. } => update(pod, uid, &"".into(), |_| {}),
        Op::PassHold { uid, member, node, .. } => update(pod, uid, &"".into(), |pod| {
            pod.metadata.annotations.insert(HELD_FOR.into(), member.to_string().into());
            pod.metadata.annotations.insert(HELD_NODE.into(), node.clone());
            pod.status.nominated_node_name = node.clone();
        }),
        _ => Ruling::Refused(404),
    }
}

/// The pod gets the annotations of the binding.
fn bind(pod: &api::Pod, uid: &Str, version: &Str, node: &Str, reasons: Option<&Reasons>) -> Ruling {
    let meta = &pod.metadata;
    let other = differs(uid, &meta.uid) || differs(version, &meta.resource_version);
    let bound = !pod.spec.node_name.is_empty() || !pod.spec.scheduling_gates.is_empty();
    if other || bound || meta.deletion_timestamp.is_some() {
        return Ruling::Refused(409);
    }
    let mut pod = pod.clone();
    pod.spec.node_name = node.clone();
    let reasons = reasons.and_then(Reasons::annotation);
    pod.metadata.annotations.extend(reasons.map(|text| (ANNOTATION.into(), text.into())));
    pod.status.nominated_node_name = "".into();
    pod.status.conditions.retain(|condition| &*condition.type_ != "PodScheduled");
    pod.status.conditions.push(api::PodCondition {
        type_: "PodScheduled".into(),
        status: "True".into(),
        ..api::PodCondition::default()
    });
    Ruling::Changed(Box::new(pod))
}

/// A pod with a node cannot be nominated any more.
fn nominate(pod: &api::Pod, uid: &Str, version: &Str, node: &Str) -> Ruling {
    let ruling = update(pod, uid, version, |pod| pod.status.nominated_node_name = node.clone());
    let too_late = !pod.spec.node_name.is_empty() && !node.is_empty();
    match ruling {
        Ruling::Changed(_) if too_late => Ruling::Refused(422),
        ruling => ruling,
    }
}

/// Changes the status of a pod if the preconditions hold. Without a change, there is no new
/// version. The version is checked first. A different uid then counts as an attempt to change it.
fn update(old: &api::Pod, uid: &Str, version: &Str, change: impl FnOnce(&mut api::Pod)) -> Ruling {
    if differs(version, &old.metadata.resource_version) {
        return Ruling::Refused(409);
    }
    if differs(uid, &old.metadata.uid) {
        return Ruling::Refused(422);
    }
    let mut new = old.clone();
    change(&mut new);
    if new == *old { Ruling::Unchanged } else { Ruling::Changed(Box::new(new)) }
}

/// Whether a precondition fails. An empty one always holds.
fn differs(wanted: &Str, found: &Str) -> bool {
    !wanted.is_empty() && wanted != found
}

fn mark_victim(pod: &mut api::Pod, message: &Str) {
    pod.status.conditions.retain(|other| &*other.type_ != DISRUPTION_TARGET);
    pod.status.conditions.push(api::PodCondition {
        type_: DISRUPTION_TARGET.into(),
        status: "True".into(),
        reason: PREEMPTION_BY_SCHEDULER.into(),
        message: message.clone(),
        last_transition_time: None,
    });
}

fn set_condition(pod: &mut api::Pod, condition: &Condition) {
    pod.metadata.annotations.extend(condition.wait.clone().map(|wait| (WAIT.into(), wait)));
    pod.status.conditions.retain(|other| &*other.type_ != "PodScheduled");
    pod.status.conditions.push(api::PodCondition {
        type_: "PodScheduled".into(),
        status: "False".into(),
        reason: condition.reason.clone(),
        message: condition.message.clone(),
        last_transition_time: None,
    });
}
