//! Holds a node for a member that has lost a free place there to a younger pod.
//!
//! kube-scheduler gives free room to its oldest pending pod at once. Quorate first has to set a
//! hold, which takes longer. So while kube-scheduler has a backlog, a member would lose each place,
//! although it is older than all those pods. Its hold has to be there before the room is free.

use std::sync::Arc;
use std::time::Duration;

use super::hold::Hold;
use crate::api::hold::{HeldRoom, Purpose};
use crate::framework::Framework;
use crate::model::{Instant, Str, later};
use crate::plugins::demands::demands;
use crate::queue::QueuedPod;
use crate::scheduler::Scheduler;
use crate::scheduler::pending::Phase;
use crate::snapshot::{NodeIndex, NodeSet, Overlay, PodInfo};
use crate::waiting::LONG_WAIT;

/// A member is tried again within seconds of a free place, even after a back-off. If older losses
/// counted, one hold would follow the other in a cluster in which nothing happens any more.
const LOSS_COUNTS_FOR: Duration = Duration::from_secs(30);

impl Scheduler {
    /// Notes that another scheduler has bound a pod, which may have taken a member's place.
    pub(in crate::scheduler) fn note_newcomer(&mut self, pod: &PodInfo, now: Instant) {
        if self.pending.records.is_empty() {
            self.holds.newcomers.clear();
        } else if self.holds.settings.is_some() {
            let newcomers = self.holds.newcomers.entry(pod.node_name.clone()).or_default();
            newcomers.push((now, pod.uid.clone()));
        }
    }

    /// Call this when a pod has left the node. Its room was not free when the newcomers came.
    pub(in crate::scheduler) fn forget_newcomers(&mut self, node: &Str) {
        self.holds.newcomers.remove(node);
    }

    /// Lets a member that gets no node now hold the safest one on which it has just lost a place.
    pub(in crate::scheduler) fn hold_for_backlog(
        &mut self,
        pod: &Arc<PodInfo>,
        framework: &Framework,
        now: Instant,
    ) {
        if let Some(node) = self.holds.node_of(&pod.key, Purpose::Backlog).cloned() {
            if self.will_fit(pod, framework, &node) {
                return;
            }
            self.give_up_hold(&(pod.key.clone(), node), now);
        }
        if self.holds.newcomers.is_empty() || !self.may_hold_ahead(pod) {
            return;
        }

        let view = self.cache.snapshot.view();
        let is_recent = |pods: &[(Instant, Str)]| {
            pods.last().is_some_and(|(at, _)| now < at.plus(LOSS_COUNTS_FOR))
        };
        let recent = self.holds.newcomers.iter().filter(|(_, pods)| is_recent(pods));
        let nodes = recent.filter_map(|(name, _)| view.nodes().find_present(name));
        let lost: NodeSet = nodes.filter(|node| self.has_lost(pod, framework, *node)).collect();
        let Some(node) = framework.safest(pod, &view, &lost).iter().next() else { return };
        if self.wait_despite(pod, framework, node).is_none() {
            let node = view.nodes().name(node).clone();
            // One lost place gives one hold.
            self.forget_newcomers(&node);
            self.keep_room(HeldRoom::for_pending(&pod.key, &node, Purpose::Backlog), pod, now);
            self.count_holds();
        }
    }

    /// When a hold of this purpose ends. None means now.
    pub(super) fn end_of_backlog(
        &self,
        hold: &Hold,
        queued: &QueuedPod,
        node: NodeIndex,
    ) -> Option<Instant> {
        let view = self.cache.snapshot.view();
        let info = view.nodes().info(node);
        // The hold stays while the member tries for a place elsewhere, which it may lose too.
        let is_bound_elsewhere =
            matches!(self.pending.phase(&queued.pod.uid), Some(Phase::Binding))
                && !hold.has_heir_on_node(&self.cache);
        let blocks_daemon = self.rivals.daemons_for(info).any(|daemon| {
            let demands = demands(daemon.template.usage.requested.iter(), &view);
            demands.iter().all(|demand| demand.request <= demand.left(node))
        });
        let is_over = is_bound_elsewhere
            || blocks_daemon
            || queued.is_gated()
            || self.has_nominated_room(&queued.pod)
            || info.is_not_ready()
            || info.is_cordoned();
        // A new leader has the hold's own pod as its model, and must not start the time again.
        let adopted =
            if hold.model.uid == queued.pod.uid { None } else { hold.model.creation_time() };
        let stored_end = adopted.map(|created| self.instant_of(later(created, LONG_WAIT)));
        (!is_over).then(|| stored_end.unwrap_or(hold.changed.plus(LONG_WAIT)))
    }

    /// Whether the member would fit on the node without its younger newcomers of the same
    /// priority, and no other hold of the member keeps that room.
    fn has_lost(&self, pod: &PodInfo, framework: &Framework, node: NodeIndex) -> bool {
        let view = self.cache.snapshot.view();
        let name = view.nodes().name(node);
        let newcomers = self.holds.newcomers.get(name).into_iter().flatten();
        let younger = newcomers.filter_map(|(_, uid)| self.cache.pod(uid)).filter(|other| {
            other.template.priority == pod.template.priority
                && other.created > pod.created
                && self.may_make_way(other)
        });
        let younger: Vec<_> = younger.collect();
        let keeps_room = |hold: &Hold| {
            let properties = hold.properties();
            properties.outlasts_purpose || !(properties.is_of_one_attempt || hold.is_displaced)
        };
        !younger.is_empty()
            && !self.holds.get(&pod.key, name).is_some_and(keeps_room)
            && framework.fits(pod, &view.with(Overlay::without(younger)), node)
    }

    /// Whether the member can still fit on the node when pods end.
    fn will_fit(&self, pod: &PodInfo, framework: &Framework, node: &Str) -> bool {
        let view = self.cache.snapshot.view();
        let Some(node) = view.nodes().find_present(node) else { return false };
        let leaving = view.pods_on(node).filter(|other| self.may_make_way(other));
        framework.fits(pod, &view.with(Overlay::without(leaving)), node)
            && self.wait_despite(pod, framework, node).is_none()
    }

    /// Whether a hold can get the room of this pod once it ends. Quorate's own pods and those of a
    /// DaemonSet return to it.
    fn may_make_way(&self, pod: &PodInfo) -> bool {
        !pod.is_of("DaemonSet") && !self.frameworks.contains_key(&pod.template.scheduler_name)
    }
}
