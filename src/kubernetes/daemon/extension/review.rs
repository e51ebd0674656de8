//! The `AdmissionReview` with which the API server asks a webhook.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::StatusCode;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::PROBE_POD;
use super::response::status;
use crate::model::{PodKey, Str};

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
    pub(super) object: Box<RawValue>,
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
    pub(super) fn parse(body: &[u8]) -> Option<Self> {
        #[derive(Deserialize)]
        struct Envelope {
            request: Review,
        }
        serde_json::from_slice(body).ok().map(|Envelope { request }| request)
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
