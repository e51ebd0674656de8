//! The credentials of a connection. They are fetched once for all its clients, and again when they
//! expire or the API server rejects them.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::TryFutureExt;
use futures::future::BoxFuture;
use http::header::AUTHORIZATION;
use http::{HeaderValue, Request, Response};
use jiff::Timestamp;
use kube::Config;
use kube::client::middleware::AuthLayer;
use kube::client::{Body, ConfigExt};
use kube::config::{AuthInfo, ExecConfig};
use rustls::sign::CertifiedKey;
use secrecy::ExposeSecret;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tower::{BoxError, Layer, ServiceExt, service_fn};

use super::credential::{Credential, bearer, data_or_file};
use super::oidc::Oidc;
use super::{exec, tls};

/// Credentials are replaced this long before they expire.
const EXPIRY_MARGIN: Duration = Duration::from_secs(10);
/// Files are read again after this time, as in client-go.
const FILE_LIFETIME: Duration = Duration::from_secs(60);
/// The pause between two logins that do not help, so that not every request starts a plugin.
const PAUSE: Duration = Duration::from_secs(2);

pub(super) struct Login(Arc<Mutex<State>>);

struct State {
    source: Source,
    user: AuthInfo,
    last: Result<Arc<Credential>, String>,
    renew_at: Timestamp,
    /// Until then, a rejection causes no new login.
    paused_until: Timestamp,
    is_rejected: bool,
}

enum Source {
    Exec(Box<ExecConfig>),
    Oidc(Oidc),
    TokenFile(String),
    /// A token, a password, another auth provider, or nothing.
    Kube(Box<Config>),
}

impl Login {
    /// `files` are the kubeconfigs, in which new OIDC tokens are stored.
    pub(super) fn new(config: &Config, files: Vec<PathBuf>) -> Result<Self, String> {
        let user = config.auth_info.clone();
        let source = match &user {
            AuthInfo { auth_provider: Some(provider), .. } if provider.name == "oidc" => {
                Source::Oidc(Oidc::new(provider.config.clone(), files))
            }
            AuthInfo { auth_provider: None, token: None, token_file: Some(file), .. } => {
                Source::TokenFile(file.clone())
            }
            AuthInfo { auth_provider: None, token: None, exec: Some(exec), .. } => {
                Source::Exec(Box::new(exec.clone()))
            }
            _ => Source::Kube(Box::new(config.clone())),
        };

        let last =
            Ok(Arc::new(Credential { certificate: certificate(&user)?, ..Default::default() }));
        Ok(Self(Arc::new(Mutex::new(State {
            source,
            user,
            last,
            renew_at: Timestamp::MIN,
            paused_until: Timestamp::MIN,
            is_rejected: false,
        }))))
    }

    pub(super) async fn credential(&self) -> Result<Arc<Credential>, String> {
        let mut state = self.0.clone().lock_owned().await;
        if Timestamp::now() < state.renew_at {
            return state.last.clone();
        }

        // The login completes even if this request is given up.
        let renewal = tokio::spawn(async move {
            state.renew().await;
            state.last.clone()
        });
        renewal.await.map_err(|error| error.to_string())?
    }

    /// The API server has rejected these credentials. Returns whether a request can get others.
    pub(super) async fn reject(&self, used: &Arc<Credential>) -> bool {
        let mut state = self.0.lock().await;
        if !state.last.as_ref().is_ok_and(|last| Arc::ptr_eq(last, used)) {
            return true;
        }
        if Timestamp::now() < state.paused_until {
            return false;
        }

        state.renew_at = Timestamp::MIN;
        state.is_rejected = true;
        true
    }
}

impl State {
    async fn renew(&mut self) {
        let fetched = self.fetch().await;
        let after_pause = later(PAUSE);
        self.renew_at = match &fetched {
            Ok(Credential { expires: Some(expires), .. }) => {
                expires.saturating_sub(EXPIRY_MARGIN).unwrap_or(*expires).max(after_pause)
            }
            Ok(_) => Timestamp::MAX,
            Err(_) => after_pause,
        };
        if std::mem::take(&mut self.is_rejected) {
            self.paused_until = after_pause;
        }
        self.last = fetched.map(Arc::new);
    }

    async fn fetch(&mut self) -> Result<Credential, String> {
        let last = self.last.as_ref().ok();
        let mut credential = match &mut self.source {
            Source::Exec(plugin) => {
                let plugin = plugin.clone();
                spawn_blocking(move || exec::run(&plugin)).await.map_err(|e| e.to_string())??
            }
            Source::Oidc(oidc) => oidc.credential(self.is_rejected).await?,
            Source::TokenFile(file) => {
                // The file can be missing for a moment while it is replaced.
                let header = match fs::read_to_string(&file) {
                    Ok(token) => bearer(&token)?,
                    Err(error) => last
                        .and_then(|last| last.header.clone())
                        .ok_or_else(|| format!("failed to read the token in {file}: {error}"))?,
                };
                Credential::from_file(Some(header))
            }
            Source::Kube(config) => Credential::from_file(header_from_kube(config).await?),
        };

        if credential.certificate.is_none() {
            let former = last.and_then(|last| last.certificate.clone());
            credential.certificate = certificate(&self.user).unwrap_or(former);
        }
        Ok(credential)
    }
}

impl Credential {
    fn from_file(header: Option<HeaderValue>) -> Self {
        Self { header, certificate: None, expires: Some(later(FILE_LIFETIME)) }
    }
}

fn certificate(user: &AuthInfo) -> Result<Option<Arc<CertifiedKey>>, String> {
    let data = user.client_certificate_data.as_deref();
    let certificate = data_or_file("client-certificate", data, user.client_certificate.as_deref())?;
    let data = user.client_key_data.as_ref().map(ExposeSecret::expose_secret);
    let key = data_or_file("client-key", data, user.client_key.as_deref())?;

    match (certificate, key) {
        (Some(certificate), Some(key)) => tls::identity(&certificate, &key).map(Some),
        (None, None) => Ok(None),
        _ => Err("the user needs both client-certificate and client-key".to_owned()),
    }
}

/// The header that kube would add to a request. Its errors can quote secrets.
async fn header_from_kube(config: &Config) -> Result<Option<HeaderValue>, String> {
    let failed = || match &config.auth_info.auth_provider {
        Some(provider) => {
            format!("the auth provider {} gave no token: use its exec plugin", provider.name)
        }
        None => "the token has characters that are not allowed".to_owned(),
    };
    let Some(layer) = config.auth_layer().map_err(|_| failed())? else { return Ok(None) };

    authorization(&layer).await.map_err(|_| failed())
}

fn authorization(layer: &AuthLayer) -> BoxFuture<'static, Result<Option<HeaderValue>, BoxError>> {
    let echo = service_fn(|request: Request<Body>| {
        let header = request.headers().get(AUTHORIZATION).cloned();
        std::future::ready(Ok::<_, BoxError>(Response::new(header)))
    });
    Box::pin(layer.layer(echo).oneshot(Request::new(Body::empty())).map_ok(Response::into_body))
}

fn later(duration: Duration) -> Timestamp {
    Timestamp::now().saturating_add(duration).unwrap_or(Timestamp::MAX)
}
