//! How long a pod waits after a failed attempt.

use std::time::Duration;

/// The shortest and the longest back-off.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BackoffLimits {
    pub initial: Duration,
    pub max: Duration,
}

impl Default for BackoffLimits {
    fn default() -> Self {
        Self { initial: Duration::from_secs(1), max: Duration::from_secs(10) }
    }
}

impl BackoffLimits {
    /// The back-off after `count` failed attempts. It doubles with each one, up to the longest.
    pub(crate) fn backoff(&self, count: u32) -> Duration {
        let Some(doublings) = count.checked_sub(1) else {
            return Duration::ZERO;
        };
        let factor = 1_u32.checked_shl(doublings).unwrap_or(u32::MAX);
        self.initial.checked_mul(factor).map_or(self.max, |backoff| backoff.min(self.max))
    }
}
