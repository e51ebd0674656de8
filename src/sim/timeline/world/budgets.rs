//! The disruption controller, and the Eviction API.

use std::collections::{BTreeMap, BTreeSet};

use super::{PodId, World};
use crate::api::disruption::PodDisruptionBudgetStatus;
use crate::api::{Object, PodDisruptionBudget};
use crate::model::{PodKey, Selector, Str};
use crate::scheduler::Event;
use crate::sim::controllers::budget_status;

#[derive(Default)]
pub(super) struct Budgets {
    by_key: BTreeMap<PodKey, (Selector, PodDisruptionBudget)>,
    /// The namespaces whose budgets may have an outdated status.
    outdated: BTreeSet<Str>,
}

impl Budgets {
    /// Adds a budget. It is published together with its first status.
    pub(crate) fn add(&mut self, mut budget: PodDisruptionBudget) {
        let selector = budget.spec.selector.as_ref().and_then(|selector| selector.compile().ok());
        budget.metadata.generation = 1;
        budget.status = PodDisruptionBudgetStatus::default();
        self.touch(&budget.metadata.namespace);
        self.by_key.insert(budget.key(), (selector.unwrap_or_else(Selector::nothing), budget));
    }

    pub(crate) fn remove(&mut self, key: &PodKey) {
        self.by_key.remove(key);
    }

    /// A pod in this namespace has changed.
    pub(crate) fn touch(&mut self, namespace: &Str) {
        self.outdated.insert(namespace.clone());
    }
}

impl World<'_> {
    /// Asks the Eviction API to delete a pod. Returns whether its budget has allowed that.
    pub(super) fn evict(&mut self, pod: &PodId) -> bool {
        let is_allowed = self.may_evict(pod);
        if is_allowed {
            self.delete_pod(pod);
        }
        is_allowed
    }

    pub(super) fn may_evict(&mut self, pod: &PodId) -> bool {
        self.update_budgets();
        let Some(pod) = self.cluster.pod(&pod.uid) else { return true };
        self.cluster.budgets().refusing(&self.cluster.view(), pod).is_none()
    }

    pub(super) fn update_budgets(&mut self) {
        for namespace in std::mem::take(&mut self.budgets.outdated) {
            let budgets = self.budgets.by_key.range(PodKey::new(namespace.clone(), "")..);
            let mut changed = Vec::new();
            for (_, (selector, budget)) in budgets.take_while(|(key, _)| key.namespace == namespace)
            {
                let status = self.status_of(budget, selector);
                if status != budget.status {
                    changed.push(PodDisruptionBudget { status, ..budget.clone() });
                }
            }

            for budget in changed {
                if let Some((_, stored)) = self.budgets.by_key.get_mut(&budget.key()) {
                    stored.status = budget.status.clone();
                }
                self.publish(Event::upsert(budget));
            }
        }
    }

    fn status_of(
        &self,
        budget: &PodDisruptionBudget,
        selector: &Selector,
    ) -> PodDisruptionBudgetStatus {
        let mut expected = 0;
        let mut pods = Vec::new();
        for &index in self.script.namespaces.get(&budget.metadata.namespace).into_iter().flatten() {
            let slot = &self.slots[index];
            let pod = slot.pod.as_ref().and_then(|id| self.pod(id));
            let labels = &pod.unwrap_or(&self.script.replicas[index].pod).metadata.labels;
            if slot.is_wanted && selector.matches(labels) {
                expected += 1;
                pods.extend(pod);
            }
        }
        budget_status(budget, pods.into_iter(), expected)
    }
}
