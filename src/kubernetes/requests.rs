//! Encodes all writes as HTTP requests.

mod calls;

use http::{Method, Request, header};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::{Binding, ObjectReference};
use k8s_openapi::api::events::v1::Event;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta, Time};
use serde::Serialize;
use serde_json::json;

pub(super) use self::calls::{call, node_lease};
use crate::api::pod::NEEDS_EXTENDER;
use crate::api::policy::PolicyCondition;
use crate::api::wait::WAIT;
use crate::framework::Write;
use crate::model::PodKey;
use crate::process::PolicyPatch;
use crate::scheduler::{ANNOTATION, Condition, Note, Reasons};
use crate::snapshot::volumes::{BOUND_BY_CONTROLLER, SELECTED_NODE};
use crate::snapshot::{DISRUPTION_TARGET, PREEMPTION_BY_SCHEDULER};
use crate::steps::url_segment;

pub(super) const JSON: &str = "application/json";
pub(super) const MERGE_PATCH: &str = "application/merge-patch+json";
const STRATEGIC_MERGE_PATCH: &str = "application/strategic-merge-patch+json";
/// The longest note that the API server accepts.
const NOTE_BYTES_MAX: usize = 1024;
/// Who reports about policies. They belong to no profile.
const CONTROLLER: &str = "quorate";
/// The end of a note that was cut off.
const NOTE_CUT: &str = " ...";
/// The longest name of an object.
const NAME_BYTES_MAX: usize = 253;

/// Why a request cannot be encoded.
#[derive(Debug, thiserror::Error)]
pub(super) enum RequestError {
    #[error("failed to encode the body")]
    Body(#[from] serde_json::Error),
    #[error("failed to encode the request")]
    Http(#[from] http::Error),
    #[error("conditions and events have a queue of their own")]
    Report,
}

pub(super) type Written = Result<Request<Vec<u8>>, RequestError>;

/// The POST of a binding, which is valid only for this version of the pod. The API server copies
/// its annotations to the pod.
pub(super) fn bind(
    pod: &PodKey,
    uid: &str,
    resource_version: &str,
    node: &str,
    reasons: Option<&Reasons>,
) -> Written {
    let mark = reasons.filter(|why| why.extenders).map(|_| (NEEDS_EXTENDER.into(), "true".into()));
    let reasons = reasons.and_then(Reasons::annotation).map(|text| (ANNOTATION.to_owned(), text));
    let binding = Binding {
        metadata: ObjectMeta {
            name: Some(pod.name.to_string()),
            namespace: Some(pod.namespace.to_string()),
            uid: Some(uid.to_owned()),
            resource_version: Some(resource_version.to_owned()),
            annotations: reasons.map(|reasons| mark.into_iter().chain([reasons]).collect()),
            ..ObjectMeta::default()
        },
        target: ObjectReference {
            kind: Some("Node".to_owned()),
            name: Some(node.to_owned()),
            ..ObjectReference::default()
        },
    };
    write(Method::POST, &(pod_path(pod) + "/binding"), JSON, &binding)
}

/// A write to the status that succeeds only at this version of the pod, and creates a new version.
pub(super) fn fence(pod: &PodKey, uid: &str, resource_version: &str, value: &str) -> Written {
    let patch = json!({
        "metadata": {"uid": uid, "resourceVersion": resource_version},
        "status": {"nominatedNodeName": value},
    });
    write(Method::PATCH, &(pod_path(pod) + "/status"), MERGE_PATCH, &patch)
}

/// A write to the status that names the node for which the pod waits.
pub(super) fn nominate(pod: &PodKey, uid: &str, node: &str) -> Written {
    let patch = json!({"metadata": {"uid": uid}, "status": {"nominatedNodeName": node}});
    write(Method::PATCH, &(pod_path(pod) + "/status"), MERGE_PATCH, &patch)
}

/// A write to a claim or a volume that succeeds only at this version.
pub(super) fn claim(change: &Write) -> Written {
    match change {
        Write::SelectNode { claim, uid, resource_version, node } => {
            let patch = json!({"metadata": {
                "uid": uid, "resourceVersion": resource_version,
                "annotations": {SELECTED_NODE: node},
            }});
            let [namespace, name] = segments(claim);
            let path = format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims/{name}");
            write(Method::PATCH, &path, MERGE_PATCH, &patch)
        }
        Write::BindVolume { volume, uid, resource_version, claim, claim_uid, by_controller } => {
            let mut patch = json!({
                "metadata": {"uid": uid, "resourceVersion": resource_version},
                "spec": {"claimRef": {
                    "apiVersion": "v1", "kind": "PersistentVolumeClaim", "uid": claim_uid,
                    "namespace": claim.namespace, "name": claim.name,
                }},
            });
            if *by_controller {
                patch["metadata"]["annotations"] = json!({BOUND_BY_CONTROLLER: "yes"});
            }
            let path = format!("/api/v1/persistentvolumes/{}", url_segment(volume));
            write(Method::PATCH, &path, MERGE_PATCH, &patch)
        }
    }
}

/// A read of the newest state.
pub(super) fn get(pod: &PodKey) -> Written {
    read(&pod_path(pod))
}

/// Sets the condition PodScheduled to False.
pub(super) fn condition(pod: &PodKey, uid: &str, condition: &Condition, now: Timestamp) -> Written {
    let mut written = json!({
        "type": "PodScheduled",
        "status": "False",
        "reason": condition.reason,
        "message": condition.message,
        "observedGeneration": condition.observed_generation,
    });
    if condition.transition {
        written["lastTransitionTime"] = serde_json::to_value(Time(now))?;
    }
    let mut patch = json!({
        "metadata": {"uid": uid},
        "status": {"conditions": [written]},
    });
    if let Some(wait) = &condition.wait {
        patch["metadata"]["annotations"] = json!({WAIT: wait});
    }
    if condition.needs_extender {
        patch["metadata"]["annotations"][NEEDS_EXTENDER] = json!("true");
    }
    let path = pod_path(pod) + "/status";
    write(Method::PATCH, &path, STRATEGIC_MERGE_PATCH, &patch)
}

/// Sets the condition PodScheduled to True, as a binding does.
pub(super) fn scheduled(pod: &PodKey, uid: &str, now: Timestamp) -> Written {
    let patch = json!({
        "metadata": {"uid": uid},
        "status": {"conditions": [{
            "type": "PodScheduled", "status": "True", "reason": null, "message": null,
            "lastTransitionTime": Time(now),
        }]},
    });
    write(Method::PATCH, &(pod_path(pod) + "/status"), STRATEGIC_MERGE_PATCH, &patch)
}

/// Sets the condition DisruptionTarget to True, as kube-scheduler does before it deletes a pod.
pub(super) fn mark_victim(
    pod: &PodKey,
    uid: &str,
    message: &str,
    observed_generation: i64,
    now: Timestamp,
) -> Written {
    let patch = json!({
        "metadata": {"uid": uid},
        "status": {"conditions": [{
            "type": DISRUPTION_TARGET,
            "status": "True",
            "reason": PREEMPTION_BY_SCHEDULER,
            "message": message,
            "observedGeneration": observed_generation,
            "lastTransitionTime": Time(now),
        }]},
    });
    write(Method::PATCH, &(pod_path(pod) + "/status"), STRATEGIC_MERGE_PATCH, &patch)
}

/// Deletes a pod, unless another one has its name by now.
pub(super) fn delete(pod: &PodKey, uid: &str) -> Written {
    let options = json!({
        "apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": uid},
    });
    write(Method::DELETE, &pod_path(pod), JSON, &options)
}

/// Writes the whole status of a policy.
pub(super) fn policy_status(patch: &PolicyPatch) -> Written {
    let PolicyPatch { policy, uid, status, warning: _ } = patch;
    let [namespace, name] = segments(policy);
    let path = match &*namespace {
        "" => format!("clusterplacementpolicies/{name}"),
        namespace => format!("namespaces/{namespace}/placementpolicies/{name}"),
    };
    let path = format!("/apis/quorate.dev/v1alpha1/{path}/status");
    write(Method::PATCH, &path, MERGE_PATCH, &json!({"metadata": {"uid": uid}, "status": status}))
}

/// A new event about a policy that does not work as written. Events about objects without a
/// namespace are in the namespace `default`.
pub(super) fn policy_event(
    patch: &PolicyPatch,
    warning: &PolicyCondition,
    name: &str,
    instance: &str,
    at: Timestamp,
) -> Written {
    let policy = &patch.policy;
    let (kind, namespace) = match &*policy.namespace {
        "" => ("ClusterPlacementPolicy", None),
        namespace => ("PlacementPolicy", Some(namespace.to_owned())),
    };
    let place = PodKey::new(namespace.as_deref().unwrap_or("default"), policy.name.clone());
    let event = Event {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            namespace: Some(place.namespace.to_string()),
            ..ObjectMeta::default()
        },
        event_time: Some(MicroTime(at)),
        type_: Some("Warning".to_owned()),
        reason: Some(warning.reason.to_string()),
        action: Some("CheckingPolicy".to_owned()),
        note: Some(cut_note(&warning.message)),
        reporting_controller: Some(CONTROLLER.to_owned()),
        reporting_instance: Some(format!("{CONTROLLER}-{instance}")),
        regarding: Some(ObjectReference {
            api_version: Some("quorate.dev/v1alpha1".to_owned()),
            kind: Some(kind.to_owned()),
            name: Some(policy.name.to_string()),
            namespace,
            uid: Some(patch.uid.to_string()),
            ..ObjectReference::default()
        }),
        ..Event::default()
    };
    write(Method::POST, &events_path(&place), JSON, &event)
}

/// Creates an event.
pub(super) fn event(note: &Note, name: &str, instance: &str, at: Timestamp) -> Written {
    let namespace = note.pod.namespace.to_string();
    let event = Event {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            namespace: Some(namespace.clone()),
            ..ObjectMeta::default()
        },
        event_time: Some(MicroTime(at)),
        type_: Some(note.type_.to_string()),
        reason: Some(note.reason.to_string()),
        action: Some(note.action.to_string()),
        note: Some(cut_note(&note.text)),
        reporting_controller: Some(note.reporting_controller.to_string()),
        reporting_instance: Some(format!("{}-{instance}", note.reporting_controller)),
        regarding: Some(ObjectReference {
            api_version: Some("v1".to_owned()),
            kind: Some("Pod".to_owned()),
            name: Some(note.pod.name.to_string()),
            namespace: Some(namespace),
            uid: Some(note.uid.to_string()),
            resource_version: Some(note.resource_version.to_string()),
            ..ObjectReference::default()
        }),
        ..Event::default()
    };
    write(Method::POST, &events_path(&note.pod), JSON, &event)
}

/// Turns an event into a series, or increases its count.
pub(super) fn series(pod: &PodKey, name: &str, count: u32, last: Timestamp) -> Written {
    let patch = json!({
        "series": {"count": count, "lastObservedTime": MicroTime(last)},
    });
    let path = format!("{}/{}", events_path(pod), url_segment(name));
    write(Method::PATCH, &path, MERGE_PATCH, &patch)
}

/// The name of a new event: the name of the pod and a unique number.
pub(super) fn event_name(pod: &PodKey, number: u64) -> String {
    let number = format!(".{number:x}");
    let pod = cut(&pod.name, NAME_BYTES_MAX - number.len());
    format!("{}{number}", pod.trim_end_matches(['.', '-']))
}

fn segments(key: &PodKey) -> [String; 2] {
    [url_segment(&key.namespace), url_segment(&key.name)]
}

fn pod_path(pod: &PodKey) -> String {
    let [namespace, name] = segments(pod);
    format!("/api/v1/namespaces/{namespace}/pods/{name}")
}

fn events_path(pod: &PodKey) -> String {
    format!("/apis/events.k8s.io/v1/namespaces/{}/events", url_segment(&pod.namespace))
}

pub(super) fn read(path: &str) -> Written {
    Ok(Request::builder().method(Method::GET).uri(path).body(Vec::new())?)
}

pub(super) fn write(
    method: Method,
    path: &str,
    content_type: &str,
    body: &impl Serialize,
) -> Written {
    let request =
        Request::builder().method(method).uri(path).header(header::CONTENT_TYPE, content_type);
    Ok(request.body(serde_json::to_vec(body)?)?)
}

fn cut_note(text: &str) -> String {
    if text.len() <= NOTE_BYTES_MAX {
        return text.to_owned();
    }
    cut(text, NOTE_BYTES_MAX - NOTE_CUT.len()).to_owned() + NOTE_CUT
}

/// The start of a text that has at most this many bytes and ends with a whole character.
pub(super) fn cut(text: &str, bytes_max: usize) -> &str {
    let mut end = bytes_max.min(text.len());
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    &text[..end]
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;
    use crate::api::PlacementPolicyStatus;

    fn pod() -> PodKey {
        PodKey::new("shop", "db-0")
    }

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    fn check(written: Written, head: &str, content_type: &str, body: Value) {
        let request = written.unwrap();
        assert_eq!(format!("{} {}", request.method(), request.uri()), head);
        let header = request.headers().get(header::CONTENT_TYPE).unwrap();
        assert_eq!(header, content_type);
        let sent: Value = serde_json::from_slice(request.body()).unwrap();
        assert_eq!(sent, body);
    }

    #[test]
    fn a_binding_has_uid_version_and_reasons() {
        for reasons in [None, Some(Reasons { nodes: 3, feasible: 1, ..Reasons::default() })] {
            let mut metadata = json!({
                "name": "db-0", "namespace": "shop", "uid": "u1", "resourceVersion": "42",
            });
            if reasons.is_some() {
                let text = r#"{"nodes":3,"feasible":1,"total":0,"scores":{}}"#;
                metadata["annotations"] = json!({"quorate.dev/reasons": text});
            }
            check(
                bind(&pod(), "u1", "42", "n1", reasons.as_ref()),
                "POST /api/v1/namespaces/shop/pods/db-0/binding",
                JSON,
                json!({
                    "apiVersion": "v1", "kind": "Binding", "metadata": metadata,
                    "target": {"kind": "Node", "name": "n1"},
                }),
            );
        }
    }

    #[test]
    fn a_fence_is_valid_for_one_version() {
        check(
            fence(&pod(), "u1", "42", "n1"),
            "PATCH /api/v1/namespaces/shop/pods/db-0/status",
            MERGE_PATCH,
            json!({
                "metadata": {"uid": "u1", "resourceVersion": "42"},
                "status": {"nominatedNodeName": "n1"},
            }),
        );
    }

    #[test]
    fn a_condition_has_a_transition_time_when_its_status_changes() {
        for transition in [false, true] {
            let condition = Condition {
                reason: "Unschedulable".into(),
                message: "0/1 nodes are available".into(),
                observed_generation: 3,
                transition,
                wait: None,
                needs_extender: false,
            };
            let mut expected = json!({
                "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
                "message": "0/1 nodes are available", "observedGeneration": 3,
            });
            if transition {
                expected["lastTransitionTime"] = json!("1970-01-01T00:00:07Z");
            }
            check(
                super::condition(&pod(), "u1", &condition, at(7)),
                "PATCH /api/v1/namespaces/shop/pods/db-0/status",
                STRATEGIC_MERGE_PATCH,
                json!({"metadata": {"uid": "u1"}, "status": {"conditions": [expected]}}),
            );
        }
    }

    #[test]
    fn a_status_is_written_to_the_right_kind_of_policy() {
        let patch = |namespace: &str| PolicyPatch {
            policy: PodKey::new(namespace, "db"),
            uid: "u1".into(),
            status: PlacementPolicyStatus { groups: 2, ..PlacementPolicyStatus::default() },
            warning: None,
        };
        let body = json!({"metadata": {"uid": "u1"}, "status": {
            "observedGeneration": 0, "groups": 2, "members": 0, "tolerant": 0, "atRisk": 0,
            "degraded": [], "worst": [], "conditions": [],
        }});
        for (namespace, path) in
            [("shop", "namespaces/shop/placementpolicies/db"), ("", "clusterplacementpolicies/db")]
        {
            let head = format!("PATCH /apis/quorate.dev/v1alpha1/{path}/status");
            check(policy_status(&patch(namespace)), &head, MERGE_PATCH, body.clone());
        }
    }

    #[test]
    fn an_event_about_a_policy_is_in_its_namespace_or_in_the_default_one() {
        let warning = PolicyCondition {
            reason: "NoPods".into(),
            message: "spec.selector: matches no pod".into(),
            ..PolicyCondition::default()
        };
        for (namespace, place, kind) in
            [("shop", "shop", "PlacementPolicy"), ("", "default", "ClusterPlacementPolicy")]
        {
            let patch = PolicyPatch {
                policy: PodKey::new(namespace, "db"),
                uid: "u1".into(),
                status: PlacementPolicyStatus::default(),
                warning: Some(warning.clone()),
            };
            let request = policy_event(&patch, &warning, "db.1", "i", at(7)).unwrap();
            let path = format!("/apis/events.k8s.io/v1/namespaces/{place}/events");
            assert_eq!(request.uri().path(), path);
            let event: Value = serde_json::from_slice(request.body()).unwrap();
            assert_eq!(
                (&event["regarding"]["kind"], &event["reason"]),
                (&json!(kind), &json!("NoPods"))
            );
            assert_eq!(event["note"], "spec.selector: matches no pod");
        }
    }

    #[test]
    fn an_event_is_about_the_pod() {
        let note = Note {
            pod: pod(),
            uid: "u1".into(),
            resource_version: "42".into(),
            type_: "Normal".into(),
            reason: "Scheduled".into(),
            action: "Binding".into(),
            text: "Successfully assigned shop/db-0 to n1".into(),
            reporting_controller: "quorate".into(),
        };
        check(
            event(&note, "db-0.1f", "host-7", at(7)),
            "POST /apis/events.k8s.io/v1/namespaces/shop/events",
            JSON,
            json!({
                "apiVersion": "events.k8s.io/v1", "kind": "Event",
                "metadata": {"name": "db-0.1f", "namespace": "shop"},
                "eventTime": "1970-01-01T00:00:07.000000Z",
                "type": "Normal", "reason": "Scheduled", "action": "Binding",
                "note": "Successfully assigned shop/db-0 to n1",
                "reportingController": "quorate", "reportingInstance": "quorate-host-7",
                "regarding": {
                    "apiVersion": "v1", "kind": "Pod", "name": "db-0", "namespace": "shop",
                    "uid": "u1", "resourceVersion": "42",
                },
            }),
        );
        check(
            series(&pod(), "db-0.1f", 5, at(8)),
            "PATCH /apis/events.k8s.io/v1/namespaces/shop/events/db-0.1f",
            MERGE_PATCH,
            json!({"series": {"count": 5, "lastObservedTime": "1970-01-01T00:00:08.000000Z"}}),
        );
    }

    #[test]
    fn long_notes_are_cut_off_between_characters() {
        assert_eq!(cut_note(&"x".repeat(1024)).len(), 1024);
        let cut = cut_note(&"x".repeat(1025));
        assert_eq!((cut.len(), cut.ends_with("x ...")), (1024, true));
        let cut = cut_note(&"é".repeat(600));
        assert_eq!((cut.len(), cut.ends_with("é ...")), (1024, true));
        let cut = cut_note(&("x".to_owned() + &"é".repeat(600)));
        assert_eq!((cut.len(), cut.ends_with("é ...")), (1023, true));
    }

    #[test]
    fn event_names_are_valid() {
        assert_eq!(event_name(&pod(), 31), "db-0.1f");
        let long = PodKey::new("shop", "a".repeat(253));
        assert_eq!(event_name(&long, u64::MAX).len(), 253);
        let dashes = PodKey::new("shop", "a".to_owned() + &"-".repeat(252));
        assert_eq!(event_name(&dashes, 1), "a.1");
    }
}
