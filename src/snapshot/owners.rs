//! Services and controllers, which say which pods belong together.

use std::collections::BTreeMap;

use super::PodInfo;
use super::pod_index::SelectorIndex;
use crate::model::{LabelSelector, PodKey, Str};

/// A selector that is a plain map of labels.
pub(crate) type MapSelector = BTreeMap<Str, Str>;

/// The pod selectors of Services and controllers, by the namespace and name of the object.
#[derive(Clone, Debug, Default)]
pub(crate) struct Owners {
    pub services: BTreeMap<PodKey, MapSelector>,
    pub(super) service_index: SelectorIndex,
    pub replication_controllers: BTreeMap<PodKey, MapSelector>,
    pub replica_sets: BTreeMap<PodKey, Option<LabelSelector>>,
    pub stateful_sets: BTreeMap<PodKey, Option<LabelSelector>>,
}

impl Owners {
    /// The selectors of the Services that select a pod.
    pub(crate) fn services_of<'a>(
        &'a self,
        pod: &'a PodInfo,
    ) -> impl Iterator<Item = &'a MapSelector> {
        let all = self.services.iter().map(|(key, selector)| (key, selector.iter()));
        let keys = self.service_index.candidates(all, &pod.key.namespace, &pod.labels);
        keys.filter_map(|key| self.services.get(key)).filter(|selector| {
            selector.iter().all(|(key, value)| pod.labels.get(key) == Some(value))
        })
    }
}
