//! S29: a member that restarts keeps its room against pods of its priority or a lower one.
//!
//! A hold takes two calls, so Quorate answers only for what the leader has known for a while: that
//! the old pod is gone, or that a *competitor* would take the room in that moment. A member that is
//! deleted by force is exempt.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::Checker;
use crate::api;
use crate::api::hold::HeldRoom;
use crate::faults::claims;
use crate::faults::history::{History, StoredObject, StoredWrite, Writer};
use crate::faults::mirror::Mirror;
use crate::faults::pods::{FOREIGN, OURS, is_hold};
use crate::faults::scene::{PodOnNode, fits, holds, is_node_ready};
use crate::model::{Instant, PodKey, Str};

/// How long the leader has to keep a competitor out. A watch lags by up to 2 s without any fault.
const HELD_WITHIN: Duration = Duration::from_secs(3);
/// How long the room is kept for a successor that does not exist, or has a gate. Quorate keeps it
/// for at least 10 s, on a clock that may run at twice the speed.
const SUCCEEDED_WITHIN: Duration = Duration::from_secs(5);

/// The members that have been deleted gracefully, and whose next pod has no node yet.
#[derive(Debug, Default)]
pub(crate) struct RestartRecord(BTreeMap<PodKey, Restart>);

#[derive(Debug)]
struct Restart {
    old: Arc<api::Pod>,
    /// Since when the member has had no pod that could take the room.
    unclaimed_since: Option<Instant>,
    /// The process that has seen the old pod terminate while it was the leader.
    witness: Option<usize>,
    /// Since when that process has known that the room is free.
    vacant_since: Option<Instant>,
    /// Since when it has known each competitor, by uid.
    competitors: BTreeMap<Str, Instant>,
    /// Whether Quorate has asked for a hold, and whether a fault has occurred since the deletion.
    is_asked: bool,
    is_disturbed: bool,
}

impl RestartRecord {
    /// Records a fault. It explains a hold that comes late, but not one that nobody asks for.
    pub(crate) fn note_fault(&mut self) {
        self.0.values_mut().for_each(|restart| restart.is_disturbed = true);
    }

    pub(crate) fn note_refused_hold(&mut self, member: &PodKey) {
        self.0.remove(member);
    }

    pub(super) fn note_hold(&mut self, room: &HeldRoom) {
        if let Some(restart) = self.0.get_mut(&room.member) {
            restart.is_asked |= room.node == *restart.node();
        }
    }

    /// Forgets what a process has known, when it ends or is asked to stop.
    pub(crate) fn note_end(&mut self, process: usize) {
        for restart in self.0.values_mut().filter(|restart| restart.witness == Some(process)) {
            restart.witness = None;
            restart.vacant_since = None;
            restart.competitors.clear();
        }
    }
}

impl Checker {
    /// Records what the leader knows after a turn, and checks that it leaves no room unprotected.
    pub(crate) fn note_competitors(&mut self, process: usize, history: &History, now: Instant) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let Some(workloads) = &self.repair.workloads else { return };
        let mut restarts = std::mem::take(&mut self.restarts.0);
        restarts.retain(|key, restart| {
            let old = mirror.pods.get(key).filter(|it| it.metadata.uid == restart.old.metadata.uid);
            if old.is_some_and(|old| old.metadata.deletion_timestamp.is_some()) {
                restart.witness = Some(process);
            }
            if restart.witness.is_none() {
                return true;
            }
            let placed = self.placed(process, &Str::default(), mirror, history);
            let promised = self.preemption.promised(process);
            let (own, kept): (Vec<_>, Vec<_>) = promised
                .filter(|(_, node)| node == restart.node())
                .partition(|(other, _)| other == key);
            restart.is_asked |= !own.is_empty();
            let kept = kept.into_iter().map(|(other, _)| workloads.pod_of(other, mirror));
            let found = kept.collect::<Option<Vec<_>>>();
            let found = found.and_then(|kept| restart.find_competitors(mirror, &placed, &kept));
            let Some(found) = found else { return false };
            // While the witness is paused, another leader can send the member elsewhere.
            if restart.witness != Some(process) {
                return true;
            }
            restart.vacant_since = restart.vacant_since.or(old.is_none().then_some(now));
            restart.competitors.retain(|uid, _| found.contains(uid));
            for uid in found {
                restart.competitors.entry(uid).or_insert(now);
            }
            true
        });
        // Few runs have a pod that is faster than Quorate, so do not wait for one.
        for (key, restart) in restarts.iter().filter(|(_, it)| it.witness == Some(process)) {
            let is_due = restart.vacant_since.is_some_and(|since| now.since(since) >= HELD_WITHIN);
            self.checks.count_if("S29 vacant", is_due);
            if is_due && !restart.is_asked {
                let text =
                    format!("{key} restarts, and nothing keeps its room on {}", restart.node());
                self.report("S29", text, &[&key.name, restart.node()]);
            }
        }
        self.restarts.0 = restarts;
    }

    /// Follows the restarts of members through a write, and checks each pod that gets a node.
    pub(crate) fn check_restarts(&mut self, write: &StoredWrite, history: &History, now: Instant) {
        self.restarts.0.retain(|key, restart| restart.is_still_claimed(key, history, now));
        let (Some(StoredObject::Pod(old)), Some(StoredObject::Pod(new))) = (&write.old, &write.new)
        else {
            return;
        };
        let is_member = self.repair.workloads.iter().any(|all| all.database_of(new).is_some());
        let is_deleted = old.metadata.deletion_timestamp != new.metadata.deletion_timestamp;
        let has_place = !new.spec.node_name.is_empty() && claims::names(new).next().is_some();
        let is_denied = self.orders.is_without_holds
            || self.preemption.is_denied(&write.key, &new.spec.node_name);
        if is_member && is_deleted && has_place && holds(new) && !is_denied {
            self.restarts.0.insert(write.key.clone(), Restart::of(new));
        }
        if old.spec.node_name == new.spec.node_name {
            return;
        }

        self.restarts.0.remove(&write.key);
        // A fault binds pods of Quorate to random nodes, whatever is held there.
        if new.spec.scheduler_name == OURS && write.by == Writer::Other {
            return;
        }
        let owed = self.restarts.0.iter().filter(|(_, restart)| restart.owes(new, now));
        let owed: Vec<_> = owed.collect();
        self.checks.count_if("S29 taker", !owed.is_empty());
        let robbed = owed.into_iter().find(|(_, restart)| restart.is_robbed(new, history));
        if let Some((key, _)) = robbed {
            let key = key.clone();
            let node = &new.spec.node_name;
            let text = format!("{key} restarts, and its room on {node} goes to {}", write.key);
            self.report("S29", text, &[&key.name, &write.key.name, node]);
        }
    }
}

impl Restart {
    fn of(old: &Arc<api::Pod>) -> Self {
        Self {
            old: old.clone(),
            unclaimed_since: None,
            witness: None,
            vacant_since: None,
            competitors: BTreeMap::new(),
            is_asked: false,
            is_disturbed: false,
        }
    }

    fn node(&self) -> &Str {
        &self.old.spec.node_name
    }

    /// Follows the member's pods. Returns false once it has been without one for too long.
    fn is_still_claimed(&mut self, key: &PodKey, history: &History, now: Instant) -> bool {
        let is_claimed = history.pods.get(key).is_some_and(|pod| {
            pod.metadata.uid == self.old.metadata.uid
                || (pod.spec.scheduling_gates.is_empty()
                    && pod.metadata.deletion_timestamp.is_none())
        });
        let is_in_time = self.unclaimed_since.is_none_or(|it| now.since(it) <= SUCCEEDED_WITHIN);
        self.unclaimed_since = if is_claimed { None } else { self.unclaimed_since.or(Some(now)) };
        is_in_time
    }

    /// Whether Quorate has had the time and the means to keep this pod out of the room.
    fn owes(&self, taker: &api::Pod, now: Instant) -> bool {
        let mut known =
            self.competitors.get(&taker.metadata.uid).into_iter().chain(&self.vacant_since);
        known.any(|since| now.since(*since) >= HELD_WITHIN)
            && taker.priority() <= self.old.priority()
            && !(self.is_asked && self.is_disturbed)
    }

    /// Whether the member had room until `taker` was bound, and has none now.
    fn is_robbed(&self, taker: &api::Pod, history: &History) -> bool {
        let Some(node) = history.nodes.get(&PodKey::new("", self.node().clone())) else {
            return false;
        };
        let scene = history.scene();
        let there = scene.placed.iter().filter(|placed| placed.node == self.node());
        let mut others: Vec<_> = there.map(|placed| placed.pod).collect();
        let is_gone = others.iter().all(|pod| pod.metadata.uid != self.old.metadata.uid);
        let is_taken = is_gone && !fits(&self.old, node, others.iter().copied());
        others.retain(|pod| pod.metadata.uid != taker.metadata.uid);
        is_taken && fits(&self.old, node, others.into_iter())
    }

    /// The uids of the pending pods that fit on the node only in place of the member. None if the
    /// member cannot return there, or is on its way to another node. `kept` are the other pods for
    /// which room is kept on the node.
    fn find_competitors(
        &self,
        mirror: &Mirror,
        placed: &[PodOnNode<'_>],
        kept: &[&api::Pod],
    ) -> Option<BTreeSet<Str>> {
        let member = &*self.old;
        let name = &member.spec.node_name;
        let node = mirror.nodes.get(&PodKey::new("", name.clone()))?;
        let is_own = |pod: &api::Pod| pod.metadata.name == member.metadata.name;
        let goes_elsewhere = placed.iter().any(|it| is_own(it.pod) && it.node != name);
        let can_return = is_node_ready(node)
            && mirror.stores().unready(member, node).is_none()
            && !mirror.ending_namespaces.contains(&member.metadata.namespace);
        if goes_elsewhere || !can_return {
            return None;
        }

        let there = || {
            placed
                .iter()
                .filter(|placed| placed.node == name && !is_hold(&placed.pod.metadata.key()))
        };
        let others = || there().filter(|placed| !is_own(placed.pod));
        let staying = || others().filter(|it| it.pod.metadata.deletion_timestamp.is_none());
        if !fits(member, node, staying().map(|it| it.pod).chain(kept.iter().copied())) {
            return None;
        }
        // Room that is kept for other pods changes who competes with whom.
        let is_closed = node.spec.unschedulable || !node.spec.taints.is_empty();
        let is_ending = there().any(|it| it.pod.metadata.uid == member.metadata.uid);
        if !kept.is_empty() || (is_ending && is_closed) {
            return Some(BTreeSet::new());
        }

        let competitors = mirror.pods.iter().filter(|(key, pod)| {
            // Beside the old pod, a hold would make kube-scheduler preempt one of lower priority.
            let has_victim = || staying().any(|it| it.pod.priority() < pod.priority());
            let sure = others().filter(|it| !it.doubtful).map(|it| it.pod).chain([member]);
            pod.spec.node_name.is_empty()
                && pod.spec.scheduling_gates.is_empty()
                && [FOREIGN, OURS].contains(&&*pod.spec.scheduler_name)
                && key.name != member.metadata.name
                && pod.priority() <= member.priority()
                && !(is_ending && has_victim())
                && fits(pod, node, staying().map(|it| it.pod))
                && !fits(pod, node, sure)
        });
        Some(competitors.map(|(_, pod)| pod.metadata.uid.clone()).collect())
    }
}
