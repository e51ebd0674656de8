//! Limits repair: moves per member, evictions per namespace, and no moves during a wide outage.

use std::collections::VecDeque;
use std::time::Duration;

use crate::api::Move;
use crate::model::{Instant, PodKey, Str};
use crate::placement::ZONE;
use crate::planted::{Bug, planted};
use crate::snapshot::{NodeIndex, View};

pub(super) const DAY: Duration = Duration::from_secs(24 * 60 * 60);
pub(super) const HOUR: Duration = Duration::from_secs(60 * 60);

/// The pause after a member's first move. Each further move within a day quadruples the pause.
const FIRST_PAUSE: Duration = Duration::from_secs(30);
/// The most moves of one member in a day.
const TRIES_MAX: usize = 6;
/// The most moves that are remembered. Repair starts far fewer in a day.
const REMEMBERED_MAX: usize = 10_000;

/// The moves of the last day, the oldest first.
#[derive(Debug, Default)]
pub(super) struct History(VecDeque<Attempt>);

#[derive(Debug)]
struct Attempt {
    at: Instant,
    member: PodKey,
    /// The namespace of each displaced pod.
    displaced: Vec<Str>,
}

impl History {
    pub(super) fn add(&mut self, object: &Move, now: Instant) {
        while self.0.len() >= REMEMBERED_MAX
            || self.0.front().is_some_and(|oldest| now.since(oldest.at) >= DAY)
        {
            self.0.pop_front();
        }

        let displaced = object.spec.displaced.iter().map(|pod| pod.namespace.clone()).collect();
        self.0.push_back(Attempt { at: now, member: object.pod(), displaced });
    }

    /// When a recently moved member is allowed to move again. None means now.
    pub(super) fn pause_of(&self, member: &PodKey, now: Instant) -> Option<Instant> {
        let own = self.within(DAY, now).filter(|attempt| attempt.member == *member);
        let times: Vec<Instant> = own.map(|attempt| attempt.at).collect();

        let end = match times.len() {
            tries if tries >= TRIES_MAX => times.first()?.plus(DAY),
            tries => times.last()?.plus(FIRST_PAUSE * (1 << (2 * (tries - 1)))),
        };
        (now < end).then_some(end)
    }

    /// How many pods repair has evicted in the last hour to make room for this namespace's members.
    pub(super) fn displaced_by(&self, namespace: &str, now: Instant) -> usize {
        let own = self.within(HOUR, now).filter(|attempt| attempt.member.namespace == namespace);
        own.map(|attempt| attempt.displaced.len()).sum()
    }

    /// How many of this namespace's pods repair has evicted in the last hour to make room.
    pub(super) fn displaced_in(&self, namespace: &str, now: Instant) -> usize {
        let all = self.within(HOUR, now).flat_map(|attempt| &attempt.displaced);
        all.filter(|other| **other == namespace).count()
    }

    /// When the oldest eviction of the last hour stops counting against `evictions_per_hour`.
    pub(super) fn next_relief(&self, now: Instant) -> Option<Instant> {
        let oldest = self.within(HOUR, now).find(|attempt| !attempt.displaced.is_empty())?;
        Some(oldest.at.plus(HOUR))
    }

    fn within(&self, time: Duration, now: Instant) -> impl Iterator<Item = &Attempt> {
        self.0.range(self.0.partition_point(|attempt| now.since(attempt.at) >= time)..)
    }
}

/// Whether a whole zone is down, or more than a tenth of all nodes (and at least two) are down.
pub(super) fn is_wide_outage(view: &View<'_>) -> bool {
    let table = view.nodes();
    let is_down = |node: &NodeIndex| table.info(*node).is_not_ready();
    let down = table.present().iter().filter(is_down).count();
    if down == 0 || planted(Bug::MoveInOutage) {
        return false;
    }

    let zones = view.topology(&ZONE.into());
    (down > 1 && down * 10 > table.present().len())
        || zones.domains().any(|zone| zones.nodes(zone).iter().all(is_down))
}
