//! One hold: whose room it keeps, and how Quorate's own decisions count it.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::HoldState;
use crate::api::hold::{HeldRoom, Purpose};
use crate::cache::Cache;
use crate::model::{Instant, PodKey, Str};
use crate::plugins::demands::demands;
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

/// How far the pod of a hold has come.
#[derive(Debug)]
pub(super) struct Progress {
    pub pod_name: Str,
    pub state: HoldState,
    /// The last call, and when it may be sent again.
    pub last: Option<(Step, Instant)>,
    pub calls: u32,
    /// When the first of the calls was sent that have not set the hold yet.
    pub unset_since: Option<Instant>,
    pub is_failure_reported: bool,
}

/// A call about the pod of a hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Create,
    Nominate,
    Remove,
}

impl Progress {
    pub(super) fn new(pod_name: Str) -> Self {
        Self {
            pod_name,
            state: HoldState::Pending,
            last: None,
            calls: 0,
            unset_since: None,
            is_failure_reported: false,
        }
    }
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

    /// Whether the old or the new pod of the member counts on the node already.
    fn is_covered(&self, cache: &Cache) -> bool {
        let snapshot = &cache.snapshot;
        let node = snapshot.nodes().find(&self.room.node);
        let is_there = |uid: &Str| node.is_some() && snapshot.node_of(uid) == node;
        is_there(&self.room.predecessor)
            || self.heir(cache).is_some_and(|pod| {
                is_there(&pod.uid) || snapshot.is_nominated(&pod.uid, &self.room.node)
            })
    }

    /// Whether the node has room for the member beside these others.
    fn fits_beside(&self, others: &[Arc<PodInfo>], snapshot: &Snapshot) -> bool {
        let view = snapshot.view();
        let Some(node) = view.nodes().find(&self.room.node) else { return false };
        demands(self.model.template.usage.requested.iter(), &view).iter().all(|demand| {
            let taken = others.iter().map(|pod| {
                demand.resource.map_or(1, |name| pod.template.usage.requested.get(name))
            });
            taken.fold(demand.request, i64::saturating_add) <= demand.left(node)
        })
    }

    fn set_counted(&mut self, is_counted: bool, snapshot: &mut Snapshot) {
        if !is_counted || self.stand_in.as_ref().is_some_and(|pod| pod.key != self.heir_name) {
            self.uncount(snapshot);
        }
        if is_counted && self.stand_in.is_none() {
            let uid = format!("hold {}", self.progress.pod_name).into();
            let stand_in = Arc::new(self.model.stand_in(self.heir_name.clone(), uid));
            snapshot.nominate(stand_in.clone(), &self.room.node);
            self.stand_in = Some(stand_in);
        }
    }

    /// Returns the pod whose room has become free.
    pub(super) fn uncount(&mut self, snapshot: &mut Snapshot) -> Option<Arc<PodInfo>> {
        self.stand_in.take().filter(|pod| snapshot.withdraw_nomination(&pod.uid))
    }
}

/// Lets the snapshot count each hold whose member does not count on its node.
///
/// If others have taken some of the room of restarting members, only those count that still fit,
/// and the pending ones first. Otherwise, two members would keep the last place from each other.
pub(super) fn count<'a>(holds: impl Iterator<Item = &'a mut Hold>, cache: &mut Cache) {
    let mut holds: Vec<&mut Hold> = holds.collect();
    holds.sort_by_cached_key(|hold| hold.heir(cache).is_none());

    let mut restarting: BTreeMap<Str, Vec<Arc<PodInfo>>> = BTreeMap::new();
    for hold in holds {
        let mut is_counted = !hold.is_covered(cache);
        if is_counted && hold.room.purpose == Purpose::Restart {
            let others = restarting.entry(hold.room.node.clone()).or_default();
            is_counted = hold.fits_beside(others, &cache.snapshot);
            others.extend(is_counted.then(|| hold.model.clone()));
        }
        hold.set_counted(is_counted, &mut cache.snapshot);
    }
}

/// Whether a hold like `pod` keeps enough room for `member`, against the same pods.
pub(super) fn covers(pod: &PodInfo, member: &PodInfo) -> bool {
    let held = &pod.template.usage.requested;
    let mut needed = member.template.usage.requested.iter();
    pod.template.priority == member.template.priority
        && needed.all(|(name, amount)| amount <= held.get(name))
}
