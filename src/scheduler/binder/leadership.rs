//! Whether this scheduler may decide and write: always if it runs alone, else for the term of the
//! lease. A standby only keeps its cache up to date.

use std::time::Duration;

use crate::lease::{LeaseEpoch, Term};
use crate::model::Instant;

/// The right to write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Leadership {
    /// There is no lease, and no other scheduler of this name.
    #[default]
    Alone,
    /// Leader election is on. Has this replica's term, or None if it is not the leader.
    Elected(Option<Term>),
}

impl Leadership {
    pub(super) fn may_write(self, now: Instant) -> bool {
        match self {
            Self::Alone => true,
            Self::Elected(term) => term.is_some_and(|term| !term.is_over(now)),
        }
    }

    /// The epoch and the deadline of an effect with this timeout. After the end of the term, the
    /// deadline has already passed, so the effect is not sent.
    pub(super) fn limits(self, now: Instant, timeout: Duration) -> (LeaseEpoch, Instant) {
        let latest = now.plus(timeout);
        match self {
            Self::Alone => (LeaseEpoch::default(), latest),
            Self::Elected(Some(term)) => (term.epoch, latest.min(term.not_after)),
            Self::Elected(None) => (LeaseEpoch::default(), Instant::default()),
        }
    }
}
