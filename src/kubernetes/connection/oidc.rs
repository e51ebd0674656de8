//! The auth provider `oidc` of a kubeconfig. As kubectl does, it stores refreshed tokens: many
//! issuers accept a refresh token only once, so the user would otherwise be logged out.

use std::collections::HashMap;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, process};

use base64::Engine;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD};
use http::header::{AUTHORIZATION, CONTENT_TYPE};
use http::{Request, Uri};
use http_body_util::{BodyExt, Limited};
use jiff::Timestamp;
use kube::Config;
use kube::client::Body;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::Value;
use tower::BoxError;

use super::credential::{Credential, bearer, data_or_file};
use super::pool::{Pool, pool};
use super::problem::last_cause;
use super::proxy::Dialer;
use super::tls;
use crate::kubernetes::permit::GuardedBody;
use crate::steps::url_segment;

const ID_TOKEN: &str = "id-token";
const REFRESH_TOKEN: &str = "refresh-token";
const AUTHORITY: &str = "idp-certificate-authority";

/// A token that expires sooner is refreshed.
const REMAINING_SECONDS_MIN: i64 = 10;
const REFRESH_TIMEOUT: Duration = Duration::from_secs(30);
const ANSWER_BYTES_MAX: usize = 1 << 20;

pub(super) struct Oidc {
    settings: HashMap<String, String>,
    files: Vec<PathBuf>,
}

impl Oidc {
    pub(super) fn new(settings: HashMap<String, String>, files: Vec<PathBuf>) -> Self {
        Self { settings, files }
    }

    pub(super) async fn credential(&mut self, is_rejected: bool) -> Result<Credential, String> {
        let soon = Timestamp::now().as_second() + REMAINING_SECONDS_MIN;
        let is_valid = self.expiry().is_some_and(|expiry| expiry.as_second() > soon);
        if !is_valid || (is_rejected && self.get(REFRESH_TOKEN).is_some()) {
            let tokens = tokio::time::timeout(REFRESH_TIMEOUT, self.refresh()).await;
            let tokens = tokens.map_err(BoxError::from).flatten().map_err(|error| {
                let cause = last_cause(&*error);
                format!("the OIDC token cannot be refreshed: {cause}. Log in again")
            })?;
            self.keep(&tokens)?;
        }

        let header = bearer(self.get(ID_TOKEN).unwrap_or_default())?;
        Ok(Credential { header: Some(header), certificate: None, expires: self.expiry() })
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.settings.get(key).map(String::as_str).filter(|value| !value.is_empty())
    }

    fn required(&self, key: &str) -> Result<&str, String> {
        self.get(key).ok_or_else(|| format!("the kubeconfig has no {key}"))
    }

    fn expiry(&self) -> Option<Timestamp> {
        let claims = self.get(ID_TOKEN)?.split('.').nth(1)?.trim_end_matches('=');
        let claims = BASE64_URL_SAFE_NO_PAD.decode(claims).ok()?;
        let claims: Value = serde_json::from_slice(&claims).ok()?;
        Timestamp::from_second(claims["exp"].as_f64()? as i64).ok()
    }

    /// The answer of the token endpoint.
    async fn refresh(&self) -> Result<Value, BoxError> {
        let token = url_segment(self.required(REFRESH_TOKEN)?);
        let id = url_segment(self.required("client-id")?);
        let secret = self.get("client-secret").map(url_segment);
        let issuer = self.required("idp-issuer-url")?.trim_end_matches('/');

        let discovery = Request::get(format!("{issuer}/.well-known/openid-configuration"));
        let discovery = self.ask(discovery.body(Vec::new())?).await?;
        let endpoint = discovery["token_endpoint"].as_str().ok_or("there is no token endpoint")?;
        let post =
            || Request::post(endpoint).header(CONTENT_TYPE, "application/x-www-form-urlencoded");
        let mut form = format!("grant_type=refresh_token&refresh_token={token}&client_id={id}");

        // Some issuers want the secret in a header, others in the form.
        if let Some(secret) = secret {
            let basic = format!("Basic {}", BASE64_STANDARD.encode(format!("{id}:{secret}")));
            let request = post().header(AUTHORIZATION, basic).body(form.clone().into_bytes())?;
            if let Ok(tokens) = self.ask(request).await {
                return Ok(tokens);
            }
            form += &format!("&client_secret={secret}");
        }
        self.ask(post().body(form.into_bytes())?).await
    }

    async fn ask(&self, request: Request<Vec<u8>>) -> Result<Value, BoxError> {
        let pool = self.pool(request.uri())?;
        let response = pool.request(GuardedBody::guard(request.map(Body::from))).await?;
        if !response.status().is_success() {
            return Err(format!("the issuer answers {}", response.status()).into());
        }

        let body = Limited::new(response.into_body(), ANSWER_BYTES_MAX).collect().await?;
        Ok(serde_json::from_slice(&body.to_bytes())?)
    }

    fn pool(&self, url: &Uri) -> Result<Pool, BoxError> {
        if url.scheme_str() != Some("https") {
            return Err("the issuer does not use HTTPS".into());
        }

        let mut config = Config::new(url.clone());
        let data = self.get("idp-certificate-authority-data");
        config.root_cert = data_or_file(AUTHORITY, data, self.get(AUTHORITY))?.map(|pem| {
            CertificateDer::pem_slice_iter(&pem).flatten().map(|der| der.to_vec()).collect()
        });
        let tls = tls::client_config(&config)?;
        pool(Dialer::new(url, None, &tls)?, tls, None)
    }

    fn keep(&mut self, tokens: &Value) -> Result<(), String> {
        for (key, field) in [(REFRESH_TOKEN, "refresh_token"), (ID_TOKEN, "id_token")] {
            let Some(new) = tokens[field].as_str() else { continue };
            let old = self.settings.insert(key.to_owned(), new.to_owned());
            let Some(old) = old.filter(|old| !old.is_empty() && old != new) else { continue };

            for file in &self.files {
                // An ID token can be fetched again, so a read-only file can keep the old one.
                if let (Err(error), REFRESH_TOKEN) = (store(file, key, &old, new), key) {
                    return Err(format!(
                        "failed to store the {key} in {}: {error}",
                        file.display()
                    ));
                }
            }
        }
        tokens["id_token"].as_str().map(drop).ok_or_else(|| "the issuer gave no ID token".into())
    }
}

/// Replaces a token in a file, if it is there. The file is never half written.
fn store(file: &Path, key: &str, old: &str, new: &str) -> io::Result<()> {
    let Some(text) = replaced(&fs::read_to_string(file)?, key, old, new) else { return Ok(()) };
    let file = fs::canonicalize(file)?;
    let draft = file.with_extension(format!("quorate-{}", process::id()));

    let mut output = fs::File::create_new(&draft)?;
    let written = output
        .set_permissions(fs::metadata(&file)?.permissions())
        .and_then(|()| output.write_all(text.as_bytes()))
        .and_then(|()| fs::rename(&draft, &file));
    written.inspect_err(|_| _ = fs::remove_file(&draft))
}

/// Changes the value of a key in YAML or JSON, and keeps the rest of the text with its comments.
fn replaced(text: &str, key: &str, old: &str, new: &str) -> Option<String> {
    const QUOTES: [char; 2] = ['"', '\''];
    text.match_indices(old).find_map(|(start, _)| {
        let before = text[..start].trim_end_matches(QUOTES);
        let name = before.trim_end().strip_suffix(':')?.trim_end().trim_end_matches(QUOTES);
        let after = text[start + old.len()..].trim_start_matches(QUOTES);
        let is_whole = after.chars().next().is_none_or(|c| c.is_whitespace() || ",}".contains(c));
        (name.ends_with(key) && is_whole).then(|| format!("{before}{}{after}", Value::from(new)))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_token_changes_in_a_kubeconfig() {
        let check = |text: &str, expected: Option<&str>| {
            assert_eq!(replaced(text, REFRESH_TOKEN, "old", "new").as_deref(), expected);
        };
        check("# old\nrefresh-token: old\n", Some("# old\nrefresh-token: \"new\"\n"));
        check(r#"{"a":"old","refresh-token":"old"}"#, Some(r#"{"a":"old","refresh-token":"new"}"#));
        check("refresh-token: older\n", None);
        check("id-token: 'old'\n", None);
    }
}
