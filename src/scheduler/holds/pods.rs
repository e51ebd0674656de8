//! Makes the pods in the namespace of holds match the holds that Quorate wants.
//!
//! ```text
//!  wanted ─▶ created ─▶ the watch shows it ─▶ nominated ─▶ set ─▶ not wanted ─▶ deleted
//! ```
//!
//! Each call follows from what the watch shows, and can be repeated without harm.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::hold::{Hold, Step};
use super::{HoldSettings, HoldState, Table, manifest, report_failure};
use crate::api::hold::{HOLD, HeldRoom};
use crate::api::{self, Change};
use crate::cache::Cache;
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::binder::OpenCalls;
use crate::scheduler::{EffectId, Op, Outcome, RepairOp, Reply};
use crate::snapshot::PodInfo;

/// The most calls without an answer. A webhook that hangs must leave connections for bindings.
const OPEN_CALLS_MAX: usize = 32;
/// A call whose result the watch does not show by then is sent again.
const SHOWN_WITHIN: Duration = Duration::from_secs(5);
/// The pause after a call that got lost.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// The pause after a conflict. Each creation writes to the quota of the namespace, if it has one.
const CONFLICT_PAUSE: Duration = Duration::from_millis(50);
/// After so many calls or so much time, nothing waits for the hold any more. It needs two calls.
const QUICK_CALLS_MAX: u32 = 20;
const PENDING_MAX: Duration = Duration::from_secs(20);
/// The pause between the calls for a hold that has failed.
const FAILURE_PAUSE: Duration = Duration::from_secs(30);
/// The longest value of a label.
const LABEL_LENGTH_MAX: usize = 63;

/// The pods of one scheduler in the namespace of holds.
#[derive(Debug)]
pub(super) struct HoldPods {
    pub settings: HoldSettings,
    /// The values of the label that mark a hold as ours. New holds get the first one.
    labels: Vec<Str>,
    /// What the watch shows, by name.
    shown: BTreeMap<Str, ShownPod>,
    /// The calls without an answer, each with the name of its pod.
    open: BTreeMap<EffectId, (Str, Step)>,
}

#[derive(Debug)]
struct ShownPod {
    pod: Arc<PodInfo>,
    /// None if somebody has damaged the annotations.
    room: Option<HeldRoom>,
    /// Whether this process has looked at the pod as the leader.
    is_adopted: bool,
    /// When the next call to remove it may be sent.
    removal_due: Instant,
}

impl HoldPods {
    pub(super) fn new<'a>(settings: HoldSettings, profiles: impl Iterator<Item = &'a Str>) -> Self {
        let label = |name: &Str| {
            let start: String = name.chars().take(LABEL_LENGTH_MAX).collect();
            start.trim_end_matches(['-', '.', '_']).into()
        };
        let labels = profiles.map(label).collect();
        Self { settings, labels, shown: BTreeMap::new(), open: BTreeMap::new() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.shown.is_empty()
    }

    /// Takes in a change after the cache has. The cache knows which version is the newest.
    pub(super) fn observe(&mut self, change: &Change<api::Pod>, cache: &Cache) {
        let key = change.key();
        if key.namespace != self.settings.namespace {
            return;
        }

        let is_ours =
            |pod: &&Arc<PodInfo>| pod.labels.get(HOLD).is_some_and(|by| self.labels.contains(by));
        let pod = cache.uid_of(&key).and_then(|uid| cache.pod(uid)).filter(is_ours).cloned();
        let known = self.shown.remove(&key.name);
        let Some(pod) = pod else { return };

        let shown = match (known.filter(|known| known.pod.uid == pod.uid), change) {
            (Some(known), _) => ShownPod { pod, ..known },
            (None, Change::Upsert(object)) => {
                let room = HeldRoom::of(object);
                ShownPod { pod, room, is_adopted: false, removal_due: Instant::default() }
            }
            (None, Change::Delete { .. }) => return,
        };
        self.shown.insert(key.name, shown);
    }

    /// The pods that this process has not looked at as the leader yet.
    pub(super) fn take_new(&mut self) -> Vec<(HeldRoom, Arc<PodInfo>)> {
        let new = self.shown.values_mut().filter(|shown| !shown.is_adopted);
        let new = new.filter_map(|shown| {
            shown.is_adopted = true;
            Some((shown.room.clone().filter(|_| !shown.pod.terminating)?, shown.pod.clone()))
        });
        new.collect()
    }

    /// Whether the watch shows the pod of a hold.
    pub(super) fn has_pod_of(&self, hold: &Hold) -> bool {
        self.shown.contains_key(&hold.progress.pod_name)
    }

    /// Brings the state of a hold up to date with the watch.
    pub(super) fn refresh(&self, hold: &mut Hold, now: Instant) {
        let progress = &mut hold.progress;
        let shown = self.shown.get(&progress.pod_name);
        let is_set = shown.is_some_and(|shown| shown.pod.nominated_node == hold.room.node);
        let is_overdue = progress.calls >= QUICK_CALLS_MAX
            || progress.unset_since.is_some_and(|since| now.since(since) >= PENDING_MAX);

        match (&progress.state, is_set) {
            (HoldState::Set { .. }, true) | (HoldState::Failed(_), false) => {}
            (_, true) => {
                progress.state = HoldState::Set { since: now };
                progress.last = None;
                progress.unset_since = None;
            }
            (_, false) if is_overdue => {
                progress.state = HoldState::Failed("the hold could not be set in time".into());
            }
            // Somebody may have deleted the pod, or kube-scheduler has preempted on its node.
            (_, false) => progress.state = HoldState::Pending,
        }
    }

    /// Sends the calls that are missing. Returns when to call again.
    pub(super) fn reconcile(
        &mut self,
        holds: &mut Table,
        cache: &Cache,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Option<Instant> {
        let mut times = Vec::new();
        for hold in holds.values_mut() {
            times.extend(self.set(hold, calls, now));
            report_once(hold, cache, calls, now);
        }
        times.extend(self.remove_unwanted(holds, calls, now));

        // A call that is overdue waits for the answer to another one.
        times.into_iter().filter(|due| *due > now).min()
    }

    /// Takes in an answer. Returns whether it was for a hold.
    pub(super) fn on_reply(&mut self, reply: &Reply, holds: &mut Table, now: Instant) -> bool {
        let Some((name, step)) = self.open.remove(&reply.id) else { return false };
        let (pause, is_refused) = match (&reply.outcome, step) {
            (Outcome::Refused { code: 409, .. }, Step::Create)
                if !reply.message.contains("already exists") =>
            {
                (CONFLICT_PAUSE, false)
            }
            // The pod exists already, or not any more. The watch will show it.
            (Outcome::Applied(_) | Outcome::Refused { code: 409, .. }, _)
            | (Outcome::Refused { code: 404, .. }, Step::Nominate | Step::Remove) => return true,
            (Outcome::Refused { code: 429, .. }, _) => (SHOWN_WITHIN, false),
            (Outcome::Refused { .. }, _) => (FAILURE_PAUSE, true),
            (Outcome::NotSent | Outcome::Unknown, _) => (RETRY_PAUSE, false),
        };

        if step == Step::Remove {
            self.shown.entry(name).and_modify(|shown| shown.removal_due = now.plus(pause));
            return true;
        }
        let mut all = holds.values_mut().map(|hold| &mut hold.progress);
        let Some(progress) = all.find(|progress| progress.pod_name == name) else { return true };
        let is_last = progress.last.is_some_and(|(last, _)| last == step);
        if is_last && progress.state == HoldState::Pending {
            progress.last = Some((step, now.plus(pause)));
            if is_refused {
                progress.state = HoldState::Failed(reply.cause().into());
            }
        }
        true
    }

    /// Takes the next step for one hold. Returns when the step after that is due.
    fn set(&mut self, hold: &mut Hold, calls: &mut OpenCalls, now: Instant) -> Option<Instant> {
        let Hold { room, model, progress, .. } = hold;
        let shown = self.shown.get(&progress.pod_name).map(|shown| &shown.pod);
        if matches!(progress.state, HoldState::Set { .. }) {
            return None;
        }

        let step = if shown.is_some() { Step::Nominate } else { Step::Create };
        let is_slow = progress.calls >= QUICK_CALLS_MAX;
        let due = progress.last.filter(|(last, _)| *last == step || is_slow).map(|(_, due)| due);
        if due.is_some_and(|due| now < due) || self.open.len() >= OPEN_CALLS_MAX {
            return due;
        }

        let pod = PodKey::new(self.settings.namespace.clone(), progress.pod_name.clone());
        let op = match shown {
            Some(shown) => Op::Nominate { pod, uid: shown.uid.clone(), node: room.node.clone() },
            None => {
                let template = &model.template;
                let label = self.labels.first()?;
                let requests = &template.usage.requested;
                let manifest = manifest(&pod, label, room, requests, &template.priority_class);
                Op::Repair(RepairOp::CreateHold { pod, manifest, priority: template.priority })
            }
        };
        self.open.insert(calls.send_unshared(op, now), (progress.pod_name.clone(), step));

        progress.calls += 1;
        progress.unset_since.get_or_insert(now);
        let pause = if progress.state == HoldState::Pending { SHOWN_WITHIN } else { FAILURE_PAUSE };
        progress.last = Some((step, now.plus(pause)));
        Some(now.plus(pause))
    }

    /// Returns when each of these pods is due again.
    fn remove_unwanted(
        &mut self,
        holds: &Table,
        calls: &mut OpenCalls,
        now: Instant,
    ) -> Vec<Instant> {
        let wanted: BTreeSet<&Str> = holds.values().map(|hold| &hold.progress.pod_name).collect();
        let mut times = Vec::new();
        for (name, shown) in self.shown.iter_mut().filter(|(name, _)| !wanted.contains(name)) {
            // A pod that has become too small stays until the larger one is set.
            let successor = shown.room.as_ref().and_then(|room| holds.get(&super::key_of(room)));
            if successor.is_some_and(|hold| !matches!(hold.progress.state, HoldState::Set { .. })) {
                continue;
            }

            let pod = shown.pod.key.clone();
            let uid = shown.pod.uid.clone();
            let op = match (shown.pod.terminating, shown.pod.nominated_node.is_empty()) {
                (false, _) => Op::DeletePod { pod, uid },
                // A finalizer keeps the pod, but must not keep the room.
                (true, false) => Op::Nominate { pod, uid, node: Str::default() },
                (true, true) => continue,
            };
            if shown.removal_due <= now && self.open.len() < OPEN_CALLS_MAX {
                shown.removal_due = now.plus(SHOWN_WITHIN);
                self.open.insert(calls.send_unshared(op, now), (name.clone(), Step::Remove));
            }
            times.push(shown.removal_due);
        }
        times
    }
}

/// Tells the member once that its hold has failed.
fn report_once(hold: &mut Hold, cache: &Cache, calls: &mut OpenCalls, now: Instant) {
    let HoldState::Failed(cause) = &hold.progress.state else { return };
    if !std::mem::replace(&mut hold.progress.is_failure_reported, true) {
        let pod = hold.heir(cache).or_else(|| cache.pod(&hold.room.predecessor));
        report_failure(&hold.room, pod, cause, calls, now);
    }
}
