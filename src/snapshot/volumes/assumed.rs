//! The scheduler's decisions about claims that the API server does not show yet.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use rustc_hash::FxHashMap;

use super::ClaimDecision;
use crate::model::{Instant, PodKey, Str};

/// The decisions about the claims of pods that are being bound, and the storage that they reserve.
#[derive(Clone, Debug, Default)]
pub(super) struct Assumed {
    pub decisions: BTreeMap<Str, Vec<ClaimDecision>>,
    /// For each claim, the pods that have a decision about it. Several pods can share a claim.
    by_claim: FxHashMap<PodKey, BTreeSet<Str>>,
    /// For each volume, the pods that have a decision to bind a claim to it.
    by_volume: FxHashMap<Str, BTreeSet<Str>>,
    /// For each CSIStorageCapacity, the new volumes that are subtracted from its reported capacity.
    ledger: FxHashMap<PodKey, Vec<AssumedCapacity>>,
    /// The CSIStorageCapacity objects that did not change after a volume was created, as with a
    /// thin pool, each with its resource version. While an object keeps that version, Quorate stops
    /// reserving storage for a new volume as soon as the volume exists.
    unmoved: FxHashMap<PodKey, Str>,
}

/// Storage that is reserved for a new volume which the driver's reported capacity does not include
/// yet.
#[derive(Clone, Debug, PartialEq, Eq)]
struct AssumedCapacity {
    pod: Str,
    claim: PodKey,
    size: i64,
    /// The resource version that the CSIStorageCapacity had when the volume was decided.
    resource_version: Str,
    /// When the reservation expires. None until the volume is created.
    until: Option<Instant>,
}

impl Assumed {
    /// Records the decisions for a pod, and replaces its earlier ones. `version` returns the
    /// current resource version of a CSIStorageCapacity.
    pub(super) fn insert(
        &mut self,
        pod: &Str,
        decisions: &[ClaimDecision],
        version: impl Fn(&PodKey) -> Option<Str>,
    ) {
        self.remove(pod);
        for decision in decisions {
            let claim = decision.claim();
            self.by_claim.entry(claim.clone()).or_default().insert(pod.clone());
            match decision {
                ClaimDecision::Bind { volume, .. } => {
                    self.by_volume.entry(volume.clone()).or_default().insert(pod.clone());
                }
                ClaimDecision::Provision { size, capacity: Some(capacity), .. } => {
                    let Some(resource_version) = version(capacity) else { continue };
                    let pod = pod.clone();
                    let claim = claim.clone();
                    let size = *size;
                    let entry = AssumedCapacity { pod, claim, size, resource_version, until: None };
                    self.ledger.entry(capacity.clone()).or_default().push(entry);
                }
                ClaimDecision::Provision { capacity: None, .. } => {}
            }
        }
        self.decisions.insert(pod.clone(), decisions.to_vec());
    }

    /// Undoes the decisions for a pod that will not be bound, and frees the storage that they
    /// reserved. If the pod was bound already, its volumes exist and their storage stays reserved.
    pub(super) fn remove(&mut self, pod: &str) {
        if self.decisions.contains_key(pod) {
            self.drop_decisions(pod);
            self.retain_entries(|entry| *entry.pod != *pod);
        }
    }

    /// Drops the decisions for a pod once the API server shows their result. The storage of new
    /// volumes stays reserved until a newer CSIStorageCapacity includes them.
    pub(super) fn drop_decisions(&mut self, pod: &str) {
        for decision in self.decisions.remove(pod).unwrap_or_default() {
            take_out(&mut self.by_claim, decision.claim(), pod);
            if let ClaimDecision::Bind { volume, .. } = &decision {
                take_out(&mut self.by_volume, volume, pod);
            }
        }
    }

    pub(super) fn decisions(&self, pod: &str) -> &[ClaimDecision] {
        self.decisions.get(pod).map_or(&[], Vec::as_slice)
    }

    /// Returns the decisions about a claim, each with the uid of its pod.
    pub(super) fn of_claim<'a>(
        &'a self,
        claim: &'a PodKey,
    ) -> impl Iterator<Item = (&'a Str, &'a ClaimDecision)> {
        let pods = self.by_claim.get(claim).into_iter().flatten();
        pods.flat_map(move |pod| {
            let decisions = self.decisions(pod).iter();
            decisions.filter(move |one| one.claim() == claim).map(move |one| (pod, one))
        })
    }

    /// Returns the claims that are to be bound to this volume, each with the uid of its pod.
    pub(super) fn of_volume<'a>(
        &'a self,
        volume: &'a str,
    ) -> impl Iterator<Item = (&'a Str, &'a PodKey)> {
        let pods = self.by_volume.get(volume).into_iter().flatten();
        pods.flat_map(move |pod| {
            self.decisions(pod).iter().filter_map(move |decision| match decision {
                ClaimDecision::Bind { claim, volume: taken, .. } if **taken == *volume => {
                    Some((pod, claim))
                }
                _ => None,
            })
        })
    }

    /// Returns the bytes of new volumes that a CSIStorageCapacity does not include yet. These are
    /// the volumes that the scheduler chose while the object had `resource_version`, and those
    /// still to be created for pods that are being bound. A pod is included only if `counts`
    /// returns true for its uid, and a shared claim is included once.
    pub(super) fn taken(
        &self,
        capacity: &PodKey,
        resource_version: &str,
        counts: impl Fn(&Str) -> bool,
        has_volume: impl Fn(&PodKey) -> bool,
    ) -> i64 {
        let entries = self.ledger.get(capacity).into_iter().flatten();
        let mut seen = BTreeSet::new();
        let open = entries.filter(|entry| {
            counts(&entry.pod)
                && (*entry.resource_version == *resource_version
                    || self.decisions.contains_key(&entry.pod) && !has_volume(&entry.claim))
        });
        let sizes = open.filter(|entry| seen.insert(&entry.claim)).map(|entry| entry.size);
        sizes.fold(0, i64::saturating_add)
    }

    /// Handles an update of a CSIStorageCapacity: drops the reservations for volumes that exist by
    /// now, because the new report includes them.
    pub(super) fn on_capacity(&mut self, capacity: &PodKey, has_volume: impl Fn(&PodKey) -> bool) {
        self.unmoved.remove(capacity);
        let decisions = &self.decisions;
        if let Some(entries) = self.ledger.get_mut(capacity) {
            entries.retain(|entry| decisions.contains_key(&entry.pod) && !has_volume(&entry.claim));
            if entries.is_empty() {
                self.ledger.remove(capacity);
            }
        }
    }

    /// Returns the CSIStorageCapacity objects against which storage is reserved.
    pub(super) fn estimated(&self) -> impl Iterator<Item = &PodKey> {
        self.ledger.keys()
    }

    /// Whether any storage is reserved against this CSIStorageCapacity.
    pub(super) fn is_estimated(&self, capacity: &PodKey) -> bool {
        self.ledger.contains_key(capacity)
    }

    /// Stops reserving storage for volumes that have existed for `time`. If their
    /// CSIStorageCapacity has earlier failed to change after a new volume, it stops as soon as they
    /// exist. Returns whether any reservation was dropped, and when to call again.
    pub(super) fn expire(
        &mut self,
        now: Instant,
        time: Duration,
        has_volume: impl Fn(&PodKey) -> bool,
    ) -> (bool, Option<Instant>) {
        let decisions = &self.decisions;
        let mut freed = false;
        let mut next = None::<Instant>;
        let unmoved = &mut self.unmoved;
        self.ledger.retain(|capacity, entries| {
            entries.retain_mut(|entry| {
                // The timer starts when the volume exists, because binding the pod can take much
                // longer.
                if decisions.contains_key(&entry.pod) && !has_volume(&entry.claim) {
                    return true;
                }
                let until = *entry.until.get_or_insert(now.plus(time));
                if until <= now || unmoved.get(capacity) == Some(&entry.resource_version) {
                    unmoved.insert(capacity.clone(), entry.resource_version.clone());
                    freed = true;
                    return false;
                }
                next = Some(next.map_or(until, |next| next.min(until)));
                true
            });
            !entries.is_empty()
        });
        (freed, next)
    }

    fn retain_entries(&mut self, keep: impl Fn(&AssumedCapacity) -> bool) {
        self.ledger.retain(|_, entries| {
            entries.retain(&keep);
            !entries.is_empty()
        });
    }
}

fn take_out<K: Eq + std::hash::Hash>(pods: &mut FxHashMap<K, BTreeSet<Str>>, key: &K, pod: &str) {
    if let Some(holders) = pods.get_mut(key) {
        holders.remove(pod);
        if holders.is_empty() {
            pods.remove(key);
        }
    }
}
