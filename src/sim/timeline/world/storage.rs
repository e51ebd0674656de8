//! Decides when the volume controller and the provisioners act.

use std::time::Duration;

use super::kubelet::timestamp;
use super::workloads::claim_names;
use super::{Timer, World};
use crate::api::{self, ObjectChange, Objects};
use crate::model::{NodeTerms, PodKey};
use crate::scheduler::Event;
use crate::sim::volumes::{Order, Storage};

const CONTROLLER_DELAY: Duration = Duration::from_millis(50);
const PROVISIONING: Duration = Duration::from_secs(2);

/// The node affinities of a pod's volumes.
pub(super) struct Reach(Vec<NodeTerms>);

impl Reach {
    pub(crate) fn includes(&self, node: &api::Node) -> bool {
        let api::ObjectMeta { name, labels, .. } = &node.metadata;
        self.0.iter().all(|terms| terms.matches(name, labels).unwrap_or(false))
    }
}

impl World<'_> {
    pub(super) fn list_storage(&mut self, cluster: &Objects) {
        self.api.storage = Storage::new(cluster);
        let events = self.api.storage.list().collect();
        self.publish_all(events);
    }

    pub(super) fn notify_volume_controller(&mut self, change: &ObjectChange) {
        if let Some(claim) = Storage::claim_to_sync(change) {
            self.after(CONTROLLER_DELAY, Timer::SyncClaim(claim));
        }
    }

    pub(super) fn sync_claim(&mut self, claim: &PodKey) {
        let step = self.api.storage.sync(claim);
        self.continue_provisioning(step);
    }

    pub(super) fn on_provisioned(&mut self, order: &Order) {
        let step = self.api.storage.finish(order, false);
        self.continue_provisioning(step);
        self.publish_capacities();
    }

    fn continue_provisioning(&mut self, (events, started): (Vec<Event>, Option<Order>)) {
        self.publish_all(events);
        if let Some(order) = started {
            self.after(PROVISIONING, Timer::Provisioned(order));
        }
    }

    /// Creates a claim, unless it exists.
    pub(super) fn create_claim(&mut self, mut claim: api::PersistentVolumeClaim) {
        claim.metadata.creation_timestamp = Some(timestamp(self.now));
        if let Some(event) = self.api.storage.create_claim(claim) {
            self.publish(event);
        }
    }

    pub(super) fn delete_claim(&mut self, claim: &PodKey) {
        let events = self.api.storage.delete_claim(claim);
        self.publish_all(events);
        self.publish_capacities();
    }

    pub(super) fn reach_of(&self, pod: &api::Pod) -> Reach {
        let storage = &self.api.storage;
        let affinities = claim_names(pod).filter_map(|name| {
            let claim =
                storage.claim(&PodKey::new(pod.metadata.namespace.clone(), name.clone()))?;
            let volume = storage.volume(&claim.spec.volume_name)?;
            Some(volume.spec.node_affinity.as_ref()?.required.as_ref()?.compile())
        });
        Reach(affinities.collect())
    }

    /// Whether all nodes that reach the volumes of a pod are off.
    pub(super) fn is_cut_off(&self, pod: &api::Pod) -> bool {
        let reach = self.reach_of(pod);
        let mut hosts = self.hosts.values().filter(|host| reach.includes(&host.node)).peekable();
        hosts.peek().is_some() && hosts.all(|host| !host.is_up())
    }

    fn publish_capacities(&mut self) {
        if self.api.storage.room_is_outdated() {
            let events = self.api.storage.publish_room(0);
            self.publish_all(events);
        }
    }

    fn publish_all(&mut self, events: Vec<Event>) {
        events.into_iter().for_each(|event| self.publish(event));
    }
}
