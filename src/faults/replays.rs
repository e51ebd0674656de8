//! Replays the recording of a process while it is written: a second scheduler reads each event from
//! its JSON, and must produce the same effects as the first.

use std::sync::{Arc, OnceLock};

use crate::api::decode::from_json;
use crate::model::Instant;
use crate::process::Tap;
use crate::scheduler::{Credit, Effect, Event, Scheduler};

pub(super) struct Replayer {
    pub scheduler: Scheduler,
    /// The first difference between the replay and the original scheduler in this run.
    pub difference: Arc<OnceLock<String>>,
}

impl Tap for Replayer {
    fn observe(&mut self, at: Instant, event: &Event) {
        match serde_json::to_string(event).and_then(|line| from_json(&line)) {
            Ok(event) => self.scheduler.observe(at, event),
            Err(error) => _ = self.difference.set(format!("an event cannot be read: {error}")),
        }
    }

    fn advance(&mut self, now: Instant, credit: Credit, effects: &[Effect]) {
        let mut replayed = Vec::new();
        self.scheduler.advance(now, credit, &mut replayed);
        if replayed != effects {
            self.difference.get_or_init(|| format!("a replay has {replayed:?} for {effects:?}"));
        }
    }
}
