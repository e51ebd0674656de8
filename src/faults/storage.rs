//! Simulates claims and volumes. The volume controller and the driver react after a delay, and the
//! scheduler's writes to storage can be lost, delayed or refused like its other calls.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::act::Act;
use super::claims;
use super::events::{CallFate, CallInFlight, WorldEvent};
use super::fault::Fault;
use super::history::{StoredObject, StoredWrite, Writer};
use super::quiet::NEXT_VOLUME_WITHIN;
use super::world::World;
use crate::api::{self, Change, Kind, Object as _, ObjectChange, Objects};
use crate::framework;
use crate::model::PodKey;
use crate::scheduler::{Event, Outcome};
use crate::sim::volumes::{Order, Storage};

/// How long the volume controller takes to react to a change of a claim, in milliseconds.
const CONTROLLER_MS: (u64, u64) = (5, 3_000);
/// How long the driver takes to create a volume, in milliseconds.
const DRIVER_MS: (u64, u64) = (100, 15_000);
/// Of a thousand volumes, how many the driver fails to create while there are faults. The claim
/// then loses its selected node.
const REFUSED_PERMILLE: u64 = 200;
/// Of a thousand pods, how many are created before their claims, and how much earlier,
/// in milliseconds.
const CLAIMS_LATE_PERMILLE: u64 = 200;
const CLAIMS_LATE_MS: (u64, u64) = (1, 5_000);
/// How long after a change the driver publishes its new capacity, in milliseconds.
const ROOM_LATE_MS: (u64, u64) = (10, 30_000);
/// Of a thousand published capacities, how many are wrong, and the largest error in gibibytes.
const ROOM_WRONG_PERMILLE: u64 = 300;
const ROOM_WRONG_MAX: i64 = 4;
/// Of a thousand deleted pods that are not members of a StatefulSet, how many also lose their
/// claims.
const DROPPED_PERMILLE: u64 = 300;
/// Of a thousand claims that were deleted while their pod was pending, how many are created again.
const RENEWED_PERMILLE: u64 = 700;

impl World<'_> {
    /// Creates the claims of a new pod, either at once or a little after the pod.
    pub(super) fn claims_come(&mut self, pod: &PodKey) {
        if !self.plan.claims.contains_key(&*pod.name) {
            return;
        }
        let late = self.dice.others.permille(CLAIMS_LATE_PERMILLE);
        let wait = self.dice.others.millis(CLAIMS_LATE_MS.0, CLAIMS_LATE_MS.1);
        match late {
            true => self.push(self.now.plus(wait), WorldEvent::Act(Act::Claim(pod.clone()))),
            false => self.claim(pod),
        }
    }

    pub(super) fn claim(&mut self, pod: &PodKey) {
        for mut claim in self.plan.claims.get(&*pod.name).cloned().unwrap_or_default() {
            claim.metadata.creation_timestamp = self.timestamp();
            self.storage.resume_at(self.history.revision());
            let created = self.storage.create_claim(claim);
            self.carry(Writer::Other, created);
        }
    }

    /// Stores the changes of claims, volumes and capacities that the storage model has produced.
    pub(super) fn carry(&mut self, by: Writer, events: impl IntoIterator<Item = Event>) {
        for event in events {
            let object = match event {
                Event::Object(ObjectChange::PersistentVolumeClaim(Change::Upsert(claim))) => {
                    StoredObject::Claim(Arc::new(*claim))
                }
                Event::Object(ObjectChange::PersistentVolume(Change::Upsert(mut volume))) => {
                    // The API server records this time. It shows that an old claim has no data yet.
                    let old = self.history.volumes.get(&volume.metadata.key());
                    if old.is_some_and(|old| old.status.phase != volume.status.phase) {
                        volume.status.last_phase_transition_time = self.timestamp();
                    }
                    StoredObject::Volume(Arc::new(*volume))
                }
                Event::Object(ObjectChange::CsiStorageCapacity(Change::Upsert(room))) => {
                    StoredObject::Capacity(Arc::new(*room))
                }
                Event::Object(ObjectChange::PersistentVolumeClaim(Change::Delete {
                    key, ..
                })) => {
                    self.remove(Kind::PersistentVolumeClaim, &key);
                    continue;
                }
                Event::Object(ObjectChange::PersistentVolume(Change::Delete { key, .. })) => {
                    self.remove(Kind::PersistentVolume, &key);
                    continue;
                }
                _ => continue,
            };
            self.write(by, object, None);
        }
    }

    /// Reacts to a write: passes a change of a node to the storage model, schedules the volume
    /// controller for a changed claim or volume, and handles the claims of a removed pod.
    pub(super) fn controllers_see(&mut self, write: &StoredWrite) {
        let claim = match &write.new {
            Some(StoredObject::Claim(_)) => Some(write.key.clone()),
            Some(StoredObject::Volume(volume)) => Storage::claim_of(volume),
            Some(StoredObject::Node(node)) => {
                let meta = &node.metadata;
                return self.storage.set_node(meta.name.clone(), meta.labels.clone());
            }
            None if write.kind == Kind::Node => {
                return self.storage.remove_node(&write.key.name);
            }
            None if write.kind == Kind::Pod => return self.claims_follow(write),
            _ => None,
        };
        if let Some(claim) = claim {
            let wait = self.dice.others.millis(CONTROLLER_MS.0, CONTROLLER_MS.1);
            self.push(self.now.plus(wait), WorldEvent::Act(Act::LookAt(claim)));
        }
    }

    /// Lets the volume controller reconcile a claim.
    pub(super) fn look_at(&mut self, claim: &PodKey) {
        self.storage.resume_at(self.history.revision());
        let (events, started) = self.storage.sync(claim);
        self.carry(Writer::Other, events);
        self.will_fill(started);
    }

    fn will_fill(&mut self, order: Option<Order>) {
        if let Some(order) = order {
            let wait = self.dice.others.millis(DRIVER_MS.0, DRIVER_MS.1);
            self.push(self.now.plus(wait), WorldEvent::Act(Act::Fill(Box::new(order))));
        }
    }

    /// Lets the driver finish a request for a volume: it creates the volume, or fails.
    pub(super) fn fill(&mut self, order: &Order) {
        self.let_pods_wait(NEXT_VOLUME_WITHIN);
        self.storage.resume_at(self.history.revision());
        let refused = !self.healed && self.dice.others.permille(REFUSED_PERMILLE);
        let (events, started) = self.storage.finish(order, refused);
        self.tell(|| format!("the driver is through with {:?}, refused {refused}", order));
        self.carry(Writer::Other, events);
        self.will_publish_room();
        self.will_fill(started);
    }

    fn will_publish_room(&mut self) {
        if self.storage.room_is_outdated() {
            let wait = self.dice.others.millis(ROOM_LATE_MS.0, ROOM_LATE_MS.1);
            self.push(self.now.plus(wait), WorldEvent::Act(Act::PublishRoom));
        }
    }

    /// Publishes the driver's free capacity. While there are faults, the value is sometimes wrong.
    pub(super) fn publish_room(&mut self) {
        let wrong = !self.healed && self.dice.others.permille(ROOM_WRONG_PERMILLE);
        let most = ROOM_WRONG_MAX.unsigned_abs();
        let error = i64::try_from(self.dice.others.range(0, 2 * most)).unwrap_or(0);
        let error = if wrong { (error - ROOM_WRONG_MAX) << 30 } else { 0 };
        self.storage.resume_at(self.history.revision());
        let said = self.storage.publish_room(error);
        self.carry(Writer::Other, said);
        self.will_publish_room();
    }

    /// Handles the claims of a removed pod: sometimes deletes them too, and releases those that
    /// were already terminating. The claims of a StatefulSet's member are left alone.
    fn claims_follow(&mut self, write: &StoredWrite) {
        let Some(StoredObject::Pod(pod)) = &write.old else { return };
        let names: Vec<PodKey> = claims::names(pod).collect();
        if names.is_empty() || self.is_member(pod) {
            return;
        }
        if self.dice.others.permille(DROPPED_PERMILLE) {
            let wait = self.dice.others.millis(CONTROLLER_MS.0, CONTROLLER_MS.1);
            let act = Act::DropClaims(write.key.clone());
            self.push(self.now.plus(wait), WorldEvent::Act(act));
        }
        names.into_iter().for_each(|claim| self.will_release(claim));
    }

    /// Marks the claims of a pod as deleted. They remain as long as a pod on a node uses them.
    pub(super) fn drop_claims(&mut self, pod: &PodKey) {
        let planned =
            self.plan.claims.get(&*pod.name).into_iter().flatten().map(|claim| claim.key());
        let mounted = self.pod(pod).into_iter().flat_map(claims::names);
        for claim in planned.chain(mounted).collect::<BTreeSet<_>>() {
            self.storage.resume_at(self.history.revision());
            let doomed = self.storage.doom_claim(&claim);
            self.carry(Writer::Other, doomed);
            self.will_release(claim);
        }
    }

    fn will_release(&mut self, claim: PodKey) {
        let wait = self.dice.others.millis(CONTROLLER_MS.0, CONTROLLER_MS.1);
        self.push(self.now.plus(wait), WorldEvent::Act(Act::ReleaseClaim(claim)));
    }

    /// Removes a terminating claim that no pod on a node uses, and possibly its volume. If a
    /// pending pod still needs the claim, the claim may be created again.
    pub(super) fn release_claim(&mut self, key: &PodKey) {
        let going = self.history.claims.get(key).map(|claim| &claim.metadata.deletion_timestamp);
        let uses = |pod: &&Arc<api::Pod>| claims::names(pod).any(|name| name == *key);
        let users: Vec<_> = self.history.pods.values().filter(uses).cloned().collect();
        let used = users.iter().any(|pod| !pod.spec.node_name.is_empty());
        if used || going.is_none_or(Option::is_none) {
            return;
        }
        self.storage.resume_at(self.history.revision());
        let gone = self.storage.delete_claim(key);
        self.carry(Writer::Other, gone);
        self.will_publish_room();
        if let Some(pod) = users.first()
            && self.dice.others.permille(RENEWED_PERMILLE)
        {
            let wait = self.dice.others.millis(CLAIMS_LATE_MS.0, CLAIMS_LATE_MS.1);
            self.push(self.now.plus(wait), WorldEvent::Act(Act::Claim(pod.key())));
        }
    }

    /// Deletes a local disk, as an administrator would. Does nothing if the disk is bound.
    pub(super) fn drop_disk(&mut self, disk: &PodKey) {
        self.storage.resume_at(self.history.revision());
        let gone = self.storage.delete_volume(&disk.name);
        self.carry(Writer::Other, gone);
    }

    /// Carries out and answers a write of the scheduler to a claim or a volume.
    pub(super) fn arrive_at_storage(&mut self, call: &CallInFlight, write: &framework::Write) {
        self.edit_claim(write);
        self.storage.resume_at(self.history.revision());
        let outcome = match self.storage.apply(write) {
            Ok((version, event)) => {
                self.carry(Writer::Quorate(call.who.seat), event);
                Outcome::Applied(Some(version))
            }
            Err(code) => Outcome::Refused { code, retry_after: None },
        };
        match call.fate {
            CallFate::Lost => {}
            CallFate::Hidden => self.hide(call),
            _ => self.reply(call, outcome, None),
        }
    }

    /// Sometimes edits a claim just before the scheduler's call that selects a node for it arrives,
    /// to cause a conflict.
    fn edit_claim(&mut self, write: &framework::Write) {
        let framework::Write::SelectNode { claim, .. } = write else { return };
        if self.history.claims.contains_key(claim) && self.strikes(Fault::Conflict) {
            self.inject(Fault::Conflict, || format!("claim {claim} is edited"));
            self.uids += 1;
            self.storage.resume_at(self.history.revision());
            let edited = self.storage.annotate_claim(claim, "edit", &self.uids.to_string());
            self.carry(Writer::Other, edited);
        }
    }

    /// Sets up the storage model, and stores the volumes and capacities that exist from the start.
    pub(super) fn list_disks(&mut self) {
        let mut objects = Objects::default();
        objects.storage_classes = self.plan.classes();
        objects.persistent_volumes = self.plan.disks.clone();
        for database in self.plan.workloads.iter().flat_map(|workloads| &workloads.databases) {
            let volumes = (0..database.size).filter_map(|ordinal| database.volume(ordinal));
            objects.persistent_volumes.extend(volumes);
        }
        objects.csi_storage_capacities = self.plan.pools.clone();
        self.storage = Storage::new(&objects);
        let disks: Vec<Event> = self.storage.list().collect();
        self.carry(Writer::Other, disks);
    }
}
