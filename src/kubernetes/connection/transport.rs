//! Sends a request with the current credentials.

use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::future::BoxFuture;
use http::header::AUTHORIZATION;
use http::{Method, Request, Response, StatusCode};
use hyper::body::Incoming;
use hyper_util::client::legacy;
use kube::client::{AuthError, Body};
use rustls::client::Resumption;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use tower::{BoxError, Service};

use super::Connection;
use super::credential::Credential;
use super::pool::{Pool, pool};
use super::problem::last_cause;
use crate::kubernetes::permit::GuardedBody;

#[derive(Clone)]
pub(super) struct Transport {
    connection: Connection,
    timeout: Option<Duration>,
    sockets: Arc<Mutex<Option<Sockets>>>,
}

/// A socket keeps the client certificate with which it was opened.
struct Sockets {
    certificate: Option<Arc<CertifiedKey>>,
    pool: Pool,
}

#[derive(Debug, thiserror::Error)]
#[error("{text}")]
struct Unanswered {
    text: String,
    source: legacy::Error,
}

impl Transport {
    pub(super) fn new(connection: Connection, timeout: Option<Duration>) -> Self {
        Self { connection, timeout, sockets: Arc::default() }
    }

    /// After 401, the next request logs in again. A read is repeated with the new login. A write is
    /// not, because its permit may have expired.
    async fn send(self, request: Request<Body>) -> Result<Response<Incoming>, BoxError> {
        let (parts, body) = request.into_parts();
        let again = (parts.method == Method::GET).then(|| parts.clone());
        let credential = self.credential().await?;
        let response = self.send_with(&credential, Request::from_parts(parts, body)).await?;

        if response.status() == StatusCode::UNAUTHORIZED
            && self.connection.0.login.reject(&credential).await
            && let Some(parts) = again
        {
            let credential = self.credential().await?;
            return self.send_with(&credential, Request::from_parts(parts, Body::empty())).await;
        }
        Ok(response)
    }

    async fn credential(&self) -> Result<Arc<Credential>, kube::Error> {
        let credential = self.connection.0.login.credential().await;
        credential.map_err(|problem| kube::Error::Auth(AuthError::AuthExec(problem)))
    }

    async fn send_with(
        &self,
        credential: &Credential,
        mut request: Request<Body>,
    ) -> Result<Response<Incoming>, BoxError> {
        if let Some(header) = &credential.header {
            request.headers_mut().insert(AUTHORIZATION, header.clone());
        }

        let pool = self.pool(credential.certificate.as_ref())?;
        let sent = pool.request(GuardedBody::guard(request));
        let answer = match self.timeout {
            Some(timeout) => tokio::time::timeout(timeout, sent)
                .await
                .map_err(|_| format!("no answer in {timeout:?} (--request-timeout)"))?,
            None => sent.await,
        };
        answer.map_err(|source| {
            let proxy = self.connection.0.dialer.proxy();
            let through = proxy.map(|proxy| format!(", through the proxy {proxy}"));
            let text = last_cause(&source) + &through.unwrap_or_default();
            Unanswered { text, source }.into()
        })
    }

    fn pool(&self, certificate: Option<&Arc<CertifiedKey>>) -> Result<Pool, BoxError> {
        let mut sockets = self.sockets.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(open) = &*sockets
            && open.certificate.as_ref().map(|own| &own.cert) == certificate.map(|new| &new.cert)
        {
            return Ok(open.pool.clone());
        }

        let shared = &self.connection.0;
        let mut tls = shared.tls.clone();
        // A resumed session would keep the former certificate.
        tls.resumption = Resumption::default();
        if let Some(certificate) = certificate {
            tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(certificate.clone()));
        }
        let pool = pool(shared.dialer.clone(), tls, shared.config.tls_server_name.as_deref())?;
        *sockets = Some(Sockets { certificate: certificate.cloned(), pool: pool.clone() });
        Ok(pool)
    }
}

impl Service<Request<Body>> for Transport {
    type Response = Response<Incoming>;
    type Error = BoxError;
    type Future = BoxFuture<'static, Result<Self::Response, BoxError>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        Box::pin(self.clone().send(request))
    }
}
