//! The health of the daemon: which kinds have been listed, and how old their state is.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::api::Kind;
use crate::metrics;
use crate::model::Instant;
use crate::watch::SILENCE_MAX;

/// After this long without a turn, the daemon counts as stuck.
const STUCK_AFTER: Duration = Duration::from_secs(120);

/// Written by the feeds, the driver and the elector, and read by the endpoints.
#[derive(Debug, Default)]
pub(super) struct Health {
    feeds: [FeedHealth; Kind::ALL.len()],
    turned: AtomicU64,
    /// Whether a rival may still keep this replica from leading. As long as it is unready for this
    /// reason, a rolling update leaves the old leader alone.
    may_have_rival: AtomicBool,
}

/// The feed of one kind.
#[derive(Debug, Default)]
struct FeedHealth {
    synced: AtomicBool,
    /// When its state was last known to be current.
    heard: AtomicU64,
}

impl Health {
    /// A feed had news.
    pub(super) fn heard(&self, kind: Kind, at: Instant) {
        self.feed(kind).heard.store(at.0, Ordering::Relaxed);
    }

    pub(super) fn synced(&self, kind: Kind) {
        self.feed(kind).synced.store(true, Ordering::Relaxed);
    }

    /// The driver has finished a turn.
    pub(super) fn turned(&self, at: Instant) {
        self.turned.store(at.0, Ordering::Relaxed);
    }

    pub(super) fn set_may_have_rival(&self, may_have_rival: bool) {
        self.may_have_rival.store(may_have_rival, Ordering::Relaxed);
    }

    pub(super) fn is_alive(&self, now: Instant) -> bool {
        now.since(Instant(self.turned.load(Ordering::Relaxed))) < STUCK_AFTER
    }

    /// Why the daemon is not ready: the kinds that have not been listed, or have had no news for
    /// too long. The kinds of admission do not count, because it schedules without them.
    pub(super) fn complaints(&self, now: Instant) -> Vec<String> {
        let complaint = |kind: Kind| {
            if !self.is_synced(kind) {
                Some(format!("{} have not been listed yet", kind.plural()))
            } else if self.is_stale(kind, now) {
                Some(format!("{} have had no news for too long", kind.plural()))
            } else {
                None
            }
        };
        let mut complaints = Vec::from_iter(Kind::WATCHED.iter().copied().filter_map(complaint));
        if self.may_have_rival.load(Ordering::Relaxed) {
            complaints.push("leases have not been listed yet".to_owned());
        }
        complaints
    }

    /// Updates the metrics on the age of each kind.
    pub(super) fn report(&self, now: Instant) {
        for kind in Kind::ALL.iter().copied().filter(|kind| self.is_synced(*kind)) {
            metrics::watch_staleness(kind.plural(), now.since(self.last(kind)));
        }
    }

    fn is_synced(&self, kind: Kind) -> bool {
        self.feed(kind).synced.load(Ordering::Relaxed)
    }

    fn is_stale(&self, kind: Kind, now: Instant) -> bool {
        now.since(self.last(kind)) > SILENCE_MAX
    }

    fn last(&self, kind: Kind) -> Instant {
        Instant(self.feed(kind).heard.load(Ordering::Relaxed))
    }

    fn feed(&self, kind: Kind) -> &FeedHealth {
        &self.feeds[kind as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn second(n: u64) -> Instant {
        Instant(n * 1_000_000_000)
    }

    #[test]
    fn the_daemon_is_ready_if_all_kinds_are_listed_and_fresh() {
        let health = Health::default();
        assert_eq!(health.complaints(second(1)).len(), Kind::WATCHED.len());
        for kind in Kind::WATCHED.iter().copied() {
            health.synced(kind);
            health.heard(kind, second(5));
        }
        health.synced(Kind::ResourceQuota);
        assert_eq!(health.complaints(second(95)), [""; 0]);
        health.heard(Kind::Pod, second(50));
        health.heard(Kind::Node, second(50));
        let complaints = health.complaints(second(96));
        assert_eq!(complaints.len(), Kind::WATCHED.len() - 2);
        assert_eq!(complaints[0], "namespaces have had no news for too long");
    }

    #[test]
    fn the_daemon_is_alive_while_the_scheduler_works() {
        let health = Health::default();
        health.turned(second(10));
        assert!(health.is_alive(second(129)));
        assert!(!health.is_alive(second(130)));
    }
}
