//! The line in which pods wait for a hold while the limit is reached: the highest priority first.
//!
//! Thousands of pods of a namespace at its limit may stand in it. Only the first of each namespace
//! is looked at, so that they cost the others no time.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Bound;

use crate::model::Str;
use crate::snapshot::PodInfo;

/// The priority, then the order of arrival.
pub(super) type Place = (Reverse<i32>, u64);

#[derive(Debug, Default)]
pub(super) struct Line {
    /// The uids of the pods.
    by_namespace: BTreeMap<Str, BTreeMap<Place, Str>>,
    /// The place of the first pod of each namespace.
    firsts: BTreeMap<Place, Str>,
    arrivals: u64,
}

impl Line {
    pub(super) fn is_empty(&self) -> bool {
        self.firsts.is_empty()
    }

    pub(super) fn join(&mut self, pod: &PodInfo) {
        self.arrivals += 1;
        let place = (Reverse(pod.template.priority), self.arrivals);
        self.change(&pod.key.namespace, |pods| _ = pods.insert(place, pod.uid.clone()));
    }

    /// The place and the uid of the next pod that is the first of its namespace.
    pub(super) fn next_after(&self, place: Option<Place>) -> Option<(Place, Str)> {
        let start = place.map_or(Bound::Unbounded, Bound::Excluded);
        let (place, namespace) = self.firsts.range((start, Bound::Unbounded)).next()?;
        Some((*place, self.by_namespace.get(namespace)?.get(place)?.clone()))
    }

    /// Removes a pod that [`Self::next_after`] has returned.
    pub(super) fn leave(&mut self, place: Place) {
        if let Some(namespace) = self.firsts.get(&place).cloned() {
            self.change(&namespace, |pods| _ = pods.remove(&place));
        }
    }

    pub(super) fn remove(&mut self, pod: &PodInfo) {
        self.change(&pod.key.namespace, |pods| pods.retain(|_, uid| *uid != pod.uid));
    }

    fn change(&mut self, namespace: &Str, change: impl FnOnce(&mut BTreeMap<Place, Str>)) {
        let pods = self.by_namespace.entry(namespace.clone()).or_default();
        if let Some(first) = pods.keys().next() {
            self.firsts.remove(first);
        }
        change(pods);
        match pods.keys().next() {
            Some(first) => _ = self.firsts.insert(*first, namespace.clone()),
            None => _ = self.by_namespace.remove(namespace),
        }
    }
}
