//! Which databases repair looks at, and when. A cluster in which nothing changes costs no work.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use super::Context;
use crate::groups::GroupKey;
use crate::model::{Instant, Str};
use crate::placement::GroupStanding;
use crate::snapshot::Snapshot;

/// The delay from a change to the next search for moves, so that one search covers many changes.
const ROUND_DELAY: Duration = Duration::from_secs(30);
/// Replaces `ROUND_DELAY` after a pod first fails to find a node, or a Move changes.
const URGENT_DELAY: Duration = Duration::from_secs(1);
/// The most groups checked in one pass of the scheduler loop, so that pending pods are not delayed.
const CHECKED_MAX: usize = 16;

/// A problem that repair should fix.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// A pending member, by its uid.
    Room(Str),
    /// A group that would stop working if one failure domain were lost.
    Spread(GroupKey),
}

/// The groups and pending members that repair has to look at, and when.
#[derive(Debug, Default)]
pub(super) struct Agenda {
    /// When the next search for moves starts. None if no search is scheduled.
    pub due: Option<Instant>,
    /// The groups that may have changed since they were checked.
    changed: BTreeSet<GroupKey>,
    is_all_changed: bool,
    /// The groups that losing one failure domain would stop. Each is skipped until the given time.
    exposed: BTreeMap<GroupKey, Instant>,
    /// The problems that the current search for moves has not looked at yet.
    pub round: VecDeque<Need>,
}

impl Agenda {
    /// Schedules a search for moves, because a change in the cluster can make a move possible.
    pub(super) fn note_change(&mut self, now: Instant) {
        self.wake_at(now.plus(ROUND_DELAY));
    }

    pub(super) fn hurry(&mut self, now: Instant) {
        self.wake_at(now.plus(URGENT_DELAY));
    }

    pub(super) fn wake_at(&mut self, at: Instant) {
        self.due = Some(self.due.map_or(at, |due| due.min(at)));
    }

    pub(super) fn note_groups<'a>(&mut self, keys: impl Iterator<Item = &'a GroupKey>) {
        self.changed.extend(keys.cloned());
    }

    pub(super) fn note_all(&mut self) {
        self.is_all_changed = true;
    }

    /// Skips a group until this time, unless the group changes.
    pub(super) fn rest(&mut self, key: &GroupKey, until: Instant) {
        self.exposed.entry(key.clone()).and_modify(|rest| *rest = until);
    }

    /// Checks a batch of changed groups for bad spread. Returns true if none is left to check.
    pub(super) fn check_changed(&mut self, context: &Context<'_>) -> bool {
        let view = context.view();
        if std::mem::take(&mut self.is_all_changed) {
            let all = view.snapshot().groups().iter().map(|(key, _)| key);
            self.changed.extend(all.chain(self.exposed.keys()).cloned());
        }

        for _ in 0..CHECKED_MAX {
            let Some(key) = self.changed.pop_first() else { break };
            let has_ours = view.group(&key).voters().any(|one| context.is_enabled_for(&one.pod));
            let group =
                has_ours.then(|| GroupStanding::of(&view, &context.domains, &key)).flatten();

            if group.is_some_and(|group| context.is_exposed(&group)) {
                self.exposed.insert(key, Instant::default());
            } else {
                self.exposed.remove(&key);
            }
        }
        self.changed.is_empty()
    }

    /// Queues `pending` members and badly spread groups. Returns those plus the postponed groups.
    pub(super) fn begin_round(&mut self, pending: Vec<Str>, now: Instant) -> BTreeSet<Need> {
        self.due = None;
        let due = self.exposed.iter().filter(|(_, rest)| **rest <= now);
        let spread = due.map(|(key, _)| Need::Spread(key.clone()));
        self.round = pending.into_iter().map(Need::Room).chain(spread).collect();

        let all = self.exposed.keys().cloned().map(Need::Spread);
        all.chain(self.round.iter().cloned()).collect()
    }
}

impl Need {
    /// Whether the need is about the pod with this uid.
    pub(super) fn concerns(&self, uid: &Str, snapshot: &Snapshot) -> bool {
        match self {
            Self::Room(pending) => pending == uid,
            Self::Spread(key) => snapshot.groups().of_known(uid).iter().any(|one| one.key == *key),
        }
    }
}
