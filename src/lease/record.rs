//! The fields of a Lease object that the election uses.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::model::{Instant, Str};

/// The number of a leader's term: the `leaseTransitions` of the lease, which grows with each new
/// holder. Nothing from an older term is sent.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub struct LeaseEpoch(pub u64);

/// The right to write, for a limited time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Term {
    pub epoch: LeaseEpoch,
    /// Nothing may be written after this time. Each renewal extends it.
    pub not_after: Instant,
}

/// A version of a Lease object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lease {
    pub resource_version: Str,
    pub record: Record,
}

/// The holder of a lease.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Record {
    /// Empty if there is no holder.
    pub holder: Str,
    pub duration_seconds: i32,
    pub transitions: i32,
    /// Times of the holder's clock. They are compared only with each other.
    pub acquire_time: Str,
    pub renew_time: Str,
}

/// The new content of a lease. The time of the renewal is the time of writing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Draft {
    pub holder: Str,
    pub duration_seconds: i32,
    pub transitions: i32,
    /// None for the time of writing.
    pub acquire_time: Option<Str>,
}

impl Term {
    pub(crate) fn is_over(&self, now: Instant) -> bool {
        now >= self.not_after
    }
}

impl Record {
    pub(super) fn is_held_by(&self, identity: &str) -> bool {
        !self.holder.is_empty() && &*self.holder == identity
    }

    /// How long the lease is valid after its last change was seen.
    pub(super) fn duration(&self) -> Duration {
        Duration::from_secs(u64::try_from(self.duration_seconds).unwrap_or(0))
    }

    pub(super) fn epoch(&self) -> LeaseEpoch {
        LeaseEpoch(u64::try_from(self.transitions).unwrap_or(0))
    }
}
