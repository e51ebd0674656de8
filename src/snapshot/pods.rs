//! The pods that have a node, indexed by uid, by label and by namespace.

use std::hash::BuildHasher;
use std::sync::Arc;

use rustc_hash::{FxBuildHasher, FxHashMap, FxHashSet};

use super::node_set::NodeIndex;
use super::pod_info::PodInfo;
use crate::model::Str;

/// All pods that are bound to a node or assumed on one.
#[derive(Debug, Default)]
pub(super) struct Pods {
    placed: Vec<Option<PlacedPod>>,
    free: Vec<PodSlot>,
    by_uid: FxHashMap<Str, PodSlot>,
    /// The pods with each label or owner. The key is a hash, to save memory. Hashes can collide, so
    /// callers must check the pods that they find.
    by_label: FxHashMap<u64, PodSlots>,
    by_namespace: FxHashMap<Str, PodSlots>,
}

#[derive(Debug)]
pub(super) struct PlacedPod {
    pub(super) pod: Arc<PodInfo>,
    pub(super) node: NodeIndex,
}

/// The index of a pod in the list of placed pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct PodSlot(u32);

/// A set of pod slots, such as the pods with one label. Most sets are small, and are stored inline.
#[derive(Debug)]
pub(super) enum PodSlots {
    Few { len: u8, places: [PodSlot; FEW] },
    Many(Box<FxHashSet<PodSlot>>),
}

/// The most slots that `PodSlots` stores inline. Up to this number, the inline variant takes no
/// more memory than the variant with a boxed set.
const FEW: usize = 3;

impl Pods {
    pub(super) fn get(&self, uid: &str) -> Option<&PlacedPod> {
        self.at(*self.by_uid.get(uid)?)
    }

    pub(super) fn at(&self, place: PodSlot) -> Option<&PlacedPod> {
        self.placed.get(place.index())?.as_ref()
    }

    pub(super) fn len(&self) -> usize {
        self.by_uid.len()
    }

    /// Returns all placed pods, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = &PlacedPod> {
        self.placed.iter().flatten()
    }

    /// Returns the pods with this label. After a hash collision, the result includes other pods
    /// too.
    pub(super) fn labelled(&self, key: &Str, value: &Str) -> Option<&PodSlots> {
        self.by_label.get(&hash(key, value))
    }

    /// Returns the pods whose controller has this uid. For orphans of a StatefulSet, pass the uid
    /// from `uid_for_orphans`.
    pub(super) fn owned_by<'a>(&'a self, uid: &'a Str) -> impl Iterator<Item = &'a PlacedPod> {
        let places = self.by_label.get(&hash(&OWNER, uid)).into_iter().flat_map(PodSlots::iter);
        let placed = places.filter_map(|place| self.at(place));
        placed.filter(move |placed| owner_of(&placed.pod) == Some(uid))
    }

    /// Returns the placed pods of a namespace, or None if it has none.
    pub(super) fn inhabitants(&self, namespace: &Str) -> Option<&PodSlots> {
        self.by_namespace.get(namespace)
    }

    pub(super) fn insert(&mut self, pod: Arc<PodInfo>, node: NodeIndex) -> PodSlot {
        let place = self.free.pop().unwrap_or_else(|| {
            self.placed.push(None);
            PodSlot::from_usize(self.placed.len() - 1)
        });
        for label in hashes(&pod) {
            self.by_label.entry(label).or_default().insert(place);
        }
        self.by_namespace.entry(pod.key.namespace.clone()).or_default().insert(place);
        self.by_uid.insert(pod.uid.clone(), place);
        self.placed[place.index()] = Some(PlacedPod { pod, node });
        place
    }

    /// Replaces the pod with the same uid, and returns the old one. Both must have the same labels,
    /// owner and namespace, because the indexes are not updated.
    pub(super) fn replace(&mut self, pod: Arc<PodInfo>) -> Option<Arc<PodInfo>> {
        let place = self.by_uid.get(&pod.uid)?;
        let placed = self.placed.get_mut(place.index())?.as_mut()?;
        Some(std::mem::replace(&mut placed.pod, pod))
    }

    pub(super) fn remove(&mut self, uid: &str) -> Option<(PodSlot, PlacedPod)> {
        let place = self.by_uid.remove(uid)?;
        let placed = self.placed.get_mut(place.index())?.take()?;
        self.free.push(place);
        for label in hashes(&placed.pod) {
            if let Some(places) = self.by_label.get_mut(&label) {
                places.remove(place);
                if places.len() == 0 {
                    self.by_label.remove(&label);
                }
            }
        }
        let namespace = &placed.pod.key.namespace;
        if let Some(places) = self.by_namespace.get_mut(namespace) {
            places.remove(place);
            if places.len() == 0 {
                self.by_namespace.remove(namespace);
            }
        }
        Some((place, placed))
    }
}

/// The label key under which pods are indexed by their owner's uid. No real label has an empty key.
const OWNER: Str = arcstr::literal!("");

fn owner_of(pod: &PodInfo) -> Option<&Str> {
    pod.parent().map(|owner| &owner.uid)
}

fn hashes(pod: &PodInfo) -> impl Iterator<Item = u64> {
    let labels = pod.labels.iter().map(|(key, value)| hash(key, value));
    labels.chain(owner_of(pod).map(|uid| hash(&OWNER, uid)))
}

fn hash(key: &Str, value: &Str) -> u64 {
    FxBuildHasher.hash_one((key, value))
}

impl PodSlot {
    fn from_usize(position: usize) -> Self {
        // No cluster has four billion pods, so the slot always fits.
        Self(u32::try_from(position).unwrap_or(u32::MAX))
    }

    fn index(self) -> usize {
        self.0 as usize
    }
}

impl PodSlots {
    pub(super) fn len(&self) -> usize {
        match self {
            Self::Few { len, .. } => usize::from(*len),
            Self::Many(places) => places.len(),
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = PodSlot> {
        let (few, many) = match self {
            Self::Few { places, .. } => (&places[..self.len()], None),
            Self::Many(places) => (&[][..], Some(places)),
        };
        few.iter().chain(many.into_iter().flat_map(|places| places.iter())).copied()
    }

    fn insert(&mut self, place: PodSlot) {
        match self {
            // The slot can be here already, if two labels of one pod have the same hash.
            Self::Few { len, places } if places[..usize::from(*len)].contains(&place) => {}
            Self::Few { len, places } if usize::from(*len) < FEW => {
                places[usize::from(*len)] = place;
                *len += 1;
            }
            Self::Few { places, .. } => {
                let all = places.iter().copied().chain([place]).collect();
                *self = Self::Many(Box::new(all));
            }
            Self::Many(places) => _ = places.insert(place),
        }
    }

    fn remove(&mut self, place: PodSlot) {
        match self {
            Self::Few { len, places } => {
                let last = usize::from(*len).saturating_sub(1);
                if let Some(at) = places[..usize::from(*len)].iter().position(|p| *p == place) {
                    places.swap(at, last);
                    *len -= 1;
                }
            }
            Self::Many(places) => {
                places.remove(&place);
            }
        }
    }
}

impl Default for PodSlots {
    fn default() -> Self {
        Self::Few { len: 0, places: [PodSlot::default(); FEW] }
    }
}
