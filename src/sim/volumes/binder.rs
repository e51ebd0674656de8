//! The volume controller: it completes bindings that have been started, and binds claims that do
//! not wait for a pod.

use super::Storage;
use super::provisioner::Order;
use crate::api::storage::ClaimRef;
use crate::model::{PodKey, Str};
use crate::scheduler::Event;
use crate::snapshot::volumes::{BIND_COMPLETED, BOUND_BY_CONTROLLER, ClaimInfo, VolumeInfo};

/// What the controller does with a claim.
#[derive(Debug, Default)]
pub(crate) struct Look {
    /// The watch events.
    pub events: Vec<Event>,
    /// A volume to create.
    pub order: Option<Order>,
}

impl Storage {
    /// Handles a claim as the controller does.
    pub(crate) fn look_at(&mut self, key: &PodKey) -> Look {
        let Some(claim) = self.claims.get(key).map(ClaimInfo::new) else {
            return Look::default();
        };
        if claim.terminating {
            return Look::default();
        }
        match self.partner(&claim) {
            Some(volume) => Look { events: self.bind(key, &volume), order: None },
            None if claim.is_bound() => Look { events: self.lose(key), order: None },
            None => Look { events: Vec::new(), order: self.order(&claim) },
        }
    }

    /// The volume that must be created for a claim now, if any.
    pub(crate) fn next_order(&self, key: &PodKey) -> Option<Order> {
        let claim = self.claims.get(key).map(ClaimInfo::new)?;
        let waits = !claim.terminating && self.partner(&claim).is_none();
        if waits { self.order(&claim) } else { None }
    }

    /// The volume of the claim, bound or about to be bound.
    fn partner(&self, claim: &ClaimInfo) -> Option<Str> {
        if !claim.volume.is_empty() {
            let volume = VolumeInfo::new(self.volumes.get(&claim.volume)?);
            let free = volume.claim.is_none() && volume.class == claim.class;
            let own = volume.is_for(claim) || free && satisfies(&volume, claim);
            return own.then_some(volume.name);
        }
        let names = self.of_claim.get(&claim.key).into_iter().flatten();
        let mut set_aside = names.filter_map(|name| self.volumes.get(name)).map(VolumeInfo::new);
        let own = set_aside.find(|volume| volume.is_for(claim) && satisfies(volume, claim));
        if let Some(volume) = own {
            return Some(volume.name);
        }
        // For claims that wait for a pod, only the scheduler chooses the volume.
        if self.class(&claim.class).is_some_and(|class| class.waits_for_consumer) {
            return None;
        }
        self.smallest(claim)
    }

    /// The smallest suitable volume of the class.
    fn smallest(&self, claim: &ClaimInfo) -> Option<Str> {
        let least = (claim.size.clone().unwrap_or_default(), Str::default());
        let selector = claim.selector.as_ref().map(|selector| selector.as_ref().ok());
        let selected = |volume: &VolumeInfo| {
            selector.is_none_or(|selector| selector.is_some_and(|s| s.matches(&volume.labels)))
        };
        let modes = |volume: &VolumeInfo| {
            claim.access_modes.iter().all(|mode| volume.access_modes.contains(mode))
        };
        let mut larger = self.available.get(&claim.class)?.range(least..).map(|(_, volume)| volume);
        let found =
            larger.find(|volume| satisfies(volume, claim) && selected(volume) && modes(volume));
        found.map(|volume| volume.name.clone())
    }

    /// Whether a provisioner must create a volume for a claim.
    fn order(&self, claim: &ClaimInfo) -> Option<Order> {
        let class = self.class(&claim.class)?;
        let waits = class.waits_for_consumer && claim.selected_node.is_none();
        if !claim.volume.is_empty() || waits || !class.creates_volumes() {
            return None;
        }
        let node = if class.waits_for_consumer { claim.selected_node.clone() } else { None };
        Some(Order { claim: claim.key.clone(), uid: claim.uid.clone(), node })
    }

    /// Writes the missing fields of the claim and the volume.
    fn bind(&mut self, key: &PodKey, name: &Str) -> Vec<Event> {
        let (Some(old_claim), Some(old_volume)) = (self.claims.get(key), self.volumes.get(name))
        else {
            return Vec::new();
        };
        let mut claim = old_claim.clone();
        let mut volume = old_volume.clone();
        let by_controller = (Str::from(BOUND_BY_CONTROLLER), Str::from("yes"));
        if volume.spec.claim_ref.is_none() {
            volume.metadata.annotations.extend([by_controller.clone()]);
        }
        volume.spec.claim_ref = Some(ClaimRef {
            namespace: key.namespace.clone(),
            name: key.name.clone(),
            uid: claim.metadata.uid.clone(),
        });
        volume.status.phase = "Bound".into();
        if claim.spec.volume_name.is_empty() {
            claim.metadata.annotations.extend([by_controller]);
        }
        claim.spec.volume_name = name.clone();
        claim.metadata.annotations.insert(BIND_COMPLETED.into(), "yes".into());
        claim.status.phase = "Bound".into();
        let volume = (volume != *old_volume).then_some(volume);
        let claim = (claim != *old_claim).then_some(claim);
        let volume = volume.map(|volume| self.put_volume(volume));
        let claim = claim.map(|claim| self.put_claim(claim));
        volume.into_iter().chain(claim).collect()
    }

    /// The volume of a bound claim does not exist, or belongs to another claim.
    fn lose(&mut self, key: &PodKey) -> Vec<Event> {
        let old = self.claims.get(key).filter(|claim| &*claim.status.phase != "Lost");
        let Some(mut claim) = old.cloned() else {
            return Vec::new();
        };
        claim.status.phase = "Lost".into();
        vec![self.put_claim(claim)]
    }
}

/// Whether a volume has the size, the volume mode and the attributes class of a claim.
fn satisfies(volume: &VolumeInfo, claim: &ClaimInfo) -> bool {
    volume.size >= claim.size.clone().unwrap_or_default()
        && volume.mode == claim.mode
        && volume.attributes_class == claim.attributes_class
        && !volume.terminating
}
