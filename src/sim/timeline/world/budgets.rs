//! The disruption controller, and the Eviction API.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashMap;

use super::{PodId, World};
use crate::api::disruption::PodDisruptionBudgetStatus;
use crate::api::{self, Object, PodDisruptionBudget};
use crate::model::{Labels, PodKey, Selector, Str};
use crate::scheduler::Event;
use crate::sim::controllers::budget_status;
use crate::snapshot::pod_index::PodIndex;

/// A large cluster changes thousands of times a day, so only the budgets of changed replicas are
/// counted again.
#[derive(Default)]
pub(super) struct Budgets {
    by_key: BTreeMap<PodKey, Tracked>,
    /// All budgets that were ever added, and an index of their selectors.
    keys: Vec<PodKey>,
    index: PodIndex,
    of_replica: FxHashMap<usize, BTreeSet<PodKey>>,
    changes: FxHashMap<Str, Changes>,
    /// The namespaces whose budgets may have an outdated status.
    outdated: BTreeSet<Str>,
}

struct Tracked {
    selector: Selector,
    budget: PodDisruptionBudget,
    /// The replicas that it selects, and that their controllers want.
    replicas: BTreeSet<usize>,
}

/// What has changed in a namespace since its budgets were counted.
#[derive(Default)]
struct Changes {
    replicas: BTreeSet<usize>,
    new_budgets: BTreeSet<PodKey>,
}

impl Budgets {
    /// Adds a budget. It is published together with its first status.
    pub(crate) fn add(&mut self, mut budget: PodDisruptionBudget) {
        let selector = budget.spec.selector.as_ref().and_then(|selector| selector.compile().ok());
        let selector = selector.unwrap_or_else(Selector::nothing);
        budget.metadata.generation = 1;
        budget.status = PodDisruptionBudgetStatus::default();
        let key = budget.key();
        self.touch(&key.namespace);
        self.changes.entry(key.namespace.clone()).or_default().new_budgets.insert(key.clone());
        self.index.insert(Some(&key.namespace), selector.equalities(), self.keys.len());
        self.keys.push(key.clone());
        self.by_key.insert(key, Tracked { selector, budget, replicas: BTreeSet::new() });
    }

    pub(crate) fn remove(&mut self, key: &PodKey) {
        self.by_key.remove(key);
    }

    /// A pod in this namespace has changed.
    pub(crate) fn touch(&mut self, namespace: &Str) {
        self.outdated.insert(namespace.clone());
    }

    fn selecting(&self, namespace: &Str, labels: &Labels) -> BTreeSet<PodKey> {
        let keys = self.index.candidates(namespace, labels).map(|place| &self.keys[place]);
        let selects = |key: &&PodKey| {
            self.by_key.get(*key).is_some_and(|tracked| tracked.selector.matches(labels))
        };
        keys.filter(selects).cloned().collect()
    }

    /// Moves a replica into these budgets. Returns them, and those that it has left.
    fn file(&mut self, replica: usize, now: BTreeSet<PodKey>) -> BTreeSet<PodKey> {
        let before = self.of_replica.remove(&replica).unwrap_or_default();
        let all = &before | &now;
        for key in &all {
            match self.by_key.get_mut(key) {
                Some(tracked) if now.contains(key) => _ = tracked.replicas.insert(replica),
                Some(tracked) => _ = tracked.replicas.remove(&replica),
                None => {}
            }
        }
        self.of_replica.insert(replica, now);
        all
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

    /// Notes that the pod of a replica has changed, or whether its controller wants it.
    pub(super) fn recount(&mut self, replica: usize) {
        let namespace = self.script.replicas[replica].pod.metadata.namespace.clone();
        self.budgets.changes.entry(namespace).or_default().replicas.insert(replica);
    }

    pub(super) fn update_budgets(&mut self) {
        for namespace in std::mem::take(&mut self.budgets.outdated) {
            let changes = self.budgets.changes.remove(&namespace).unwrap_or_default();
            let Changes { mut replicas, new_budgets: mut keys } = changes;
            if !keys.is_empty() {
                replicas.extend(self.script.namespaces.get(&namespace).into_iter().flatten());
            }
            for replica in replicas {
                let pod = self.pod_of(replica).unwrap_or(&self.script.replicas[replica].pod);
                let now = match self.slots[replica].is_wanted {
                    true => self.budgets.selecting(&namespace, &pod.metadata.labels),
                    false => BTreeSet::new(),
                };
                keys.extend(self.budgets.file(replica, now));
            }

            let changed = Vec::from_iter(keys.iter().filter_map(|key| self.with_new_status(key)));
            for budget in changed {
                if let Some(tracked) = self.budgets.by_key.get_mut(&budget.key()) {
                    tracked.budget.status = budget.status.clone();
                }
                self.publish(Event::upsert(budget));
            }
        }
    }

    /// None if the status has not changed.
    fn with_new_status(&self, key: &PodKey) -> Option<PodDisruptionBudget> {
        let Tracked { budget, replicas, .. } = self.budgets.by_key.get(key)?;
        let pods = replicas.iter().filter_map(|replica| self.pod_of(*replica));
        let status = budget_status(budget, pods, replicas.len());
        (status != budget.status).then(|| PodDisruptionBudget { status, ..budget.clone() })
    }

    fn pod_of(&self, replica: usize) -> Option<&api::Pod> {
        self.pod(self.slots[replica].pod.as_ref()?)
    }
}
