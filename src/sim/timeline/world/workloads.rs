//! The controllers of workloads: they create pods, and create them again after a deletion.

use std::time::Duration;

use super::kubelet::timestamp;
use super::primaries::remove_role;
use super::{PodId, Timer, World};
use crate::api::creation::ephemeral_claims;
use crate::api::{self, Change, DEFAULT_SCHEDULER, Object, ObjectChange};
use crate::model::{Instant, Str};
use crate::scheduler::Event;
use crate::sim::controllers::{is_healthy, set_ready};
use crate::sim::timeline::script::{Controller, Replica};

/// From the deletion of a pod until its controller creates the next one. Pending pods can take
/// the room meanwhile.
const CONTROLLER_DELAY: Duration = Duration::from_millis(100);
/// The time between two pods of a rollout.
const ROLLOUT_STEP: Duration = Duration::from_secs(20);
/// The time that a new database gets for its volumes and bindings.
const DELIVERY_MARGIN: Duration = Duration::from_secs(60);

/// The state of one replica of the script.
#[derive(Debug, Default)]
pub(super) struct Slot {
    pub is_wanted: bool,
    /// Its newest pod.
    pub pod: Option<PodId>,
    /// The node on which it was last ready; none while it has no data.
    pub data_at: Option<Str>,
    /// Its claims are deleted as soon as its pod is gone.
    has_lost_disk: bool,
    /// How many pods it has had.
    generation: u32,
    pub pending_since: Option<Instant>,
}

impl<'a> World<'a> {
    pub(super) fn create_workload(&mut self, workload: usize, replicas: usize) {
        let script = self.script;
        for change in &script.workloads[workload].objects {
            self.create_object(change.clone());
        }

        // A new database counts from the time at which an empty cluster would have delivered it.
        let all = &script.replicas[script.workloads[workload].replicas.clone()];
        let starts = if all.iter().any(|replica| replica.is_ordered) { replicas } else { 1 };
        let starting = self.times.member_start.saturating_mul(u32::try_from(starts).unwrap_or(1));
        let delivered = self.now.plus(starting).plus(DELIVERY_MARGIN);
        for replica in all {
            let from = if replica.pod.spec.node_name.is_empty() { delivered } else { self.now };
            for membership in &replica.memberships {
                let plan = &script.workloads[workload].plan;
                self.judge.count_from(&membership.key, plan, from, self.now);
            }
        }
        self.scale_workload(workload, replicas);
    }

    pub(super) fn create_object(&mut self, change: ObjectChange) {
        match change {
            ObjectChange::PodDisruptionBudget(Change::Upsert(budget)) => self.budgets.add(*budget),
            ObjectChange::StatefulSet(Change::Upsert(set)) => self.publish_set(*set),
            change => self.publish(Event::Object(change)),
        }
    }

    /// The template names the scheduler of the members, as it would in a real cluster.
    fn publish_set(&mut self, mut set: api::StatefulSet) {
        if let Some(template) = &mut set.spec.template {
            self.schedulers.profiles.take(&mut template.spec);
        }
        self.publish(Event::upsert(set));
    }

    /// Gives each controller of a workload this size. Surplus pods are deleted all at once.
    pub(super) fn scale_workload(&mut self, workload: usize, replicas: usize) {
        let workload = &self.script.workloads[workload];
        for change in &workload.objects {
            if let ObjectChange::StatefulSet(Change::Upsert(set)) = change {
                let mut set = api::StatefulSet::clone(set);
                set.spec.replicas = i32::try_from(replicas).ok();
                self.publish_set(set);
            }
        }

        for replica in workload.replicas.clone() {
            let ordinal = self.script.replicas[replica].ordinal;
            self.slots[replica].is_wanted = ordinal < replicas;
            self.recount(replica);
            if ordinal < replicas {
                self.create_pod(replica);
            } else {
                self.replace_pod(replica);
                self.release_claims(replica);
            }
            self.review(replica);
        }
    }

    pub(super) fn delete_workload(&mut self, workload: usize) {
        let script = self.script;
        let replicas = &script.replicas[script.workloads[workload].replicas.clone()];
        for membership in replicas.iter().flat_map(|replica| &replica.memberships) {
            self.judge.stop_counting(&membership.key, self.now);
        }

        self.scale_workload(workload, 0);
        for change in &script.workloads[workload].objects {
            if let ObjectChange::PodDisruptionBudget(budget) = change {
                self.budgets.remove(&budget.key());
            }
            let deletion =
                ObjectChange::deletion(change.kind(), change.key(), change.uid().clone());
            self.publish(Event::Object(deletion));
        }
    }

    pub(super) fn roll_out(&mut self, workload: usize) {
        let mut delay = Duration::ZERO;
        for replica in self.script.workloads[workload].replicas.clone() {
            self.after(delay, Timer::ReplacePod(replica));
            delay += ROLLOUT_STEP;
        }
    }

    pub(super) fn replace_pod(&mut self, replica: usize) {
        if let Some(pod) = self.slots[replica].pod.clone() {
            self.delete_pod(&pod);
        }
    }

    pub(super) fn lose_disk(&mut self, replica: usize) {
        self.slots[replica].has_lost_disk = true;
        self.slots[replica].data_at = None;
        self.replace_pod(replica);
        self.release_claims(replica);
        self.review(replica);
    }

    /// A replica is ready, so its StatefulSet may create the next pod that is missing.
    pub(super) fn continue_in_order(&mut self, ready: usize) {
        let later = self.script.replicas.iter().enumerate().skip(ready + 1);
        let mut later = later.take_while(|(_, replica)| replica.is_ordered && replica.ordinal > 0);
        if let Some((next, _)) = later.find(|(index, _)| self.slots[*index].pod.is_none()) {
            self.after(CONTROLLER_DELAY, Timer::CreatePod(next));
        }
    }

    /// Whether `OrderedReady` keeps the pod of a replica from being created.
    fn is_held_back(&self, index: usize) -> bool {
        let replica = &self.script.replicas[index];
        let exists = self.slots[index].generation == 0 && !replica.pod.spec.node_name.is_empty();
        let mut lower = self.slots[index - replica.ordinal..index].iter();
        let is_up =
            |slot: &Slot| slot.pod.as_ref().and_then(|id| self.pod(id)).is_some_and(is_healthy);
        replica.is_ordered && !exists && !lower.all(is_up)
    }

    pub(super) fn create_pod(&mut self, index: usize) {
        let replica = &self.script.replicas[index];
        let slot = &self.slots[index];
        if !slot.is_wanted || slot.pod.is_some() || self.is_held_back(index) {
            return;
        }

        let mut pod = self.next_pod(index);
        let is_first = self.slots[index].generation == 0;
        if is_first && let Some(host) = self.hosts.get(&replica.pod.spec.node_name) {
            pod.spec.node_name = replica.pod.spec.node_name.clone();
            pod.metadata.labels = replica.pod.metadata.labels.clone();
            set_ready(&mut pod, host.is_up());
            self.slots[index].data_at = host.is_up().then(|| pod.spec.node_name.clone());
        }
        if let Some((number, spread)) = self.script.spreads.get(&replica.pod.key()) {
            spread.constrain(&mut pod, self.strategy, *number);
        }
        for claim in replica.claims.iter().cloned().chain(ephemeral_claims(&pod)) {
            self.create_claim(claim);
        }

        let id = PodId::of(&pod);
        self.slots[index].generation += 1;
        if let Some(event) = self.api.create(pod) {
            self.owners.insert(id.uid.clone(), index);
            self.slots[index].pod = Some(id);
            self.publish(event);
        }
    }

    fn next_pod(&self, index: usize) -> api::Pod {
        let replica = &self.script.replicas[index];
        let generation = self.slots[index].generation;
        let mut pod = replica.pod.created_again();
        pod.status.phase = "Pending".into();
        if !self.schedulers.profiles.has(&pod.spec.scheduler_name) {
            pod.spec.scheduler_name = DEFAULT_SCHEDULER.into();
        }

        let metadata = &mut pod.metadata;
        metadata.uid = format!("pod-{index}-{generation}").into();
        metadata.creation_timestamp = Some(timestamp(self.now));
        if replica.controller == Controller::NewName && generation > 0 {
            metadata.name = format!("{}-r{generation}", metadata.name).into();
        }

        if let Some(membership) = replica.memberships.first() {
            self.schedulers.profiles.take(&mut pod.spec);
            remove_role(&mut pod, membership);
        }
        pod
    }

    /// Tells the controller of a pod that the pod is being deleted, or is gone.
    pub(super) fn notify_controller(&mut self, pod: &PodId, is_gone: bool) {
        let Some(&index) = self.owners.get(&pod.uid) else { return };
        let replica = &self.script.replicas[index];
        if is_gone {
            self.owners.remove(&pod.uid);
        }
        self.recount(index);
        let slot = &mut self.slots[index];
        if slot.pod.as_ref() != Some(pod) || !(is_gone || replica.controller == Controller::NewName)
        {
            return;
        }

        slot.pod = None;
        slot.is_wanted &= replica.controller != Controller::None;
        if claim_names(&replica.pod).next().is_none() {
            slot.data_at = None;
        }
        self.release_claims(index);
        self.review(index);
        self.after(CONTROLLER_DELAY, Timer::CreatePod(index));
    }

    /// Deletes the claims of a replica without a pod, if it is not wanted or has lost its disk.
    fn release_claims(&mut self, replica: usize) {
        let slot = &mut self.slots[replica];
        if (slot.is_wanted && !slot.has_lost_disk) || slot.pod.is_some() {
            return;
        }
        slot.has_lost_disk = false;
        slot.data_at = None;
        for claim in &self.script.replicas[replica].claims {
            self.delete_claim(&claim.key());
        }
    }

    /// Tells the judge and the operator about a replica that may have changed.
    pub(super) fn review(&mut self, index: usize) {
        let replica = &self.script.replicas[index];
        let slot = &self.slots[index];
        let pod = slot.pod.as_ref().and_then(|id| self.pod(id));
        let is_pending = pod.is_some_and(|pod| pod.spec.node_name.is_empty());

        if replica.is_member() {
            let node = pod.map(|pod| &pod.spec.node_name).filter(|node| !node.is_empty());
            let serves = match pod {
                Some(pod) if !is_pending && self.is_serving(pod) => node,
                _ => None,
            };
            // A member with data that has a node is ready, restarts, or waits for an outage to
            // end. So does one whose volume only nodes without power reach.
            let excused = slot
                .data_at
                .as_ref()
                .and_then(|home| node.or_else(|| self.is_cut_off(&replica.pod).then_some(home)));
            let nodes = slot.is_wanted.then(|| [serves.cloned(), excused.cloned()]);
            self.judge.set_member(index, nodes, slot.data_at.is_some());
            self.elections.extend(replica.memberships.iter().map(|membership| &membership.key));
        }
        self.set_pending(index, is_pending);
    }

    pub(super) fn set_pending(&mut self, index: usize, is_pending: bool) {
        let since = &mut self.slots[index].pending_since;
        if is_pending {
            since.get_or_insert(self.now);
            return;
        }

        let Some(waited) = since.take().map(|since| self.now.since(since)) else { return };
        let replica = &self.script.replicas[index];
        if replica.is_member() {
            self.judge.add_pending(&self.script.workloads[replica.workload].plan, waited);
        } else {
            self.counts.other_pending += waited;
        }
    }

    /// Whether a pod works. The API server learns only later that its node has failed.
    pub(super) fn is_serving(&self, pod: &api::Pod) -> bool {
        is_healthy(pod) && self.hosts.get(&pod.spec.node_name).is_some_and(|host| host.is_up())
    }

    pub(super) fn replica_of(&self, pod: &PodId) -> Option<&'a Replica> {
        self.owners.get(&pod.uid).map(|index| &self.script.replicas[*index])
    }

    pub(super) fn is_member(&self, pod: &PodId) -> bool {
        self.replica_of(pod).is_some_and(Replica::is_member)
    }

    pub(super) fn is_daemon(&self, pod: &PodId) -> bool {
        self.replica_of(pod).is_some_and(|replica| replica.controller == Controller::Daemon)
    }
}

/// The claims that outlive a pod.
pub(super) fn claim_names(pod: &api::Pod) -> impl Iterator<Item = &Str> {
    let sources = pod.spec.volumes.iter().filter_map(|v| v.persistent_volume_claim.as_ref());
    sources.map(|source| &source.claim_name)
}
