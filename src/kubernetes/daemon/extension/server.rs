//! The HTTPS server of the extensions.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use http::header::CONNECTION;
use http::{HeaderValue, Method, Request, StatusCode};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use rustls::ServerConfig;
use rustls::pki_types::CertificateDer;
use rustls::server::ResolvesServerCert;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;

use super::PROBE_ANSWER;
use super::api::Api;
use super::bodies::Bodies;
use super::front_proxy::AnyClient;
use super::guard::Guard;
use super::response::{Response, failure, json_response, not_found};
use super::review::{AdmissionResult, Review, Unreadable};
use super::webhook::Webhook;
use crate::kubernetes::daemon::listener::accept;

/// The API server opens a connection for each concurrent call and for each watch.
const CONNECTIONS_MAX: usize = 900;
/// How long a client can take for the TLS handshake, and for a body.
const SEND_MAX: Duration = Duration::from_secs(10);
/// Longer than the 90 s after which the API server closes an idle connection itself.
const IDLE_MAX: Duration = Duration::from_secs(120);
const HEADER_BYTES_MAX: usize = 128 << 10;

pub(super) struct Routes {
    pub(super) webhook: Option<Webhook>,
    pub(super) guard: Option<Guard>,
    pub(super) api: Option<Api>,
    pub(super) is_ending: watch::Receiver<bool>,
    pub(super) bodies: Bodies,
}

pub(super) async fn serve(
    listener: TcpListener,
    certificates: Arc<dyn ResolvesServerCert>,
    routes: Arc<Routes>,
) {
    let mut config = ServerConfig::builder()
        .with_client_cert_verifier(Arc::new(AnyClient::default()))
        .with_cert_resolver(certificates);
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    let tls = TlsAcceptor::from(Arc::new(config));
    accept(listener, CONNECTIONS_MAX, |stream| answer(stream, tls.clone(), routes.clone())).await;
}

async fn answer(stream: TcpStream, tls: TlsAcceptor, routes: Arc<Routes>) {
    _ = stream.set_nodelay(true);
    let Ok(Ok(stream)) = timeout(SEND_MAX, tls.accept(stream)).await else { return };
    let peer = stream.get_ref().1.peer_certificates().unwrap_or_default().to_vec();

    let service = service_fn(|request: Request<Incoming>| async {
        let is_review = is_review(&request);
        let mut response = routes.respond(request, &peer).await;

        // An idle connection outlives the replica's place in its Service. A review that is sent on
        // it as the replica ends is not repeated, and passes unchecked.
        if is_review || *routes.is_ending.borrow() {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        Ok::<_, Infallible>(response)
    });
    let answered = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(IDLE_MAX)
        .max_buf_size(HEADER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), service);
    // An error means that the client sent no valid request, or left before the answer.
    _ = answered.await;
}

impl Routes {
    async fn respond(
        &self,
        request: Request<Incoming>,
        peer: &[CertificateDer<'static>],
    ) -> Response {
        let is_review = is_review(&request);
        let (head, body) = request.into_parts();
        if !is_review {
            return match &self.api {
                Some(api) => api.respond(&head, peer).await,
                None => not_found(),
            };
        }

        let body = timeout(SEND_MAX, self.bodies.read(body)).await.ok().flatten();
        // An error lets the failurePolicy of the webhook decide.
        let has_pod = head.uri.path() == "/pods" && self.webhook.is_some();
        let parsed = body.ok_or(Unreadable::NoReview).and_then(|it| Review::parse(&it, has_pod));
        let (review, pod) = match parsed {
            Ok(parsed) => parsed,
            Err(error) => return failure(error.status(), &error.to_string()),
        };
        let answer = match (head.uri.path(), &self.webhook, &self.guard) {
            ("/pods", Some(_), _) | ("/evictions", _, Some(_)) if review.is_probe() => {
                AdmissionResult::Deny(StatusCode::BAD_REQUEST, PROBE_ANSWER.to_owned())
            }
            ("/pods", Some(webhook), _) => webhook.review(&review, pod).await,
            ("/evictions", _, Some(guard)) => guard.review(&review).await,
            _ => return not_found(),
        };
        json_response(StatusCode::OK, &review.respond(answer))
    }
}

/// Whether the API server asks a webhook, and not the aggregated API.
fn is_review(request: &Request<Incoming>) -> bool {
    request.method() == Method::POST && !request.uri().path().starts_with("/apis")
}
