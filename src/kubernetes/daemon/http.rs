//! The endpoints for liveness, readiness and metrics, over HTTP or HTTPS.

use std::sync::Arc;

use http::header::{ALLOW, CONTENT_TYPE, WWW_AUTHENTICATE};
use http::request::Parts;
use http::{HeaderMap, Method, Response, StatusCode};

use super::health::Health;
use super::readers::{AccessDenial, Readers};
use crate::kubernetes::clock::Clock;
use crate::metrics;

/// The content type that Prometheus expects.
const METRICS_TYPE: &str = "text/plain; version=0.0.4; charset=utf-8";
const TEXT_TYPE: &str = "text/plain; charset=utf-8";

type Responded = http::Result<Response<String>>;

#[derive(Clone)]
pub(super) struct Endpoints {
    pub(super) health: Arc<Health>,
    pub(super) clock: Clock,
    /// Who may read the metrics. If it is missing, everybody may.
    pub(super) readers: Option<Arc<Readers>>,
}

impl Endpoints {
    pub(super) async fn respond(&self, request: Parts) -> Responded {
        if !matches!(request.method, Method::GET | Method::HEAD) {
            let response = text(StatusCode::METHOD_NOT_ALLOWED).header(ALLOW, "GET,HEAD");
            return response.body(String::new());
        }
        match request.uri.path() {
            // The second is the name in older versions of Kubernetes.
            "/livez" | "/healthz" => self.live(),
            "/readyz" => self.ready(),
            "/metrics" => self.metrics(&request.headers).await,
            _ => text(StatusCode::NOT_FOUND).body(String::new()),
        }
    }

    fn live(&self) -> Responded {
        if self.health.is_alive(self.clock.now()) {
            text(StatusCode::OK).body("ok\n".into())
        } else {
            text(StatusCode::INTERNAL_SERVER_ERROR).body("the scheduler is stuck\n".into())
        }
    }

    fn ready(&self) -> Responded {
        let complaints = self.health.complaints(self.clock.now());
        if complaints.is_empty() {
            text(StatusCode::OK).body("ok\n".into())
        } else {
            text(StatusCode::SERVICE_UNAVAILABLE).body(complaints.join("\n") + "\n")
        }
    }

    async fn metrics(&self, headers: &HeaderMap) -> Responded {
        if let Some(readers) = &self.readers
            && let Err(refusal) = readers.check(headers).await
        {
            return refuse(refusal);
        }
        self.health.report(self.clock.now());
        Response::builder().header(CONTENT_TYPE, METRICS_TYPE).body(metrics::render())
    }
}

fn refuse(refusal: AccessDenial) -> Responded {
    match refusal {
        AccessDenial::Unauthorized => text(StatusCode::UNAUTHORIZED)
            .header(WWW_AUTHENTICATE, "Bearer")
            .body("send the token of a ServiceAccount: Authorization: Bearer TOKEN\n".into()),
        AccessDenial::Forbidden(user) => text(StatusCode::FORBIDDEN)
            .body(format!("user {user:?} cannot get the path \"/metrics\"\n")),
        AccessDenial::Unchecked => text(StatusCode::SERVICE_UNAVAILABLE)
            .body("the API server did not check the token; see the log of Quorate\n".into()),
    }
}

fn text(status: StatusCode) -> http::response::Builder {
    Response::builder().status(status).header(CONTENT_TYPE, TEXT_TYPE)
}
