//! Decides when the controllers of claims and volumes act: some time after an event.

use std::time::Duration;

use super::{SimulatedCluster, SimulatedEvent};
use crate::api;
use crate::api::creation::ephemeral_claims;
use crate::api::decode::Objects;
use crate::model::{Instant, PodKey};
use crate::scheduler::Event;
use crate::sim::volumes::{Order, Storage};

/// How often drivers publish their free storage: `--capacity-poll-interval` of
/// external-provisioner.
const POLL: Duration = Duration::from_secs(60);

impl SimulatedCluster {
    /// Adds claims and volumes before the scheduler starts.
    pub(crate) fn list_storage(&mut self, objects: &Objects) {
        self.api.storage = Storage::new(objects);
        let events: Vec<Event> = self.api.storage.list().collect();
        events.into_iter().for_each(|event| self.list(event));
        let unbound: Vec<PodKey> = self.api.storage.unbound().cloned().collect();
        unbound.into_iter().for_each(|claim| self.will_look_at(claim));
    }

    /// The volume controller receives the same events as the scheduler.
    pub(super) fn alert(&mut self, event: &Event) {
        if let Event::Object(change) = event
            && let Some(claim) = Storage::claim_to_sync(change)
        {
            self.will_look_at(claim);
        }
    }

    fn will_look_at(&mut self, claim: PodKey) {
        let at = self.now.plus(self.delay(self.delays.controller));
        self.push(at, SimulatedEvent::LookedAt(claim));
    }

    pub(super) fn create_ephemeral_claims(&mut self, pod: &PodKey) {
        let claims = self.api.pod(pod).map(ephemeral_claims).unwrap_or_default();
        for claim in claims {
            let event = self.api.storage.create_claim(claim);
            self.watched(event);
        }
    }

    pub(super) fn look_at(&mut self, claim: &PodKey) {
        let (events, started) = self.api.storage.sync(claim);
        if !events.is_empty() {
            self.fruitless_tries = 0;
        }
        events.into_iter().for_each(|event| self.watched(Some(event)));
        self.will_fill(started);
    }

    fn will_fill(&mut self, order: Option<Order>) {
        if let Some(order) = order {
            let at = self.now.plus(self.delay(self.delays.provisioning));
            self.push(at, SimulatedEvent::Filled(Box::new(order)));
        }
    }

    pub(super) fn fill(&mut self, order: &Order) {
        let (events, started) = self.api.storage.finish(order, false);
        events.into_iter().for_each(|event| self.watched(Some(event)));
        self.will_publish_room();
        self.will_fill(started);
    }

    /// Creates the claim of a StatefulSet's new pod, unless it exists.
    pub(crate) fn create_claim(&mut self, claim: api::PersistentVolumeClaim) {
        let event = self.api.storage.create_claim(claim);
        self.watched(event);
    }

    /// Creates a claim, and shows it to the scheduler at once.
    pub(in crate::sim) fn list_claim(&mut self, claim: api::PersistentVolumeClaim) {
        if let Some(event) = self.api.storage.create_claim(claim) {
            self.alert(&event);
            self.list(event);
        }
    }

    /// Deletes a claim that no pod uses.
    pub(crate) fn delete_claim(&mut self, claim: &PodKey) {
        for event in self.api.storage.delete_claim(claim) {
            self.watched(Some(event));
        }
        self.will_publish_room();
    }

    /// Drivers publish their free storage later, if it has changed.
    fn will_publish_room(&mut self) {
        if self.api.storage.room_is_outdated() && !self.polls {
            self.polls = true;
            let since = self.now.since(Instant::default()).as_secs() / POLL.as_secs();
            let next = Duration::from_secs((since + 1) * POLL.as_secs());
            self.push(Instant::default().plus(next), SimulatedEvent::Polled);
        }
    }

    pub(super) fn publish_room(&mut self) {
        self.polls = false;
        for event in self.api.storage.publish_room(0) {
            self.watched(Some(event));
        }
    }
}
