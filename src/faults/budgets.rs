//! PodDisruptionBudgets: their controller, and their check in the Eviction API. A budget has the
//! name of its workload.

use std::sync::Arc;

use super::history::{StoredObject, Writer};
use super::scene::is_ready;
use super::world::World;
use crate::api;
use crate::model::PodKey;
use crate::sim::controllers::budget_status;

impl World<'_> {
    pub(super) fn create_budget(&mut self, budget: Option<api::PodDisruptionBudget>) {
        if let Some(budget) = budget {
            self.write_budget(budget);
        }
    }

    /// Writes the status of the budget of a workload with this pod template.
    pub(super) fn update_budget(&mut self, template: &api::Pod, replicas: usize) {
        let Some(old) = self.budget_of(template) else { return };
        let status = budget_status(old, self.history.siblings(template), replicas);
        if status != old.status {
            self.write_budget(api::PodDisruptionBudget { status, ..old.clone() });
        }
    }

    /// Returns whether the PodDisruptionBudget of a pod, if it has one, allows its eviction. If the
    /// eviction uses up an allowed disruption, this lowers `disruptionsAllowed` at once. The
    /// budget's status can be a few seconds old, as in a real cluster.
    pub(super) fn take_from_budget(&mut self, key: &PodKey) -> bool {
        let Some(pod) = self.pod(key) else { return true };
        let Some(budget) = self.budget_of(pod) else { return true };
        let status = &budget.status;
        let is_spare = !is_ready(pod) && status.current_healthy >= status.desired_healthy;
        if &*pod.status.phase != "Running" || is_spare {
            return true;
        }

        let Some(left) = status.disruptions_allowed.and_then(|allowed| allowed.checked_sub(1))
        else {
            return false;
        };
        let mut budget = budget.clone();
        budget.status.disruptions_allowed = Some(left);
        self.write_budget(budget);
        true
    }

    fn budget_of(&self, pod: &api::Pod) -> Option<&api::PodDisruptionBudget> {
        let owner = pod.metadata.controller()?;
        let key = PodKey::new(pod.metadata.namespace.clone(), owner.name.clone());
        self.history.budgets.get(&key).map(|budget| &**budget)
    }

    fn write_budget(&mut self, budget: api::PodDisruptionBudget) {
        self.write(Writer::Other, StoredObject::Budget(Arc::new(budget)), None);
    }
}
