//! When a hold begins and when it ends, for each purpose.

use std::sync::Arc;
use std::time::Duration;

use super::hold::{Hold, covers};
use super::successors::{NextScheduler, may_be_of_set, replaced_within};
use super::volumes::has_volume_on;
use crate::api::hold::{HeldRoom, LIFETIME_MAX, Purpose};
use crate::cache::PodState;
use crate::framework::Framework;
use crate::model::{Instant, PodKey, Str, later};
use crate::planted::{Bug, planted};
use crate::plugins::growth::{Growth, zone_of};
use crate::plugins::usable::new_claims;
use crate::plugins::{has_volume, reaching_claims_of};
use crate::safety::is_recreated;
use crate::scheduler::Scheduler;
use crate::snapshot::{NodeIndex, PodInfo};
use crate::waiting::{LONG_WAIT, Wait, closed_nodes};

/// How long a member's place is held after its old pod is gone: as long as the member would wait.
const RESTART_MAX: Duration = LONG_WAIT;
/// Replaces `RESTART_MAX` if Quorate cannot see whether the controller still wants the pod.
const UNCONFIRMED_RESTART_MAX: Duration = Duration::from_secs(60);
/// How long a hold lasts if the new pod cannot use the room yet, e.g. for lack of ephemeral claims.
const TAKEN_WITHIN: Duration = Duration::from_secs(10);

impl Scheduler {
    /// Holds the room that preemption makes for a pending pod.
    pub(in crate::scheduler) fn hold_for_preemption(
        &mut self,
        pod: &Arc<PodInfo>,
        node: &Str,
        now: Instant,
    ) {
        self.keep_room(HeldRoom::for_pending(&pod.key, node, Purpose::Preemption), pod, now);
    }

    /// Holds room on the unsafe node that a member takes if no safer node comes. Skipped if the
    /// allowed wait exceeds `LONG_WAIT`, because the user then does not want that node. Also
    /// skipped if repair is on, because repair needs the room for displaced pods.
    pub(in crate::scheduler) fn hold_for_wait(
        &mut self,
        pod: &PodInfo,
        framework: &Framework,
        wait: &Wait,
        now: Instant,
    ) {
        let view = self.cache.snapshot.view();
        // Hold nothing if Karpenter can add a similar node. Karpenter does not see holds, and would
        // evict pods from other nodes to fill this room.
        let can_be_ordered = view.nodes().info(wait.instead).is_of_karpenter()
            && Growth::like(wait.instead, pod, &view).is_possible_in(&zone_of(wait.instead, &view));
        let is_wanted = !can_be_ordered
            && wait.record.until <= later(wait.record.start_of_long_wait(), LONG_WAIT)
            && self.repair_settings().is_none_or(|settings| settings.dry_run)
            && !self.is_lost_to_quorate(pod);
        let is_usable = |name: &Str| {
            is_wanted && view.nodes().find(name).is_some_and(|it| framework.fits(pod, &view, it))
        };
        let held = self.holds.node_of(&pod.key, Purpose::Wait).cloned();
        if held.as_ref().is_some_and(is_usable) {
            return;
        }

        let node = view.nodes().name(wait.instead).clone();
        if is_usable(&node)
            && self.holds.has_slot(&pod.key.namespace)
            && !self.holds.has(&pod.key, &node)
        {
            let room = HeldRoom::for_pending(&pod.key, &node, Purpose::Wait);
            self.keep_room(room, &Arc::new(pod.room_only()), now);
            self.count_holds();
        }
        if let Some(node) = held {
            self.give_up_hold(&(pod.key.clone(), node), now);
        }
    }

    /// Remembers a terminating or deleted pod, so that the next check of holds can keep its room.
    pub(in crate::scheduler) fn note_departure(&mut self, pod: &Arc<PodInfo>) {
        let may_return = self.holds.settings.is_some()
            && !pod.node_name.is_empty()
            && pod.has_claims()
            && is_recreated(pod)
            && self.frameworks.contains_key(&pod.template.scheduler_name);
        if may_return && !planted(Bug::NoHoldForRestart) {
            self.holds.departures.insert(pod.key.clone(), pod.clone());
        }
    }

    /// Holds the room of terminating or deleted pods whose replacements are likely to need it.
    pub(super) fn hold_for_restarts(&mut self, now: Instant) {
        for pod in std::mem::take(&mut self.holds.departures).into_values() {
            if self.needs_its_place(&pod)
                && self.restart_limit(&pod, false).is_some()
                && !self.is_lost_to_quorate(&pod)
            {
                let room = HeldRoom {
                    predecessor: pod.uid.clone(),
                    is_for_set: pod.is_of("StatefulSet"),
                    ..HeldRoom::for_pending(&pod.key, &pod.node_name, Purpose::Restart)
                };
                self.keep_room(room, &pod, now);
            }
        }
    }

    /// The latest time at which to end a hold. None means now: the hold is no longer needed.
    pub(super) fn end_of(&self, hold: &Hold) -> Option<Instant> {
        let HeldRoom { member, node, purpose, .. } = &hold.room;
        let snapshot = &self.cache.snapshot;
        let heir = hold.heir(&self.cache);
        // End the hold if the new pod is bound, or uses another scheduler: the hold would block it.
        let is_over = heir.is_some_and(|pod| {
            self.cache.state(&pod.uid) == Some(&PodState::Bound)
                || !self.frameworks.contains_key(&pod.template.scheduler_name)
        });
        let chosen = heir.and_then(|pod| snapshot.node_of(&pod.uid));
        let is_chosen = chosen.is_some_and(|chosen| snapshot.nodes().name(chosen) == node);
        // While Quorate binds this pod, the hold stays, whichever scheduler the next pod names.
        let is_being_bound = is_chosen && hold.properties().stays_during_binding;
        if is_over || (!is_being_bound && self.is_lost_to_quorate(hold.latest_pod(&self.cache))) {
            return None;
        }
        if hold.properties().outlasts_purpose {
            return hold.volume_until;
        }

        let latest = hold.volume_ordered_at.unwrap_or(hold.since).plus(LIFETIME_MAX);
        let index = snapshot.nodes().find_present(node)?;
        // A pending pod that is being deleted counts as gone.
        let queued = heir.and_then(|pod| self.queue.get(&pod.uid));
        let is_needed = match (purpose, queued.map(|queued| &queued.pod)) {
            (Purpose::Restart, _) => return self.end_of_restart(hold, index, latest),
            (Purpose::Move, _) => self.is_place_of_move(member, node),
            // The pod is gone. Await a replacement if its volume exists or is being provisioned.
            (Purpose::Volume, None) => {
                let is_wanted = snapshot.groups().is_wanted_by_set(member) == Some(true);
                let since = hold.unclaimed_since.or(hold.volume_ordered_at).unwrap_or(hold.changed);
                let has_volume = has_volume_on(&hold.model, node, &snapshot.view());
                return (is_wanted && has_volume).then(|| since.plus(replaced_within(&hold.model)));
            }
            (Purpose::Overlap, _) | (_, None) => false,
            (Purpose::Preemption, Some(pod)) => {
                let is_expected = is_chosen || snapshot.is_nominated(&pod.uid, node);
                return is_expected.then_some(latest).or_else(|| self.waste.end_of_probe(&pod.uid));
            }
            (Purpose::Backlog, Some(_)) => return self.end_of_backlog(hold, queued?, index),
            _ if chosen.is_some() => is_chosen,
            (Purpose::Start, Some(pod)) => !queued?.is_gated() && self.awaits_start(pod, index),
            // A new leader has yet to try the pod, or a pod with all its volumes is tried again.
            (Purpose::Volume | Purpose::Binding, Some(pod)) => {
                let view = snapshot.view();
                let has_volumes = pod.has_claims() && new_claims(pod, &view).next().is_none();
                !self.pending.is_refused(&pod.uid) && (queued?.attempts == 0 || has_volumes)
            }
            // Assume that a pod waits until it is found unschedulable: the leader might be new.
            (Purpose::Wait, Some(pod)) => {
                (self.pending.wait_of(&pod.uid).is_some() || !self.pending.is_refused(&pod.uid))
                    && self.cache.nominated_node(pod).is_empty()
            }
        };
        is_needed.then_some(latest)
    }

    fn end_of_restart(&self, hold: &Hold, node: NodeIndex, latest: Instant) -> Option<Instant> {
        let is_adopted = hold.model.template.owner.is_none();
        let known = if is_adopted { hold.latest_pod(&self.cache) } else { &hold.model };
        let limit = self.restart_limit(known, hold.room.is_for_set)?;
        let unused = match hold.heir(&self.cache) {
            Some(heir) => self.end_if_unusable(hold, heir, node),
            None if self.may_exceed_quota(hold) => return None,
            None => hold.unclaimed_since.map(|since| since.plus(replaced_within(&hold.model))),
        };
        let ends = [Some(latest), hold.vacant_since.map(|since| since.plus(limit)), unused];
        ends.into_iter().flatten().min()
    }

    /// Records for each hold whether its member's next pod might use another scheduler.
    pub(super) fn follow_next_schedulers(&mut self) {
        let answers: Vec<bool> =
            self.holds.table.values().map(|hold| self.may_lose_heir(hold)).collect();
        for (hold, may_lose_heir) in self.holds.table.values_mut().zip(answers) {
            hold.may_lose_heir = may_lose_heir;
        }
    }

    fn may_lose_heir(&self, hold: &Hold) -> bool {
        hold.properties().awaits_controller
            && hold.heir(&self.cache).is_none()
            && self.next_scheduler(&hold.model) != NextScheduler::Quorate
    }

    /// Whether the pod's namespace is being deleted, or its replacement will use another scheduler.
    pub(in crate::scheduler) fn is_lost_to_quorate(&self, pod: &PodInfo) -> bool {
        self.cache.snapshot.is_terminating(&pod.key.namespace)
            || self.next_scheduler(pod) == NextScheduler::Other
    }

    /// When to end a restart hold early because the new pod's size, gates or rules do not suit it.
    /// None means no early end: the pod can use the room, or the node temporarily takes no pods.
    fn end_if_unusable(&self, hold: &Hold, heir: &PodInfo, node: NodeIndex) -> Option<Instant> {
        let view = self.cache.snapshot.view();
        let queued = self.queue.get(&heir.uid)?;
        let framework = self.frameworks.get(&heir.template.scheduler_name)?;
        // Ignore an extender's refusal: it can be brief, such as while a disk is being reserved.
        let is_refused = || view.refused_by_extenders(heir).contains(node);
        let is_unusable = !closed_nodes(&view).contains(node)
            && match view.snapshot().node_of(&heir.uid) {
                Some(chosen) => chosen != node || !covers(heir, &hold.model),
                None if queued.is_gated() => true,
                None => hold.is_counted() && !is_refused() && !framework.fits(heir, &view, node),
            };
        if !is_unusable {
            return None;
        }
        Some(queued.first_seen.max(hold.vacant_since?).plus(TAKEN_WITHIN))
    }

    /// Whether another hold in the namespace also awaits a new pod, and its old pod was created
    /// after `hold`'s old pod ended. The two never ran together, so their sum might exceed quota.
    fn may_exceed_quota(&self, hold: &Hold) -> bool {
        let Some(vacated) = hold.vacant_since else { return false };
        self.holds.of_namespace(&hold.room.member.namespace).any(|other| {
            // Skip holds from an earlier leader (no owner): the member's creation time is unknown.
            other.model.template.owner.is_some()
                && other.vacant_since > Some(vacated)
                && i64::from(other.model.created) >= self.time_of(vacated).as_second()
                && other.heir(&self.cache).is_none()
        })
    }

    /// Whether a departing pod needs a hold on its node. A voter does if the node is ready, because
    /// its replacement would wait for a safe node. A pod with a volume does if the node takes pods,
    /// or if no other node reaches the volume.
    fn needs_its_place(&self, pod: &PodInfo) -> bool {
        let view = self.cache.snapshot.view();
        let Some(node) = view.snapshot().node(&pod.node_name) else { return false };
        // On a node that is down, a pod can stay terminating for hours. Hold only once it is gone.
        if node.is_not_ready() && view.snapshot().pod(&pod.uid).is_some() {
            return false;
        }

        let is_voter = || view.memberships(pod).iter().any(|membership| membership.voter);
        let takes_pods = !node.is_not_ready() && !node.is_cordoned();
        let nodes = || reaching_claims_of(pod, view.nodes().present().clone(), &view);
        (!node.is_not_ready() && is_voter())
            || (has_volume(pod, &view) && (takes_pods || nodes().len() == 1))
    }

    /// How long to hold a pod's room after the pod is gone. None if no pod will reuse its volumes.
    /// `is_for_set` says that a StatefulSet owns it: a `pod` rebuilt from a hold pod has no owner.
    fn restart_limit(&self, pod: &PodInfo, is_for_set: bool) -> Option<Duration> {
        let snapshot = &self.cache.snapshot;
        let is_kept = |name: &Str| {
            let key = PodKey::new(pod.key.namespace.clone(), name.clone());
            let claim = snapshot.volumes.claim(&key);
            claim.is_some_and(|claim| !claim.terminating && !claim.volume.is_empty())
        };
        let groups = snapshot.groups();
        let is_adopted = pod.template.owner.is_none();
        let of_template = if is_adopted { groups.claims_in_template(&pod.key) } else { Vec::new() };
        if !pod.named_claims().chain(&of_template).all(is_kept) {
            return None;
        }

        match groups.is_wanted_by_set(&pod.key) {
            Some(is_wanted) if may_be_of_set(pod) => is_wanted.then_some(RESTART_MAX),
            _ if is_for_set || pod.is_of("StatefulSet") => None,
            _ => Some(UNCONFIRMED_RESTART_MAX),
        }
    }
}
