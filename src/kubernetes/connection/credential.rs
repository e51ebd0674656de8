//! What proves the identity of a client to the API server.

use std::fs;
use std::sync::Arc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use http::HeaderValue;
use jiff::Timestamp;
use rustls::sign::CertifiedKey;

#[derive(Default)]
pub(super) struct Credential {
    pub(super) header: Option<HeaderValue>,
    pub(super) certificate: Option<Arc<CertifiedKey>>,
    pub(super) expires: Option<Timestamp>,
}

pub(super) fn bearer(token: &str) -> Result<HeaderValue, String> {
    let mut header = HeaderValue::try_from(format!("Bearer {}", token.trim()))
        .map_err(|_| "the token has characters that are not allowed")?;
    header.set_sensitive(true);
    Ok(header)
}

/// The content of a field of the kubeconfig that has a file and a form in Base64.
pub(super) fn data_or_file(
    field: &str,
    data: Option<&str>,
    file: Option<&str>,
) -> Result<Option<Vec<u8>>, String> {
    if let Some(data) = data.filter(|data| !data.is_empty()) {
        let decoded = BASE64_STANDARD.decode(data.split_whitespace().collect::<String>());
        return decoded.map(Some).map_err(|_| format!("{field}-data is not in Base64"));
    }
    file.filter(|file| !file.is_empty())
        .map(|file| fs::read(file).map_err(|error| format!("{field} {file}: {error}")))
        .transpose()
}
