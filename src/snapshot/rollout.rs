//! How a StatefulSet replaces its pods.

use std::time::Duration;

use serde_json::{Value, json};

use crate::api::StatefulSet;
use crate::groups::ordinal;
use crate::model::Str;

#[derive(Clone, Debug, Default)]
pub(crate) struct Rollout {
    /// How long a new pod has to be ready before the next one is replaced.
    pub min_ready: Duration,
    /// Pods with a lower ordinal are created from the current revision.
    first_updated: u64,
    /// Both are empty until the controller has seen the last change.
    current_revision: Str,
    update_revision: Str,
    /// `spec.updateStrategy` as JSON text, which needs less memory than its value.
    strategy: Str,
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
            min_ready: Duration::from_secs(seconds.unwrap_or(0)),
            first_updated: partition.unwrap_or(0).saturating_add(start.unwrap_or(0)),
            current_revision: status.current_revision,
            update_revision: status.update_revision,
            strategy: strategy.map(|it| it.to_string().into()).unwrap_or_default(),
        }
    }

    pub(crate) fn strategy(&self) -> Value {
        serde_json::from_str(&self.strategy).unwrap_or_else(|_| json!({"type": "RollingUpdate"}))
    }

    /// The revision from which the pod with this name would be created; empty if it is not known.
    pub(crate) fn revision_of(&self, pod: &str) -> &Str {
        match ordinal(pod).is_some_and(|ordinal| u64::from(ordinal) < self.first_updated) {
            true => &self.current_revision,
            false => &self.update_revision,
        }
    }
}
