//! One hold: the member that it keeps room for, and how Quorate's snapshot reserves that room.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use super::HoldState;
use super::overlap::{Barrier, Overlap};
use super::properties::Properties;
use super::raising::{RAISED_SUFFIX, Raise};
use super::successors::Readiness;
use crate::api::hold::HeldRoom;
use crate::api::is_default_scheduler;
use crate::cache::Cache;
use crate::framework::Framework;
use crate::model::{Instant, PodKey, Resources, Str};
use crate::plugins::demands::demands;
use crate::snapshot::{PodInfo, Snapshot};

/// The least time between searches for pods that could take held room. Each reads all pending pods.
const LOOK_PAUSE: Duration = Duration::from_millis(50);
/// How long a hold keeps blocking a priority after no pod of that priority wants the room. Such a
/// pod has often preempted another pod, whose replacement will want the room next.
const LOWERED_AFTER: Duration = Duration::from_secs(3);

/// Room on one node for one member.
#[derive(Debug)]
pub(super) struct Hold {
    pub room: HeldRoom,
    /// The pod whose requests and priority the hold has.
    pub model: Arc<PodInfo>,
    /// The name of the pod that gets the room. It changes if the replacement pod has a new name.
    pub heir_name: PodKey,
    pub since: Instant,
    /// When the hold got its present purpose.
    pub changed: Instant,
    /// When a new volume was last seen to be ordered for the member on this node.
    pub volume_ordered_at: Option<Instant>,
    /// Until when the member's new volume needs this room, whatever the purpose of the hold is.
    /// `volumes.rs` sets this time, and [`Hold::properties`] says what follows from it.
    pub volume_until: Option<Instant>,
    /// Since when the watch has reported the normal or high-priority hold pod as nominated here.
    pub kept_since: Option<Instant>,
    /// The last decision whether the hold outranks its member. None if that is not allowed now.
    pub raise: Option<Raise>,
    /// When the member's old pod was first found to be gone.
    pub vacant_since: Option<Instant>,
    /// Since when the member's controller has been able to create a replacement pod, but has not.
    pub unclaimed_since: Option<Instant>,
    /// The namespace's total requests when the hold began. Its quota allows at least that much.
    proven_quota: Option<Resources>,
    /// A copy of the member, nominated in the snapshot so that Quorate leaves the room free.
    stand_in: Option<Arc<PodInfo>>,
    /// The copy that has left the snapshot, until the pods that it kept waiting are tried again.
    pub freed: Option<Arc<PodInfo>>,
    /// Whether other pods have taken the room, and the hold has not got it back.
    pub is_displaced: bool,
    /// Whether the member waits for its volume, and no longer fits beside the pods on the node.
    pub is_crowded_out: bool,
    /// Whether the member's next pod, which does not exist yet, might use another scheduler.
    pub may_lose_heir: bool,
    pub pod_name: Str,
    pub state: HoldState,
    look: Option<Look>,
}

/// The cached result of the last search for pending pods that could take the held room.
#[derive(Debug)]
struct Look {
    barrier: Barrier,
    at: Instant,
    /// The value of `Holds::changes` at the time of the search.
    changes: u64,
    /// When to stop blocking the priority in `barrier`. None while such a pod still wants the room.
    lowered_at: Option<Instant>,
}

impl Hold {
    pub(super) fn new(room: HeldRoom, model: Arc<PodInfo>, pod_name: Str, now: Instant) -> Self {
        Self {
            heir_name: room.member.clone(),
            is_displaced: model.preempted,
            room,
            model,
            since: now,
            changed: now,
            volume_ordered_at: None,
            volume_until: None,
            kept_since: None,
            raise: None,
            vacant_since: None,
            proven_quota: None,
            stand_in: None,
            freed: None,
            unclaimed_since: None,
            is_crowded_out: false,
            may_lose_heir: false,
            pod_name,
            state: HoldState::Pending,
            look: None,
        }
    }

    /// The pod that gets the room, once it exists.
    pub(super) fn heir<'a>(&self, cache: &'a Cache) -> Option<&'a Arc<PodInfo>> {
        cache.pod_named(&self.heir_name).filter(|pod| pod.uid != self.room.predecessor)
    }

    /// The newest existing pod of the member, or else the pod from which the hold was sized.
    pub(super) fn latest_pod<'a>(&'a self, cache: &'a Cache) -> &'a Arc<PodInfo> {
        self.heir(cache).or_else(|| cache.pod(&self.room.predecessor)).unwrap_or(&self.model)
    }

    pub(super) fn is_raised(&self) -> bool {
        self.raise.is_some_and(|raise| raise.is_raised)
    }

    /// The name of the high-priority hold pod if `is_raised`, or else of the normal hold pod.
    pub(super) fn name_of_pod(&self, is_raised: bool) -> Str {
        match is_raised {
            true => [&self.pod_name, RAISED_SUFFIX].concat().into(),
            false => self.pod_name.clone(),
        }
    }

    /// Records since when the member's old pod is gone, and since when a replacement is missing.
    /// `claimed` sums the requests of the namespace's pods and of its holds that await a new pod.
    fn follow(&mut self, cache: &Cache, readiness: &Readiness, claimed: &Resources, now: Instant) {
        let quota = self.proven_quota.get_or_insert_with(|| claimed.clone());
        let is_within_quota = !claimed.exceeds(quota);
        if cache.pod(&self.room.predecessor).is_none() {
            self.vacant_since.get_or_insert(now);
            let is_claimed = self.heir(cache).is_some()
                || (is_within_quota && readiness.delays(&self.heir_name, cache, now));
            self.unclaimed_since = (!is_claimed).then(|| self.unclaimed_since.unwrap_or(now));
        }
    }

    /// Whether the hold reserves its room in the snapshot, so that Quorate puts no other pod there.
    pub(super) fn is_counted(&self) -> bool {
        self.stand_in.is_some()
    }

    /// Decides which kube-scheduler pods to keep out of the room. `changes` counts cluster changes.
    pub(super) fn barrier(
        &mut self,
        cache: &Cache,
        frameworks: &BTreeMap<Str, Arc<Framework>>,
        changes: u64,
        now: Instant,
    ) -> Barrier {
        // The next pod may use kube-scheduler and must not be blocked, so keep the last result.
        if self.is_counted() && self.may_lose_heir {
            let Some(look) = &mut self.look else { return Barrier::Unneeded };
            (look.changes, look.lowered_at) = (changes, None);
            return look.barrier.clone();
        }
        if self.is_counted() || self.has_heir_on_node(cache) {
            self.look = None;
            return if self.is_crowded_out { Barrier::Unneeded } else { Barrier::Full };
        }
        let is_due = self.next_look(changes).is_some_and(|due| due <= now);
        if !is_due && let Some(look) = &self.look {
            return look.barrier.clone();
        }

        let view = &cache.snapshot.view();
        let earlier = self.look.take();
        let Some(node) = view.nodes().find(&self.room.node) else { return Barrier::Unneeded };
        let overlap = Overlap { view, node, room: &self.room, member: &self.model };
        if self.properties().awaits_departures {
            let is_harmful = overlap.invites_preemption(self.model.template.priority);
            return if is_harmful { Barrier::Unneeded } else { Barrier::Full };
        }
        let Some(framework) = frameworks.values().next() else { return Barrier::Unneeded };
        let scheduler = &self.model.template.scheduler_name;
        let profile = frameworks.get(scheduler);
        let preempts = profile.map_or(is_default_scheduler(scheduler), |it| it.preempts());
        let barrier = overlap.barrier(framework, preempts);
        let mut look = Look { barrier, at: now, changes, lowered_at: None };

        if let Some(earlier) = earlier
            && let Some(priority) = earlier.barrier.priority(&self.model)
            && look.barrier.priority(&self.model) < Some(priority)
            && earlier.lowered_at.is_none_or(|at| now < at)
            && overlap.allows(priority)
        {
            look.barrier = earlier.barrier;
            look.lowered_at = earlier.lowered_at.or(Some(now.plus(LOWERED_AFTER)));
        }
        self.look.insert(look).barrier.clone()
    }

    /// When to search again for pods that could take the room. None if no cached result expires.
    pub(super) fn next_look(&self, changes: u64) -> Option<Instant> {
        let look = self.look.as_ref()?;
        (look.changes != changes).then(|| look.at.plus(LOOK_PAUSE)).or(look.lowered_at)
    }

    fn find_renamed_heir(&mut self, cache: &Cache) {
        let predecessor = cache.pod(&self.room.predecessor);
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

    /// Whether the member's new pod is being bound to the held node, or preempts there.
    pub(super) fn has_heir_on_node(&self, cache: &Cache) -> bool {
        let snapshot = &cache.snapshot;
        self.heir(cache).is_some_and(|pod| {
            self.is_on_node(&pod.uid, snapshot) || snapshot.is_nominated(&pod.uid, &self.room.node)
        })
    }

    pub(super) fn is_on_node(&self, uid: &str, snapshot: &Snapshot) -> bool {
        snapshot.node_of(uid).is_some_and(|node| *snapshot.nodes().name(node) == self.room.node)
    }

    /// Whether the held node has room for both the member and `others`: now, and after the pods
    /// that preempt there have replaced their victims. At a new volume, only the pods count that
    /// are sure to stay.
    pub(super) fn fits_beside(&self, others: &[Arc<PodInfo>], cache: &Cache) -> bool {
        let view = cache.snapshot.view();
        let only_staying_pods = self.properties().yields_only_to_staying_pods;
        // If the Node is deleted, no pod is sure to stay on it.
        let Some(node) = view.nodes().find_present(&self.room.node) else {
            return only_staying_pods;
        };
        let may_leave = |pod: &&Arc<PodInfo>| {
            let is_being_bound = pod.node_name.is_empty();
            pod.terminating || (only_staying_pods && is_being_bound)
        };
        // A member that is being bound is on the node already, and must not count twice.
        let is_extra =
            |pod: &&Arc<PodInfo>| may_leave(pod) || !self.is_on_node(&pod.uid, &cache.snapshot);

        demands(self.model.template.usage.requested.iter(), &view).iter().all(|demand| {
            let add = |sum: i64, pod: &Arc<PodInfo>| sum.saturating_add(demand.of(pod));
            let freed = view.pods_on(node).filter(may_leave).fold(0, add);
            let needed = if only_staying_pods {
                demand.request.saturating_sub(freed)
            } else {
                let nominated = cache.snapshot.nominated_for(&self.room.node);
                let preemptors = nominated.filter(|pod| self.yields_to_nominated(pod, cache));
                let growth = preemptors.fold(0, add).saturating_sub(freed).max(0);
                demand.request.saturating_add(growth)
            };
            others.iter().filter(is_extra).fold(needed, add) <= demand.left(node)
        })
    }

    /// Whether a pod that is nominated to the held node gets its room before the member does.
    fn yields_to_nominated(&self, pod: &PodInfo, cache: &Cache) -> bool {
        // The stand-in of another hold is no real pod. `counting.rs` orders the holds.
        if cache.pod(&pod.uid).is_none() {
            return false;
        }
        let own = self.model.template.priority;
        pod.template.priority > own || (pod.template.priority == own && self.is_displaced)
    }

    /// Adds or removes the pod that reserves the room in the snapshot.
    pub(super) fn set_counted(&mut self, is_counted: bool, snapshot: &mut Snapshot) {
        if !is_counted || self.stand_in.as_ref().is_some_and(|pod| pod.key != self.heir_name) {
            self.uncount(snapshot);
        }
        if is_counted && self.stand_in.is_none() {
            let uid = format!("hold {}", self.pod_name).into();
            let stand_in = Arc::new(self.model.stand_in(self.heir_name.clone(), uid));
            snapshot.nominate(stand_in.clone(), &self.room.node);
            self.stand_in = Some(stand_in);
        }
    }

    /// How the hold behaves now.
    pub(super) fn properties(&self) -> Properties {
        let of_purpose = Properties::of(self.room.purpose);
        if self.volume_until.is_some() { of_purpose.at_new_volume() } else { of_purpose }
    }

    /// Removes the pod that reserves the room in the snapshot.
    pub(super) fn uncount(&mut self, snapshot: &mut Snapshot) {
        let withdrawn = self.stand_in.take().filter(|pod| snapshot.withdraw_nomination(&pod.uid));
        self.freed = withdrawn.or(self.freed.take());
    }
}

/// Brings each hold up to date with the old and the new pod of its member.
pub(super) fn follow<'a>(
    holds: impl Iterator<Item = &'a mut Hold>,
    cache: &Cache,
    readiness: &Readiness,
    now: Instant,
) {
    let mut by_namespace: BTreeMap<Str, Vec<&mut Hold>> = BTreeMap::new();
    for hold in holds {
        hold.find_renamed_heir(cache);
        by_namespace.entry(hold.room.member.namespace.clone()).or_default().push(hold);
    }
    for (namespace, holds) in by_namespace {
        let mut claimed = cache.requests.of(&namespace);
        for hold in holds.iter().filter(|hold| hold.properties().awaits_controller) {
            if cache.pod(&hold.room.predecessor).or_else(|| hold.heir(cache)).is_none() {
                claimed.add(&hold.model.template.usage.requested);
            }
        }
        holds.into_iter().for_each(|hold| hold.follow(cache, readiness, &claimed, now));
    }
}

/// Whether `pod` has the same priority as `member`, and requests at least as much of each resource.
pub(super) fn covers(pod: &PodInfo, member: &PodInfo) -> bool {
    pod.template.priority == member.template.priority && is_as_large(pod, member)
}

pub(super) fn is_as_large(pod: &PodInfo, member: &PodInfo) -> bool {
    !member.template.usage.requested.exceeds(&pod.template.usage.requested)
}
