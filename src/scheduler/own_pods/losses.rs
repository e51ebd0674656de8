//! Slows down the replacement of anchors that end as soon as they exist.
//!
//! An anchor skips the scheduler, so its creation succeeds even if the kubelet then rejects it, or
//! if it takes the room for which it was just preempted. The pauses after failed calls miss this.

use std::time::Duration;

use super::ShownPod;
use crate::model::{Instant, Str};

/// The pauses after losses in a row. The first leaves time to decide whether the node still has
/// room. The second outlasts kube-scheduler's longest backoff of 10 s, so a preemptor gets bound.
const PAUSES: [Duration; 3] =
    [Duration::from_millis(500), Duration::from_secs(30), Duration::from_secs(5 * 60)];
/// After more losses, a person has to act. Each further try repeats the warning.
const PAUSE_MAX: Duration = Duration::from_secs(60 * 60);
/// An anchor of this age ends a row of losses. A kubelet rejects a pod within seconds.
const SETTLED_AFTER: Duration = Duration::from_secs(60);

/// How the pods of one anchor have ended.
#[derive(Debug, Default)]
pub(super) struct Losses {
    /// The earliest time to create the next pod.
    pub paused_until: Instant,
    in_a_row: usize,
    /// When the current pod was first seen, and its latest `status.reason`.
    current: Option<(Instant, Str)>,
    /// When the current pod has failed. The time for its deletion is part of the pause.
    failed: Option<Instant>,
}

impl Losses {
    /// Records whether the pod exists. Returns a cause to report if it has been lost again.
    pub(super) fn observe(&mut self, shown: Option<&ShownPod>, now: Instant) -> Option<Str> {
        if let Some(pod) = shown {
            let since = self.current.as_ref().map_or(now, |(since, _)| *since);
            self.current = Some((since, pod.reason.clone()));
            self.failed = self.failed.or(pod.is_spent.then_some(now));
            return None;
        }
        let (since, reason) = self.current.take()?;
        let ended = self.failed.take().unwrap_or(now);
        let earlier = if ended.since(since) < SETTLED_AFTER { self.in_a_row } else { 0 };
        self.in_a_row = earlier.saturating_add(1);
        self.paused_until = ended.plus(PAUSES.get(earlier).copied().unwrap_or(PAUSE_MAX));
        (earlier > 0).then(|| match &*reason {
            "" => "the anchor keeps ending right after its creation".into(),
            reason => format!("the kubelet does not run the anchor: {reason}").into(),
        })
    }
}
