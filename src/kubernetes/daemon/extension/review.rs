//! The `AdmissionReview` with which the API server asks a webhook.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::StatusCode;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::PROBE_POD;
use super::response::status;
use crate::api::Pod;
use crate::api::decode::from_json;
use crate::metrics;
use crate::model::{PodKey, Str};

/// The most fields and list items of a pod. Real pods have a few thousand. An entry of three bytes
/// can take 300 once it is decoded, so the size of the body is no limit on the memory.
const POD_ENTRIES_MAX: usize = 50_000;
/// No name or uid of Kubernetes is longer.
const NAME_BYTES_MAX: usize = 253;

/// What is kept of a review while it is decided. That can take seconds, so it is small.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Review {
    uid: String,
    #[serde(default)]
    pub(super) namespace: Str,
    #[serde(default)]
    name: Str,
    #[serde(default)]
    pub(super) dry_run: bool,
}

#[derive(Deserialize)]
struct Envelope<T> {
    request: T,
}

#[derive(Deserialize)]
struct WithObject<'a> {
    #[serde(borrow)]
    object: &'a RawValue,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Eviction {
    delete_options: DeleteOptions,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct DeleteOptions {
    dry_run: Vec<IgnoredAny>,
}

#[derive(Debug, PartialEq, thiserror::Error)]
pub(super) enum Unreadable {
    #[error("expected an AdmissionReview")]
    NoReview,
    #[error("the pod has more than {POD_ENTRIES_MAX} fields and list items")]
    TooManyEntries,
}

#[derive(Debug, PartialEq)]
pub(super) enum AdmissionResult {
    Allow,
    Warn(String),
    /// A JSON Patch.
    Change(Value),
    Deny(StatusCode, String),
}

impl Review {
    /// With `has_pod`, also returns the pod, if it can be decoded.
    pub(super) fn parse(body: &[u8], has_pod: bool) -> Result<(Self, Option<Pod>), Unreadable> {
        let mut review: Self = request(body)?;
        let WithObject { object } = request(body)?;
        let names = [review.uid.as_str(), &review.namespace, &review.name];
        if names.iter().any(|name| name.len() > NAME_BYTES_MAX) {
            return Err(Unreadable::NoReview);
        }
        if !has_pod {
            // `kubectl drain --dry-run=server` says so only in the Eviction.
            let eviction = serde_json::from_str::<Eviction>(object.get());
            review.dry_run |= eviction.is_ok_and(|it| !it.delete_options.dry_run.is_empty());
            return Ok((review, None));
        }
        if entries(object.get()) > POD_ENTRIES_MAX {
            metrics::admission_review("pod", "unchecked");
            return Err(Unreadable::TooManyEntries);
        }
        Ok((review, from_json(object.get()).ok()))
    }

    pub(super) fn is_probe(&self) -> bool {
        self.dry_run && *self.name == *PROBE_POD
    }

    pub(super) fn key(&self) -> PodKey {
        PodKey::new(self.namespace.clone(), self.name.clone())
    }

    pub(super) fn respond(&self, answer: AdmissionResult) -> Value {
        let mut response =
            json!({"uid": self.uid, "allowed": !matches!(answer, AdmissionResult::Deny(..))});
        match answer {
            AdmissionResult::Allow => {}
            AdmissionResult::Warn(text) => {
                response["warnings"] = json!([format!("Quorate: {text}")])
            }
            AdmissionResult::Change(patch) => {
                response["patchType"] = json!("JSONPatch");
                response["patch"] = json!(BASE64_STANDARD.encode(patch.to_string()));
            }
            AdmissionResult::Deny(code, text) => response["status"] = status(code, &text),
        }
        json!({
            "apiVersion": "admission.k8s.io/v1", "kind": "AdmissionReview", "response": response,
        })
    }
}

impl Unreadable {
    pub(super) fn status(&self) -> StatusCode {
        match self {
            Self::NoReview => StatusCode::BAD_REQUEST,
            Self::TooManyEntries => StatusCode::PAYLOAD_TOO_LARGE,
        }
    }
}

fn request<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Unreadable> {
    let envelope = serde_json::from_slice::<Envelope<T>>(body);
    envelope.map(|it| it.request).map_err(|_| Unreadable::NoReview)
}

/// Counts the fields and list items of valid JSON, and its empty objects and lists.
fn entries(json: &str) -> usize {
    let mut bytes = json.bytes();
    let mut is_in_text = false;
    let mut count = 0;
    while let Some(byte) = bytes.next() {
        match byte {
            b'"' => is_in_text = !is_in_text,
            b'\\' => _ = bytes.next(),
            b'{' | b'[' | b',' if !is_in_text => count += 1,
            _ => {}
        }
    }
    count
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(uid: &str, object: Value, has_pod: bool) -> Result<(Review, Option<Pod>), Unreadable> {
        let body = json!({"request": {"uid": uid, "object": object}});
        Review::parse(body.to_string().as_bytes(), has_pod)
    }

    #[test]
    fn a_pod_is_decoded_only_up_to_the_cap_on_its_entries() {
        let pod = |containers: usize| {
            let note = "\",{[\\".repeat(POD_ENTRIES_MAX);
            json!({"metadata": {"name": "x", "annotations": {"note": note}},
                "spec": {"containers": vec![json!({"name": "c"}); containers]}})
        };
        assert!(parse("1", pod(20_000), true).unwrap().1.is_some());
        assert_eq!(parse("1", pod(25_000), true).err(), Some(Unreadable::TooManyEntries));
    }

    #[test]
    fn a_review_keeps_nothing_large() {
        assert_eq!(parse(&"1".repeat(254), json!({}), false).err(), Some(Unreadable::NoReview));
    }

    #[test]
    fn an_eviction_can_ask_for_a_dry_run_itself() {
        let is_dry_run = |eviction| parse("1", eviction, false).unwrap().0.dry_run;
        assert!(is_dry_run(json!({"deleteOptions": {"dryRun": ["All"]}})));
        assert!(!is_dry_run(json!({"deleteOptions": {"dryRun": []}})));
        assert!(!is_dry_run(json!({"deleteOptions": {}})));
    }
}
