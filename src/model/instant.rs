//! A point in time. It is always an argument, so that a recording can be replayed.

use std::time::Duration;

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// Nanoseconds since a start that the caller chooses.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
#[serde(transparent)]
pub struct Instant(pub u64);

impl Instant {
    /// This time plus `after`, at most the largest value.
    pub fn plus(self, after: Duration) -> Self {
        Self(self.0.saturating_add(nanoseconds(after)))
    }

    /// The time since `earlier`; zero if that is in the future.
    pub fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }
}

/// A date plus `after`, at most the largest date.
pub(crate) fn later(time: Timestamp, after: Duration) -> Timestamp {
    time.checked_add(after).unwrap_or(Timestamp::MAX)
}

fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_do_not_overflow() {
        let second = Duration::from_secs(1);
        assert_eq!(Instant(5).plus(second), Instant(1_000_000_005));
        assert_eq!(Instant(u64::MAX - 1).plus(second), Instant(u64::MAX));
        assert_eq!(Instant(0).plus(Duration::MAX), Instant(u64::MAX));
        assert_eq!(Instant(1_000_000_005).since(Instant(5)), second);
        assert_eq!(Instant(5).since(Instant(6)), Duration::ZERO);
    }

    #[test]
    fn an_instant_is_written_as_a_number() {
        assert_eq!(serde_json::to_string(&Instant(7)).unwrap(), "7");
        assert_eq!(serde_json::from_str::<Instant>("7").unwrap(), Instant(7));
    }
}
