//! Tracks *rivals*, the pending pods of other schedulers, and the room that they could take.
//!
//! A scheduler reserves room as soon as it picks a node, but other schedulers learn of that only
//! from the binding. So room that looks free is certain only if no pending pod could have been
//! assigned to it. [`bookings`] tracks the pending pods whose node is already known.

mod bookings;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use self::bookings::Booking;
use super::Scheduler;
use super::pending::Phase;
use crate::api::DEFAULT_SCHEDULER;
use crate::api::moves::PLACEHOLDER_LABEL;
use crate::model::{Instant, PodKey, Str, Taint};
use crate::plugins::demands::{Demand, demands};
use crate::plugins::eligibility::{RequiredNodeAffinity, has_untolerated_taint};
use crate::snapshot::{NodeIndex, NodeInfo, PodInfo, View};

/// For this long after Quorate binds a pod, another scheduler might bind pods unaware of that pod.
/// Such a binding takes a second, and the rest allows for a lagging watch.
const UNSEEN_FOR: Duration = Duration::from_secs(5);

#[derive(Debug, Default)]
pub(super) struct Rivals {
    pending: BTreeMap<PodKey, Rival>,
    bookings: BTreeMap<PodKey, Booking>,
    /// The uids of the pods that Quorate has just bound while other schedulers had pending pods.
    unseen: BTreeSet<Str>,
    /// The uids in `unseen`, each with the time at which it expires, the oldest first.
    unseen_until: VecDeque<(Instant, Str)>,
}

/// A pod that another scheduler may bind at any moment.
#[derive(Debug)]
pub(super) struct Rival {
    pub pod: Arc<PodInfo>,
    pub first_seen: Instant,
}

impl Rival {
    /// Whether kube-scheduler places this rival as if `pod` had no hold.
    pub(super) fn outranks(&self, pod: &PodInfo) -> bool {
        self.pod.template.priority > pod.template.priority
    }
}

impl Rivals {
    /// Records that Quorate bound `pod`. Other schedulers can miss that only for pods pending now.
    pub(super) fn note_own_binding(&mut self, pod: &PodInfo, now: Instant) {
        if !self.pending.is_empty() && self.unseen.insert(pod.uid.clone()) {
            self.unseen_until.push_back((now.plus(UNSEEN_FOR), pod.uid.clone()));
        }
    }

    pub(super) fn forget_old_bindings(&mut self, now: Instant) {
        while let Some((_, uid)) = self.unseen_until.pop_front_if(|(end, _)| *end <= now) {
            self.unseen.remove(&uid);
        }
    }

    /// Other schedulers' pending pods that could take the room of `pod`, which the snapshot already
    /// has on `node`. Returns no pods if all of them fit there, beside `pod` and all held room.
    pub(super) fn contesting(
        &self,
        pod: &PodInfo,
        node: NodeIndex,
        view: &View<'_>,
    ) -> Vec<&Rival> {
        if self.pending.is_empty() {
            return Vec::new();
        }
        let demands = demands(pod.template.usage.requested.iter(), view);
        let rivals: Vec<&Rival> = self.fitting_on(node, &demands, view).collect();
        let runs_out = |demand: &Demand<'_>| {
            let wanted = rivals.iter().map(|rival| demand.of(&rival.pod));
            wanted.fold(0, i64::saturating_add) > demand.spare(node, view)
        };
        if demands.iter().any(runs_out) { rivals } else { Vec::new() }
    }

    /// Other schedulers' pending pods that are allowed on `node` and fit in the resources of
    /// `demands`. Ignores pods that Quorate is binding or just bound, as those schedulers do.
    pub(super) fn fitting_on<'a>(
        &'a self,
        node: NodeIndex,
        demands: &[Demand<'_>],
        view: &View<'_>,
    ) -> impl Iterator<Item = &'a Rival> {
        let is_unseen = |pod: &PodInfo| pod.node_name.is_empty() || self.unseen.contains(&pod.uid);
        let shown_left = |demand: &Demand<'_>| {
            let unseen = view.pods_on(node).filter(|pod| is_unseen(pod));
            unseen.map(|pod| demand.of(pod)).fold(demand.left(node), i64::saturating_add)
        };
        let left: Vec<i64> = demands.iter().map(shown_left).collect();
        self.pending.values().filter(move |Rival { pod, .. }| {
            demands.iter().zip(&left).all(|(demand, left)| demand.of(pod) <= *left)
                && view.snapshot().node_of(&pod.uid).is_none()
                && may_use(pod, view.nodes().info(node))
        })
    }

    /// The pending pods of DaemonSets that are meant for a node.
    pub(super) fn daemons_for<'a>(
        &'a self,
        node: &'a NodeInfo,
    ) -> impl Iterator<Item = &'a Arc<PodInfo>> {
        let pods = self.pending.values().map(|rival| &rival.pod);
        pods.filter(|pod| pod.is_of("DaemonSet") && may_use(pod, node))
    }
}

impl Scheduler {
    /// Whether Quorate is binding a pod to this node without a hold. Other schedulers take its room
    /// for free, so they could fill the node although they leave room for all holds. A binding that
    /// hangs stops counting, or one tenant could keep others from their volumes.
    pub(super) fn binds_unseen(&self, node: &Str) -> bool {
        let view = self.cache.snapshot.view();
        let mut pods = view.nodes().find(node).into_iter().flat_map(|node| view.pods_on(node));
        pods.any(|pod| {
            let is_recent =
                |since: Instant| view.snapshot().time < self.time_of(since.plus(UNSEEN_FOR));
            pod.node_name.is_empty()
                && matches!(self.pending.phase(&pod.uid), Some(Phase::Binding))
                && self.pending.records.get(&pod.uid).is_some_and(|it| is_recent(it.since))
                && !self.holds.has(&pod.key, node)
        })
    }

    /// Tracks a pending pod if another scheduler could bind it now, and otherwise forgets the pod.
    pub(super) fn note_rival(&mut self, pod: &Arc<PodInfo>, now: Instant) {
        // If Quorate replaces kube-scheduler, it ignores other schedulers, as kube-scheduler does.
        let is_rival = !self.frameworks.contains_key(&pod.template.scheduler_name)
            && !self.serves_default_scheduler()
            && pod.spec.scheduling_gates.is_empty()
            && !pod.labels.contains_key(PLACEHOLDER_LABEL)
            && !pod.terminating;
        if !is_rival {
            self.forget_rival(pod, now);
            return;
        }

        let rival = self.rivals.pending.entry(pod.key.clone());
        rival.or_insert_with(|| Rival { pod: pod.clone(), first_seen: now }).pod = pod.clone();
        self.look_for_booking(&pod.key, now);
    }

    /// Stops tracking another scheduler's pod. Returns when the pod was first seen, if tracked.
    pub(super) fn forget_rival(&mut self, pod: &PodInfo, now: Instant) -> Option<Instant> {
        let rival = self.rivals.pending.remove(&pod.key)?;
        let booking = self.rivals.bookings.remove(&pod.key);
        if let Some(booking) = booking.filter(|booking| booking.node != pod.node_name) {
            self.release_booked_room(&rival.pod, &booking, now);
        }
        Some(rival.first_seen)
    }

    pub(super) fn serves_default_scheduler(&self) -> bool {
        self.frameworks.contains_key(DEFAULT_SCHEDULER)
    }
}

/// Whether a pod's selector and tolerations allow a node. Temporary taints are ignored, because the
/// other scheduler may already have seen their removal.
pub(super) fn may_use(pod: &PodInfo, node: &NodeInfo) -> bool {
    let repels = |taint: &Taint| {
        !taint.is_passing() && has_untolerated_taint(std::slice::from_ref(taint), &pod.spec)
    };
    !node.taints.iter().any(repels)
        && RequiredNodeAffinity::of(&pod.spec).matches(&node.name, &node.labels).unwrap_or(false)
}
