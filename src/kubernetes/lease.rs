//! Translates between leader election and HTTP requests for the Lease object.

use http::Method;
use jiff::Timestamp;
use k8s_openapi::api::coordination::v1::{Lease as Object, LeaseSpec};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta};
use serde_json::Value;

use super::answer::{HttpAnswer, decode};
use super::requests::{self, JSON, Written};
use crate::lease::{Draft, Lease, LeaseAnswer, LeaseRequest, Record};
use crate::model::Str;
use crate::steps::url_segment;

/// The annotation with the names of the profiles that the holder serves, separated by commas.
pub(super) const SCHEDULER_NAMES: &str = "quorate.dev/scheduler-names";

/// The same for those of them that have no database plugins.
pub(super) const UNPROTECTED: &str = "quorate.dev/unprotected-profiles";

/// The name of the Lease.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LeaseName {
    pub(super) namespace: Str,
    pub(super) name: Str,
    /// The value of [`SCHEDULER_NAMES`].
    pub(super) scheduler_names: String,
    /// The value of [`UNPROTECTED`].
    pub(super) unprotected: String,
}

impl std::fmt::Display for LeaseName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.namespace, self.name)
    }
}

/// Encodes a request at the time `now`. An update keeps the rest of the object in `last`, such as
/// labels and annotations.
pub(super) fn write(
    place: &LeaseName,
    request: &LeaseRequest,
    last: Option<&Object>,
    now: Timestamp,
) -> Written {
    let namespace = url_segment(&place.namespace);
    let folder = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases");
    let path = format!("{folder}/{}", url_segment(&place.name));
    let fresh = || ObjectMeta {
        name: Some(place.name.to_string()),
        namespace: Some(place.namespace.to_string()),
        ..ObjectMeta::default()
    };
    let annotated = |mut metadata: ObjectMeta| {
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(SCHEDULER_NAMES.to_owned(), place.scheduler_names.clone());
        match place.unprotected.is_empty() {
            true => annotations.remove(UNPROTECTED),
            false => annotations.insert(UNPROTECTED.to_owned(), place.unprotected.clone()),
        };
        metadata
    };
    match request {
        LeaseRequest::Get => requests::read(&path),
        LeaseRequest::Create(draft) => {
            let object = Object { metadata: annotated(fresh()), spec: Some(spec(draft, now)) };
            requests::write(Method::POST, &folder, JSON, &object)
        }
        LeaseRequest::Update { resource_version, draft } => {
            let metadata = ObjectMeta {
                resource_version: Some(resource_version.to_string()),
                ..last.map_or_else(fresh, |last| last.metadata.clone())
            };
            let object = Object { metadata: annotated(metadata), spec: Some(spec(draft, now)) };
            requests::write(Method::PUT, &path, JSON, &object)
        }
    }
}

/// Lists the Leases with this name in all namespaces. A role for that one name allows it.
pub(super) fn list_namesakes(place: &LeaseName) -> Written {
    let name = url_segment(&place.name);
    requests::read(&format!(
        "/apis/coordination.k8s.io/v1/leases?fieldSelector=metadata.name={name}"
    ))
}

/// The namespace of a listed Lease whose holder could bind the same pods as that of `place`. A
/// Lease without a holder counts, because a standby can take it. So does one that names no profile.
pub(super) fn rival_namespace<'a>(place: &LeaseName, leases: &'a [Value]) -> Option<&'a str> {
    let is_ours = |name: &str| place.scheduler_names.split(',').any(|own| own == name);
    leases.iter().find_map(|lease| {
        let metadata = &lease["metadata"];
        let names = metadata["annotations"][SCHEDULER_NAMES].as_str();
        let competes = names.is_none_or(|names| names.split(',').any(is_ours));
        metadata["namespace"].as_str().filter(|namespace| competes && place.namespace != *namespace)
    })
}

/// Translates an answer with this code and body.
pub fn lease_answer(code: u16, body: &[u8]) -> LeaseAnswer {
    read(&HttpAnswer::Status { code, retry_after: None, body: body.to_vec() }).0
}

/// Translates an answer, and returns the Lease object.
pub(super) fn read(reply: &HttpAnswer) -> (LeaseAnswer, Option<Object>) {
    let HttpAnswer::Status { code, body, .. } = reply else { return (LeaseAnswer::Failed, None) };
    match code {
        200..300 => match decode::<Object>(body) {
            Ok(object) => (LeaseAnswer::Found(lease(&object)), Some(object)),
            Err(error) => {
                tracing::error!(%error, "The lease could not be decoded.");
                (LeaseAnswer::Failed, None)
            }
        },
        404 => (LeaseAnswer::Missing, None),
        409 => (LeaseAnswer::Conflict, None),
        _ => (LeaseAnswer::Failed, None),
    }
}

fn spec(draft: &Draft, now: Timestamp) -> LeaseSpec {
    let acquired = draft.acquire_time.as_deref().and_then(|time| time.parse().ok());
    LeaseSpec {
        holder_identity: Some(draft.holder.to_string()),
        lease_duration_seconds: Some(draft.duration_seconds),
        acquire_time: Some(MicroTime(acquired.unwrap_or(now))),
        renew_time: Some(MicroTime(now)),
        lease_transitions: Some(draft.transitions),
        ..LeaseSpec::default()
    }
}

fn lease(object: &Object) -> Lease {
    let spec = object.spec.clone().unwrap_or_default();
    let time = |time: Option<MicroTime>| time.map_or(Str::default(), |t| t.0.to_string().into());
    Lease {
        resource_version: object.metadata.resource_version.as_deref().unwrap_or_default().into(),
        record: Record {
            holder: spec.holder_identity.unwrap_or_default().into(),
            duration_seconds: spec.lease_duration_seconds.unwrap_or_default(),
            transitions: spec.lease_transitions.unwrap_or_default(),
            acquire_time: time(spec.acquire_time),
            renew_time: time(spec.renew_time),
        },
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn place() -> LeaseName {
        LeaseName {
            namespace: "kube-system".into(),
            name: "quorate".into(),
            scheduler_names: "quorate".into(),
            unprotected: String::new(),
        }
    }

    fn draft(acquired: Option<&str>) -> Draft {
        Draft {
            holder: "host_1".into(),
            duration_seconds: 15,
            transitions: 3,
            acquire_time: acquired.map(Into::into),
        }
    }

    fn check(request: &LeaseRequest, last: Option<&Object>, head: &str, body: Value) {
        let now = Timestamp::from_microsecond(7_000_042).unwrap();
        let written = write(&place(), request, last, now).unwrap();
        assert_eq!(format!("{} {}", written.method(), written.uri()), head);
        assert_eq!(serde_json::from_slice::<Value>(written.body()).unwrap(), body);
    }

    #[test]
    fn a_lease_is_written_as_in_client_go() {
        let written = |mut metadata: Value, acquired: &str| {
            metadata["annotations"] = json!({SCHEDULER_NAMES: "quorate"});
            json!({
                "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata,
                "spec": {
                    "holderIdentity": "host_1", "leaseDurationSeconds": 15, "leaseTransitions": 3,
                    "acquireTime": acquired, "renewTime": "1970-01-01T00:00:07.000042Z",
                },
            })
        };
        let now = "1970-01-01T00:00:07.000042Z";
        let earlier = "1970-01-01T00:00:05.000000Z";
        check(
            &LeaseRequest::Create(draft(None)),
            None,
            "POST /apis/coordination.k8s.io/v1/namespaces/kube-system/leases",
            written(json!({"name": "quorate", "namespace": "kube-system"}), now),
        );
        let last = json!({
            "metadata": {
                "name": "quorate", "namespace": "kube-system", "uid": "u1",
                "resourceVersion": "41", "labels": {"team": "db"},
            },
            "spec": {"holderIdentity": "host_1", "preferredHolder": "host_2"},
        });
        let body = serde_json::to_vec(&last).unwrap();
        let (_, last) = read(&HttpAnswer::Status { code: 200, retry_after: None, body });
        check(
            &LeaseRequest::Update { resource_version: "42".into(), draft: draft(Some(earlier)) },
            last.as_ref(),
            "PUT /apis/coordination.k8s.io/v1/namespaces/kube-system/leases/quorate",
            written(
                json!({
                    "name": "quorate", "namespace": "kube-system", "uid": "u1",
                    "resourceVersion": "42", "labels": {"team": "db"},
                }),
                earlier,
            ),
        );
    }

    #[test]
    fn every_answer_is_translated() {
        let check = |code: u16, body: &str, expected: LeaseAnswer| {
            let body = body.as_bytes().to_vec();
            let (answer, _) = read(&HttpAnswer::Status { code, retry_after: None, body });
            assert_eq!(answer, expected, "{code}");
        };
        let bare = r#"{"metadata":{"name":"quorate","resourceVersion":"5"}}"#;
        let record = Record::default();
        check(201, bare, LeaseAnswer::Found(Lease { resource_version: "5".into(), record }));
        check(200, "no json", LeaseAnswer::Failed);
        check(404, "", LeaseAnswer::Missing);
        check(409, "", LeaseAnswer::Conflict);
        for code in [400, 401, 403, 422, 429, 500, 503] {
            check(code, "", LeaseAnswer::Failed);
        }
        assert_eq!(read(&HttpAnswer::Unknown).0, LeaseAnswer::Failed);
        assert_eq!(read(&HttpAnswer::NotSent).0, LeaseAnswer::Failed);
    }

    #[test]
    fn times_survive_a_round_trip() {
        let time = "2026-11-24T13:39:00.123456Z";
        let spec = spec(&draft(Some(time)), Timestamp::UNIX_EPOCH);
        let object = Object { spec: Some(spec), metadata: ObjectMeta::default() };
        assert_eq!(&*lease(&object).record.acquire_time, time);
    }
}
