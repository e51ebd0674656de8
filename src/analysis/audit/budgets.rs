//! PodDisruptionBudgets: which pods each covers, and how many of them it lets go.

use rustc_hash::FxHashMap;

use crate::api::{self, PodDisruptionBudget};
use crate::model::{Labels, PodKey, Selector, Str};
use crate::snapshot::{PodInfo, View};

/// All budgets, found by a label that their pods must have.
pub(super) struct BudgetIndex<'a> {
    all: Vec<AuditedBudget<'a>>,
    by_label: FxHashMap<(Str, Str, Str), Vec<usize>>,
    /// Those that demand no label, by namespace.
    general: FxHashMap<Str, Vec<usize>>,
    /// The budgets of each pod that has any, by its uid.
    of_pod: FxHashMap<Str, Vec<usize>>,
}

/// One budget.
pub(super) struct AuditedBudget<'a> {
    pub object: &'a PodDisruptionBudget,
    selector: Selector,
    /// How many pods on nodes it covers.
    pub covered: u32,
}

impl<'a> BudgetIndex<'a> {
    pub(super) fn new(budgets: &'a [PodDisruptionBudget], view: &View<'_>) -> Self {
        let mut found = Self {
            all: Vec::new(),
            by_label: FxHashMap::default(),
            general: FxHashMap::default(),
            of_pod: FxHashMap::default(),
        };
        for object in budgets {
            // One without a selector covers nothing, and one that cannot be read is refused by
            // the API server.
            let Some(Ok(selector)) = object.spec.selector.as_ref().map(|s| s.compile()) else {
                continue;
            };
            let place = found.all.len();
            let namespace = object.metadata.namespace.clone();
            let demanded = selector.equalities().next().map(|(k, v)| (k.clone(), v.clone()));
            match demanded {
                Some((key, value)) => {
                    found.by_label.entry((namespace, key, value)).or_default().push(place);
                }
                None => found.general.entry(namespace).or_default().push(place),
            }
            found.all.push(AuditedBudget { object, selector, covered: 0 });
        }
        if !found.all.is_empty() {
            view.snapshot().pods().for_each(|(pod, _)| found.cover(pod));
        }
        found
    }

    fn cover(&mut self, pod: &PodInfo) {
        let places = self.matching(&pod.key.namespace, &pod.labels);
        if pod.terminal || places.is_empty() {
            return;
        }
        places.iter().for_each(|place| self.all[*place].covered += 1);
        self.of_pod.insert(pod.uid.clone(), places);
    }

    fn matching(&self, namespace: &Str, labels: &Labels) -> Vec<usize> {
        let by_label = labels.iter().filter_map(|(key, value)| {
            self.by_label.get(&(namespace.clone(), key.clone(), value.clone()))
        });
        let general = self.general.get(namespace).into_iter();
        let places = by_label.chain(general).flatten().copied();
        places.filter(|place| self.all[*place].selector.matches(labels)).collect()
    }

    /// The places of the budgets that cover a pod.
    pub(super) fn of_pod(&self, uid: &str) -> &[usize] {
        self.of_pod.get(uid).map_or(&[], |places| places)
    }

    pub(super) fn get(&self, place: usize) -> &AuditedBudget<'a> {
        &self.all[place]
    }
}

impl AuditedBudget<'_> {
    pub(super) fn key(&self) -> PodKey {
        api::Object::key(self.object)
    }

    /// How many pods there should be, as far as it is known.
    pub(super) fn pods(&self) -> u32 {
        let expected = self.object.status.expected_pods;
        expected.filter(|pods| *pods > 0).unwrap_or(self.covered)
    }

    /// Whether it only waits until all its pods are healthy again.
    pub(super) fn is_waiting(&self) -> bool {
        self.healthy() < self.pods() && self.allowed_if_healthy() != Some(0)
    }

    /// How many pods are healthy. Those without a node are not.
    fn healthy(&self) -> u32 {
        self.object.status.current_healthy.unwrap_or(self.covered).min(self.covered)
    }

    /// How many pods it lets go while all are healthy. Nothing where it cannot be read.
    pub(super) fn allowed_if_healthy(&self) -> Option<u32> {
        let status = &self.object.status;
        if status.failure().is_some() {
            return Some(0);
        }
        self.object.spec.allowed(self.pods())
    }

    /// How many pods it lets go now, as its controller has worked out.
    pub(super) fn allowed_now(&self) -> Option<u32> {
        let status = &self.object.status;
        let missing = self.pods().saturating_sub(self.healthy());
        let most = self.allowed_if_healthy()?.saturating_sub(missing);
        let known = status.disruptions_allowed.filter(|_| status.expected_pods.is_some());
        Some(known.map_or(most, |known| known.min(most)))
    }

    /// Why it allows no eviction of these pods; without their names if there are none.
    pub(super) fn refusal(&self, pods: Option<&str>) -> String {
        let name = &self.object.metadata.name;
        let of_pods = pods.map_or_else(String::new, |pods| format!(" of {pods}"));
        let refusal = format!("PodDisruptionBudget {name} allows no eviction{of_pods}");
        match self.object.status.failure() {
            Some(failure) => format!("{refusal}: {failure}"),
            None if self.is_waiting() => {
                let healthy = self.healthy();
                let all = self.pods();
                format!("{refusal} while only {healthy} of {all} pods are healthy")
            }
            None => refusal,
        }
    }
}
