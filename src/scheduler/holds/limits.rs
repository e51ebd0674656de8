//! How many holds there may be.
//!
//! No hold gives way to another, because its member may have ordered a volume that cannot follow.
//! At a limit, the next member waits before it orders.

use super::Holds;
use crate::model::Str;

/// The most holds. Each costs the API server one pod that never runs, and 4,096 are under 3 % of
/// the pods that Kubernetes supports. Moves, of which there are few, get theirs in any case.
pub(super) const HOLDS_MAX: usize = 4096;
/// The most pods whose room is being secured. They are enough to keep all calls of the keeper busy.
/// More would only make each of them wait longer.
pub(super) const SECURING_MAX: usize = 128;

impl Holds {
    /// Whether a member of this namespace can get a hold.
    pub(in crate::scheduler) fn has_slot(&self, namespace: &Str) -> bool {
        is_within_share(HOLDS_MAX, self.table.len(), || self.of_namespace(namespace).count())
    }
}

/// Whether a namespace may take another of `most` places. It may while it has fewer than are still
/// free, so that one namespace gets half of them, and never stops another.
pub(super) fn is_within_share(most: usize, taken: usize, own: impl FnOnce() -> usize) -> bool {
    let free = most.saturating_sub(taken);
    taken < free || own() < free
}
