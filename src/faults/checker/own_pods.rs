//! S23 and S24: holds, placeholders and anchors keep only room and nodes that their members need.

use std::collections::{BTreeMap, BTreeSet};

use super::Checker;
use crate::api;
use crate::api::hold::{HeldRoom, Purpose};
use crate::api::own_pod::MEMBER;
use crate::faults::history::{History, StoredObject, StoredWrite};
use crate::faults::mirror::Mirror;
use crate::faults::pods::{FOREIGN, OURS, is_placeholder};
use crate::faults::scene::{ResourceSum, holds, is_ready};
use crate::model::{PodKey, Str};

/// How often in a row a useless hold may be renewed. One renewal is allowed, because the hold may
/// have become useless only a moment before.
const RENEWALS_MAX: u32 = 1;
/// How often in a row a hold may be renewed while its member has no pod, and no other member is
/// down or leaving. This many renewals take about a minute in total.
const RENEWALS_WITHOUT_MEMBER_MAX: u32 = 13;

#[derive(Debug, Default)]
pub struct OwnPodRecord {
    /// For each process and hold: what is wrong with the hold, and how many times in a row the
    /// process has renewed the hold despite that flaw.
    renewals: BTreeMap<(usize, PodKey), (&'static str, u32)>,
    /// For each member, the nodes that all processes knew when it got its first placeholder.
    old_nodes: BTreeMap<Str, BTreeSet<Str>>,
    /// The names of deleted nodes. A node that returns under one of these names counts as new.
    deleted_nodes: BTreeSet<Str>,
}

impl OwnPodRecord {
    /// Resets the counts of renewals, because a restarted process starts its time limits again.
    pub(super) fn restarts(&mut self, process: usize) {
        self.renewals.retain(|(other, _), _| *other != process);
    }
}

impl Checker {
    /// S23: checks that a useless hold is not renewed too often. A process renews a hold every few
    /// seconds while the hold keeps room.
    pub(super) fn check_renewal(&mut self, process: usize, key: &PodKey) {
        let id = (process, key.clone());
        let earlier = self.own_pods.renewals.remove(&id);
        let found = self.mirrors.get(&process).and_then(|it| flaw_of(it.pods.get(key)?, it));
        let Some((flaw, most)) = found else { return };

        let count = 1 + earlier.filter(|(other, _)| *other == flaw).map_or(0, |(_, count)| count);
        self.own_pods.renewals.insert(id, (flaw, count));
        if count > most {
            self.report("S23", format!("the hold {key} {flaw}"), &[&key.name]);
        }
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
        let OwnPodRecord { old_nodes, deleted_nodes, .. } = &mut self.own_pods;

        let flaw = if pod.spec.node_name.is_empty() {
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
/// hold, and how many renewals in a row are tolerated despite that flaw. Returns None if no flaw is
/// found, or if the hold is not for a replacement.
fn flaw_of(hold: &api::Pod, mirror: &Mirror) -> Option<(&'static str, u32)> {
    let room = HeldRoom::of(hold).filter(|room| !room.predecessor.is_empty())?;
    let offered = ResourceSum::of_node(mirror.nodes.get(&PodKey::new("", room.node.clone()))?);
    let pods = || mirror.pods.values().map(|pod| &**pod).filter(|pod| holds(pod));
    let on_node = || pods().filter(|pod| pod.spec.node_name == room.node);
    let is_leaving = |pod: &api::Pod| {
        pod.metadata.deletion_timestamp.is_some() || pod.metadata.uid == room.predecessor
    };

    if on_node().any(|pod| pod.metadata.uid == room.predecessor) {
        if invites_preemption(hold, &room.node, offered, mirror) {
            return Some(("counts beside the old pod, and can get a pod preempted", RENEWALS_MAX));
        }
        let has_rival = pods().any(|pod| {
            let spec = &pod.spec;
            spec.node_name.is_empty()
                && spec.scheduling_gates.is_empty()
                && spec.scheduler_name == FOREIGN
                && pod.priority() == hold.priority()
        });
        let flaw = "counts beside the old pod, although no pod of its priority is pending";
        return (!has_rival).then_some((flaw, RENEWALS_MAX));
    }
    if room.purpose != Purpose::Restart {
        return None;
    }

    let Some(member) = mirror.pods.get(&room.member) else {
        let (set, _) = room.member.name.rsplit_once('-')?;
        let is_awaited = |pod: &api::Pod| {
            pod.metadata.name.starts_with(set) && (!is_ready(pod) || is_leaving(pod))
        };
        return (!pods().any(is_awaited)).then_some(("has no member", RENEWALS_WITHOUT_MEMBER_MAX));
    };
    // The member may preempt pods of lower priority, and repair may displace pods of equal
    // priority. So only pods of higher priority are sure to stay.
    let staying = on_node().filter(|pod| !is_leaving(pod) && pod.priority() > member.priority());
    let taken = staying.map(ResourceSum::of_pod).fold(ResourceSum::of_pod(hold), ResourceSum::plus);
    (!taken.fits(offered)).then_some(("keeps room in which its member does not fit", RENEWALS_MAX))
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
