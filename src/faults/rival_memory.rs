//! What the other scheduler of a run knows and has decided. `rival.rs` says how it acts.

use std::collections::BTreeMap;

use super::dice::Dice;
use crate::api;
use crate::model::{Instant, PodKey, Str};

/// How far its picture lags behind, in writes. In a quiet cluster, that can be minutes.
const LAG_MAX: u64 = 30;

/// What the other scheduler remembers.
pub(super) struct Rival {
    pub dice: Dice,
    /// When each revision was written.
    pub written: Vec<Instant>,
    /// The node of each pod that it has decided on, by uid. It counts them before it sees them.
    pub assumed: BTreeMap<Str, Str>,
    /// When the clock of a process last jumped.
    pub clock_jumped: Option<Instant>,
}

/// A binding of the other scheduler on its way.
#[derive(Clone, Debug)]
pub struct RivalBinding {
    pub pod: PodKey,
    pub uid: Str,
    pub node: Str,
    /// Until when the picture behind it was current.
    pub seen_at: Instant,
}

impl Rival {
    pub(super) fn new(seed: u64) -> Self {
        let dice = Dice::new(seed, "other scheduler");
        Self { dice, written: Vec::new(), assumed: BTreeMap::new(), clock_jumped: None }
    }

    /// The revision that it has seen, and until when that was the newest one. One watch shows it
    /// all pods in order, so it knows what was written before the pod that it places.
    pub(super) fn picture(&mut self, pod: &api::Pod, now: Instant) -> (u64, Instant) {
        let lag = usize::try_from(self.dice.range(0, LAG_MAX)).unwrap_or(0);
        let own = pod.metadata.resource_version.parse().unwrap_or(0);
        let seen = self.written.len().saturating_sub(lag).max(own);
        (seen as u64, self.written.get(seen).copied().unwrap_or(now))
    }
}
