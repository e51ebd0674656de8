//! The end of a pending pod.

use super::Scheduler;
use crate::model::{Instant, Str};
use crate::queue::QueuedPod;

impl Scheduler {
    /// Drops all that is kept for a pending pod, because it is bound, terminating or gone.
    pub(super) fn end_pending(&mut self, uid: &Str, now: Instant) -> Option<QueuedPod> {
        self.nominations.forget(uid);
        let queued = self.queue.remove(uid)?;
        self.refusals.remove(uid);
        self.forget_wait(uid, now);
        self.holds.securing.forget(&queued.pod);
        self.waste.forget(uid);
        self.repair.iter_mut().for_each(|repair| _ = repair.rounds.pending.remove(uid));
        Some(queued)
    }
}
