//! What the queue does for pods that are placed together.

use std::time::Duration;

use super::{Queue, QueuedPod, Section};
use crate::model::Str;

impl Queue {
    /// Takes out a waiting pod that is tried together with the last pod from `pop`. None for a
    /// gated pod, and for one that is being bound.
    pub(crate) fn take(&mut self, uid: &str) -> Option<QueuedPod> {
        let section = &self.pods.get(uid)?.section;
        if matches!(section, Section::Gated | Section::InCycle) {
            return None;
        }
        self.move_to(uid, Section::InCycle);
        let queued = self.pods.get_mut(uid)?;
        queued.attempts = queued.attempts.saturating_add(1);
        Some(queued.clone())
    }

    /// Puts back a pod that cannot be placed before something else than a node has changed.
    pub(crate) fn gate(&mut self, uid: &str, plugin: Str) {
        self.set_rejectors(uid, [plugin].into());
        self.move_to(uid, Section::Gated);
    }

    /// How long a pod waits after this many rejections in a row.
    pub(crate) fn backoff(&self, rejections: u32) -> Duration {
        self.limits.backoff(rejections)
    }
}
