//! How a StatefulSet replaces its pods.

use std::sync::Arc;
use std::time::Duration;

use serde_json::{Value, json};

use super::Identity;
use super::container_sizes::ContainerSize;
use super::successors::NewClaim;
use crate::api::StatefulSet;
use crate::api::moves::BEFORE_REBUILD;
use crate::api::workload::Update;
use crate::groups::ordinal;
use crate::model::Str;

#[derive(Clone, Debug, Default)]
pub(crate) struct Rollout {
    pub identity: Identity,
    /// The annotation [`BEFORE_REBUILD`], which saves the StatefulSet's settings while an etcd
    /// member is rebuilt.
    pub before_rebuild: Option<Str>,
    pub(super) claims: Box<[NewClaim]>,
    /// The container sizes in the pod template, before any defaults are applied.
    pub containers: Box<[ContainerSize]>,
    /// How long a new pod has to be ready before the next one is replaced.
    pub min_ready: Duration,
    /// The lowest ordinal that a rolling update replaces. Pods with a lower ordinal are still
    /// created from the old revision, `current_revision`.
    first_updated: u64,
    /// The StatefulSet's `status.currentRevision`. Like `update_revision`, it is empty until the
    /// controller has observed the latest spec.
    current_revision: Str,
    pub(super) update_revision: Str,
    /// `spec.updateStrategy` as JSON text, which needs less memory than a parsed value.
    strategy: Str,
    /// The whole StatefulSet. Only commands keep it, not the daemon, and only if one of its pods
    /// differs from the template.
    pub(super) set: Option<Arc<StatefulSet>>,
}

impl Rollout {
    pub(super) fn of(set: &StatefulSet) -> Self {
        let spec = &set.spec;
        let strategy = spec.update_strategy.as_ref();
        let partition = strategy.and_then(|one| one["rollingUpdate"]["partition"].as_u64());
        let start = spec.ordinals.as_ref().and_then(|ordinals| ordinals.start.try_into().ok());
        let seconds = spec.min_ready_seconds.and_then(|seconds| seconds.try_into().ok());

        let status = set.status.clone();
        let status = status.filter(|status| status.observed_generation >= set.metadata.generation);
        let status = status.unwrap_or_default();
        Self {
            identity: Identity::of(&set.metadata),
            before_rebuild: set.metadata.annotations.get(BEFORE_REBUILD).cloned(),
            claims: NewClaim::all(set),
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
            set: None,
        }
    }

    pub(crate) fn strategy(&self) -> Value {
        serde_json::from_str(&self.strategy).unwrap_or_else(|_| json!({"type": "RollingUpdate"}))
    }

    pub(crate) fn update(&self) -> Update {
        Update::of(&self.strategy())
    }

    /// Whether the partition of a rolling update keeps the pod with this name on the old revision.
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
