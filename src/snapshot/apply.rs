//! Applies changes of Kubernetes objects to a snapshot. Watches, dumps, recordings and simulations
//! all use this code.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::node_times::NodeTimes;
use super::orphans::uid_for_orphans;
use super::volumes::{
    AttachmentInfo, CapacityInfo, ClaimInfo, ClassInfo, DriverInfo, NodeDrivers, VolumeInfo,
};
use super::{NodeInfo, PodInfo, Snapshot};
use crate::api::hold::HeldRoom;
use crate::api::operators::withholds_votes;
use crate::api::{self, Change, Kind, Object, ObjectChange, Objects};
use crate::groups::{Catalogue, Roles};
use crate::model::{PodKey, Str};
use crate::planted::{Bug, planted};

/// The part of the snapshot that [`Snapshot::apply`] has changed. The scheduler uses it to decide
/// which pending pods to retry.
#[derive(Debug)]
pub enum Applied {
    /// Nothing has changed that the caller has to react to.
    Nothing,
    /// A node was added, changed or deleted.
    Node {
        old: Option<Arc<NodeInfo>>,
        new: Option<NodeInfo>,
    },
    Namespace,
    /// The spec of this PodGroup has changed.
    PodGroup(PodKey),
    /// A Service, a controller of pods or a custom resource has changed. The custom resource can be
    /// that of a database or of a node pool.
    Owner,
    /// The rules that assign pods to groups have changed. Call [`Snapshot::find_groups`] to apply
    /// them.
    Policy,
    Claim(Replaced<ClaimInfo>),
    Volume(Replaced<VolumeInfo>),
    Class(Replaced<ClassInfo>),
    Driver(Replaced<DriverInfo>),
    NodeDrivers(Replaced<NodeDrivers>),
    Capacity {
        /// The old and the new CSIStorageCapacity. None if the object is unchanged or deleted.
        replaced: Option<Replaced<CapacityInfo>>,
        /// Whether Quorate had reserved storage for new volumes against this CSIStorageCapacity
        /// before the change. If so, the change may have released these reservations.
        settles_promises: bool,
    },
    Detached(AttachmentInfo),
}

/// The old and the new version of an object. `old` is None if the object was just created.
#[derive(Debug)]
pub struct Replaced<T> {
    pub old: Option<Arc<T>>,
    pub new: T,
}

impl Snapshot {
    /// Builds a snapshot from the objects of a dump. If `presets` is given, it also assigns the
    /// pods to replica groups.
    #[doc(hidden)]
    pub fn from_objects(objects: &Objects, presets: Option<Catalogue>) -> Self {
        let mut snapshot =
            Self { time: objects.time(), gaps: objects.gaps.clone(), ..Self::default() };
        // Deployments and PriorityClasses are not watched, so they are known only from files.
        objects.deployments.iter().for_each(|owner| snapshot.set_controller(&owner.metadata));
        snapshot.priority_classes.clone_from(&objects.priority_classes);
        objects.admission_rules.iter().for_each(|rule| snapshot.admission.add(rule.clone()));
        objects.changes().for_each(|change| _ = snapshot.apply(change));
        snapshot.keep_templates(objects);
        snapshot.keep_gitops_volumes(objects);
        snapshot.set_presets(presets.map(|it| it.with_roles(Roles::of(&objects.answers))));
        snapshot
    }

    /// Applies the change of one object to the snapshot.
    ///
    /// The scheduler passes changes of pods to its cache instead, because the cache knows on which
    /// nodes the scheduler has put them.
    #[doc(hidden)]
    pub fn apply(&mut self, change: ObjectChange) -> Applied {
        match change {
            ObjectChange::Pod(change) => self.apply_pod(change),
            ObjectChange::Node(change) => return self.apply_node(change),
            ObjectChange::PodDisruptionBudget(change) => self.budgets.apply(change),
            ObjectChange::PodGroup(change) => {
                let key = change.key();
                let has_changed = self.pod_groups.apply(change);
                return if has_changed { Applied::PodGroup(key) } else { Applied::Nothing };
            }
            ObjectChange::Namespace(change) => {
                match change {
                    Change::Upsert(namespace) => self.set_namespace(&namespace),
                    Change::Delete { key, .. } => self.remove_namespace(&key.name),
                }
                return Applied::Namespace;
            }
            ObjectChange::PlacementPolicy(change) => {
                return policy(self.policies.set_own(change));
            }
            ObjectChange::ClusterPlacementPolicy(change) => {
                return policy(self.policies.set_cluster(change));
            }
            ObjectChange::ResourceQuota(change) => {
                self.admission.change_rule(Kind::ResourceQuota, change);
            }
            ObjectChange::LimitRange(change) => {
                self.admission.change_rule(Kind::LimitRange, change)
            }
            ObjectChange::ValidatingAdmissionPolicy(change) => {
                self.admission.change_validator(Kind::ValidatingAdmissionPolicy, change);
            }
            ObjectChange::ValidatingAdmissionPolicyBinding(change) => {
                self.admission.change_validator(Kind::ValidatingAdmissionPolicyBinding, change);
            }
            ObjectChange::ValidatingWebhookConfiguration(change) => {
                self.admission.change_validator(Kind::ValidatingWebhookConfiguration, change);
            }
            ObjectChange::Service(_)
            | ObjectChange::ReplicationController(_)
            | ObjectChange::ReplicaSet(_)
            | ObjectChange::StatefulSet(_)
            | ObjectChange::CustomResource(_) => return self.apply_owner(change),
            storage => return self.apply_storage(storage),
        }
        Applied::Nothing
    }

    /// Applies the change of a pod. A pod that has succeeded or failed uses no resources, and is
    /// dropped.
    fn apply_pod(&mut self, change: Change<api::Pod>) {
        let (pod, held) = match change {
            Change::Upsert(pod) => (Arc::new(PodInfo::of_object(&pod)), HeldRoom::of(&pod)),
            Change::Delete { uid, .. } => return self.forget_pod(&uid),
        };
        self.forget_pod(&pod.uid);
        if pod.terminal {
            return;
        }
        if !pod.node_name.is_empty() {
            let node = pod.node_name.clone();
            return self.place(pod, &node);
        }
        self.set_waiting(&pod);
        let held = if pod.is_hold() { held } else { None };
        if let Some(held) = held.as_ref().filter(|held| held.purpose.awaits_controller()) {
            self.old_nodes.insert(held.member.clone(), held.node.clone());
        }
        if !pod.nominated_node.is_empty() {
            let node = pod.nominated_node.clone();
            let member = held.map(|held| pod.held_member(held.member));
            self.nominate(member.map_or(pod, Arc::new), &node);
        }
    }

    fn forget_pod(&mut self, uid: &str) {
        if self.remove_pod(uid).is_some() {
            return;
        }
        if let Some(pod) = self.waiting_by_uid.get(uid).cloned() {
            self.unset_waiting(&pod);
            self.withdraw_nomination(uid);
        }
    }

    fn apply_node(&mut self, change: Change<api::Node>) -> Applied {
        match change {
            Change::Upsert(node) => {
                let mut new = NodeInfo::new(&node);
                if planted(Bug::IgnoreRelabel)
                    && let Some(old) = self.node(&new.name)
                {
                    new.labels = old.labels.clone();
                }
                self.node_times.insert(new.name.clone(), NodeTimes::of(&node));
                self.note_release(&node);
                // Most updates are heartbeats.
                if self.node(&new.name) == Some(&new) {
                    return Applied::Nothing;
                }
                Applied::Node { old: self.set_node(new.clone()), new: Some(new) }
            }
            Change::Delete { .. } if planted(Bug::GhostNode) => Applied::Nothing,
            Change::Delete { key, .. } => match self.remove_node(&key.name) {
                Some(old) => Applied::Node { old: Some(old), new: None },
                None => Applied::Nothing,
            },
        }
    }

    /// Records the controller of an object that may own pods, and regroups the affected pods. For a
    /// deleted object, pass metadata without a controller.
    pub(crate) fn set_controller(&mut self, object: &api::ObjectMeta) {
        let owners = self.groups.set_controller(object);
        self.regroup(&object.namespace, owners);
    }

    /// Recomputes the groups of the StatefulSets with these uids, and the groups of all pods whose
    /// owner has one of the uids.
    pub(super) fn regroup(&mut self, namespace: &Str, owners: Vec<Str>) {
        if owners.is_empty() || self.groups.catalogue().is_none() {
            return;
        }
        let labels = self.namespace_labels(namespace);
        let sets = self.groups.find_sets(namespace, &owners, &labels);
        let owners = owners.into_iter().chain(sets.iter().map(uid_for_orphans));
        owners.for_each(|owner| self.regroup_pods(namespace, owner));
    }

    /// Recomputes the groups of all pods of one owner.
    pub(super) fn regroup_pods(&mut self, namespace: &Str, owner: Str) {
        let labels = self.namespace_labels(namespace);
        for placed in self.pods.owned_by(&owner) {
            self.groups.remove(&placed.pod, placed.node);
            self.groups.place(&placed.pod, placed.node, &labels);
        }
        let waiting = self.waiting.get(&(namespace.clone(), owner));
        for pod in waiting.into_iter().flat_map(BTreeMap::values) {
            self.groups.unset_waiting(&pod.uid);
            self.groups.set_waiting(pod, &labels);
        }
    }

    /// Forgets the controller of a deleted object that may have owned pods.
    pub(super) fn remove_controller(&mut self, namespace: &Str, uid: &Str) {
        self.set_controller(&api::ObjectMeta {
            namespace: namespace.clone(),
            uid: uid.clone(),
            ..api::ObjectMeta::default()
        });
    }

    /// Adds or updates a custom resource. It may declare a database or a node pool. Returns
    /// whether the change can matter to pending pods.
    pub(crate) fn set_custom_resource(&mut self, resource: &api::CustomResource) -> bool {
        if let Some(is_new) = self.node_pools.set(resource) {
            return is_new;
        }
        self.set_controller(&resource.metadata);
        let old = self.groups.custom_resources(&resource.key());
        let sets_votes = old.iter().chain([resource]).any(|it| withholds_votes(&it.spec));
        let is_new = self.groups.set_custom_resource(resource);
        if is_new && sets_votes {
            self.regroup(&resource.metadata.namespace, self.groups.below(&resource.metadata.uid));
        }
        is_new
    }

    /// Forgets a deleted custom resource. Returns whether that can matter to pending pods: false if
    /// the resource was unknown.
    pub(crate) fn remove_custom_resource(&mut self, key: &PodKey, uid: &Str) -> bool {
        if self.node_pools.remove(&(key.name.clone(), uid.clone())) {
            return true;
        }
        self.remove_controller(&key.namespace, uid);
        self.groups.remove_custom_resource(key, uid)
    }

    /// Applies the change of a Service, a controller or a custom resource. Most of their frequent
    /// updates change only the status, and return `Applied::Nothing`.
    fn apply_owner(&mut self, change: ObjectChange) -> Applied {
        let has_changed = match change {
            ObjectChange::Service(change) => {
                let has_changed = set(&mut self.owners.services, change, |it| it.spec.selector);
                if has_changed {
                    self.owners.service_index = Default::default();
                }
                has_changed
            }
            ObjectChange::ReplicationController(change) => {
                let controllers = &mut self.owners.replication_controllers;
                set(controllers, change, |controller| controller.spec.selector)
            }
            ObjectChange::ReplicaSet(change) => {
                self.groups.change_replica_set(&change);
                match &change {
                    Change::Upsert(one) => self.set_controller(&one.metadata),
                    Change::Delete { key, uid } => self.remove_controller(&key.namespace, uid),
                }
                set(&mut self.owners.replica_sets, change, |replica_set| replica_set.spec.selector)
            }
            ObjectChange::StatefulSet(Change::Upsert(set)) => self.set_stateful_set(&set),
            ObjectChange::StatefulSet(Change::Delete { key, .. }) => self.remove_stateful_set(&key),
            ObjectChange::CustomResource(Change::Upsert(one)) => self.set_custom_resource(&one),
            ObjectChange::CustomResource(Change::Delete { key, uid }) => {
                self.remove_custom_resource(&key, &uid)
            }
            _ => false,
        };
        if has_changed { Applied::Owner } else { Applied::Nothing }
    }

    /// Applies the change of a storage object. Deleting a VolumeAttachment can help a pending pod,
    /// because it frees an attachment slot. Other deletions cannot: a pod that waits for a claim or
    /// a volume needs one to be created or changed.
    fn apply_storage(&mut self, change: ObjectChange) -> Applied {
        if matches!(change, ObjectChange::CsiNode(_)) {
            self.topology.get_mut().without_driver.clear();
        }
        let volumes = &mut self.volumes;
        match change {
            ObjectChange::PersistentVolumeClaim(Change::Upsert(claim)) => {
                let new = ClaimInfo::new(&claim);
                let old = volumes.set_claim(new.clone());
                self.groups.change_claim(old.as_deref(), Some(&new));
                replaced(old, new, Applied::Claim)
            }
            ObjectChange::PersistentVolumeClaim(Change::Delete { key, .. }) => {
                let old = volumes.remove_claim(&key);
                self.groups.change_claim(old.as_deref(), None);
                gone(old)
            }
            ObjectChange::PersistentVolume(Change::Upsert(volume)) => {
                let new = VolumeInfo::new(&volume);
                replaced(volumes.set_volume(new.clone()), new, Applied::Volume)
            }
            ObjectChange::PersistentVolume(Change::Delete { key, .. }) => {
                gone(volumes.remove_volume(&key.name))
            }
            ObjectChange::StorageClass(Change::Upsert(class)) => {
                let new = ClassInfo::new(&class);
                self.default_classes.retain(|old| old.metadata.name != new.name);
                self.default_classes.extend(class.is_default().then_some(*class));
                replaced(volumes.set_class(new.clone()), new, Applied::Class)
            }
            ObjectChange::StorageClass(Change::Delete { key, .. }) => {
                self.default_classes.retain(|old| old.metadata.name != key.name);
                gone(volumes.remove_class(&key.name))
            }
            ObjectChange::CsiDriver(Change::Upsert(driver)) => {
                let new = DriverInfo::new(&driver);
                replaced(volumes.set_driver(new.clone()), new, Applied::Driver)
            }
            ObjectChange::CsiDriver(Change::Delete { key, .. }) => {
                gone(volumes.remove_driver(&key.name))
            }
            ObjectChange::CsiNode(Change::Upsert(node)) => {
                let new = NodeDrivers::new(&node);
                replaced(volumes.set_node(new.clone()), new, Applied::NodeDrivers)
            }
            ObjectChange::CsiNode(Change::Delete { key, .. }) => {
                gone(volumes.remove_node(&key.name))
            }
            ObjectChange::CsiStorageCapacity(change) => self.apply_capacity(change),
            ObjectChange::VolumeAttachment(Change::Upsert(attachment)) => {
                let name = &attachment.metadata.name;
                volumes.set_attachment(name, AttachmentInfo::new(&attachment));
                Applied::Nothing
            }
            ObjectChange::VolumeAttachment(Change::Delete { key, .. }) => {
                volumes.remove_attachment(&key.name).map_or(Applied::Nothing, Applied::Detached)
            }
            _ => Applied::Nothing,
        }
    }

    fn apply_capacity(&mut self, change: Change<api::CsiStorageCapacity>) -> Applied {
        let volumes = &mut self.volumes;
        let settles_promises = volumes.is_promised(&change.key());
        let replaced = match change {
            Change::Upsert(capacity) => {
                let new = CapacityInfo::new(&capacity);
                let old = volumes.set_capacity(new.clone());
                (old.as_deref() != Some(&new)).then_some(Replaced { old, new })
            }
            Change::Delete { key, .. } => {
                volumes.remove_capacity(&key);
                None
            }
        };
        Applied::Capacity { replaced, settles_promises }
    }
}

impl PodInfo {
    /// Converts a pod from a dump. A pod from a manifest has no uid, so its namespace and name are
    /// used as the uid.
    pub(crate) fn of_object(pod: &api::Pod) -> Self {
        let mut info = Self::new(pod);
        if info.uid.is_empty() {
            info.uid = info.key.to_string().into();
        }
        info
    }
}

fn policy(has_changed: bool) -> Applied {
    if has_changed { Applied::Policy } else { Applied::Nothing }
}

fn gone<T>(_: Option<Arc<T>>) -> Applied {
    Applied::Nothing
}

fn replaced<T: PartialEq>(
    old: Option<Arc<T>>,
    new: T,
    applied: fn(Replaced<T>) -> Applied,
) -> Applied {
    if old.as_deref() == Some(&new) {
        return Applied::Nothing;
    }
    applied(Replaced { old, new })
}

/// Applies the change of an object to a map of selectors. Returns whether the map has changed.
fn set<T: Object, S: PartialEq>(
    selectors: &mut BTreeMap<PodKey, S>,
    change: Change<T>,
    selector: impl FnOnce(T) -> S,
) -> bool {
    match change {
        Change::Upsert(object) => {
            let key = object.key();
            let new = selector(*object);
            let has_changed = selectors.get(&key) != Some(&new);
            selectors.insert(key, new);
            has_changed
        }
        Change::Delete { key, .. } => selectors.remove(&key).is_some(),
    }
}
