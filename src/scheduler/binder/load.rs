//! Limits the open calls per namespace and controller, so that slow calls for some pods, for
//! example because of an admission webhook, do not delay the other pods.

use std::time::Duration;

use rustc_hash::FxHashMap;

use super::Binder;
use super::binding::BindingState;
use crate::model::Instant;
use crate::planted::{Bug, planted};
use crate::queue::Origin;
use crate::scheduler::effect::Credit;
use crate::snapshot::PodInfo;

/// The most open calls younger than `SLOW_AFTER`. More would not bind more pods per second.
pub(crate) const CALLS_MAX: u32 = 32;
/// A call that is unanswered for this long is slow, and frees its slot for another call.
pub(crate) const SLOW_AFTER: Duration = Duration::from_millis(250);
/// The limit per namespace on open calls plus bindings of unknown outcome. Enough for full speed.
pub(crate) const NAMESPACE_CALLS_MAX: u32 = 16;
/// The most open calls of one controller's pods. It leaves some for the rest of the namespace.
pub(crate) const OWNER_CALLS_MAX: u32 = 12;
/// Scheduling pauses while this many bindings have an unknown outcome. Only many namespaces
/// together can reach this number, so reaching it means that the API server is not answering.
pub(crate) const IN_DOUBT_MAX: u32 = 256;

/// The calls in flight, and how many more may start.
#[derive(Debug, Default)]
pub(crate) struct Load {
    /// How many calls may start now.
    pub room: u32,
    /// When the next open call reaches the age `SLOW_AFTER`, so that another call may start.
    pub next_slow: Option<Instant>,
    /// When calls that start now reach the age `SLOW_AFTER`.
    slow_at: Instant,
    /// Bindings whose outcome is unknown.
    pub in_doubt: u32,
    of_origin: FxHashMap<Origin, Share>,
}

/// The calls in flight of one namespace or controller.
#[derive(Clone, Copy, Debug, Default)]
struct Share {
    calls: u32,
    /// How many of `calls` are older than `SLOW_AFTER`, or are bindings with an unknown outcome.
    late: u32,
}

impl Load {
    /// Returns the pod's controller or namespace if it has reached its limit on open calls.
    pub(crate) fn full_of(&self, pod: &PodInfo) -> Option<Origin> {
        Origin::of(pod).find(|origin| self.room_of(origin) == 0)
    }

    /// Counts a new call about a pod.
    pub(crate) fn add(&mut self, pod: &PodInfo) {
        self.room = self.room.saturating_sub(1);
        self.next_slow.get_or_insert(self.slow_at);
        self.count(Origin::of(pod), false);
    }

    /// How many more calls a namespace or controller may start.
    pub(crate) fn room_of(&self, origin: &Origin) -> u32 {
        calls_max(origin).saturating_sub(self.share(origin).calls)
    }

    /// Whether slow calls and bindings of unknown outcome fill a namespace's or controller's limit.
    pub(crate) fn is_stuck(&self, origin: &Origin) -> bool {
        self.share(origin).late >= calls_max(origin)
    }

    fn share(&self, origin: &Origin) -> Share {
        self.of_origin.get(origin).copied().unwrap_or_default()
    }

    fn count(&mut self, origins: impl IntoIterator<Item = Origin>, is_late: bool) {
        for origin in origins {
            let share = self.of_origin.entry(origin).or_default();
            share.calls += 1;
            share.late += u32::from(is_late);
        }
    }
}

fn calls_max(origin: &Origin) -> u32 {
    match origin {
        _ if planted(Bug::ShareNothing) => u32::MAX,
        Origin::Namespace(_) => NAMESPACE_CALLS_MAX,
        Origin::Owner(..) => OWNER_CALLS_MAX,
    }
}

impl Binder {
    /// Counts the open calls and the bindings of unknown outcome, and how many calls can start now.
    pub(crate) fn load(&self, credit: Credit, now: Instant) -> Load {
        let mut load = Load { slow_at: now.plus(SLOW_AFTER), ..Load::default() };
        let mut quick = 0;
        for call in self.calls.open().filter(|call| !call.origins.is_empty()) {
            let slow_at = call.sent.plus(SLOW_AFTER);
            let is_slow = slow_at <= now;
            if !is_slow {
                quick += 1;
                load.next_slow = Some(load.next_slow.map_or(slow_at, |next| next.min(slow_at)));
            }
            load.count(call.origins.iter().cloned(), is_slow);
        }
        for binding in self.bindings.awake().filter(|binding| binding.state.is_in_doubt()) {
            load.in_doubt += 1;
            // Add only paused bindings. The loop above has counted those with an open call.
            if matches!(binding.state, BindingState::Waiting { .. }) {
                load.count(Origin::of(&binding.pod), true);
            }
        }
        if load.in_doubt < IN_DOUBT_MAX {
            load.room = credit.binds.min(CALLS_MAX.saturating_sub(quick));
        }
        load
    }
}
