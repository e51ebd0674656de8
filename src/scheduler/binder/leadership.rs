//! Whether this replica is allowed to schedule and write: always without leader election, otherwise
//! only while it has the leader lease. A standby only keeps its cache up to date.

use std::time::Duration;

use crate::lease::{LeaseEpoch, Term};
use crate::model::Instant;

/// The right to write.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Leadership {
    /// There is no lease, and no other scheduler of this name.
    #[default]
    Alone,
    /// Leader election is on. Contains this replica's term as leader, or None on a standby.
    Elected(Option<Term>),
}

impl Leadership {
    pub(super) fn may_write(self, now: Instant) -> bool {
        match self {
            Self::Alone => true,
            Self::Elected(term) => term.is_some_and(|term| !term.is_over(now)),
        }
    }

    /// The id of the leader term, and the deadline for sending an API call: after `timeout`, or at
    /// the term's end if sooner. On a standby the deadline is in the past, so nothing is sent.
    pub(super) fn limits(self, now: Instant, timeout: Duration) -> (LeaseEpoch, Instant) {
        let latest = now.plus(timeout);
        match self {
            Self::Alone => (LeaseEpoch::default(), latest),
            Self::Elected(Some(term)) => (term.epoch, latest.min(term.not_after)),
            Self::Elected(None) => (LeaseEpoch::default(), Instant::default()),
        }
    }
}
