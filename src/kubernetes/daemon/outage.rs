//! Tells failed calls that need a person from those that a restart of the API server causes.
//!
//! The kind of error is not enough: a server that starts also denies calls until it has read the
//! roles, and a connection can be refused for good.

use std::time::Duration;

use tokio::time::Instant;

/// A restart takes less. The warning still comes before scheduling pauses, which is after 90 s.
const RESTARTS_WITHIN: Duration = Duration::from_secs(60);
/// Failures this far apart are unrelated. Each caller retries sooner.
const FORGOTTEN_AFTER: Duration = Duration::from_secs(120);
/// A server that starts has read its roles by then. A leader ends only after 10 s of denials.
const READS_ROLES_WITHIN: Duration = Duration::from_secs(5);

/// Two rows of failed calls, each with its first and its latest time.
#[derive(Debug, Default)]
pub(super) struct Outage {
    failures: Option<(Instant, Instant)>,
    denials: Option<(Instant, Instant)>,
}

impl Outage {
    /// Records a call that the server could not serve, and returns whether to warn.
    pub(super) fn note_failure(&mut self, now: Instant) -> bool {
        self.denials = None;
        extend(&mut self.failures, now) >= RESTARTS_WITHIN
    }

    /// Records a call that the server has refused, and returns whether to warn.
    pub(super) fn note_denial(&mut self, now: Instant) -> bool {
        extend(&mut self.denials, now) >= READS_ROLES_WITHIN
    }

    /// Whether a call has failed since the last success.
    pub(super) fn has_begun(&self) -> bool {
        self.failures.is_some()
    }

    /// Records a success. Denials still count, because a role can allow reads and deny writes.
    pub(super) fn end(&mut self) {
        self.failures = None;
    }
}

/// Adds a call to a row, and returns how long the row has lasted.
fn extend(row: &mut Option<(Instant, Instant)>, now: Instant) -> Duration {
    let current = row.filter(|(_, latest)| now - *latest < FORGOTTEN_AFTER);
    let first = current.map_or(now, |(first, _)| first);
    *row = Some((first, now));
    now - first
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each failure has its second, and its status code.
    #[track_caller]
    fn check(failures: &[(u64, u16)], expected: &[u64]) {
        let start = Instant::now();
        let mut outage = Outage::default();
        let warned = failures.iter().filter(|(second, code)| {
            let now = start + Duration::from_secs(*second);
            if *code == 403 { outage.note_denial(now) } else { outage.note_failure(now) }
        });
        assert_eq!(warned.map(|(second, _)| *second).collect::<Vec<_>>(), expected);
    }

    #[test]
    fn only_failures_and_denials_that_last_get_a_warning() {
        check(&[(0, 503), (20, 403), (21, 403), (30, 429), (600, 403), (610, 429)], &[]);
        check(&[(0, 503), (30, 503), (60, 503), (90, 429)], &[60, 90]);
        check(&[(0, 403), (2, 403), (6, 403)], &[6]);
    }
}
