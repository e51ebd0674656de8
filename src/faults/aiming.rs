//! Disturbs a pod that has just entered a scheduling phase. Some phases last for milliseconds, so a
//! disturbance at a random time would hardly ever hit a pod in them.

use std::sync::Arc;

use super::act::Act;
use super::events::WorldEvent;
use super::fault::Fault;
use super::history::{StoredObject, Writer};
use super::meetings::Disturbance::{
    ClaimDeleted, NamespaceDeleted, NodeDeleted, NodeLost, NodeTainted, PodDeleted, PodTerminating,
};
use super::meetings::Sighting;
use super::plan::FAULTS_LAST;
use super::pods::{FLAP, tainted};
use super::world::World;
use crate::api::phase::PhaseName;
use crate::api::{self, Kind, Object as _};
use crate::model::{Instant, PodKey, Str};

/// The chance, in thousandths, that a pod is disturbed when it enters a scheduling phase. A run
/// disturbs only one pod for each phase, apart from gated pods that have a hold, which are always
/// disturbed.
const AIMED_PERMILLE: u64 = 400;
/// The chance, in thousandths, that deleting the pod's namespace is one of the options when a
/// disturbance is picked. It is low, because a run has little left to test without its namespace.
const NAMESPACE_PERMILLE: u64 = 300;
/// How long a finalizer keeps a deleted pod, in milliseconds.
const FINALIZER_MS: (u64, u64) = (10_000, 200_000);
/// How long the namespace controller waits before it empties a namespace, in milliseconds.
const NAMESPACE_MS: (u64, u64) = (1_000, 10_000);

impl World<'_> {
    pub(super) fn aim_at(&mut self, Sighting { pod, phase, node, .. }: Sighting) {
        let is_pending = |it: &api::Pod| it.metadata.uid == pod.uid && it.spec.node_name.is_empty();
        let is_pending = self.pod(&pod.key).is_some_and(is_pending);
        let node = self.history.nodes.get(&PodKey::new("", node)).cloned();
        let dice = &mut self.dice.aiming;
        let mut possible = Vec::new();
        if self.plan.faults.contains(Fault::PodChurn) {
            possible.extend([PodDeleted, PodTerminating]);
            possible.extend(pod.has_claims().then_some(ClaimDeleted));
            possible.extend(dice.permille(NAMESPACE_PERMILLE).then_some(NamespaceDeleted));
        }
        if self.plan.faults.contains(Fault::NodeFlap) && node.is_some() {
            possible.extend([NodeTainted, NodeLost, NodeDeleted]);
        }
        let Some(disturbance) = dice.pick(&possible).copied() else { return };
        // Always disturb a pod that has a scheduling gate and a node that a hold reserves for it,
        // because such pods are rare.
        let is_rare = phase == PhaseName::Gated && node.is_some();
        let mut is_drawn = || dice.permille(AIMED_PERMILLE) && self.aimed.insert(phase);
        if self.healed || !is_pending || !(is_rare || is_drawn()) {
            return;
        }

        let key = &pod.key;
        self.tell(|| format!("{disturbance:?} aims at {key} in phase {phase:?}"));
        match (disturbance, node) {
            (PodDeleted, _) => self.remove(Kind::Pod, key),
            (PodTerminating, _) => {
                let time = self.timestamp();
                self.change(key, |pod| pod.metadata.deletion_timestamp = time);
                self.before_healing(FINALIZER_MS, Act::Remove(key.clone(), pod.uid.to_string()));
            }
            (ClaimDeleted, _) => self.drop_claims(key),
            (NamespaceDeleted, _) => self.delete_namespace(&key.namespace),
            (NodeTainted, Some(node)) => {
                self.replace_node(&node, Some(tainted(api::Node::clone(&node), FLAP)))
            }
            (NodeLost, Some(node)) => self.fail_node(&node.key()),
            (NodeDeleted, Some(node)) => self.replace_node(&node, None),
            _ => {}
        }
    }

    pub(super) fn delete_namespace(&mut self, name: &Str) {
        if !self.history.is_terminating(name) {
            let mut namespace = api::Namespace::default();
            namespace.metadata.name = name.clone();
            namespace.metadata.deletion_timestamp = self.timestamp();
            self.write(Writer::Other, StoredObject::Namespace(Arc::new(namespace)), None);
            self.before_healing(NAMESPACE_MS, Act::EmptyNamespace(name.clone()));
        }
    }

    /// Removes a terminating namespace and its pods. Its workloads and claims stay, as if they were
    /// restored at once, so that the run can continue.
    pub(super) fn empty_namespace(&mut self, name: &Str) {
        let pods = self.history.pods.keys().filter(|key| key.namespace == *name);
        for key in pods.cloned().collect::<Vec<_>>() {
            self.remove(Kind::Pod, &key);
        }
        self.remove(Kind::Namespace, &PodKey::new("", name.clone()));
    }

    fn before_healing(&mut self, milliseconds: (u64, u64), act: Act) {
        let at = self.now.plus(self.dice.aiming.millis(milliseconds.0, milliseconds.1));
        self.push(at.min(Instant(0).plus(FAULTS_LAST)), WorldEvent::Act(act));
    }
}
