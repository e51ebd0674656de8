//! Finds the spread constraints of a pod: its own, or else the default constraints, applied to the
//! pods of its Services and its controller.

use std::collections::BTreeSet;

use thiserror::Error;

use super::PodTopologySpread;
use crate::api;
use crate::api::limits::POD_CONDITIONS_MAX;
use crate::model::{
    LabelSelector, Labels, Operator, PodKey, Requirement, Selector, SelectorError, Str,
    compile_optional,
};
use crate::snapshot::{MapSelector, NamespaceScope, Owners, PodInfo, PodQuery, View};

pub(crate) const DO_NOT_SCHEDULE: &str = "DoNotSchedule";
pub(crate) const SCHEDULE_ANYWAY: &str = "ScheduleAnyway";

/// A topology spread constraint with a compiled selector and with defaults filled in.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Constraint {
    pub max_skew: i32,
    pub topology_key: Str,
    pub selector: Selector,
    pub min_domains: i32,
    /// Whether to count only the nodes that match the pod's node selector and required node
    /// affinity.
    pub honors_affinity: bool,
    /// Whether to count only the nodes whose taints the pod tolerates.
    pub honors_taints: bool,
}

/// Why the constraints of a pod cannot be compiled.
#[derive(Debug, Error)]
pub(crate) enum ConstraintError {
    #[error(transparent)]
    Selector(#[from] SelectorError),
    #[error(
        "the selectors of the pod's Services and controller have {0} conditions; at most \
         {POD_CONDITIONS_MAX} are supported"
    )]
    TooManyConditions(usize),
}

impl PodTopologySpread {
    /// Returns the pod's constraints whose `whenUnsatisfiable` is `action`. A pod without any
    /// constraints gets the default ones, but only if a Service or its controller provides a
    /// selector for them.
    pub(crate) fn constraints(
        &self,
        pod: &PodInfo,
        owners: &Owners,
        action: &str,
    ) -> Result<Vec<Constraint>, ConstraintError> {
        let mut constraints = self.stated(pod, action)?;
        if constraints.is_empty() || !self.defaults_hold_for(pod) {
            return Ok(constraints);
        }
        let selector = default_selector(pod, owners)?;
        if selector.is_everything() {
            return Ok(Vec::new());
        }
        for constraint in &mut constraints {
            constraint.selector = selector.clone();
        }
        Ok(constraints)
    }

    /// Like `constraints`, but does not give default constraints the selector that is derived from
    /// the pod's Services and controller.
    pub(crate) fn stated(
        &self,
        pod: &PodInfo,
        action: &str,
    ) -> Result<Vec<Constraint>, SelectorError> {
        let constraints = if self.defaults_hold_for(pod) {
            &self.defaults
        } else {
            &pod.spec.topology_spread_constraints
        };
        compile(constraints, &pod.labels, action)
    }

    pub(crate) fn defaults_hold_for(&self, pod: &PodInfo) -> bool {
        pod.spec.topology_spread_constraints.is_empty()
    }
}

impl Constraint {
    /// Returns the query for the pods that this constraint counts, or None if it counts no pods.
    /// Before Kubernetes 1.38, an empty selector counts no pods, although the incoming pod matches
    /// it.
    pub(crate) fn counted(&self, pod: &PodInfo, view: &View<'_>) -> Option<PodQuery> {
        if (self.selector.is_everything() && !view.snapshot().has_rules_of_1_38())
            || self.selector.is_nothing()
        {
            return None;
        }
        let namespace = BTreeSet::from([pod.key.namespace.clone()]);
        let scope = NamespaceScope::of_names(namespace);
        Some(PodQuery::new(scope, self.selector.clone()))
    }
}

pub(super) fn compile(
    constraints: &[api::TopologySpreadConstraint],
    pod_labels: &Labels,
    action: &str,
) -> Result<Vec<Constraint>, SelectorError> {
    let wanted = constraints.iter().filter(|constraint| &*constraint.when_unsatisfiable == action);
    let compiled = wanted.map(|constraint| {
        let honors = |policy: &Option<Str>, default: bool| {
            policy.as_ref().map_or(default, |text| &**text == "Honor")
        };
        Ok(Constraint {
            max_skew: constraint.max_skew,
            topology_key: constraint.topology_key.clone(),
            selector: selector(constraint, pod_labels)?,
            min_domains: constraint.min_domains.unwrap_or(1),
            honors_affinity: honors(&constraint.node_affinity_policy, true),
            honors_taints: honors(&constraint.node_taints_policy, false),
        })
    });
    compiled.collect()
}

/// Compiles the constraint's selector, and narrows it to the pods that have the incoming pod's
/// values for the labels in `matchLabelKeys`.
fn selector(
    constraint: &api::TopologySpreadConstraint,
    pod_labels: &Labels,
) -> Result<Selector, SelectorError> {
    let selector = compile_optional(constraint.label_selector.as_ref())?;
    let keys = constraint.match_label_keys.iter();
    let agreed = keys.filter_map(|key| Some(equals(key, pod_labels.get(key)?)));
    Ok(selector.and(agreed))
}

fn equals(key: &Str, value: &Str) -> Requirement {
    Requirement::new(key.clone(), Operator::Equals, vec![value.clone()])
}

/// Combines the selectors of the pod's controller and of the Services that select the pod. If there
/// are none, the result matches every pod.
fn default_selector(pod: &PodInfo, owners: &Owners) -> Result<Selector, ConstraintError> {
    let mut labels = MapSelector::new();
    for service in owners.services_of(pod) {
        labels.extend(service.clone());
    }
    let owner = pod.template.owner.as_ref().map(|owner| {
        let key = PodKey::new(pod.key.namespace.clone(), owner.name.clone());
        (&*owner.api_version, &*owner.kind, key)
    });
    let controller = match owner {
        Some(("v1", "ReplicationController", key)) => {
            labels.extend(owners.replication_controllers.get(&key).cloned().unwrap_or_default());
            None
        }
        Some(("apps/v1", "ReplicaSet", key)) => owners.replica_sets.get(&key),
        Some(("apps/v1", "StatefulSet", key)) => owners.stateful_sets.get(&key),
        _ => None,
    };
    let controller = controller.and_then(Option::as_ref);
    let conditions = labels.len() + controller.map_or(0, LabelSelector::conditions);
    if conditions > POD_CONDITIONS_MAX {
        return Err(ConstraintError::TooManyConditions(conditions));
    }
    let compiled = controller.and_then(|selector| selector.compile().ok());
    let requirements = compiled.iter().flat_map(Selector::requirements).cloned();
    Ok(Selector::from_map(&labels.into()).and(requirements))
}
