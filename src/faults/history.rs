//! The true state of the cluster: every write in its order, as etcd stores it.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::api::{self, Change, Kind, ObjectChange, ObjectMeta};
use crate::model::PodKey;

/// The kinds whose events a fault can delay in a run without repair.
pub(crate) const CHANGING: [Kind; 5] = [
    Kind::Pod,
    Kind::Node,
    Kind::PersistentVolumeClaim,
    Kind::PersistentVolume,
    Kind::CsiStorageCapacity,
];

/// The kinds whose events a fault can delay in a run with repair. Other runs use `CHANGING`.
pub(crate) const CHANGING_IN_REPAIR: [Kind; 5] =
    [Kind::Pod, Kind::Node, Kind::PersistentVolumeClaim, Kind::PodDisruptionBudget, Kind::Move];

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum StoredObject {
    Pod(Arc<api::Pod>),
    Node(Arc<api::Node>),
    Claim(Arc<api::PersistentVolumeClaim>),
    Volume(Arc<api::PersistentVolume>),
    Capacity(Arc<api::CsiStorageCapacity>),
    Class(Arc<api::StorageClass>),
    Driver(Arc<api::CsiDriver>),
    Namespace(Arc<api::Namespace>),
    StatefulSet(Arc<api::StatefulSet>),
    ReplicaSet(Arc<api::ReplicaSet>),
    Budget(Arc<api::PodDisruptionBudget>),
    Move(Arc<api::Move>),
}

/// The author of a write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Writer {
    /// A process of Quorate, identified by its number.
    Quorate(usize),
    /// Any writer other than Quorate.
    Other,
}

/// One write. Its revision is the object's new version.
#[derive(Clone, Debug)]
pub(crate) struct StoredWrite {
    pub revision: u64,
    pub by: Writer,
    pub kind: Kind,
    pub key: PodKey,
    pub old: Option<StoredObject>,
    pub new: Option<StoredObject>,
}

/// The log of all writes, and the current objects that result from them.
#[derive(Debug, Default)]
pub(crate) struct History {
    log: Vec<StoredWrite>,
    pub pods: BTreeMap<PodKey, Arc<api::Pod>>,
    pub nodes: BTreeMap<PodKey, Arc<api::Node>>,
    pub claims: BTreeMap<PodKey, Arc<api::PersistentVolumeClaim>>,
    pub volumes: BTreeMap<PodKey, Arc<api::PersistentVolume>>,
    pub capacities: BTreeMap<PodKey, Arc<api::CsiStorageCapacity>>,
    pub budgets: BTreeMap<PodKey, Arc<api::PodDisruptionBudget>>,
    pub moves: BTreeMap<PodKey, Arc<api::Move>>,
    /// StorageClasses, CSIDrivers, StatefulSets and ReplicaSets, which do not change once they are
    /// created, and the namespaces that are being deleted.
    others: BTreeMap<(Kind, PodKey), StoredObject>,
}

impl StoredObject {
    pub(crate) fn kind(&self) -> Kind {
        match self {
            Self::Pod(_) => Kind::Pod,
            Self::Node(_) => Kind::Node,
            Self::Claim(_) => Kind::PersistentVolumeClaim,
            Self::Volume(_) => Kind::PersistentVolume,
            Self::Capacity(_) => Kind::CsiStorageCapacity,
            Self::Class(_) => Kind::StorageClass,
            Self::Driver(_) => Kind::CsiDriver,
            Self::Namespace(_) => Kind::Namespace,
            Self::StatefulSet(_) => Kind::StatefulSet,
            Self::ReplicaSet(_) => Kind::ReplicaSet,
            Self::Budget(_) => Kind::PodDisruptionBudget,
            Self::Move(_) => Kind::Move,
        }
    }

    pub(crate) fn meta(&self) -> &ObjectMeta {
        match self {
            Self::Pod(pod) => &pod.metadata,
            Self::Node(node) => &node.metadata,
            Self::Claim(claim) => &claim.metadata,
            Self::Volume(volume) => &volume.metadata,
            Self::Capacity(capacity) => &capacity.metadata,
            Self::Class(class) => &class.metadata,
            Self::Driver(driver) => &driver.metadata,
            Self::Namespace(namespace) => &namespace.metadata,
            Self::StatefulSet(set) => &set.metadata,
            Self::ReplicaSet(set) => &set.metadata,
            Self::Budget(budget) => &budget.metadata,
            Self::Move(plan) => &plan.metadata,
        }
    }

    /// Converts the object to the change event that the scheduler receives.
    pub(crate) fn change(&self) -> ObjectChange {
        match self {
            Self::Pod(pod) => Change::upsert(api::Pod::clone(pod)).into(),
            Self::Node(node) => Change::upsert(api::Node::clone(node)).into(),
            Self::Claim(claim) => Change::upsert(api::PersistentVolumeClaim::clone(claim)).into(),
            Self::Volume(volume) => Change::upsert(api::PersistentVolume::clone(volume)).into(),
            Self::Capacity(capacity) => {
                Change::upsert(api::CsiStorageCapacity::clone(capacity)).into()
            }
            Self::Class(class) => Change::upsert(api::StorageClass::clone(class)).into(),
            Self::Driver(driver) => Change::upsert(api::CsiDriver::clone(driver)).into(),
            Self::Namespace(namespace) => Change::upsert(api::Namespace::clone(namespace)).into(),
            Self::StatefulSet(set) => Change::upsert(api::StatefulSet::clone(set)).into(),
            Self::ReplicaSet(set) => Change::upsert(api::ReplicaSet::clone(set)).into(),
            Self::Budget(budget) => Change::upsert(api::PodDisruptionBudget::clone(budget)).into(),
            Self::Move(plan) => Change::upsert(api::Move::clone(plan)).into(),
        }
    }

    pub(crate) fn pod(&self) -> Option<&api::Pod> {
        match self {
            Self::Pod(pod) => Some(pod),
            _ => None,
        }
    }

    pub(crate) fn key(&self) -> PodKey {
        self.meta().key()
    }

    /// The object's resourceVersion as a number.
    #[cfg(test)]
    pub(crate) fn revision(&self) -> u64 {
        self.meta().resource_version.parse().unwrap_or(0)
    }

    pub(crate) fn at_revision(mut self, revision: u64) -> Self {
        let meta = match &mut self {
            Self::Pod(pod) => &mut Arc::make_mut(pod).metadata,
            Self::Node(node) => &mut Arc::make_mut(node).metadata,
            Self::Claim(claim) => &mut Arc::make_mut(claim).metadata,
            Self::Volume(volume) => &mut Arc::make_mut(volume).metadata,
            Self::Capacity(capacity) => &mut Arc::make_mut(capacity).metadata,
            Self::Class(class) => &mut Arc::make_mut(class).metadata,
            Self::Driver(driver) => &mut Arc::make_mut(driver).metadata,
            Self::Namespace(namespace) => &mut Arc::make_mut(namespace).metadata,
            Self::StatefulSet(set) => &mut Arc::make_mut(set).metadata,
            Self::ReplicaSet(set) => &mut Arc::make_mut(set).metadata,
            Self::Budget(budget) => &mut Arc::make_mut(budget).metadata,
            Self::Move(plan) => &mut Arc::make_mut(plan).metadata,
        };
        meta.resource_version = revision.to_string().into();
        self
    }

    /// Whether the object appears in lists and watches with the daemon's field selectors.
    pub(crate) fn is_shown(&self) -> bool {
        match self {
            Self::Pod(pod) => &*pod.status.phase != "Succeeded",
            _ => true,
        }
    }
}

impl History {
    pub(super) fn is_terminating(&self, namespace: &str) -> bool {
        self.others.contains_key(&(Kind::Namespace, PodKey::new("", namespace)))
    }

    /// The version of the last write.
    pub(crate) fn revision(&self) -> u64 {
        self.log.len() as u64
    }

    /// The pods that have the same controller as `pod`, including `pod` itself if it is stored.
    /// Empty if `pod` has no controller.
    pub(crate) fn siblings<'a>(
        &'a self,
        pod: &api::Pod,
    ) -> impl Iterator<Item = &'a api::Pod> + use<'a> {
        let owner = pod.metadata.controller().cloned();
        let pods = self.pods.values().map(|pod| &**pod);
        pods.filter(move |other| owner.is_some() && other.metadata.controller() == owner.as_ref())
    }

    /// The writes after a revision, oldest first.
    pub(crate) fn after(&self, revision: u64) -> &[StoredWrite] {
        let from = usize::try_from(revision).unwrap_or(usize::MAX).min(self.log.len());
        &self.log[from..]
    }

    /// Creates or replaces an object, and returns the logged write.
    pub(crate) fn put(&mut self, by: Writer, object: StoredObject) -> &StoredWrite {
        let revision = self.revision() + 1;
        let object = object.at_revision(revision);
        let kind = object.kind();
        let key = object.key();
        let old = match &object {
            StoredObject::Pod(pod) => {
                self.pods.insert(key.clone(), pod.clone()).map(StoredObject::Pod)
            }
            StoredObject::Node(node) => {
                self.nodes.insert(key.clone(), node.clone()).map(StoredObject::Node)
            }
            StoredObject::Claim(claim) => {
                self.claims.insert(key.clone(), claim.clone()).map(StoredObject::Claim)
            }
            StoredObject::Volume(volume) => {
                self.volumes.insert(key.clone(), volume.clone()).map(StoredObject::Volume)
            }
            StoredObject::Capacity(capacity) => {
                self.capacities.insert(key.clone(), capacity.clone()).map(StoredObject::Capacity)
            }
            StoredObject::Budget(budget) => {
                self.budgets.insert(key.clone(), budget.clone()).map(StoredObject::Budget)
            }
            StoredObject::Move(plan) => {
                self.moves.insert(key.clone(), plan.clone()).map(StoredObject::Move)
            }
            StoredObject::Class(_)
            | StoredObject::Driver(_)
            | StoredObject::Namespace(_)
            | StoredObject::StatefulSet(_)
            | StoredObject::ReplicaSet(_) => {
                self.others.insert((kind, key.clone()), object.clone())
            }
        };
        self.log(StoredWrite { revision, by, kind, key, old, new: Some(object) })
    }

    /// Removes an object, and returns the logged write. Returns None if there is no such object.
    pub(crate) fn remove(&mut self, by: Writer, kind: Kind, key: &PodKey) -> Option<&StoredWrite> {
        let old = match kind {
            Kind::Pod => self.pods.remove(key).map(StoredObject::Pod),
            Kind::Node => self.nodes.remove(key).map(StoredObject::Node),
            Kind::PersistentVolumeClaim => self.claims.remove(key).map(StoredObject::Claim),
            Kind::PersistentVolume => self.volumes.remove(key).map(StoredObject::Volume),
            Kind::CsiStorageCapacity => self.capacities.remove(key).map(StoredObject::Capacity),
            Kind::Move => self.moves.remove(key).map(StoredObject::Move),
            _ => self.others.remove(&(kind, key.clone())),
        };
        let old = Some(old?);
        let revision = self.revision() + 1;
        let key = key.clone();
        Some(self.log(StoredWrite { revision, by, kind, key, old, new: None }))
    }

    /// The objects of a kind that a list would have returned at a revision, sorted by name.
    pub(crate) fn shown_at(&self, kind: Kind, revision: u64) -> Vec<StoredObject> {
        let objects: Vec<StoredObject> = if revision >= self.revision() {
            match kind {
                Kind::Pod => self.pods.values().cloned().map(StoredObject::Pod).collect(),
                Kind::Node => self.nodes.values().cloned().map(StoredObject::Node).collect(),
                Kind::PersistentVolumeClaim => {
                    self.claims.values().cloned().map(StoredObject::Claim).collect()
                }
                Kind::PersistentVolume => {
                    self.volumes.values().cloned().map(StoredObject::Volume).collect()
                }
                Kind::CsiStorageCapacity => {
                    self.capacities.values().cloned().map(StoredObject::Capacity).collect()
                }
                Kind::PodDisruptionBudget => {
                    self.budgets.values().cloned().map(StoredObject::Budget).collect()
                }
                Kind::Move => self.moves.values().cloned().map(StoredObject::Move).collect(),
                _ => {
                    let others = self.others.iter().filter(|((of, _), _)| *of == kind);
                    others.map(|(_, object)| object.clone()).collect()
                }
            }
        } else {
            let mut then = BTreeMap::new();
            let writes = self.log.iter().take_while(|write| write.revision <= revision);
            for write in writes.filter(|write| write.kind == kind) {
                match &write.new {
                    Some(object) => then.insert(&write.key, object.clone()),
                    None => then.remove(&write.key),
                };
            }
            then.into_values().collect()
        };
        objects.into_iter().filter(StoredObject::is_shown).collect()
    }

    fn log(&mut self, write: StoredWrite) -> &StoredWrite {
        self.log.push(write);
        &self.log[self.log.len() - 1]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{node, pod};

    fn names(objects: &[StoredObject]) -> Vec<String> {
        let named = objects.iter().map(|o| format!("{}@{}", o.meta().name, o.revision()));
        named.collect()
    }

    #[test]
    fn the_past_can_be_seen_again() {
        let mut history = History::default();
        let put = |history: &mut History, name: &str, phase: &str| {
            let pod = pod(name).phase(phase).build();
            history.put(Writer::Other, StoredObject::Pod(Arc::new(pod))).revision
        };
        put(&mut history, "a", "Pending");
        put(&mut history, "b", "Pending");
        history.put(Writer::Other, StoredObject::Node(Arc::new(node("n").build())));
        put(&mut history, "a", "Running");
        history.remove(Writer::Other, Kind::Pod, &PodKey::new("default", "b"));
        put(&mut history, "a", "Succeeded");
        let check = |kind: Kind, revision: u64, expected: &[&str]| {
            assert_eq!(names(&history.shown_at(kind, revision)), expected, "{revision}");
        };
        check(Kind::Pod, 0, &[]);
        check(Kind::Pod, 2, &["a@1", "b@2"]);
        check(Kind::Pod, 4, &["a@4", "b@2"]);
        check(Kind::Pod, 5, &["a@4"]);
        check(Kind::Pod, 6, &[]);
        check(Kind::Node, 6, &["n@3"]);
        assert_eq!(history.after(4).len(), 2);
        assert!(history.remove(Writer::Other, Kind::Pod, &PodKey::new("x", "b")).is_none());
    }
}
