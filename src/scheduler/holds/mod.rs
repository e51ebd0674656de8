//! Holds keep room on a node for a member that is not there yet. `docs/reference/holds.md` has the
//! rules.
//!
//! A hold counts twice. Quorate's own decisions see a stand-in in the snapshot, and kube-scheduler
//! sees a gated pod with a nomination. Each turn checks all holds against the cluster, so no caller
//! has to release one.

mod hold;
mod manifest;
mod pods;
mod purposes;
mod yielding;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use self::hold::{Hold, Progress, covers};
pub(crate) use self::manifest::manifest;
use self::pods::HoldPods;
use super::binder::OpenCalls;
use super::placeholders::{PlaceholderSettings, Placeholders};
use super::{Change, Reply, Scheduler};
use crate::api;
use crate::api::hold::{HeldRoom, Purpose};
use crate::metrics;
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::PodInfo;

/// The most holds for restarts and volumes. With the spare ones for preemption, and two for each of
/// 16 moves, there are at most 256.
const HOLDS_MAX: usize = 208;
/// The most for the members of one namespace.
const OF_NAMESPACE_MAX: usize = 64;
/// With so many holds in the cluster, the rest is left to the namespaces that have only a few.
const CROWDED_FROM: usize = 128;
const OF_NAMESPACE_IF_CROWDED_MAX: usize = 8;
/// Preemption may exceed each limit by so many, because it evicts pods in vain without a hold.
const SPARE_FOR_PREEMPTION: usize = 16;
const AT_LIMIT: &str = "the limit on holds is reached";

/// The settings of `quorate run --hold-namespace`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct HoldSettings {
    pub namespace: Str,
    /// Placeholders beside the holds. Those of repair replace them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placeholders: Option<PlaceholderSettings>,
}

/// Whether kube-scheduler respects a hold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HoldState {
    /// Not yet. Nothing may be evicted for the member.
    Pending,
    Set {
        since: Instant,
    },
    /// It does not, for this reason, and nothing waits for that to change.
    Failed(Str),
}

/// All holds.
#[derive(Debug, Default)]
pub(super) struct Holds {
    table: Table,
    /// None if holds get no pods. Moves then keep their room only from Quorate's own pods.
    pods: Option<HoldPods>,
    /// The pods that have left their nodes since the last turn.
    departures: BTreeMap<PodKey, Arc<PodInfo>>,
    /// When the next hold ends, if nothing happens before.
    next_end: Option<Instant>,
    /// Whether the metric shows any hold.
    is_any_reported: bool,
}

/// The holds by member and node.
type Table = BTreeMap<(PodKey, Str), Hold>;

impl Holds {
    pub(super) fn has(&self, member: &PodKey, node: &Str) -> bool {
        self.get(member, node).is_some()
    }

    /// The node of a member's previous pod, while it is held.
    pub(super) fn old_node_of(&self, member: &PodKey) -> Option<&Str> {
        let holds = self.table.range((member.clone(), Str::default())..).map(|(_, it)| &it.room);
        let mut own = holds.take_while(|room| room.member == *member);
        own.find(|room| room.purpose == Purpose::Restart).map(|room| &room.node)
    }

    pub(super) fn state(&self, member: &PodKey, node: &Str) -> HoldState {
        match (&self.pods, self.get(member, node)) {
            (None, _) => HoldState::Failed("holds are turned off".into()),
            (_, None) => HoldState::Failed(AT_LIMIT.into()),
            (_, Some(hold)) => hold.progress.state.clone(),
        }
    }

    /// Whether preemption for a pod should wait until earlier ones of its namespace free a hold.
    pub(super) fn is_busy_for(&self, member: &PodKey) -> bool {
        let mut beside = self.of_namespace(&member.namespace);
        !self.has_slot(&member.namespace, Purpose::Preemption)
            && beside.clone().all(|hold| hold.room.member != *member)
            && beside.any(|hold| hold.room.purpose == Purpose::Preemption)
    }

    fn get(&self, member: &PodKey, node: &Str) -> Option<&Hold> {
        self.table.get(&(member.clone(), node.clone()))
    }

    fn of_namespace<'a>(&'a self, namespace: &'a Str) -> impl Iterator<Item = &'a Hold> + Clone {
        let first = (PodKey::new(namespace.clone(), ""), Str::default());
        let holds = self.table.range(first..).map(|(_, hold)| hold);
        holds.take_while(move |hold| hold.room.member.namespace == *namespace)
    }

    fn has_slot(&self, namespace: &Str, purpose: Purpose) -> bool {
        let spare = match purpose {
            Purpose::Move => return true,
            Purpose::Preemption => SPARE_FOR_PREEMPTION,
            Purpose::Volume | Purpose::Restart => 0,
        };
        let is_crowded = self.table.len() >= CROWDED_FROM;
        let own_max = if is_crowded { OF_NAMESPACE_IF_CROWDED_MAX } else { OF_NAMESPACE_MAX };

        self.table.len() < HOLDS_MAX + spare
            && self.of_namespace(namespace).count() < own_max + spare
    }

    fn is_half_free(&self, namespace: &Str) -> bool {
        self.table.len() < CROWDED_FROM / 2
            && self.of_namespace(namespace).count() < OF_NAMESPACE_MAX / 2
    }

    /// Takes over the pods of an earlier leader. The next check ends those without a purpose.
    fn adopt(&mut self, now: Instant) {
        let Some(pods) = &mut self.pods else { return };
        for (room, pod) in pods.take_new() {
            let name = pod.key.name.clone();
            match self.table.get_mut(&key_of(&room)) {
                // A standby wants the same holds for restarts, but has created no pods.
                Some(hold) if !pods.has_pod_of(hold) && covers(&pod, &hold.model) => {
                    hold.progress = Progress::new(name);
                }
                Some(_) => {}
                None => {
                    let model = Arc::new(pod.held_member(room.member.clone()));
                    self.table.insert(key_of(&room), Hold::new(room, model, name, now));
                }
            }
        }
    }

    fn report(&mut self) {
        let is_set = |hold: &&Hold| matches!(hold.progress.state, HoldState::Set { .. });
        for purpose in Purpose::ALL {
            let holds = self.table.values().filter(|hold| hold.room.purpose == purpose);
            metrics::holds(purpose, holds.filter(is_set).count());
        }
        self.is_any_reported = !self.table.is_empty();
    }
}

impl Scheduler {
    /// Gives holds their pods. Call it before the first event.
    pub(super) fn turn_on_holds(&mut self, settings: HoldSettings) {
        if self.placeholders.is_none() {
            self.placeholders = settings.placeholders.clone().map(Placeholders::new);
        }
        self.holds.pods = Some(HoldPods::new(settings, self.frameworks.keys()));
    }

    /// None if holds get no pods.
    pub(crate) fn hold_settings(&self) -> Option<&HoldSettings> {
        self.holds.pods.as_ref().map(|pods| &pods.settings)
    }

    /// Holds room for a pod like `model`, if the limits allow it. An earlier hold for the same
    /// member and node gets the new purpose, and keeps its pod if that is large enough.
    pub(super) fn keep_room(&mut self, room: HeldRoom, model: &Arc<PodInfo>, now: Instant) {
        let key = key_of(&room);
        let old = self.holds.table.get(&key);
        let is_off = self.holds.pods.is_none() && room.purpose != Purpose::Move;
        if is_off || old.is_some_and(|old| old.room == room && covers(&old.model, model)) {
            return;
        }
        if old.is_none() && !self.holds.has_slot(&room.member.namespace, room.purpose) {
            return report_failure(&room, Some(model), AT_LIMIT, &mut self.binder.calls, now);
        }

        let identity = format!("{} {} {}", model.uid, room.node, now.0);
        let name = format!("hold-{:016x}", xxh3_64(identity.as_bytes())).into();
        let mut hold = Hold::new(room, model.clone(), name, now);
        if let Some(mut old) = self.holds.table.remove(&key) {
            old.uncount(&mut self.cache.snapshot);
            if covers(&old.model, model) {
                hold.since = old.since;
                hold.progress = old.progress;
            }
        }
        self.holds.table.insert(key, hold);
    }

    /// The pod that gets the room which is held for a member on a node.
    pub(super) fn heir_of(&self, member: &PodKey, node: &Str) -> Option<&Arc<PodInfo>> {
        self.holds.get(member, node)?.heir(&self.cache)
    }

    /// Takes in a change of a pod after the cache has.
    pub(super) fn note_for_holds(&mut self, change: &Change<api::Pod>) {
        if let Some(pods) = &mut self.holds.pods {
            pods.observe(change, &self.cache);
        }
    }

    /// Takes in an answer. Returns whether it was for a hold.
    pub(super) fn on_hold_reply(&mut self, reply: &Reply, now: Instant) -> bool {
        let Holds { table, pods, .. } = &mut self.holds;
        pods.as_mut().is_some_and(|pods| pods.on_reply(reply, table, now))
    }

    /// Begins and ends holds. This comes before any pod is scheduled.
    pub(super) fn update_holds(&mut self, now: Instant) {
        if !self.synced {
            return;
        }
        self.hold_for_restarts(now);
        let may_write = self.binder.calls.may_write(now);
        if may_write {
            self.holds.adopt(now);
        }

        for hold in self.holds.table.values_mut() {
            hold.follow(&self.cache, now);
            self.holds.pods.iter().for_each(|pods| pods.refresh(hold, now));
            if matches!(hold.progress.state, HoldState::Set { .. }) {
                self.waste.resume(&hold.model).iter().for_each(|uid| self.queue.retry(uid));
            }
        }
        let ends = self.holds.table.values().map(|hold| self.end_of(hold).filter(|end| *end > now));
        let ends: Vec<Option<Instant>> = ends.collect();
        self.holds.next_end = ends.iter().flatten().min().copied();

        let mut ends = ends.into_iter();
        let ended = self.holds.table.extract_if(.., |_, _| ends.next().flatten().is_none());
        let ended: Vec<Hold> = ended.map(|(_, hold)| hold).collect();
        for mut hold in ended {
            if let Some(pod) = hold.uncount(&mut self.cache.snapshot) {
                self.wake_after_removal(&pod, now);
            }
        }

        if may_write {
            self.hold_for_moves(now);
        }
        self.count_holds();
    }

    /// Brings the stand-ins up to date. Call it after a pod has got or lost a node.
    pub(super) fn count_holds(&mut self) {
        hold::count(self.holds.table.values_mut(), &mut self.cache);
    }

    /// Creates and deletes the pods of holds. Returns when to call again.
    pub(super) fn send_holds(&mut self, now: Instant) -> Option<Instant> {
        let Holds { table, pods, next_end, is_any_reported, .. } = &mut self.holds;
        let is_idle = table.is_empty() && pods.as_ref().is_none_or(HoldPods::is_empty);
        if !self.synced || (is_idle && !*is_any_reported) {
            return None;
        }

        let calls = &mut self.binder.calls;
        let due = pods.as_mut().and_then(|pods| pods.reconcile(table, &self.cache, calls, now));
        let due = due.into_iter().chain(*next_end).min();
        self.holds.report();
        due
    }
}

/// Says that room is not held, also in an event of the member if it has a `pod`.
fn report_failure(
    room: &HeldRoom,
    pod: Option<&Arc<PodInfo>>,
    cause: &str,
    calls: &mut OpenCalls,
    now: Instant,
) {
    let HeldRoom { member, node, .. } = room;
    metrics::hold_failed();
    tracing::warn!(pod = %member, %node, %cause, "Room is not held.");
    if let Some(pod) = pod {
        let text = format!("other schedulers may take the room on node {node}: {cause}");
        calls.record(pod, "Warning", "HoldFailed", "Scheduling", &text, now);
    }
}

fn key_of(room: &HeldRoom) -> (PodKey, Str) {
    (room.member.clone(), room.node.clone())
}
