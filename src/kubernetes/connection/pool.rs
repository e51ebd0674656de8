//! The sockets of a client.

use std::sync::Arc;

use hyper_rustls::{FixedServerNameResolver, HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy;
use hyper_util::rt::TokioExecutor;
use rustls::ClientConfig;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use tower::BoxError;

use super::proxy::Dialer;
use crate::kubernetes::permit::GuardedBody;

/// Open sockets, which are used again.
pub(in crate::kubernetes) type Pool = legacy::Client<HttpsConnector<Dialer>, GuardedBody>;

/// `server_name` is the name in the certificate, if it is not the one in the URL.
pub(super) fn pool(
    dialer: Dialer,
    tls: ClientConfig,
    server_name: Option<&str>,
) -> Result<Pool, BoxError> {
    let mut builder = HttpsConnectorBuilder::new().with_tls_config(tls).https_or_http();
    if let Some(name) = server_name.filter(|name| !name.is_empty()) {
        let resolver = FixedServerNameResolver::new(name.to_owned().try_into()?);
        builder = builder.with_server_name_resolver(resolver);
    }
    let connector = builder.enable_http1().wrap_connector(dialer);
    Ok(legacy::Builder::new(TokioExecutor::new()).build(connector))
}

/// The sockets for a server that is not the API server, so it gets no login.
pub(in crate::kubernetes) fn pool_for(
    server: &kube::Config,
    certificate: Option<Arc<CertifiedKey>>,
) -> Result<Pool, String> {
    let mut tls = super::tls::client_config(server)?;
    let dialer = Dialer::new(&server.cluster_url, None, &tls)?;
    if let Some(certificate) = certificate {
        tls.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(certificate));
    }
    pool(dialer, tls, server.tls_server_name.as_deref()).map_err(|error| error.to_string())
}
