//! Limits the total number of holds, and the number that are being created at once.
//!
//! No hold is dropped for another, because its member may be getting a volume that cannot move.
//! When a limit is reached, the next member waits before its volume is provisioned.

use std::time::Duration;

use rustc_hash::FxHashMap;

use super::hold::Hold;
use super::{Holds, Stage};
use crate::cache::Cache;
use crate::model::{Instant, Str};
use crate::scheduler::pending::{Pending, Phase};

/// The maximum number of holds. Each costs the API server one pod that never runs, and 4,096 are
/// under 3 % of the pods that Kubernetes supports. Holds for moves are few, and are exempt.
/// Unit tests have a lower limit, because reaching this one would take them many minutes.
pub(super) const HOLDS_MAX: usize = if cfg!(test) { 256 } else { 4096 };
/// The most pods whose holds are being created at once. This many already use all the concurrent
/// API calls allowed for hold pods, so a higher limit would only make each pod wait longer.
const TURNS_MAX: usize = 128;
/// After a pod with a new volume is bound, how long more are expected. Bursts bind dozens a second.
const FLOWS_FOR: Duration = Duration::from_secs(1);
/// How long a pod awaiting its volume can count against `TURNS_MAX`. Cloud disks take seconds.
const VOLUME_EXPECTED_WITHIN: Duration = Duration::from_secs(15);

/// How many pods count against `TURNS_MAX`, in total and by namespace.
#[derive(Default)]
pub(super) struct Turns {
    all: usize,
    of_namespace: FxHashMap<Str, usize>,
}

impl Holds {
    /// Whether a member of this namespace can get a hold.
    pub(in crate::scheduler) fn has_slot(&self, namespace: &Str) -> bool {
        is_within_share(HOLDS_MAX, self.table.len(), || self.of_namespace(namespace).count())
    }

    /// Counts the pods against `TURNS_MAX`. A pod is included until its binding begins or, while
    /// new volumes are provisioned quickly, until it is bound. In the latter case, the next pod can
    /// reuse the hold pod, which saves 2 of 9 API calls.
    pub(super) fn turns(&self, cache: &Cache, pending: &Pending, now: Instant) -> Turns {
        let flows = self.last_served.is_some_and(|time| now < time.plus(FLOWS_FOR));
        let has_turn = |hold: &&Hold| {
            let phase = hold.heir(cache).and_then(|pod| pending.phase(&pod.uid));
            (flows && now < hold.changed.plus(VOLUME_EXPECTED_WITHIN))
                || matches!(phase, Some(Phase::Securing(Stage::Held(_))))
        };
        let mut turns = Turns::default();
        let for_bindings = self.table.values().filter(|hold| hold.properties().is_for_binding);
        for_bindings.filter(has_turn).for_each(|hold| turns.add(&hold.room.member.namespace));
        turns
    }
}

impl Turns {
    /// Counts one more pod against `TURNS_MAX`. Returns false instead if the namespace must wait.
    pub(super) fn take(&mut self, namespace: &Str) -> bool {
        let own = || self.of_namespace.get(namespace).copied().unwrap_or(0);
        let is_left = is_within_share(TURNS_MAX, self.all, own);
        if is_left {
            self.add(namespace);
        }
        is_left
    }

    fn add(&mut self, namespace: &Str) {
        self.all += 1;
        *self.of_namespace.entry(namespace.clone()).or_default() += 1;
    }
}

/// Whether a namespace is allowed another of `most` slots: it must own fewer than are still free. A
/// single namespace thus gets at most half, and cannot block the other namespaces.
fn is_within_share(most: usize, taken: usize, own: impl FnOnce() -> usize) -> bool {
    let free = most.saturating_sub(taken);
    taken < free || own() < free
}
