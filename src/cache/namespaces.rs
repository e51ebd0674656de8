//! What the pods of each namespace request together, as a ResourceQuota counts it.

use rustc_hash::FxHashMap;

use crate::model::{Resources, Str};
use crate::snapshot::PodInfo;

#[derive(Debug, Default)]
pub(crate) struct NamespaceRequests(FxHashMap<Str, Total>);

#[derive(Debug, Default)]
struct Total {
    pods: usize,
    requested: Resources,
}

impl NamespaceRequests {
    pub(crate) fn of(&self, namespace: &Str) -> Resources {
        self.0.get(namespace).map(|total| total.requested.clone()).unwrap_or_default()
    }

    pub(super) fn add(&mut self, pod: &PodInfo) {
        let total = self.0.entry(pod.key.namespace.clone()).or_default();
        total.pods += 1;
        total.requested.add(&pod.template.usage.requested);
    }

    pub(super) fn remove(&mut self, pod: &PodInfo) {
        let Some(total) = self.0.get_mut(&pod.key.namespace) else { return };
        total.pods -= 1;
        total.requested.sub(&pod.template.usage.requested);
        if total.pods == 0 {
            self.0.remove(&pod.key.namespace);
        }
    }
}
