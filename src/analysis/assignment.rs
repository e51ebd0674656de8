//! Decides which pods the webhook assigns to Quorate, and finds those that it has missed.

use crate::api::hold::HOLD;
use crate::api::{Pod, is_default_scheduler, limits};
use crate::framework::{extender_resource, unsupported_field};
use crate::groups::Preset;
use crate::groups::admission::{BREAK_GLASS_LABEL, NAMESPACE_LABEL};
use crate::model::Selector;
use crate::snapshot::{PodInfo, View};

/// Recognizes the pods that belong to databases, including pods that the API server has not created
/// yet.
pub(crate) struct DatabasePods {
    /// Selectors for pods that mount a member's claim before the member does. These pods are
    /// recognized by their labels, because the claim may not be known yet.
    first_consumers: Vec<Selector>,
}

impl DatabasePods {
    pub(crate) fn new(presets: &[Preset]) -> Self {
        let parts = presets.iter().flat_map(|preset| &preset.parts);
        let selectors = parts.filter_map(|part| part.first_consumers.as_ref()?.compile().ok());
        Self { first_consumers: selectors.collect() }
    }

    /// Whether a pod belongs to a database, and its owner has not opted out. Hold pods are
    /// excluded, because they reserve room only if kube-scheduler is their scheduler.
    pub(crate) fn include(&self, view: &View<'_>, pod: &Pod) -> bool {
        let labels = &pod.metadata.labels;
        !labels.contains_key(BREAK_GLASS_LABEL)
            && !labels.contains_key(HOLD)
            && (self.first_consumers.iter().any(|selector| selector.matches(labels))
                || !view.memberships(&PodInfo::of_object(pod)).is_empty())
    }

    /// Returns the pods that the webhook would assign to Quorate now, but that still name the
    /// default scheduler.
    pub(crate) fn missed<'a>(&self, view: &View<'_>, pods: &'a [Pod]) -> Vec<&'a Pod> {
        let (key, value) = NAMESPACE_LABEL;
        let is_missed = |pod: &&Pod| {
            names_no_scheduler(pod)
                && !pod.is_terminal()
                && view
                    .namespace_labels(&pod.metadata.namespace)
                    .get(key)
                    .is_some_and(|own| own == value)
                && self.include(view, pod)
                && obstacle(view, pod).is_none()
        };
        pods.iter().filter(is_missed).collect()
    }
}

pub(crate) fn names_no_scheduler(pod: &Pod) -> bool {
    is_default_scheduler(&pod.spec.scheduler_name)
}

/// Returns why Quorate cannot schedule this pod, or None if Quorate supports everything that the
/// pod asks for.
pub(crate) fn obstacle(view: &View<'_>, pod: &Pod) -> Option<String> {
    unsupported_field(&pod.spec).or_else(|| limits::excess(&pod.spec)).or_else(|| {
        let info = PodInfo::of_object(pod);
        let resource = extender_resource(view, &info)?;
        Some(format!("{resource} needs a scheduler extender, which Quorate does not have"))
    })
}
