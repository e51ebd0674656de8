//! When a wait began. This can be before the process started, which an `Instant` cannot express.

use std::time::Duration;

use jiff::Timestamp;

use super::WAITING_BRIEFLY;
use crate::model::Instant;
use crate::queue::QueuedPod;
use crate::scheduler::Scheduler;

/// The reason of the condition that the API server gives a pod with scheduling gates.
const SCHEDULING_GATED: &str = "SchedulingGated";

#[derive(Clone, Copy, Debug)]
pub(super) struct WaitStart {
    /// When this process first saw the wait.
    seen: Instant,
    /// How long it had lasted by then.
    earlier: Duration,
}

impl WaitStart {
    fn at(seen: Instant) -> Self {
        Self { seen, earlier: Duration::ZERO }
    }

    /// When the wait has lasted this long.
    pub(super) fn plus(self, time: Duration) -> Instant {
        self.seen.plus(time.saturating_sub(self.earlier))
    }
}

impl Scheduler {
    /// Tells the date of `Instant(0)`. Without it, each process starts all waits again.
    pub(crate) fn set_start_time(&mut self, time: Timestamp) {
        self.patience.start_time = Some(time);
    }

    #[cfg(feature = "kubernetes")]
    pub(crate) fn start_time(&self) -> Option<Timestamp> {
        self.patience.start_time
    }

    /// A pod that an earlier process has refused has waited since it was created. One that no
    /// scheduler has tried yet gets its whole patience.
    pub(super) fn start_of_wait(&self, queued: &QueuedPod) -> WaitStart {
        let seen = queued.first_seen;
        let condition = queued.first_condition.as_deref();
        let was_refused = condition.is_some_and(|(reason, _)| reason != SCHEDULING_GATED);
        let created = queued.pod.created;
        let Some(start) = self.patience.start_time.filter(|_| was_refused && created > 0) else {
            return WaitStart::at(seen);
        };

        let start = Duration::try_from(start.as_duration()).unwrap_or_default();
        let date = start.saturating_add(seen.since(Instant::default()));
        WaitStart { seen, earlier: date.saturating_sub(Duration::from_secs(created.into())) }
    }

    /// A brief wait begins now, unless an earlier process has begun it.
    pub(super) fn start_of_brief_wait(&self, queued: &QueuedPod, now: Instant) -> WaitStart {
        match queued.first_condition.as_deref() {
            Some((_, message)) if message.starts_with(WAITING_BRIEFLY) => {
                self.start_of_wait(queued)
            }
            _ => WaitStart::at(now),
        }
    }
}
