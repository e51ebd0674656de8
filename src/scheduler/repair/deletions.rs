//! How long pods have been terminating. A finalizer or a volume that does not unmount can keep a
//! pod on its node for ever.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::api::{self, Change};
use crate::model::{Instant, PodKey};

/// Once a pod has been terminating for this long, repair stops expecting its room to become free.
pub(super) const STUCK_AFTER: Duration = Duration::from_secs(10 * 60);

/// When each pod was first seen as terminating.
#[derive(Debug, Default)]
pub(super) struct Deletions(BTreeMap<PodKey, Instant>);

impl Deletions {
    pub(super) fn observe(&mut self, change: &Change<api::Pod>, now: Instant) {
        match change {
            Change::Upsert(pod) if pod.metadata.deletion_timestamp.is_some() => {
                self.0.entry(change.key()).or_insert(now);
            }
            _ => _ = self.0.remove(&change.key()),
        }
    }

    pub(super) fn is_stuck(&self, pod: &PodKey, now: Instant) -> bool {
        self.0.get(pod).is_some_and(|since| now.since(*since) >= STUCK_AFTER)
    }
}
