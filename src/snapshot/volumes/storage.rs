//! StorageClass, CSIDriver, CSINode, CSIStorageCapacity and VolumeAttachment, in the form in which
//! decisions read them.

use std::collections::{BTreeMap, BTreeSet};

use crate::api;
use crate::api::storage::TopologySelectorTerm;
use crate::model::{Labels, PodKey, Quantity, Selector, Str};

/// The binding mode in which a claim waits for its first pod. The API server's default is
/// `Immediate`.
const LATE: &str = "WaitForFirstConsumer";
/// The provisioner of storage classes whose volumes are created by hand, and not by a driver.
const BY_HAND: &str = "kubernetes.io/no-provisioner";
/// The CSINode annotation that lists the in-tree plugins which are migrated to CSI on that node.
pub(super) const MIGRATED_PLUGINS: &str = "storage.alpha.kubernetes.io/migrated-plugins";

#[derive(Clone, Debug, PartialEq)]
pub struct ClassInfo {
    pub name: Str,
    pub provisioner: Str,
    /// Whether the binding mode is `WaitForFirstConsumer`: a claim gets its volume only when a node
    /// is chosen for its pod.
    pub waits_for_consumer: bool,
    /// The `allowedTopologies` of the class. If empty, volumes can be created anywhere.
    pub topologies: Vec<TopologySelectorTerm>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DriverInfo {
    pub name: Str,
    /// Whether the driver publishes CSIStorageCapacity objects.
    pub storage_capacity: bool,
    /// Whether pods that need the driver must avoid the nodes on which it is not installed.
    pub prevent_pods_if_missing: bool,
}

/// The CSI drivers of one node, from its CSINode.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeDrivers {
    pub name: Str,
    /// The installed drivers, each with its limit of attached volumes, if it has one.
    pub drivers: BTreeMap<Str, Option<i32>>,
    /// The in-tree plugins that are migrated to CSI on this node.
    pub migrated: BTreeSet<Str>,
}

/// A CSIStorageCapacity: the free storage for one class that the nodes of one topology can reach.
#[derive(Clone, Debug, PartialEq)]
pub struct CapacityInfo {
    pub key: PodKey,
    pub resource_version: Str,
    pub class: Str,
    /// Selects the nodes that can reach the storage. None means that no node can.
    pub(super) topology: Option<Selector>,
    pub capacity: Option<Quantity>,
    pub volume_max: Option<Quantity>,
}

/// A volume that is attached to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AttachmentInfo {
    pub driver: Str,
    pub node: Str,
    pub volume: Str,
}

impl ClassInfo {
    pub fn new(class: &api::StorageClass) -> Self {
        Self {
            name: class.metadata.name.clone(),
            provisioner: class.provisioner.clone(),
            waits_for_consumer: class.volume_binding_mode.as_deref() == Some(LATE),
            topologies: class.allowed_topologies.clone(),
        }
    }

    /// Whether a driver creates the volumes of the class.
    pub fn creates_volumes(&self) -> bool {
        !matches!(&*self.provisioner, "" | BY_HAND)
    }

    /// Whether the class's `allowedTopologies` allow a volume for a node with these labels.
    pub fn serves(&self, labels: &Labels) -> bool {
        self.serves_assuming(labels, false)
    }

    /// Whether the class's `allowedTopologies` allow a volume for a node with these labels. A
    /// requirement on a label that the node lacks evaluates to `if_missing`.
    pub(crate) fn serves_assuming(&self, labels: &Labels, if_missing: bool) -> bool {
        let holds = |term: &TopologySelectorTerm| {
            term.match_label_expressions.iter().all(|rule| {
                labels.get(&rule.key).map_or(if_missing, |value| rule.values.contains(value))
            })
        };
        let said = |term: &&TopologySelectorTerm| !term.match_label_expressions.is_empty();
        self.topologies.is_empty() || self.topologies.iter().filter(said).any(holds)
    }
}

impl DriverInfo {
    pub fn new(driver: &api::CsiDriver) -> Self {
        Self {
            name: driver.metadata.name.clone(),
            storage_capacity: driver.spec.storage_capacity,
            prevent_pods_if_missing: driver.spec.prevent_pod_scheduling_if_missing,
        }
    }
}

impl NodeDrivers {
    pub fn new(node: &api::CsiNode) -> Self {
        let drivers = node.spec.drivers.iter().map(|driver| {
            let limit = driver.allocatable.as_ref().and_then(|allocatable| allocatable.count);
            (driver.name.clone(), limit)
        });
        let migrated = node.metadata.annotations.get(MIGRATED_PLUGINS);
        let migrated = migrated.into_iter().flat_map(|plugins| plugins.split(','));
        Self {
            name: node.metadata.name.clone(),
            drivers: drivers.collect(),
            migrated: migrated.filter(|plugin| !plugin.is_empty()).map(Str::from).collect(),
        }
    }
}

impl CapacityInfo {
    pub fn new(capacity: &api::CsiStorageCapacity) -> Self {
        // An invalid topology matches no node, as in kube-scheduler.
        let topology = capacity.node_topology.as_ref().and_then(|topology| topology.compile().ok());
        Self {
            key: api::Object::key(capacity),
            resource_version: capacity.metadata.resource_version.clone(),
            class: capacity.storage_class_name.clone(),
            topology,
            capacity: capacity.capacity.clone(),
            volume_max: capacity.maximum_volume_size.clone(),
        }
    }

    /// Whether a node with these labels can reach this storage.
    pub fn serves(&self, labels: &Labels) -> bool {
        self.topology.as_ref().is_some_and(|topology| topology.matches(labels))
    }

    /// Returns the largest possible volume in bytes: the maximum volume size, or else the capacity.
    /// Returns None if the driver publishes neither.
    pub fn limit(&self) -> Option<i64> {
        self.volume_max.as_ref().or(self.capacity.as_ref()).map(Quantity::value)
    }
}

impl AttachmentInfo {
    /// Reads a VolumeAttachment. Returns None if it names no persistent volume or no driver.
    pub fn new(attachment: &api::VolumeAttachment) -> Option<Self> {
        let spec = &attachment.spec;
        let volume = spec.source.persistent_volume_name.clone()?;
        let driver = spec.attacher.clone();
        let node = spec.node_name.clone();
        (!driver.is_empty()).then_some(Self { driver, node, volume })
    }
}
