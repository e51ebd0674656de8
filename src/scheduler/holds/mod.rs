//! Holds keep room on a node for a member that is not there yet. See `docs/reference/holds.md`.
//!
//! A hold has two forms. Quorate sees a nominated copy of the member in its snapshot, and
//! kube-scheduler sees a gated pod with a nomination. The scheduling loop regularly checks all
//! holds and ends those no longer needed, so no caller has to release a hold.

mod backlog;
mod counting;
mod hold;
mod limits;
mod line;
mod orders;
mod overlap;
mod passing;
mod properties;
mod purposes;
mod raising;
mod securing;
mod starting;
mod successors;
mod volumes;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use self::hold::{Hold, covers};
use self::line::Line;
use self::properties::Properties;
pub(super) use self::securing::{Arrivals, Stage};
use self::successors::Readiness;
use super::Scheduler;
pub(super) use super::own_pods::OrderState as HoldState;
use super::own_pods::report_failure;
use super::placeholders::{PlaceholderSettings, Placeholders};
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::own_pod::OwnPodKind;
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::PodInfo;

/// Time added between checks of the holds, per hold for a binding beyond `WITHOUT_PAUSE_MAX`. A
/// check reads all holds, which is too costly for each of a burst's hundreds of events a second.
const PAUSE_FOR_HOLD: Duration = Duration::from_micros(500);
const WITHOUT_PAUSE_MAX: usize = 8;
/// Caps the pause from `PAUSE_FOR_HOLD`, so that a hold's API calls still follow in quick order.
const PAUSE_MAX: Duration = Duration::from_millis(60);
/// The pause between checks of the holds, per hold beyond `CROWD_FROM`. It is several times the
/// cost of checking one hold, so that very many holds still leave time for scheduling.
const PAUSE_IN_CROWD: Duration = Duration::from_micros(100);
const CROWD_FROM: usize = 256;
pub(super) const AT_LIMIT: &str = "the limit on holds is reached";

/// The settings of `quorate run --hold-namespace`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct HoldSettings {
    pub namespace: Str,
    /// The PriorityClass for holds that must outrank their member. If "", no hold does so.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    pub priority_class: Str,
    /// The settings for placeholders. If repair has its own, those are used instead.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub placeholders: Option<PlaceholderSettings>,
}

/// All holds.
#[derive(Debug, Default)]
pub(super) struct Holds {
    table: BTreeMap<HoldKey, Hold>,
    /// None if hold pods are disabled. A move's hold then blocks only pods that Quorate schedules.
    settings: Option<HoldSettings>,
    /// The pods that began terminating or were deleted since the holds were last checked.
    departures: BTreeMap<PodKey, Arc<PodInfo>>,
    /// By node, the times and uids of the pods that other schedulers have bound there since a pod
    /// last left it, while Quorate had pending pods. Their room was free all at once.
    newcomers: BTreeMap<Str, Vec<(Instant, Str)>>,
    /// When the next hold ends, if nothing happens before.
    next_end: Option<Instant>,
    /// Counts the changes to cluster objects, to detect that a cached decision is outdated.
    pub changes: u64,
    /// Whether holds existed at the last `order_pods`. If so, their pods and metric need updating.
    has_orders: bool,
    pub line: Line,
    /// The holds that the last check ended because their member is bound. Their pods can be reused.
    served: Vec<Hold>,
    /// When a check last added a hold to `served`.
    last_served: Option<Instant>,
    /// The earliest time at which the holds are checked against the cluster again.
    next_check: Instant,
    /// The earliest time at which all pending pods are searched for new volumes again.
    next_search: Instant,
    /// Until this time, no further hold gets the high priority: the API server refused such a pod.
    raises_from: Instant,
    pub readiness: Readiness,
    pub recount: Recount,
}

/// Which holds the next count looks at.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Recount {
    /// An event can change any hold.
    #[default]
    All,
    /// The decisions of a turn begin.
    AllOnce,
    /// No event arrives between these decisions, so only the nodes that they touch change.
    TouchedNodes,
}

/// The member and the node of a hold.
type HoldKey = (PodKey, Str);

impl Holds {
    /// When to check the holds next. None means now: the pause is over, or a member left its node.
    pub(super) fn paused_until(&self, now: Instant) -> Option<Instant> {
        Some(self.next_check).filter(|next| now < *next && self.departures.is_empty())
    }

    pub(super) fn has(&self, member: &PodKey, node: &Str) -> bool {
        self.get(member, node).is_some()
    }

    /// The state of a hold. While the hold is pending, nothing may be evicted for its member. None
    /// if the hold has not begun.
    pub(super) fn state(&self, member: &PodKey, node: &Str) -> Option<HoldState> {
        match &self.settings {
            None => Some(HoldState::Failed("holds are turned off".into())),
            Some(_) => self.get(member, node).map(|hold| hold.state.clone()),
        }
    }

    /// The members whose holds require a pending pod. Yields nothing until the next check is due.
    pub(super) fn pending_members(&self, now: Instant) -> impl Iterator<Item = &PodKey> {
        let holds = self.table.values().filter(move |hold| {
            // A hold for a volume can outlive the pod, because it awaits the pod's successor.
            let needs_pod =
                hold.properties().is_for_pending && hold.room.purpose != Purpose::Volume;
            needs_pod && self.next_check <= now
        });
        holds.map(|hold| &hold.room.member)
    }

    /// The time between two checks of all holds. It grows with the number of holds.
    fn pause(&self) -> Duration {
        let for_bindings = self.table.values().filter(|hold| hold.properties().is_for_binding);
        let in_burst = pause_for(for_bindings.count(), WITHOUT_PAUSE_MAX, PAUSE_FOR_HOLD);
        in_burst.min(PAUSE_MAX).max(pause_for(self.table.len(), CROWD_FROM, PAUSE_IN_CROWD))
    }

    fn get(&self, member: &PodKey, node: &Str) -> Option<&Hold> {
        self.table.get(&(member.clone(), node.clone()))
    }

    /// The key of the hold's current pod. None if hold pods are disabled.
    fn pod_of(&self, hold: &Hold) -> Option<PodKey> {
        let namespace = self.settings.as_ref()?.namespace.clone();
        Some(PodKey::new(namespace, hold.name_of_pod(hold.is_raised())))
    }

    /// The node on which room is held for a member with this purpose.
    pub(super) fn node_of(&self, member: &PodKey, purpose: Purpose) -> Option<&Str> {
        let holds = self.table.range((member.clone(), Str::default())..).map(|(_, it)| &it.room);
        let mut own = holds.take_while(|room| room.member == *member);
        own.find(|room| room.purpose == purpose).map(|room| &room.node)
    }

    fn of_namespace<'a>(&'a self, namespace: &'a Str) -> impl Iterator<Item = &'a Hold> + Clone {
        let first = (PodKey::new(namespace.clone(), ""), Str::default());
        let holds = self.table.range(first..).map(|(_, hold)| hold);
        holds.take_while(move |hold| hold.room.member.namespace == *namespace)
    }
}

impl Scheduler {
    /// Enables hold pods, which make kube-scheduler leave room. Call this before the first event.
    pub(super) fn turn_on_holds(&mut self, settings: HoldSettings) {
        if self.placeholders.is_none() {
            self.placeholders = settings.placeholders.clone().map(Placeholders::new);
        }
        settings.placeholders.iter().for_each(|it| self.keeper.add_namespace(&it.namespace));
        self.keeper.add_namespace(&settings.namespace);
        // No hold pods are needed if Quorate is `default-scheduler`: kube-scheduler does not run.
        self.holds.settings = if self.serves_default_scheduler() { None } else { Some(settings) };
    }

    /// The settings for holds, or None if hold pods are disabled.
    #[cfg(feature = "kubernetes")]
    pub(crate) fn hold_settings(&self) -> Option<&HoldSettings> {
        self.holds.settings.as_ref()
    }

    /// Holds room with `model`'s requests and priority. Only a move's hold may exceed the limits.
    /// Replaces the member's hold on that node, and reuses its pod if size and priority suit.
    pub(super) fn keep_room(&mut self, room: HeldRoom, model: &Arc<PodInfo>, now: Instant) {
        let key = key_of(&room);
        let old = self.holds.table.get(&key);
        let is_essential = Properties::of(room.purpose).is_essential;
        let is_off = self.holds.settings.is_none() && !is_essential;
        if is_off || old.is_some_and(|old| old.room == room && covers(&old.model, model)) {
            return;
        }
        let is_new = old.is_none();
        if is_new && !is_essential && !self.holds.has_slot(&model.key.namespace) {
            let calls = &mut self.binder.calls;
            return report_failure(OwnPodKind::Hold, Some(model), AT_LIMIT, calls, now);
        }

        let served = is_new.then(|| self.take_served_pod(&room, model)).flatten();
        let name = served.unwrap_or_else(|| {
            let identity = format!("{} {} {}", model.uid, room.node, now.0);
            format!("hold-{:016x}", xxh3_64(identity.as_bytes())).into()
        });
        let mut hold = Hold::new(room, model.clone(), name, now);
        if let Some(mut old) = self.holds.table.remove(&key) {
            old.uncount(&mut self.cache.snapshot);
            if covers(&old.model, model) {
                hold.since = old.since;
                hold.pod_name = old.pod_name;
                hold.kept_since = old.kept_since;
            }
            hold.volume_ordered_at = old.volume_ordered_at;
            hold.volume_until = old.volume_until;
        }
        self.cache.snapshot.touch(&key.1);
        self.holds.table.insert(key, hold);
    }

    /// The pod that gets the room which is held for a member on a node.
    pub(super) fn heir_of(&self, member: &PodKey, node: &Str) -> Option<&Arc<PodInfo>> {
        self.holds.get(member, node)?.heir(&self.cache)
    }

    /// Begins and ends holds. The scheduling loop calls this before it schedules pods.
    pub(super) fn update_holds(&mut self, now: Instant) {
        if !self.synced {
            return;
        }
        // A standby tracks restarts too: as the next leader, it could not see the old pod any more.
        self.hold_for_restarts(now);
        let may_write = self.binder.calls.may_write(now);
        if may_write {
            self.holds.adopt(&mut self.keeper, &self.cache, now);
            self.search_for_new_volumes(now);
        }

        // The order matters. `follow` finds each member's pod, and that pod's claims show the new
        // volumes. These decide which holds are counted, and the end of a hold depends on both.
        hold::follow(self.holds.table.values_mut(), &self.cache, &self.holds.readiness, now);
        self.follow_volumes(now);
        self.follow_next_schedulers();
        self.count_holds();
        self.end_needless_holds(now);
        self.holds.next_check = now.plus(self.holds.pause());

        self.call_members_of_open_nodes();
        if may_write {
            self.hold_for_moves(now);
        }
        self.order_holds(now);
        self.resume_preemptions();
    }

    /// Updates the room that holds reserve in the snapshot. Call when a pod gets or loses a node.
    pub(super) fn count_holds(&mut self) {
        let skips_untouched = self.holds.recount == Recount::TouchedNodes;
        counting::count(self.holds.table.values_mut(), &mut self.cache, skips_untouched);
        if self.holds.recount == Recount::AllOnce {
            self.holds.recount = Recount::TouchedNodes;
        }
    }

    /// Requests the hold pods that are needed now. Returns when to call again.
    pub(super) fn order_holds(&mut self, now: Instant) -> Option<Instant> {
        self.count_holds();
        let freed = self.holds.table.values_mut().filter_map(|hold| hold.freed.take());
        freed.collect::<Vec<_>>().iter().for_each(|pod| self.wake_after_removal(pod, now));
        self.decide_raises(now);
        let due = self.holds.order_pods(&mut self.keeper, &self.cache, &self.frameworks, now);
        due.into_iter().chain(self.holds.next_end).min()
    }

    /// Begins the missing holds at new volumes. That reads all pending pods, so the more there are,
    /// the longer is the pause until the next search.
    fn search_for_new_volumes(&mut self, now: Instant) {
        if now < self.holds.next_search {
            return;
        }
        self.hold_for_volumes(now);
        let pause = pause_for(self.pending.records.len(), CROWD_FROM, PAUSE_IN_CROWD);
        self.holds.next_search = now.plus(pause);
    }

    /// Ends the holds that are no longer needed or whose time is over, and notes the next end.
    fn end_needless_holds(&mut self, now: Instant) {
        // Judge all holds before any ends, because the end of one can depend on the others.
        let mut needless = Vec::new();
        let mut later_ends = Vec::new();
        for (key, hold) in &self.holds.table {
            match self.end_of(hold) {
                Some(end) if now < end => later_ends.push(end),
                _ => needless.push(key.clone()),
            }
        }
        self.holds.next_end = later_ends.into_iter().min();

        self.holds.served.clear();
        for key in &needless {
            if let Some(hold) = self.end_hold(key, now)
                && hold.has_served(&self.cache)
            {
                self.holds.served.push(hold);
                self.holds.last_served = Some(now);
            }
        }
    }

    /// Retries the pods whose preemption has stopped for lack of holds, once a hold is set again.
    fn resume_preemptions(&mut self) {
        for hold in self.holds.table.values() {
            if matches!(hold.state, HoldState::Set { .. }) {
                for uid in self.waste.resume(&hold.model) {
                    self.queue.retry(&uid);
                }
            }
        }
    }

    /// Ends the purpose of a hold. If a new volume needs the room, the hold stays for that.
    fn give_up_hold(&mut self, key: &HoldKey, now: Instant) {
        let Some(hold) = self.holds.table.get_mut(key) else { return };
        self.cache.snapshot.touch(&key.1);
        if hold.properties().outlasts_purpose {
            hold.room.purpose = Purpose::Volume;
            hold.changed = now;
        } else {
            self.end_hold(key, now);
        }
    }

    fn end_hold(&mut self, key: &HoldKey, now: Instant) -> Option<Hold> {
        let mut hold = self.holds.table.remove(key)?;
        self.cache.snapshot.touch(&key.1);
        hold.uncount(&mut self.cache.snapshot);
        hold.freed.take().iter().for_each(|pod| self.wake_after_removal(pod, now));
        Some(hold)
    }
}

/// The pause that `count` things need, of which the `first` need none.
fn pause_for(count: usize, first: usize, each: Duration) -> Duration {
    each * u32::try_from(count.saturating_sub(first)).unwrap_or(u32::MAX)
}

fn key_of(room: &HeldRoom) -> HoldKey {
    (room.member.clone(), room.node.clone())
}
