//! Provides the timestamps of objects, and extends the deadline of L1 while a member stays pending
//! on purpose to wait for a safer node.

use std::time::Duration;

use jiff::Timestamp;
use serde_json::Value;

use super::clock::date_of;
use super::world::World;
use crate::api;
use crate::model::later;

/// A member's wait ends at the latest this long after the creation of its pod.
const WAIT_MAX: Duration = Duration::from_secs(15 * 60);
/// The most time that a slow clock can have lost when the faults end.
const CLOCK_LAG_MAX: Duration = Duration::from_secs(2 * 60);
const BOUND_WITHIN: Duration = Duration::from_secs(60);

impl World<'_> {
    /// The date that the API server puts into an object now.
    pub(super) fn timestamp(&self) -> Option<Timestamp> {
        Timestamp::from_second(date_of(self.now).as_second()).ok()
    }

    /// Postpones the check of L1 while a member waits for a safer node.
    pub(super) fn excuse_waits(&mut self) {
        let pending = self.history.pods.values().filter(|pod| pod.spec.node_name.is_empty());
        let last_end = pending.filter_map(|pod| end_of_wait(pod)).max();
        if last_end.is_some_and(|end| date_of(self.now) < later(end, CLOCK_LAG_MAX)) {
            self.let_pods_wait(BOUND_WITHIN);
        }
    }
}

/// The end of the wait that the pod's annotation announces, but at most `WAIT_MAX` after the pod's
/// creation. Returns None if the pod announces no wait.
fn end_of_wait(pod: &api::Pod) -> Option<Timestamp> {
    let text = pod.metadata.annotations.get("quorate.dev/wait")?;
    let wait: Value = serde_json::from_str(text).ok()?;
    let announced: Timestamp = wait["until"].as_str()?.parse().ok()?;
    Some(announced.min(later(pod.metadata.creation_timestamp?, WAIT_MAX)))
}
