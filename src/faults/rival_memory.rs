//! What the simulated second scheduler knows and has decided. `rival.rs` describes how it acts.

use std::collections::BTreeMap;

use super::dice::Dice;
use crate::api;
use crate::model::{Instant, PodKey, Str};

/// The other scheduler's view of the cluster is at most this many writes old. In a quiet cluster,
/// these writes can span minutes.
const LAG_MAX: u64 = 30;

/// What the other scheduler remembers.
pub(super) struct Rival {
    pub dice: Dice,
    /// When each revision was written.
    pub written: Vec<Instant>,
    /// The node that the other scheduler has chosen for each pod, by uid. It counts these pods on
    /// their nodes before its watch shows them there.
    pub assumed: BTreeMap<Str, Str>,
    /// When the clock of a process last jumped.
    pub clock_jumped: Option<Instant>,
}

/// A binding of the other scheduler that is in flight.
#[derive(Clone, Debug)]
pub(crate) struct RivalBinding {
    pub pod: PodKey,
    pub uid: Str,
    pub node: Str,
    /// The last time at which the view of the cluster that the other scheduler used for this
    /// binding was still up to date.
    pub seen_at: Instant,
}

impl Rival {
    pub(super) fn new(seed: u64) -> Self {
        let dice = Dice::new(seed, "other scheduler");
        Self { dice, written: Vec::new(), assumed: BTreeMap::new(), clock_jumped: None }
    }

    /// Picks the revision that the other scheduler sees: up to `LAG_MAX` writes old, but never
    /// older than `pod`, the pod that it is placing. Returns that revision and the time of the next
    /// write, which made it outdated, or `now` if there is no later write.
    pub(super) fn picture(&mut self, pod: &api::Pod, now: Instant) -> (u64, Instant) {
        let lag = usize::try_from(self.dice.range(0, LAG_MAX)).unwrap_or(0);
        let own = pod.metadata.resource_version.parse().unwrap_or(0);
        let seen = self.written.len().saturating_sub(lag).max(own);
        (seen as u64, self.written.get(seen).copied().unwrap_or(now))
    }
}
