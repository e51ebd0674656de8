//! The queue of pods that wait for a hold because of the limits in `limits.rs`, by priority.
//!
//! A namespace that has used up its share may have thousands of pods here. Only the first pod of
//! each namespace is examined, so that the rest do not slow down other namespaces.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use crate::model::Str;
use crate::snapshot::PodInfo;

/// A pod's position in the queue for holds: highest priority first, then in order of arrival.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::scheduler) struct Place {
    rank: (Reverse<i32>, u64),
    pub namespace: Str,
    pub uid: Str,
}

#[derive(Debug, Default)]
pub(in crate::scheduler) struct Line {
    by_namespace: BTreeMap<Str, BTreeSet<Place>>,
    /// The first pod of each namespace.
    firsts: BTreeSet<Place>,
    arrivals: u64,
}

impl Line {
    pub(super) fn join(&mut self, pod: &PodInfo) -> Place {
        self.arrivals += 1;
        let rank = (Reverse(pod.template.priority), self.arrivals);
        let place = Place { rank, namespace: pod.key.namespace.clone(), uid: pod.uid.clone() };
        self.change(&place.namespace, |pods| _ = pods.insert(place.clone()));
        place
    }

    /// The next position after `place`, considering only the first pod of each namespace.
    pub(super) fn next_after(&self, place: Option<Place>) -> Option<Place> {
        let start = place.map_or(Bound::Unbounded, Bound::Excluded);
        self.firsts.range((start, Bound::Unbounded)).next().cloned()
    }

    pub(in crate::scheduler) fn leave(&mut self, place: &Place) {
        self.change(&place.namespace, |pods| _ = pods.remove(place));
    }

    pub(in crate::scheduler) fn uids(&self) -> impl Iterator<Item = &Str> {
        self.by_namespace.values().flatten().map(|place| &place.uid)
    }

    fn change(&mut self, namespace: &Str, change: impl FnOnce(&mut BTreeSet<Place>)) {
        let pods = self.by_namespace.entry(namespace.clone()).or_default();
        if let Some(first) = pods.first() {
            self.firsts.remove(first);
        }
        change(pods);
        match pods.first() {
            Some(first) => _ = self.firsts.insert(first.clone()),
            None => _ = self.by_namespace.remove(namespace),
        }
    }
}
