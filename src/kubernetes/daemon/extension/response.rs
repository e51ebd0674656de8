//! Responses in the formats of Kubernetes.

use std::convert::Infallible;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt, Full};
use serde_json::{Value, json};

use crate::kubernetes::requests::JSON;

pub(super) type Response = http::Response<UnsyncBoxBody<Bytes, Infallible>>;

pub(super) fn json_response(code: StatusCode, value: &Value) -> Response {
    let mut response = with_body(Full::from(value.to_string()).boxed_unsync());
    *response.status_mut() = code;
    response
}

pub(super) fn with_body(body: UnsyncBoxBody<Bytes, Infallible>) -> Response {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(JSON));
    response
}

pub(super) fn not_found() -> Response {
    failure(StatusCode::NOT_FOUND, "the server could not find the requested resource")
}

pub(super) fn failure(code: StatusCode, message: &str) -> Response {
    json_response(code, &status(code, message))
}

/// A `Status` of Kubernetes.
pub(super) fn status(code: StatusCode, message: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Status", "metadata": {}, "status": "Failure",
        "code": code.as_u16(), "message": message,
        "reason": code.canonical_reason().unwrap_or_default().replace(' ', ""),
    })
}
