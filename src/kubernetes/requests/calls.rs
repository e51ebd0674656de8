//! Encodes the calls of the scheduler as HTTP requests.

use http::Method;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Value, json};

use super::{
    JSON, MERGE_PATCH, RequestError, STRATEGIC_MERGE_PATCH, Written, pod_path, read, segments,
    write,
};
use crate::api::Move;
use crate::api::hold::{HELD_FOR, HELD_NODE, HELD_UNTIL, LIFETIME_MAX, RENEWED};
use crate::model::PodKey;
use crate::scheduler::{EVICTION_FENCE, Op};
use crate::steps::url_segment;

/// The name of the call in metrics, and its request.
pub(in crate::kubernetes) fn call(op: &Op, now: Timestamp) -> (&'static str, Written) {
    match op {
        Op::Bind { pod, uid, resource_version, node, reasons } => {
            ("bind", super::bind(pod, uid, resource_version, node, reasons.as_deref()))
        }
        Op::Fence { pod, uid, resource_version, value } => {
            ("fence", super::fence(pod, uid, resource_version, value))
        }
        Op::Nominate { pod, uid, node } => ("nominate", super::nominate(pod, uid, node)),
        Op::MarkVictim { pod, uid, message, observed_generation } => {
            ("mark_victim", super::mark_victim(pod, uid, message, *observed_generation, now))
        }
        Op::DeletePod { pod, uid } => ("delete", super::delete(pod, uid)),
        Op::Write { write } => ("write", super::claim(write)),
        // This is all that the API server sees of a question to extenders.
        Op::GetPod { pod } | Op::Consult { pod, .. } => ("get", super::get(pod)),
        Op::Evict { pod, uid, resource_version } => ("evict", evict(pod, uid, resource_version)),
        Op::FenceEviction { pod, uid, token } => {
            ("fence_eviction", fence_eviction(pod, uid, token, now))
        }
        Op::ReadLease { node } => ("read_node_lease", node_lease(node)),
        Op::FindScaleUp { pod, uid } => ("read_placeholder_events", events_of(pod, uid)),
        Op::CreateMove { object } => ("write_move", create_move(object)),
        Op::UpdateMove { key, resource_version, status } => {
            let mut patch = json!({"status": status});
            if !resource_version.is_empty() {
                patch["metadata"] = json!({"resourceVersion": resource_version});
            }
            ("write_move", write(Method::PATCH, &move_path(key), MERGE_PATCH, &patch))
        }
        Op::DeleteMove { key } => {
            let options = json!({"apiVersion": "v1", "kind": "DeleteOptions"});
            ("write_move", write(Method::DELETE, &move_path(key), JSON, &options))
        }
        Op::CreatePlaceholder { pod, manifest } => {
            ("create_placeholder", create_pod(pod, manifest))
        }
        Op::CreateHold { pod, manifest, .. } => ("create_hold", create_hold(pod, manifest, now)),
        Op::RenewHold { pod, uid } => ("renew_hold", renew_hold(pod, uid, now)),
        Op::PassHold { pod, uid, member, node } => {
            ("nominate", pass_hold(pod, uid, member, node, now))
        }
        Op::PatchCondition { .. } | Op::Record { .. } => ("report", Err(RequestError::Report)),
    }
}

fn events_of(pod: &PodKey, uid: &str) -> Written {
    read(&format!(
        "/api/v1/namespaces/{}/events?limit=100&fieldSelector=involvedObject.uid%3D{}",
        url_segment(&pod.namespace),
        url_segment(uid)
    ))
}

fn create_move(object: &Move) -> Written {
    let body = json!({
        "apiVersion": "quorate.dev/v1alpha1", "kind": "Move",
        "metadata": object.metadata, "spec": object.spec, "status": object.status,
    });
    write(Method::POST, &moves_path(&object.metadata.namespace), JSON, &body)
}

fn create_hold(pod: &PodKey, manifest: &Value, now: Timestamp) -> Written {
    let mut manifest = manifest.clone();
    if let Some(Value::Object(annotations)) = manifest.pointer_mut("/metadata/annotations") {
        annotations.insert(HELD_UNTIL.to_owned(), json!(held_until(now)));
    }
    create_pod(pod, &manifest)
}

fn renew_hold(pod: &PodKey, uid: &str, now: Timestamp) -> Written {
    let annotations = json!({RENEWED: Time(now), HELD_UNTIL: held_until(now)});
    let patch = json!({"metadata": {"uid": uid, "annotations": annotations}});
    write(Method::PATCH, &(pod_path(pod) + "/status"), STRATEGIC_MERGE_PATCH, &patch)
}

fn pass_hold(pod: &PodKey, uid: &str, member: &PodKey, node: &str, now: Timestamp) -> Written {
    let annotations =
        json!({HELD_FOR: member.to_string(), HELD_NODE: node, HELD_UNTIL: held_until(now)});
    let patch = json!({
        "metadata": {"uid": uid, "annotations": annotations},
        "status": {"nominatedNodeName": node},
    });
    write(Method::PATCH, &(pod_path(pod) + "/status"), MERGE_PATCH, &patch)
}

/// Reads the Lease that the kubelet of a node renews.
pub(in crate::kubernetes) fn node_lease(node: &str) -> Written {
    let leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
    read(&format!("{leases}/{}", url_segment(node)))
}

/// When a hold counts as left over unless it is renewed. The core has no calendar.
fn held_until(now: Timestamp) -> Time {
    Time(now.saturating_add(LIFETIME_MAX).unwrap_or(now))
}

fn create_pod(pod: &PodKey, manifest: &Value) -> Written {
    let path = format!("/api/v1/namespaces/{}/pods", url_segment(&pod.namespace));
    write(Method::POST, &path, JSON, manifest)
}

fn evict(pod: &PodKey, uid: &str, resource_version: &str) -> Written {
    let mut preconditions = json!({"uid": uid});
    if !resource_version.is_empty() {
        preconditions["resourceVersion"] = resource_version.into();
    }

    let eviction = json!({
        "apiVersion": "policy/v1", "kind": "Eviction",
        "metadata": {"namespace": pod.namespace, "name": pod.name},
        "deleteOptions": {"preconditions": preconditions},
    });
    write(Method::POST, &(pod_path(pod) + "/eviction"), JSON, &eviction)
}

fn fence_eviction(pod: &PodKey, uid: &str, token: &str, now: Timestamp) -> Written {
    let patch = json!({
        "metadata": {"uid": uid},
        "status": {"conditions": [{
            "type": EVICTION_FENCE, "status": "True", "message": token,
            "lastTransitionTime": Time(now),
        }]},
    });
    write(Method::PATCH, &(pod_path(pod) + "/status"), STRATEGIC_MERGE_PATCH, &patch)
}

fn moves_path(namespace: &str) -> String {
    format!("/apis/quorate.dev/v1alpha1/namespaces/{}/moves", url_segment(namespace))
}

fn move_path(key: &PodKey) -> String {
    let [_, name] = segments(key);
    format!("{}/{name}", moves_path(&key.namespace))
}
