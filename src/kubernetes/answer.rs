//! Sends a request once, and classifies the answer.

use std::error::Error as StdError;
use std::io;
use std::time::Duration;

use http::{HeaderMap, Request, Response, header};
use kube::Client;
use kube::client::Body;
use kube::core::Status;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant as Point;

use super::permit::Permit;
use super::requests::cut;
use crate::api::decode::from_json;
use crate::api::{self, Object};
use crate::model::Str;
use crate::process::failure_of;
use crate::scheduler::Outcome;

/// How many causes of an error are checked.
const CAUSES_MAX: usize = 16;
/// The cause in a Status if the namespace is being deleted.
const NAMESPACE_TERMINATING: &str = "NamespaceTerminating";

/// The message of the API server if an object is too large for etcd.
const TOO_LARGE: &str = "etcdserver: request is too large";
/// "Failed Dependency": admission could not ask a webhook. Nothing is written or denied.
const WEBHOOK_FAILED: u16 = 424;
/// The longest message that is passed on.
const MESSAGE_BYTES_MAX: usize = 1024;

/// The fields that all objects have.
#[derive(Deserialize)]
struct Typed {
    #[serde(rename = "kind")]
    _kind: Str,
}

#[derive(Deserialize)]
struct EventList {
    items: Vec<api::Event>,
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HttpAnswer {
    Status {
        code: u16,
        retry_after: Option<Duration>,
        body: Vec<u8>,
    },
    /// The API server has not received the request.
    NotSent,
    /// Unknown: the API server may have carried out the request.
    Unknown,
}

/// Sends a request once and waits for its answer until `deadline`. Writes have a permit.
pub(super) async fn ask(
    client: &Client,
    request: Request<Vec<u8>>,
    permit: Option<&Permit>,
    deadline: Point,
) -> HttpAnswer {
    if permit.is_some_and(|permit| !permit.holds()) {
        return HttpAnswer::NotSent;
    }
    let mut request = request.map(Body::from);
    if let Some(permit) = permit {
        request.extensions_mut().insert(permit.clone());
    }
    let asked = async {
        let response = client.send(request).await?;
        read(response).await
    };
    let error = match tokio::time::timeout_at(deadline, asked).await {
        Ok(Ok(answer)) => return answer,
        Ok(Err(error)) => Some(error),
        Err(_) => None,
    };
    if let Some(error) = &error {
        tracing::debug!(%error, "A request got no answer.");
    }
    let unsent = permit.is_some_and(Permit::revoke) || error.as_ref().is_some_and(never_left);
    if unsent { HttpAnswer::NotSent } else { HttpAnswer::Unknown }
}

/// Decodes a body as a text, like all other JSON, so that the decoder is compiled once.
pub(super) fn decode<T: DeserializeOwned>(body: &[u8]) -> serde_json::Result<T> {
    serde_json::from_str(str::from_utf8(body).map_err(serde::de::Error::custom)?)
}

impl HttpAnswer {
    /// Classifies an answer, which may come from a proxy in front of the API server.
    fn new(code: u16, retry_after: Option<Duration>, body: Vec<u8>) -> Self {
        let is_of_api_server = || decode::<Typed>(&body).is_ok();
        match code {
            // Only the API server knows whether something was done or does not exist.
            200..300 | 404 if !is_of_api_server() => Self::Unknown,
            // It accepts no more bindings there, and the pod will be deleted soon.
            403 if names_cause(&body, NAMESPACE_TERMINATING) => {
                Self::Status { code: 404, retry_after, body }
            }
            200..300 => Self::Status { code, retry_after, body },
            _ => Self::Status { code: cause_of(code, &message(&body)), retry_after, body },
        }
    }

    /// The message of the API server, if the request failed.
    pub(super) fn message(&self) -> Str {
        match self {
            Self::Status { code: 400.., body, .. } => message(body),
            Self::Status { .. } | Self::NotSent | Self::Unknown => Str::default(),
        }
    }

    /// The answer for the scheduler.
    pub(super) fn outcome(&self) -> Outcome {
        match self {
            Self::NotSent => Outcome::NotSent,
            Self::Unknown => Outcome::Unknown,
            Self::Status { code, .. } if (200..300).contains(code) => {
                let version = self.pod().map(|pod| pod.metadata.resource_version);
                Outcome::Applied(version)
            }
            Self::Status { code, retry_after, .. } => failure_of(*code, *retry_after),
        }
    }

    /// The answer to a list of events: the reason of a promise, and the text of a refusal that came
    /// last. An event that is repeated gets a new version.
    pub(super) fn scale_up(&self) -> (Outcome, Str) {
        let Self::Status { code: 200, body, .. } = self else {
            return (self.outcome(), self.message());
        };
        let events = decode::<EventList>(body).map(|list| list.items).unwrap_or_default();
        let promise = events.iter().find(|event| event.promises_node());
        let answers = events.iter().filter(|event| event.promises_node() || event.refuses_node());
        let last = answers.max_by_key(|event| event.metadata.resource_version.parse::<u64>().ok());
        let refusal = last.filter(|event| event.refuses_node()).map_or("", |event| {
            if event.message.is_empty() {
                &event.reason
            } else {
                cut(&event.message, MESSAGE_BYTES_MAX)
            }
        });
        (Outcome::Applied(promise.map(|event| event.reason.clone())), refusal.into())
    }

    /// The pod in a successful answer. Other objects can be decoded as pods too.
    pub(super) fn pod(&self) -> Option<Box<api::Pod>> {
        let Self::Status { code, body, .. } = self else {
            return None;
        };
        if !(200..300).contains(code) {
            return None;
        }
        let mut pod: Box<api::Pod> = from_json(std::str::from_utf8(body).ok()?).ok()?;
        pod.limit_memory(body.len());
        // A Status object decodes as a pod without a name.
        (!pod.metadata.name.is_empty()).then_some(pod)
    }

    /// The label for metrics.
    pub(super) fn label(&self) -> &'static str {
        match self {
            Self::NotSent => "not_sent",
            Self::Unknown => "unknown",
            Self::Status { code, .. } => match *code {
                200..300 => "done",
                401 | 403 | WEBHOOK_FAILED => "forbidden",
                404 => "gone",
                409 => "conflict",
                429 => "throttled",
                500.. => "failed",
                _ => "refused",
            },
        }
    }

    /// Whether the same request may succeed later.
    pub(super) fn is_transient(&self) -> bool {
        match self {
            Self::NotSent | Self::Unknown => true,
            Self::Status { code, .. } => *code == 429 || *code >= 500,
        }
    }
}

/// Reads the whole body, so that the connection can be reused.
async fn read(response: Response<Body>) -> Result<HttpAnswer, kube::Error> {
    let code = response.status().as_u16();
    let retry_after = retry_after(response.headers());
    let body = response.into_body().collect_bytes().await?.to_vec();
    Ok(HttpAnswer::new(code, retry_after, body))
}

/// The error message of the API server or of a proxy.
fn message(body: &[u8]) -> Str {
    let status = decode::<Status>(body).ok();
    let said = status.map(|status| status.message);
    let said = said.unwrap_or_else(|| String::from_utf8_lossy(body).trim().to_owned());
    cut(&said, MESSAGE_BYTES_MAX).into()
}

/// The code that matches the real reason. Admission runs before anything is written, and a webhook
/// can reject a request with any code, for example 401 or 429. Such an answer is about one object,
/// not about the API server. An object that is too large is never written, although the API server
/// answers with a conflict or an internal error.
fn cause_of(code: u16, message: &str) -> u16 {
    let is_denied = message.starts_with("admission webhook \"")
        || (message.contains("ValidatingAdmissionPolicy '") && message.contains("denied request"));
    let is_not_asked = message.contains("failed calling webhook \"");
    match code {
        _ if is_denied => 403,
        _ if is_not_asked => WEBHOOK_FAILED,
        _ if message.contains(TOO_LARGE) => 413,
        _ => code,
    }
}

/// Whether the API server names this cause.
fn names_cause(body: &[u8], cause: &str) -> bool {
    let details = decode::<Status>(body).ok().and_then(|status| status.details);
    details.is_some_and(|details| details.causes.iter().any(|one| one.reason == cause))
}

fn retry_after(headers: &HeaderMap) -> Option<Duration> {
    let value = headers.get(header::RETRY_AFTER)?.to_str().ok()?;
    value.parse().ok().map(Duration::from_secs)
}

/// Whether the request cannot have reached the API server: there was no connection, or there were
/// no credentials.
fn never_left(error: &kube::Error) -> bool {
    if matches!(error, kube::Error::Auth(_)) {
        return true;
    }
    let mut cause: Option<&(dyn StdError + 'static)> = Some(error);
    for _ in 0..CAUSES_MAX {
        let Some(error) = cause else { return false };
        let refused = error
            .downcast_ref::<io::Error>()
            .is_some_and(|error| error.kind() == io::ErrorKind::ConnectionRefused);
        if refused {
            return true;
        }
        cause = error.source();
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(code: u16, body: &str) -> HttpAnswer {
        HttpAnswer::new(code, None, body.as_bytes().to_vec())
    }

    #[test]
    fn every_answer_has_the_right_outcome() {
        let check = |answer: HttpAnswer, expected: Outcome| assert_eq!(answer.outcome(), expected);
        let refused = |code| Outcome::Refused { code, retry_after: None };
        check(status(201, r#"{"kind":"Status","metadata":{}}"#), Outcome::Applied(None));
        check(
            status(200, r#"{"kind":"Pod","metadata":{"name":"a","resourceVersion":"7"}}"#),
            Outcome::Applied(Some("7".into())),
        );
        check(status(404, r#"{"kind":"Status","code":404}"#), refused(404));
        for code in [400, 401, 403, 409, 422, 429, 302] {
            check(status(code, ""), refused(code));
        }
        // A proxy in front of the API server has answered.
        for code in [200, 404] {
            for body in ["", "<html>", "default backend - 404", "7", r#"{"status":"ok"}"#] {
                check(status(code, body), Outcome::Unknown);
            }
        }
        for code in [500, 502, 503, 504, 599] {
            check(status(code, ""), Outcome::Unknown);
        }
        check(HttpAnswer::NotSent, Outcome::NotSent);
        check(HttpAnswer::Unknown, Outcome::Unknown);
    }

    #[test]
    fn a_pod_in_a_namespace_that_is_being_deleted_counts_as_deleted() {
        let check = |cause: &str, code: u16| {
            let body = format!(
                r#"{{"kind":"Status","code":403,"reason":"Forbidden",
                    "details":{{"causes":[{{"reason":"{cause}"}}]}}}}"#
            );
            let expected = Outcome::Refused { code, retry_after: None };
            assert_eq!(status(403, &body).outcome(), expected, "{cause}");
        };
        check("NamespaceTerminating", 404);
        check("", 403);
    }

    #[test]
    fn rejections_by_admission_or_because_of_the_size_are_about_one_object() {
        let check = |code: u16, message: &str, expected: u16| {
            let body = serde_json::json!({"kind": "Status", "code": code, "message": message});
            let answer = status(code, &body.to_string());
            let expected = Outcome::Refused { code: expected, retry_after: None };
            assert_eq!(answer.outcome(), expected, "{message}");
            assert_eq!(&*answer.message(), message);
        };
        for code in [400, 401, 404, 409, 429, 500, 503] {
            check(code, r#"admission webhook "a.b" denied the request: no"#, 403);
        }
        check(500, r#"Internal error occurred: failed calling webhook "a.b": EOF"#, 424);
        let policy = "pods \"a\" is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' \
                      denied request: no";
        check(401, policy, 403);
        let size = "Operation cannot be fulfilled on pods/binding \"a\": etcdserver: request is \
                    too large";
        check(409, size, 413);
        check(401, "Unauthorized", 401);
    }

    #[test]
    fn only_a_successful_answer_has_a_pod() {
        let pod = r#"{"kind":"Pod","metadata":{"name":"a"}}"#;
        assert!(status(200, pod).pod().is_some());
        assert!(status(409, pod).pod().is_none());
        assert!(status(200, r#"{"kind":"Status","metadata":{}}"#).pod().is_none());
    }

    #[test]
    fn a_pod_in_an_answer_has_the_same_size_limit_as_in_a_watch() {
        let tolerations = vec![serde_json::json!({"key": "k"}); 10_000];
        let body = serde_json::json!({
            "kind": "Pod", "metadata": {"name": "a"}, "spec": {"tolerations": tolerations},
        });

        let pod = status(200, &body.to_string()).pod().unwrap();
        assert!(pod.excess.is_some() && pod.spec.tolerations.is_empty());
    }

    #[test]
    fn a_refusal_counts_only_if_it_is_the_last_word_of_the_autoscaler() {
        let check = |events: &[(&str, &str)], promise: Option<&str>, refusal: &str| {
            let items = events.iter().map(|(version, reason)| {
                let metadata = serde_json::json!({"resourceVersion": version});
                serde_json::json!({"metadata": metadata, "reason": reason, "message": "no"})
            });
            let list = serde_json::json!({"kind": "EventList", "items": Vec::from_iter(items)});
            let expected = (Outcome::Applied(promise.map(Str::from)), refusal.into());
            assert_eq!(status(200, &list.to_string()).scale_up(), expected, "{events:?}");
        };
        check(&[("9", "PolicyViolation")], None, "");
        check(&[("9", "NotTriggerScaleUp"), ("10", "PolicyViolation")], None, "no");
        check(&[("10", "Nominated"), ("9", "FailedScheduling")], Some("Nominated"), "");
        check(&[("9", "Nominated"), ("10", "FailedScheduling")], Some("Nominated"), "no");
    }

    #[test]
    fn retry_after_is_in_seconds() {
        let check = |value: &'static str, expected: Option<u64>| {
            let mut headers = HeaderMap::new();
            headers.insert(header::RETRY_AFTER, value.parse().unwrap());
            assert_eq!(retry_after(&headers), expected.map(Duration::from_secs));
        };
        check("0", Some(0));
        check("3600", Some(3600));
        check("-1", None);
        check("Wed, 21 Oct 2015 07:28:00 GMT", None);
        assert_eq!(retry_after(&HeaderMap::new()), None);
    }

    #[test]
    fn a_refused_connection_was_never_used() {
        let check = |kind: io::ErrorKind, expected: bool| {
            let error = kube::Error::Service(Box::new(io::Error::from(kind)));
            assert_eq!(never_left(&error), expected, "{kind}");
        };
        check(io::ErrorKind::ConnectionRefused, true);
        check(io::ErrorKind::ConnectionReset, false);
        check(io::ErrorKind::TimedOut, false);
        check(io::ErrorKind::UnexpectedEof, false);
    }
}
