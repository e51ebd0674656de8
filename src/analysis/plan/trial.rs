//! A copy of the cluster in which members move, one after the other, and back again.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::api;
use crate::framework::Framework;
use crate::model::{CORDONED, NO_SCHEDULE, PodKey, Str, Taint};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{NodeIndex, NodeInfo, PodInfo, PodVolume, Snapshot, View};

pub(super) struct Trial<'a> {
    cluster: &'a mut Snapshot,
    /// The pods as they are declared.
    declared: FxHashMap<PodKey, &'a api::Pod>,
    /// The pods that controllers create after an eviction, by uid.
    created: FxHashMap<Str, Arc<PodInfo>>,
    /// The moves so far.
    moved: Vec<Evicted>,
    moved_uids: BTreeSet<Str>,
}

/// A member that has left its node and waits for another one.
pub(super) struct Evicted {
    /// The pod that its controller creates.
    pub pod: Arc<PodInfo>,
    pub from: NodeIndex,
    before: Arc<PodInfo>,
    /// The claims that get new volumes, with the volumes that they had.
    replaced: Vec<(Arc<ClaimInfo>, Option<Arc<VolumeInfo>>)>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(cluster: &'a mut Snapshot, pods: &'a [api::Pod]) -> Self {
        let declared = pods.iter().map(|pod| (api::Object::key(pod), pod)).collect();
        Self {
            cluster,
            declared,
            created: FxHashMap::default(),
            moved: Vec::new(),
            moved_uids: BTreeSet::new(),
        }
    }

    pub(super) fn view(&self) -> View<'_> {
        self.cluster.view()
    }

    /// Takes a member off its node. Its data stays on its volumes unless it gets new ones.
    pub(super) fn evict(&mut self, uid: &str, new_volumes: bool) -> Option<Evicted> {
        let before = self.cluster.pod(uid)?.clone();
        let from = self.cluster.node_of(uid)?;
        let mut pod = self.created_again(&before)?;
        self.cluster.remove_pod(uid);
        let mut replaced = Vec::new();
        let mut unknown = Vec::new();
        for (name, is_ephemeral) in pod.volumes.iter().filter_map(PodVolume::claim) {
            if !is_ephemeral && !new_volumes {
                continue;
            }
            match self.release(&PodKey::new(pod.key.namespace.clone(), name.clone())) {
                Some(volumes) => replaced.push(volumes),
                None => unknown.push(name.clone()),
            }
        }
        if !unknown.is_empty() {
            let is_known = |volume: &&PodVolume| {
                volume.claim().is_none_or(|(name, _)| !unknown.contains(name))
            };
            let volumes = pod.volumes.iter().filter(is_known).cloned().collect();
            pod = Arc::new(PodInfo { volumes, ..(*pod).clone() });
        }
        self.cluster.set_waiting(&pod);
        Some(Evicted { pod, from, before, replaced })
    }

    /// Undoes an eviction.
    pub(super) fn put_back(&mut self, evicted: Evicted) {
        self.cluster.unset_waiting(&evicted.pod);
        self.cluster.forget_claims(&evicted.pod.uid);
        for (claim, volume) in evicted.replaced {
            self.cluster.volumes.set_claim((*claim).clone());
            volume.map(|volume| self.cluster.volumes.set_volume((*volume).clone()));
        }
        let node = self.cluster.nodes().name(evicted.from).clone();
        self.cluster.place(evicted.before, &node);
    }

    pub(super) fn place(&mut self, evicted: &Evicted, node: NodeIndex) {
        let name = self.cluster.nodes().name(node).clone();
        self.cluster.unset_waiting(&evicted.pod);
        self.cluster.place(evicted.pod.clone(), &name);
    }

    /// Undoes [`Self::place`].
    pub(super) fn lift(&mut self, evicted: &Evicted) {
        self.cluster.remove_pod(&evicted.pod.uid);
        self.cluster.set_waiting(&evicted.pod);
    }

    /// Places a member and keeps the move. Others see the room of its new volumes as taken.
    pub(super) fn settle(&mut self, evicted: Evicted, node: NodeIndex, scheduler: &Framework) {
        let claims = scheduler.reserve(&evicted.pod, &self.cluster.view(), node);
        self.place(&evicted, node);
        self.cluster.assume_claims(&evicted.pod.uid, &claims.unwrap_or_default());
        self.moved_uids.insert(evicted.before.uid.clone());
        self.moved.push(evicted);
    }

    pub(super) fn has_moved(&self, uid: &str) -> bool {
        self.moved_uids.contains(uid)
    }

    /// How many moves there are.
    pub(super) fn moves(&self) -> usize {
        self.moved.len()
    }

    /// Undoes all moves but the first ones.
    pub(super) fn undo_to(&mut self, moves: usize) {
        while self.moved.len() > moves {
            let Some(last) = self.moved.pop() else { return };
            self.moved_uids.remove(&last.before.uid);
            self.lift(&last);
            self.put_back(last);
        }
    }

    /// Cordons a node; returns what it was before.
    pub(super) fn cordon(&mut self, node: NodeIndex) -> NodeInfo {
        let before = self.cluster.nodes().info(node).clone();
        let taint =
            Taint { key: CORDONED.into(), value: Str::default(), effect: NO_SCHEDULE.into() };
        let taints = before.taints.iter().cloned().chain([taint]).collect();
        self.cluster.set_node(NodeInfo { unschedulable: true, taints, ..before.clone() });
        before
    }

    pub(super) fn uncordon(&mut self, before: NodeInfo) {
        self.cluster.set_node(before);
    }

    /// Takes the volume from a claim. None if it is not known where a new one would be: then it
    /// can be everywhere.
    fn release(&mut self, key: &PodKey) -> Option<(Arc<ClaimInfo>, Option<Arc<VolumeInfo>>)> {
        let volumes = &mut self.cluster.volumes;
        let claim = volumes.claim(key)?.clone();
        volumes.class(&claim.class).filter(|class| class.waits_for_consumer)?;
        let volume = volumes.remove_volume(&claim.volume);
        volumes.set_claim(claim.created_again());
        Some((claim, volume))
    }

    /// The pod that the controller of a member creates after an eviction.
    fn created_again(&mut self, pod: &PodInfo) -> Option<Arc<PodInfo>> {
        if let Some(created) = self.created.get(&pod.uid) {
            return Some(created.clone());
        }
        let declared = self.declared.get(&pod.key)?.created_again();
        let info = self.cluster.volumes.with_known_claims(PodInfo::of_object(&declared));
        let created = Arc::new(info);
        self.created.insert(pod.uid.clone(), created.clone());
        Some(created)
    }
}
