//! The times from which members decide to wait, and how long L1 excuses such a wait.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use super::clock::date_of;
use super::history::{StoredObject, StoredWrite};
use super::world::World;
use crate::model::later;

/// No wait ends later after the creation of its pod.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);
/// A slow clock has lost two minutes when the faults end. The binding gets another minute.
const BOUND_WITHIN: Duration = Duration::from_secs(3 * 60);

impl World<'_> {
    /// The date that the API server puts into an object now.
    pub(super) fn timestamp(&self) -> Option<Timestamp> {
        Timestamp::from_second(date_of(self.now).as_second()).ok()
    }

    /// A member may stay pending until the time that it has announced, within the limit.
    pub(super) fn excuse_wait(&mut self, write: &StoredWrite) -> Option<()> {
        let pod = write.new.as_ref().and_then(StoredObject::pod)?;
        let text = pod.metadata.annotations.get("quorate.dev/wait")?;
        let wait: Value = serde_json::from_str(text).ok()?;
        let announced: Timestamp = wait["until"].as_str()?.parse().ok()?;

        let end = announced.min(later(pod.metadata.creation_timestamp?, WAIT_MAX));
        let left = later(end, BOUND_WITHIN).duration_since(date_of(self.now));
        self.let_pods_wait(left.try_into().ok()?);
        Some(())
    }
}
