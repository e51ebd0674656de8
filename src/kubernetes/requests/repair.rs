//! Encodes the calls of repair and of holds as HTTP requests.

use http::Method;
use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use serde_json::{Value, json};

use super::{JSON, MERGE_PATCH, STRATEGIC_MERGE_PATCH, Written, pod_path, read, segments, write};
use crate::api::hold::{HELD_FOR, HELD_NODE, HELD_UNTIL, LIFETIME_MAX, RENEWED};
use crate::model::PodKey;
use crate::scheduler::{EVICTION_FENCE, RepairOp};
use crate::steps::url_segment;

/// The name of the call in metrics, and its request.
pub(in crate::kubernetes) fn repair(op: &RepairOp, now: Timestamp) -> (&'static str, Written) {
    match op {
        RepairOp::Evict { pod, uid, resource_version } => {
            ("evict", evict(pod, uid, resource_version))
        }
        RepairOp::FenceEviction { pod, uid, token } => {
            ("fence_eviction", fence_eviction(pod, uid, token, now))
        }
        RepairOp::ReadLease { node } => ("read_node_lease", node_lease(node)),
        // This is all that the API server sees of a question to extenders.
        RepairOp::Consult { pod, .. } => ("get", super::get(pod)),
        RepairOp::FindScaleUp { pod, uid } => {
            let path = format!(
                "/api/v1/namespaces/{}/events?limit=100&fieldSelector=involvedObject.uid%3D{}",
                url_segment(&pod.namespace),
                url_segment(uid)
            );
            ("read_placeholder_events", read(&path))
        }
        RepairOp::CreateMove { object } => {
            let body = json!({
                "apiVersion": "quorate.dev/v1alpha1", "kind": "Move",
                "metadata": object.metadata, "spec": object.spec, "status": object.status,
            });
            (
                "write_move",
                write(Method::POST, &moves_path(&object.metadata.namespace), JSON, &body),
            )
        }
        RepairOp::UpdateMove { key, resource_version, status } => {
            let mut patch = json!({"status": status});
            if !resource_version.is_empty() {
                patch["metadata"] = json!({"resourceVersion": resource_version});
            }
            ("write_move", write(Method::PATCH, &move_path(key), MERGE_PATCH, &patch))
        }
        RepairOp::DeleteMove { key } => {
            let options = json!({"apiVersion": "v1", "kind": "DeleteOptions"});
            ("write_move", write(Method::DELETE, &move_path(key), JSON, &options))
        }
        RepairOp::CreatePlaceholder { pod, manifest } => {
            ("create_placeholder", create_pod(pod, manifest))
        }
        RepairOp::RenewHold { pod, uid } => {
            let annotations = json!({RENEWED: Time(now), HELD_UNTIL: held_until(now)});
            let patch = json!({"metadata": {"uid": uid, "annotations": annotations}});
            let path = pod_path(pod) + "/status";
            ("renew_hold", write(Method::PATCH, &path, STRATEGIC_MERGE_PATCH, &patch))
        }
        RepairOp::PassHold { pod, uid, member, node } => {
            let annotations =
                json!({HELD_FOR: member.to_string(), HELD_NODE: node, HELD_UNTIL: held_until(now)});
            let patch = json!({
                "metadata": {"uid": uid, "annotations": annotations},
                "status": {"nominatedNodeName": node},
            });
            ("nominate", write(Method::PATCH, &(pod_path(pod) + "/status"), MERGE_PATCH, &patch))
        }
        RepairOp::CreateHold { pod, manifest, .. } => {
            let mut manifest = manifest.clone();
            if let Some(Value::Object(annotations)) = manifest.pointer_mut("/metadata/annotations")
            {
                annotations.insert(HELD_UNTIL.to_owned(), json!(held_until(now)));
            }
            ("create_hold", create_pod(pod, &manifest))
        }
    }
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
