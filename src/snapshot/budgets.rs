//! PodDisruptionBudgets: whether the eviction of some pods breaks one.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::pod_index::SelectorIndex;
use super::{Allowance, PodInfo, Snapshot, View};
use crate::api::{Change, ObjectMeta, PodDisruptionBudget};
use crate::model::{PodKey, Selector};

/// All budgets.
#[derive(Debug, Default)]
pub struct Budgets {
    by_key: BTreeMap<PodKey, Budget>,
    index: SelectorIndex,
}

/// One budget.
#[derive(Clone, Debug, PartialEq)]
pub struct Budget {
    /// The compiled selector. None if it is missing or invalid, so that the budget selects no pod.
    selector: Option<Selector>,
    /// The PodDisruptionBudget. Of its metadata, only the namespace and the generation are kept.
    object: PodDisruptionBudget,
}

impl Budgets {
    pub(super) fn apply(&mut self, change: Change<PodDisruptionBudget>) {
        let key = change.key();
        let old = self.by_key.remove(&key);
        if let Change::Upsert(budget) = change {
            self.by_key.insert(key.clone(), Budget::new(&budget));
        }
        // Most changes are of the status, and leave the index as it is.
        if old.as_ref().map(|it| &it.selector) != self.by_key.get(&key).map(|it| &it.selector) {
            self.index = SelectorIndex::default();
        }
    }

    pub fn get(&self, key: &PodKey) -> Option<&Budget> {
        self.by_key.get(key)
    }

    pub fn keys(&self) -> impl Iterator<Item = &PodKey> {
        self.by_key.keys()
    }

    /// Returns for each pod whether its eviction breaks a budget, if the pods before it are evicted
    /// too. It follows the rules of kube-scheduler's preemption before Kubernetes 1.38.
    pub fn are_broken_by(&self, pods: &[Arc<PodInfo>]) -> Vec<bool> {
        self.are_broken_in_release(pods, false)
    }

    pub(super) fn are_broken_in_release(&self, pods: &[Arc<PodInfo>], is_1_38: bool) -> Vec<bool> {
        let mut evicted: BTreeMap<&PodKey, u32> = BTreeMap::new();
        let breaks_one = |pod: &Arc<PodInfo>| {
            let mut is_broken = false;
            // Count the eviction against every budget of the pod, even if one is already broken.
            for (key, budget) in self.candidates(pod) {
                if budget.covers(pod, is_1_38) {
                    let count = evicted.entry(key).or_default();
                    *count += 1;
                    is_broken |= *count > budget.object.status.disruptions_allowed.unwrap_or(0);
                }
            }
            is_broken
        };
        pods.iter().map(breaks_one).collect()
    }

    /// Returns the budget because of which the Eviction API would refuse to evict the pod in this
    /// view, or None if it would evict the pod. If budgets apply to the pod and several select it,
    /// the API always refuses, and the first of them is returned.
    pub fn refusing(&self, view: &View<'_>, pod: &PodInfo) -> Option<PodKey> {
        let has_node = !pod.node_name.is_empty()
            || view.snapshot().node_of(&pod.uid).is_some()
            || view.changes().any(|(other, _, comes)| comes && other.uid == pod.uid);
        if !has_node || Allowance::is_exempt(pod) {
            return None;
        }

        let budgets = self.selecting(pod);
        let (key, budget) = budgets.first_key_value()?;
        let (_, mut allowance) = budget.counted(view.snapshot())?;
        for (other, _, comes) in view.changes().filter(|(other, ..)| budget.selects(other)) {
            if comes {
                allowance.add(other);
            } else {
                allowance.remove(other);
            }
        }
        (budgets.len() > 1 || !allowance.admits(pod)).then(|| PodKey::clone(key))
    }

    /// Whether a budget refuses the eviction of `pod`, and the same budget also selects `missing`.
    pub(crate) fn holds_back(&self, view: &View<'_>, pod: &PodInfo, missing: &PodInfo) -> bool {
        let budget = self.refusing(view, pod).and_then(|key| self.get(&key));
        budget.is_some_and(|budget| budget.selects(missing))
    }

    pub(crate) fn selecting(&self, pod: &PodInfo) -> BTreeMap<&PodKey, &Budget> {
        self.candidates(pod).filter(|(_, budget)| budget.selects(pod)).collect()
    }

    fn candidates<'a: 'p, 'p>(
        &'a self,
        pod: &'p PodInfo,
    ) -> impl Iterator<Item = (&'a PodKey, &'a Budget)> + 'p {
        let all = self.by_key.iter();
        let all = all.map(|(key, it)| (key, it.selector.iter().flat_map(Selector::equalities)));
        let keys = self.index.candidates(all, &pod.key.namespace, &pod.labels);
        keys.filter_map(|key| self.by_key.get_key_value(key))
    }
}

impl Budget {
    pub fn new(budget: &PodDisruptionBudget) -> Self {
        let selector = budget.spec.selector.as_ref().and_then(|selector| selector.compile().ok());
        let metadata = ObjectMeta {
            namespace: budget.metadata.namespace.clone(),
            generation: budget.metadata.generation,
            ..ObjectMeta::default()
        };
        Self { selector, object: PodDisruptionBudget { metadata, ..budget.clone() } }
    }

    /// The PodDisruptionBudget with its counters. None if it selects no pod.
    pub(crate) fn counted(&self, snapshot: &Snapshot) -> Option<(&PodDisruptionBudget, Allowance)> {
        Some((&self.object, Allowance::new(&self.object, self.selector.as_ref()?, snapshot)))
    }

    fn selects(&self, pod: &PodInfo) -> bool {
        pod.key.namespace == self.object.metadata.namespace
            && self.selector.as_ref().is_some_and(|selector| selector.matches(&pod.labels))
    }

    /// Whether preemption counts the eviction of a pod against this budget. It does not if the
    /// budget's status lists the pod as disrupted already. Before 1.38, kube-scheduler also ignores
    /// empty selectors and pods without labels, unlike the Eviction API.
    fn covers(&self, pod: &PodInfo, is_1_38: bool) -> bool {
        let is_empty =
            pod.labels.is_empty() || self.selector.as_ref().is_some_and(Selector::is_everything);
        (is_1_38 || !is_empty)
            && self.selects(pod)
            && !self.object.status.disrupted_pods.contains_key(&pod.key.name)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::testing::pod;

    #[test]
    fn budgets_count_the_evictions_before_and_leave_out_those_that_are_accepted() {
        let check = |selector: Value, status: Value, expected: [bool; 3]| {
            let budget = json!({
                "metadata": {"name": "db", "namespace": "default"},
                "spec": {"selector": selector}, "status": status,
            });
            let mut budgets = Budgets::default();
            let budget: PodDisruptionBudget = serde_json::from_value(budget).unwrap();
            budgets.apply(Change::upsert(budget));
            let pods = ["a", "b", "c"].map(|name| pod(name).labels(&[("app", "db")]).build());
            let pods = pods.map(|pod| Arc::new(PodInfo::new(&pod)));
            assert_eq!(budgets.are_broken_by(&pods), expected);
        };
        let db = json!({"matchLabels": {"app": "db"}});
        check(db.clone(), json!({"disruptionsAllowed": 1}), [false, true, true]);
        check(db.clone(), json!({}), [true, true, true]);
        let accepted = json!({"disruptedPods": {"a": "2026-01-01T00:00:00Z"}});
        check(db, accepted, [false, true, true]);
        check(json!({}), json!({}), [false; 3]);
        check(json!({"matchLabels": {"app": "web"}}), json!({}), [false; 3]);
    }

    #[test]
    fn each_budget_of_a_pod_counts_its_eviction() {
        let mut budgets = Budgets::default();
        for (name, app, allowed) in [("a", "x", 0), ("b", "y", 1)] {
            let budget = json!({
                "metadata": {"name": name, "namespace": "default"},
                "spec": {"selector": {"matchLabels": {app: "db"}}},
                "status": {"disruptionsAllowed": allowed},
            });
            budgets.apply(Change::upsert(serde_json::from_value(budget).unwrap()));
        }
        let both = pod("both").labels(&[("x", "db"), ("y", "db")]).build();
        let second = pod("second").labels(&[("y", "db")]).build();
        let pods = [both, second].map(|pod| Arc::new(PodInfo::new(&pod)));
        assert_eq!(budgets.are_broken_by(&pods), [true, true]);
    }
}
