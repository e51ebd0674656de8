//! Room that another scheduler has booked for a pod which waits for its volumes.
//!
//! kube-scheduler binds such a pod minutes after its decision, and does not check the node again.
//! If Quorate took the room meanwhile, the kubelet would reject the pod, whatever its priority. So
//! Quorate treats the pod as running on that node, and takes its room only by preemption.
//!
//! The node is read from a new claim's selected node or, since Kubernetes 1.35, the nomination.

use std::sync::Arc;
use std::time::Duration;

use super::may_use;
use crate::api::is_default_scheduler;
use crate::model::{Instant, PodKey, Str};
use crate::plugins::demands::demands;
use crate::plugins::usable::{new_claims, selected_node};
use crate::scheduler::Scheduler;
use crate::snapshot::{PodInfo, View};

/// How long kube-scheduler waits for a volume: the default of `bindTimeoutSeconds`.
const VOLUME_WAIT_MAX: Duration = Duration::from_secs(600);
/// How long a booking lasts while no volume is being created. This is short: kube-scheduler writes
/// to the claims right after the nomination, and looks for bound claims once a second.
const NEXT_STEP_WITHIN: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(super) struct Booking {
    pub node: Str,
    /// Whether a volume is being created or bound for the pod.
    has_ordered_volume: bool,
    until: Instant,
    /// Whether the snapshot has the pod on the node.
    is_counted: bool,
}

impl Scheduler {
    /// Updates the room booked for other schedulers' pending pods that use the changed `claim`.
    pub(in crate::scheduler) fn note_claim_of_rivals(&mut self, claim: &PodKey, now: Instant) {
        let first = PodKey::new(claim.namespace.clone(), "");
        let pods = self.rivals.pending.range(first..).map(|(_, rival)| &rival.pod);
        let users = pods.take_while(|pod| pod.key.namespace == claim.namespace).filter(|pod| {
            let mut names = pod.volumes.iter().filter_map(|volume| volume.claim());
            names.any(|(name, _)| *name == claim.name)
        });
        for key in users.map(|pod| pod.key.clone()).collect::<Vec<_>>() {
            self.look_for_booking(&key, now);
        }
    }

    /// Records the node, if any, that another scheduler chose for a pod that awaits its volumes.
    pub(super) fn look_for_booking(&mut self, key: &PodKey, now: Instant) {
        let Some(pod) = self.rivals.pending.get(key).map(|rival| rival.pod.clone()) else { return };
        let known = self.rivals.bookings.get(key);
        let (node, has_ordered_volume) = match (shown(&pod, &self.cache.snapshot.view()), known) {
            (Some(shown), _) => shown,
            // Keep the node briefly: the pod is about to be bound, or the provisioner has given up.
            (None, Some(known)) => (known.node.clone(), false),
            (None, None) => return,
        };
        if known.is_some_and(|old| old.node == node && old.has_ordered_volume == has_ordered_volume)
        {
            return;
        }

        let lasts = if has_ordered_volume { VOLUME_WAIT_MAX } else { NEXT_STEP_WITHIN };
        let until = now.plus(lasts);
        let mut booking = Booking { node, has_ordered_volume, until, is_counted: false };
        match self.rivals.bookings.remove(key) {
            Some(old) if old.node == booking.node => booking.is_counted = old.is_counted,
            Some(old) => self.release_booked_room(&pod, &old, now),
            None => {}
        }
        self.rivals.bookings.insert(key.clone(), booking);
    }

    /// Adds valid bookings to the snapshot and removes expired ones. Returns the next expiry.
    pub(in crate::scheduler) fn count_bookings(&mut self, now: Instant) -> Option<Instant> {
        let mut freed = Vec::new();
        let mut taken = Vec::new();
        for (key, booking) in &mut self.rivals.bookings {
            let Some(pod) = self.rivals.pending.get(key).map(|rival| &rival.pod) else { continue };
            if booking.until <= now {
                if std::mem::take(&mut booking.is_counted) {
                    self.cache.end_booking(&pod.uid);
                    freed.push(pod.clone());
                }
            } else if !booking.is_counted && fits(pod, &booking.node, &self.cache.snapshot.view()) {
                self.cache.book(&pod.uid, &booking.node);
                booking.is_counted = true;
                taken.push(booking.node.clone());
            }
        }
        freed.iter().for_each(|pod| self.wake_after_removal(pod, now));
        taken.iter().for_each(|node| self.recheck_unsecured(node, now));

        let counted = self.rivals.bookings.values().filter(|booking| booking.is_counted);
        counted.map(|booking| booking.until).min()
    }

    pub(super) fn release_booked_room(
        &mut self,
        pod: &Arc<PodInfo>,
        booking: &Booking,
        now: Instant,
    ) {
        if booking.is_counted {
            self.cache.end_booking(&pod.uid);
            self.wake_after_removal(pod, now);
        }
    }
}

/// The node that another scheduler chose for a pod, and whether a volume is being created or bound.
fn shown(pod: &PodInfo, view: &View<'_>) -> Option<(Str, bool)> {
    // Trust the claim only if the scheduler exists: it is the default, or has nominated the pod.
    let is_served =
        is_default_scheduler(&pod.template.scheduler_name) || !pod.nominated_node.is_empty();
    if is_served && let Some(node) = selected_node(pod, view) {
        return Some((node.clone(), true));
    }
    if pod.nominated_node.is_empty() {
        return None;
    }
    let mut claims = new_claims(pod, view).peekable();
    claims.peek()?;
    let has_static_volume = claims.any(|claim| !view.volumes().set_aside_for(claim).is_empty());
    Some((pod.nominated_node.clone(), has_static_volume))
}

/// Whether `pod` is allowed on `node` and fits beside the pods bound there. Anybody can write a
/// node into a claim, so a booking that fails this check is ignored.
fn fits(pod: &PodInfo, node: &str, view: &View<'_>) -> bool {
    let usable = view.snapshot().node(node).filter(|node| may_use(pod, node));
    let Some(node) = usable.and(view.nodes().find(node)) else { return false };
    demands(pod.template.usage.requested.iter(), view).iter().all(|demand| {
        let bound = view.pods_on(node).filter(|other| !other.node_name.is_empty());
        let taken = bound.map(|other| demand.of(other)).fold(demand.request, i64::saturating_add);
        taken <= demand.offer(node)
    })
}
