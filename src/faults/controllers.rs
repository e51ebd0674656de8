//! Simulates the controllers of a cluster with databases: StatefulSets, ReplicaSets,
//! kube-scheduler, readiness probes and an autoscaler. Each reacts to a write after a short delay.

use std::sync::Arc;

use super::act::{Act, ControllerAct};
use super::events::WorldEvent;
use super::history::{StoredObject, StoredWrite, Writer};
use super::pods::{FOREIGN, ZONE, is_placeholder};
use super::scene::{PodOnNode, holds, is_node_ready, is_ready};
use super::strains::Strain;
use super::workloads::{StatelessApp, TestedDatabase, Workloads, new_node};
use super::world::World;
use crate::api::{self, Kind, Object as _};
use crate::model::{PodKey, Str, Taint};
use crate::sim::controllers::set_ready;

/// How long a controller takes to react while there are faults, in milliseconds.
const REACTION_MS: (u64, u64) = (10, 3_000);
/// How long a controller takes to react after the faults, in milliseconds. This is shorter than any
/// grace period, so a displaced pod is replaced while it still occupies its room. The replacement
/// then cannot take that room, even if there is no hold.
const HEALED_REACTION_MS: (u64, u64) = (10, 80);
/// How long kube-scheduler takes to see new room while there are faults, in half of the cases. It
/// gets the same event as Quorate and the controllers, so it often acts before them.
const PROMPT_REACTION_MS: (u64, u64) = (0, 10);
/// How long a pod takes to become ready, in milliseconds.
const MEMBER_START_MS: (u64, u64) = (2_000, 40_000);
const STATELESS_START_MS: (u64, u64) = (500, 5_000);
/// How long the first member of some databases stays unready at the start of a run, in
/// milliseconds. A move waits until all members are up, so this delay makes moves begin at
/// different times during the faults.
const FIRST_START_MS: (u64, u64) = (5_000, 180_000);
/// How long a node is not ready, and how long the autoscaler takes for a new one, in milliseconds.
const OUTAGE_MS: (u64, u64) = (10_000, 90_000);
const NEW_NODE_MS: (u64, u64) = (20_000, 60_000);
/// How many nodes the autoscaler adds at most.
const NEW_NODES_MAX: usize = 2;

impl World<'_> {
    /// Creates the workloads that exist from the start.
    pub(super) fn create_workloads(&mut self) {
        let Some(workloads) = self.plan.workloads.clone() else { return };
        for database in workloads.databases.iter().filter(|database| !database.nodes.is_empty()) {
            self.create_database(database);
        }

        for app in &workloads.stateless {
            self.write(Writer::Other, StoredObject::ReplicaSet(Arc::new(app.replica_set())), None);
            self.create_budget(app.budget());
            for node in &app.nodes {
                let pod = self.new_replica(app);
                self.create(running(pod, node, true));
            }
        }
    }

    pub(super) fn control(&mut self, act: ControllerAct) {
        let Some(workloads) = self.plan.workloads.clone() else { return };
        match act {
            ControllerAct::CreateDatabase(position) => {
                self.create_database(&workloads.databases[position]);
            }
            ControllerAct::Reconcile(name) => self.reconcile(&workloads, &name),
            ControllerAct::SchedulePending => self.schedule_pending(&workloads),
            ControllerAct::BecomeReady(key, uid) => self.become_ready(&key, &uid),
            ControllerAct::Crash(key) => self.crash(&key),
            ControllerAct::Outage(nodes) => nodes.iter().for_each(|node| self.fail_node(node)),
            ControllerAct::AddNode(placeholder) => self.add_node(&placeholder),
            ControllerAct::Cordon(position) => self.cordon(position),
            ControllerAct::Drain(position, open, until) => self.drain(position, open, until),
        }
    }

    /// Schedules the reactions of the controllers to a write.
    pub(super) fn workloads_see(&mut self, write: &StoredWrite) {
        let Some(workloads) = self.plan.workloads.clone() else { return };
        match (&write.old, &write.new) {
            (old, Some(StoredObject::Node(node))) => {
                let was_ready = matches!(old, Some(StoredObject::Node(old)) if is_node_ready(old));
                if !was_ready && is_node_ready(node) {
                    self.restart_pods(&node.metadata.name);
                }
                self.react(ControllerAct::SchedulePending);
            }
            (Some(StoredObject::Pod(old)), None) => self.see_pod(&workloads, Some(old), None),
            (old, Some(StoredObject::Pod(new))) => {
                self.see_pod(&workloads, old.as_ref().and_then(StoredObject::pod), Some(new));
            }
            (_, Some(StoredObject::Move(new))) => self.disturb_move(&workloads, new),
            _ => {}
        }
    }

    /// Restarts the container of a ready member, which is then not ready for a while. Does nothing
    /// once the faults have ended.
    pub(super) fn crash(&mut self, key: &PodKey) {
        if !self.healed && self.pod(key).is_some_and(is_ready) {
            self.tell(|| format!("{key} crashes"));
            self.change(key, |pod| set_ready(pod, false));
            self.will_be_ready(key);
            self.maybe_drain(key);
        }
    }

    /// Schedules the moment at which a pod's readiness probe succeeds, after a random start-up
    /// time.
    pub(super) fn will_be_ready(&mut self, key: &PodKey) {
        let Some(pod) = self.pod(key) else { return };
        let uid = pod.metadata.uid.clone();
        let (least, most) = if self.is_member(pod) { MEMBER_START_MS } else { STATELESS_START_MS };
        self.control_later(least, most, ControllerAct::BecomeReady(key.clone(), uid));
    }

    pub(super) fn is_member(&self, pod: &api::Pod) -> bool {
        self.plan.workloads.as_ref().is_some_and(|all| all.database_of(pod).is_some())
    }

    /// Schedules an action for a random time between `least` and `most` milliseconds from now.
    pub(super) fn control_later(&mut self, least: u64, most: u64, act: ControllerAct) {
        let at = self.now.plus(self.dice.workloads.millis(least, most));
        self.push(at, WorldEvent::Act(Act::Controller(act)));
    }

    fn react(&mut self, act: ControllerAct) {
        let (least, most) = match act {
            _ if self.healed => HEALED_REACTION_MS,
            ControllerAct::SchedulePending if self.rival.dice.permille(500) => PROMPT_REACTION_MS,
            _ => REACTION_MS,
        };
        self.control_later(least, most, act);
    }

    fn see_pod(&mut self, workloads: &Workloads, old: Option<&api::Pod>, new: Option<&api::Pod>) {
        let Some(pod) = new.or(old) else { return };
        let state = |pod: &api::Pod| (is_active(pod), is_ready(pod));
        if old.map(state) != new.map(state)
            && let Some(owner) = pod.metadata.controller()
        {
            self.react(ControllerAct::Reconcile(owner.name.clone()));
        }

        let is_created = old.is_none() && pod.spec.node_name.is_empty();
        if is_created && workloads.app_of(pod).is_some() || new.is_none() {
            self.react(ControllerAct::SchedulePending);
        }
        if is_created && workloads.has_autoscaler && is_placeholder(&pod.key()) {
            self.control_later(NEW_NODE_MS.0, NEW_NODE_MS.1, ControllerAct::AddNode(pod.key()));
        }
    }

    fn create_database(&mut self, database: &TestedDatabase) {
        let set = StoredObject::StatefulSet(Arc::new(database.stateful_set()));
        self.write(Writer::Other, set, None);
        self.create_budget(database.budget());

        for ordinal in 0..database.size {
            self.storage.resume_at(self.history.revision());
            let created = if database.nodes.is_empty() { self.timestamp() } else { None };
            let claim = database.claim(ordinal).and_then(|mut claim| {
                claim.metadata.creation_timestamp = created;
                self.storage.create_claim(claim)
            });
            self.carry(Writer::Other, claim);

            let mut member = self.new_member(database, ordinal);
            let Some(node) = database.nodes.get(ordinal) else {
                self.create(member);
                continue;
            };
            database.age(&mut member);
            let starts_late = ordinal == 0 && self.dice.workloads.permille(600);
            if starts_late {
                let ready = ControllerAct::BecomeReady(member.key(), member.metadata.uid.clone());
                self.control_later(FIRST_START_MS.0, FIRST_START_MS.1, ready);
            }
            self.create(running(member, &node.metadata.name, !starts_late));
        }
    }

    /// Replaces the missing pods of a workload, and updates its budget.
    fn reconcile(&mut self, workloads: &Workloads, name: &Str) {
        if let Some(database) = workloads.databases.iter().find(|set| set.name == *name) {
            let is_refused = !self.healed && self.plan.strain == Some(Strain::FullQuota);
            let mut is_incomplete = false;
            for (ordinal, key) in database.member_keys().enumerate() {
                match self.pod(&key).map(holds) {
                    Some(true) => {}
                    Some(false) => self.remove(Kind::Pod, &key),
                    None if is_refused => is_incomplete = true,
                    None => {
                        let member = self.new_member(database, ordinal);
                        self.create(member);
                    }
                }
            }
            if is_incomplete {
                self.react(ControllerAct::Reconcile(name.clone()));
            }
            self.update_budget(&database.template, database.size);
        }

        if let Some(app) = workloads.stateless.iter().find(|app| app.name == *name) {
            let active = self.history.siblings(&app.template).filter(|pod| is_active(pod)).count();
            for _ in active..app.replicas() {
                let pod = self.new_replica(app);
                self.create(pod);
            }
            self.update_budget(&app.template, app.replicas());
        }
    }

    fn new_member(&mut self, database: &TestedDatabase, ordinal: usize) -> api::Pod {
        self.uids += 1;
        let mut member = database.member(ordinal);
        member.metadata.uid = format!("{}.{}", member.metadata.name, self.uids).into();
        member
    }

    fn new_replica(&mut self, app: &StatelessApp) -> api::Pod {
        self.uids += 1;
        let mut pod = app.template.clone();
        pod.metadata.name = format!("{}-{}", app.name, self.uids).into();
        pod.metadata.uid = format!("{}.0", pod.metadata.name).into();
        pod
    }

    /// Simulates kube-scheduler, which binds each of its pending ReplicaSet pods to a random node
    /// that can take it. It respects only the nominations of its own pods.
    fn schedule_pending(&mut self, workloads: &Workloads) {
        let pending = self.history.pods.values().filter(|pod| {
            pod.spec.node_name.is_empty()
                && &*pod.spec.scheduler_name == FOREIGN
                && workloads.app_of(pod).is_some()
        });

        for pod in pending.cloned().collect::<Vec<_>>() {
            let mut scene = self.history.scene();
            let nominated = self.history.pods.values().filter(|other| {
                !other.status.nominated_node_name.is_empty()
                    && other.spec.scheduler_name == FOREIGN
                    && other.priority() >= pod.priority()
            });
            scene.placed.extend(nominated.map(|other| PodOnNode {
                pod: other,
                node: &other.status.nominated_node_name,
                doubtful: false,
            }));
            // Also count the pods that `rival.rs` is binding on their chosen nodes. That module and
            // this function simulate one and the same kube-scheduler, which knows its own
            // decisions.
            let unbound = self.history.pods.values().filter(|own| own.spec.node_name.is_empty());
            scene.placed.extend(unbound.filter_map(|own| {
                let node = self.rival.assumed.get(&own.metadata.uid)?;
                Some(PodOnNode { pod: own, node, doubtful: false })
            }));

            let nodes = self.history.nodes.keys().map(|key| &key.name);
            let nodes: Vec<&Str> =
                nodes.filter(|node| scene.refuses(&pod, node).is_none()).collect();
            if let Some(node) = self.dice.workloads.pick(&nodes).map(|node| Str::clone(node)) {
                self.rival.assumed.insert(pod.metadata.uid.clone(), node.clone());
                self.bind_by_other(&pod.key(), &node);
            }
        }
    }

    fn become_ready(&mut self, key: &PodKey, uid: &Str) {
        let Some(pod) = self.pod(key).filter(|pod| pod.metadata.uid == *uid && is_active(pod))
        else {
            return;
        };
        let node = self.history.nodes.get(&PodKey::new("", pod.spec.node_name.clone()));
        let Some(node) = node.filter(|node| is_node_ready(node)) else { return };

        if self.cannot_start(pod) {
            return self.will_be_ready(key);
        }
        // A member that cannot mount its volume never starts, so somebody deletes it.
        if self.is_member(pod) && self.history.stores().unready(pod, node).is_some() {
            return self.mark_deleted(key);
        }
        self.change(key, |pod| set_ready(pod, true));
    }

    /// Marks a node as unreachable for a while, and its pods as not ready. Does nothing after the
    /// faults, or if the node already waits to be restored from another change.
    pub(super) fn fail_node(&mut self, key: &PodKey) {
        let Some(healthy) = self.history.nodes.get(key).cloned() else { return };
        if self.healed || !self.away.insert(key.name.clone()) {
            return;
        }

        let mut node = api::Node::clone(&healthy);
        for ready in &mut node.status.conditions {
            ready.status = "Unknown".into();
            ready.last_transition_time = self.timestamp();
        }
        node.spec.taints.push(Taint {
            key: "node.kubernetes.io/unreachable".into(),
            value: Str::default(),
            effect: "NoSchedule".into(),
        });
        self.write(Writer::Other, StoredObject::Node(Arc::new(node)), None);

        for pod in self.pods_on(&key.name).into_iter().filter(|pod| is_ready(pod)) {
            self.change(&pod.key(), |pod| set_ready(pod, false));
        }

        let back = self.now.plus(self.dice.workloads.millis(OUTAGE_MS.0, OUTAGE_MS.1));
        self.push(back, WorldEvent::Act(Act::Restore(Box::new(api::Node::clone(&healthy)))));
    }

    /// Starts the pods of a node whose kubelet is ready again.
    fn restart_pods(&mut self, node: &Str) {
        for pod in self.pods_on(node) {
            match &*pod.status.phase {
                "Running" => self.will_be_ready(&pod.key()),
                "Pending" => {
                    let admit = Act::Admit(pod.key(), pod.metadata.uid.to_string());
                    self.push(self.now, WorldEvent::Act(admit));
                }
                _ => {}
            }
        }
    }

    /// Lets the autoscaler add a node in the zone that a pending placeholder asks for, unless it
    /// has already added `NEW_NODES_MAX` nodes.
    fn add_node(&mut self, placeholder: &PodKey) {
        let added = self.history.nodes.keys().filter(|key| key.name.starts_with("added")).count();
        if added >= NEW_NODES_MAX {
            return;
        }
        let pending = self.pod(placeholder).filter(|pod| pod.spec.node_name.is_empty());
        let Some(zone) = pending.and_then(required_zone) else { return };

        let name = format!("added-{added}");
        self.write(Writer::Other, StoredObject::Node(Arc::new(new_node(&name, &zone))), None);
    }

    pub(super) fn pods_on(&self, node: &Str) -> Vec<Arc<api::Pod>> {
        self.history.pods.values().filter(|pod| pod.spec.node_name == *node).cloned().collect()
    }
}

/// Whether a pod counts as a replica of its controller.
fn is_active(pod: &api::Pod) -> bool {
    holds(pod) && pod.metadata.deletion_timestamp.is_none()
}

fn running(mut pod: api::Pod, node: &Str, is_ready: bool) -> api::Pod {
    pod.spec.node_name = node.clone();
    set_ready(&mut pod, is_ready);
    pod
}

/// The first zone that the required node affinity of a pod names.
pub(super) fn required_zone(pod: &api::Pod) -> Option<Str> {
    let required = pod.spec.affinity.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
    let mut expressions =
        required.node_selector_terms.iter().flat_map(|term| &term.match_expressions);
    expressions.find(|term| &*term.key == ZONE && &*term.operator == "In")?.values.first().cloned()
}
