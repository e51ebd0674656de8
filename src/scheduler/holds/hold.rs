//! One hold: whose room it keeps, and how Quorate's own decisions count it.

use std::sync::Arc;

use super::pods::Progress;
use crate::api::hold::HeldRoom;
use crate::cache::Cache;
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::{PodInfo, Snapshot};

/// Room on one node for one member.
#[derive(Debug)]
pub(super) struct Hold {
    pub room: HeldRoom,
    /// The pod whose requests and priority the hold has.
    pub model: Arc<PodInfo>,
    /// The name of the pod that gets the room. A ReplicaSet gives each successor another one.
    heir_name: PodKey,
    pub since: Instant,
    /// When the predecessor was first found to be gone.
    pub vacant_since: Option<Instant>,
    /// What the snapshot counts on the node in place of the member.
    stand_in: Option<Arc<PodInfo>>,
    pub progress: Progress,
}

impl Hold {
    pub(super) fn new(room: HeldRoom, model: Arc<PodInfo>, pod_name: Str, now: Instant) -> Self {
        Self {
            heir_name: room.member.clone(),
            room,
            model,
            since: now,
            vacant_since: None,
            stand_in: None,
            progress: Progress::new(pod_name),
        }
    }

    /// The pod that gets the room, once it exists.
    pub(super) fn heir<'a>(&self, cache: &'a Cache) -> Option<&'a Arc<PodInfo>> {
        cache.pod(cache.uid_of(&self.heir_name).filter(|uid| **uid != self.room.predecessor)?)
    }

    /// Notes that the predecessor is gone, and finds a successor that has another name.
    pub(super) fn follow(&mut self, cache: &Cache, now: Instant) {
        let predecessor = cache.pod(&self.room.predecessor);
        if predecessor.is_none() {
            self.vacant_since.get_or_insert(now);
        }

        let is_replaced =
            !self.room.predecessor.is_empty() && predecessor.is_none_or(|pod| pod.terminating);
        if !is_replaced || self.model.is_of("StatefulSet") || self.heir(cache).is_some() {
            return;
        }

        let model = &self.model;
        let succeeds = |pod: &&Arc<PodInfo>| {
            let is_replica = pod.is_of("ReplicaSet") && pod.template.owner == model.template.owner;
            let has_claim = |claim: &Str| model.named_claims().any(|own| own == claim);
            pod.key.namespace == model.key.namespace
                && (is_replica || pod.named_claims().any(has_claim))
        };
        if let Some(pod) = cache.snapshot.view().waiting(model).find(succeeds) {
            self.heir_name = pod.key.clone();
        }
    }

    /// Counts the member on the node, unless its old or its new pod counts there already.
    pub(super) fn count(&mut self, cache: &mut Cache) {
        let snapshot = &cache.snapshot;
        let node = snapshot.nodes().find(&self.room.node);
        let is_there = |uid: &Str| node.is_some() && snapshot.node_of(uid) == node;
        let is_covered = is_there(&self.room.predecessor)
            || self.heir(cache).is_some_and(|pod| {
                is_there(&pod.uid) || snapshot.is_nominated(&pod.uid, &self.room.node)
            });

        if is_covered || self.stand_in.as_ref().is_some_and(|pod| pod.key != self.heir_name) {
            self.uncount(&mut cache.snapshot);
        }
        if !is_covered && self.stand_in.is_none() {
            let uid = format!("hold {}", self.progress.pod_name).into();
            let stand_in = Arc::new(self.model.stand_in(self.heir_name.clone(), uid));
            cache.snapshot.nominate(stand_in.clone(), &self.room.node);
            self.stand_in = Some(stand_in);
        }
    }

    /// Returns the pod whose room has become free.
    pub(super) fn uncount(&mut self, snapshot: &mut Snapshot) -> Option<Arc<PodInfo>> {
        self.stand_in.take().filter(|pod| snapshot.withdraw_nomination(&pod.uid))
    }
}

/// Whether a hold like `pod` keeps enough room for `member`, against the same pods.
pub(super) fn covers(pod: &PodInfo, member: &PodInfo) -> bool {
    let held = &pod.template.usage.requested;
    let mut needed = member.template.usage.requested.iter();
    pod.template.priority == member.template.priority
        && needed.all(|(name, amount)| amount <= held.get(name))
}
