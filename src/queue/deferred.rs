//! Pods that would be next, but have to wait for calls.

use super::{Origin, Queue, Section, SortKey};
use crate::model::Str;

impl Queue {
    /// Defers the last pod from `pop`. It was not tried, and keeps its place.
    pub(crate) fn defer(&mut self, uid: &str, origin: Origin) {
        self.park(uid);
        self.move_to_deferred(uid, origin);
    }

    /// The last pod from `pop` was not tried. Nothing wakes it until it is put back.
    pub(crate) fn park(&mut self, uid: &str) {
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.attempts = queued.attempts.saturating_sub(1);
        }
    }

    /// Notes that an event has reported that the pod is deferred.
    pub(crate) fn note_deferral_reported(&mut self, uid: &str) {
        if let Some(queued) = self.pods.get_mut(uid) {
            queued.is_deferral_reported = true;
        }
    }

    /// Activates deferred pods, as many as each namespace and controller has room for.
    pub(crate) fn resume(&mut self, room_of: impl Fn(&Origin) -> u32) {
        let resumed: Vec<(SortKey, Str)> = self
            .deferred
            .iter()
            .flat_map(|(origin, pods)| pods.iter().take(room_of(origin) as usize).cloned())
            .collect();
        for (key, uid) in resumed {
            self.move_to(&uid, Section::Active(key));
        }
    }
}
