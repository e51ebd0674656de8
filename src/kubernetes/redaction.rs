//! Removes secrets from the errors of kube, before anything can print or log them.

use http::Uri;
use kube::client::AuthError;
use kube::config::KubeconfigError;
use kube::{Config, Error};
use serde::de::Error as _;
use tower::BoxError;

/// Rewrites the errors of one connection.
#[derive(Clone)]
pub(super) struct Redaction {
    /// The program of the credential plugin, without its arguments.
    plugin: String,
}

impl Redaction {
    pub(super) fn new(config: &Config) -> Self {
        let auth = &config.auth_info;
        let exec = auth.exec.as_ref().and_then(|exec| exec.command.as_ref());
        let provider = auth.auth_provider.as_ref().map(|provider| &provider.name);
        Self { plugin: exec.or(provider).cloned().unwrap_or_default() }
    }

    /// For an error while a client is built.
    pub(super) fn of_setup(&self, mut error: Error) -> Error {
        match &mut error {
            Error::Auth(error) => self.redact(error),
            Error::ProxyProtocolDisabled { proxy_url, .. }
            | Error::ProxyProtocolUnsupported { proxy_url } => {
                **proxy_url = without_user(proxy_url);
            }
            _ => {}
        }
        error
    }

    /// For an error of a request, which runs the plugin again if its token has expired.
    pub(super) fn of_request(&self, mut error: BoxError) -> BoxError {
        if let Some(error) = error.downcast_mut::<AuthError>() {
            self.redact(error);
        }
        error
    }

    fn redact(&self, error: &mut AuthError) {
        let problem = match error {
            AuthError::AuthExecStart(cause) => format!("cannot start: {cause}"),
            AuthError::AuthExecRun { out, .. } => format!("failed ({})", out.status),
            AuthError::AuthExecParse(_)
            | AuthError::ParseTokenKey(_)
            | AuthError::MalformedTokenExpirationDate(_) => "gave no valid credential".to_owned(),
            _ => return,
        };
        *error = AuthError::AuthExec(format!("the credential plugin {} {problem}", self.plugin));
    }
}

/// Keeps only the position of a syntax error. The parser quotes the lines around it.
pub(super) fn without_content(error: KubeconfigError) -> KubeconfigError {
    let KubeconfigError::Parse(cause) = error else { return error };
    let problem = match cause.location() {
        Some(place) => format!("invalid at line {}, column {}", place.line(), place.column()),
        None => "invalid".to_owned(),
    };
    KubeconfigError::Parse(Box::new(serde_saphyr::Error::custom(problem)))
}

/// Cuts at the last `@`, because a password with an unescaped `/` reaches into the path.
fn without_user(proxy: &Uri) -> Uri {
    let text = proxy.to_string();
    let address = match text.rsplit_once('@') {
        Some((_, address)) => address,
        None if proxy.port().is_some() => return proxy.clone(),
        // An unescaped `#` ends the URL within the password, which then looks like a bad port.
        None => proxy.host().unwrap_or_default(),
    };
    let scheme = proxy.scheme_str().map(|scheme| format!("{scheme}://")).unwrap_or_default();
    format!("{scheme}{address}").parse().unwrap_or_default()
}
