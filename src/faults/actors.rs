//! Simulates the other actors in the cluster: users, controllers and kubelets.

use std::sync::Arc;

use super::act::Act;
use super::disks;
use super::events::WorldEvent;
use super::fault::Fault;
use super::history::{StoredObject, StoredWrite, Writer};
use super::pods::{self, FOREIGN};
use super::strains::Strain;
use super::world::World;
use crate::api::Kind;
use crate::api::{self, Object as _};
use crate::model::PodKey;
use crate::sim::controllers::{admits, set_ready};

/// How long a kubelet takes to react to a new pod on its node, in milliseconds.
const KUBELET_MS: (u64, u64) = (300, 2_000);
/// How long a deleted pod takes to terminate, in milliseconds.
const GRACE_MS: (u64, u64) = (200, 10_000);
/// How long a node stays deleted or changed until it is restored, in milliseconds.
const AWAY_MS: (u64, u64) = (500, 60_000);

impl World<'_> {
    /// Creates the objects that exist from the start, and schedules the planned actions.
    pub(super) fn populate(&mut self) {
        self.list_disks();
        for class in self.plan.classes() {
            self.write(Writer::Other, StoredObject::Class(Arc::new(class)), None);
        }
        self.write(Writer::Other, StoredObject::Driver(Arc::new(disks::driver())), None);
        for node in self.plan.nodes.clone() {
            self.write(Writer::Other, StoredObject::Node(Arc::new(node)), None);
        }
        for pod in self.plan.pods.clone() {
            self.create(pod);
        }
        self.create_workloads();
        // The plan keeps its acts, because a node is dead for a while before its outage begins.
        for (at, act) in self.plan.acts.clone() {
            self.push(at, WorldEvent::Act(act));
        }
    }

    pub(super) fn act(&mut self, act: Act) {
        match act {
            Act::Create(pod) => self.create(*pod),
            Act::Delete(key) => self.mark_deleted(&key),
            Act::Remove(key, uid) => {
                if self.pod(&key).is_some_and(|pod| *pod.metadata.uid == *uid) {
                    self.remove(Kind::Pod, &key);
                }
            }
            Act::Relabel(key) => {
                if self.pod(&key).is_some() {
                    self.inject(Fault::PodChurn, || format!("{key} is relabelled"));
                    self.relabel(&key);
                }
            }
            Act::Ungate(key) => self.ungate(&key),
            Act::Recreate(key) => {
                if self.pod(&key).is_some() {
                    self.inject(Fault::PodChurn, || format!("{key} is made anew"));
                    self.recreate(&key, false);
                }
            }
            Act::RecreateGated(key) => {
                if self.pod(&key).is_some() {
                    self.inject(Fault::PodChurn, || format!("{key} is made anew with a gate"));
                    self.recreate(&key, true);
                }
            }
            Act::Admit(key, uid) => self.admit(&key, &uid),
            Act::Finish(key) => self.finish(&key),
            Act::RivalBinds(key) => self.rival_binds(&key, None),
            Act::RivalCovets(member, node) => self.rival_covets(&member, &node),
            Act::RivalLands(binding) => self.rival_lands(&binding),
            Act::Edit(key, until) => self.edit(key, until),
            Act::Reject(key) => self.reject(&key),
            Act::Flap(key) => self.flap(&key),
            Act::Restore(node) => {
                self.away.remove(&node.metadata.name);
                self.write(Writer::Other, StoredObject::Node(Arc::new(*node)), None);
            }
            Act::Collect(key) => self.collect(&key),
            Act::Strike(fault) => self.strike(fault),
            Act::Claim(key) => self.claim(&key),
            Act::LookAt(key) => self.look_at(&key),
            Act::Fill(order) => self.fill(&order),
            Act::PublishRoom => self.publish_room(),
            Act::DropClaims(pod) => self.drop_claims(&pod),
            Act::ReleaseClaim(claim) => self.release_claim(&claim),
            Act::DropDisk(disk) => self.drop_disk(&disk),
            Act::EmptyNamespace(name) => self.empty_namespace(&name),
            Act::Controller(act) => self.control(act),
            Act::Forget => self.replicas.iter_mut().for_each(|replica| replica.forget(0)),
        }
    }

    /// Schedules the reaction to a write: a kubelet admits a pod that was bound to its node, and
    /// the pods of a deleted node are removed. Both happen after a short delay.
    pub(super) fn kubelet_sees(&mut self, write: &StoredWrite) {
        let wait = self.dice.others.millis(KUBELET_MS.0, KUBELET_MS.1);
        let at = self.now.plus(wait);
        match (&write.old, &write.new) {
            (Some(StoredObject::Pod(old)), Some(StoredObject::Pod(new)))
                if old.spec.node_name != new.spec.node_name =>
            {
                let uid = new.metadata.uid.to_string();
                self.push(at, WorldEvent::Act(Act::Admit(write.key.clone(), uid)));
            }
            (Some(StoredObject::Node(_)), None) => {
                self.push(at, WorldEvent::Act(Act::Collect(write.key.clone())));
            }
            _ => {}
        }
    }

    pub(super) fn create(&mut self, mut pod: api::Pod) {
        if self.pod(&pod.key()).is_none() {
            pod.metadata.creation_timestamp = self.timestamp();
            self.claims_come(&pod.key());
            self.write(Writer::Other, StoredObject::Pod(Arc::new(pod)), None);
        }
    }

    pub(super) fn relabel(&mut self, key: &PodKey) {
        self.uids += 1;
        let value = format!("v{}", self.uids);
        // About one time in three, the pod also loses its `app` label, and so leaves its group.
        let leaves = self.uids.is_multiple_of(3);
        self.change(key, |pod| {
            let kept = pod.metadata.labels.iter().filter(|(key, _)| !leaves || ***key != *"app");
            let kept = kept.map(|(key, value)| (key.clone(), value.clone()));
            pod.metadata.labels = kept.chain([("edit".into(), value.into())]).collect();
        });
    }

    /// Deletes a pod, and creates a new pending pod with the same name. If `gated` is set, the new
    /// pod has a scheduling gate for up to 30 s.
    pub(super) fn recreate(&mut self, key: &PodKey, gated: bool) {
        let Some(mut pod) = self.pod(key).cloned() else { return };
        self.remove(Kind::Pod, key);
        self.uids += 1;
        pod.metadata.uid = format!("{}.{}", key.name, self.uids).into();
        pod.metadata.deletion_timestamp = None;
        pod.status = api::PodStatus { phase: "Pending".into(), ..api::PodStatus::default() };
        if &*pod.spec.scheduler_name == FOREIGN {
            let soon = self.now.plus(self.dice.others.millis(1, 3_000));
            self.push(soon, WorldEvent::Act(Act::RivalBinds(key.clone())));
        }
        pod.spec.node_name = "".into();
        if gated {
            pod.spec.scheduling_gates.push(api::SchedulingGate { name: "wait".into() });
            let later = self.now.plus(self.dice.others.millis(500, 30_000));
            self.push(later, WorldEvent::Act(Act::Ungate(key.clone())));
        }
        self.claims_come(key);
        self.write(Writer::Other, StoredObject::Pod(Arc::new(pod)), None);
    }

    /// Deletes a pod gracefully. A pod on a node takes time to terminate. A pod without a node
    /// usually disappears at once.
    pub(super) fn mark_deleted(&mut self, key: &PodKey) {
        let Some(pod) = self.pod(key) else { return };
        if pod.metadata.deletion_timestamp.is_some() {
            return;
        }
        let uid = pod.metadata.uid.to_string();
        let strain = match self.plan.strain {
            Some(strain) if !self.healed && self.is_member(pod) => Some(strain),
            _ => None,
        };
        // Three in ten pods without a node stay for a while too, as if they had a finalizer.
        let waits = !pod.spec.node_name.is_empty() || self.dice.others.permille(300);
        if !waits {
            return self.remove(Kind::Pod, key);
        }
        self.change(key, |pod| {
            pod.metadata.deletion_timestamp = Some(jiff::Timestamp::UNIX_EPOCH);
        });
        let end = self.now.plus(self.dice.others.millis(GRACE_MS.0, GRACE_MS.1));
        let end = end.plus(strain.map(Strain::extra_grace).unwrap_or_default());
        self.push(end, WorldEvent::Act(Act::Remove(key.clone(), uid)));
    }

    /// Binds a pending pod to a random node, as if somebody other than Quorate had done so.
    pub(super) fn bind_elsewhere(&mut self, key: &PodKey) {
        let nodes: Vec<_> = self.history.nodes.keys().cloned().collect();
        if let Some(node) = self.dice.others.pick(&nodes).cloned() {
            self.bind_by_other(key, &node.name);
        }
    }

    pub(super) fn bind_by_other(&mut self, key: &PodKey, node: &str) {
        self.change(key, |pod| {
            if pod.spec.node_name.is_empty() && pod.metadata.deletion_timestamp.is_none() {
                pod.spec.node_name = node.into();
                pod.spec.scheduling_gates.clear();
                pod.status.nominated_node_name = "".into();
            }
        });
    }

    fn ungate(&mut self, key: &PodKey) {
        if self.pod(key).is_some_and(|pod| !pod.spec.scheduling_gates.is_empty()) {
            if self.plan.faults.contains(Fault::PodChurn) {
                self.inject(Fault::PodChurn, || format!("{key} loses its gate"));
            }
            self.change(key, |pod| pod.spec.scheduling_gates.clear());
        }
    }

    /// The kubelet admits a pod if it fits beside the pods that already run on the node. Otherwise
    /// the pod fails.
    fn admit(&mut self, key: &PodKey, uid: &str) {
        let Some(pod) = self.pod(key).filter(|pod| *pod.metadata.uid == *uid) else {
            return;
        };
        let Some(node) = self.history.nodes.get(&PodKey::new("", &*pod.spec.node_name)) else {
            return;
        };
        // A pod may come up for admission twice if its node has returned from an outage.
        if self.plan.workloads.is_some() && &*pod.status.phase != "Pending" {
            return;
        }
        let running = self.history.pods.values().filter(|other| {
            other.spec.node_name == pod.spec.node_name && &*other.status.phase == "Running"
        });
        let fits = admits(node, running.map(Arc::as_ref), pod);
        let has_probe = fits && pod.metadata.controller().is_some();
        self.change(key, |pod| {
            pod.status.phase = if fits { "Running" } else { "Failed" }.into();
            pod.status.reason = if fits { "" } else { "OutOfcpu" }.into();
            if has_probe {
                set_ready(pod, false);
            }
        });
        if has_probe {
            self.will_be_ready(key);
        }
    }

    fn finish(&mut self, key: &PodKey) {
        if self.pod(key).is_some_and(|pod| &*pod.status.phase == "Running") {
            self.change(key, |pod| pod.status.phase = "Succeeded".into());
        }
    }

    fn flap(&mut self, key: &PodKey) {
        let Some(node) = self.history.nodes.get(key).cloned() else { return };
        let next = pods::flapped(&node, self.fault_dice(Fault::NodeFlap));
        self.replace_node(&node, next);
    }

    /// Replaces a node with `next`, or deletes it if `next` is None. May schedule its restoration.
    pub(super) fn replace_node(&mut self, node: &api::Node, next: Option<api::Node>) {
        let key = &node.key();
        let dice = &mut self.dice.faults[Fault::NodeFlap as usize];
        let back = self.now.plus(dice.millis(AWAY_MS.0, AWAY_MS.1));
        let away = self.away.contains(&node.metadata.name);
        self.inject(Fault::NodeFlap, || key.to_string());
        let mut restored = node.clone();
        match next {
            Some(next) => self.write(Writer::Other, StoredObject::Node(Arc::new(next)), None),
            None => {
                self.remove(Kind::Node, key);
                self.uids += 1;
                restored.metadata.uid = format!("{}-{}", key.name, self.uids).into();
            }
        }
        // Some changes of a node are permanent, but a deleted node is always restored.
        let gone = !self.history.nodes.contains_key(key);
        if !away && (gone || self.uids.is_multiple_of(2)) {
            self.away.insert(key.name.clone());
            self.push(back, WorldEvent::Act(Act::Restore(Box::new(restored))));
        }
    }

    /// Removes the pods of a deleted node, unless the node exists again.
    fn collect(&mut self, node: &PodKey) {
        if self.history.nodes.contains_key(node) {
            return;
        }
        let pods = self.history.pods.iter().filter(|(_, pod)| pod.spec.node_name == node.name);
        let pods: Vec<PodKey> = pods.map(|(key, _)| key.clone()).collect();
        for key in pods {
            self.remove(Kind::Pod, &key);
        }
    }

    /// Applies `change` to a pod and stores the result. Does nothing if the pod is
    /// missing or unchanged.
    pub(super) fn change(&mut self, key: &PodKey, change: impl FnOnce(&mut api::Pod)) {
        let Some(old) = self.pod(key) else { return };
        let mut new = old.clone();
        change(&mut new);
        if new != *old {
            self.write(Writer::Other, StoredObject::Pod(Arc::new(new)), None);
        }
    }
}
