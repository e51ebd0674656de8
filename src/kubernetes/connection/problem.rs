//! Turns the errors of requests into sentences.

use std::error::Error as StdError;
use std::iter::successors;

use kube::Error;
use kube::client::AuthError;

use crate::model::plain;

/// Deeper causes are left out.
const CAUSES_MAX: usize = 16;

/// What went wrong, without the internals of libraries.
pub(in crate::kubernetes) fn describe(error: &Error) -> String {
    match error {
        Error::Api(status) if status.message.is_empty() => format!("status {}", status.code),
        Error::Api(status) => format!("{} ({})", plain(&status.message), status.code),
        Error::Auth(AuthError::AuthExec(problem)) => problem.clone(),
        Error::SerdeError(_) | Error::FromUtf8(_) => {
            "the answer is not that of a Kubernetes API server".to_owned()
        }
        Error::Service(cause) => cause.to_string(),
        other => last_cause(other),
    }
}

/// What the user can do, to append to the description.
pub(super) fn next_step(error: &Error) -> &'static str {
    match error {
        Error::Api(status) if status.code == 401 => {
            ". The server does not accept the credentials: log in again, or use another --context"
        }
        Error::Api(status) if status.code == 403 => {
            ". Ask for this permission, or use --namespace with a namespace that you may read"
        }
        Error::Api(status) if status.code == 429 => {
            ". The server limits your requests: try again later, or ask for another FlowSchema"
        }
        Error::Service(cause) if cause.to_string().contains("invalid peer certificate") => {
            ". Check certificate-authority and tls-server-name in the kubeconfig"
        }
        Error::Service(_) | Error::HyperError(_) => {
            ". Check the context and your network with `kubectl cluster-info`"
        }
        _ => "",
    }
}

/// The innermost cause, such as `Connection refused`. The outer ones name layers of libraries.
pub(in crate::kubernetes) fn last_cause(error: &(dyn StdError + 'static)) -> String {
    causes(error).last().map(ToString::to_string).unwrap_or_default()
}

/// The error itself, and then its causes.
pub(super) fn causes<'a>(
    error: &'a (dyn StdError + 'static),
) -> impl Iterator<Item = &'a (dyn StdError + 'static)> {
    successors(Some(error), |&error| error.source()).take(CAUSES_MAX)
}
