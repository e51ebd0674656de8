//! Applies changes of Kubernetes objects to the cache, the queue and the open bindings.
//!
//! Retrying all pending pods after each change would waste most attempts: a new volume does not
//! help a pod that lacks CPU. So a change first updates the cache, and then becomes a
//! `ClusterEvent`. The plugins that rejected a pod say whether this event may help, and only then
//! is the pod *woken*, that is, queued for another attempt.
//!
//! News about a pod comes from the watch and from responses to Quorate's own calls. Either can be
//! ahead of the other, so an older update must not undo a newer one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::Scheduler;
use super::binder::Requeue;
use super::pending::Phase;
use crate::api::own_pod::OwnPodKind;
use crate::api::{self, Change, Kind, Object, ObjectChange};
use crate::cache::PodChange;
use crate::framework::{ChangedObject, ClusterEvent, Framework, Hint, Status, StorageEvent};
use crate::metrics;
use crate::model::{Instant, Str};
use crate::planted::{Bug, planted};
use crate::queue::{Queue, QueuedPod};
use crate::snapshot::{Applied, NodeInfo, PodInfo, Replaced};

impl Scheduler {
    /// Applies the creation, update or deletion of one object.
    pub(super) fn on_change(&mut self, change: ObjectChange, now: Instant) {
        self.audits.note(&change);
        self.holds.changes += 1;
        self.note_for_placeholders(&change, now);
        self.note_for_repair(&change, now);
        if let ObjectChange::Pod(change) = change {
            return self.on_pod(change, now);
        }
        self.note_storage_change(&change);
        let may_be_pool = change.kind().is_none();
        let applied = self.cache.snapshot.apply(change);
        if matches!((&applied, may_be_pool), (Applied::Node { .. }, _) | (Applied::Owner, true)) {
            self.review_anchors(now);
        }
        self.wake_after(&applied, now);
        if let Applied::Node { old: Some(old), new } = &applied {
            self.wake_after_move(old, new.as_ref(), now);
        }
        match &applied {
            Applied::Claim(claim) => self.note_claim_of_rivals(&claim.new.key, now),
            Applied::Node { old: Some(old), new: None } => self.retry_nominated(&old.name),
            Applied::Node { old, new: Some(new) }
                if old.as_ref().is_none_or(|old| {
                    old.labels != new.labels
                        || old.taints != new.taints
                        || old.allocatable != new.allocatable
                        || old.unschedulable != new.unschedulable
                }) =>
            {
                self.note_closed_node(new);
            }
            _ => {}
        }
    }

    /// Notes whether a kind of admission is known. That can change the verdict on any pod, as a
    /// change of an object can.
    pub(super) fn on_unread(&mut self, kind: Kind, is_unread: bool, now: Instant) {
        self.holds.changes += 1;
        if let Some(placeholders) = &mut self.placeholders {
            placeholders.note_change(false, false, now);
        }
        self.note_all_for_repair(now);
        self.cache.snapshot.admission.set_unread(kind, is_unread);
    }

    /// Retries the pending pods that may fit after this change of the snapshot.
    pub(super) fn wake_after(&mut self, applied: &Applied, now: Instant) {
        let event = match applied {
            // After a policy change, `find_groups` retries the pods in the next `advance`.
            Applied::Nothing | Applied::Policy => return,
            Applied::Node { old: Some(old), new: Some(new) } => {
                ClusterEvent::NodeUpdated { old, new }
            }
            Applied::Node { new: Some(new), .. } => ClusterEvent::NodeAdded(new),
            Applied::Node { old: Some(old), .. } => ClusterEvent::NodeRemoved(old),
            Applied::Node { .. } => return,
            Applied::PodGroup(group) => return self.reconsider_group(group, now),
            Applied::Namespace => ClusterEvent::NamespaceChanged,
            Applied::Owner => ClusterEvent::OwnerChanged,
            Applied::Claim(claim) => storage(StorageEvent::Claim, claim),
            Applied::Volume(volume) => storage(StorageEvent::Volume, volume),
            Applied::Class(class) => storage(StorageEvent::Class, class),
            Applied::Driver(driver) => storage(StorageEvent::Driver, driver),
            Applied::NodeDrivers(drivers) => storage(StorageEvent::NodeDrivers, drivers),
            Applied::Capacity { replaced, settles_promises } => {
                if let Some(capacity) = replaced {
                    self.wake(&storage(StorageEvent::Capacity, capacity), now);
                }
                if !settles_promises {
                    return;
                }
                ClusterEvent::Storage(StorageEvent::Freed)
            }
            Applied::Detached(attachment) => {
                ClusterEvent::Storage(StorageEvent::Detached(attachment))
            }
        };
        self.wake(&event, now);
    }

    /// Retries the pending pods that may fit because a node was deleted or relabelled. The pods on
    /// that node may then no longer count in their old zone, for example for anti-affinity.
    fn wake_after_move(&mut self, old: &NodeInfo, new: Option<&NodeInfo>, now: Instant) {
        if new.is_some_and(|new| new.labels == old.labels) {
            return;
        }
        let view = &self.cache.snapshot.view();
        let event = ClusterEvent::NodeMoved { old, new, view };
        wake(&self.frameworks, &mut self.queue, &event, now);
    }

    /// Applies a pod event from the watch. If an API response has already shown that the pod is
    /// deleted or finished, updates of it are stale and are ignored.
    pub(super) fn on_pod(&mut self, change: Change<api::Pod>, now: Instant) {
        let key = change.key();
        match &change {
            Change::Upsert(pod) if self.cache.is_told_gone(&key, &pod.metadata.uid) => return,
            _ => self.cache.forget_gone(&key),
        }
        self.change_pod(&change, now);
        if let Change::Upsert(pod) = &change {
            self.keeper.note_watched(&key, pod);
        }
    }

    /// Applies a change of a pod, whether it comes from the watch or from an API response.
    pub(super) fn change_pod(&mut self, change: &Change<api::Pod>, now: Instant) {
        self.audits.touch(Kind::Pod, &change.key());
        match change {
            Change::Upsert(pod) => {
                let key = pod.key();
                self.note_kubelet(pod, now);
                // The pod was recreated under the same name, and the deletion of the old one was
                // missed. Remove the old pod first, or it would keep using room.
                if self.cache.uid_of(&key).is_some_and(|uid| *uid != pod.metadata.uid) {
                    let gone = self.cache.remove_pod(&key, "");
                    self.on_pod_change(gone, now);
                }
                let is_new = self.cache.pod(&pod.metadata.uid).is_none();
                let change = self.cache.set_pod(pod);
                self.note_readiness(&change, now);
                self.on_pod_change(change, now);
                self.note_spec(pod);
                if is_new && !pod.spec.node_name.is_empty() {
                    self.report_excess(pod, now);
                }
            }
            Change::Delete { key, uid } => {
                let change = self.cache.remove_pod(key, uid);
                self.on_pod_change(change, now);
            }
        }
        match self.keeper.observe(change) {
            Some(OwnPodKind::Placeholder) => self.review_placeholders(now),
            Some(OwnPodKind::Anchor) => self.review_anchors(now),
            Some(OwnPodKind::Hold) | None => {}
        }
    }

    fn on_pod_change(&mut self, change: PodChange, now: Instant) {
        match change {
            PodChange::Nothing => {}
            PodChange::Appeared(pod) => {
                self.on_pending_pod(None, &pod, now);
                self.note_nomination(&pod, now);
                self.note_member(&pod, now);
                self.note_rival(&pod, now);
            }
            PodChange::Changed { old, new } => {
                self.on_pending_pod(Some(&old), &new, now);
                if new.terminating {
                    // A pod that still looks pending can be a victim of preemption, because the
                    // watch may not have shown its binding yet.
                    let ended = self.evictions.note_leaving(&new.uid, &mut self.binder.calls, now);
                    self.end_rounds(ended, now);
                }
                self.note_nomination(&new, now);
                self.on_nomination(&old, &new.nominated_node, now);
                self.note_rival(&new, now);
            }
            PodChange::Landed { pod, waited, assumed } => {
                self.on_landed(&pod, assumed.as_ref(), now);
                if assumed.is_none()
                    && let Some(group) = pod.pod_group()
                {
                    self.reconsider_group(&group, now);
                }
                if let Some(waited) = waited {
                    self.rejections.note_binding(&pod, assumed.is_some(), now);
                    self.on_nomination(&waited, &pod.node_name, now);
                    if assumed.is_none() {
                        self.note_newcomer(&pod, now);
                    }
                }
                match assumed {
                    Some(_) => self.rivals.note_own_binding(&pod, now),
                    None => self.recheck_unsecured(&pod.node_name, now),
                }
                self.clear_outranked_nominations(&pod, now);
            }
            // Most updates change only parts of the status that matter to no other pod.
            PodChange::Updated { old, new } if !new.concerns_others(&old) => {}
            PodChange::Updated { old, new } => {
                if new.terminating {
                    if !old.terminating {
                        self.note_departure(&new);
                    }
                    let ended = self.evictions.note_leaving(&new.uid, &mut self.binder.calls, now);
                    self.end_rounds(ended, now);
                }
                self.wake(&ClusterEvent::PodUpdated { old: &old, new: &new }, now);
            }
            PodChange::Gone { pod, held: had_room } => {
                self.note_departure(&pod);
                self.forget_newcomers(&pod.node_name);
                self.forget_rival(&pod, now);
                self.specs.remove(&pod.uid);
                self.holds.readiness.forget(&pod.uid);
                self.end_pending(&pod.uid, now);
                let ended = self.evictions.forget(&pod.uid);
                self.end_rounds(ended, now);
                let binding = self.binder.remove(&pod.uid);
                self.free_claims(binding.as_ref(), now);
                if had_room {
                    self.wake_after_removal(&pod, now);
                } else if !pod.volumes.is_empty() {
                    // Other pods of its controller may have been kept off a node because this
                    // pending pod had its volume there. They can use that node now.
                    self.wake(&ClusterEvent::WaitingPodRemoved(&pod), now);
                }
            }
        }
    }

    /// Queues a new or changed unbound pod, if it names one of Quorate's profiles.
    fn on_pending_pod(&mut self, old: Option<&Arc<PodInfo>>, new: &Arc<PodInfo>, now: Instant) {
        let Some(framework) = self.frameworks.get(&new.template.scheduler_name) else { return };
        if new.terminating && !planted(Bug::BindDeleting) {
            // Each ordinary deletion passes through this state too, and must cost no event.
            if old.is_none() && self.binder.calls.may_write(now) {
                let text = format!("skip schedule deleting pod: {}", new.key);
                self.binder.calls.warn(new, "FailedScheduling", &text, now);
            }
            return self.on_terminating(new, now);
        }
        let Some((old, queued)) = old.zip(self.queue.get(&new.uid)) else {
            let gate = if planted(Bug::IgnoreGates) { None } else { self.gate(new) };
            self.queue.add(new.clone(), gate.as_ref().map(|(plugin, _)| plugin.clone()), now);
            self.pending.start_clock(&new.uid, now);
            return self.note_gate(new, gate, now);
        };

        // Quorate's own writes to the pod's status come back through the watch. They must not cause
        // another attempt, so only changes that affect placement count.
        let event = ClusterEvent::WaitingPodUpdated { old, new };
        let rejectors = old.differs_for_placement(new).then_some(&queued.rejectors);
        let hint = rejectors.map_or(Hint::Skip, |names| framework.hint(names, new, &event));
        self.update_queued(new, event.label(), hint, now);
    }

    /// Forgets a terminating pending pod right away, because a finalizer can delay its deletion for
    /// ever. The API server binds no terminating pod, so even an unanswered binding has failed.
    fn on_terminating(&mut self, pod: &Arc<PodInfo>, now: Instant) {
        self.end_pending(&pod.uid, now);
        let nodes = self.cache.snapshot.nodes().present().len();
        let reason = "the pod is being deleted".into();
        self.pending.terminating = Some(super::Refusal { plugin: Str::default(), nodes, reason });
        if let Some(binding) = self.binder.remove(&pod.uid) {
            self.requeue(&binding, Requeue::No, now);
        }
        let node = self.cache.nominated_node(pod).clone();
        if self.cache.end_nomination(&pod.uid, &node) {
            self.wake_after_removal(pod, now);
        }
    }

    /// Gives the queue the new version of a pod, and checks its gates again.
    pub(super) fn update_queued(
        &mut self,
        pod: &Arc<PodInfo>,
        event: &'static str,
        hint: Hint,
        now: Instant,
    ) {
        let gate = self.gate(pod);
        self.queue.update(pod, gate.as_ref().map(|(plugin, _)| plugin.clone()), (event, hint), now);
        self.note_gate(pod, gate, now);
    }

    /// Retries pending pods if a pod of any scheduler has lost its nominated node, which frees the
    /// room there. `node` is its new nominated node, or the node to which it is bound.
    fn on_nomination(&mut self, old: &Arc<PodInfo>, node: &Str, now: Instant) {
        // Skip hold pods: Quorate does not count their nominations as used room.
        if !old.nominated_node.is_empty() && old.nominated_node != *node && !old.is_hold() {
            self.wake_after_removal(old, now);
        }
    }

    fn gate(&self, pod: &PodInfo) -> Option<(Str, Status)> {
        let framework = self.frameworks.get(&pod.template.scheduler_name)?;
        framework.pre_enqueue(pod).or_else(|| self.group_gate(pod))
    }

    /// Moves a pod into or out of the phase `Gated`, to match its state in the queue.
    fn note_gate(&mut self, pod: &PodInfo, gate: Option<(Str, Status)>, now: Instant) {
        if let Some((plugin, status)) = gate
            && self.queue.get(&pod.uid).is_some_and(QueuedPod::is_gated)
        {
            self.note_refusal(pod, &plugin, &status.message());
            self.enter(&pod.uid, Phase::Gated, now);
        } else if matches!(self.pending.phase(&pod.uid), Some(Phase::Gated)) {
            self.enter(&pod.uid, Phase::Queued, now);
        }
    }

    /// Ends all that is in progress for a pod once the API server shows it as bound. `assumed` is
    /// the node that Quorate had chosen for it, if any.
    fn on_landed(&mut self, pod: &Arc<PodInfo>, assumed: Option<&Str>, now: Instant) {
        self.note_placed_for_repair(pod);
        if pod.terminating {
            self.note_departure(pod);
        }
        if let Some(first_seen) = self.forget_rival(pod, now) {
            self.note_arrival(first_seen, now);
        }
        let ours = self.binder.land(pod, now);
        let waited = self.end_pending(&pod.uid, now);
        self.review_waits_beside(pod);
        if ours.is_some()
            && let Some(queued) = waited
        {
            metrics::pod_scheduled(queued.attempts, now.since(queued.first_seen));
        }
        if assumed.is_some_and(|node| *node != pod.node_name) {
            metrics::bind_conflict();
            let assumed = assumed.map(|node| &**node);
            tracing::warn!(pod = %pod.key, node = %pod.node_name, assumed,
                "Another scheduler bound the pod to another node.");
            // If the pod is a victim on the node that Quorate chose, cancel its eviction.
            let ended = self.evictions.note_moved(&pod.uid);
            self.end_rounds(ended, now);
            // The room and the volumes that were reserved on the chosen node are free again.
            self.wake_after_removal(pod, now);
            self.free_claims(ours.as_ref(), now);
        }
        self.wake(&ClusterEvent::PodPlaced(pod), now);
    }

    /// Recomputes which database each pod belongs to, if a placement policy has changed. This reads
    /// all pods, so it is skipped until every kind of object has been listed once.
    pub(super) fn find_groups(&mut self, now: Instant) {
        if self.synced && self.cache.snapshot.find_groups() {
            self.wake(&ClusterEvent::PolicyChanged, now);
        }
    }

    /// Retries the pending pods that may fit now that `pod` has lost its node or reservation.
    pub(super) fn wake_after_removal(&mut self, pod: &Arc<PodInfo>, now: Instant) {
        self.wake(&ClusterEvent::PodRemoved(pod), now);
    }

    /// Retries the pending pods that the event may help.
    pub(super) fn wake(&mut self, event: &ClusterEvent<'_>, now: Instant) {
        wake(&self.frameworks, &mut self.queue, event, now);
    }
}

fn wake(
    frameworks: &BTreeMap<Str, Arc<Framework>>,
    queue: &mut Queue,
    event: &ClusterEvent<'_>,
    now: Instant,
) {
    let hint = |queued: &QueuedPod| {
        let framework = frameworks.get(&queued.pod.template.scheduler_name);
        framework.map_or(Hint::Skip, |f| f.hint(&queued.rejectors, &queued.pod, event))
    };
    let may_help = |name: &Str, rejectors: &BTreeSet<Str>| {
        frameworks.get(name).is_some_and(|framework| framework.may_help(rejectors, event))
    };
    queue.on_event(event, may_help, hint, now);
}

fn storage<'a, T>(
    event: fn(ChangedObject<'a, T>) -> StorageEvent<'a>,
    replaced: &'a Replaced<T>,
) -> ClusterEvent<'a> {
    ClusterEvent::Storage(event(ChangedObject::new(replaced.old.as_ref(), &replaced.new)))
}
