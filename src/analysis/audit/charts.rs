//! Adapts advice to StatefulSets that a Helm chart has created. The preset for a chart names fields
//! in the chart's values, but the printed commands have to change the StatefulSet.

use super::objects::Target;
use crate::api::ObjectMeta;
use crate::groups::{Preset, PresetRemedy};
use crate::model::{Labels, Str};

/// The label keys whose value names the program that manages an object, such as Helm.
const MANAGED_BY: [&str; 2] = ["app.kubernetes.io/managed-by", "heritage"];
const HELM: &str = "Helm";

const UNDONE: &str = "also change the values of its Helm chart, or the next upgrade undoes this";

/// How a Helm chart affects the object that the advice tells a user to change.
#[derive(Clone, Copy, Debug)]
pub(super) struct Chart {
    /// Whether an upgrade of the chart undoes changes of the object.
    is_owner: bool,
    /// Whether the preset's field paths refer to the Helm chart's values, and not to the Kubernetes
    /// object that the advice changes.
    has_values: bool,
}

impl Chart {
    /// Finds out whether `target` comes from a Helm chart. `labels` are the labels of a member's
    /// pod.
    pub(super) fn of(
        preset: Option<&Preset>,
        fields: &PresetRemedy,
        target: &Target,
        labels: &Labels,
    ) -> Self {
        let is_chart = preset.is_some_and(|preset| preset.custom_resource.is_none());
        let has_values = is_chart && fields.object.is_none() && target.is_stateful_set();
        let is_owner = has_values || (target.is_stateful_set() && is_of_helm(labels));
        Self { is_owner, has_values }
    }

    pub(super) fn has_values(self) -> bool {
        self.has_values
    }

    /// Returns the path of the field to change in the Kubernetes object. That is the preset's
    /// `field`, unless the preset's paths refer to Helm values. Then it is `of_object`.
    pub(super) fn field(self, field: &Str, of_object: &str) -> Str {
        if self.has_values { of_object.into() } else { field.clone() }
    }

    /// Returns the warning that a Helm upgrade undoes the change, if a chart owns the object. If
    /// `field` is a value of the chart, the warning names it.
    pub(super) fn note(self, field: Option<&str>) -> Option<String> {
        self.is_owner.then(|| match field {
            Some(value) if self.has_values => format!(
                "also set {value} in the values of its Helm chart, or the next upgrade undoes this"
            ),
            _ => UNDONE.to_owned(),
        })
    }
}

/// Returns the warning that a Helm upgrade undoes a change of this PodDisruptionBudget, if it is
/// from a chart. `database` has the release name and the chart of the
/// database that the budget covers. A budget without Helm's labels also counts as part of that
/// chart if its name starts with the release name, because charts name their objects that way.
pub(super) fn budget_note(
    budget: &ObjectMeta,
    database: Option<(&str, Chart)>,
) -> Option<&'static str> {
    let is_of_release =
        database.is_some_and(|(release, chart)| chart.is_owner && budget.name.starts_with(release));
    (is_of_release || is_of_helm(&budget.labels)).then_some(UNDONE)
}

pub(crate) fn is_of_helm(labels: &Labels) -> bool {
    MANAGED_BY.iter().any(|key| labels.get(key).is_some_and(|manager| **manager == *HELM))
}
