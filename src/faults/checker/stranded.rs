//! S25: the other scheduler does not strand a member on a volume that Quorate has ordered. A member
//! is stranded if it fits on no node that reaches its new volume.
//!
//! A stranded pod alone does not prove a violation: its node may have shrunk, or a more
//! important pod may have come. So each order for a volume records which pods its process
//! counted on the node.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use jiff::Timestamp;

use super::Checker;
use crate::api::{self, Object as _};
use crate::faults::claims;
use crate::faults::history::{History, StoredObject, StoredWrite};
use crate::faults::pods::FOREIGN;
use crate::faults::scene::{PodOnNode, ResourceSum, Scene, fits, holds};
use crate::framework::Write;
use crate::model::{PodKey, Str, later};

/// How long the room is kept once the volume exists.
const KEPT_FOR: Duration = Duration::from_secs(15 * 60);

/// The volumes that Quorate has ordered for pods that are still pending.
#[derive(Debug, Default)]
pub(crate) struct OrderRecord {
    /// Whether Quorate runs with an empty `--hold-namespace=`, which turns holds off.
    pub is_without_holds: bool,
    /// The latest request for a volume that Quorate has made for each claim, by the claim's name.
    open: BTreeMap<PodKey, VolumeOrder>,
    /// The members for which the API server has refused a hold.
    refused: BTreeSet<PodKey>,
    /// The uids of the other scheduler's pods whose bindings may have arrived too late for Quorate
    /// to be blamed. After creating a hold, Quorate waits only briefly for bindings that the other
    /// scheduler decided before it saw the hold.
    late: BTreeSet<Str>,
}

#[derive(Debug)]
struct VolumeOrder {
    process: usize,
    pod: PodKey,
    uid: Str,
    node: Str,
    /// The uids of the pods that the process knew to be on the node, or on their way to it.
    known: BTreeSet<Str>,
    /// The allocatable resources of the node, as the process knew them.
    offered: ResourceSum,
    /// Whether the process already knew, when it ordered the volume, that the pod no longer fitted
    /// on the node.
    was_full: bool,
    /// The uids of the pods that the process did not know on the node, and that were bound while
    /// the member still fitted beside them, or had no room without them either. A hold does not
    /// keep such pods out.
    harmless: BTreeSet<Str>,
    /// When the claim got its volume, by the slowest clock.
    fulfilled: Option<Timestamp>,
}

impl OrderRecord {
    pub(crate) fn note_refused_hold(&mut self, member: PodKey) {
        self.refused.insert(member);
    }

    pub(crate) fn note_late_binding(&mut self, uid: &Str) {
        self.late.insert(uid.clone());
    }

    /// Ends the promise for volumes that are 15 minutes old by a process's clock, which can jump.
    pub(crate) fn end_old(&mut self, date: Timestamp, history: &History) {
        self.open.retain(|claim, order| {
            if has_volume(claim, history) {
                order.fulfilled = Some(order.fulfilled.map_or(date, |time| time.min(date)));
            }
            order.fulfilled.is_none_or(|time| date < later(time, KEPT_FOR))
        });
    }

    /// Whether Quorate is to blame if the pod `rival` takes the member's room. Quorate is to blame
    /// only for a pod of the other scheduler, in two cases: a hold should have kept `rival` off the
    /// node, or Quorate knew of `rival` and still ordered the volume for a full node.
    fn is_avoidable(&self, order: &VolumeOrder, member: &api::Pod, rival: &api::Pod) -> bool {
        let uid = &rival.metadata.uid;
        if rival.spec.scheduler_name != FOREIGN || order.harmless.contains(uid) {
            return false;
        }
        if order.known.contains(uid) {
            return order.was_full;
        }
        let can_hold = !self.is_without_holds && !self.refused.contains(&order.pod);
        can_hold && rival.priority() <= member.priority() && !self.late.contains(uid)
    }

    /// Whether the member does not fit on the node for which its volume was ordered, even without
    /// the pods that are ending and those for which Quorate is to blame.
    fn has_no_room(
        &self,
        order: &VolumeOrder,
        member: &api::Pod,
        nodes: &BTreeMap<PodKey, Arc<api::Node>>,
        pods: &BTreeMap<PodKey, Arc<api::Pod>>,
    ) -> bool {
        let there = pods.values().filter(|pod| pod.spec.node_name == order.node && holds(pod));
        let staying = there.filter(|pod| {
            pod.metadata.deletion_timestamp.is_none() && !self.is_avoidable(order, member, pod)
        });
        let node = nodes.get(&PodKey::new("", order.node.clone()));
        node.is_some_and(|node| !fits(member, node, staying.map(|pod| &**pod)))
    }

    /// The names of the other scheduler's pods that strand the member and that Quorate could have
    /// avoided. Returns None unless such pods strand the member.
    fn takers(
        &self,
        order: &VolumeOrder,
        member: &api::Pod,
        history: &History,
    ) -> Option<Vec<Str>> {
        let node = history.nodes.get(&PodKey::new("", order.node.clone()))?;
        let scene = history.scene();
        let is_rival = |placed: &PodOnNode<'_>| placed.pod.spec.scheduler_name == FOREIGN;
        let there = || scene.placed.iter().filter(|placed| *placed.node == order.node);
        let planned = there()
            .filter(|placed| is_rival(placed) || order.known.contains(&placed.pod.metadata.uid))
            .map(|placed| ResourceSum::of_pod(placed.pod))
            .fold(ResourceSum::of_pod(member), ResourceSum::plus);
        if planned.fits(order.offered.max(ResourceSum::of_node(node))) {
            return None;
        }

        let takes = |scene: &Scene<'_>, node: &api::Node| {
            scene.refuses(member, &node.metadata.name).is_none()
                && history.stores().hopeless(member, node).is_none()
        };
        let (takers, others): (Vec<PodOnNode<'_>>, _) = scene.placed.iter().partition(|placed| {
            *placed.node == order.node && self.is_avoidable(order, member, placed.pod)
        });
        let is_stranded = !history.nodes.values().any(|node| takes(&scene, node));
        let without = Scene { nodes: scene.nodes, placed: others };
        let names = takers.iter().map(|placed| placed.pod.metadata.name.clone());
        (is_stranded && takes(&without, node)).then(|| names.collect())
    }
}

impl Checker {
    /// Records an order for a volume when a process decides to select a node for a claim, or to
    /// bind a volume to the claim.
    pub(super) fn note_order(&mut self, process: usize, write: &Write, history: &History) {
        let (Write::SelectNode { claim, .. } | Write::BindVolume { claim, .. }) = write;
        if may_land(write, history)
            && let Some(order) = self.order_for(process, claim, history)
        {
            self.orders.open.insert(claim.clone(), order);
        }
    }

    /// Checks S25 after a write. A pod can become stranded when its claim is bound, or when another
    /// pod gets a node.
    pub(super) fn check_stranded(&mut self, write: &StoredWrite, history: &History) {
        match (&write.old, &write.new) {
            (_, Some(StoredObject::Claim(_))) => {}
            (Some(StoredObject::Pod(old)), Some(StoredObject::Pod(new)))
                if old.spec.node_name != new.spec.node_name =>
            {
                let is_rival = new.spec.scheduler_name == FOREIGN;
                self.checks.count_if("S25", is_rival && !self.orders.open.is_empty());
                self.note_arrival(new, history);
            }
            _ => return,
        }
        self.orders.open.retain(|_, order| order.pending_pod(history).is_some());

        let mut fulfilled = self.orders.open.iter().filter(|(claim, _)| has_volume(claim, history));
        let found = fulfilled.find_map(|(_, order)| {
            let takers = self.orders.takers(order, order.pending_pod(history)?, history)?;
            Some((order.pod.clone(), order.node.clone(), takers))
        });
        if let Some((pod, node, takers)) = found {
            let mut about: Vec<&str> = takers.iter().map(|name| &**name).collect();
            let text = format!(
                "{pod} is stranded on its new volume: its room on {node} went to {}",
                about.join(", ")
            );
            about.extend([&*pod.name, &*node]);
            self.report("S25", text, &about);
        }
    }

    /// Records the orders to which a pod that has just been bound does no harm.
    fn note_arrival(&mut self, pod: &api::Pod, history: &History) {
        let mut open = std::mem::take(&mut self.orders.open);
        for order in open.values_mut().filter(|order| order.node == pod.spec.node_name) {
            let node = history.nodes.get(&PodKey::new("", order.node.clone()));
            let Some((node, member)) = node.zip(order.pending_pod(history)) else { continue };
            let needed = history.scene().taken(&order.node).plus(ResourceSum::of_pod(member));
            let had_no_room = |nodes, pods| self.orders.has_no_room(order, member, nodes, pods);
            // The process may still see a pod that has left the node.
            let known = self.mirrors.get(&order.process);
            if needed.fits(ResourceSum::of_node(node))
                || had_no_room(&history.nodes, &history.pods)
                || known.is_some_and(|known| had_no_room(&known.nodes, &known.pods))
            {
                order.harmless.insert(pod.metadata.uid.clone());
            }
        }
        self.orders.open = open;
    }

    fn order_for(&self, process: usize, claim: &PodKey, history: &History) -> Option<VolumeOrder> {
        let mirror = self.mirrors.get(&process)?;
        let pod = mirror.pods.values().find(|pod| claims::names(pod).any(|name| name == *claim))?;
        let uid = pod.metadata.uid.clone();
        let node = self.expected.get(&(process, uid.clone()));
        let node = node.unwrap_or(&pod.status.nominated_node_name).clone();
        let offered = ResourceSum::of_node(mirror.nodes.get(&PodKey::new("", node.clone()))?);

        let placed = self.placed(process, &uid, mirror, history);
        let there = placed.iter().filter(|placed| *placed.node == node);
        let known: BTreeSet<Str> = there.map(|placed| placed.pod.metadata.uid.clone()).collect();
        let taken = Scene { nodes: &mirror.nodes, placed }.taken(&node);
        let was_full = !taken.plus(ResourceSum::of_pod(pod)).fits(offered);

        // A pod can be bound beside the member's hold just before the process sees it.
        let bound = || history.pods.values().filter(|it| it.spec.node_name == node && holds(it));
        let real = history.nodes.get(&PodKey::new("", node.clone()));
        let has_room = real.is_some_and(|real| fits(pod, real, bound().map(|it| &**it)));
        let unseen = bound().map(|it| it.metadata.uid.clone()).filter(|it| !known.contains(it));
        let harmless = if has_room { unseen.collect() } else { BTreeSet::new() };
        Some(VolumeOrder {
            process,
            pod: pod.key(),
            uid,
            node,
            known,
            offered,
            was_full,
            harmless,
            fulfilled: None,
        })
    }
}

impl VolumeOrder {
    fn pending_pod<'a>(&self, history: &'a History) -> Option<&'a api::Pod> {
        history.pods.get(&self.pod).map(|pod| &**pod).filter(|pod| {
            pod.metadata.uid == self.uid
                && pod.spec.node_name.is_empty()
                && pod.metadata.deletion_timestamp.is_none()
                && !history.is_terminating(&self.pod.namespace)
        })
    }
}

fn has_volume(claim: &PodKey, history: &History) -> bool {
    history.claims.get(claim).is_some_and(|claim| !claim.spec.volume_name.is_empty())
}

/// Whether the claim or the volume still has the version that `write` requires. This is false if
/// `write` repeats a call that has already succeeded.
fn may_land(write: &Write, history: &History) -> bool {
    let (meta, version) = match write {
        Write::SelectNode { claim, resource_version, .. } => {
            (history.claims.get(claim).map(|claim| &claim.metadata), resource_version)
        }
        Write::BindVolume { volume, resource_version, .. } => {
            let volume = history.volumes.get(&PodKey::new("", volume.clone()));
            (volume.map(|volume| &volume.metadata), resource_version)
        }
    };
    meta.is_some_and(|meta| meta.resource_version == *version)
}
