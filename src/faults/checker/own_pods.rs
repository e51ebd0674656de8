//! S23 and S24: holds, placeholders and anchors keep only room and nodes that their members need.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::Checker;
use crate::api;
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::own_pod::MEMBER;
use crate::faults::history::{History, StoredObject, StoredWrite};
use crate::faults::mirror::Mirror;
use crate::faults::pods::{FOREIGN, OURS, is_placeholder};
use crate::faults::scene::{ResourceSum, holds, is_ready};
use crate::model::{Instant, PodKey, Str};

/// How often in a row a useless hold may be renewed. One renewal is allowed, because the hold may
/// have become useless only a moment before.
const RENEWALS_MAX: u32 = 1;
/// How long a hold awaits a pod that the StatefulSet could create.
const SUCCEEDED_WITHIN: Duration = Duration::from_secs(30);
/// The same for a hold from an earlier process, whose successor does not know the controller.
const ADOPTED_WITHIN: Duration = Duration::from_secs(60);
const NO_MEMBER: &str = "has no member";

#[derive(Debug, Default)]
pub(crate) struct OwnPodRecord {
    /// For each process and hold: what is wrong with the hold, how many times in a row the process
    /// has renewed the hold despite that flaw, and when it first did.
    renewals: BTreeMap<(usize, PodKey), (&'static str, u32, Instant)>,
    /// How many processes have started.
    starts: u32,
    /// For each member, the nodes that all processes knew when it got its first placeholder.
    old_nodes: BTreeMap<Str, BTreeSet<Str>>,
    /// The names of deleted nodes. A node that returns under one of these names counts as new.
    deleted_nodes: BTreeSet<Str>,
}

impl OwnPodRecord {
    /// Resets the counts of renewals, because a restarted process starts its time limits again.
    pub(super) fn restarts(&mut self, process: usize) {
        self.renewals.retain(|(other, _), _| *other != process);
        self.starts += 1;
    }
}

impl Checker {
    /// S23: checks that a useless hold is not renewed too often. A process renews a hold every few
    /// seconds while the hold keeps room.
    pub(super) fn check_renewal(&mut self, process: usize, key: &PodKey, now: Instant) {
        let id = (process, key.clone());
        let earlier = self.own_pods.renewals.remove(&id);
        let Some(mirror) = self.mirrors.get(&process) else { return };
        let Some(hold) = mirror.pods.get(key) else { return };
        let Some(flaw) = flaw_of(hold, mirror) else { return };

        let earlier = earlier.filter(|(other, ..)| *other == flaw);
        let (_, count, since) = earlier.unwrap_or((flaw, 0, now));
        self.own_pods.renewals.insert(id, (flaw, count + 1, since));
        self.checks.count("S23");
        let is_overdue = flaw != NO_MEMBER || now.since(since) > self.time_without_member(hold);
        if count >= RENEWALS_MAX && is_overdue {
            self.report("S23", format!("the hold {key} {flaw}"), &[&key.name]);
        }
    }

    /// Starts the counts of S23 again: a process sees only after a jump of its clock, or after a
    /// pause, what has ended in that time.
    pub(crate) fn note_clock_jump(&mut self, process: usize) {
        self.own_pods.renewals.retain(|(other, _), _| *other != process);
    }

    /// Forgets a flaw that has ended. A member or a competitor can come and go between two
    /// renewals, and the second renewal then meets a new flaw.
    pub(super) fn forget_mended_flaws(&mut self, process: usize) {
        let Some(mirror) = self.mirrors.get(&process) else { return };
        self.own_pods.renewals.retain(|(other, key), (flaw, ..)| {
            let current = || flaw_of(mirror.pods.get(key)?, mirror);
            *other != process || current() == Some(flaw)
        });
    }

    /// How long a hold may stay once all siblings of its missing member are ready. The StatefulSet
    /// first waits for the `minReadySeconds` of lower ordinals.
    fn time_without_member(&self, hold: &api::Pod) -> Duration {
        let member = HeldRoom::of(hold).map(|room| room.member);
        let mut databases = self.repair.workloads.iter().flat_map(|all| &all.databases);
        let set = databases.find(|it| it.member_keys().skip(1).any(|key| Some(key) == member));
        let min_ready = set.and_then(|it| it.stateful_set().spec.min_ready_seconds).unwrap_or(0);
        let within = if self.own_pods.starts > 1 { ADOPTED_WITHIN } else { SUCCEEDED_WITHIN };
        within + Duration::from_secs(u64::try_from(min_ready).unwrap_or(0))
    }

    /// S24: checks a newly created placeholder or anchor. Also records deleted nodes.
    pub(super) fn check_node_request(&mut self, write: &StoredWrite, history: &History) {
        if write.kind == api::Kind::Node && write.new.is_none() {
            self.own_pods.deleted_nodes.insert(write.key.name.clone());
        }
        let (None, Some(StoredObject::Pod(pod))) = (&write.old, &write.new) else { return };
        if !is_placeholder(&write.key) {
            return;
        }
        let member = pod.metadata.annotations.get(MEMBER).cloned().unwrap_or_default();
        let is_anchor = !pod.spec.node_name.is_empty();
        self.checks.count(if is_anchor { "S24 anchor" } else { "S24 placeholder" });
        let OwnPodRecord { old_nodes, deleted_nodes, .. } = &mut self.own_pods;

        let flaw = if !is_anchor {
            let is_known =
                |key: &&PodKey| self.mirrors.values().all(|it| it.nodes.contains_key(key));
            let nodes =
                || history.nodes.keys().filter(is_known).map(|key| key.name.clone()).collect();
            old_nodes.entry(member).or_insert_with(nodes);
            let may_run = [OURS, FOREIGN].contains(&&*pod.spec.scheduler_name);
            may_run.then_some("may be bound, and take the room of its member")
        } else {
            let node = &pod.spec.node_name;
            let is_unasked = old_nodes
                .get(&member)
                .is_none_or(|it| it.contains(node) && !deleted_nodes.contains(node));
            is_unasked.then_some("keeps a node that its member has not asked for")
        };
        if let Some(flaw) = flaw {
            self.report("S24", format!("{} {flaw}", write.key), &[&write.key.name]);
        }
    }
}

/// Checks a hold that reserves room for the replacement of a pod. Returns what is wrong with the
/// hold. Returns None if no flaw is found, or if the hold is not for a replacement.
fn flaw_of(hold: &api::Pod, mirror: &Mirror) -> Option<&'static str> {
    let room = HeldRoom::of(hold).filter(|room| !room.predecessor.is_empty())?;
    let offered = ResourceSum::of_node(mirror.nodes.get(&PodKey::new("", room.node.clone()))?);
    let pods = || mirror.pods.values().map(|pod| &**pod).filter(|pod| holds(pod));
    let on_node = || pods().filter(|pod| pod.spec.node_name == room.node);
    let is_leaving = |pod: &api::Pod| {
        pod.metadata.deletion_timestamp.is_some() || pod.metadata.uid == room.predecessor
    };

    if on_node().any(|pod| pod.metadata.uid == room.predecessor) {
        if invites_preemption(hold, &room.node, offered, mirror) {
            return Some("counts beside the old pod, and can get a pod preempted");
        }
        let has_rival = pods().any(|pod| {
            let spec = &pod.spec;
            spec.node_name.is_empty()
                && spec.scheduling_gates.is_empty()
                && spec.scheduler_name == FOREIGN
                && pod.priority() == hold.priority()
        });
        let flaw = "counts beside the old pod, although no pod of its priority is pending";
        return (!has_rival).then_some(flaw);
    }
    if room.purpose != Purpose::Restart {
        return None;
    }

    let Some(member) = mirror.pods.get(&room.member) else {
        let (set, _) = room.member.name.rsplit_once('-')?;
        let is_awaited = |pod: &api::Pod| {
            pod.metadata.name.starts_with(set) && (!is_ready(pod) || is_leaving(pod))
        };
        return (!pods().any(is_awaited)).then_some(NO_MEMBER);
    };
    // The member may preempt pods of lower priority, and repair may displace pods of equal
    // priority. So only pods of higher priority are sure to stay.
    let staying = on_node().filter(|pod| !is_leaving(pod) && pod.priority() > member.priority());
    let taken = staying.map(ResourceSum::of_pod).fold(ResourceSum::of_pod(hold), ResourceSum::plus);
    (!taken.fits(offered)).then_some("keeps room in which its member does not fit")
}

/// Whether a pod with the priority of the hold could gain room on the node by preempting. Every pod
/// that the process may have assigned to this node is counted as taking room there.
fn invites_preemption(hold: &api::Pod, node: &Str, offered: ResourceSum, mirror: &Mirror) -> bool {
    let pods = || mirror.pods.values().map(|pod| &**pod).filter(|pod| holds(pod));
    let is_lower = |pod: &api::Pod| pod.priority() < hold.priority();
    let has_victim = pods().any(|pod| {
        pod.spec.node_name == *node
            && is_lower(pod)
            && pod.metadata.deletion_timestamp.is_none()
            && ResourceSum::of_pod(pod).cpu > 0
    });
    let may_count = |pod: &api::Pod| {
        let is_pending = pod.spec.node_name.is_empty();
        pod.spec.node_name == *node
            || (is_pending && pod.spec.scheduler_name == OURS)
            || (is_pending && pod.status.nominated_node_name == *node)
            || HeldRoom::of(pod).is_some_and(|room| room.node == *node)
    };
    let staying = pods().filter(|pod| may_count(pod) && !is_lower(pod));
    let taken = staying.map(ResourceSum::of_pod).fold(ResourceSum::default(), ResourceSum::plus);
    has_victim && taken.cpu < offered.cpu && taken.memory < offered.memory
}
