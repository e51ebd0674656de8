//! S29: a member that restarts keeps its room against pods of its priority or a lower one.
//!
//! A hold takes two calls, so Quorate answers only for a *competitor*: a pod of which the leader
//! has known for a while that it would take the room. A member that is deleted by force is gone
//! before it has one.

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
use crate::faults::scene::{PodOnNode, ResourceSum, holds, is_node_ready};
use crate::model::{Instant, PodKey, Str};
use crate::scheduler::RepairOp;
use crate::sim::rules::new_pod;

/// How long the leader has to keep a competitor out. A watch lags by up to 2 s without any fault.
const HELD_WITHIN: Duration = Duration::from_secs(3);
/// How long the room is kept for a successor that does not exist, or has a gate. Quorate keeps it
/// for at least 10 s, on a clock that may run at twice the speed.
const SUCCEEDED_WITHIN: Duration = Duration::from_secs(5);

/// The members that have been deleted gracefully, and whose next pod has no node yet.
#[derive(Debug, Default)]
pub struct RestartRecord(BTreeMap<PodKey, Restart>);

#[derive(Debug)]
struct Restart {
    old: Arc<api::Pod>,
    /// When the old pod was removed.
    gone: Option<Instant>,
    /// The process that has seen the old pod terminate while it was the leader.
    witness: Option<usize>,
    /// Since when that process has known each competitor, by uid.
    competitors: BTreeMap<Str, Instant>,
    /// Whether Quorate has asked for a hold, and whether a fault has occurred since the deletion.
    is_asked: bool,
    is_disturbed: bool,
}

impl RestartRecord {
    /// Records a fault. It explains a hold that comes late, but not one that nobody asks for.
    pub fn note_fault(&mut self) {
        self.0.values_mut().for_each(|restart| restart.is_disturbed = true);
    }

    pub fn note_refused_hold(&mut self, member: &PodKey) {
        self.0.remove(member);
    }

    pub(super) fn note_hold(&mut self, op: &RepairOp) {
        let room = new_pod(op).and_then(|hold| HeldRoom::of(&hold.ok()?));
        if let Some(restart) = room.and_then(|room| self.0.get_mut(&room.member)) {
            restart.is_asked = true;
        }
    }

    /// Forgets what a process has known, when it ends or is asked to stop.
    pub fn note_end(&mut self, process: usize) {
        for restart in self.0.values_mut().filter(|restart| restart.witness == Some(process)) {
            restart.witness = None;
            restart.competitors.clear();
        }
    }
}

impl Checker {
    /// Records which competitors the leader knows after a turn.
    pub fn note_competitors(&mut self, process: usize, history: &History, now: Instant) {
        let Some(mirror) = self.mirrors.get(&process).filter(|it| it.is_listed()) else { return };
        let mut restarts = std::mem::take(&mut self.restarts.0);
        restarts.retain(|key, restart| {
            let old = mirror.pods.get(key).filter(|it| it.metadata.uid == restart.old.metadata.uid);
            if old.is_some_and(|old| old.metadata.deletion_timestamp.is_some()) {
                restart.witness = Some(process);
            }
            if restart.witness != Some(process) {
                return true;
            }
            let placed = self.placed(process, &Str::default(), mirror, history);
            let promised = self.preemption.promised(process);
            let Some(found) = restart.find_competitors(mirror, &placed, promised) else {
                return false;
            };
            restart.competitors.retain(|uid, _| found.contains(uid));
            for uid in found {
                restart.competitors.entry(uid).or_insert(now);
            }
            true
        });
        self.restarts.0 = restarts;
    }

    /// Follows the restarts of members through a write, and checks each pod that gets a node.
    pub fn check_restarts(&mut self, write: &StoredWrite, history: &History, now: Instant) {
        let Some(StoredObject::Pod(old)) = &write.old else { return };
        let Some(StoredObject::Pod(new)) = &write.new else {
            if let Some(restart) = self.restarts.0.get_mut(&write.key) {
                self.checks
                    .count_if("S29", restart.competitors.keys().any(|it| restart.owes(it, now)));
                restart.gone.get_or_insert(now);
            }
            return;
        };
        let is_member = self.repair.workloads.iter().any(|all| all.database_of(new).is_some());
        let is_deleted = old.metadata.deletion_timestamp != new.metadata.deletion_timestamp;
        let has_place = !new.spec.node_name.is_empty() && claims::names(new).next().is_some();
        if is_member && is_deleted && has_place && holds(new) && !self.orders.is_without_holds {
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
        let mut restarts = self.restarts.0.iter();
        let robbed = restarts.find(|(key, restart)| restart.is_robbed(key, new, history, now));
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
            gone: None,
            witness: None,
            competitors: BTreeMap::new(),
            is_asked: false,
            is_disturbed: false,
        }
    }

    /// Whether Quorate has had the time and the means to keep out the pod with this uid.
    fn owes(&self, uid: &Str, now: Instant) -> bool {
        self.competitors.get(uid).is_some_and(|since| now.since(*since) >= HELD_WITHIN)
            && !(self.is_asked && self.is_disturbed)
    }

    /// Whether `taker`, which has just been bound, has taken room that the member still wants.
    fn is_robbed(&self, key: &PodKey, taker: &api::Pod, history: &History, now: Instant) -> bool {
        let name = &self.old.spec.node_name;
        let Some((gone, node)) = self.gone.zip(history.nodes.get(&PodKey::new("", name.clone())))
        else {
            return false;
        };
        let has_successor = history.pods.get(key).is_some_and(|pod| {
            pod.spec.scheduling_gates.is_empty() && pod.metadata.deletion_timestamp.is_none()
        });
        let needed = || history.scene().taken(name).plus(ResourceSum::of_pod(&self.old));
        taker.spec.node_name == *name
            && self.owes(&taker.metadata.uid, now)
            && (has_successor || now.since(gone) <= SUCCEEDED_WITHIN)
            && !needed().fits(ResourceSum::of_node(node))
    }

    /// The uids of the pending pods that fit on the node only in place of the member. None if the
    /// member cannot return there, or is on its way to another node.
    fn find_competitors<'a>(
        &self,
        mirror: &Mirror,
        placed: &[PodOnNode<'_>],
        promised: impl Iterator<Item = &'a (PodKey, Str)>,
    ) -> Option<BTreeSet<Str>> {
        let member = &*self.old;
        let name = &member.spec.node_name;
        let node = mirror.nodes.get(&PodKey::new("", name.clone()))?;
        let is_own = |pod: &api::Pod| pod.metadata.name == member.metadata.name;
        let goes_elsewhere = placed.iter().any(|it| is_own(it.pod) && it.node != name);
        if goes_elsewhere || !is_node_ready(node) || mirror.stores().unready(member, node).is_some()
        {
            return None;
        }

        let there = || {
            placed
                .iter()
                .filter(|placed| placed.node == name && !is_hold(&placed.pod.metadata.key()))
        };
        let others = || there().filter(|placed| !is_own(placed.pod));
        let staying = || others().filter(|it| it.pod.metadata.deletion_timestamp.is_none());
        let fits = |pod: &api::Pod, beside: &mut dyn Iterator<Item = &api::Pod>| {
            let beside = beside.map(ResourceSum::of_pod);
            beside
                .fold(ResourceSum::of_pod(pod), ResourceSum::plus)
                .fits(ResourceSum::of_node(node))
        };
        if !fits(member, &mut staying().map(|it| it.pod)) {
            return None;
        }
        // Room that is promised to other pods changes who competes with whom.
        let mut promised = promised.filter(|(key, _)| key.name != member.metadata.name);
        let is_closed = node.spec.unschedulable || !node.spec.taints.is_empty();
        let is_ending = there().any(|it| it.pod.metadata.uid == member.metadata.uid);
        if promised.any(|(_, held)| held == name) || (is_ending && is_closed) {
            return Some(BTreeSet::new());
        }

        let competitors = mirror.pods.iter().filter(|(key, pod)| {
            // Beside the old pod, a hold would make kube-scheduler preempt one of lower priority.
            let has_victim = || staying().any(|it| it.pod.priority() < pod.priority());
            let mut sure = others().filter(|it| !it.doubtful).map(|it| it.pod).chain([member]);
            pod.spec.node_name.is_empty()
                && pod.spec.scheduling_gates.is_empty()
                && [FOREIGN, OURS].contains(&&*pod.spec.scheduler_name)
                && key.name != member.metadata.name
                && pod.priority() <= member.priority()
                && !(is_ending && has_victim())
                && fits(pod, &mut staying().map(|it| it.pod))
                && !fits(pod, &mut sure)
        });
        Some(competitors.map(|(_, pod)| pod.metadata.uid.clone()).collect())
    }
}
