//! All bindings in progress. Thousands can be waiting for volumes at once. Those *sleep*: the
//! scheduler loop skips them until one of their claims changes or their timer expires.

use std::collections::{BTreeMap, BTreeSet};

use super::binding::OpenBinding;
use crate::model::{Instant, PodKey, Str};
use crate::snapshot::{PodInfo, PodVolume};

/// The bindings, by pod uid, from the choice of a node until the watch reports the pod as bound.
#[derive(Default)]
pub(super) struct Bindings {
    awake: BTreeMap<Str, Box<OpenBinding>>,
    asleep: BTreeMap<Str, (Instant, Box<OpenBinding>)>,
    /// When each sleeping binding wakes at the latest.
    alarms: BTreeSet<(Instant, Str)>,
    /// For each claim, the uids of the pods that use it.
    by_claim: BTreeMap<PodKey, BTreeSet<Str>>,
}

impl Bindings {
    pub(super) fn insert(&mut self, binding: OpenBinding) {
        let uid = binding.pod.uid.clone();
        self.remove(&uid);
        for claim in claims(&binding.pod) {
            self.by_claim.entry(claim).or_default().insert(uid.clone());
        }
        self.awake.insert(uid, Box::new(binding));
    }

    pub(super) fn remove(&mut self, uid: &str) -> Option<OpenBinding> {
        self.wake(uid);
        let binding = self.awake.remove(uid)?;
        for claim in claims(&binding.pod) {
            let Some(pods) = self.by_claim.get_mut(&claim) else { continue };
            pods.remove(uid);
            if pods.is_empty() {
                self.by_claim.remove(&claim);
            }
        }
        Some(*binding)
    }

    pub(super) fn get(&self, uid: &str) -> Option<&OpenBinding> {
        let asleep = || self.asleep.get(uid).map(|(_, binding)| binding);
        self.awake.get(uid).or_else(asleep).map(Box::as_ref)
    }

    /// Returns a pod's binding and wakes it, because the caller may change its state.
    pub(super) fn get_mut(&mut self, uid: &str) -> Option<&mut OpenBinding> {
        self.wake(uid);
        self.awake.get_mut(uid).map(Box::as_mut)
    }

    pub(super) fn len(&self) -> usize {
        self.awake.len() + self.asleep.len()
    }

    /// The bindings that are awake, in uid order. The rest have no open call and nothing to post.
    pub(super) fn awake(&self) -> impl Iterator<Item = &OpenBinding> {
        self.awake.values().map(Box::as_ref)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = &OpenBinding> {
        self.awake().chain(self.asleep.values().map(|(_, binding)| &**binding))
    }

    pub(super) fn next_alarm(&self) -> Option<Instant> {
        self.alarms.first().map(|(at, _)| *at)
    }

    pub(super) fn note_claim_changed(&mut self, claim: &PodKey) {
        for uid in self.by_claim.get(claim).cloned().unwrap_or_default() {
            if let Some(binding) = self.get_mut(&uid) {
                binding.claims_changed = true;
            }
        }
    }

    /// Wakes the bindings whose time is up. Puts to sleep those that wait for claims or a hold.
    pub(super) fn tick(&mut self, now: Instant) {
        while let Some((_, uid)) = self.alarms.first().filter(|(at, _)| *at <= now).cloned() {
            self.wake(&uid);
        }

        let sleepy = self.awake.extract_if(.., |_, binding| binding.sleeps_until(now).is_some());
        for (uid, binding) in sleepy {
            let until = binding.sleeps_until(now).unwrap_or(now);
            self.alarms.insert((until, uid.clone()));
            self.asleep.insert(uid, (until, binding));
        }
    }

    fn wake(&mut self, uid: &str) {
        if let Some((uid, (until, binding))) = self.asleep.remove_entry(uid) {
            self.alarms.remove(&(until, uid.clone()));
            self.awake.insert(uid, binding);
        }
    }
}

fn claims(pod: &PodInfo) -> impl Iterator<Item = PodKey> {
    let names = pod.volumes.iter().filter_map(PodVolume::claim);
    names.map(|(name, _)| PodKey::new(pod.key.namespace.clone(), name.clone()))
}
