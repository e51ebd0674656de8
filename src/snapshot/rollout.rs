//! How a StatefulSet replaces its pods.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};

use super::container_sizes::ContainerSize;
use super::{Identity, Snapshot};
use crate::api::moves::BEFORE_REBUILD;
use crate::api::workload::Update;
use crate::api::{Object, Objects, Pod, PodTemplate, StatefulSet};
use crate::groups::ordinal;
use crate::model::{PodKey, Str};

/// The label with which controllers name the revision of the template of a pod.
pub(crate) const REVISION: &str = "controller-revision-hash";

#[derive(Clone, Debug, Default)]
pub(crate) struct Rollout {
    pub identity: Identity,
    /// The value of [`BEFORE_REBUILD`].
    pub before_rebuild: Option<Str>,
    /// What the claim templates ask for, as far as they say it.
    pub new_volumes: Box<[NewVolume]>,
    /// Those of the pod template, before any defaults.
    pub containers: Box<[ContainerSize]>,
    /// How long a new pod has to be ready before the next one is replaced.
    pub min_ready: Duration,
    /// Pods with a lower ordinal are created from the current revision.
    first_updated: u64,
    /// Both are empty until the controller has seen the last change.
    current_revision: Str,
    update_revision: Str,
    /// `spec.updateStrategy` as JSON text, which needs less memory than its value.
    strategy: Str,
    /// Only commands keep it, and only while a pod has an older one.
    template: Option<Arc<PodTemplate>>,
}

#[derive(Clone, Debug)]
pub(crate) enum NewVolume {
    Named(Str),
    OfClass(Str),
}

impl Rollout {
    pub(super) fn of(set: &StatefulSet) -> Self {
        let spec = &set.spec;
        let strategy = spec.update_strategy.as_ref();
        let partition = strategy.and_then(|one| one["rollingUpdate"]["partition"].as_u64());
        let start = spec.ordinals.as_ref().and_then(|ordinals| ordinals.start.try_into().ok());
        let seconds = spec.min_ready_seconds.and_then(|seconds| seconds.try_into().ok());

        let new_volumes = spec.volume_claim_templates.iter().filter_map(|claim| {
            let class = claim.spec.storage_class_name.clone().filter(|class| !class.is_empty());
            match claim.spec.volume_name.clone() {
                name if name.is_empty() => class.map(NewVolume::OfClass),
                name => Some(NewVolume::Named(name)),
            }
        });

        let status = set.status.clone();
        let status = status.filter(|status| status.observed_generation >= set.metadata.generation);
        let status = status.unwrap_or_default();
        Self {
            identity: Identity::of(&set.metadata),
            before_rebuild: set.metadata.annotations.get(BEFORE_REBUILD).cloned(),
            new_volumes: new_volumes.collect(),
            containers: spec
                .template
                .iter()
                .flat_map(|pod| ContainerSize::all(&pod.spec))
                .collect(),
            min_ready: Duration::from_secs(seconds.unwrap_or(0)),
            first_updated: partition.unwrap_or(0).saturating_add(start.unwrap_or(0)),
            current_revision: status.current_revision,
            update_revision: status.update_revision,
            strategy: strategy.map(|it| it.to_string().into()).unwrap_or_default(),
            template: None,
        }
    }

    pub(crate) fn strategy(&self) -> Value {
        serde_json::from_str(&self.strategy).unwrap_or_else(|_| json!({"type": "RollingUpdate"}))
    }

    pub(crate) fn update(&self) -> Update {
        Update::of(&self.strategy())
    }

    /// Whether a partition keeps the pod with this name from the template.
    pub(crate) fn holds_back(&self, pod: &str) -> bool {
        ordinal(pod).is_some_and(|ordinal| u64::from(ordinal) < self.first_updated)
    }

    /// The revision from which the pod with this name would be created; empty if it is not known.
    pub(crate) fn revision_of(&self, pod: &str) -> &Str {
        match self.holds_back(pod) {
            true => &self.current_revision,
            false => &self.update_revision,
        }
    }
}

impl Snapshot {
    /// Keeps the templates of the StatefulSets that would replace a pod with a different one.
    pub(super) fn keep_newer_templates(&mut self, objects: &Objects) {
        let outdated = objects.pods.iter().filter_map(|pod| self.outdated_set(pod));
        let outdated: BTreeSet<PodKey> = outdated.collect();
        for set in objects.stateful_sets.iter().filter(|set| outdated.contains(&set.key())) {
            if let Some(rollout) = self.rollouts.get_mut(&set.key()) {
                rollout.template = set.spec.template.clone().map(Arc::new);
            }
        }
    }

    /// The template and the revision of the successor of a pod, if they are not those of the pod.
    pub(crate) fn newer_template(&self, pod: &Pod) -> Option<(&PodTemplate, &Str)> {
        let rollout = self.rollouts.get(&self.outdated_set(pod)?)?;
        Some((rollout.template.as_deref()?, &rollout.update_revision))
    }

    /// The StatefulSet of a pod, if it would create the pod from a newer template.
    fn outdated_set(&self, pod: &Pod) -> Option<PodKey> {
        let own = pod.metadata.labels.get(REVISION)?;
        let set = pod.metadata.controller().filter(|owner| owner.kind == "StatefulSet")?;
        let set = PodKey::new(pod.metadata.namespace.clone(), set.name.clone());
        let rollout = self.rollouts.get(&set)?;
        let next = rollout.revision_of(&pod.metadata.name);
        (next != own && !next.is_empty() && *next == rollout.update_revision).then_some(set)
    }
}
