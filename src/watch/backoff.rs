//! How long to wait after several failures.

use std::time::Duration;

use crate::model::Instant;

/// The delay after the first failure, as in client-go.
pub(crate) const DELAY_MIN: Duration = Duration::from_millis(800);
/// The longest delay after rejections, as in client-go.
pub(crate) const DELAY_MAX: Duration = Duration::from_secs(30);
/// The longest delay while there is no answer. It is short, because requests to a dead server cost
/// nothing, and a server that returns should be found soon.
pub(crate) const UNREACHABLE_DELAY_MAX: Duration = Duration::from_secs(5);
/// After this long without a failure, the delays start again from the first one, as in client-go.
const FORGET_AFTER: Duration = Duration::from_secs(120);

/// The reason for a failure, as far as the delay depends on it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// There was no answer.
    Unreachable,
    /// The server rejected the request.
    Refused,
}

/// Delays that double with each failure.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backoff {
    failures: u32,
    last: Option<(Instant, Cause)>,
}

impl Backoff {
    /// Counts a failure and returns how long to wait: the delay plus up to half of it (`random`),
    /// but at most the longest delay.
    pub(super) fn delay(&mut self, now: Instant, random: u64, cause: Cause) -> Duration {
        let is_news = |(at, before): (Instant, Cause)| {
            // A server that answers again may still reject requests for a moment.
            let is_back = (before, cause) == (Cause::Unreachable, Cause::Refused);
            is_back || now.since(at) > FORGET_AFTER
        };
        if self.last.is_some_and(is_news) {
            self.failures = 0;
        }
        self.last = Some((now, cause));
        let longest = cause.longest_delay();
        let doublings = self.failures.min(16);
        self.failures = self.failures.saturating_add(1);
        let delay = DELAY_MIN.saturating_mul(1 << doublings).min(longest);
        let jitter = u32::try_from(random % 1024).unwrap_or(0);
        (delay + delay / 2 * jitter / 1024).min(longest)
    }
}

impl Cause {
    fn longest_delay(self) -> Duration {
        match self {
            Self::Unreachable => UNREACHABLE_DELAY_MAX,
            Self::Refused => DELAY_MAX,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Cause::{Refused, Unreachable};
    use super::*;

    fn second(n: u64) -> Instant {
        Instant(n * 1_000_000_000)
    }

    #[test]
    fn delays_double_up_to_the_maximum() {
        let check = |cause: Cause, random: u64, expected_ms: &[u64]| {
            let mut backoff = Backoff::default();
            let delays: Vec<u64> = expected_ms
                .iter()
                .map(|_| backoff.delay(Instant(0), random, cause).as_millis() as u64)
                .collect();
            assert_eq!(delays, expected_ms);
        };
        check(Refused, 0, &[800, 1600, 3200, 6400, 12800, 25600, 30000, 30000]);
        check(Refused, 512, &[1000, 2000, 4000]);
        check(Refused, 1023, &[1199, 2399, 4798, 9596, 19193, 30000]);
        check(Unreachable, 0, &[800, 1600, 3200, 5000, 5000]);
    }

    #[test]
    fn delays_start_again_after_two_minutes_without_failure() {
        let mut backoff = Backoff::default();
        assert_eq!(backoff.delay(second(0), 0, Refused).as_millis(), 800);
        assert_eq!(backoff.delay(second(120), 0, Refused).as_millis(), 1600);
        assert_eq!(backoff.delay(second(241), 0, Refused).as_millis(), 800);
    }

    #[test]
    fn delays_start_again_when_a_server_returns() {
        let mut backoff = Backoff::default();
        let mut check = |cause: Cause, expected_ms: u128| {
            assert_eq!(backoff.delay(second(0), 0, cause).as_millis(), expected_ms);
        };
        check(Unreachable, 800);
        check(Unreachable, 1600);
        check(Unreachable, 3200);
        check(Refused, 800);
        check(Refused, 1600);
        check(Unreachable, 3200);
    }

    #[test]
    fn a_thousand_failures_do_not_overflow() {
        let mut backoff = Backoff::default();
        for _ in 0..1000 {
            let delay = backoff.delay(Instant(0), u64::MAX, Refused);
            assert!(delay <= DELAY_MAX);
        }
    }
}
