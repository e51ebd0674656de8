//! Scales StatefulSets up and down in several steps.

use serde::{Deserialize, Serialize};

use super::databases::Databases;
use super::error::SimulationError;
use super::world::SimulatedCluster;
use crate::api::creation::claims_of_set;
use crate::api::decode::Objects;
use crate::api::{self, Object};
use crate::model::{PodKey, Str};
use crate::placement::ZONE;
use crate::scheduler::Event;

/// The sizes of a StatefulSet over time. The first size is in its manifest.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scaling {
    pub namespace: Str,
    pub stateful_set: Str,
    pub replicas: Vec<u16>,
    #[serde(default)]
    pub pod_management_policy: PodManagementPolicy,
}

/// Whether a pod waits for the previous one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
pub enum PodManagementPolicy {
    #[default]
    OrderedReady,
    Parallel,
}

/// The result of a step.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct ScalingStep {
    pub namespace: Str,
    pub stateful_set: Str,
    pub replicas: u16,
    pub pending: usize,
    /// For all groups of the cluster.
    pub quorums_lost_by_one_domain: usize,
    pub pods: Vec<StepPod>,
}

/// The node of a member after a step.
#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct StepPod {
    pub name: Str,
    /// Empty if the pod is pending.
    pub node: Str,
    pub zone: Str,
}

/// A StatefulSet with its remaining steps.
pub(crate) struct Scaled<'a> {
    scaling: &'a Scaling,
    set: api::StatefulSet,
    /// All pods that it ever has, by ordinal.
    pods: Vec<api::Pod>,
    replicas: usize,
}

impl Scaling {
    pub(super) fn owns(&self, pod: &api::Pod) -> bool {
        let owner = pod.metadata.controller();
        pod.metadata.namespace == self.namespace
            && owner.is_some_and(|it| it.kind == "StatefulSet" && it.name == self.stateful_set)
    }

    /// Sets the StatefulSet to its largest size, so that all pods can be created, and stores its
    /// real size.
    pub(crate) fn widen<'a>(
        &'a self,
        index: usize,
        objects: &mut Objects,
    ) -> Result<Scaled<'a>, SimulationError> {
        let key = PodKey::new(self.namespace.clone(), self.stateful_set.clone());
        let set = objects.stateful_sets.iter_mut().find(|set| set.key() == key);
        let set = set.ok_or(SimulationError::NoSuchSet { index, key })?;
        let written = set.clone();
        let first = written.spec.replicas.unwrap_or(1);
        let most = self.replicas.iter().copied().max().unwrap_or(0);
        set.spec.replicas = Some(first.max(i32::from(most)));
        let replicas = usize::try_from(first).unwrap_or(0);
        Ok(Scaled { scaling: self, set: written, pods: Vec::new(), replicas })
    }
}

impl Scaled<'_> {
    /// Takes the pods of the StatefulSet out of the list, except for those of its first size.
    pub(crate) fn hold_back(&mut self, objects: &mut Objects, pending: &mut Vec<api::Pod>) {
        self.store_size(objects);
        self.pods = pending.iter().filter(|pod| self.scaling.owns(pod)).cloned().collect();
        let later: Vec<PodKey> = self.pods.iter().skip(self.replicas).map(Object::key).collect();
        pending.retain(|pod| !later.contains(&pod.key()));
    }

    /// Gives the StatefulSet among the objects its current size.
    pub(super) fn store_size(&self, objects: &mut Objects) {
        let key = self.set.key();
        if let Some(set) = objects.stateful_sets.iter_mut().find(|set| set.key() == key) {
            set.spec.replicas = i32::try_from(self.replicas).ok();
        }
    }

    /// Runs all steps, each one until nothing changes any more.
    pub(crate) fn run(
        &mut self,
        world: &mut SimulatedCluster,
        count: impl Fn(&SimulatedCluster) -> Databases,
    ) -> Vec<ScalingStep> {
        let steps = self.scaling.replicas.iter().enumerate();
        steps
            .map(|(step, replicas)| {
                self.scale(usize::from(*replicas), step, world);
                self.report(*replicas, world, &count(world))
            })
            .collect()
    }

    fn scale(&mut self, replicas: usize, step: usize, world: &mut SimulatedCluster) {
        let mut set = self.set.clone();
        set.spec.replicas = i32::try_from(replicas).ok();
        world.list(Event::upsert(set));
        for pod in self.pods.iter().take(self.replicas).skip(replicas).rev() {
            world.delete_at(world.now(), pod.key());
        }
        for pod in self.pods.iter().take(replicas).skip(self.replicas) {
            for claim in claims_of_set(&self.set, &pod.key()) {
                world.create_claim(claim);
            }
            let mut pod = pod.clone();
            // A recreated pod has a new uid.
            pod.metadata.uid = format!("{}/{step}", pod.metadata.uid).into();
            world.create_at(world.now(), pod);
            if self.scaling.pod_management_policy == PodManagementPolicy::OrderedReady {
                world.run(|_| ());
            }
        }
        world.run(|_| ());
        self.let_claims_go(replicas, world);
        self.replicas = replicas;
    }

    /// Deletes the claims of removed pods, if the retention policy of the StatefulSet says so.
    fn let_claims_go(&self, replicas: usize, world: &mut SimulatedCluster) {
        let retention = self.set.spec.persistent_volume_claim_retention_policy.as_ref();
        if retention.is_none_or(|retention| &*retention.when_scaled != "Delete") {
            return;
        }
        for pod in self.pods.iter().take(self.replicas).skip(replicas) {
            for claim in claims_of_set(&self.set, &pod.key()) {
                world.delete_claim(&claim.key());
            }
        }
        world.run(|_| ());
    }

    fn report(
        &self,
        replicas: u16,
        world: &SimulatedCluster,
        databases: &Databases,
    ) -> ScalingStep {
        let snapshot = &world.scheduler.cache().snapshot;
        let there = self.pods.iter().filter_map(|pod| world.api.pod(&pod.key()));
        let pods = there.map(|pod| {
            let node = pod.spec.node_name.clone();
            let zone = snapshot.node(&node).and_then(|info| info.labels.get(ZONE).cloned());
            StepPod { name: pod.metadata.name.clone(), node, zone: zone.unwrap_or_default() }
        });
        let pods: Vec<StepPod> = pods.collect();
        ScalingStep {
            namespace: self.scaling.namespace.clone(),
            stateful_set: self.scaling.stateful_set.clone(),
            replicas,
            pending: pods.iter().filter(|pod| pod.node.is_empty()).count(),
            quorums_lost_by_one_domain: databases.quorums_lost_by_one_domain,
            pods,
        }
    }
}
