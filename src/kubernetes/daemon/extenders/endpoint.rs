//! One HTTP call to one extender, limited in time and in size.

use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use bytes::Bytes;
use http::header::CONTENT_TYPE;
use http::{Request, StatusCode};
use http_body_util::{BodyExt, LengthLimitError, Limited};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use super::messages::Verb;
use crate::config::Extender;
use crate::config::extenders::{Pem, path_of};
use crate::kubernetes::connection::{Pool, identity, last_cause, pool_for};
use crate::kubernetes::permit::{GuardedBody, Permit};
use crate::kubernetes::requests::JSON;
use crate::metrics;
use crate::model::plain;

/// An answer may be twice as long as its request, whose nodes it can repeat, and this much more.
/// That leaves 8 KiB for the reason of each node.
const EXTRA_BYTES_MAX: usize = 4 << 20;

pub(super) struct Endpoint {
    pub extender: Extender,
    /// Dropped after a failure, so that renewed certificates are read.
    sockets: Mutex<Option<Pool>>,
}

/// Checks the URLs and reads the TLS files, without any call.
pub(crate) fn check_extenders(extenders: &[Extender]) -> Result<(), String> {
    for (index, extender) in extenders.iter().enumerate().filter(|(_, entry)| entry.has_verb()) {
        sockets_for(extender).map_err(|error| format!("{}.{error}", path_of(index)))?;
    }
    Ok(())
}

impl Endpoint {
    pub(super) fn new(extender: &Extender) -> Self {
        for verb in [Verb::Filter, Verb::Prioritize] {
            if !verb.path(extender).is_empty() {
                metrics::extenders::configured(&extender.url_prefix, verb.name());
            }
        }
        Self { extender: extender.clone(), sockets: Mutex::default() }
    }

    /// An error is the whole text of an event.
    pub(super) async fn call<T>(
        &self,
        verb: Verb,
        body: Vec<u8>,
        permit: &Permit,
        read: impl FnOnce(&[u8]) -> Result<T, String>,
    ) -> Result<T, String> {
        let prefix = &self.extender.url_prefix;
        let url = format!("{}/{}", prefix.trim_end_matches('/'), verb.path(&self.extender));
        let limit = self.extender.timeout();
        let start = Instant::now();
        let answer = tokio::time::timeout(limit, self.post(&url, body, permit)).await;
        let answer = answer.unwrap_or_else(|_| Err(format!("no complete answer within {limit:?}")));
        if answer.is_err() {
            self.sockets.lock().unwrap_or_else(PoisonError::into_inner).take();
        }
        let result = answer.and_then(|body| read(&body));
        metrics::extenders::call(prefix, verb.name(), start.elapsed(), result.is_err());
        result.map_err(|error| format!("the extender {url} failed: {error}"))
    }

    async fn post(&self, url: &str, body: Vec<u8>, permit: &Permit) -> Result<Bytes, String> {
        if !permit.holds() {
            return Err("this replica of Quorate no longer leads".to_owned());
        }
        let bytes_max = 2 * body.len() + EXTRA_BYTES_MAX;
        let request = Request::post(url).header(CONTENT_TYPE, JSON).body(body.into());
        let request = GuardedBody::guard(request.map_err(|error| error.to_string())?);
        let response = self.sockets()?.request(request).await;
        let (head, body) = response.map_err(|error| plain(&last_cause(&error)))?.into_parts();
        let body = match Limited::new(body, bytes_max).collect().await {
            Ok(body) => body.to_bytes(),
            Err(error) if error.is::<LengthLimitError>() => {
                return Err(format!("the answer is longer than {} MiB", bytes_max >> 20));
            }
            Err(error) => return Err(plain(&last_cause(&*error))),
        };
        if head.status != StatusCode::OK {
            // Stork says in such a body why it has found no node.
            let text = plain(String::from_utf8_lossy(&body).trim());
            return Err(format!("status {}: {text}", head.status)
                .trim_end_matches(": ")
                .to_owned());
        }
        Ok(body)
    }

    fn sockets(&self) -> Result<Pool, String> {
        let mut sockets = self.sockets.lock().unwrap_or_else(PoisonError::into_inner);
        match &*sockets {
            Some(open) => Ok(open.clone()),
            None => Ok(sockets.insert(sockets_for(&self.extender)?).clone()),
        }
    }
}

/// An error begins with its field.
fn sockets_for(extender: &Extender) -> Result<Pool, String> {
    let tls = &extender.tls_config;
    let url = extender.url_prefix.parse().map_err(|error| format!("urlPrefix: {error}"))?;
    let mut server = kube::Config::new(url);
    server.accept_invalid_certs = !extender.verifies_server();
    server.tls_server_name = Some(tls.server_name.clone());
    if let Some(pem) = read(&tls.ca_data, &tls.ca_file, "caFile")? {
        let authorities = CertificateDer::pem_slice_iter(&pem).map_while(Result::ok);
        let authorities: Vec<_> = authorities.map(|der| der.to_vec()).collect();
        authorities.first().ok_or("tlsConfig: the authority has no certificate in PEM format")?;
        server.root_cert = Some(authorities);
    }
    let certificate = read(&tls.cert_data, &tls.cert_file, "certFile")?;
    let client = match (certificate, read(&tls.key_data, &tls.key_file, "keyFile")?) {
        (Some(certificate), Some(key)) => identity(&certificate, &key).map(Some),
        (None, None) => Ok(None),
        _ => Err("expected both a client certificate and its key, or neither".to_owned()),
    };
    client
        .and_then(|client| pool_for(&server, client))
        .map_err(|error| format!("tlsConfig: {error}"))
}

/// The error lacks the path, because a user may have pasted a key there.
fn read(data: &Pem, file: &str, field: &str) -> Result<Option<Vec<u8>>, String> {
    if !data.0.is_empty() {
        return Ok(Some(data.0.clone()));
    }
    let bytes = (!file.is_empty()).then(|| std::fs::read(file));
    bytes.transpose().map_err(|error| format!("tlsConfig.{field}: {error}"))
}
