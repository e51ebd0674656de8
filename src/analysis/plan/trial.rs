//! A copy of the cluster in which the moves of a plan are made, and taken back again.

use std::collections::BTreeSet;
use std::sync::Arc;

use rustc_hash::FxHashMap;

use crate::api;
use crate::model::{PodKey, Str};
use crate::moves::{Move, Schedulers};
use crate::snapshot::volumes::{ClaimInfo, VolumeInfo};
use crate::snapshot::{PodInfo, PodVolume, Snapshot, View};

pub(super) struct Trial<'a> {
    cluster: &'a mut Snapshot,
    /// The pods as they are declared.
    declared: FxHashMap<PodKey, &'a api::Pod>,
    /// The records needed to undo the moves made so far, the latest last.
    undo: Vec<Undo>,
    moved_uids: BTreeSet<Str>,
}

struct Undo {
    pod: Arc<PodInfo>,
    node: Str,
    /// The claims that have got new volumes, with the volumes that they had.
    replaced: Vec<(Arc<ClaimInfo>, Option<Arc<VolumeInfo>>)>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(cluster: &'a mut Snapshot, pods: &'a [api::Pod]) -> Self {
        let declared = pods.iter().map(|pod| (api::Object::key(pod), pod)).collect();
        Self { cluster, declared, undo: Vec::new(), moved_uids: BTreeSet::new() }
    }

    pub(super) fn view(&self) -> View<'_> {
        self.cluster.view()
    }

    /// Applies a move: puts the member's replacement pod on the target node. The storage for its
    /// new volumes is reserved, so later moves cannot use it. Returns None, and changes nothing, if
    /// the pod or the node is not known.
    pub(super) fn make(&mut self, planned: &Move, schedulers: Schedulers<'_>) -> Option<()> {
        let before = self.cluster.pod(&planned.member.uid).unwrap_or(&planned.member).clone();
        let node = self.cluster.nodes().find(&planned.to)?;
        let declared = self.cluster.next_pod(self.declared.get(&before.key)?);
        let mut pod = self.cluster.volumes.with_known_claims(PodInfo::of_object(&declared));
        self.cluster.remove_pod(&before.uid);

        let mut replaced = Vec::new();
        let is_known = |volume: &&PodVolume| match volume.claim() {
            Some((name, is_ephemeral)) if is_ephemeral || planned.new_volumes => {
                let key = PodKey::new(before.key.namespace.clone(), name.clone());
                self.release(&before, &key).map(|volumes| replaced.push(volumes)).is_some()
            }
            _ => true,
        };
        pod.volumes = pod.volumes.iter().filter(is_known).cloned().collect();

        let claims = schedulers.of(&pod).reserve(&pod, &self.cluster.view(), node);
        self.cluster.place(Arc::new(pod), &planned.to);
        self.cluster.assume_claims(&before.uid, &claims.unwrap_or_default());
        self.moved_uids.insert(before.uid.clone());
        self.undo.push(Undo { pod: before, node: planned.from.clone(), replaced });
        Some(())
    }

    pub(super) fn has_moved(&self, uid: &str) -> bool {
        self.moved_uids.contains(uid)
    }

    pub(super) fn undo_all(&mut self) {
        self.moved_uids.clear();
        while let Some(Undo { pod, node, replaced }) = self.undo.pop() {
            self.cluster.remove_pod(&pod.uid);
            self.cluster.forget_claims(&pod.uid);
            for (claim, volume) in replaced {
                self.cluster.volumes.set_claim((*claim).clone());
                volume.map(|volume| self.cluster.volumes.set_volume((*volume).clone()));
            }
            self.cluster.place(pod, &node);
        }
    }

    /// Replaces a claim with a new, unbound one, and returns the old claim and volume for the undo.
    /// If the claim is not known, or the new one's class lacks `WaitForFirstConsumer`, changes
    /// nothing and returns None. The caller then assumes that every node can reach the new volume.
    fn release(
        &mut self,
        pod: &PodInfo,
        key: &PodKey,
    ) -> Option<(Arc<ClaimInfo>, Option<Arc<VolumeInfo>>)> {
        let claim = self.cluster.volumes.claim(key)?.clone();
        let next = self.cluster.next_claim(pod, &claim);
        let volumes = &mut self.cluster.volumes;
        volumes.class(&next.class).filter(|class| class.waits_for_consumer)?;
        let volume = volumes.remove_volume(&claim.volume);
        volumes.set_claim(next);
        Some((claim, volume))
    }
}
