//! The rule for a member that fits only on unsafe nodes. The first row that applies decides.
//!
//! | the member | then | decided by |
//! |---|---|---|
//! | has a volume that no safe domain reaches | returns to it at once | `has_safer_domain` |
//! | has a `Required` level | stays pending | the filters, which leave it no node |
//! | is needed, or only restarts | is placed at once | `needed_from`, `only_restarts` |
//! | would be safer elsewhere | waits | `patience`, `room_expected_until` |

use std::time::Duration;

use jiff::Timestamp;

use crate::groups::PATIENCE_DEFAULT;
use crate::model::later;
use crate::snapshot::NODE_START_MAX;

/// The usual wait. `helm install --wait` gives up after five minutes.
pub(super) const SHORT_WAIT: Duration = PATIENCE_DEFAULT;
/// The longest wait while room is on its way.
pub(crate) const LONG_WAIT: Duration = NODE_START_MAX;

#[derive(Clone, Copy, Debug)]
pub(super) struct Facts {
    /// When the pod was created.
    pub created: Timestamp,
    /// When its wait began. This is earlier if it shares the wait of another member.
    pub since: Timestamp,
    /// What a policy sets in place of both default times.
    pub patience: Option<Duration>,
    /// From when a database that has data does not serve without the member.
    pub needed_from: Option<Timestamp>,
    /// The member can have its old node.
    pub only_restarts: bool,
    /// The member could use a domain in which fewer failures stop its database.
    pub has_safer_domain: bool,
    /// Until when room there counts as on its way.
    pub room_expected_until: Option<Timestamp>,
}

impl Facts {
    /// When the member takes an unsafe node. None if it does not wait at all.
    pub(super) fn end_of_wait(&self) -> Option<Timestamp> {
        if !self.has_safer_domain || self.only_restarts {
            return None;
        }
        let earliest = later(self.since, self.patience.unwrap_or(SHORT_WAIT));
        let latest = later(self.since, self.patience.unwrap_or(LONG_WAIT));
        let end = self.room_expected_until.map_or(earliest, |time| time.clamp(earliest, latest));
        Some(self.needed_from.map_or(end, |time| end.min(time)))
    }

    /// Victims that leave are room on its way. Preemption comes before all rows, so even a member
    /// that would not wait gives its victims the short time.
    pub(super) fn end_of_preemption(&self) -> Timestamp {
        let least = later(self.created, SHORT_WAIT);
        let with_victims = Self { room_expected_until: Some(Timestamp::MAX), ..*self };
        with_victims.end_of_wait().map_or(least, |end| end.max(least))
    }
}
