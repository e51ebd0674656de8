//! PodDisruptionBudgets: which pods each covers, and how many of them it lets go.

use std::fmt;

use itertools::Itertools;
use rustc_hash::FxHashMap;

use crate::api::{self, CountOrPercent, PodDisruptionBudget};
use crate::model::{PodKey, Str};
use crate::snapshot::{Allowance, Group, PodInfo, View};

/// All PodDisruptionBudgets, with an index from each pod to the budgets that select it.
pub(crate) struct BudgetIndex<'a> {
    all: Vec<AuditedBudget<'a>>,
    /// For each pod that has budgets, by its uid, their indexes in `all`.
    of_pod: FxHashMap<Str, Vec<usize>>,
}

/// A PodDisruptionBudget, with how many pods it covers and how many evictions it allows.
pub(crate) struct AuditedBudget<'a> {
    pub object: &'a PodDisruptionBudget,
    pub allowance: Allowance,
    /// How many pods with a node the budget selects.
    pub covered: u32,
    /// Whether the controllers of all selected pods are known to scale.
    pub scales: bool,
}

/// The setting of a budget that lets one pod go at a time, and that Kubernetes can count.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Limit {
    MaxUnavailable,
    /// The only form for which the disruption controller does not ask the owners for their size.
    MinAvailable(u32),
}

impl Limit {
    /// The limit for a budget that selects these groups.
    pub(crate) fn of_groups<'g>(groups: impl IntoIterator<Item = &'g Group>) -> Self {
        let mut pods = FxHashMap::default();
        let mut absent = 0;
        for group in groups {
            pods.extend(group.pods().map(|pod| (&pod.uid, pod)));
            let size = group.definition().map_or(0, |definition| group.size(definition).0);
            let present = group.voters().count() + group.waiting.len();
            absent = absent.max((size as usize).saturating_sub(present));
        }
        let all = u32::try_from(pods.len() + absent).unwrap_or(u32::MAX);
        Self::new(pods.values().all(|pod| is_known_to_scale(pod)), all)
    }

    fn new(scales: bool, pods: u32) -> Self {
        if scales { Self::MaxUnavailable } else { Self::MinAvailable(pods.saturating_sub(1)) }
    }

    /// The field and its value, and the field that a budget must not have beside it.
    pub(crate) fn setting(self) -> (&'static str, u32, &'static str) {
        match self {
            Self::MaxUnavailable => ("maxUnavailable", 1, "minAvailable"),
            Self::MinAvailable(pods) => ("minAvailable", pods, "maxUnavailable"),
        }
    }

    /// A sentence to append to the advice, or nothing.
    pub(crate) fn caveat(self) -> &'static str {
        match self {
            Self::MaxUnavailable => "",
            Self::MinAvailable(_) => {
                ". Keep minAvailable one below the number of pods that it selects"
            }
        }
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (field, value, _) = self.setting();
        write!(f, "{field}: {value}")
    }
}

fn is_known_to_scale(pod: &PodInfo) -> bool {
    pod.template.owner.as_ref().is_some_and(|owner| owner.scales() == Some(true))
}

impl<'a> BudgetIndex<'a> {
    pub(crate) fn new(
        budgets: impl IntoIterator<Item = &'a PodDisruptionBudget>,
        view: &View<'_>,
    ) -> Self {
        let mut found = Self { all: Vec::new(), of_pod: FxHashMap::default() };
        for object in budgets {
            // Skip a budget without a selector, which covers no pod, and a budget with an invalid
            // selector, which the API server would refuse.
            let Some(Ok(selector)) = object.spec.selector.as_ref().map(|s| s.compile()) else {
                continue;
            };
            let mut covered = 0;
            let mut scales = true;
            for pod in view.snapshot().selected(&object.metadata.namespace, &selector) {
                found.of_pod.entry(pod.uid.clone()).or_default().push(found.all.len());
                covered += 1;
                scales &= is_known_to_scale(pod);
            }
            let allowance = Allowance::new(object, &selector, view.snapshot());
            found.all.push(AuditedBudget { object, allowance, covered, scales });
        }
        found
    }

    /// Returns the indexes of the budgets that select the pod with this uid.
    pub(crate) fn of_pod(&self, uid: &str) -> &[usize] {
        self.of_pod.get(uid).map_or(&[], |places| places)
    }

    pub(crate) fn get(&self, place: usize) -> &AuditedBudget<'a> {
        &self.all[place]
    }

    /// Whether a budget of this namespace covers no pod.
    pub(crate) fn has_idle(&self, namespace: &str) -> bool {
        self.all.iter().any(|it| it.covered == 0 && *it.object.metadata.namespace == *namespace)
    }

    /// Whether this custom resource owns a budget that covers no pod.
    pub(crate) fn has_idle_budget_owned_by(
        &self,
        namespace: &str,
        owner: &api::OwnerReference,
    ) -> bool {
        let is_same = |it: &api::OwnerReference| it.kind == owner.kind && it.name == owner.name;
        let mut idle = self.all.iter().filter(|it| it.covered == 0);
        idle.any(|it| {
            it.object.metadata.namespace == namespace && it.custom_owner().is_some_and(is_same)
        })
    }

    /// Returns the budgets with these indexes as text: `namespace/a and namespace/b`.
    pub(crate) fn keys(&self, places: &[usize]) -> String {
        let mut keys = places.iter().map(|place| self.get(*place).key().to_string());
        keys.join(" and ")
    }

    /// Returns the message that pods cannot be evicted because several budgets select them.
    /// `places` are the indexes of the budgets. The message names `pods`, if given.
    pub(crate) fn overlap(&self, places: &[usize], pods: Option<&str>) -> String {
        let pods = pods.unwrap_or("the same pods");
        let names = self.keys(places);
        format!("PodDisruptionBudgets {names} select {pods}, and that prevents any eviction")
    }
}

impl AuditedBudget<'_> {
    pub(crate) fn key(&self) -> PodKey {
        api::Object::key(self.object)
    }

    /// Returns the custom resource that owns this budget. Its operator would undo manual changes.
    pub(crate) fn custom_owner(&self) -> Option<&api::OwnerReference> {
        self.object.metadata.owner_references.iter().find(|owner| owner.is_custom())
    }

    /// Returns how many pods the budget expects. If that is unknown, returns how many it selects.
    pub(crate) fn pods(&self) -> u32 {
        if self.allowance.expected > 0 { self.allowance.expected } else { self.covered }
    }

    /// Whether the budget has unhealthy pods now, and would allow an eviction if all were healthy.
    pub(crate) fn is_waiting(&self) -> bool {
        self.allowance.healthy < self.pods() && self.allowed_if_healthy() > Some(0)
    }

    /// Whether Kubernetes cannot evaluate the budget, because it cannot find the replica count of
    /// the pods' controllers.
    pub(crate) fn is_uncountable(&self) -> bool {
        let has_limit = self.object.spec.allowed(0).is_some();
        self.object.status.failure().is_some()
            || (has_limit && self.allowance.expected == 0 && !self.object.is_stale())
    }

    /// Whether the budget needs the size of owners that may not tell it, and no status shows yet
    /// whether they do.
    pub(crate) fn may_be_uncountable(&self) -> bool {
        let spec = &self.object.spec;
        let needs_size = spec.max_unavailable.is_some()
            || matches!(spec.min_available, Some(CountOrPercent::Percent(_)));
        needs_size && !self.scales && !self.object.has_status() && !self.is_uncountable()
    }

    pub(crate) fn advised_limit(&self) -> Limit {
        Limit::new(self.scales && !self.is_uncountable(), self.pods())
    }

    /// Returns how many evictions the budget allows while all its pods are healthy, or None if it
    /// has no valid limit.
    pub(crate) fn allowed_if_healthy(&self) -> Option<u32> {
        if self.is_uncountable() {
            return Some(0);
        }
        self.object.spec.allowed(self.pods())
    }

    /// Returns the message that explains why the budget allows no eviction. It names `pods`, if
    /// given.
    pub(crate) fn refusal(&self, pods: Option<&str>) -> String {
        let pods = pods.map_or("evictions".to_owned(), |pods| format!("the eviction of {pods}"));
        let refusal = format!("PodDisruptionBudget {} blocks {pods}", self.key());
        match self.object.status.failure() {
            Some(failure) => format!("{refusal}: {failure}"),
            None if self.object.is_stale() => {
                format!("{refusal} until Kubernetes has processed its latest change")
            }
            None if self.is_uncountable() => {
                format!("{refusal}. Its pods have no controller with a number of replicas")
            }
            None if self.allowed_if_healthy().is_none() => {
                format!("{refusal}. It has neither minAvailable nor maxUnavailable")
            }
            None if self.is_waiting() => {
                let healthy = self.allowance.healthy;
                let all = self.pods();
                let are = if healthy <= 1 { "is" } else { "are" };
                let healthy = if healthy == 0 { "none" } else { &format!("only {healthy}") };
                format!("{refusal} while {healthy} of its {all} pods {are} healthy")
            }
            None => refusal,
        }
    }
}
