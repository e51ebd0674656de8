//! Why a request failed.

use std::time::Duration;

use crate::model::Str;

/// Why a request failed, as far as the watch protocol needs to know.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Failure {
    /// The HTTP status, or the code of an ERROR event; 0 if there was no answer.
    pub code: u16,
    /// The reason of the Status object, such as `Expired`.
    pub reason: Str,
    pub retry_after: Option<Duration>,
}

impl Failure {
    /// There was no answer: no connection, or a broken one.
    pub(crate) fn unreachable() -> Self {
        Self::default()
    }

    pub(crate) fn with_code(code: u16, reason: &str) -> Self {
        Self { code, reason: reason.into(), retry_after: None }
    }

    /// The API server no longer has the requested version, or does not have it yet.
    pub(super) fn is_expired(&self) -> bool {
        self.code == 410 || matches!(&*self.reason, "Expired" | "Gone" | TOO_LARGE)
    }

    /// The API server does not have the requested kind.
    pub(super) fn is_not_found(&self) -> bool {
        self.code == 404
    }

    /// The request is not allowed.
    pub(super) fn is_forbidden(&self) -> bool {
        self.code == 403
    }

    /// The request is invalid, so repeating it cannot help.
    pub(super) fn is_invalid(&self) -> bool {
        matches!(self.code, 400 | 405 | 406 | 415 | 422 | 501)
    }
}

/// The cause in a Status for a version that the API server has not reached, for example after a
/// restore from a backup.
const TOO_LARGE: &str = "ResourceVersionTooLarge";
